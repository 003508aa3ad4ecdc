/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/spawn_child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "dtss-agent/exec/cgroup.h"
#ifndef CLOSE_RANGE_CLOEXEC
#define CLOSE_RANGE_CLOEXEC (1U << 2)
#endif

/* The numbers with 32 are where ids once had 16 bits. */
#ifdef SYS_setresuid32
#define CHILD_SETGROUPS SYS_setgroups32
#define CHILD_SETRESGID SYS_setresgid32
#define CHILD_SETRESUID SYS_setresuid32
#else
#define CHILD_SETGROUPS SYS_setgroups
#define CHILD_SETRESGID SYS_setresgid
#define CHILD_SETRESUID SYS_setresuid
#endif

/*
 * Between the child's first instruction and exec: only functions that a signal handler may call, for a lock may be held by
 * a thread that goes on beside us, or that was not copied with us; and nothing is written but what is on the stack, and
 * errno. Ids are changed by system calls: the C library would ask all threads that it remembers to change theirs, and wait
 * for them.
 *
 *	signals -> session -> cgroup -> limits -> groups -> gid -> uid -> proof -> no new privileges -> directory -> files
 *	-> wait until the journal has our pid -> exec
 */
static _Noreturn void child_fail(int fd, int step)
{
	struct spawn_failure failure = { .err = errno, .step = step };

	_exit(write(fd, &failure, sizeof failure) < 0 ? 126 : 127);
}

static _Noreturn void child_fail_exec(const struct spawn *spawn, int fd)
{
	struct spawn_failure failure = { .err = errno, .step = SPAWN_EXEC };

	for (char **path = spawn->paths; failure.err == ENOENT && *path; path++)
		interpreter_find(*path, failure.interpreter);
	_exit(write(fd, &failure, sizeof failure) < 0 ? 126 : 127);
}

/* Handlers, ignored signals and the mask are inherited; a task starts with none of ours. */
static void child_signals(const sigset_t *altered)
{
	sigset_t none;

	for (int s = 1; s < NSIG; s++)
		if (sigismember(altered, s) == 1)
			(void)signal(s, SIG_DFL);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
}

/* Never runs with more rights than it was asked for: every step is checked, and root must not come back. 0, or -1. */
static int child_account(const struct account *account)
{
	uid_t r, e, s;
	gid_t gr, ge, gs;

	if (!account->drop)
		return 0;
	if (syscall(CHILD_SETGROUPS, account->group_count, account->groups) < 0 ||
	    syscall(CHILD_SETRESGID, account->gid, account->gid, account->gid) < 0 ||
	    syscall(CHILD_SETRESUID, account->uid, account->uid, account->uid) < 0 || getresuid(&r, &e, &s) < 0 ||
	    getresgid(&gr, &ge, &gs) < 0)
		return -1;
	errno = EPERM;
	if (r != account->uid || e != r || s != r || gr != account->gid || ge != gr || gs != gr)
		return -1;
	return account->uid != 0 && syscall(CHILD_SETRESUID, 0, 0, 0) == 0 ? -1 : 0;
}

static int child_limits(const struct spawn *spawn)
{
	const struct rlimit none = { 0, 0 };

	umask(spawn->umask);
	return setrlimit(RLIMIT_CORE, &none);
}

/* Only here are its rights known: whose directory it is may be another's. */
static void child_directory(const struct spawn *spawn, int fd)
{
	struct spawn_failure missed = { .step = SPAWN_HERE };

	if (spawn->here && chdir(spawn->here) == 0)
		return;
	missed.err = errno;
	if (spawn->here && errno != EACCES)
		child_fail(fd, SPAWN_HERE_GONE);
	if (spawn->make_cwd) {
		umask(0); /* The task's umask could lock it out. */
		if (mkdir(spawn->cwd, 0700) < 0)
			child_fail(fd, SPAWN_MAKE_CWD);
		umask(spawn->umask);
	}
	if (chdir(spawn->cwd) < 0 || (spawn->here && write(fd, &missed, sizeof missed) < 0))
		child_fail(fd, SPAWN_CWD);
}

/* 0, 1 and 2 are the task's; what else is open here closes by itself at exec. */
static int child_files(const struct spawn *spawn)
{
	int in = spawn->in >= 0 ? spawn->in : open("/dev/null", O_RDONLY);

	if (in < 0 || dup2(in, 0) < 0 || dup2(spawn->out[0], 1) < 0 || dup2(spawn->out[1], 2) < 0)
		return -1;
	if (spawn->open_files && setrlimit(RLIMIT_NOFILE, spawn->open_files) < 0 && errno != EPERM)
		return -1; /* EPERM means that the hard limit has been lowered since the agent started. */
#ifdef SYS_close_range
	if (syscall(SYS_close_range, 3u, ~0u, CLOSE_RANGE_CLOEXEC) == 0)
		return 0;
#endif
	for (int fd = 3; fd < 65536; fd++) /* before Linux 5.11 */
		(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	return 0;
}

/* As execvp() does: the first that is not just absent decides, and one that may not be run is told in the end. */
static void child_exec(const struct spawn *spawn)
{
	int found = ENOENT;

	for (char **path = spawn->paths; *path; path++) {
		execve(*path, spawn->argv, spawn->envp);
		if (errno == EACCES)
			found = EACCES;
		else if (errno != ENOENT && errno != ENOTDIR)
			return;
	}
	errno = found;
}

void spawn_child_run(const struct spawn_child *c, const sigset_t *altered)
{
	const struct spawn *spawn = &c->spawn;
	pid_t pid = getpid();
	char byte;

	if (write(c->exec_fd, &pid, sizeof pid) < 0)
		_exit(126);
	close(c->go[1]); /* else we would hold it open ourselves, and never see the agent die */
	child_signals(altered);
	if (setsid() < 0)
		child_fail(c->exec_fd, SPAWN_FILES);
	for (int i = CGROUP_GROUPS - 1; i >= 0; i--)
		if (spawn->cgroup_fds[i] >= 0 && (errno = cgroup_enter(spawn->cgroup_fds[i])) != 0)
			child_fail(c->exec_fd, SPAWN_CGROUP);
	if (child_limits(spawn) < 0 || child_account(spawn->account) < 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0)
		child_fail(c->exec_fd, SPAWN_ACCOUNT);
	child_directory(spawn, c->exec_fd);
	if (child_files(spawn) < 0)
		child_fail(c->exec_fd, SPAWN_FILES);
	if (read(c->go[0], &byte, 1) != 1)
		_exit(126); /* the agent died first: nobody knows us */
	child_exec(spawn);
	child_fail_exec(spawn, c->exec_fd);
}
