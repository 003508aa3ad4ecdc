/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <stdlib.h>
#include <dtss.h>
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/runs.h"
#include "dtss/output/table.h"
#include "dtss/tasks/columns.h"
#include "dtss/tasks/rows.h"

/*
 * Who reads everything gets each task as it comes, the oldest first. To be sorted they are all gathered first. Otherwise the
 * newest are asked for, and shown the other way round: where a person looks is the end.
 */
struct list {
	struct cli *cli;
	struct columns columns;
	struct rows rows;
	struct table table;
	int gather;        /* into rows */
	uint64_t until_ms; /* so long those are counted that a terminal does not show; 0: they are not */
	int uncounted;     /* there were more then */
	size_t printed;
};

/* ---- out ---- */

static void print_cells(struct list *list, const char *const *cells)
{
	if (list->cli->json) {
		if (!list->cli->json_lines)
			fputs(list->printed ? "," : "{\"tasks\":[", stdout);
		output_json(stdout, cells[0], list->cli->terminal);
		if (list->cli->json_lines)
			putchar('\n');
	} else {
		table_add(&list->table, cells);
	}
	list->printed++;
}

static void print_rows(struct list *list, int backwards)
{
	const char *cells[COLUMNS_MAX];

	rows_sort(&list->rows);
	for (size_t i = 0; i < list->rows.count; i++) {
		const char *at = list->rows.all[backwards ? list->rows.count - 1 - i : i];

		for (size_t j = 0; j < list->rows.cells; j++, at = row_next(at))
			cells[j] = at;
		print_cells(list, cells);
	}
}

static void print_end(struct list *list, int sorted)
{
	size_t more = list->rows.seen - list->rows.count;

	if (!list->cli->json)
		table_print(&list->table);
	else if (!list->cli->json_lines)
		printf("%s],\"next\":null}\n", list->printed ? "" : "{\"tasks\":[");
	if (!list->cli->terminal || list->cli->limit || more == 0)
		return;
	fflush(stdout);
	fprintf(stderr, "showing the %s %zu of %s%zu tasks; use --limit to see more, or a pipe to get all\n",
		sorted ? "first" : "newest", list->rows.count, list->uncounted ? "more than " : "", list->rows.seen);
}

/* ---- in ---- */

/* Scripts store and search this output, so it must not contain a job's arguments. The caller frees the text. */
static char *dump_task(json_t *task)
{
	json_t *shown = json_copy(task);
	char *dump;

	(void)json_object_del(shown, "args_preview");
	dump = json_dumps(shown, JSON_COMPACT);
	if (!dump)
		abort(); /* as in table_add() */
	json_decref(shown);
	return dump;
}

static int take(void *ctx, json_t *task)
{
	struct list *list = ctx;
	char texts[COLUMNS_MAX][COMMAND_TEXT_MAX], *dump = NULL;
	const char *cells[COLUMNS_MAX];

	if (list->gather && !list->rows.sort && list->rows.count == list->rows.limit) {
		list->rows.seen++;
		list->uncounted = list->rows.seen > LIST_COUNT_MIN && clock_ms() >= list->until_ms;
		return list->uncounted;
	}
	if (list->cli->json)
		cells[0] = dump = dump_task(task);
	for (size_t i = 0; i < list->columns.count && !dump; i++) {
		const struct column *column = list->columns.all[i];

		columns_load_queues(list->cli, column, task);
		column->show(column, task, list->cli->terminal, texts[i], sizeof texts[i]);
		cells[i] = texts[i];
	}
	if (list->gather)
		rows_add(&list->rows, task, cells);
	else
		print_cells(list, cells);
	free(dump);
	return list->gather && !list->rows.sort && list->until_ms == 0 && list->rows.count == list->rows.limit;
}

/* Elsewhere, as in dtss retry and --notify-on, "failed" covers these states too. */
static void tell_other_failures(struct cli *cli)
{
	if (!filter_states(cli, " failed ") || filter_value(cli, "cause") || fflush(stdout) != 0)
		return;
	(void)filter_drop(cli, "state");
	if (!filter_set(cli, "state", "expired,quarantined") && pages_first_id(cli) > 0)
		say("expired or quarantined tasks are not listed; use --state failed,expired,quarantined");
}

static int lists_indices(const struct cli *cli)
{
	return cli->indices || filter_value(cli, "array") || filter_value(cli, "label") ||
	       filter_value(cli, "worker") || filter_is_by_error(cli);
}

int command_ls(struct cli *cli)
{
	struct list list = { .cli = cli, .table.cli = cli };
	int sorted = cli->sort.count > 0, rc;

	filter_retried(cli);
	if (!lists_indices(cli))
		(void)filter_set(cli, "indices", "no");
	if (cli->columns.count > 0)
		list.columns = cli->columns;
	else
		columns_choose(&list.columns, cli);
	for (size_t i = 0; i < list.columns.count; i++) {
		list.table.heads[i] = list.columns.all[i]->head;
		list.table.wide |= (unsigned)list.columns.all[i]->is_wide << i;
	}
	list.table.last_is_optional = cli->columns.count == 0;
	list.table.columns = list.columns.count;
	list.rows.cells = cli->json ? 1 : list.columns.count;
	list.rows.sort = sorted ? &cli->sort : NULL;
	list.rows.limit = cli->limit ? cli->limit : cli->terminal ? LIST_PAGE_SHOWN : 0;
	list.until_ms = cli->terminal && !cli->limit ? clock_ms() + LIST_COUNT_MS : 0;
	list.gather = sorted || list.rows.limit > 0;
	rc = sorted || !list.gather ? pages_each(cli, sorted ? PAGES_OLDEST : PAGES_EARLIEST, take, &list) :
				      pages_each(cli, PAGES_NEWEST, take, &list);
	if (rc == 0) {
		print_rows(&list, !sorted);
		print_end(&list, sorted);
	}
	if (rc == 0 && filter_value(cli, "group"))
		(void)runs_tell_removed(cli, filter_value(cli, "group"));
	if (rc == 0)
		tell_other_failures(cli);
	rows_fini(&list.rows);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
