/* SPDX-License-Identifier: MIT */
#include "codec/order.h"
#include "codec/problem.h"
#include "codec/schedule_record.h"
#include "codec/spec.h"

/* Validates the fields for sharing a cluster: limits, debounce, fair share, preferences and headers. */

#define TEXT_OF(x) #x
#define TEXT(x) TEXT_OF(x)

/* An array whose elements begin with a name. */
struct named_array {
	const char *field;
	const void *elements;
	size_t count;
	size_t stride;
	size_t max;
	const char *at_most;
	const char *(*problem)(const void *element); /* returns what was expected instead, or NULL */
};

/* The engine separates an owner from its keys with a control character. */
const char *spec_key_problem(const char *key)
{
	if (key == NULL || key[0] == '\0' || strlen(key) > DTSS_NAME_LEN_MAX)
		return "a key of 1 to " TEXT(DTSS_NAME_LEN_MAX) " bytes";
	for (; *key != '\0'; key++)
		if ((unsigned char)*key < ' ' || *key == 0x7f)
			return "a key without control characters";
	return NULL;
}

const char *spec_rate_problem(const struct dtss_rate *rate)
{
	if (rate->count == 0 || rate->count > DTSS_LIMIT_MAX)
		return "a rate of 1 to " TEXT(DTSS_LIMIT_MAX) " starts in each period";
	if (rate->period_ms == 0 || rate->period_ms > DTSS_DURATION_MS_MAX)
		return "a period from 1 ms to one year";
	if (rate->burst > DTSS_LIMIT_MAX)
		return "a burst of at most " TEXT(DTSS_LIMIT_MAX);
	if (rate->burst * rate->period_ms / rate->count > DTSS_DURATION_MS_MAX)
		return "a burst that the rate refills within one year";
	return NULL;
}

static const char *concurrency_problem(const void *element)
{
	const struct dtss_resource *limit = element;

	if (limit->amount == 0 || limit->amount > DTSS_LIMIT_MAX)
		return "a limit from 1 to " TEXT(DTSS_LIMIT_MAX);
	return spec_key_problem(limit->name);
}

static const char *keyed_rate_problem(const void *element)
{
	const struct dtss_rate *rate = element;
	const char *expected = spec_key_problem(rate->key);

	return expected != NULL ? expected : spec_rate_problem(rate);
}

static const char *tag_problem(const void *element)
{
	const char *tag = order_name(element, 0, 0);

	if (tag == NULL || tag[0] == '\0' || strlen(tag) > DTSS_TAG_LEN_MAX)
		return "a tag of 1 to " TEXT(DTSS_TAG_LEN_MAX) " bytes";
	return NULL;
}

static const char *header_problem(const void *element)
{
	const struct dtss_pair *header = element;

	if (spec_key_problem(header->name) != NULL)
		return "a name of 1 to " TEXT(DTSS_NAME_LEN_MAX) " bytes without control characters";
	if (header->value == NULL || strlen(header->value) > DTSS_HEADER_VALUE_LEN_MAX)
		return "a value of at most " TEXT(DTSS_HEADER_VALUE_LEN_MAX) " bytes";
	return NULL;
}

static int has_name(const void *array, size_t count, size_t stride, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(order_name(array, stride, i), name) == 0)
			return 1;
	return 0;
}

static int check_array(const struct named_array *a, struct dtss_problem *ret)
{
	if (a->count > a->max)
		return problem_say(ret, DTSS_E_TOO_BIG, a->field, a->at_most, a->max);
	if (a->count > 0 && a->elements == NULL)
		return problem_say(ret, DTSS_E_INVALID, a->field, "a non-NULL array", 0);
	for (size_t i = 0; i < a->count; i++) {
		const char *expected = a->problem((const char *)a->elements + i * a->stride);

		if (expected == NULL && has_name(a->elements, i, a->stride, order_name(a->elements, a->stride, i)))
			expected = "unique names";
		if (expected != NULL)
			return problem_say(ret, DTSS_E_INVALID, a->field, expected, i);
	}
	return DTSS_OK;
}

#define NAMED_ARRAY(field, member, count, max, problem)                                                                \
	{                                                                                                              \
		field, spec->member, spec->count, sizeof spec->member[0], max, "at most " TEXT(max), problem           \
	}

static int check_arrays(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const struct named_array arrays[] = {
		NAMED_ARRAY("concurrency", concurrency, concurrency_count, DTSS_LIMIT_KEYS_MAX, concurrency_problem),
		NAMED_ARRAY("rate", rates, rate_count, DTSS_LIMIT_KEYS_MAX, keyed_rate_problem),
		NAMED_ARRAY("prefer_tags", prefer_tags, prefer_tag_count, DTSS_PREFERENCES_MAX, tag_problem),
		NAMED_ARRAY("avoid_tags", avoid_tags, avoid_tag_count, DTSS_PREFERENCES_MAX, tag_problem),
		NAMED_ARRAY("headers", headers, header_count, DTSS_HEADERS_MAX, header_problem),
	};
	int error = DTSS_OK;

	for (size_t i = 0; i < sizeof arrays / sizeof arrays[0] && error == DTSS_OK; i++)
		error = check_array(&arrays[i], ret);
	for (size_t i = 0; i < spec->avoid_tag_count && error == DTSS_OK; i++)
		if (has_name(spec->tags, spec->tag_count, sizeof spec->tags[0], spec->avoid_tags[i]) ||
		    has_name(spec->prefer_tags, spec->prefer_tag_count, sizeof spec->tags[0], spec->avoid_tags[i]))
			error = problem_say(ret, DTSS_E_INVALID, "avoid_tags",
					    "a tag that the task does not also require or prefer", i);
	return error;
}

/* A schedule makes a run wait for its previous run, whatever the outcome. Its definition was checked without that wait. */
static int waits_for_others(const struct dtss_task_spec *spec)
{
	if (slot_label(spec, SLOT_LABEL) != NULL && slot_label(spec, SLOT_LABEL_SCHEDULE) != NULL)
		return 0;
	return spec->after_count != 0 || (spec->after_group != NULL && spec->after_group[0] != '\0') ||
	       (spec->awaits != NULL && spec->awaits[0] != '\0');
}

static int check_debounce(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const char *expected = spec_key_problem(spec->debounce);

	if (expected != NULL)
		return problem_say(ret, DTSS_E_INVALID, "debounce",
				   spec->debounce == NULL ? "a key to go with the debounce duration" : expected, 0);
	if (spec->debounce_ms == 0 || spec->debounce_ms > DTSS_DURATION_MS_MAX)
		return problem_say(ret, DTSS_E_INVALID, "debounce_ms", "a duration from 1 ms to one year", 0);
	if (spec->debounce_max_ms > DTSS_DURATION_MS_MAX ||
	    (spec->debounce_max_ms != 0 && spec->debounce_max_ms < spec->debounce_ms))
		return problem_say(ret, DTSS_E_INVALID, "debounce_max_ms",
				   "at least the debounce duration, and at most one year", 0);
	if ((spec->array != NULL && spec->array[0] != '\0') || spec->on_failure != 0)
		return problem_say(ret, DTSS_E_INVALID, "debounce",
				   "an ordinary task; an array or a failure handler cannot be debounced", 0);
	if (waits_for_others(spec)) /* It would cancel the waiting task at once, and might never run itself. */
		return problem_say(ret, DTSS_E_INVALID, "debounce",
				   "a task that waits for no other task and no signal; if you need both, submit the "
				   "debounced task from a task that does the waiting",
				   0);
	return DTSS_OK;
}

int spec_check_sharing(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	const char *expected = spec->fair_key != NULL ? spec_key_problem(spec->fair_key) : NULL;
	int error = DTSS_OK;

	if (expected != NULL)
		return problem_say(ret_problem, DTSS_E_INVALID, "fair_key", expected, 0);
	if (spec->concurrency_count | spec->rate_count | spec->prefer_tag_count | spec->avoid_tag_count |
	    spec->header_count)
		error = check_arrays(spec, ret_problem);
	if (error == DTSS_OK && (spec->debounce != NULL || (spec->debounce_ms | spec->debounce_max_ms) != 0))
		error = check_debounce(spec, ret_problem);
	return error;
}
