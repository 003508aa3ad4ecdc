/* SPDX-License-Identifier: MIT */
#include "node/ops/rerun/rerun.h"
#include <string.h>
#include "codec/array_labels.h"
#include "codec/spec_files.h"
#include "node/ops/deps/array.h"
#include "node/ops/deps/followers.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/task/attempt_rights.h"

/*
 * A rerun does all that was asked, or nothing. It reads and plans every run first, and then changes the engine in one step:
 *
 *      the runs ──► each: record ──► tasks ──► plan ──► dependencies outside the run ──► admit all ──► create all
 *         ▲                                                                                 │
 *         └──────────────────────────── one of them has changed meanwhile ──────────────────┘
 */
#define RERUN_READS_MAX 5
#define RERUN_TOO_MANY_RUNS "a rerun can have at most 1000 runs; choose a shorter period"
#define RERUN_SEARCH_MAX 20000 /* runs that one request checks for stale tasks */
/* These codes answer a question about one rerun. The new tasks do not get them, so that a later rerun asks again. */
#define RERUN_CHOICES                                                                                                  \
	(DTSS_WARNING_BIT(DTSS_WARNING_OLD_DEFINITION) | DTSS_WARNING_BIT(DTSS_WARNING_LOST_PARAMETER) |               \
	 DTSS_WARNING_BIT(DTSS_WARNING_UNFINISHED_WORK) | DTSS_WARNING_BIT(DTSS_WARNING_REPEATED_BACKFILL))

static void rerun_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r);
static void rerun_read_next(struct dtss_node *n, struct dtss_time now, struct node_request *r);

/* ---- creating the tasks ---- */

/* Gives the dependencies that stay their IDs and outcomes, and the others their places in the whole request. */
static struct dtss_task_spec rerun_resolve(struct keep *k, const struct rerun_plan *plan, const struct rerun_task *task,
					   uint64_t base)
{
	struct dtss_task_spec spec = task->spec;
	struct dtss_after *after = keep_bytes(k, spec.after, spec.after_count * sizeof *after);

	spec.after = after;
	for (size_t i = 0; after != NULL && i < spec.after_count; i++) {
		const struct rerun_task *dependency = rerun_dependency(plan, &after[i]);
		const struct dtss_task_view *view = rerun_kept_try(plan, &after[i]);

		if (view != NULL) {
			after[i] = rerun_after(view, keep_links(view));
			if (view->state != DTSS_TASK_SUCCEEDED)
				after[i].outcome |= SPEC_OUTCOME_SAME_GROUP;
			if (view->spec->artifact_count > 0)
				after[i].outcome |= SPEC_OUTCOME_ARTIFACTS;
		} else if (dependency != NULL) {
			after[i].task.v = DTSS_TASK_SIBLING + base + dependency->position - 1;
		}
	}
	return spec;
}

/* A task that is skipped at once because of a skipped one must name the cause of that skip, whose retry it follows. */
static void rerun_blame(struct dtss_node *n, struct dtss_time now, const struct rerun_plan *plan,
			const struct rerun_task *task, const struct dtss_task_spec *spec, dtss_task_id id)
{
	struct record_links links;

	(void)retry_links(n->sched, id, &links);
	for (size_t i = 0; links.culprit != 0 && i < task->spec.after_count; i++) {
		const struct dtss_task_view *view = rerun_kept_try(plan, &task->spec.after[i]);
		dtss_task_id cause = { 0 };

		if (view != NULL)
			cause.v = keep_links(view)->culprit;
		else if (task->causes != NULL)
			cause.v = task->causes[i];
		if (spec->after[i].task.v == links.culprit && cause.v != 0)
			(void)node_engine_blame(n, now, id, &(struct node_bytes){ NULL, 0 }, cause);
	}
}

/* The unsuccessful indices of an array must not be retried once the array has been rerun. */
static int rerun_replace_indices(struct dtss_node *n, struct dtss_time now, const struct dtss_task_view *old,
				 dtss_task_id id)
{
	const struct record_array *far = &keep_links(old)->array;
	const uint64_t origin = spec_array_origin(old->spec);

	if (far->succeeded == far->count)
		return 0;
	return node_array_replaced(n, now, origin != 0 ? origin : old->id.v, far->next, id, 1);
}

static int rerun_retry_flags(const struct rerun_task *task)
{
	int flags = RETRY_HOLDS;

	if (task->reevaluates)
		flags |= RETRY_REEVALUATES;
	flags |= task->is_dropped ? RETRY_SKIPS : RETRY_FOLLOW_SKIPPED;
	return flags;
}

static int rerun_create_task(struct dtss_node *n, struct dtss_time now, const struct rerun_plan *plan,
			     const struct rerun_task *task, const struct dtss_task_spec *spec, dtss_task_id *ret_id)
{
	struct retry_from from = { .spec = spec, .follows = rerun_retry_flags(task) };
	struct group_state group;
	uint8_t known;
	int rc;

	if (task->latest != NULL) {
		from.record = task->latest->record.data;
		from.record_len = task->latest->record.len;
		rc = node_engine_retry(n, now, task->latest->view->id, &from, ret_id);
		if (rc == 0)
			return rerun_replace_indices(n, now, task->latest->view, *ret_id);
		return rc > 0 ? DTSS_E_STATE : rc;
	}
	rc = group_state_get(n->sched, plan->run.name, &group);
	if (rc == 0 && group.closed) { /* The table closes it again. */
		group.closed = 0;
		rc = run_put_group(n, now, plan->run.name, &group);
	}
	return rc < 0 ? rc : node_engine_submit(n, now, spec, NULL, 1, ret_id, &known);
}

/* The counts start afresh, because the run may have lost tasks, and a task may have become a failure handler. */
static int rerun_count(struct dtss_node *n, struct dtss_time now, const struct rerun_plan *plan,
		       const dtss_task_id *ids)
{
	struct group_state group;
	struct record_links links;
	int rc = group_state_get(n->sched, plan->run.name, &group);

	memset(group.counts, 0, sizeof group.counts);
	group.unmet = group.allowed = 0;
	group.closed = 1;
	for (const struct rerun_task *task = plan->tasks; rc == 0 && task != plan->tasks + plan->count; task++) {
		struct dtss_task_view view = { 0 };

		if (!task->is_selected && task->latest != NULL)
			run_count_task(&group, task->latest->view, keep_links(task->latest->view));
		else if (task->is_selected && retry_links(n->sched, ids[task->position - 1], &links) &&
			 (rc = dtss_sched_task_get(n->sched, ids[task->position - 1], &view)) == 0)
			run_count_task(&group, &view, &links);
	}
	return rc < 0 ? rc : run_put_group(n, now, plan->run.name, &group);
}

/* specs and ids are those of the whole request; the plan's start at base. */
static int rerun_create(struct dtss_node *n, struct dtss_time now, struct rerun_plan *plan,
			const struct dtss_task_spec *specs, dtss_task_id *ids, size_t base)
{
	struct node_run *entry = run_new(n, &plan->run);
	int rc = entry != NULL ? run_begin_try(n, now, &entry->record.run) : DTSS_E_NOMEM;

	if (entry != NULL)
		entry->record.run.flags |= plan->read->run->flags & ~RUN_PUBLIC_FLAGS;
	if (rc == 0)
		run_insert(n, entry, 0);
	else if (entry != NULL)
		run_free(n, entry);
	for (size_t i = 0; rc == 0 && i < plan->selected; i++) {
		const struct dtss_task_spec *spec = &specs[base + i];

		for (size_t at = 0; at < spec->after_count; at++)
			if (spec->after[at].task.v >= DTSS_TASK_SIBLING)
				((struct dtss_after *)spec->after)[at].task =
					ids[spec->after[at].task.v - DTSS_TASK_SIBLING];
		rc = rerun_create_task(n, now, plan, plan->order[i], spec, &ids[base + i]);
		if (rc == 0)
			rerun_blame(n, now, plan, plan->order[i], spec, ids[base + i]);
	}
	if (rc == 0)
		rc = rerun_count(n, now, plan, ids + base);
	run_refresh(n, &plan->run);
	plan->run.flags &= RUN_PUBLIC_FLAGS;
	return rc;
}

/* ---- checking ---- */

/* Returns 1 if it has answered the request. */
static int rerun_check(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_task_spec *keyless = keep_bytes(&r->keep, specs, count * sizeof *specs);
	int rc = r->keep.failed ? DTSS_E_NOMEM : 0;

	for (size_t i = 0; rc == 0 && i < count; i++) {
		if (n->cells != NULL && n->ops->cells->retry_is_refused(n, r, specs[i].queue))
			return 1;
		spec_drop_key(&keyless[i]);
	}
	if (rc == 0 && count > 0 && node_store_is_full(n)) {
		node_answer_full(n, r, DTSS_E_FULL);
		return 1;
	}
	if (rc == 0 && count > 0)
		rc = retry_check(n->sched, now, keyless, count);
	if (rc < 0)
		node_answer_engine(n, r, rc, 0);
	return rc < 0;
}

/* Passes "strict" and "allow" on to the new tasks, and checks the plans. Returns 1 if it has answered the request. */
static int rerun_check_choices(struct dtss_node *n, struct node_request *r, struct dtss_task_spec *specs)
{
	const struct rerun *all = r->runs.rerun;

	for (size_t i = 0; i < all->task_count; i++) {
		specs[i].strict |= (all->query.flags & DTSS_RERUN_STRICT) != 0;
		specs[i].allow |= all->query.allow & ~RERUN_CHOICES;
	}
	for (size_t i = 0; i < all->count; i++)
		if (rerun_refuse_undecided(n, r, &all->plans[i]))
			return 1;
	return 0;
}

static int rerun_is_outdated(const struct dtss_node *n, const struct rerun *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (run_has_changed(n, all->plans[i].run.name, all->plans[i].read->since))
			return 1;
	return 0;
}

/* Returns 1 if the request has been answered, because its idempotency key was known or for an error. */
static int rerun_is_repeated(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	rerun_report(r, 0);
	if (!n->quiet)
		return node_once_begin(n, now, r, 1);
	node_answer(n, r, DTSS_E_NOSPC, 0);
	return 1;
}

static void rerun_apply(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	struct rerun *all = r->runs.rerun;
	struct dtss_task_spec *specs = keep_array(&r->keep, all->task_count, sizeof *specs);
	dtss_task_id *ids = keep_array(&r->keep, all->task_count, sizeof *ids);
	const uint64_t before = snapshot_seq(n->sched);
	size_t base = 0;
	int rc = 0;

	(void)done;
	for (size_t i = 0; i < all->count && !r->keep.failed; base += all->plans[i++].selected)
		for (size_t at = 0; at < all->plans[i].selected; at++)
			specs[base + at] = rerun_resolve(&r->keep, &all->plans[i], all->plans[i].order[at], base);
	if (rerun_is_repeated(n, now, r))
		return;
	if (rerun_is_outdated(n, all)) {
		rerun_begin(n, now, r);
		return;
	}
	rerun_report(r, 1);
	if ((!r->keep.failed && all->task_count > 0 && rerun_check_choices(n, r, specs)) ||
	    rerun_check(n, now, r, specs, all->task_count))
		return;
	base = 0;
	for (size_t i = 0; rc == 0 && i < all->count && !(all->query.flags & DTSS_RERUN_DRY);
	     base += all->plans[i++].selected)
		if (all->plans[i].selected > 0)
			rc = rerun_create(n, now, &all->plans[i], specs, ids, base);
	/* After the check, only memory can be lacking. The part that has been done must not be stored then. */
	n->torn |= rc < 0 && snapshot_seq(n->sched) != before;
	node_answer_engine(n, r, rc, rc < 0 ? 0 : snapshot_seq(n->sched));
}

/* The latest definition can replace or drop a task that another owner has added to the run, so the old owner counts too. */
static int rerun_is_refused(struct dtss_node *n, struct node_request *r, const struct rerun_task *task)
{
	struct dtss_task_spec spec = task->spec;

	if (task->latest != NULL && !access_manages(r->principal) &&
	    !access_owns(r->principal, task->latest->view->spec))
		spec.owner = task->latest->view->spec->owner;
	return node_admit_refuse(n, r, r->principal, &spec, ADMISSION_REPLACES, 0);
}

static void rerun_admit(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct rerun *all = r->runs.rerun;

	if (node_admits_all(n, r->principal)) {
		rerun_apply(n, now, r, NULL);
		return;
	}
	for (const struct rerun_plan *plan = all->plans; plan != all->plans + all->count; plan++) {
		for (size_t i = 0; i < plan->selected; i++) {
			const struct rerun_task *task = plan->order[i];

			if (rerun_is_refused(n, r, task))
				return;
			if (task->latest != NULL)
				node_followers_add(r, task->latest->view, keep_links(task->latest->view), 0);
		}
	}
	node_followers_admit(n, now, r, 0, rerun_apply);
}

/* ---- dependencies outside the run ---- */

static struct dtss_after *rerun_next_outside(struct rerun *all)
{
	const struct rerun_plan *plan = &all->plans[all->at];

	for (; all->task_at < plan->selected; all->task_at++, all->after_at = 0) {
		const struct dtss_task_spec *spec = &plan->order[all->task_at]->spec;

		for (; all->after_at < spec->after_count; all->after_at++)
			if (spec->after[all->after_at].task.v < DTSS_TASK_SIBLING)
				return (struct dtss_after *)&spec->after[all->after_at];
	}
	return NULL;
}

/* L1: a condition on a failure moves to the retry only if this try has neither met it nor succeeded. */
static int rerun_follows_retry(const struct dtss_node *n, const struct node_found *found, uint32_t when)
{
	const struct dtss_after after = rerun_after(found->view, &found->links);

	return !spec_when_is_failure(when) || retry_hopes(n->sched, &after, when);
}

/* A task that has run had what it depended on, even if that has been removed since. Returns 0 or an error. */
static int rerun_take_outside(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	struct rerun *all = r->runs.rerun;
	struct dtss_after *after = rerun_next_outside(all);
	struct rerun_task *task = all->plans[all->at].order[all->task_at];
	const uint32_t when = spec_when(&task->spec, all->after_at);
	struct node_found found;
	const int rc = node_found_task(n, after->task.v, done, &found);

	if (rc == DTSS_E_NOT_FOUND && task->latest->view->started_ns != 0)
		after->outcome = after_held(when);
	else if (rc < 0)
		return rc;
	else if (found.links.successor > after->task.v && rerun_follows_retry(n, &found, when) &&
		 !spec_pins_source(&task->spec, all->after_at))
		after->task.v = found.links.successor;
	else if (dtss_task_state_terminal(found.view->state))
		after->outcome = rerun_after(found.view, &found.links).outcome;
	if (task->causes == NULL)
		task->causes = keep_array(&r->keep, task->spec.after_count, sizeof *task->causes);
	if (task->causes != NULL)
		task->causes[all->after_at] = rc == 0 ? found.links.culprit : 0;
	all->after_at += rc < 0 || after->task.v == found.view->id.v;
	if (rc == 0)
		node_found_free(n, &found);
	return 0;
}

static void rerun_read_outside(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_store_done *done)
{
	struct rerun *all = r->runs.rerun;
	const int rc = done != NULL ? rerun_take_outside(n, r, done) : 0;
	const struct dtss_after *after = rerun_next_outside(all);

	if (rc == DTSS_E_NOT_FOUND) {
		(void)rerun_refuse(n, r, DTSS_E_STATE, &all->plans[all->at].run,
				   "cannot be rerun: TASK depends on a task outside it that has been removed",
				   all->plans[all->at].order[all->task_at]->spec.name);
	} else if (rc < 0) {
		node_answer(n, r, rc, 0);
	} else if (after != NULL) {
		node_ask_task(n, r, after->task.v, rerun_read_outside);
	} else {
		all->at++;
		rerun_read_next(n, now, r);
	}
}

/* ---- reading ---- */

static void rerun_reduced(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_store_done *done)
{
	struct rerun_plan *plan = &r->runs.rerun->plans[r->runs.rerun->at];
	uint32_t flags = plan->read->history->has_outside ? DTSS_RUN_UNVERIFIED : 0;

	for (size_t i = 0; i < plan->count; i++) {
		const struct rerun_task *task = &plan->tasks[i];

		if (task->is_reduced || (!task->is_selected && !task->is_dropped))
			flags |= (plan->run.flags & DTSS_RUN_MIXED) | (task->past->stale ? DTSS_RUN_UNVERIFIED : 0);
	}
	plan->run.flags = (plan->run.flags & ~(uint32_t)(DTSS_RUN_MIXED | DTSS_RUN_UNVERIFIED)) | flags;
	rerun_read_outside(n, now, r, done);
}

static void rerun_refuse_empty(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan)
{
	const char *changed = NULL;
	const char *text;

	if (plan->read->history->behind != NULL) {
		(void)rerun_refuse(n, r, DTSS_E_STATE, &plan->run,
				   "has waited for the stale run TASK, which must be repaired separately",
				   plan->read->history->behind);
		return;
	}
	for (size_t i = 0; i < plan->count && changed == NULL; i++)
		if (rerun_leaves_alone(&plan->tasks[i]) || plan->tasks[i].has_new_script)
			changed = plan->tasks[i].spec.name;
	if (r->runs.rerun->query.flags & DTSS_RERUN_STALE)
		text = "has no stale task";
	else if (changed != NULL)
		text = "has no failed, cancelled or stale task; TASK has changed, but is left alone unless you name it with --task";
	else
		text = "has no failed, cancelled or stale task";
	(void)rerun_refuse(n, r, DTSS_E_STATE, &plan->run, text, changed);
}

/* Returns 1 for a run that needs no repair, or is stale but has lost its tasks. The response names the latter. */
static int rerun_passes_over(const struct rerun *all, const struct rerun_plan *plan)
{
	const struct run_read *read = plan->read;
	const struct dtss_run *run = read->run;

	if (all->query.name == NULL && all->query.flags & DTSS_RERUN_FAILED && run->flags & DTSS_RUN_REMOVED &&
	    (run->state == DTSS_RUN_SUCCEEDED || all->query.flags & DTSS_RERUN_STALE))
		return 1;
	return rerun_wants_only_stale(all, plan) && run->stale_count == 0 &&
	       (!read->history->needs_tries || run_is_active(run) || !run_is_intact(run));
}

static void rerun_tries_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	struct rerun *all = r->runs.rerun;
	struct rerun_plan *plan = &all->plans[all->at];
	int rc;

	/* A repetition finds its own runs active, which is no reason to refuse it. */
	if ((run_is_active(read->run) || run_has_changed(n, read->name, read->since)) && rerun_is_repeated(n, now, r))
		return;
	if (run_has_changed(n, read->name, read->since)) {
		rerun_begin(n, now, r);
		return;
	}
	if ((rc = rerun_add_upstream(n, r)) != 0) {
		if (rc > 0)
			rerun_read_next(n, now, r); /* It comes back to this run. */
		else if (rc == DTSS_E_TOO_BIG)
			node_answer_error(n, r, rc, "run", RERUN_TOO_MANY_RUNS);
		else
			node_answer(n, r, rc, 0);
		return;
	}
	if (!rerun_passes_over(all, plan) && rerun_plan(n, r, &all->query, plan))
		return;
	all->task_count += plan->selected;
	all->run_count += plan->selected > 0;
	all->task_at = all->after_at = all->array_at = 0;
	if (all->task_count > DTSS_RERUN_TASKS_MAX)
		node_answer_error(n, r, DTSS_E_TOO_BIG, "run",
				  "a rerun can have at most 10000 tasks; select fewer runs");
	else if (all->run_count > DTSS_RERUN_RUNS_MAX)
		node_answer_error(n, r, DTSS_E_TOO_BIG, "run", RERUN_TOO_MANY_RUNS);
	else if (plan->selected == 0 && all->query.name != NULL && !plan->is_upstream)
		rerun_refuse_empty(n, r, plan);
	else
		rerun_reduce(n, now, r, rerun_reduced);
}

static void rerun_record_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	struct rerun *all = r->runs.rerun;
	const int needs_tries = !rerun_wants_only_stale(all, &all->plans[all->at]) || all->waits_for_itself;

	if (read->run == NULL || !run_is_visible(r->principal, read->run)) {
		(void)rerun_refuse(n, r, DTSS_E_NOT_FOUND, &all->plans[all->at].run, "does not exist", NULL);
		return;
	}
	all->plans[all->at].read = read;
	all->plans[all->at].run = *read->run;
	if (all->query.flags & DTSS_RERUN_FAILED && all->chain == NULL)
		all->chain = run_chain_new(&r->keep, read->run);
	if (all->at > 0 || !rerun_is_repeated(n, now, r))
		run_assess_chain(n, now, r, read, needs_tries, all->chain, rerun_tries_read);
}

static void rerun_read_next(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct rerun *all = r->runs.rerun;

	if (all->at < all->count)
		run_read_record(n, now, r, all->plans[all->at].run.name, rerun_record_read);
	else
		rerun_admit(n, now, r);
}

static void rerun_read_all(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_run *const *runs, size_t count)
{
	struct rerun *all = r->runs.rerun;

	all->plans = keep_array(&r->keep, count, sizeof *all->plans);
	all->count = count;
	all->at = all->task_count = all->run_count = all->upstream_count = 0;
	all->chain = NULL;
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	for (size_t i = 0; i < count; i++)
		all->plans[i].run = *runs[count - 1 - i];
	rerun_read_next(n, now, r);
}

static void rerun_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done)
{
	struct dtss_run_page *page = &r->runs.list->page;
	const struct dtss_run **runs = r->runs.list->runs;
	size_t at;
	const struct node_schedule *one = schedule_find(n, r->runs.rerun->query.schedule, &at);

	(void)done;
	if (r->runs.list->has_hidden && rights_are_capped(n, r->principal)) {
		(void)rights_deny(n, r, "rerun the runs of other owners");
		return;
	}
	for (size_t i = page->count; i-- > 0;) /* Only a day with one time is certain to be replaced as a whole. */
		if (after_run_is_replaced(one, page, i) &&
		    after_run_day_flags(one, runs[i]->scheduled_ns) >> RUN_DAY_TIMES_SHIFT == 1)
			memmove(runs + i, runs + i + 1, (--page->count - i) * sizeof(struct dtss_run *));
	if (page->count == 0 && rerun_is_repeated(n, now, r))
		return; /* Its own runs no longer have the states that it selects. */
	if (page->next != 0)
		node_answer_error(
			n, r, DTSS_E_TOO_BIG, "run",
			r->runs.rerun->query.flags & DTSS_RERUN_STALE ?
				"a rerun can search at most 20000 runs for stale tasks; choose a shorter period" :
				RERUN_TOO_MANY_RUNS);
	else if (page->count == 0 &&
		 (one == NULL || !dtss_principal_may_schedule(r->principal, DTSS_RIGHT_READ, &one->plan.def)))
		schedule_missing(n, r);
	else if (page->count == 0 && one->plan.def.task_count == 0)
		node_answer_error(n, r, DTSS_E_STATE, "run",
				  "this schedule runs a single task, so it has no runs; retry its tasks instead");
	else
		rerun_read_all(n, now, r, page->runs, page->count);
}

static void rerun_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct rerun *all = r->runs.rerun;
	const struct dtss_run named = { .name = all->query.name }, *runs = &named;

	if (all->reads++ == RERUN_READS_MAX)
		node_answer_error(n, r, DTSS_E_STATE, "run", "the runs kept changing while they were read; try again");
	else if (all->query.name != NULL)
		rerun_read_all(n, now, r, &runs, 1);
	else
		run_list(n, r, &all->query, 1, rerun_listed);
}

void run_rerun(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_run_request *query)
{
	struct rerun all = { .query = *query };

	all.query.name = keep_string(&r->keep, query->name);
	all.query.schedule = keep_string(&r->keep, query->schedule);
	all.query.task = keep_string(&r->keep, query->task);
	all.query.limit = query->flags & DTSS_RERUN_STALE ? RERUN_SEARCH_MAX : DTSS_RERUN_RUNS_MAX;
	all.query.flags |= query->flags & DTSS_RERUN_STALE ? DTSS_RERUN_FAILED : 0;
	r->runs.rerun = keep_bytes(&r->keep, &all, sizeof all);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		rerun_begin(n, now, r);
}
