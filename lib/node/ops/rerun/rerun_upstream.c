/* SPDX-License-Identifier: MIT */
#include "node/ops/rerun/rerun.h"

/*
 * Extends a repair of failed or stale runs to the stale runs that they have waited for. Those get earlier plans in the same request, so
 * rerun_select() makes each wait begin again, and the waits then keep the order.
 */

/* Returns 1 if the caller can rerun it, and a task can wait for it again. Another run must not make the request fail. */
static int upstream_is_repairable(const struct dtss_node *n, const struct node_request *r, const struct dtss_run *run)
{
	const struct node_schedule *one = schedule_find(n, run->schedule, &(size_t){ 0 });
	const struct dtss_task_spec spec = { .owner = run->owner };

	if (one == NULL || one->plan.def.task_count == 0 || !access_same_owner(one->plan.def.task, &spec))
		return 0;
	if (run->flags & DTSS_RUN_MIXED && run->version != workflow_version(one) &&
	    !(r->runs.rerun->query.flags & DTSS_RERUN_LATEST))
		return 0;
	return run_is_intact(run) && run_is_visible(r->principal, run) &&
	       (access_manages(r->principal) || access_owns(r->principal, &spec));
}

static void upstream_insert(struct rerun *all, const struct dtss_run *run)
{
	struct rerun_plan *plan = &all->plans[all->at];

	memmove(plan + 1, plan, (all->count++ - all->at++) * sizeof *plan);
	*plan = (struct rerun_plan){ .run = *run, .is_upstream = 1 };
}

/* Returns 0 or an error. The limit on the runs of a rerun bounds the recursion. */
static int upstream_add(struct dtss_node *n, struct node_request *r, struct run_history *h)
{
	struct rerun *all = r->runs.rerun;
	int rc = 0;

	for (const struct run_awaited *one = h->awaited; one != NULL && rc == 0; one = one->next) {
		struct run_read *read = &one->upstream->read;

		if (!run_needs_repair(read) || run_input_reader(h, one->input) == NULL)
			continue;
		h->needs_tries |= one->upstream->is_planned;
		/* After edits, a chain can return to the requested schedule, whose runs must not get a second plan. */
		if (one->upstream->is_planned ||
		    text_same(read->run->schedule, all->plans[all->count - 1].run.schedule) ||
		    !upstream_is_repairable(n, r, read->run))
			continue;
		if (all->upstream_count == DTSS_RERUN_RUNS_MAX)
			return DTSS_E_TOO_BIG;
		if (all->upstream_count++ == 0) {
			struct rerun_plan *plans =
				keep_array(&r->keep, all->count + DTSS_RERUN_RUNS_MAX, sizeof *plans);

			if (plans == NULL)
				return DTSS_E_NOMEM;
			all->plans = memcpy(plans, all->plans, all->count * sizeof *plans);
		}
		one->upstream->is_planned = 1;
		rc = upstream_add(n, r, read->history);
		upstream_insert(all, read->run);
	}
	return rc;
}

int rerun_add_upstream(struct dtss_node *n, struct node_request *r)
{
	struct rerun *all = r->runs.rerun;
	const size_t at = all->at, count = all->count;
	const struct run_read *read = all->plans[at].read;
	int rc = 0;

	if (all->query.flags & DTSS_RERUN_FAILED && run_is_intact(read->run) && !run_is_active(read->run))
		rc = upstream_add(n, r, read->history);
	all->at = at;
	return rc < 0 ? rc : all->count > count;
}
