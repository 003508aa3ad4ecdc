/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_UNDECLARED_H
#define AGENT_FILES_UNDECLARED_H

#include <stdint.h>
#include <stdio.h>
#include "common/memory.h"

/*
 * Undeclared files are the regular files and links that a task has created or changed in its temporary directory, and that are
 * not artifacts. They go to the file storage, or else stay on the worker; see kept.h and dtss_files(7).
 * In these functions, list is the list of copies.h, and may be NULL.
 */
struct undeclared {
	const char **paths;
	size_t count, cap;
	uint64_t bytes;
	struct arena names;
};

/*
 * Lists the undeclared files in dir, except for dot files. Returns NULL, or the reason why they cannot all be stored. A part is
 * never stored, because a download could be taken for the whole. Call undeclared_fini() in any case.
 */
const char *undeclared_select(struct undeclared *ret, const char *dir, FILE *list);
void undeclared_fini(struct undeclared *u);

/* Returns 1 if it is certain that every file in dir has a copy, so that dir can be deleted. */
int undeclared_none_left(const char *dir, FILE *list);
/* Returns 1 if dir is empty or does not exist. It reads at most one entry. */
int undeclared_is_empty(const char *dir);

#endif
