/* SPDX-License-Identifier: MIT */
#include "dtss/events/event_cells.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/events/event_print.h"
#include "dtss/view/view.h"

#define DIGITS "0123456789"

/* Reads ":STORE". Returns the text after it, or all of the text if it starts with something else. */
static const char *parse_store(const char *text, struct event_cell *cell)
{
	if (text[0] != ':' || strspn(text + 1, DIGITS "abcdef") != EVENT_STORE_DIGITS)
		return text;
	memcpy(cell->store, text + 1, EVENT_STORE_DIGITS);
	return text + 1 + EVENT_STORE_DIGITS;
}

/* Reads "NUMBER" or "NUMBER:STORE". Returns the text after it, or NULL. */
static const char *parse_position(const char *text, struct event_cell *ret)
{
	const size_t len = strspn(text, DIGITS);

	*ret = (struct event_cell){ .after = strtoll(text, NULL, 10), .is_given = 1 };
	return len > 0 && len <= 15 ? parse_store(text + len, ret) : NULL;
}

int event_cells_parse(struct event_cells *cells, const char *text)
{
	struct event_cell only;
	const char *end = parse_position(text, &only);

	if (end && !end[0]) {
		cells->all[0] = only;
		cells->is_number = !only.store[0];
		return 0;
	}
	do {
		const size_t digits = strspn(text, DIGITS);
		const unsigned long cell = strtoul(text, NULL, 10);

		if (digits == 0 || text[digits] != ':' || cell >= DTSS_CELLS_MAX || cells->all[cell].is_given)
			return -1;
		text = parse_position(text + digits + 1, &cells->all[cell]);
	} while (text && *text++ == ',');
	return text && text[-1] == '\0' ? 0 : -1;
}

/* Returns the next event of the response, which the caller releases, and its cell. NULL: there is no further one. */
static json_t *next_event(struct event_cells *cells, char **rest, struct event_cell **ret_cell)
{
	const char *line = strsep(rest, "\n");
	json_t *event = line && line[0] ? json_loads(line, 0, NULL) : NULL;

	*ret_cell = &cells->all[(size_t)task_number(event, "cell") % DTSS_CELLS_MAX];
	return event;
}

static void store_of(const json_t *event, char ret[EVENT_STORE_DIGITS + 1])
{
	(void)snprintf(ret, EVENT_STORE_DIGITS + 1, "%s", task_text(event, "store"));
}

int event_cells_find(struct event_cells *cells, struct reader *r)
{
	struct event_cell *cell;
	int count = 0;

	if (reader_get(r, "/events?cursor=latest") != 0)
		return -1;
	for (char *rest = r->call.len ? r->call.text : NULL; rest;) {
		json_t *event = next_event(cells, &rest, &cell);

		if (json_object_get(event, "cell")) {
			cell->is_known = 1;
			cell->latest = task_number(event, "seq");
			store_of(event, cell->latest_store);
		}
		json_decref(event);
	}
	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		cells->all[i].is_missing = cells_response_lacks(i);
		cells->all[i].is_known |= cells->all[i].is_missing;
		count += cells->all[i].is_known;
	}
	cells->is_single = count == 1 && cells->all[0].is_known;
	return count > 0 ? 0 : call_tell_quiet(r->cli, &r->call);
}

/* For messages. The text is valid until the next call. */
static const char *in_cell(const struct event_cells *cells, unsigned number)
{
	static char text[32];

	(void)snprintf(text, sizeof text, " in cell %u", number);
	return cells->is_single ? "" : text;
}

/* ---- the last events ---- */

/* Both arrays are in the order of their cells' logs. The times have a fixed width. */
static void merge_by_time(json_t *all, const json_t *more)
{
	size_t at = 0, i;
	json_t *event;

	json_array_foreach (more, i, event) {
		while (at < json_array_size(all) &&
		       strcmp(task_text(json_array_get(all, at), "time"), task_text(event, "time")) <= 0)
			at++;
		if (json_array_insert(all, at++, event) != 0)
			abort(); /* as in table_add() */
	}
}

static enum outcome add_tail(const struct event_cells *cells, struct reader *r, unsigned number, json_t *all)
{
	const struct event_cell *cell = &cells->all[number];
	const unsigned selected = r->call.cell;
	json_t *found = json_array(), *event;
	enum outcome outcome;
	size_t i;

	r->call.cell = CALL_CELL(number);
	outcome = read_tail(r, cell->latest, found);
	r->call.cell = selected;
	if (outcome == READ_OK && r->searched_from > 0)
		say("searched only the events after number %lld%s; use --after to start earlier",
		    (long long)r->searched_from, in_cell(cells, number));
	json_array_foreach (found, i, event)
		if ((!cells->is_single && json_object_set_new(event, "cell", json_integer(number)) != 0) ||
		    json_object_set_new(event, "store", json_string(cell->store)) != 0)
			abort();
	merge_by_time(all, found);
	json_decref(found);
	return outcome;
}

static enum outcome print_tail(struct event_cells *cells, struct reader *r)
{
	json_t *all = json_array();
	enum outcome outcome = READ_OK;

	for (unsigned i = 0; i < DTSS_CELLS_MAX && outcome == READ_OK; i++) {
		struct event_cell *cell = &cells->all[i];

		cell->after = cell->is_missing ? -1 : cell->latest;
		memcpy(cell->store, cell->latest_store, sizeof cell->store);
		if (cell->is_known && !cell->is_missing)
			outcome = add_tail(cells, r, i, all);
	}
	if (outcome == READ_OK)
		outcome = print_last(r->cli, all);
	json_decref(all);
	return outcome;
}

/* ---- pages ---- */

static void note_missing(struct event_cells *cells, const struct reader *r)
{
	int is_incomplete = 0;

	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		struct event_cell *cell = &cells->all[i];

		if (r->cli->follow && cell->is_missing && !cells_response_lacks(i))
			say("cell %u is reachable again%s", i,
			    cell->after < 0 ? "; its earlier events are not shown" : "");
		else if (r->cli->follow && !cell->is_missing && cells_response_lacks(i))
			say("cell %u is unreachable; continuing with the other cells", i);
		cell->is_missing = cells_response_lacks(i);
		is_incomplete |= cell->is_missing && cell->is_known;
	}
	if (r->cli->follow || !is_incomplete)
		cells_forget(); /* The user has been told. */
}

/* A cell that the cursor lacks starts at its first event, which is right for one that was added meanwhile. */
static void write_path(const struct event_cells *cells, const struct reader *r, struct text *path)
{
	const char *separator = "/events?names=1&cursor=";
	char entry[80];

	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		const struct event_cell *cell = &cells->all[i];

		if (cell->after < 0)
			(void)snprintf(entry, sizeof entry, "%s%u:latest", separator, i);
		else if (cell->store[0])
			(void)snprintf(entry, sizeof entry, "%s%u:%lld:%s", separator, i, (long long)cell->after,
				       cell->store);
		else if (i == 0 || cell->is_given)
			(void)snprintf(entry, sizeof entry, "%s%u:0", separator, i);
		else
			continue;
		text_add(path, entry, strlen(entry));
		separator = ",";
	}
	text_add(path, r->query, strlen(r->query) + 1);
	if (path->failed)
		abort();
}

/* Prints one page. *ret_count is the number of events by which the positions have moved. */
static enum outcome print_page(struct event_cells *cells, struct reader *r, json_int_t *ret_count)
{
	struct text path = { 0 };
	struct event_cell *cell;
	json_t *event;
	int rc;

	*ret_count = 0;
	write_path(cells, r, &path);
	rc = reader_get(r, path.bytes);
	text_fini(&path);
	if (rc != 0)
		return r->call.status == HTTP_GONE ? READ_GONE : READ_FAILED;
	note_missing(cells, r);
	for (char *rest = r->call.len ? r->call.text : NULL; (event = next_event(cells, &rest, &cell));) {
		*ret_count += task_number(event, "seq") - cell->after;
		cell->after = task_number(event, "seq");
		store_of(event, cell->store);
		if (cells->is_single && cell == cells->all)
			(void)json_object_del(event, "cell");
		if (event_is_shown(event))
			event_print(r->cli, event);
		json_decref(event);
	}
	return fflush(stdout) == 0 ? READ_OK : READ_FAILED;
}

static int is_behind(const struct event_cells *cells)
{
	for (const struct event_cell *cell = cells->all; cell < cells->all + DTSS_CELLS_MAX; cell++)
		if (!cell->is_missing && cell->after < cell->latest)
			return 1;
	return 0;
}

/* Returns the cell whose events the error reports as evicted, or DTSS_CELLS_MAX or more. */
static unsigned long evicted_cell(const struct reader *r)
{
	return call_reason(&r->call) == DTSS_REASON_EVENTS_EVICTED ? (unsigned long)task_number(r->call.json, "cell") :
								     DTSS_CELLS_MAX;
}

/* The warning comes after the new position is known, so that every event after the warning is printed. */
static enum outcome follow_page(struct event_cells *cells, struct reader *r, json_int_t *ret_count)
{
	json_int_t skipped[DTSS_CELLS_MAX] = { 0 }; /* 1 more than the position that was given up */
	enum outcome outcome;
	unsigned long number;

	while ((outcome = print_page(cells, r, ret_count)) == READ_GONE &&
	       (number = evicted_cell(r)) < DTSS_CELLS_MAX && cells->all[number].after >= 0) {
		skipped[number] = cells->all[number].after + 1;
		cells->all[number].after = -1;
	}
	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++)
		if (skipped[i])
			say("the events after number %lld%s are no longer stored; continuing with the new events",
			    (long long)skipped[i] - 1, in_cell(cells, i));
	return outcome;
}

/* A restored store gives the numbers after its backup to other events. Returns 1 after printing an error. */
static int refuses_bare_number(const struct event_cells *cells, unsigned number)
{
	const struct event_cell *cell = &cells->all[number];
	char prefix[16] = "";

	if (cell->after == 0 || cell->store[0])
		return 0;
	if (!cells->is_single)
		(void)snprintf(prefix, sizeof prefix, "%u:", number);
	if (!cell->latest_store[0] || (cells->is_number && !cells->is_single))
		say("--after: expected CELL:NUMBER:STORE for each cell, as dtss events prints it, such as " EVENT_CELLS_EXAMPLE);
	else
		say("--after: event number %lld needs its store, because a restore reuses numbers; copy the position "
		    "from dtss events, or write %s%lld:%s if there was no restore since that event",
		    (long long)cell->after, prefix, (long long)cell->after, cell->latest_store);
	return 1;
}

enum outcome event_cells_print(struct event_cells *cells, struct reader *r, int has_after)
{
	enum outcome outcome = READ_OK;
	json_int_t count = 1;

	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		if (refuses_bare_number(cells, i))
			return READ_FAILED;
		if (cells->all[i].store[0] && !cells->all[i].is_known && !r->call.cell)
			say("warning: cell %u is not in the deployment any more, so its later events are missing", i);
		if (cells->all[i].is_missing && r->cli->follow)
			say("cell %u is unreachable; continuing with the other cells", i);
	}
	if (!has_after)
		outcome = print_tail(cells, r);
	while (has_after && outcome == READ_OK && count > 0 && (outcome = print_page(cells, r, &count)) == READ_OK &&
	       is_behind(cells))
		;
	while (outcome == READ_OK && r->cli->follow) {
		outcome = follow_page(cells, r, &count);
		if (count < EVENTS_RANGE_MIN)
			usleep(EVENTS_POLL_MS * 1000);
	}
	if (outcome == READ_GONE)
		call_tell(r->cli, &r->call);
	return outcome;
}
