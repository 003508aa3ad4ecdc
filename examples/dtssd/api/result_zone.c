/* SPDX-License-Identifier: MIT */
#include "dtssd/api/result_zone.h"

#include <string.h>
#include "dtssd/api/splice.h"

/* The end of a string such as "2027-03-27T09:00:00+01:00[Europe/Berlin][_dtss=1]". dtss.hpp has the same rule. */
#define ZONE_END "][_dtss=1]\""

void result_add_without_zones(struct text *text, const char *bytes, size_t len)
{
	const char *from = len > 0 ? bytes : "", *const end = from + len;
	const char *found = memmem(from, len, ZONE_END, strlen(ZONE_END));
	const int is_json = found ? splice_is_json(from, len) : 0;

	if (is_json < 0)
		text_fail(text);
	while (is_json > 0 && found) {
		const char *const quote = found + strlen(ZONE_END) - 1, *start = found;

		while (start > from && *start != '[' && *start != '"')
			start--;
		text_add(text, from, (size_t)((*start == '[' ? start : quote) - from));
		from = quote;
		found = memmem(from, (size_t)(end - from), ZONE_END, strlen(ZONE_END));
	}
	text_add(text, from, (size_t)(end - from));
}
