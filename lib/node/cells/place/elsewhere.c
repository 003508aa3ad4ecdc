/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <string.h>

/*
 * Adds a schedule's runs in other cells to a list that an operation reads. The other cells are asked with CELL_ASK_LOOKUP, so
 * they do not look for stale tasks, which could ask this cell again. A request may assess many runs in a row. It therefore reads
 * beyond the times that it needs, and keeps the result in r->cell.route.
 */
#define ELSEWHERE_AHEAD_NS (INT64_C(14) * 86400 * 1000000000)

struct elsewhere_run {
	struct elsewhere_run *next;
	struct dtss_run run;
};

/* The runs that the reachable cells have for the query. */
struct elsewhere {
	struct elsewhere *next;
	struct dtss_run_request query;
	struct elsewhere_run *runs;
	int lacks_cell;
};

static cell_done elsewhere_listed;

/* The IDs of different cells do not tell which run is newer. */
static int elsewhere_is_before(const struct dtss_run *a, const struct dtss_run *b)
{
	return a->scheduled_ns != b->scheduled_ns ? a->scheduled_ns > b->scheduled_ns : run_supersedes(a, b);
}

static void elsewhere_insert(struct node_request *r, const struct dtss_run *run)
{
	struct run_list *l = r->runs.list;
	size_t at = l->page.count;

	if (l->visit != NULL) {
		l->visit(r, run);
	} else if (at == l->query.limit) {
		l->page.next = run->id;
	} else if (run_is_visible(r->principal, run)) {
		for (l->page.count++; at > 0 && elsewhere_is_before(run, l->runs[at - 1]); at--)
			l->runs[at] = l->runs[at - 1];
		l->runs[at] = run;
	}
}

static void elsewhere_finish(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct elsewhere *e)
{
	struct run_list *l = r->runs.list;

	for (const struct elsewhere_run *at = e->runs; at != NULL && !r->keep.failed; at = at->next)
		if (at->run.scheduled_ns >= l->query.from_ns && at->run.scheduled_ns < l->query.to_ns)
			elsewhere_insert(r, &at->run);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		l->done(n, now, r, NULL);
}

static void elsewhere_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t cell,
			  const struct dtss_run_request *query)
{
	const struct dtss_request request = { .type = DTSS_REQUEST_RUNS, .u.runs = query };

	r->keep.failed |= cell_ask(n, now, r, cell, &request, CELL_ASK_LOCAL | CELL_ASK_SYSTEM | CELL_ASK_LOOKUP,
				   elsewhere_listed) == NULL;
}

/* part is NULL after the first questions have been sent. A cell whose store lacks SCAN has no runs. */
static void elsewhere_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     struct node_request *part)
{
	const struct dtss_run_page *page = part != NULL && part->answer.result == 0 ? part->answer.u.runs : NULL;
	struct elsewhere *e = r->cell.route;
	struct dtss_run_request query = e->query;
	struct elsewhere_run *copy;

	e->lacks_cell |= part != NULL && page == NULL && part->answer.result != DTSS_E_UNSUPPORTED;
	for (size_t i = 0; page != NULL && i < page->count && (copy = keep_take(&r->keep, sizeof *copy)) != NULL; i++) {
		run_keep(&r->keep, &copy->run, page->runs[i]);
		copy->next = e->runs;
		e->runs = copy;
	}
	if (page != NULL && page->next != 0 && page->next_ns >= r->runs.list->query.from_ns) {
		query.after_ns = page->next_ns;
		query.after = page->next;
		elsewhere_ask(n, now, r, part->cell.part->cell, &query);
	} else if (page != NULL && page->next != 0 && page->next_ns >= e->query.from_ns) {
		e->query.from_ns = page->next_ns + 1;
	}
	if (r->cell.call->pending == 0) {
		cell_detour_end(n, r);
		elsewhere_finish(n, now, r, e);
	}
}

int cell_list_is_partial(const struct node_request *r)
{
	const struct elsewhere *e = r->cell.route;

	return e != NULL && e->lacks_cell;
}

int cell_list_elsewhere(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_run_request *q = &r->runs.list->query;
	const int reads_ahead = r->runs.list->visit != NULL && q->to_ns < INT64_MAX - ELSEWHERE_AHEAD_NS;
	struct elsewhere *e = r->cell.route;
	size_t at;
	const struct node_schedule *one = schedule_find(n, q->schedule, &at);

	if ((one != NULL && q->from_ns > one->slots.created_ns) || n->calls->config.open == NULL)
		return 0;
	while (e != NULL && (strcmp(e->query.schedule, q->schedule) != 0 || e->query.from_ns > q->from_ns ||
			     e->query.to_ns < q->to_ns))
		e = e->next;
	if (e != NULL) {
		elsewhere_finish(n, now, r, e);
		return 1;
	}
	e = keep_take(&r->keep, sizeof *e);
	if (e == NULL || cell_detour_begin(n, r) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	e->query = (struct dtss_run_request){ sizeof *q,
					      DTSS_RUNS_LIST,
					      .schedule = q->schedule,
					      .from_ns = reads_ahead ? 0 : q->from_ns,
					      .to_ns = q->to_ns + reads_ahead * ELSEWHERE_AHEAD_NS,
					      .limit = DTSS_LIST_MAX };
	e->next = r->cell.route;
	r->cell.route = e;
	CELL_SET_EACH (cell, &n->cells->members) {
		if (cell_peer_problem(n, cell) != NULL)
			e->lacks_cell = 1;
		else if (cell != cell_self(n))
			elsewhere_ask(n, now, r, cell, &e->query);
	}
	elsewhere_listed(n, now, r, NULL);
	return 1;
}
