/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * What a task waits for in others: S14, S15. Here the table of dtss_workflow(7) stands a second time, by events alone. Of a
 * task that was cancelled while it was leased, and of one whose last attempt was lost, nobody can tell from them whether it
 * had begun to run: then both answers are right.
 */
enum { WAITS = 1, HOLDS = 2, NEVER = 4 };

static const uint32_t after_ends[DTSS_AFTER_WHENS] = {
	[DTSS_AFTER_OK] = 1u << DTSS_TASK_SUCCEEDED,
	[DTSS_AFTER_EACH] = 1u << DTSS_TASK_SUCCEEDED,
	[DTSS_AFTER_JOIN] = 1u << DTSS_TASK_SUCCEEDED,
	[DTSS_AFTER_ITEMS] = 1u << DTSS_TASK_SUCCEEDED,
	[DTSS_AFTER_ANY] = UINT32_MAX,
	[DTSS_AFTER_NOTOK] = 1u << DTSS_TASK_FAILED | 1u << DTSS_TASK_EXPIRED | 1u << DTSS_TASK_QUARANTINED,
};

/* Not by an end of its own. */
static int after_failed_by_worker(const struct judge_task *p)
{
	return (p->state == DTSS_TASK_FAILED || p->state == DTSS_TASK_QUARANTINED) &&
	       (p->cause == DTSS_CAUSE_START_FAILED || p->cause == DTSS_CAUSE_LOST_MAX ||
		p->cause == DTSS_CAUSE_ATTEMPTS || (p->cause >= DTSS_CAUSE_REJECTED && p->cause <= DTSS_CAUSE_LOST));
}

/* HOLDS: it has begun to run; NEVER: it has not. */
static uint32_t after_ran(const struct judge_task *p)
{
	if (p->flow.needs_condition)
		return NEVER;
	if (p->state == DTSS_TASK_CANCELLED ? p->ran : p->started_wall != 0)
		return HOLDS;
	if (p->perhaps_wall || (p->state == DTSS_TASK_CANCELLED && p->attempts))
		return HOLDS | NEVER;
	return NEVER;
}

static uint32_t after_answer(const struct judge_task *p, uint32_t when)
{
	int ended = p->state >= DTSS_TASK_SUCCEEDED;

	if (when == JUDGE_AFTER_FOLLOWED || (when == DTSS_AFTER_EACH && !ended))
		return HOLDS;
	if (judge_is_left_out(p) || (when == DTSS_AFTER_ELSE && p->state == DTSS_TASK_SUCCEEDED))
		return HOLDS; /* See judge_leaves_out(). */
	if (judge_is_allowed(p) && when != DTSS_AFTER_EXCEPT)
		return HOLDS;
	when = when == DTSS_AFTER_ELSE ? DTSS_AFTER_NOTOK : when;
	if (when == DTSS_AFTER_STARTED && p->flow.needs_condition && !p->marked)
		return ended ? NEVER : WAITS;
	if (when == DTSS_AFTER_STARTED && !ended)
		return p->started_wall ? HOLDS : p->perhaps_wall ? HOLDS | WAITS : WAITS;
	if (when == DTSS_AFTER_STARTED)
		return p->marked || p->state == DTSS_TASK_SUCCEEDED ? HOLDS : after_ran(p);
	if (!ended)
		return WAITS;
	if (when == DTSS_AFTER_EXCEPT)
		return after_failed_by_worker(p) ? HOLDS : NEVER;
	if (when == DTSS_AFTER_NOTOK && p->state == DTSS_TASK_CANCELLED)
		return after_ran(p);
	return after_ends[when] >> p->state & 1 ? HOLDS : NEVER;
}

void judge_after_begins(struct sim *s, struct judge_task *t)
{
	const struct judge_task *old = t->retry_of ? judge_task(s, t->retry_of) : NULL;

	for (uint32_t i = 0; old != NULL && i < t->after_count; i++) {
		const struct judge_task *parent = judge_task(s, t->after[i]);

		if (t->is_rerun)
			t->had[i] = parent->removed && parent->home != t->run && old->started_wall != 0;
		else
			t->had[i] = old->had[i] && old->after[i] == t->after[i];
	}
}

/* A rerun may have read a removed dependency just before its removal, so the true outcome remains a right answer. */
static uint32_t after_answer_at(struct sim *s, const struct judge_task *t, uint32_t i)
{
	return after_answer(judge_task(s, t->after[i]), t->when[i]) | (t->had[i] ? HOLDS : 0);
}

/* 1: an older one of its name is not over. Only the tasks of one schedule or job share a name. */
static uint32_t after_single(const struct sim_judge *j, const struct judge_task *t)
{
	uint64_t id = t->turn_below ? t->turn_below : judge_id_of(j, t), older;

	for (older = j->id_base + 1; t->singleton && older < id; older = judge_next(j, older))
		if (j->tasks[JUDGE_AT(older)].schedule == t->schedule && j->tasks[JUDGE_AT(older)].job == t->job &&
		    (!t->turn_on || j->tasks[JUDGE_AT(older)].on_hash == t->on_hash) &&
		    (j->tasks[JUDGE_AT(older)].state < DTSS_TASK_SUCCEEDED || j->tasks[JUDGE_AT(older)].live))
			return 1;
	return 0;
}

/* S22: a retry that has finished without running does not release its dependents while an earlier try is stopping. */
static int after_earlier_try_stops(const struct sim_judge *j, const struct judge_task *parent, uint32_t when)
{
	const int needs_end = when != DTSS_AFTER_STARTED && when != DTSS_AFTER_EACH && when != JUDGE_AFTER_FOLLOWED;

	return needs_end && judge_predecessor_stopping(j, parent);
}

uint32_t judge_missing(struct sim *s, const struct judge_task *t)
{
	uint32_t i, missing = after_single(&s->judge, t) + (uint32_t)judge_predecessor_stopping(&s->judge, t);

	for (i = 0; i < t->after_count; i++) {
		const struct judge_task *parent = judge_task(s, t->after[i]);
		int needs_end = t->when[i] == DTSS_AFTER_ANY || t->when[i] == DTSS_AFTER_NOTOK ||
				t->when[i] == DTSS_AFTER_ELSE;

		missing += !(after_answer_at(s, t, i) & HOLDS) || (needs_end && judge_stopping(&s->judge, parent)) ||
			   after_earlier_try_stops(&s->judge, parent, t->when[i]);
	}
	return missing;
}

int judge_leaves_out(struct sim *s, const struct judge_task *t)
{
	int is_out = 0, joins = 0, has_joined = 0;

	for (uint32_t i = 0; i < t->after_count; i++) {
		const struct judge_task *p = judge_task(s, t->after[i]);

		if (t->when[i] == DTSS_AFTER_JOIN) {
			joins = 1;
			has_joined |= !judge_is_left_out(p);
		} else if (t->when[i] != DTSS_AFTER_ANY && t->when[i] != JUDGE_AFTER_FOLLOWED) {
			is_out |= judge_is_left_out(p) ||
				  (t->when[i] == DTSS_AFTER_ELSE && p->state == DTSS_TASK_SUCCEEDED);
		}
	}
	return (is_out || (joins && !has_joined)) && !judge_missing(s, t);
}

int judge_doomed(struct sim *s, const struct judge_task *t)
{
	uint32_t i;

	for (i = 0; i < t->after_count; i++)
		if (after_answer_at(s, t, i) == NEVER)
			return 1;
	return 0;
}

int judge_unsure(struct sim *s, const struct judge_task *t)
{
	uint32_t i;

	for (i = 0; i < t->after_count; i++) {
		uint32_t answer = after_answer_at(s, t, i);

		if (answer & (answer - 1))
			return 1;
	}
	return 0;
}

int judge_in_vain(const struct judge_task *parent, uint32_t when)
{
	return (after_answer(parent, when) & NEVER) != 0;
}

int judge_stands_for(const struct sim_judge *j, uint64_t id, uint64_t other, uint32_t when)
{
	while (id != other) {
		if (j->tasks[JUDGE_AT(id)].state == DTSS_TASK_SUCCEEDED ||
		    !judge_in_vain(&j->tasks[JUDGE_AT(id)], when) || !j->tasks[JUDGE_AT(id)].successor)
			return 0;
		id = j->tasks[JUDGE_AT(id)].successor;
	}
	return judge_last_for(j, id, when) == id;
}

uint64_t judge_last_for(const struct sim_judge *j, uint64_t id, uint32_t when)
{
	while (j->tasks[JUDGE_AT(id)].state != DTSS_TASK_SUCCEEDED &&
	       after_answer(&j->tasks[JUDGE_AT(id)], when) == NEVER && j->tasks[JUDGE_AT(id)].successor)
		id = j->tasks[JUDGE_AT(id)].successor;
	return id;
}

/* It goes on, or is granted: what did it wait for? */
void judge_after_probe(struct sim *s, const struct judge_task *t)
{
	uint32_t i;

	for (i = 0; i < t->after_count; i++) {
		if (t->when[i] == DTSS_AFTER_ANY && judge_task(s, t->after[i])->state != DTSS_TASK_SUCCEEDED)
			SOMETIMES(s, SIM_PROBE_AFTER_ANY);
		if (t->when[i] == DTSS_AFTER_NOTOK)
			SOMETIMES(s, SIM_PROBE_AFTER_NOTOK);
		if (t->when[i] == DTSS_AFTER_JOIN && judge_is_left_out(judge_task(s, t->after[i])))
			SOMETIMES(s, SIM_PROBE_JOINED);
		if (judge_is_allowed(judge_task(s, t->after[i])))
			SOMETIMES(s, SIM_PROBE_FAILURE_ALLOWED);
		if (t->when[i] == DTSS_AFTER_EXCEPT)
			SOMETIMES(s, SIM_PROBE_AFTER_EXCEPT);
		if (t->when[i] == DTSS_AFTER_STARTED)
			SOMETIMES(s, judge_task(s, t->after[i])->state < DTSS_TASK_SUCCEEDED ?
					     SIM_PROBE_AFTER_START :
					     SIM_PROBE_AFTER_START_ENDED);
	}
}
