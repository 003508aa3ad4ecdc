/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/dispatch/takes.h"

uint8_t takes_named(const char *const *tags, size_t count)
{
	uint8_t sorts = 0;
	size_t i;

	for (i = 0; i < count; i++) {
		if (tags[i] == NULL || strncmp(tags[i], DTSS_TAG_TAKES, sizeof DTSS_TAG_TAKES - 1) != 0)
			continue;
		if (strcmp(tags[i], DTSS_TAG_TAKES_COMMANDS) == 0)
			sorts |= TAKES_COMMAND;
		else if (strcmp(tags[i], DTSS_TAG_TAKES_PAYLOADS) == 0)
			sorts |= TAKES_UNTAGGED | TAKES_TAGGED;
		else if (strcmp(tags[i], DTSS_TAG_TAKES_TAGGED) == 0)
			sorts |= TAKES_TAGGED;
	}
	return sorts;
}
