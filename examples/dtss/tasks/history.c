/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/history.h"

#include <stdio.h>
#include <string.h>
#include "common/utf8.h"
#include "dtss/client/again.h"
#include "dtss/view/view.h"

#define STEPS_PATH "/tasks/%lld/steps?last=50"
#define MAILBOX_PATH "/tasks/%lld/messages?limit=20&values=no"
#define JOBS_SHOWN 10
#define ERROR_SHOWN 200 /* bytes */
#define LABEL "%-18s"

/* A manual retry inherits steps before it starts. */
static int may_have_steps(const json_t *task)
{
	return json_array_size(json_object_get(task, "attempts")) > 0 || json_object_get(task, "retry_of");
}

void history_prefetch(const struct cli *cli, json_int_t id, const char *path, const struct call *response)
{
	(void)cli, (void)path;
	if (may_have_steps(response->json))
		prefetch_get(NULL, id, STEPS_PATH, (long long)id);
	prefetch_get(NULL, id, MAILBOX_PATH, (long long)id);
}

/* Prints the text of a step or a wait with its jobs, such as "submitted summarize: 12, 13". */
static void print_text(const char *label, const json_t *entry)
{
	const json_t *jobs = json_object_get(entry, "jobs");
	const long long count = task_number(entry, "job_count");

	output_printf(stdout, LABEL "%s", label, task_text(entry, "text"));
	for (size_t i = 0; i < json_array_size(jobs) && i < JOBS_SHOWN; i++)
		printf("%s%lld", i == 0 ? ": " : ", ", (long long)json_integer_value(json_array_get(jobs, i)));
	if (count > JOBS_SHOWN)
		printf(" and %lld more", count - JOBS_SHOWN);
}

static void print_detail(const char *text)
{
	char cut[ERROR_SHOWN + 1];

	if (text[0])
		output_printf(stdout, ": %s", utf8_cut(cut, sizeof cut, text));
}

/* People get local times, and programs RFC 3339, as in the columns of dtss ls. */
static void print_time(const struct cli *cli, const char *title, const json_t *object, const char *member)
{
	char when[64];

	task_when(object, member, when, sizeof when);
	if (when[0])
		output_printf(stdout, "; %s %s", title, cli->terminal ? when : task_text(object, member));
}

static void print_steps(json_int_t id, const json_t *page)
{
	const json_t *step;
	size_t i;

	if (task_number(page, "omitted") > 0)
		printf(LABEL "(%lld more before these; GET /api/v2/tasks/%lld/steps lists all)\n", "step",
		       (long long)task_number(page, "omitted"), (long long)id);
	json_array_foreach (json_object_get(page, "steps"), i, step) {
		print_text("step", step);
		print_detail(task_text(step, "error_type"));
		print_detail(task_text(step, "error"));
		print_detail(task_text(step, "preview"));
		putchar('\n');
	}
}

static void print_mailbox(const struct cli *cli, json_int_t id, const json_t *mailbox)
{
	const json_t *entry;
	size_t i;

	json_array_foreach (json_object_get(mailbox, "waits"), i, entry) {
		print_text("pending", entry);
		print_time(cli, "since", entry, "since");
		print_time(cli, "until", entry, "deadline");
		putchar('\n');
	}
	json_array_foreach (json_object_get(mailbox, "messages"), i, entry) {
		output_printf(stdout, LABEL "%s", "unread", task_text(entry, "name"));
		print_detail(task_text(entry, "preview"));
		print_time(cli, "sent", entry, "sent");
		putchar('\n');
	}
	if (task_number(mailbox, "omitted") > 0)
		printf(LABEL "(%lld more; GET /api/v2/tasks/%lld/messages lists all)\n", "unread",
		       (long long)task_number(mailbox, "omitted"), (long long)id);
}

/* Returns 1 if call has the response, 0 if there is nothing to show, and -1 after printing an error. */
static int fetch(const struct cli *cli, struct call *call, const char *path)
{
	if (call_ask(cli, call, "GET", path, NULL) == 0)
		return 1;
	/* compat 0.9: it lacks these requests, and the rest of dtss show does not need them. */
	if (call_reason(call) == DTSS_REASON_UNKNOWN_PATH || call_reason(call) == DTSS_REASON_UNKNOWN_PARAMETER)
		return 0;
	return call->status == 404 ? 0 : call_tell_quiet(cli, call); /* The task may just have been removed. */
}

int history_print(const struct cli *cli, const json_t *task)
{
	const json_int_t id = task_number(task, "id");
	struct call call = { .quiet = 1 };
	char path[96];
	size_t count = 0;
	int rc = 0;

	snprintf(path, sizeof path, STEPS_PATH, (long long)id);
	if (may_have_steps(task) && (rc = fetch(cli, &call, path)) == 1) {
		print_steps(id, call.json);
		count += json_array_size(json_object_get(call.json, "steps"));
	}
	snprintf(path, sizeof path, MAILBOX_PATH, (long long)id);
	if (rc >= 0 && (rc = fetch(cli, &call, path)) == 1) {
		print_mailbox(cli, id, call.json);
		count += json_array_size(json_object_get(call.json, "waits"));
	}
	call_fini(&call);
	return rc < 0 ? -1 : (int)count;
}

/* Returns 1 if a shell and dtss send take the name as it is. */
static int is_plain_name(const char *name)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.:/";

	return name[0] != '-' && name[strspn(name, plain)] == '\0';
}

void history_suggest_send(const struct cli *cli, json_int_t id)
{
	struct call call = { .quiet = 1 };
	const char *name = "";
	const json_t *wait;
	size_t i, count = 0;
	char path[96];

	snprintf(path, sizeof path, MAILBOX_PATH, (long long)id);
	if (call_ask(cli, &call, "GET", path, NULL) == 0) {
		json_array_foreach (json_object_get(call.json, "waits"), i, wait) {
			if (task_text(wait, "message_name")[0] == '\0')
				continue;
			name = task_text(wait, "message_name");
			count++;
		}
	}
	say("to send the message, run dtss send %lld %s JSON", (long long)id,
	    count == 1 && is_plain_name(name) ? name : "NAME");
	call_fini(&call);
}
