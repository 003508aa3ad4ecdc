/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "cron/cron.h"
#include "schedule/schedule.h"

/*
 *	decided ──────┬─────────┬─────────┬──────── now ──────┬───►
 *	              slots that have come                    the next one
 *	              └ late for longer than DTSS_SLOT_LATE_MS: missed, and the rule for those decides
 */
#define MISSED_MAX_DEFAULT 100
#define NONE INT64_MAX

/* Returns the interval of "@every", or 0. */
static int64_t interval_ns(const struct plan *plan)
{
	struct cron_expr e;

	cron_unpack(&e, &plan->cron);
	return e.kind == CRON_EVERY ? e.at * CRON_SECOND_NS : 0;
}

/* Returns the instant from which the first slot is looked for. An interval has that slot at the beginning itself. */
static int64_t before_begin(const struct plan *plan)
{
	int64_t every = interval_ns(plan);

	return plan->def.begin_ns - 1 - (every > 0 ? every - CRON_SECOND_NS : 0);
}

int64_t plan_next(const struct plan *plan, const struct dtss_zone *zone, int64_t after_ns)
{
	const struct dtss_schedule *def = &plan->def;
	int64_t next;

	if (def->when == NULL)
		return NONE;
	if (def->begin_ns > 0 && after_ns < def->begin_ns)
		after_ns = before_begin(plan);
	if (dtss_cron_next(&plan->cron, zone, def->rules, after_ns, &next) != 0 ||
	    (def->end_ns > 0 && next >= def->end_ns))
		return NONE;
	return next;
}

/* Always the same for a slot, so that a restart does not move it. */
static int64_t splay_of(const struct plan *plan, int64_t slot)
{
	uint64_t hash = hash_bytes(0x73706c61u, (uint64_t)slot, plan->def.name, strlen(plan->def.name));

	return plan->def.splay_ms > 0 ? (int64_t)(hash % (plan->def.splay_ms + 1)) * (int64_t)NS_PER_MS : 0;
}

static int excluded(const struct plan *plan, const struct dtss_zone *zone, int64_t slot)
{
	int64_t local = cron_floor(slot, CRON_SECOND_NS) + dtss_zone_offset(zone, slot);

	return plan->def.except != NULL && days_have(plan->def.except, cron_floor(local, CRON_DAY_S));
}

/* An interval counts from the instant that it is asked about, so that instant is moved back to be in step with a known slot. */
static int64_t in_step(const struct plan *plan, int64_t slot, int64_t ns)
{
	int64_t every = interval_ns(plan);

	return every > 0 ? slot + cron_floor(ns - slot, every) * every : ns;
}

/* An interval stays in step when the clock is set back, so that its slots are the same ones as before. */
int64_t timetable_position(const struct timetable *t, int64_t wall_ns)
{
	int64_t decided = t->slots->decided_ns;

	if (decided <= wall_ns || t->slots->clock_ns <= wall_ns + SLOT_BACK_NS)
		return decided;
	return in_step(t->plan, cron_floor(decided, CRON_SECOND_NS) * CRON_SECOND_NS, wall_ns);
}

int64_t timetable_next(const struct timetable *t, int64_t after_ns)
{
	int64_t slot = plan_next(t->plan, t->zone, after_ns);
	const struct span *ran;

	while (slot != NONE && (ran = spans_find(&t->slots->ran, slot)) != NULL)
		slot = plan_next(t->plan, t->zone, in_step(t->plan, slot, ran->last_ns));
	return slot;
}

#define LEFT_OUT_MAX 1000 /* days in a row, that are looked behind */

int64_t timetable_next_run(const struct timetable *t, int64_t after_ns)
{
	int64_t slot = timetable_next(t, after_ns), day = CRON_DAY_S * CRON_SECOND_NS;
	int i;

	for (i = 0; i < LEFT_OUT_MAX && slot != NONE && excluded(t->plan, t->zone, slot); i++) {
		int64_t every = plan_next(t->plan, t->zone, slot) - slot;
		int64_t left = day - (slot + dtss_zone_offset(t->zone, slot) * CRON_SECOND_NS) % day;

		/* the last slot of that day: an interval goes on from there */
		slot = timetable_next(t, every < left ? slot + (left - 1) / every * every : slot);
	}
	return slot;
}

/* Returns an instant from which the first slot at or after from_ns is found. */
static int64_t timetable_before(const struct timetable *t, int64_t from_ns)
{
	const int64_t next = plan_next(t->plan, t->zone, t->slots->decided_ns);

	return in_step(t->plan, next != NONE ? next : t->slots->decided_ns, from_ns - 1);
}

static struct timetable timetable_whole(const struct timetable *t)
{
	static const struct slots none_ran = { 0 };

	return (struct timetable){ t->plan, t->zone, &none_ran };
}

int timetable_has(const struct timetable *t, int64_t slot_ns)
{
	return plan_next(t->plan, t->zone, timetable_before(t, slot_ns)) == slot_ns;
}

int64_t timetable_first_run(const struct timetable *t, int64_t from_ns)
{
	const struct timetable all = timetable_whole(t);

	return timetable_next_run(&all, timetable_before(t, from_ns));
}

uint64_t timetable_count(const struct timetable *t, struct span span, uint64_t max, int64_t *last_ns)
{
	int64_t slot = timetable_before(t, span.first_ns);
	uint64_t count = 0;

	while (count < max && (slot = plan_next(t->plan, t->zone, slot)) <= span.last_ns) {
		if (excluded(t->plan, t->zone, slot))
			continue;
		*last_ns = slot;
		count++;
	}
	return count;
}

/* How many slots are in (after_ns, end_ns), but no more than max. after_ns is in step. */
static uint64_t slots_between(const struct timetable *t, int64_t after_ns, int64_t end_ns, uint64_t max)
{
	uint64_t count = 0;

	while (count < max && (after_ns = timetable_next(t, after_ns)) < end_ns)
		count++;
	return count;
}

/* Of more than keep slots from that one on, the last that is followed by keep others before the end: halved, not counted,
 * for after a year there are millions. */
static int64_t slots_but(const struct timetable *t, int64_t slot, int64_t end_ns, uint64_t keep)
{
	int64_t low = slot - 1, high = end_ns;

	while (high - low > 1) {
		int64_t middle = low + (high - low) / 2;

		if (slots_between(t, in_step(t->plan, slot, middle), end_ns, keep + 1) > keep)
			low = middle;
		else
			high = middle;
	}
	return high;
}

uint64_t timetable_clip(const struct timetable *t, struct span *span)
{
	const struct timetable all = timetable_whole(t);
	const int64_t before = timetable_before(t, span->first_ns), first = timetable_next(&all, before);

	if (first > span->last_ns)
		return 0;
	*span = (struct span){ first, slots_but(&all, first, span->last_ns + 1, 0) };
	return slots_between(&all, before, span->last_ns + 1, SLOT_COUNT_MAX);
}

/* If all missed slots came at once, an overlap of skip or queue_one would drop nearly all of them. */
static void decide_run(struct decision *d, const struct plan *plan, int64_t slot)
{
	int alone = plan->def.overlap == DTSS_OVERLAP_SKIP || plan->def.overlap == DTSS_OVERLAP_QUEUE;

	d->what = plan->def.missed == DTSS_MISSED_ALL && alone ? DECIDE_RUN_NEXT : DECIDE_RUN;
	d->came_ns = slot + splay_of(plan, slot);
}

static void decide_skip(struct decision *d, int64_t last, uint64_t count, uint32_t reason)
{
	d->what = DECIDE_SKIP;
	d->slot_ns = last;
	d->count = count;
	d->reason = reason;
}

/* All slots from that one on that are before the end, but for the last ones. */
static void decide_skip_but(struct decision *d, const struct timetable *t, int64_t slot, int64_t end_ns, uint64_t keep,
			    uint32_t reason)
{
	int64_t last = slots_but(t, slot, end_ns, keep);

	/* S64: after the clock was set back, one record must not enclose slots that ran. */
	for (const struct span *ran = t->slots->ran.at; ran < t->slots->ran.at + t->slots->ran.count; ran++)
		if (slot < ran->first_ns && ran->first_ns < last)
			last = slots_but(t, slot, ran->first_ns, 0);
	decide_skip(d, last, slots_between(t, in_step(t->plan, slot, slot - 1), last + 1, SLOT_COUNT_MAX), reason);
}

/* How many of the last missed slots the rule makes up for. */
static uint64_t missed_cap(const struct timetable *t, int64_t slot, int64_t late_ns, int64_t wall_ns)
{
	const struct dtss_schedule *def = &t->plan->def;

	if (def->missed == DTSS_MISSED_ALL)
		return def->missed_max ? def->missed_max : MISSED_MAX_DEFAULT;
	/* one that has come just now runs for them all */
	return def->missed == DTSS_MISSED_ONCE &&
	       plan_next(t->plan, t->zone, in_step(t->plan, slot, late_ns - 1)) > wall_ns;
}

/* Slots that ran count against the cap. Else a clock that was behind and is corrected would run stale ones in their place. */
static uint64_t missed_runs(const struct timetable *t, int64_t slot, int64_t late_ns, int64_t wall_ns)
{
	const struct timetable all = timetable_whole(t);
	const struct spans *ran = &t->slots->ran;
	uint64_t cap = missed_cap(t, slot, late_ns, wall_ns);

	if (ran->count == 0 || ran->at[ran->count - 1].last_ns < slot ||
	    slots_between(&all, in_step(t->plan, slot, slot - 1), late_ns, cap + 1) <= cap)
		return cap;
	return slots_between(t, slots_but(&all, slot, late_ns, cap), late_ns, cap);
}

static void decide_missed(const struct timetable *t, int64_t slot, int64_t wall_ns, struct decision *d)
{
	int64_t late = wall_ns - DTSS_SLOT_LATE_MS * (int64_t)NS_PER_MS;
	int64_t oldest = wall_ns - (int64_t)t->plan->def.missed_ms * (int64_t)NS_PER_MS;
	uint64_t runs = missed_runs(t, slot, late, wall_ns);

	if (t->plan->def.missed_ms > 0 && slot < oldest)
		decide_skip_but(d, t, slot, oldest, 0, DTSS_SLOT_MISSED);
	else if (slots_between(t, in_step(t->plan, slot, slot - 1), late, runs + 1) > runs)
		decide_skip_but(d, t, slot, late, runs, DTSS_SLOT_MISSED);
	else
		decide_run(d, t->plan, slot);
}

void timetable_decide(const struct timetable *t, int64_t wall_ns, struct decision *ret_decision)
{
	int64_t slot = timetable_next(t, t->slots->decided_ns), late = wall_ns - DTSS_SLOT_LATE_MS * (int64_t)NS_PER_MS;

	memset(ret_decision, 0, sizeof *ret_decision);
	ret_decision->slot_ns = ret_decision->first_ns = slot;
	if (slot == NONE || slot + splay_of(t->plan, slot) > wall_ns) {
		ret_decision->what = DECIDE_WAIT;
		ret_decision->slot_ns = slot == NONE ? NONE : slot + splay_of(t->plan, slot);
	} else if (t->slots->paused) {
		decide_skip_but(ret_decision, t, slot, wall_ns + 1, 0, DTSS_SLOT_PAUSED);
	} else if (excluded(t->plan, t->zone, slot)) {
		decide_skip(ret_decision, slot, 1, DTSS_SLOT_EXCLUDED);
	} else if (slot + splay_of(t->plan, slot) < late) {
		decide_missed(t, slot, wall_ns, ret_decision);
	} else {
		decide_run(ret_decision, t->plan, slot);
	}
}
