/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/cut.h"
#include "base/check.h"

#define CUT_MARK "\xe2\x80\xa6" /* the ellipsis in UTF-8 */

void cut_text(char *to, size_t cap, const char *from)
{
	size_t len = 0;

	DTSS_ASSERT(cap >= sizeof CUT_MARK);
	while (len < cap && from[len] != '\0')
		len++;
	if (len < cap) {
		memcpy(to, from, len + 1);
		return;
	}
	len = cap - sizeof CUT_MARK;
	while (len > 0 && ((unsigned char)from[len] & 0xc0) == 0x80)
		len--;
	memcpy(to, from, len);
	memcpy(to + len, CUT_MARK, sizeof CUT_MARK);
}
