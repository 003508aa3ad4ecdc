/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_MAP_H
#define DTSS_NODE_CELLS_MAP_H

#include <dtss/cell_map.h>
#include <dtss/node.h>
#include "node/cells/set.h"

/*
 * The cell map lists the cells and the placement of queues. It is the engine value "cells". Only cell 0 changes it, and
 * pushes each version to the other cells together with the tokens. A node uses a version only after it is durable.
 */
#define CELL_PREVIOUS_MAX 8 /* earlier placements of one queue */
#define CELL_ACCEPT_HINT "to accept it, run dtss --url URL_OF_CELL_0 cell add --force ITS_URL"
#define CELL_REMOVED_TEXT "was removed; use the address of another cell"
#define CELL_RESTORED_TEXT "was restored or replaced, so the other cells reject its requests; " CELL_ACCEPT_HINT

struct keep;
struct node_request;

struct cell_entry {
	uint32_t number;
	const char *url; /* "http://HOST:PORT,http://HOST:PORT", or the same with https */
	uint8_t identity[DTSS_IDENTITY_LEN];
};

/* Cell numbers in ascending order. */
struct cell_list {
	const uint8_t *numbers;
	size_t count; /* at least 1 */
};

/* An earlier placement, whose cells may still remember keys. A forced removal can leave numbers that are not in the map. */
struct cell_previous {
	struct cell_list cells;
	int64_t until_ns;      /* by the wall clock */
	struct cell_set empty; /* those that have confirmed that they have no key or claim of the queue */
};

struct cell_placement {
	const char *queue;
	uint64_t version; /* of the map that introduced these cells */
	struct cell_list cells;
	const struct cell_previous *previous;
	size_t previous_count;
};

/* The secrets with which cells authenticate; see map_secret.c. One that is not in use is all zeros. */
enum cell_secret { CELL_SECRET_CURRENT, CELL_SECRET_NEXT, CELL_SECRET_OLD, CELL_SECRETS };

/* Cell 0 is collecting the versions that its store may have lost; see map_restore.c. Otherwise this is all zeros. */
struct cell_recovery {
	uint64_t base;          /* the newest version from before the restore that cell 0 has found */
	struct cell_set heard;  /* the cells that have no newer one */
	struct cell_set edited; /* the cells that were updated or removed during the recovery */
	const char *revoked;    /* the tokens that were revoked during it, each followed by a space; NULL: none */
};

struct cell_map {
	uint64_t version; /* grows with every change of the map or the tokens */
	uint8_t secrets[CELL_SECRETS][DTSS_CELL_SECRET_LEN];
	uint8_t removed[DTSS_CELLS_MAX / 8]; /* a bit for each cell that was removed */
	const struct cell_entry *cells;      /* by number; the first is cell 0 */
	size_t cell_count;
	const struct cell_placement *placements; /* by queue */
	size_t placement_count;
	uint64_t lineage; /* changes when the store of cell 0 is restored or forks; 0: unknown */
	struct cell_recovery recovery;
};

static inline int cell_is_sync(const struct dtss_request *request)
{
	return request->type == DTSS_REQUEST_CELLS && request->u.cells != NULL &&
	       request->u.cells->op == DTSS_CELL_SYNC;
}

/* map.c: pure functions. */
const struct cell_entry *cell_map_find(const struct cell_map *map, uint32_t number); /* NULL: it is not in the map. */
/* Never NULL: a queue without a placement lives in cell 0. A NULL or empty name is the default queue. */
const struct cell_placement *cell_map_placement(const struct cell_map *map, const char *queue);
int cell_map_removed(const struct cell_map *map, uint32_t number);
/* Returns 1 if the map has another store for that cell. map may be NULL. */
int cell_map_rejects(const struct cell_map *map, uint32_t number, const uint8_t *identity);
int cell_list_has(struct cell_list list, uint32_t number);
/* Returns the length, also if cap is too small. */
size_t cell_map_encode(const struct cell_map *map, void *buf, size_t cap);
/* The map points into k. DTSS_E_NOMEM, DTSS_E_CORRUPT, DTSS_E_VERSION. */
int cell_map_decode(const void *data, size_t len, struct keep *k, struct cell_map *ret_map);

/*
 * map_store.c: the durable map, or NULL if the store has none. The pointer is valid only until the node's next round, so
 * call again in each callback. A cell that is being added, or was removed, is not in its own map.
 */
const struct cell_map *cell_map(const struct dtss_node *n);
/* Returns 1 if the map has another store for this cell, or if this store is a copy. */
int cell_is_restored(const struct dtss_node *n);
/* Stores a map in the open batch. DTSS_E_NOMEM, DTSS_E_TOO_BIG. */
int cell_map_put(struct dtss_node *n, struct dtss_time now, const struct cell_map *map);
int cell_map_load(struct dtss_node *n, struct dtss_time now);  /* The node has begun to lead. */
int cell_map_round(struct dtss_node *n, struct dtss_time now); /* 1: it has installed another version. */
void cell_map_close(struct dtss_node *n);
/* A token has changed in the open batch, so the map needs a new version. DTSS_E_NOMEM. */
int cell_map_touch(struct dtss_node *n, struct dtss_time now);

/* map_push.c */
uint64_t cell_map_next_ns(const struct dtss_node *n);
int cell_route_token(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request);

/* map_restore.c: returns 0 if the tokens may be changed like that now. An error may come with a problem in r. */
int cell_map_admit_token(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_token_request *request);

/* map_watch.c */
int cell_is_removed(const struct dtss_node *n);         /* 1: This cell knows that it was removed. */
int cell_is_report(const struct dtss_request *request); /* 1: A removed cell may send it, to learn of its removal. */

#endif
