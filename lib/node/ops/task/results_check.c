/* SPDX-License-Identifier: MIT */
#include "node/ops/task/results_check.h"

#include <string.h>
#include "node/kernel/warn.h"

#define RESULTS_VARIABLE "DTSS_RESULTS"

/* A script that tests for links probably skips the names. */
static int results_text_lists_all(const char *text)
{
	for (const char *at = text; at != NULL && (at = strstr(at, RESULTS_VARIABLE)) != NULL;) {
		at += strlen(RESULTS_VARIABLE);
		at += strspn(at, "}\"");
		if (at[0] != '/')
			continue;
		at += 1 + (at[1] == '"');
		if (at[0] == '*' && strchr(" \t\n/;|&<>)`'\"", at[1]) != NULL)
			return strstr(text, " -L ") == NULL && strstr(text, "[ -h ") == NULL;
	}
	return 0;
}

int results_are_all_listed(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; spec->argv != NULL && spec->argc <= DTSS_ARGC_MAX && i < spec->argc; i++)
		if (results_text_lists_all(spec->argv[i]))
			return 1;
	return results_text_lists_all(spec->run_if) || results_text_lists_all(spec->run_unless);
}

/* Agents give no entry to a name that is hidden, is a path, or could be the ID of a task. */
static int results_has_entry(const char *name)
{
	return name != NULL && name[0] != '.' && strchr(name, '/') == NULL && name[strspn(name, "0123456789")] != '\0';
}

int results_refuse_name(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *spec, size_t index,
			const char *name)
{
	const struct dtss_problem problem = {
		"argv",
		"\"$DTSS_RESULTS\"/[0-9]* in place of \"$DTSS_RESULTS\"/*, which lists the result of a named "
		"dependency twice, by ID and by name",
		index
	};

	return results_has_entry(name) && node_refuse_guess(n, r, spec, DTSS_WARNING_DUPLICATE_RESULTS, &problem);
}
