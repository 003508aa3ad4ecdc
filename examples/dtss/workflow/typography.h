/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TYPOGRAPHY_H
#define DTSS_TYPOGRAPHY_H

#include <stddef.h>

/*
 * Word processors and web pages replace spaces and quotes with characters that look the same but mean nothing to YAML or to
 * a shell. Each typography_in_ function returns the name of such a character, as in "no-break space (U+00A0)", or NULL.
 */

/* Anywhere in the first len bytes. */
const char *typography_in_text(const char *text, size_t len);
/* In an unquoted key. */
const char *typography_in_key(const char *text);
/* In an unquoted value, where it stands in for YAML syntax. */
const char *typography_in_value(const char *text);
/* In a shell command, where it stands in for shell syntax. */
const char *typography_in_script(const char *text);
/* Returns the start of a line, counted from 1, or the end of the text. */
const char *typography_line(const char *text, size_t line);

#endif
