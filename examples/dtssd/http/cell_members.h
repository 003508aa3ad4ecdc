/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CELL_MEMBERS_H
#define DTSSD_CELL_MEMBERS_H

#include "dtssd/http/server.h"

/* The cells of the deployment, in ascending order. Without a map, the daemon's own cell is the only one. */
struct members {
	size_t count;
	uint8_t cells[DTSS_CELLS_MAX];
};

/* The cells that the exchange asks for: all, or the one that its Dtss-Cell header names. */
void members_asked(const struct exchange *x, struct members *ret);
/* Returns the first bytes of the identity of a cell's store, which change when it is restored. 0: there is no such cell. */
uint32_t members_store(const struct server *s, uint32_t cell);
/* Returns 1 if the cell has never been part of the deployment, and 0 if it has or if the map is not loaded yet. */
int members_never_had(const struct server *s, uint32_t cell);
int members_are_many(const struct server *s);
/* Returns 1 if the request covers several cells. */
int members_span_cells(const struct exchange *x);
/* Returns 1 if the task belongs to another cell of the deployment. */
int members_is_remote(const struct server *s, uint64_t task);

#endif
