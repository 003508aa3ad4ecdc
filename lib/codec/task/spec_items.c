/* SPDX-License-Identifier: MIT */
#include "codec/spec_flow.h"

#include <string.h>
#include "codec/problem.h"

#define ITEMS_DIGITS "0123456789"
#define ITEMS_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define ITEMS_SHELLS "sh ash bash csh dash fish ksh mksh tcsh zsh "
#define ITEMS_WRAPPERS "chrt env flock ionice nice nohup stdbuf sudo taskset time timeout "

static const struct items_interpreter {
	char names[32];
	char options[4]; /* the short options that precede code; empty if operands are code */
	size_t operands; /* how many operands it examines */
} items_interpreters[] = {
	{ "ssh watch ", "", SIZE_MAX },
	{ "awk gawk mawk ", "", 1 },
	{ "flock ", "c", 2 },
	{ "su runuser script psql ", "c", SIZE_MAX },
	{ "python ", "c", 1 },
	{ "perl ruby node Rscript ", "eE", 1 },
	{ "php ", "r", 1 },
};

static int items_has_placeholder(const char *word)
{
	for (; (word = strchr(word, '{')) != NULL; word++)
		if (word[1] == '}' || (word[1] == '.' && word[2] == '}'))
			return 1;
	return 0;
}

/* Each name in the list ends with a space. The word's directory and version, as in /bin/python3.11, are ignored. */
static int items_is_one_of(const char *word, const char *names)
{
	size_t len;

	while (strchr(word, '/') != NULL)
		word = strchr(word, '/') + 1;
	for (len = strlen(word); len > 0 && strchr(ITEMS_DIGITS ".", word[len - 1]);)
		len--;
	for (; *names; names = strchr(names, ' ') + 1)
		if (strncmp(names, word, len) == 0 && names[len] == ' ')
			return 1;
	return 0;
}

/* Returns the script of a command such as "nice bash -ec SCRIPT", or "". */
static const char *items_shell_script(const struct dtss_task_spec *spec)
{
	int in_shell = spec->entrypoint != NULL && items_is_one_of(spec->entrypoint, ITEMS_SHELLS), has_c = 0;

	for (size_t i = 0; i < spec->argc; i++) {
		const char *word = spec->argv[i];

		if (in_shell && (word[0] == '-' || word[0] == '+')) {
			has_c |= word[1] != '-' && strchr(word, 'c');
			i += word[1] != '-' && (strchr(word, 'o') || strchr(word, 'O'));
		} else if (has_c) {
			return word;
		} else {
			in_shell = items_is_one_of(word, ITEMS_SHELLS);
		}
	}
	return "";
}

static int items_is_plain_operand(const char *word)
{
	return !word[0] ||
	       (!strchr("-" ITEMS_DIGITS, word[0]) && !(strchr(ITEMS_LETTERS, word[0]) && strchr(word, '=')));
}

static int items_is_code(const struct items_interpreter *in, const char *before, const char *word)
{
	if (!in->options[0])
		return in->operands > 1 || strcmp(before, "-v") != 0;
	return (before[0] == '-' && before[1] != '-' && strchr(in->options, before[strlen(before) - 1])) ||
	       strcmp(before, "--command") == 0 || strncmp(word, "--command=", 10) == 0;
}

/* Returns 1 if the program is an interpreter, and its arguments, from argv[at] on, have code with a placeholder. */
static int items_is_in_code_of(const char *program, const struct dtss_task_spec *spec, size_t at)
{
	const struct items_interpreter *in = items_interpreters;

	while (!items_is_one_of(program, in->names))
		if (++in == items_interpreters + sizeof items_interpreters / sizeof *in)
			return 0;
	for (size_t operands = 0; at < spec->argc && operands < in->operands; at++) {
		const char *word = spec->argv[at];
		const int is_code = items_is_code(in, at > 0 ? spec->argv[at - 1] : "", word);

		if (is_code && items_has_placeholder(word))
			return 1;
		operands += items_is_plain_operand(word) || (is_code && word[0] != '-');
	}
	return 0;
}

static int items_is_in_code(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->argc; i++) {
		const char *word = spec->argv[i], *before = i > 0 ? spec->argv[i - 1] : "";

		if (items_is_in_code_of(word, spec, i + 1))
			return 1;
		if (items_is_plain_operand(word) && before[0] != '-' && !items_is_one_of(before, "flock ") &&
		    !items_is_one_of(word, ITEMS_WRAPPERS))
			break;
	}
	return spec->entrypoint != NULL && items_is_in_code_of(spec->entrypoint, spec, 0);
}

int spec_check_item_use(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	size_t index = 0;

	if (items_has_placeholder(items_shell_script(spec)))
		return problem_say(ret_problem, DTSS_E_INVALID, "items",
				   "no {} in a shell script, which would run the item as code; "
				   "pass it as an argument: sh -c 'sort \"$1\"' sh {}",
				   0);
	for (const char *at = items_is_in_code(spec) ? spec->items : ""; *at; index += *at++ == '\n')
		if (!(*at & 0x80) && !strchr(ITEMS_LETTERS ITEMS_DIGITS "./:@+=,-\n", *at))
			return problem_say(ret_problem, DTSS_E_INVALID, "items",
					   "no space or special character in an item that runs as code; "
					   "pass it outside the code, or read $DTSS_ITEM",
					   index);
	return DTSS_OK;
}
