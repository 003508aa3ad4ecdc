/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "dtss-agent/exec/spawn_child.h"

/*
 * The child shares our memory until exec: to copy its tables, and then each page that one of us writes to, takes longer
 * than everything else here. Whoever makes such a child stands still until then, and lends it the stack and errno. That is
 * a thread for each, so a program or directory on a file system that hangs holds up nobody else.
 *
 * One that gives up our rights gets memory of its own, lest somebody with the new ones finds ours through it.
 * So does one with a memory limit, because an out-of-memory kill hits every process that shares the victim's memory.
 */
static void *fork_thread(void *arg)
{
	const struct spawn_child child = *(const struct spawn_child *)arg; /* which is gone when we have told a pid */
	pid_t pid = child.spawn.account->drop || child.spawn.memory_limited ? fork() : vfork();

	if (pid == 0)
		spawn_child_run(&child);
	if (pid < 0) {
		pid = -errno;
		(void)!write(child.exec_fd, &pid, sizeof pid);
	}
	return NULL;
}

/* The first thing out of exec_fd is the pid, or a negative errno. */
static int fork_pid(struct spawned *s)
{
	if (read(s->exec_fd, &s->pid, sizeof s->pid) != (ssize_t)sizeof s->pid)
		return EIO;
	if (s->pid < 0)
		return -s->pid;
	s->pidfd = (int)syscall(SYS_pidfd_open, s->pid, 0);
	if (s->pidfd < 0)
		return errno; /* closing go_fd ends it, and it is reaped like any orphan */
	return fcntl(s->exec_fd, F_SETFL, O_NONBLOCK) < 0 ? errno : 0;
}

static int fork_pipes(struct spawn_child *child, struct spawned *s)
{
	int done[2];

	if (pipe2(child->go, O_CLOEXEC) < 0)
		return errno;
	s->go_fd = child->go[1];
	if (pipe2(done, O_CLOEXEC) < 0)
		return errno;
	s->exec_fd = done[0];
	child->exec_fd = done[1];
	return 0;
}

static void fork_close(int fd)
{
	if (fd >= 0)
		close(fd);
}

int spawn_fork(const struct spawn *spawn, struct spawned *ret_spawned)
{
	struct spawned s = { .pid = -1, .pidfd = -1, .go_fd = -1, .exec_fd = -1 };
	struct spawn_child child = { .spawn = *spawn, .go = { -1, -1 }, .exec_fd = -1 };
	pthread_t thread;
	int err = fork_pipes(&child, &s);

	if (err == 0)
		err = pthread_create(&thread, NULL, fork_thread, &child);
	if (err == 0) {
		(void)pthread_detach(thread);
		err = fork_pid(&s);
	}
	fork_close(child.go[0]);
	fork_close(child.exec_fd);
	if (err == 0) {
		*ret_spawned = s;
		return 0;
	}
	fork_close(s.exec_fd);
	fork_close(s.go_fd);
	return err;
}
