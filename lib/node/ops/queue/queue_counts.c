/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "core/driver.h"
#include "node/ops/ops.h"

/*
 * DTSS_REQUEST_QUEUES adds the engine's counters to those of the store, so its cost depends on the number of queues alone. The
 * engine is read first, and the store when it has every task that had left the engine by then. No task is missed, but one
 * that finishes in between is counted twice.
 */
struct node_queues {
	const char *after; /* NULL: from the first queue on */
	size_t limit;
	struct dtss_sum *live;
	size_t live_count;
	struct dtss_queue_view *views; /* of the first queues that the engine has, sorted by name */
	size_t view_count;
};

static int queues_wanted(const struct node_request *r, const char *name)
{
	return (OP_QUEUES(r)->after == NULL || strcmp(name, OP_QUEUES(r)->after) > 0) &&
	       dtss_principal_may_queue(r->principal, DTSS_RIGHT_READ, name);
}

/* One view beyond the limit tells whether another page follows. */
static void queues_views(const struct dtss_node *n, struct node_request *r)
{
	struct node_queues *q = OP_QUEUES(r);
	struct dtss_queue_view view = { .size = sizeof view, .queue = q->after };

	q->views = keep_array(&r->keep, q->limit + 1, sizeof *q->views);
	while (!r->keep.failed && q->view_count <= q->limit &&
	       dtss_sched_queue_next(n->sched, view.queue, &view) == 0) {
		view.queue = keep_string(&r->keep, view.queue);
		if (!r->keep.failed && queues_wanted(r, view.queue))
			q->views[q->view_count++] = view;
	}
}

static void queues_from_engine(const struct dtss_node *n, struct node_request *r)
{
	struct node_queues *q = OP_QUEUES(r);
	const uint32_t *counts;
	const char *name;
	size_t cursor = 0;

	q->live = keep_array(&r->keep, queue_count(n->sched) * DTSS_TASK_STATES, sizeof *q->live);
	while (!r->keep.failed && (counts = queue_next(n->sched, &cursor, &name)) != NULL) {
		if (!queues_wanted(r, name))
			continue;
		name = keep_string(&r->keep, name);
		for (uint32_t state = DTSS_TASK_BLOCKED; state < DTSS_TASK_STATES; state++)
			if (counts[state] > 0)
				q->live[q->live_count++] =
					(struct dtss_sum){ .queue = name, .count = counts[state], .state = state };
	}
}

static int queues_by_name(const void *a, const void *b)
{
	return strcmp(((const struct dtss_sum *)a)->queue, ((const struct dtss_sum *)b)->queue);
}

/* The names arrive in ascending order. A queue with only finished tasks gets an empty view. */
static struct dtss_queue_view *queues_view_of(struct node_request *r, size_t *at, const char *name)
{
	const struct node_queues *q = OP_QUEUES(r);
	const struct dtss_queue_view empty = { .size = sizeof empty, .queue = name };

	if (name != NULL && *at < q->view_count && strcmp(q->views[*at].queue, name) == 0)
		return &q->views[(*at)++];
	return keep_bytes(&r->keep, &empty, sizeof empty);
}

/* Makes the page from sums that are sorted by queue. */
static void queues_page(const struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_sum *sums, size_t sum_count)
{
	const size_t cap = sum_count < OP_QUEUES(r)->limit ? sum_count : OP_QUEUES(r)->limit;
	struct dtss_queue_counts *queues = keep_array(&r->keep, cap, sizeof *queues);
	struct dtss_queue_view *view;
	size_t count = 0, view_at = 0;

	for (size_t i = 0; i < sum_count && !r->keep.failed; i++) {
		if (i == 0 || queues_by_name(&sums[i - 1], &sums[i]) != 0) {
			r->answer.u.queues.more = count == cap;
			if (count == cap)
				break;
			queues[count].name = keep_string(&r->keep, sums[i].queue);
			queues[count].view = view = queues_view_of(r, &view_at, queues[count].name);
			if (view != NULL && n->sched != NULL)
				dtss_sched_queue_health(n->sched, now, sums[i].queue, &view->health);
			count++;
		}
		queues[count - 1].tasks[sums[i].state] += sums[i].count;
		queues[count - 1].tasks[DTSS_TASK_NEW] += sums[i].count;
	}
	r->answer.u.queues.queues = queues;
	r->answer.u.queues.count = count;
}

/* A queue that was only placed in this cell is listed too. Returns their number, and writes them unless sums is NULL. */
static size_t queues_placed(const struct dtss_node *n, const struct node_request *r, struct dtss_sum *sums)
{
	const char *queue;
	size_t at = 0, count = 0;

	while (n->map != NULL && (queue = n->ops->cells->next_queue(n, &at)) != NULL) {
		if (!queues_wanted(r, queue))
			continue;
		if (sums != NULL)
			sums[count] = (struct dtss_sum){ .queue = queue, .state = DTSS_TASK_BLOCKED };
		count++;
	}
	return count;
}

static int queues_merge(const struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_sum *stored, size_t stored_count)
{
	const struct node_queues *q = OP_QUEUES(r);
	const size_t placed = queues_placed(n, r, NULL);
	struct dtss_sum *sums =
		keep_array(&r->keep, q->live_count + q->view_count + placed + stored_count + 1, sizeof *sums);
	size_t count = 0;

	if (sums == NULL)
		return DTSS_E_NOMEM;
	for (; count < q->live_count; count++)
		sums[count] = q->live[count];
	for (size_t i = 0; i < q->view_count; i++) /* A queue that has only settings is listed too. */
		sums[count++] = (struct dtss_sum){ .queue = q->views[i].queue, .state = DTSS_TASK_BLOCKED };
	count += queues_placed(n, r, sums + count);
	for (size_t i = 0; i < stored_count; i++) {
		if (stored[i].state < DTSS_TASK_SUCCEEDED || stored[i].state >= DTSS_TASK_STATES)
			return DTSS_E_CORRUPT;
		if (queues_wanted(r, stored[i].queue))
			sums[count++] = stored[i];
	}
	qsort(sums, count, sizeof *sums, queues_by_name);
	queues_page(n, now, r, sums, count);
	return r->keep.failed ? DTSS_E_NOMEM : 0;
}

static void queues_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_store_done *done)
{
	struct dtss_store_op op = { .type = DTSS_STORE_SUMS };
	const int rc = done != NULL ? done->result : node_store_try(n, r, &op, queues_resume);

	if (rc == DTSS_E_INVALID)
		node_answer_error(n, r, DTSS_E_UNSUPPORTED, "store",
				  "DTSS_STORE_SUMS, which counts the finished tasks");
	else if (rc < 0)
		node_answer(n, r, rc, 0);
	else if (done != NULL)
		node_answer(n, r, queues_merge(n, now, r, done->u.sums.sums, done->u.sums.count), 0);
}

void node_op_queues(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	if (request->u.queues.limit < 1 || request->u.queues.limit > DTSS_LIST_MAX) {
		node_answer_invalid(n, r, "limit", "1..1000");
		return;
	}
	OP_QUEUES(r) = keep_take(&r->keep, sizeof *OP_QUEUES(r));
	if (OP_QUEUES(r) != NULL) {
		OP_QUEUES(r)->after = keep_string(&r->keep, request->u.queues.after);
		OP_QUEUES(r)->limit = request->u.queues.limit;
		queues_from_engine(n, r);
		queues_views(n, r);
	}
	if (OP_QUEUES(r) == NULL || r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (!node_hold_unless_stored(n, r, queues_resume))
		queues_resume(n, now, r, NULL);
}
