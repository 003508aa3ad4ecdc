/* SPDX-License-Identifier: MIT */
#include "dtssd/http/cell_headers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/http/cell_members.h"

static int refuse(struct exchange *x, const char *header, const char *expected)
{
	reply_field(x, DTSS_E_INVALID, header, expected);
	return 1;
}

/* Not every route asks the node, which would give the same error. */
static int refuse_unknown_cell(struct exchange *x)
{
	char text[64];
	struct dtss_answer answer = { .result = DTSS_E_NOT_FOUND, .problem = { DTSS_CELL_FIELD, text, 0 } };

	(void)snprintf(text, sizeof text, "cell %u is not in the cell map", x->cell);
	reply_refusal(x, &answer, NULL);
	return 1;
}

int cell_route_is_local(const struct route *route)
{
	if (route->rule == ROUTE_RULE_ANY)
		return (route->flags & (ROUTE_STANDBY | ROUTE_LINK)) != 0;
	return route->rule != ROUTE_RULE_NODE && !(route->flags & ROUTE_ANY_CELL);
}

int cell_headers_refuse(struct exchange *x)
{
	const char *partial = exchange_header(x, PARTIAL_HEADER), *cell = exchange_header(x, CELL_HEADER);
	const char *repeated = exchange_header(x, REPEATED_HEADER);
	const size_t digits = cell ? strspn(cell, "0123456789") : 0;

	if (partial && strcmp(partial, "0") != 0 && strcmp(partial, "1") != 0)
		return refuse(x, PARTIAL_HEADER, "0 or 1");
	x->cell_flags = partial && partial[0] == '1' ? DTSS_CELLS_PARTIAL : 0;
	if (repeated && strcmp(repeated, "1") != 0)
		return refuse(x, REPEATED_HEADER, "1");
	x->cell_flags |= repeated ? DTSS_CELLS_REPEATED : 0;
	if (!cell)
		return 0;
	x->cell = (uint32_t)strtoul(cell, NULL, 10);
	if (digits == 0 || digits > 3 || cell[digits] || x->cell >= DTSS_CELLS_MAX)
		return refuse(x, CELL_HEADER, "a cell number from 0 to 255");
	if (x->cell != x->server->sched->cell && cell_route_is_local(x->route))
		return refuse(x, CELL_HEADER, "this scheduler's own cell, because this request is not forwarded");
	if (members_never_had(x->server, x->cell))
		return refuse_unknown_cell(x);
	x->cell_flags |= DTSS_CELLS_ONE;
	return 0;
}

void cell_headers_apply(const struct exchange *x, struct dtss_request *request)
{
	request->cell_flags |= x->cell_flags & DTSS_CELLS_PARTIAL;
	if (request->type == DTSS_REQUEST_SUBMIT)
		request->cell_flags |= x->cell_flags & DTSS_CELLS_REPEATED;
	if (!(x->cell_flags & DTSS_CELLS_ONE) || request->cell_flags & (DTSS_CELLS_ONE | DTSS_CELLS_HERE))
		return;
	request->cell_flags |= DTSS_CELLS_ONE;
	request->cell = x->cell;
}

void cell_headers_note(struct exchange *x)
{
	struct dtss_answer_cells cells = { .size = sizeof cells };

	dtss_node_answer_cells(x->server->node, &cells);
	for (size_t i = 0; i < cells.missing_count; i++)
		x->missing[cells.missing[i] / 8] |= (uint8_t)(1U << cells.missing[i] % 8);
}

int cell_headers_lacks(const struct exchange *x)
{
	static const uint8_t none[sizeof x->missing];

	return memcmp(x->missing, none, sizeof none) != 0;
}

void cell_headers_missing(const struct exchange *x, char ret_text[CELL_LIST_CAP])
{
	size_t len = 0;

	ret_text[0] = '\0';
	for (unsigned cell = 0; cell < DTSS_CELLS_MAX; cell++)
		if (x->missing[cell / 8] >> cell % 8 & 1)
			len += (size_t)snprintf(ret_text + len, CELL_LIST_CAP - len, len > 0 ? ",%u" : "%u", cell);
}

/* The build clears the stack variables of each call, so the text stays out of the common path. */
static __attribute__((noinline)) void report_missing(struct exchange *x)
{
	char text[CELL_LIST_CAP];

	cell_headers_missing(x, text);
	if (MHD_add_response_header(x->response, MISSING_CELLS_HEADER, text) != MHD_YES)
		x->status = MHD_HTTP_SERVICE_UNAVAILABLE; /* A partial response must not look complete. */
}

void cell_headers_report(struct exchange *x)
{
	if (cell_headers_lacks(x))
		report_missing(x);
}

void cell_send_elsewhere(struct exchange *x, unsigned status, const struct problem *p)
{
	reply_status(x, status, p);
	if (!x->response || !x->connection)
		return;
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CONNECTION, "close");
	leave_tell_address(x);
}

/* The worker limits the number of refusals, by no longer sending the header. */
int cell_deflects_worker(struct exchange *x)
{
	struct dtss_node *node = x->server->node;
	const struct dtss_sched *sched = node ? dtss_node_sched(node) : NULL;
	uint8_t cells[DTSS_CELLS_MAX];
	struct dtss_stats stats;
	struct problem p = { 0 };

	if (!sched || !exchange_header(x, JOINING_HEADER) || dtss_node_cell_numbers(node, cells) < 2)
		return 0;
	dtss_sched_stats(sched, &stats);
	if (stats.workers[DTSS_WORKER_ONLINE] == 0)
		return 0;
	problem_set(&p, DTSS_E_AGAIN, "cell %u already has workers; dial again, in case another cell has none",
		    (unsigned)x->server->sched->cell);
	snprintf(p.field, sizeof p.field, JOINING_HEADER);
	cell_send_elsewhere(x, MHD_HTTP_SERVICE_UNAVAILABLE, &p);
	return 1;
}
