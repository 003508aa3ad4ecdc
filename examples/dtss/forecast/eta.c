/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "common/log.h"
#include "dtss/base/cli.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/output/span.h"
#include "dtss/view/view.h"

/* dtss eta */

/* "start:  14:05:33, in 2m10s (range: 1m27s to 3m39s)" */
static void print_time(const char *label, const json_t *range, int64_t now_ns, int is_past)
{
	const int64_t likely_ns = task_time(range, "likely") - now_ns;
	char clock[32], likely[32], earliest[32], latest[32];

	printf("%-8s", label);
	task_when(range, "likely", clock, sizeof clock);
	span_text(likely_ns < 0 ? -likely_ns : likely_ns, likely, sizeof likely);
	span_text(task_time(range, "earliest") - now_ns, earliest, sizeof earliest);
	span_text(task_time(range, "latest") - now_ns, latest, sizeof latest);
	if (!range)
		puts(is_past ? "never" : "unknown");
	else if (is_past || likely_ns < 0)
		printf("%s, %s ago\n", clock, likely);
	else if (strcmp(earliest, latest) != 0)
		printf("%s, in %s (range: %s to %s)\n", clock, likely, earliest, latest);
	else
		printf("%s, %s%s\n", clock, likely_ns > 0 ? "in " : "now", likely_ns > 0 ? likely : "");
}

static void print_line(const char *label, const char *text)
{
	char clean[LOG_LINE_MAX];

	log_escape(clean, sizeof clean, text);
	printf("%-8s%s\n", label, clean);
}

static void print_why(const struct cli *cli, json_int_t id)
{
	struct call call = { .quiet = 1 };
	char path[64];

	(void)snprintf(path, sizeof path, "/tasks/%lld/explain", (long long)id);
	if (call_ask(cli, &call, "GET", path, NULL) == 0)
		print_line("why:", task_text(call.json, "text"));
	call_fini(&call);
}

static int eta_answered(struct cli *cli, json_int_t id, const struct call *call)
{
	const char *status = task_text(call->json, "status");
	const int64_t now_ns = task_time(call->json, "now");
	const int finished = strcmp(status, "finished") == 0;

	if (cli->operand_count > 1)
		printf("%-8s%lld\n", "task:", (long long)id);
	print_time("start:", json_object_get(call->json, "start"), now_ns, finished);
	print_time("finish:", json_object_get(call->json, "finish"), now_ns, finished);
	print_line(finished ? "state:" : "note:", task_text(call->json, finished ? "state" : "text"));
	if (strcmp(status, "stuck") == 0)
		print_why(cli, id);
	return CLI_OK;
}

static int eta_each(struct cli *cli)
{
	return each_task(cli, "GET", "/eta", eta_answered);
}

int command_eta(struct cli *cli)
{
	return filter_select(cli, eta_each);
}
