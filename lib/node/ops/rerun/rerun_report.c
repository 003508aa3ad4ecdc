/* SPDX-License-Identifier: MIT */
#include "node/ops/rerun/rerun.h"

/* The response to a rerun. */

int rerun_leaves_alone(const struct rerun_task *task)
{
	return !task->is_selected && task->change != NULL && task->latest->view->state == DTSS_TASK_SUCCEEDED;
}

/* The reason is 0 if there is nothing to report about the task. */
static struct dtss_repair report_step(const struct rerun_plan *plan, const struct rerun_task *task)
{
	struct dtss_repair step = { plan->run.name,
				    task->spec.name,
				    task->is_reduced ? task->spec.array : NULL,
				    task->subject,
				    task->latest != NULL ? task->latest->view->id.v : 0,
				    task->reason };

	if (task->is_selected || task->latest == NULL)
		return step;
	if (rerun_leaves_alone(task)) {
		step.reason = DTSS_REPAIR_CHANGED;
		step.subject = task->change;
	} else if (!text_same(task->spec.name, task->latest->view->spec->name)) {
		step.reason = DTSS_REPAIR_RENAMED;
		step.subject = task->latest->view->spec->name;
	}
	return step;
}

void rerun_report(struct node_request *r, int is_planned)
{
	const struct rerun *all = r->runs.rerun;
	const struct dtss_run **runs = keep_array(&r->keep, all->count, sizeof(const struct dtss_run *));
	struct dtss_run_page page = { .size = sizeof page, .runs = runs };
	struct dtss_repair *steps;
	size_t most = 0, others = 0;

	for (size_t i = 0; runs != NULL && i < all->count; i++) {
		const struct rerun_plan *plan = &all->plans[i];
		const int is_likely = !(all->query.flags & DTSS_RERUN_STALE) || run_is_active(&plan->run);

		if ((plan->selected > 0 || (i >= all->at && is_likely)) && page.count < DTSS_RERUN_RUNS_MAX)
			runs[page.count++] = &plan->run;
		all->plans[i].run.flags &= RUN_PUBLIC_FLAGS; /* rerun_create() restores the others for the record. */
		most += is_planned ? plan->count + 1 : 0;
	}
	page.plan = steps = keep_array(&r->keep, most, sizeof *steps);
	for (const struct rerun_plan *plan = all->plans; steps != NULL && plan != all->plans + all->count; plan++) {
		if (plan->count == 0 && plan->read->run->stale_count > 0) {
			steps[page.plan_count] = plan->read->run->stale[0];
			steps[page.plan_count].subject = plan->run.name;
			steps[page.plan_count++].reason = DTSS_REPAIR_REMOVED;
		}
		for (size_t i = 0; i < plan->selected; i++)
			steps[page.plan_count++] = report_step(plan, plan->order[i]);
		for (size_t i = 0; i < plan->count; i++) {
			const struct rerun_task *task = &plan->tasks[i];
			struct dtss_repair step = report_step(plan, task);

			/* The other indices of the named array keep their definition, so it gets a second step. */
			if (task == plan->named && task->is_reduced && task->change != NULL) {
				step.indices = NULL;
				step.reason = DTSS_REPAIR_CHANGED;
				step.subject = task->change;
			}
			if (step.reason >= DTSS_REPAIR_CHANGED && others++ < DTSS_RERUN_TASKS_MAX)
				steps[page.plan_count++] = step;
		}
	}
	r->answer.u.runs = keep_bytes(&r->keep, &page, sizeof page);
}
