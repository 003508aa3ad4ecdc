/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include "dtss-agent/exec/spawn_child.h"

/*
 * The child shares our memory until exec: to copy its tables, and then each page that one of us writes to, takes longer
 * than everything else here. Whoever makes such a child stands still until then, and lends it the stack and errno. That is
 * an idle or new thread, so a program or directory on a file system that hangs holds up nobody else.
 *
 * One that gives up our rights gets memory of its own, lest somebody with the new ones finds ours through it.
 * So does one with a memory limit, because an out-of-memory kill hits every process that shares the victim's memory.
 */
static __attribute__((noinline)) void fork_child(const struct spawn_child *request, const sigset_t *altered)
{
	const struct spawn_child child = *request; /* The request is gone once the pid has been reported. */
	pid_t pid = child.spawn.account->drop || child.spawn.memory_limited ? fork() : vfork();

	if (pid == 0)
		spawn_child_run(&child, altered);
	if (pid < 0) {
		pid = -errno;
		(void)!write(child.exec_fd, &pid, sizeof pid);
	}
}

/* There is at most one request, because spawn_fork() waits for the pid. */
static struct {
	pthread_mutex_t lock;
	pthread_cond_t wake;
	const struct spawn_child *request;
	int idle;
} pool = { .lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER };

/* Returns NULL if the thread should exit. A step of the wall clock only changes how long it stays. */
static const struct spawn_child *pool_next(void)
{
	const struct timespec until = { .tv_sec = time(NULL) + SPAWN_IDLE_S };
	const struct spawn_child *request;

	pthread_mutex_lock(&pool.lock);
	if (++pool.idle <= SPAWN_IDLE_MAX)
		while (!pool.request && pthread_cond_timedwait(&pool.wake, &pool.lock, &until) == 0)
			;
	pool.idle--;
	request = pool.request;
	pool.request = NULL;
	pthread_mutex_unlock(&pool.lock);
	return request;
}

/* The agent sets its signal dispositions only at startup, so one look serves all children of a thread. */
static void *pool_thread(void *first)
{
	struct sigaction action;
	sigset_t altered;

	sigemptyset(&altered);
	for (int s = 1; s < NSIG; s++)
		if (sigaction(s, NULL, &action) == 0 && action.sa_handler != SIG_DFL)
			sigaddset(&altered, s);
	for (const struct spawn_child *request = first; request; request = pool_next())
		fork_child(request, &altered);
	return NULL;
}

static int pool_submit(struct spawn_child *request)
{
	pthread_t thread;
	int has_idle, err;

	pthread_mutex_lock(&pool.lock);
	has_idle = pool.idle > 0;
	pool.request = has_idle ? request : NULL;
	pthread_mutex_unlock(&pool.lock);
	if (has_idle)
		return pthread_cond_signal(&pool.wake);
	err = pthread_create(&thread, NULL, pool_thread, request);
	if (err == 0)
		(void)pthread_detach(thread);
	return err;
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
	int err = fork_pipes(&child, &s);

	if (err == 0)
		err = pool_submit(&child);
	if (err == 0)
		err = fork_pid(&s);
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

int spawn_release(const struct spawned *s)
{
	return write(s->go_fd, "", 1) == 1 || errno == EPIPE ? 0 : errno;
}
