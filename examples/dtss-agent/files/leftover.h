/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_LEFTOVER_H
#define AGENT_FILES_LEFTOVER_H

#include "common/bundle/bundle.h"

#define LEFTOVERS_NAMED 3

/* A leftover is a file that the task has written, and that is not an artifact; dtss_warnings(7) lists the exceptions. */
struct leftovers {
	size_t count;
	size_t copies; /* those of count that were unpacked or checked out, and so exist elsewhere */
	struct leftover {
		uint64_t rank;
		char path[BUNDLE_PATH_LEN_MAX + 1];
	} named[LEFTOVERS_NAMED]; /* near misses, then the largest files, and copies last */
	size_t near_misses;       /* leftovers with an artifact's suffix, or that a wildcard has narrowly skipped */
	int unchanged; /* 1 + the index of a pattern that matches nothing but unchanged uploads; 0: there is none */
};

/* Appends a hash of each file that has just been received into dir. received and subdir may be NULL. */
void leftover_exclude(FILE *received, const struct manifest *m, const char *dir, const char *subdir, int is_upload);
/* Examines at most entries_max entries of kept->dir, and follows no link. received may be NULL. It is not reentrant. */
void leftover_find(FILE *received, const struct bundle_source *kept, size_t entries_max, struct leftovers *ret);
/* Does that for a whole directory, with the limit that suits the main loop. The result is valid until the next call. */
const struct leftovers *leftover_list(const char *dir);

#endif
