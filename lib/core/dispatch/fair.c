/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/owner/owner.h"

/*
 * S21: the party with the fewest running attempts per weight is served first. Turns break ties, as in stride scheduling
 * (Waldspurger, Weihl, 1995): being served moves a party's turn back by a stride that is inverse to its weight.
 *
 * A party that becomes active gets the turn just before the party that was served last. It therefore goes before a backlog,
 * but a stream of new parties cannot keep that backlog waiting. An idle party has no state, and a party without rivals keeps
 * the turn 0.
 */
#define FAIR_STRIDE (INT64_C(1) << 26) /* Turns last for 2^37 assignments without a pause in the competition. */

const struct party *fair_share(const struct dtss_sched *s, const struct queue *q)
{
	return q->fair.weight != 0 ? &q->fair.party : &s->fair.unweighted;
}

int fair_same_party(const struct dtss_sched *s, const struct task *a, const struct task *b)
{
	return a->queue == b->queue ? a->lane->tenant == b->lane->tenant :
				      fair_share(s, a->queue) == fair_share(s, b->queue);
}

int fair_compare(const struct party *a, uint32_t a_weight, const struct party *b, uint32_t b_weight)
{
	uint64_t a_usage = (uint64_t)a->running * (b_weight != 0 ? b_weight : 1);
	uint64_t b_usage = (uint64_t)b->running * (a_weight != 0 ? a_weight : 1);

	if (a_usage != b_usage)
		return a_usage < b_usage ? -1 : 1;
	return (a->turn > b->turn) - (a->turn < b->turn);
}

static void rotation_join(struct rotation *r, struct party *p)
{
	if (r->parties++ == 0)
		r->start = r->finish = p->turn = 0;
	else
		p->turn = r->finish - 1;
}

static void rotation_serve(struct rotation *r, struct party *p, uint32_t weight)
{
	DTSS_ASSERT(p->active > 0 && r->parties > 0);
	if (r->parties == 1) {
		r->start = r->finish = p->turn = 0;
		return;
	}
	r->start = p->turn > r->start + 2 ? p->turn : r->start + 2; /* This leaves room for a party that joins. */
	r->finish = p->turn = r->start + FAIR_STRIDE / (weight != 0 ? weight : 1);
}

static inline void party_add(struct rotation *r, struct party *p, uint32_t active, uint32_t running)
{
	if (p->active == 0)
		rotation_join(r, p);
	p->active += active;
	p->running += running;
}

static inline void party_subtract(struct rotation *r, struct party *p, uint32_t active, uint32_t running)
{
	p->active -= active;
	p->running -= running;
	r->parties -= p->active == 0;
}

static inline void fair_add(struct dtss_sched *s, const struct task *t, uint32_t running)
{
	struct fair_queue *q = &t->queue->fair;

	party_add(&s->fair.shares, q->weight != 0 ? &q->party : &s->fair.unweighted, 1, running);
	party_add(&q->tenants, &t->lane->tenant->party, 1, running);
	if (t->lane->tenant->owner != NULL)
		owner_count(t, 1, running);
	if (q->weight == 0) {
		q->party.active++;
		q->party.running += running;
	}
}

static inline void fair_subtract(struct dtss_sched *s, const struct task *t, uint32_t running)
{
	struct fair_queue *q = &t->queue->fair;

	party_subtract(&s->fair.shares, q->weight != 0 ? &q->party : &s->fair.unweighted, 1, running);
	party_subtract(&q->tenants, &t->lane->tenant->party, 1, running);
	if (t->lane->tenant->owner != NULL)
		owner_count(t, -1, running);
	if (q->weight == 0) {
		q->party.active--;
		q->party.running -= running;
	}
}

/* A party that becomes active has no ready task yet, so its new turn changes no heap. */
void fair_count_ready(struct dtss_sched *s, const struct task *t, int change)
{
	if (change > 0)
		fair_add(s, t, 0);
	else
		fair_subtract(s, t, 0);
}

/* The unweighted share and the keyless tenant are not in any heap, so tasks that use neither feature pay nothing more. */
void fair_count_running(struct dtss_sched *s, const struct task *t, int change)
{
	if (change > 0)
		fair_add(s, t, 1);
	else
		fair_subtract(s, t, 1);
	if (t->queue->fair.weight != 0)
		line_resort_queue(s, t->queue);
	if (t->lane->tenant->key != NULL)
		line_resort_tenant(t->lane->tenant);
}

void fair_served(struct dtss_sched *s, const struct task *t)
{
	struct fair_queue *q = &t->queue->fair;

	rotation_serve(&s->fair.shares, q->weight != 0 ? &q->party : &s->fair.unweighted, q->weight);
	rotation_serve(&q->tenants, &t->lane->tenant->party, 1);
}

void fair_set_weight(struct dtss_sched *s, struct queue *q, uint32_t weight)
{
	struct party *own = &q->fair.party;

	if (weight == q->fair.weight)
		return;
	if (own->active > 0 && q->fair.weight == 0) {
		party_subtract(&s->fair.shares, &s->fair.unweighted, own->active, own->running);
		rotation_join(&s->fair.shares, own);
	} else if (own->active > 0 && weight == 0) {
		s->fair.shares.parties--;
		party_add(&s->fair.shares, &s->fair.unweighted, own->active, own->running);
	}
	q->fair.weight = weight;
	line_resort_queue(s, q);
}

void fair_set_closed(struct dtss_sched *s, struct queue *q, enum queue_gate closed)
{
	if (q->fair.closed == closed)
		return;
	s->due_at_once |= closed < q->fair.closed;
	q->fair.closed = (uint8_t)closed;
	line_resort_queue(s, q);
}
