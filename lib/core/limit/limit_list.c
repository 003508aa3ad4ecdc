/* SPDX-License-Identifier: MIT */
#include "base/sort.h"
#include "core/limit/limit.h"

/* Views of queues and keys. */
static int queue_describe(const struct queue *q, struct dtss_queue_view *ret_view)
{
	struct dtss_queue_view v = { .size = ret_view->size < sizeof v ? ret_view->size : sizeof v };

	if (!q)
		return DTSS_E_NOT_FOUND;
	v.queue = q->name->text;
	v.waiting = q->waiting + q->prefetched;
	v.ready = q->counts[DTSS_TASK_READY] + q->prefetched;
	v.running = q->fair.party.running - q->prefetched;
	if (q->limit) {
		const struct quota *rate = &q->limit->limiters[LIMITER_RATE].quota;

		v.paused = q->limit->paused;
		v.concurrency = q->limit->limiters[LIMITER_CONCURRENCY].quota.count;
		v.rate_count = rate->count;
		v.rate_period_ms = rate->period_ms;
		v.rate_burst = rate->burst;
		v.max_waiting = q->limit->max_waiting;
		v.weight = q->limit->weight;
		v.policy = q->policy;
	}
	memcpy(ret_view, &v, v.size);
	return 0;
}

/* A queue also stays in the table for the idempotency keys of its finished tasks. */
static int queue_in_use(const struct queue *q)
{
	return q->waiting || q->counts[DTSS_TASK_RUNNING] || q->fair.party.running ||
	       (q->limit && q->limit->configured);
}

int dtss_sched_queue_get(struct dtss_sched *s, const char *queue, struct dtss_queue_view *ret_view)
{
	const struct queue *q = queue_find(s, queue);

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	return queue_describe(q && queue_in_use(q) ? q : NULL, ret_view);
}

static int queue_listed_before(const void *a, const void *b)
{
	return strcmp(((const struct queue *)a)->name->text, ((const struct queue *)b)->name->text) < 0;
}

int dtss_sched_queue_next(struct dtss_sched *s, const char *after, struct dtss_queue_view *ret_view)
{
	const struct queue *q = after ? queue_find(s, after) : NULL;
	size_t cursor = 0;
	void *item;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!s->first_queue) {
		while (map_next(&s->queues, &cursor, &item)) {
			((struct queue *)item)->next_by_name = s->first_queue;
			s->first_queue = item;
		}
		s->first_queue = sort_list(s->first_queue, offsetof(struct queue, next_by_name), queue_listed_before);
	}
	q = q ? q : s->first_queue;
	while (q && (!queue_in_use(q) || (after && strcmp(q->name->text, after) <= 0)))
		q = q->next_by_name;
	return queue_describe(q, ret_view);
}

static int limit_compare(const struct limit *l, const char *name, const char *owner)
{
	int order = strcmp(l->name, name);

	return order ? order : strcmp(l->owner, owner);
}

static int limit_listed_before(const void *a, const void *b)
{
	const struct limit *other = b;

	return limit_compare(a, other->name, other->owner) < 0;
}

static int limit_wanted(const struct limit *l, const struct dtss_limit_query *q)
{
	if (l->type != LIMIT_KEY || (l->root && l->root->shared && !l->configured))
		return 0;
	if (!l->configured && !l->limiters[LIMITER_CONCURRENCY].tasks && !l->limiters[LIMITER_RATE].tasks)
		return 0;
	if (q->key && strcmp(l->name, q->key) != 0)
		return 0;
	if (q->owner && !l->shared && strcmp(l->owner, q->owner) != 0)
		return 0;
	return !q->after_key || limit_compare(l, q->after_key, q->after_owner ? q->after_owner : "") > 0;
}

/* Sorts the list and keeps at most `most` entries. Returns the last one that is kept. */
static const struct limit *limits_keep_first(struct limit **first, size_t *count, size_t most)
{
	struct limit *last;

	*first = sort_list(*first, offsetof(struct limit, next_listed), limit_listed_before);
	if (*count <= most)
		return NULL;
	last = *first;
	for (*count = 1; *count < most; ++*count)
		last = last->next_listed;
	last->next_listed = NULL;
	return last;
}

/* Finds the first `most` keys in one pass over the table. */
static struct limit *limits_select(struct dtss_sched *s, const struct dtss_limit_query *q, size_t most, size_t *count)
{
	const struct limit *bound = NULL;
	struct limit *first = NULL;
	size_t cursor = 0;
	void *item;

	while (map_next(&s->limits.table, &cursor, &item)) {
		struct limit *l = item;

		if (!limit_wanted(l, q) || (bound && limit_listed_before(bound, l)))
			continue;
		l->next_listed = first;
		first = l;
		if (++*count == 2 * most)
			bound = limits_keep_first(&first, count, most);
	}
	(void)limits_keep_first(&first, count, most);
	return first;
}

static struct dtss_limit_view limit_describe(const struct limit *l, struct dtss_time now)
{
	const struct limiter *slots = &l->limiters[LIMITER_CONCURRENCY], *rate = &l->limiters[LIMITER_RATE];
	struct dtss_limit_view v = { .size = sizeof v, .key = l->name, .owner = l->owner[0] ? l->owner : NULL };

	if (limiter_overridden(slots))
		v.overridden |= DTSS_SHARE_CONCURRENCY;
	if (limiter_overridden(rate))
		v.overridden |= DTSS_SHARE_RATE;
	v.shared = l->shared;
	/* An override is not in force if all tasks name the key as the other kind. */
	if (slots->tasks || !rate->tasks)
		v.concurrency = slots->quota.count;
	if (rate->tasks || !slots->tasks) {
		v.rate_count = rate->quota.count;
		v.rate_period_ms = rate->quota.period_ms;
		v.rate_burst = rate->quota.burst;
	}
	v.running = (uint64_t)slots->running + rate->running;
	v.waiting = (uint64_t)slots->tasks + rate->tasks - rate->twins - v.running;
	v.next_ms = bucket_wait_ms(l, now);
	return v;
}

int dtss_sched_limit_list(struct dtss_sched *s, struct dtss_time now, const struct dtss_limit_query *query,
			  const struct dtss_limit_view **ret_views, size_t *ret_count)
{
	struct dtss_limit_query q = { .size = sizeof q };
	struct dtss_limit_view *views;
	const struct limit *l;
	size_t most, found = 0, count = 0;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (query && size_import(&q, sizeof q, query) != 0)
		return sched_problem(s, DTSS_E_INVALID, "size", "a struct size that this library version supports", 0);
	if (q.limit > DTSS_LIST_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "limit", "at most 1000", 0);
	if (q.after_owner && !q.after_key)
		return sched_problem(s, DTSS_E_INVALID, "after_owner", "after_key as well", 0);
	most = q.limit ? (size_t)q.limit : DTSS_LIST_MAX;
	l = limits_select(s, &q, most + 1, &found);
	views = sched_view_room(s, found * sizeof *views);
	if (!views)
		return DTSS_E_NOMEM;
	for (; l && count < most; l = l->next_listed)
		views[count++] = limit_describe(l, now);
	*ret_views = views;
	*ret_count = count;
	return found > most;
}
