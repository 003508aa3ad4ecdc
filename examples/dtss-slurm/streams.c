/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/streams.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define BUFFER_BYTES 65536
#define STREAMS 3

static char buffer[BUFFER_BYTES];
static int task_count, saved[STREAMS];
static int inputs[TASKS_MAX][2], input_count; /* a pipe for each task's copy of the input */
static pid_t filters[2 * TASKS_MAX];
static int filter_count;
static long reader = -1; /* the only task that gets the input, or -1 */

static void open_pipe(int ends[2])
{
	if (pipe2(ends, O_CLOEXEC) != 0)
		fail("cannot create a pipe: %s", strerror(errno));
}

/* Starts a process that copies the input to each task. A task that has exited is skipped. */
static void broadcast_input(void)
{
	pid_t child;
	ssize_t len;

	for (; input_count < task_count; input_count++)
		open_pipe(inputs[input_count]);
	child = launch_fork();
	for (int i = 0; i < input_count; i++)
		(void)close(inputs[i][child > 0]);
	if (child > 0)
		return;
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	launch_block_signals(NULL);
	(void)signal(SIGPIPE, SIG_IGN);
	while ((len = read(STDIN_FILENO, buffer, sizeof buffer)) > 0)
		for (int i = 0; i < input_count; i++)
			if (inputs[i][1] >= 0 && write(inputs[i][1], buffer, (size_t)len) != len)
				inputs[i][1] = -1;
	_exit(0);
}

/* Leads a stream through a process that writes whole lines, each after the label. It ends only with its input. */
static void filter_lines(int stream, int rank, const char *label)
{
	int ends[2], byte, last = '\n';
	FILE *out;
	pid_t child;

	open_pipe(ends);
	child = filters[filter_count++] = launch_fork();
	(void)dup2(ends[child > 0], child > 0 ? stream : STDIN_FILENO);
	(void)close(ends[0]);
	(void)close(ends[1]);
	if (child > 0)
		return;
	for (int i = rank; i < input_count; i++)
		(void)close(inputs[i][0]);
	out = fdopen(stream, "w");
	if (!out || setvbuf(out, buffer, _IOLBF, sizeof buffer) != 0)
		_exit(CLI_FAILED);
	for (; (byte = getchar_unlocked()) != EOF && !ferror(out); last = byte) {
		if (last == '\n')
			(void)fputs(label, out);
		(void)putc_unlocked(byte, out);
	}
	if (last != '\n' && label[0] && task_count > 1)
		(void)putc('\n', out);
	_exit(fflush(out) != 0);
}

void streams_open(int tasks)
{
	const char *input = given("input");
	const int names_tasks = input && access(input, F_OK) != 0 &&
				(strcasecmp(input, "all") == 0 || !input[strspn(input, "0123456789")]);
	struct stat source;

	task_count = tasks;
	if (names_tasks) {
		reader = strcasecmp(input, "all") == 0 ? -1 : strtol(input, NULL, 10);
		if (reader >= tasks)
			fail("--input: the step has no task %s", input);
		given_set("input", NULL);
	}
	if (tasks > 1) { /* A file that tasks share must be truncated before the first of them starts. */
		for (int rank = 0; rank < tasks; rank++) {
			launch_set("SLURM_PROCID", text_of("%d", rank));
			launch_create_files();
		}
		given_set("open-mode", "append");
	}
	if (tasks > 1 && !given("input") && reader < 0 && fstat(STDIN_FILENO, &source) == 0 && !S_ISCHR(source.st_mode))
		broadcast_input();
	for (int stream = 0; stream < STREAMS; stream++)
		saved[stream] = fcntl(stream, F_DUPFD_CLOEXEC, STREAMS);
}

void streams_enter(int rank)
{
	const int digits = (int)strlen(text_of("%d", task_count - 1));
	const char *label = given("label") ? text_of("%*d: ", digits, rank) : "";

	if (reader >= 0)
		given_set("input", rank == reader ? NULL : "none");
	launch_redirect(given("output"));
	if (label[0] || (task_count > 1 && !given("unbuffered")))
		for (int stream = STDOUT_FILENO; stream <= STDERR_FILENO; stream++)
			filter_lines(stream, rank, label);
	if (rank < input_count) {
		(void)dup2(inputs[rank][0], STDIN_FILENO);
		(void)close(inputs[rank][0]);
	}
}

void streams_leave(void)
{
	for (int stream = 0; stream < STREAMS; stream++)
		if (dup2(saved[stream], stream) < 0)
			(void)close(stream);
}

void streams_close(void)
{
	for (int i = 0; i < filter_count; i++)
		(void)waitpid(filters[i], NULL, 0);
}
