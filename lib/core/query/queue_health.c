/* SPDX-License-Identifier: MIT */
#include "core/query/queue_health.h"
#include "codec/share.h"
#include "core/dispatch/fair.h"

/*
 * The health of a queue is only for monitors. It affects no decision, so no record, snapshot or digest has it.
 *
 * The dispatch order cannot tell the oldest ready task, because priorities, tenants and limits divide it. Each queue therefore
 * lists its ready tasks a second time.
 *
 * The verdict looks at a number of attempts instead of a period, so a recovery shows at once however long the outage was.
 */
#define HEALTH_ATTEMPTS 50     /* that are remembered */
#define HEALTH_FAILURES_MIN 20 /* Fewer do not make a queue failing. */
#define HEALTH_RECOVERY 5      /* successes in a row */
#define HEALTH_EXPIRY_NS (NS_PER_MS * 1000 * 60 * 15)
#define READY_MS_MASK ((UINT64_C(1) << 40) - 1) /* A task has room for 40 bits of its ready time, or 34 years. */

static uint64_t ready_since_ms(const struct task *t)
{
	return (uint64_t)t->ready_ms_high << 32 | t->ready_ms;
}

static void ready_set_since(struct task *t, uint64_t ms)
{
	t->ready_ms = (uint32_t)ms;
	t->ready_ms_high = (uint8_t)(ms >> 32);
}

void queue_ready_backdate(struct task *t, uint32_t ms)
{
	ready_set_since(t, ready_since_ms(t) - ms);
}

void queue_ready_add(struct task *t, uint64_t now_ns)
{
	struct queue *q = t->queue;

	ready_set_since(t, now_ns / NS_PER_MS);
	t->older_ready = q->newest_ready;
	t->newer_ready = NULL;
	*(q->newest_ready ? &q->newest_ready->newer_ready : &q->oldest_ready) = t;
	q->newest_ready = t;
}

void queue_ready_remove(struct task *t)
{
	struct queue *q = t->queue;

	DTSS_ASSERT((t->older_ready == NULL) == (q->oldest_ready == t));
	DTSS_ASSERT((t->newer_ready == NULL) == (q->newest_ready == t));
	*(t->older_ready ? &t->older_ready->newer_ready : &q->oldest_ready) = t->newer_ready;
	*(t->newer_ready ? &t->newer_ready->older_ready : &q->newest_ready) = t->older_ready;
}

/* A queue is freed with its last task, but its own tally is not. */
static struct recent_attempts *recent_of(struct queue *q)
{
	return q->tally->stats.queue ? &q->tally->recent : &q->recent;
}

void queue_count_attempt(struct dtss_time now, struct queue *q, int has_failed)
{
	struct recent_attempts *recent = recent_of(q);

	if (now.mono_ns >= recent->expires_ns)
		recent->count = 0;
	recent->failures = recent->failures << 1 | (has_failed != 0);
	recent->count += recent->count < HEALTH_ATTEMPTS;
	if (has_failed) {
		recent->expires_ns = now.mono_ns + HEALTH_EXPIRY_NS;
		q->tally->stats.attempts_failed++;
	} else {
		q->tally->stats.attempts_succeeded++;
	}
}

/* q is NULL if only the queue's tally is left. */
static struct dtss_queue_health health_of(const struct dtss_sched *s, struct dtss_time now, const struct queue *q,
					  const struct recent_attempts *recent)
{
	/* Without tasks, no further success can follow, so the last one is enough. */
	const uint32_t successes = q && (q->waiting || q->fair.party.running) ? HEALTH_RECOVERY : 1;
	const int has_recovered = recent->failures % (1U << successes) == 0;
	struct dtss_queue_health h = { .recent_attempts = now.mono_ns < recent->expires_ns ? recent->count : 0 };

	for (uint32_t i = 0; i < h.recent_attempts; i++)
		h.recent_failures += recent->failures >> i & 1;
	h.failing = h.recent_failures >= HEALTH_FAILURES_MIN && 2 * h.recent_failures > h.recent_attempts &&
		    !has_recovered;
	if (q && q->oldest_ready) {
		/* Loaded tasks are listed by ID, and ageing only estimates how long they waited under the last leader. */
		const uint64_t waited_ms = (now.mono_ns / NS_PER_MS - ready_since_ms(q->oldest_ready)) & READY_MS_MASK;
		const uint64_t led_ms = now.mono_ns / NS_PER_MS - s->led_ns / NS_PER_MS;

		h.oldest_ready_ms = waited_ms < led_ms ? waited_ms : led_ms;
	}
	return h;
}

static void health_of_further_queues(const struct dtss_sched *s, struct dtss_time now, struct dtss_queue_health *sum)
{
	size_t cursor = 0;
	void *item;

	while (map_next(&s->queues, &cursor, &item)) {
		const struct queue *q = item;

		if (!q->tally->stats.queue)
			*sum = share_add_health(*sum, health_of(s, now, q, &q->recent));
	}
}

void dtss_sched_queue_health(const struct dtss_sched *s, struct dtss_time now, const char *queue,
			     struct dtss_queue_health *ret_health)
{
	struct queue *q = queue ? queue_find(s, queue) : NULL;

	*ret_health = (struct dtss_queue_health){ 0 };
	if (!queue)
		health_of_further_queues(s, now, ret_health);
	else if (q)
		*ret_health = health_of(s, now, q, recent_of(q));
	else
		for (size_t i = 0; i < s->tally_count; i++)
			if (strcmp(s->tallies[i]->name, queue) == 0)
				*ret_health = health_of(s, now, NULL, &s->tallies[i]->recent);
}
