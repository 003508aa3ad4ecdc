/* SPDX-License-Identifier: MIT */
#include "dtss/spec/shell_text.h"

#include <ctype.h>
#include <string.h>
#include "common/saved.h"

/* Skips one character, an escape sequence or a quoted string. */
static const char *skip_unit(const char *at, const char *end)
{
	char first = *at++;

	if (first == '\\')
		return at + (at < end);
	if (first != '\'' && first != '"' && first != '`')
		return at;
	while (at < end && *at != first)
		at += first != '\'' && *at == '\\' && at + 1 < end ? 2 : 1;
	return at + (at < end);
}

static const char *skip_word(const char *at, const char *end)
{
	size_t depth = 0;

	while (at < end && (depth > 0 || !strchr(" \t\n;|&<>()", *at))) {
		if (*at == '$' && at + 1 < end && at[1] == '(' && depth == 0)
			at++;
		depth += *at == '(';
		depth -= *at == ')';
		at = skip_unit(at, end);
	}
	return at;
}

static const char *skip_space(const char *at, const char *end)
{
	while (at < end) {
		if (*at == ' ' || *at == '\t')
			at++;
		else if (*at == '\\' && at + 1 < end && at[1] == '\n')
			at += 2;
		else
			break;
	}
	if (at < end && *at == '#')
		while (at < end && *at != '\n')
			at++;
	return at;
}

struct shell_token shell_next(const char *at, const char *end)
{
	const char *start = skip_space(at, end);
	int second = end - start > 1 ? start[1] : 0;

	if (start == end)
		return (struct shell_token){ SHELL_END, end, end };
	if (*start == '&' && second != '&')
		return (struct shell_token){ second == '>' ? SHELL_REDIRECT_BOTH : SHELL_BACKGROUND, start, start + 1 };
	if (*start == '&' || *start == '|')
		return (struct shell_token){ SHELL_SEPARATOR, start, start + 1 + (second == '&' || second == '|') };
	if (strchr(";()\n", *start))
		return (struct shell_token){ SHELL_SEPARATOR, start, start + 1 };
	at = start + (isdigit((unsigned char)*start) && (second == '<' || second == '>'));
	if (*at != '<' && *at != '>')
		return (struct shell_token){ SHELL_WORD, start, skip_word(start, end) };
	at++;
	return (struct shell_token){ SHELL_REDIRECT, start, at + (at < end && strchr("<>&|", *at)) };
}

/* Quotes and dashes are ordinary inside a word, such as a file name with an apostrophe. */
static int is_mistake(enum saved_lookalike kind, const char *at, const struct shell_token *word, int is_program)
{
	int first = at == word->start;

	if (kind == SAVED_QUOTE)
		return first || at[-1] == '=' || (word->start[0] == '-' && at == word->start + 2);
	if (kind == SAVED_DASH) /* Each dash has three bytes. */
		return (first && at + 3 < word->end) || (word->start[0] == '-' && at == word->start + 1);
	return kind == SAVED_INVISIBLE || (kind == SAVED_RARE && (first || is_program));
}

int shell_check_characters(const char *command, struct problem *p)
{
	const char *end = command + strlen(command);
	char name[SAVED_NAME_MAX];
	int is_program = 1;

	if (!saved_find_lookalike(command, (size_t)(end - command), name))
		return 0;
	for (struct shell_token t = shell_next(command, end); t.kind != SHELL_END; t = shell_next(t.end, end)) {
		for (const char *at = t.start; at < t.end; at = skip_unit(at, t.end))
			if (is_mistake(saved_lookalike(at, name), at, &t, is_program))
				return problem_set(p, DTSS_E_INVALID,
						   "the command contains an unquoted %s, which the shell reads as part "
						   "of a word; retype it, or put it in plain quotes if it is intended",
						   name);
		is_program = t.kind == SHELL_SEPARATOR;
	}
	return 0;
}
