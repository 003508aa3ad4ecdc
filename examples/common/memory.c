/* SPDX-License-Identifier: MIT */
#include "common/memory.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define BLOCK_BYTES_MIN 1000  /* With its header, it fits the allocator's cache of small blocks. */
#define BLOCK_BYTES_MAX 64000 /* Blocks double up to this size, unless one item needs more. */

struct arena_block {
	struct arena_block *next;
	size_t used, size;
	uint64_t data[];
};

void *arena_take(struct arena *arena, size_t size)
{
	struct arena_block *block = arena->blocks;

	size = (size + sizeof block->data[0] - 1) / sizeof block->data[0] * sizeof block->data[0];
	if (!block || block->size - block->used < size) {
		size_t room = block ? 2 * block->size : BLOCK_BYTES_MIN;

		room = room < BLOCK_BYTES_MAX ? room : BLOCK_BYTES_MAX;
		room = room > size ? room : size;
		block = malloc(sizeof *block + room);
		if (!block)
			return NULL;
		*block = (struct arena_block){ .next = arena->blocks, .size = room };
		arena->blocks = block;
	}
	block->used += size;
	return memset((char *)block->data + block->used - size, 0, size);
}

void arena_clear(struct arena *arena)
{
	for (struct arena_block *next; arena->blocks; arena->blocks = next) {
		next = arena->blocks->next;
		free(arena->blocks);
	}
}

int grow_array(void *array, size_t *cap, size_t count, size_t size)
{
	const size_t more = count > 2 * *cap ? count : 2 * *cap;
	void *elements;

	if (count <= *cap)
		return 0;
	memcpy(&elements, array, sizeof elements);
	elements = more <= SIZE_MAX / size ? realloc(elements, more * size) : NULL;
	if (!elements)
		return -1;
	memcpy(array, &elements, sizeof elements);
	*cap = more;
	return 0;
}

int grow_text(char **text, size_t *len, size_t *cap, const char *data, size_t data_len)
{
	if (grow_array(text, cap, *len + data_len + 1, 1) != 0)
		return -1;
	memcpy(*text + *len, data, data_len);
	*len += data_len;
	(*text)[*len] = '\0';
	return 0;
}
