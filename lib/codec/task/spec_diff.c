/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "codec/body/queue_policy.h"
#include "codec/order.h"
#include "codec/spec.h"
#include "base/check.h"

/* The extension fields come from the table of task fields, so a new field is compared without a change here. */

struct diff {
	struct dtss_difference *found;
	size_t cap;
	size_t count;
};

/* An array whose elements begin with a name, and whose order has no meaning. */
struct diff_set {
	const void *elements;
	size_t count;
};

#define DIFF_SET_OF(spec, member, count) ((struct diff_set){ (spec)->member, (spec)->count })

static void diff_note(struct diff *d, int differs, const char *field, const char *member)
{
	if (!differs)
		return;
	if (d->count < d->cap) {
		d->found[d->count].field = field;
		d->found[d->count].member = member;
	}
	d->count++;
}

static int diff_optional_text(const char *a, const char *b)
{
	return (a == NULL) != (b == NULL) || !text_same(a, b);
}

static int diff_pair(const void *a, const void *b)
{
	return !text_same(((const struct dtss_pair *)a)->value, ((const struct dtss_pair *)b)->value);
}

static int diff_amount(const void *a, const void *b)
{
	return ((const struct dtss_resource *)a)->amount != ((const struct dtss_resource *)b)->amount;
}

static uint64_t diff_effective_burst(const struct dtss_rate *rate)
{
	return rate->burst > 0 ? rate->burst : 1;
}

static int diff_rate(const void *left, const void *right)
{
	const struct dtss_rate *a = left, *b = right;

	return a->count != b->count || a->period_ms != b->period_ms ||
	       diff_effective_burst(a) != diff_effective_burst(b);
}

/* Like strcmp(), but NULL stands for the end of a set and sorts last. */
static int diff_compare_names(const char *a, const char *b)
{
	if (a == NULL)
		return 1;
	if (b == NULL)
		return -1;
	return strcmp(a, b);
}

/* value_differs is NULL for plain strings, which may be repeated. Otherwise the first name that differs is reported. */
static void diff_sets(struct diff *d, const char *field, struct diff_set a, struct diff_set b, size_t stride,
		      int (*value_differs)(const void *, const void *))
{
	uint16_t a_order[ORDER_MAX], b_order[ORDER_MAX];
	size_t i = 0, k = 0;

	order_by_name(a_order, a.elements, a.count, stride);
	order_by_name(b_order, b.elements, b.count, stride);
	while (i < a.count || k < b.count) {
		const char *x = i < a.count ? order_name(a.elements, stride, a_order[i]) : NULL;
		const char *y = k < b.count ? order_name(b.elements, stride, b_order[k]) : NULL;
		const int order = diff_compare_names(x, y);
		const char *first = order <= 0 ? x : y;

		if (value_differs == diff_pair && text_same(first, QUEUE_DEFAULTS_LABEL)) {
			x = QUEUE_DEFAULTS_LABEL; /* It only repeats other fields, so it is skipped. */
		} else if (order != 0 ||
			   (value_differs != NULL && value_differs((const char *)a.elements + a_order[i] * stride,
								   (const char *)b.elements + b_order[k] * stride))) {
			diff_note(d, 1, field, value_differs == NULL ? NULL : first);
			return;
		}
		while (i < a.count && text_same(order_name(a.elements, stride, a_order[i]), x))
			i++;
		while (k < b.count && text_same(order_name(b.elements, stride, b_order[k]), x))
			k++;
	}
}

static int diff_argv(const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	for (size_t i = 0; i < a->argc && i < b->argc; i++)
		if (!text_same(a->argv[i], b->argv[i]))
			return 1;
	return a->argc != b->argc;
}

static int diff_payload(const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	return a->payload_len != b->payload_len ||
	       (a->payload_len > 0 && memcmp(a->payload, b->payload, a->payload_len) != 0);
}

static int diff_after(const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	for (size_t i = 0; i < a->after_count && i < b->after_count; i++)
		if (a->after[i].task.v != b->after[i].task.v || spec_when(a, i) != spec_when(b, i))
			return 1;
	return a->after_count != b->after_count;
}

/* Returns the first member that differs, or NULL. */
static const char *diff_retry(const struct dtss_retry *a, const struct dtss_retry *b)
{
	if (a->attempts_max != b->attempts_max)
		return "attempts_max";
	if (a->lost_max != b->lost_max)
		return "lost_max";
	if (a->backoff_ms_min != b->backoff_ms_min)
		return "backoff_ms_min";
	if (a->backoff_ms_max != b->backoff_ms_max)
		return "backoff_ms_max";
	if (a->multiplier_milli != b->multiplier_milli)
		return "multiplier";
	if (a->jitter != b->jitter)
		return "jitter";
	if (a->rule_count != b->rule_count ||
	    (a->rule_count > 0 && memcmp(a->rules, b->rules, a->rule_count * sizeof a->rules[0]) != 0))
		return "rules";
	return NULL;
}

#define DIFF_ARRAY(field, member, count, value_differs)                                                                \
	diff_sets(d, field, DIFF_SET_OF(a, member, count), DIFF_SET_OF(b, member, count), sizeof a->member[0],         \
		  value_differs)
#define DIFF_SIGNED DIFF_NUMBER
#define DIFF_NUMBER(member, count) diff_note(d, a->member != b->member, #member, NULL)
#define DIFF_TEXT(member, count) diff_note(d, !text_same(a->member, b->member), #member, NULL)
#define DIFF_TEXT_OR_EMPTY(member, count) diff_note(d, diff_optional_text(a->member, b->member), #member, NULL)
#define DIFF_WHENS(member, count) diff_note(d, 0, #member, NULL) /* The conditions are compared as part of after. */
#define DIFF_SET(member, count) DIFF_ARRAY(#member, member, count, NULL)
#define DIFF_AMOUNTS(member, count) DIFF_ARRAY(#member, member, count, diff_amount)
#define DIFF_RATES(member, count) DIFF_ARRAY("rate", member, count, diff_rate)
#define DIFF_PAIRS(member, count) DIFF_ARRAY(#member, member, count, diff_pair)

/* Compares the extension fields that a worker needs, or the optional ones. */
static void diff_extensions(struct diff *d, const struct dtss_task_spec *a, const struct dtss_task_spec *b,
			    uint32_t needed)
{
#define DIFF_EXTENSION(member, kind, count, bit, release, key, worker, ...)                                            \
	SPEC_WORKER_##worker == needed ? DIFF_##kind(member, count) : (void)0;
	SPEC_NEWS_MAP(DIFF_EXTENSION)
#undef DIFF_EXTENSION
}

/* The fields that decide what runs come first, because callers cut a long list. */
static void diff_fields(struct diff *d, const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	const char *retry = diff_retry(&a->retry, &b->retry);

	diff_note(d, diff_argv(a, b), "argv", NULL);
	diff_extensions(d, a, b, SPEC_WORKER_NEEDED);
	DIFF_TEXT(name, _);
	diff_note(d, diff_payload(a, b), "payload", NULL);
	DIFF_ARRAY("env", env, env_count, diff_pair);
	diff_note(d, diff_optional_text(a->cwd, b->cwd), "cwd", NULL);
	DIFF_TEXT(queue, _);
	diff_extensions(d, a, b, SPEC_WORKER_OPTIONAL);
	diff_note(d, diff_optional_text(a->key, b->key), "key", NULL);
	DIFF_ARRAY("tags", tags, tag_count, NULL);
	DIFF_ARRAY("labels", labels, label_count, diff_pair);
	DIFF_ARRAY("resources", resources, resource_count, diff_amount);
	diff_note(d, retry != NULL, "retry", retry);
	DIFF_NUMBER(priority, _);
	DIFF_NUMBER(timeout_ms, _);
	DIFF_NUMBER(start_deadline_ms, _);
	diff_note(d, a->flags != b->flags, "hold", NULL);
	diff_note(d, diff_after(a, b), "after", NULL);
	diff_note(d, a->not_before_ns != b->not_before_ns, "not_before", NULL);
}

size_t dtss_spec_diff(const struct dtss_task_spec *a, const struct dtss_task_spec *b, uint32_t flags,
		      struct dtss_difference *ret_differences, size_t cap)
{
	struct diff d = { ret_differences, cap, 0 };
	struct dtss_task_spec x, y;
	const int a_error = spec_resolve(&x, a), b_error = spec_resolve(&y, b);

	DTSS_ASSERT(a_error == DTSS_OK && b_error == DTSS_OK);
	DTSS_ASSERT((flags & ~(uint32_t)DTSS_DIFF_KEY) == 0);
	if (flags & DTSS_DIFF_KEY) {
		(void)spec_strip(&x);
		(void)spec_strip(&y);
	}
	diff_fields(&d, &x, &y);
	return d.count;
}
