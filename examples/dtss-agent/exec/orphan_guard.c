/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/orphan_guard.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/files.h"
#include "dtss-agent/base/limits.h"

/* It keeps nothing open but the pipe and the lock: a new agent waits for the lock until all is cleared up. */
static void guard_close_others(int life_fd, int lock_fd)
{
	int low = life_fd < lock_fd ? life_fd : lock_fd, high = life_fd < lock_fd ? lock_fd : life_fd;
	int null = open("/dev/null", O_RDWR);

	for (int fd = 0; null >= 0 && fd < 3; fd++)
		(void)dup2(null, fd);
	descriptors_close(3, low - 1);
	descriptors_close(low + 1, high - 1);
	descriptors_close(high + 1, DESCRIPTOR_LAST);
}

static void guard_run(struct guard *guard, int life_fd, struct journal *journal)
{
	static const int deaf[] = { SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGPIPE };
	sigset_t term;
	ssize_t len;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	(void)sigprocmask(SIG_BLOCK, &term, NULL); /* A blocked signal stays pending, even if it is ignored. */
	(void)setsid();
	(void)prctl(PR_SET_NAME, KIN_GUARD_NAME);
	for (size_t i = 0; i < sizeof deaf / sizeof deaf[0]; i++)
		(void)signal(deaf[i], SIG_IGN);
	guard_close_others(life_fd, journal->lock_fd);
	while ((len = read(life_fd, &guard->wanted, 1)) > 0 || (len < 0 && errno == EINTR))
		;
	if (journal_read(journal) < 0 || journal_exterminate(journal, JOURNAL_KILL_MS) != 0)
		_exit(1);
	/* A journal that is damaged or was removed may hide a process. */
	if (guard->wanted && journal->damaged == 0 && access(journal->path, F_OK) == 0)
		guard->farewell(guard->ctx);
	_exit(0);
}

int guard_start(struct guard *guard, struct journal *journal)
{
	const pid_t agent = getpid();
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	pid = fork();
	if (pid == 0) {
		close(ends[1]);
		kin_assume_dead(agent); /* The guard searches only after the agent's end. */
		guard_run(guard, ends[0], journal);
	}
	close(ends[0]);
	if (pid < 0) {
		int err = errno;

		close(ends[1]);
		return -err;
	}
	if (guard->life_fd > 0)
		close(guard->life_fd);
	guard->pid = pid;
	guard->life_fd = ends[1];
	return 0;
}

void guard_want_farewell(struct guard *guard, int wanted)
{
	if (guard->wanted == wanted)
		return;
	guard->wanted = (char)wanted;
	(void)!write(guard->life_fd, &guard->wanted, 1); /* A guard that replaces a dead one inherits it. */
}

int guard_was_signalled(const struct guard *guard)
{
	char path[32], status[4096];
	const char *pending;

	snprintf(path, sizeof path, "/proc/%d/status", (int)guard->pid);
	pending = file_head(path, status, sizeof status) > 0 ? strstr(status, "\nShdPnd:") : NULL;
	return !pending || (strtoull(pending + strlen("\nShdPnd:"), NULL, 16) >> (SIGTERM - 1) & 1);
}

/* If the guard saw its pipe close, it would kill the tasks, so it must be dead first. Safe to kill: it is our unreaped child. */
void guard_dismiss(struct guard *guard)
{
	if (guard->pid > 0 && waitpid(guard->pid, NULL, WNOHANG) == 0 && kill(guard->pid, SIGKILL) == 0)
		while (waitpid(guard->pid, NULL, 0) < 0 && errno == EINTR)
			;
	if (guard->life_fd > 0)
		close(guard->life_fd);
}

void guard_end(struct guard *guard)
{
	guard_want_farewell(guard, 0);
	if (guard->life_fd > 0)
		close(guard->life_fd);
	if (guard->pid > 0)
		while (waitpid(guard->pid, NULL, 0) < 0 && errno == EINTR)
			;
	*guard = (struct guard){ 0 };
}
