/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "base/sentence.h"
#include "node/cells/place/place.h"
#include "node/kernel/node.h"

/* What asks and changes nothing that is stored. Answers about volatile things are not held. */

void node_get_begin(struct dtss_node *n, struct node_request *r)
{
	struct dtss_task_view view;
	int rc;

	memset(&view, 0, sizeof view);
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

void node_explain_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct explain_reader reader = { query_may_read, r->principal };
	struct dtss_explanation explanation;
	int rc;

	memset(&explanation, 0, sizeof explanation);
	explanation.size = sizeof explanation;
	rc = explain_for(n->sched, now, r->task, &reader, &explanation);
	if (rc == DTSS_E_NOT_FOUND) {
		node_lookup(n, r);
		return;
	}
	(void)retry_links(n->sched, r->task, &r->links);
	if (rc == 0 && n->cells != NULL)
		cell_explain(n, r, &explanation);
	if (rc == 0)
		r->answer.u.explanation = keep_explanation(&r->keep, &explanation);
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

#define QUERY_TEXT_MAX 512

/* The one thing that there is to say about history. */
void node_explain_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view)
{
	struct dtss_explanation *e = keep_take(&r->keep, sizeof *e);
	char *text = keep_take(&r->keep, QUERY_TEXT_MAX);
	struct sentence out = { text, QUERY_TEXT_MAX - 1 };

	if (text != NULL) {
		explain_outcome(&out, view->state, view->cause);
		explain_replaced(&out, &r->links);
		if (r->links.array.count > 0) {
			sentence_add(&out, "; ");
			array_tell(&out, &r->links.array, view->state);
		}
		e->size = sizeof *e;
		e->why = DTSS_WHY_FINISHED;
		e->text = text;
		r->answer.u.explanation = e;
	}
	node_answer(n, r, 0, 0);
}

/* It counts at once, so the room for the answer comes first. */
void node_place(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	char *worker = keep_take(&r->keep, DTSS_NAME_LEN_MAX + 1);
	char *address = keep_take(&r->keep, DTSS_ADDRESS_LEN_MAX + 1);
	struct dtss_placement placement;
	int rc;

	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	memset(&placement, 0, sizeof placement);
	rc = node_engine_place(n, now, request->u.place.tags, request->u.place.tag_count, &placement);
	if (rc == 0) {
		DTSS_ASSERT(strlen(placement.worker) <= DTSS_NAME_LEN_MAX);
		memcpy(worker, placement.worker, strlen(placement.worker) + 1);
		r->answer.u.placement.worker = worker;
		if (placement.address != NULL) {
			DTSS_ASSERT(strlen(placement.address) <= DTSS_ADDRESS_LEN_MAX);
			memcpy(address, placement.address, strlen(placement.address) + 1);
			r->answer.u.placement.address = address;
		}
	}
	node_answer_engine(n, r, rc, 0); /* a reservation is never stored */
}

/* Only a heartbeat that made a durable change, such as the first one, waits for the store. */
void node_heartbeat(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_heartbeat *heartbeat)
{
	uint64_t before = node_engine_seq(n);
	int rc;

	if (heartbeat == NULL) {
		node_answer_invalid(n, r, "heartbeat", "a heartbeat");
		return;
	}
	rc = node_engine_heartbeat(n, now, heartbeat);
	if (rc == 0)
		node_answer(n, r, 0, node_engine_seq(n) != before ? node_engine_seq(n) : 0);
	else
		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

static size_t node_workers_count(struct dtss_node *n)
{
	struct dtss_stats stats;
	size_t count = 0;
	int i;

	memset(&stats, 0, sizeof stats);
	stats.size = sizeof stats;
	dtss_sched_stats(n->sched, &stats);
	for (i = 0; i < DTSS_WORKER_STATUSES; i++)
		count += stats.workers[i];
	return count;
}

void node_workers(struct dtss_node *n, struct node_request *r)
{
	size_t cap = node_workers_count(n), count = 0;
	struct dtss_worker_view *workers = keep_array(&r->keep, cap, sizeof *workers);
	struct dtss_worker_view view;
	const char *after = NULL;

	while (count < cap && !r->keep.failed) {
		memset(&view, 0, sizeof view);
		if (dtss_sched_worker_next(n->sched, after, &view) != 0)
			break;
		keep_worker(&r->keep, &workers[count], &view);
		after = workers[count++].name;
	}
	r->answer.u.workers.workers = workers;
	r->answer.u.workers.count = count;
	node_answer(n, r, 0, 0);
}

void node_stats(struct dtss_node *n, struct node_request *r)
{
	struct dtss_stats *stats = keep_take(&r->keep, sizeof *stats);

	if (stats != NULL) {
		stats->size = sizeof *stats;
		dtss_sched_stats(n->sched, stats);
		r->answer.u.stats = stats;
	}
	node_answer(n, r, 0, 0);
}
