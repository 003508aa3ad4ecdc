/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SPAWN_CHILD_H
#define AGENT_SPAWN_CHILD_H

#include "dtss-agent/exec/spawn.h"

/* What a process has until it runs a task. */
struct spawn_child {
	struct spawn spawn;
	int go[2];
	int exec_fd;
};

/* Tells its pid on exec_fd. Ends in exec, or in the end of the process. */
_Noreturn void spawn_child_run(const struct spawn_child *child);

#endif
