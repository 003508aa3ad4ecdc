/* SPDX-License-Identifier: MIT */
#include "dtss/cell/cell.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/output/span.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

#define NUMBER_CAP 24
#define CHANGE_TIMEOUT_MS 60000 /* A change waits several times for a cell that has just become unreachable. */

static int is_unreachable(const json_t *cell)
{
	return strcmp(task_text(cell, "state"), "unreachable") == 0;
}

/* ---- dtss cell ls ---- */

static int is_up(const json_t *cell)
{
	return strcmp(task_text(cell, "state"), "up") == 0;
}

/* The response omits a number that is 0. */
static json_int_t count_of(const json_t *cell, const char *member)
{
	return json_integer_value(json_object_get(cell, member));
}

static int queue_lives_in(const json_t *queue, json_int_t cell)
{
	const json_t *number;
	size_t i;

	json_array_foreach (json_object_get(queue, "cells"), i, number)
		if (json_integer_value(number) == cell)
			return 1;
	return 0;
}

/* The caller frees the text. Cell 0 also has every queue without a placement. */
static struct text queue_names(const json_t *map, json_int_t cell)
{
	struct text names = { 0 };
	const json_t *queue;
	size_t i;

	text_add(&names, "*", cell == 0);
	json_array_foreach (json_object_get(map, "queues"), i, queue) {
		if (!queue_lives_in(queue, cell))
			continue;
		text_add(&names, ",", names.len > 0);
		text_add(&names, task_text(queue, "name"), strlen(task_text(queue, "name")));
	}
	text_add(&names, "", 1);
	return names;
}

static void add_row(struct table *t, const json_t *map, const json_t *cell)
{
	static const char *const members[] = { "number", "workers", "unfinished", "schedules" };
	const int is_behind = count_of(cell, "version") < task_number(map, "version");
	struct text queues = queue_names(map, task_number(cell, "number"));
	char numbers[4][NUMBER_CAP] = { "" };

	for (size_t i = 0; i < (is_unreachable(cell) ? 1 : 4); i++)
		snprintf(numbers[i], NUMBER_CAP, "%lld", (long long)count_of(cell, members[i]));
	table_add(t, (const char *[]){ numbers[0], is_up(cell) && is_behind ? "behind" : task_text(cell, "state"),
				       numbers[1], numbers[2], numbers[3], task_text(cell, "url"),
				       queues.bytes ? queues.bytes : "?" });
	text_fini(&queues);
}

int command_cell_ls(struct cli *cli)
{
	struct table table = { cli,
			       { "CELL", "STATE", "WORKERS", "UNFINISHED", "SCHEDULES", "URL", "QUEUES" },
			       .columns = 7 };
	struct call call = { 0 };
	int status = call_ask(cli, &call, "GET", "/cells", NULL) == 0 ? CLI_OK : CLI_FAILED;
	const json_t *cell, *cells = status == CLI_OK ? json_object_get(call.json, "cells") : NULL;
	const char *told = "(none)";
	size_t i;

	if (cells && cli->json)
		print_json(call.json);
	json_array_foreach (cli->json ? NULL : cells, i, cell)
		add_row(&table, call.json, cell);
	if (table.count > 0)
		table_print(&table);
	json_array_foreach (cells, i, cell) {
		if (is_up(cell) || strcmp(task_text(cell, "problem"), told) == 0)
			continue;
		told = task_text(cell, "problem"); /* A restored cell has one explanation for all cells. */
		say("%s", told);
		status = CLI_FAILED;
	}
	call_fini(&call);
	return status;
}

/* ---- changes ---- */

/* Returns "" if the map does not have the cell. */
static const char *url_of(const json_t *map, json_int_t number)
{
	const json_t *cell;
	size_t i;

	json_array_foreach (json_object_get(map, "cells"), i, cell)
		if (task_number(cell, "number") == number)
			return task_text(cell, "url");
	return "";
}

static void print_added(const struct cli *cli, const json_t *before, const json_t *after)
{
	const long long cell = task_number(after, "cell");

	if (!url_of(before, cell)[0])
		printf("added cell %lld\n", cell);
	else if (cli->force)
		printf("accepted the store of cell %lld\n", cell);
	else if (strcmp(url_of(before, cell), url_of(after, cell)) != 0)
		printf("changed the address of cell %lld\n", cell);
	else
		printf("cell %lld is already in the map\n", cell);
}

static void print_removed(const struct cli *cli, const json_t *before, const json_t *after)
{
	const json_t *cell;
	int is_complete = 1;
	size_t i;

	(void)cli;
	(void)before;
	printf("removed cell %lld\n", (long long)task_number(after, "cell"));
	json_array_foreach (json_object_get(after, "cells"), i, cell)
		is_complete &= !is_unreachable(cell);
	say(is_complete ?
		    "note: removing the cell replaced the secret that the cells share; back up the remaining cells, because older backups have the old secret" :
		    "note: the removed cell's secret stays valid until all remaining cells are reachable; back them up after that");
}

static void note_keys(const json_t *cell)
{
	char span[NUMBER_CAP];

	if (count_of(cell, "key_ttl_ms") == 0)
		return;
	span_text(count_of(cell, "key_ttl_ms") * 1000000, span, sizeof span);
	say("note: cell %lld still has task keys of this queue; for up to %s, submitting a workflow file, or with a key or an "
	    "Idempotency-Key header, can wait or fail while that cell is unreachable",
	    (long long)task_number(cell, "number"), span);
}

/* Takes over the body. print gets the map before the change, if the caller has it, and after it. Both may be NULL. */
static int change(struct cli *cli, const char *path, json_t *body, int prints_json, const json_t *before,
		  void (*print)(const struct cli *cli, const json_t *before, const json_t *after))
{
	struct call call = { .timeout_ms = CHANGE_TIMEOUT_MS };
	char *text = json_dumps(body, JSON_COMPACT);
	int status = text && call_ask(cli, &call, "POST", path, text) == 0 ? CLI_OK : CLI_FAILED;
	const json_t *cell, *cells = status == CLI_OK ? json_object_get(call.json, "cells") : NULL;
	size_t i;

	if (!text)
		say("cannot build the request: check that all arguments are valid UTF-8");
	if (cells && prints_json)
		print_json(call.json);
	else if (cells && print)
		print(cli, before, call.json);
	json_array_foreach (cells, i, cell) {
		const char *problem = task_text(cell, "problem");

		note_keys(cell);
		if (!is_unreachable(cell))
			continue;
		say("the change is saved, but cell %lld is unreachable and receives it only when cell 0 reaches it%s%s",
		    (long long)task_number(cell, "number"), problem[0] ? ": " : "", problem);
		status = CLI_FAILED;
	}
	call_fini(&call);
	free(text);
	json_decref(body);
	return status;
}

int command_cell_add(struct cli *cli)
{
	struct call before = { 0 };
	struct token token = { 0 };
	int status;

	if (cli->cell.token_file && token_read(&token, cli->cell.token_file, &cli->problem) != 0)
		return options_refuse("dtss cell add", "--cell-token-file: %s", cli->problem.sentence);
	if (!cli->json) /* If this request fails, the change reports the cause. */
		(void)call_round(cli, &before, "GET", "/cells", CALL_JSON, NULL);
	status = change(cli, "/cells",
			json_pack("{s:s,s:s*,s:s*,s:b}", "url", cli->operands[0], "token",
				  token.text[0] ? token.text : NULL, "own_url", cli->cell.own_url, "force", cli->force),
			cli->json, before.json, print_added);
	call_fini(&before);
	return status;
}

/* Only --force removes an unreachable cell, and the scheduler refuses to remove any other that has queues or work. */
static void note_losses(const struct cli *cli, const json_t *map, const json_t *cell)
{
	const long long number = task_number(cell, "number");
	const json_t *queue;
	size_t i;

	if (number == 0 || (is_unreachable(cell) && !cli->force))
		return;
	say("note: removing cell %lld loses its %sfinished tasks, workflow runs, usage and audit entries; they remain only in "
	    "that cell's store, so after_run waits for those runs again, and only a backfill with --force repeats them; "
	    "uploads that it may use are kept until you run 'dtss store gc --take-over'",
	    number, is_unreachable(cell) ? "unfinished tasks, schedules, " : "");
	json_array_foreach (is_unreachable(cell) ? json_object_get(map, "queues") : NULL, i, queue)
		if (queue_lives_in(queue, number) && json_array_size(json_object_get(queue, "cells")) == 1)
			say("note: the queue %s moves to cell 0 and is paused there, because its limits, defaults and caps are "
			    "lost; it refuses tasks until you restore them with 'dtss queue set' and run 'dtss queue resume'",
			    task_text(queue, "name"));
}

int command_cell_rm(struct cli *cli)
{
	struct call before = { .timeout_ms = CHANGE_TIMEOUT_MS };
	char path[CALL_PATH_MAX];
	const json_t *entry;
	size_t i;
	int rc;
	int64_t cell;

	if (option_number(cli->operands[0], 0, DTSS_CELLS_MAX - 1, &cell) != 0)
		return options_refuse("dtss cell rm", "expected a cell number from 0 to 255, not \"%s\"",
				      cli->operands[0]);
	rc = call_ask(cli, &before, "GET", "/cells", NULL);
	json_array_foreach (rc == 0 ? json_object_get(before.json, "cells") : NULL, i, entry)
		if (task_number(entry, "number") == cell)
			note_losses(cli, before.json, entry);
	call_fini(&before);
	if (rc != 0)
		return CLI_FAILED;
	snprintf(path, sizeof path, "/cells/%d/remove", (int)cell);
	return change(cli, path, json_pack("{s:b}", "force", cli->force), cli->json, NULL, print_removed);
}

int cell_place_queue(struct cli *cli, const char *path, int prints)
{
	const char *numbers = strcmp(cli->cell.numbers, "none") == 0 ? "0" : cli->cell.numbers;
	json_t *cells = json_array();

	for (const char *at = numbers; at; at = strchr(at, ',') ? strchr(at, ',') + 1 : NULL) {
		char one[NUMBER_CAP];
		int64_t cell;

		snprintf(one, sizeof one, "%.*s", (int)strcspn(at, ","), at);
		if (option_number(one, 0, DTSS_CELLS_MAX - 1, &cell) != 0) {
			json_decref(cells);
			return options_refuse("dtss queue set",
					      "--cells %s: expected cell numbers from 0 to 255, such as 0,1",
					      cli->cell.numbers);
		}
		if (json_array_append_new(cells, json_integer(cell)) != 0) {
			json_decref(cells);
			cells = NULL; /* change() reports the lack of memory. */
		}
	}
	return change(cli, path, json_pack("{s:o}", "cells", cells), prints && cli->json, NULL, NULL);
}
