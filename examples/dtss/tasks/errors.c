/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/output/table.h"
#include "dtss/view/view.h"

/* dtss errors. The scheduler groups the tasks; this only prints the groups. */
#define VARIANTS_MAX 10 /* The scheduler counts no further. */
enum { ERRORS_COUNT, ERRORS_NAME, ERRORS_ERROR, ERRORS_LAST, ERRORS_EXAMPLE, ERRORS_FINGERPRINT, ERRORS_BACKOFF };

static void add_group(struct table *t, const json_t *group)
{
	const int is_noted = t->cli->terminal && json_is_true(json_object_get(group, "allow_failure"));
	const json_int_t variants = task_number(group, "variants");
	const int has_few_variants = variants > 1 && variants < VARIANTS_MAX && variants < task_number(group, "count");
	char note[32] = "", count[24], example[24], waiting[24], age[32], last[40], error[TABLE_CELL_MAX];

	snprintf(count, sizeof count, "%lld", (long long)task_number(group, "count"));
	snprintf(example, sizeof example, "%lld", (long long)task_number(group, "task"));
	snprintf(waiting, sizeof waiting, "%lld", (long long)task_number(group, "waiting"));
	if (t->cli->terminal && has_few_variants)
		snprintf(note, sizeof note, "(%d variants) ", (int)variants);
	snprintf(error, sizeof error, "%s%s%s", is_noted ? "(allowed) " : "", note, task_text(group, "message"));
	task_span(group, "last_at", NULL, age, sizeof age);
	snprintf(last, sizeof last, "%s ago", age);
	table_add(t, (const char *[]){ count, task_text(group, json_object_get(group, "program") ? "program" : "name"),
				       error, t->cli->terminal ? last : task_text(group, "last_at"), example,
				       task_text(group, "fingerprint"), waiting });
}

static void print_groups(const struct cli *cli, const json_t *groups)
{
	struct table t = { cli,
			   { "COUNT", "NAME", "ERROR", "LAST", "EXAMPLE", "FINGERPRINT", "BACKOFF" },
			   .columns = ERRORS_BACKOFF,
			   .wide = 1U << ERRORS_ERROR,
			   .uncut = 1U << ERRORS_EXAMPLE | 1U << ERRORS_FINGERPRINT };
	const json_t *group, *largest = json_array_get(groups, 0);
	size_t i;

	json_array_foreach (groups, i, group)
		if (!cli->terminal || task_number(group, "waiting") > 0)
			t.columns = ERRORS_BACKOFF + 1;
	json_array_foreach (groups, i, group)
		add_group(&t, group);
	if (largest)
		table_print(&t);
	(void)fflush(stdout);
	if (cli->terminal && !largest)
		say("no errors found");
	else if (cli->terminal) /* dtss retry takes only finished tasks. */
		say("next: dtss show %lld, or dtss %s --fingerprint %s%s", (long long)task_number(largest, "task"),
		    task_number(largest, "waiting") == task_number(largest, "count") ? "promote" : "retry",
		    task_text(largest, "fingerprint"), cli->filter_count > 0 ? " with the same filters" : "");
}

int command_errors(struct cli *cli)
{
	char query[CALL_PATH_MAX], path[CALL_PATH_MAX + 16];
	struct call call = { 0 };
	int rc;

	if (filter_query(cli, query) != 0)
		return CLI_FAILED;
	snprintf(path, sizeof path, "/errors%s%s", query[0] ? "?" : "", query + (query[0] == '&'));
	rc = call_ask(cli, &call, "GET", path, NULL);
	if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0)
		print_groups(cli, json_object_get(call.json, "errors"));
	if (rc == 0 && !json_is_true(json_object_get(call.json, "complete")))
		say("the counts are partial and cover only %lld tasks; narrow the selection, for example with --since 1h",
		    (long long)task_number(call.json, "count"));
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
