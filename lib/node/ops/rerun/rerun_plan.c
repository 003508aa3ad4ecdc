/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/cut.h"
#include "node/ops/rerun/rerun.h"
#include "node/ops/schedule/schedule_rename.h"

/* Finds the tasks of a run, and the definitions with which a rerun creates them. It changes nothing. */

int rerun_refuse(struct dtss_node *n, struct node_request *r, int error, const struct dtss_run *run, const char *format,
		 const char *task)
{
	const char *at = strstr(format, "TASK");
	char text[sizeof r->expected], name[41], own[33];

	cut_text(name, sizeof name, run->name);
	cut_text(own, sizeof own, at != NULL ? task : "");
	(void)snprintf(text, sizeof text, "run %s %.*s%s%s", name,
		       at != NULL ? (int)(at - format) : (int)strlen(format), format, own,
		       at != NULL ? at + strlen("TASK") : "");
	node_answer_error(n, r, error, task != NULL ? "task" : "run", text);
	return 1;
}

/* ---- the tasks that the run has had ---- */

/* The counts of a run omit a failure handler that was not needed, so they do not show that it has been removed. */
static uint64_t plan_count_handlers(const struct rerun_plan *plan)
{
	uint64_t count = 0;

	for (const struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++)
		if (!task->is_dropped && (task->is_selected || task->latest != NULL))
			count += (task->is_selected ? &task->spec : task->latest->view->spec)->on_failure != 0;
	return count;
}

/* Returns 1 if the run still has all its tasks. */
static int plan_take_tries(struct keep *k, struct rerun_plan *plan, size_t extra)
{
	const struct run_history *history = plan->read->history;
	int is_whole = !(plan->run.flags & (DTSS_RUN_REMOVED | DTSS_RUN_INCOMPLETE));
	struct group_state group = { 0 };
	struct dtss_run counted;

	plan->tasks = keep_array(k, history->count + extra, sizeof *plan->tasks);
	for (; plan->count < history->count && !k->failed; plan->count++) {
		struct rerun_task *task = &plan->tasks[plan->count];
		const struct dtss_task_view *base = history->tasks[plan->count].base->view;

		task->past = &history->tasks[plan->count];
		task->latest = task->past->latest;
		task->is_dropped = (uint8_t)rerun_is_absent(task);
		run_count_task(&group, task->latest->view, keep_links(task->latest->view));
		is_whole &= base->retry_of.v == 0 || !run_is_partial_array(base->spec);
		if (keep_links(task->latest->view)->successor != 0) {
			is_whole = 0;
			task->latest = NULL; /* Its retry was removed, and it cannot have a second one. */
		}
		keep_spec(k, &task->spec, base->spec);
		task->spec.name = task->past->latest->view->spec->name;
		for (size_t i = 0; i < task->spec.after_count && !k->failed; i++) {
			struct dtss_after *after = (struct dtss_after *)&task->spec.after[i];
			const struct rerun_task *dependency = rerun_find_id(plan, after->task.v);

			after->outcome = 0;
			if (dependency != NULL)
				after->task.v = DTSS_TASK_SIBLING + (uint64_t)(dependency - plan->tasks);
		}
	}
	run_take_counts(&counted, &group);
	return is_whole && counted.tasks[0] == plan->run.tasks[0] && plan_count_handlers(plan) >= plan->run.handlers;
}

/* ---- the schedule's current definition ---- */

/* Only the tasks have the payload of the signal or the path of the file that started the run. */
static const char *plan_payload(const struct rerun_plan *plan)
{
	const char *variable = plan->run.trigger == DTSS_TRIGGER_FILE ? "DTSS_FILE" : "DTSS_PAYLOAD";
	const char *payload = NULL;

	for (size_t i = 0; i < plan->count && payload == NULL; i++)
		payload = run_variable(&plan->tasks[i].spec, variable);
	return payload;
}

/* Returns the name under which the run already waits for this schedule, so that its new name does not count as a change. */
static const char *plan_awaited(const struct dtss_node *n, const struct rerun_plan *plan, const char *name)
{
	for (size_t i = 0; name != NULL && i < plan->count; i++) {
		const char *former = plan->tasks[i].spec.after_run;

		if (former != NULL && strcmp(schedule_name_awaited(n, former, plan->run.id), name) == 0)
			return former;
	}
	return name;
}

static void plan_take_definition(struct dtss_node *n, struct keep *k, struct rerun_plan *plan,
				 const struct node_schedule *one)
{
	const struct timetable t = schedule_timetable(one);
	const size_t count = one->plan.def.task_count;
	const char *payload = plan_payload(plan);
	struct dtss_task_spec *specs = keep_array(k, count, sizeof *specs);
	struct slot_task *made = n->ops->schedules.task;

	for (size_t i = 0; i < count && !k->failed; i++) {
		slot_task_make(made, &t, i, plan->run.scheduled_ns, payload);
		slot_task_join(made, plan->run.name, NULL);
		if (strcmp(plan->run.workflow, one->plan.def.name) != 0) /* The label must match the name of the run. */
			run_set_label(k, &made->spec, SLOT_LABEL_SCHEDULE, plan->run.workflow);
		if (plan->run.local_time != NULL) /* In another time zone, the run might process another day. */
			(void)snprintf(made->local, sizeof made->local, "%s", plan->run.local_time);
		made->spec.after_run = plan_awaited(n, plan, made->spec.after_run);
		keep_spec(k, &specs[i], &made->spec);
	}
	rerun_match(k, plan, specs, count);
}

int rerun_overrides(const struct node_request *r, const struct rerun_plan *plan, const char *name)
{
	for (size_t i = 0; r->workflow != NULL && !plan->is_upstream && i < r->workflow->parameter_count; i++)
		if (strcmp(r->workflow->parameters[i].name, name) == 0)
			return 1;
	return 0;
}

/* The values that were set for the run still apply, unless the definition no longer has their parameters. */
static int plan_take_parameters(struct dtss_node *n, struct node_request *r, struct rerun_plan *plan,
				const struct node_schedule *one)
{
	const struct dtss_workflow *workflow = workflow_description(n, &r->keep, one);
	const struct dtss_run old = plan->run;

	plan->run.version = workflow_version(one);
	plan->run.commit = workflow != NULL ? workflow->commit : NULL;
	plan->run.parameters = workflow != NULL ? workflow->parameters : NULL;
	plan->run.parameter_count = workflow != NULL ? workflow->parameter_count : 0;
	plan->run.flags &= ~(uint32_t)(DTSS_RUN_REMOVED | DTSS_RUN_INCOMPLETE);
	if (plan->run.version != old.version)
		plan->run.flags |= DTSS_RUN_MIXED; /* It is cleared if all tasks are selected. */
	for (size_t i = 0; i < old.parameter_count && !r->keep.failed; i++) {
		const struct dtss_workflow set = { .parameters = &old.parameters[i], .parameter_count = 1 };
		const struct dtss_parameter *own = run_parameter(&plan->run, set.parameters->name);

		if (!(set.parameters->flags & DTSS_PARAMETER_SET) || own == NULL || rerun_overrides(r, plan, own->name))
			continue;
		if (own->flags & DTSS_PARAMETER_FIXED && strcmp(own->value, set.parameters->value) != 0)
			return rerun_refuse(
				n, r, DTSS_E_STATE, &plan->run,
				"overrides TASK, which is now fixed; add --set with the value that the schedule has",
				own->name);
		if (run_override(n, r, &plan->run, &set))
			return 1;
	}
	return 0;
}

/* ---- the specifications ---- */

static void plan_finish_spec(struct keep *k, const struct rerun_plan *plan, struct rerun_task *task, const char *try)
{
	struct dtss_task_spec *spec = &task->spec;

	run_unchain(k, spec);
	run_set_label(k, spec, DTSS_LABEL_MARKED, NULL);
	run_set_label(k, spec, DTSS_LABEL_DROPPED, task->is_dropped ? "" : NULL);
	run_set_label(k, spec, DTSS_LABEL_TRY, try);
	rerun_name_inputs(k, plan, task);
}

static void plan_finish_specs(struct keep *k, struct rerun_plan *plan)
{
	const char **names = keep_array(k, plan->selected, sizeof *names);
	char try[16];
	const char *label;

	(void)snprintf(try, sizeof try, "%lu", (unsigned long)plan->run.tries + 1);
	label = keep_string(k, try);
	for (size_t i = 0; i < plan->selected && !k->failed; i++) {
		plan_finish_spec(k, plan, plan->order[i], label);
		if (!plan->order[i]->is_dropped)
			names[plan->run.selected_count++] =
				plan->order[i]->spec.name != NULL ? plan->order[i]->spec.name : "";
	}
	plan->run.selected = names;
}

static void plan_prepare_specs(struct keep *k, struct rerun_plan *plan)
{
	for (size_t i = 0; i < plan->count && !k->failed; i++) {
		struct rerun_task *task = &plan->tasks[i];

		/* The run's owner chooses the values, and must not pass them to a task that has another owner's rights. */
		if (access_same_owner(&task->spec, &(struct dtss_task_spec){ .owner = plan->run.owner }))
			run_export(&plan->run, &task->spec);
		if (!task->is_dropped && !rerun_is_absent(task))
			rerun_compare(k, plan, task);
		if (!task->is_dropped)
			continue;
		/* The replacement of a dropped task only records that, so it waits for nothing and has no indices. */
		task->spec.after_count = 0;
		task->spec.array = NULL;
		task->spec.max_active = task->spec.max_failed = 0;
		task->spec.items = NULL;
		run_set_label(k, &task->spec, DTSS_LABEL_CONTINUES, NULL);
	}
}

/* ---- the plan ---- */

static int plan_lacks_memory(struct dtss_node *n, struct node_request *r)
{
	const int failed = r->keep.failed;

	if (failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	return failed;
}

static int plan_check_run(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
			  const struct rerun_plan *plan, const struct node_schedule *one)
{
	const struct dtss_run *run = &plan->run;

	if (run_is_active(run) || run_has_task_in_engine(n, run->name) > 0)
		return rerun_refuse(
			n, r, DTSS_E_STATE, run,
			query->name != NULL ?
				"is still active; wait for it or cancel it" :
				"is still active; wait for it, cancel it, or leave it out with --state succeeded,failed",
			NULL);
	if (plan->read->is_cut)
		return rerun_refuse(n, r, DTSS_E_TOO_BIG, run, "has more than 100000 tries of tasks", NULL);
	if (!(query->flags & DTSS_RERUN_LATEST) && run->flags & DTSS_RUN_MIXED &&
	    (one == NULL || workflow_version(one) != run->version))
		return rerun_refuse(
			n, r, DTSS_E_STATE, run,
			"was partly rerun with a definition that has been replaced since; rerun it with --latest",
			NULL);
	if (!(query->flags & DTSS_RERUN_LATEST) && one == NULL)
		return 0;
	if (run->schedule == NULL)
		return rerun_refuse(n, r, DTSS_E_INVALID, run,
				    "has no schedule, and so no latest definition; submit its file again", NULL);
	if (one == NULL || one->plan.def.task_count == 0)
		return rerun_refuse(n, r, DTSS_E_STATE, run,
				    one == NULL ?
					    "has no latest definition, because its schedule was removed" :
					    "has no latest definition, because its schedule no longer runs a workflow",
				    NULL);
	if (!access_same_owner(one->plan.def.task, &(struct dtss_task_spec){ .owner = run->owner }))
		return rerun_refuse(
			n, r, DTSS_E_STATE, run,
			"belongs to an earlier owner of its schedule; rerun it without --latest, or backfill only its time",
			NULL);
	return 0;
}

static int plan_check_tasks(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
			    const struct rerun_plan *plan, int is_whole)
{
	const struct dtss_run *run = &plan->run;
	const int is_latest = (query->flags & DTSS_RERUN_LATEST) != 0,
		  is_part = query->task != NULL || query->flags & DTSS_RERUN_FAILED;

	if (plan_lacks_memory(n, r))
		return 1;
	if (!is_whole && (!is_latest || is_part))
		return rerun_refuse(
			n, r, DTSS_E_STATE, run,
			run->schedule != NULL ?
				"no longer has all its tasks; it can only be rerun as a whole, with --latest" :
				"no longer has all its tasks; submit its file again",
			NULL);
	if (is_latest && plan->count == 0 && run->trigger >= DTSS_TRIGGER_SIGNAL)
		return rerun_refuse(
			n, r, DTSS_E_STATE, run,
			"cannot be rerun: the payload of its signal or the path of its file was removed with its tasks",
			NULL);
	return 0;
}

int rerun_plan(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
	       struct rerun_plan *plan)
{
	const struct node_schedule *one = NULL;
	size_t at;

	plan->run = *plan->read->run;
	plan->run.stale_count = 0;
	/* Some tasks of a mixed run still have the commands that an earlier rerun was meant to replace. */
	if ((query->flags & DTSS_RERUN_LATEST || plan->run.flags & DTSS_RUN_MIXED) && plan->run.schedule != NULL)
		one = schedule_find(n, plan->run.schedule, &at);
	if (plan_check_run(n, r, query, plan, one) ||
	    plan_check_tasks(n, r, query, plan,
			     plan_take_tries(&r->keep, plan, one != NULL ? one->plan.def.task_count : 0)))
		return 1;
	if ((one != NULL && plan_take_parameters(n, r, plan, one)) || plan_lacks_memory(n, r) ||
	    run_override(n, r, &plan->run, plan->is_upstream ? NULL : r->workflow))
		return 1;
	if (one != NULL)
		plan_take_definition(n, &r->keep, plan, one);
	plan_prepare_specs(&r->keep, plan);
	plan->order = keep_array(&r->keep, plan->count, sizeof(struct rerun_task *));
	if (plan_lacks_memory(n, r) || rerun_select(n, r, plan))
		return 1;
	if (!rerun_order(plan))
		return rerun_refuse(n, r, DTSS_E_STATE, &plan->run,
				    "has tasks from definitions that contradict each other; rerun it with --latest",
				    NULL);
	plan_finish_specs(&r->keep, plan);
	plan->run.handlers = plan_count_handlers(plan);
	return plan_lacks_memory(n, r);
}
