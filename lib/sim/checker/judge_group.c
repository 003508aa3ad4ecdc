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
		int waits = other->last && !other->attempts && other->awaited_run == other->run &&
			    t->run == other->run &&
			    (other->state == DTSS_TASK_BLOCKED || other->state == DTSS_TASK_HELD);

		count += other != t && other->team == t->team && other->run == t->awaited_run &&
			 other->state != DTSS_TASK_NEW &&
			 (other->state < DTSS_TASK_SUCCEEDED || judge_stopping(j, other)) && !waits;
	}
	return count;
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
		counts[j->tasks[id].team][j->tasks[id].state] += !j->tasks[id].successor;
	for (team = 1; team < JUDGE_TEAMS_MAX; team++)
		for (state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++)
			if (j->teams[team].ended[state] != counts[team][state])
				sim_violate(s, "S23", "a group's task count is wrong", team, state);
}
