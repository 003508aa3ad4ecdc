/* SPDX-License-Identifier: MIT */
#ifndef COMMON_OS_BACKGROUND_H
#define COMMON_OS_BACKGROUND_H

#include <sys/types.h>

/* The processes that a successful command has left in its session. Its task lasts until they have ended. */

#define BACKGROUND_WAIT_MS 3600000 /* for a task without a timeout, which then fails without a retry */
#define BACKGROUND_EXIT_CODE 124   /* of that failure, as in timeout(1) */
#define BACKGROUND_NAMES_MAX 64

/* Returns 1 for a program that ordinary commands start on demand, and that loses no work when it is killed. */
int background_is_helper(const char *name);
/*
 * Returns 1 if the session, whose leader must have been reaped, has a process other than a helper or sleep(1). ret_names then has
 * the names of the first ones, such as "gzip, pg_dump", and is empty otherwise. Without /proc, it returns 0.
 */
int background_find(pid_t session, char ret_names[BACKGROUND_NAMES_MAX]);

#endif
