/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_QUERY_H
#define DTSS_CODEC_QUERY_H

#include <string.h>
#include <dtss/error.h>
#include <dtss/store.h>
#include "codec/problem.h"
#include "codec/query_fields.h"

/* What everybody who answers a query has in common. Inline, for the stores in libraries of their own. */

/* A private flag of a query for a store: it has the owner, the labels and the flags of the request; see hints.h. */
#define QUERY_HINTED 0x80000000u

/* Where a task stands in a list: by id alone, then ns is 0; or by when it finished, and by id among equals. */
struct spot {
	int64_t ns;
	uint64_t id;
};

static inline int query_by_time(const struct dtss_task_query *q)
{
	return q->since_ns != 0 || q->until_ns != 0;
}

static inline struct spot query_spot(const struct dtss_task_query *q, uint64_t id, int64_t finished_ns)
{
	struct spot spot;

	spot.ns = query_by_time(q) ? finished_ns : 0;
	spot.id = id;
	return spot;
}

/* 1 when a comes before b. */
static inline int query_before(const struct dtss_task_query *q, struct spot a, struct spot b)
{
	if (q->order == DTSS_ORDER_NEWEST)
		return a.ns != b.ns ? a.ns > b.ns : a.id > b.id;
	return a.ns != b.ns ? a.ns < b.ns : a.id < b.id;
}

/* Behind which the list begins. */
static inline struct spot query_begin(const struct dtss_task_query *q)
{
	struct spot spot = query_spot(q, q->after, q->after_ns);

	if (q->order == DTSS_ORDER_NEWEST && q->after == 0) {
		spot.ns = query_by_time(q) ? INT64_MAX : 0;
		spot.id = UINT64_MAX;
	}
	return spot;
}

/* Behind which there is nothing. */
static inline struct spot query_end(const struct dtss_task_query *q)
{
	struct spot spot = { INT64_MAX, UINT64_MAX };

	if (q->order == DTSS_ORDER_NEWEST)
		spot.ns = INT64_MIN;
	return spot;
}

/* Did it finish in that time? Whoever asks for no time asks for those too that have not. */
static inline int query_in_time(const struct dtss_task_query *q, int64_t finished_ns)
{
	return !query_by_time(q) ||
	       (finished_ns != 0 && finished_ns >= q->since_ns && (q->until_ns == 0 || finished_ns < q->until_ns));
}

/* Puts the spot among the first of all, of which there are count so far; the last of them falls out when there is no room.
 * Returns how many there are then. Fast when they come nearly in order. */
static inline size_t query_keep(const struct dtss_task_query *q, struct spot *spots, size_t count, size_t cap,
				struct spot spot)
{
	size_t i = count < cap ? count : cap - 1;

	if (count == cap && !query_before(q, spot, spots[cap - 1]))
		return count;
	for (; i > 0 && query_before(q, spot, spots[i - 1]); i--)
		spots[i] = spots[i - 1];
	spots[i] = spot;
	return count < cap ? count + 1 : cap;
}

static inline int query_in_sets(const struct dtss_task_query *q, uint32_t state, uint32_t cause)
{
	return (q->states == 0 || (q->states >> (state & 31) & 1) != 0) &&
	       (q->causes == 0 || (q->causes >> (cause & 63) & 1) != 0);
}

/* Returns 1 if the query excludes every state that a task in the history can have. */
static inline int query_unfinished_only(const struct dtss_task_query *q)
{
	return q->states != 0 && q->states >> DTSS_TASK_SUCCEEDED == 0;
}

/* Returns 1 if a store has to decode a task to know whether it matches. */
static inline int query_needs_records(const struct dtss_task_query *q)
{
	return q->label_name != NULL || q->group != NULL || q->worker != NULL || q->key != NULL ||
	       q->depends_on.v != 0 || q->search != NULL;
}

/* Returns 1 if only tasks that have a parent can match. */
static inline int query_wants_attached(const struct dtss_task_query *q)
{
	return q->parent.v != 0 || q->ancestor.v != 0 || q->attached != 0;
}

/* Returns an ancestor that every matching task has, or 0. */
static inline uint64_t query_ancestor(const struct dtss_task_query *q)
{
	return q->parent.v != 0 ? q->parent.v : q->ancestor.v;
}

/* Returns 1 if the query has a filter set that belongs to one of the appliers, a bit set of enum query_applier. */
static inline int query_has(const struct dtss_task_query *q, unsigned appliers)
{
#define X(kind, member, limit, part, applier, condition) || (appliers & QUERY_BY_##applier && q->member)
	return 0 QUERY_FIELDS(X);
#undef X
}

/* Returns 1 if the ID is among the query's IDs. */
static inline int query_has_id(const struct dtss_task_query *q, uint64_t id)
{
	for (size_t i = 0; i < q->id_count; i++)
		if (q->ids[i].v == id)
			return 1;
	return 0;
}

/* Checks the arrays of a query. Returns DTSS_OK, or DTSS_E_INVALID with static strings in *ret_problem. */
static inline int query_check(const struct dtss_task_query *q, struct dtss_problem *ret_problem)
{
	int valid = q->label_count == 0 || (q->label_count <= DTSS_LABELS_MAX && q->labels != NULL);

	if (q->id_count > DTSS_QUERY_IDS_MAX || (q->id_count > 0 && q->ids == NULL))
		return problem_say(ret_problem, DTSS_E_INVALID, "ids", "at most 500 task IDs", 0);
	for (size_t i = 0; valid && i < q->label_count; i++)
		valid = q->labels[i].name != NULL && q->labels[i].name[0] != '\0';
	return valid ? DTSS_OK :
		       problem_say(ret_problem, DTSS_E_INVALID, "labels", "at most 32 labels, each with a name", 0);
}

static inline int query_fold(char c)
{
	return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

/* Returns 1 if the name passes the query's search. */
static inline int query_in_name(const struct dtss_task_query *q, const char *name, size_t len)
{
	size_t wanted = q->search != NULL ? strlen(q->search) : 0, at, i;

	for (at = 0; at + wanted <= len; at++) {
		i = 0;
		while (i < wanted && query_fold(name[at + i]) == query_fold(q->search[i]))
			i++;
		if (i == wanted)
			return 1;
	}
	return 0;
}

/* A task without a name is listed, and found, by the start of its command. Set len to 0, then add each argument. */
struct query_command {
	size_t len;
	char text[1024];
};

/* Lists quote a command for a shell, so the search ignores the characters that quoting adds. */
static inline void query_command_add(struct query_command *c, const char *word, size_t len)
{
	if (c->len > 0 && c->len < sizeof c->text - 1)
		c->text[c->len++] = ' ';
	for (size_t i = 0; i < len && c->len < sizeof c->text - 1; i++)
		if (word[i] != '\'' && word[i] != '\\')
			c->text[c->len++] = word[i];
	c->text[c->len] = '\0';
}

/* Returns 1 if the command contains the search text. */
static inline int query_in_command(const char *search, const struct query_command *c)
{
	struct query_command wanted;
	const struct dtss_task_query q = { .search = wanted.text };

	wanted.len = 0;
	query_command_add(&wanted, search, strlen(search));
	return wanted.len > 0 && query_in_name(&q, c->text, c->len);
}

/* State and cause of a task in a byte, for whoever keeps one for each; 0: there is none. Causes from QUERY_CAUSES on look
 * alike. */
#define QUERY_CAUSES 15

static inline uint8_t query_mark(uint32_t state, uint32_t cause)
{
	return (uint8_t)(state | (cause < QUERY_CAUSES ? cause : QUERY_CAUSES) << 4);
}

/* Which of these bytes may pass: 1 for each. */
static inline void query_marks(const struct dtss_task_query *q, uint8_t ret_may[256])
{
	uint64_t causes = q->causes >> QUERY_CAUSES != 0 ? q->causes | 1u << QUERY_CAUSES : q->causes;
	uint32_t i;

	for (i = 0; i < 256; i++)
		ret_may[i] = i != 0 && (q->states == 0 || q->states >> (i & 15) & 1) &&
			     (causes == 0 || causes >> (i >> 4) & 1);
}

/* ---- copies, with the strings behind them ---- */

static inline size_t query_text_size(const char *text)
{
	return text != NULL ? strlen(text) + 1 : 0;
}

/* Returns the bytes that query_copy() needs. */
static inline size_t query_size(const struct dtss_task_query *q)
{
	size_t size = sizeof *q;

	for (size_t i = 0; i < q->label_count; i++)
		size += sizeof *q->labels + query_text_size(q->labels[i].name) + query_text_size(q->labels[i].value);
#define X(kind, member, limit, part, applier, condition) QUERY_IF_TEXT_##kind(size += query_text_size(q->member);)
	QUERY_FIELDS(X)
#undef X
	return size;
}

static inline const char *query_text(char **room, const char *text)
{
	char *copy = *room;
	size_t len = query_text_size(text);

	if (text == NULL)
		return NULL;
	memcpy(copy, text, len);
	*room += len;
	return copy;
}

/* Copies a query for a store, which has no IDs, into query_size() bytes that are aligned for the struct. */
static inline const struct dtss_task_query *query_copy(void *room, const struct dtss_task_query *q)
{
	struct dtss_task_query *copy = room;
	struct dtss_pair *labels = (struct dtss_pair *)(void *)(copy + 1);
	char *texts = (char *)(labels + q->label_count);

	*copy = *q;
	copy->labels = q->label_count > 0 ? labels : NULL;
	for (size_t i = 0; i < q->label_count; i++) {
		labels[i].name = query_text(&texts, q->labels[i].name);
		labels[i].value = query_text(&texts, q->labels[i].value);
	}
#define X(kind, member, limit, part, applier, condition)                                                               \
	QUERY_IF_TEXT_##kind(copy->member = query_text(&texts, q->member);)
	QUERY_FIELDS(X)
#undef X
	return copy;
}

/* What a filter of the first release asks for. */
static inline struct dtss_task_query query_of(const struct dtss_task_filter *f)
{
	struct dtss_task_query q;

	memset(&q, 0, sizeof q);
	q.size = sizeof q;
	q.states = f->states;
	q.limit = f->limit;
	q.after = f->after;
	q.queue = f->queue;
	q.name = f->name;
	q.label_name = f->label_name;
	q.label_value = f->label_value;
	return q;
}

/* The query of a LIST, FIND or ENDED, for a store: 1; 0: it is another operation; DTSS_E_INVALID. It may come from an older or a
 * newer library. */
static inline int query_import(struct dtss_task_query *dst, const struct dtss_store_op *op)
{
	const unsigned char *bytes;
	size_t i, size;

	memset(dst, 0, sizeof *dst);
	if (op->type == DTSS_STORE_LIST) {
		*dst = query_of(&op->u.list);
	} else if (op->type != DTSS_STORE_FIND && op->type != DTSS_STORE_ENDED) {
		return 0;
	} else if (op->u.find == NULL) {
		return DTSS_E_INVALID;
	} else {
		bytes = (const unsigned char *)op->u.find;
		size = op->u.find->size;
		memcpy(dst, op->u.find, size < sizeof *dst ? size : sizeof *dst);
		for (i = sizeof *dst; i < size; i++)
			if (bytes[i] != 0)
				return DTSS_E_INVALID;
		dst->size = sizeof *dst;
	}
	if (!(dst->flags & QUERY_HINTED)) {
		dst->owner = NULL;
		if (dst->flags != 0 || dst->label_count != 0 || dst->arg != NULL || query_wants_attached(dst))
			return DTSS_E_INVALID;
	}
	if (query_has(dst, QUERY_BY_NODE))
		return DTSS_E_INVALID;
	return dst->limit >= 1 && dst->limit <= DTSS_LIST_MAX && dst->order <= DTSS_ORDER_NEWEST ? 1 : DTSS_E_INVALID;
}

#endif
