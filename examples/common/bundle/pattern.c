/* SPDX-License-Identifier: MIT */
#include "common/bundle/pattern.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include "common/bundle/manifest.h"

int pattern_covers(const char *pattern, const char *path)
{
	const size_t len = strcspn(pattern, "/"), name_len = strcspn(path, "/");
	const char *rest = pattern + len + strspn(pattern + len, "/"),
		   *below = path + name_len + (path[name_len] == '/');
	char part[BUNDLE_PATH_LEN_MAX + 1], name[NAME_MAX + 1];

	if (len == 0 || name_len == 0)
		return len == 0;
	if (strncmp(pattern, "**/", 3) == 0)
		return pattern_covers(rest, path) || (path[0] != '.' && pattern_covers(pattern, below));
	snprintf(part, sizeof part, "%.*s", (int)len, pattern);
	snprintf(name, sizeof name, "%.*s", (int)name_len, path);
	if (strcmp(part, ".") == 0)
		return pattern_covers(rest, path);
	return (strcmp(part, name) == 0 || fnmatch(part, name, FNM_PERIOD) == 0) && pattern_covers(rest, below);
}
