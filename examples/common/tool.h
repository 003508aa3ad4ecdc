/* SPDX-License-Identifier: MIT */
#ifndef COMMON_TOOL_H
#define COMMON_TOOL_H

#include <stddef.h>

/*
 * Runs a program from PATH, such as systemctl, and kills it after timeout_s. args ends with NULL. output receives the start of
 * what the program writes to stdout and stderr, with a NUL after it. Returns 0 if the program succeeds, else -1.
 */
int tool_run(const char *const *args, unsigned timeout_s, char *output, size_t cap);

#endif
