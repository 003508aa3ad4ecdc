/* SPDX-License-Identifier: MIT */
#include "dtss/output/merge.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/*
 * Each task is followed by a process of its own, which writes as if it were alone:
 *
 *	watch of 42 ──► pipe ──► lines ──┐
 *	watch of 43 ──► pipe ──► lines ──┴─► "42: …" and "43: …" on stdout
 */
struct source {
	json_int_t id;
	pid_t pid;
	size_t len;
	char line[MERGE_LINE_MAX];
};

void merge_print(json_int_t id, const char *text, size_t len)
{
	while (len > 0) {
		const char *end = memchr(text, '\n', len);
		size_t line = end ? (size_t)(end - text) : len, taken = line + (end != NULL);

		printf("%lld: ", (long long)id);
		fwrite(text, 1, line, stdout); /* there may be a NUL in it */
		putchar('\n');
		text += taken;
		len -= taken;
	}
}

/* Takes what there is. 0: there will be no more. */
static int source_read(struct source *source, int fd)
{
	ssize_t n = read(fd, source->line + source->len, sizeof source->line - source->len);
	size_t whole;

	if (n < 0 && errno == EINTR)
		return 1;
	source->len += n > 0 ? (size_t)n : 0;
	for (whole = source->len; whole > 0 && source->line[whole - 1] != '\n'; whole--)
		;
	if (n <= 0 || (whole == 0 && source->len == sizeof source->line))
		whole = source->len; /* the last line, or one that is longer than any that people read */
	merge_print(source->id, source->line, whole);
	source->len -= whole;
	memmove(source->line, source->line + whole, source->len);
	return n > 0;
}

/* Gives the end of its pipe that is to be read, or -1: told. */
static int source_start(struct cli *cli, struct source *source, int (*print)(struct cli *cli, json_int_t id))
{
	pid_t parent = getpid();
	int fds[2];

	if (pipe(fds) != 0 || (source->pid = fork()) < 0) {
		say("task %lld: %s", (long long)source->id, strerror(errno));
		return -1;
	}
	if (source->pid == 0) {
		int status;

		(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
		if (getppid() != parent || dup2(fds[1], STDOUT_FILENO) < 0)
			_exit(CLI_FAILED);
		close(fds[0]);
		close(fds[1]);
		status = print(cli, source->id);
		_exit(fflush(stdout) == 0 ? status : CLI_FAILED);
	}
	close(fds[1]);
	return fds[0];
}

static int source_end(const struct source *source)
{
	int status = 0;

	while (source->pid > 0 && waitpid(source->pid, &status, 0) < 0 && errno == EINTR)
		;
	return source->pid > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : CLI_FAILED;
}

int merge_each(struct cli *cli, int (*print)(struct cli *cli, json_int_t id))
{
	size_t count = (size_t)cli->operand_count, open = 0;
	struct source *sources;
	struct pollfd fds[MERGE_TASKS_MAX];
	int status = CLI_OK;

	if (count > MERGE_TASKS_MAX) {
		say("cannot follow %zu tasks at once; the limit is %d", count, MERGE_TASKS_MAX);
		return CLI_FAILED;
	}
	sources = calloc(count, sizeof *sources);
	if (!sources) {
		say("out of memory");
		return CLI_FAILED;
	}
	fflush(stdout);
	for (size_t i = 0; i < count; i++) {
		sources[i].id = operand_id(cli, cli->operands[i]);
		fds[i] = (struct pollfd){ sources[i].id ? source_start(cli, &sources[i], print) : -1, POLLIN, 0 };
		open += fds[i].fd >= 0;
	}
	while (open > 0 && !ferror(stdout)) {
		if (poll(fds, count, -1) < 0 && errno != EINTR)
			break;
		for (size_t i = 0; i < count; i++) {
			if (fds[i].fd < 0 || fds[i].revents == 0 || source_read(&sources[i], fds[i].fd))
				continue;
			close(fds[i].fd);
			fds[i].fd = -1;
			open--;
		}
		fflush(stdout);
	}
	for (size_t i = 0; i < count; i++) {
		if (fds[i].fd >= 0)
			close(fds[i].fd);
		if (source_end(&sources[i]) != CLI_OK)
			status = CLI_FAILED;
	}
	free(sources);
	return status;
}
