/* SPDX-License-Identifier: MIT */
#include "dtss/client/old_shell.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/base/member.h"

#define MEMBER "checked_shell"

/* The response to JSON lines has an outcome on each line. */
static int is_rejection(const struct call *call)
{
	json_t *response = call->json ? json_incref(call->json) : NULL;
	int found;

	if (!response && call->text)
		response = json_loads(call->text, JSON_DISABLE_EOF_CHECK, NULL);
	found = dtss_reason_parse(task_text(response, "reason")) == DTSS_REASON_UNKNOWN_FIELD &&
		strstr(task_text(response, "field"), MEMBER);
	json_decref(response);
	return found;
}

/* The value is a task, an array of tasks, or a schedule. */
static void remove_member(json_t *value)
{
	json_t *task;
	size_t i;

	if (!value)
		return;
	(void)json_object_del(value, MEMBER);
	json_array_foreach (value, i, task)
		remove_member(task);
	remove_member(json_object_get(value, "tasks"));
}

char *old_shell_body(const struct call *call, const char *body)
{
	static int has_told;
	char *text = NULL;
	size_t len = 0;
	int failed = 0;
	FILE *out;

	if (!body || !is_rejection(call) || !(out = open_memstream(&text, &len)))
		return NULL;
	while (*body && !failed) {
		const size_t line_len = strcspn(body, "\n");
		json_t *value = json_loadb(body, line_len, 0, NULL);

		remove_member(value);
		failed = !value || json_dumpf(value, out, JSON_COMPACT) != 0 || fputc('\n', out) == EOF;
		json_decref(value);
		body += line_len + (body[line_len] == '\n');
	}
	if (fclose(out) != 0 || failed) {
		free(text);
		return NULL;
	}
	if (!has_told)
		say("the scheduler runs an older release, under which a script continues after a failed command; "
		    "upgrade the scheduler");
	has_told = 1;
	return text;
}
