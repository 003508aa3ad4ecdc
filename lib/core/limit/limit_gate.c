/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/limit/limit.h"

/*
 * L4: a full key must not block the tasks behind it. A ready task that reaches the head of its lane while one of its keys is
 * closed is diverted to the waiters of that key. A key has separate waiters for each lane, because lanes are ranked and
 * placed independently.
 *
 *      lane ── next in line, key closed ──► waiters
 *        ▲                                     │
 *        └──── the best one, as the scout ─────┘   while the key is open
 *
 * When the scout leaves dispatch, the next one follows. The best task that may start is therefore always in dispatch.
 *
 * If two keys took turns in being closed, a whole backlog would move between them at each turn. Tasks with the same set of
 * several keys are therefore peers: only the best one, their scout, waits for a key, and the others wait behind it.
 *
 * Where a task waits does not affect any decision. It is neither stored nor part of a snapshot.
 */
struct waiters {
	struct limiter *limiter; /* NULL: peers, which always have a scout */
	struct task *scout;
	const void *lane;
	uint64_t aged;
	uint64_t hash;
	struct waiters *next, **link; /* in the limiter's list */
	struct ready ready;
};

struct waiters_name {
	const struct limiter *limiter;
	const struct task *task;
};

static int limiter_blocks(const struct limiter *g, const struct dtss_time *now)
{
	return g->closed && (!now || g->kind != LIMITER_RATE || bucket_wait_ms(g->limit, *now) > 0);
}

const struct limiter *limit_blocker(const struct task *t, const struct dtss_time *now)
{
	const struct limit_use *u = t->limits;
	const struct limit *queue = fair_hides(t->queue, t->lane->requirement) ? t->queue->limit : NULL;

	for (int kind = 0; queue && kind < LIMITER_KINDS; kind++)
		if (limiter_blocks(&queue->limiters[kind], now))
			return &queue->limiters[kind];
	if (!u)
		return NULL;
	if (u->debounce && u->debounce->successor == t)
		return &u->debounce->limiters[LIMITER_CONCURRENCY];
	for (size_t i = 0; i < u->count; i++)
		if (limiter_blocks(u->slots[i].limiter->counted, now))
			return u->slots[i].limiter->counted;
	return NULL;
}

int limit_closed(const struct task *t)
{
	return limit_blocker(t, NULL) != NULL;
}

static int peers_same_keys(const struct limit_use *a, const struct limit_use *b)
{
	if (a->count != b->count)
		return 0;
	for (size_t i = 0; i < a->count; i++)
		if (a->slots[i].limiter != b->slots[i].limiter)
			return 0;
	return 1;
}

static int waiters_equal(const void *item, const void *key)
{
	const struct waiters *w = item;
	const struct waiters_name *n = key;

	return w->limiter == n->limiter && w->lane == n->task->lane && w->aged == n->task->ready.aged &&
	       (w->limiter || peers_same_keys(w->scout->limits, n->task->limits));
}

/* Returns the waiters of the task's lane for a limiter, or its peers if g is NULL. New peers have t as their scout. */
static struct waiters *waiters_get(struct dtss_sched *s, struct limiter *g, struct task *t)
{
	const struct waiters_name name = { g, t };
	uint64_t hash = hash_word(hash_word((uintptr_t)t->lane) ^ (uintptr_t)g);
	struct waiters *w;

	for (size_t i = 0; !g && i < t->limits->count; i++)
		hash = hash_word(hash ^ (uintptr_t)t->limits->slots[i].limiter);
	w = map_find(&s->limits.waiters, hash, waiters_equal, &name);
	if (w)
		return w;
	w = map_reserve(&s->limits.waiters, &s->mem, 1) == 0 ? sched_alloc(s, sizeof *w) : NULL;
	if (!w)
		return NULL;
	*w = (struct waiters){ .limiter = g, .lane = t->lane, .aged = t->ready.aged, .hash = hash };
	ready_init(&w->ready);
	map_insert(&s->limits.waiters, hash, w);
	if (!g) {
		w->scout = t;
		t->limits->peers = w;
		return w;
	}
	w->next = g->waiters;
	w->link = &g->waiters;
	if (w->next)
		w->next->link = &w->next;
	g->waiters = w;
	return w;
}

static void waiters_dismiss_scout(struct waiters *w)
{
	if (w->scout)
		*(w->limiter ? &w->scout->limits->waiters : &w->scout->limits->peers) = NULL;
	w->scout = NULL;
}

static void waiters_free(struct dtss_sched *s, struct waiters *w)
{
	DTSS_ASSERT(w->ready.count == 0);
	waiters_dismiss_scout(w);
	if (w->limiter) {
		*w->link = w->next;
		if (w->next)
			w->next->link = w->link;
	}
	map_remove(&s->limits.waiters, w->hash, w);
	sched_free(s, w, sizeof *w);
}

/* Replaces the scout by the best of the waiters. Frees them if none remains. */
static void waiters_send_scout(struct dtss_sched *s, struct waiters *w)
{
	struct task *t = (struct task *)ready_head(&w->ready);

	waiters_dismiss_scout(w);
	w->scout = t;
	if (t) {
		ready_remove(&w->ready, &t->ready);
		dispatch_queue(s, t);
	}
	if (!w->ready.count)
		waiters_free(s, w);
}

void waiters_wake(struct dtss_sched *s, struct limiter *g)
{
	for (struct waiters *w = g->waiters, *next; w; w = next) {
		next = w->next;
		if (!w->scout)
			waiters_send_scout(s, w);
	}
}

void waiters_flush(struct dtss_sched *s, struct limiter *g)
{
	while (g->waiters)
		waiters_send_scout(s, g->waiters);
}

static int waiters_leave(struct dtss_sched *s, struct waiters **place, struct task *t)
{
	struct waiters *w = *place;

	if (!w)
		return 0;
	if (w->scout == t) {
		if (w->limiter && w->limiter->closed)
			waiters_dismiss_scout(w);
		else
			waiters_send_scout(s, w);
		return 0;
	}
	*place = NULL;
	ready_remove(&w->ready, &t->ready);
	if (!w->ready.count)
		waiters_free(s, w);
	return 1;
}

int limit_unqueue(struct dtss_sched *s, struct task *t)
{
	int diverted = waiters_leave(s, &t->limits->waiters, t);

	return waiters_leave(s, &t->limits->peers, t) || diverted;
}

int limit_divert(struct dtss_sched *s, struct task *t)
{
	const struct limiter *closed = limit_blocker(t, NULL);
	struct limiter *g = (struct limiter *)(closed ? closed : limit_kept(s, t));
	struct limit_use *u = t->limits;
	struct waiters *peers = NULL, *w;

	DTSS_ASSERT(g && g->limit->type != LIMIT_QUEUE); /* Dispatch does not look at a closed queue. */
	if (u->count > 1 && g->limit->type == LIMIT_KEY) {
		peers = u->peers ? u->peers : waiters_get(s, NULL, t);
		if (!peers)
			return DTSS_E_NOMEM;
	}
	if (peers && ready_before(&peers->scout->ready, &t->ready)) {
		dispatch_unqueue(s, t);
		ready_push(&peers->ready, &t->ready);
		u->peers = peers;
		return 0;
	}
	w = waiters_get(s, g, t);
	if (!w)
		return DTSS_E_NOMEM;
	if (!closed)
		keep_watch(s, g);
	if (peers)
		waiters_dismiss_scout(peers);
	waiters_dismiss_scout(w); /* The task may rank ahead of that scout. */
	dispatch_unqueue(s, t);
	ready_push(&w->ready, &t->ready);
	u->waiters = w;
	u->peers = peers;
	if (peers)
		peers->scout = t;
	return 0;
}

/* L4: a diverted task waits for a closed or reserved key, or behind a scout that ranks ahead of it. */
int waiters_sound(const struct task *t)
{
	const struct waiters *w = t->limits->waiters, *peers = t->limits->peers;

	if ((w || peers) && t->state != DTSS_TASK_READY)
		return 0;
	if (w && w->scout != t &&
	    !(w->scout ? ready_before(&w->scout->ready, &t->ready) :
			 w->limiter->closed || w->limiter->limit->keep.link))
		return 0;
	return !peers || peers->scout == t || ready_before(&peers->scout->ready, &t->ready);
}
