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

const char *pattern_skip(const char *pattern)
{
	return strncmp(pattern, "**/", 3) == 0 || (pattern[0] == '.' && strcspn(pattern, "/") == 1) ?
		       next_part(pattern) :
		       NULL;
}

const char *pattern_step(const char *pattern, const char *path)
{
	char part[BUNDLE_PATH_LEN_MAX + 1], name[NAME_MAX + 1];

	snprintf(part, sizeof part, "%.*s", (int)strcspn(pattern, "/"), pattern);
	snprintf(name, sizeof name, "%.*s", (int)strcspn(path, "/"), path);
	if (!name[0] || (strcmp(part, name) != 0 && fnmatch(part, name, FNM_PERIOD) != 0))
		return NULL;
	return pattern_skip(pattern) ? pattern : next_part(pattern);
}

/* A mismatch returns only to the last "**", so the time does not grow exponentially with their number. */
int pattern_covers(const char *pattern, const char *path)
{
	const char *deep_pattern = NULL, *deep_path = NULL, *rest;

	while (pattern[0] && pattern[0] != '/') {
		if ((rest = pattern_skip(pattern))) {
			deep_path = pattern[0] == '*' ? path : deep_path;
			deep_pattern = pattern[0] == '*' ? pattern : deep_pattern;
		} else if ((rest = pattern_step(pattern, path))) {
			path = next_part(path);
		} else if (deep_pattern && (rest = pattern_step(deep_pattern, deep_path))) {
			path = next_part(deep_path);
		} else {
			return 0;
		}
		pattern = rest;
	}
	return 1;
}

char *pattern_narrow(char *out, size_t cap, const char *path)
{
	size_t len = 0;

	for (; *path && len + 1 < cap; path++)
		if ((*path & 0xc0) != 0x80 || len == 0)
			out[len++] = *path;
	out[len] = '\0';
	return out;
}
