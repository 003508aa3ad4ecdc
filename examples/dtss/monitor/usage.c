/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "common/rfc3339.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

/* dtss usage */
#define HOUR_MS 3600000
#define DAY_NS (INT64_C(1000000) * DTSS_USAGE_DAY_MS)

static const struct {
	const char *member, *head;
	enum { KEY, COUNT, HOURS } kind;
} fields[] = {
	{ "day", "DAY", KEY },
	{ "owner", "OWNER", KEY },
	{ "queue", "QUEUE", KEY },
	{ "tasks", "TASKS", COUNT },
	{ "attempts", "ATTEMPTS", COUNT },
	{ "wall_ms", "WALL-H", HOURS },
	{ "cpu_reserved_ms", "CPU-H", HOURS },
	{ "cpu_used_ms", "CPU-USED-H", HOURS },
	{ "memory_gib_ms", "MEM-GIB-H", HOURS },
	{ "gpu_ms", "GPU-H", HOURS },
};

/* label replaces the first key, unless it is NULL. */
static void add_row(struct table *t, const json_t *row, const char *label)
{
	const char *by = filter_value(t->cli, "by"), *cells[LENGTH(fields)];
	char numbers[LENGTH(fields)][32];

	t->columns = 0;
	for (size_t i = 0; i < LENGTH(fields); i++) {
		const double value = (double)task_number(row, fields[i].member);

		if (fields[i].kind == KEY && !strstr(by ? by : "owner", fields[i].member))
			continue;
		snprintf(numbers[i], sizeof numbers[i], "%.*f", fields[i].kind == HOURS ? 3 : 0,
			 fields[i].kind == HOURS ? value / HOUR_MS : value);
		t->heads[t->columns] = fields[i].head;
		cells[t->columns++] = fields[i].kind == KEY ? task_text(row, fields[i].member) : numbers[i];
	}
	if (label)
		cells[0] = label;
	table_add(t, cells);
}

static void print_report(const struct cli *cli, const json_t *report)
{
	struct table table = { .cli = cli };
	json_t *row;
	size_t i;

	json_array_foreach (json_object_get(report, "rows"), i, row)
		add_row(&table, row, NULL);
	if (cli->terminal) /* A script that adds up a column must not get the total too. */
		add_row(&table, json_object_get(report, "total"), "(total)");
	table_print(&table);
}

/* The scheduler has accepted the value, so it is a time, a date or an age. */
static void note_rounding(const struct cli *cli, const char *option)
{
	const char *text = filter_value(cli, option);
	int64_t ns;

	if (text &&
	    (rfc3339_parse(text, &ns) == 0 ? ns % DAY_NS != 0 && ns % DAY_NS < DAY_NS - NS_PER_S : !strchr(text, '-')))
		say("note: usage is counted in whole days, so --%s %s was rounded down to midnight UTC", option, text);
}

int command_usage(struct cli *cli)
{
	char path[CALL_PATH_MAX + 16], query[CALL_PATH_MAX];
	struct call call = { 0 };
	int rc;

	if (filter_query(cli, query) != 0)
		return CLI_FAILED;
	if (query[0])
		query[0] = '?';
	snprintf(path, sizeof path, "/usage%s", query);
	rc = call_ask(cli, &call, "GET", path, NULL);
	if (rc == 0) {
		note_rounding(cli, "since");
		note_rounding(cli, "until");
	}
	if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0)
		print_report(cli, call.json);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
