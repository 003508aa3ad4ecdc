/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/query.h"
#include "node/cells/merge/merge.h"

/* LIST and FIND. See sequence.c for the lists by ID, and recent.c. A list by finish time has the same order in all cells. */

struct cell_set merge_query_cells(const struct dtss_node *n, const struct dtss_task_query *query)
{
	struct cell_set cells = { { 0 } };
	dtss_task_id relative = query->depends_on; /* Dependents and indices are in the cell of that task. */
	const dtss_task_id *ids = query->ids;
	size_t count = query->id_count;

	if (query->label_name != NULL && query->label_value != NULL && strcmp(query->label_name, DTSS_LABEL_ARRAY) == 0)
		relative.v = strtoull(query->label_value, NULL, 10);
	if (relative.v != 0) {
		ids = &relative;
		count = 1;
	}
	for (size_t i = 0; i < count; i++)
		if (ids[i].v <= DTSS_TASK_ID_MAX && cell_set_has(&n->cells->members, DTSS_TASK_CELL(ids[i].v)))
			cell_set_add(&cells, DTSS_TASK_CELL(ids[i].v));
	return count > 0 ? cells : n->cells->members;
}

static const struct dtss_task_view *merge_task(struct merge_item item)
{
	return item.source->answer->u.list.tasks[item.index];
}

struct node_request *merge_tasks_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t cell,
				     size_t limit)
{
	const struct merge *m = r->cell.route;
	struct dtss_task_query query = m->query;
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_FIND, .u.find = &query };

	query.limit = (uint32_t)limit;
	if (!query_by_time(&query))
		query.after = m->positions.at[cell] != 0 ? (uint64_t)cell << DTSS_CELL_SHIFT | m->positions.at[cell] :
							   0;
	return cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, NULL);
}

void merge_tasks_respond(struct dtss_node *n, struct node_request *r, int64_t next_ns, uint64_t next)
{
	const struct merge *m = r->cell.route;
	const struct dtss_task_view **tasks =
		keep_array(&r->keep, m->item_count, sizeof(const struct dtss_task_view *));
	struct dtss_task_links *links = keep_array(&r->keep, m->item_count, sizeof *links);
	struct cell_result *result = cell_result(r);

	for (size_t i = 0; i < m->item_count && !r->keep.failed; i++) {
		tasks[i] = merge_task(m->items[i]);
		links[i].size = sizeof links[i];
		(void)node_answer_links(n, m->items[i].source->part, m->items[i].index, &links[i]);
		links[i].progress.message = keep_string(&r->keep, links[i].progress.message);
	}
	if (result != NULL) {
		result->links = links;
		result->link_count = m->item_count;
	}
	r->answer.u.list.tasks = tasks;
	r->answer.u.list.count = m->item_count;
	r->answer.u.list.next = next;
	r->answer.u.list.next_ns = next_ns;
	merge_succeed(n, r);
}

static void merge_tasks_by_id(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	(void)now;
	merge_tasks_respond(n, r, 0, merge_sequence_next(r->cell.route));
}

/* ---- interleaved ---- */

static struct spot merge_task_spot(const struct merge *m, struct merge_item item)
{
	const struct dtss_task_view *task = merge_task(item);

	return (struct spot){ query_by_time(&m->query) ? task->finished_ns : task->created_ns, task->id.v };
}

static int merge_tasks_compare(const struct merge *m, struct merge_item a, struct merge_item b)
{
	return query_before(&m->query, merge_task_spot(m, a), merge_task_spot(m, b)) ? -1 : 1;
}

static void merge_tasks_by_submission(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;

	(void)now;
	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	merge_pick(r, merge_tasks_compare);
	merge_sequence_cursor(r);
	merge_tasks_respond(n, r, 0, m->more ? UINT64_MAX : 0);
}

/* The page ends where the first cell has stopped searching. That cell's page may be empty. */
static void merge_tasks_by_finish(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	struct spot end = { 0, 0 };

	(void)now;
	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	for (const struct merge_source *s = m->sources; s < m->sources + m->source_count; s++) {
		const struct spot next = { s->answer->u.list.next_ns, s->answer->u.list.next };

		if (s->more && (end.id == 0 || query_before(&m->query, next, end)))
			end = next;
	}
	for (struct merge_source *s = m->sources; end.id != 0 && s < m->sources + m->source_count; s++) {
		while (s->count > 0 &&
		       query_before(&m->query, end, merge_task_spot(m, (struct merge_item){ s, s->count - 1 })))
			s->count--;
		s->more = 0;
	}
	merge_pick(r, merge_tasks_compare);
	if (m->more)
		end = merge_task_spot(m, m->items[m->item_count - 1]);
	merge_tasks_respond(n, r, end.ns, end.id);
}

/* ---- the request ---- */

/* An application worker lists the unfinished tasks to learn which tags it needs, and whether any work is left for it. */
static int merge_is_for_worker(const struct node_request *r, const struct dtss_task_query *q)
{
	return r->answer.type == DTSS_REQUEST_LIST && r->sender.guest != NULL && r->sender.guest->incarnation != 0 &&
	       query_unfinished_only(q) && q->queue == NULL && q->name == NULL && q->label_name == NULL;
}

/* The client libraries promise the newest tasks, and continue after an ID. */
static int merge_is_recent(const struct node_request *r, const struct dtss_request *request)
{
	const struct merge *m = r->cell.route;

	return r->sender.guest != NULL && m->descending && request->cursor == NULL &&
	       (request->cell_flags & ~(uint32_t)DTSS_CELLS_PARTIAL) == 0 && m->query.id_count == 0 &&
	       cell_set_next(&m->cells, cell_set_next(&m->cells, 0) + 1) < DTSS_CELLS_MAX;
}

int merge_tasks(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_task_query q;
	struct merge *m;

	if (request->type == DTSS_REQUEST_LIST)
		q = query_of(&request->u.list);
	else if (request->u.find == NULL || size_import(&q, sizeof q, request->u.find) != 0)
		return 0; /* This cell rejects it. */
	if (q.limit < 1 || q.limit > DTSS_LIST_MAX || merge_is_for_worker(r, &q))
		return 0;
	if (!node_list_ids_check(n, r, &q) || (m = merge_begin(n, r, q.limit)) == NULL)
		return 1;
	keep_query(&r->keep, &m->query, &q);
	m->cells = merge_query_cells(n, &q);
	m->descending = q.order == DTSS_ORDER_NEWEST;
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (query_by_time(&q) && request->cursor != NULL && request->cursor[0] != '\0')
		node_answer_invalid(n, r, "cursor", "no cursor with a time range; continue with after");
	else if (query_by_time(&q))
		merge_ask_all(n, now, r, merge_tasks_ask, merge_sequence_share(m), merge_tasks_by_finish);
	else if (merge_is_recent(r, request))
		merge_recent(n, now, r);
	else if (merge_sequence_seek(n, r, q.after, request->cursor))
		return 1;
	else if (request->cursor != NULL)
		merge_ask_all(n, now, r, merge_tasks_ask, merge_sequence_share(m), merge_tasks_by_submission);
	else
		merge_walk(n, now, r, merge_tasks_ask, merge_tasks_by_id);
	return 1;
}
