/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "node/cells/merge/merge.h"

/* Routes the requests about workflow runs. A run stays in its cell, even if its schedule is created again in another. */

static void place_in_schedule_cell(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				   const struct dtss_request *request)
{
	const char *name = request->u.runs->schedule;
	size_t at;

	if (name == NULL || strlen(name) > DTSS_NAME_LEN_MAX || schedule_find(n, name, &at) != NULL)
		cell_forward(n, now, r, cell_self(n), request, CELL_ASK_LOCAL);
	else
		place_find(n, now, r, request);
}

/* A name that was used again means the newest run. It exists nowhere only if every cell says so. */
static void place_run_located(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request *request = r->route;
	struct node_request *found = NULL, *failed = NULL;

	CELL_PARTS_EACH (part, r) {
		if (part->answer.result != 0) {
			if (failed == NULL || failed->answer.result == DTSS_E_NOT_FOUND)
				failed = part;
		} else if (found == NULL ||
			   part->answer.u.runs->runs[0]->created_ns > found->answer.u.runs->runs[0]->created_ns) {
			found = part;
		}
	}
	if (found != NULL && request->u.runs->op == DTSS_RUNS_RERUN)
		cell_forward(n, now, r, found->part->cell, request, CELL_ASK_LOCAL);
	else
		cell_respond(n, r, found != NULL ? found : failed);
}

/* A cell that is down blocks a rerun only if it may have the schedule. */
static void place_schedule_checked(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				   struct node_request *part)
{
	struct node_request *failed = r->call->parts;

	while (failed->answer.result == 0)
		failed = failed->part->next;
	if (part->answer.result == 0)
		cell_forward(n, now, r, part->part->cell, r->route, CELL_ASK_LOCAL);
	else
		cell_respond(n, r, failed);
}

/* A rerun is all or nothing, so its runs must be in one cell. */
static void place_range_located(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request *request = r->route;
	const struct dtss_run_request definition = { sizeof definition, DTSS_RUNS_DEFINITION,
						     .schedule = request->u.runs->schedule };
	const struct dtss_request check = { .size = sizeof check, .type = DTSS_REQUEST_RUNS, .u.runs = &definition };
	struct cell_set cells = { { 0 } };
	char where[24], text[sizeof r->expected];
	int count = 0, has_all = 1;

	CELL_PARTS_EACH (part, r) {
		has_all &= part->answer.result == 0;
		if (part->answer.result == 0 && (part->answer.u.runs->count > 0 || part->answer.u.runs->next != 0)) {
			cell_set_add(&cells, part->part->cell);
			count++;
		}
	}
	if (count == 0) {
		cell_forget(n, r);
		place_in_schedule_cell(n, now, r, request);
	} else if (count > 1) {
		place_cells_text(where, sizeof where, &cells);
		(void)snprintf(text, sizeof text,
			       "the runs of this range are in %s; rerun those of each cell separately", where);
		node_answer_error(n, r, DTSS_E_STATE, "run", text);
	} else if (has_all) {
		cell_forward(n, now, r, cell_set_next(&cells, 0), request, CELL_ASK_LOCAL);
	} else if (cell_ask(n, now, r, cell_set_next(&cells, 0), &check, CELL_ASK_LOCAL, place_schedule_checked) ==
		   NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	}
}

int cell_route_runs(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	struct dtss_run_request q, where;
	struct dtss_request known = *request;
	const struct dtss_request probe = { .size = sizeof probe, .type = DTSS_REQUEST_RUNS, .u.runs = &where };

	if (request->u.runs == NULL || size_import(&q, sizeof q, request->u.runs) != 0)
		return 0; /* Invalid requests are rejected as without cells. */
	known.u.runs = &q;
	if (q.op == DTSS_RUNS_LIST)
		return merge_runs(n, now, r, &known);
	if (q.op != DTSS_RUNS_GET && q.op != DTSS_RUNS_RERUN) {
		place_in_schedule_cell(n, now, r, &known);
		return 1;
	}
	if (q.name == NULL && (q.op == DTSS_RUNS_GET || q.schedule == NULL))
		return 0;
	r->route = node_keep_request(n, r, &known);
	if (r->route == NULL)
		return 1;
	where = (struct dtss_run_request){ .size = sizeof where, .op = DTSS_RUNS_GET, .name = q.name };
	if (q.name == NULL)
		where = (struct dtss_run_request){ .size = sizeof where,
						   .op = DTSS_RUNS_LIST,
						   .schedule = q.schedule,
						   .from_ns = q.from_ns,
						   .to_ns = q.to_ns,
						   .limit = 1 };
	cell_fan_out(n, now, r, &n->cells->members, q.op == DTSS_RUNS_GET ? &known : &probe, 0,
		     q.name != NULL ? place_run_located : place_range_located);
	return 1;
}
