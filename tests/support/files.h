/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_FILES_H
#define TESTS_SUPPORT_FILES_H

#include <stddef.h>

/* These create the file or replace its contents. Any error fails the test. */
void write_text(const char *path, const char *text);
void write_bytes(const char *path, const void *bytes, size_t len);

#endif
