/* SPDX-License-Identifier: MIT */
#ifndef DTSS_APP_ERROR_H
#define DTSS_APP_ERROR_H

#include <dtss.h>

#define APP_PRINTF(at) __attribute__((format(printf, at, (at) + 1)))

/* Sets the calling thread's error message, and returns error. An argument may be the current message. */
int app_fail(int error, const char *format, ...) APP_PRINTF(2);
/* Sets the thread's reason, which app_fail() resets to the general one, and returns the error. */
int app_because(uint32_t reason, int error);
int app_no_memory(void);
/* Returns 0 unless the argument with this name is NULL. */
int app_require(const void *argument, const char *name);
/* Copies a struct that starts with its size. If given is NULL, the copy has the defaults. */
int app_import(void *copy, size_t size, const void *given, const char *name);
/* Counts the errors of the calling thread. */
unsigned app_error_count(void);

#endif
