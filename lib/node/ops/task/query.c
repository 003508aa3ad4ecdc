/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/task/rejection.h"
#include "core/driver.h"
#include "base/sentence.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/run/stale.h"

/* GET and EXPLAIN. */

void node_op_get(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_task_view view = { 0 };
	int rc;

	(void)now;
	r->task = request->u.task;
	rc = dtss_sched_task_get(n->sched, r->task, &view);
	if (rc == DTSS_E_NOT_FOUND) {
		node_lookup(n, r);
		return;
	}
	if (rc == 0)
		r->answer.u.task = keep_task(&r->keep, &view);
	(void)retry_links(n->sched, r->task, &r->links);
	if (rc == 0)
		(void)node_array_successor(n, &view, &r->links);
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_get_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view)
{
	r->answer.u.task = keep_task(&r->keep, view);
	node_answer(n, r, 0, 0);
}

/* A worker may read only the tasks that it has attempts of, so it gets no IDs of other tasks here. */
static int query_may_read(const void *principal, const char *owner, const char *queue)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .owner = owner, .queue = queue };
	const struct dtss_task_view view = { .spec = &spec };

	return dtss_principal_may_task(principal, DTSS_RIGHT_READ, &view);
}

static int query_may_see(const void *principal, const struct dtss_worker_view *worker)
{
	return dtss_principal_may_worker(principal, DTSS_RIGHT_READ, worker);
}

/* Adds the time at which the first wait of a suspended task times out. The engine has no calendar. */
static void query_add_deadline(const struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       struct dtss_explanation *explanation)
{
	const int64_t deadline_ns = mail_deadline_ns(n->sched, now, r->task);
	const size_t cap = strlen(explanation->text) + sizeof ", at " + SLOT_TEXT_MAX;
	char *text = deadline_ns > 0 ? keep_take(&r->keep, cap) : NULL, time[SLOT_TEXT_MAX];

	if (text == NULL)
		return;
	slot_text(time, deadline_ns - deadline_ns % (int64_t)(1000 * NS_PER_MS));
	(void)snprintf(text, cap, "%s, at %s", explanation->text, time);
	explanation->text = text;
}

static void query_explain(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_store_done *done)
{
	const struct explain_reader reader = { query_may_read, query_may_see, r->principal };
	struct dtss_explanation explanation = { .size = sizeof explanation };
	int rc;

	(void)done;
	rc = explain_for(n->sched, now, r->task, &reader, &explanation);
	if (rc == DTSS_E_NOT_FOUND) {
		node_lookup(n, r);
		return;
	}
	(void)retry_links(n->sched, r->task, &r->links);
	if (rc == 0)
		query_add_deadline(n, now, r, &explanation);
	if (rc == 0 && n->cells != NULL)
		n->ops->cells->explain(n, r, &explanation);
	run_explain_pause(n, &explanation);
	if (rc == 0)
		r->answer.u.explanation = keep_explanation(&r->keep, &explanation);
	if (rc != 0 || !after_run_explain(n, now, r, query_explain))
		node_answer_engine(n, r, rc, r->runs.list != NULL ? node_engine_seq(n) : dtss_sched_seq(n->sched));
}

void node_op_explain(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	r->task = request->u.task;
	query_explain(n, now, r, NULL);
}

#define QUERY_TEXT_MAX 1024

static void query_assessed(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	struct dtss_explanation *e = (struct dtss_explanation *)r->answer.u.explanation; /* the request's own copy */
	char text[2 * QUERY_TEXT_MAX];

	(void)now;
	for (size_t i = 0; i < read->run->stale_count; i++) {
		const struct dtss_repair *stale = &read->run->stale[i];
		const int is_indirect = stale->reason == DTSS_REPAIR_DOWNSTREAM_RUN;

		if (stale->id != r->task.v)
			continue;
		(void)snprintf(text, sizeof text, "%s; it is stale because %s%s %s (see dtss rerun %s %s)", e->text,
			       stale->reason != DTSS_REPAIR_STALE ? "run " : "", stale->subject,
			       is_indirect ? "is stale" : "has a newer successful try", stale->run,
			       is_indirect ? "--stale" : "--failed");
		e->text = keep_string(&r->keep, text);
	}
	node_answer(n, r, 0, read->run->stale_count > 0 ? node_engine_seq(n) : 0);
}

static void query_run_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	read->reads_engine = 1;
	if (read->run != NULL && run_is_visible(r->principal, read->run))
		run_assess_chain(n, now, r, read, 0, run_chain_new(&r->keep, read->run), query_assessed);
	else
		node_answer(n, r, 0, 0);
}

/* The one thing that there is to say about history. */
void node_explain_task(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_task_view *view)
{
	struct dtss_explanation *e = keep_take(&r->keep, sizeof *e);
	char *text = keep_take(&r->keep, QUERY_TEXT_MAX);
	struct sentence out = { text, QUERY_TEXT_MAX - 1 };

	if (text != NULL) {
		if (slot_label(view->spec, DTSS_LABEL_DROPPED) != NULL)
			sentence_add(
				&out,
				"the task has ended: skipped, because it was dropped from the workflow's latest definition");
		else
			explain_outcome(&out, view->state, view->cause);
		if (spec_rejection(view->spec) != NULL) {
			sentence_add(&out,
				     ", because its submission was rejected after the transaction had committed: ");
			sentence_add_data(&out, spec_rejection(view->spec));
		}
		explain_replaced(&out, &r->links);
		cascade_explain(&out, &r->links);
		explain_flow(&out, view->state, view->cause, &r->links);
		if (r->links.array.count > 0) {
			sentence_add(&out, "; ");
			array_tell(&out, &r->links.array, view->state);
		}
		if (view->state == DTSS_TASK_FAILED && n->sched != NULL)
			explain_paused(n->sched, &out,
				       view->attempt_count > 0 ? view->attempts[view->attempt_count - 1].worker : NULL,
				       view->id);
		e->size = sizeof *e;
		e->why = DTSS_WHY_FINISHED;
		e->text = text;
		r->answer.u.explanation = e;
	}
	if (n->sched != NULL && run_of_spec(n, view->spec) != NULL)
		run_read_record(n, now, r, run_of_spec(n, view->spec), query_run_read);
	else
		node_answer(n, r, 0, 0);
}
