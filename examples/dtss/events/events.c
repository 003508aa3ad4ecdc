/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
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

/* Returns the number of the latest event, or -1 after printing an error. */
static json_int_t read_latest(struct reader *r)
{
	json_int_t seq = reader_get(r, "/stats") == 0 ? task_number(r->call.json, "seq") : -1;

	if (seq < 0 && call_succeeded(&r->call))
		call_tell(r->cli, &r->call);
	return seq;
}

/* Examines up to limit further events. Those to show are appended to found or, if that is NULL, printed. */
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
		if (event_is_shown(event) && !found)
			event_print(r->cli, event);
		else if (event_is_shown(event) && json_array_append(found, event) != 0)
			abort(); /* as in table_add() */
		json_decref(event);
	}
	return fflush(stdout) == 0 ? READ_OK : READ_FAILED; /* main() reports write errors. */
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

static enum outcome print_tail(struct reader *r, json_int_t latest)
{
	json_t *all = json_array();
	const enum outcome outcome = read_tail(r, latest, all) == READ_OK ? print_last(r->cli, all) : READ_FAILED;

	json_decref(all);
	if (outcome == READ_OK && r->searched_from > 0)
		say("searched only the events after number %lld; use --after to start earlier",
		    (long long)r->searched_from);
	return outcome;
}

/* Returns only after an error. */
static void follow(struct reader *r)
{
	for (;;) {
		const json_int_t before = r->after;
		const enum outcome outcome = read_page(r, DTSS_EVENTS_MAX, NULL);

		if (outcome == READ_FAILED || (outcome == READ_GONE && (r->after = read_latest(r)) < 0))
			return;
		if (outcome == READ_GONE)
			say("the events after number %lld are no longer stored; continuing after number %lld",
			    (long long)before, (long long)r->after);
		if (r->after - before < EVENTS_RANGE_MIN)
			usleep(EVENTS_POLL_MS * 1000);
	}
}

/* An older scheduler would ignore the filters. Returns 0, or -1 after printing an error. */
static int check_filters(struct reader *r)
{
	if (reader_get(r, "/openapi.json") != 0)
		return -1;
	if (r->call.len > 0 && strstr(r->call.text, "\"worker_name\""))
		return 0;
	say("scheduler at %s is older than this dtss and cannot filter events; upgrade it, or omit the filters",
	    r->cli->url);
	return -1;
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
	return r->cli->filter_count > 0 && check_filters(r) != 0 ? -1 : filter_query(r->cli, r->query);
}

/* A scheduler before release 0.3 has no cursors. */
static enum outcome old_scheduler(struct reader *r, int64_t after)
{
	const json_int_t latest = read_latest(r);
	enum outcome outcome;

	if (latest < 0)
		return READ_FAILED;
	outcome = after >= 0 ? read_range(r, after, latest, NULL) : print_tail(r, latest);
	if (outcome == READ_GONE)
		call_tell(r->cli, &r->call);
	if (outcome == READ_OK && r->cli->follow)
		follow(r);
	return outcome;
}

int command_events(struct cli *cli)
{
	struct reader r = { .cli = cli, .call.quiet = 1 };
	const char *after_text = filter_value(cli, "after");
	enum outcome outcome = READ_FAILED;
	struct event_cells cells = { 0 };
	int count;

	if (after_text && event_cells_parse(&cells, after_text) != 0)
		return options_refuse("dtss events",
				      "--after %s: expected 0, or a position as dtss events prints it, such as "
				      "1041:9f2c41d0 or, with several cells, " EVENT_CELLS_EXAMPLE,
				      after_text);
	if (after_text && cli->tail)
		return options_refuse("dtss events", "--tail cannot be combined with --after");
	(void)filter_drop(cli, "after");
	count = prepare_query(&r) == 0 ? event_cells_find(&cells, &r) : -1;
	if (count > 0)
		outcome = event_cells_print(&cells, &r, after_text != NULL);
	else if (count == 0 && after_text && !cells.is_number)
		say("--after %s: scheduler at %s is older than this dtss and accepts only an event number", after_text,
		    cli->url);
	else if (count == 0)
		outcome = old_scheduler(&r, after_text ? cells.all[0].after : -1);
	call_fini(&r.call);
	return outcome == READ_OK && !cli->follow ? CLI_OK : CLI_FAILED;
}
