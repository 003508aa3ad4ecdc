/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_SET_H
#define DTSS_NODE_CELLS_SET_H

#include <stdint.h>
#include <dtss/limits.h>

struct cell_set {
	uint64_t bits[DTSS_CELLS_MAX / 64];
};

static inline void cell_set_add(struct cell_set *set, uint32_t cell)
{
	set->bits[cell / 64] |= UINT64_C(1) << cell % 64;
}

static inline void cell_set_remove(struct cell_set *set, uint32_t cell)
{
	set->bits[cell / 64] &= ~(UINT64_C(1) << cell % 64);
}

static inline int cell_set_has(const struct cell_set *set, uint32_t cell)
{
	return cell < DTSS_CELLS_MAX && (set->bits[cell / 64] >> cell % 64 & 1) != 0;
}

/* Returns the first cell of the set that is not below from, or DTSS_CELLS_MAX. */
static inline uint32_t cell_set_next(const struct cell_set *set, uint32_t from)
{
	while (from < DTSS_CELLS_MAX && !cell_set_has(set, from))
		from = set->bits[from / 64] >> from % 64 == 0 ? (from / 64 + 1) * 64 : from + 1;
	return from;
}

#define CELL_SET_EACH(cell, set)                                                                                       \
	for (uint32_t cell = cell_set_next(set, 0); (cell) < DTSS_CELLS_MAX; (cell) = cell_set_next(set, (cell) + 1))

#endif
