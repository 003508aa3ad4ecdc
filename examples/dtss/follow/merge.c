/* SPDX-License-Identifier: MIT */
#include "dtss/follow/merge.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "common/os/parent.h"

/*
 * Each task is followed by a process of its own, which writes as if it were alone:
 *
 *	watch of 42 ──► pipe ──► lines ──┐
 *	watch of 43 ──► pipe ──► lines ──┴─► "42: …" and "43: …" on stdout
 */
struct source {
	json_int_t id;
	pid_t pid;
	int is_json; /* Its lines name their task already. */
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
	if (source->is_json)
		fwrite(source->line, 1, whole, stdout);
	else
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

		if (parent_watch(parent) != 0 || dup2(fds[1], STDOUT_FILENO) < 0)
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

struct merge {
	struct pollfd fds[MERGE_TASKS_MAX]; /* the first count are in use */
	struct source *sources[MERGE_TASKS_MAX];
	size_t count;
	int status;
};

static void merge_remove(struct merge *m, size_t i)
{
	if (m->fds[i].fd >= 0)
		close(m->fds[i].fd);
	if (source_end(m->sources[i]) != CLI_OK)
		m->status = CLI_FAILED;
	free(m->sources[i]);
	m->count--;
	m->sources[i] = m->sources[m->count];
	m->fds[i] = m->fds[m->count];
}

static void merge_add(struct merge *m, struct cli *cli, json_int_t id, int (*print)(struct cli *cli, json_int_t id))
{
	struct source *source = calloc(1, sizeof *source);
	size_t i = m->count++;

	if (!source)
		abort();
	source->id = id;
	source->is_json = cli->json;
	m->sources[i] = source;
	m->fds[i] = (struct pollfd){ source_start(cli, source, print), POLLIN, 0 };
	if (m->fds[i].fd < 0)
		merge_remove(m, i);
}

int merge_from(struct cli *cli, int (*print)(struct cli *cli, json_int_t id), json_int_t (*next)(void *ctx), void *ctx)
{
	struct merge m = { .status = CLI_OK };
	json_int_t id = MERGE_LATER;

	while (fflush(stdout) == 0 && !ferror(stdout)) {
		while (id != MERGE_END && m.count < MERGE_TASKS_MAX && (id = next(ctx)) > 0)
			merge_add(&m, cli, id, print);
		if (id == MERGE_END && m.count == 0)
			break;
		if (poll(m.fds, m.count, id == MERGE_LATER ? MERGE_ASK_MS : -1) < 0 && errno != EINTR)
			break;
		for (size_t i = 0; i < m.count;) {
			if (m.fds[i].revents == 0 || source_read(m.sources[i], m.fds[i].fd))
				i++;
			else
				merge_remove(&m, i);
		}
	}
	while (m.count > 0) {
		if (m.sources[0]->pid > 0) /* Safe to kill: it is our child, and not reaped yet. */
			(void)kill(m.sources[0]->pid, SIGTERM);
		merge_remove(&m, 0);
	}
	return m.status;
}

struct operands {
	struct cli *cli;
	int next;
	int wrong;
};

static json_int_t next_operand(void *ctx)
{
	struct operands *o = ctx;

	while (o->next < o->cli->operand_count) {
		json_int_t id = operand_id(o->cli, o->cli->operands[o->next++]);

		if (id > 0)
			return id;
		o->wrong = 1;
	}
	return MERGE_END;
}

int merge_each(struct cli *cli, int (*print)(struct cli *cli, json_int_t id))
{
	struct operands o = { .cli = cli };
	int status;

	if (cli->operand_count > MERGE_TASKS_MAX) {
		say("cannot follow %d tasks at once; the limit is %d", cli->operand_count, MERGE_TASKS_MAX);
		return CLI_FAILED;
	}
	status = merge_from(cli, print, next_operand, &o);
	return o.wrong ? CLI_FAILED : status;
}
