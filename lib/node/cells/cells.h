/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_H
#define DTSS_NODE_CELLS_H

#include "node/node.h"

/*
 * The router. It exists only while the node leads and has a map:
 *
 *      request ──► node_route() ──► this cell: the request runs as without cells
 *                       │
 *                       └─► parts (call.h) ─┬─► this cell
 *                                           └─► peer.c ══ link ══► guest ──► node_route() of that cell
 *
 * Requests that the node makes itself, and parts for this cell, are never routed.
 */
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

struct cell_address {
	uint32_t cell;
	const char *urls;        /* a list with commas */
	const uint8_t *identity; /* of its store */
};

struct node_cells {
	uint64_t version;        /* of the map */
	struct cell_set members; /* This cell is not among them while it is being added, or after its removal. */
	uint64_t resume_ns;      /* for the requests in cell_pause(); 0: there are none */
	struct cell_peer *peers[DTSS_CELLS_MAX];
};

static inline uint32_t cell_self(const struct dtss_node *n)
{
	return (uint32_t)n->sched_cfg.cell;
}

/* Makes these cells the members, and creates n->cells. The secret is a bearer token. All is copied, and a link whose address is
 * unchanged stays open. DTSS_E_NOMEM: call it again. n->cells goes away in the first round in which the node does not lead. */
int node_cells_set(struct dtss_node *n, struct dtss_time now, uint64_t version, const char *secret,
		   const struct cell_address *cells, size_t count);
/* Returns NULL if the cell is this one or its link is up, or else the reason; valid until the next round. */
const char *cell_peer_problem(const struct dtss_node *n, uint32_t cell);

#endif
