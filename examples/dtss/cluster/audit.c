/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "dtss/base/cli.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

/* dtss audit: prints the pages of the audit trail as they arrive. */
struct report {
	struct cli *cli;
	struct table table;
	size_t printed;
	json_t *gaps; /* by log; retention may remove more entries between two pages */
};

static void print_value(const struct report *r, const char *before, const json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT);

	if (!text)
		abort(); /* as in table_add() */
	fputs(before, stdout);
	output_json(stdout, text, r->cli->terminal);
	free(text);
}

static void print_entry(struct report *r, const json_t *entry)
{
	const char *detail = task_text(entry, "detail");
	char more[DTSS_NAME_LEN_MAX + 64], cell[24];

	if (r->cli->json) {
		print_value(r, r->printed++ ? "," : "{\"entries\":[", entry);
		return;
	}
	if (task_number(entry, "task") > 0) {
		snprintf(more, sizeof more, "by task %lld%s%s", (long long)task_number(entry, "task"),
			 detail[0] ? ", " : "", detail);
		detail = more;
	}
	if (json_object_get(entry, "cell"))
		r->table.columns = 7;
	(void)snprintf(cell, sizeof cell, "%lld", (long long)task_number(entry, "cell"));
	table_add(&r->table,
		  (const char *[]){ task_text(entry, "time"), task_text(entry, "actor"), task_text(entry, "address"),
				    task_text(entry, "action"), task_text(entry, "object"), detail, cell });
}

/* Returns 0, or -1 after reporting an error. */
static int read_pages(struct report *r)
{
	char path[CALL_PATH_MAX + CURSOR_LEN_MAX + 64], query[CALL_PATH_MAX], cursor[CURSOR_LEN_MAX + 1] = CURSOR_START;
	struct call call = { .quiet = 1 };
	json_int_t after = 0;
	json_t *one;
	size_t i;
	int rc;

	while ((rc = filter_query(r->cli, query)) == 0) {
		snprintf(path, sizeof path, "/audit?after=%lld%s%s%s", (long long)after, query,
			 cursor[0] ? "&cursor=" : "", cursor);
		rc = call_ask(r->cli, &call, "GET", path, NULL);
		if (rc != 0) {
			(void)call_tell_quiet(r->cli, &call);
			break;
		}
		json_array_foreach (json_object_get(call.json, "entries"), i, one)
			print_entry(r, one);
		json_array_foreach (json_object_get(call.json, "gaps"), i, one)
			if (json_object_set(r->gaps, task_text(one, "log"), one) != 0)
				abort(); /* The report would pass for complete. */
		(void)snprintf(cursor, sizeof cursor, "%s", task_text(call.json, "cursor"));
		if (!cursor[0] && task_number(call.json, "next") <= after)
			break;
		after = task_number(call.json, "next");
		if (!cells_missing_text()[0])               /* A cell that comes back has no position yet. */
			(void)filter_drop(r->cli, "since"); /* An age would mean a later time with each page. */
	}
	call_fini(&call);
	return rc;
}

static void print_end(struct report *r)
{
	const char *log, *comma = "";
	json_t *gap;

	if (r->cli->json) {
		printf("%s],\"gaps\":[", r->printed ? "" : "{\"entries\":[");
		json_object_foreach (r->gaps, log, gap) {
			print_value(r, comma, gap);
			comma = ",";
		}
		puts("]}");
	}
	(void)fflush(stdout); /* The entries come before the warnings; main() reports write errors. */
	json_object_foreach (r->gaps, log, gap)
		say("some entries of this period are missing: the audit log \"%s\" has deleted its entries "
		    "up to %s; to keep more, raise audit_bytes_max, see dtssd.conf(5)",
		    log, task_text(gap, "until"));
}

int command_audit(struct cli *cli)
{
	struct report r = {
		.cli = cli,
		.table = { cli, { "TIME", "ACTOR", "ADDRESS", "ACTION", "OBJECT", "DETAIL", "CELL" }, .columns = 6 },
		.gaps = json_object()
	};
	int rc = read_pages(&r);

	if (!cli->json && (rc == 0 || r.table.count > 0))
		table_print(&r.table);
	if (rc == 0)
		print_end(&r);
	json_decref(r.gaps);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
