/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ENFORCE_H
#define AGENT_ENFORCE_H

#include <stdint.h>
#include "common/problem.h"
#include "dtss-agent/exec/cgroup.h"
#include "dtss-agent/exec/kin.h"

/*
 * --enforce: a task's requests for memory and CPUs become limits of control groups. In version 2 they go on the attempt's own
 * group. In version 1 each controller has its own hierarchy, so the attempt gets a further group of the same name there.
 */
struct enforcer {
	struct cgroup_home of[CGROUP_CONTROLLERS]; /* version 0: limits are not enforced */
};

/* Prepares the agent's groups and tests them. It may move the agent, so call it before any fork. Returns 0, or -1 and why. */
int enforce_open(struct enforcer *e, const struct cgroup_home *home, struct problem *problem);
/* Sets kin->limited from kin->cgroup, for each amount that is not 0. Amounts are bytes, and thousandths of a CPU. */
void enforce_name(const struct enforcer *e, const uint64_t amounts[CGROUP_CONTROLLERS], struct kin *kin);
/* Creates those groups, sets the limits, and opens each further group in ret_fds. Returns 0, or a positive errno and why. */
int enforce_apply(const struct enforcer *e, const uint64_t amounts[CGROUP_CONTROLLERS], const struct kin *kin,
		  int ret_fds[CGROUP_CONTROLLERS], struct problem *problem);
/* Returns 1 if the kernel has killed a process of the attempt for lack of memory. The peak is 0 if it is unknown. */
int enforce_memory_report(const struct kin *kin, uint64_t *ret_peak_bytes);

#endif
