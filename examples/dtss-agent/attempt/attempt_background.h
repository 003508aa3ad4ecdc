/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ATTEMPT_BACKGROUND_H
#define AGENT_ATTEMPT_BACKGROUND_H

#include <stdint.h>
#include <dtss.h>
#include "dtss-agent/exec/kin.h"

/* After a success, an attempt waits for the other processes of its session. In a container, dtss-init looks for them. */

struct attempt;
struct attempts;

struct background {
	int has_timeout;   /* 1: the task's timeout limits the wait, and BACKGROUND_WAIT_MS does not. */
	int has_expired;   /* 1: BACKGROUND_WAIT_MS have passed. */
	uint64_t since_ns; /* when the wait began; 0: the attempt is not waiting */
};

/* Decides whether the attempt will wait, and sets spawn.awaits_session. */
void background_prepare(struct attempt *a, const struct dtss_task_spec *spec);
/*
 * For a command on the host that has succeeded; living is from kin_count(). Returns 1 while the attempt must wait, and then sets look_ns. Otherwise the remaining
 * processes may be killed, and the outcome may have become a failure or a release.
 */
int background_waits(const struct attempts *all, struct attempt *a, int living, uint64_t now_ns);
/* Call it before an attempt whose command has exited is stopped. If that kills awaited work, the attempt counts as interrupted. */
void background_interrupt(struct attempt *a, enum kin_scope scope);
/* Call it after each step of a running container. It lowers *ret_again_ns to the limit, and kills the container then. */
void background_follow_container(struct attempt *a, uint64_t now_ns, uint64_t *ret_again_ns);
/* Call it once the outcome of the container is the attempt's. It turns an expired wait into a failure. */
void background_end_container(struct attempt *a);

#endif
