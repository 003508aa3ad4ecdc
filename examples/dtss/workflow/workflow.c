/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/workflow.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "common/saved.h"

int workflow_wrong(const struct workflow *w, const struct node *at, const char *fmt, ...)
{
	char sentence[SENTENCE_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(sentence, sizeof sentence, fmt, ap);
	va_end(ap);
	say("%s:%zu: %s", w->path, at->line, sentence);
	return -1;
}

void workflow_fini(struct workflow *w)
{
	json_decref(w->tasks);
	json_decref(w->ordered);
	tree_fini(&w->tree);
	free((void *)w->said);
	free((char *)w->name);
	free(w->text);
	*w = (struct workflow){ 0 };
}

/* Before there were workflows, a file had tasks in JSON, perhaps behind comments. */
int workflow_is(const char *text)
{
	json_t *first;
	int is = 1;

	while (*text) {
		size_t blank = saved_blank(text);

		if (!blank && text[0] != '#' && text[0] != ';' && strncmp(text, "//", 2) != 0)
			break;
		text += blank ? blank : strcspn(text, "\r\n");
	}
	if (text[0] != '{' && text[0] != '[')
		return text[0] != '\0';
	first = json_loads(text, JSON_DISABLE_EOF_CHECK, NULL);
	is = json_is_object(first) && json_object_get(first, "tasks");
	json_decref(first);
	return is;
}

/* JSON writes what has no place in 16 bits as two halves, \ud83d\ude00, which YAML does not know. */
static void join_halves(char *text)
{
	char *to = text;

	for (const char *at = text; *at;) {
		unsigned high, low;

		if (at[0] == '\\' && at[1] == 'u' && sscanf(at, "\\u%4x\\u%4x", &high, &low) == 2 &&
		    high >> 10 == 0x36 && low >> 10 == 0x37) {
			unsigned point = 0x10000 + ((high & 0x3ff) << 10) + (low & 0x3ff);

			*to++ = (char)(0xf0 | point >> 18);
			*to++ = (char)(0x80 | (point >> 12 & 0x3f));
			*to++ = (char)(0x80 | (point >> 6 & 0x3f));
			*to++ = (char)(0x80 | (point & 0x3f));
			at += 12;
		} else {
			if (at[0] == '\\' && at[1])
				*to++ = *at++;
			*to++ = *at++;
		}
	}
	*to = '\0';
}

/* ---- set ---- */

/* What the file says of them, and what the command line does: NULL: told. */
static json_t *read_set(struct cli *cli, const struct workflow *w, const struct node *said)
{
	json_t *set = json_object(), *asked = json_object_get(cli->set, "set"), *value;
	const char *name;

	if (said && said->kind != NODE_MAP && (said->kind != NODE_TEXT || said->text[0])) {
		(void)workflow_wrong(w, said, "set: expected a mapping of parameters, such as {day: today}");
		json_decref(set);
		return NULL;
	}
	for (size_t i = 0; said && i < said->count; i += 2) {
		const struct node *at = said->items[i + 1];
		const json_t *given = json_object_get(asked, said->items[i]->text);

		if (!given && (at->kind != NODE_TEXT || (!at->quoted && !at->text[0]))) {
			(void)workflow_wrong(w, at, "this parameter has no default; specify --set %s=VALUE",
					     said->items[i]->text);
			json_decref(set);
			return NULL;
		}
		json_object_set_new(set, said->items[i]->text,
				    json_string(given ? json_string_value(given) : at->text));
	}
	json_object_foreach (asked, name, value) {
		struct nearest near = { name, NULL, 0 };

		if (json_object_get(set, name))
			continue;
		for (size_t i = 0; said && i < said->count; i += 2)
			nearest_try(&near, said->items[i]->text);
		say("--set: %s has no parameter %s%s%s%s", w->path, name, near.best ? " (did you mean " : "",
		    near.best ? near.best : "", near.best ? "?)" : "");
		json_decref(set);
		return NULL;
	}
	return set;
}

/* ---- tasks ---- */

/* 1: the text for the shell reads that variable before it mentions the name in any other way, such as to set it. */
static int reads_unset(const char *text, const char *name)
{
	size_t len = strlen(name);

	for (const char *at = text; len > 0 && (at = strstr(at, name)); at += len) {
		int before = at > text ? (unsigned char)at[-1] : ' ', behind = (unsigned char)at[len];

		if (!isalnum(before) && !strchr("_-/.", before) && !isalnum(behind) && behind != '_')
			return before == '$' || (before == '{' && at > text + 1 && at[-2] == '$');
	}
	return 0;
}

/* Values never become a part of a text for the shell, which would take "rm -r out/$day" for "rm -r out/". */
static int check_command(const struct workflow *w, const struct node *run, const json_t *set, const json_t *task)
{
	const char *name;
	json_t *value;

	json_object_foreach (run && run->kind == NODE_TEXT ? (json_t *)set : NULL, name, value)
		if (!json_object_get(json_object_get(task, "env"), name) && reads_unset(run->text, name))
			return workflow_wrong(
				w, run, "parameter $%s is not expanded in a shell command; pass it with env: {%s: $%s}",
				name, name, name);
	return 0;
}

static int add(struct workflow *w, const char *name, const struct node *said, const json_t *common, const json_t *set)
{
	json_t *task = json_deep_copy(common);

	w->said[json_array_size(w->tasks)] = said;
	if (json_array_append_new(w->tasks, task) != 0 || json_object_set_new(task, "name", json_string(name)) != 0)
		return workflow_wrong(w, said, "the task name is not valid UTF-8");
	if (workflow_task(w, said, set, task) != 0)
		return -1;
	return check_command(w, said->kind == NODE_MAP ? tree_get(said, "run") : said, set, task);
}

static int is_own(const char *key)
{
	static const char *const own[] = { "name", "set", "tasks", "finally" };

	for (size_t i = 0; i < sizeof own / sizeof own[0]; i++)
		if (strcmp(key, own[i]) == 0)
			return 1;
	return 0;
}

/* All other members hold for each task that does not say otherwise. */
static int read_common(struct workflow *w, const json_t *set, json_t *common)
{
	static const char of_one[] = " after after_when after_group array key run argv group ";
	const struct node *top = w->tree.top;

	for (size_t i = 0; i < top->count; i += 2) {
		char word[64];

		snprintf(word, sizeof word, " %.60s ", top->items[i]->text);
		if (is_own(top->items[i]->text))
			continue;
		if (strstr(of_one, word))
			return workflow_wrong(
				w, top->items[i],
				"%s cannot be set for the whole workflow; move it into a task under \"tasks:\"",
				top->items[i]->text);
		if (workflow_member(w, top->items[i], top->items[i + 1], set, common) != 0)
			return -1;
	}
	return 0;
}

#define EXAMPLE "for example tasks: {build: make, test: {run: make test, after: build}}"

/* The outline comes first: without it, the name of a task would be taken for a misspelt option. */
static int check_shape(const struct workflow *w)
{
	const struct node *top = w->tree.top ? w->tree.top : &(struct node){ .line = 1 };
	const struct node *tasks = top->kind == NODE_LIST ? top : tree_get(top, "tasks");

	if (top->kind == NODE_TEXT)
		return workflow_wrong(w, top,
				      "expected \"tasks:\" followed by named tasks, such as \"build: make\"; "
				      "for a file with one shell command per line, use --lines");
	if (!tasks)
		return workflow_wrong(w, top, "missing \"tasks:\" with the tasks indented below it; " EXAMPLE);
	if (tasks->kind != NODE_MAP || tasks->count == 0)
		return workflow_wrong(w, tasks, "tasks: expected a mapping of task names to commands%s; " EXAMPLE,
				      tasks->kind == NODE_LIST ? ", not a list (remove each \"- \")" :
								 ", indented below \"tasks:\"");
	if (tasks->count / 2 + (tree_get(top, "finally") != NULL) > DTSS_SUBMIT_MANY_MAX)
		return workflow_wrong(w, tasks,
				      "a workflow can have at most %d tasks; use \"array:\" to run one task many times",
				      DTSS_SUBMIT_MANY_MAX);
	return 0;
}

static int read_tasks(struct workflow *w, const json_t *set, const json_t *common)
{
	const struct node *tasks = tree_get(w->tree.top, "tasks"), *last = tree_get(w->tree.top, "finally");

	w->said = calloc(tasks->count / 2 + 1, sizeof *w->said);
	if (!w->said)
		abort();
	for (size_t i = 0; i < tasks->count; i += 2)
		if (add(w, tasks->items[i]->text, tasks->items[i + 1], common, set) != 0)
			return -1;
	w->has_last = last != NULL;
	if (tree_get(tasks, "finally")) /* As an ordinary task it would clean up while the others still work. */
		return workflow_wrong(w, tree_get(tasks, "finally"),
				      "\"finally\" must be at the same level as \"tasks\"; remove its indentation");
	return last ? add(w, "finally", last, common, set) : 0;
}

/* "/srv/jobs/etl.yaml" -> "etl" */
static char *name_of(const struct workflow *w)
{
	const struct node *said = tree_get(w->tree.top, "name");
	const char *slash = strrchr(w->path, '/'), *base = slash ? slash + 1 : w->path;
	size_t len = strcspn(base, ".");

	if (said && said->kind == NODE_TEXT && said->text[0])
		return strdup(said->text);
	return len > 0 ? strndup(base, len) : strdup("workflow");
}

int workflow_read(struct cli *cli, const char *path, char *text, size_t len, struct workflow *w)
{
	json_t *common = json_deep_copy(cli->task), *set = NULL;
	int rc;

	*w = (struct workflow){ .path = path, .text = text, .tasks = json_array(), .ordered = json_array() };
	if (strchr("{[", text[strspn(text, " \t\r\n")])) {
		join_halves(text);
		len = strlen(text);
	}
	rc = tree_parse(&w->tree, text, len);
	if (rc != 0)
		say("%s:%zu: %s", path, w->tree.line, w->tree.problem);
	else
		rc = check_shape(w);
	if (rc == 0)
		rc = (set = read_set(cli, w, tree_get(w->tree.top, "set"))) ? 0 : -1;
	if (rc == 0)
		rc = read_common(w, set, common);
	if (rc == 0)
		rc = read_tasks(w, set, common);
	if (rc == 0)
		w->name = name_of(w);
	json_decref(common);
	json_decref(set);
	return rc == 0 ? workflow_after(w) : -1;
}
