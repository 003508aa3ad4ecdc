/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/wire.h"
#include "sim/checker/judge_recovery.h"

/* S14: who awaits a signal goes on when one came after him, and not before. */

/* Below which id it concerns tasks: the last number in it, before its news. Read anew here, as signal_encode() writes it. */
static uint64_t signal_below(const struct dtss_value_record *r)
{
	const size_t tail = sizeof(uint64_t) + sizeof(uint32_t);
	struct wire_in in;

	DTSS_ASSERT(r->len > WIRE_HEADER + tail);
	in = wire_part((const uint8_t *)r->data + r->len - tail, sizeof(uint64_t));
	return wire_get64(&in);
}

static void signal_removed(struct sim_judge *j, uint64_t number)
{
	struct judge_signals *all = &j->signals;
	uint32_t i = 0;

	all->removed = number > all->removed ? number : all->removed;
	while (i < all->count && all->stored[i] != number)
		i++;
	if (i < all->count)
		all->stored[i] = all->stored[--all->count];
	else /* It came and went in the same batch, so whoever is there may have heard it. */
		j->heard_below = UINT64_MAX;
}

void judge_signal_record(struct sim *s, const struct dtss_value_record *r, uint32_t flags)
{
	struct sim_judge *j = &s->judge;
	uint64_t number = strtoull(strchr(r->name, '/') + 1, NULL, 16);
	uint64_t below = flags & DTSS_RECORD_DELETE ? 0 : signal_below(r);

	SOMETIMES(s, SIM_PROBE_SIGNAL);
	if (flags & DTSS_RECORD_DELETE) {
		signal_removed(j, number);
	} else if (j->signals.count == DTSS_SIGNALS_MAX) {
		sim_violate(s, "S17", "more signals are stored than their limit allows", number, 0);
	} else {
		j->signals.stored[j->signals.count++] = number;
		j->told_below = below > j->told_below ? below : j->told_below;
		j->heard_below = below > j->heard_below ? below : j->heard_below;
	}
}

/* A node that took over at the end of its step delivers the stored signals in the next one, which is due at once. */
static int signal_awaits_first_round(struct sim *s)
{
	const struct judge_reign *r = &s->judge.reign;

	return r->event_true == s->true_ns &&
	       s->schedulers[r->scheduler].asked_ns <= judge_now(s, r->scheduler).mono_ns;
}

/* Returns 1 if the schedule is paused, its queue or the store may be full, or it may await a report (S61). */
static int signal_may_be_owed(struct sim *s, uint32_t which)
{
	const int may_be_full = s->sched_cfg.tasks_max || s->sched_cfg.queue_tasks_max || s->tasks_bytes_max;

	return s->judge.schedules[which].was.paused || may_be_full || judge_may_await_report(s, which);
}

/* S17: at rest a signal is stored only while a subscriber owes it a run. */
void judge_signals_rest(struct sim *s)
{
	const struct judge_signals *all = &s->judge.signals;
	struct sim_handle *disk = &s->schedulers[s->judge.reign.scheduler].disk;
	uint64_t followed = UINT64_MAX;
	uint32_t i;

	for (i = 0; i < SIM_SCHEDULES; i++)
		if (signal_may_be_owed(s, i) && s->judge.schedules[i].subscribes &&
		    s->judge.schedules[i].was.signal < followed)
			followed = s->judge.schedules[i].was.signal;
	disk->was_full = disk->percent >= 100;
	if (signal_awaits_first_round(s))
		return;
	for (i = 0; i < all->count; i++) {
		SOMETIMES(s, SIM_PROBE_SIGNAL_OWED);
		if (all->stored[i] <= followed)
			sim_violate(s, "S17", "a signal was dropped", all->stored[i], 0);
	}
}

void judge_hears(struct sim *s, uint64_t id)
{
	struct judge_task *t = judge_task(s, id);

	if (!t->awaits || t->heard)
		return;
	if (id >= s->judge.heard_below)
		sim_violate(s, "S14", "a task was unblocked before its signal arrived", id, s->judge.heard_below);
	t->heard = 1;
	SOMETIMES(s, SIM_PROBE_HEARD);
}

void judge_heard_event(struct sim *s, const struct dtss_event *e)
{
	const struct judge_task *t = judge_task(s, e->task);

	/* The same event stores the progress of a task's control flow. */
	if (e->cause == DTSS_CAUSE_RULE && (t->after_count || judge_is_pending(t)) && t->state == e->from &&
	    e->from == e->to)
		return;
	if (!t->awaits || t->heard || t->state != e->from || e->from != e->to)
		sim_violate(s, "S14", "a task received a signal that it does not wait for", e->task, t->state);
	judge_hears(s, e->task);
	SOMETIMES(s, SIM_PROBE_HEARD_EARLY);
}
