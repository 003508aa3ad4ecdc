/* SPDX-License-Identifier: MIT */
#ifndef COMMON_MEMORY_H
#define COMMON_MEMORY_H

#include <stddef.h>

/* Memory that stays in place until it is freed all at once. Start with { 0 }. */
struct arena {
	struct arena_block *blocks;
};

void *arena_take(struct arena *arena, size_t size); /* zeroed, and aligned for pointers and integers; NULL: no memory */
void arena_clear(struct arena *arena);

/* Makes room for count elements. array is the address of the pointer to them. Returns 0, or -1 with nothing changed. */
int grow_array(void *array, size_t *cap, size_t count, size_t size);
/* Appends data to a text and ends it with a NUL. Returns 0, or -1 with nothing changed. */
int grow_text(char **text, size_t *len, size_t *cap, const char *data, size_t data_len);

#endif
