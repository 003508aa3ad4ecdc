/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CGROUP_H
#define AGENT_CGROUP_H

#include <stdint.h>
#include <stddef.h>
#include <sys/types.h>
#include "dtss-agent/limits.h"

/*
 * One control group per attempt, where this machine lets us make one: no process gets out of it, so killing is exact.
 * Version 2 if it is there, else version 1's freezer, else none. A path tells by its files of which version it is.
 */
struct cgroup_home {
	int version;                /* 2, 1; 0: none */
	char path[CGROUP_PATH_MAX]; /* our own group: those of the attempts are made in it */
	uint64_t token;             /* random, because agents on one machine can have the same incarnation */
};

void cgroup_probe(struct cgroup_home *home);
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
/* The least limit of a controller on our group and those above it: each is read by a function for its version, which gives -1
 * where there is none. -1: none at all. */
typedef long long cgroup_reader(const char *path);
long long cgroup_limit(const char *controller, cgroup_reader *read_2, cgroup_reader *read_1);
/* Removes the group and its nested groups. Returns -1 if one of them still contains a process, and 0 otherwise. */
int cgroup_remove(const char *path);

#endif
