/* SPDX-License-Identifier: MIT */
#include "common/json/json_limit.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/units.h"

int json_rate_parse(const char *text, struct dtss_rate *ret_rate)
{
	char copy[JSON_RATE_LEN], *period, *burst;
	int64_t count, period_ms, burst_count = 1;

	if (snprintf(copy, sizeof copy, "%s", text) >= (int)sizeof copy || !(period = strchr(copy, '/')))
		return -1;
	*period = '\0';
	if (option_number(copy, 1, DTSS_LIMIT_MAX, &count) != 0)
		return -1;
	if (isalpha((unsigned char)period[1]))
		*period = '1'; /* "s" means "1s". */
	else
		period++;
	burst = strchr(period, ':');
	if (burst)
		*burst++ = '\0';
	if (units_time_ms(period, DTSS_DURATION_MS_MAX, &period_ms) != 0 ||
	    (burst && option_number(burst, 1, DTSS_LIMIT_MAX, &burst_count) != 0))
		return -1;
	ret_rate->count = (uint64_t)count;
	ret_rate->period_ms = (uint64_t)period_ms;
	ret_rate->burst = (uint64_t)burst_count;
	return 0;
}

void json_rate_format(char text[JSON_RATE_LEN], const struct dtss_rate *rate)
{
	static const struct {
		const char *name;
		uint64_t ms;
	} units[] = { { "d", 86400000 }, { "h", 3600000 }, { "m", 60000 }, { "s", 1000 }, { "ms", 1 } };
	char times[24] = "", burst[24] = "";
	size_t i = 0;

	while (rate->period_ms % units[i].ms != 0)
		i++;
	if (rate->period_ms != units[i].ms)
		(void)snprintf(times, sizeof times, "%" PRIu64, rate->period_ms / units[i].ms);
	if (rate->burst > 1)
		(void)snprintf(burst, sizeof burst, ":%" PRIu64, rate->burst);
	(void)snprintf(text, JSON_RATE_LEN, "%u/%.12s%.2s%.12s", (unsigned)rate->count, times, units[i].name, burst);
}

/* Returns the value of "KEY=VALUE", or NULL. A key may contain '='. */
static const char *value_of(const char *text)
{
	const char *equals = strrchr(text, '=');

	return equals && equals > text ? equals + 1 : NULL;
}

/* Adds the key of "KEY=VALUE" to the field's object. It takes over the reference to value. */
static int put_keyed(struct problem *p, json_t *task, const struct json_field *field, const char *text, json_t *value)
{
	char *key = strndup(text, (size_t)(strrchr(text, '=') - text));
	int rc;

	if (!json_object_get(task, field->name))
		(void)json_object_set_new(task, field->name, json_object());
	rc = json_object_set_new(json_object_get(task, field->name), key, value);
	free(key);
	return rc == 0 ? 0 : problem_set(p, DTSS_E_INVALID, "expected a key in UTF-8");
}

/* ---- concurrency ---- */

static int concurrency_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	static const struct json_field limit = { .min = 1, .max = DTSS_LIMIT_MAX, .size = sizeof(uint64_t) };
	const char *key;
	json_t *member;
	uint64_t amount;

	if (!json_is_object(value))
		return json_expected(r, DTSS_E_INVALID, "an object that maps keys to limits, such as {\"db\": 3}");
	json_object_foreach ((json_t *)value, key, member) {
		size_t mark = json_path_push(r, key, -1);
		int rc = kind_number.read(r, member, &limit, &amount);

		if (rc != 0)
			return rc;
		json_path_pop(r, mark);
	}
	return kind_resources.read(r, value, field, base);
}

static void concurrency_write(struct text *t, const struct json_field *field, const void *base)
{
	kind_resources.write(t, field, base);
}

static json_t *concurrency_describe(const struct json_field *field)
{
	json_t *schema = kind_resources.describe(field);

	(void)json_object_set_new(json_object_get(schema, "additionalProperties"), "maximum",
				  json_integer(DTSS_LIMIT_MAX));
	return schema;
}

static int concurrency_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *value = value_of(text);
	int64_t limit;

	if (!value || option_number(value, 1, DTSS_LIMIT_MAX, &limit) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected KEY=N with N from 1 to %d, such as db=3",
				   DTSS_LIMIT_MAX);
	return put_keyed(p, task, field, text, json_integer(limit));
}

const struct json_kind kind_concurrency = { concurrency_read, concurrency_write, concurrency_describe,
					    concurrency_take };

/* ---- rates ---- */

static int rates_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_task_spec *spec = base;
	struct dtss_rate *rates;
	const char *key;
	json_t *member;

	(void)field;
	if (!json_is_object(value))
		return json_expected(r, DTSS_E_INVALID,
				     "an object that maps keys to rates, such as {\"api\": \"10/s\"}");
	spec->rates = rates = json_reader_alloc(r, json_object_size(value), sizeof *rates);
	if (!rates)
		return DTSS_E_NOMEM;
	json_object_foreach ((json_t *)value, key, member) {
		size_t mark = json_path_push(r, key, -1);

		if (!json_text_of(member) || json_rate_parse(json_text_of(member), rates) != 0) {
			int rc = json_expected(r, DTSS_E_INVALID, JSON_RATE_EXPECTED);

			json_show(r, member);
			return rc;
		}
		rates++->key = key;
		json_path_pop(r, mark);
	}
	spec->rate_count = json_object_size(value);
	return 0;
}

static void rates_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_spec *spec = base;
	char texts[DTSS_LIMIT_KEYS_MAX][JSON_RATE_LEN];
	struct dtss_pair pairs[DTSS_LIMIT_KEYS_MAX];
	struct pair_list {
		const struct dtss_pair *pairs;
		size_t count;
	} list = { pairs, 0 };
	const struct json_field as_pairs = { .name = field->name, JSON_MANY(struct pair_list, pairs, count) };

	for (; list.count < spec->rate_count && list.count < DTSS_LIMIT_KEYS_MAX; list.count++) {
		json_rate_format(texts[list.count], &spec->rates[list.count]);
		pairs[list.count] = (struct dtss_pair){ spec->rates[list.count].key, texts[list.count] };
	}
	kind_pairs.write(t, &as_pairs, &list);
}

static json_t *rates_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:{s:s, s:s}}", "type", "object", "additionalProperties", "type", "string", "example",
			 "10/s");
}

static int rates_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *value = value_of(text);
	struct dtss_rate rate;

	if (!value || json_rate_parse(value, &rate) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected KEY=RATE, where RATE is " JSON_RATE_EXPECTED);
	return put_keyed(p, task, field, text, json_string(value));
}

const struct json_kind kind_rates = { rates_read, rates_write, rates_describe, rates_take };

/* ---- debounce ---- */

int json_debounce_take(struct problem *p, json_t *task, const struct json_field *field, const char *text)
{
	const char *value = value_of(text);
	int64_t ms;

	if (!value || units_duration_ms(value, DTSS_DURATION_MS_MAX, &ms) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected KEY=DURATION, such as reindex=30s");
	if (json_object_set_new(task, field->name, json_stringn(text, (size_t)(value - 1 - text))) != 0 ||
	    json_object_set_new(task, "debounce_ms", json_integer(ms)) != 0)
		return problem_set(p, DTSS_E_INVALID, "expected a key in UTF-8");
	return 0;
}
