/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_KEEP_H
#define DTSS_BASE_KEEP_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/mem.h>

/*
 * An arena: memory that stays in place until it is freed all at once, such as the data of a request or of a store operation.
 *
 *      keep [ near | ] ──► chunk [ next | size | ...... used | free ] ──► older chunk ──► ...
 *
 * The first few bytes are inside the struct, which therefore must not move: most requests need no chunk.
 * A failure is sticky, so a long copy checks failed only once, at its end.
 */
#define KEEP_NEAR 64

struct keep {
	const struct dtss_mem *mem; /* NULL in a zeroed arena: the C library */
	struct keep_chunk *chunks;  /* the newest is the one that is being filled */
	size_t used;                /* of it */
	size_t total;               /* of all chunks */
	int failed;
	unsigned near_used;
	unsigned char near[KEEP_NEAR];
};

void keep_init(struct keep *k, const struct dtss_mem *mem);
void keep_fini(struct keep *k);
/* Zeroed and aligned for any type; NULL: no memory, and failed is set. size 0 gives NULL without a failure. */
void *keep_take(struct keep *k, size_t size);
void *keep_array(struct keep *k, size_t count, size_t element);
void *keep_bytes(struct keep *k, const void *data, size_t len);
const char *keep_string(struct keep *k, const char *text); /* NULL stays NULL */

/* Reuses the space in the newest chunk that was taken after chunks and used had these values. */
static inline void keep_rewind(struct keep *k, const struct keep_chunk *chunks, size_t used)
{
	k->used = k->chunks == chunks ? used : 0;
}

#endif
