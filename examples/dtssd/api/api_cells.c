/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_cells.h"

#include <stdio.h>
#include <string.h>
#include "common/token_secret.h"
#include "dtssd/member/membership.h"

#define NUMBERS_EXPECTED "an array of 1 to 256 cell numbers from 0 to 255"

/* ---- an array of cell numbers ---- */

static int numbers_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	const size_t count = json_array_size(value);
	uint8_t *numbers;

	if (count == 0 || count > DTSS_CELLS_MAX)
		return json_expected(r, DTSS_E_INVALID, NUMBERS_EXPECTED);
	if (!(numbers = json_reader_alloc(r, count, 1)))
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		const json_t *number = json_array_get(value, i);

		if (!json_is_integer(number) || json_integer_value(number) < 0 ||
		    json_integer_value(number) >= DTSS_CELLS_MAX)
			return json_expected(r, DTSS_E_INVALID, NUMBERS_EXPECTED);
		numbers[i] = (uint8_t)json_integer_value(number);
	}
	memcpy((char *)base + field->offset, (const void *)&numbers, sizeof numbers);
	memcpy((char *)base + field->count, &count, sizeof count);
	return 0;
}

static void numbers_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_cell_queue *queue = base;

	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < queue->cell_count; i++)
		text_number(t, queue->cells[i]);
	text_close(t, ']');
}

static json_t *numbers_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s,s:{s:s,s:i,s:i}}", "type", "array", "items", "type", "integer", "minimum", 0, "maximum",
			 DTSS_CELLS_MAX - 1);
}

static const struct json_kind kind_cell_numbers = { numbers_read, numbers_write, numbers_describe, NULL };

/* ---- the response ---- */

static const char *const state_names[] = { NULL, "up", "unreachable", "unknown", "restored" };
static const struct json_words states = { state_names, DTSS_CELL_UP, DTSS_CELL_RESTORED + 1 };

#define VIEW(member, its_kind, text)                                                                                   \
	.name = #member, .kind = &(its_kind), JSON_AT(struct dtss_cell_view, member), .about = (text)
static const struct json_field view_fields[] = {
	{ VIEW(number, kind_number, "Bits 40 to 47 of the cell's task IDs"), .flags = JSON_THERE },
	{ VIEW(url, kind_text, "The URLs of the cell's schedulers, separated by commas") },
	{ VIEW(state, kind_word, "unknown: the cell was not asked; restored: its store has not been accepted yet"),
	  .words = &states, .flags = JSON_THERE },
	{ VIEW(problem, kind_text, "Why the cell is not up") },
	{ VIEW(version, kind_number, "The version of the cell's copy of the map") },
	{ VIEW(unfinished, kind_number, "Number of unfinished tasks") },
	{ VIEW(schedules, kind_number, "Number of schedules") },
	{ VIEW(workers, kind_number, "Number of workers that are online") },
	{ VIEW(key_ttl_ms, kind_number,
	       "How long the cell remembers task keys. After a queue was placed: how much longer submitting to it with a key may need this cell") },
};
static const struct json_shape cell_view = { JSON_SHAPE("Cell", view_fields, struct dtss_cell_view), .tolerant = 1 };

static const struct json_field queue_fields[] = {
	{ .name = "name", .kind = &kind_text, JSON_AT(struct dtss_cell_queue, queue), .flags = JSON_THERE },
	{ .name = "cells",
	  .kind = &kind_cell_numbers,
	  JSON_MANY(struct dtss_cell_queue, cells, cell_count),
	  .flags = JSON_THERE },
};
static const struct json_shape cell_queue = { JSON_SHAPE("CellQueue", queue_fields, struct dtss_cell_queue),
					      .tolerant = 1 };

static const struct json_field map_fields[] = {
	{ JSON_MEMBER(struct dtss_cell_report, version), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Grows with every change of the map or the tokens; 0 if there is no map" },
	{ JSON_MEMBER(struct dtss_cell_report, cell), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "The cell that was added or removed, or else the responding cell" },
	{ .name = "cells",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_cell_report, cells, cell_count),
	  .flags = JSON_THERE | JSON_POINTERS,
	  .of = &cell_view },
	{ .name = "queues",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_cell_report, queues, queue_count),
	  .flags = JSON_THERE | JSON_POINTERS,
	  .of = &cell_queue,
	  .about = "All other queues live in cell 0" },
};
const struct json_shape api_cell_map = { JSON_SHAPE("CellMap", map_fields, struct dtss_cell_report), .tolerant = 1 };

static void answered(struct exchange *x, const struct dtss_answer *answer)
{
	reply_object(x, MHD_HTTP_OK, &api_cell_map, answer->u.cells);
}

/* ---- requests ---- */

#define ASKED(member, text)                                                                                            \
	.name = #member, .kind = &kind_text, JSON_AT(struct dtss_cell_request, member), .about = (text)
#define FORCE(text)                                                                                                    \
	.name = "force", .kind = &kind_truth, JSON_AT(struct dtss_cell_request, flags), .bit = DTSS_CELL_FORCE,        \
	.about = (text)
static const struct json_field new_fields[] = {
	{ ASKED(url, "The URLs of the cell's schedulers, separated by commas"), .flags = JSON_REQUIRED, .min = 1 },
	{ ASKED(token, "An admin token of that cell; it is used once, and not stored") },
	{ ASKED(own_url, "The URL at which other cells reach cell 0; only for the first cell that is added") },
	{ FORCE("Accept a restored store in place of the cell's earlier one") },
};
const struct json_shape api_cell_new = { JSON_SHAPE("NewCell", new_fields, struct dtss_cell_request) };

static const struct json_field removal_fields[] = {
	{ FORCE("Forget the cell's task keys; if the cell is unreachable, also give up its tasks and schedules") },
};
const struct json_shape api_cell_removal = { JSON_SHAPE("CellRemoval", removal_fields, struct dtss_cell_request) };

static const struct json_field placement_fields[] = {
	{ .name = "cells",
	  .kind = &kind_cell_numbers,
	  JSON_MANY(struct dtss_cell_request, cells, cell_count),
	  .flags = JSON_REQUIRED },
};
const struct json_shape api_queue_placement = { JSON_SHAPE("QueuePlacement", placement_fields,
							   struct dtss_cell_request) };

/* Writes the list without final slashes. Returns 0, or the error in p. */
static int urls_check(const char *field, const char *list, char ret[DTSS_CELL_URL_MAX + 1], struct problem *p)
{
	size_t len = 0, count = 0;

	if (strlen(list) > DTSS_CELL_URL_MAX)
		return problem_field(p, DTSS_E_TOO_BIG, field, "at most 2047 bytes");
	for (const char *at = list; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
		char one[DTSS_CELL_URL_MAX + 1];
		struct advertise parsed;
		const char *rule;

		snprintf(one, sizeof one, "%.*s", (int)strcspn(at, ","), at);
		rule = advertise_parse(&parsed, one);
		if (!rule && (++count > DTSS_MEMBERS_MAX || strncmp(one, list, strlen("https")) != 0))
			rule = "expected at most 32 URLs, all with http or all with https";
		if (rule) {
			problem_set(p, DTSS_E_INVALID, "%s: %s", field, rule);
			snprintf(p->field, sizeof p->field, "%s", field);
			return p->code;
		}
		len += (size_t)snprintf(ret + len, DTSS_CELL_URL_MAX + 1 - len, "%s%s", len ? "," : "", parsed.url);
	}
	return 0;
}

static int is_loopback(const char *url)
{
	return strstr(url, "://localhost") || strstr(url, "://[::1]") || strstr(url, "://127.");
}

/* The name by which the client reached this scheduler is the best guess, because a TLS certificate must cover it. */
static const char *guess_own_url(const struct exchange *x, const char *cell_url, struct advertise *ret)
{
	const char *host = exchange_header(x, MHD_HTTP_HEADER_HOST);
	const struct server *s = x->server;
	char url[2 * DTSS_MEMBER_URL_MAX];
	struct problem p;

	if (s->membership)
		return s->membership->advertise.url;
	snprintf(url, sizeof url, "%s://%s", s->tls ? "https" : "http", host ? host : "");
	if (!x->peer->near && !advertise_parse(ret, url) && (!is_loopback(url) || is_loopback(cell_url)))
		return ret->url;
	return s->listening && advertise_default(ret, s->listening, &p) == 0 ? ret->url : NULL;
}

static void ask(struct exchange *x, struct dtss_cell_request *cells)
{
	struct dtss_request request = { .type = DTSS_REQUEST_CELLS, .u.cells = cells };

	cells->size = sizeof *cells;
	exchange_fetch(x, &request, answered);
}

static int ask_to_add(struct exchange *x, struct dtss_cell_request cells, struct problem *p)
{
	char url[DTSS_CELL_URL_MAX + 1], own_url[DTSS_CELL_URL_MAX + 1];
	struct advertise guess;
	struct token token;

	if (urls_check("url", cells.url, url, p) != 0 || (cells.token && token_set(&token, cells.token, p) != 0) ||
	    (cells.own_url && urls_check("own_url", cells.own_url, own_url, p) != 0))
		return p->code;
	cells.url = url;
	cells.flags |= cells.own_url ? DTSS_CELL_OWN_URL : 0;
	cells.own_url = cells.own_url ? own_url : guess_own_url(x, url, &guess);
	ask(x, &cells);
	return 0;
}

static void change(struct exchange *x, struct dtss_cell_request cells)
{
	struct json_reader r = { 0 };
	json_t *body = x->body_len ? json_read_text(&r, x->body, x->body_len) : json_read_text(&r, "{}", 2);
	int rc = body ? json_read(&r, body, x->route->takes, &cells) : -1;
	uint8_t secret[DTSS_CELL_SECRET_LEN];

	cells.secret = cells.op != DTSS_CELL_PLACE ? secret : NULL;
	if (rc == 0 && cells.secret && token_secret_random(secret, sizeof secret) != 0)
		rc = problem_set(&r.problem, DTSS_E_IO, "cannot generate a secret: the system has no random numbers");
	if (rc == 0 && cells.op == DTSS_CELL_ADD)
		rc = ask_to_add(x, cells, &r.problem);
	else if (rc == 0)
		ask(x, &cells);
	if (rc != 0)
		reply_problem(x, &r.problem);
	json_reader_fini(&r);
	json_decref(body);
}

void api_cells_list(struct exchange *x)
{
	ask(x, &(struct dtss_cell_request){ .op = DTSS_CELL_LIST });
}

void api_queue_cells_get(struct exchange *x)
{
	ask(x, &(struct dtss_cell_request){ .op = DTSS_CELL_LIST, .queue = x->segment });
}

void api_cell_add(struct exchange *x)
{
	change(x, (struct dtss_cell_request){ .op = DTSS_CELL_ADD });
}

void api_cell_remove(struct exchange *x)
{
	int64_t cell;

	if (option_number(x->segment, 0, DTSS_CELLS_MAX - 1, &cell) == 0) {
		change(x, (struct dtss_cell_request){ .op = DTSS_CELL_REMOVE, .cell = (uint64_t)cell });
		return;
	}
	reply_field(x, DTSS_E_INVALID, "cell", "a cell number from 0 to 255");
}

void api_queue_cells(struct exchange *x)
{
	change(x, (struct dtss_cell_request){ .op = DTSS_CELL_PLACE, .queue = x->segment });
}
