/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_UTF8_MARK_H
#define DTSS_BASE_UTF8_MARK_H

#include <string.h>

/* Returns the length of the byte order mark at the start of these bytes, or 0 if there is none. */
static inline size_t utf8_mark_len(const void *bytes, size_t len)
{
	static const unsigned char mark[] = { 0xEF, 0xBB, 0xBF };

	return len >= sizeof mark && memcmp(bytes, mark, sizeof mark) == 0 ? sizeof mark : 0;
}

#endif
