/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "runtime/output/output.h"

/* Replaces the worker's token in a text that arrives in pieces. The bytes that are held back are the start of the token. */

#define MASK_REPLACEMENT "***"

/* Releases the fewest held bytes after which the others are still the start of the secret. */
static void mask_shift(struct hub_mask *mask)
{
	size_t count = 1;

	while (memcmp(mask->secret + count, mask->secret, mask->held - count) != 0)
		count++;
	mask->put(mask->ctx, mask->secret, count);
	mask->held -= count;
}

static void mask_feed_byte(struct hub_mask *mask, char byte)
{
	while (mask->held > 0 && mask->secret[mask->held] != byte)
		mask_shift(mask);
	if (mask->secret[mask->held] != byte) {
		mask->put(mask->ctx, &byte, 1);
	} else if (mask->secret[++mask->held] == '\0') {
		mask->held = 0;
		mask->put(mask->ctx, MASK_REPLACEMENT, strlen(MASK_REPLACEMENT));
	}
}

void hub_mask_feed(struct hub_mask *mask, const char *text, size_t len)
{
	const char *end = text + len;

	while (text < end) {
		const char *start = text;

		if (mask->held == 0) {
			start = mask->secret != NULL ? memchr(text, mask->secret[0], (size_t)(end - text)) : NULL;
			mask->put(mask->ctx, text, (size_t)((start != NULL ? start : end) - text));
		}
		if (start == NULL)
			return;
		mask_feed_byte(mask, *start);
		text = start + 1;
	}
}

void hub_mask_flush(struct hub_mask *mask)
{
	mask->put(mask->ctx, mask->secret, mask->held);
	mask->held = 0;
}
