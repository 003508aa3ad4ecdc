/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/share.h"

#define CELL_TOKEN_LEN_MAX 4096

/* The lists of fields follow the rules of fields.h. */
#define FIELDS_CELL_REQUEST(X)                                                                                         \
	X(U32, op, 0)                                                                                                  \
	X(U32, flags, 0)                                                                                               \
	X(TEXT, url, DTSS_CELL_URL_MAX)                                                                                \
	X(TEXT, token, CELL_TOKEN_LEN_MAX)                                                                             \
	X(TEXT, own_url, DTSS_CELL_URL_MAX)                                                                            \
	X(U64, cell, 0)                                                                                                \
	X(TEXT, queue, DTSS_NAME_LEN_MAX)

#define FIELDS_CELL_VIEW(X)                                                                                            \
	X(U8, number, DTSS_CELLS_MAX - 1)                                                                              \
	X(KIND, state, DTSS_CELL_RESTORED)                                                                             \
	X(NAME, url, DTSS_CELL_URL_MAX)                                                                                \
	X(NAME, problem, FIELDS_TEXT_MAX)                                                                              \
	X(U64, version, 0)                                                                                             \
	X(U64, unfinished, 0)                                                                                          \
	X(U64, schedules, 0)                                                                                           \
	X(U64, workers, 0)                                                                                             \
	X(U64, keys, 0)                                                                                                \
	X(U64, key_ttl_ms, 0)

static int cell_is_long(const char *text, size_t max)
{
	return text != NULL && strlen(text) > max;
}

int request_check_cells(const struct dtss_request *request, struct dtss_problem *ret_problem)
{
	struct dtss_cell_request r;

	if (request->u.cells == NULL || size_import(&r, sizeof r, request->u.cells) != 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "size", BODY_KNOWN_SIZE, 0);
	if (cell_is_long(r.url, DTSS_CELL_URL_MAX) || cell_is_long(r.own_url, DTSS_CELL_URL_MAX))
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "url", "at most 2047 bytes", 0);
	if (cell_is_long(r.token, CELL_TOKEN_LEN_MAX))
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "token", "at most 4096 bytes", 0);
	if (cell_is_long(r.queue, DTSS_NAME_LEN_MAX))
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "queue", "at most 255 bytes", 0);
	if (r.cell_count > DTSS_CELLS_MAX || (r.cell_count > 0 && r.cells == NULL))
		return problem_say(ret_problem, DTSS_E_INVALID, "cells", "at most 256 cell numbers", 0);
	if (r.copy_len > DTSS_LINK_FRAME_MAX || (r.copy_len > 0 && r.copy == NULL))
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "copy", "at most 64 MiB for the map and the tokens", 0);
	return DTSS_OK;
}

static void cell_put_bytes(struct wire_out *out, const void *data, size_t len)
{
	wire_put32(out, (uint32_t)len);
	wire_put_bytes(out, data, len);
}

/* NULL if there are none. */
static const void *cell_get_bytes(struct pass *p, size_t max, size_t *ret_len)
{
	*ret_len = pass_count(p, max, 1);
	return *ret_len > 0 ? wire_get_bytes(&p->in, *ret_len) : NULL;
}

void request_put_cells(struct wire_out *out, const struct dtss_request *r)
{
	struct dtss_cell_request known = { 0 }, *from = &known;

	(void)size_import(&known, sizeof known, r->u.cells);
	FIELDS_CELL_REQUEST(FIELDS_PUT)
	cell_put_bytes(out, known.secret, known.secret != NULL ? DTSS_CELL_SECRET_LEN : 0);
	cell_put_bytes(out, known.cells, known.cell_count);
	cell_put_bytes(out, known.copy, known.copy_len);
}

void request_get_cells(struct pass *p, struct dtss_request *r)
{
	struct dtss_cell_request *room = pass_array(p, 1, sizeof *room), first, *to = room != NULL ? room : &first;
	size_t secret_len;

	to->size = sizeof *to;
	FIELDS_CELL_REQUEST(FIELDS_GET)
	to->secret = cell_get_bytes(p, DTSS_CELL_SECRET_LEN, &secret_len);
	p->in.failed |= secret_len % DTSS_CELL_SECRET_LEN != 0;
	to->cells = cell_get_bytes(p, DTSS_CELLS_MAX, &to->cell_count);
	to->copy = cell_get_bytes(p, DTSS_LINK_FRAME_MAX, &to->copy_len);
	r->u.cells = room;
}

void answer_put_cells(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_cell_report *report = a->u.cells;

	wire_put64(out, report->version);
	wire_put64(out, report->cell);
	wire_put32(out, (uint32_t)report->cell_count);
	for (size_t i = 0; i < report->cell_count; i++) {
		const struct dtss_cell_view *from = report->cells[i];

		FIELDS_CELL_VIEW(FIELDS_PUT)
		wire_put_bytes(out, from->identity, sizeof from->identity);
	}
	wire_put32(out, (uint32_t)report->queue_count);
	for (size_t i = 0; i < report->queue_count; i++) {
		wire_put_string(out, report->queues[i]->queue);
		cell_put_bytes(out, report->queues[i]->cells, report->queues[i]->cell_count);
	}
	wire_put8(out, report->settings != NULL);
	if (report->settings != NULL)
		share_put_queue_settings(out, report->settings);
	cell_put_bytes(out, report->copy, report->copy_len);
}

static void cell_get_views(struct pass *p, struct dtss_cell_report *report)
{
	const size_t count = pass_count(p, DTSS_CELLS_MAX, DTSS_IDENTITY_LEN);
	const struct dtss_cell_view **list = pass_array(p, count, sizeof(const struct dtss_cell_view *));
	struct dtss_cell_view *views = pass_array(p, count, sizeof *views), first;

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_cell_view *to = views != NULL ? &views[i] : &first;
		const void *identity;

		to->size = sizeof *to;
		FIELDS_CELL_VIEW(FIELDS_GET)
		identity = wire_get_bytes(&p->in, sizeof to->identity);
		if (identity != NULL)
			memcpy(to->identity, identity, sizeof to->identity);
		if (list != NULL)
			list[i] = to;
	}
	report->cells = list;
	report->cell_count = count;
}

static void cell_get_queues(struct pass *p, struct dtss_cell_report *report)
{
	const size_t count = pass_count(p, DTSS_CELL_QUEUES_MAX, sizeof(uint64_t));
	const struct dtss_cell_queue **list = pass_array(p, count, sizeof(const struct dtss_cell_queue *));
	struct dtss_cell_queue *queues = pass_array(p, count, sizeof *queues), first;

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_cell_queue *to = queues != NULL ? &queues[i] : &first;

		to->size = sizeof *to;
		to->queue = pass_name(p, DTSS_NAME_LEN_MAX);
		to->cells = cell_get_bytes(p, DTSS_CELLS_MAX, &to->cell_count);
		if (list != NULL)
			list[i] = to;
	}
	report->queues = list;
	report->queue_count = count;
}

void answer_get_cells(struct pass *p, struct dtss_answer *a)
{
	struct dtss_cell_report *room = pass_array(p, 1, sizeof *room), first, *to = room != NULL ? room : &first;

	to->size = sizeof *to;
	to->version = wire_get64(&p->in);
	to->cell = wire_get64(&p->in);
	cell_get_views(p, to);
	cell_get_queues(p, to);
	to->settings = wire_in_range(&p->in, wire_get8(&p->in), 0, 1) ? share_get_queue_settings(p) : NULL;
	to->copy = cell_get_bytes(p, DTSS_LINK_FRAME_MAX, &to->copy_len);
	a->u.cells = room;
}
