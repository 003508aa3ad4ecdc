/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SAVED_H
#define COMMON_SAVED_H

#include <stddef.h>
#include "common/problem.h"

/*
 * The contents of text that people have typed or pasted; common/text_file.h reads it from a file. Spreadsheets put quotes
 * around what they save, and text from a web page has characters that only look like blanks, quotes or dashes.
 */

/* Takes the next line off *rest, without its end; NULL: there is none. */
char *saved_line(char **rest);
/* How many bytes of a blank, or of a mark where files were joined, the text begins with: 0: none. */
size_t saved_blank(const char *text);
/* The text without blanks and marks around it. Writes a NUL behind it. */
char *saved_trim(char *text);
/* How long the quote is that a text begins with: 0: none. ret_end is what ends the quoted part. */
size_t saved_quote(const char *text, const char **ret_end);
/* What is within the quotes, if they are around the whole text; else the text. */
char *saved_unquote(char *text);
/* 1: the text is UTF-8. */
int saved_is_utf8(const char *text);

#define SAVED_RETYPE "delete it, or retype it in a plain text editor"
#define SAVED_NAME_MAX 48

/* Characters that word processors and web pages put in place of ASCII, or that cannot be seen. */
enum saved_lookalike {
	SAVED_PLAIN,
	SAVED_INVISIBLE,
	SAVED_RARE, /* also invisible, but normal in some languages and in generated file names */
	SAVED_QUOTE,
	SAVED_DASH
};

/* Classifies the first character. Unless it is plain, ret_name receives a name such as "no-break space (U+00A0)". */
enum saved_lookalike saved_lookalike(const char *text, char ret_name[SAVED_NAME_MAX]);
/* Returns the first such character in the first len bytes, or NULL. */
const char *saved_find_lookalike(const char *text, size_t len, char ret_name[SAVED_NAME_MAX]);

#endif
