/* SPDX-License-Identifier: MIT */
#ifndef COMMON_FILES_H
#define COMMON_FILES_H

#include <stddef.h>
#include <sys/types.h>
#include "common/limits.h"
#include "common/problem.h"

/* Opens 0, 1 and 2 where they are not: else a socket or a store would get their number, and what is logged. 0, or -1. */
int files_standard(void);

/* A program that was built or installed together with this one; or its name, to be looked for in PATH. */
void program_beside(const char *name, char path[PATH_LEN_MAX]);

/* Returns the value of an environment variable, or NULL if it is unset or empty. */
const char *env_value(const char *name);

/* Creates a directory and its parents, with mode 0700. Returns 0, or -1 with errno and path cut to the one that failed. */
int file_make_directory(char *path);

/* The state directory: $XDG_STATE_HOME/dtss when that is set, else /var/lib/dtss for root and ~/.local/state/dtss for
 * others. 0, or -1: no variable says where it is. */
int statedir_name(char path[PATH_LEN_MAX]);
/* Makes it too, with mode 0700, when it is not there. 0, or a negative DTSS_E_* with the problem. */
int statedir_open(char path[PATH_LEN_MAX], struct problem *p);

/* A secret, and how to compare it. */
struct token {
	char text[TOKEN_LEN_MAX + 1]; /* "" when there is none */
};

/* The file's first line. Refuses one that others may write, warns of one that they may read. */
int token_read(struct token *token, const char *path, struct problem *p);
/* As token_read(), from an environment variable. */
int token_set(struct token *token, const char *text, struct problem *p);
/* 1 when text is the token. Takes the same time whatever text says. */
int token_equals(const struct token *token, const char *text);

/* Returns the name of a file for messages: its path, or "stdin" if path is NULL. */
const char *file_display_name(const char *path);
/* Reads a whole file of at most max bytes, or standard input if path is NULL, and adds a NUL. The caller frees the text. */
int file_read(const char *path, size_t max, char **ret_text, size_t *ret_len, struct problem *p);
/* Reads the start of a file with a single read(2), as /proc needs, and adds a NUL. Returns the length, or -1 with errno. */
ssize_t file_head(const char *path, char *buf, size_t cap);
/* Flushes a file or a directory to the disk. Returns 0, or -1 with errno. */
int file_sync(const char *path);

#endif
