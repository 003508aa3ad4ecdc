/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/turn.h"
#include "sim/checker/judge_impl.h"

/*
 * S17 for the schedule that runs a workflow. A run's first task bears the schedule's name, so judge_schedule.c checks that
 * each scheduled time gets one run. This file checks that a run is complete, and that it overlaps only where it may.
 */

/* Returns the first task of the run whose group has this name, or 0. */
static uint64_t run_of_group(const char *name)
{
	const char *mark = name != NULL ? strchr(name, '@') : NULL;

	return mark != NULL ? strtoull(mark + 1, NULL, 10) : 0;
}

/* Is called for every new task, before judge_schedule_task(). Returns 1 for a task of a run other than its first. */
int judge_workflow_task(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct judge_schedule *sch = &s->judge.schedules[SIM_WORKFLOW_SCHEDULE];
	struct judge_task *t = judge_task(s, id);
	const char *slot = judge_label(spec, "slot");

	t->run = run_of_group(judge_label(spec, DTSS_LABEL_GROUP));
	t->awaited_run = run_of_group(spec->after_group);
	if (t->run == 0)
		return 0;
	t->schedule = SIM_WORKFLOW_SCHEDULE + 1;
	if (slot == NULL || t->run > id)
		sim_violate(s, "S17", "a task of a scheduled workflow has no scheduled time or no run", id, t->run);
	else if (!t->retry_of && t->run == id && !judge_slot_by_hand(slot) && judge_label(spec, SIM_LABEL_ALONE) &&
		 !(sch->past_task != 0 && judge_label(spec, TURN_LABEL))) /* It waits its turn behind a backfill. */
		t->follows_run = sch->newest > sch->inherited ? sch->newest : 0;
	return spec->name[0] != 's';
}

static uint32_t run_count(struct sim *s, uint64_t run, uint32_t below_state)
{
	uint32_t count = 0;
	uint64_t id;

	for (id = run; id < run + SIM_WORKFLOW_TASKS && id <= s->judge.last_id; id++)
		count += judge_task(s, id)->run == run && judge_task(s, id)->state < below_state;
	return count;
}

/* A batch is all or nothing, so what holds after every batch also holds after every crash. */
void judge_workflow_settle(struct sim *s, int same_schedule)
{
	struct judge_schedule *sch = &s->judge.schedules[SIM_WORKFLOW_SCHEDULE];

	if (sch->runs_checked < s->judge.id_base)
		sch->runs_checked = s->judge.id_base;
	while (sch->runs_checked < sch->newest) {
		const uint64_t id = ++sch->runs_checked;
		const struct judge_task *t = judge_task(s, id);

		if (t->schedule != SIM_WORKFLOW_SCHEDULE + 1 || t->retry_of || (t->run != 0 && t->run != id))
			continue;
		SOMETIMES(s, SIM_PROBE_SLOT_WORKFLOW);
		if (run_count(s, id, DTSS_TASK_STATES) != SIM_WORKFLOW_TASKS)
			sim_violate(s, "S17", "a run of a workflow was not stored as one complete group", id, t->run);
		if (same_schedule && t->follows_run != 0 && run_count(s, t->follows_run, DTSS_TASK_SUCCEEDED) > 0)
			sim_violate(s, "S17", "two runs of a workflow overlap", t->follows_run, id);
	}
}
