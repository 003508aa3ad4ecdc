/* SPDX-License-Identifier: MIT */
#include "codec/spec_flow.h"
#include "node/ops/rerun/rerun.h"

/* Decides which tasks of a plan run again, and in which order. */

/* Failure handlers wait for the ordinary tasks, and the other final tasks wait for both. */
static int plan_rank(const struct rerun_task *task)
{
	return !group_is_final(&task->spec) ? 0 : task->spec.on_failure ? 1 : 2;
}

static int plan_has_failed(const struct rerun_task *task)
{
	const struct dtss_task_view *view = task->latest != NULL ? task->latest->view : NULL;

	return view != NULL && view->state != DTSS_TASK_SUCCEEDED &&
	       (view->state != DTSS_TASK_SKIPPED || keep_links(view)->unmet);
}

static const struct rerun_task *plan_source(const struct rerun_plan *plan, const struct rerun_task *task)
{
	return spec_items_source(&task->spec) != NULL ? rerun_dependency(plan, spec_items_source(&task->spec)) : NULL;
}

/* Returns 1 if the array has run for the items of an earlier try of its source. */
static int plan_has_old_items(const struct rerun_plan *plan, const struct rerun_task *task)
{
	const struct rerun_task *source = plan_source(plan, task);

	return source != NULL && source->latest != NULL && task->latest != NULL && task->source != 0 &&
	       task->source != source->latest->view->id.v && task->latest->view->state != DTSS_TASK_SKIPPED &&
	       slot_label(task->latest->view->spec, DTSS_LABEL_MARKED) == NULL;
}

/* An index gets the result of the same index of an array that it depends on, so both must have the same items. */
static int plan_select_old_items(const struct rerun_plan *plan, const struct rerun_task *task)
{
	const struct rerun_task *source = plan_source(plan, task);
	int more = 0;

	for (size_t i = 0; source != NULL && i < task->spec.after_count; i++) {
		struct rerun_task *dependency = rerun_dependency(plan, &task->spec.after[i]);

		if (dependency != NULL && !dependency->is_selected && plan_source(plan, dependency) == source &&
		    plan_has_old_items(plan, dependency))
			more = dependency->is_selected = 1;
	}
	return more;
}

static int plan_is_downstream(const struct rerun_plan *plan, const struct rerun_task *task)
{
	for (size_t i = 0; i < task->spec.after_count; i++) {
		const struct rerun_task *dependency = rerun_dependency(plan, &task->spec.after[i]);

		if (dependency != NULL && dependency->is_selected)
			return 1;
	}
	return 0;
}

/* Returns 1 if the task is dropped, and no try of it is left to replace. */
static int plan_is_gone(const struct rerun_task *task)
{
	return task->is_dropped &&
	       (task->latest == NULL || slot_label(task->latest->view->spec, DTSS_LABEL_DROPPED) != NULL);
}

/* Selects everything downstream of the selected tasks. Any rerun also replaces the dropped and the rewired tasks. */
static void plan_select_downstream(struct rerun_plan *plan)
{
	for (int more = 1; more;) {
		int lowest = 3;

		more = 0;
		for (size_t i = 0; i < plan->count; i++)
			if (plan->tasks[i].is_selected && plan_rank(&plan->tasks[i]) < lowest)
				lowest = plan_rank(&plan->tasks[i]);
		for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++) {
			more |= task->is_selected && plan_select_old_items(plan, task);
			if (task->is_selected || plan_is_gone(task))
				continue;
			task->is_selected = plan_rank(task) > lowest ||
					    ((task->is_dropped || task->is_rewired) && lowest < 3) ||
					    plan_is_downstream(plan, task);
			more |= task->is_selected;
		}
	}
}

int rerun_select(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
		 struct rerun_plan *plan)
{
	struct rerun_task *named = query->task != NULL ? rerun_find_name(plan, query->task) : NULL;

	if (query->task != NULL && (named == NULL || named->is_dropped))
		return rerun_refuse(n, r, DTSS_E_NOT_FOUND, &plan->run,
				    named != NULL ? "no longer has the task TASK in its definition" :
						    "has no task TASK",
				    query->task);
	for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++) {
		if (plan_is_gone(task))
			continue;
		if (named != NULL)
			task->is_selected |= task == named;
		else
			task->is_selected |= !(query->flags & DTSS_RERUN_FAILED) || plan_has_failed(task) ||
					     plan_has_old_items(plan, task);
	}
	plan_select_downstream(plan);
	/* The other branch stays left out when only this one runs again, so this one must stay chosen. */
	for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++)
		task->reevaluates = (named == NULL && !(query->flags & DTSS_RERUN_FAILED)) ||
				    plan_is_downstream(plan, task);
	for (size_t i = 0; i < plan->count; i++)
		if (!plan->tasks[i].is_selected && !plan->tasks[i].is_dropped)
			return 0;
	plan->run.flags &= ~(uint32_t)DTSS_RUN_MIXED;
	return 0;
}

/* The named task must not be skipped at once because of a dependency that does not run again. */
int rerun_check_named(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan,
		      const struct rerun_task *named)
{
	for (size_t i = 0; i < named->spec.after_count; i++) {
		const struct rerun_task *dependency = rerun_dependency(plan, &named->spec.after[i]);
		const struct dtss_task_view *view =
			dependency != NULL && !dependency->is_selected ? dependency->latest->view : NULL;
		struct dtss_after after = { { 0 }, 0, 0 };

		if (view == NULL)
			continue;
		after = (struct dtss_after){
			view->id, retry_outcome(view->state, view->cause, view->started_ns, keep_links(view)), 0
		};
		if (retry_culprit(n->sched, &after, spec_when(&named->spec, i)).v != 0 ||
		    flow_leaves_out(spec_when(&named->spec, i), after.outcome))
			return rerun_refuse(
				n, r, DTSS_E_STATE, &plan->run,
				"would skip the task because of its dependency TASK; rerun or mark the dependency instead",
				view->spec->name);
	}
	return 0;
}

static int plan_can_place(const struct rerun_plan *plan, const struct rerun_task *task)
{
	for (size_t i = 0; i < task->spec.after_count; i++) {
		const struct rerun_task *dependency = rerun_dependency(plan, &task->spec.after[i]);

		if (dependency != NULL && dependency->is_selected && dependency->position == 0)
			return 0;
	}
	return 1;
}

/* Returns 0 if the tasks have a cycle, which reruns of parts with different definitions can leave behind. */
int rerun_order(struct rerun_plan *plan)
{
	size_t wanted = 0;

	for (size_t i = 0; i < plan->count; i++)
		wanted += plan->tasks[i].is_selected;
	for (int rank = 0; plan->selected < wanted && rank <= 2;) {
		const size_t before = plan->selected;

		for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++) {
			if (!task->is_selected || task->position != 0 || plan_rank(task) > rank ||
			    !plan_can_place(plan, task))
				continue;
			plan->order[plan->selected++] = task;
			task->position = plan->selected;
		}
		rank += plan->selected == before;
	}
	return plan->selected == wanted;
}
