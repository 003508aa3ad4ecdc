/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ORPHAN_GUARD_H
#define AGENT_ORPHAN_GUARD_H

#include <sys/types.h>
#include "dtss-agent/exec/journal.h"

/*
 * A process that sleeps until the agent is dead, even by kill -9, and then kills what the journal lists: the work of a
 * dead agent is given to another, so it must not go on here. If the guard was killed too, the next start does it.
 */
struct guard {
	pid_t pid;
	int life_fd;                       /* the agent's end of a pipe: it closes with the agent */
	void (*farewell)(const void *ctx); /* what the guard does when all processes are dead */
	const void *ctx;
	char wanted; /* whether it does: the last byte that went through the pipe */
};

int guard_start(struct guard *guard, struct journal *journal); /* 0 or -errno */
void guard_want_farewell(struct guard *guard, int wanted);
/* Returns 1 if the guard has received SIGTERM, which shows that not only the agent was signalled, or if that is unknown. */
int guard_was_signalled(const struct guard *guard);
/* Kills a guard that another one has replaced. */
void guard_dismiss(struct guard *guard);
/* The agent ends in good order, and has spoken for itself. */
void guard_end(struct guard *guard);

#endif
