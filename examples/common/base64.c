/* SPDX-License-Identifier: MIT */
#include "common/base64.h"

#include <stdint.h>
#include <string.h>

char *base64_encode(char *ret_text, const void *bytes, size_t len, const char *alphabet)
{
	const uint8_t *in = bytes;
	char *out = ret_text;

	for (size_t i = 0; i < len; i += 3) {
		const int has_second = i + 1 < len, has_third = i + 2 < len;
		uint32_t group = (uint32_t)in[i] << 16;

		if (has_second)
			group |= (uint32_t)in[i + 1] << 8;
		if (has_third)
			group |= in[i + 2];
		*out++ = alphabet[group >> 18];
		*out++ = alphabet[group >> 12 & 63];
		*out++ = (char)(has_second ? alphabet[group >> 6 & 63] : '=');
		*out++ = (char)(has_third ? alphabet[group & 63] : '=');
	}
	*out = '\0';
	return ret_text;
}

size_t base64_decode(void *ret_bytes, const char *text)
{
	static const char alphabet[] = BASE64_STANDARD;
	uint8_t *out = ret_bytes;
	uint32_t group = 0;
	size_t len = 0;
	int bits = 0;

	for (; *text; text++) {
		const char *digit = strchr(alphabet, *text);

		if (!digit)
			continue;
		group = group << 6 | (uint32_t)(digit - alphabet);
		bits += 6;
		if (bits >= 8) {
			bits -= 8;
			out[len++] = (uint8_t)(group >> bits);
		}
	}
	return len;
}

char base64_translate(char digit, const char *from, const char *to)
{
	const char *found = strchr(from, digit);

	return (char)(found ? to[found - from] : '\0');
}
