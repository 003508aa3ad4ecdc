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

#endif
