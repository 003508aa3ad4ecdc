/* SPDX-License-Identifier: MIT */
#include "node/cells/call.h"
#include "node/cells/place/place.h"

/* Reads the newest try of a task in another cell, for a request that this cell executes. */

static void remote_read_answered(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 struct node_request *part)
{
	struct node_remote_read *read = r->cell.route;
	struct dtss_task_links links = { .size = sizeof links };

	read->result = part->answer.result;
	if (read->result == 0)
		(void)node_answer_links(n, part, 0, &links);
	if (read->result == 0 && links.retried_by.v == 0)
		read->visit(r, part->answer.u.task);
	cell_detour_end(n, r);
	if (links.retried_by.v != 0) {
		cell_read_task(n, now, r, links.retried_by, read);
		return;
	}
	r->resume = read->then;
	node_request_resume(n, now, r, NULL);
}

void cell_read_task(struct dtss_node *n, struct dtss_time now, struct node_request *r, dtss_task_id id,
		    struct node_remote_read *read)
{
	const struct dtss_request get = { .type = DTSS_REQUEST_GET, .u.task = id };

	r->cell.route = read;
	if (cell_detour_begin(n, r) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else if (cell_ask(n, now, r, (uint32_t)DTSS_TASK_CELL(id.v), &get, CELL_ASK_LOCAL | CELL_ASK_SYSTEM,
			    remote_read_answered) == NULL) {
		cell_detour_end(n, r);
		node_answer(n, r, DTSS_E_NOMEM, 0);
	}
}
