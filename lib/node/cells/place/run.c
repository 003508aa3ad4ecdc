/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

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
	const struct dtss_request *request = r->cell.route;
	struct node_request *found = NULL, *failed = NULL;
	const struct dtss_run *run;

	CELL_PARTS_EACH (part, r) {
		if (part->answer.result != 0) {
			if (failed == NULL || failed->answer.result == DTSS_E_NOT_FOUND)
				failed = part;
		} else if (found == NULL ||
			   part->answer.u.runs->runs[0]->created_ns > found->answer.u.runs->runs[0]->created_ns) {
			found = part;
		}
	}
	run = found != NULL && request->u.runs->op == DTSS_RUNS_RERUN ? found->answer.u.runs->runs[0] : NULL;
	if (run != NULL && run->schedule != NULL && request->u.runs->flags & DTSS_RERUN_LATEST)
		place_rerun(n, now, r, run->schedule, run->scheduled_ns, run->scheduled_ns + 1);
	else if (run != NULL)
		cell_forward(n, now, r, found->cell.part->cell, request, CELL_ASK_LOCAL);
	else
		cell_respond(n, r, found != NULL ? found : failed);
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
	r->cell.route = node_keep_request(n, r, &known);
	if (r->cell.route == NULL)
		return 1;
	where = (struct dtss_run_request){ .size = sizeof where, .op = DTSS_RUNS_GET, .name = q.name };
	if (q.name == NULL)
		place_rerun(n, now, r, q.schedule, q.from_ns, q.to_ns);
	else
		cell_fan_out(n, now, r, &n->cells->members, q.op == DTSS_RUNS_GET ? &known : &probe, 0,
			     place_run_located);
	return 1;
}
