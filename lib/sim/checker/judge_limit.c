/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/*
 * S16: no assignment exceeds a concurrency or rate limit, or comes from a paused queue. judge_limited() excuses a ready task
 * from L4 and S21 only while one of its limits may be closed, so a leaked slot is a violation of those.
 *
 * The model counts from the tasks after every event, and so has no counter that could leak in the same way as the engine's.
 */
static struct judge_rate limit_rate(uint64_t count, uint64_t period_ms, uint64_t burst)
{
	const struct judge_rate rate = { count ? (period_ms * NS_PER_MS + count - 1) / count : 0, burst };

	return rate;
}

void judge_limit_spec(struct judge_task *t, const struct dtss_task_spec *spec)
{
	struct judge_keys *k = &t->keys;

	if (spec->array && !spec->array_of)
		return;
	k->owned = spec->owner != NULL;
	for (size_t i = 0; i < spec->concurrency_count; i++)
		k->concurrency[spec->concurrency[i].name[1] - '0'] = (uint32_t)spec->concurrency[i].amount;
	for (size_t i = 0; i < spec->rate_count; i++)
		k->rates[spec->rates[i].key[1] - '0'] =
			limit_rate(spec->rates[i].count, spec->rates[i].period_ms, spec->rates[i].burst);
	k->debounce_ms = t->retry_of ? 0 : spec->debounce_ms;
	k->debounce_max_ms = spec->debounce_max_ms ? spec->debounce_max_ms : 10 * spec->debounce_ms;
}

/* The name is share/q/qN or share/k/kN. */
void judge_limit_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags)
{
	struct judge_limits *all = &s->judge.limits;
	struct judge_settings *to = (r->name[6] == 'q' ? all->queues : all->keys) + (r->name[9] - '0');
	struct wire_in in = wire_part(r->data, r->len);
	uint32_t count, burst;

	all->changing = 1;
	if (r->name[6] == 'q' && all->owners_asked) /* The setting may have been in force only between two commits. */
		all->owner_gift[r->name[9] - '0'] = UINT64_MAX;
	memset(to, 0, sizeof *to);
	if (flags & DTSS_RECORD_DELETE)
		return;
	(void)wire_take(&in, WIRE_HEADER + 4 + 1); /* The owner is an empty string. */
	to->concurrency = wire_get32(&in);
	count = wire_get32(&in);
	burst = wire_get32(&in);
	to->rate = limit_rate(count, wire_get64(&in), burst);
	(void)wire_get32(&in);
	to->weight = wire_get32(&in);
	to->paused = (uint8_t)wire_get8(&in);
	to->shared = (uint8_t)wire_get8(&in);
	if (wire_get32(&in) & QUEUE_POLICY_NEWS)
		to->by_owner = wire_get64(&in) >> DTSS_QUEUE_FAIR_BY_OWNER & 1;
}

/* Returns the index of the limiter of the task's queue; SIM_QUEUES if the operator never changes that queue. */
static uint32_t limit_queue(const struct judge_task *t)
{
	return t->queue[0] == 'q' ? (uint32_t)(t->queue[1] - '0') : SIM_QUEUES;
}

static uint32_t limit_key(const struct judge_limits *all, const struct judge_task *t, uint32_t key)
{
	return SIM_QUEUES + 2 * key + (t->keys.owned && !all->keys[key].shared);
}

static void limit_count_task(struct judge_limits *all, const struct judge_task *t)
{
	if (limit_queue(t) < SIM_QUEUES)
		all->limiters[limit_queue(t)].running += t->live != 0;
	for (uint32_t key = 0; key < SIM_LIMIT_KEYS; key++) {
		struct judge_limiter *l = &all->limiters[limit_key(all, t, key)];
		uint32_t asked = t->keys.concurrency[key];

		if (t->keys.rates[key].interval_ns && !all->keys[key].rate.interval_ns)
			l->rate = t->keys.rates[key];
		if (!asked)
			continue;
		l->running += t->live != 0;
		if (!all->keys[key].concurrency && (!l->allowed || asked < l->allowed))
			l->allowed = asked;
	}
}

void judge_limit_count(struct sim *s, uint64_t now_ns)
{
	struct judge_limits *all = &s->judge.limits;

	if (!client_limits(s))
		return;
	all->now_ns = now_ns;
	for (uint32_t i = 0; i < JUDGE_LIMITERS; i++) {
		const struct judge_settings *set = i < SIM_QUEUES ? &all->queues[i] : &all->keys[(i - SIM_QUEUES) / 2];
		struct judge_limiter *l = &all->limiters[i];

		l->allowed = set->concurrency;
		l->rate = set->rate;
		l->running = 0;
		if (!now_ns || now_ns >= l->paid_ns)
			l->debt_ns =
				0; /* The leader may have deleted the record, so no later clock can revive the debt. */
		if (l->started_ns == DTSS_NEVER && now_ns)
			l->started_ns = now_ns;
	}
	for (uint64_t id = s->judge.id_base + 1; id <= s->judge.last_id; id = judge_next(&s->judge, id)) {
		const struct judge_task *t = &s->judge.tasks[JUDGE_AT(id)];

		if (t->live || (t->state != DTSS_TASK_NEW && t->state < DTSS_TASK_SUCCEEDED))
			limit_count_task(all, t);
	}
}

/* The limiters that apply to a task, as bit sets. */
struct limit_sets {
	uint32_t concurrency, rate;
};

static struct limit_sets limit_sets(const struct judge_limits *all, const struct judge_task *t)
{
	struct limit_sets sets = { 0, 0 };

	if (limit_queue(t) < SIM_QUEUES)
		sets.concurrency = sets.rate = 1u << limit_queue(t);
	for (uint32_t key = 0; key < SIM_LIMIT_KEYS; key++) {
		sets.concurrency |= t->keys.concurrency[key] ? 1u << limit_key(all, t, key) : 0;
		sets.rate |= t->keys.rates[key].interval_ns ? 1u << limit_key(all, t, key) : 0;
	}
	return sets;
}

/* Returns the reason why the task certainly cannot start, or 0. Rates are left out. An overdue alert has one more place in its queue. */
static uint32_t limit_full(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_limits *all = &j->limits;
	const struct limit_sets sets = limit_sets(all, t);

	if (limit_queue(t) < SIM_QUEUES && all->queues[limit_queue(t)].paused)
		return DTSS_WHY_PAUSED;
	for (uint32_t i = 0; i < JUDGE_LIMITERS; i++)
		if (sets.concurrency >> i & 1 && all->limiters[i].allowed &&
		    all->limiters[i].running >= all->limiters[i].allowed + (i < SIM_QUEUES && t->is_overdue))
			return i < SIM_QUEUES ? DTSS_WHY_QUEUE_CONCURRENCY : DTSS_WHY_CONCURRENCY;
	return 0;
}

/* A rate limit always allows a start one interval after the previous one. */
static int limit_may_throttle(const struct judge_limits *all, const struct judge_task *t)
{
	const struct limit_sets sets = limit_sets(all, t);

	for (uint32_t i = 0; i < JUDGE_LIMITERS; i++) {
		const struct judge_limiter *l = &all->limiters[i];

		if (!(sets.rate >> i & 1) || !l->rate.interval_ns || !l->started_ns)
			continue;
		if (!all->now_ns || l->started_ns == DTSS_NEVER || all->now_ns < l->started_ns + l->rate.interval_ns)
			return 1;
	}
	return 0;
}

/* The last place of a key may be reserved for a better task that has waited for a place in another key. */
static int limit_may_be_kept(const struct sim_judge *j, const struct judge_task *t)
{
	const uint32_t own = limit_sets(&j->limits, t).concurrency;

	for (uint32_t n = 0; n < j->list_count[JUDGE_READY]; n++) {
		const struct judge_task *other = &j->tasks[JUDGE_AT(j->ready[n])];
		const uint32_t both = own & limit_sets(&j->limits, other).concurrency;

		if (!other->keys.concurrency[0] || !other->keys.concurrency[1] || !limit_full(j, other) ||
		    (j->cfg.reserve_ms == 0 && !judge_waited_by_owner(j, other)))
			continue;
		for (uint32_t i = SIM_QUEUES; other != t && i < JUDGE_LIMITERS; i++)
			if (both >> i & 1 && j->limits.limiters[i].running + 1 == j->limits.limiters[i].allowed)
				return 1;
	}
	return 0;
}

int judge_limited(const struct sim_judge *j, const struct judge_task *t)
{
	return j->limits.changing || judge_may_be_barred(j, t) || limit_full(j, t) ||
	       limit_may_throttle(&j->limits, t) || judge_debounce_front(j, t) || limit_may_be_kept(j, t);
}

uint32_t judge_limit_why(const struct sim_judge *j, const struct judge_task *t)
{
	uint32_t why = limit_full(j, t);

	if (judge_may_be_barred(j, t))
		return 0;
	if (why == DTSS_WHY_PAUSED || why == DTSS_WHY_QUEUE_CONCURRENCY)
		return why;
	if (limit_may_throttle(&j->limits, t))
		return 0;
	return judge_debounce_front(j, t) ? DTSS_WHY_DEBOUNCE : why;
}

static void limit_charge(struct sim *s, struct judge_limiter *l, const struct dtss_event *e)
{
	uint64_t now_ns = s->judge.event_ns;

	if (now_ns && l->paid_ns > now_ns + (l->rate.burst - 1) * l->rate.interval_ns)
		sim_violate(s, "S16", "a rate limit was exceeded", e->task, (l->paid_ns - now_ns) / NS_PER_MS);
	if (now_ns) {
		const uint64_t unpaid_ns = l->paid_ns > now_ns ? l->paid_ns - now_ns : 0;

		l->debt_ns = unpaid_ns + l->rate.interval_ns;
		l->started_ns = now_ns;
	} else {
		l->debt_ns = 0;
		l->started_ns = DTSS_NEVER;
	}
	l->paid_ns = now_ns + l->debt_ns;
	l->started_wall = e->wall_ns;
}

void judge_limit_grant(struct sim *s, const struct judge_task *t, const struct dtss_event *e)
{
	struct judge_limits *all = &s->judge.limits;
	const struct limit_sets sets = limit_sets(all, t);

	if (all->changing)
		return;
	if (limit_full(&s->judge, t))
		sim_violate(s, "S16", "a task was assigned despite a full concurrency limit or a paused queue", e->task,
			    limit_full(&s->judge, t));
	for (uint32_t i = 0; i < JUDGE_LIMITERS; i++) {
		struct judge_limiter *l = &all->limiters[i];

		if (sets.concurrency >> i & 1 && l->running + 1 == l->allowed)
			SOMETIMES(s, SIM_PROBE_LIMIT_FULL);
		if (sets.rate >> i & 1 && l->rate.interval_ns)
			limit_charge(s, l, e);
	}
}

/* The engine refunds only the latest start. The model refunds any, which only weakens its check. */
void judge_limit_refund(struct sim *s, const struct judge_task *t)
{
	struct judge_limits *all = &s->judge.limits;
	const struct limit_sets sets = limit_sets(all, t);

	for (uint32_t i = 0; i < JUDGE_LIMITERS; i++) {
		struct judge_limiter *l = &all->limiters[i];
		uint64_t refund_ns = l->rate.interval_ns;

		if (!(sets.rate >> i & 1))
			continue;
		l->debt_ns -= refund_ns < l->debt_ns ? refund_ns : l->debt_ns;
		l->paid_ns -= refund_ns < l->paid_ns ? refund_ns : l->paid_ns;
	}
}

/* A new leader continues each debt by its wall clock. */
void judge_limit_lead(struct sim *s)
{
	for (uint32_t i = 0; i < JUDGE_LIMITERS; i++) {
		struct judge_limiter *l = &s->judge.limits.limiters[i];

		l->paid_ns = judge_continued(s, l->started_wall, l->debt_ns);
		if (l->paid_ns > s->judge.event_ns)
			SOMETIMES(s, SIM_PROBE_RATE_OVER_LEADERS);
		if (l->started_ns)
			l->started_ns = DTSS_NEVER;
	}
}

void judge_limit_settle(struct sim *s)
{
	struct judge_limits *all = &s->judge.limits;

	for (uint32_t i = 0; all->changing && i < JUDGE_LIMITERS; i++)
		all->limiters[i] = (struct judge_limiter){ .started_ns = DTSS_NEVER };
	all->changing = 0;
	for (uint32_t i = 0; i < SIM_QUEUES; i++)
		if (all->owner_gift[i] == UINT64_MAX && !all->queues[i].by_owner)
			all->owner_gift[i] = s->judge.gifts + 1;
	judge_limit_count(s, s->judge.event_ns);
	judge_debounce_settle(s);
}
