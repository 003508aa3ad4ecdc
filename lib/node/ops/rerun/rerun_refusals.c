/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/cut.h"
#include "node/kernel/warn.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/rerun/rerun.h"

/* Refuses a planned rerun that needs a decision of the caller; see "Repairing a run" in dtss_runs(7). */

#define REFUSAL_NAME_MAX 40 /* A message has at most so many bytes of a name. */

static int refusal_is_lifted(uint64_t allow, uint32_t reason)
{
	return (allow & DTSS_WARNING_BIT(reason)) != 0;
}

/* The workflow's own "allow" is a standing choice, so it counts like that of the request. */
static uint64_t refusal_allowed(const struct node_request *r, const struct rerun_plan *plan)
{
	return r->runs.rerun->query.allow | plan->order[0]->spec.allow;
}

static int refuse_old_definition(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan,
				 const struct node_schedule *one)
{
	char text[DTSS_WARNING_LEN_MAX + 1], name[REFUSAL_NAME_MAX + 1];

	if (!run_has_old_definition(&plan->run, one) ||
	    refusal_is_lifted(refusal_allowed(r, plan), DTSS_WARNING_OLD_DEFINITION))
		return 0;
	cut_text(name, sizeof name, plan->run.name);
	(void)snprintf(text, sizeof text,
		       "a choice, because the definition has changed since run %s: add --latest for the current "
		       "one, or --allow old_definition for the run's own",
		       name);
	return node_refuse(n, r, NULL, DTSS_WARNING_OLD_DEFINITION, &(struct dtss_problem){ "latest", text, 0 });
}

static int refuse_abandoned_time(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan,
				 const struct node_schedule *one)
{
	const struct dtss_task_spec asked = { .size = sizeof asked, .allow = refusal_allowed(r, plan) };
	char text[DTSS_WARNING_LEN_MAX + 1], name[REFUSAL_NAME_MAX + 1];

	if (!after_run_is_abandoned(one, &plan->run) || after_run_day_flags(one, plan->run.scheduled_ns) == 0)
		return 0;
	cut_text(name, sizeof name, plan->run.name);
	(void)snprintf(text, sizeof text,
		       "a time that the schedule still has; %s was cancelled, and a backfill may have replaced it, "
		       "so backfill its day instead",
		       name);
	return node_refuse_guess(n, r, &asked, DTSS_WARNING_REPEATED_BACKFILL,
				 &(struct dtss_problem){ "run", text, 0 });
}

/* Returns the specification of the try whose output stays in the run, or NULL if the task keeps no output. */
static const struct dtss_task_spec *refusal_kept_spec(const struct rerun_task *task)
{
	const struct dtss_task_view *view = task->latest != NULL ? task->latest->view : NULL;

	if (view == NULL || task->is_dropped || (task->is_selected && !task->is_reduced))
		return NULL;
	if (run_is_partial_array(view->spec))
		return task->past->base->view->spec;
	if (slot_label(view->spec, DTSS_LABEL_MARKED) != NULL)
		return NULL;
	return view->state == DTSS_TASK_SUCCEEDED || keep_links(view)->array.succeeded > 0 ? view->spec : NULL;
}

/* Returns 1 if the task keeps output that it has computed with another value of the parameter. */
static int refusal_keeps_other_value(const struct rerun_plan *plan, const struct rerun_task *task,
				     const struct dtss_parameter *parameter)
{
	const struct dtss_task_spec *kept = refusal_kept_spec(task);
	const char *value = kept != NULL ? run_variable(kept, parameter->name) : NULL;

	return value != NULL && strcmp(value, parameter->value) != 0 &&
	       access_same_owner(kept, &(struct dtss_task_spec){ .owner = plan->run.owner }) &&
	       rerun_names_variable(kept, parameter->name);
}

/* The caller has already decided about a value that an earlier rerun has changed, unless the request sets it again. */
static int refusal_changes_parameter(const struct node_request *r, const struct rerun_plan *plan,
				     const struct dtss_parameter *parameter)
{
	const struct dtss_parameter *former = run_parameter(plan->read->run, parameter->name);

	if (parameter->flags & DTSS_PARAMETER_FIXED)
		return 0;
	return rerun_overrides(r, plan, parameter->name) ||
	       (former != NULL && strcmp(former->value, parameter->value) != 0);
}

static int refuse_kept_value(struct dtss_node *n, struct node_request *r, const struct rerun_task *task,
			     const char *parameter)
{
	char text[DTSS_WARNING_LEN_MAX + 1], name[REFUSAL_NAME_MAX + 1], variable[sizeof name];

	cut_text(name, sizeof name, task->spec.name != NULL ? task->spec.name : "");
	cut_text(variable, sizeof variable, parameter);
	(void)snprintf(text, sizeof text,
		       "the value of %s that task %s has run with; repeat that task too (rerun the whole run, or use "
		       "--task %s), or keep its result with --allow lost_parameter",
		       variable, name, name);
	return node_refuse(n, r, NULL, DTSS_WARNING_LOST_PARAMETER, &(struct dtss_problem){ "parameters", text, 0 });
}

static int refuse_changed_parameters(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan)
{
	if (refusal_is_lifted(r->runs.rerun->query.allow, DTSS_WARNING_LOST_PARAMETER))
		return 0;
	for (size_t i = 0; i < plan->run.parameter_count; i++) {
		const struct dtss_parameter *parameter = &plan->run.parameters[i];

		if (!refusal_changes_parameter(r, plan, parameter))
			continue;
		for (const struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++)
			if (refusal_keeps_other_value(plan, task, parameter))
				return refuse_kept_value(n, r, task, parameter->name);
	}
	return 0;
}

int rerun_refuse_undecided(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan)
{
	const struct node_schedule *one =
		plan->run.schedule != NULL ? schedule_find(n, plan->run.schedule, &(size_t){ 0 }) : NULL;

	if (plan->selected == 0)
		return 0;
	return refuse_old_definition(n, r, plan, one) || refuse_abandoned_time(n, r, plan, one) ||
	       refuse_changed_parameters(n, r, plan);
}
