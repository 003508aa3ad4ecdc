/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_MAP_H
#define DTSS_CORE_MAP_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/mem.h>

/*
 * An open-addressing hash table of pointers (linear probing, backward-shift deletion, at most 3/4 full). The caller
 * gives hash and comparison, so one table serves ids and names. Nothing may depend on the order of its slots.
 */
struct map_slot {
	uint64_t hash;
	void *item; /* NULL: empty */
};

struct map {
	struct map_slot *slots;
	size_t cap; /* 0 or a power of two */
	size_t count;
};

typedef int (*map_equal)(const void *item, const void *key); /* nonzero: equal */

void map_init(struct map *m);
void map_fini(struct map *m, const struct dtss_mem *mem);
/* Room for that many more items, so that the next insertions cannot fail. DTSS_E_NOMEM. */
int map_reserve(struct map *m, const struct dtss_mem *mem, size_t extra);
/* Moves the items of a table that is less than an eighth full into a smaller one, of at least bytes_min. Returns 1 if it has. */
int map_shrink(struct map *m, const struct dtss_mem *mem, size_t bytes_min);
void map_insert(struct map *m, uint64_t hash, void *item);       /* room reserved before; not there yet */
void map_remove(struct map *m, uint64_t hash, const void *item); /* must be there */
/* Any order: 1 and the next item from *cursor (0 to begin), or 0. The table must not change meanwhile. */
int map_next(const struct map *m, size_t *cursor, void **ret_item);

/*
 * Linear probing: an item stands in the first free slot at or after its home, hash & (cap - 1), going round at the end.
 * Between an item and its home no slot is empty; map_remove() keeps that by moving later items back.
 *
 *      home of a, b, c          home of d
 *          |                       |
 *      [ ][a][b][c][d][ ]   remove b:   [ ][a][c][ ][d][ ]     d is at home and stays
 */
static inline size_t map_home(const struct map *m, uint64_t hash)
{
	return (size_t)hash & (m->cap - 1);
}

static inline size_t map_step(const struct map *m, size_t i)
{
	return (i + 1) & (m->cap - 1);
}

/* NULL: not there. It is inline so that the comparison is, too. */
static inline void *map_find(const struct map *m, uint64_t hash, map_equal equal, const void *key)
{
	size_t i;

	if (m->count == 0)
		return NULL;
	for (i = map_home(m, hash); m->slots[i].item != NULL; i = map_step(m, i)) {
		if (m->slots[i].hash == hash && equal(m->slots[i].item, key))
			return m->slots[i].item;
	}
	return NULL;
}

#endif
