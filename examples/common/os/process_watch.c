/* SPDX-License-Identifier: MIT */
#include "common/os/process_watch.h"

#include <errno.h>
#include <unistd.h>
#ifndef DTSS_PORTABLE
#include <sys/syscall.h>
#endif

struct process_watch process_watch_open(pid_t pid)
{
#ifdef DTSS_PORTABLE
	return (struct process_watch){ .fd = -1, .polled_pid = pid };
#else
	return (struct process_watch){ .fd = (int)syscall(SYS_pidfd_open, pid, 0) };
#endif
}

/* On macOS, kill() finds a zombie, and getsid() does not. */
int process_has_exited(pid_t pid)
{
	return getsid(pid) < 0 && errno == ESRCH;
}
