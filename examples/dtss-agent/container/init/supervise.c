/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/init/supervise.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "dtss-agent/container/init/protocol.h"

#define PATH_DEFAULT "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define EXIT_NOT_RUN 125
#define EXIT_SIGNAL 128
#define SAMPLED_MAX 4096 /* processes */

static void report(int agent, int event, int value)
{
	const struct init_report message = { .event = event, .value = value };

	(void)send(agent, &message, sizeof message, MSG_NOSIGNAL); /* A dead agent is noticed by recv(). */
}

/* Returns 0 or a positive errno. */
static int receive_descriptors(int agent, int fds[INIT_FDS], int *ret_awaits_session)
{
	union {
		struct cmsghdr header;
		char bytes[CMSG_SPACE(INIT_FDS * sizeof(int))];
	} control = { 0 };
	char request = 0;
	struct iovec data = { &request, 1 };
	struct msghdr message = {
		.msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = sizeof control
	};
	const ssize_t len = recvmsg(agent, &message, MSG_CMSG_CLOEXEC);

	if (len <= 0)
		return len < 0 ? errno : ECONNRESET;
	*ret_awaits_session = request == INIT_RUN_SESSION;
	if ((request != INIT_RUN && request != INIT_RUN_SESSION) ||
	    control.header.cmsg_len != CMSG_LEN(INIT_FDS * sizeof(int)))
		return EPROTO;
	memcpy(fds, CMSG_DATA(&control.header), INIT_FDS * sizeof(int));
	return 0;
}

/* ---- the task's first process ---- */

static _Noreturn void child_fail(int fd, int event, int value)
{
	const struct init_report message = { .event = event, .value = value };

	(void)!write(fd, &message, sizeof message);
	_exit(EXIT_NOT_RUN);
}

/* It looks for the program where execvp() did. */
static _Noreturn void child_fail_exec(int fd, const char *program)
{
	struct init_report message = { .event = INIT_NO_EXEC, .value = errno };
	const char *dir = message.value == ENOENT && !strchr(program, '/') ? getenv("PATH") : NULL;
	char path[PATH_MAX];

	if (message.value == ENOENT && !dir)
		interpreter_find(program, message.interpreter);
	for (; dir && *dir; dir += *dir == ':') {
		const int len = (int)strcspn(dir, ":");

		snprintf(path, sizeof path, "%.*s/%s", len, dir, program);
		interpreter_find(path, message.interpreter);
		dir += len;
	}
	(void)!write(fd, &message, sizeof message);
	_exit(EXIT_NOT_RUN);
}

static int volume_is_mounted(char *record)
{
	const unsigned long long device = strtoull(record, &record, 10), inode = strtoull(record, &record, 10);
	struct stat st;

	return stat(record + 1, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

/* The directory comes last, so that an image with a complete dtss uses its own. */
static int extend_path(void)
{
	const char *path = getenv("PATH");
	char *variable;

	if (asprintf(&variable, "PATH=%s:" INIT_BIN, path && path[0] ? path : PATH_DEFAULT) < 0)
		return -1;
	return putenv(variable);
}

static int default_user(const char *name)
{
	const char *user = getenv("USER");

	if (setenv("LOGNAME", user ? user : name, 0) < 0)
		return -1;
	return setenv("USER", name, 0);
}

/* The engine takes HOME from the image's /etc/passwd, which seldom lists the task's user. It then sets "/". */
static int default_home(const char *fallback)
{
	const char *home = getenv("HOME");
	struct stat st;

	if (home && stat(home, &st) == 0 && S_ISDIR(st.st_mode) && access(home, W_OK | X_OK) == 0)
		return 0;
	return mkdir(fallback, 0700) < 0 ? -1 : setenv("HOME", fallback, 1);
}

/* Returns 0, also for a record that does not concern the environment. A failure sets errno. */
static int apply_to_environment(char *record)
{
	switch (record[0]) {
	case INIT_VARIABLE:
		return putenv(record + 1);
	case INIT_USER:
		return default_user(record + 1);
	case INIT_HOME:
		return default_home(record + 1);
	default:
		return 0;
	}
}

static _Noreturn void child_exec(char *records, size_t size, int failures)
{
	char **argv = calloc(size / 2 + 1, sizeof *argv); /* Each record has at least two bytes. */
	int argc = 0, volume = 0;

	if (!argv)
		child_fail(failures, INIT_NO_SETUP, errno);
	for (char *at = records; at < records + size; at += strlen(at) + 1) {
		if (at[0] == INIT_ARGUMENT)
			argv[argc++] = at + 1;
		else if (apply_to_environment(at) != 0)
			child_fail(failures, INIT_NO_SETUP, errno);
		else if (at[0] == INIT_DIRECTORY && chdir(at + 1) < 0)
			child_fail(failures, INIT_NO_DIRECTORY, errno);
		else if (at[0] == INIT_VOLUME && !volume_is_mounted(at + 1))
			child_fail(failures, INIT_NO_VOLUME, volume);
		volume += at[0] == INIT_VOLUME;
	}
	if (argc == 0 || extend_path() != 0)
		child_fail(failures, INIT_NO_SETUP, argc == 0 ? EINVAL : errno);
	execvp(argv[0], argv);
	child_fail_exec(failures, argv[0]);
}

static _Noreturn void child_run(const int fds[INIT_FDS], int failures)
{
	const struct rlimit no_core = { 0, 0 };
	char *records;
	struct stat st;
	sigset_t none;

	sigemptyset(&none);
	if (dup2(fds[0], 0) < 0 || setsid() < 0 || setrlimit(RLIMIT_CORE, &no_core) < 0 ||
	    sigprocmask(SIG_SETMASK, &none, NULL) < 0 || fstat(fds[INIT_FD_RECORDS], &st) < 0)
		child_fail(failures, INIT_NO_SETUP, errno);
	records = mmap(NULL, (size_t)st.st_size, PROT_READ | PROT_WRITE, MAP_PRIVATE, fds[INIT_FD_RECORDS], 0);
	if (records == MAP_FAILED)
		child_fail(failures, INIT_NO_SETUP, errno);
	child_exec(records, (size_t)st.st_size, failures);
}

/* Returns the process, or -1. Some images write to /proc/1/fd/1, so this process keeps stdout and stderr too. */
static pid_t child_start(int agent, const int fds[INIT_FDS])
{
	struct init_report failure;
	int ends[2];
	pid_t pid;

	if (dup2(fds[1], 1) < 0 || dup2(fds[2], 2) < 0 || pipe2(ends, O_CLOEXEC) < 0 || (pid = fork()) < 0) {
		report(agent, INIT_NO_SETUP, errno);
		return -1;
	}
	if (pid == 0)
		child_run(fds, ends[1]);
	for (int i = 0; i < INIT_FDS; i++)
		close(fds[i]);
	close(ends[1]);
	if (read(ends[0], &failure, sizeof failure) == sizeof failure) {
		(void)send(agent, &failure, sizeof failure, MSG_NOSIGNAL);
		return -1;
	}
	close(ends[0]);
	report(agent, INIT_STARTED, 0);
	return pid;
}

/* ---- supervising it ---- */

/* Returns the number after the key in a file of the container's control group, or 0. The files are of version 2 and 1. */
static unsigned long long group_number(const char *path_2, const char *path_1, const char *key)
{
	char text[512] = "";
	const char *found;
	int fd = open(path_2, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

	if (fd < 0)
		fd = open(path_1, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0)
		return 0;
	found = read(fd, text, sizeof text - 1) > 0 ? strstr(text, key) : NULL;
	close(fd);
	return found ? strtoull(found + strlen(key), NULL, 10) : 0;
}

/*
 * Returns how often the kernel has killed for lack of memory in the container's control group. The engine's own report has
 * the same source, but Podman before 5.0 loses it, and Docker can record the exit before it.
 */
static unsigned long long oom_kills(void)
{
	return group_number("/sys/fs/cgroup/memory.events", "/sys/fs/cgroup/memory/memory.oom_control", "\noom_kill ");
}

static pid_t pids[SAMPLED_MAX];

/* Fills pids with the task's processes, and returns their number. */
static size_t list_processes(void)
{
	DIR *dir = opendir("/proc");
	const struct dirent *entry;
	size_t count = 0;

	while (dir && count < SAMPLED_MAX && (entry = readdir(dir)))
		if ((pids[count] = (pid_t)strtol(entry->d_name, NULL, 10)) > 1)
			count++;
	if (dir)
		closedir(dir);
	return count;
}

/* Gives the processes in the command's session a moment to exit, and returns how many have not, as kin_count() does. */
static int settle(pid_t session)
{
	for (int waited_ms = 0;; waited_ms += INIT_SETTLE_MS / 20) {
		int count = 0, sleeps = 0;
		char path[32];
		pid_t pid;

		while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
			continue;
		for (size_t i = pid < 0 ? 0 : list_processes(); i-- > 0;) {
			if (getsid(pids[i]) != session)
				continue;
			count++;
			snprintf(path, sizeof path, "/proc/%d/stat", (int)pids[i]);
			sleeps += group_number(path, "", "(sleep) S ") > 0; /* The number is its parent. */
		}
		if (count == sleeps || waited_ms >= INIT_SETTLE_MS)
			return count == sleeps ? 0 : count;
		(void)poll(NULL, 0, INIT_SETTLE_MS / 20);
	}
}

/* The control group's CPU time includes processes that are still running. Version 1 counts it in nanoseconds. */
static void report_usage(int agent, struct usage usage, int flags)
{
	const uint64_t cpu_us = group_number("/sys/fs/cgroup/cpu.stat", "", "usage_usec ") +
				group_number("", "/sys/fs/cgroup/cpuacct/cpuacct.usage", "") / 1000;
	struct init_report message = { .event = INIT_USAGE, .usage = usage };

	if (cpu_us > usage.cpu_us)
		message.usage.cpu_us = cpu_us;
	(void)send(agent, &message, sizeof message, MSG_NOSIGNAL | flags);
}

static void report_exit(int agent, struct usage usage, int out_of_memory, int status)
{
	const uint64_t peak =
		group_number("/sys/fs/cgroup/memory.peak", "/sys/fs/cgroup/memory/memory.max_usage_in_bytes", "");
	struct rusage reaped;

	if (getrusage(RUSAGE_CHILDREN, &reaped) == 0)
		usage_reaped(&usage, &reaped);
	if (peak > 0 && (out_of_memory || peak < usage.peak_bytes))
		usage.peak_bytes = peak;
	report_usage(agent, usage, 0);
	if (out_of_memory)
		report(agent, INIT_OUT_OF_MEMORY, 0);
	report(agent, INIT_EXITED, status);
}

struct task {
	pid_t child;     /* the first process; 0: it has exited */
	int status;      /* of that process */
	int is_stopping; /* SIGTERM came from outside, so the grace period lasts until all processes have exited */
	int is_empty;    /* 1: no process is left. */
	pid_t session;   /* whose processes are awaited after a success; 0: none are */
	char background[BACKGROUND_NAMES_MAX]; /* their names, as last reported */
};

/* Orphans are reaped too. */
static void take_signal(int agent, int signals, struct task *task)
{
	struct signalfd_siginfo info;
	int status;
	pid_t pid;

	if (read(signals, &info, sizeof info) != sizeof info)
		return;
	if (info.ssi_signo == SIGTERM &&
	    info.ssi_pid == 0) { /* A shutdown may have killed the first process already. */
		report(agent, INIT_INTERRUPTED, 0);
		task->is_stopping = 1;
	}
	/* Safe to kill: this PID namespace has only the task's processes, and the first one is not reaped yet. */
	if (info.ssi_signo == SIGTERM || (info.ssi_signo != SIGCHLD && task->child))
		(void)kill(info.ssi_signo == SIGTERM ? -1 : task->child, (int)info.ssi_signo);
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid == task->child) {
			task->child = 0;
			task->status = status;
		}
	}
	task->is_empty = pid < 0;
}

/* While it waits for background processes, it reports each change of their names. */
static int has_ended(int agent, struct task *task)
{
	struct init_report message = { .event = INIT_WAITING };

	if (task->child || task->is_stopping || task->is_empty)
		return task->is_empty;
	if (task->status != 0 || !task->session || !background_find(task->session, message.names))
		return 1;
	if (strcmp(message.names, task->background) != 0)
		(void)send(agent, &message, sizeof message, MSG_NOSIGNAL);
	memcpy(task->background, message.names, sizeof task->background);
	return 0;
}

static int supervise(int agent, int signals, pid_t child, int awaits_session, unsigned long long earlier_oom_kills)
{
	struct pollfd fds[] = { { .fd = agent, .events = POLLIN }, { .fd = signals, .events = POLLIN } };
	struct usage usage = { 0 };
	time_t sampled = time(NULL);
	struct task task = { .child = child, .session = awaits_session ? child : 0 };
	char request;

	for (;;) {
		if (poll(fds, 2, USAGE_SAMPLE_MS_MAX) < 0)
			continue;
		if (time(NULL) != sampled) { /* A task that is killed later keeps these figures. */
			sampled = time(NULL);
			usage_sample(&usage, pids, list_processes());
			report_usage(agent, usage, MSG_DONTWAIT);
		}
		if (fds[1].revents)
			take_signal(agent, signals, &task);
		if (has_ended(agent, &task))
			break;
		if (!fds[0].revents)
			continue;
		if (recv(agent, &request, 1, 0) != 1)
			return EXIT_SIGNAL + SIGKILL;
		task.is_stopping = 1;
		(void)kill(-1, SIGTERM); /* Safe to kill: this PID namespace has only the task's processes. */
	}
	if (task.status == 0 && !task.is_stopping && !awaits_session)
		report(agent, INIT_LEFT_RUNNING, settle(child));
	report_exit(agent, usage, oom_kills() > earlier_oom_kills, task.status);
	return WIFEXITED(task.status) ? WEXITSTATUS(task.status) : EXIT_SIGNAL + WTERMSIG(task.status);
}

int init_supervise(void)
{
	const struct sockaddr_un address = { .sun_family = AF_UNIX, .sun_path = INIT_PLACE "/" INIT_SOCKET };
	const unsigned long long earlier_oom_kills = oom_kills();
	const int agent = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
	int fds[INIT_FDS] = { 0 }, signals, err, awaits_session = 0;
	sigset_t all;
	pid_t child;

	if (getpid() != 1)
		return ESRCH; /* Without a PID namespace of its own, kill(-1) would reach the host's processes. */
	sigfillset(&all);
	if (agent < 0 || sigprocmask(SIG_SETMASK, &all, NULL) < 0 || (signals = signalfd(-1, &all, SFD_CLOEXEC)) < 0 ||
	    connect(agent, (const struct sockaddr *)&address, sizeof address) < 0)
		return errno;
	if ((err = receive_descriptors(agent, fds, &awaits_session)) != 0)
		return err;
	child = child_start(agent, fds);
	return child < 0 ? EXIT_NOT_RUN : supervise(agent, signals, child, awaits_session, earlier_oom_kills);
}
