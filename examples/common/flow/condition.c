/* SPDX-License-Identifier: MIT */
#include "common/flow/condition.h"

#include <string.h>

static int ends_with(const char *line, const char *suffix)
{
	return strlen(line) >= strlen(suffix) && strcmp(line + strlen(line) - strlen(suffix), suffix) == 0;
}

int condition_has_crashed(const char *line, int is_redrawn)
{
	const int is_trace = line[0] == '+';
	const int is_progress = is_redrawn || ends_with(line, "%") || ends_with(line, "...");

	return line[0] != '\0' && !is_trace && !is_progress;
}
