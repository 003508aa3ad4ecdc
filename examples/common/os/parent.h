/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OS_PARENT_H
#define COMMON_OS_PARENT_H

#include <sys/types.h>

/*
 * Makes this process, a child of parent, receive SIGTERM when parent exits. In a portable build, that starts a thread and takes
 * up to 100 ms. Returns 0, or -1 if parent has exited already or cannot be watched.
 */
int parent_watch(pid_t parent);

#endif
