/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OUTPUT_H
#define COMMON_OUTPUT_H

#include <stdarg.h>
#include <stdio.h>

/*
 * Like fprintf(), for any text that contains a name, a path or a message from outside the program. Control characters,
 * direction marks and invalid UTF-8 in the arguments become \xNN. Tabs and newlines in the format are kept.
 */
void output_printf(FILE *out, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void output_vprintf(FILE *out, const char *fmt, va_list args) __attribute__((format(printf, 2, 0)));
/* Prints text up to end, which must not be inside a character, with the same escapes. It may take several writes. */
void output_escaped(FILE *out, const char *text, const char *end);
/* Prints compact JSON. If escape is set, the characters that output_printf() escapes become \uNNNN, which has the same value. */
void output_json(FILE *out, const char *json, int escape);

#endif
