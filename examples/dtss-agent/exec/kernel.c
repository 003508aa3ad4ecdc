/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/kernel.h"

#include <errno.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "common/log.h"

static int kernel_lacks(const char *call)
{
	log_line(LOG_ERROR,
		 "cannot run tasks because the system call %s failed: %s; the agent needs Linux 5.4 or later, and any "
		 "seccomp filter must allow this call",
		 call, strerror(errno));
	return 1;
}

int kernel_check(void)
{
	siginfo_t info;
	int fd, rc = 0;

	if (access("/proc/self/stat", R_OK) < 0) {
		log_line(LOG_ERROR, "cannot run tasks because /proc is not available: %s; mount it", strerror(errno));
		return 1;
	}
	fd = (int)syscall(SYS_pidfd_open, getpid(), 0);
	if (fd < 0)
		return kernel_lacks("pidfd_open");
	if (syscall(SYS_pidfd_send_signal, fd, 0, NULL, 0) < 0)
		rc = kernel_lacks("pidfd_send_signal");
	else if (waitid(KERNEL_P_PIDFD, (id_t)fd, &info, WEXITED | WNOHANG) < 0 && errno != ECHILD)
		rc = kernel_lacks("waitid(P_PIDFD)");
	close(fd);
	return rc;
}
