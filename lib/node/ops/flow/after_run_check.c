/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/cut.h"
#include "cron/cron.h"
#include "node/kernel/cluster/gate.h"
#include "node/kernel/warn.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/schedule/schedule_rename.h"

/* Rejects submissions and schedule definitions whose wait for a run could never end. */

#define AWAITED_LABELS_MAX 27 /* Retries, reruns, marks and arrays add labels. */

static int awaited_reject(struct dtss_node *n, struct node_request *r, const char *expected, size_t index)
{
	node_answer_problem(n, r, DTSS_E_INVALID, &(struct dtss_problem){ "after_run", expected, index });
	return 1;
}

/* The time of a submission, a signal or a manual start is never the scheduled time of another run. */
static int awaited_needs_time(const struct dtss_task_spec *spec)
{
	return spec->after_run_same_time && run_variable(spec, AFTER_RUN_LOCAL) == NULL;
}

int after_run_check_manual(struct dtss_node *n, struct node_request *r, const struct plan *plan)
{
	for (size_t i = 0; i < plan_task_count(&plan->def); i++)
		if (awaited_needs_time(&plan->task[i]))
			return awaited_reject(
				n, r,
				"a scheduled time to match, which a manual run lacks; use dtss schedule backfill or dtss rerun",
				i);
	return 0;
}

/* Returns 1 if the name will mean the schedule that def defines. */
static int awaited_is(const struct dtss_node *n, const char *name, const struct dtss_schedule *def)
{
	const struct node_schedule *one = after_run_target(n, NULL, name);

	return strcmp(name, def->name) == 0 || (one != NULL && one == schedule_find_replaced(n, def, &(size_t){ 0 }));
}

/* own is the schedule that is being defined, or NULL. A preview may name a schedule that is deployed with it. */
static int awaited_check(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec,
			 const struct dtss_schedule *own, size_t index, int is_preview)
{
	const struct node_schedule *one = after_run_target(n, r->principal, spec->after_run);
	const int is_own = own != NULL && awaited_is(n, spec->after_run, own);
	const int64_t offset_ms = spec->after_run_offset_ms;
	char text[sizeof r->expected], name[49];
	struct run_window window;

	cut_text(name, sizeof name, spec->after_run);
	if (!is_preview && !is_own && one == NULL) {
		(void)snprintf(text, sizeof text, "the name of a schedule, but there is no schedule \"%s\"%s", name,
			       n->cells != NULL ?
				       " in this task's cell; use a queue that is only in the schedule's cell" :
				       "");
		return awaited_reject(n, r, text, index);
	}
	if ((is_own || !is_preview) && (is_own ? own : &one->plan.def)->task_count == 0) {
		(void)snprintf(text, sizeof text,
			       "a schedule that runs a workflow, but \"%s\" runs a single command and records no runs; "
			       "put its command in a workflow file",
			       name);
		return awaited_reject(n, r, text, index);
	}
	if (is_own && (offset_ms >= 0 || (!spec->after_run_same_time && offset_ms % AFTER_RUN_DAY_MS != 0)))
		return awaited_reject(
			n, r, "another schedule, or an offset such as -1d; a run that waits for itself is a cycle",
			index);
	if (is_own && own->overlap != DTSS_OVERLAP_ALLOW)
		return awaited_reject(n, r,
				      "overlap allow in a schedule that waits for its own earlier run; otherwise the "
				      "waiting run would block the repair of that run",
				      index);
	if (is_own && own->max_active_runs != 0)
		return awaited_reject(n, r,
				      "no max_active_runs in a schedule that waits for its own earlier run; the "
				      "waiting runs would block the repair of that run",
				      index);
	if (awaited_needs_time(spec) && (own == NULL || own->signal != NULL))
		return awaited_reject(n, r,
				      "a scheduled time to match, which only a cron expression or " AFTER_RUN_LOCAL
				      " provides; otherwise match the day",
				      index);
	if (!after_run_window(n, r->principal, &(struct dtss_task_view){ .spec = spec }, &window))
		return awaited_reject(n, r, "a " AFTER_RUN_LOCAL " such as 2027-01-05 or 2027-01-05T03:00:00+01:00",
				      index);
	if (spec->label_count > AWAITED_LABELS_MAX)
		return awaited_reject(n, r, "a task with at most 27 labels", index);
	return node_runs_refuse(n, r);
}

/* The engine reports invalid specifications, and answers repeated ones from their keys. */
int after_run_check_submit(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
			   size_t count)
{
	struct dtss_task_spec spec;

	if (specs->size < offsetof(struct dtss_task_spec, after_run_same_time) ||
	    (specs->size != sizeof spec && spec_resolve(&spec, specs) != 0))
		return 0;
	for (size_t i = 0; i < count; i++) {
		const struct dtss_task_spec *theirs = (const void *)((const char *)specs + i * specs->size);

		if (theirs->after_run != NULL && size_import(&spec, sizeof spec, theirs) == 0 &&
		    spec_has_text(spec.after_run) && node_submit_adds(n, &spec, 1) > 0 &&
		    awaited_check(n, r, &spec, NULL, i, 0))
			return 1;
	}
	return 0;
}

/* A step of the breadth-first search through the schedules that a definition waits for. */
struct awaited_step {
	const struct dtss_schedule *def;
	struct awaited_step *from, *to;
	size_t index; /* of the task in from that waits for def */
};

static int awaited_reject_cycle(struct dtss_node *n, struct node_request *r, struct awaited_step *first)
{
	char text[2 * sizeof r->expected];
	struct sentence out = { text, sizeof text - 1 };
	size_t index = 0;

	for (; first->from != NULL; first = first->from) {
		first->from->to = first;
		index = first->index;
	}
	sentence_add(&out, "no cycle of schedules, but found ");
	for (const struct awaited_step *step = first; step != NULL; step = step->to) {
		sentence_add(&out, dtss_principal_may_schedule(r->principal, DTSS_RIGHT_READ, step->def) ?
					   step->def->name :
					   "(hidden)");
		sentence_add(&out, " -> ");
	}
	sentence_add(&out, first->def->name);
	return awaited_reject(n, r, text, index);
}

static int awaited_check_cycle(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def)
{
	struct awaited_step *steps = keep_array(&r->keep, n->ops->schedules.count + 1, sizeof *steps), *last = steps;
	uint8_t *is_seen = keep_take(&r->keep, n->ops->schedules.count);
	const struct node_schedule *one;
	size_t at;

	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	steps->def = def;
	for (struct awaited_step *step = steps; step <= last; step++) {
		for (size_t i = 0; i < plan_task_count(step->def); i++) {
			const char *name = plan_task(step->def, i)->after_run;

			if (name == NULL || awaited_is(n, name, step->def))
				continue;
			if (awaited_is(n, name, def))
				return awaited_reject_cycle(n, r, step);
			if ((one = schedule_find(n, schedule_name_awaited(n, name, UINT64_MAX), &at)) != NULL &&
			    !is_seen[at]) {
				is_seen[at] = 1;
				*++last = (struct awaited_step){ &one->plan.def, step, NULL, i };
			}
		}
	}
	return 0;
}

int after_run_check_schedule(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def,
			     int is_preview)
{
	struct dtss_task_spec spec = { 0 };
	int waits = 0;

	for (size_t i = 0; i < plan_task_count(def); i++) {
		(void)spec_resolve(&spec, plan_task(def, i));
		if (spec_has_text(spec.after_run) && awaited_check(n, r, &spec, def, i, is_preview))
			return 1;
		waits |= spec_has_text(spec.after_run);
	}
	return waits && !is_preview && awaited_check_cycle(n, r, def);
}

static int awaited_changes_date(const struct timetable t, const struct dtss_zone *zone, int64_t ns)
{
	const int64_t hour = 3600 * CRON_SECOND_NS, month = hour * 24 * 31;

	for (int i = 0; i < 12 && t.zone != zone && ns < INT64_MAX - 2 * month; i++, ns += month)
		if (timetable_count(&t, (struct span){ ns, ns + month }, 1, &ns) == 1 &&
		    timetable_count(&t, (struct span){ ns - 22 * hour, ns + 22 * hour }, 2, &ns) == 1 &&
		    (ns / CRON_SECOND_NS + dtss_zone_offset(zone, ns)) / CRON_DAY_S !=
			    (ns / CRON_SECOND_NS + dtss_zone_offset(t.zone, ns)) / CRON_DAY_S)
			return 1;
	return 0;
}

int after_run_check_zones(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct node_schedule *one)
{
	static const char expected[] = "a schedule whose runs have the same date in this schedule's time zone, because "
				       "the task may otherwise accept the wrong day; give both schedules one zone";

	for (size_t i = 0; i < plan_task_count(&one->plan.def); i++) {
		const struct dtss_task_spec *spec = &one->plan.task[i];
		const struct node_schedule *target =
			spec->after_run != NULL ? after_run_target(n, r->principal, spec->after_run) : NULL;

		if (target != NULL && !spec->after_run_same_time && !awaited_is(n, spec->after_run, &one->plan.def) &&
		    awaited_changes_date(schedule_timetable(target), schedule_timetable(one).zone, now.wall_ns) &&
		    node_refuse_guess(n, r, spec, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
				      &(struct dtss_problem){ "after_run", expected, i }))
			return 1;
	}
	return 0;
}
