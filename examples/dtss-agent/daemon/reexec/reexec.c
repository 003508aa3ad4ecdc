/* SPDX-License-Identifier: MIT */
#include "dtss-agent/daemon/reexec/reexec.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/log.h"
#include "dtss-agent/daemon/daemon.h"
#include "dtss-agent/daemon/reexec/transfer.h"

int command_line_copy(struct command_line *line, int argc, char **argv)
{
	const char *path = (const char *)getauxval(AT_EXECFN); // NOLINT(performance-no-int-to-ptr)
	char cwd[PATH_LEN_MAX] = "";

	if (path && path[0] != '/' && !getcwd(cwd, sizeof cwd))
		path = NULL;
	if (!path || snprintf(line->path, sizeof line->path, "%s%s%s", cwd, cwd[0] ? "/" : "", path) >= PATH_LEN_MAX)
		snprintf(line->path, sizeof line->path, "/proc/self/exe");
	line->argv = calloc((size_t)argc + 1, sizeof *line->argv);
	for (line->argc = 0; line->argv && line->argc < argc; line->argc++)
		if (!(line->argv[line->argc] = strdup(argv[line->argc])))
			return -1;
	return line->argv ? 0 : -1;
}

void command_line_free(struct command_line *line)
{
	for (int i = 0; i < line->argc; i++)
		free(line->argv[i]);
	free(line->argv);
}

static const char *reexec_program(const struct agent_daemon *d)
{
	return d->reexec.reason == REEXEC_RELOAD ? "/proc/self/exe" : d->settings->command.path;
}

static void reexec_abandon(struct agent_daemon *d, struct dtss_time now, const char *why)
{
	if (d->reexec.reason == REEXEC_RELOAD)
		log_line(LOG_ERROR, "SIGHUP: keeping the current users: %.*s", (int)strcspn(why, "\n"), why);
	else
		log_line(LOG_ERROR, "SIGUSR2: continuing with the current program instead of %s: %.*s",
			 d->settings->command.path, (int)strcspn(why, "\n"), why);
	tool_fini(&d->reexec.check);
	capacity_hold(&d->capacity, d->engine, now, 0);
	d->reexec.phase = REEXEC_IDLE;
}

/* ---- checking the new program ---- */

#define CHECK_PREFIX "--can-resume=" STATE_FORMAT
#define CHECK_OPTION                                                                                                   \
	CHECK_PREFIX "+leases" /* A program that cannot resume every task rejects this option as unknown. */

int reexec_is_check_option(const char *argument)
{
	/* compat 0.9: that agent passes these while no task has an extended lease. */
	if (strcmp(argument, CHECK_PREFIX) == 0 || strcmp(argument, CHECK_PREFIX "+artifacts") == 0)
		return 1;
	return strcmp(argument, CHECK_OPTION) == 0;
}

static void check_begin(struct agent_daemon *d, struct dtss_time now)
{
	const struct command_line *line = &d->settings->command;
	const char **argv = calloc((size_t)line->argc + 2, sizeof *argv);
	int err;

	if (!argv) {
		err = ENOMEM;
	} else if (stat(reexec_program(d), &d->reexec.checked) < 0) {
		err = errno;
	} else {
		argv[0] = reexec_program(d);
		argv[1] = CHECK_OPTION;
		memcpy(argv + 2, line->argv + 1, (size_t)(line->argc - 1) * sizeof *argv);
		err = tool_start(&d->reexec.check, argv, "", REEXEC_CHECK_MS);
	}
	free(argv);
	d->reexec.phase = REEXEC_CHECKING;
	if (err)
		reexec_abandon(d, now, strerror(err));
}

static void check_step(struct agent_daemon *d, struct dtss_time now)
{
	struct reexec *r = &d->reexec;
	const enum tool_state state = tool_poll(&r->check, 0);

	if (state == TOOL_RUNNING)
		return;
	if (state != TOOL_EXITED) {
		reexec_abandon(d, now, "the new program did not finish checking the agent's options");
	} else if (strcmp(r->check.out, REEXEC_CHECK_PASSED) == 0) {
		tool_fini(&r->check);
		r->phase = REEXEC_WAITING;
		r->since_ns = now.mono_ns;
	} else if (!r->check.err[0]) {
		reexec_abandon(d, now, "it ended without a message and may be damaged; install it again");
	} else {
		reexec_abandon(d, now, r->check.err);
	}
}

static int check_is_current(const struct agent_daemon *d)
{
	const struct stat *checked = &d->reexec.checked;
	struct stat st;

	return stat(reexec_program(d), &st) == 0 && st.st_dev == checked->st_dev && st.st_ino == checked->st_ino &&
	       st.st_ctim.tv_sec == checked->st_ctim.tv_sec && st.st_ctim.tv_nsec == checked->st_ctim.tv_nsec;
}

/* ---- exec ---- */

/* Other threads may be reading the environment, so it is copied. Returns a positive errno. */
static int exec_with_state(const struct agent_daemon *d, const char *value)
{
	char variable[sizeof STATE_VARIABLE + 64], **envp;
	size_t count = 0;
	int err;

	while (environ[count])
		count++;
	envp = calloc(count + 2, sizeof *envp);
	if (!envp)
		return ENOMEM;
	snprintf(variable, sizeof variable, STATE_VARIABLE "=%s", value);
	memcpy(envp, environ, count * sizeof *envp);
	envp[count] = variable;
	execve(reexec_program(d), d->settings->command.argv, envp);
	err = errno;
	free(envp);
	return err;
}

/* The signals stay blocked across exec, so none is lost. */
static void reexec_now(struct agent_daemon *d, struct dtss_time now)
{
	struct state_file file;
	char value[64] = "";
	int err;

	reexec_save(d, state_create(&file));
	state_seal(&file, value);
	err = file.err ? file.err : exec_with_state(d, value);
	state_close(&file);
	reexec_abandon(d, now, strerror(err));
}

void reexec_afresh(const struct command_line *line)
{
	log_line(LOG_ERROR, "restarting the agent; its tasks are killed and return to the scheduler");
	descriptors_close(3, DESCRIPTOR_LAST);
	execv(line->path, line->argv);
}

void reexec_with_name(const struct command_line *line, char *name, const struct rlimit *files)
{
	char **argv = calloc((size_t)line->argc + 3, sizeof *argv);

	if (argv && setrlimit(RLIMIT_NOFILE, files) == 0) {
		memcpy(argv, (char *[]){ line->argv[0], (char *)"--name", name }, 3 * sizeof *argv);
		memcpy(argv + 3, line->argv + 1, (size_t)(line->argc - 1) * sizeof *argv);
		execv(line->path, argv);
	}
	log_line(LOG_ERROR, "cannot restart with --name %s: %s", name, strerror(errno));
	free(argv);
}

/* A busy agent may always have a task that is starting, so after a while it takes no new ones. */
static void wait_step(struct agent_daemon *d, struct dtss_time now)
{
	const uint64_t waited_ms = (now.mono_ns - d->reexec.since_ns) / NS_PER_MS;
	const size_t unsettled = attempts_unsettled(&d->attempts) + (size_t)d->attempts.detects_gpus;

	if (unsettled == 0 && check_is_current(d)) {
		reexec_now(d, now);
	} else if (unsettled == 0) {
		check_begin(d, now);
	} else if (waited_ms >= REEXEC_WAIT_MS) {
		reexec_abandon(d, now, "a task is still starting after 15 minutes; send the signal again later");
	} else if (waited_ms >= REEXEC_HOLD_MS && !d->capacity.held) {
		log_line(LOG_INFO, "%s: taking no new tasks until those that are starting have started",
			 d->reexec.reason == REEXEC_RELOAD ? "SIGHUP" : "SIGUSR2");
		capacity_hold(&d->capacity, d->engine, now, 1);
	} else if (waited_ms >= REEXEC_HOLD_MS) {
		attempts_release_receiving(&d->attempts, now.mono_ns);
	}
}

void reexec_request(struct agent_daemon *d, struct dtss_time now, enum reexec_reason reason)
{
	if (d->reexec.phase != REEXEC_IDLE && (d->reexec.reason == REEXEC_UPGRADE || reason == REEXEC_RELOAD))
		return; /* The next program reads the users in any case. */
	if (reason == REEXEC_RELOAD)
		log_line(LOG_INFO, "SIGHUP: the users have changed; re-executing the running program");
	else
		log_line(LOG_INFO, "SIGUSR2: re-executing %s", d->settings->command.path);
	d->reexec.reason = reason;
	tool_fini(&d->reexec.check);
	check_begin(d, now);
}

void reexec_step(struct agent_daemon *d, struct dtss_time now, uint64_t *ret_again_ns)
{
	const uint64_t again_ns = now.mono_ns + TOOL_POLL_MS * NS_PER_MS;

	if (d->reexec.phase != REEXEC_IDLE && (d->signals || d->stale || d->over))
		reexec_abandon(d, now, "the agent is shutting down");
	if (d->reexec.phase == REEXEC_CHECKING)
		check_step(d, now);
	if (d->reexec.phase == REEXEC_WAITING)
		wait_step(d, now);
	if (d->reexec.phase != REEXEC_IDLE && again_ns < *ret_again_ns)
		*ret_again_ns = again_ns;
}
