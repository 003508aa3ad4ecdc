/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/cut.h"
#include "core/driver.h"
#include "cron/cron.h"
#include "schedule/skips.h"
#include "node/ops/schedule/schedule_notify.h"

/* The value "skips/NAME". Earlier releases ignore it, so it needs no release gate; their skips count as unlisted. */
#define SKIPS_KIND "skips/"

static void skips_load(const struct dtss_node *n, const struct node_schedule *one, struct skips *ret_skips)
{
	const struct timetable t = schedule_timetable(one);
	char name[SCHEDULE_NAME_MAX];
	const void *data = NULL;
	size_t len = 0;

	schedule_value_name(name, SKIPS_KIND, one->plan.def.name);
	(void)value_get(n->sched, name, &data, &len);
	skips_open(ret_skips, &t, data, len);
}

/* S64: the records and the progress that the caller saves next are stored together or not at all. */
static void skips_store(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
			const struct skips *skips)
{
	char name[SCHEDULE_NAME_MAX];
	uint8_t bytes[SKIPS_BYTES_MAX];

	schedule_value_name(name, SKIPS_KIND, one->plan.def.name);
	/* If the engine has no room for another value, the skip counts as unlisted. */
	n->torn |= node_engine_attach(n, now, name, bytes, skips_encode(skips, bytes, sizeof bytes)) == DTSS_E_NOMEM ||
		   schedule_save_prepare(n, one) != 0;
}

int schedule_has_skipped(const struct dtss_node *n, const struct node_schedule *one, int64_t slot_ns)
{
	const struct timetable t = schedule_timetable(one);
	struct skips skips;

	skips_load(n, one, &skips);
	for (const struct dtss_skip *skip = skips.at; skip < skips.at + skips.count; skip++)
		if (skip->first_ns <= slot_ns && slot_ns <= skip->last_ns && skip_is_fillable(skip, &t))
			return 1;
	return 0;
}

void schedule_skips_delete(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one)
{
	char name[SCHEDULE_NAME_MAX];

	schedule_value_name(name, SKIPS_KIND, one->plan.def.name);
	n->torn |= node_engine_attach(n, now, name, NULL, 0) == DTSS_E_NOMEM;
}

/* Returns the record of the unwanted skip that was decided last, or NULL. Signals and clock changes can add later records. */
static const struct dtss_skip *skips_latest(const struct skips *skips)
{
	for (const struct dtss_skip *skip = skips->at; skip < skips->at + skips->count; skip++)
		if (skip_is_unwanted(skip) && skip->first_ns <= skips->unwanted_ns &&
		    skips->unwanted_ns <= skip->last_ns &&
		    !(skip->flags & DTSS_SKIP_SIGNAL) == (skips->unwanted_ns % CRON_SECOND_NS == 0))
			return skip;
	return NULL;
}

/* Returns 1 if no run has followed that skip, except for earlier times while the clock has not been set back. */
static int skips_are_ongoing(const struct skips *skips, const struct slots *slots)
{
	if (skips->unwanted_ns == 0)
		return 0;
	return slots->last_ns == skips->run_ns ||
	       (slots->last_ns <= skips->unwanted_ns && skips->unwanted_ns <= slots->decided_ns &&
		skips_latest(skips) != NULL);
}

static void skipping_warning(struct dtss_warning *ret, const struct node_schedule *one, const struct dtss_skip *skip)
{
	static const char *const causes[DTSS_SLOT_AWAY + 1] = {
		[DTSS_SLOT_MISSED] = "the scheduler was down or paused; --missed run_all catches up automatically",
		[DTSS_SLOT_RUNNING] = "an earlier run had not finished; cancel it if it hangs, or change --overlap",
		[DTSS_SLOT_REFUSED] =
			"its tasks were refused; check the queue's limits, the owner's token and the backlog",
		[DTSS_SLOT_AWAY] = "no worker with its tag was online; start one",
	};
	char name[101], first[SLOT_TEXT_MAX];

	*ret = (struct dtss_warning){ .reason = DTSS_WARNING_SKIPPING, .subject = DTSS_SUBJECT_SCHEDULE, .count = 1 };
	cut_text(name, sizeof name, one->plan.def.name);
	slot_text(first, skip->first_ns);
	(void)snprintf(ret->message, sizeof ret->message,
		       "schedule %s has skipped %s%llu %s%s%s since %s, because %s; see dtss runs --skipped", name,
		       skip->count >= DTSS_SKIP_COUNT_MAX ? "at least " : "", (unsigned long long)skip->count,
		       skip->flags & DTSS_SKIP_SIGNAL ? "signal" : "time", skip->count == 1 ? "" : "s",
		       skip->flags & DTSS_SKIP_PARTIAL ? " on some workers" : "", first, causes[skip->reason]);
}

/* Returns the record, together with the downtime before it if only the run with which the schedule resumed lies between. */
static struct dtss_skip skip_with_downtime(const struct skips *skips, const struct timetable *t,
					   const struct dtss_skip *skip)
{
	const struct dtss_skip *before = skip > skips->at ? skip - 1 : NULL;
	struct dtss_skip both = *skip;

	if (before != NULL && before->reason == DTSS_SLOT_MISSED && skip->reason == DTSS_SLOT_MISSED &&
	    plan_next(t->plan, t->zone, before->last_ns) == t->slots->last_ns) {
		both.first_ns = before->first_ns;
		both.count += before->count;
	}
	return both;
}

/* Called once when a schedule begins to skip against its user's wishes, before the caller saves the progress. */
static void skipping_begins(struct dtss_node *n, struct node_schedule *one)
{
	if (one->is_unlogged || schedule_allows(one, DTSS_WARNING_SKIPPING))
		return;
	one->is_unlogged = 1;
	n->ops->schedules.unlogged++;
}

/* Returns 1 if only the run with which the schedule resumed after downtime separates the skip from that downtime's record. */
static int skip_ends_downtime(const struct skips *skips, const struct timetable *t, const struct dtss_skip *skip,
			      int64_t wall_ns)
{
	const struct dtss_skip *latest = skips_latest(skips);

	return skip->reason == DTSS_SLOT_MISSED && skip->first_ns >= wall_ns - DTSS_SLOT_LATE_MS * (int64_t)NS_PER_MS &&
	       latest != NULL && latest->reason == DTSS_SLOT_MISSED &&
	       plan_next(t->plan, t->zone, latest->last_ns) == t->slots->last_ns;
}

void schedule_skip_span(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, struct dtss_skip skip)
{
	const struct timetable t = schedule_timetable(one);
	struct slots *slots = &one->slots;
	const int is_each = slots->each_ns == skip.last_ns;
	/* A request gets the reason in its response, and a time that several workers skip counts once. */
	const int is_listed = skip.last_ns != one->admitted_ns && !(is_each && slots->skipped_ns == skip.last_ns);
	struct skips skips;
	int begins;

	skips_load(n, one, &skips);
	if (skip.last_ns % CRON_SECOND_NS != 0)
		skip.flags = DTSS_SKIP_SIGNAL;
	else if (is_each && slots->last_ns == skip.last_ns)
		skip.flags = DTSS_SKIP_PARTIAL;
	begins = skip_is_unwanted(&skip) && !skips_are_ongoing(&skips, slots) &&
		 !skip_ends_downtime(&skips, &t, &skip, now.wall_ns);
	skips.accounted += skip.count;
	begins &= is_listed && skips_add(&skips, &t, skip);
	if (is_listed && skip_is_unwanted(&skip)) {
		skips.unwanted_ns = skip.last_ns;
		skips.run_ns = slots->last_ns;
	} else if (skip.reason == DTSS_SLOT_PAUSED) {
		skips.unwanted_ns = 0;
	}
	n->ops->skipped[skip.reason] += is_listed ? skip.count : 0;
	slots->skips += skip.count;
	slots->skipped_ns = skip.last_ns;
	slots->skipped_for = skip.reason;
	if (begins) {
		struct dtss_warning warning;

		skipping_begins(n, one);
		skipping_warning(&warning, one, &skip);
		schedule_notify_skip(n, now, one, &skip, warning.message);
	}
	skips_store(n, now, one, &skips);
}

void schedule_skips_ran(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, int64_t slot_ns)
{
	const struct timetable t = schedule_timetable(one);
	const struct slots *slots = &one->slots;
	const int is_regular_each = slots->each_ns == slot_ns && one->admitted_ns != slot_ns;
	struct skips skips;

	if (slots->skips == 0 || (is_regular_each && slots->last_ns == slot_ns))
		return;
	skips_load(n, one, &skips);
	if (!skips_remove(&skips, &t, (struct span){ slot_ns, slot_ns }))
		return;
	if (is_regular_each && slots->skipped_ns == slot_ns &&
	    (slots->skipped_for == DTSS_SLOT_RUNNING || slots->skipped_for == DTSS_SLOT_REFUSED))
		(void)skips_add(&skips, &t,
				(struct dtss_skip){ slot_ns, slot_ns, 1, slots->skipped_for, DTSS_SKIP_PARTIAL });
	skips_store(n, now, one, &skips);
}

void schedule_skips_show(const struct dtss_node *n, struct keep *k, const struct node_schedule *one,
			 struct dtss_schedule_status *status)
{
	const struct timetable t = schedule_timetable(one);
	const struct dtss_skip *ongoing;
	struct dtss_warning warning;
	struct skips skips;

	skips_load(n, one, &skips);
	ongoing = skips_are_ongoing(&skips, &one->slots) ? skips_latest(&skips) : NULL;
	if (ongoing != NULL && !one->slots.paused && !schedule_allows(one, DTSS_WARNING_SKIPPING)) {
		const struct dtss_skip all = skip_with_downtime(&skips, &t, ongoing);

		skipping_warning(&warning, one, &all);
		schedule_status_warn(k, status, &warning);
	}
	for (struct dtss_skip *skip = skips.at; skip < skips.at + skips.count; skip++)
		skip->flags = skip_is_fillable(skip, &t) ? DTSS_SKIP_FILLABLE : skip->flags & ~(uint32_t)SKIP_OUTDATED;
	status->skips = skips.count > 0 ? keep_bytes(k, skips.at, skips.count * sizeof *skips.at) : NULL;
	status->skip_count = skips.count;
	status->unlisted = one->slots.skips > skips.accounted ? one->slots.skips - skips.accounted : 0;
}

uint64_t dtss_node_skipped(const struct dtss_node *node, uint32_t reason)
{
	return node_is_own(node) && node->ops != NULL && reason < DTSS_SLOT_ENUM_END ? node->ops->skipped[reason] : 0;
}

int64_t dtss_node_last_skip(const struct dtss_node *node, uint32_t reason)
{
	const struct node_schedules *all = node_is_own(node) && node->sched != NULL ? &node->ops->schedules : NULL;
	int64_t last_ns = 0;

	for (size_t i = 0; all != NULL && i < all->count; i++)
		if (all->names[i]->slots.skipped_for == reason && all->names[i]->slots.skipped_ns > last_ns)
			last_ns = all->names[i]->slots.skipped_ns;
	return last_ns;
}

int dtss_node_skipping(struct dtss_node *node, struct dtss_warning *ret_warning)
{
	struct node_schedules *all = node_is_own(node) && node->ops != NULL ? &node->ops->schedules : NULL;

	if (all == NULL || node->sched == NULL)
		return 0;
	if (all->undelivered.count > 0) {
		*ret_warning = all->undelivered;
		all->undelivered.count = 0;
		return 1;
	}
	for (size_t seen = 0; all->unlogged > 0 && seen < all->count; seen++) {
		struct node_schedule *one = all->names[all->log_at++ % all->count];
		struct skips skips;

		if (one->is_overdue_unlogged) {
			one->is_overdue_unlogged = 0;
			all->unlogged--;
			if (schedule_overdue_warning(one, ret_warning))
				return 1;
		}
		if (!one->is_unlogged)
			continue;
		one->is_unlogged = 0;
		all->unlogged--;
		skips_load(node, one, &skips);
		if (skips_latest(&skips) != NULL) {
			const struct timetable t = schedule_timetable(one);
			const struct dtss_skip whole = skip_with_downtime(&skips, &t, skips_latest(&skips));

			skipping_warning(ret_warning, one, &whole);
			return 1;
		}
	}
	all->unlogged = 0; /* The others were removed. */
	return 0;
}
