/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "codec/scope.h"

#define SCOPE_DIGITS (SCOPE_SUFFIX_LEN - 1)

uint64_t scope_hash(const char *name)
{
	return name != NULL && name[0] != '\0' ? hash_bytes(0x64747373U, 0x73636f70U, name, strlen(name)) | 1 : 0;
}

static void scope_digits(char ret[SCOPE_DIGITS], const char *name)
{
	uint64_t hash = scope_hash(name);

	for (size_t i = SCOPE_DIGITS; i > 0; hash >>= 4)
		ret[--i] = "0123456789abcdef"[hash & 15];
}

void scope_name(char ret[DTSS_NAME_LEN_MAX + 1], const char *name, const char *owner)
{
	const size_t whole = strlen(name), len = whole < SCOPE_NAME_LEN_MAX ? whole : SCOPE_NAME_LEN_MAX;

	memcpy(ret, name, len);
	if (len < whole)
		scope_digits(ret + len - SCOPE_DIGITS, name);
	ret[len] = '\n';
	scope_digits(ret + len + 1, owner);
	ret[len + SCOPE_SUFFIX_LEN] = '\0';
}

size_t scope_name_len(const char *name)
{
	const size_t len = strlen(name);

	if (len <= SCOPE_SUFFIX_LEN || name[len - SCOPE_SUFFIX_LEN] != '\n')
		return len;
	for (size_t i = len - SCOPE_DIGITS; i < len; i++)
		if ((name[i] < '0' || name[i] > '9') && (name[i] < 'a' || name[i] > 'f'))
			return len;
	return len - SCOPE_SUFFIX_LEN;
}

int scope_reaches(const char *signal, const char *subscribed, const char *owner)
{
	const size_t len = scope_name_len(signal);
	char digits[SCOPE_DIGITS];

	if (strlen(subscribed) != len || memcmp(signal, subscribed, len) != 0)
		return 0;
	if (signal[len] == '\0')
		return 1;
	scope_digits(digits, owner);
	return memcmp(signal + len + 1, digits, SCOPE_DIGITS) == 0;
}
