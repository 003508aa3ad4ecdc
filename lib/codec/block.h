/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_BLOCK_H
#define DTSS_CODEC_BLOCK_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/mem.h>
#include "base/check.h"

#define BLOCK_ALIGN 16 /* as much as any type of ours needs, on every machine */

/*
 * What a decoder makes is one allocation: the struct, and behind it its arrays. Its size stands in front of it, since an
 * allocator wants it back.
 *
 *      [ size | struct | array | array ... ]
 *             ^ what the caller gets
 */
struct block {
	uint8_t *start;
	size_t used;
	size_t size;
};

static inline size_t block_round(size_t size)
{
	return (size + BLOCK_ALIGN - 1) / BLOCK_ALIGN * BLOCK_ALIGN;
}

/* First the sum of what will be taken ... */
static inline void block_add(struct block *b, size_t count, size_t elem_size)
{
	DTSS_ASSERT(b->start == NULL);
	DTSS_ASSERT(count < SIZE_MAX / 2 / elem_size); /* counts are bounded by the bytes that they were read from */
	b->size += block_round(count * elem_size);
}

/* ... then the memory. DTSS_E_NOMEM. */
int block_alloc(struct block *b, const struct dtss_mem *mem);

/* Zeroed and aligned for any type; NULL when count is 0. The first that is taken is what block_free() wants. */
static inline void *block_take(struct block *b, size_t count, size_t elem_size)
{
	size_t size = block_round(count * elem_size);

	if (count == 0)
		return NULL;
	DTSS_ASSERT(b->start != NULL);
	DTSS_ASSERT(size <= b->size - b->used);
	b->used += size;
	return b->start + b->used - size;
}

void block_free(void *object, const struct dtss_mem *mem); /* NULL is fine */
void block_init(struct block *b);

#endif
