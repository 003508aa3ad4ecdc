/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/bits.h"
#include "sim/checker/judge_impl.h"

/*
 * S21, L4: fair share, ageing, reservations and tag preferences. Usage is counted anew from the live attempts for each
 * comparison, so a charge that the engine leaks shows as a wrong order. Reservations and the marks of long waits leave no
 * event. The checker therefore tells apart what is sure from what is possible, and objects only to what is surely wrong.
 */
#define FAIR_SLACK_NS (10 * NS_PER_MS) /* Timers and waiting times are rounded. */

void judge_fair_spec(struct sim *s, struct judge_task *t, const struct dtss_task_spec *spec)
{
	t->fair.tenant = spec->fair_key != NULL ? (uint32_t)(spec->fair_key[0] - '0') : 0;
	DTSS_ASSERT(t->fair.tenant < SIM_TENANTS);
	for (size_t i = 0; i < spec->prefer_tag_count; i++)
		t->fair.prefer |= judge_tag_bit(s, spec->prefer_tags[i]);
	for (size_t i = 0; i < spec->avoid_tag_count; i++)
		t->fair.avoid |= judge_tag_bit(s, spec->avoid_tags[i]);
}

void judge_fair_ready(struct sim *s, struct judge_task *t)
{
	t->fair.ready_ns = s->judge.event_ns;
	t->fair.ready_reign = s->judge.reign.count;
	t->fair.ready_gift = s->judge.gifts;
}

/* A new leader estimates earlier waits from the records, so those have no upper bound here. */
static int may_have_waited(const struct sim *s, const struct judge_task *t, uint64_t ms, uint64_t now_ns)
{
	return ms != 0 && (t->fair.ready_reign != s->judge.reign.count || t->fair.ready_ns == 0 || now_ns == 0 ||
			   now_ns + FAIR_SLACK_NS >= t->fair.ready_ns + ms * NS_PER_MS);
}

static int has_waited(const struct sim *s, const struct judge_task *t, uint64_t ms)
{
	uint64_t since_ns = t->fair.ready_reign == s->judge.reign.count ? t->fair.ready_ns : s->judge.fair.lead_ns;

	return ms != 0 && since_ns != 0 && s->judge.event_ns >= since_ns + ms * NS_PER_MS + FAIR_SLACK_NS;
}

static int may_be_aged(const struct sim *s, const struct judge_task *t)
{
	return may_have_waited(s, t, s->judge.cfg.ageing_ms, s->judge.event_ns);
}

static int is_aged(const struct sim *s, const struct judge_task *t)
{
	return has_waited(s, t, s->judge.cfg.ageing_ms);
}

static int same_queue(const struct judge_task *a, const struct judge_task *b)
{
	return strcmp(a->queue, b->queue) == 0;
}

/* Only the queues of jobs have weights and fair keys. All others have the number SIM_QUEUES. */
static uint32_t queue_number(const struct judge_task *t)
{
	return t->queue[0] == 'q' && t->queue[1] >= '0' && t->queue[1] < '0' + SIM_QUEUES ?
		       (uint32_t)(t->queue[1] - '0') :
		       SIM_QUEUES;
}

static int is_by_owner(const struct sim_judge *j, const struct judge_task *t)
{
	return queue_number(t) < SIM_QUEUES && j->limits.queues[queue_number(t)].by_owner;
}

static uint64_t owner_gift(const struct sim_judge *j, const struct judge_task *t)
{
	return queue_number(t) < SIM_QUEUES ? j->limits.owner_gift[queue_number(t)] : 0;
}

int judge_waited_by_owner(const struct sim_judge *j, const struct judge_task *t)
{
	return t->fair.ready_gift < owner_gift(j, t);
}

static int same_tenant(const struct sim_judge *j, const struct judge_task *a, const struct judge_task *b)
{
	if (is_by_owner(j, a) && (a->keys.owned || b->keys.owned))
		return same_queue(a, b) && a->keys.owned == b->keys.owned;
	return same_queue(a, b) && a->fair.tenant == b->fair.tenant;
}

static uint64_t tenant_running(const struct sim_judge *j, const struct judge_task *t)
{
	uint64_t running = 0;

	for (uint32_t i = 0; i < j->list_count[JUDGE_LIVE]; i++)
		running += (uint64_t)same_tenant(j, &j->tasks[JUDGE_AT(j->live[i])], t);
	return running;
}

/* All unweighted queues are the share SIM_QUEUES. */
static uint32_t share_of(const struct sim_judge *j, const struct judge_task *t)
{
	uint32_t queue = queue_number(t);

	return queue < SIM_QUEUES && j->limits.queues[queue].weight != 0 ? queue : SIM_QUEUES;
}

/* Returns the running attempts of one share times the weight of another, to compare without division. */
static uint64_t share_usage(const struct sim_judge *j, uint32_t share, uint32_t other)
{
	uint64_t running = 0;

	for (uint32_t i = 0; i < j->list_count[JUDGE_LIVE]; i++)
		running += share_of(j, &j->tasks[JUDGE_AT(j->live[i])]) == share;
	return running * (other < SIM_QUEUES ? j->limits.queues[other].weight : 1);
}

/* Returns the number of the tenant's last assignment under this leader, or 0. */
static uint64_t *tenant_served(struct sim *s, const struct judge_task *t)
{
	return &s->judge.fair.served[queue_number(t)][t->fair.tenant];
}

static int tenant_is_ahead(struct sim *s, const struct judge_task *u, const struct judge_task *t)
{
	uint64_t own = tenant_running(&s->judge, u), other = tenant_running(&s->judge, t);

	/* Capacities and recent usage leave no event. An owner that this leader has not served is ranked by its share alone. */
	if (is_by_owner(&s->judge, t))
		return own == 0 && other > 0 && !u->keys.owned && *tenant_served(s, u) == 0;
	if (own != other || *tenant_served(s, t) < owner_gift(&s->judge, t)) /* A switch starts the turns anew. */
		return own < other;
	return *tenant_served(s, t) > *tenant_served(s, u) && *tenant_served(s, t) > u->fair.ready_gift;
}

/* Of two tasks that compete at the same priority, an aged one goes first, and then the earlier place. */
static int is_older(const struct sim *s, uint64_t u_id, uint64_t t_id)
{
	const struct judge_task *u = &s->judge.tasks[JUDGE_AT(u_id)], *t = &s->judge.tasks[JUDGE_AT(t_id)];

	if (!may_be_aged(s, t))
		return is_aged(s, u) || judge_is_earlier(u, t);
	return is_aged(s, u) && judge_is_earlier(u, t);
}

/* The queue of t may owe its turn to a task of another tenant. */
static int is_older_than_queue(const struct sim *s, uint64_t u_id, uint64_t t_id)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *t = &j->tasks[JUDGE_AT(t_id)];

	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++) {
		const struct judge_task *x = &j->tasks[JUDGE_AT(j->ready[i])];

		if (same_queue(x, t) && !same_tenant(j, x, t) && !is_older(s, u_id, j->ready[i]))
			return 0;
	}
	return is_older(s, u_id, t_id);
}

int judge_fair_ahead(struct sim *s, uint64_t u_id, uint64_t t_id)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *u = &j->tasks[JUDGE_AT(u_id)], *t = &j->tasks[JUDGE_AT(t_id)];
	uint32_t u_share = share_of(j, u), t_share = share_of(j, t);

	if (!is_aged(s, u) && (may_be_aged(s, t) || u->priority < t->priority))
		return 0;
	if (!may_be_aged(s, u) && u->priority > t->priority)
		return 1;
	if (u_share != t_share)
		return share_usage(j, u_share, t_share) < share_usage(j, t_share, u_share);
	if (!same_queue(u, t))
		return is_older_than_queue(s, u_id, t_id);
	return same_tenant(j, u, t) ? is_older(s, u_id, t_id) : tenant_is_ahead(s, u, t);
}

int judge_fair_peers(const struct sim *s, const struct judge_task *u, const struct judge_task *t)
{
	const struct sim_judge *j = &s->judge;
	const int is_one_party = same_queue(u, t) ?
					 same_tenant(j, u, t) :
					 !draw_is_fair(s) && !is_by_owner(j, t) && share_of(j, u) == share_of(j, t);

	return is_one_party && (is_aged(s, u) || (u->priority == t->priority && !may_be_aged(s, t)));
}

static int needs_resources(const struct sim_judge *j, const struct judge_task *t)
{
	for (uint32_t i = 0; i < JUDGE_RESOURCES_MAX; i++)
		if (j->requirements[t->requirement].amounts[i] != 0)
			return 1;
	return 0;
}

int judge_may_reserve(const struct sim *s, const struct judge_task *t, uint64_t now_ns)
{
	return (judge_waited_by_owner(&s->judge, t) || may_have_waited(s, t, s->judge.cfg.reserve_ms, now_ns)) &&
	       needs_resources(&s->judge, t);
}

int judge_any_may_reserve(const struct sim *s)
{
	const struct sim_judge *j = &s->judge;

	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++)
		if (judge_may_reserve(s, &j->tasks[JUDGE_AT(j->ready[i])], j->event_ns))
			return 1;
	return 0;
}

/* Returns 1 if the task would fit on the worker once that is idle, but does not fit now. */
static int waits_for_room(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w)
{
	const struct judge_requirement *n = &j->requirements[t->requirement];

	for (uint32_t i = 0; i < JUDGE_RESOURCES_MAX; i++)
		if (n->amounts[i] > w->now.amounts[i])
			return 0;
	return w->now.number != 0 && judge_matches(w, n) && judge_serves(w, n) && !judge_fits(w, n);
}

int judge_may_be_reserved(const struct sim *s, const struct judge_worker *w, const struct judge_task *t,
			  uint64_t now_ns)
{
	const struct sim_judge *j = &s->judge;

	for (uint32_t i = 0; needs_resources(j, t) && i < j->list_count[JUDGE_READY]; i++) {
		const struct judge_task *large = &j->tasks[JUDGE_AT(j->ready[i])];

		if (large != t && judge_may_reserve(s, large, now_ns) && waits_for_room(j, large, w))
			return 1;
	}
	return 0;
}

static int may_wait_elsewhere(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w)
{
	for (uint32_t i = 0; i < j->worker_count; i++) {
		const struct judge_worker *v = &j->workers[i];

		if (v != w &&
		    (v->changes > 0 || waits_for_room(j, t, v) || judge_fits(v, &j->requirements[t->requirement])))
			return 1;
	}
	return 0;
}

/* L4: if the tasks that wait for room on this worker are all starved and have no other hope, nothing overtakes them. */
static void check_reservation(struct sim *s, uint64_t id, const struct judge_worker *w)
{
	const struct sim_judge *j = &s->judge;
	uint64_t starved = 0;

	if (j->cfg.reserve_ms == 0 || w->changes > 0 || judge_may_be_paused(w) ||
	    !needs_resources(j, &j->tasks[JUDGE_AT(id)]))
		return;
	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++) {
		const struct judge_task *large = &j->tasks[JUDGE_AT(j->ready[i])];

		if (!waits_for_room(j, large, w) || judge_gated(j, large))
			continue;
		if (judge_may_choose(large) || judge_limited(j, large) || !has_waited(s, large, j->cfg.reserve_ms) ||
		    !judge_fair_ahead(s, j->ready[i], id) || may_wait_elsewhere(j, large, w))
			return;
		starved = j->ready[i];
	}
	if (starved != 0)
		sim_violate(s, "L4", "a small task overtook a starved task on the only worker that can hold it", id,
			    starved);
}

uint32_t judge_penalty(const struct judge_task *t, const struct judge_worker *w)
{
	return bits_count(t->fair.avoid & w->now.tags) * JUDGE_TAGS_MAX + bits_count(t->fair.prefer & ~w->now.tags);
}

void judge_fair_grant(struct sim *s, uint64_t id, const struct judge_worker *w, int asked_for)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *t = &j->tasks[JUDGE_AT(id)];

	if (!asked_for && j->event_ns != 0)
		check_reservation(s, id, w);
	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++) {
		const struct judge_task *u = &j->tasks[JUDGE_AT(j->ready[i])];

		if (u->requirement != t->requirement)
			continue;
		if (u->priority > t->priority && is_aged(s, t))
			SOMETIMES(s, SIM_PROBE_GRANT_AGED);
		if (u->priority != t->priority || j->ready[i] >= id)
			continue;
		if (share_of(j, u) != share_of(j, t))
			SOMETIMES(s, SIM_PROBE_GRANT_BY_WEIGHT);
		if (same_queue(u, t) && !same_tenant(j, u, t))
			SOMETIMES(s, SIM_PROBE_GRANT_BY_TENANT);
	}
	*tenant_served(s, t) = j->gifts + 1;
}
