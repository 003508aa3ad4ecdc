/* SPDX-License-Identifier: MIT */
#include "common/json/json_policy.h"

#include <stdio.h>
#include <string.h>
#include "common/json/json_share.h"
#include "common/options.h"
#include "common/units.h"

#define BY_OWNER "owner"

/* A cap follows its default, and has the same unit. */
static uint32_t rule_quantity(const struct json_field *field)
{
	return field->bit < DTSS_QUEUE_FAIR_BY_OWNER ? field->bit & ~1U : field->bit;
}

static int rule_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	struct dtss_queue_policy *policy = (struct dtss_queue_policy *)(void *)((char *)base + field->offset);
	const struct json_field number = { .size = sizeof(int64_t), .min = field->min, .max = field->max };
	const char *word = field->bit == DTSS_QUEUE_FAIR_BY_OWNER ? json_text_of(value) : NULL;

	if (json_is_null(value) || (word && strcmp(word, "none") == 0)) {
		policy->remove |= UINT64_C(1) << field->bit;
		return 0;
	}
	policy->set |= UINT64_C(1) << field->bit;
	if (field->bit != DTSS_QUEUE_FAIR_BY_OWNER)
		return kind_number.read(r, value, &number, &policy->values[field->bit]);
	policy->values[field->bit] = 1;
	return word && strcmp(word, BY_OWNER) == 0 ? 0 : json_expected(r, DTSS_E_INVALID, "owner or none");
}

static void rule_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_queue_policy *policy = (const void *)((const char *)base + field->offset);

	if (!(policy->set >> field->bit & 1))
		return;
	if (field->bit == DTSS_QUEUE_FAIR_BY_OWNER)
		text_put_string(t, field->name, BY_OWNER);
	else
		text_put_integer(t, field->name, policy->values[field->bit]);
}

static json_t *rule_describe(const struct json_field *field)
{
	const struct json_field number = { .size = sizeof(int64_t), .min = field->min, .max = field->max };

	return field->bit == DTSS_QUEUE_FAIR_BY_OWNER ? kind_text.describe(field) : kind_number.describe(&number);
}

/* Returns NULL, or what was expected. */
static const char *rule_parse(const struct json_field *field, const char *text, int64_t *ret)
{
	switch (rule_quantity(field)) {
	case DTSS_QUEUE_DEFAULT_CPU:
		return units_milli(text, field->max, ret) ? "a number of CPUs such as 2 or 0.5" : NULL;
	case DTSS_QUEUE_DEFAULT_MEMORY:
		return units_amount(text, field->max, ret) || *ret < 1 << 20 ?
			       "a size of at least 1M, such as 512M or 8G" :
			       NULL;
	case DTSS_QUEUE_DEFAULT_TIMEOUT:
		return units_duration_ms(text, field->max, ret) ? "a duration such as 90s or 2h" : NULL;
	case DTSS_QUEUE_FAIR_BY_OWNER:
		return strcmp(text, BY_OWNER) != 0 ? BY_OWNER : NULL;
	case DTSS_QUEUE_DEFAULT_RETRIES:
		return option_number(text, field->min, field->max, ret) ? "an integer from 1 to 999" : NULL;
	default:
		if (option_number(text, field->min, field->max, ret) == 0)
			return NULL;
		if (field->min < 0)
			return "a 32-bit integer";
		return field->min > 0 ? "a positive integer" : "0, a positive integer";
	}
}

static int rule_take(struct problem *p, json_t *object, const struct json_field *field, const char *text)
{
	json_t *value = json_null();

	if (strcmp(text, "none") != 0) {
		int64_t number = 0;
		const char *expected = rule_parse(field, text, &number);

		if (expected)
			return problem_set(p, DTSS_E_INVALID, "expected %s, or none", expected);
		value = field->bit == DTSS_QUEUE_FAIR_BY_OWNER ? json_string(text) : json_integer(number);
	}
	if (json_object_set_new(object, field->name, value) == 0)
		return 0;
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

const struct json_kind kind_queue_rule = { rule_read, rule_write, rule_describe, rule_take };

static void rule_format(const struct json_field *field, long long n, char *text, size_t cap)
{
	static const char *const sizes[] = { "", "K", "M", "G", "T" }, *const times[] = { "ms", "s", "m", "h", "d" };
	static const int steps[] = { 1000, 60, 60, 24 };
	const int is_size = rule_quantity(field) == DTSS_QUEUE_DEFAULT_MEMORY;
	const int is_time = rule_quantity(field) == DTSS_QUEUE_DEFAULT_TIMEOUT;
	size_t unit = 0;

	for (; (is_size || is_time) && unit < 4 && n % (is_size ? 1024 : steps[unit]) == 0; unit++)
		n /= is_size ? 1024 : steps[unit];
	if (field->bit == DTSS_QUEUE_FAIR_BY_OWNER)
		snprintf(text, cap, BY_OWNER);
	else if (rule_quantity(field) == DTSS_QUEUE_DEFAULT_CPU)
		snprintf(text, cap, "%.15g", (double)n / 1000);
	else
		snprintf(text, cap, "%lld%s", n, is_time ? times[unit] : sizes[unit]);
}

const char *json_policy_text(const json_t *queue, char *text, size_t cap)
{
	text[0] = '\0';
	for (size_t i = 0; i < json_queue_settings.count; i++) {
		const struct json_field *field = &json_queue_settings.fields[i];
		const json_t *value = json_object_get(queue, field->name);
		const size_t len = strlen(text);
		char shown[32];

		if (field->kind != &kind_queue_rule || !value)
			continue;
		rule_format(field, json_integer_value(value), shown, sizeof shown);
		snprintf(text + len, cap - len, "%s--%s %s", len ? " " : "", field->option.name, shown);
	}
	return text;
}
