/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_PATTERN_H
#define COMMON_BUNDLE_PATTERN_H

#include <stddef.h>

/* The patterns of uploads and artifacts; see dtss_files(7). scan.c takes the same steps through a directory tree. */

/* Returns the rest of the pattern if its first component can match without a name, as "." and "**" can; otherwise NULL. */
const char *pattern_skip(const char *pattern);
/* Returns the pattern that remains to be matched below the first component of the path, or NULL if that does not match. */
const char *pattern_step(const char *pattern, const char *path);
/* Returns 1 if the pattern matches the path or one of its parents. */
int pattern_covers(const char *pattern, const char *path);
/* Copies the path with one byte for each UTF-8 character, so that "?" matches any character. Returns out. */
char *pattern_narrow(char *out, size_t cap, const char *path);

#endif
