/* SPDX-License-Identifier: MIT */
#ifndef AGENT_KIN_H
#define AGENT_KIN_H

#include <stdint.h>
#include <sys/types.h>
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/cgroup.h"

/*
 * All processes of one attempt, however they got away from each other: those of its cgroup, of its session, with its
 * DTSS_TASK and DTSS_FENCE in their environment, and the children of all these. Without a cgroup they are found
 * in /proc: the agent is a subreaper, so whatever a task leaves behind becomes the agent's child.
 */
struct kin {
	uint64_t task;
	uint64_t fence;
	uint64_t
		start; /* of the first process, in clock ticks since boot: a pid may be used again, both together not */
	pid_t pid;     /* of the first process, which leads their session; 0: not yet started */
	uint32_t attempt;
	int container;                /* the first process is dtss-init, and the kernel kills the others when it dies */
	char cgroup[CGROUP_PATH_MAX]; /* "": none */
	char limited[CGROUP_CONTROLLERS]
		    [CGROUP_PATH_MAX]; /* the group that has each limit, which may be cgroup; "": none */
};

enum kin_scope {
	KIN_OURS = 0,    /* below this process */
	KIN_ALONE = 1,   /* below this process, where no other attempt runs: any newer orphan belongs to it */
	KIN_ORPHANED = 2 /* of an agent that is dead */
};

#define KIN_AGENT_NAME "dtss-agent"
#define KIN_GUARD_NAME "dtss-guard" /* our own helpers, which are nobody's kin */

/* No process was found, but one may have been missed because it was calling fork or exec during the search. */
#define KIN_UNSURE (-2)

/*
 * Sends the signal (0: none) to the attempt's live processes. Returns their number, KIN_UNSURE, or -1 if /proc is
 * unreadable.
 */
int kin_signal(const struct kin *kin, enum kin_scope scope, int signal_number);
/* The processes that outlive a command. Neither count is raised by sleep(1) alone, which a stopped heartbeat loop leaves behind. */
struct kin_left {
	int in_session;
	int daemons;     /* They have left the attempt's session. Known helpers, such as ssh-agent, do not count. */
	char daemon[16]; /* the name of the first one */
};
/* Returns like kin_signal(), and describes the processes in *ret_left. */
int kin_count(const struct kin *kin, enum kin_scope scope, struct kin_left *ret_left);
/*
 * Kills the processes that it finds. Call it again until it returns 0, passing the time since the first call: after
 * KILL_UNSURE_MS, an inconclusive search counts as an empty one.
 */
int kin_kill(const struct kin *kin, enum kin_scope scope, uint64_t waited_ms);
/* Removes the attempt's control groups. Returns -1 if one of them still contains a process, and 0 otherwise. */
int kin_remove_groups(const struct kin *kin);
/* Makes this process's searches treat that agent as dead. An exiting agent keeps its children after its files have closed. */
void kin_assume_dead(pid_t agent);
/* When the process started; 0: there is none. */
uint64_t kin_start_of(pid_t pid);
enum kin_handling { KIN_IGNORES = 1, KIN_BLOCKS = 2, KIN_CATCHES = 4 };
/* Returns the kin_handling flags for SIGTERM of a process, which may be a zombie. Returns 0 if the process is gone. */
int kin_handles_sigterm(pid_t pid);
/* Returns the current time, in the unit of a start time. */
uint64_t kin_tick(void);
/* A faster kin_start_of() for a child that was created after kin_tick() returned tick. */
uint64_t kin_start_since(pid_t pid, uint64_t tick);

#endif
