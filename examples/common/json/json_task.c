/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_container.h"
#include "common/json/json_limit.h"
#include "common/json/json_start.h"
#include "common/json/json_warning.h"
#include "common/json/json_zeros.h"

/*
 * The fields of a task. A new one is a line in task_fields[], with its place in struct dtss_task_spec, its kind, its
 * bounds, its sentence in openapi.json, and its option of dtss run and dtss submit.
 * A test compares these lines with the library's table of task fields; see dtss_hacking(7).
 */
#define OPTION(...)                                                                                                    \
	{                                                                                                              \
		__VA_ARGS__                                                                                            \
	}
#define PLAIN(member, as, least, most, sentence, choice)                                                               \
	{                                                                                                              \
		.name = #member, .kind = &(as), JSON_AT(struct dtss_task_spec, member), .min = (least), .max = (most), \
		.about = (sentence), .option = choice                                                                  \
	}
#define CALLED(member, as, most, sentence)                                                                             \
	{                                                                                                              \
		.name = #member, .kind = &(as), JSON_AT(struct dtss_task_spec, member), .max = (most),                 \
		.flags = JSON_CALLED, .about = (sentence)                                                              \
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
		return json_expected(r, DTSS_E_INVALID, "a number from 1 to 1000");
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

/* ---- special: retry.queue_default, which json_explicit_zeros() reads and json_write_defined_task() writes ---- */

static int queue_default_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	(void)field, (void)base;
	return json_is_boolean(value) ? 0 : json_expected(r, DTSS_E_INVALID, "true or false");
}

static void queue_default_write(struct text *t, const struct json_field *field, const void *base)
{
	(void)t, (void)field, (void)base;
}

/* ---- special: the command line counts further attempts ---- */

static int retries_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	int64_t retries;

	if (option_number(text, 0, DTSS_ATTEMPTS_MAX - 1, &retries) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected an integer from 0 to %d", DTSS_ATTEMPTS_MAX - 1);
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

	if (!text[0] || text[0] == '=')
		return problem_set(p, DTSS_E_INVALID, "expected NAME or NAME=VALUE");
	if (!value && !strchr(text, '='))
		return problem_set(p, DTSS_E_INVALID,
				   "environment variable %.64s is not set; export it or use NAME=VALUE", text);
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
				   "expected a comma-separated list of succeeded, failed, cancelled, skipped, expired "
				   "or quarantined");
	}
	return json_object_set_new(task, field->name, words) == 0 ? 0 : problem_set(p, DTSS_E_NOMEM, "out of memory");
}

/* ---- special: the command line has indices and how many at a time in one, as people know it: 1-1000%50 ---- */

static int array_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *percent = strchr(text, '%');
	int64_t most = 0;

	if (!text[0] || percent == text)
		return problem_set(p, DTSS_E_INVALID, "expected at least one array index, such as 1-10");
	if (percent && option_number(percent + 1, 1, DTSS_ARRAY_INDEX_MAX, &most) != 0)
		return problem_set(p, DTSS_E_INVALID,
				   "expected a positive concurrency limit after %%, as in 1-1000%%10");
	if (json_object_set_new(task, field->name,
				json_stringn(text, percent ? (size_t)(percent - text) : strlen(text))) == 0 &&
	    (!percent || json_object_set_new(task, "max_active", json_integer(most)) == 0))
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* ---- special: any:GROUP is short for the group and the code group_failed in allow ---- */

/* Returns the name after the prefix, or NULL if the text is NULL or has no prefix. */
static const char *group_after_any(const char *text)
{
	static const char prefix[] = "any:";

	if (!text || strncmp(text, prefix, strlen(prefix)) != 0 || !text[strlen(prefix)])
		return NULL;
	return text + strlen(prefix);
}

static int after_group_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	static const struct json_field allow = { .name = "allow" };
	const char *group = group_after_any(text);

	if (group && kind_warning_set.take(p, task, &allow, dtss_reason_code(DTSS_WARNING_GROUP_FAILED)) != 0)
		return DTSS_E_NOMEM;
	return kind_text.take(p, task, field, group ? group : text);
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
	  .about = "Causes that the rule matches; an empty array matches any cause" },
	{ RULE(exit_min), .kind = &kind_number, .write = exit_bound_write, .min = INT32_MIN, .max = INT32_MAX,
	  .about = "Lowest exit code that the rule matches" },
	{ RULE(exit_max), .kind = &kind_number, .write = exit_bound_write, .min = INT32_MIN, .max = INT32_MAX,
	  .about = "Highest exit code that the rule matches" },
	{ RULE(action), .kind = &kind_word, .words = &actions, .flags = JSON_REQUIRED },
};
static const struct json_shape rule_shape = { JSON_SHAPE("Rule", rule_fields, struct dtss_retry_rule) };

/* A zero that somebody wrote down is no default: it is out of range. */
static const struct json_field retry_fields[] = {
	{ RETRY(attempts_max), .kind = &kind_number, .min = 1, .max = DTSS_ATTEMPTS_MAX,
	  .about = "The task fails after this many failed attempts (default: the queue's, or 1)" },
	{ RETRY(lost_max), .kind = &kind_number, .min = 1, .max = DTSS_ATTEMPTS_MAX,
	  .about = "The task is quarantined after this many attempts were lost with their worker (default: 3)" },
	{ RETRY(backoff_ms_min), .kind = &kind_ms, .min = 1, .max = DTSS_DURATION_MS_MAX,
	  .about = "Delay before the second attempt (default: 1000)" },
	{ RETRY(backoff_ms_max), .kind = &kind_ms, .min = 1, .max = DTSS_DURATION_MS_MAX,
	  .about = "Maximum delay between attempts (default: 300000)" },
	{ .name = "multiplier",
	  .kind = &kind_multiplier,
	  .about = "Factor by which the delay grows after each failure (default: 2)" },
	{ .name = "jitter",
	  .kind = &kind_truth,
	  .read = jitter_read,
	  .write = jitter_write,
	  .about = "Add a random amount of up to 25% to each delay (default: true)" },
	{ .name = "rules",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_retry, rules, rule_count),
	  .of = &rule_shape,
	  .about = "Rules for specific outcomes; the first matching rule applies" },
	{ .name = "queue_default",
	  .kind = &kind_truth,
	  .read = queue_default_read,
	  .write = queue_default_write,
	  .about =
		  "The queue's default replaces an attempts_max of 1; a stored schedule has this if it sets no retries" },
};
static const struct json_shape retry = { JSON_SHAPE("Retry", retry_fields, struct dtss_retry) };

static const struct json_field task_fields[] = {
	PLAIN(name, kind_text, 0, 0, "Name for display and filtering",
	      OPTION("name", "NAME", "name the task, for display and filtering")),
	PLAIN(key, kind_text, 0, 0,
	      "Idempotency key, unique within the queue; resubmitting the same task with the same "
	      "key returns the existing task",
	      OPTION("key", "KEY", "idempotency key: resubmitting returns the existing task")),
	PLAIN(queue, kind_text, 0, 0, "Queue name (default: \"default\")",
	      OPTION("queue", "QUEUE", "submit to QUEUE (default: default)")),
	{ .name = "argv",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_task_spec, argv, argc),
	  .about = "Program and arguments; executed directly, without a shell. Required unless the task has an "
		   "image" }, /* the operands of dtss run */
	{ .name = "image",
	  .kind = &kind_text,
	  .take = json_image_take,
	  JSON_AT(struct dtss_task_spec, image),
	  .min = 1,
	  .about = "Container image to run the task in; without argv, the image's own command runs",
	  .option = { "image", "IMAGE", "run in a container of IMAGE (default command: that of the image)" } },
	{ .name = "entrypoint",
	  .kind = &kind_text,
	  .write = json_entrypoint_write,
	  JSON_AT(struct dtss_task_spec, entrypoint),
	  .about = "Program that replaces the image's ENTRYPOINT and CMD; with an empty string, argv runs directly",
	  .option = { "entrypoint", "PROGRAM", "replace the image's ENTRYPOINT; '' runs the command directly" } },
	{ .name = "pull",
	  .kind = &kind_word,
	  JSON_AT(struct dtss_task_spec, pull),
	  .words = &json_pulls,
	  .about = "When the agent pulls the image (default: missing)",
	  .option = { "pull", "WHEN", "when to pull the image: missing, always or never (default: missing)" } },
	{ .name = "network",
	  .kind = &kind_word,
	  JSON_AT(struct dtss_task_spec, network),
	  .words = &json_networks,
	  .about = "Network of the container; host requires an agent that allows it (default: the container "
		   "engine's default)",
	  .option = { "network", "MODE", "container network: none, bridge or host (default: the engine's)" } },
	{ .name = "volumes",
	  .kind = &kind_texts,
	  .take = json_volume_take,
	  JSON_MANY(struct dtss_task_spec, volumes, volume_count),
	  .about = "Host paths to mount in the container, each as SOURCE:TARGET or SOURCE:TARGET:ro; the agent must "
		   "allow each source",
	  .option = { "volume", "SRC:DST[:ro]", "mount the worker's path SRC at DST in the container (repeatable)" } },
	{ .name = "env",
	  .kind = &kind_pairs,
	  .take = env_take,
	  JSON_MANY(struct dtss_task_spec, env, env_count),
	  .about = "Environment variables to set",
	  .option = { "env", "NAME[=VALUE]", "set an environment variable, or copy yours (repeatable)" } },
	{ .name = "secrets",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_task_spec, secrets, secret_count),
	  .about = "Names of environment variables whose values the agent reads from its secrets",
	  .option = { "secret", "NAME", "set the variable NAME from the agent's secret of that name (repeatable)" } },
	PLAIN(cwd, kind_text, 0, 0,
	      "Working directory on the worker (default: the directory in the field here, or a new "
	      "temporary directory)",
	      OPTION("cwd", "DIR",
		     "working directory on the worker (default: your current directory if the worker has it, "
		     "otherwise a temporary directory); to send your environment too, use --shared")),
	MANY(tags, tag_count, kind_texts, 0, "Tags that a worker must have to run the task",
	     OPTION("tag", "TAG", "require a worker that has TAG (repeatable)")),
	{ .name = "resources",
	  .kind = &kind_task_resources,
	  .write = json_resources_write,
	  JSON_MANY(struct dtss_task_spec, resources, resource_count),
	  .about = "Amount of each resource to reserve on the worker",
	  .option = { "resource", "NAME=AMOUNT", "reserve AMOUNT of a worker resource (repeatable)" } },
	{ JSON_MEMBER(struct dtss_task_spec, priority), .kind = &kind_number, .write = json_zero_write,
	  .min = INT32_MIN, .max = INT32_MAX,
	  .about = "Tasks with a higher priority run first (default: the queue's, or 0)",
	  .option = { "priority", "NUMBER", "set the priority; higher runs first (default: 0)" } },
	{ .name = "not_before",
	  .kind = &kind_start,
	  .write = json_start_write,
	  JSON_AT(struct dtss_task_spec, not_before_ns),
	  .about = "Earliest time at which the task may start, in RFC 3339 format. A request can instead "
		   "give a delay after submission, such as +90s or +2h.",
	  .option = { "not-before", "TIME", "same as --at; both also accept RFC 3339, e.g. 2026-01-31T08:00:00Z" } },
	{ JSON_MEMBER(struct dtss_task_spec, timeout_ms), .kind = &kind_ms, .write = json_zero_write,
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "Time limit for each attempt, or 0 for none (default: the queue's, or 0)",
	  .option = { "timeout", "DURATION", "time limit per attempt, e.g. 90s or 2h (default: none)" } },
	PLAIN(start_deadline_ms, kind_ms, 0, DTSS_DURATION_MS_MAX,
	      "The task expires if it has not started this long after submission (default: 0, no deadline)",
	      OPTION("start-deadline", "DURATION", "expire the task unless it starts within DURATION, e.g. 10m")),
	PLAIN(output_max, kind_bytes, 0, DTSS_LOG_STREAM_MAX,
	      "Bytes of output to keep per stream and attempt (default: 0, meaning 16 MiB)",
	      OPTION("output-max", "SIZE", "output to keep per stream, e.g. 64K (default: 16M)")),
	{ .name = "user",
	  .kind = &kind_text,
	  .take = json_user_take,
	  JSON_AT(struct dtss_task_spec, user),
	  .about = "User to run the task as; only agents that allow this user receive the task",
	  .option = { "user", "NAME", "run as user NAME, on an agent that allows it" } },
	PLAIN(awaits, kind_text, 0, 0, "Name of a signal; the task is blocked until that signal is sent",
	      OPTION("await", "SIGNAL", "block the task until 'dtss signal SIGNAL'")),
	{ .name = "after_group",
	  .kind = &kind_text,
	  .take = after_group_take,
	  JSON_AT(struct dtss_task_spec, after_group),
	  .about = "Name of a group; the task waits for that group, or for all other members, and is skipped if one "
		   "of them fails or is cancelled. In a request, the prefix any: lets it run after any outcome.",
	  .option = { "after-group", "GROUP",
		      "start after GROUP is closed (see dtss group close) and all its tasks have succeeded; "
		      "any:GROUP accepts any outcome" } },
	PLAIN(on_failure, kind_truth, 0, 0,
	      "Run only if the group has failed; after_group must name the "
	      "task's own group",
	      OPTION("on-failure", NULL,
		     "run after the other tasks of the group, but only if one of them failed; "
		     "requires both --group GROUP and --after-group GROUP")),
	PLAIN(notify_run, kind_text, 0, 0,
	      "Shell command that runs with /bin/sh as a separate task when this task finishes",
	      OPTION("notify-run", "COMMAND",
		     "run COMMAND when the task finishes; it gets the outcome in environment variables such "
		     "as DTSS_ENDED_STATE")),
	{ .name = "notify_on",
	  .kind = &kind_word_set,
	  .read = ended_read,
	  .write = ended_write,
	  .take = ended_take,
	  JSON_AT(struct dtss_task_spec, notify_on),
	  .words = &ended,
	  .about = "Terminal states that trigger notify_run; failed includes expired and quarantined",
	  .option = { "notify-on", "STATE,STATE", "limit --notify-run to these states, e.g. failed (default: all)" } },
	{ .name = "array",
	  .kind = &kind_text,
	  .take = array_take,
	  JSON_AT(struct dtss_task_spec, array),
	  .about = "Indices of a task array, such as 1-1000, 0-99:10 or 1,5,9-12; the task runs once per index",
	  .option = { "array", "INDICES",
		      "run once per index: a range (1-1000), a list (1,5,9) or a range with a step (0-99:10); "
		      "append %2 to run two at a time" } },
	PLAIN(max_active, kind_number, 0, DTSS_ARRAY_INDEX_MAX,
	      "Maximum number of array indices that are active at once (default: 0, no limit)",
	      OPTION("max-active", "NUMBER", "run at most NUMBER array indices at once")),
	PLAIN(max_failed, kind_number, 0, DTSS_ARRAY_INDEX_MAX,
	      "Start no further array indices after this many have failed (default: 0, no limit)",
	      OPTION("max-failed", "NUMBER", "start no more array indices after NUMBER have failed")),
	{ JSON_MEMBER(struct dtss_task_spec, items), .kind = &kind_text,
	  .about = "Items of the array, one per line, which replace {} and {.} in argv; see dtss_http(7)" },
	CALLED(array_of, kind_number, DTSS_TASK_ID_MAX,
	       "ID of the task array that this index belongs to; set by the scheduler"),
	{ .name = "owner",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_task_spec, owner),
	  .flags = JSON_CALLED,
	  .about = "Name of the token that submitted the task; set by the scheduler" },
	CALLED(here, kind_text, 0,
	       "The submitter's current directory; the task runs in it if the worker has the same directory"),
	CALLED(here_boot, kind_number, JSON_INTEGER_MAX,
	       "Fingerprint of the directory in the field here, valid until the machine reboots"),
	CALLED(here_host, kind_number, JSON_INTEGER_MAX,
	       "Fingerprint of the directory in the field here, valid across reboots"),
	CALLED(one_output, kind_truth, 0, "Merge stderr into stdout, which preserves the order of the output"),
	CALLED(input, kind_number, DTSS_INPUT_MAX,
	       "Random number that identifies the task's standard input (default: 0, empty input)"),
	CALLED(input_min, kind_number, DTSS_LOG_STREAM_MAX, "Minimum length of the standard input in bytes"),
	CALLED(here_env, kind_number, JSON_INTEGER_MAX,
	       "Number that identifies the submitter's environment, which stays in a file on the "
	       "submitter's machine"),
	{ .name = "after",
	  .kind = &kind_after,
	  .about = "Dependencies, which must succeed first unless after_when sets another condition. In "
		   "a request, an entry can include the condition (\"notok:12\") or name a task in the "
		   "same JSON array. Responses contain only IDs.",
	  .option = { "after", "ID",
		      "start after task ID succeeds (repeatable). A prefix sets the condition:\n"
		      "ok:ID       the task succeeded (the default)\n"
		      "any:ID      the task finished, with any outcome\n"
		      "notok:ID    the task failed\n"
		      "except:ID   the task failed because of an infrastructure error\n"
		      "started:ID  the task started\n"
		      "each:ID     for arrays: the same index of array ID succeeded\n"
		      "join:ID     the task succeeded or was left out, and one such task succeeded\n"
		      "else:ID     as notok, but its success leaves this task out\n"
		      "items:ID    as ok, and run once for each item in its result" } },
	PLAIN(singleton, kind_truth, 0, 0,
	      "Block the task until all older tasks with the same name, queue and owner have finished",
	      OPTION("singleton", NULL,
		     "start only after all older tasks with the same name, queue and owner have finished")),
	{ .name = "after_when",
	  .kind = &kind_after_when,
	  .flags = JSON_BESIDE,
	  .about = "Condition for each entry of after: ok (it succeeded), any (it finished), notok (it "
		   "failed), except (an infrastructure failure ended it), started (it started), "
		   "each (the same array index succeeded), join, else or items; see dtss_flow(7)" },
	{ .name = "retry",
	  .kind = &kind_object,
	  .take = retries_take,
	  JSON_AT(struct dtss_task_spec, retry),
	  .of = &retry,
	  .about = "Retry policy for failed attempts",
	  .option = { "retries", "NUMBER", "retry up to NUMBER times after a failure (default: 0)" } },
	MANY(labels, label_count, kind_pairs, 0, "Name-value pairs for filtering",
	     OPTION("label", "NAME=VALUE", "add a label for filtering (repeatable)")),
	{ .name = "headers",
	  .kind = &kind_pairs,
	  JSON_MANY(struct dtss_task_spec, headers, header_count),
	  .about = "Metadata for the task, such as a W3C traceparent; an idempotency key does not compare it",
	  .option = { "header", "NAME=VALUE", "attach metadata, such as a W3C traceparent for tracing (repeatable)" } },
	{ .name = "concurrency",
	  .kind = &kind_concurrency,
	  JSON_MANY(struct dtss_task_spec, concurrency, concurrency_count),
	  .about = "For each key, the maximum number of tasks with that key that run at once",
	  .option = { "concurrency", "KEY=N", "run at most N tasks with KEY at once (repeatable)" } },
	{ .name = "rate",
	  .kind = &kind_rates,
	  JSON_MANY(struct dtss_task_spec, rates, rate_count),
	  .about = "For each key, how often tasks with that key may start, as N/PERIOD or N/PERIOD:BURST, such as 10/s",
	  .option = { "rate", "KEY=N/PERIOD[:BURST]",
		      "start at most N tasks with KEY per PERIOD, e.g. api=10/s; up to BURST of them may start "
		      "at once (repeatable)" } },
	{ .name = "debounce",
	  .kind = &kind_text,
	  .take = json_debounce_take,
	  JSON_AT(struct dtss_task_spec, debounce),
	  .min = 1,
	  .about = "Debounce key; the task replaces the waiting task with the same key, queue and owner",
	  .option = { "debounce", "KEY=DURATION",
		      "wait DURATION before starting; a newer task with the same KEY replaces this one" } },
	{ .name = "debounce_ms",
	  .kind = &kind_ms,
	  JSON_AT(struct dtss_task_spec, debounce_ms),
	  .min = 1,
	  .max = DTSS_DURATION_MS_MAX,
	  .flags = JSON_BESIDE,
	  .about = "The task starts after this long without a replacement; required with debounce" },
	PLAIN(debounce_max_ms, kind_ms, 1, DTSS_DURATION_MS_MAX,
	      "Longest time for which replacements can delay the start (default: 10 times debounce_ms)",
	      OPTION("debounce-max", "DURATION",
		     "with --debounce, start after at most DURATION even if newer tasks keep arriving "
		     "(default: 10 times the debounce duration)")),
	PLAIN(fair_key, kind_text, 1, 0, "Tenant of the task; the tenants of a queue share its slots equally",
	      OPTION("fair-key", "KEY",
		     "assign the task to the tenant KEY, such as a customer; the tenants of a queue share its "
		     "slots equally")),
	{ .name = "prefer_tags",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_task_spec, prefer_tags, prefer_tag_count),
	  .about = "Workers with these tags are chosen first",
	  .option = { "prefer-tag", "TAG", "prefer a worker that has TAG (repeatable)" } },
	{ .name = "avoid_tags",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_task_spec, avoid_tags, avoid_tag_count),
	  .about = "Workers with these tags are chosen last",
	  .option = { "avoid-tag", "TAG", "avoid workers that have TAG unless no other is free (repeatable)" } },
	PLAIN(run_if, kind_text, 1, 0, "Shell command; status 0 lets the task run, and status 1 leaves it out",
	      OPTION("if", "COMMAND", "run the task only if the shell command COMMAND exits with status 0")),
	PLAIN(run_unless, kind_text, 1, 0, "Shell command; status 1 lets the task run, and status 0 leaves it out",
	      OPTION("unless", "COMMAND", "leave the task out if the shell command COMMAND exits with status 0")),
	PLAIN(allow_failure, kind_truth, 0, 0, "Dependents and the group treat a failure of the task as a success",
	      OPTION("allow-failure", NULL, "let dependents run and the group succeed even if the task fails")),
	PLAIN(check_every_ms, kind_ms, 1, DTSS_DURATION_MS_MAX,
	      "Makes the task a sensor, which repeats its command at this interval until it succeeds",
	      OPTION("check-every", "DURATION",
		     "repeat the command every DURATION until it succeeds, without using up retries")),
	PLAIN(give_up_ms, kind_ms, 1, DTSS_DURATION_MS_MAX,
	      "A sensor or a task with after_run fails after waiting this long (default: 7 days)",
	      OPTION("give-up", "DURATION", "with --check-every or --after-run, fail after DURATION (default: 7d)")),
	PLAIN(after_run, kind_text, 1, 0, "Schedule whose run of the same day must succeed first",
	      OPTION("after-run", "SCHEDULE", "start after SCHEDULE's run of the same day has succeeded")),
	{ .name = "after_run_same_time",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_task_spec, after_run_same_time),
	  .flags = JSON_BESIDE,
	  .about = "after_run selects the run of the same scheduled time, not of the same day" },
	{ .name = "after_run_offset_ms",
	  .kind = &kind_ms,
	  JSON_AT(struct dtss_task_spec, after_run_offset_ms),
	  .min = -(int64_t)DTSS_DURATION_MS_MAX,
	  .max = DTSS_DURATION_MS_MAX,
	  .flags = JSON_BESIDE,
	  .about = "Added to the task's scheduled time before after_run selects the run" },
	{ JSON_MEMBER(struct dtss_task_spec, uploads), .kind = &kind_text, .min = 1, .flags = JSON_CALLED,
	  .about = "ID of the files that the task starts with, from POST /api/v2/files/uploads" },
	{ .name = "artifacts",
	  .kind = &kind_texts,
	  JSON_MANY(struct dtss_task_spec, artifacts, artifact_count),
	  .about = "Patterns of the files to keep, relative to the task's directory",
	  .option = { "artifact", "PATTERN", "keep the task's files that match PATTERN (repeatable)" } },
	{ JSON_MEMBER(struct dtss_task_spec, strict), .kind = &kind_truth,
	  .about = "A warning refuses the submission or fails the task",
	  .option = { "strict", NULL, "refuse or fail the task if it causes a warning" } },
	{ JSON_MEMBER(struct dtss_task_spec, allow), .kind = &kind_warning_set,
	  .about = "Codes of the warnings and refusals to allow; see dtss_warnings(7) and dtss_refusals(7)",
	  .option = { "allow", "CODE", "allow the refusal or warning CODE (repeatable)" } },
	{ .name = "shared_env",
	  .kind = &kind_pairs,
	  JSON_MANY(struct dtss_task_spec, shared_env, shared_env_count),
	  .flags = JSON_CALLED,
	  .about =
		  "The submitter's environment, for a cwd that the workers share; an idempotency key does not compare it" },
	PLAIN(no_requeue, kind_truth, 0, 0, "The task fails if an attempt that may have started is lost or released",
	      OPTION("no-requeue", NULL, "fail instead of starting again after a crash, a shutdown or a drain")),
	PLAIN(owner_rights, kind_truth, 0, 0,
	      "The task's token has all rights of the admin or operator who owns it, not only those of a submitter",
	      OPTION("owner-rights", NULL, "give the task's token your rights as an admin or operator")),
	CALLED(checked_shell, kind_truth, 0, "The script of sh -c fails at its first failure, also in a pipe"),
	{ .name = "unique",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_task_spec, flags),
	  .bit = DTSS_SPEC_UNIQUE,
	  .about = "The key matches only an unfinished unique task of the same name",
	  .option = { "unique", NULL, "make --key match only an unfinished task of the same name" } },
	{ .name = "hold",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_task_spec, flags),
	  .bit = DTSS_SPEC_HELD,
	  .about = "Submit the task in the held state; it does not run until it is released",
	  .option = { "hold", NULL, "hold the task until 'dtss release'" } },
};

/* A task needs a command or an image. The library cannot reject "pull":"missing" without an image, because that is its zero. */
static int task_check(struct json_reader *r, const json_t *value, const void *base)
{
	const struct dtss_task_spec *spec = base;

	if (spec->start_deadline_ms != 0 && spec->start_deadline_ms < spec->debounce_ms) {
		(void)json_path_push(r, "start_deadline_ms", -1);
		return json_expected(r, DTSS_E_INVALID,
				     "at least the debounce duration, so that the task can start in time");
	}
	if (spec->image)
		return 0;
	if (spec->argc == 0 && (!(r->lenient || spec->after_run) || json_object_get(value, "argv"))) {
		(void)json_path_push(r, "argv", -1);
		return json_expected(r, DTSS_E_INVALID, "an array of at least one string");
	}
	if (!json_object_get(value, "pull"))
		return 0;
	(void)json_path_push(r, "pull", -1);
	return json_expected(r, DTSS_E_INVALID, "a task with an image, because this field applies only to containers");
}

const struct json_shape json_task = { JSON_SHAPE("Spec", task_fields, struct dtss_task_spec), .check = task_check };

int json_read_task(struct json_reader *r, const json_t *value, struct dtss_task_spec *ret_spec)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	int rc = json_read(r, value, &json_task, &spec);

	if (rc == 0)
		rc = json_after_check(r, value, &spec);
	if (rc == 0 && group_after_any(spec.after_group)) {
		spec.after_group = group_after_any(spec.after_group);
		spec.allow |= DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED);
	}
	spec.explicit_zeros = json_explicit_zeros(value);
	if (rc == 0)
		*ret_spec = spec;
	return rc;
}

void json_write_defined_task(struct text *t, const struct dtss_task_spec *spec)
{
	struct dtss_task_spec others = *spec;

	others.retry = (struct dtss_retry){ 0 };
	json_write_members(t, &json_task, &others);
	text_put_open(t, "retry", '{');
	json_write_members(t, &retry, &spec->retry);
	if (json_retries_are_unset(spec)) {
		text_key(t, "queue_default");
		text_truth(t, 1);
	}
	text_close(t, '}');
}
