/* SPDX-License-Identifier: MIT */
#include "common/bundle/pattern.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include "common/bundle/manifest.h"

static const char *next_part(const char *path)
{
	path += strcspn(path, "/");
	return path + strspn(path, "/");
}

static int part_matches(const char *pattern, const char *path)
{
	char part[BUNDLE_PATH_LEN_MAX + 1], name[NAME_MAX + 1];

	snprintf(part, sizeof part, "%.*s", (int)strcspn(pattern, "/"), pattern);
	snprintf(name, sizeof name, "%.*s", (int)strcspn(path, "/"), path);
	return strcmp(part, name) == 0 || fnmatch(part, name, FNM_PERIOD) == 0;
}

/* A mismatch returns only to the last "**", so the time does not grow exponentially with their number. */
int pattern_covers(const char *pattern, const char *path)
{
	const char *deep_pattern = NULL, *deep_path = NULL;

	while (pattern[0] && pattern[0] != '/') {
		if (strncmp(pattern, "**/", 3) == 0) {
			deep_pattern = pattern = next_part(pattern);
			deep_path = path;
		} else if (pattern[0] == '.' && strcspn(pattern, "/") == 1) {
			pattern = next_part(pattern);
		} else if (path[0] && part_matches(pattern, path)) {
			pattern = next_part(pattern);
			path = next_part(path);
		} else if (deep_path && deep_path[0] && deep_path[0] != '.') {
			pattern = deep_pattern;
			deep_path = path = next_part(deep_path);
		} else {
			return 0;
		}
	}
	return 1;
}
