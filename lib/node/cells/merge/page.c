/* SPDX-License-Identifier: MIT */
#include "node/cells/merge/merge.h"

/* The two ways to make one page from the pages of several cells. */

/* Returns the number of items that it has made room for, or 0 if there is no memory. */
static size_t merge_page_room(struct node_request *r)
{
	struct merge *m = r->cell.route;
	size_t total = 0;

	for (size_t i = 0; i < m->source_count; i++)
		total += m->sources[i].count - m->sources[i].taken;
	m->items = keep_array(&r->keep, total, sizeof *m->items);
	return m->items != NULL ? total : 0;
}

static void merge_take(struct merge *m, struct merge_source *source)
{
	m->items[m->item_count++] = (struct merge_item){ source, source->taken++ };
}

/* ---- one cell after the other ---- */

/* Returns DTSS_CELLS_MAX if all cells were asked. */
static uint32_t merge_walk_cell(const struct merge *m)
{
	uint32_t found = cell_set_next(&m->cells, 0);

	if (m->descending)
		CELL_SET_EACH (cell, &m->cells)
			found = cell;
	return found;
}

static void merge_walk_end(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;

	if (merge_page_room(r) > 0)
		for (size_t i = 0; i < m->source_count; i++)
			while (m->sources[i].taken < m->sources[i].count)
				merge_take(m, &m->sources[i]);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		m->finish(n, now, r);
}

static void merge_walk_answered(struct dtss_node *n, struct dtss_time now, struct node_request *r);

static void merge_walk_on(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t count)
{
	struct merge *m = r->cell.route;
	const uint32_t cell = merge_walk_cell(m);

	if (cell == DTSS_CELLS_MAX) {
		merge_walk_end(n, now, r);
		return;
	}
	cell_set_remove(&m->cells, cell);
	if (m->ask(n, now, r, cell, m->limit - count) != NULL)
		cell_when_all(r, merge_walk_answered);
	else
		node_answer(n, r, DTSS_E_NOMEM, 0);
}

static void merge_walk_answered(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	size_t count = 0, bytes = 0;

	if (merge_collect(n, r, 0))
		return;
	for (size_t i = 0; i < m->source_count; i++) {
		count += m->sources[i].count;
		bytes += m->sources[i].count > 0 ? m->sources[i].part->keep.total : 0;
		m->more = m->sources[i].more;
	}
	if (m->absent != NULL && count > 0 && !(r->cell.flags & DTSS_CELLS_PARTIAL)) {
		/* The page ends before the missing cell, so that only a client that wants the next page fails. */
		m->missing = (struct cell_set){ { 0 } };
		m->more = 1;
	} else if (merge_refuses(n, r)) {
		return;
	} else if (count >= m->limit || bytes >= DTSS_LIST_BYTES_MAX) {
		m->more |= merge_walk_cell(m) != DTSS_CELLS_MAX;
	}
	if (m->more)
		merge_walk_end(n, now, r);
	else
		merge_walk_on(n, now, r, count);
}

void merge_walk(struct dtss_node *n, struct dtss_time now, struct node_request *r, merge_asker *ask,
		cell_all_done *finish)
{
	struct merge *m = r->cell.route;

	m->ask = ask;
	m->finish = finish;
	merge_walk_on(n, now, r, 0);
}

/* ---- all cells at once ---- */

void merge_ask_all(struct dtss_node *n, struct dtss_time now, struct node_request *r, merge_asker *ask, size_t limit,
		   cell_all_done *done)
{
	const struct merge *m = r->cell.route;

	if (cell_set_next(&m->cells, 0) == DTSS_CELLS_MAX) {
		done(n, now, r);
		return;
	}
	CELL_SET_EACH (cell, &m->cells) {
		if (ask(n, now, r, cell, limit) == NULL) {
			node_answer(n, r, DTSS_E_NOMEM, 0);
			return;
		}
	}
	cell_when_all(r, done);
}

/* Returns the source with the first element that is not in the page, or NULL. */
static struct merge_source *merge_first(const struct merge *m, merge_compare *compare)
{
	struct merge_source *first = NULL;

	for (struct merge_source *s = m->sources; s < m->sources + m->source_count; s++)
		if (s->taken < s->count && (first == NULL || compare(m, (struct merge_item){ s, s->taken },
								     (struct merge_item){ first, first->taken }) < 0))
			first = s;
	return first;
}

/* The page ends when the page of a cell is used up, because that cell's next element could precede all others. */
void merge_pick(struct node_request *r, merge_compare *compare)
{
	struct merge *m = r->cell.route;
	const size_t total = merge_page_room(r);
	size_t distinct = 0, bytes = 0;
	int full = 0;

	for (size_t i = 0; i < m->source_count; i++) {
		full |= m->sources[i].more && m->sources[i].taken == m->sources[i].count;
		m->more |= m->sources[i].more;
	}
	while (m->item_count < total) {
		struct merge_source *s = merge_first(m, compare);
		const int repeats = m->item_count > 0 &&
				    compare(m, m->items[m->item_count - 1], (struct merge_item){ s, s->taken }) == 0;

		if (full && !repeats)
			break;
		merge_take(m, s);
		distinct += !repeats;
		bytes += s->part->keep.total / s->count;
		full |= s->more && s->taken == s->count;
		full |= m->limit != 0 && (distinct == m->limit || bytes >= DTSS_LIST_BYTES_MAX);
	}
	m->more |= m->item_count < total;
}

void merge_name_cells(struct node_request *r)
{
	const struct merge *m = r->cell.route;
	struct cell_result *result = cell_result(r);
	uint8_t *cells = keep_take(&r->keep, m->item_count);

	if (result == NULL || cells == NULL)
		return;
	for (size_t i = 0; i < m->item_count; i++)
		cells[i] = (uint8_t)m->items[i].source->cell;
	result->cells.items = cells;
	result->cells.item_count = m->item_count;
}
