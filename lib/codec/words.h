/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_WORDS_H
#define DTSS_CODEC_WORDS_H

#include "codec/query.h"
#include "codec/spec.h"

/*
 * What the tasks of a span, SPAN_IDS ids in a row, may be found by: their names, queues, labels, workers, ancestors and
 * dependencies. It is a filter after Bloom (Communications of the ACM 13, 1970), whose bits for one word stand in one line of
 * a cache:
 *
 *      word ──► 64 bits ──► the high half: which line   4 x 9 of the low ones: which bits of it
 *
 * Who does not find a word there need not look at the span. With 500 different words one in a thousand is found for
 * nothing, with 1,000 one in a hundred. Nothing is ever taken out. It is part of SQLite's file, in which two spans share a
 * page: see there before changing it.
 */
#define SPAN_IDS 512
#define WORDS_LINE 64 /* bytes */
#define WORDS_LINES 23
#define WORDS_BYTES (WORDS_LINES * WORDS_LINE)
#define WORDS_MAX (2 * DTSS_LABELS_MAX) /* of the labels of one specification */
#define WORDS_ASKED_MAX 7               /* of one query */
#define WORDS_ANCESTORS_MAX (DTSS_ANCESTORS_MAX + 1)

enum word_kind {
	WORD_NAME = 1,
	WORD_QUEUE = 2,
	WORD_LABEL = 3,
	WORD_WORKER = 4,
	WORD_SIGNAL = 5, /* the engine's alone */
	WORD_AFTER = 6,  /* since release 3 */
	WORD_ANCESTOR = 7
};

/* Eight bytes at a time, and SplitMix64's finalizer (Steele, Lea, Flood 2014). */
static inline uint64_t word_mix(uint64_t hash)
{
	hash *= UINT64_C(0x9e3779b97f4a7c15);
	return hash ^ hash >> 32;
}

static inline uint64_t word_add(uint64_t hash, const void *text, size_t len)
{
	const uint8_t *p = (const uint8_t *)text;
	uint64_t rest = len;

	for (; len >= 8; p += 8, len -= 8)
		hash = word_mix(hash ^ wire_load64(p));
	while (len-- > 0)
		rest = rest << 8 | *p++;
	return word_mix(hash ^ rest);
}

static inline uint64_t word_end(uint64_t hash)
{
	hash = (hash ^ hash >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	hash = (hash ^ hash >> 27) * UINT64_C(0x94d049bb133111eb);
	return hash ^ hash >> 31;
}

static inline uint64_t word_begin(enum word_kind kind)
{
	return UINT64_C(0xcbf29ce484222325) + (uint64_t)kind;
}

static inline uint64_t word_of(enum word_kind kind, const void *text, size_t len)
{
	return word_end(word_add(word_begin(kind), text, len));
}

/* Of a label with its value. */
static inline uint64_t word_of_pair(const void *name, size_t name_len, const void *value, size_t value_len)
{
	uint64_t hash = word_add(word_begin(WORD_LABEL), name, name_len);

	return word_end(word_add(word_add(hash, "=", 1), value, value_len));
}

static inline uint64_t word_of_dependency(uint64_t id)
{
	return word_end(word_mix(word_begin(WORD_AFTER)) ^ id);
}

/* The ID 0 stands for any ancestor. */
static inline uint64_t word_of_ancestor(uint64_t id)
{
	return word_end(word_mix(word_begin(WORD_ANCESTOR)) ^ id);
}

static inline void words_put(uint8_t *words, uint64_t word)
{
	uint8_t *line = words + ((word >> 32) * WORDS_LINES >> 32) * WORDS_LINE;
	int i;

	for (i = 0; i < 4; i++, word >>= 9)
		line[(word & 511) / 8] |= (uint8_t)(1 << (word & 7));
}

/* 0: none of the span has it. */
static inline int words_have(const uint8_t *words, uint64_t word)
{
	const uint8_t *line = words + ((word >> 32) * WORDS_LINES >> 32) * WORDS_LINE;
	int i, have = 1;

	for (i = 0; i < 4; i++, word >>= 9)
		have &= line[(word & 511) / 8] >> (word & 7);
	return have & 1;
}

static inline int words_have_all(const uint8_t *words, const uint64_t *asked, size_t count)
{
	while (count > 0)
		if (!words_have(words, asked[--count]))
			return 0;
	return 1;
}

/* What a query asks for; at most WORDS_ASKED_MAX. A dependency comes first, and a label last. */
static inline size_t words_of_query(const struct dtss_task_query *q, uint64_t *ret_words)
{
	size_t count = 0;

	if (q->depends_on.v != 0)
		ret_words[count++] = word_of_dependency(q->depends_on.v);
	if (query_wants_attached(q))
		ret_words[count++] = word_of_ancestor(query_ancestor(q));
	if (q->name != NULL)
		ret_words[count++] = word_of(WORD_NAME, q->name, strlen(q->name));
	if (q->queue != NULL)
		ret_words[count++] = word_of(WORD_QUEUE, q->queue, strlen(q->queue));
	if (q->worker != NULL)
		ret_words[count++] = word_of(WORD_WORKER, q->worker, strlen(q->worker));
	if (q->group != NULL)
		ret_words[count++] =
			word_of_pair(DTSS_LABEL_GROUP, strlen(DTSS_LABEL_GROUP), q->group, strlen(q->group));
	if (q->label_name != NULL && q->label_value != NULL)
		ret_words[count++] =
			word_of_pair(q->label_name, strlen(q->label_name), q->label_value, strlen(q->label_value));
	else if (q->label_name != NULL)
		ret_words[count++] = word_of(WORD_LABEL, q->label_name, strlen(q->label_name));
	return count;
}

/* ---- specifications, whose sum was checked ---- */

struct words_text {
	const char *text;
	size_t len;
};

static inline struct words_text words_get_text(struct wire_in *in)
{
	struct words_text t = { NULL, 0 };
	uint32_t len = wire_get32(in);

	if (len == WIRE_NULL)
		return t;
	t.text = (const char *)wire_take(in, (size_t)len + 1);
	t.len = t.text != NULL ? len : 0;
	return t;
}

static inline int words_text_is(struct words_text text, const char *wanted)
{
	return wanted == NULL ||
	       (text.len == strlen(wanted) && (text.len == 0 || memcmp(text.text, wanted, text.len) == 0));
}

/* What every specification has; and where its labels are. */
struct words_spec {
	struct words_text name, queue;
	uint32_t labels;
	uint32_t dependencies;
	const uint8_t *counts;
	struct wire_in rest;
};

/* 0: it is damaged. */
static inline int words_open(struct words_spec *s, const void *spec, size_t len)
{
	s->rest = wire_part(spec, len);
	(void)wire_take(&s->rest, WIRE_HEADER + SPEC_NUMBERS_BYTES);
	s->counts = wire_take(&s->rest, SPEC_COUNTS_BYTES);
	s->name = words_get_text(&s->rest);
	s->queue = words_get_text(&s->rest);
	s->labels = s->rest.failed ? 0 : wire_load32(s->counts + 8);
	s->dependencies = s->rest.failed ? 0 : wire_load32(s->counts + 20);
	return !s->rest.failed;
}

static inline uint64_t words_name(const struct words_spec *s)
{
	return word_of(WORD_NAME, s->name.text, s->name.len);
}

static inline uint64_t words_queue(const struct words_spec *s)
{
	return word_of(WORD_QUEUE, s->queue.text, s->queue.len);
}

/* After name and queue come key, working directory, tags, resources, and then the labels. */
static inline struct wire_in words_at_labels(const struct words_spec *s)
{
	uint32_t tags = wire_load32(s->counts), resources = wire_load32(s->counts + 4);
	struct wire_in in = s->rest;
	uint32_t i;

	for (i = 0; i < 2 + tags && !in.failed; i++)
		(void)words_get_text(&in);
	for (i = 0; i < resources && !in.failed; i++) {
		(void)wire_take(&in, 8);
		(void)words_get_text(&in);
	}
	return in;
}

/* Two for each; at most WORDS_MAX. */
static inline size_t words_labels(const struct words_spec *s, uint64_t *ret_words)
{
	struct wire_in in = words_at_labels(s);
	struct words_text name, value;
	size_t count = 0;
	uint32_t i;

	for (i = 0; i < s->labels && i < DTSS_LABELS_MAX; i++) {
		name = words_get_text(&in);
		value = words_get_text(&in);
		if (in.failed)
			return count;
		ret_words[count++] = word_of(WORD_LABEL, name.text, name.len);
		ret_words[count++] = word_of_pair(name.text, name.len, value.text, value.len);
	}
	return count;
}

/* Returns the number of dependencies. Their IDs, of 8 bytes each, follow the labels, the environment and the arguments. */
static inline size_t words_dependencies(const struct words_spec *s, const uint8_t **ret_ids)
{
	struct wire_in in;
	uint64_t texts;

	*ret_ids = NULL;
	if (s->dependencies == 0 || s->dependencies > DTSS_AFTER_MAX)
		return 0;
	in = words_at_labels(s);
	texts = 2 * ((uint64_t)s->labels + wire_load32(s->counts + 12)) + wire_load32(s->counts + 16);
	for (; texts > 0 && !in.failed; texts--)
		(void)words_get_text(&in);
	*ret_ids = wire_take(&in, (size_t)s->dependencies * 8);
	return in.failed ? 0 : s->dependencies;
}

static inline int words_depend_on(const struct words_spec *s, uint64_t id)
{
	const uint8_t *ids;
	size_t count = words_dependencies(s, &ids);

	while (count > 0)
		if (wire_load64(ids + 8 * --count) == id)
			return 1;
	return 0;
}

/* words_ancestors_text() needs ancestors to be the last field that is encoded. This fails to compile if one follows it. */
#define WORDS_IS_AFTER_ANCESTORS(member, kind, count, bit, ...) || (bit) > 62
typedef char words_ancestors_come_last[0 SPEC_NEWS_MAP(WORDS_IS_AFTER_ANCESTORS) ? -1 : 1];
#undef WORDS_IS_AFTER_ANCESTORS

static inline int words_is_in_id_list(uint8_t c)
{
	return c == ',' || (c >= '0' && c <= '9');
}

/*
 * Returns the text of the field ancestors, or an empty one. It is read backwards from the end, so that other tasks cost next to
 * nothing. A task that ends in another text of digits therefore seems to have ancestors too, which the node sorts out.
 */
static inline struct words_text words_ancestors_text(const struct words_spec *s)
{
	const struct words_text none = { NULL, 0 };
	const size_t overhead = sizeof(uint32_t) + 1; /* The length precedes a string, and a NUL follows it. */
	const uint8_t *end;
	size_t len = 0;

	if (s->rest.failed || s->rest.left <= overhead)
		return none;
	end = s->rest.p + s->rest.left - 1;
	while (len < DTSS_ANCESTORS_LEN_MAX && len + overhead < s->rest.left && words_is_in_id_list(*(end - len - 1)))
		len++;
	if (*end != '\0' || wire_load32(end - len - sizeof(uint32_t)) != len)
		return none;
	return (struct words_text){ (const char *)end - len, len };
}

/* One for each ancestor, and one for having any; at most WORDS_ANCESTORS_MAX. */
static inline size_t words_ancestors(const struct words_spec *s, uint64_t *ret_words)
{
	const struct words_text list = words_ancestors_text(s);
	size_t count = 0;
	uint64_t id = 0;

	if (list.len == 0)
		return 0;
	ret_words[count++] = word_of_ancestor(0);
	for (size_t i = 0; i <= list.len && count < WORDS_ANCESTORS_MAX; i++) {
		if (i < list.len && list.text[i] != ',') {
			id = id * 10 + (uint64_t)(list.text[i] - '0');
			continue;
		}
		ret_words[count++] = word_of_ancestor(id);
		id = 0;
	}
	return count;
}

/* Returns 0 if the specification certainly lacks the ancestor that the query asks for. */
static inline int words_may_descend(const struct dtss_task_query *q, const void *spec, size_t len)
{
	uint64_t words[WORDS_ANCESTORS_MAX];
	struct words_spec s;
	size_t count = words_open(&s, spec, len) ? words_ancestors(&s, words) : 0;

	while (count > 0)
		if (words[--count] == word_of_ancestor(query_ancestor(q)))
			return 1;
	return 0;
}

static inline int words_in_command(const struct words_spec *s, const char *search)
{
	const uint64_t first = 2 * ((uint64_t)s->labels + wire_load32(s->counts + 12));
	struct wire_in in = words_at_labels(s);
	struct query_command command;

	command.len = 0;
	for (uint64_t i = 0; i < first + wire_load32(s->counts + 16) && !in.failed; i++) {
		const struct words_text word = words_get_text(&in);

		if (i >= first)
			query_command_add(&command, word.text, word.len);
	}
	return query_in_command(search, &command);
}

/* Does it have the name, the queue, the key, the dependency and the ancestor that the query asks for? */
static inline int words_match(const struct dtss_task_query *q, const void *spec, size_t len)
{
	struct words_spec s;
	struct wire_in key;

	if (query_wants_attached(q) && !words_may_descend(q, spec, len))
		return 0;
	if (q->name == NULL && q->queue == NULL && q->search == NULL && q->key == NULL && q->depends_on.v == 0)
		return 1;
	if (!words_open(&s, spec, len))
		return 0;
	key = s.rest;
	return words_text_is(s.name, q->name) && words_text_is(s.queue, q->queue) &&
	       (q->search == NULL || query_in_name(q, s.name.text, s.name.len) ||
		(s.name.len == 0 && words_in_command(&s, q->search))) &&
	       (q->key == NULL || words_text_is(words_get_text(&key), q->key)) &&
	       (q->depends_on.v == 0 || words_depend_on(&s, q->depends_on.v));
}

/* All that it may be found by goes into the filter. */
static inline void words_put_spec(uint8_t *words, const void *spec, size_t len)
{
	uint64_t ancestors[WORDS_ANCESTORS_MAX];
	struct words_spec s;
	const uint8_t *ids;
	size_t i;

	if (!words_open(&s, spec, len))
		return;
	for (i = words_dependencies(&s, &ids); i > 0; i--)
		words_put(words, word_of_dependency(wire_load64(ids + 8 * (i - 1))));
	for (i = words_ancestors(&s, ancestors); i > 0; i--)
		words_put(words, ancestors[i - 1]);
	words_put(words, words_name(&s));
	words_put(words, words_queue(&s));
	if (s.labels > 0) { /* few have any, and their list is long */
		uint64_t labels[WORDS_MAX];
		size_t count = words_labels(&s, labels);

		while (count > 0)
			words_put(words, labels[--count]);
	}
}

#endif
