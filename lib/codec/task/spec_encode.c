/* SPDX-License-Identifier: MIT */
#include "codec/order.h"
#include "codec/parts.h"
#include "codec/spec.h"
#include "codec/wire.h"
#include "base/check.h"
#include "base/size.h"

static void spec_resolve_retry(struct dtss_retry *retry)
{
	if (retry->attempts_max == 0)
		retry->attempts_max = 1;
	if (retry->lost_max == 0)
		retry->lost_max = DTSS_LOST_MAX_DEFAULT;
	if (retry->backoff_ms_min == 0)
		retry->backoff_ms_min = DTSS_BACKOFF_MS_MIN_DEFAULT;
	if (retry->backoff_ms_max == 0)
		retry->backoff_ms_max = DTSS_BACKOFF_MS_MAX_DEFAULT;
	if (retry->multiplier_milli == 0)
		retry->multiplier_milli = DTSS_MULTIPLIER_MILLI_DEFAULT;
	if (retry->jitter == DTSS_JITTER_DEFAULT)
		retry->jitter = DTSS_JITTER_ON;
}

int spec_resolve(struct dtss_task_spec *dst, const struct dtss_task_spec *src)
{
	int error = size_import(dst, sizeof *dst, src);

	if (error < 0)
		return error;
	if (dst->name == NULL)
		dst->name = "";
	if (dst->queue == NULL)
		dst->queue = "default";
	spec_resolve_retry(&dst->retry);
	return DTSS_OK;
}

/* All counts stand in front of the first array, so that a reader knows at once how much memory it needs. */
static void spec_put_numbers(struct wire_out *out, const struct dtss_task_spec *spec, size_t tag_count)
{
	uint8_t *p = wire_room(out, SPEC_NUMBERS_BYTES + SPEC_COUNTS_BYTES), *begin = p;

	if (p == NULL)
		return;
	p = wire_add32(p, spec->flags);
	p = wire_add32(p, (uint32_t)spec->priority);
	p = wire_add64(p, (uint64_t)spec->not_before_ns);
	p = wire_add64(p, spec->start_deadline_ms);
	p = wire_add64(p, spec->timeout_ms);
	p = wire_add32(p, spec->retry.attempts_max);
	p = wire_add32(p, spec->retry.lost_max);
	p = wire_add64(p, spec->retry.backoff_ms_min);
	p = wire_add64(p, spec->retry.backoff_ms_max);
	p = wire_add32(p, spec->retry.multiplier_milli);
	p = wire_add8(p, spec->retry.jitter);
	DTSS_ASSERT(p == begin + SPEC_NUMBERS_BYTES);
	p = wire_add32(p, (uint32_t)tag_count);
	p = wire_add32(p, (uint32_t)spec->resource_count);
	p = wire_add32(p, (uint32_t)spec->label_count);
	p = wire_add32(p, (uint32_t)spec->env_count);
	p = wire_add32(p, (uint32_t)spec->argc);
	p = wire_add32(p, (uint32_t)spec->after_count);
	p = wire_add32(p, (uint32_t)spec->retry.rule_count);
	p = wire_add32(p, (uint32_t)spec->payload_len);
	DTSS_ASSERT(p == begin + SPEC_NUMBERS_BYTES + SPEC_COUNTS_BYTES);
}

/* How many different tags there are; they are the first so many of order. */
static size_t spec_order_tags(uint16_t *order, const struct dtss_task_spec *spec)
{
	size_t i, unique = 0;

	order_by_name(order, spec->tags, spec->tag_count, sizeof spec->tags[0]);
	for (i = 0; i < spec->tag_count; i++) {
		if (i == 0 || strcmp(spec->tags[order[i]], spec->tags[order[unique - 1]]) != 0)
			order[unique++] = order[i];
	}
	return unique;
}

static void spec_put_amounts(struct wire_out *out, const struct dtss_resource *amounts, size_t count)
{
	uint16_t order[DTSS_RESOURCES_MAX];
	size_t i;

	DTSS_ASSERT(count <= DTSS_RESOURCES_MAX);
	order_by_name(order, amounts, count, sizeof amounts[0]);
	for (i = 0; i < count; i++) {
		wire_put64(out, amounts[order[i]].amount);
		wire_put_string(out, amounts[order[i]].name);
	}
}

static void spec_put_rates(struct wire_out *out, const struct dtss_rate *rates, size_t count)
{
	uint16_t order[DTSS_LIMIT_KEYS_MAX];

	DTSS_ASSERT(count <= DTSS_LIMIT_KEYS_MAX);
	order_by_name(order, rates, count, sizeof rates[0]);
	for (size_t i = 0; i < count; i++) {
		const struct dtss_rate *rate = &rates[order[i]];

		wire_put64(out, rate->count);
		wire_put64(out, rate->period_ms);
		wire_put64(out, rate->burst > 0 ? rate->burst : 1);
		wire_put_string(out, rate->key);
	}
}

static void spec_put_pairs(struct wire_out *out, const struct dtss_pair *pairs, size_t count)
{
	uint16_t order[ORDER_MAX];
	size_t i;

	order_by_name(order, pairs, count, sizeof pairs[0]);
	for (i = 0; i < count; i++) {
		wire_put_string(out, pairs[order[i]].name);
		wire_put_string(out, pairs[order[i]].value);
	}
}

static void spec_put_set(struct wire_out *out, const char *const *strings, size_t count)
{
	uint16_t order[SPEC_SET_MAX];
	size_t i;

	DTSS_ASSERT(count <= SPEC_SET_MAX);
	order_by_name(order, strings, count, sizeof strings[0]);
	wire_put32(out, (uint32_t)count);
	for (i = 0; i < count; i++)
		wire_put_string(out, strings[order[i]]);
}

static void spec_put_rules(struct wire_out *out, const struct dtss_retry *retry)
{
	size_t i;

	for (i = 0; i < retry->rule_count; i++) {
		wire_put32(out, retry->rules[i].causes);
		wire_put8(out, retry->rules[i].action);
		wire_put32(out, (uint32_t)retry->rules[i].exit_min);
		wire_put32(out, (uint32_t)retry->rules[i].exit_max);
	}
}

static void spec_put_arrays(struct wire_out *out, const struct dtss_task_spec *spec, const uint16_t *tags,
			    size_t tag_count)
{
	size_t i;

	for (i = 0; i < tag_count; i++)
		wire_put_string(out, spec->tags[tags[i]]);
	/* not called for nothing: their lists of indexes are long */
	if (spec->resource_count > 0)
		spec_put_amounts(out, spec->resources, spec->resource_count);
	if (spec->label_count > 0)
		spec_put_pairs(out, spec->labels, spec->label_count);
	if (spec->env_count > 0)
		spec_put_pairs(out, spec->env, spec->env_count);
	parts_put_strings(out, spec->argv, spec->argc);
	for (i = 0; i < spec->after_count; i++)
		wire_put64(out, spec->after[i].task.v);
	spec_put_rules(out, &spec->retry);
	wire_put_bytes(out, spec->payload, spec->payload_len);
}

#define SPEC_HAS_NUMBER(member, count) (spec->member != 0)
#define SPEC_HAS_SIGNED SPEC_HAS_NUMBER
#define SPEC_HAS_TEXT(member, count) (spec->member != NULL && spec->member[0] != '\0')
#define SPEC_HAS_TEXT_OR_EMPTY(member, count) (spec->member != NULL)
#define SPEC_HAS_WHENS(member, count) (spec->member != NULL && spec_has_whens(spec))
#define SPEC_HAS_SET(member, count) (spec->count > 0)
#define SPEC_HAS_AMOUNTS SPEC_HAS_SET
#define SPEC_HAS_RATES SPEC_HAS_SET
#define SPEC_HAS_PAIRS SPEC_HAS_SET
#define SPEC_PUT_COUNTED(put, member, count)                                                                           \
	(wire_put32(out, (uint32_t)spec->count), put(out, spec->member, spec->count))
#define SPEC_PUT_AMOUNTS(member, count) SPEC_PUT_COUNTED(spec_put_amounts, member, count)
#define SPEC_PUT_RATES(member, count) SPEC_PUT_COUNTED(spec_put_rates, member, count)
#define SPEC_PUT_PAIRS(member, count) SPEC_PUT_COUNTED(spec_put_pairs, member, count)
#define SPEC_PUT_NUMBER(member, count) wire_put64(out, (uint64_t)spec->member)
#define SPEC_PUT_SIGNED SPEC_PUT_NUMBER
#define SPEC_PUT_TEXT(member, count) wire_put_string(out, spec->member)
#define SPEC_PUT_TEXT_OR_EMPTY SPEC_PUT_TEXT
#define SPEC_PUT_WHENS(member, count) wire_put_bytes(out, spec->member, spec->after_count)
#define SPEC_PUT_SET(member, count) spec_put_set(out, spec->member, spec->count)

int spec_has_whens(const struct dtss_task_spec *spec)
{
	size_t i;

	for (i = 0; i < spec->after_count; i++) {
		if (spec_when(spec, i) != DTSS_AFTER_OK)
			return 1;
	}
	return 0;
}

uint64_t spec_news(const struct dtss_task_spec *spec)
{
	uint64_t news = 0;

#define SPEC_NEWS_USED(member, kind, count, bit, ...)                                                                  \
	if (SPEC_HAS_##kind(member, count))                                                                            \
		news |= SPEC_BIT(bit);
	SPEC_NEWS_MAP(SPEC_NEWS_USED)
#undef SPEC_NEWS_USED
	return news;
}

static void spec_put_news(struct wire_out *out, const struct dtss_task_spec *spec)
{
	uint64_t news = spec_news(spec);

	if (news == 0)
		return;
	wire_put_news(out, (uint32_t)news | (news >> 32 != 0 ? SPEC_NEWS_MORE : 0));
	if (news >> 32 != 0)
		wire_put32(out, (uint32_t)(news >> 32));
#define SPEC_NEWS_PUT(member, kind, count, bit, ...)                                                                   \
	if (news & SPEC_BIT(bit))                                                                                      \
		SPEC_PUT_##kind(member, count);
	SPEC_NEWS_MAP(SPEC_NEWS_PUT)
#undef SPEC_NEWS_PUT
}

/* All but the sum. */
static size_t spec_write(const struct dtss_task_spec *s, void *buf, size_t cap)
{
	struct wire_out out;
	uint16_t tags[DTSS_TASK_TAGS_MAX];
	size_t tag_count;

	DTSS_ASSERT(s->tag_count <= DTSS_TASK_TAGS_MAX);
	DTSS_ASSERT(s->resource_count <= DTSS_RESOURCES_MAX);
	DTSS_ASSERT(s->payload_len <= DTSS_PAYLOAD_LEN_MAX);
	tag_count = spec_order_tags(tags, s);
	wire_begin(&out, buf, cap, WIRE_SPEC, 0);
	spec_put_numbers(&out, s, tag_count);
	wire_put_string(&out, s->name);
	wire_put_string(&out, s->queue);
	wire_put_string(&out, s->key);
	wire_put_string(&out, s->cwd);
	spec_put_arrays(&out, s, tags, tag_count);
	spec_put_news(&out, s);
	return wire_finish(&out);
}

size_t spec_encode(const struct dtss_task_spec *s, void *buf, size_t cap)
{
	size_t len = spec_write(s, buf, cap);

	if (len <= cap)
		wire_seal(buf, len);
	return len;
}

void spec_put(struct wire_out *out, const struct dtss_task_spec *spec)
{
	struct dtss_task_spec s;
	size_t cap;
	uint8_t *room = wire_rest(out, &cap);
	int error = spec_resolve(&s, spec);

	DTSS_ASSERT(error == DTSS_OK);
	out->len += spec_write(&s, room, cap);
}

size_t dtss_spec_encode(const struct dtss_task_spec *spec, void *buf, size_t cap)
{
	struct dtss_task_spec s;
	int error = spec_resolve(&s, spec);

	DTSS_ASSERT(error == DTSS_OK);
	return spec_encode(&s, buf, cap);
}
