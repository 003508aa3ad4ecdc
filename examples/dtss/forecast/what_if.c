/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "common/utf8.h"
#include "dtss/base/cli.h"
#include "dtss/client/again.h"
#include "dtss/output/span.h"
#include "dtss/view/view.h"

/* dtss what-if */
#define LABEL_WIDTH 20
#define VALUE_WIDTH 10

static const char *const scenarios[] = { "recorded", "before", "after" };
#define SCENARIOS (sizeof scenarios / sizeof scenarios[0])

static void print_label(const char *label)
{
	const char *end;
	const size_t width = utf8_width(label, LABEL_WIDTH, &end);

	if (*end)
		printf("%s\n%*s", label, LABEL_WIDTH, "");
	else
		printf("%s%*s", label, (int)(LABEL_WIDTH - width), "");
}

static void print_heading(const char *label)
{
	putchar('\n');
	print_label(label);
	printf("%*s%*s%*s\n", VALUE_WIDTH, "RECORDED", VALUE_WIDTH, "BEFORE", VALUE_WIDTH, "AFTER");
}

/* The end of the member's name gives its unit. A member can be in a scenario or in the scenario's waits. */
static void print_row(const char *label, const json_t *result, const char *member)
{
	char text[32];

	print_label(label);
	for (size_t i = 0; i < SCENARIOS; i++) {
		const json_t *object = json_object_get(result, scenarios[i]);
		json_int_t value;

		if (!json_object_get(object, member))
			object = json_object_get(object, "waits");
		value = task_number(object, member);
		if (strstr(member, "_ms") && task_number(object, "started") == 0)
			(void)snprintf(text, sizeof text, "-");
		else if (strstr(member, "_ms"))
			span_text(value * 1000000, text, sizeof text);
		else if (strstr(member, "_permille"))
			(void)snprintf(text, sizeof text, "%lld%%", (long long)(value + 5) / 10);
		else
			(void)snprintf(text, sizeof text, "%lld", (long long)value);
		printf("%*s", VALUE_WIDTH, text);
	}
	putchar('\n');
}

static json_int_t count_tasks(const json_t *result, const char *scenario, const char *member)
{
	return task_number(json_object_get(json_object_get(result, scenario), "waits"), member);
}

static void print_queues(const json_t *queues, const char *heading, const char *member)
{
	char clean[LOG_LINE_MAX];
	const json_t *queue;
	size_t i;

	print_heading(heading);
	json_array_foreach (queues, i, queue) {
		log_escape(clean, sizeof clean,
			   json_object_get(queue, "queue") ? task_text(queue, "queue") : "(other queues)");
		print_row(clean, queue, member);
	}
}

static void print_introduction(const json_t *result)
{
	const json_int_t tasks =
		count_tasks(result, "recorded", "started") + count_tasks(result, "recorded", "never_started");
	const json_int_t left_out = task_number(result, "left_out");
	char since[32], until[32], like[LOG_LINE_MAX];

	task_when(result, "since", since, sizeof since);
	task_when(result, "until", until, sizeof until);
	printf("Replayed %lld task%s submitted between %s and %s.\n", (long long)tasks, tasks == 1 ? "" : "s", since,
	       until);
	if (left_out > 0)
		printf("Left out %lld task%s not started.\n", (long long)left_out,
		       left_out == 1 ? " that has" : "s that have");
	log_escape(like, sizeof like, task_text(result, "like"));
	if (like[0])
		printf("Each added worker is a copy of %s.\n", like);
}

static void print_result(const json_t *result)
{
	static const char *const rows[][2] = {
		{ "workers", "workers" },
		{ "slots", "slots" },
		{ "utilisation", "utilisation_permille" },
		{ "total time", "span_ms" },
		{ "median wait", "median_ms" },
		{ "mean wait", "mean_ms" },
		{ "90th percentile", "p90_ms" },
		{ "99th percentile", "p99_ms" },
		{ "longest wait", "max_ms" },
	};
	const json_t *queues = json_object_get(result, "queues");
	const int stranded =
		count_tasks(result, "before", "never_started") + count_tasks(result, "after", "never_started") > 0;

	print_introduction(result);
	print_heading("");
	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
		print_row(rows[i][0], result, rows[i][1]);
	if (stranded)
		print_row("never started", result, "never_started");
	if (json_array_size(queues) > 1) {
		print_queues(queues, "MEDIAN WAIT", "median_ms");
		print_queues(queues, "90TH PERCENTILE", "p90_ms");
	}
	if (stranded)
		puts("\nSome tasks never start, because no worker matches them or their dependencies.\n"
		     "The waiting times do not include these tasks.");
}

int command_what_if(struct cli *cli)
{
	struct call call = { .timeout_ms = DTSS_WHAT_IF_MS_MAX + CALL_TIMEOUT_MS };
	char *body = json_dumps(cli->task, JSON_COMPACT);
	int rc;

	if (!body)
		abort();
	rc = call_ask(cli, &call, "POST", "/what-if", body);
	if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0)
		print_result(call.json);
	call_fini(&call);
	free(body);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
