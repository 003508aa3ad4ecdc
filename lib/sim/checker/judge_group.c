/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/* S14, S23: groups, by their tasks alone: what is counted of them, and when the last of one may run. */

void judge_team_spec(struct sim *s, struct judge_task *t, const struct dtss_task_spec *spec)
{
	size_t i;

	for (i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, DTSS_LABEL_GROUP) == 0)
			t->team = (uint32_t)atoi(spec->labels[i].value + 1);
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

	for (id = 1; t->last && !t->attempts && id <= j->task_count; id++) {
		const struct judge_task *other = &j->tasks[id];
		int waits = other->last && (t->handler || !other->handler) && !other->attempts &&
			    other->awaited_run == other->run && t->run == other->run &&
			    (other->state == DTSS_TASK_BLOCKED || other->state == DTSS_TASK_HELD);

		count += other != t && other->team == t->team && other->run == t->awaited_run &&
			 other->state != DTSS_TASK_NEW &&
			 (other->state < DTSS_TASK_SUCCEEDED || judge_stopping(j, other)) && !waits;
	}
	return count;
}

static int judge_handler_not_needed(const struct sim *s, const struct judge_task *t)
{
	const struct sim_judge *j = &s->judge;
	uint64_t id;

	for (id = 1; t->handler && !t->attempts && id <= j->task_count; id++) {
		const struct judge_task *other = &j->tasks[id];

		if (other->team == t->team && !other->successor &&
		    (other->state == DTSS_TASK_FAILED || other->state == DTSS_TASK_EXPIRED ||
		     other->state == DTSS_TASK_QUARANTINED))
			return 0;
	}
	return t->handler && !t->attempts;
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
	team->there = 1;
}

/* What is stored of each is the sum of its tasks, after every batch: so it is after every crash. */
void judge_team_settle(struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	uint64_t counts[JUDGE_TEAMS_MAX][DTSS_TASK_STATES] = { { 0 } }, id;
	uint32_t team, state;

	for (id = 1; id <= j->task_count; id++)
		counts[j->tasks[id].team][j->tasks[id].state] +=
			!j->tasks[id].successor && !(j->tasks[id].handler && j->tasks[id].state == DTSS_TASK_SKIPPED);
	for (team = 1; team < JUDGE_TEAMS_MAX; team++)
		for (state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++)
			if (j->teams[team].ended[state] != counts[team][state])
				sim_violate(s, "S23", "a group's task count is wrong", team, state);
}
