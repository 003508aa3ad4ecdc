/* SPDX-License-Identifier: MIT */
#include "dtss/workflow/reader.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/os/libc.h"

/* Refusals of text that is valid here, but means something else in other workflow tools. */

#define NAME_CHARACTERS IDENTIFIER "."
#define SHOWN_MAX 64

/* Returns 1 if the first len bytes of name are one of the words, which a NULL ends. */
static int is_one_of(const char *const *words, const char *name, size_t len)
{
	while (*words && (strlen(*words) != len || strncmp(*words, name, len) != 0))
		words++;
	return *words != NULL;
}

/* Returns the length of the name in a Jinja placeholder, or 0. A Go template such as {{json .Id}} or {{end}} is none. */
static size_t placeholder_name(const char *name)
{
	static const char *const go_words[] = { "end", "else", "break", "continue", "print", "println", NULL };
	size_t len = strspn(name, NAME_CHARACTERS);
	const char *rest = name + len + strspn(name + len, " ");

	if (!isalpha((unsigned char)name[0]) || is_one_of(go_words, name, len))
		return 0;
	return strncmp(rest, "}}", 2) == 0 || *rest == '|' || name[len] == '(' || name[len] == '[' ? len : 0;
}

/* Returns 1 if the text mentions a program or an option that expands templates itself. */
static int has_template_program(const char *text)
{
	static const char *const programs[] = { "ansible", "cookiecutter", "dbt",      "gomplate", "helm", "j2",
						"jinja",   "jinja2",       "mustache", "template", NULL };

	for (const char *at = text; *at; at += *at != '\0') {
		const size_t len = strspn(at, IDENTIFIER);

		if (is_one_of(programs, at, len))
			return 1;
		at += len;
	}
	return 0;
}

/* Returns 1 for the name of a parameter, or of one of Airflow's dates. A template program would hardly know these. */
static int is_meant_for_us(const struct workflow *w, const char *name)
{
	static const char *const dates[] = { "ds",           "ds_nodash", "ts", "ts_nodash", "execution_date",
					     "logical_date", NULL };

	return json_object_get(w->parameters, name) || strncmp(name, "params.", strlen("params.")) == 0 ||
	       is_one_of(dates, name, strlen(name));
}

static void refuse_placeholder(struct workflow *w, const struct node *n, const char *name, enum text_use use)
{
	const char *last = strrchr(name, '.') ? strrchr(name, '.') + 1 : name;

	if (strcmp(name, "item") == 0 && !json_object_get(w->parameters, name))
		workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE,
				"{{ item }} stays literal; with \"for_each:\", read $DTSS_ITEM in a script");
	else if (!json_object_get(w->parameters, last))
		workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE,
				"{{ %s }} stays literal, because dtss has no templates; declare a parameter under "
				"\"set:\", or read the scheduled time from $DTSS_SLOT_LOCAL in a script",
				name);
	else if (use == TEXT_SCRIPT || use == TEXT_PROGRAM)
		workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE,
				"{{ %s }} stays literal; read the environment variable $%s", name, last);
	else
		workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE,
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
	const int is_program = use == TEXT_PROGRAM || (strstr(n->text, "python") && strstr(n->text, " -c "));

	for (const char *at = n->text; (at = strstr(at, "{{")); at += 2) {
		const char *start = at + 2 + strspn(at + 2, " -");
		const int is_our_parameter = at > n->text && at[-1] == '$';
		const int is_escaped_brace = is_program && start == at + 2;
		size_t len = placeholder_name(start);
		char name[SHOWN_MAX];

		if (len == 0 || is_our_parameter || is_sed_pattern(n->text, at))
			continue;
		snprintf(name, sizeof name, "%.*s", (int)len, start);
		if (is_escaped_brace && (use == TEXT_PROGRAM || !is_meant_for_us(w, name)))
			continue;
		if (is_meant_for_us(w, name) || !has_template_program(n->text))
			refuse_placeholder(w, n, name, use);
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
			workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE,
					"$%.*s stays literal here, because no shell reads this value", (int)len, name);
	}
}

static int runs_one_of(const json_t *argv, const char *const *programs)
{
	const char *name = path_last_part(json_string_value(json_array_get(argv, 0)));

	return is_one_of(programs, name, strlen(name));
}

/* After a space, the text may be a script, as in tar -I 'zstd -T$(nproc)'. */
int habits_is_substitution(const json_t *argv, size_t i)
{
	static const char *const file_tools[] = { "cp", "gzip", "install", "ln",    "mkdir", "mv", "pg_dump",
						  "rm", "tar",  "tee",     "touch", "zip",   NULL };
	const char *word = json_string_value(json_array_get(argv, i)), *start = strstr(word, "$(");

	return start && start < word + strcspn(word, " ") && strchr(start, ')') && runs_one_of(argv, file_tools);
}

/* Other programs expand a pattern themselves, or fail because there is no such file. */
int habits_is_wildcard(const json_t *argv, size_t i)
{
	static const char *const removers[] = { "rm", NULL };
	int is_forced = 0;

	if (!strchr(json_string_value(json_array_get(argv, i)), '*') || !runs_one_of(argv, removers))
		return 0;
	for (size_t k = 1; k < json_array_size(argv); k++) {
		const char *word = json_string_value(json_array_get(argv, k));

		is_forced |= strcmp(word, "--force") == 0 || (word[0] == '-' && word[1] != '-' && strchr(word, 'f'));
	}
	return is_forced;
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
		workflow_refuse(w, n, DTSS_WARNING_LITERAL_VALUE,
				"array: %.*s runs once, with the index %.*s; write 1-%.*s for that many tasks, "
				"or [%.*s] for the single index",
				(int)len, indices, (int)len, indices, (int)len, indices, (int)len, indices);
}
