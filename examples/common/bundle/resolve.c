/* SPDX-License-Identifier: MIT */
#include "common/bundle/resolve.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define LINKS_MAX 40 /* as in Linux */

const char *resolve_below(const struct tree_roots *roots, const char *path)
{
	for (size_t i = 0; i < 2; i++) {
		const size_t len = roots->paths[i] ? strlen(roots->paths[i]) : 0;

		if (len > 0 && strncmp(path, roots->paths[i], len) == 0 && (!path[len] || path[len] == '/'))
			return path + len + strspn(path + len, "/");
	}
	return NULL;
}

/* Continues from real, which has no links, and adds the parts of path to it. */
static int descend(const struct tree_roots *roots, const char *path, char real[PATH_LEN_MAX], int *links)
{
	int err = 0;

	if (path[0] == '/') {
		path = resolve_below(roots, path);
		real[1] = '\0';
	}
	for (size_t n; path && path[0] && !err; path += n + strspn(path + n, "/")) {
		const size_t len = strlen(real);
		char target[PATH_LEN_MAX] = "";

		n = strcspn(path, "/");
		if (n == 2 && strncmp(path, "..", 2) == 0) {
			if (len == 1)
				return EXDEV;
			*strrchr(real, '/') = '\0';
		} else if (n > 1 || path[0] != '.') {
			if (len + 1 + n >= PATH_LEN_MAX)
				return ENAMETOOLONG;
			snprintf(real + len, PATH_LEN_MAX - len, "/%.*s", (int)n, path);
			if (readlink(real, target, sizeof target - 1) < 0 && errno != EINVAL)
				return errno;
		}
		if (target[0]) {
			real[len] = '\0';
			err = ++*links > LINKS_MAX ? ELOOP : descend(roots, target, real, links);
		}
	}
	return path ? err : EXDEV;
}

int resolve_path(const struct tree_roots *roots, const char *path, char ret[PATH_LEN_MAX])
{
	int links = 0;

	memcpy(ret, ".", sizeof ".");
	return descend(roots, path, ret, &links);
}
