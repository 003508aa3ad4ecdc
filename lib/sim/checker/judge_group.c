/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/* S14, S23: groups, by their tasks alone: what is counted of them, and when the last of one may run. */

void judge_team_spec(struct sim *s, struct judge_task *t, const struct dtss_task_spec *spec)
{
	const char *group = judge_label(spec, DTSS_LABEL_GROUP);

	t->team = group ? (uint32_t)atoi(group + 1) : 0;
	DTSS_ASSERT(t->team < JUDGE_TEAMS_MAX);
	t->last = spec->after_group != NULL;
	t->handler = spec->on_failure != 0;
	if (t->team && t->retry_of && !judge_team_lives(s, t))
		SOMETIMES(s, SIM_PROBE_TEAM_AGAIN);
}

/* How many others of its group live, for which it has to wait? Those that wait likewise do not count; and who was given to a
 * worker once has waited. */
uint32_t judge_team_lives(struct sim *s, const struct judge_task *t)
{
	const struct sim_judge *j = &s->judge;
	uint32_t count = 0;
	uint64_t id;

	for (id = j->id_base + 1; t->last && !t->attempts && id <= j->last_id; id = judge_next(j, id)) {
		const struct judge_task *other = &j->tasks[JUDGE_AT(id)];
		int waits = other->last && (t->handler || !other->handler) && !other->attempts &&
			    other->awaited_run == other->run && t->run == other->run &&
			    (other->state == DTSS_TASK_BLOCKED || other->state == DTSS_TASK_HELD);

		count += other != t && other->run == t->awaited_run && other->state != DTSS_TASK_NEW &&
			 (other->state < DTSS_TASK_SUCCEEDED || judge_stopping(j, other)) && !waits;
	}
	return count;
}

static int is_failure(const struct judge_task *t)
{
	if (t->state == DTSS_TASK_SKIPPED)
		return t->unmet;
	return !judge_is_allowed(t) &&
	       (t->state == DTSS_TASK_FAILED || t->state == DTSS_TASK_EXPIRED || t->state == DTSS_TASK_QUARANTINED);
}

static int is_unsuccessful(const struct judge_task *t)
{
	return is_failure(t) || t->state == DTSS_TASK_CANCELLED;
}

/* Returns 1 if the latest try of a task in the group of t matches. */
static int group_has(const struct sim_judge *j, const struct judge_task *t, int (*matches)(const struct judge_task *))
{
	for (uint64_t id = j->id_base + 1; id <= j->last_id; id = judge_next(j, id)) {
		const struct judge_task *other = &j->tasks[JUDGE_AT(id)];

		if (other->run == t->run && !other->successor && !other->superseded && matches(other))
			return 1;
	}
	return 0;
}

static int judge_handler_not_needed(const struct sim *s, const struct judge_task *t)
{
	return t->handler && !t->attempts && !group_has(&s->judge, t, is_failure);
}

int judge_team_skips(struct sim *s, const struct judge_task *t)
{
	const struct judge_run *run = &s->judge.runs[JUDGE_AT(t->run)];
	const int is_waiting = t->team && t->last && !t->attempts;
	const int is_exempt = t->handler || (run->now.state && !run->forgotten) ||
			      t->warnings.allow & DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED);

	return is_waiting && !is_exempt && !judge_team_lives(s, t) && group_has(&s->judge, t, is_unsuccessful);
}

/* S14: when all other tasks have finished, a failure handler runs if one of them failed, and is skipped otherwise. */
void judge_handler_moves(struct sim *s, const struct judge_task *t, const struct dtss_event *e)
{
	int skipped = e->to == DTSS_TASK_SKIPPED;

	if (skipped && (judge_team_lives(s, t) || !judge_handler_not_needed(s, t)))
		sim_violate(s, "S14", "a failure handler was skipped although its group has not succeeded", e->task,
			    t->team);
	if (!skipped && judge_handler_not_needed(s, t))
		sim_violate(s, "S14", "a failure handler ran although no task of its group failed", e->task, t->team);
	SOMETIMES(s, skipped ? SIM_PROBE_HANDLER_SKIPPED : SIM_PROBE_HANDLER_RUNS);
}

static int same_group(const struct judge_task *a, const struct judge_task *b)
{
	return a->run && a->run == b->run;
}

static int is_final(const struct judge_task *t)
{
	return t->last && t->awaited_run == t->run;
}

void judge_team_retried(struct sim *s, uint64_t id)
{
	const struct judge_task *retry = judge_task(s, id);

	for (uint64_t other = s->judge.id_base + 1; other < id && !is_final(retry) && !retry->array_of;
	     other = judge_next(&s->judge, other)) {
		struct judge_task *t = judge_task(s, other);

		if (same_group(t, retry) && is_final(t) && t->state >= DTSS_TASK_SUCCEEDED)
			t->outdated_by = id;
	}
}

/* S3: a final task runs again without a request only after a newer retry of another task in its group. */
int judge_final_may_run_again(const struct sim *s, const struct judge_task *t)
{
	const struct sim_judge *j = &s->judge;

	for (const struct judge_task *other = t + 1; is_final(t) && other <= &j->tasks[JUDGE_AT(j->last_id)]; other++)
		if (same_group(t, other) && other->retry_of && !is_final(other))
			return 1;
	return 0;
}

static int final_is_owed(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_task *retry = &j->tasks[JUDGE_AT(t->outdated_by)];
	int in_order = t->finished_wall < retry->created_wall && retry->created_wall <= retry->finished_wall;

	return t->outdated_by && in_order && !t->successor && !t->removed && !t->after_count && !t->dropped;
}

uint64_t judge_final_owed(const struct sim *s)
{
	for (uint64_t id = s->judge.id_base + 1; id <= s->judge.last_id; id = judge_next(&s->judge, id))
		if (final_is_owed(&s->judge, &s->judge.tasks[JUDGE_AT(id)]))
			return id;
	return 0;
}

/* L1: a final task that had finished before a retry in its group runs again. The node compares wall clock times for this. */
void judge_finals_end(struct sim *s)
{
	uint64_t id = judge_final_owed(s);

	if (id)
		sim_violate(s, "L1", "a final task did not run again after a retry in its group", id,
			    judge_task(s, id)->outdated_by);
}

/* S14: a skipped task counts as a failure of its group only if a dependency outside the group did not succeed. */
void judge_team_skipped(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);
	/* If it is unknown whether a dependency was met, the awaited group may be the only cause. */
	int outside = 0, other = t->flow.is_skipped_by_group && !judge_doomed(s, t);

	for (uint32_t i = 0; t->run && i < t->after_count; i++) {
		const struct judge_task *parent = judge_task(s, t->after[i]);
		int counts = !same_group(t, parent) && t->when[i] != DTSS_AFTER_NOTOK &&
			     t->when[i] != DTSS_AFTER_EXCEPT && t->when[i] != DTSS_AFTER_ELSE;

		outside |= judge_in_vain(parent, t->when[i]) && counts;
		other |= judge_in_vain(parent, t->when[i]) && !counts;
	}
	if (t->unmet ? !outside : outside && !other)
		sim_violate(s, "S14", "a skipped task counts wrongly toward the outcome of its group", id, t->unmet);
}

/* Read anew here, as the engine writes it. */
void judge_team_record(struct sim *s, const struct dtss_value_record *r)
{
	uint32_t number = (uint32_t)atoi(r->name + 7), state;
	struct judge_team *team = &s->judge.teams[number];
	struct wire_in in = wire_part(r->data, r->len);

	DTSS_ASSERT(number < JUDGE_TEAMS_MAX);
	(void)wire_take(&in, WIRE_HEADER + 1 + 8); /* whether it is closed, and since when nothing in it lives */
	for (state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++)
		team->ended[state] = wire_get64(&in);
	team->unmet = wire_get32(&in) & GROUP_NEWS_UNMET ? wire_get64(&in) : 0;
	team->there = 1;
}

/* What is stored of each is the sum of its tasks, after every batch: so it is after every crash. */
void judge_team_settle(struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	uint64_t counts[JUDGE_TEAMS_MAX][DTSS_TASK_STATES] = { { 0 } }, unmet[JUDGE_TEAMS_MAX] = { 0 }, id;
	uint32_t team, state;

	for (id = j->id_base + 1; id <= j->last_id; id = judge_next(j, id)) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(id)];

		counts[t->team][judge_is_allowed(t) ? DTSS_TASK_SUCCEEDED : t->state] +=
			!t->successor && !(t->handler && t->state == DTSS_TASK_SKIPPED);
		unmet[t->team] += !t->successor && t->unmet;
	}
	for (team = 1; team < JUDGE_TEAMS_MAX; team++)
		if (j->teams[team].unmet != unmet[team])
			sim_violate(s, "S23", "a group's count of unmet dependencies is wrong", team, unmet[team]);
	for (team = 1; team < JUDGE_TEAMS_MAX; team++)
		for (state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++)
			if (j->teams[team].ended[state] != counts[team][state])
				sim_violate(s, "S23", "a group's task count is wrong", team, state);
}
