/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

#define START_STATUS 64      /* as dtssd(8) says it */
#define START_WORD "error: " /* in a line of its log, before what people want to know */

extern char **environ;

const char *posix_start_program(void)
{
	const char *program = getenv("DTSSD");

	return program != NULL ? program : "dtssd";
}

/*
 * Nobody serves the file, so somebody is made to. What is started ends as soon as the file is served, by it in the background
 * or by another that was earlier; or it says why it cannot be.
 *
 *      program ── dtssd --for FILE ─┬─ ends: 0 ──► the program dials
 *                                   └─ goes on in the background
 */
static int start_spawn(char *option, char *value, int said, pid_t *ret_pid)
{
	const char *program = posix_start_program();
	char *argv[4], name[] = "dtssd";
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t signals;
	int error = posix_spawn_file_actions_init(&actions);

	argv[0] = name;
	argv[1] = option;
	argv[2] = value;
	argv[3] = NULL;
	if (error != 0)
		return error;
	error = posix_spawnattr_init(&attributes);
	if (error == 0) {
		(void)posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
		(void)posix_spawn_file_actions_adddup2(&actions, said, 1);
		(void)posix_spawn_file_actions_adddup2(&actions, said, 2);
		(void)sigemptyset(&signals);
		(void)posix_spawnattr_setsigmask(&attributes, &signals);
		(void)sigfillset(&signals);
		(void)posix_spawnattr_setsigdefault(&attributes, &signals);
		(void)posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
		error = posix_spawnp(ret_pid, program, &actions, &attributes, argv, environ);
		(void)posix_spawnattr_destroy(&attributes);
	}
	(void)posix_spawn_file_actions_destroy(&actions);
	return error;
}

/* The line that it said before it ended. Nothing is waited for: a child that another thread forked meanwhile keeps the pipe open. */
static void start_listen(int fd, char *text, size_t cap)
{
	size_t len = 0;
	ssize_t got;

	(void)fcntl(fd, F_SETFL, O_NONBLOCK);
	do {
		got = read(fd, text + len, cap - 1 - len);
		len += got > 0 ? (size_t)got : 0;
	} while ((got > 0 && len < cap - 1) || (got < 0 && errno == EINTR));
	text[len] = '\0';
}

/* Of its lines the one that says why; it may have warned of something before. */
static const char *start_reason(char *said)
{
	char *why = strstr(said, START_WORD);

	why = why != NULL ? why + strlen(START_WORD) : said;
	why[strcspn(why, "\n")] = '\0';
	return why;
}

/* Its exit status has the number of the error. */
static int start_error(int status, int is_silent)
{
	int error = WIFEXITED(status) ? START_STATUS - WEXITSTATUS(status) : 0;

	if (is_silent)
		return DTSS_E_CLOSED; /* it was killed: another may do better */
	return strcmp(dtss_errname(error), "DTSS_E_?") != 0 && error < 0 ? error : DTSS_E_IO;
}

int posix_start_run(char *option, char *value, char *ret_output, size_t cap, int *ret_status)
{
	int fds[2], error;
	pid_t pid;

	*ret_status = 0;
	if (pipe(fds) < 0)
		return -1;
	(void)fcntl(fds[0], F_SETFD, FD_CLOEXEC);
	(void)fcntl(fds[1], F_SETFD, FD_CLOEXEC);
	error = start_spawn(option, value, fds[1], &pid);
	(void)close(fds[1]);
	if (error == 0) {
		while (waitpid(pid, ret_status, 0) < 0 && errno == EINTR)
			;
		start_listen(fds[0], ret_output, cap);
	}
	(void)close(fds[0]);
	return error;
}

int posix_start(struct posix_wire *wire)
{
	char said[POSIX_TEXT_MAX / 2], option[] = "--for";
	const char *why;
	int status, error = posix_start_run(option, wire->path, said, sizeof said, &status);

	if (error < 0)
		return posix_wire_say(wire, DTSS_E_IO, "%s: cannot start dtssd: %s", wire->path, strerror(errno));
	if (error != 0)
		return posix_wire_say(wire, error == ENOMEM ? DTSS_E_NOMEM : DTSS_E_UNSUPPORTED,
				      "%s: no scheduler is serving this file, and dtssd cannot be started: %s",
				      wire->path, strerror(error));
	/* a program that waits for all its children by itself has it already: then the socket says what came of it */
	if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
		return 0;
	why = start_reason(said);
	return posix_wire_say(wire, start_error(status, why[0] == '\0'), "%s",
			      why[0] != '\0' ? why : "dtssd was killed before it started serving the file");
}
