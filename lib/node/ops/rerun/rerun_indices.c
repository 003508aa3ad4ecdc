/* SPDX-License-Identifier: MIT */
#include "codec/array_labels.h"
#include "codec/spec_flow.h"
#include "node/ops/deps/array.h"
#include "node/ops/rerun/rerun.h"

/* The rule applies to indices as to tasks: an array runs those that were requested, failed, are stale or are downstream. */

int rerun_has_old_items(const struct rerun_plan *plan, const struct rerun_task *task)
{
	const struct dtss_after *used = task->latest != NULL ? spec_items_source(task->past->basis->view->spec) : NULL;
	const struct rerun_task *source = used != NULL ? rerun_find_id(plan, used->task.v) : NULL;

	return used != NULL && (source == NULL || source->past->latest->view->id.v != used->task.v);
}

/* Returns 1 if the indices that do not run stay valid. The dependencies have been decided on. */
static int reduce_is_possible(const struct rerun_plan *plan, const struct rerun_task *task)
{
	const struct dtss_task_spec *spec = &task->spec;
	const struct run_task *past = task->past;

	if (spec->array == NULL || task->latest == NULL || !text_same(spec->array, past->basis->view->spec->array) ||
	    keep_links(task->latest->view)->array.count == 0 || group_is_final(spec) || run_is_partial_array(spec) ||
	    slot_label(task->latest->view->spec, DTSS_LABEL_MARKED) != NULL || task->is_rewired || task->waits_again ||
	    rerun_has_old_items(plan, task))
		return 0;
	for (size_t i = 0; i < spec->after_count; i++) {
		const struct rerun_task *dependency = rerun_dependency(plan, &spec->after[i]);

		if (dependency != NULL && dependency->is_selected &&
		    !(dependency->is_reduced && spec_when(spec, i) == DTSS_AFTER_EACH))
			return 0;
	}
	return task == plan->named || (task->change == NULL && (!past->stale || past->behind.count > 0));
}

/* failed lists the unsuccessful indices. The array stays whole if no index is spared, or the list is too long. */
static void reduce_array(struct keep *k, const struct rerun_plan *plan, struct rerun_task *task, const char *failed)
{
	const struct index_set all = run_task_indices(k, task->past);
	const struct dtss_task_view *basis = task->past->basis->view;
	const char *whole = node_array_indices(k, basis->spec, &keep_links(basis)->array), *list;
	struct index_set again = index_set_new(k, whole);

	index_set_put_list(&again, failed, 1, &all);
	if (task == plan->named)
		index_set_put_list(&again, plan->indices, 1, &all);
	for (uint64_t index = 0; task != plan->named && index < task->past->behind.span; index++)
		if (index_set_has(&task->past->behind, index))
			index_set_put(&again, index, 1);
	for (size_t i = 0; i < task->spec.after_count; i++) {
		const struct rerun_task *dependency = rerun_dependency(plan, &task->spec.after[i]);

		if (dependency != NULL && dependency->is_reduced)
			index_set_put_list(&again, dependency->spec.array, 1, &all);
	}
	list = again.count < all.count ? index_set_list(k, &again) : NULL;
	task->is_reduced = list != NULL;
	if (task->is_reduced)
		node_array_narrow(k, &task->spec, whole, list);
}

/* Returns why the named indices cannot run alone, or NULL. A new array that lacked a failed index would hide that failure. */
static const char *reduce_refusal(struct keep *k, const struct rerun_plan *plan, const char *failed)
{
	struct index_set all, named;

	if (failed == NULL)
		return "cannot keep the other indices of TASK; rerun that task as a whole";
	all = run_task_indices(k, plan->named->past);
	named = index_set_new(k, plan->named->spec.array);
	index_set_put_list(&named, plan->indices, 1, &all);
	if (named.count < indices_count(plan->indices))
		return "has no such index in TASK";
	index_set_put_list(&named, failed, 1, &all);
	if (named.count > indices_count(plan->indices))
		return "has other unsuccessful indices in TASK; name them too, use --failed, or dtss retry the one index";
	return NULL;
}

/* Decides on the next task; failed is NULL if it runs as a whole. Returns 1 if it has answered the request. */
static int reduce_decide(struct dtss_node *n, struct node_request *r, const char *failed)
{
	const struct rerun_plan *plan = &r->runs.rerun->plans[r->runs.rerun->at];
	struct rerun_task *task = plan->order[r->runs.rerun->array_at++];
	const char *refusal = task == plan->named ? reduce_refusal(&r->keep, plan, failed) : NULL;

	if (refusal != NULL && !r->keep.failed)
		return rerun_refuse(n, r, DTSS_E_STATE, &plan->run, refusal, task->spec.name);
	if (failed != NULL)
		reduce_array(&r->keep, plan, task, failed);
	if (!r->keep.failed)
		return 0;
	node_answer(n, r, DTSS_E_NOMEM, 0);
	return 1;
}

static void reduce_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct index_set *failed)
{
	if (!reduce_decide(n, r, failed != NULL ? index_set_list(&r->keep, failed) : NULL))
		rerun_reduce(n, now, r, r->runs.rerun->reduced);
}

void rerun_reduce(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *done)
{
	struct rerun *all = r->runs.rerun;
	const struct rerun_plan *plan = &all->plans[all->at];

	all->reduced = done;
	while ((all->query.flags & DTSS_RERUN_FAILED || plan->indices != NULL) && all->array_at < plan->selected) {
		const struct rerun_task *task = plan->order[all->array_at];
		const struct dtss_task_view *view = reduce_is_possible(plan, task) ? task->latest->view : NULL;

		if (view != NULL && view->state != DTSS_TASK_SUCCEEDED) {
			const struct record_array *far = &keep_links(view)->array;
			const uint64_t origin = spec_array_origin(view->spec);

			node_array_search(n, r, node_array_indices(&r->keep, view->spec, far), far,
					  origin != 0 ? origin : view->id.v, reduce_listed);
			return;
		}
		if (reduce_decide(n, r, view != NULL ? "" : NULL))
			return;
	}
	done(n, now, r, NULL);
}
