/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/array_labels.h"
#include "codec/spec_flow.h"
#include "node/ops/run/stale.h"

/* Groups the tries of a run by task, and applies the rule of staleness to the dependencies among them. */

struct run_task *run_history_find(const struct run_history *h, uint64_t id)
{
	size_t low = 0, high = h->try_count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (h->by_id[middle]->view->id.v == id)
			return h->by_id[middle]->task;
		if (h->by_id[middle]->view->id.v < id)
			low = middle + 1;
		else
			high = middle;
	}
	for (size_t i = 0; h->lacks_first && i < h->count; i++)
		if (h->tasks[i].first == id)
			return &h->tasks[i];
	return NULL;
}

int run_is_partial_array(const struct dtss_task_spec *spec)
{
	return (spec->array != NULL && run_variable(spec, SPEC_ARRAY_ENV "COUNT") != NULL) ||
	       spec_array_origin(spec) != 0;
}

static int tries_is_marked(const struct dtss_task_view *view)
{
	return slot_label(view->spec, DTSS_LABEL_MARKED) != NULL;
}

/* Returns 1 if a retry of the unsuccessful indices of an array has all of its indices. */
static int tries_has_all_indices(const struct dtss_task_spec *spec)
{
	const char *count = run_variable(spec, SPEC_ARRAY_ENV "COUNT");

	return spec_array_origin(spec) == 0 && count != NULL && strtoull(count, NULL, 10) == indices_count(spec->array);
}

/* A retry keeps the definition and a passed condition. Any try of only some indices keeps the output of the others. */
static void tries_extend(struct run_task *task, const struct run_try *try)
{
	const struct dtss_task_view *view = try->view, *before = task->latest->view;
	const char *label = slot_label(view->spec, DTSS_LABEL_TRY), *old = slot_label(before->spec, DTSS_LABEL_TRY);
	const int is_retry = strcmp(label != NULL ? label : "", old != NULL ? old : "") == 0;
	const int is_partial = spec_array_origin(view->spec) != 0 ||
			       (view->retry_of.v == before->id.v && run_is_partial_array(view->spec) &&
				run_variable(view->spec, SPEC_ARRAY_ENV "MIN") != NULL &&
				!run_is_partial_array(task->base->view->spec));
	const int follows_only_failures = keep_links(before)->array.succeeded == 0 &&
					  (task->latest == task->basis || task->since == before->id.v);

	if (!is_retry && !is_partial)
		task->base = try;
	if (!is_partial && !(is_retry && keep_links(before)->flow & FLOW_PASSED)) {
		task->basis = try;
		task->since = 0;
	} else if (is_partial && (follows_only_failures || tries_has_all_indices(view->spec))) {
		task->since = view->id.v;
	}
}

static void tries_add(struct run_history *h, struct run_try *try)
{
	const struct dtss_task_view *view = try->view;
	const uint64_t first = keep_links(view)->first != 0 ? keep_links(view)->first : view->retry_of.v;
	const uint64_t array = view->spec->array_of;
	struct run_task *task = NULL;

	if (first != 0)
		task = run_history_find(h, array != 0 ? array : first);
	if (array == 0) {
		if (task != NULL) {
			tries_extend(task, try);
		} else {
			h->lacks_first |= first != 0;
			task = &h->tasks[h->count++];
			*task = (struct run_task){ .first = first != 0 ? first : view->id.v,
						   .base = try,
						   .basis = try };
		}
		task->latest = h->by_id[h->try_count++] = try;
	}
	if (task == NULL)
		return; /* The array of this index has been removed. */
	try->task = task;
	try->earlier = task->newest;
	task->newest = try;
}

/* ---- the rule ---- */

int run_task_has_inputs(const struct run_task *task)
{
	const struct dtss_task_view *view = task->latest->view;

	if (!dtss_task_state_terminal(view->state) || tries_is_marked(view))
		return 0;
	if (slot_label(view->spec, DTSS_LABEL_DROPPED) != NULL)
		return 0;
	if (view->state != DTSS_TASK_SKIPPED || flow_is_left_out(view->state, view->cause))
		return 1;
	return view->spec->array != NULL && task->latest != task->basis;
}

/* A continuation only counts the retries of indices. The mark of a waiting task only says why that task has succeeded. */
static int tries_has_output(const struct run_try *try, uint64_t used)
{
	const struct dtss_task_view *view = try->view;

	if (tries_is_marked(view)) {
		while (try != NULL && try->view->id.v > view->retry_of.v)
			try = try->earlier;
		if (try != NULL && try->view->id.v == view->retry_of.v)
			return try->view->state != DTSS_TASK_SUCCEEDED;
		/*
		 * The first try of an index is not listed. If it is marked while its array runs, the array stands for it, until
		 * a retry of the mark takes that success out of the array's count.
		 */
		return view->spec->array_of == 0 || view->retry_of.v < view->spec->array_of ||
		       (keep_links(view)->successor != 0 && view->spec->array_of > used);
	}
	if (view->spec->array_of == 0 && spec_array_origin(view->spec) != 0)
		return 0;
	return view->state == DTSS_TASK_SUCCEEDED || keep_links(view)->array.succeeded > 0 || try->has_retried_success;
}

/* A command reads the newest successful try when it starts. data 0.4: those tries are ordered by the clock. */
int run_task_has_missed(const struct run_task *task, size_t i, const struct dtss_task_view *try, uint64_t last_fence)
{
	const struct dtss_task_view *own = task->basis->view;

	if (spec_when_is_failure(spec_when(own->spec, i)) || own->attempt_count == 0 || try->attempt_count == 0)
		return 1;
	if (last_fence != 0)
		return own->attempts[0].fence <= last_fence;
	return try->attempts[try->attempt_count - 1].fence > own->attempts[0].fence ||
	       try->finished_ns >= own->attempts[0].granted_ns || try->finished_ns >= own->started_ns;
}

struct index_set run_task_indices(struct keep *k, const struct run_task *task)
{
	const char *list = node_array_indices(k, task->basis->view->spec, &keep_links(task->basis->view)->array);
	struct index_set all = index_set_new(k, list);

	index_set_put_list(&all, list, 1, NULL);
	return all;
}

/* Returns the indices that a try has run if those are only some of its array, or NULL. */
static const char *tries_indices(const struct run_try *try)
{
	const struct dtss_task_spec *spec = try->view->spec;

	return spec->array_of != 0 || (run_is_partial_array(spec) && spec_array_origin(spec) == 0) ? spec->array : NULL;
}

/* Returns 1 if the task is stale as a whole because of dependency i. With "each", it may add stale indices instead. */
static int tries_compare(struct keep *k, struct run_task *task, size_t i, const struct run_task *input)
{
	const struct dtss_task_spec *spec = task->basis->view->spec;
	const uint32_t when = spec_when(spec, i);
	const int is_pinned = when == DTSS_AFTER_ITEMS || spec_when_is_failure(when);
	const uint64_t used = task->since != 0 && !is_pinned ? task->since : spec->after[i].task.v;
	const struct run_try *own = task->newest;
	struct index_set older = { 0 }; /* the indices of the task that have no try after the one of the input */
	int has_mark = 0;

	for (const struct run_try *try = input->newest; try != NULL && try->view->id.v > used; try = try->earlier) {
		const struct dtss_task_view *view = try->view;

		/* A mark changes no index. It only makes an unsuccessful try of the whole array count. */
		if (when == DTSS_AFTER_EACH && view->spec->array_of == 0 && tries_is_marked(view)) {
			has_mark = 1;
			continue;
		}
		if (!tries_has_output(try, used) &&
		    (!has_mark || view->spec->array_of != 0 || run_is_partial_array(view->spec)))
			continue;
		if (when != DTSS_AFTER_EACH || spec->array == NULL || tries_indices(try) == NULL) {
			if ((view->spec->array_of == 0 || view->spec->array_of > used) &&
			    run_task_has_missed(task, i, view, keep_links(view)->last_fence))
				return 1;
			continue;
		}
		if (view->id.v < task->basis->view->id.v)
			continue;
		if (older.span == 0)
			older = run_task_indices(k, task);
		if (task->behind.span == 0)
			task->behind = index_set_new(k, spec->array);
		for (; own != NULL && own->view->id.v > view->id.v; own = own->earlier)
			if (tries_indices(own) != NULL)
				index_set_put_list(&older, tries_indices(own), 0, NULL);
		index_set_put_list(&task->behind, tries_indices(try), 1, &older);
	}
	return 0;
}

/* Returns task->since, or an earlier try if an index has kept its failure from there, as after the retry of another index. */
static uint64_t tries_since(struct keep *k, const struct run_task *task)
{
	struct index_set older;

	if (task->since == 0 || task->latest->view->state == DTSS_TASK_SUCCEEDED)
		return task->since;
	older = run_task_indices(k, task);
	for (const struct run_try *own = task->newest; own != NULL && own != task->basis; own = own->earlier) {
		if (tries_indices(own) != NULL)
			index_set_put_list(&older, tries_indices(own), 0, NULL);
		if (older.count == 0 && own->view->spec->array_of == 0 && own->view->id.v <= task->since)
			return own->view->id.v;
	}
	return 0;
}

static void tries_judge(struct keep *k, const struct run_history *h, struct run_task *task)
{
	const struct dtss_task_spec *spec = task->basis->view->spec;

	task->since = tries_since(k, task);
	for (size_t i = 0; i < spec->after_count; i++) {
		const struct run_task *input = run_history_find(h, spec->after[i].task.v);
		const int is_whole = input != NULL && tries_compare(k, task, i, input);

		if (input != NULL && (is_whole || (task->behind.count > 0 && !task->stale))) {
			task->stale = DTSS_REPAIR_STALE;
			task->subject = input->latest->view->spec->name;
		}
		if (is_whole) {
			task->behind = (struct index_set){ 0 };
			return;
		}
	}
}

void run_history_build(struct keep *k, const struct run_read *read)
{
	struct run_history *h = read->history;

	h->tasks = keep_array(k, read->try_count, sizeof *h->tasks);
	h->by_id = keep_array(k, read->try_count, sizeof(struct run_try *));
	for (struct run_try *try = read->tries; try != NULL && !k->failed; try = try->next)
		tries_add(h, try);
	for (size_t i = 0; i < h->count && !read->is_cut; i++)
		if (run_task_has_inputs(&h->tasks[i]))
			tries_judge(k, h, &h->tasks[i]);
}
