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
#define KILL_WAIT_MS 30000 /* between SIGTERM and SIGKILL, after another task has failed */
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
				       v->task ? v->task : "0",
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
		const int capped_width = (int)(width < PAD_MAX ? width : PAD_MAX);
		const int zeros = value ? capped_width - (int)strcspn(value, ".") : 0;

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
		.task = getenv("SLURM_PROCID"),
	};

	return text_of("%s", strcasecmp(pattern, "none") == 0 ? "/dev/null" : launch_file_name(pattern, &values));
}

/* Output is always appended after the truncation, so that two streams or jobs can share a file. */
static int open_file(int stream, const char *pattern)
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
	if (fd < 0)
		fail("cannot open %s: %s", path, strerror(errno));
	return fd;
}

static void redirect(int stream, const char *pattern)
{
	const int fd = open_file(stream, pattern);

	if (fd != stream && dup2(fd, stream) >= 0)
		(void)close(fd);
}

void launch_create_files(void)
{
	if (given("output"))
		(void)close(open_file(STDOUT_FILENO, given("output")));
	if (given("error"))
		(void)close(open_file(STDERR_FILENO, given("error")));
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

pid_t launch_fork(void)
{
	const pid_t child = fork();

	if (child < 0)
		fail("cannot start a process: %s", strerror(errno));
	return child;
}

static pid_t spawn(const struct launch *launch, const sigset_t *mask)
{
	const pid_t child = launch_fork();

	if (launch->is_step)
		(void)setpgid(child, child); /* in both processes, whichever runs first */
	if (child > 0)
		return child;
	if (launch->is_step) /* The step's CPUs and GPUs are free again as soon as srun has ended. */
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	launch_set_number("SLURM_TASK_PID", getpid());
	(void)sigprocmask(SIG_SETMASK, mask, NULL);
	(void)execvp(launch->argv[0], launch->argv);
	complain("cannot run %s: %s", launch->is_step ? launch->argv[0] : "the script's interpreter", strerror(errno));
	_exit(errno == ENOENT ? CLI_NOT_FOUND : CLI_NOT_STARTED);
}

/* No task is reaped before all have ended, so these numbers cannot belong to other processes. */
static void signal_tasks(const struct launch *launch, const pid_t *pids, int number)
{
	for (int i = 0; i < launch->tasks; i++)
		(void)kill(launch->is_step ? -pids[i] : pids[i], number);
}

/* Sends the signals that are due, and returns the time until the next one. */
static struct timespec timers_run(struct launch *launch, const pid_t *pids)
{
	const uint64_t now_ms = clock_ms();
	uint64_t wait_ms = INT32_MAX;

	for (struct launch_timer *t = launch->timers; t < launch->timers + TIMERS; t++) {
		if (t->signal && t->at_ms <= now_ms) {
			signal_tasks(launch, pids, t->signal);
			t->signal = 0;
		}
		if (t->signal && t->at_ms - now_ms < wait_ms)
			wait_ms = t->at_ms - now_ms;
	}
	return (struct timespec){ (time_t)(wait_ms / 1000), (long)(wait_ms % 1000 * NS_PER_MS) };
}

/* Applies --wait and --kill-on-bad-exit. Returns 1 if all tasks have ended. */
static int tasks_check(struct launch *launch, const pid_t *pids)
{
	int ended = 0, failed = 0;

	for (int i = 0; i < launch->tasks; i++) {
		siginfo_t info = { 0 };

		(void)waitid(P_PID, (id_t)pids[i], &info, WEXITED | WNOHANG | WNOWAIT);
		ended += info.si_pid != 0;
		failed += info.si_pid != 0 && info.si_status != 0;
	}
	if (ended == launch->tasks)
		return 1;
	if (ended && launch->wait_s)
		launch->timers[TIMER_KILL] =
			(struct launch_timer){ SIGKILL, clock_ms() + (uint64_t)launch->wait_s * 1000 };
	launch->wait_s = ended ? 0 : launch->wait_s;
	if (failed && launch->stops_on_failure) {
		launch->stops_on_failure = 0;
		signal_tasks(launch, pids, SIGTERM);
		launch->timers[TIMER_KILL] = (struct launch_timer){ SIGKILL, clock_ms() + KILL_WAIT_MS };
	}
	return 0;
}

/* Any signal is worse than any exit status. */
static int severity(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : UINT8_MAX + WTERMSIG(status);
}

static int tasks_reap(const struct launch *launch, const pid_t *pids)
{
	int worst = 0, status = 0;

	if (launch->tasks > 1) /* A background process would keep the step's output open. */
		signal_tasks(launch, pids, SIGKILL);
	for (int i = 0; i < launch->tasks; i++) {
		(void)waitpid(pids[i], &status, 0);
		if (status != 0 && launch->tasks > 1)
			complain("task %d %s %d", i, WIFEXITED(status) ? "exited with status" : "was killed by signal",
				 WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
		worst = severity(status) > severity(worst) ? status : worst;
	}
	return worst;
}

sigset_t launch_block_signals(sigset_t *ret_before)
{
	static const int watched[] = { SIGCHLD, SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2 };
	sigset_t signals;

	(void)sigemptyset(&signals);
	for (size_t i = 0; i < LENGTH(watched); i++)
		(void)sigaddset(&signals, watched[i]);
	(void)sigprocmask(SIG_BLOCK, &signals, ret_before);
	return signals;
}

int launch_run(struct launch *launch)
{
	pid_t *pids = lasting((size_t)launch->tasks * sizeof *pids);
	sigset_t before;
	const sigset_t signals = launch_block_signals(&before);

	(void)signal(SIGCHLD, SIG_DFL);
	for (int rank = 0; rank < launch->tasks; rank++) {
		if (launch->before_task)
			launch->before_task(rank);
		pids[rank] = spawn(launch, &before);
		if (launch->after_task)
			launch->after_task();
	}
	for (;;) {
		const struct timespec pause = timers_run(launch, pids);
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
		if (is_from_agent && launch->on_stop)
			launch->on_stop();
		if (is_from_agent) /* Every task gets the whole grace period, even if another ends first. */
			launch->wait_s = launch->stops_on_failure = 0;
		if (number == SIGCHLD && tasks_check(launch, pids))
			return tasks_reap(launch, pids);
		if (number > 0 && number != SIGCHLD && launch->is_step && !is_from_agent)
			signal_tasks(launch, pids, number);
	}
}
