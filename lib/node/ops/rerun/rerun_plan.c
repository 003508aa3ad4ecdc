/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/array_labels.h"
#include "codec/cut.h"
#include "codec/spec_flow.h"
#include "node/ops/rerun/rerun.h"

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

/* The tasks with the IDs of all their tries, in ascending order. */
struct plan_ids {
	uint64_t *ids;
	size_t *tasks;
	size_t count;
};

/* Returns the index of the task that has or had a try with this ID, or plan->count. */
static size_t plan_find_id(const struct rerun_plan *plan, const struct plan_ids *known, uint64_t id)
{
	size_t low = 0, high = known->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (known->ids[middle] == id)
			return known->tasks[middle];
		*(known->ids[middle] < id ? &low : &high) = middle + (known->ids[middle] < id);
	}
	for (low = 0; low < plan->count && plan->tasks[low].first != id;)
		low++;
	return low;
}

static int plan_same_text(const char *one, const char *other)
{
	return strcmp(one != NULL ? one : "", other != NULL ? other : "") == 0;
}

/* The retry of an array lists only the indices that failed, and is recognized by the variables that it has got. */
static int plan_is_partial_array(const struct dtss_task_spec *spec)
{
	return (spec->array != NULL && run_variable(spec, SPEC_ARRAY_ENV "COUNT") != NULL) ||
	       spec_array_origin(spec) != 0;
}

/* A retry keeps the definition of the try before it, and so does a rerun of only the unsuccessful indices. */
static int plan_keeps_definition(const struct rerun_task *task, const struct dtss_task_view *view)
{
	return plan_same_text(slot_label(task->latest->view->spec, DTSS_LABEL_TRY),
			      slot_label(view->spec, DTSS_LABEL_TRY)) ||
	       (view->retry_of.v == task->latest->view->id.v && plan_is_partial_array(view->spec) &&
		run_variable(view->spec, SPEC_ARRAY_ENV "MIN") != NULL &&
		!plan_is_partial_array(task->base->view->spec));
}

static void plan_add_try(struct rerun_plan *plan, struct plan_ids *known, const struct run_try *try)
{
	const struct dtss_task_view *view = try->view;
	const uint64_t first = keep_links(view)->first != 0 ? keep_links(view)->first : view->retry_of.v;
	const size_t at = first != 0 ? plan_find_id(plan, known, first) : plan->count;
	struct rerun_task *task = &plan->tasks[at];

	if (at == plan->count) {
		task->first = first != 0 ? first : view->id.v;
		plan->count++;
	}
	if (task->base == NULL || !plan_keeps_definition(task, view))
		task->base = try;
	task->latest = try;
	if (spec_items_source(view->spec) != NULL)
		task->source = spec_items_source(view->spec)->task.v;
	task->is_dropped = slot_label(view->spec, DTSS_LABEL_DROPPED) != NULL;
	known->ids[known->count] = view->id.v;
	known->tasks[known->count++] = at;
}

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
	const size_t most = plan->read->try_count;
	struct plan_ids known = { keep_array(k, most, sizeof *known.ids), keep_array(k, most, sizeof *known.tasks), 0 };
	int is_whole = !(plan->run.flags & (DTSS_RUN_REMOVED | DTSS_RUN_INCOMPLETE));
	struct group_state group = { 0 };
	struct dtss_run counted;

	plan->tasks = keep_array(k, most + extra, sizeof *plan->tasks);
	for (const struct run_try *try = plan->read->tries; try != NULL && !k->failed; try = try->next)
		if (try->view->spec->array_of == 0)
			plan_add_try(plan, &known, try);
	for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count && !k->failed; task++) {
		const struct dtss_task_view *base = task->base->view;

		run_count_task(&group, task->latest->view, keep_links(task->latest->view));
		is_whole &= base->retry_of.v == 0 || !plan_is_partial_array(base->spec);
		if (keep_links(task->latest->view)->successor != 0) {
			is_whole = 0;
			task->latest = NULL; /* Its retry was removed, and it cannot have a second one. */
		}
		keep_spec(k, &task->spec, base->spec);
		for (size_t i = 0; i < task->spec.after_count && !k->failed; i++) {
			struct dtss_after *after = (struct dtss_after *)&task->spec.after[i];
			const size_t at = plan_find_id(plan, &known, after->task.v);

			*after = (struct dtss_after){ { at < plan->count ? DTSS_TASK_SIBLING + at : after->task.v },
						      0,
						      0 };
		}
	}
	run_take_counts(&counted, &group);
	return is_whole && counted.tasks[0] == plan->run.tasks[0] && plan_count_handlers(plan) >= plan->run.handlers;
}

/* ---- the schedule's current definition ---- */

struct rerun_task *rerun_find_name(const struct rerun_plan *plan, const char *name)
{
	for (size_t i = 0; i < plan->count; i++)
		if (strcmp(plan->tasks[i].spec.name != NULL ? plan->tasks[i].spec.name : "", name) == 0)
			return &plan->tasks[i];
	return NULL;
}

/* Only the tasks have the payload of the signal or the path of the file that started the run. */
static const char *plan_payload(const struct rerun_plan *plan)
{
	const char *variable = plan->run.trigger == DTSS_TRIGGER_FILE ? "DTSS_FILE" : "DTSS_PAYLOAD";
	const char *payload = NULL;

	for (size_t i = 0; i < plan->count && payload == NULL; i++)
		payload = run_variable(&plan->tasks[i].spec, variable);
	return payload;
}

/* The old specification names its dependencies by their index in the plan, and the new one by that in the definition. */
static int plan_same_conditions(const struct rerun_plan *plan, const struct dtss_task_spec *old,
				const struct plan *definition, const struct dtss_task_spec *spec)
{
	if (old->after_count != spec->after_count || old->on_failure != spec->on_failure)
		return 0;
	for (size_t i = 0; i < spec->after_count; i++)
		if (spec_when(old, i) != spec_when(spec, i) ||
		    rerun_dependency(plan, &old->after[i]) !=
			    rerun_find_name(plan, definition->task[spec->after[i].task.v - DTSS_TASK_SIBLING].name))
			return 0;
	return 1;
}

static void plan_take_definition(struct dtss_node *n, struct keep *k, struct rerun_plan *plan,
				 const struct node_schedule *one)
{
	const struct timetable t = schedule_timetable(one);
	const size_t count = one->plan.def.task_count;
	const char *payload = plan_payload(plan);
	size_t *indices = keep_array(k, count, sizeof *indices);
	struct slot_task *made = n->ops->schedules.task;

	for (size_t i = 0; i < plan->count; i++) {
		plan->tasks[i].is_selected = plan->tasks[i].is_dropped; /* It has been dropped before. */
		plan->tasks[i].is_dropped = 1;
	}
	for (size_t i = 0; i < count && !k->failed; i++) {
		struct rerun_task *task = rerun_find_name(plan, one->plan.task[i].name);

		if (task == NULL)
			task = &plan->tasks[plan->count++];
		indices[i] = (size_t)(task - plan->tasks);
		task->is_selected |= task->latest == NULL; /* A task that is new to the run always runs. */
		task->is_dropped = 0;
		task->is_rewired = task->latest != NULL && task->latest->view->state != DTSS_TASK_SUCCEEDED &&
				   !plan_same_conditions(plan, &task->spec, &one->plan, &one->plan.task[i]);
		slot_task_make(made, &t, i, plan->run.scheduled_ns, payload);
		slot_task_join(made, plan->run.name, NULL);
		if (plan->run.local_time != NULL) /* In another time zone, the run might process another day. */
			(void)snprintf(made->local, sizeof made->local, "%s", plan->run.local_time);
		keep_spec(k, &task->spec, &made->spec);
	}
	for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count && !k->failed; task++) {
		task->is_selected &= !task->is_dropped;
		for (size_t i = 0; !task->is_dropped && i < task->spec.after_count; i++)
			((struct dtss_after *)task->spec.after)[i].task.v =
				DTSS_TASK_SIBLING + indices[task->spec.after[i].task.v - DTSS_TASK_SIBLING];
	}
}

static int plan_overrides(const struct node_request *r, const char *name)
{
	for (size_t i = 0; r->workflow != NULL && i < r->workflow->parameter_count; i++)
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

		if (!(set.parameters->flags & DTSS_PARAMETER_SET) || own == NULL || plan_overrides(r, own->name))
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
	/* The run's owner chooses the values, and must not pass them to a task that has another owner's rights. */
	if (access_same_owner(spec, &(struct dtss_task_spec){ .owner = plan->run.owner }))
		run_export(&plan->run, spec);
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

/* The replacement of a dropped task only records that, so it waits for nothing and has no indices. */
static void plan_strip_dropped(struct keep *k, struct rerun_plan *plan)
{
	for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++) {
		if (!task->is_dropped)
			continue;
		task->spec.after_count = 0;
		task->spec.array = NULL;
		task->spec.max_active = task->spec.max_failed = 0;
		run_set_label(k, &task->spec, DTSS_LABEL_CONTINUES, NULL);
	}
}

int rerun_can_reduce(const struct rerun_plan *plan, const struct rerun_task *task)
{
	const struct dtss_run *old = plan->read->run;
	const struct dtss_task_spec *spec = &task->spec;

	if (spec->array == NULL || task->latest == NULL || task->latest->view->spec->array == NULL ||
	    task->latest->view->state == DTSS_TASK_SUCCEEDED || group_is_final(spec) || plan_is_partial_array(spec) ||
	    old->version != plan->run.version || old->flags & DTSS_RUN_MIXED)
		return 0;
	for (size_t i = 0; i < spec->env_count; i++) {
		const char *value = run_variable(task->latest->view->spec, spec->env[i].name);

		if (value == NULL || strcmp(value, spec->env[i].value) != 0)
			return 0;
	}
	for (size_t i = 0; i < spec->after_count; i++) {
		const struct rerun_task *dependency = rerun_dependency(plan, &spec->after[i]);

		if (dependency != NULL && dependency->is_selected &&
		    !(dependency->is_reduced && spec_when(spec, i) == DTSS_AFTER_EACH))
			return 0;
		if (spec_when(spec, i) == DTSS_AFTER_ITEMS &&
		    (dependency == NULL || dependency->latest->view->id.v != task->source))
			return 0; /* The indices refer to other items now. */
	}
	return keep_links(task->latest->view)->array.succeeded > 0 || plan_is_partial_array(task->latest->view->spec);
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
		return rerun_refuse(n, r, DTSS_E_STATE, run, "is still active; wait for it or cancel it", NULL);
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
		return rerun_refuse(n, r, DTSS_E_STATE, run,
				    "belongs to an earlier owner of its schedule; backfill its time instead", NULL);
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
	/* Some tasks of a mixed run still have the commands that an earlier rerun was meant to replace. */
	if ((query->flags & DTSS_RERUN_LATEST || plan->run.flags & DTSS_RUN_MIXED) && plan->run.schedule != NULL)
		one = schedule_find(n, plan->run.schedule, &at);
	if (plan_check_run(n, r, query, plan, one) ||
	    plan_check_tasks(n, r, query, plan,
			     plan_take_tries(&r->keep, plan, one != NULL ? one->plan.def.task_count : 0)))
		return 1;
	if (one != NULL)
		plan_take_definition(n, &r->keep, plan, one);
	if (!r->keep.failed)
		plan_strip_dropped(&r->keep, plan);
	plan->order = keep_array(&r->keep, plan->count, sizeof(struct rerun_task *));
	if (plan_lacks_memory(n, r) || (one != NULL && plan_take_parameters(n, r, plan, one)) ||
	    plan_lacks_memory(n, r) || run_override(n, r, &plan->run, r->workflow) || rerun_select(n, r, query, plan) ||
	    (query->task != NULL && rerun_check_named(n, r, plan, rerun_find_name(plan, query->task))))
		return 1;
	if (!rerun_order(plan))
		return rerun_refuse(n, r, DTSS_E_STATE, &plan->run,
				    "has tasks from definitions that contradict each other; rerun it with --latest",
				    NULL);
	plan_finish_specs(&r->keep, plan);
	plan->run.handlers = plan_count_handlers(plan);
	return plan_lacks_memory(n, r);
}
