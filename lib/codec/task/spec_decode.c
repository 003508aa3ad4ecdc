/* SPDX-License-Identifier: MIT */
#include "codec/block.h"
#include "codec/order.h"
#include "codec/parts.h"
#include "codec/spec.h"
#include "codec/wire.h"
#include "base/check.h"

#define SPEC_RULE_BYTES 13
#define SPEC_RATE_NUMBERS_BYTES (3 * sizeof(uint64_t))
#define SPEC_GET_NUMBER(count) wire_get64(in)
#define SPEC_GET_SIGNED(count) (int64_t) wire_get64(in)
#define SPEC_GET_TEXT(count) wire_get_string(in, WIRE_TEXT_MAX)
#define SPEC_GET_TEXT_OR_EMPTY SPEC_GET_TEXT
#define SPEC_GET_WHENS(count) wire_get_bytes(in, spec->after_count)
#define SPEC_GET_SET(count) spec_get_set(in, b, &spec->count)
#define SPEC_GET_AMOUNTS(count) spec_get_amounts(in, b, &spec->count)
#define SPEC_GET_RATES(count) spec_get_rates(in, b, &spec->count)
#define SPEC_GET_PAIRS(count) spec_get_counted_pairs(in, b, &spec->count)

static void spec_get_numbers(struct wire_in *in, struct dtss_task_spec *spec)
{
	const uint8_t *p = wire_take(in, SPEC_NUMBERS_BYTES);

	if (p == NULL)
		return;
	spec->size = sizeof *spec;
	spec->flags = wire_next32(&p);
	spec->priority = (int32_t)wire_next32(&p);
	spec->not_before_ns = (int64_t)wire_next64(&p);
	spec->start_deadline_ms = wire_next64(&p);
	spec->timeout_ms = wire_next64(&p);
	spec->retry.attempts_max = wire_next32(&p);
	spec->retry.lost_max = wire_next32(&p);
	spec->retry.backoff_ms_min = wire_next64(&p);
	spec->retry.backoff_ms_max = wire_next64(&p);
	spec->retry.multiplier_milli = wire_next32(&p);
	spec->retry.jitter = wire_next8(&p);
}

/* No more than can be there. Whether it is more than there may be is for dtss_spec_check(), as with texts: it says which. */
static void spec_get_counts(struct wire_in *in, struct dtss_task_spec *spec)
{
	spec->tag_count = wire_get_count(in, SIZE_MAX, PARTS_STRING_MIN);
	spec->resource_count = wire_get_count(in, SIZE_MAX, PARTS_RESOURCE_MIN);
	spec->label_count = wire_get_count(in, SIZE_MAX, 2 * PARTS_STRING_MIN);
	spec->env_count = wire_get_count(in, SIZE_MAX, 2 * PARTS_STRING_MIN);
	spec->argc = wire_get_count(in, SIZE_MAX, PARTS_STRING_MIN);
	spec->after_count = wire_get_count(in, SIZE_MAX, sizeof(uint64_t));
	spec->retry.rule_count = wire_get_count(in, SIZE_MAX, SPEC_RULE_BYTES);
	spec->payload_len = wire_get_count(in, SIZE_MAX, 1);
}

static void spec_skip_strings(struct wire_in *in, size_t count)
{
	for (; count > 0 && !in->failed; count--) {
		uint32_t len = wire_get32(in);

		if (len != WIRE_NULL)
			(void)wire_take(in, (size_t)len + 1);
	}
}

static void spec_get_pairs(struct wire_in *in, struct dtss_pair *pairs, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		pairs[i].name = wire_get_string(in, WIRE_TEXT_MAX);
		pairs[i].value = wire_get_string(in, WIRE_TEXT_MAX);
	}
}

static void spec_get_after(struct wire_in *in, struct dtss_after *after, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++)
		after[i].task.v = wire_get64(in);
}

static void spec_get_rules(struct wire_in *in, struct dtss_retry_rule *rules, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		rules[i].causes = wire_get32(in);
		rules[i].action = wire_get8(in);
		rules[i].exit_min = (int32_t)wire_get32(in);
		rules[i].exit_max = (int32_t)wire_get32(in);
	}
}

/* Gives the arrays their memory, in the order of the encoding, and fills them. */
static void spec_get_arrays(struct wire_in *in, struct block *b, struct dtss_task_spec *spec)
{
	const char **tags = block_take(b, spec->tag_count, sizeof *tags);
	struct dtss_resource *resources = block_take(b, spec->resource_count, sizeof *resources);
	struct dtss_pair *labels = block_take(b, spec->label_count, sizeof *labels);
	struct dtss_pair *env = block_take(b, spec->env_count, sizeof *env);
	const char **argv = block_take(b, spec->argc, sizeof *argv);
	struct dtss_after *after = block_take(b, spec->after_count, sizeof *after);
	struct dtss_retry_rule *rules = block_take(b, spec->retry.rule_count, sizeof *rules);

	parts_get_strings(in, tags, spec->tag_count, WIRE_TEXT_MAX);
	parts_get_resources(in, resources, spec->resource_count, WIRE_TEXT_MAX);
	spec_get_pairs(in, labels, spec->label_count);
	spec_get_pairs(in, env, spec->env_count);
	parts_get_strings(in, argv, spec->argc, WIRE_TEXT_MAX);
	spec_get_after(in, after, spec->after_count);
	spec_get_rules(in, rules, spec->retry.rule_count);
	spec->tags = tags;
	spec->resources = resources;
	spec->labels = labels;
	spec->env = env;
	spec->argv = argv;
	spec->after = after;
	spec->retry.rules = rules;
	spec->payload = spec->payload_len > 0 ? wire_get_bytes(in, spec->payload_len) : NULL;
}

/*
 * Begins an array whose elements are number_bytes of numbers and then some strings. Without a block, it stores the count,
 * skips the elements and returns NULL. With one, it returns room for the count that spec_enter() found.
 */
static void *spec_get_room(struct wire_in *in, struct block *b, size_t *known_count, size_t size, size_t number_bytes,
			   size_t strings)
{
	size_t count = wire_get_count(in, SIZE_MAX, number_bytes + strings * PARTS_STRING_MIN);

	in->failed |= count == 0; /* An empty array is not written. */
	if (b != NULL) {
		in->failed |= count != *known_count;
		return block_take(b, *known_count, size);
	}
	for (*known_count = count; count > 0; count--) {
		(void)wire_take(in, number_bytes);
		spec_skip_strings(in, strings);
	}
	return NULL;
}

static const char *const *spec_get_set(struct wire_in *in, struct block *b, size_t *count)
{
	const char **strings = spec_get_room(in, b, count, sizeof *strings, 0, 1);

	if (strings != NULL)
		parts_get_strings(in, strings, *count, WIRE_TEXT_MAX);
	return strings;
}

static const struct dtss_resource *spec_get_amounts(struct wire_in *in, struct block *b, size_t *count)
{
	struct dtss_resource *amounts = spec_get_room(in, b, count, sizeof *amounts, sizeof(uint64_t), 1);

	if (amounts != NULL)
		parts_get_resources(in, amounts, *count, WIRE_TEXT_MAX);
	return amounts;
}

static const struct dtss_rate *spec_get_rates(struct wire_in *in, struct block *b, size_t *count)
{
	struct dtss_rate *rates = spec_get_room(in, b, count, sizeof *rates, SPEC_RATE_NUMBERS_BYTES, 1);

	for (size_t i = 0; rates != NULL && i < *count; i++) {
		rates[i].count = wire_get64(in);
		rates[i].period_ms = wire_get64(in);
		rates[i].burst = wire_get64(in);
		rates[i].key = wire_get_string(in, WIRE_TEXT_MAX);
	}
	return rates;
}

static const struct dtss_pair *spec_get_counted_pairs(struct wire_in *in, struct block *b, size_t *count)
{
	struct dtss_pair *pairs = spec_get_room(in, b, count, sizeof *pairs, 0, 2);

	if (pairs != NULL)
		spec_get_pairs(in, pairs, *count);
	return pairs;
}

/* Returns both words of the bitmap, without SPEC_NEWS_MORE. */
static uint64_t spec_get_bitmap(struct wire_in *in)
{
#define SPEC_NEWS_KNOWN(member, kind, count, bit, ...) | SPEC_BIT(bit)
	const uint64_t known = 0 SPEC_NEWS_MAP(SPEC_NEWS_KNOWN);
#undef SPEC_NEWS_KNOWN
	uint64_t news = wire_get_news(in, (uint32_t)known | SPEC_NEWS_MORE), more;

	if ((news & SPEC_NEWS_MORE) == 0)
		return news;
	more = (uint64_t)wire_get32(in) << 32;
	in->failed |= more == 0 || (more & ~known) != 0;
	return in->failed ? 0 : (news ^ SPEC_NEWS_MORE) | more;
}

static void spec_get_news(struct wire_in *in, struct block *b, struct dtss_task_spec *spec)
{
	uint64_t news = spec_get_bitmap(in);

	if (news == 0)
		return;
#define SPEC_NEWS_GET(member, kind, count, bit, ...)                                                                   \
	if (news & SPEC_BIT(bit))                                                                                      \
		spec->member = SPEC_GET_##kind(count);
	SPEC_NEWS_MAP(SPEC_NEWS_GET)
#undef SPEC_NEWS_GET
	/* The first word is compared by spec_canonical(). An empty field in the second one has no encoding. */
	in->failed |= news >> 32 != 0 && news >> 32 != spec_news(spec) >> 32;
}

/* Skips from the counts to the extension fields, and reads those that need no memory. spec_get() reports any damage. */
static void spec_peek_news(struct wire_in in, struct dtss_task_spec *spec)
{
	size_t i;

	spec_skip_strings(&in, 4 + spec->tag_count); /* The name, queue, key and cwd precede the tags. */
	for (i = 0; i < spec->resource_count; i++) {
		(void)wire_get64(&in);
		spec_skip_strings(&in, 1);
	}
	spec_skip_strings(&in, 2 * (spec->label_count + spec->env_count) + spec->argc);
	(void)wire_take(&in, spec->after_count * sizeof(uint64_t));
	(void)wire_take(&in, spec->retry.rule_count * SPEC_RULE_BYTES);
	spec->payload = spec->payload_len > 0 ? wire_take(&in, spec->payload_len) : NULL;
	spec_get_news(&in, NULL, spec);
}

void spec_measure(struct block *b, const struct dtss_task_spec *spec)
{
	block_add(b, spec->tag_count, sizeof spec->tags[0]);
	block_add(b, spec->resource_count, sizeof spec->resources[0]);
	block_add(b, spec->label_count, sizeof spec->labels[0]);
	block_add(b, spec->env_count, sizeof spec->env[0]);
	block_add(b, spec->argc, sizeof spec->argv[0]);
	block_add(b, spec->after_count, sizeof spec->after[0]);
	block_add(b, spec->retry.rule_count, sizeof spec->retry.rules[0]);
#define SPEC_MEASURE(member, kind, count, ...) SPEC_AS_##kind(, , block_add(b, spec->count, sizeof spec->member[0]);, )
	SPEC_NEWS_MAP(SPEC_MEASURE)
#undef SPEC_MEASURE
}

static int spec_sorted(const void *array, size_t count, size_t stride)
{
	size_t i;

	for (i = 1; i < count; i++) {
		if (strcmp(order_name(array, stride, i - 1), order_name(array, stride, i)) >= 0)
			return 0;
	}
	return 1;
}

static int spec_news_canonical(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->rate_count; i++)
		if (spec->rates[i].burst == 0)
			return 0;
#define SPEC_SORTED(member, kind, count, ...)                                                                          \
	SPEC_AS_##kind(1, 1, spec_sorted(spec->member, spec->count, sizeof spec->member[0]), 1) &&
	return SPEC_NEWS_MAP(SPEC_SORTED) 1;
#undef SPEC_SORTED
}

int spec_canonical(const struct wire_in *in, size_t len, const struct dtss_task_spec *spec)
{
	const struct dtss_retry *retry = &spec->retry;

	return len <= DTSS_SPEC_BYTES_MAX && spec_check_fields(spec, NULL) == DTSS_OK && retry->attempts_max > 0 &&
	       retry->lost_max > 0 && retry->backoff_ms_min > 0 && retry->jitter != DTSS_JITTER_DEFAULT &&
	       spec_sorted(spec->tags, spec->tag_count, sizeof spec->tags[0]) &&
	       spec_sorted(spec->resources, spec->resource_count, sizeof spec->resources[0]) &&
	       spec_sorted(spec->labels, spec->label_count, sizeof spec->labels[0]) &&
	       spec_sorted(spec->env, spec->env_count, sizeof spec->env[0]) &&
	       (in->news == 0 || spec_news_canonical(spec)) &&
	       (in->news & ~SPEC_NEWS_MORE) == (uint32_t)spec_news(spec); /* else a zero was written */
}

int spec_enter(struct wire_in *in, const void *data, size_t len, struct dtss_task_spec *ret_spec)
{
	uint32_t kind, flags;
	int error = wire_enter(in, data, len, &kind, &flags);

	if (error < 0)
		return error;
	memset(ret_spec, 0, sizeof *ret_spec);
	spec_get_numbers(in, ret_spec);
	spec_get_counts(in, ret_spec);
	if (in->format >= WIRE_FORMAT_NEWS)
		spec_peek_news(*in, ret_spec);
	return in->failed || kind != WIRE_SPEC || flags != 0 ? wire_error(in) : DTSS_OK;
}

int spec_get(struct wire_in *in, struct block *b, struct dtss_task_spec *spec)
{
	spec->name = wire_get_optional(in, WIRE_TEXT_MAX);
	spec->queue = wire_get_optional(in, WIRE_TEXT_MAX);
	spec->key = wire_get_optional(in, WIRE_TEXT_MAX);
	spec->cwd = wire_get_optional(in, WIRE_TEXT_MAX);
	spec_get_arrays(in, b, spec);
	spec_get_news(in, b, spec);
	return wire_close(in);
}

/* With copy, the block gets its own copy of data, which the strings then point into. */
static int spec_decode_block(const void *data, size_t len, int copy, const struct dtss_mem *mem,
			     struct dtss_task_spec **ret_spec)
{
	struct dtss_task_spec fixed, *spec;
	struct wire_in in;
	struct block b;
	int error = spec_enter(&in, data, len, &fixed);

	if (error < 0)
		return error;
	if (len > DTSS_SPEC_BYTES_MAX)
		return wire_error(&in);
	block_init(&b);
	block_add(&b, 1, sizeof *spec);
	block_add(&b, copy ? len : 0, 1);
	spec_measure(&b, &fixed);
	error = block_alloc(&b, mem);
	if (error < 0)
		return error;
	spec = block_take(&b, 1, sizeof *spec);
	if (copy)
		error = spec_enter(&in, memcpy(block_take(&b, len, 1), data, len), len, &fixed);
	*spec = fixed;
	if (error < 0 || spec_get(&in, &b, spec) < 0 || !spec_canonical(&in, len, spec)) {
		block_free(spec, mem);
		return wire_error(&in);
	}
	*ret_spec = spec;
	return DTSS_OK;
}

int spec_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_task_spec **ret_spec)
{
	return spec_decode_block(data, len, 0, mem, ret_spec);
}

int dtss_spec_decode_copy(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_task_spec **ret_spec)
{
	return wire_whole(data, len) ? spec_decode_block(data, len, 1, mem, ret_spec) : DTSS_E_CORRUPT;
}

int dtss_spec_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_task_spec **ret_spec)
{
	return wire_whole(data, len) ? spec_decode(data, len, mem, ret_spec) : DTSS_E_CORRUPT;
}

const char *spec_queue(const uint8_t *spec, size_t len)
{
	struct wire_in in = wire_part(spec, len);

	(void)wire_take(&in, SPEC_STRINGS_AT);
	(void)wire_get_string(&in, DTSS_NAME_LEN_MAX); /* its name */
	return wire_get_string(&in, DTSS_NAME_LEN_MAX);
}

const char *spec_owner(const void *spec, size_t len)
{
	if (((const uint8_t *)spec)[4] == WIRE_FORMAT_FIRST)
		return NULL;
	struct dtss_task_spec fixed;
	struct wire_in in;

	return spec_enter(&in, spec, len, &fixed) == DTSS_OK ? fixed.owner : NULL;
}

int spec_has_payload(const uint8_t *spec, size_t len, const void *payload, size_t payload_len)
{
	struct dtss_task_spec fixed;
	struct wire_in in;

	if (spec_enter(&in, spec, len, &fixed) != DTSS_OK || fixed.payload_len != payload_len)
		return 0;
	/* Without extension fields, the payload is the end. */
	return payload_len == 0 ||
	       memcmp(fixed.payload != NULL ? fixed.payload : spec + len - payload_len, payload, payload_len) == 0;
}

int spec_alike(const uint8_t *a, size_t a_len, const uint8_t *b, size_t b_len)
{
	size_t head = a_len - wire_load32(a + SPEC_PAYLOAD_AT); /* the payload is the end, if no news follow */

	if (a[4] != WIRE_FORMAT_FIRST)
		return a_len == b_len && memcmp(a + 4, b + 4, a_len - 4) == 0;
	DTSS_ASSERT(head >= SPEC_STRINGS_AT && head <= a_len);
	return b_len >= head && spec_is_large(a_len) == spec_is_large(b_len) &&
	       wire_load32(b + SPEC_PAYLOAD_AT) == b_len - head && memcmp(a + 4, b + 4, 4) == 0 &&
	       memcmp(a + WIRE_HEADER, b + WIRE_HEADER, SPEC_PAYLOAD_AT - WIRE_HEADER) == 0 &&
	       memcmp(a + SPEC_STRINGS_AT, b + SPEC_STRINGS_AT, head - SPEC_STRINGS_AT) == 0;
}

void dtss_spec_free(struct dtss_task_spec *spec, const struct dtss_mem *mem)
{
	block_free(spec, mem);
}
