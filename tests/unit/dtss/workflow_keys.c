/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <regex.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "dtss/workflow/keys.h"
#include "dtss/workflow/workflow.h"
#include "support/page.h"
#include "support/rand.h"

/* Tests that are generated from the table of keys, so that they also cover keys that are added later. */

Suite *suite_unit_workflow_keys(void);

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define TEXT_MAX 8192

/* Pairs of different values. Each key that sets something accepts both values of some pair. */
static const char *const samples[][2] = {
	{ "2", "4" },
	{ "20s", "40s" },
	{ "true", "false" },
	{ "failed", "cancelled" },
	{ "ok", "any" },
	{ "left_files", "no_result" },
	{ "a=1", "b=2" },
	{ "a=1/s", "b=2/s" },
	{ "{a: 1}", "{b: 2}" },
	{ "always", "never" },
	{ "none", "host" },
	{ "0 2 * * *", "0 4 * * *" },
	{ "/a:/a", "/b:/b" },
	{ "2099-01-01T00:00:00Z", "2099-02-02T00:00:00Z" },
	{ "{lost_max: 2}", "{backoff_ms_min: 4}" },
};

/* Set to also apply the scheduler's rules, under which a key such as notify_on is not valid by itself. */
static int as_submitted;

/* Returns the tasks of a file, or NULL if it is rejected with a location. */
__attribute__((format(printf, 1, 2))) static json_t *resolve(const char *fmt, ...)
{
	struct cli cli = { .task = json_object(), .set = json_object() };
	char *text = malloc(TEXT_MAX), said[1024] = "";
	FILE *log = tmpfile();
	int saved = dup(STDERR_FILENO);
	json_t *tasks = NULL;
	struct workflow w;
	va_list ap;

	ck_assert(text && log && saved >= 0 && dup2(fileno(log), STDERR_FILENO) >= 0);
	va_start(ap, fmt);
	ck_assert_int_lt(vsnprintf(text, TEXT_MAX, fmt, ap), TEXT_MAX);
	va_end(ap);
	if (workflow_read(&cli, "w", text, strlen(text), &w) == 0 && workflow_group(&w, w.name) == 0 &&
	    (!as_submitted || workflow_check(&w) == 0))
		tasks = json_incref(w.tasks);
	if (tasks && (w.schedule || w.description ||
		      w.renamed_from)) /* These keys change the workflow, but none of its tasks. */
		json_array_append_new(tasks, json_pack("{s:O*, s:O*, s:O*}", "renamed_from", w.renamed_from, "schedule",
						       w.schedule, "description", w.description));
	ck_assert(dup2(saved, STDERR_FILENO) >= 0 && pread(fileno(log), said, sizeof said - 1, 0) >= 0);
	ck_assert_msg(tasks || strncmp(said, "dtss: w:", strlen("dtss: w:")) == 0, "%s: %s", text, said);
	ck_assert(close(saved) == 0 && fclose(log) == 0);
	workflow_fini(&w);
	json_decref(cli.task);
	json_decref(cli.set);
	return tasks;
}

/* Resolves a file with one task, in which the key has these values at the top level and in the task. NULL omits one. */
static json_t *with(const struct workflow_key *key, const char *in_file, const char *in_task)
{
	const int needs_image = key->option && strstr("entrypoint pull network volumes", key->option->name);
	const int needs_sensor = strcmp(key->name, "every") == 0 || strcmp(key->name, "give_up") == 0;
	const int needs_tasks = strcmp(key->name, "join") == 0 || key->type == KEY_SOURCE;

	return resolve("%s%s: %s\ntasks:\n  t:\n    %s\n    %s%s %s\n%s", needs_image ? "image: i\n" : "",
		       in_file ? key->name : "x-unused", in_file ? in_file : "",
		       key->type == KEY_COMMAND && in_task  ? "" :
		       needs_sensor                         ? "until: x" :
		       strcmp(key->name, "after_when") == 0 ? "run: x\n    after: 1" :
							      "run: x",
		       in_task ? key->name : "", in_task ? ":" : "", in_task ? in_task : "",
		       needs_tasks ? "  2: x\n  4: x\n" : "");
}

static json_t *with_at(const struct workflow_key *key, unsigned scope, const char *value)
{
	return scope == KEY_IN_FILE ? with(key, value, NULL) : with(key, NULL, value);
}

/* Frees both. Two rejections are not equal. */
static int equal(json_t *a, json_t *b)
{
	int is = json_equal(a, b);

	json_decref(a);
	json_decref(b);
	return is;
}

static int accepted(json_t *tasks)
{
	json_decref(tasks);
	return tasks != NULL;
}

static const char *const *samples_for(const struct workflow_key *key, unsigned scope)
{
	for (size_t i = 0; i < LENGTH(samples); i++)
		if (accepted(with_at(key, scope, samples[i][0])) && accepted(with_at(key, scope, samples[i][1])))
			return samples[i];
	ck_abort_msg("%s accepts none of the samples", key->name);
	return samples[0];
}

/* The result of "in" depends on the clock. */
static int is_comparable(const struct workflow_key *key)
{
	return key->type != KEY_TASKS && strcmp(key->name, "in") != 0;
}

/* ---- one key at a time ---- */

static void check_shapes(const struct workflow_key *key, unsigned scope)
{
	const char *const *values = samples_for(key, scope);
	char text[256];

	snprintf(text, sizeof text, "[%s, %s]", values[0], values[1]);
	for (size_t i = 0; i < 2; i++)
		ck_assert_msg(!equal(with_at(key, scope, text), with_at(key, scope, values[i])), "%s: %s", key->name,
			      text);
	ck_assert_msg(!equal(with_at(key, scope, text), with(key, NULL, NULL)), "%s: %s", key->name, text);
	snprintf(text, sizeof text, "{name: %s}", values[0]);
	ck_assert_msg(!equal(with_at(key, scope, text), with(key, NULL, NULL)), "%s: %s", key->name, text);
	snprintf(text, sizeof text, "%s\n%s%s: %s", values[0], scope == KEY_IN_FILE ? "" : "    ", key->name,
		 values[1]);
	ck_assert_msg(!accepted(with_at(key, scope, text)), "%s: %s", key->name, text);
	if (key->type == KEY_COMMAND)
		ck_assert(!accepted(with_at(key, scope, "null")));
	else
		ck_assert_msg(equal(with_at(key, scope, "null"), with(key, NULL, NULL)), "%s: null", key->name);
}

START_TEST(a_list_a_mapping_a_null_and_a_repeat_are_applied_or_rejected)
{
	for (const struct workflow_key *key = workflow_keys(); key->name; key++)
		for (unsigned scope = KEY_IN_FILE; scope <= KEY_IN_TASK; scope++)
			if (!(key->scope & scope))
				ck_assert_msg(!accepted(with_at(key, scope, "2")), "%s", key->name);
			else if (key->type != KEY_TASKS)
				check_shapes(key, scope);
}
END_TEST

START_TEST(null_in_json_means_absent)
{
	for (const struct workflow_key *key = workflow_keys(); key->name; key++) {
		if ((key->scope & KEY_IN_FILE) && key->type != KEY_TASKS)
			ck_assert_msg(equal(resolve("{\"%s\": null, \"tasks\": {\"t\": \"x\"}}", key->name),
					    resolve("tasks: {t: x}")),
				      "%s", key->name);
		if ((key->scope & KEY_IN_TASK) && key->type != KEY_COMMAND)
			ck_assert_msg(equal(resolve("{\"tasks\": {\"t\": {\"run\": \"x\", \"%s\": null}}}", key->name),
					    resolve("tasks: {t: x}")),
				      "%s", key->name);
	}
	ck_assert(equal(
		resolve("{\"tasks\": {\"t\": {\"run\": [\"x\", 1.10], \"env\": {\"A\": null, \"B\": \"null\"}}}}"),
		resolve("tasks: {t: {run: [x, '1.10'], env: {B: 'null'}}}")));
	ck_assert(!accepted(resolve("{\"set\": {\"db\": null}, \"tasks\": {\"t\": \"x\"}}")));
	ck_assert(!accepted(resolve("{\"tasks\": {\"t\": [\"x\", null]}}")));
}
END_TEST

START_TEST(a_task_replaces_each_default_except_those_that_merge)
{
	for (const struct workflow_key *key = workflow_keys(); key->name; key++) {
		const char *const *values;
		char both[256], word[64];

		if (key->scope != KEY_ANYWHERE || key->type == KEY_FORMER || !is_comparable(key))
			continue;
		values = samples_for(key, KEY_IN_TASK);
		ck_assert_msg(equal(with(key, values[0], NULL), with(key, NULL, values[0])), "%s", key->name);
		snprintf(word, sizeof word, " %s ", key->name);
		if (!strstr(" env label labels resource resources secret secrets tag tags retry volume volumes "
			    " concurrency rate header headers prefer-tag prefer_tags avoid-tag avoid_tags "
			    " upload uploads artifact artifacts allow ",
			    word))
			snprintf(both, sizeof both, "%s", values[1]);
		else if (values[0][0] == '{')
			snprintf(both, sizeof both, "%.*s, %s", (int)strlen(values[0]) - 1, values[0], values[1] + 1);
		else
			snprintf(both, sizeof both, "[%s, %s]", values[0], values[1]);
		ck_assert_msg(equal(with(key, values[0], values[1]), with(key, NULL, both)), "%s: %s", key->name, both);
	}
}
END_TEST

START_TEST(keys_that_set_the_same_member_work_together)
{
	static const char *const same[][2] = {
		{ "retry: {backoff_ms_min: 5, multiplier: 1.5}\ntasks: {t: {run: x, retries: 2}}",
		  "tasks: {t: {run: x, retry: {backoff_ms_min: 5, multiplier: 1.5, attempts_max: 3}}}" },
		{ "tasks: {t: {run: x, retry: {lost_max: 5}, retries: 2}}",
		  "tasks: {t: {run: x, retry: {lost_max: 5, attempts_max: 3}}}" },
		{ "retry: {rules: [{action: fail}]}\ntasks: {t: {run: x, retry: {rules: [{action: ignore}]}}}",
		  "tasks: {t: {run: x, retry: {rules: [{action: ignore}]}}}" },
		{ "on: w2\ntag: gpu\ntasks: {t: {run: x, on: w1}}", "tasks: {t: {run: x, tags: [gpu, 'dtss:on:w1']}}" },
		{ "timeout_ms: 7\ntasks: {t: {run: x, timeout: 1s}}", "tasks: {t: {run: x, timeout_ms: 1000}}" },
		{ "x-a: &a {timeout_ms: 7, argv: [y]}\ntasks: {t: {<<: *a, run: x, timeout: 1s}}",
		  "tasks: {t: {run: x, timeout_ms: 1000}}" },
		{ "tasks: {t: {run: x, array: [1, 2, 5-7]}}", "tasks: {t: {run: x, array: '1,2,5-7'}}" },
		{ "set: {n: 3}\ntasks: {t: {run: x, array: '1-${{ n }}', timeout_ms: '${{n}}', queue: 'q${{ n }}'}}",
		  "tasks: {t: {run: x, array: 1-3, timeout_ms: 3, queue: q3, env: {n: 3}}}" },
		{ "tasks: {t: [x, !!str 012, '$${{ n }}', $$n]}",
		  "{\"tasks\": {\"t\": [\"x\", \"012\", \"$${{ n }}\", \"$$n\"]}}" },
	};
	static const char *const conflicts[] = {
		"timeout: 1s, timeout_ms: 7",
		"argv: [y]",
		"at: '2099-01-01 00:00', in: 1h",
		"retries: 1, retry: {attempts_max: 5}",
		"mem: 1G, resources: {memory: 5}",
		"array: 1-9%2, max_active: 3",
		"env: [A=1, A=2]",
		"start-deadline: 1s, start_deadline: 2s",
		"labels: {group: g}",
		"await: []",
	};

	for (size_t i = 0; i < LENGTH(same); i++)
		ck_assert_msg(equal(resolve("%s", same[i][0]), resolve("%s", same[i][1])), "%s", same[i][0]);
	for (size_t i = 0; i < LENGTH(conflicts); i++)
		ck_assert_msg(!accepted(resolve("tasks: {t: {run: x, %s}}", conflicts[i])), "%s", conflicts[i]);
}
END_TEST

START_TEST(a_former_name_becomes_a_label_and_belongs_to_one_task)
{
	static const char *const wrong[] = { "t", "u", "old", "[a, old]", "[a, a]", "'a,b'", "''", "[]", "[[a]]" };

	ck_assert(equal(resolve("tasks: {t: {run: x, label: k=v, renamed_from: [a, b]}}"),
			resolve("tasks: {t: {run: x, labels: {k: v, 'dtss:renamed_from': 'a,b'}}}")));
	for (size_t i = 0; i < LENGTH(wrong); i++)
		ck_assert_msg(
			!accepted(resolve("tasks: {t: {run: x, renamed_from: %s}, u: {run: x, renamed_from: old}}",
					  wrong[i])),
			"%s", wrong[i]);
	ck_assert(accepted(resolve("tasks: {t: {run: x, renamed_from: [a, %0253d]}}", 0)));
	ck_assert(!accepted(resolve("tasks: {t: {run: x, renamed_from: [a, %0254d]}}", 0)));
	ck_assert(!accepted(resolve("tasks: {t: {run: x, renamed_from: a}, u: {run: x, after: a}}")));
}
END_TEST

/* ---- the schema ---- */

static int matches(const char *pattern, const char *text)
{
	regex_t regex;
	int is;

	ck_assert_int_eq(regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB), 0);
	is = regexec(&regex, text, 0, NULL, 0) == 0;
	regfree(&regex);
	return is;
}

/* Types a node as an editor does. */
static int has_type(const struct node *n, const char *type)
{
	const char *own = n->kind == NODE_MAP                     ? "object" :
			  n->kind == NODE_LIST                    ? "array" :
			  node_is_absent(n)                       ? "null" :
			  n->quoted                               ? "string" :
			  matches("^(true|false)$", n->text)      ? "boolean" :
			  matches("^-?[0-9]+$", n->text)          ? "integer" :
			  matches("^-?[0-9]+[.][0-9]+$", n->text) ? "number" :
								    "string";

	return strcmp(own, type) == 0 || (strcmp(own, "integer") == 0 && strcmp(type, "number") == 0);
}

static const json_t *property_schema(const json_t *schema, const char *name)
{
	json_t *found = json_object_get(json_object_get(schema, "properties"), name), *value;
	const char *pattern;

	json_object_foreach (found ? NULL : json_object_get(schema, "patternProperties"), pattern, value)
		if (matches(pattern, name))
			return value;
	return found ? found : json_object_get(schema, "additionalProperties");
}

static int fits(const json_t *root, const json_t *schema, const struct node *n);

/* Returns 1 if the schema does not have the keyword, or if one of the keyword's alternatives fits. */
static int one_fits(const json_t *root, const json_t *schema, const char *keyword, const struct node *n)
{
	const json_t *choices = json_object_get(schema, keyword), *choice;
	size_t i;

	if (json_is_string(choices))
		return has_type(n, json_string_value(choices));
	json_array_foreach (choices, i, choice)
		if (strcmp(keyword, "anyOf") == 0 ? fits(root, choice, n) :
		    strcmp(keyword, "type") == 0  ? has_type(n, json_string_value(choice)) :
						    strcmp(n->text, json_string_value(choice)) == 0)
			return 1;
	return !choices;
}

static int fits(const json_t *root, const json_t *schema, const struct node *n)
{
	const char *reference = json_string_value(json_object_get(schema, "$ref"));
	const char *pattern = json_string_value(json_object_get(schema, "pattern"));
	const json_t *required;
	size_t i;
	int ok;

	if (reference) {
		schema = json_object_get(json_object_get(root, "definitions"), reference + strlen("#/definitions/"));
		ck_assert_ptr_nonnull(schema);
	}
	if (!json_is_object(schema))
		return !json_is_false(schema);
	ok = one_fits(root, schema, "type", n) && one_fits(root, schema, "enum", n) &&
	     one_fits(root, schema, "anyOf", n) && (!pattern || matches(pattern, n->text));
	json_array_foreach (json_object_get(schema, "required"), i, required)
		ok = ok && tree_get(n, json_string_value(required));
	for (i = 0; ok && n->kind == NODE_LIST && i < n->count; i++)
		ok = fits(root, json_object_get(schema, "items"), n->items[i]);
	for (i = 0; ok && n->kind == NODE_MAP && i < n->count; i += 2)
		ok = fits(root, property_schema(schema, n->items[i]->text), n->items[i + 1]);
	return ok;
}

static int is_valid(const json_t *schema, const char *text)
{
	struct tree tree;
	int valid;

	ck_assert_msg(tree_parse(&tree, text, strlen(text)) == 0, "%s: %s", text, tree.problem);
	valid = fits(schema, schema, tree.top);
	tree_fini(&tree);
	return valid;
}

START_TEST(the_schema_accepts_the_examples_of_the_manual_and_finds_mistakes)
{
	static const char *const mistakes[] = {
		"name: x",
		"tasks: {t: {after_run: {match: day}}}",
		"tasks: {t: {after_run: {schedule: fx, match: week}}}",
		"tasks: {t: {run: x, for_each: [a, b]}}",
		"tasks: [x]",
		"tasks: {t: {run: x, timeut: 1s}}",
		"tasks: {t: {run: x, retry: 3}}",
		"run: x\ntasks: {t: x}",
		"tasks: {t: {run: x, retry: {rules: [{action: explode}]}}}",
		"tasks: {t: {run: x, queue: [a, b]}}",
	};
	static const char begin[] = ".Bd -literal -offset indent\n";
	char *page = page_read("man/dtss_workflow.5"), *end;
	json_t *schema = workflow_schema();
	int count = 0;

	for (char *at = page; (at = strstr(at, begin)) && (end = strstr(at, ".Ed")); at = end + 1) {
		*end = '\0';
		if (strstr(at, "tasks:")) {
			ck_assert_msg(is_valid(schema, at + strlen(begin)), "%s", at);
			count++;
		}
	}
	ck_assert_int_ge(count, 4);
	ck_assert(is_valid(schema, "tasks: {t: {after_run: {schedule: fx, match: time, offset: -1d, give_up: 6h}}}"));
	ck_assert(!is_valid(schema, "tasks: {t: {run: x, if: {cron: '@daily'}}}"));
	ck_assert(!is_valid(schema, "tasks: {t: {run: x, for_each: {cron: '@daily'}}}"));
	ck_assert(is_valid(schema, "x-a: &a {retries: 1}\ntasks: {t: {<<: *a, run: x}}"));
	for (size_t i = 0; i < LENGTH(mistakes); i++)
		ck_assert_msg(!is_valid(schema, mistakes[i]), "%s", mistakes[i]);
	json_decref(schema);
	free(page);
}
END_TEST

/* ---- random files ---- */

/* No two values are the same, and a task's words differ from the file's, so that no key merely repeats another. */
static void random_scalar(struct rand *r, int in_file, unsigned *serial, char *buf, size_t cap)
{
	static const char *const around[][2] = {
		{ "", "" },
		{ "", "" },
		{ "", "s" },
		{ "a", "=1" },
		{ "word", "" },
		{ "{k", ": 1}" },
		{ "{lost_max: ", "}" },
		{ "{run: x", "}" },
		{ "2", "-01-01T00:00:00Z" },
	};
	size_t form = rand_below(r, LENGTH(around) + 2);

	*serial += 2;
	if (form < LENGTH(around))
		snprintf(buf, cap, "%s%u%s", around[form][0], *serial, around[form][1]);
	else if (form == LENGTH(around))
		snprintf(buf, cap, "%s", in_file ? "true" : "false");
	else
		snprintf(buf, cap, "%s", in_file ? "failed" : "cancelled");
}

static void random_line(struct rand *r, const char *key, int in_file, unsigned *serial, char *buf, size_t cap)
{
	char first[64], second[64];

	random_scalar(r, in_file, serial, first, sizeof first);
	random_scalar(r, in_file, serial, second, sizeof second);
	if (rand_below(r, 4) == 0)
		snprintf(buf, cap, "%s%s: [%s, %s]\n", in_file ? "" : "    ", key, first, second);
	else
		snprintf(buf, cap, "%s%s: %s\n", in_file ? "" : "    ", key, first);
}

/* Returns 1 if a line before the offset last gives this key the value, alone or in a list. */
static int has_value(const char *lines, size_t last, const char *key, const char *value)
{
	const size_t value_len = strcspn(value, "\n");

	for (const char *line = lines; line < lines + last; line = strchr(line, '\n') + 1) {
		const char *name = line + strspn(line, " ");

		if (strncmp(name, key, strlen(key)) == 0 && name[strlen(key)] == ':' &&
		    memmem(name, strcspn(name, "\n"), value, value_len))
			return 1;
	}
	return 0;
}

/* Words such as "true" recur, so a line can repeat an earlier one under another name, as await and awaits do. */
static int repeats_an_alias(const char *lines, size_t last, const struct workflow_key *key)
{
	const struct json_field *field = key->member ? key->member : key->option;
	const char *value = strchr(lines + last, ':') + strlen(": ");

	for (const struct workflow_key *alias = workflow_keys(); field && alias->name; alias++)
		if (alias != key && (alias->member == field || alias->option == field) &&
		    has_value(lines, last, alias->name, value))
			return 1;
	return 0;
}

/* A task without an image inherits no container option, so the only task that would use this default may override it. */
static int is_overridden(const char *file, const char *task, const struct workflow_key *key)
{
	return strcmp(key->name, "entrypoint") == 0 && strstr(task, " entrypoint:") && !strstr(file, "image:");
}

/* "shared" leaves nothing in a task if it is false, and its default skips the tasks that need a fresh directory. */
static int leaves_unshared(const char *file, int in_file, const struct workflow_key *key)
{
	if (strcmp(key->name, "shared") != 0)
		return 0;
	return (!in_file && !strstr(file, "shared:")) || strstr(file, "image:") || strstr(file, "upload") ||
	       strstr(file, "artifact");
}

/* Adds random keys to a file, one by one. The task "plain" inherits every default. Returns how many were accepted. */
static size_t grow_file(uint64_t seed, size_t key_count, const json_t *schema)
{
	char parts[2][TEXT_MAX / 2] = { "", "" }, text[TEXT_MAX];
	json_t *before = resolve("tasks:\n  plain: x\n  t:\n    run: y\n");
	struct rand r = { seed };
	unsigned serial = 100;
	size_t count = 0;

	for (int step = 0; step < 36; step++) {
		const struct workflow_key *key = &workflow_keys()[rand_below(&r, key_count)];
		int in_file = (int)rand_below(&r, 2);
		size_t len = strlen(parts[in_file]);
		json_t *after;

		random_line(&r, key->name, in_file, &serial, parts[in_file] + len, sizeof parts[0] - len);
		if (repeats_an_alias(parts[in_file], len, key) || (in_file && is_overridden(parts[1], parts[0], key)) ||
		    leaves_unshared(parts[1], in_file, key)) {
			parts[in_file][len] = '\0';
			continue;
		}
		snprintf(text, sizeof text, "%.4000stasks:\n  plain: x\n  t:\n    run: y\n%.4000s", parts[1], parts[0]);
		after = resolve("%s", text);
		ck_assert_msg(!json_equal(before, after), "seed %llu: %s has no effect in\n%s",
			      (unsigned long long)seed, key->name, text);
		ck_assert_msg(!after || is_valid(schema, text), "the schema rejects %s in\n%s", key->name, text);
		count += after != NULL;
		if (after && is_comparable(key)) {
			json_decref(before);
			before = after;
		} else {
			json_decref(after);
			parts[in_file][len] = '\0';
		}
	}
	json_decref(before);
	return count;
}

START_TEST(every_key_of_a_random_file_changes_the_tasks_or_is_rejected)
{
	json_t *schema = workflow_schema();
	size_t key_count = 1, count = 0;

	while (workflow_keys()[key_count].name)
		key_count++;
	as_submitted = 1;
	for (uint64_t seed = 1; seed <= 100; seed++)
		count += grow_file(seed, key_count, schema);
	as_submitted = 0;
	ck_assert_uint_gt(count, 500);
	json_decref(schema);
}
END_TEST

Suite *suite_unit_workflow_keys(void)
{
	Suite *suite = suite_create("unit/workflow_keys");
	TCase *tcase = tcase_create("keys");

	tcase_set_timeout(tcase, 120);
	tcase_add_test(tcase, a_list_a_mapping_a_null_and_a_repeat_are_applied_or_rejected);
	tcase_add_test(tcase, null_in_json_means_absent);
	tcase_add_test(tcase, a_task_replaces_each_default_except_those_that_merge);
	tcase_add_test(tcase, keys_that_set_the_same_member_work_together);
	tcase_add_test(tcase, a_former_name_becomes_a_label_and_belongs_to_one_task);
	tcase_add_test(tcase, the_schema_accepts_the_examples_of_the_manual_and_finds_mistakes);
	tcase_add_test(tcase, every_key_of_a_random_file_changes_the_tasks_or_is_rejected);
	suite_add_tcase(suite, tcase);
	return suite;
}
