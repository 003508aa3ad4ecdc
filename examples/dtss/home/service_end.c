/* SPDX-License-Identifier: MIT */
#include "dtss/home/service.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "dtss/base/cli.h"

/* Safe to kill: the process holds the lock on the run file, which is checked again once the pidfd is open. */
int service_end(const struct service *s, const char *meanwhile)
{
	pid_t pid = service_pid(s);
	struct pollfd process = { .fd = pid > 0 ? (int)syscall(SYS_pidfd_open, pid, 0) : -1, .events = POLLIN };
	int over = 0;

	if (pid < 0) {
		say("%s is running on another machine or in a container that shares %s; stop it there", s->program,
		    s->run);
		return -1;
	}
	if (pid == 0 || service_pid(s) != pid) /* the descriptor may be that of whoever got its number next */
		over = 1;
	else if (process.fd < 0 || syscall(SYS_pidfd_send_signal, process.fd, SIGTERM, NULL, 0) < 0)
		say("cannot stop %s (PID %d): %s", s->program, (int)pid, strerror(errno));
	else if (!(over = poll(&process, 1, SERVICE_MOMENT_MS) > 0)) {
		say("%s", meanwhile);
		if (!(over = poll(&process, 1, SERVICE_END_MS) > 0))
			say("%s (PID %d) did not stop in time; see %s", s->program, (int)pid, s->log);
	}
	if (process.fd >= 0)
		close(process.fd);
	if (over) /* Safe to delete: the file describes only the process that has exited. */
		(void)unlink(s->run);
	return over ? 0 : -1;
}
