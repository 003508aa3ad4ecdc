/* SPDX-License-Identifier: MIT */
#include "node/cells/merge/merge.h"

/*
 * Tasks and audit entries have ascending numbers in each cell. A position is the number after which a cell continues.
 *
 * A list without a cursor is sorted by ID, and so goes cell by cell. One ID then describes all positions. A list with a cursor
 * is interleaved by time, and its cursor has a position for each cell that is not exhausted.
 */
#define MERGE_SHARE_MIN 100

int merge_sequence_seek(struct dtss_node *n, struct node_request *r, uint64_t after, const char *cursor)
{
	struct merge *m = r->cell.route;
	const uint32_t first = after <= DTSS_TASK_ID_MAX ? DTSS_TASK_CELL(after) : DTSS_CELLS_MAX;

	if (cursor != NULL && after != 0) {
		node_answer_invalid(n, r, "after", "either after or a cursor, not both");
		return 1;
	}
	if (cursor != NULL && cursor[0] != '\0' && merge_cursor_read(n, r, cursor, &m->positions))
		return 1;
	CELL_SET_EACH (cell, &m->cells) {
		const int passed = after != 0 && (m->descending ? cell > first : cell < first);
		const int exhausted = m->descending && after != 0 && cell == first && (after & MERGE_ID_MASK) == 0;

		if (passed || exhausted ||
		    (cursor != NULL && cursor[0] != '\0' && !cell_set_has(&m->positions.cells, cell)))
			cell_set_remove(&m->cells, cell);
		else if (after != 0 && cell == first)
			m->positions.at[cell] = after & MERGE_ID_MASK;
	}
	m->positions.cells = m->cells;
	return 0;
}

/* Most elements of a full page from every cell would be dropped. */
size_t merge_sequence_share(const struct merge *m)
{
	size_t cells = 0, share;

	CELL_SET_EACH (cell, &m->cells)
		cells++;
	share = cells > 0 ? 2 * m->limit / cells : 0;
	share = share > MERGE_SHARE_MIN ? share : MERGE_SHARE_MIN;
	return share < m->limit ? share : m->limit;
}

static uint64_t merge_in_cell(const struct merge_source *s, uint64_t number)
{
	return (uint64_t)s->cell << DTSS_CELL_SHIFT | (number & MERGE_ID_MASK);
}

uint64_t merge_sequence_id(struct merge_item item)
{
	const struct dtss_answer *a = item.source->answer;

	return merge_in_cell(item.source, a->type == DTSS_REQUEST_AUDIT ? a->u.audit->entries[item.index].id :
									  a->u.list.tasks[item.index]->id.v);
}

/* A cell may have examined more elements than it has returned. */
static uint64_t merge_source_next(const struct merge_source *s)
{
	return merge_in_cell(s,
			     s->answer->type == DTSS_REQUEST_AUDIT ? s->answer->u.audit->next : s->answer->u.list.next);
}

uint64_t merge_sequence_next(const struct merge *m)
{
	if (!m->more)
		return 0;
	if (m->sources[m->source_count - 1].more)
		return merge_source_next(&m->sources[m->source_count - 1]);
	return merge_sequence_id(m->items[m->item_count - 1]);
}

/* A missing cell keeps its position, so each later page either names it again or has its elements. */
void merge_sequence_cursor(struct node_request *r)
{
	struct merge *m = r->cell.route;

	for (const struct merge_source *s = m->sources; s < m->sources + m->source_count; s++) {
		uint64_t *at = &m->positions.at[s->cell];

		if (s->taken < s->count) {
			const uint64_t id = merge_sequence_id((struct merge_item){ s, s->taken });

			*at = (m->descending ? id + 1 : id - 1) & MERGE_ID_MASK;
		} else if (s->more && (merge_source_next(s) & MERGE_ID_MASK) != 0) {
			*at = merge_source_next(s) & MERGE_ID_MASK;
		} else {
			cell_set_remove(&m->positions.cells, s->cell);
		}
	}
	m->more &= cell_set_next(&m->positions.cells, 0) != DTSS_CELLS_MAX;
	if (m->more)
		merge_cursor_write(r, &m->positions);
}
