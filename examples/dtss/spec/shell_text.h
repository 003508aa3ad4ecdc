/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SHELL_TEXT_H
#define DTSS_SHELL_TEXT_H

#include <stddef.h>
#include "common/problem.h"

/* Splits a shell command into tokens, well enough for names and warnings. Nothing is expanded or run. */
enum shell_kind {
	SHELL_END,
	SHELL_WORD,      /* with its quotes and command substitutions */
	SHELL_SEPARATOR, /* ; | && || ( ) or a newline */
	SHELL_BACKGROUND,
	SHELL_REDIRECT,     /* The next word is its target. */
	SHELL_REDIRECT_BOTH /* &>, which a POSIX shell reads as & followed by > */
};

struct shell_token {
	enum shell_kind kind;
	const char *start;
	const char *end;
};

/* Returns the first token between at and end. Comments are skipped. */
struct shell_token shell_next(const char *at, const char *end);
/* Rejects an unquoted no-break space, typographic quote or the like. Returns 0, or DTSS_E_INVALID with the problem. */
int shell_check_characters(const char *command, struct problem *p);

#endif
