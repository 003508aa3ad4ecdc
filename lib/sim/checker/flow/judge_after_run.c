/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S48: a task with after_run continues if and only if its run has succeeded. The workload matches by time. */

void judge_after_run_spec(struct judge_task *t, const struct dtss_task_spec *spec)
{
	if (spec->after_run)
		t->flow.awaited_ns =
			judge_slot_ns(spec->name[0] == 'j' ? spec->env->value : judge_label(spec, "slot")) +
			spec->after_run_offset_ms * (int64_t)NS_PER_MS;
	t->flow.has_work = spec->argc || spec->payload_len;
}

/* The run may have changed before or after this event in the same batch. */
void judge_after_run_ends(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	const struct judge_schedule *target = &s->judge.schedules[SIM_WORKFLOW_SCHEDULE];
	int has_succeeded = 0,
	    is_certain = target->was.live && !target->edited && target->was.decided_ns >= t->flow.awaited_ns;

	for (const struct judge_run *run = s->judge.runs; run < s->judge.runs + JUDGE_TASKS_MAX; run++) {
		if (run->name[0] != 's' || run->now.scheduled_ns != t->flow.awaited_ns)
			continue;
		has_succeeded |= run->was.state == DTSS_RUN_SUCCEEDED || run->now.state == DTSS_RUN_SUCCEEDED;
		is_certain &= run->changed_seq < e->seq && run->now.state == DTSS_RUN_SUCCEEDED && !run->forgotten;
	}
	if (e->to == DTSS_TASK_FAILED) {
		judge_give_up(s, t, t->created_wall, e);
		if (has_succeeded && is_certain)
			sim_violate(s, "S48", "a task gave up although its run had succeeded", e->task, 0);
	} else if (!has_succeeded || t->flow.has_work == (e->to == DTSS_TASK_SUCCEEDED)) {
		sim_violate(s, "S48", "a task continued before its run had succeeded, or omitted its work", e->task,
			    e->to);
	}
	SOMETIMES(s, e->to == DTSS_TASK_FAILED ? SIM_PROBE_RUN_GIVEN_UP : SIM_PROBE_RUN_AWAITED);
	t->flow.waited_ns = e->to == DTSS_TASK_FAILED && !t->flow.allows_failure ? 0 : t->flow.awaited_ns;
	t->flow.gave_up = e->to == DTSS_TASK_FAILED;
	if (!t->flow.has_passed)
		t->flow.waited_seq = s->judge.last_seq;
	t->flow.awaited_ns = 0;
}
