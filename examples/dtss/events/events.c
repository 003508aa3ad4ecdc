/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/base/cli.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/events/event_cells.h"
#include "dtss/events/event_print.h"
#include "dtss/view/view.h"

/* dtss events. It polls, and so shares the handling of restarts and failovers with all other commands. */

/* Returns 0 with the response in r->call, or -1. An error is printed unless its status is 410. */
int reader_get(struct reader *r, const char *path)
{
	int rc = r->cli->follow ? call_persist_lines(r->cli, &r->call, "GET", path, NULL) :
				  call_fetch(r->cli, &r->call, path);

	if (rc != 0 && r->call.status && r->call.status != HTTP_GONE)
		call_tell(r->cli, &r->call);
	return rc;
}

/* Examines up to limit further events. Those to show are appended to found. */
static enum outcome read_page(struct reader *r, json_int_t limit, json_t *found)
{
	char path[CALL_PATH_MAX + 96], *rest;

	snprintf(path, sizeof path, "/events?names=1&after=%lld&limit=%lld%s", (long long)r->after,
		 (long long)(limit < DTSS_EVENTS_MAX ? limit : DTSS_EVENTS_MAX), r->query);
	if (reader_get(r, path) != 0)
		return r->call.status == HTTP_GONE ? READ_GONE : READ_FAILED;
	for (char *line = r->call.len ? strtok_r(r->call.text, "\n", &rest) : NULL; line;
	     line = strtok_r(NULL, "\n", &rest)) {
		json_t *event = json_loads(line, 0, NULL);

		if (task_number(event, "seq") <= r->after) {
			say("server at %s sent an invalid event; check --url or DTSS_URL", r->cli->url);
			json_decref(event);
			return READ_FAILED;
		}
		r->after = task_number(event, "seq");
		if (event_is_shown(event) && json_array_append(found, event) != 0)
			abort(); /* as in table_add() */
		json_decref(event);
	}
	return READ_OK;
}

static enum outcome read_range(struct reader *r, json_int_t after, json_int_t last, json_t *found)
{
	enum outcome outcome = READ_OK;

	r->after = after;
	do {
		after = r->after;
		outcome = read_page(r, last > after ? last - after : 1, found);
	} while (outcome == READ_OK && r->after > after && r->after < last);
	return outcome;
}

/* The log can be read only forwards, so this reads earlier and earlier ranges. They shrink where the stored events begin. */
enum outcome read_tail(struct reader *r, json_int_t latest, json_t *all)
{
	const size_t wanted = r->cli->tail ? r->cli->tail : EVENTS_TAIL;
	json_int_t start = latest, size = EVENTS_RANGE_MIN, size_max = DTSS_EVENTS_MAX;
	enum outcome outcome = READ_OK;
	size_t count = 0;

	while (outcome != READ_FAILED && count < wanted && start > 0 && size > 0 &&
	       latest - start < EVENTS_SEARCH_MAX) {
		json_t *found = json_array();

		size = size < start ? size : start;
		outcome = read_range(r, start - size, start, found);
		if (outcome == READ_OK) {
			if (json_array_extend(found, all) != 0 || json_array_clear(all) != 0 ||
			    json_array_extend(all, found) != 0)
				abort();
			count = json_array_size(all);
			start -= size;
			size = size * 4 < size_max ? size * 4 : size_max;
		} else {
			size = size_max = size / 2;
		}
		json_decref(found);
	}
	r->searched_from = count < wanted && size > 0 ? start : 0;
	r->after = latest;
	return outcome == READ_FAILED ? READ_FAILED : READ_OK;
}

enum outcome print_last(const struct cli *cli, const json_t *events)
{
	const size_t wanted = cli->tail ? cli->tail : EVENTS_TAIL, count = json_array_size(events);

	for (size_t i = count > wanted ? count - wanted : 0; i < count; i++)
		event_print(cli, json_array_get(events, i));
	return fflush(stdout) == 0 ? READ_OK : READ_FAILED;
}

/* Returns 0, or -1 after printing an error. */
static int prepare_query(struct reader *r)
{
	static char id_text[24];
	const char *task = filter_value(r->cli, "task");
	const json_int_t id = task ? operand_id(r->cli, task) : -1;

	if (id == 0)
		return -1;
	if (task) {
		snprintf(id_text, sizeof id_text, "%lld", (long long)id);
		(void)filter_drop(r->cli, "task");
		(void)filter_set(r->cli, "task", id_text);
		r->call.cell = CALL_CELL(DTSS_TASK_CELL((uint64_t)id)); /* No other cell has events of this task. */
	}
	return filter_query(r->cli, r->query);
}

int command_events(struct cli *cli)
{
	struct reader r = { .cli = cli, .call.quiet = 1 };
	const char *after_text = filter_value(cli, "after");
	enum outcome outcome = READ_FAILED;
	struct event_cells cells = { 0 };

	if (after_text && event_cells_parse(&cells, after_text) != 0)
		return options_refuse("dtss events",
				      "--after %s: expected 0, or a position as dtss events prints it, such as "
				      "1041:9f2c41d0 or, with several cells, " EVENT_CELLS_EXAMPLE,
				      after_text);
	if (after_text && cli->tail)
		return options_refuse("dtss events", "--tail cannot be combined with --after");
	(void)filter_drop(cli, "after");
	if (prepare_query(&r) == 0 && event_cells_find(&cells, &r) == 0)
		outcome = event_cells_print(&cells, &r, after_text != NULL);
	call_fini(&r.call);
	return outcome == READ_OK && !cli->follow ? CLI_OK : CLI_FAILED;
}
