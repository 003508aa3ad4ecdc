/* SPDX-License-Identifier: MIT */
#include "core/dispatch/fair.h"
#include "core/owner/owner.h"
#include "core/query/queue_health.h"

/*
 * Turns, waiting times and reservations affect decisions but are not stored, so a trace needs them in its snapshot. Only an
 * active party has a turn, and each such party has a ready or running task. The task's section therefore carries the turns.
 */
#define FAIR_TURN_MAX (INT64_C(1) << 62)

enum fair_mark { FAIR_AGED = 1, FAIR_STARVED = 2 };

static int is_active(const struct task *t)
{
	return t->state == DTSS_TASK_READY || task_live(t) != NULL;
}

static int is_contested(const struct rotation *r, const struct party *p)
{
	return r->parties > 1 || r->start != 0 || r->finish != 0 || p->turn != 0;
}

int fair_snapshot_needed(const struct dtss_sched *s, const struct task *t)
{
	if (!is_active(t))
		return 0;
	if (starve_watched(s) || t->ready.starved || t->queue->fair.by_owner)
		return 1;
	return is_contested(&s->fair.shares, fair_share(s, t->queue)) ||
	       is_contested(&t->queue->fair.tenants, &t->lane->tenant->party);
}

static void put_turns(struct wire_out *out, const struct rotation *r, const struct party *p)
{
	wire_put64(out, (uint64_t)r->start);
	wire_put64(out, (uint64_t)r->finish);
	wire_put64(out, (uint64_t)p->turn);
}

static void put_owner_share(struct wire_out *out, const struct owner_queue *all, const struct owner_share *own)
{
	for (int i = 0; i < OWNER_RESOURCES; i++) {
		wire_put64(out, all->capacity[i]);
		wire_put64(out, own->last[i]);
	}
	wire_put64(out, all->measure_ms);
	wire_put64(out, all->updated_ms);
	wire_put64(out, all->mean);
	wire_put64(out, own->share);
	wire_put64(out, own->recent);
	wire_put64(out, own->rank);
}

static uint8_t fair_marks_of(const struct task *t)
{
	uint8_t marks = 0;

	if (t->ready.aged)
		marks |= FAIR_AGED;
	if (t->ready.starved)
		marks |= FAIR_STARVED;
	return marks;
}

void fair_snapshot_put(struct wire_out *out, const struct dtss_sched *s, const struct task *t)
{
	const struct worker *w = t->ready.starved ? reserve_find(s, t) : NULL;

	put_turns(out, &s->fair.shares, fair_share(s, t->queue));
	put_turns(out, &t->queue->fair.tenants, &t->lane->tenant->party);
	if (t->queue->fair.by_owner)
		put_owner_share(out, &t->queue->fair.owners, t->lane->tenant->owner);
	wire_put32(out, t->state == DTSS_TASK_READY && starve_watched(s) ? t->ready_ms : 0);
	wire_put8(out, fair_marks_of(t));
	for (; w != NULL && w->reserved_for == t; w = w->next_reserved)
		wire_put32(out, w->entry.slot + 1);
	wire_put32(out, 0);
}

static int64_t get_turn(struct wire_in *in)
{
	int64_t turn = (int64_t)wire_get64(in);

	return wire_in_range(in, turn >= -1 && turn < FAIR_TURN_MAX, 1, 1) != 0 && !in->failed ? turn : 0;
}

static void get_turns(struct wire_in *in, struct rotation *r, struct party *p)
{
	r->start = get_turn(in);
	r->finish = get_turn(in);
	p->turn = get_turn(in);
}

static void get_owner_share(struct wire_in *in, struct owner_queue *all, struct owner_share *own)
{
	for (int i = 0; i < OWNER_RESOURCES; i++) {
		all->capacity[i] = wire_get64(in);
		own->last[i] = wire_get64(in);
	}
	all->measure_ms = wire_get64(in);
	all->updated_ms = wire_get64(in);
	all->mean = wire_get64(in);
	own->share = wire_get64(in);
	own->recent = wire_get64(in);
	own->rank = wire_get64(in);
	(void)wire_in_range(in, (all->mean | own->share | own->recent) < 2 * OWNER_SHARE_MAX, 1, 1);
}

static int get_wait(struct wire_in *in, struct dtss_sched *s, struct task *t)
{
	uint32_t ready_ms = wire_get32(in), marks = wire_get8(in), slot = wire_get32(in);
	uint32_t allowed = (s->cfg.ageing_ms != 0 ? FAIR_AGED : 0) | FAIR_STARVED;

	if (t->state != DTSS_TASK_READY || (!starve_watched(s) && (ready_ms != 0 || marks == 0)))
		return (ready_ms | marks | slot) != 0 ? DTSS_E_CORRUPT : 0;
	if ((marks & ~allowed) != 0 || (slot != 0 && !(marks & FAIR_STARVED)))
		return DTSS_E_CORRUPT;
	if (starve_watched(s))
		queue_ready_backdate(t, t->ready_ms - ready_ms);
	starve_mark(s, t, (marks & FAIR_AGED) != 0, (marks & FAIR_STARVED) != 0);
	for (int count = 0; slot != 0; slot = wire_get32(in)) {
		struct worker *w = (struct worker *)pool_at(s->pool, slot - 1);

		if (w == NULL || w->reserved_for != NULL || ++count > RESERVE_WORKERS_MAX)
			return DTSS_E_CORRUPT;
		reserve_begin(s, w, t);
	}
	return 0;
}

int fair_snapshot_get(struct wire_in *in, struct dtss_sched *s, struct task *t)
{
	struct fair_queue *q = &t->queue->fair;

	if (!is_active(t))
		return DTSS_E_CORRUPT;
	get_turns(in, &s->fair.shares, q->weight != 0 ? &q->party : &s->fair.unweighted);
	get_turns(in, &q->tenants, &t->lane->tenant->party);
	if (q->by_owner)
		get_owner_share(in, &q->owners, t->lane->tenant->owner);
	if (t->lane->tenant->key != NULL)
		line_resort_tenant(t->lane->tenant);
	if (q->weight != 0)
		line_resort_queue(s, t->queue);
	return get_wait(in, s, t);
}
