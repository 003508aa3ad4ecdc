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
 *	STATE/env/NUMBER   NAME=VALUE NUL ..., in order; then NUL umask=OCTAL NUL
 *
 * Release 0.2 writes no umask, and stops reading at the empty entry before it.
 *
 * The number is a sum of all that, and of what the directory is known by: a file that is damaged, or another machine's, has
 * another one.
 */

/* Keeps that of this process. 0, or a negative errno: it has no place, or is too big. */
int caller_env_keep(uint64_t *ret_number);
/*
 * Returns the variables, followed by an empty one, or NULL if there are none or they are not ours. The caller frees them.
 * Sets *ret_umask only if a umask was recorded.
 */
char *caller_env_find(uint64_t number, mode_t *ret_umask);
/* The next one; NULL: that was the last. */
const char *caller_env_next(const char *variable);

#endif
