/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_UTF8_H
#define DTSS_BASE_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* Returns the length of the UTF-8 character at the start of the text, or 0 if there is none. */
static inline size_t utf8_character_len(const uint8_t *text, size_t len)
{
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	const size_t count = (size_t)2 + (text[0] >= 0xe0) + (text[0] >= 0xf0);
	uint32_t point = text[0] & (0x7fu >> count);

	if (text[0] < 0x80)
		return 1;
	if (text[0] < 0xc0 || text[0] >= 0xf8 || count > len)
		return 0;
	for (size_t i = 1; i < count; i++) {
		if ((text[i] & 0xc0) != 0x80)
			return 0;
		point = point << 6 | (text[i] & 0x3fu);
	}
	if (point < least[count] || point > 0x10ffff || (point >= 0xd800 && point < 0xe000))
		return 0;
	return count;
}

static inline int utf8_is_valid(const uint8_t *text, size_t len)
{
	size_t used = 1;

	for (size_t at = 0; at < len && used > 0; at += used)
		used = utf8_character_len(text + at, len - at);
	return used > 0;
}

#endif
