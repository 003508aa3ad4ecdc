/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SPAWN_CHILD_H
#define AGENT_SPAWN_CHILD_H

#include <signal.h>
#include "dtss-agent/exec/spawn.h"

/* What a process has until it runs a task. */
struct spawn_child {
	struct spawn spawn;
	int go[2];
	int exec_fd;
};

/* Reports its pid on exec_fd, and ends in exec or exit. altered has the signals that the agent ignores or handles. */
_Noreturn void spawn_child_run(const struct spawn_child *child, const sigset_t *altered);

#endif
