/* SPDX-License-Identifier: MIT */
#ifndef COMMON_UTF8_H
#define COMMON_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* The code point at text and its length in bytes; 0 when what stands there is no UTF-8 (or the end). */
size_t utf8_decode(const char *text, uint32_t *ret_point);
/* Bytes that are no UTF-8 become U+FFFD; out has room for three times as much and a NUL. */
void utf8_repair(char *out, const char *text);
/* Copies text into cap bytes, its NUL included, and returns out. What does not fit ends with an ellipsis. */
const char *utf8_cut(char *out, size_t cap, const char *text);
/* Returns the width of the character on a terminal, according to wcwidth(). An unknown character has the width 1. */
unsigned utf8_cells(uint32_t point);
/* How many cells the text takes, up to so many; and where the part ends that does. */
size_t utf8_width(const char *text, size_t most, const char **ret_end);
/* 1 when a terminal or a log must not see the character as it is: controls, and what turns the writing direction. */
int utf8_unsafe(uint32_t point);

#endif
