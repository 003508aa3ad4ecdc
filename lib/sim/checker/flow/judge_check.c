/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S46: conditions and sensors, by the rules of dtss_flow(7). */

void judge_check_spec(struct judge_task *t, const struct dtss_task_spec *spec)
{
	t->flow.needs_condition = spec->run_if || spec->run_unless;
	t->flow.condition = spec->run_unless ? 2 : spec->run_if != NULL;
	t->flow.passing_status = spec->run_unless != NULL;
	t->flow.every_ms = spec->check_every_ms;
	t->flow.give_up_ms = spec->give_up_ms;
}

/* A whole rerun and a partial one can create the same tasks, so the record decides unless a dependency runs again. */
void judge_check_retried(struct sim *s, struct judge_task *t, const struct judge_task *old)
{
	t->flow.has_passed = old->flow.has_passed && (!t->is_rerun || t->flow.said_passed);
	for (uint32_t i = 0; t->is_rerun && i < t->after_count; i++)
		t->flow.has_passed &= judge_task(s, t->after[i])->try != t->try;
	t->flow.needs_condition &= !t->flow.has_passed;
	if (t->flow.has_passed) /* S67: the verdict that it keeps rests on the wait of an earlier try. */
		t->flow.waited_seq = old->flow.waited_seq;
}

void judge_check_started(struct sim *s, uint64_t fence, const struct dtss_task_spec *spec)
{
	const struct judge_fence *f = judge_fence(s, fence);
	const int is_condition = spec->argc && strcmp(spec->argv[spec->argc - 1], SIM_CONDITION) == 0;

	if (f && f->is_condition != is_condition)
		sim_violate(s, "S46",
			    is_condition ? "a condition was evaluated again" : "a command started before its condition",
			    f->task, fence);
	if (is_condition != (spec->run_if || spec->run_unless))
		sim_violate(s, "S46", "a worker cannot tell a condition from a command", fence, 0);
	if (spec->check_every_ms && (!spec->timeout_ms || spec->timeout_ms > spec->give_up_ms))
		sim_violate(s, "S46", "the timeout of a check exceeds give_up", fence, spec->timeout_ms);
}

static int check_is_negative(const struct judge_task *t, const struct dtss_outcome *o)
{
	if (!t->flow.every_ms || t->flow.needs_condition || o->err == JUDGE_PERMANENT)
		return 0;
	if (o->cause == DTSS_CAUSE_EXIT)
		return o->exit_code != 0 && o->exit_code != 126 && o->exit_code != 127;
	return o->cause == DTSS_CAUSE_TIMEOUT || o->cause == DTSS_CAUSE_SIGNAL;
}

/* A check after which the task goes on is stored as a snooze, and one that leaves it out as status 0. */
void judge_check_reports(const struct judge_task *t, struct judge_fence *f, const struct dtss_event *e)
{
	for (struct dtss_outcome *o = f->reported; o < f->reported + f->reported_count; o++) {
		const int is_decided = f->is_condition && o->cause == DTSS_CAUSE_EXIT && o->exit_code <= 1;
		const int is_silent = o->err == DTSS_ERR_SILENT_CHECK;

		if (is_decided ? o->exit_code == t->flow.passing_status :
				 check_is_negative(t, o) && e->to != DTSS_TASK_FAILED) {
			DTSS_ASSERT(dtss_outcome_set_control(o, DTSS_CONTROL_SNOOZE, 0) == 0);
			o->err |= is_silent ? 0 : JUDGE_STORED;
		} else if (is_decided) {
			o->exit_code = 0;
		}
	}
}

/* The wait is measured with the wall clock, so it is known only if there is one such clock, which was never set. */
void judge_give_up(struct sim *s, const struct judge_task *t, int64_t since_wall, const struct dtss_event *e)
{
	const int64_t left_ms = (int64_t)t->flow.give_up_ms - (e->wall_ns - since_wall) / (int64_t)NS_PER_MS;
	const int64_t slack_ms = (int64_t)((s->true_ns - s->begin_ns) / NS_PER_MS / 50);

	if (e->to == DTSS_TASK_FAILED && e->cause != DTSS_CAUSE_TIMEOUT)
		sim_violate(s, "S46", "a task failed although it had not given up waiting", e->task, e->cause);
	if (!s->wild && s->scheduler_count == 1 && s->judge.clocks[0].count == 1 &&
	    (e->to == DTSS_TASK_FAILED ? left_ms : -left_ms) > slack_ms)
		sim_violate(s, "S46", "a task gave up too early or too late", e->task, e->to);
}

uint32_t judge_check_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o,
			   const struct dtss_event *e)
{
	uint64_t delay_ms;
	const int goes_on = dtss_outcome_control(o, &delay_ms) == DTSS_CONTROL_SNOOZE;

	if (t->flow.needs_condition && goes_on) {
		t->flow.needs_condition = 0;
		t->flow.has_passed = 1;
		SOMETIMES(s, SIM_PROBE_CONDITION_PASSED);
	} else if (t->flow.needs_condition && o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0) {
		return DTSS_TASK_SKIPPED;
	} else if (t->flow.every_ms && goes_on) {
		judge_give_up(s, t, t->started_wall, e);
		if (delay_ms > t->flow.every_ms)
			sim_violate(s, "S46", "a sensor pauses for too long", e->task, delay_ms);
	} else if (check_is_negative(t, o)) {
		judge_give_up(s, t, t->started_wall, e);
		SOMETIMES(s, SIM_PROBE_SENSOR_GAVE_UP);
		return DTSS_TASK_FAILED;
	}
	return 0;
}
