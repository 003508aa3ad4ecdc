/* SPDX-License-Identifier: MIT */
#ifndef COMMON_FILE_PATTERN_H
#define COMMON_FILE_PATTERN_H

#include <stddef.h>
#include "common/problem.h"

#define FILE_PATTERNS_MAX 64 /* an agent scans a directory for each of them */

/* What the pattern of a schedule stands for, once each {a,b} is expanded. */
struct file_patterns {
	size_t count;
	char all[FILE_PATTERNS_MAX][DTSS_NAME_LEN_MAX + 1];
};

/*
 * Expands braces as a shell does: they nest, and those without a comma or a partner are plain, as is a brace or comma behind a
 * backslash. DTSS_E_INVALID: the pattern is too long, has too many alternatives, or has a wildcard in a directory.
 */
int file_pattern_expand(struct file_patterns *ret, const char *pattern, struct problem *p);

#endif
