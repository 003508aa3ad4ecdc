/* SPDX-License-Identifier: MIT */
#include "common/script.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SEPARATORS ";&|(\n"
#define PREFIXES " exec sh bash python python3 perl ruby node "

static int is_missing(const char *dir, const char *name, size_t name_len)
{
	char path[PATH_MAX];

	if (snprintf(path, sizeof path, "%s/%.*s", dir, (int)name_len, name) >= (int)sizeof path)
		return 0;
	return access(path, F_OK) < 0 && errno == ENOENT;
}

int script_lacks_program(const char *dir, const char *script)
{
	char word[PATH_MAX];
	int is_script = 0;

	while (*(script += strspn(script, SEPARATORS " \t"))) {
		const size_t len = strcspn(script, SEPARATORS " \t)<>");
		const int is_literal = len > 0 && strcspn(script, "$`'\"\\*?=") >= len && !strchr("/~-#", script[0]);

		snprintf(word, sizeof word, " %.*s ", (int)len, script);
		if (strcmp(word, " cd ") == 0)
			return 0;
		if (strstr(PREFIXES, word) || memchr(script, '=', len)) { /* text-match: words of the shell */
			is_script |= !memchr(script, '=', len) && strncmp(script, "exec", len) != 0;
			script += len;
			continue;
		}
		if (is_literal && (is_script || memchr(script, '/', len)) && is_missing(dir, script, len))
			return 1;
		is_script = 0;
		script += strcspn(script, SEPARATORS);
	}
	return 0;
}
