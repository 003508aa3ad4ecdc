/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_WALK_H
#define AGENT_FILES_WALK_H

#include <sys/stat.h>

struct walk_entry {
	int parent;       /* a descriptor of the directory that contains the entry */
	const char *name; /* in that directory */
	const char *path; /* relative to the top of the walk */
	struct stat st;
};

/* Returns 0 to continue, or 1 to end the walk. It may remove the entry. */
typedef int walk_visit_fn(void *ctx, const struct walk_entry *entry);

/*
 * Visits everything below dir, and a directory after its contents. It follows no link and enters no mount point, even if the
 * tree changes meanwhile. Returns 1 if it has visited every entry. Returns 0 if visit() has ended the walk, or if a part of the
 * tree is unreadable, mounted, or deeper than WALK_DEPTH_MAX.
 */
int walk_tree(const char *dir, walk_visit_fn *visit, void *ctx);

#endif
