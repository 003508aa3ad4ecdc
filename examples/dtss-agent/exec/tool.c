/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/tool.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <dtss.h>
#include "common/descriptors.h"
#include "common/limits.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/kernel.h"

static int tool_find(const char *name, char path[PATH_LEN_MAX])
{
	const char *search = getenv("PATH");
	struct stat st;

	if (name[0] == '/')
		return snprintf(path, PATH_LEN_MAX, "%s", name) < PATH_LEN_MAX ? 0 : ENAMETOOLONG;
	for (search = search ? search : "/usr/local/bin:/usr/bin:/bin"; *search;) {
		size_t len = strcspn(search, ":");

		if (search[0] == '/' &&
		    snprintf(path, PATH_LEN_MAX, "%.*s/%s", (int)len, search, name) < PATH_LEN_MAX &&
		    stat(path, &st) == 0 && S_ISREG(st.st_mode) && access(path, X_OK) == 0)
			return 0;
		search += len + (search[len] == ':');
	}
	return ENOENT;
}

/* The agent has threads, so the child may call only async-signal-safe functions. */
static _Noreturn void tool_exec(const struct tool *tool, const char *path, const char *const *argv)
{
	static const char failed[] = "the file cannot be executed\n";
	sigset_t none;

	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	(void)signal(SIGPIPE, SIG_DFL);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)setsid(); /* Without a terminal, it cannot wait for a passphrase. */
	for (int fd = 0; fd < 3; fd++)
		if (dup2(tool->files[fd], fd) < 0)
			_exit(127);
	descriptors_close(3, DESCRIPTOR_LAST);
	execv(path, (char *const *)argv);
	(void)!write(2, failed, sizeof failed - 1);
	_exit(127);
}

static void tool_close(struct tool *tool)
{
	for (int i = 0; i < 3; i++)
		if (tool->files[i] >= 0)
			close(tool->files[i]);
	if (tool->pidfd >= 0)
		close(tool->pidfd);
	*tool = (struct tool){ 0 };
}

static int tool_fork(struct tool *tool, const char *path, const char *const *argv, const char *input, size_t len)
{
	int err;

	for (int i = 0; i < 3; i++)
		if ((tool->files[i] = memfd_create("tool", MFD_CLOEXEC)) < 0)
			return errno;
	if (pwrite(tool->files[0], input, len, 0) < 0 || (tool->pid = fork()) < 0)
		return errno;
	if (tool->pid == 0)
		tool_exec(tool, path, argv);
	tool->pidfd = (int)syscall(SYS_pidfd_open, tool->pid, 0);
	if (tool->pidfd >= 0)
		return 0;
	err = errno;
	(void)kill(tool->pid, SIGKILL); /* Safe to kill: it is our child, and not reaped yet. */
	return err;
}

int tool_start(struct tool *tool, const char *const *argv, const char *input, uint64_t timeout_ms)
{
	return tool_start_bytes(tool, argv, input, strlen(input), timeout_ms);
}

int tool_start_bytes(struct tool *tool, const char *const *argv, const char *input, size_t len, uint64_t timeout_ms)
{
	char path[PATH_LEN_MAX];
	int err = tool_find(argv[0], path);

	*tool = (struct tool){ .pidfd = -1, .files = { -1, -1, -1 } };
	tool->deadline_ns = dtss_now().mono_ns + timeout_ms * NS_PER_MS;
	if (!err)
		err = tool_fork(tool, path, argv, input, len);
	if (err)
		tool_close(tool);
	return err;
}

static int tool_exited(const struct tool *tool, int wait_ms)
{
	return poll(&(struct pollfd){ .fd = tool->pidfd, .events = POLLIN }, 1, wait_ms) > 0;
}

static size_t tool_size(int fd)
{
	struct stat st;

	if (fstat(fd, &st) < 0)
		return 0;
	return st.st_size > TOOL_OUTPUT_MAX ? TOOL_OUTPUT_MAX + 1 : (size_t)st.st_size;
}

static char *tool_read(int fd)
{
	size_t size = tool_size(fd);
	char *text = calloc(1, size + 1);

	if (text && pread(fd, text, size, 0) < 0)
		text[0] = '\0';
	return text;
}

enum tool_state tool_poll(struct tool *tool, int wait_ms)
{
	int exited = tool_exited(tool, wait_ms);

	if (tool_size(tool->files[1]) > TOOL_OUTPUT_MAX || tool_size(tool->files[2]) > TOOL_OUTPUT_MAX)
		return TOOL_TOO_MUCH_OUTPUT;
	if (!exited)
		return dtss_now().mono_ns < tool->deadline_ns ? TOOL_RUNNING : TOOL_TIMED_OUT;
	tool->out = tool_read(tool->files[1]);
	tool->err = tool_read(tool->files[2]);
	return tool->out && tool->err ? TOOL_EXITED : TOOL_NO_MEMORY;
}

void tool_fini(struct tool *tool)
{
	siginfo_t info;

	if (tool->pid == 0)
		return;
	if (!tool_exited(tool, 0)) { /* Safe to kill: it has not been reaped, so the number is still its own. */
		(void)kill(tool->pid, SIGKILL);
		(void)kill(-tool->pid, SIGKILL);
	}
	(void)waitid(KERNEL_P_PIDFD, (id_t)tool->pidfd, &info, WEXITED | WNOHANG);
	if (tool->out)
		explicit_bzero(tool->out, strlen(tool->out));
	free(tool->out);
	free(tool->err);
	tool_close(tool);
}
