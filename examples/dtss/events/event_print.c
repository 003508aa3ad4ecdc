/* SPDX-License-Identifier: MIT */
#include "dtss/events/event_print.h"

#include <stdio.h>
#include <string.h>
#include "dtss/view/view.h"

/* The types whose event is not a change of state. */
static const struct {
	const char *type, *text;
} phrases[] = {
	{ "attempt", "stopped" },
	{ "lead", "became the leader" },
	{ "leave", "planned downtime began or ended" },
	{ "blamed", "still skipped, because of another failed dependency" },
	{ "removed", "removed" },
	{ "heard", "received its signal" },
	{ "priority", "priority changed" },
};

static int is_type(const json_t *event, const char *type)
{
	return strcmp(task_text(event, "type"), type) == 0;
}

int event_is_shown(const json_t *event)
{
	if (is_type(event, "heard")) /* With this cause, it only stores a step of control flow. */
		return strcmp(task_text(event, "cause"), "rule") != 0;
	return !is_type(event, "retired") && !is_type(event, "key") && !is_type(event, "value");
}

static void print_worker(const json_t *event)
{
	if (task_text(event, "worker_name")[0])
		output_printf(stdout, "%s", task_text(event, "worker_name"));
	else
		printf("#%lld", (long long)task_number(event, "worker"));
}

static void print_subject(const json_t *event)
{
	const char *name = task_text(event, "name");

	if (task_number(event, "task") > 0) {
		output_printf(stdout, "task %lld%s%s", (long long)task_number(event, "task"), name[0] ? " " : "", name);
	} else if (task_number(event, "worker") > 0) {
		fputs("worker ", stdout);
		print_worker(event);
	} else {
		fputs("scheduler", stdout);
	}
}

static void print_change(const json_t *event)
{
	const char *from = task_text(event, "from"), *to = task_text(event, "to");

	for (size_t i = 0; i < sizeof phrases / sizeof phrases[0]; i++) {
		if (is_type(event, phrases[i].type)) {
			fputs(phrases[i].text, stdout);
			return;
		}
	}
	if (!to[0])
		output_printf(stdout, "%s", is_type(event, "worker") ? "forgotten" : task_text(event, "type"));
	else if (!from[0])
		output_printf(stdout, "%s, %s", is_type(event, "worker") ? "registered" : "submitted", to);
	else if (strcmp(from, to) == 0)
		output_printf(stdout, "changed, still %s", to);
	else
		output_printf(stdout, "%s -> %s", from, to);
}

void event_print(const struct cli *cli, const json_t *event)
{
	char when[32];

	if (cli->json) {
		print_json(event);
		return;
	}
	task_when(event, "time", when, sizeof when);
	output_printf(stdout, "%s  ", cli->terminal ? when : task_text(event, "time"));
	if (json_object_get(event, "cell"))
		printf("%lld:", (long long)task_number(event, "cell"));
	output_printf(stdout, "%lld%s%s  ", (long long)task_number(event, "seq"),
		      task_text(event, "store")[0] ? ":" : "", task_text(event, "store"));
	print_subject(event);
	fputs(": ", stdout);
	print_change(event);
	if (task_text(event, "cause")[0])
		output_printf(stdout, " (%s)", task_cause(event));
	if (task_number(event, "attempt") > 0 && task_number(event, "worker") > 0) {
		printf(", attempt %lld on ", (long long)task_number(event, "attempt"));
		print_worker(event);
	}
	if (task_text(event, "by")[0])
		output_printf(stdout, ", by %s", task_text(event, "by"));
	putchar('\n');
}
