/* SPDX-License-Identifier: MIT */
#include "node/cells/merge/merge.h"

/* AUDIT. Each cell numbers its own entries, so the response adds the cell to each number, as in a task ID. */

static const struct dtss_audit_entry *merge_entry(struct merge_item item)
{
	return &item.source->answer->u.audit->entries[item.index];
}

static struct node_request *merge_audit_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r,
					    uint32_t cell, size_t limit)
{
	const struct merge *m = r->cell.route;
	struct dtss_audit_query query = *(const struct dtss_audit_query *)m->state;
	const struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_AUDIT, .u.audit = &query };

	query.after = m->positions.at[cell];
	query.limit = limit;
	return cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, NULL);
}

/* Keeps the latest gap of each log. */
static size_t merge_audit_gaps(const struct merge *m, struct dtss_audit_gap *gaps)
{
	size_t count = 0;

	for (size_t i = 0; i < m->source_count; i++) {
		const struct dtss_audit_page *page = m->sources[i].answer->u.audit;

		for (const struct dtss_audit_gap *gap = page->gaps; gap != NULL && gap < page->gaps + page->gap_count;
		     gap++) {
			size_t at = 0;

			while (at < count && gaps[at].log != gap->log)
				at++;
			if (at == count && count < DTSS_AUDIT_LOG_END)
				gaps[count++] = *gap;
			else if (at < count && gaps[at].until_ns < gap->until_ns)
				gaps[at] = *gap;
		}
	}
	return count;
}

static void merge_audit_respond(struct dtss_node *n, struct node_request *r, uint64_t next)
{
	const struct merge *m = r->cell.route;
	struct dtss_audit_page *page = keep_take(&r->keep, sizeof *page);
	struct dtss_audit_entry *entries = keep_array(&r->keep, m->item_count, sizeof *entries);
	struct dtss_audit_gap *gaps = keep_array(&r->keep, DTSS_AUDIT_LOG_END, sizeof *gaps);

	for (size_t i = 0; i < m->item_count && !r->keep.failed; i++) {
		entries[i] = *merge_entry(m->items[i]);
		entries[i].id = merge_sequence_id(m->items[i]);
	}
	if (!r->keep.failed)
		*page = (struct dtss_audit_page){ sizeof *page, entries, m->item_count, gaps, merge_audit_gaps(m, gaps),
						  next };
	r->answer.u.audit = page;
	merge_name_cells(r);
	merge_succeed(n, r);
}

static void merge_audit_by_id(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	(void)now;
	merge_audit_respond(n, r, merge_sequence_next(r->cell.route));
}

static int merge_audit_compare(const struct merge *m, struct merge_item a, struct merge_item b)
{
	(void)m;
	return merge_entry(a)->wall_ns < merge_entry(b)->wall_ns ? -1 : 1;
}

static void merge_audit_by_time(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;

	(void)now;
	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	merge_pick(r, merge_audit_compare);
	merge_sequence_cursor(r);
	merge_audit_respond(n, r, m->more ? UINT64_MAX : 0);
}

int merge_audit(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_audit_query q;
	struct merge *m;

	if (request->u.audit == NULL || size_import(&q, sizeof q, request->u.audit) != 0 || q.limit < 1 ||
	    q.limit > DTSS_LIST_MAX)
		return 0; /* This cell rejects it. */
	m = merge_begin(n, r, (size_t)q.limit);
	if (m == NULL || merge_sequence_seek(n, r, q.after, request->cursor))
		return 1;
	q.actor = keep_string(&r->keep, q.actor);
	q.action = keep_string(&r->keep, q.action);
	q.object = keep_string(&r->keep, q.object);
	m->state = keep_bytes(&r->keep, &q, sizeof q);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (request->cursor != NULL)
		merge_ask_all(n, now, r, merge_audit_ask, merge_sequence_share(m), merge_audit_by_time);
	else
		merge_walk(n, now, r, merge_audit_ask, merge_audit_by_id);
	return 1;
}
