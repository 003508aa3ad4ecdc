/* SPDX-License-Identifier: MIT */
#ifndef AGENT_LAST_H
#define AGENT_LAST_H

#include <dtss.h>

/* The last heartbeat of an agent that ended while nobody took it, in a file: dtss_agent_last(). */

/* It is durable afterwards. 0, or a negative errno. */
int last_write(const char *path, const struct dtss_message *message);
struct last {
	char *bytes;                  /* message points into them */
	struct dtss_message *message; /* NULL: there is none, or what is there is damaged */
};

void last_read(struct last *last, const char *path);
void last_fini(struct last *last);

/*
 * An agent can be killed during its grace period, and no scheduler may remember that it was stopping. It therefore saves a
 * provisional heartbeat that releases its attempts in PATH.stop when the stop begins. Returns 0, or a negative errno.
 */
struct attempt;
int last_write_stop(const char *path, const struct attempt *first, const uint8_t identity[DTSS_IDENTITY_LEN]);
/* Removes PATH.stop. With adopt, it becomes PATH unless that exists; the caller must know that its attempts are dead. */
void last_settle_stop(const char *path, int adopt);

#endif
