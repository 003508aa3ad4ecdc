/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S16: which task a debounced submission replaces, when it may start, and that it never runs beside its predecessor. */

static int debounce_shares_key(const struct judge_task *u, const struct judge_task *t)
{
	return u->keys.debounce_ms && u->keys.owned == t->keys.owned && strcmp(u->queue, t->queue) == 0;
}

/* Returns the newest task below the ID that has the same debounce key as t and has not really ended; or 0. */
static uint64_t debounce_below(const struct sim_judge *j, const struct judge_task *t, uint64_t id)
{
	while (t->keys.debounce_ms && (id = judge_previous(j, id)) > j->id_base) {
		const struct judge_task *u = &j->tasks[JUDGE_AT(id)];

		if (debounce_shares_key(u, t) && !u->keys.replaced_by && (u->live || u->state < DTSS_TASK_SUCCEEDED))
			return id;
	}
	return 0;
}

uint64_t judge_debounce_front(const struct sim_judge *j, const struct judge_task *t)
{
	return debounce_below(j, t, judge_id_of(j, t));
}

static int debounce_started(const struct judge_task *t)
{
	return t->started_wall || t->perhaps_wall;
}

static int debounce_overdue(const struct judge_task *t, int64_t wall_ns)
{
	return !debounce_started(t) && (t->state == DTSS_TASK_READY || t->state == DTSS_TASK_DELAYED) &&
	       wall_ns >= t->keys.debounce_by && wall_ns >= t->keys.debounce_at;
}

void judge_debounce_begins(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	uint64_t id = judge_debounce_front(&s->judge, t);
	struct judge_task *old = id ? judge_task(s, id) : NULL;
	int64_t at = e->wall_ns + (int64_t)(t->keys.debounce_ms * NS_PER_MS);

	if (!t->keys.debounce_ms)
		return;
	t->keys.debounce_by = e->wall_ns + (int64_t)(t->keys.debounce_max_ms * NS_PER_MS);
	if (old && !old->live && (judge_debounce_front(&s->judge, old) || !debounce_overdue(old, e->wall_ns))) {
		old->keys.replaced_by = e->task;
		if (!debounce_started(old) && old->keys.debounce_by < t->keys.debounce_by)
			t->keys.debounce_by = old->keys.debounce_by;
		SOMETIMES(s, SIM_PROBE_DEBOUNCE_REPLACED);
	} else if (old) {
		SOMETIMES(s, SIM_PROBE_DEBOUNCE_SUCCESSOR);
	}
	at = at < t->keys.debounce_by ? at : t->keys.debounce_by;
	t->keys.debounce_at = at > t->not_before_ns ? at : t->not_before_ns;
	if (at > e->wall_ns && (uint64_t)(at - e->wall_ns) > t->wait_ns)
		t->wait_ns = (uint64_t)(at - e->wall_ns);
}

/* An attempt has ended and the task would be tried again. */
void judge_debounce_again(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	uint64_t newest = debounce_below(&s->judge, t, s->judge.last_id + 1);

	if (newest > e->task && debounce_started(t))
		t->keys.replaced_by = newest;
}

void judge_debounce_grant(struct sim *s, const struct judge_task *t, uint64_t id)
{
	if (t->keys.replaced_by)
		sim_violate(s, "S16", "a replaced task was assigned", id, t->keys.replaced_by);
	if (judge_debounce_front(&s->judge, t))
		sim_violate(s, "S16", "a task was assigned before its predecessor had ended", id,
			    judge_debounce_front(&s->judge, t));
}

void judge_debounce_settle(struct sim *s)
{
	for (uint64_t id = s->judge.id_base + 1; client_limits(s) && id <= s->judge.last_id;
	     id = judge_next(&s->judge, id)) {
		const struct judge_task *t = &s->judge.tasks[JUDGE_AT(id)];

		if (t->keys.replaced_by && t->state != DTSS_TASK_CANCELLED)
			sim_violate(s, "S16", "a replaced task was not cancelled", id, t->keys.replaced_by);
	}
}
