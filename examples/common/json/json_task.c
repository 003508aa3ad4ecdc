/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * The fields of a task. A new one is a line in task_fields[], with its place in struct dtss_task_spec, its kind, its
 * bounds, the release that brings it, its sentence in openapi.json, and its option of dtss run and dtss submit.
 */
#define OPTION(...)                                                                                                    \
	{                                                                                                              \
		__VA_ARGS__                                                                                            \
	}
#define PLAIN(member, as, least, most, release, sentence, choice)                                                      \
	{                                                                                                              \
		.name = #member, .kind = &(as), JSON_AT(struct dtss_task_spec, member), .min = (least), .max = (most), \
		.since = (release), .about = (sentence), .option = choice                                              \
	}
#define CALLED(member, as, most, sentence)                                                                             \
	{                                                                                                              \
		.name = #member, .kind = &(as), JSON_AT(struct dtss_task_spec, member), .max = (most),                 \
		.flags = JSON_CALLED, .since = "0.2", .about = (sentence)                                              \
	}
#define MANY(member, length, as, least, sentence, choice)                                                              \
	{                                                                                                              \
		.name = #member, .kind = &(as), JSON_MANY(struct dtss_task_spec, member, length), .min = (least),      \
		.about = (sentence), .option = choice                                                                  \
	}

/* ---- special: thousandths that are shown as a number with decimals ---- */

static int multiplier_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_retry *retry = base;
	double times = json_number_value(value);

	(void)field;
	if (!json_is_number(value) || !(times >= 1 && times <= DTSS_MULTIPLIER_MILLI_MAX / 1000.0))
		return json_expected(r, DTSS_E_INVALID, "a number, 1..1000");
	retry->multiplier_milli = (uint32_t)lround(times * 1000);
	return 0;
}

/* 2125 thousandths: 2.125, without zeros at its end. */
static void multiplier_write(struct text *t, const struct json_field *field, const void *base)
{
	uint32_t milli = ((const struct dtss_retry *)base)->multiplier_milli;
	char rest[] = ".000";
	size_t len = sizeof rest - 1;

	if (milli == 0)
		return;
	for (uint32_t left = milli % 1000, i = 3; i > 0; left /= 10)
		rest[i--] = (char)('0' + left % 10);
	while (rest[len - 1] == '0')
		len--;
	text_put_number(t, field->name, milli / 1000);
	text_add(t, rest, len > 1 ? len : 0);
}

static json_t *multiplier_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:i, s:i}", "type", "number", "minimum", 1, "maximum",
			 DTSS_MULTIPLIER_MILLI_MAX / 1000);
}

static const struct json_kind kind_multiplier = { multiplier_read, multiplier_write, multiplier_describe, NULL };

/* ---- special: a truth of which nothing may be said ---- */

static int jitter_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	(void)field;
	if (!json_is_boolean(value))
		return json_expected(r, DTSS_E_INVALID, "true or false");
	((struct dtss_retry *)base)->jitter = json_is_true(value) ? DTSS_JITTER_ON : DTSS_JITTER_OFF;
	return 0;
}

static void jitter_write(struct text *t, const struct json_field *field, const void *base)
{
	uint32_t jitter = ((const struct dtss_retry *)base)->jitter;

	if (jitter == DTSS_JITTER_DEFAULT)
		return;
	text_key(t, field->name);
	text_truth(t, jitter == DTSS_JITTER_ON);
}

/* ---- special: the command line counts further attempts ---- */

static int retries_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t retries;

	if (option_number(text, 0, DTSS_ATTEMPTS_MAX - 1, &retries) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a number, 0 to %d", DTSS_ATTEMPTS_MAX - 1);
	if (json_object_set_new(task, field->name, json_pack("{s:I}", "attempts_max", (json_int_t)retries + 1)) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* ---- special: the command line may take a variable from where it is ---- */

static int env_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *value = strchr(text, '=') ? NULL : getenv(text);
	char *pair = NULL;
	int rc;

	if (!value && text[0] && !strchr(text, '='))
		return problem_set(p, DTSS_E_INVALID, "there is no variable %.64s here: expected NAME=VALUE", text);
	if (value && asprintf(&pair, "%s=%s", text, value) < 0)
		return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	rc = kind_pairs.take(p, task, field, pair ? pair : text);
	free(pair);
	return rc;
}

/* ---- special: two bounds, of which zero is one when the other is set ---- */

static void exit_bound_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_retry_rule *rule = base;

	if (rule->exit_min || rule->exit_max)
		kind_number.write(t, field, base);
}

/* ---- special: some of the states in which a task may end ---- */

#define STATE(name, value, text) [value] = text,
static const char *const ended_names[] = { DTSS_TASK_STATE_MAP(STATE) };
static const struct json_words ended = { ended_names, DTSS_TASK_SUCCEEDED, DTSS_TASK_STATES };
static const struct json_field ended_set = { .name = "notify_on", .words = &ended };

static int ended_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	uint32_t set = 0;
	int rc = kind_word_set.read(r, value, &ended_set, &set);

	(void)field;
	((struct dtss_task_spec *)base)->notify_on = set;
	return rc;
}

static void ended_write(struct text *t, const struct json_field *field, const void *base)
{
	uint32_t set = (uint32_t)((const struct dtss_task_spec *)base)->notify_on;

	(void)field;
	if (set != 0)
		kind_word_set.write(t, &ended_set, &set);
}

static int ended_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	json_t *words = json_array();

	for (const char *at = text; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
		json_t *word = json_stringn(at, strcspn(at, ","));
		struct json_reader r = { 0 };
		uint32_t set = 0;

		if (word)
			json_array_append_new(words, word);
		if (word && kind_word_set.read(&r, words, &ended_set, &set) == 0)
			continue;
		json_decref(words);
		return problem_set(p, DTSS_E_INVALID,
				   "expected some of succeeded, failed, cancelled, skipped, expired, "
				   "quarantined, with commas between them");
	}
	return json_object_set_new(task, field->name, words) == 0 ? 0 : problem_set(p, DTSS_E_NOMEM, "no memory");
}

/* ---- special: the command line has indices and how many at a time in one, as people know it: 1-1000%50 ---- */

static int array_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *percent = strchr(text, '%');
	int64_t most = 0;

	if (percent && option_number(percent + 1, 1, DTSS_ARRAY_INDEX_MAX, &most) != 0)
		return problem_set(p, DTSS_E_INVALID,
				   "expected indices such as 1-1000, and behind %% how many at a time");
	if (json_object_set_new(task, field->name,
				json_stringn(text, percent ? (size_t)(percent - text) : strlen(text))) == 0 &&
	    (!percent || json_object_set_new(task, "max_active", json_integer(most)) == 0))
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* ---- the tables ---- */

#define RULE(member) .name = #member, JSON_AT(struct dtss_retry_rule, member)
#define RETRY(member) .name = #member, JSON_AT(struct dtss_retry, member)

static const char *const action_names[] = { NULL, "retry", "fail", "ignore", "quarantine" };
static const struct json_words actions = { action_names, DTSS_RETRY_RETRY, DTSS_RETRY_QUARANTINE + 1 };

static const struct json_field rule_fields[] = {
	{ .name = "on",
	  .kind = &kind_word_set,
	  JSON_AT(struct dtss_retry_rule, causes),
	  .words = &json_attempt_causes,
	  .flags = JSON_ALWAYS,
	  .about = "how the attempt ended; none: in any way" },
	{ RULE(exit_min), .kind = &kind_number, .write = exit_bound_write, .min = INT32_MIN, .max = INT32_MAX,
	  .about = "the lowest exit code" },
	{ RULE(exit_max), .kind = &kind_number, .write = exit_bound_write, .min = INT32_MIN, .max = INT32_MAX,
	  .about = "the highest exit code" },
	{ RULE(action), .kind = &kind_word, .words = &actions, .flags = JSON_REQUIRED },
};
static const struct json_shape rule_shape = { JSON_SHAPE("Rule", rule_fields, struct dtss_retry_rule) };

/* A zero that somebody wrote down is no default: it is out of range. */
static const struct json_field retry_fields[] = {
	{ RETRY(attempts_max), .kind = &kind_number, .min = 1, .max = DTSS_ATTEMPTS_MAX,
	  .about = "so many may fail; 1" },
	{ RETRY(lost_max), .kind = &kind_number, .min = 1, .max = DTSS_ATTEMPTS_MAX,
	  .about = "workers that it may take down; 3" },
	{ RETRY(backoff_ms_min), .kind = &kind_ms, .min = 1, .max = DTSS_DURATION_MS_MAX,
	  .about = "before the second attempt; 1000" },
	{ RETRY(backoff_ms_max), .kind = &kind_ms, .min = 1, .max = DTSS_DURATION_MS_MAX, .about = "at most; 300000" },
	{ .name = "multiplier", .kind = &kind_multiplier, .about = "of the backoff after each failure; 2" },
	{ .name = "jitter",
	  .kind = &kind_truth,
	  .read = jitter_read,
	  .write = jitter_write,
	  .about = "adds up to a quarter to each backoff; true" },
	{ .name = "rules",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_retry, rules, rule_count),
	  .of = &rule_shape,
	  .about = "the first that matches decides" },
};
static const struct json_shape retry = { JSON_SHAPE("Retry", retry_fields, struct dtss_retry) };

static const struct json_field task_fields[] = {
	PLAIN(name, kind_text, 0, 0, NULL, "for people and for filters",
	      OPTION("name", "NAME", "a name to find it by")),
	PLAIN(key, kind_text, 0, 0, NULL, "the caller's own id, unique in the queue: the same task is submitted once",
	      OPTION("key", "KEY", "the same key and the same task: submitted once")),
	PLAIN(queue, kind_text, 0, 0, NULL, "the queue; default", OPTION("queue", "QUEUE", "the queue (default)")),
	{ .name = "argv",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_task_spec, argv, argc),
	  .min = 1,
	  .flags = JSON_REQUIRED,
	  .about = "the program and its arguments; no shell looks at them" }, /* the operands of dtss run */
	{ .name = "env",
	  .kind = &kind_pairs,
	  .take = env_take,
	  JSON_MANY(struct dtss_task_spec, env, env_count),
	  .about = "variables of its environment",
	  .option = { "env", "NAME[=VALUE]", "a variable of its environment, or one as it is here; may be repeated" } },
	PLAIN(cwd, kind_text, 0, 0, NULL, "where to run, on the worker; else here, or a fresh directory",
	      OPTION("cwd", "DIR", "where to run, on the worker (here, if it has that)")),
	MANY(tags, tag_count, kind_texts, 0, "a worker must have all of them",
	     OPTION("tag", "TAG", "a worker must have it; may be repeated")),
	MANY(resources, resource_count, kind_resources, 0, "a worker must have that much of each free",
	     OPTION("resource", "NAME=AMOUNT", "what a worker must have free; may be repeated")),
	PLAIN(priority, kind_number, INT32_MIN, INT32_MAX, NULL, "higher goes first; 0",
	      OPTION("priority", "NUMBER", "higher goes first (0)")),
	{ .name = "not_before",
	  .kind = &kind_time,
	  JSON_AT(struct dtss_task_spec, not_before_ns),
	  .about = "it waits until then",
	  .option = { "not-before", "TIME", "it waits until then, such as 2026-01-31T08:00:00Z" } },
	PLAIN(timeout_ms, kind_ms, 0, DTSS_DURATION_MS_MAX, NULL, "of each attempt; 0: none",
	      OPTION("timeout", "TIME", "of each attempt, such as 90s, 500ms, 2h")),
	PLAIN(start_deadline_ms, kind_ms, 0, DTSS_DURATION_MS_MAX, NULL, "from submit to the first start; 0: none",
	      OPTION("start-deadline", "TIME", "it expires when it has not started by then")),
	PLAIN(output_max, kind_bytes, 0, DTSS_LOG_STREAM_MAX, "0.2",
	      "bytes kept of each stream of an attempt; 0: 16 MiB",
	      OPTION("output-max", "SIZE", "of each stream that is kept, such as 64K, 4M (16M)")),
	PLAIN(user, kind_text, 0, 0, "0.2", "whose rights it has, of those whom agents accept",
	      OPTION("user", "NAME", "with the rights of that user, where an agent accepts it")),
	PLAIN(awaits, kind_text, 0, 0, "0.2", "it is blocked until a signal of that name comes",
	      OPTION("await", "SIGNAL", "it is blocked until dtss signal SIGNAL")),
	PLAIN(after_group, kind_text, 0, 0, "0.2",
	      "it is blocked until that group has ended; its own: all others in it",
	      OPTION("after-group", "GROUP", "it is blocked until that group has ended, however that went")),
	PLAIN(notify_run, kind_text, 0, 0, "0.2", "a command for /bin/sh, which runs as a task when this one has ended",
	      OPTION("notify-run", "COMMAND", "run that when it has ended, with what became of it in DTSS_ENDED_*")),
	{ .name = "notify_on",
	  .kind = &kind_word_set,
	  .read = ended_read,
	  .write = ended_write,
	  .take = ended_take,
	  JSON_AT(struct dtss_task_spec, notify_on),
	  .words = &ended,
	  .since = "0.2",
	  .about = "only when it ends so; failed stands for expired and quarantined, too",
	  .option = { "notify-on", "STATE,STATE", "only when it ends so, such as failed (always)" } },
	{ .name = "array",
	  .kind = &kind_text,
	  .take = array_take,
	  JSON_AT(struct dtss_task_spec, array),
	  .since = "0.2",
	  .about = "the same once for each of these indices, such as 1-1000, 0-99:10 or 1,5,9-12",
	  .option = { "array", "INDICES", "once for each, such as 1-1000, 0-99:10 or 1,5,9%2 (two at a time)" } },
	PLAIN(max_active, kind_number, 0, DTSS_ARRAY_INDEX_MAX, "0.2",
	      "of an array: so many indices at a time; 0: as many as there are workers for",
	      OPTION("max-active", "NUMBER", "of an array: so many at a time")),
	PLAIN(max_failed, kind_number, 0, DTSS_ARRAY_INDEX_MAX, "0.2",
	      "of an array: when so many have failed, no further one begins; 0: all do",
	      OPTION("max-failed", "NUMBER", "of an array: when so many have failed, no further one begins")),
	CALLED(array_of, kind_number, DTSS_TASK_ID_MAX, "of an index, said by the scheduler: its array"),
	CALLED(here, kind_text, 0, "the caller's directory: it runs there where the worker has the same one"),
	CALLED(here_boot, kind_number, JSON_INTEGER_MAX, "what that is known by until the machine starts again"),
	CALLED(here_host, kind_number, JSON_INTEGER_MAX, "what that is known by also after it"),
	CALLED(one_output, kind_truth, 0, "stderr goes with stdout, so that their order stays"),
	CALLED(input, kind_number, DTSS_INPUT_MAX, "the number of its standard input; 0: it is empty"),
	CALLED(input_min, kind_number, DTSS_LOG_STREAM_MAX, "so many bytes of it there are at least"),
	CALLED(here_env, kind_number, JSON_INTEGER_MAX, "the number of the caller's environment, which stays there"),
	{ .name = "after",
	  .kind = &kind_after,
	  .about =
		  "tasks that must succeed first, or as after_when says; in an array also by name, and \"notok:12\" for "
		  "both; answers have ids alone",
	  .option = { "after", "ID",
		      "a task that must succeed first, or any:ID, notok:ID, except:ID, started:ID, each:ID; may be repeated" } },
	PLAIN(singleton, kind_truth, 0, 0, "0.2", "it waits until no older task of its name and queue is left",
	      OPTION("singleton", NULL, "it waits until no older task of its --name and queue is left")),
	{ .name = "after_when",
	  .kind = &kind_after_when,
	  .flags = JSON_BESIDE,
	  .since = "0.2",
	  .about = "what is awaited of each of them: success, any end, a failure, one of its machine, or its start" },
	{ .name = "retry",
	  .kind = &kind_object,
	  .take = retries_take,
	  JSON_AT(struct dtss_task_spec, retry),
	  .of = &retry,
	  .about = "what happens when an attempt fails",
	  .option = { "retries", "NUMBER", "further attempts when one fails (0)" } },
	MANY(labels, label_count, kind_pairs, 0, "for finding",
	     OPTION("label", "NAME=VALUE", "a label to find it by; may be repeated")),
	{ .name = "hold",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_task_spec, flags),
	  .bit = DTSS_SPEC_HELD,
	  .about = "it waits for a release",
	  .option = { "hold", NULL, "it waits until dtss release" } },
};
const struct json_shape json_task = { JSON_SHAPE("Spec", task_fields, struct dtss_task_spec) };

int json_read_task(struct json_reader *r, const json_t *value, struct dtss_task_spec *ret_spec)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	int rc = json_read(r, value, &json_task, &spec);

	if (rc == 0)
		rc = json_after_check(r, value, &spec);
	if (rc == 0)
		*ret_spec = spec;
	return rc;
}
