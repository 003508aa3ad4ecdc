/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/launch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define REQUEUE_SIGNAL SIGUSR1 /* from sigqueue(). Linux delivers it before a SIGCHLD that is pending too. */
#define REQUEUE_GRACE_S 10
#define PAD_MAX 10

const char *launch_default_output(int is_array)
{
	return is_array ? "slurm-%A_%a.out" : "slurm-%j.out";
}

/* Returns NULL for a letter that is no pattern. */
static const char *pattern_value(char letter, const struct pattern_values *v)
{
	static const char letters[] = "%AajJNnstux";
	const char *const values[] = { "%",
				       v->array ? v->array : v->id,
				       v->array ? v->index : NO_INDEX,
				       v->id,
				       v->step ? text_of("%s.%s", v->id, v->step) : v->id,
				       v->node,
				       "0",
				       v->step ? v->step : "batch",
				       "0",
				       v->user,
				       v->name };

	return letter && strchr(letters, letter) ? values[strchr(letters, letter) - letters] : NULL;
}

const char *launch_file_name(const char *pattern, const struct pattern_values *values)
{
	const int is_literal = strchr(pattern, '\\') != NULL; /* A backslash turns all patterns off. */
	const char *name = "";

	for (const char *at = pattern; *at; at++) {
		const size_t digits = strspn(at + 1, "0123456789");
		const char *value = *at == '%' && !is_literal ? pattern_value(at[1 + digits], values) : NULL;
		const long width = value && strchr("AajJnst", at[1 + digits]) ? strtol(at + 1, NULL, 10) : 0;
		const int zeros = value ? (int)(width < PAD_MAX ? width : PAD_MAX) - (int)strcspn(value, ".") : 0;

		if (value)
			name = text_of("%s%.*s%s", name, zeros > 0 ? zeros : 0, "0000000000", value);
		else if (*at != '\\')
			name = text_of("%s%c", name, *at);
		at += value ? 1 + digits : 0;
	}
	return name;
}

/* Returns the file that a pattern names in the running job. */
static char *running_file_name(const char *pattern)
{
	const struct pattern_values values = {
		.id = getenv("SLURM_JOB_ID"),
		.array = getenv("SLURM_ARRAY_TASK_ID") ? getenv("SLURM_ARRAY_JOB_ID") : NULL,
		.index = getenv("SLURM_ARRAY_TASK_ID"),
		.name = getenv("SLURM_JOB_NAME"),
		.user = getenv("SLURM_JOB_USER"),
		.node = getenv("SLURMD_NODENAME"),
		.step = getenv("SLURM_STEP_ID"),
	};

	return text_of("%s", strcasecmp(pattern, "none") == 0 ? "/dev/null" : launch_file_name(pattern, &values));
}

/* Output is always appended after the truncation, so that two streams or jobs can share a file. */
static void redirect(int stream, const char *pattern)
{
	const int truncate = strcmp(given_or("open-mode", ""), "append") == 0 ? 0 : O_TRUNC;
	char *path = running_file_name(pattern);
	int fd;

	for (char *slash = path; stream != STDIN_FILENO && *slash && (slash = strchr(slash + 1, '/'));) {
		*slash = '\0';
		(void)mkdir(path, 0777);
		*slash = '/';
	}
	fd = open(path, stream == STDIN_FILENO ? O_RDONLY : O_WRONLY | O_CREAT | O_APPEND | truncate, 0666);
	if (fd < 0 || dup2(fd, stream) < 0)
		fail("cannot open %s: %s", path, strerror(errno));
	(void)close(fd);
}

/* stderr comes last, so that the errors of the others reach the task's own log. */
void launch_redirect(const char *output)
{
	if (given("input"))
		redirect(STDIN_FILENO, given("input"));
	if (output)
		redirect(STDOUT_FILENO, output);
	if (given("error"))
		redirect(STDERR_FILENO, given("error"));
	else if (output)
		(void)dup2(STDOUT_FILENO, STDERR_FILENO);
}

void launch_set(const char *names, const char *value)
{
	for (const char *name; value && (name = list_next(&names));)
		if (setenv(name, value, 1) != 0)
			fail("out of memory");
}

void launch_set_number(const char *names, int64_t value)
{
	if (value > 0)
		launch_set(names, text_of("%lld", (long long)value));
}

/* Without the variable, "cd $TMPDIR" would enter the home directory. */
void launch_set_tmpdir(void)
{
	const char *wanted = env_value(TMPDIR_VARIABLE) ? env_value(TMPDIR_VARIABLE) : "/tmp";

	if (env_value("TMPDIR"))
		return;
	(void)mkdir(wanted, 0700);
	launch_set("TMPDIR", access(text_of("%s/.", wanted), W_OK | X_OK) == 0 ? wanted : "/tmp");
}

int launch_requeue(void)
{
	const char *pid = env_value(PID_VARIABLE);

	(void)signal(SIGTERM, SIG_IGN); /* The caller of scontrol must see it succeed. */
	return pid ? sigqueue((pid_t)strtol(pid, NULL, 10), REQUEUE_SIGNAL, (union sigval){ 0 }) : -1;
}

static void exit_for_requeue(int number)
{
	(void)number;
	_exit(REQUEUE_STATUS);
}

/* Stops the job's processes. The agent kills those that outlast the grace period. */
static _Noreturn void requeue(void)
{
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	(void)signal(SIGALRM, exit_for_requeue);
	(void)alarm(REQUEUE_GRACE_S);
	(void)kill(0, SIGTERM);
	while (wait(NULL) > 0)
		continue;
	_exit(REQUEUE_STATUS);
}

static pid_t spawn(const struct launch *launch, const sigset_t *mask)
{
	const pid_t child = fork();

	if (child < 0)
		fail("cannot start a process: %s", strerror(errno));
	if (launch->is_step)
		(void)setpgid(child, child); /* in both processes, whichever runs first */
	if (child > 0)
		return child;
	(void)sigprocmask(SIG_SETMASK, mask, NULL);
	(void)execvp(launch->argv[0], launch->argv);
	complain("cannot run %s: %s", launch->is_step ? launch->argv[0] : "the script's interpreter", strerror(errno));
	_exit(errno == ENOENT ? CLI_NOT_FOUND : CLI_NOT_STARTED);
}

/* Sends the signals that are due, and returns the time until the next one. */
static struct timespec timers_run(struct launch *launch, pid_t target)
{
	const uint64_t now_ms = clock_ms();
	uint64_t wait_ms = INT32_MAX;

	for (struct launch_timer *t = launch->timers; t < launch->timers + LENGTH(launch->timers); t++) {
		if (t->signal && t->at_ms <= now_ms) {
			(void)kill(target, t->signal);
			t->signal = 0;
		}
		if (t->signal && t->at_ms - now_ms < wait_ms)
			wait_ms = t->at_ms - now_ms;
	}
	return (struct timespec){ (time_t)(wait_ms / 1000), (long)(wait_ms % 1000 * NS_PER_MS) };
}

int launch_run(struct launch *launch)
{
	static const int watched[] = { SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 };
	sigset_t signals, before;
	pid_t child;
	int status;

	(void)sigemptyset(&signals);
	for (size_t i = 0; i < LENGTH(watched); i++)
		(void)sigaddset(&signals, watched[i]);
	(void)signal(SIGCHLD, SIG_DFL);
	(void)sigprocmask(SIG_BLOCK, &signals, &before);
	child = spawn(launch, &before);
	for (;;) {
		const struct timespec pause = timers_run(launch, launch->is_step ? -child : child);
		siginfo_t info = { 0 };
		const int number = sigtimedwait(&signals, &info, &pause);
		/*
		 * The agent signals every process itself, so a step would get its signal twice. Its session is 0 if it
		 * began outside our PID namespace.
		 */
		const int is_from_agent = number == SIGTERM && getsid(info.si_pid) >= 0 &&
					  getsid(info.si_pid) != getsid(0);

		if (number == REQUEUE_SIGNAL && info.si_code == SI_QUEUE && !launch->is_step)
			requeue();
		launch->was_stopped |= is_from_agent;
		if (number == SIGCHLD && waitpid(child, &status, WNOHANG) == child)
			return status;
		if (number > 0 && number != SIGCHLD && launch->is_step && !is_from_agent)
			(void)kill(-child, number);
	}
}
