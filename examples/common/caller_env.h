/* SPDX-License-Identifier: MIT */
#ifndef COMMON_CALLER_ENV_H
#define COMMON_CALLER_ENV_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/*
 * The environment in which a client was called, for agents of the same user on the same machine. It may have secrets, and
 * whoever may read a task reads all of it: so it stays in a file that this user alone can read, and a task has its number.
 *
 *	STATE/env/NUMBER   NAME=VALUE NUL ..., in order; then NUL umask=OCTAL NUL, and perhaps owner=NAME NUL
 *
 * Release 0.2 writes no umask, and stops reading at the empty entry before it.
 *
 * The number is a sum of all that, and of what the directory is known by: a file that is damaged, or another machine's, has
 * another one.
 *
 * A file with an owner serves only that owner's tasks. One without serves unowned tasks and the built-in administrators.
 */

/* An agent lists the names of a task's secrets in this variable, separated by commas. Those variables are not saved. */
#define CALLER_ENV_SECRETS "DTSS_SECRETS"
/* Returns 1 if that list names the variable, which has the form NAME=VALUE. */
int caller_env_is_secret(const char *variable);

/* Keeps that of this process. owner may be NULL. 0, or a negative errno: it has no place, or is too big. */
int caller_env_keep(const char *owner, uint64_t *ret_number);
/*
 * Returns the variables, followed by an empty one, or NULL if there are none or they are not ours. The caller frees them.
 * owner is that of the task, or NULL. Sets *ret_umask only if a umask was recorded, and *ret_foreign to 1 only if the file
 * belongs to another owner.
 */
char *caller_env_find(uint64_t number, const char *owner, mode_t *ret_umask, int *ret_foreign);
/* The next one; NULL: that was the last. */
const char *caller_env_next(const char *variable);

#endif
