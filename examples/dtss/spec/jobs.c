/* SPDX-License-Identifier: MIT */
#include "dtss/spec/jobs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss.h>
#include "common/json/json_container.h"
#include "common/saved.h"
#include "common/text_file.h"
#include "dtss/files/files.h"
#include "dtss/spec/needs.h"
#include "dtss/spec/caller.h"
#include "dtss/spec/shared.h"
#include "dtss/spec/shell_text.h"

#define JOBS_TASKS_MAX DTSS_TASKS_MAX_DEFAULT
#define JSON_PROBE_BYTES 65536
#define EXAMPLE "{\"argv\": [\"sleep\", \"5\"]}"

/* The position of one task in the text. A task is built only when it is needed, so a long file takes little memory. */
struct job {
	const char *text;
	uint32_t len;
	uint32_t line;
};

void jobs_fini(struct jobs *jobs)
{
	json_decref(jobs->tasks);
	free(jobs->lines);
	*jobs = (struct jobs){ 0 };
}

static int refuse_count(size_t line)
{
	say("line %zu: a file can have at most %d tasks; split the file, or use --array", line, JOBS_TASKS_MAX);
	return -1;
}

static int refuse_size(size_t line)
{
	say("line %zu: too long: the limit is %d bytes for a task, and %d bytes for a JSON array of tasks", line,
	    DTSS_SPEC_SMALL_MAX, HTTP_BODY_MAX);
	return -1;
}

static int jobs_add(struct jobs *jobs, const char *text, size_t len, size_t line)
{
	if (jobs->count == JOBS_TASKS_MAX)
		return refuse_count(line);
	if ((jobs->count & (jobs->count - 1)) == 0) { /* The capacity is a power of two. */
		struct job *grown = realloc(jobs->lines, (jobs->count ? 2 * jobs->count : 1) * sizeof *grown);

		if (!grown)
			return out_of_memory();
		jobs->lines = grown;
	}
	jobs->lines[jobs->count++] = (struct job){ text, (uint32_t)len, (uint32_t)line };
	return 0;
}

static int refuse_line(size_t line, const char *what)
{
	say("line %zu: %s", line, what);
	return -1;
}

/* ---- JSON ---- */

/* The next character that is no blank. Counts the lines on the way. */
static const char *skip_blanks(const char *at, size_t *line)
{
	for (size_t len; (len = saved_blank(at)) > 0; at += len)
		*line += at[0] == '\n';
	return at;
}

/* The next task: between them there may be comments, as in a configuration or in JavaScript. */
static const char *skip_comments(const char *at, size_t *line)
{
	for (at = skip_blanks(at, line); at[0] == '#' || at[0] == ';' || strncmp(at, "//", 2) == 0;)
		at = skip_blanks(at + strcspn(at, "\r\n"), line);
	return at;
}

static size_t count_lines(const char *at, const char *end)
{
	size_t count = 0;

	for (; at < end; at++)
		count += at[0] == '\n';
	return count;
}

static int refuse_json(const char *at, size_t line, const json_error_t *error)
{
	size_t position = (size_t)error->position, before = position < 3 ? position : 3;
	size_t error_line = line + count_lines(at, at + position - (position > 0));
	char name[SAVED_NAME_MAX];

	if (json_error_code(error) == json_error_invalid_utf8)
		return refuse_line(error_line, TEXT_FILE_NOT_UTF8);
	if (saved_find_lookalike(at + position - before, before, name)) /* The parser stops right after it. */
		say("line %zu: invalid JSON: unexpected %s; " SAVED_RETYPE, error_line, name);
	else if (at[0] != '{' && at[0] != '[')
		say("line %zu: expected a task in JSON, such as " EXAMPLE
		    "; for a file with one shell command per line, use --lines",
		    line);
	else
		say("line %zu: invalid JSON: %s", error_line, error->text);
	return -1;
}

struct extent {
	const char *end; /* NULL if the value is incomplete */
	size_t bytes;    /* at least so many in compact form */
	size_t commas;   /* between its own elements */
	size_t lines;
};

/* Returns the position after a string's closing quote, or NULL. at follows the opening quote. */
static const char *measure_string(const char *at, struct extent *e)
{
	for (;;) {
		size_t len = strcspn(at, "\"\\\n");

		e->bytes += len;
		at += len;
		if (at[0] != '\\' || !at[1])
			return at[0] == '"' ? at + 1 : NULL;
		at += at[1] == 'u' && strspn(at + 2, "0123456789abcdefABCDEF") >= 4 ? 6 : 2;
		e->bytes++;
	}
}

/* Measures an object or an array without parsing it. Stops early if it is larger than a request may be. */
static struct extent measure(const char *at)
{
	struct extent e = { 0 };
	size_t depth = 0;

	while (at && *at && e.bytes <= HTTP_BODY_MAX) {
		char c = *at++;

		e.bytes += (unsigned char)c > ' ';
		e.lines += c == '\n';
		e.commas += c == ',' && depth == 1;
		depth += c == '{' || c == '[';
		if (c == '"')
			at = measure_string(at, &e);
		else if ((c == '}' || c == ']') && --depth == 0)
			return (struct extent){ at, e.bytes, e.commas, e.lines };
	}
	return e;
}

/* A missing bracket makes a value look huge. Returns 1 if its beginning already has a syntax error. */
static int starts_invalid(const char *at)
{
	json_error_t error;
	json_t *value = json_loadb(at, strnlen(at, JSON_PROBE_BYTES), JSON_DISABLE_EOF_CHECK, &error);

	json_decref(value);
	return !value && error.position < JSON_PROBE_BYTES - 16;
}

/* Checks the limits before the parser spends time and memory. Syntax errors are left to the parser. */
static int check_limits(const char *text)
{
	size_t line = 1, count = 0;

	for (const char *at = skip_comments(text, &line); *at == '{' || *at == '['; at = skip_comments(at, &line)) {
		struct extent e = measure(at);

		if (++count > JOBS_TASKS_MAX)
			return refuse_count(line);
		if (*at == '[' && e.commas >= DTSS_SUBMIT_MANY_MAX) {
			say("line %zu: a JSON array can have at most %d tasks; for more, write one task per line", line,
			    DTSS_SUBMIT_MANY_MAX);
			return -1;
		}
		if (e.bytes > HTTP_BODY_MAX && !starts_invalid(at))
			return refuse_size(line);
		if (!e.end)
			break;
		at = e.end;
		line += e.lines;
	}
	return 0;
}

/* Reads one value after another, however many lines each of them takes. */
static int read_values(struct jobs *jobs, const char *text, size_t len)
{
	const char *end = text + len, *at;
	json_error_t error;
	size_t line = 1;

	if (check_limits(text) != 0)
		return -1;
	for (at = skip_comments(text, &line); at < end; at = skip_comments(at, &line)) {
		json_decref(jobs->tasks);
		jobs->tasks =
			json_loadb(at, (size_t)(end - at), JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES, &error);
		if (!jobs->tasks)
			return refuse_json(at, line, &error);
		if (jobs_add(jobs, at, (size_t)error.position, line) != 0)
			return -1;
		line += count_lines(at, at + error.position);
		at += error.position;
	}
	if (jobs->count == 1 && json_is_array(jobs->tasks)) {
		free(jobs->lines);
		*jobs = (struct jobs){ .tasks = jobs->tasks, .count = json_array_size(jobs->tasks) };
	}
	return 0;
}

/* ---- lines for a shell ---- */

/* The shell's state at the end of a line. */
struct line_end {
	char quote;     /* the open quotation mark, or 0 */
	int in_word;    /* A # here would not begin a comment. */
	int in_comment; /* A backslash has no meaning here. */
};

/* As in a script, a final backslash takes the next line along, unless it is part of a comment. */
static int goes_on(const char *line, struct line_end *end)
{
	for (const char *at = line; *at; at++) {
		if (*at == '#' && !end->quote && !end->in_word) {
			end->in_comment = 1;
			return 0;
		}
		if (*at == '\\' && !at[1])
			return 1;
		end->in_word = !strchr(" \t;&|(", *at);
		if (*at == '\\' && (end->quote != '\'' || at[1] == '\\'))
			at++;
		else if (*at == end->quote)
			end->quote = 0;
		else if (!end->quote && (*at == '\'' || *at == '"'))
			end->quote = *at;
	}
	return 0;
}

/*
 * Returns the next command, with its continuation lines joined in place. *ret_last is the last of these lines, or "" if
 * that line ends in a comment.
 */
static char *shell_line(char **rest, size_t *line, const char **ret_last)
{
	char *from = saved_line(rest), *last = from, *more;
	struct line_end end = { 0 };
	size_t ignored = 0;

	*line += from != NULL;
	while (last && goes_on(last == from ? skip_blanks(from, &ignored) : last, &end) && (more = saved_line(rest))) {
		last += strlen(last);
		*last++ = '\n';
		memmove(last, more, strlen(more) + 1);
		*line += 1;
	}
	*ret_last = end.in_comment ? "" : last;
	return from;
}

/* Returns 1 for a line that was meant to continue, but has blanks after its backslash. */
static int has_blank_after_backslash(const char *line)
{
	const char *slash = strrchr(line, '\\');

	return slash && slash > line && (slash[-1] == ' ' || slash[-1] == '\t') && slash[1] &&
	       !slash[1 + strspn(slash + 1, " \t")];
}

/* Returns the first line with a CR inside: it would become two commands. 0: none. */
static size_t line_in_two(const char *text)
{
	for (const char *at = text; (at = strchr(at, '\r')); at++) {
		size_t line = 1;

		if (at[1] == '\r' || at[1] == '\n')
			continue;
		for (; text < at; text++)
			line += *text == '\n';
		return line;
	}
	return 0;
}

/* Empty lines and comments are skipped. */
static int read_commands(struct jobs *jobs, char *text)
{
	size_t line = line_in_two(text), ignored = 0;
	const char *command, *last;
	char *rest = text;

	if (line > 0)
		return refuse_line(line, "carriage return in the middle of the line; expected one command per line");
	for (size_t first = 1; (command = shell_line(&rest, &line, &last)); first = line + 1) {
		const char *word = skip_blanks(command, &ignored);

		if (word[0] == '\0' || word[0] == '#')
			continue;
		/* Ordinary indentation stays, so that the idempotency keys of earlier submissions still match. */
		if (command + strspn(command, " \t") != word)
			command = word;
		if (strlen(command) > HTTP_BODY_MAX)
			return refuse_size(first);
		if (has_blank_after_backslash(last))
			return refuse_line(line,
					   "a blank follows the final backslash, so the command does not continue "
					   "on the next line; delete the blank");
		if (jobs_add(jobs, command, strlen(command), first) != 0)
			return -1;
	}
	return 0;
}

/* ---- all of it ---- */

/* Adds --strict and --allow to a task in JSON. The task may have them already. */
static int take_warning_options(json_t *task, const json_t *options)
{
	json_t *allow = json_object_get(options, "allow"), *own = json_object_get(task, "allow"), *code;
	int rc = 0;
	size_t i;

	if (json_object_get(options, "strict") && !json_object_get(task, "strict"))
		rc = json_object_set_new(task, "strict", json_true());
	if (allow && !own)
		rc |= json_object_set(task, "allow", allow);
	json_array_foreach (json_is_array(own) ? allow : NULL, i, code)
		if (!json_lists(task, "allow", json_string_value(code)))
			rc |= json_array_append(own, code);
	return rc;
}

/* Applies --shared or its default to a task in JSON, in which "shared" is an unknown member. */
static int take_shared(json_t *task, const struct cli *cli)
{
	if (json_object_get(task, "shared") || json_object_get(task, "shared_env"))
		return 0;
	(void)json_object_set(task, "shared", json_object_get(cli->task, "shared")); /* It may be absent. */
	return shared_resolve(cli, task, 0);
}

json_t *jobs_task(const struct jobs *jobs, size_t i)
{
	char key[DTSS_NAME_LEN_MAX + 32];
	json_t *task;
	int rc = 0;

	if (!jobs->lines)
		task = json_incref(json_array_get(jobs->tasks, i));
	else if (!jobs->options)
		task = json_loadb(jobs->lines[i].text, jobs->lines[i].len, 0, NULL);
	else if ((task = json_copy(jobs->options)))
		rc = json_object_set_new(task, "argv", json_pack("[s,s,s]", "/bin/sh", "-c", jobs->lines[i].text)) ||
		     json_object_set_new(task, "checked_shell", json_true()) || json_task_bypass_entrypoint(task);
	if (!jobs->options && json_is_object(task))
		rc = take_warning_options(task, jobs->cli->task) || take_shared(task, jobs->cli) ||
		     caller_umask(jobs->cli, task);
	if (rc == 0 && task && jobs->key && !json_object_get(task, "key") &&
	    !json_is_true(json_object_get(task, "unique"))) {
		snprintf(key, sizeof key, "%s-%zu", jobs->key, i + 1);
		rc = json_object_set_new(task, "key", json_string(key));
	}
	if (rc == 0)
		return task;
	json_decref(task);
	return NULL;
}

size_t jobs_line(const struct jobs *jobs, size_t i)
{
	return jobs->lines[i].line;
}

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
	if (rc == 0)
		needs_note(task);
	if (rc == 0)
		rc = needs_memory_problem(task, p);
	json_reader_fini(&r);
	return rc;
}

static int check_job(const struct jobs *jobs, size_t i, struct problem *p)
{
	json_t *task, *checked;
	int rc;

	if (jobs->options && !saved_is_utf8(jobs->lines[i].text))
		return problem_set(p, DTSS_E_INVALID, TEXT_FILE_NOT_UTF8);
	if (jobs->options && shell_check_characters(jobs->lines[i].text, p) != 0)
		return DTSS_E_INVALID;
	task = jobs_task(jobs, i);
	checked = jobs->options ? files_checkable(task) : json_incref(task);
	rc = checked ? check_task(checked, jobs->lines ? -1 : (long)i, !jobs->lines, p) :
		       problem_set(p, DTSS_E_NOMEM, "out of memory");
	json_decref(checked);
	json_decref(task);
	return rc;
}

/* So that a mistake in the last line is found before the first has run. */
static int check_tasks(const struct cli *cli, const struct jobs *jobs)
{
	size_t count = jobs->count, wrong = 0;

	for (size_t i = 0; i < count; i++) {
		struct problem p;

		if (check_job(jobs, i, &p) == 0)
			continue;
		if (++wrong > JOBS_TOLD_MAX)
			continue;
		if (jobs->lines)
			say("line %zu: %s", jobs_line(jobs, i), p.sentence);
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
	json_t *checked = files_checkable(task);
	const int rc = check_task(checked, -1, 1, p);

	json_decref(checked);
	return rc;
}

int jobs_text(const struct cli *cli, char **ret_text, size_t *ret_len)
{
	const char *option = cli->lines ? "--lines" : "--file", *path = cli->lines ? cli->lines : cli->file;
	struct problem p = { 0 };

	if (text_file_read(strcmp(path, "-") == 0 ? NULL : path, JOBS_BYTES_MAX, ret_text, ret_len, &p) == 0)
		return 0;
	say("%s: %s", option, p.sentence);
	return -1;
}

int jobs_read(struct cli *cli, struct jobs *jobs, char *text, size_t len)
{
	const char *option = cli->lines ? "--lines" : "--file", *path = cli->lines ? cli->lines : cli->file;
	int rc;

	*jobs = (struct jobs){ .options = cli->lines ? cli->task : NULL };
	rc = cli->lines ? read_commands(jobs, text) : read_values(jobs, text, len);
	jobs->cli = cli;
	if (rc == 0 && !cli->lines) { /* An error that is common to all tasks is printed once. */
		json_t *probe = json_object();

		rc = take_shared(probe, cli);
		json_decref(probe);
	}
	if (rc == 0 && cli->lines)
		rc = needs_check_memory(cli->task);
	if (rc == 0 && jobs->count == 0) {
		say("%s: no tasks found in %s", option, path);
		rc = -1;
	}
	return rc == 0 ? check_tasks(cli, jobs) : rc;
}

int jobs_give_keys(struct jobs *jobs, const char *key)
{
	jobs->key = key;
	for (size_t i = 0; !jobs->lines && i < jobs->count; i++) { /* The tasks of an array keep their keys. */
		json_t *task = jobs_task(jobs, i);

		if (!task)
			return -1;
		json_decref(task);
	}
	return 0;
}
