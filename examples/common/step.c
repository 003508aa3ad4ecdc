/* SPDX-License-Identifier: MIT */
#include "common/step.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <dtss.h>
#include "common/descriptors.h"
#include "common/limits.h"
#include "common/output.h"
#include "common/step_command.h"
#include "common/unix_path.h"
#include "common/utf8.h"

#define STEP_NAME_MAX 240 /* with its number it stays below 255 */

/* These are the exit statuses of env(1) and of a shell. */
enum { STEP_USAGE = 2, STEP_NOT_RUN = 125, STEP_NOT_STARTED = 126, STEP_NOT_FOUND = 127, STEP_SIGNAL = 128 };

/*
 * A part of a task's work, which its agent remembers once it is done:
 *
 *	"?NAME" ──► agent ──"=VALUE"──► it was done before: prints the value
 *	                  ──"!NAME"───► runs the command ──0──► "+VALUE" ──► agent ──"="──► done, and durable
 *	                                                └─ else its status; the next attempt does it again
 */
struct step {
	int fd; /* to the agent; -1: this is no task */
	char message[2 + DTSS_STEP_VALUE_LEN_MAX];
	size_t len; /* of the agent's last message */
	char value[DTSS_STEP_VALUE_LEN_MAX];
	size_t value_len;
	int too_long; /* it was printed, and is not kept */
};

__attribute__((format(printf, 1, 2))) static void say(const char *format, ...)
{
	char message[LOG_LINE_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(message, sizeof message, format, args);
	va_end(args);
	output_printf(stderr, "dtss: %s\n", message);
}

/* 0, or -1: told. */
static int step_connect(struct step *step, const char *path, const char *consequence)
{
	step->fd = descriptor_socket(AF_UNIX, SOCK_SEQPACKET, DESCRIPTOR_BLOCKING);
	if (step->fd >= 0 && unix_connect(step->fd, path) == 0)
		return 0;
	say("cannot connect to the agent at $DTSS_STEPS (%s); %s", strerror(errno), consequence);
	return -1;
}

/* Sends a request and waits for the response, however long the scheduler is unavailable. Returns its first byte, or 0. */
static char step_request(struct step *step, char what, const char *data, size_t len)
{
	ssize_t n;

	step->message[0] = what;
	memcpy(step->message + 1, data, len);
	do
		n = send(step->fd, step->message, 1 + len, MSG_NOSIGNAL);
	while (n < 0 && errno == EINTR);
	do
		n = n < 0 ? n : recv(step->fd, step->message, sizeof step->message - 1, 0);
	while (n < 0 && errno == EINTR);
	step->len = n > 0 ? (size_t)n : 0;
	step->message[step->len] = '\0';
	return step->message[0];
}

/* Like step_request(), but prints an error and returns 0 if the request fails. */
static char step_ask(struct step *step, char what, const char *data, size_t len)
{
	char response = step_request(step, what, data, len);

	if (response && response != '-')
		return response;
	say("%s", response ? step->message + 1 :
			     "lost the connection to the agent: it has stopped, or this attempt has ended");
	return 0;
}

/* What it prints. When that is too much to be kept, all of it goes where it would have gone. */
static void step_gather(struct step *step, int fd)
{
	char rest[DTSS_STEP_VALUE_LEN_MAX];
	ssize_t n;

	while ((n = read(fd, rest, sizeof rest)) > 0 || (n < 0 && errno == EINTR)) {
		size_t len = n > 0 ? (size_t)n : 0;

		if (!step->too_long && step->value_len + len <= sizeof step->value) {
			memcpy(step->value + step->value_len, rest, len);
			step->value_len += len;
			continue;
		}
		fwrite(step->value, 1, step->value_len, stdout);
		fwrite(rest, 1, len, stdout);
		step->value_len = 0;
		step->too_long = 1;
	}
}

static void step_exec(char **argv)
{
	int status;

	execvp(argv[0], argv);
	status = errno == ENOENT ? STEP_NOT_FOUND : STEP_NOT_STARTED;
	say("cannot run %s: %s", argv[0], strerror(errno));
	_exit(status);
}

/* The status, as a shell has it. */
static int step_run(struct step *step, char **argv, int keep)
{
	int ends[2] = { -1, -1 }, status = 0;
	pid_t pid;

	fflush(stdout);
	if ((keep && pipe(ends) < 0) || (pid = fork()) < 0) {
		say("cannot run %s: %s", argv[0], strerror(errno));
		return STEP_NOT_STARTED;
	}
	if (pid == 0) {
		if (keep && (dup2(ends[1], STDOUT_FILENO) < 0 || close(ends[0]) < 0 || close(ends[1]) < 0))
			_exit(STEP_NOT_STARTED);
		step_exec(argv);
	}
	if (keep) {
		close(ends[1]);
		step_gather(step, ends[0]);
		close(ends[0]);
	}
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		;
	return WIFEXITED(status) ? WEXITSTATUS(status) : STEP_SIGNAL + WTERMSIG(status);
}

/* Where the step's standard output goes, as far as that matters when the step is skipped and prints nothing. */
enum destination {
	TO_HARMLESS, /* the task's own output, a device, or the end of a file */
	TO_LOG,      /* a file or pipe that also gets standard error */
	TO_FILE,     /* a file that the shell truncates in every attempt */
	TO_PIPE      /* another command */
};

/* The task's own output is a pipe too, which only the agent can identify. */
static int is_task_output(struct step *step, uint64_t inode)
{
	return step_request(step, '|', (const char *)&inode, sizeof inode) != '!';
}

static enum destination destination_of_stdout(struct step *step)
{
	struct stat out, err;
	int is_file, is_pipe;

	if (fstat(STDOUT_FILENO, &out) < 0)
		return TO_HARMLESS;
	is_file = S_ISREG(out.st_mode) && !(fcntl(STDOUT_FILENO, F_GETFL) & O_APPEND);
	is_pipe = (S_ISFIFO(out.st_mode) || S_ISSOCK(out.st_mode)) && !is_task_output(step, out.st_ino);
	if (!is_file && !is_pipe)
		return TO_HARMLESS;
	if (fstat(STDERR_FILENO, &err) == 0 && err.st_dev == out.st_dev && err.st_ino == out.st_ino)
		return TO_LOG;
	return is_file ? TO_FILE : TO_PIPE;
}

/*
 * Returns 0 if the task allows step_files_lost. Otherwise it prints the reason and returns 1, and the agent fails the attempt,
 * because a pipeline or a script may ignore the step's exit status.
 */
__attribute__((format(printf, 2, 3))) static int step_refuse(struct step *step, const char *format, ...)
{
	char why[DTSS_DETAIL_LEN_MAX + 1];
	va_list args;

	va_start(args, format);
	vsnprintf(why, sizeof why, format, args);
	va_end(args);
	if (step_request(step, '-', why, strlen(why)) == '=')
		return 0;
	say("%s", why);
	return 1;
}

/* Returns 1 if the step must not run, because its output would be missing once a retry skips it. */
static int refuses_destination(struct step *step, const char *name, enum destination to)
{
	if (to == TO_FILE)
		return step_refuse(step,
				   "step \"%.40s\" writes to a file, which a retry would empty when it skips the step; "
				   "redirect inside the step: -- sh -c 'COMMAND >FILE'; for a log, use >>",
				   name);
	if (to == TO_PIPE)
		return step_refuse(
			step,
			"step \"%.40s\" writes to a pipe or $(...), which gets nothing when a retry skips the step; "
			"use --keep, or move the pipe inside the step; for a log, use --allow step_files_lost",
			name);
	return 0;
}

/* Prints the recorded output of a completed step, which is in the agent's last message. Returns the exit status. */
static int step_skip(struct step *step, const char *name, enum destination to)
{
	const char *output = step->message + 1;
	const int wrote_file = step->len == sizeof STEP_WROTE_FILE && strcmp(output, STEP_WROTE_FILE) == 0;

	if (step->len > 1 && !wrote_file)
		fwrite(output, 1, step->len - 1, stdout);
	else if (wrote_file || to == TO_FILE || to == TO_PIPE)
		return step_refuse(step, STEP_OUTPUT_LOST, name) ? STEP_NOT_RUN : EXIT_SUCCESS;
	else if (to == TO_LOG)
		say("step %s was completed by an earlier attempt, and is skipped", name);
	return EXIT_SUCCESS;
}

static int step_do(struct step *step, char **argv, int keep)
{
	const int status = step_run(step, argv, keep);

	if (step->too_long)
		say("the command's output exceeds the --keep limit of %d bytes; the step was not recorded",
		    DTSS_STEP_VALUE_LEN_MAX);
	if (status != 0 || step->too_long) {
		fwrite(step->value, 1, step->value_len, stdout);
		return status ? status : STEP_NOT_RUN;
	}
	if (step_ask(step, '+', step->value, step->value_len) != '=')
		return STEP_NOT_RUN;
	fwrite(step->value, 1, step->value_len, stdout);
	return EXIT_SUCCESS;
}

/* The agent remembers a hash of the arguments, and skips a step only if they are the same. */
static void step_describe(struct step *step, char **argv)
{
	size_t len = 0;

	for (; *argv && len < sizeof step->value; argv++)
		len += (size_t)snprintf(step->value + len, sizeof step->value - len, "%s", *argv) + 1;
	(void)step_request(step, '~', step->value, len < sizeof step->value ? len : sizeof step->value);
}

int step_signal(const char *name)
{
	const char *path = getenv("DTSS_STEPS");
	struct step step = { .fd = -1 };
	int sent = step_connect(&step, path ? path : "", "the signal was not sent") == 0 &&
		   step_ask(&step, '^', name, strnlen(name, DTSS_STEP_VALUE_LEN_MAX)) == '=';

	if (step.fd >= 0)
		close(step.fd);
	return sent ? EXIT_SUCCESS : EXIT_FAILURE;
}

char step_checkpoint_request(char what, const void *data, size_t len)
{
	const char *path = getenv("DTSS_STEPS");
	struct step step = { .fd = -1 };
	char response = path && path[0] ? '\0' : '-';

	if (!response && step_connect(&step, path, "this attempt cannot resume from a checkpoint") == 0)
		response = step_request(&step, what, data, len);
	if (step.fd >= 0)
		close(step.fd);
	return response;
}

int step_previous(int previous, int err)
{
	return step_checkpoint_request('<', (const char[]){ (char)previous, (char)err }, 2) ? EXIT_SUCCESS :
											      EXIT_FAILURE;
}

/* Returns 0, or prints an error and returns -1. */
static int progress_number(const char *name, const char *text, unsigned long long *ret)
{
	*ret = strtoull(text, NULL, 10);
	if (text[0] && !text[strspn(text, "0123456789")] && *ret <= DTSS_PROGRESS_MAX)
		return 0;
	say("%s is \"%.64s\", but must be an integer from 0 to %llu", name, text,
	    (unsigned long long)DTSS_PROGRESS_MAX);
	return -1;
}

int step_progress(const char *done_text, const char *total_text, const char *message)
{
	char cut[DTSS_PROGRESS_MESSAGE_LEN_MAX + 1], text[STEP_PROGRESS_MAX + 1];
	const char *path = getenv("DTSS_STEPS");
	struct step step = { .fd = -1 };
	unsigned long long done, total;
	int sent;

	if (progress_number("DONE", done_text, &done) != 0 || progress_number("TOTAL", total_text, &total) != 0)
		return STEP_USAGE;
	if (total > 0 && done > total) {
		say("DONE is %llu, but must not exceed TOTAL (%llu); if the total is unknown, specify 0", done, total);
		return STEP_USAGE;
	}
	if (!path || !path[0]) {
		say("warning: not running inside a task, so the progress is not reported");
		return EXIT_SUCCESS;
	}
	snprintf(text, sizeof text, "%llu %llu %s", done, total, utf8_cut(cut, sizeof cut, message));
	sent = step_connect(&step, path, "the progress was not reported") == 0 &&
	       step_ask(&step, '%', text, strlen(text)) == '=';
	if (step.fd >= 0)
		close(step.fd);
	return sent ? EXIT_SUCCESS : EXIT_FAILURE;
}

int step_command(const char *name, char **argv, int keep)
{
	const char *path = getenv("DTSS_STEPS");
	struct step step = { .fd = -1 };
	int status = STEP_NOT_RUN;

	if (!name[0] || strlen(name) > STEP_NAME_MAX || strchr(name, '#')) {
		say("invalid step name \"%.64s\": expected 1 to %d bytes without #", name, STEP_NAME_MAX);
		return STEP_NOT_RUN;
	}
	if (!path || !path[0]) {
		say("warning: %s, so step %s will run but will not be recorded",
		    getenv("DTSS_TASK") ? "the agent or its scheduler is version 0.1, which has no steps" :
					  "not running inside a task",
		    name);
		step_exec(argv);
	}
	if (step_connect(&step, path, "the step was not run") == 0) {
		const enum destination to = keep ? TO_HARMLESS : destination_of_stdout(&step);

		step_describe(&step, argv);
		switch (step_ask(&step, '?', name, strlen(name))) {
		case '=':
			status = step_skip(&step, name, to);
			break;
		case '!':
			if (!refuses_destination(&step, name, to))
				status = step_do(&step, argv, keep);
			break;
		}
	}
	if (step.fd >= 0)
		close(step.fd);
	return status;
}
