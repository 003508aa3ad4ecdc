/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * S68: the place of a task that has come back after a failure, a snooze or a check. Under one leader the events give it exactly.
 * A new leader derives it from wall clock times, which need not grow with the IDs, so the checker then keeps two bounds.
 *
 * The count of overtakes does not use those places, and so also checks that the rule achieves its purpose.
 */

int judge_goes_to_back(struct judge_task *t, const struct dtss_outcome *o, int was_condition)
{
	if (t->snoozed) {
		/* After an inherited verdict, the records cannot tell a first snooze of 1 ms from the condition. */
		const int looks_like_condition = t->flow.has_passed && !t->comeback.has_snoozed &&
						 t->wait_low_ns <= NS_PER_MS;

		t->comeback.has_snoozed = 1;
		return !was_condition && !looks_like_condition;
	}
	if (o->cause == DTSS_CAUSE_RELEASED && o->err == JUDGE_DECLINED)
		return 1;
	return o->cause != DTSS_CAUSE_LOST && o->cause != DTSS_CAUSE_RELEASED && o->cause != DTSS_CAUSE_REJECTED &&
	       o->cause != DTSS_CAUSE_CANCEL;
}

static uint32_t count_back(const struct sim_judge *j)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++)
		count += j->tasks[JUDGE_AT(j->ready[i])].comeback.is_back;
	return count;
}

static int has_newer_ahead(const struct sim_judge *j, uint64_t id)
{
	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++)
		if (j->ready[i] > id && judge_is_earlier(&j->tasks[JUDGE_AT(j->ready[i])], &j->tasks[JUDGE_AT(id)]))
			return 1;
	return 0;
}

void judge_comeback_moves(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	struct judge_comeback *c = &t->comeback;

	c->is_back = c->is_due && e->to == DTSS_TASK_READY;
	c->is_loaded = 0;
	c->low = c->high = c->is_back ? s->judge.last_id : e->task;
	c->is_unsure = c->is_back && judge_may_have_alternative(&s->judge, t);
	if (c->is_unsure)
		c->low = e->task;
	c->seq = e->seq;
	if (e->to == DTSS_TASK_READY)
		c->overtakes_left = count_back(&s->judge);
	if (c->is_back && has_newer_ahead(&s->judge, e->task))
		SOMETIMES(s, SIM_PROBE_BACK_BEHIND);
}

static int64_t issued_wall(const struct sim_judge *j, const struct judge_task *t)
{
	return t->array_of && !t->retry_of ? j->tasks[JUDGE_AT(t->array_of)].created_wall : t->created_wall;
}

/* The task goes in front of a later submission, but which one is open if earlier and later ones alternate. */
static void derive_place(const struct sim_judge *j, uint64_t id, struct judge_comeback *c)
{
	int follows_earlier = 1;

	c->is_loaded = 1;
	c->low = c->high = j->last_id;
	for (uint64_t other = judge_next(j, id); other <= j->last_id; other = judge_next(j, other)) {
		const struct judge_task *u = &j->tasks[JUDGE_AT(other)];
		const int is_later = issued_wall(j, u) > c->due_wall;

		if (u->state == DTSS_TASK_NEW || u->state >= DTSS_TASK_SUCCEEDED)
			continue;
		if (is_later && other - 1 < c->low)
			c->low = other - 1;
		if (!is_later || follows_earlier)
			c->high = is_later ? other - 1 : j->last_id;
		follows_earlier = !is_later;
	}
}

void judge_comeback_lead(struct sim *s)
{
	struct sim_judge *j = &s->judge;
	const uint32_t back = count_back(j);

	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++) {
		struct judge_task *t = &j->tasks[JUDGE_AT(j->ready[i])];
		struct judge_comeback *c = &t->comeback;

		c->overtakes_left = back;
		if (c->is_back)
			derive_place(j, j->ready[i], c);
		c->is_unsure = c->is_back && judge_may_have_alternative(j, t);
		if (c->is_unsure)
			c->low = j->ready[i];
	}
	for (uint32_t i = 0; i < j->list_count[JUDGE_READY]; i++)
		if (has_newer_ahead(j, j->ready[i]))
			SOMETIMES(s, SIM_PROBE_BACK_OVER_LEADERS);
}

int judge_is_earlier(const struct judge_task *u, const struct judge_task *t)
{
	const struct judge_comeback *a = &u->comeback, *b = &t->comeback;

	if (a->high != b->low)
		return a->high < b->low;
	if (b->is_unsure)
		return 0;
	if (!a->is_back || !b->is_back)
		return b->is_back;
	if (a->is_loaded && b->is_loaded)
		return a->due_wall < b->due_wall;
	return a->is_loaded || (!b->is_loaded && a->seq < b->seq);
}

void judge_comeback_overtakes(struct sim *s, uint64_t id, uint64_t overtaken)
{
	struct judge_comeback *c = &judge_task(s, overtaken)->comeback;

	SOMETIMES(s, SIM_PROBE_BACK_OVERTAKES);
	if (c->overtakes_left == 0)
		sim_violate(s, "S68", "a ready task was overtaken too often by tasks that came back", id, overtaken);
	else
		c->overtakes_left--;
}
