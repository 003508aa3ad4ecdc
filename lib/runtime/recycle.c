/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "runtime/recycle.h"

/* AddressSanitizer sees a use after free() only if the block was really freed. */
#if defined(__SANITIZE_ADDRESS__)
#define RECYCLE_BYTES_MAX 0
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define RECYCLE_BYTES_MAX 0
#endif
#endif
#ifndef RECYCLE_BYTES_MAX
#define RECYCLE_BYTES_MAX 262144 /* of all blocks in the lists */
#endif

struct recycled {
	struct recycled *next;
};

/* The blocks in a list have room for every size that belongs to it. */
static size_t recycle_room(size_t list)
{
	return (list + 1) * RECYCLE_STEP;
}

static void *recycle_alloc(void *ctx, size_t size)
{
	struct recycler *r = ctx;
	const size_t list = size / RECYCLE_STEP;
	struct recycled *block;

	if (list >= RECYCLE_LISTS)
		return malloc(size);
	block = r->lists[list];
	if (block == NULL)
		return malloc(recycle_room(list));
	r->lists[list] = block->next;
	r->bytes -= recycle_room(list);
	return block;
}

static void *recycle_realloc(void *ctx, void *block, size_t old_size, size_t new_size)
{
	const size_t list = new_size / RECYCLE_STEP;

	(void)ctx;
	(void)old_size;
	return realloc(block, list < RECYCLE_LISTS ? recycle_room(list) : new_size);
}

static void recycle_release(void *ctx, void *released, size_t size)
{
	struct recycler *r = ctx;
	const size_t list = size / RECYCLE_STEP;
	struct recycled *block = released;

	if (list >= RECYCLE_LISTS || r->bytes + recycle_room(list) > RECYCLE_BYTES_MAX) {
		free(block);
		return;
	}
	block->next = r->lists[list];
	r->lists[list] = block;
	r->bytes += recycle_room(list);
}

struct dtss_mem hub_recycler_mem(struct recycler *r)
{
	return (struct dtss_mem){ r, recycle_alloc, recycle_realloc, recycle_release };
}

void hub_recycler_clear(struct recycler *r)
{
	for (size_t list = 0; list < RECYCLE_LISTS; list++) {
		for (struct recycled *block = r->lists[list], *next; block != NULL; block = next) {
			next = block->next;
			free(block);
		}
	}
	memset(r, 0, sizeof *r);
}
