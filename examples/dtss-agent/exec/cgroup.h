/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CGROUP_H
#define AGENT_CGROUP_H

#include <stdint.h>
#include <stddef.h>
#include <sys/types.h>
#include "common/cgroup_limit.h"
#include "dtss-agent/base/limits.h"

/*
 * One control group per attempt, where this machine lets us make one: no process gets out of it, so killing is exact.
 * Version 2 if it is there, else version 1's freezer, else none. A path tells by its files of which version it is.
 */
struct cgroup_home {
	int version;                /* 2, 1; 0: none */
	char path[CGROUP_PATH_MAX]; /* our own group: those of the attempts are made in it */
	uint64_t token;             /* random, because agents on one machine can have the same incarnation */
};

/* An attempt has a main group, and with version 1 perhaps a further group for each controller that limits it. */
enum cgroup_kind { CGROUP_MEMORY, CGROUP_CPU, CGROUP_CONTROLLERS, CGROUP_MAIN = CGROUP_CONTROLLERS, CGROUP_GROUPS };

#define CGROUP_AGENT_LEAF "/dtss-agent.self" /* the subgroup of its home to which --enforce moves the agent */

void cgroup_probe(struct cgroup_home *home);
/* Sets the version and path to those of the agent's group. The controller selects a hierarchy of version 1. 0, or -1: none. */
int cgroup_locate(struct cgroup_home *home, int version, const char *controller);
/* Writes to a file of a group. Returns 0, or -1 with errno. */
int cgroup_write(const char *path, const char *file, const char *text);
/* Returns the number that follows word in a file of a group, or -1. The path may be "". */
long long cgroup_number(const char *path, const char *file, const char *word);
/* Closes the descriptors of an attempt's groups, and sets them to -1. */
void cgroup_close(int fds[CGROUP_GROUPS]);
/* Where the group of an attempt is to be; "": there are none. */
void cgroup_name(const struct cgroup_home *home, uint64_t incarnation, uint64_t fence, char path[CGROUP_PATH_MAX]);
/* Creates the group and opens it as *ret_fd. Returns -1 and clears path on failure, which includes an existing group. */
int cgroup_make(char path[CGROUP_PATH_MAX], int *ret_fd);
/* The caller enters it; async-signal-safe. 0 or a positive errno. */
int cgroup_enter(int fd);
/* All its processes at once where the kernel can: 0; -1: it cannot. */
int cgroup_kill(const char *path);
/* 1: no process is in it or below it; 0: some are, or it is not known. */
int cgroup_empty(const char *path);
void cgroup_freeze(const char *path, int frozen); /* version 1: nobody forks while we kill */
/* Returns the processes of the group and its nested groups. The caller frees *ret_pids. */
size_t cgroup_pids(const char *path, pid_t **ret_pids);
/* Removes the group and its nested groups. Returns -1 if one of them still contains a process, and 0 otherwise. */
int cgroup_remove(const char *path);

#endif
