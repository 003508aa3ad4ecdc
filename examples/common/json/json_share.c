/* SPDX-License-Identifier: MIT */
#include "common/json/json_share.h"

#include <stdio.h>
#include <string.h>
#include "common/json/json_limit.h"
#include "common/json/json_policy.h"

#define NONE "none" /* removes a setting */

/* The names of enum dtss_share_field, by bit number. */
static const char *const field_names[] = { "paused", "concurrency", "rate", "max_waiting", "weight", "shared" };
static const struct json_words limit_names = { field_names, 1, 3 };

uint64_t json_share_fields(const json_t *settings)
{
	uint64_t fields = 0;

	for (size_t bit = 0; bit < sizeof field_names / sizeof field_names[0]; bit++)
		if (json_object_get(settings, field_names[bit]))
			fields |= UINT64_C(1) << bit;
	for (size_t i = 0; i < json_queue_settings.count; i++)
		if (json_queue_settings.fields[i].kind == &kind_queue_rule &&
		    json_object_get(settings, json_queue_settings.fields[i].name))
			fields |= DTSS_SHARE_POLICY;
	return fields;
}

static int put(struct problem *p, json_t *object, const struct json_field *field, json_t *value)
{
	if (json_object_set_new(object, field->name, value) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* ---- a number that can be removed. 0 is rejected: the user means "run nothing", but the engine reads "no limit". ---- */

static int setting_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	char expected[PROBLEM_EXPECTED_MAX];

	if (json_is_null(value)) {
		memset((char *)base + field->offset, 0, field->size);
		return 0;
	}
	if (kind_number.read(r, value, field, base) == 0)
		return 0;
	snprintf(expected, sizeof expected, "an integer from 1 to %lld, or null to remove the setting",
		 (long long)field->max);
	return json_expected(r, DTSS_E_INVALID, expected);
}

static int setting_take(struct problem *p, json_t *object, const struct json_field *field, const char *text)
{
	int64_t number = 0;

	if (strcmp(text, NONE) != 0 && option_number(text, 1, field->max, &number) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected an integer from 1 to %lld, or none",
				   (long long)field->max);
	return put(p, object, field, number > 0 ? json_integer(number) : json_null());
}

/* ---- a rate, which is three consecutive numbers in the structure: count, period and burst ---- */

static int rate_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	const char *text = json_is_null(value) ? NONE : json_text_of(value);
	struct dtss_rate rate = { 0 };

	if (!text || (strcmp(text, NONE) != 0 && json_rate_parse(text, &rate) != 0))
		return json_expected(r, DTSS_E_INVALID, JSON_RATE_EXPECTED ", or none");
	memcpy((char *)base + field->offset, (const uint64_t[]){ rate.count, rate.period_ms, rate.burst },
	       3 * sizeof(uint64_t));
	return 0;
}

static void rate_write(struct text *t, const struct json_field *field, const void *base)
{
	char text[JSON_RATE_LEN];
	uint64_t numbers[3];

	memcpy(numbers, (const char *)base + field->offset, sizeof numbers);
	json_rate_format(text, &(struct dtss_rate){ NULL, numbers[0], numbers[1], numbers[2] });
	text_put_string(t, field->name, text);
}

static json_t *rate_describe(const struct json_field *field)
{
	return kind_text.describe(field);
}

static int rate_take(struct problem *p, json_t *object, const struct json_field *field, const char *text)
{
	struct dtss_rate rate;

	if (strcmp(text, NONE) != 0 && json_rate_parse(text, &rate) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected " JSON_RATE_EXPECTED ", or none");
	return put(p, object, field, json_string(text));
}

static const struct json_kind kind_rate = { rate_read, rate_write, rate_describe, rate_take };

/* ---- queues ---- */

#define RATE(structure) .name = "rate", .kind = &kind_rate, JSON_AT(structure, rate_count)
#define SETTING(structure, member, most)                                                                               \
	.name = #member, .kind = &kind_number, .read = setting_read, .take = setting_take, JSON_AT(structure, member), \
	.min = 1, .max = (most), .flags = JSON_NULLABLE
#define SHOWN(structure, member) .name = #member, .kind = &kind_number, JSON_AT(structure, member)
#define RULE(structure, member, rule, least, most)                                                                     \
	.name = (member), .kind = &kind_queue_rule, JSON_AT(structure, policy.set), .bit = (rule), .min = (least),     \
	.max = (most)
#define RULE_SETTING(member, rule, least, most, flag, value, help, text)                                               \
	{ RULE(struct dtss_queue_settings, member, rule, least, most), .flags = JSON_NULLABLE,                         \
	  .about = text "; null removes the setting", .option = { flag, value, help } },
#define RULE_SHOWN(member, rule, least, most, flag, value, help, text)                                                 \
	{ RULE(struct dtss_queue_view, member, rule, least, most), .about = (text) },

static const struct json_field queue_settings_fields[] = {
	{ .name = "paused",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_queue_settings, paused),
	  .about = "Pause or resume the queue" },
	{ SETTING(struct dtss_queue_settings, concurrency, DTSS_LIMIT_MAX),
	  .about = "Maximum number of the queue's tasks that run at once; null removes the limit",
	  .option = { "concurrency", "N", "run at most N of the queue's tasks at once" } },
	{ RATE(struct dtss_queue_settings), .flags = JSON_NULLABLE,
	  .about =
		  "How often the queue's tasks may start, as N/PERIOD or N/PERIOD:BURST; null or none removes the limit",
	  .option = { "rate", "N/PERIOD[:BURST]",
		      "start at most N tasks in each PERIOD, e.g. 10/s or 100/5m; up to BURST of them may start at once" } },
	{ SETTING(struct dtss_queue_settings, max_waiting, UINT32_MAX),
	  .about = "Submissions beyond this many waiting tasks are rejected; null removes the limit",
	  .option = { "max-waiting", "N", "reject submissions while N tasks are waiting" } },
	{ SETTING(struct dtss_queue_settings, weight, DTSS_WEIGHT_MAX),
	  .about = "The queue's share of the slots, relative to other queues; null removes the weight",
	  .option = { "weight", "W", "set the queue's fair-share weight; see dtss_fairness(7)" } },
	JSON_QUEUE_RULES(RULE_SETTING)
};
const struct json_shape json_queue_settings = { JSON_SHAPE("QueueSettings", queue_settings_fields,
							   struct dtss_queue_settings) };

static const struct json_field queue_view_fields[] = {
	{ .name = "name", .kind = &kind_text, JSON_AT(struct dtss_queue_view, queue), .flags = JSON_THERE },
	{ .name = "paused",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_queue_view, paused),
	  .flags = JSON_THERE,
	  .about = "True if no task of the queue starts" },
	{ SHOWN(struct dtss_queue_view, concurrency), .about = "Maximum number of tasks that run at once, if set" },
	{ RATE(struct dtss_queue_view), .about = "How often tasks may start, such as 10/s, if set" },
	{ SHOWN(struct dtss_queue_view, max_waiting), .about = "Maximum number of waiting tasks, if set" },
	{ SHOWN(struct dtss_queue_view, weight), .about = "Weight for fair share, if set" },
	{ SHOWN(struct dtss_queue_view, waiting), .flags = JSON_THERE,
	  .about = "Tasks that are blocked, held, delayed or ready" },
	{ SHOWN(struct dtss_queue_view, ready), .flags = JSON_THERE, .about = "Tasks that are ready" },
	{ SHOWN(struct dtss_queue_view, running), .flags = JSON_THERE,
	  .about = "Attempts that are leased, running or stopping" },
	JSON_QUEUE_RULES(RULE_SHOWN)
};
const struct json_shape json_queue_view = { JSON_SHAPE("QueueState", queue_view_fields, struct dtss_queue_view),
					    .tolerant = 1 };

/* ---- keys ---- */

static const struct json_field limit_settings_fields[] = {
	{ SETTING(struct dtss_limit_settings, concurrency, DTSS_LIMIT_MAX),
	  .about = "Replaces the concurrency limit that tasks specify for the key; null removes the override",
	  .option = { "concurrency", "N", "run at most N tasks with this concurrency key at once" } },
	{ RATE(struct dtss_limit_settings), .flags = JSON_NULLABLE,
	  .about =
		  "Replaces the rate that tasks specify for the key, as N/PERIOD or N/PERIOD:BURST; null or none removes the override",
	  .option = { "rate", "N/PERIOD[:BURST]",
		      "start at most N tasks with this rate key in each PERIOD, e.g. 10/s; up to BURST of them "
		      "may start at once" } },
	{ .name = "owner",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_limit_settings, owner),
	  .min = 1,
	  .about = "Change only this owner's key (default: the keys of all owners)",
	  .option = { "owner", "NAME",
		      "change the limit only for the tasks of the token NAME (default: all owners)" } },
	{ .name = "shared",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_limit_settings, shared),
	  .about = "True: the tasks of all owners count against one key. False: each owner has its own key.",
	  .option = { "shared", NULL, "make the tasks of all owners (tokens) share one limit for this key" } },
};
const struct json_shape json_limit_settings = { JSON_SHAPE("LimitSettings", limit_settings_fields,
							   struct dtss_limit_settings) };

static int private_take(struct problem *p, json_t *object, const struct json_field *field, const char *text)
{
	(void)text;
	return put(p, object, field, json_false());
}

static const struct json_field limit_asked_fields[] = {
	{ .name = "shared",
	  .take = private_take,
	  .option = { "private", NULL, "undo --shared, so that the limit applies to each owner separately" } },
};
const struct json_shape json_limit_asked = { .fields = limit_asked_fields, .count = 1 };

static void overridden_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct json_field narrow = { .name = field->name, .words = field->words, .flags = field->flags };
	const uint32_t set = (uint32_t)((const struct dtss_limit_view *)base)->overridden &
			     (DTSS_SHARE_CONCURRENCY | DTSS_SHARE_RATE);

	kind_word_set.write(t, &narrow, &set);
}

static const struct json_field limit_view_fields[] = {
	{ .name = "key", .kind = &kind_text, JSON_AT(struct dtss_limit_view, key), .flags = JSON_THERE },
	{ .name = "owner",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_limit_view, owner),
	  .about =
		  "Absent for a shared key, for the key of tasks without an owner, and for an override for all owners" },
	{ .name = "shared",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_limit_view, shared),
	  .flags = JSON_THERE,
	  .about = "True if the tasks of all owners count against this key" },
	{ SHOWN(struct dtss_limit_view, concurrency), .about = "The concurrency limit in force, if any" },
	{ RATE(struct dtss_limit_view), .about = "The rate in force, if any, such as 10/s" },
	{ .name = "overridden",
	  .kind = &kind_word_set,
	  .write = overridden_write,
	  .words = &limit_names,
	  .flags = JSON_THERE,
	  .about = "The limits that come from an override and not from the tasks" },
	{ SHOWN(struct dtss_limit_view, waiting), .flags = JSON_THERE,
	  .about = "Tasks with this key that are blocked, held, delayed or ready" },
	{ SHOWN(struct dtss_limit_view, running), .flags = JSON_THERE,
	  .about = "Attempts with this key that are leased, running or stopping" },
	{ SHOWN(struct dtss_limit_view, next_ms),
	  .about = "Time until the rate allows another start; absent if it allows one now" },
};
const struct json_shape json_limit_view = { JSON_SHAPE("Limit", limit_view_fields, struct dtss_limit_view),
					    .tolerant = 1 };
