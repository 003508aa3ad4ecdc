/* SPDX-License-Identifier: MIT */
#include <stdalign.h>
#include <stdlib.h>
#include "store/replicated/replicated.h"

#define BLOCK_BYTES_MIN 512
#define BLOCK_BYTES_MAX 262144 /* Blocks double up to this size, unless one item needs more. */

struct repl_block {
	struct repl_block *next;
	size_t used;
	size_t cap;
	max_align_t data[];
};

int repl_buf_reserve(struct repl_buf *buf, size_t len)
{
	if (!buf->failed && len > buf->cap - buf->len) {
		size_t cap = buf->len + (len > buf->len ? len : buf->len);
		uint8_t *larger = realloc(buf->data, cap);

		buf->failed = larger == NULL;
		if (larger == NULL)
			return 0;
		buf->data = larger;
		buf->cap = cap;
	}
	return !buf->failed;
}

void repl_buf_add(struct repl_buf *buf, const void *data, size_t len)
{
	if (len == 0 || !repl_buf_reserve(buf, len))
		return;
	memcpy(buf->data + buf->len, data, len);
	buf->len += len;
}

void *repl_arena_take(struct repl_arena *arena, size_t size)
{
	struct repl_block *block = arena->blocks;

	size = (size + alignof(max_align_t) - 1) / alignof(max_align_t) * alignof(max_align_t);
	if (block == NULL || size > block->cap - block->used) {
		size_t cap = block == NULL                    ? BLOCK_BYTES_MIN :
			     block->cap < BLOCK_BYTES_MAX / 2 ? 2 * block->cap :
								BLOCK_BYTES_MAX;

		cap = cap > size ? cap : size;
		block = malloc(sizeof *block + cap);
		arena->failed |= block == NULL;
		if (block == NULL)
			return NULL;
		*block = (struct repl_block){ .next = arena->blocks, .cap = cap };
		arena->blocks = block;
	}
	block->used += size;
	return (char *)block->data + block->used - size;
}

void *repl_arena_copy(struct repl_arena *arena, const void *data, size_t len)
{
	void *copy = data != NULL ? repl_arena_take(arena, len) : NULL;

	return copy != NULL ? memcpy(copy, data, len) : NULL;
}

const char *repl_arena_text(struct repl_arena *arena, const char *text)
{
	return text != NULL ? repl_arena_copy(arena, text, strlen(text) + 1) : NULL;
}

static void *arena_alloc(void *arena, size_t size)
{
	return repl_arena_take(arena, size);
}

static void arena_release(void *arena, void *block, size_t size)
{
	(void)arena;
	(void)block;
	(void)size;
}

int repl_arena_batch(struct repl_arena *arena, const void *data, size_t len, const struct dtss_batch **ret_batch)
{
	const struct dtss_mem mem = { arena, arena_alloc, NULL, arena_release }; /* Decoding allocates once. */
	struct dtss_batch *batch = NULL;
	int error = data != NULL ? dtss_batch_decode(data, len, &mem, &batch) : DTSS_E_NOMEM;

	*ret_batch = batch;
	return error;
}

void repl_arena_free(struct repl_arena *arena)
{
	for (struct repl_block *next; arena->blocks != NULL; arena->blocks = next) {
		next = arena->blocks->next;
		free(arena->blocks);
	}
	arena->failed = 0;
}
