/* SPDX-License-Identifier: MIT */
#ifndef COMMON_PROCESS_WATCH_H
#define COMMON_PROCESS_WATCH_H

#include <sys/types.h>

/* Notices the exit of a process that is not a child. With neither member set, the process cannot be watched. */
struct process_watch {
	int fd;           /* becomes readable at the exit, and is closed by the caller; -1: there is none */
	pid_t polled_pid; /* In a portable build, the caller must ask process_has_exited() from time to time. 0: it need not. */
};

/* pid is 0 if the process is unknown. */
struct process_watch process_watch_open(pid_t pid);
/* Returns 1 if there is no such process. On Linux, a process exists until its parent has waited for it. */
int process_has_exited(pid_t pid);

#endif
