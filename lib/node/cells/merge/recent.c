/* SPDX-License-Identifier: MIT */
#include "codec/query.h"
#include "node/cells/merge/merge.h"

/*
 * The newest tasks of all cells, for the client libraries. They continue a list after a task ID, and have no cursor:
 *
 *      the time of that ID ──► a binary search for it in each other cell ──► a page of each cell ──► their times ──► merge
 *
 * The search needs times that grow with the IDs of a cell. The indices of an array are created late, so they count with the
 * time of their array. An ID without a task has the time of the next task, so a removal can repeat tasks but not hide them.
 */
#define RECENT_SAME INT64_MIN /* the time of the previous element */

struct recent_probe {
	uint32_t cell;
	uint64_t found;     /* the first task from the requested ID on; 0: none */
	int64_t ns;         /* its time; INT64_MAX: there is no task */
	uint64_t low, high; /* of a search: IDs below low are older than the start, and those from high on are newer */
	void (*done)(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct recent_probe *probe);
};

struct recent {
	struct recent_probe start;   /* for query.after */
	struct recent_probe **times; /* for each source: one for each task, and one for the ID at which it stopped */
	cell_all_done *then;         /* when no probe is pending */
};

/* ---- the time of an ID ---- */

/* Returns the task whose time counts for this one, or 0. A retry of an index has an ID outside the block of its array. */
static uint64_t recent_array(const struct dtss_task_view *task)
{
	return task->retry_of.v == 0 ? task->spec->array_of : 0;
}

static void recent_probed(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part);

/* id 0 selects the newest task. The probe has all rights, because any task marks a time. Call recent_go_on() next. */
static void recent_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct recent_probe *probe,
		       uint64_t id)
{
	const struct dtss_task_query query = { .size = sizeof query,
					       .limit = 1,
					       .order = id != 0 ? DTSS_ORDER_OLDEST : DTSS_ORDER_NEWEST,
					       .after = id != 0 ? id - 1 : 0 };
	const struct dtss_request request = {
		.size = sizeof request, .token = (uintptr_t)probe, .type = DTSS_REQUEST_FIND, .u.find = &query
	};

	if (cell_ask(n, now, r, probe->cell, &request, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, recent_probed) == NULL)
		r->keep.failed = 1;
}

static void recent_go_on(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	const struct recent *state = m->state;

	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (r->cell.call == NULL || r->cell.call->pending == 0)
		state->then(n, now, r);
}

static void recent_probed(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	struct recent_probe *probe = (struct recent_probe *)(uintptr_t)part->answer.token;
	const int is_first = probe->found == 0;
	const struct dtss_task_view *task;
	struct merge *m = r->cell.route;

	/* Only a search can do without its cell. The other probes concern tasks that the page needs. */
	if (probe->done != NULL && cell_is_missing(part) && r->cell.flags & DTSS_CELLS_PARTIAL) {
		cell_set_add(&m->missing, probe->cell);
		cell_set_remove(&m->cells, probe->cell);
		recent_go_on(n, now, r);
		return;
	}
	if (part->answer.result != 0) {
		cell_respond(n, r, part);
		return;
	}
	task = part->answer.u.list.count > 0 ? part->answer.u.list.tasks[0] : NULL;
	probe->ns = task != NULL ? task->created_ns : INT64_MAX;
	if (is_first && task != NULL)
		probe->found = task->id.v;
	if (is_first && task != NULL && recent_array(task) != 0)
		recent_ask(n, now, r, probe, recent_array(task));
	else if (probe->done != NULL)
		probe->done(n, now, r, probe);
	recent_go_on(n, now, r);
}

/* ---- the page ---- */

/* The index after the last task stands for the ID at which the cell stopped. */
static struct spot recent_spot(const struct merge *m, struct merge_item item)
{
	const struct recent *state = m->state;
	const struct dtss_answer *a = item.source->answer;

	return (struct spot){ state->times[item.source - m->sources][item.index].ns,
			      item.index < a->u.list.count ? a->u.list.tasks[item.index]->id.v : a->u.list.next };
}

static int recent_compare(const struct merge *m, struct merge_item a, struct merge_item b)
{
	return query_before(&m->query, recent_spot(m, a), recent_spot(m, b)) ? -1 : 1;
}

/* The page ends where the first cell has stopped searching. That cell's page may be empty. */
static void recent_merge(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	const struct recent *state = m->state;
	struct merge_item end = { NULL, 0 };
	uint64_t next = 0;

	(void)now;
	for (const struct merge_source *s = m->sources; s < m->sources + m->source_count; s++) {
		struct recent_probe *times = state->times[s - m->sources];

		for (size_t i = 1; i <= s->count; i++)
			times[i].ns = times[i].ns == RECENT_SAME ? times[i - 1].ns : times[i].ns;
		if (s->more && (end.source == NULL || recent_compare(m, (struct merge_item){ s, s->count }, end) < 0))
			end = (struct merge_item){ s, s->count };
	}
	for (struct merge_source *s = m->sources; end.source != NULL && s < m->sources + m->source_count; s++) {
		while (s != end.source && s->count > 0 &&
		       recent_compare(m, end, (struct merge_item){ s, s->count - 1 }) < 0)
			s->count--;
		s->more = 0;
	}
	merge_pick(r, recent_compare);
	if (m->more && m->item_count > 0)
		next = merge_sequence_id(m->items[m->item_count - 1]);
	else if (end.source != NULL)
		next = end.source->answer->u.list.next;
	merge_tasks_respond(n, r, 0, next);
}

static void recent_time_source(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct merge_source *s, struct recent_probe *times)
{
	const struct dtss_task_view *const *tasks = s->answer->u.list.tasks;
	const uint64_t next = s->answer->u.list.next;

	for (size_t i = 0; i < s->count; i++) {
		const uint64_t array = recent_array(tasks[i]);

		times[i] = (struct recent_probe){ .cell = s->cell, .ns = tasks[i]->created_ns };
		if (array != 0 && i > 0 && recent_array(tasks[i - 1]) == array)
			times[i].ns = RECENT_SAME;
		else if (array != 0)
			recent_ask(n, now, r, &times[i], array);
	}
	times[s->count] = (struct recent_probe){ .cell = s->cell, .ns = RECENT_SAME };
	if (s->more && (s->count == 0 || tasks[s->count - 1]->id.v != next))
		recent_ask(n, now, r, &times[s->count], next);
}

static void recent_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	struct recent *state = m->state;

	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	state->then = recent_merge;
	state->times = keep_array(&r->keep, m->source_count, sizeof(struct recent_probe *));
	for (size_t i = 0; i < m->source_count && !r->keep.failed; i++)
		state->times[i] = keep_array(&r->keep, m->sources[i].count + 1, sizeof **state->times);
	for (size_t i = 0; i < m->source_count && !r->keep.failed; i++)
		recent_time_source(n, now, r, &m->sources[i], state->times[i]);
	recent_go_on(n, now, r);
}

static void recent_list(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	if (r->cell.call != NULL)
		cell_forget(n, r);
	merge_ask_all(n, now, r, merge_tasks_ask, merge_sequence_share(r->cell.route), recent_listed);
}

/* ---- where the page begins ---- */

/* The first probe of a search has found the cell's newest task. */
static void recent_search(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct recent_probe *p)
{
	struct merge *m = r->cell.route;
	const struct recent *state = m->state;
	const struct spot start = { state->start.ns, m->query.after };

	if (p->found != 0 && query_before(&m->query, start, (struct spot){ p->ns, p->found }))
		p->low = p->found + 1;
	else
		p->high = p->high == 0 ? p->found : p->low + (p->high - p->low) / 2;
	p->found = 0;
	if (p->low < p->high)
		recent_ask(n, now, r, p, p->low + (p->high - p->low) / 2);
	else
		m->positions.at[p->cell] = p->low & MERGE_ID_MASK;
}

static void recent_seek(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	struct recent *state = m->state;

	state->then = recent_list;
	CELL_SET_EACH (cell, &m->cells) {
		struct recent_probe *probe = cell != state->start.cell ? keep_take(&r->keep, sizeof *probe) : NULL;

		if (probe == NULL)
			continue;
		*probe = (struct recent_probe){ .cell = cell, .low = DTSS_CELL_FIRST_ID(cell), .done = recent_search };
		recent_ask(n, now, r, probe, 0);
	}
	recent_go_on(n, now, r);
}

void merge_recent(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	struct recent *state = m->state = keep_take(&r->keep, sizeof *state);
	const uint64_t after = m->query.after;

	if (state == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else if (after == 0) {
		recent_list(n, now, r);
	} else if (after > DTSS_TASK_ID_MAX || !cell_set_has(&m->cells, DTSS_TASK_CELL(after))) {
		node_answer_invalid(n, r, "after", "the ID of a task in a cell of the map");
	} else {
		state->then = recent_seek;
		state->start.cell = DTSS_TASK_CELL(after);
		m->positions.at[state->start.cell] = after & MERGE_ID_MASK;
		if ((after & MERGE_ID_MASK) == 0)
			cell_set_remove(&m->cells, state->start.cell);
		recent_ask(n, now, r, &state->start, after);
		recent_go_on(n, now, r);
	}
}
