/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/cut.h"
#include "codec/spec_flow.h"
#include "node/kernel/warn.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/rerun/rerun.h"

/*
 * Decides which tasks of a plan run again, and in which order: the requested, failed, stale and new ones, and all downstream.
 * A passed condition or a finished wait stands until something that it has read changes. Edits of other tasks do not count.
 */

enum select_mark {
	SELECT_UPSTREAM = 1, /* a task, and everything that it depends on */
	SELECT_OWN = 2,      /* the tasks that are left out together with it */
	SELECT_OTHER = 4     /* the other branches of the joins of those */
};

/* Failure handlers wait for the ordinary tasks, and the other final tasks wait for both. */
static int plan_rank(const struct rerun_task *task)
{
	if (!group_is_final(&task->spec))
		return 0;
	return task->spec.on_failure ? 1 : 2;
}

/* Returns 1 if the task was not selected before. The first reason stays. */
static int select_task(struct rerun_task *task, uint32_t reason, const char *subject)
{
	if (task->is_selected || (task->is_dropped && rerun_is_absent(task)))
		return 0;
	task->is_selected = 1;
	task->reason = task->is_dropped ? DTSS_REPAIR_DROPPED : reason;
	task->subject = task->is_dropped ? NULL : subject;
	return 1;
}

/* The same for a task whose condition has to be evaluated again. Returns 1 if anything has changed. */
static int select_anew(struct rerun_task *task, uint32_t reason, const char *subject)
{
	const int is_news = select_task(task, reason, subject) || !task->reevaluates;

	task->reevaluates = 1;
	return is_news;
}

static int select_is_left_out(const struct rerun_task *task)
{
	return task->latest != NULL && flow_is_left_out(task->latest->view->state, task->latest->view->cause);
}

static int select_has_passed(const struct rerun_task *task)
{
	return task->latest != NULL && keep_links(task->latest->view)->flow & FLOW_PASSED;
}

/* Tasks that were added to a run one by one can share a name. */
static int select_is_named(const struct rerun_plan *plan, const struct rerun_task *task)
{
	return plan->named != NULL && !task->is_dropped && text_same(task->spec.name, plan->named->spec.name);
}

/* Every rerun takes the new tasks, and those that its definition makes stale, because the run then has that definition. */
static void select_for_itself(const struct dtss_run_request *query, const struct rerun_plan *plan,
			      struct rerun_task *task)
{
	const int repairs = (query->flags & DTSS_RERUN_FAILED) != 0, is_whole = plan->named == NULL && !repairs;
	const struct dtss_task_view *view;

	if (is_whole || select_is_named(plan, task))
		(void)select_task(task, DTSS_REPAIR_REQUESTED, NULL);
	if (rerun_is_absent(task)) {
		(void)select_anew(task, DTSS_REPAIR_NEW, NULL);
		return;
	}
	view = task->latest->view;
	task->reevaluates = is_whole || task->past->stale || task->is_edited || task->is_rewired;
	/* A marked task is never stale, so its inputs may have changed unnoticed. */
	task->reevaluates |= slot_label(view->spec, DTSS_LABEL_MARKED) != NULL &&
			     !rerun_condition_tests_file(&task->spec);
	if (repairs && view->state != DTSS_TASK_SUCCEEDED &&
	    (view->state != DTSS_TASK_SKIPPED || keep_links(view)->unmet))
		(void)select_task(task, DTSS_REPAIR_FAILED, NULL);
	if (repairs && task->past->stale)
		(void)select_task(task, task->past->stale, task->past->subject);
	if (view->state != DTSS_TASK_SUCCEEDED && (task->is_edited || task->is_rewired))
		(void)select_task(task, task->is_edited ? DTSS_REPAIR_CONDITION : DTSS_REPAIR_DEPENDENCIES, NULL);
}

/* ---- other runs ---- */

/* Returns the name of a run that the task has waited for, and that is active again or is part of this rerun; or NULL. */
static const char *select_awaited(struct dtss_node *n, struct node_request *r, const struct rerun_task *task)
{
	struct rerun *all = r->runs.rerun;
	const struct dtss_task_view *view = task->latest != NULL ? task->past->basis->view : NULL;
	const struct node_schedule *target;
	const struct node_run *first;
	struct run_window window;

	if (view == NULL || view->spec->after_run == NULL || !after_run_window(n, r->principal, view, &window))
		return NULL;
	all->waits_for_itself |= window.is_own;
	if (!run_task_has_inputs(task->past) || keep_links(view)->flow & FLOW_NEEDS_RUN)
		return NULL;
	for (size_t i = all->at; (window.is_own || all->upstream_count > 0) && i-- > 0;)
		if (all->plans[i].selected > 0 && text_same(all->plans[i].run.schedule, after_run_name(n, view)) &&
		    after_run_includes(n, &window, &all->plans[i].run))
			return all->plans[i].run.name;
	target = after_run_target(n, r->principal, after_run_name(n, view));
	first = target != NULL ? run_line(n, target->plan.def.name, target->plan.def.task->owner) : NULL;
	for (const struct node_run *entry = first; entry != NULL; entry = run_line_next(first, entry))
		if (after_run_includes(n, &window, &entry->record.run))
			return keep_string(&r->keep, entry->record.run.name);
	return NULL;
}

/* ---- branches ---- */

/* Passes a mark on: SELECT_OWN to dependents, the others to dependencies. A branch ends at a join and at "any". */
static void select_spread(const struct rerun_plan *plan, uint8_t mark)
{
	for (int more = 1; more;) {
		more = 0;
		for (size_t at = 0; at < plan->count; at++) {
			struct rerun_task *task = &plan->tasks[mark == SELECT_OWN ? at : plan->count - 1 - at];

			for (size_t i = 0; i < task->spec.after_count; i++) {
				struct rerun_task *dependency = rerun_dependency(plan, &task->spec.after[i]);
				struct rerun_task *from = mark == SELECT_OWN ? dependency : task,
						  *to = mark == SELECT_OWN ? task : dependency;
				const uint32_t when = spec_when(&task->spec, i);

				if (dependency == NULL || !(from->marks & mark) || to->marks != 0)
					continue;
				if (mark != SELECT_UPSTREAM && (when == DTSS_AFTER_JOIN || when == DTSS_AFTER_ANY))
					continue;
				to->marks = mark;
				more = 1;
			}
		}
	}
}

/* Gives the unmarked tasks that a task joins the mark, which may be 0, and returns all their marks. "any" may count as a join. */
static uint8_t select_mark_joined(const struct rerun_plan *plan, const struct rerun_task *task, uint8_t mark,
				  int with_any)
{
	uint8_t marks = 0;

	for (size_t i = 0; i < task->spec.after_count; i++) {
		struct rerun_task *joined = rerun_dependency(plan, &task->spec.after[i]);
		const uint32_t when = spec_when(&task->spec, i);

		if (joined == NULL || (when != DTSS_AFTER_JOIN && !(with_any && when == DTSS_AFTER_ANY)))
			continue;
		joined->marks = joined->marks != 0 ? joined->marks : mark;
		marks |= joined->marks;
	}
	return marks;
}

/* An "if" and an "unless" with the same command are two branches even without a join. */
static int select_is_opposite(const struct dtss_task_spec *one, const struct dtss_task_spec *other)
{
	return spec_has_condition(one) && text_same(one->run_if, other->run_unless) &&
	       text_same(one->run_unless, other->run_if);
}

/* Gives the other branches of a task SELECT_OTHER. Returns 1 if one of them has a condition. */
static int select_mark_branches(const struct rerun_plan *plan, struct rerun_task *task, int with_any)
{
	int has_other = 0;

	for (size_t i = 0; i < plan->count; i++)
		plan->tasks[i].marks = 0;
	task->marks = SELECT_UPSTREAM | SELECT_OWN;
	select_spread(plan, SELECT_UPSTREAM);
	select_spread(plan, SELECT_OWN);
	for (size_t i = 0; i < plan->count; i++)
		if (select_mark_joined(plan, &plan->tasks[i], 0, with_any) & SELECT_OWN)
			(void)select_mark_joined(plan, &plan->tasks[i], SELECT_OTHER, with_any);
	select_spread(plan, SELECT_OTHER);
	for (struct rerun_task *other = plan->tasks; other != plan->tasks + plan->count; other++) {
		if (other->marks == 0 && select_is_opposite(&task->spec, &other->spec))
			other->marks = SELECT_OTHER;
		has_other |= other->marks & SELECT_OTHER && spec_has_condition(&other->spec);
	}
	return has_other;
}

/* Returns 1 if the task stays left out by its own condition, which may call a script that has changed. */
static int select_is_doubtful(const struct rerun_task *task)
{
	return !task->is_selected && task->has_new_script && select_is_left_out(task) && !group_is_final(&task->spec) &&
	       !(keep_links(task->latest->view)->flow & (FLOW_LEFT | FLOW_UNJOINED));
}

/* Returns 1 if an ordinary task runs again with an unchanged condition that has passed before. */
static int select_repeats_passed_condition(const struct rerun_task *task)
{
	return task->is_selected && !task->is_dropped && !task->is_edited && !group_is_final(&task->spec) &&
	       select_has_passed(task);
}

/*
 * An unchanged condition that has passed may be wrong to keep, since it may read what has changed. It may also be wrong to
 * evaluate, since it may mistake partial output for finished work. A repair keeps a mere test for a file, such as
 * "unless: test -e out"; the other doubtful cases are refused. Returns 1 if it has answered the request.
 */
static int select_protect(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan,
			  struct rerun_task *task)
{
	const struct dtss_run_request *query = &r->runs.rerun->query;
	const struct dtss_task_spec asked = { .size = sizeof asked, .allow = query->allow | task->spec.allow };
	const int stays_out = query->flags & DTSS_RERUN_FAILED && select_is_doubtful(task);
	char text[DTSS_WARNING_LEN_MAX + 1], name[41];

	if (!stays_out && !select_repeats_passed_condition(task))
		return 0;
	cut_text(name, sizeof name, task->spec.name);
	if (!task->reevaluates) {
		(void)snprintf(
			text, sizeof text,
			"the uploads and variables with which the condition of %s was evaluated; to evaluate it again, "
			"rerun the whole run, or the left-out task with --task",
			name);
		return task->has_new_script && node_refuse_guess(n, r, &asked, DTSS_WARNING_OLD_DEFINITION,
								 &(struct dtss_problem){ "run", text, 0 });
	}
	if (!(query->flags & DTSS_RERUN_FAILED) || task->latest->view->state == DTSS_TASK_SUCCEEDED ||
	    rerun_condition_reads(&task->spec, "DTSS_RESULTS"))
		return 0;
	task->reevaluates = task->spec.after_run != NULL || !rerun_condition_tests_file(&task->spec) ||
			    select_mark_branches(plan, task, 0);
	(void)snprintf(
		text, sizeof text,
		"no partial output, but %s had begun its work, and its condition is evaluated again; first remove "
		"any output that would leave it out",
		name);
	return task->reevaluates &&
	       node_refuse_guess(n, r, &asked, DTSS_WARNING_UNFINISHED_WORK, &(struct dtss_problem){ "run", text, 0 });
}

/*
 * Returns 1 if other has yet to be evaluated with the task, should it be another branch. A passed condition is questioned only if
 * it was edited, is the opposite of an edited one, or the user has asked for a left-out task.
 */
static int select_is_open(const struct rerun_plan *plan, const struct rerun_task *task, const struct rerun_task *other)
{
	if (other->is_selected && other->reevaluates)
		return 0;
	if (other->is_edited || (task->is_edited && select_is_opposite(&task->spec, &other->spec)))
		return 1;
	return spec_has_condition(&other->spec) &&
	       (select_is_left_out(other) || (select_is_left_out(task) && select_is_named(plan, task)));
}

/*
 * A condition that is evaluated may choose another branch, so the branches that were left out get their chance too. Tasks that
 * merge with "any" are often unrelated, so they count only if both were edited. Returns as select_anew() does.
 */
static int select_branches(const struct rerun_plan *plan, struct rerun_task *task)
{
	struct rerun_task *first = plan->tasks;
	int more = 0;

	if (task->has_branches || task->is_dropped)
		return 0;
	if (!spec_has_condition(&task->spec) && !task->is_edited)
		return 0;
	if (!task->reevaluates && select_has_passed(task))
		return 0;
	task->has_branches = 1;
	while (!select_is_open(plan, task, first)) /* The search is costly, and every task may have a condition. */
		if (++first == plan->tasks + plan->count)
			return 0;
	for (int with_any = 0; with_any <= task->is_edited; with_any++) {
		(void)select_mark_branches(plan, task, with_any);
		for (struct rerun_task *other = first; other != plan->tasks + plan->count; other++)
			if (other->marks & SELECT_OTHER &&
			    (with_any ? other->is_edited : select_is_open(plan, task, other)))
				more |= select_anew(other, DTSS_REPAIR_BRANCH, task->spec.name);
	}
	return more;
}

/* Returns 1 if a doubtful task can be evaluated without contradicting a verdict that stays, or repeating a final task. */
static int select_may_reopen(const struct rerun_plan *plan, const struct rerun_task *task, int repairs)
{
	int has_opposite = 0, is_alone = repairs;

	for (const struct rerun_task *other = plan->tasks; other != plan->tasks + plan->count; other++) {
		if (other->marks && group_is_final(&other->spec))
			return 0;
		if (!other->has_new_script || !select_has_passed(other))
			continue;
		if (!select_is_opposite(&task->spec, &other->spec))
			is_alone &= other->is_selected && other->reevaluates;
		else if (other->is_selected)
			has_opposite = 1;
		else
			return 0;
	}
	return has_opposite || is_alone;
}

/*
 * Most new uploads and variables leave the script of a condition as it was. They therefore reopen a choice only if that repeats
 * no succeeded task; select_protect() refuses the others. Returns as select_anew() does.
 */
static int select_new_scripts(const struct rerun_plan *plan, int repairs)
{
	struct rerun_task *const end = plan->tasks + plan->count;
	int more = 0;

	for (struct rerun_task *task = plan->tasks; task != end; task++)
		task->marks = !task->is_selected && task->latest != NULL &&
					      task->latest->view->state == DTSS_TASK_SUCCEEDED ?
				      SELECT_UPSTREAM :
				      0;
	select_spread(plan, SELECT_UPSTREAM);
	for (struct rerun_task *task = plan->tasks; task != end; task++) {
		if (task->marks || !select_is_doubtful(task) || !rerun_condition_names_file(&task->spec, 1) ||
		    !select_may_reopen(plan, task, repairs))
			continue;
		more |= select_anew(task, DTSS_REPAIR_CONDITION, NULL);
		task->has_branches = 1; /* The other left-out branches get the same test. */
		for (struct rerun_task *other = plan->tasks; other != end; other++)
			other->reevaluates |= other->is_selected && select_is_opposite(&task->spec, &other->spec);
	}
	return more;
}

/* ---- dependencies ---- */

/* No task may run on the output of a run that is active again or has failed since. Returns 1 if it has selected a wait. */
static int select_waits(const struct rerun_plan *plan)
{
	int more = 0;

	for (size_t i = 0; i < plan->count; i++)
		plan->tasks[i].marks = plan->tasks[i].is_selected ? SELECT_UPSTREAM : 0;
	select_spread(plan, SELECT_UPSTREAM);
	for (struct rerun_task *task = plan->tasks; task != plan->tasks + plan->count; task++) {
		task->waits_again = task->marks && task->awaited != NULL;
		if (task->waits_again)
			more |= select_anew(task, DTSS_REPAIR_DOWNSTREAM_RUN, task->awaited);
	}
	return more;
}

/* An index gets the result of the same index of an array that it depends on, so both must have the same items. */
static int select_old_items(const struct rerun_plan *plan, const struct rerun_task *task)
{
	const struct dtss_after *source = spec_items_source(&task->spec);
	int more = 0;

	for (size_t i = 0; source != NULL && i < task->spec.after_count; i++) {
		struct rerun_task *array = rerun_dependency(plan, &task->spec.after[i]);
		const struct dtss_after *other = array != NULL ? spec_items_source(&array->spec) : NULL;

		if (other != NULL && other->task.v == source->task.v && rerun_has_old_items(plan, array) &&
		    array->past->stale)
			more |= select_task(array, array->past->stale, array->past->subject);
	}
	return more;
}

/* A task that the definition has rewired was still computed from its former dependencies. */
static int select_downstream(const struct rerun_plan *plan, struct rerun_task *task)
{
	const struct dtss_task_spec *old = task->is_rewired ? task->past->basis->view->spec : NULL;
	const size_t count = task->spec.after_count;

	for (size_t i = 0; i < count + (old != NULL ? old->after_count : 0); i++) {
		const struct rerun_task *input = i < count ? rerun_dependency(plan, &task->spec.after[i]) :
							     rerun_find_id(plan, old->after[i - count].task.v);

		if (input != NULL && input->is_selected && !input->is_dropped)
			return select_anew(task, DTSS_REPAIR_DOWNSTREAM, input->spec.name);
	}
	return 0;
}

/* The final tasks are downstream of all others. Dropped tasks are replaced as soon as anything runs. */
static void select_consequences(const struct rerun_plan *plan)
{
	const struct rerun_task *lowest = NULL;

	for (int more = 1; more;) {
		more = 0;
		for (size_t i = 0; i < plan->count; i++)
			if (plan->tasks[i].is_selected &&
			    (lowest == NULL || plan_rank(&plan->tasks[i]) < plan_rank(lowest)))
				lowest = &plan->tasks[i];
		for (size_t i = 0; lowest != NULL && i < plan->count; i++) {
			struct rerun_task *task = &plan->tasks[i];

			more |= select_downstream(plan, task);
			if (task->is_dropped || plan_rank(task) > plan_rank(lowest))
				more |= select_task(task, DTSS_REPAIR_DOWNSTREAM, lowest->spec.name);
		}
		if (more)
			continue; /* "Downstream" is the plainer reason, so it goes first. */
		for (size_t i = 0; i < plan->count; i++)
			if (plan->tasks[i].is_selected)
				more |= select_old_items(plan, &plan->tasks[i]) ||
					select_branches(plan, &plan->tasks[i]);
	}
}

/* The named task must not be skipped at once because of a dependency that does not run again. */
static int select_check_named(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan,
			      const struct rerun_task *named)
{
	for (size_t i = 0; i < named->spec.after_count; i++) {
		const struct dtss_task_view *view = rerun_kept_try(plan, &named->spec.after[i]);
		struct dtss_after after;

		if (view == NULL)
			continue;
		after = rerun_after(view, keep_links(view));
		if (retry_culprit(n->sched, &after, spec_when(&named->spec, i)).v != 0 ||
		    flow_leaves_out(spec_when(&named->spec, i), after.outcome))
			return rerun_refuse(
				n, r, DTSS_E_STATE, &plan->run,
				"would skip the task because of its dependency TASK; rerun or mark the dependency instead",
				view->spec->name);
	}
	return 0;
}

/* Sets plan->named and plan->indices from "NAME" or "NAME[INDICES]". Returns 1 if it has answered the request. */
static int select_find_named(struct dtss_node *n, struct node_request *r, struct rerun_plan *plan, const char *text)
{
	const size_t len = strlen(text);
	const char *bracket = text[len - 1] == ']' ? strrchr(text, '[') : NULL;

	plan->named = rerun_find_name(plan, text, len);
	if (plan->named == NULL && bracket != NULL) {
		char *indices = keep_bytes(&r->keep, bracket + 1, strlen(bracket));

		if (indices == NULL) {
			node_answer(n, r, DTSS_E_NOMEM, 0);
			return 1;
		}
		indices[strlen(indices) - 1] = '\0';
		plan->indices = indices;
		plan->named = rerun_find_name(plan, text, (size_t)(bracket - text));
	}
	if (plan->named == NULL || plan->named->is_dropped)
		return rerun_refuse(n, r, DTSS_E_NOT_FOUND, &plan->run,
				    plan->named != NULL ? "no longer has the task TASK in its definition" :
							  "has no task TASK",
				    text);
	for (const struct rerun_task *other = plan->named + 1; other != plan->tasks + plan->count; other++)
		if (plan->indices != NULL && select_is_named(plan, other))
			return rerun_refuse(
				n, r, DTSS_E_STATE, &plan->run,
				"has several tasks named TASK; retry an index by its ID, or omit the indices",
				other->spec.name);
	if (plan->indices != NULL && (plan->named->spec.array == NULL || indices_count(plan->indices) == 0))
		return rerun_refuse(
			n, r, DTSS_E_INVALID, &plan->run,
			"cannot rerun TASK: expected an array and ascending indices, such as load[3] or load[1,5-7]",
			text);
	return 0;
}

int rerun_select(struct dtss_node *n, struct node_request *r, struct rerun_plan *plan)
{
	const struct dtss_run_request *query = &r->runs.rerun->query;
	int is_stale = plan->read->run->stale_count > 0;

	if (query->task != NULL && select_find_named(n, r, plan, query->task))
		return 1;
	for (size_t i = 0; i < plan->count; i++) {
		struct rerun_task *task = &plan->tasks[i];

		select_for_itself(query, plan, task);
		task->awaited = select_awaited(n, r, task);
		if (task->awaited != NULL && plan->named == NULL)
			(void)select_anew(task, DTSS_REPAIR_DOWNSTREAM_RUN, task->awaited);
		is_stale |= task->awaited != NULL;
	}
	for (const struct run_input *input = plan->read->history->inputs; input != NULL; input = input->next)
		if (input->broken != NULL && run_input_reader(plan->read->history, input) != NULL)
			rerun_find_id(plan, input->first)->awaited = input->broken;
	if (rerun_wants_only_stale(r->runs.rerun, plan) && !is_stale)
		plan->count = 0;
	do
		select_consequences(plan);
	while (select_waits(plan) || select_new_scripts(plan, (query->flags & DTSS_RERUN_FAILED) != 0));
	for (size_t i = 0; i < plan->count; i++)
		if (select_protect(n, r, plan, &plan->tasks[i]))
			return 1;
	return plan->named != NULL && select_check_named(n, r, plan, plan->named);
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
