/* SPDX-License-Identifier: MIT */
#include "node/ops/run/stale.h"
#include <stdio.h>
#include "codec/scope.h"
#include "codec/spec_flow.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/task/admission.h"
#include "node/ops/schedule/schedule_rename.h"

/*
 * Reads what is needed to find the stale tasks of a run:
 *
 *      its input records ──► the runs that each has waited for ──► its tries ──► their dependencies outside the run
 *              ▲                               │
 *              └─── each that may be stale ────┘
 */
static void stale_set(struct run_task *task, uint32_t reason, const char *subject)
{
	task->stale = reason;
	task->subject = subject;
	task->behind = (struct index_set){ 0 };
}

/* After its schedule has moved to another cell, a run is repaired by a new one there. */
static void stale_visit_own(struct node_request *r, const struct dtss_run *other)
{
	struct dtss_run *run = r->runs.read->run;

	if (DTSS_TASK_CELL(other->id) != DTSS_TASK_CELL(run->id) && run_supersedes(other, run) &&
	    other->state == DTSS_RUN_SUCCEEDED && scope_hash(other->owner) == scope_hash(run->owner))
		run->stale_count = 0;
}

static void stale_done(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_store_done *done)
{
	(void)done;
	r->runs.list = r->runs.read->history->list;
	r->runs.read->history->done(n, now, r, r->runs.read);
}

static const char *stale_name(struct node_request *r, const struct run_input *input, const struct dtss_run *run)
{
	return run_is_visible(r->principal, run) ? keep_string(&r->keep, run->name) : input->source;
}

static void stale_take_upstream(struct node_request *r, struct run_history *h)
{
	for (const struct run_awaited *one = h->awaited; one != NULL; one = one->next) {
		struct run_task *task = run_input_reader(h, one->input);

		if (task == NULL || !run_needs_repair(&one->upstream->read))
			continue;
		h->behind = stale_name(r, one->input, one->upstream->read.run);
		if (r->runs.rerun == NULL && !task->stale)
			stale_set(task, DTSS_REPAIR_DOWNSTREAM_RUN, h->behind);
	}
}

static void stale_finish(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct run_history *h = r->runs.read->history;
	struct dtss_run *run = r->runs.read->run;
	const int is_removed = (run->flags & DTSS_RUN_REMOVED) != 0;
	struct dtss_repair *stale;
	size_t most = h->count;

	for (const struct run_input *input = h->inputs; input != NULL; input = input->next, most++)
		if (input->newer != NULL && run_input_task(h, input) != NULL)
			stale_set(run_input_task(h, input), input->reason, input->newer);
	stale_take_upstream(r, r->runs.read->history);
	run->stale = stale = keep_array(&r->keep, most, sizeof *stale);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	for (const struct run_input *input = h->inputs; is_removed && input != NULL; input = input->next)
		if (input->newer != NULL)
			stale[run->stale_count++] =
				(struct dtss_repair){ run->name, input->task, NULL, input->newer, 0, input->reason };
	for (size_t i = 0; !is_removed && run->flags & RUN_MAY_BE_STALE && i < h->count; i++) {
		const struct dtss_task_view *view = h->tasks[i].latest->view;

		if (h->tasks[i].stale)
			stale[run->stale_count++] = (struct dtss_repair){ run->name,  view->spec->name,
									  NULL,       h->tasks[i].subject,
									  view->id.v, h->tasks[i].stale };
	}
	if (run->stale_count > 0 && run->schedule != NULL && n->cells != NULL) {
		const struct dtss_run_request query =
			after_run_query(run->schedule, (struct span){ run->scheduled_ns, run->scheduled_ns });

		run_list_each(n, r, &query, stale_visit_own, stale_done);
	} else {
		stale_done(n, now, r, NULL);
	}
}

/* ---- dependencies outside the run ---- */

/* A rerun keeps a failure outside the run that it has handled, so the retry of that failure makes nothing stale. */
static uint64_t stale_next_outside(struct run_history *h)
{
	for (; h->task_at < h->count; h->task_at++, h->after_at = 0) {
		const struct dtss_task_spec *spec = h->tasks[h->task_at].basis->view->spec;

		for (; h->after_at < spec->after_count; h->after_at++) {
			const uint64_t id = spec->after[h->after_at].task.v;

			if (spec_when_is_failure(spec_when(spec, h->after_at)) || run_history_find(h, id) != NULL)
				continue;
			h->has_outside = 1;
			if (id != h->unchanged && run_task_has_inputs(&h->tasks[h->task_at]))
				return id;
		}
	}
	return 0;
}

/* Returns the next try to look at, or 0. An array follows the retries of failed indices by itself. */
static uint64_t stale_take_outside(struct keep *k, struct run_history *h, const struct node_found *found)
{
	struct run_task *task = &h->tasks[h->task_at];
	const struct dtss_task_spec *spec = task->basis->view->spec;
	const int has_succeeded = found->view->state == DTSS_TASK_SUCCEEDED;
	char subject[32];

	if (h->asked == spec->after[h->after_at].task.v) {
		h->unchanged = found->links.successor == 0 ? h->asked : 0;
		if (!has_succeeded && spec_when(spec, h->after_at) == DTSS_AFTER_EACH)
			return 0;
	} else if (has_succeeded && slot_label(found->view->spec, DTSS_LABEL_MARKED) == NULL &&
		   run_task_has_missed(task, h->after_at, found->view, found->links.last_fence)) {
		(void)snprintf(subject, sizeof subject, "task %llu", (unsigned long long)h->asked);
		stale_set(task, DTSS_REPAIR_STALE, keep_string(k, subject));
		return 0;
	}
	return found->links.successor > h->asked ? found->links.successor : 0;
}

static void stale_read_outside(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_store_done *done)
{
	struct run_history *h = r->runs.read->history;
	struct node_found found;
	const int rc = done != NULL ? node_found_task(n, h->asked, done, &found) : DTSS_E_NOT_FOUND;

	if (rc < 0 && rc != DTSS_E_NOT_FOUND) {
		node_answer(n, r, rc, 0);
		return;
	}
	h->asked = rc == 0 ? stale_take_outside(&r->keep, h, &found) : 0;
	if (rc == 0)
		node_found_free(n, &found);
	if (h->asked == 0) {
		h->after_at += done != NULL;
		h->asked = stale_next_outside(h);
	}
	if (h->asked != 0)
		node_ask_task(n, r, h->asked, stale_read_outside);
	else
		stale_finish(n, now, r);
}

static void stale_tries_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	run_history_build(&r->keep, read);
	stale_read_outside(n, now, r, NULL);
}

/* ---- the runs upstream ---- */

/* A schedule's waits for its own runs are not followed, because they lead through its whole history. */
static int stale_follows(const struct run_read *read, const struct dtss_run *run)
{
	const struct run_chain *chain = read->history->chain;

	if (chain == NULL || chain->waits == RUN_CHAIN_MAX || read->run->flags & DTSS_RUN_REMOVED)
		return 0;
	return run->state == DTSS_RUN_SUCCEEDED && run->flags & RUN_MAY_BE_STALE &&
	       DTSS_TASK_CELL(run->id) == DTSS_TASK_CELL(read->run->id) &&
	       (read->run->schedule == NULL || strcmp(read->run->schedule, run->schedule) != 0);
}

/* Check k->failed. */
static void stale_add_awaited(struct keep *k, struct run_history *h, const struct dtss_run *run)
{
	struct run_upstream **link = &h->chain->buckets[run->id % RUN_CHAIN_BUCKETS];
	struct run_awaited *one = keep_take(k, sizeof *one);
	struct dtss_run *copy;

	while (*link != NULL && (*link)->read.run->id != run->id)
		link = &(*link)->next;
	if (*link == NULL && (copy = keep_take(k, sizeof *copy)) != NULL) {
		run_keep(k, copy, run);
		*link = keep_bytes(k, &(struct run_upstream){ .read = { copy->name, .run = copy, .reads_engine = 1 } },
				   sizeof **link);
	}
	if (k->failed)
		return;
	*one = (struct run_awaited){ h->awaited, h->input, *link };
	h->awaited = h->awaited_at = one;
	h->chain->waits++;
}

static void stale_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read,
			struct run_history history);
static run_read_done stale_upstream_assessed;

/* A run whose assessment is under way counts as not stale, so a cycle ends here. */
static void stale_read_upstream(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct run_read *read = r->runs.read;
	struct run_history *h = read->history;
	int is_doubtful = (read->run->flags & DTSS_RUN_UNVERIFIED) != 0;

	while (h->awaited_at != NULL && h->awaited_at->upstream->read.history != NULL)
		h->awaited_at = h->awaited_at->next;
	if (h->awaited_at != NULL) {
		stale_begin(n, now, r, &h->awaited_at->upstream->read,
			    (struct run_history){ .chain = h->chain, .waiter = read, .done = stale_upstream_assessed });
		return;
	}
	for (const struct run_input *input = h->inputs; input != NULL; input = input->next)
		is_doubtful |= input->newer != NULL;
	for (const struct run_awaited *one = h->awaited; one != NULL; one = one->next)
		is_doubtful |= run_needs_repair(&one->upstream->read);
	if (h->needs_tries || (is_doubtful && !(read->run->flags & DTSS_RUN_REMOVED)))
		run_read_tries(n, r, read, stale_tries_read);
	else
		stale_finish(n, now, r);
}

static void stale_upstream_assessed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				    struct run_read *read)
{
	read->history->chain->try_count += read->try_count;
	r->runs.read = read->history->waiter;
	stale_read_upstream(n, now, r);
}

/* ---- awaited runs ---- */

static void stale_visit(struct node_request *r, const struct dtss_run *run)
{
	struct run_history *h = r->runs.read->history;

	if (!run_is_visible(h->owner, run))
		return;
	h->needs_tries |= r->runs.rerun != NULL && run_is_active(run); /* The rerun may have to wait for it again. */
	h->may_hide_success |= run->tries > 1 && run->state != DTSS_RUN_SUCCEEDED;
	if (run_stamp_add(&h->stamp, run))
		h->input->newer = stale_name(r, h->input, run);
	if ((run->state > DTSS_RUN_SUCCEEDED && run->finished_ns > h->input->stamp.finished_ns) ||
	    (r->runs.rerun == NULL && run_is_active(run)))
		h->input->broken = stale_name(r, h->input, run);
	if (r->runs.list->query.op == RUN_LIST_SUCCESSES)
		h->stamp.tries = 0; /* The recorded sum may not include these runs, so only their times count. */
	else if (run->scheduled_ns != h->visited_ns && stale_follows(r->runs.read, run))
		stale_add_awaited(&r->keep, h, run);
	h->visited_ns = run->scheduled_ns; /* The first run of a time supersedes the others. */
}

static node_resume stale_read_runs;

/* The store must be current, because the rerun that hides a success may have recorded it in the open batch. */
static void stale_read_successes(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct dtss_store_done *done)
{
	struct dtss_run_request earlier = r->runs.list->query;

	(void)now;
	(void)done;
	earlier.op = RUN_LIST_SUCCESSES;
	r->runs.read->history->stamp = (struct run_stamp){ 0 };
	run_list_each(n, r, &earlier, stale_visit, stale_read_runs);
}

static void stale_read_runs(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	struct run_history *h = r->runs.read->history;

	(void)done;
	if (h->input != NULL && h->stamp.tries <= h->input->stamp.tries &&
	    h->stamp.finished_ns <= h->input->stamp.finished_ns) {
		h->input->newer = NULL;
		if (h->may_hide_success && r->runs.list->query.op != RUN_LIST_SUCCESSES) {
			if (!node_hold_unless_stored(n, r, stale_read_successes))
				stale_read_successes(n, now, r, NULL);
			return;
		}
	}
	h->may_hide_success = 0;
	for (h->input = h->input != NULL ? h->input->next : h->inputs; h->input != NULL; h->input = h->input->next) {
		if (h->input->reason == DTSS_REPAIR_STALE_RUN) {
			const struct dtss_run_request query = after_run_query(
				keep_string(&r->keep, schedule_name_now(n, h->input->source, r->runs.read->run->id)),
				h->input->times);

			h->stamp = (struct run_stamp){ 0 };
			h->visited_ns = INT64_MIN;
			run_list_each(n, r, &query, stale_visit, stale_read_runs);
			return;
		}
		h->input->newer = h->input->source;
	}
	stale_read_upstream(n, now, r);
}

static void stale_read_inputs(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_store_done *done)
{
	int rc = done != NULL ? run_inputs_take(n, r, done) : 1;

	if (rc == 0)
		rc = node_owner_rights(n, r->runs.read->run->owner, &r->keep, &r->runs.read->history->owner);
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else if (rc > 0)
		run_inputs_ask(n, r, stale_read_inputs);
	else
		stale_read_runs(n, now, r, NULL);
}

static void stale_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read,
			struct run_history history)
{
	history.list = r->runs.list;
	r->runs.read = read;
	read->history = keep_bytes(&r->keep, &history, sizeof history);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (!(read->run->flags & DTSS_RUN_HAS_INPUTS))
		stale_read_runs(n, now, r, NULL);
	else if (run_find(n, read->name) == NULL || !node_hold_unless_stored(n, r, stale_read_inputs))
		stale_read_inputs(n, now, r, NULL);
}

void run_assess_chain(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read,
		      int needs_tries, struct run_chain *chain, run_read_done *done)
{
	stale_begin(n, now, r, read, (struct run_history){ .chain = chain, .done = done, .needs_tries = needs_tries });
}

void run_assess(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read,
		int needs_tries, run_read_done *done)
{
	run_assess_chain(n, now, r, read, needs_tries, NULL, done);
}
