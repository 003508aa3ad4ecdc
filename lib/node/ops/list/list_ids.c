/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "node/ops/ops.h"

/*
 * A list of the tasks that a query names by ID. The tasks in the engine are copied first. The others have then left it, so after
 * one wait for the commit the store has their final state, and they are read one by one.
 */
struct list_entry {
	uint64_t id;
	int in_engine;
	const struct dtss_task_view *task; /* NULL: it does not exist, or does not match. */
};

struct node_list_ids {
	struct dtss_task_query query;
	struct list_entry *entries; /* in the order of the query */
	size_t total;
	size_t count; /* of the entries that belong to this page */
	size_t at;    /* the entry that is read from the store next */
};

int node_list_ids_check(struct dtss_node *n, struct node_request *r, const struct dtss_task_query *query)
{
	struct dtss_problem problem;

	if (query_check(query, &problem) != DTSS_OK)
		node_answer_invalid(n, r, problem.field, problem.expected);
	else if (query->id_count > 0 && query_by_time(query))
		node_answer_invalid(n, r, "ids", "either task IDs or a time range, not both");
	else
		return 1;
	return 0;
}

static int list_ids_oldest(const void *a, const void *b)
{
	const struct list_entry *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

static int list_ids_newest(const void *a, const void *b)
{
	return list_ids_oldest(b, a);
}

/* Keeps each ID after the cursor once. A page must not end at another cell's ID, which the router would take for this cell's. */
static void list_ids_sort(struct node_list_ids *l, uint64_t cell)
{
	const struct dtss_task_query *q = &l->query;
	struct spot last = query_begin(q);

	for (size_t i = 0; i < q->id_count; i++)
		l->entries[i].id = q->ids[i].v;
	qsort(l->entries, q->id_count, sizeof *l->entries,
	      q->order == DTSS_ORDER_NEWEST ? list_ids_newest : list_ids_oldest);
	for (size_t i = 0; i < q->id_count; i++) {
		const struct spot spot = query_spot(q, l->entries[i].id, 0);

		if (spot.id == 0 || spot.id >> DTSS_CELL_SHIFT != cell || !query_before(q, last, spot))
			continue;
		l->entries[l->total++].id = spot.id;
		last = spot;
	}
	l->count = l->total < q->limit ? l->total : q->limit;
}

static void list_ids_take(struct node_request *r, size_t i, const struct dtss_task_view *view,
			  const struct record_links *links)
{
	struct node_list_ids *l = OP_LIST(r).ids;
	const int is_hidden_index = l->query.flags & DTSS_FIND_NO_INDICES && view->spec->array_of != 0;

	if (is_hidden_index || !dtss_task_query_match(&l->query, view) ||
	    !node_list_shows(r, l->query.flags, view, links))
		return;
	l->entries[i].task = keep_linked(&r->keep, view, links);
	if (r->keep.total >= DTSS_LIST_BYTES_MAX)
		l->count = i + 1;
}

static int list_ids_from_engine(struct dtss_node *n, struct node_request *r)
{
	struct node_list_ids *l = OP_LIST(r).ids;

	for (size_t i = 0; i < l->count; i++) {
		struct dtss_task_view view = { 0 };
		struct record_links links;
		const int rc = dtss_sched_task_get(n->sched, (dtss_task_id){ l->entries[i].id }, &view);

		if (rc == DTSS_E_NOT_FOUND)
			continue;
		if (rc < 0)
			return rc;
		l->entries[i].in_engine = 1;
		(void)retry_links(n->sched, view.id, &links);
		(void)node_array_successor(n, &view, &links);
		list_ids_take(r, i, &view, &links);
	}
	return 0;
}

static int list_ids_from_store(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	struct node_list_ids *l = OP_LIST(r).ids;
	const size_t i = l->at++;
	struct node_found found;
	const int rc = node_found_task(n, l->entries[i].id, done, &found);

	if (rc < 0)
		return rc == DTSS_E_NOT_FOUND ? 0 : rc;
	list_ids_take(r, i, found.view, &found.links);
	node_found_free(n, &found);
	return 0;
}

static void list_ids_answer(struct dtss_node *n, struct node_request *r)
{
	const struct node_list_ids *l = OP_LIST(r).ids;
	const struct dtss_task_view **tasks = keep_array(&r->keep, l->count, sizeof(const struct dtss_task_view *));

	for (size_t i = 0; i < l->count && !r->keep.failed; i++)
		if (l->entries[i].task != NULL)
			tasks[r->answer.u.list.count++] = l->entries[i].task;
	r->answer.u.list.tasks = tasks;
	r->answer.u.list.next = l->count < l->total ? l->entries[l->count - 1].id : 0;
	node_answer(n, r, r->keep.failed ? DTSS_E_NOMEM : 0, 0);
}

static void list_ids_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	struct node_list_ids *l = OP_LIST(r).ids;
	struct dtss_store_op op = { .type = DTSS_STORE_GET };
	int rc = done != NULL ? list_ids_from_store(n, r, done) : 0;

	(void)now;
	while (l->at < l->count && l->entries[l->at].in_engine)
		l->at++;
	if (rc == 0 && l->at == l->count) {
		list_ids_answer(n, r);
		return;
	}
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	op.u.get.id = l->entries[l->at].id;
	node_store_ask(n, r, &op, list_ids_resume);
}

void node_list_ids_begin(struct dtss_node *n, struct node_request *r, const struct dtss_task_query *query)
{
	struct node_list_ids *l = keep_take(&r->keep, sizeof *l);
	int rc = DTSS_E_NOMEM;

	OP_LIST(r).ids = l;
	if (l != NULL) {
		keep_query(&r->keep, &l->query, query);
		l->entries = keep_array(&r->keep, query->id_count, sizeof *l->entries);
	}
	if (l != NULL && !r->keep.failed) {
		list_ids_sort(l, n->sched_cfg.cell);
		rc = list_ids_from_engine(n, r);
	}
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else if (!node_hold_unless_stored(n, r, list_ids_resume))
		list_ids_resume(n, (struct dtss_time){ 0 }, r, NULL);
}
