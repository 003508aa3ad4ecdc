/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * S63: warnings. A snoozed attempt may be overwritten, and a cancelled task finishes before its attempt does. So each task has
 * two sets: the warnings that its array and its run must know of, and those that they may know of.
 */

static uint64_t warnings_in(const char *detail)
{
	uint64_t warnings = 0;

	if (!detail)
		return 0;
	if (strstr(detail, "warn=left_files"))
		warnings |= DTSS_WARNING_BIT(DTSS_WARNING_LEFT_FILES);
	if (strstr(detail, "warn=killed_processes"))
		warnings |= DTSS_WARNING_BIT(DTSS_WARNING_KILLED_PROCESSES);
	return warnings;
}

static struct judge_task *warning_first_try(struct sim *s, uint64_t id)
{
	while (judge_task(s, id)->retry_of)
		id = judge_task(s, id)->retry_of;
	return judge_task(s, id);
}

void judge_warning_reported(struct sim *s, struct judge_fence *f, struct dtss_outcome *o)
{
	const struct judge_task *t = judge_task(s, f->task);
	const uint64_t reported = warnings_in(o->detail);

	if (reported & t->warnings.allow)
		SOMETIMES(s, SIM_PROBE_WARNING_ALLOWED);
	f->warnings = reported & ~t->warnings.allow;
	if (f->warnings && f->is_condition && o->err == DTSS_ERR_SILENT_CHECK)
		o->err = 0; /* Its record must stay. */
	if (!f->warnings || !t->warnings.is_strict || o->cause != DTSS_CAUSE_EXIT || o->exit_code > f->is_condition)
		return;
	SOMETIMES(s, SIM_PROBE_WARNING_STRICT);
	o->exit_code = 65;
	o->err = JUDGE_PERMANENT;
}

void judge_warning_attempt(struct sim *s, const struct judge_fence *f, const struct dtss_attempt_record *r)
{
	const struct dtss_outcome *o = &r->view.outcome;
	const uint64_t stored = warnings_in(o->detail);
	struct judge_task *t = judge_task(s, r->id);

	if (stored & ~f->warnings)
		sim_violate(s, "S63", "a warning was stored that is allowed, or that nobody reported", r->id, stored);
	if (o->cause == DTSS_CAUSE_EXIT && stored != f->warnings)
		sim_violate(s, "S63", "a warning was dropped", r->id, f->fence);
	if (stored && t->warnings.is_strict && o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0)
		sim_violate(s, "S63", "an attempt of a strict task succeeded with a warning", r->id, f->fence);
	t->warnings.must |= o->cause == DTSS_CAUSE_EXIT ? stored : 0;
	t->warnings.may |= stored;
	if (t->array_of)
		warning_first_try(s, t->array_of)->warnings.may |= stored;
}

static void warning_check_array(struct sim *s, uint64_t id, const struct judge_task *t)
{
	const struct judge_task *array = t->array_of ? judge_task(s, t->array_of) : NULL;

	if (t->warnings.of_indices & ~(t->array ? warning_first_try(s, id)->warnings.may : 0))
		sim_violate(s, "S63", "an array has a warning that none of its indices had", id, 0);
	if (t->array && s->judge.arrays[t->array - 1].origin &&
	    judge_task(s, t->retry_of)->warnings.of_indices & ~t->warnings.of_indices)
		sim_violate(s, "S63", "the continuation of an array has lost a warning", id, 0);
	if (!array || t->state < DTSS_TASK_SUCCEEDED || t->state == DTSS_TASK_CANCELLED)
		return;
	if (t->warnings.must & ~array->warnings.of_indices)
		sim_violate(s, "S63", "an array lacks a warning of its index", t->array_of, id);
	if (t->warnings.must)
		SOMETIMES(s, SIM_PROBE_WARNING_ARRAY);
}

void judge_warning_settle(struct sim *s)
{
	struct sim_judge *j = &s->judge;

	for (uint64_t at = 1; at <= JUDGE_AT(j->last_id); at++) {
		const struct judge_task *t = &j->tasks[at];
		struct judge_run *run = &j->runs[JUDGE_AT(t->run)];

		if (t->warnings.must || t->array)
			warning_check_array(s, judge_id_at(j, at), t);
		run->may_warn |= t->warnings.may || t->warnings.of_indices;
		if (t->warnings.is_after_failure)
			sim_violate(s, "S66", "a task is warned of a failure in its group", judge_id_at(j, at), 0);
		if (!(t->warnings.must | t->warnings.of_indices) || !run->now.state ||
		    run->now.flags & DTSS_RUN_UPGRADED || t->state < DTSS_TASK_SUCCEEDED ||
		    t->state == DTSS_TASK_CANCELLED)
			continue;
		SOMETIMES(s, SIM_PROBE_WARNING_RUN);
		if (!(run->now.flags & DTSS_RUN_WARNINGS))
			sim_violate(s, "S63", "a run does not show that its task had a warning", run->now.id, at);
	}
	for (const struct judge_run *run = j->runs; run <= &j->runs[JUDGE_AT(j->last_id)]; run++)
		if (run->now.flags & DTSS_RUN_WARNINGS && !run->may_warn)
			sim_violate(s, "S63", "a run shows warnings that none of its tasks had", run->now.id, 0);
}
