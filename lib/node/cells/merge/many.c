/* SPDX-License-Identifier: MIT */
#include "node/cells/merge/merge.h"

/*
 * MANY goes cell by cell, because a client may pass on only one ID instead of a cursor, and that ID then tells the cell.
 *
 * The operation must not reach tasks that are submitted while it runs. So each cell is first asked for its next ID, which also
 * finds a missing cell before anything changes. These bounds are the cursor, and the highest one is the member below. A client
 * that passes no cursor gets new bounds for the lower cells with each request.
 */
#define MERGE_MANY_MS 1000 /* No further cell is asked after this time. */

struct merge_bulk {
	struct dtss_many many;
	struct dtss_many_done done;
	uint64_t until_ns;
	uint32_t cell;                     /* the current one */
	const struct node_request *needed; /* a removal that was refused because all its tasks are in use */
};

static void merge_bulk_end(struct dtss_node *n, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	struct merge_bulk *b = m->state;

	b->done.more = b->cell < DTSS_CELLS_MAX;
	if (b->needed != NULL && b->done.done == 0 && !b->done.more) {
		merge_fail(n, r, b->needed);
		return;
	}
	b->done.after = b->done.more ? m->query.after : 0;
	b->done.after_ns = b->done.more ? m->query.after_ns : 0;
	if (cell_set_next(&m->positions.cells, 0) < DTSS_CELLS_MAX)
		merge_cursor_write(r, &m->positions);
	r->answer.u.many = &b->done;
	merge_succeed(n, r);
}

static void merge_bulk_next_cell(struct merge *m)
{
	struct merge_bulk *b = m->state;

	b->cell = cell_set_next(&m->cells, b->cell + 1);
	m->query.after = b->cell * (UINT64_C(1) << DTSS_CELL_SHIFT);
	m->query.after_ns = 0;
}

static cell_done merge_bulk_answered;

/* Sends the request to one cell, for the tasks after that ID. Returns NULL if there is no memory. */
static struct node_request *merge_bulk_send(struct dtss_node *n, struct dtss_time now, struct node_request *r,
					    uint32_t cell, uint64_t after, uint32_t flags, cell_done *done)
{
	const struct merge *m = r->cell.route;
	const struct merge_bulk *b = m->state;
	struct dtss_task_query query = m->query;
	struct dtss_many many = b->many;
	const struct dtss_request request = {
		.size = sizeof request, .token = flags, .type = DTSS_REQUEST_MANY, .u.many = &many
	};

	query.after = (after & MERGE_ID_MASK) != 0 ? after : 0;
	many.query = &query;
	many.flags |= flags;
	many.below = (uint64_t)cell << DTSS_CELL_SHIFT | m->positions.at[cell];
	if (many.below > b->done.below)
		many.below = b->done.below;
	return cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, done);
}

static void merge_bulk_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t flags)
{
	const struct merge *m = r->cell.route;
	const struct merge_bulk *b = m->state;

	if (merge_bulk_send(n, now, r, b->cell, m->query.after, flags, merge_bulk_answered) == NULL)
		node_answer(n, r, DTSS_E_NOMEM, 0);
}

/* S70: the later cells raise or renew their barriers, with an empty page. Their responses do not matter. */
static void merge_bulk_bar(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	const struct merge_bulk *b = m->state;

	if ((b->many.verb != DTSS_REQUEST_CANCEL && b->many.verb != DTSS_REQUEST_HOLD) ||
	    b->many.flags & DTSS_MANY_COUNT)
		return;
	CELL_SET_EACH (cell, &m->cells)
		if (cell > b->cell && !cell_set_has(&m->missing, cell))
			(void)merge_bulk_send(n, now, r, cell, DTSS_CELL_LAST_ID(cell), DTSS_MANY_KEEP_BARRIER, NULL);
}

static void merge_bulk_go_on(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	const struct merge_bulk *b = m->state;

	while (cell_set_has(&m->missing, b->cell))
		merge_bulk_next_cell(m);
	if (b->cell < DTSS_CELLS_MAX && now.mono_ns < b->until_ns)
		merge_bulk_ask(n, now, r, 0);
	else
		merge_bulk_end(n, r);
}

/* As in one cell, an error after some progress ends the request with that progress. The next request reports the error. */
static void merge_bulk_answered(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				struct node_request *part)
{
	struct merge *m = r->cell.route;
	struct merge_bulk *b = m->state;
	const struct dtss_many_done *done = part->answer.u.many;

	if (part->answer.result == 0) {
		b->done.found += done->found;
		b->done.done += done->done;
		b->done.started += done->started;
		b->done.left += part->answer.token != 0 ? done->found : done->left;
		m->query.after = done->after != 0 ? done->after : (uint64_t)b->cell << DTSS_CELL_SHIFT;
		m->query.after_ns = done->after_ns;
		if (done->more) {
			merge_bulk_end(n, r);
			return;
		}
		merge_bulk_next_cell(m);
		merge_bulk_go_on(n, now, r);
	} else if (part->answer.result == DTSS_E_CONFLICT && b->many.verb == DTSS_REQUEST_REMOVE &&
		   part->answer.token == 0) {
		b->needed = part;
		merge_bulk_ask(n, now, r, DTSS_MANY_COUNT); /* The refusal does not say how many tasks are left. */
	} else if (cell_is_missing(part) && r->cell.flags & DTSS_CELLS_PARTIAL) {
		cell_set_add(&m->missing, b->cell);
		merge_bulk_go_on(n, now, r);
	} else if (b->done.done > 0) {
		merge_bulk_end(n, r);
	} else {
		if (cell_is_missing(part))
			cell_set_add(&m->missing, b->cell);
		merge_fail(n, r, part);
	}
}

/* ---- the bounds ---- */

/* Counts the tasks with an ID that does not exist. */
static struct node_request *merge_bound_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r,
					    uint32_t cell)
{
	const struct merge_bulk *b = ((const struct merge *)r->cell.route)->state;
	const dtss_task_id none = { DTSS_CELL_LAST_ID(cell) };
	const struct dtss_task_query query = { .size = sizeof query, .ids = &none, .id_count = 1 };
	const struct dtss_many many = {
		.size = sizeof many, .verb = b->many.verb, .flags = DTSS_MANY_COUNT, .query = &query
	};
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_MANY, .u.many = &many };

	return cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, NULL);
}

static void merge_bounds_known(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	struct merge_bulk *b = m->state;

	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	for (size_t i = 0; i < m->source_count; i++)
		m->positions.at[m->sources[i].cell] = m->sources[i].answer->u.many->below & MERGE_ID_MASK;
	m->positions.cells = m->cells;
	CELL_SET_EACH (cell, &m->cells) {
		if (m->positions.at[cell] == 0)
			m->positions.at[cell] = 1; /* No task of a missing cell has been counted. */
		if (b->many.below == 0)
			b->done.below = (uint64_t)cell << DTSS_CELL_SHIFT | m->positions.at[cell];
	}
	b->until_ns = node_ns_after(now, MERGE_MANY_MS);
	merge_bulk_bar(n, now, r);
	merge_bulk_go_on(n, now, r);
}

static void merge_bounds_find(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	int asked = 0;

	CELL_SET_EACH (cell, &m->cells) {
		if (cell_set_has(&m->positions.cells, cell))
			continue;
		if (merge_bound_ask(n, now, r, cell) == NULL) {
			node_answer(n, r, DTSS_E_NOMEM, 0);
			return;
		}
		asked = 1;
	}
	if (asked)
		cell_when_all(r, merge_bounds_known);
	else
		merge_bounds_known(n, now, r);
}

int merge_many(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_task_query q;
	struct merge_bulk *b;
	struct dtss_many in;
	struct merge *m;

	if (request->u.many == NULL || size_import(&in, sizeof in, request->u.many) != 0 || in.query == NULL ||
	    size_import(&q, sizeof q, in.query) != 0)
		return 0; /* This cell rejects it. */
	if (!node_list_ids_check(n, r, &q) || (m = merge_begin(n, r, 0)) == NULL)
		return 1;
	if (request->cursor != NULL && request->cursor[0] != '\0' &&
	    merge_cursor_read(n, r, request->cursor, &m->positions))
		return 1;
	keep_query(&r->keep, &m->query, &q);
	m->state = b = keep_take(&r->keep, sizeof *b);
	if (b == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	m->cells = merge_query_cells(n, &q);
	CELL_SET_EACH (cell, &m->cells)
		if (q.after > DTSS_CELL_LAST_ID(cell) || (in.below != 0 && in.below < DTSS_CELL_FIRST_ID(cell)))
			cell_set_remove(&m->cells, cell);
	b->many = in;
	b->done = (struct dtss_many_done){ .size = sizeof b->done, .below = in.below };
	b->cell = cell_set_next(&m->cells, 0);
	if (q.after < (uint64_t)b->cell << DTSS_CELL_SHIFT) {
		m->query.after = (uint64_t)b->cell << DTSS_CELL_SHIFT;
		m->query.after_ns = 0;
	}
	merge_bounds_find(n, now, r);
	return 1;
}
