/* SPDX-License-Identifier: MIT */
#include "dtss/monitor/event_cells.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/monitor/event_print.h"
#include "dtss/tasks/view.h"

#define DIGITS "0123456789"

int event_cells_parse(struct event_cells *cells, const char *text)
{
	do {
		const size_t digits = strspn(text, DIGITS);
		const unsigned long cell = strtoul(text, NULL, 10);
		size_t len;

		if (digits == 0 || text[digits] != ':' || cell >= DTSS_CELLS_MAX || cells->all[cell].is_given)
			return -1;
		text += digits + 1;
		len = strspn(text, DIGITS);
		if (len == 0 || len > 15)
			return -1;
		cells->all[cell] = (struct event_cell){ .after = strtoll(text, NULL, 10), .is_given = 1 };
		text += len;
	} while (*text++ == ',');
	return text[-1] == '\0' ? 0 : -1;
}

/* Returns the next event of the response, which the caller releases, and its cell. NULL: there is no further one. */
static json_t *next_event(struct event_cells *cells, char **rest, struct event_cell **ret_cell)
{
	const char *line = strsep(rest, "\n");
	json_t *event = line && line[0] ? json_loads(line, 0, NULL) : NULL;

	*ret_cell = &cells->all[(size_t)task_number(event, "cell") % DTSS_CELLS_MAX];
	if (event)
		(void)snprintf((*ret_cell)->store, sizeof(*ret_cell)->store, "%s", task_text(event, "store"));
	return event;
}

int event_cells_find(struct event_cells *cells, struct reader *r)
{
	const char *const path = "/events?cursor=latest";
	struct event_cell *cell;
	int count = 0;

	if ((r->cli->follow ? call_persist_lines(r->cli, &r->call, "GET", path, NULL) :
			      call_fetch(r->cli, &r->call, path)) != 0)
		return r->call.status ? 0 : -1; /* The next request reports an error that is not about the cursor. */
	for (char *rest = r->call.len ? r->call.text : NULL; rest;) {
		json_t *event = next_event(cells, &rest, &cell);

		if (json_object_get(event, "cell")) {
			cell->is_known = 1;
			cell->latest = task_number(event, "seq");
		}
		json_decref(event);
	}
	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		cells->all[i].is_missing = cells_response_lacks(i);
		cells->all[i].is_known |= cells->all[i].is_missing;
		count += cells->all[i].is_known;
	}
	return count;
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

static enum outcome add_tail(struct reader *r, unsigned number, json_int_t latest, json_t *all)
{
	json_t *found = json_array(), *event;
	enum outcome outcome;
	size_t i;

	r->call.cell = CALL_CELL(number);
	outcome = read_tail(r, latest, found);
	r->call.cell = 0;
	if (outcome == READ_OK && r->searched_from > 0)
		say("in cell %u, searched only the events after number %lld; use --after to start earlier", number,
		    (long long)r->searched_from);
	json_array_foreach (found, i, event)
		if (json_object_set_new(event, "cell", json_integer(number)) != 0)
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
		if (cell->is_known && !cell->is_missing)
			outcome = add_tail(r, i, cell->latest, all);
	}
	if (outcome == READ_OK)
		outcome = print_last(r->cli, all);
	json_decref(all);
	return outcome;
}

/* ---- pages ---- */

static void note_missing(struct event_cells *cells, const struct reader *r)
{
	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		struct event_cell *cell = &cells->all[i];

		if (r->cli->follow && cell->is_missing && !cells_response_lacks(i))
			say("cell %u is reachable again%s", i,
			    cell->after < 0 ? "; its earlier events are not shown" : "");
		else if (r->cli->follow && !cell->is_missing && cells_response_lacks(i))
			say("cell %u is unreachable; continuing with the other cells", i);
		cell->is_missing = cells_response_lacks(i);
	}
	if (r->cli->follow)
		cells_forget(); /* The user has just been told. */
}

/* A cell that the cursor lacks starts at its first event, which is right for one that was added meanwhile. */
static void write_path(const struct event_cells *cells, const struct reader *r, struct text *path)
{
	const char *separator = "/events?names=1&cursor=";
	char entry[80];

	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		const struct event_cell *cell = &cells->all[i];

		if (cell->after < 0 || cell->lacks_store)
			(void)snprintf(entry, sizeof entry, "%s%u:latest", separator, i);
		else if (cell->after > 0)
			(void)snprintf(entry, sizeof entry, "%s%u:%lld:%s", separator, i, (long long)cell->after,
				       cell->store);
		else if (i == 0)
			(void)snprintf(entry, sizeof entry, "%s0:0", separator);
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
		if (cell->lacks_store) { /* It was unreachable at the start. This placeholder only tells its store. */
			cell->lacks_store = 0;
			cell->latest = task_number(event, "seq");
			++*ret_count;
			json_decref(event);
			continue;
		}
		*ret_count += task_number(event, "seq") - cell->after;
		cell->after = task_number(event, "seq");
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

/* The error names the cell whose events are gone. Returns 0 if it does not. */
static int skip_evicted(struct event_cells *cells, const struct reader *r)
{
	const char *const words = "for cell ", *at = strstr(task_text(r->call.json, "error"), words);
	const unsigned long number = at ? strtoul(at + strlen(words), NULL, 10) : DTSS_CELLS_MAX;

	if (number >= DTSS_CELLS_MAX)
		return 0;
	say("cell %lu no longer stores the events after number %lld; continuing with its new events", number,
	    (long long)cells->all[number].after);
	cells->all[number].after = -1;
	return 1;
}

enum outcome event_cells_print(struct event_cells *cells, struct reader *r, int has_after)
{
	enum outcome outcome = READ_OK;
	json_int_t count = 1;

	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++) {
		if (cells->all[i].is_given && !cells->all[i].is_known) {
			say("--after names cell %u, which is not among the selected cells; see dtss cell ls", i);
			return READ_FAILED;
		}
		cells->all[i].lacks_store = cells->all[i].is_missing && cells->all[i].after > 0;
		if (cells->all[i].is_missing && r->cli->follow)
			say("cell %u is unreachable; continuing with the other cells", i);
	}
	if (!has_after)
		outcome = print_tail(cells, r);
	while (has_after && outcome == READ_OK && count > 0 && (outcome = print_page(cells, r, &count)) == READ_OK &&
	       is_behind(cells))
		;
	while (outcome == READ_OK && r->cli->follow) {
		outcome = print_page(cells, r, &count);
		if (outcome == READ_GONE && skip_evicted(cells, r))
			outcome = READ_OK;
		if (count < EVENTS_RANGE_MIN)
			usleep(EVENTS_POLL_MS * 1000);
	}
	if (outcome == READ_GONE)
		call_tell(r->cli, &r->call);
	return outcome;
}
