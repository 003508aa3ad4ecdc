/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_COPIES_H
#define AGENT_FILES_COPIES_H

#include <stdint.h>
#include <stdio.h>
#include "dtss-agent/files/walk.h"

/*
 * A list beside a task's directory names the files of which the file storage has a copy. It has the received_hash() of each, so
 * a file that has changed since then is not on the list. Only a file on the list may be deleted without a loss.
 */
#define COPIES_SUFFIX ".received"

/* The numbers are part of the hash, which dtss artifacts --previous computes too. */
enum copy_origin { COPY_OF_DEPENDENCY = 0, COPY_OF_UPLOAD = 1, COPY_SENT = 2 };

struct copies {
	uint64_t *hashes; /* sorted */
	size_t count, cap;
};

/* Appends the entry dir/path to the list, which may be NULL. After an error, the entry only counts as having no copy. */
void copies_add(FILE *list, const char *dir, const char *path, enum copy_origin origin);
/* Reads the list, which may be NULL, from its start. If memory is short, it reads a part. Call copies_fini() afterwards. */
void copies_read(struct copies *ret, FILE *list);
void copies_fini(struct copies *c);

/* Returns 1 if the task has received the entry, and has not changed it. */
int copies_has_received(const struct copies *c, const struct walk_entry *entry);
/* Returns 1 if the entry has a copy of any origin. */
int copies_has(const struct copies *c, const struct walk_entry *entry);

#endif
