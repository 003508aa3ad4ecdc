/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_RESOLVE_H
#define COMMON_BUNDLE_RESOLVE_H

#include "common/limits.h"

/*
 * Follows links without leaving the tree in the current directory. realpath(3) would not do, because a link from a container
 * names the tree by a path that does not exist on the host.
 */
struct tree_roots {
	const char *paths[2]; /* the absolute names of the tree; each may be NULL */
};

/* Returns the part of an absolute path that is relative to the tree, or NULL if the path is not in the tree. */
const char *resolve_below(const struct tree_roots *roots, const char *path);
/* Sets ret to the name without links, which is "." or starts with "./". Returns 0, EXDEV if it is outside, or another errno. */
int resolve_path(const struct tree_roots *roots, const char *path, char ret[PATH_LEN_MAX]);

#endif
