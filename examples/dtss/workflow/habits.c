/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/view/flow.h"

/* Warnings about text that is valid here, but means something else in other workflow tools. */

#define NAME_CHARACTERS IDENTIFIER "."
#define SHOWN_MAX 64

/* Returns the length of the name in a Jinja placeholder, or 0. A Go template such as {{json .Id}} or {{end}} is none. */
static size_t placeholder_name(const char *name)
{
	size_t len = strspn(name, NAME_CHARACTERS);
	const char *rest = name + len + strspn(name + len, " ");

	if (!isalpha((unsigned char)name[0]) || (len == 3 && strncmp(name, "end", len) == 0) ||
	    (len == 4 && strncmp(name, "else", len) == 0))
		return 0;
	return strncmp(rest, "}}", 2) == 0 || *rest == '|' || name[len] == '(' || name[len] == '[' ? len : 0;
}

static void warn_placeholder(struct workflow *w, const struct node *n, const char *name, enum text_use use)
{
	const char *last = strrchr(name, '.') ? strrchr(name, '.') + 1 : name;

	if (strcmp(name, "item") == 0 && !json_object_get(w->parameters, name))
		workflow_warn(w, n, DTSS_WARNING_LITERAL_VALUE,
			      "{{ item }} stays literal; with \"for_each:\", read $DTSS_ITEM in a script");
	else if (!json_object_get(w->parameters, last))
		workflow_warn(w, n, DTSS_WARNING_LITERAL_VALUE,
			      "{{ %s }} stays literal, because dtss has no templates; declare a parameter under "
			      "\"set:\", or read the scheduled time from $DTSS_SLOT_LOCAL in a script",
			      name);
	else if (use == TEXT_SCRIPT || use == TEXT_PROGRAM)
		workflow_warn(w, n, DTSS_WARNING_LITERAL_VALUE,
			      "{{ %s }} stays literal; read the environment variable $%s", name, last);
	else
		workflow_warn(w, n, DTSS_WARNING_LITERAL_VALUE,
			      "{{ %s }} stays literal; write ${{ %s }} to substitute the parameter", name, last);
}

/* Returns 1 if the braces are the pattern of sed's s/{{name}}/value/, which fills in the user's own template. */
static int is_sed_pattern(const char *text, const char *braces)
{
	return braces - text >= 3 && strchr("/|#@", braces[-1]) && braces[-2] == 's' && strchr("'\";", braces[-3]);
}

/* In other languages, such as Python, {{name}} without spaces is an escaped brace. */
static void check_placeholders(struct workflow *w, const struct node *n, enum text_use use)
{
	for (const char *at = n->text; (at = strstr(at, "{{")); at += 2) {
		const char *start = at + 2 + strspn(at + 2, " -");
		const int is_our_parameter = at > n->text && at[-1] == '$';
		const int is_escaped_brace = use == TEXT_PROGRAM && start == at + 2;
		size_t len = placeholder_name(start);
		char name[SHOWN_MAX];

		if (len == 0 || is_our_parameter || is_escaped_brace || is_sed_pattern(n->text, at))
			continue;
		snprintf(name, sizeof name, "%.*s", (int)len, start);
		warn_placeholder(w, n, name, use);
	}
}

/* Text with spaces may be a script for a program such as ssh. */
static void check_variables(struct workflow *w, const struct node *n)
{
	for (const char *at = n->text; !strpbrk(n->text, " \t\n") && (at = strchr(at, '$')); at++) {
		const char *name = at + 1 + (at[1] == '{');
		size_t len = strspn(name, IDENTIFIER);

		if (at[1] == '$')
			at++;
		else if (strncmp(name, "DTSS_", strlen("DTSS_")) == 0 || (len == 4 && strncmp(name, "HOME", len) == 0))
			workflow_warn(w, n, DTSS_WARNING_LITERAL_VALUE,
				      "$%.*s stays literal here, because no shell reads this value", (int)len, name);
	}
}

void habits_check_text(struct workflow *w, const struct node *n, enum text_use use)
{
	check_placeholders(w, n, use);
	if (use == TEXT_VALUE || (use == TEXT_WORD && !parameters_is_whole(n->text)))
		check_variables(w, n);
}

void habits_check_array(struct workflow *w, const struct node *n, const char *indices)
{
	size_t len = strspn(indices, "0123456789");

	if (n->kind == NODE_TEXT && (!indices[len] || indices[len] == '%') && strtoul(indices, NULL, 10) > 1)
		workflow_warn(w, n, DTSS_WARNING_LITERAL_VALUE,
			      "array: %.*s runs once, with the index %.*s; write 1-%.*s for that many tasks, "
			      "or [%.*s] for the single index",
			      (int)len, indices, (int)len, indices, (int)len, indices, (int)len, indices);
}

/* A script that gives the variable a default, as in ${DTSS_SLOT:-today}, is prepared for its absence. */
static int needs_variable(const json_t *task, const char *name)
{
	const json_t *argv = json_object_get(task, "argv");

	for (size_t i = 0; i <= json_array_size(argv); i++) {
		const char *word = i == 0 ? task_condition(task) : json_string_value(json_array_get(argv, i - 1));

		for (const char *at = word; at && (at = strstr(at, name)); at++) {
			const char *rest = at + strlen(name);

			if (strspn(rest, IDENTIFIER) == 0)
				return strspn(rest + (*rest == ':'), "-+=") == 0 || at == word || at[-1] != '{';
		}
	}
	return 0;
}

void habits_check_unscheduled(struct workflow *w)
{
	static const char *const variables[][2] = {
		{ "DTSS_SLOT", "2027-01-05T03:00:00Z" },
		{ "DTSS_SLOT_LOCAL", "2027-01-05T03:00:00+09:00" },
		{ "DTSS_PAYLOAD", "TEXT" },
		{ "DTSS_FILE", "PATH" },
	};
	json_t *task;
	size_t i;

	for (size_t v = 0; v < sizeof variables / sizeof variables[0]; v++) {
		const char *name = variables[v][0];

		json_array_foreach (getenv(name) ? NULL : w->tasks, i, task) {
			if (!json_object_get(json_object_get(task, "env"), name) && needs_variable(task, name))
				workflow_warn(w, w->said[i], DTSS_WARNING_UNSET_VARIABLE,
					      "%s is set only when a schedule starts the workflow; add --env %s=%s",
					      name, name, variables[v][1]);
			workflow_assign_warnings(w, task);
		}
	}
}
