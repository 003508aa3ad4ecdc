/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/cells/merge/merge.h"

/* GROUPS and RECENT_GROUPS. A group has no time that could be compared across cells. */

static const struct dtss_group *merge_group(struct merge_item item)
{
	return &item.source->answer->u.groups.groups[item.index];
}

static void merge_groups_respond(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	struct dtss_group *groups = keep_array(&r->keep, m->item_count, sizeof *groups);

	(void)now;
	for (size_t i = 0; groups != NULL && i < m->item_count; i++)
		groups[i] = *merge_group(m->items[i]);
	r->answer.u.groups.groups = groups;
	r->answer.u.groups.count = m->item_count;
	r->answer.u.groups.more = (uint32_t)m->more;
	merge_name_cells(r);
	merge_succeed(n, r);
}

/* ---- the oldest first, cell by cell; state is the name after which the first cell continues ---- */

static struct node_request *merge_groups_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r,
					     uint32_t cell, size_t limit)
{
	struct merge *m = r->cell.route;
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_GROUPS,
					      .u.groups = { m->state, limit } };

	m->state = NULL;
	return cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, NULL);
}

static void merge_groups_located(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;

	if (merge_collect(n, r, DTSS_E_NOT_FOUND))
		return;
	if (m->source_count == 0 && m->absent != NULL) {
		merge_fail(n, r, m->absent);
		return;
	}
	if (m->source_count > 1) {
		node_answer_invalid(
			n, r, "after",
			"a group name that only one cell has; use another limit, or list each cell separately");
		return;
	}
	CELL_SET_EACH (cell, &m->cells)
		if (m->source_count == 0 || cell < m->sources[0].cell)
			cell_set_remove(&m->cells, cell);
	m->source_count = 0;
	m->missing = (struct cell_set){ { 0 } };
	m->absent = NULL;
	merge_walk(n, now, r, merge_groups_ask, merge_groups_respond);
}

/* ---- the most recent first; a position is the number of groups on earlier pages ---- */

static struct node_request *merge_recent_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r,
					     uint32_t cell, size_t limit)
{
	const uint64_t wanted = ((const struct merge *)r->cell.route)->positions.at[cell] + limit;
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_RECENT_GROUPS,
					      .u.groups.limit = wanted < DTSS_LIST_MAX ? (size_t)wanted :
											 DTSS_LIST_MAX };

	return cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL, NULL);
}

static int merge_group_is_idle(struct merge_item item)
{
	for (uint32_t state = DTSS_TASK_BLOCKED; state < DTSS_TASK_SUCCEEDED; state++)
		if (merge_group(item)->tasks[state] > 0)
			return 0;
	return 1;
}

/* Groups with unfinished tasks come first. Otherwise the cells take turns. */
static int merge_recent_compare(const struct merge *m, struct merge_item a, struct merge_item b)
{
	const int order = merge_group_is_idle(a) - merge_group_is_idle(b);

	(void)m;
	if (order != 0)
		return order;
	return a.index < b.index ? -1 : 1;
}

static void merge_recent_done(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;

	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	for (struct merge_source *s = m->sources; s < m->sources + m->source_count; s++)
		s->taken = m->positions.at[s->cell] < s->count ? (size_t)m->positions.at[s->cell] : s->count;
	merge_pick(r, merge_recent_compare);
	if (m->more && m->item_count == 0 && !r->keep.failed) {
		node_answer_error(n, r, DTSS_E_TOO_BIG, "after",
				  "at most the 1,000 newest groups of each cell; for older ones, select one cell");
		return;
	}
	for (const struct merge_source *s = m->sources; s < m->sources + m->source_count; s++)
		m->positions.at[s->cell] = s->taken;
	m->positions.cells = m->cells;
	if (m->more)
		merge_cursor_write(r, &m->positions);
	merge_groups_respond(n, now, r);
}

int merge_groups(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	const char *after = request->u.groups.after;
	const struct dtss_request locate = { .size = sizeof locate, .type = DTSS_REQUEST_GROUP, .u.group.name = after };
	struct merge *m;

	if (request->u.groups.limit < 1 || request->u.groups.limit > DTSS_LIST_MAX)
		return 0; /* This cell rejects it. */
	if ((m = merge_begin(n, r, request->u.groups.limit)) == NULL)
		return 1;
	if (request->type == DTSS_REQUEST_RECENT_GROUPS) {
		if (after == NULL || !merge_cursor_read(n, r, after, &m->positions))
			merge_ask_all(n, now, r, merge_recent_ask, m->limit, merge_recent_done);
	} else if (after == NULL) {
		merge_walk(n, now, r, merge_groups_ask, merge_groups_respond);
	} else if ((m->state = keep_bytes(&r->keep, after, strlen(after) + 1)) == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else {
		cell_fan_out(n, now, r, &m->cells, &locate, 0, merge_groups_located);
	}
	return 1;
}
