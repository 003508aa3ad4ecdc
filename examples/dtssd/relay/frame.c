/* SPDX-License-Identifier: MIT */
#include "dtssd/relay/frame.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void frame_put(struct text *t, const char *string)
{
	text_add(t, string ? string : "", string ? strlen(string) + 1 : 1);
}

void frame_put_number(struct text *t, uint64_t number)
{
	char digits[24];

	(void)snprintf(digits, sizeof digits, "%" PRIu64, number);
	frame_put(t, digits);
}

const char *frame_get(struct frame *f)
{
	const char *string = f->at, *end = f->left > 0 ? memchr(f->at, '\0', f->left) : NULL;

	if (!end) {
		*f = (struct frame){ .failed = 1 };
		return "";
	}
	f->left -= (size_t)(end + 1 - string);
	f->at = end + 1;
	return string;
}

uint64_t frame_get_number(struct frame *f)
{
	return strtoull(frame_get(f), NULL, 10);
}
