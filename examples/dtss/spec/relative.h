/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SPEC_RELATIVE_H
#define DTSS_SPEC_RELATIVE_H

#include <jansson.h>

/*
 * Looks for a relative path that exists in the current directory: among the task's arguments, its first 100 items, and the words
 * of its conditions and shell scripts. Returns 1 and copies the start of the path to ret_path, or returns 0.
 */
int relative_find(const json_t *task, char *ret_path, size_t cap);

#endif
