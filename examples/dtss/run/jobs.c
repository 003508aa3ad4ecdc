/* SPDX-License-Identifier: MIT */
#include "dtss/run/jobs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "common/saved.h"

void jobs_fini(struct jobs *jobs)
{
	json_decref(jobs->tasks);
	json_decref(jobs->lines);
	*jobs = (struct jobs){ NULL, NULL };
}

/* Steals the task. */
static int jobs_add(struct jobs *jobs, json_t *task, size_t line)
{
	if (json_array_append_new(jobs->tasks, task) == 0 &&
	    json_array_append_new(jobs->lines, json_integer((json_int_t)line)) == 0)
		return 0;
	say("out of memory");
	return -1;
}

#define EXAMPLE "{\"argv\": [\"sleep\", \"5\"]}"
#define NOT_UTF8 "invalid UTF-8; the file may use another encoding such as Windows-1252, so save it as UTF-8"

static int refuse_line(size_t line, const char *what)
{
	say("line %zu: %s", line, what);
	return -1;
}

/* ---- JSON ---- */

/* The next character that is no blank. Counts the lines on the way, whatever ends them. */
static const char *skip_blanks(const char *at, size_t *line)
{
	for (size_t len; (len = saved_blank(at)) > 0; at += len)
		*line += at[0] == '\n' || (at[0] == '\r' && at[1] != '\n');
	return at;
}

/* The next task: between them there may be comments, as in a configuration or in JavaScript. */
static const char *skip_comments(const char *at, size_t *line)
{
	for (at = skip_blanks(at, line); at[0] == '#' || at[0] == ';' || strncmp(at, "//", 2) == 0;)
		at = skip_blanks(at + strcspn(at, "\r\n"), line);
	return at;
}

static int refuse_json(const char *at, size_t line, const json_error_t *error)
{
	if (json_error_code(error) == json_error_invalid_utf8)
		return refuse_line(line + (size_t)error->line - 1, NOT_UTF8);
	if (at[0] != '{' && at[0] != '[')
		say("line %zu: expected a task in JSON, such as " EXAMPLE
		    "; for a file with one shell command per line, use --lines",
		    line);
	else
		say("line %zu: invalid JSON: %s", line + (size_t)error->line - 1, error->text);
	return -1;
}

/* One behind another, however many lines each of them takes. */
static int read_values(struct jobs *jobs, const char *text, size_t len)
{
	const char *end = text + len, *at;
	json_error_t error;
	size_t line = 1;

	for (at = skip_comments(text, &line); at < end; at = skip_comments(at, &line)) {
		json_t *value =
			json_loadb(at, (size_t)(end - at), JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, &error);
		const char *behind = at + error.position;

		if (!value)
			return refuse_json(at, line, &error);
		if (jobs_add(jobs, value, line) != 0)
			return -1;
		for (; at < behind; at++)
			line += at[0] == '\n' || (at[0] == '\r' && at[1] != '\n');
	}
	if (json_array_size(jobs->tasks) == 1 && json_is_array(json_array_get(jobs->tasks, 0))) {
		json_t *whole = json_incref(json_array_get(jobs->tasks, 0));

		jobs_fini(jobs);
		jobs->tasks = whole;
	}
	return 0;
}

/* ---- lines for a shell ---- */

/* As in a script: a backslash at the end of a line takes the next one along. */
static int goes_on(const char *line)
{
	size_t len = strlen(line), slashes = 0;

	while (slashes < len && line[len - 1 - slashes] == '\\')
		slashes++;
	return slashes % 2 == 1;
}

static char *shell_line(char **rest, size_t *line)
{
	char *from = saved_line(rest), *more;

	*line += from != NULL;
	while (from && goes_on(from) && (more = saved_line(rest))) {
		char *end = from + strlen(from);

		*end = '\n';
		memmove(end + 1, more, strlen(more) + 1);
		*line += 1;
	}
	return from;
}

/* The first line with a CR within, in a file whose lines end otherwise: it would become two commands. 0: there is none. */
static size_t line_in_two(const char *text)
{
	size_t line = 1;

	for (const char *at = strchr(text, '\n') ? text : ""; *at; at++) {
		if (at[0] == '\r' && at[1] && !strchr("\r\n", at[1]))
			return line;
		line += at[0] == '\n';
	}
	return 0;
}

static json_t *shell_task(const json_t *options, const char *command)
{
	json_t *task = json_deep_copy(options);

	if (task && json_object_set_new(task, "argv", json_pack("[s,s,s]", "/bin/sh", "-c", command)) == 0)
		return task;
	json_decref(task);
	return NULL;
}

/* Neither an empty line nor one that is a comment gives a shell anything to do. */
static int read_commands(struct cli *cli, struct jobs *jobs, char *text)
{
	size_t line = line_in_two(text), ignored = 0;
	char *rest = text, *command;

	if (line > 0)
		return refuse_line(line, "carriage return in the middle of the line; expected one command per line");
	for (size_t first = 1; (command = shell_line(&rest, &line)); first = line + 1) {
		const char *word = skip_blanks(command, &ignored);

		if (word[0] == '\0' || word[0] == '#')
			continue;
		if (!saved_is_utf8(command))
			return refuse_line(first, NOT_UTF8);
		if (jobs_add(jobs, shell_task(cli->task, command), first) != 0)
			return -1;
	}
	return 0;
}

/* ---- all of it ---- */

/* 0, or why the scheduler would refuse it. */
static int check_task(const json_t *task, long element, int among, struct problem *p)
{
	struct dtss_problem found = { 0 };
	struct json_reader r = { 0 };
	struct dtss_task_spec spec;
	int rc;

	if (element >= 0)
		(void)json_path_push(&r, "", element);
	r.among = among; /* whom it names is looked up by the scheduler */
	rc = json_read_task(&r, task, &spec);
	*p = r.problem;
	if (rc == 0 && (rc = dtss_spec_check(&spec, &found)) != 0)
		problem_of(p, rc, &found, element);
	json_reader_fini(&r);
	return rc;
}

/* So that a mistake in the last line is found before the first has run. */
static int check_tasks(const struct cli *cli, const struct jobs *jobs)
{
	size_t count = json_array_size(jobs->tasks), wrong = 0;

	for (size_t i = 0; i < count; i++) {
		struct problem p;

		if (check_task(json_array_get(jobs->tasks, i), jobs->lines ? -1 : (long)i, !jobs->lines, &p) == 0)
			continue;
		if (++wrong > JOBS_TOLD_MAX)
			continue;
		if (jobs->lines)
			say("line %lld: %s", (long long)json_integer_value(json_array_get(jobs->lines, i)), p.sentence);
		else
			say("%s", p.sentence);
	}
	if (wrong > 0)
		say("%zu of %zu tasks %s invalid, so nothing was submitted%s", wrong, count, wrong == 1 ? "is" : "are",
		    cli->file ? "; a valid task looks like " EXAMPLE : "");
	return wrong > 0 ? -1 : 0;
}

int jobs_check(const json_t *task, struct problem *p)
{
	return check_task(task, -1, 1, p);
}

int jobs_text(const struct cli *cli, char **ret_text, size_t *ret_len)
{
	const char *option = cli->lines ? "--lines" : "--file", *path = cli->lines ? cli->lines : cli->file;
	struct problem p = { 0 };

	if (saved_read(strcmp(path, "-") == 0 ? "/dev/stdin" : path, JOBS_BYTES_MAX, ret_text, ret_len, &p) == 0)
		return 0;
	say("%s: %s", option, p.sentence);
	return -1;
}

int jobs_read(struct cli *cli, struct jobs *jobs, char *text, size_t len)
{
	const char *option = cli->lines ? "--lines" : "--file", *path = cli->lines ? cli->lines : cli->file;
	int rc;

	*jobs = (struct jobs){ json_array(), json_array() };
	rc = cli->lines ? read_commands(cli, jobs, text) : read_values(jobs, text, len);
	if (rc == 0 && json_array_size(jobs->tasks) == 0) {
		say("%s: no tasks found in %s", option, path);
		rc = -1;
	}
	return rc == 0 ? check_tasks(cli, jobs) : rc;
}

int jobs_give_keys(struct jobs *jobs, const char *key)
{
	char text[DTSS_NAME_LEN_MAX + 32];
	json_t *task;
	size_t i;

	json_array_foreach (jobs->tasks, i, task) {
		if (json_object_get(task, "key"))
			continue;
		snprintf(text, sizeof text, "%s-%zu", key, i + 1);
		if (json_object_set_new(task, "key", json_string(text)) != 0)
			return -1;
	}
	return 0;
}
