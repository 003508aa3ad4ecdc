/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include "node/cells/merge/merge.h"

/* Queue settings and key overrides. Each cell enforces them for its own tasks. */

/* Repeating the request would not help, so only the unreachable cells count as missing. */
static void place_fail_denied(struct dtss_node *n, struct node_request *r, const char *what, const char *in,
			      const struct node_request *denied)
{
	const char *why = denied->answer.problem.expected != NULL ? denied->answer.problem.expected : "";
	const size_t cap = 2 * sizeof r->expected;
	char *text = keep_take(&r->keep, cap);
	struct cell_set missing = { { 0 } };

	CELL_PARTS_EACH (part, r)
		if (cell_is_missing(part))
			cell_set_add(&missing, part->cell.part->cell);
	cell_result_missing(r, &missing);
	if (text != NULL) {
		(void)snprintf(text, cap, "%s in %s, but cell %u refused: %s", what, in,
			       (unsigned)denied->cell.part->cell, why);
		r->answer.problem = (struct dtss_problem){ DTSS_CELL_FIELD, text, 0 };
	}
	node_answer(n, r, DTSS_E_DENIED, 0);
}

int place_fail_unless_all(struct dtss_node *n, struct node_request *r, const char *what, const char *repeat)
{
	struct cell_set reached = { { 0 } }, missing = { { 0 } };
	char in[24], not_in[24], text[sizeof r->expected];
	struct node_request *failed = NULL;

	CELL_PARTS_EACH (part, r) {
		cell_set_add(part->answer.result == 0 ? &reached : &missing, part->cell.part->cell);
		if (part->answer.result != 0 && (failed == NULL || cell_is_missing(failed)))
			failed = part;
	}
	if (failed == NULL)
		return 0;
	if (cell_set_next(&reached, 0) == DTSS_CELLS_MAX) {
		cell_respond(n, r, failed);
		return 1;
	}
	place_cells_text(in, sizeof in, &reached);
	if (failed->answer.result == DTSS_E_DENIED) {
		place_fail_denied(n, r, what, in, failed);
		return 1;
	}
	place_cells_text(not_in, sizeof not_in, &missing);
	(void)snprintf(text, sizeof text, "%s in %s, but not confirmed by %s (%s); %s", what, in, not_in,
		       cell_is_missing(failed) ? "unreachable" : dtss_errname(failed->answer.result), repeat);
	cell_result_missing(r, &missing);
	node_answer_error(n, r, DTSS_E_UNKNOWN, DTSS_CELL_FIELD, text);
	return 1;
}

static void place_queue_was_set(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct dtss_queue_view *total = NULL;

	(void)now;
	if (place_fail_unless_all(n, r, "the queue was changed", "repeating the change is safe"))
		return;
	CELL_PARTS_EACH (part, r) {
		const struct dtss_queue_view *view = part->answer.u.queue;

		if (total == NULL) {
			total = (struct dtss_queue_view *)view; /* The part's own copy becomes the total. */
			continue;
		}
		total->waiting += view->waiting;
		total->ready += view->ready;
		total->running += view->running;
	}
	r->answer.u.queue = total;
	node_answer(n, r, 0, 0);
}

static void place_limit_was_set(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	if (!place_fail_unless_all(n, r, "the limit was changed", "repeating the change is safe"))
		merge_names_done(n, now, r);
}

int cell_route_wait_check(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_request *request)
{
	const uint32_t cell = (uint32_t)DTSS_TASK_CELL(request->u.wait_check.waiter.v);

	/* Limits and dependencies stay within a cell, so a task of another cell never waits for the waiter's limits. */
	if (cell != DTSS_TASK_CELL(request->u.wait_check.task.v)) {
		r->answer.u.wait_check.limited = 1;
		node_answer(n, r, 0, 0);
		return 1;
	}
	if (cell == cell_self(n) || !cell_set_has(&n->cells->members, cell))
		return 0;
	cell_forward(n, now, r, cell, request, CELL_ASK_LOCAL);
	return 1;
}

int cell_route_limit_set(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_request *request)
{
	if (merge_begin(n, r, DTSS_LIST_MAX) != NULL)
		cell_fan_out(n, now, r, &n->cells->members, request, 0, place_limit_was_set);
	return 1;
}

int cell_route_queue_set(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_request *request)
{
	struct dtss_queue_settings settings;
	struct cell_set cells;

	if (request->u.queue_settings == NULL ||
	    size_import(&settings, sizeof settings, request->u.queue_settings) != 0)
		return 0;
	cells = place_cells(cell_map_placement(cell_map(n), settings.queue)->cells);
	cell_fan_out(n, now, r, &cells, request, 0, place_queue_was_set);
	return 1;
}
