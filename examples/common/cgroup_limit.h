/* SPDX-License-Identifier: MIT */
#ifndef COMMON_CGROUP_LIMIT_H
#define COMMON_CGROUP_LIMIT_H

#include <stddef.h>

#define CGROUP_PATH_MAX 512 /* the deepest of containers stay far below */

/* Find the mount point of a hierarchy, and this process's group in it. The controller selects one of version 1. 0, or -1: none. */
int cgroup_mount(int version, const char *controller, char mount[CGROUP_PATH_MAX]);
int cgroup_own(int version, const char *controller, char own[CGROUP_PATH_MAX]);
/* Reads the start of a file in the directory path, as a string. Returns 0, or -1 if it is empty or unreadable. */
int cgroup_read(const char *path, const char *file, char *buf, size_t cap);
/* The least limit of a controller on our group and those above it: each is read by a function for its version, which gives -1
 * where there is none. -1: none at all. */
typedef long long cgroup_reader(const char *path);
long long cgroup_limit(const char *controller, cgroup_reader *read_2, cgroup_reader *read_1);
/* Returns the machine's memory in bytes, or the limit of a control group if that is lower. */
long long cgroup_memory(void);
/* Returns the lower of two amounts, where a negative one means unlimited. */
long long lower_limit(long long a, long long b);

#endif
