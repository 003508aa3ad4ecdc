/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "core/engine.h"
#include "core/dispatch/prefetch.h"
#include "core/query/queue_health.h"

/*
 * What is counted as it happens, for monitors. It is no part of what is stored, and decides nothing.
 *
 * A queue is forgotten with its last task, its numbers are not: they stay for the next one of that name.
 */
struct tally *tally_get(struct dtss_sched *s, const struct intern *name)
{
	const char *text = name->text;
	struct tally *q;
	size_t i;

	DTSS_ASSERT(s->tally_count <= DTSS_QUEUE_STATS_MAX + 1);
	for (i = 0; i < s->tally_count && i < DTSS_QUEUE_STATS_MAX; i++)
		if (s->tallies[i]->hash == name->hash && strcmp(s->tallies[i]->name, text) == 0)
			return s->tallies[i];
	if (i == DTSS_QUEUE_STATS_MAX) {
		if (i < s->tally_count)
			return s->tallies[i];
		text = "";
	}
	q = sched_alloc(s, sizeof *q + strlen(text) + 1);
	if (!q)
		return NULL;
	memset(q, 0, sizeof *q);
	memcpy(q->name, text, strlen(text) + 1);
	q->stats.queue = text[0] ? q->name : NULL;
	q->hash = name->hash;
	q->size = sizeof *q + strlen(text) + 1;
	s->tallies[s->tally_count++] = q;
	DTSS_ASSERT(s->tally_count == i + 1);
	return q;
}

void tally_free_all(struct dtss_sched *s)
{
	DTSS_ASSERT(s->tally_count <= DTSS_QUEUE_STATS_MAX + 1);
	DTSS_ASSERT(s->tally_count || !s->tallies[0]);
	while (s->tally_count) {
		s->tally_count--;
		sched_free(s, s->tallies[s->tally_count], s->tallies[s->tally_count]->size);
	}
}

static inline void tally_span(struct dtss_spans *spans, uint64_t ns)
{
	uint64_t bound_ns = NS_PER_MS;
	size_t i = 0;

	while (i + 1 < DTSS_SPANS && ns > bound_ns) {
		bound_ns *= 4;
		i++;
	}
	DTSS_ASSERT(i < DTSS_SPANS);
	DTSS_ASSERT(i == 0 || ns > NS_PER_MS);
	spans->counts[i]++;
	spans->sum_us += ns / 1000;
}

static uint32_t tally_ms(uint64_t ns)
{
	return (uint32_t)(ns / NS_PER_MS);
}

void tally_loaded(struct task *t, uint64_t now_ns)
{
	DTSS_ASSERT(t->queue != NULL);
	DTSS_ASSERT(t->state != DTSS_TASK_NEW);
	t->queue->counts[t->state]++;
	if (!dtss_task_state_terminal(t->state))
		t->queue->tally->stats.tasks[t->state]++;
	if (t->state == DTSS_TASK_READY)
		queue_ready_add(t, now_ns);
}

void tally_move(struct dtss_time now, struct task *t, uint32_t from, uint32_t to)
{
	struct dtss_queue_stats *stats = &t->queue->tally->stats;

	DTSS_ASSERT(from == DTSS_TASK_NEW || stats->tasks[from] > 0);
	DTSS_ASSERT(to != DTSS_TASK_NEW);
	if (from == DTSS_TASK_NEW)
		stats->tasks[from]++;
	else
		stats->tasks[from]--;
	stats->tasks[to]++;
	t->queue->counts[from] -= from != DTSS_TASK_NEW;
	t->queue->counts[to]++;
	if (to == DTSS_TASK_LEASED && !prefetch_unstarted(task_live(t)))
		tally_span(&stats->waits, (uint32_t)(tally_ms(now.mono_ns) - t->ready_ms) * NS_PER_MS);
	if (from == DTSS_TASK_READY)
		queue_ready_remove(t);
	if (to == DTSS_TASK_READY)
		queue_ready_add(t, now.mono_ns);
}

void tally_started(struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	DTSS_ASSERT(t->tries != NULL);
	DTSS_ASSERT(task_live(t));
	if (prefetch_unstarted(task_live(t))) /* It has waited for a slot until now. */
		tally_span(&t->queue->tally->stats.waits, (uint32_t)(tally_ms(now.mono_ns) - t->ready_ms) * NS_PER_MS);
	else
		tally_span(&s->attempt_stats.starts, now.mono_ns - t->tries->phase_ns);
}

void tally_attempt(struct dtss_sched *s, const struct dtss_outcome *o)
{
	DTSS_ASSERT(o->cause > DTSS_CAUSE_NONE);
	DTSS_ASSERT(o->cause < DTSS_CAUSE_ENUM_END);
	if (o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0)
		s->attempt_stats.succeeded++;
	else
		s->attempt_stats.others[o->cause]++;
}

int dtss_sched_queue_stats(const struct dtss_sched *s, size_t i, struct dtss_queue_stats *ret_stats)
{
	size_t size = ret_stats->size < sizeof *ret_stats ? ret_stats->size : sizeof *ret_stats;

	if (i >= s->tally_count)
		return DTSS_E_NOT_FOUND;
	memcpy(ret_stats, &s->tallies[i]->stats, size);
	ret_stats->size = size;
	return DTSS_OK;
}

size_t queue_count(const struct dtss_sched *s)
{
	return s->queues.count;
}

const uint32_t *queue_next(const struct dtss_sched *s, size_t *cursor, const char **ret_name)
{
	const struct queue *q;
	void *item;

	if (!map_next(&s->queues, cursor, &item))
		return NULL;
	q = item;
	DTSS_ASSERT(q->refs > 0);
	DTSS_ASSERT(q->counts[DTSS_TASK_NEW] == 0);
	*ret_name = q->name->text;
	return q->counts;
}

int queue_has_keys(const struct dtss_sched *s, const char *name)
{
	const struct queue *q = queue_find(s, name);
	uint32_t others;

	if (!q)
		return 0;
	others = q->limit != NULL;
	for (size_t state = 0; state < DTSS_TASK_STATES; state++)
		others += q->counts[state];
	return q->refs > others;
}

void dtss_sched_attempt_stats(const struct dtss_sched *s, struct dtss_attempt_stats *ret_stats)
{
	size_t size = ret_stats->size < sizeof *ret_stats ? ret_stats->size : sizeof *ret_stats;

	memcpy(ret_stats, &s->attempt_stats, size);
	ret_stats->size = size;
}
