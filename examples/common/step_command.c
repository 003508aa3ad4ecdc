/* SPDX-License-Identifier: MIT */
#include "common/step_command.h"

#include <string.h>
#include "common/text.h"

uint64_t step_hash_argument(uint64_t hash, const char *argument, size_t len, const char *own, size_t own_len)
{
	for (size_t at = 0; at < len;) {
		const int is_own = own_len > 0 && len - at >= own_len && memcmp(argument + at, own, own_len) == 0;

		hash = text_hash(hash, is_own ? "\1" : argument + at, 1);
		at += is_own ? own_len : 1;
	}
	return text_hash(hash, "", 1);
}

int step_has_name(const char *numbered, const char *name)
{
	const size_t len = strlen(name);

	return strncmp(numbered, name, len) == 0 && (numbered[len] == '\0' || numbered[len] == '#');
}
