/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_MAP_STORE_H
#define DTSS_NODE_CELLS_MAP_STORE_H

#include "node/cells/map.h"
#include "node/cells/cells.h"

#define CELL_SECRET_CAP (sizeof DTSS_CELL_SECRET_PREFIX + 2 * (size_t)DTSS_CELL_SECRET_LEN)

/* One version of the map, with the tokens of that version. */
struct cell_copy {
	struct keep keep;
	struct cell_map map;
	const void *bytes; /* both, as they travel to other cells */
	size_t len;
	uint64_t seq; /* It is durable once this event is. */
};

/*
 *      the engine's values ──► pending ── stored ──► installed ──► routing, and pushes to other cells
 */
struct node_map {
	struct cell_copy *installed; /* NULL: the store has no durable map */
	struct cell_copy *pending;   /* NULL: none */
	uint64_t changed_seq;        /* the last change that neither copy has; 0: none */
	char secret[CELL_SECRETS * CELL_SECRET_CAP];
	uint64_t confirmed[DTSS_CELLS_MAX]; /* in cell 0: the version that each cell has stored */
	uint64_t sent[DTSS_CELLS_MAX];      /* in cell 0: the version that each cell has, or that is on its way there */
	uint64_t push_ns;                   /* when to look for cells that are behind */
	uint64_t watch_ns;                  /* when to report this cell's schedulers */
	uint64_t recheck_ns;      /* in cell 0: when to ask the earlier cells of the next queue for its keys */
	size_t rechecked;         /* counts those queues */
	uint64_t site_ns;         /* when to record this cell's schedulers */
	uint64_t checked_lineage; /* see map_is_checked(); 0: none */
	int is_copy;              /* 1: The store may be a copy; see map_site.c. */
	int is_recovering;        /* in cell 0. 1: The newest map has a recovery. */
};

/* map_store.c: decodes the newest map, which may not be durable yet. DTSS_E_NOT_FOUND, or as cell_map_decode(). */
int cell_map_newest(const struct dtss_node *n, struct keep *k, struct cell_map *ret_map);

/* map_secret.c */
void cell_secret_text(const uint8_t *secret, char ret_text[CELL_SECRET_CAP]);
void cell_secrets_text(const uint8_t *secrets,
		       char ret_text[CELL_SECRETS * CELL_SECRET_CAP]);          /* those in use, with commas */
int cell_secret_is_related(const struct cell_map *a, const struct cell_map *b); /* 1: the same deployment */
int cell_secret_is_changing(const struct cell_map *map);
/* Gives a new map its first secret, or begins to replace the secret. random has DTSS_CELL_SECRET_LEN bytes. */
void cell_secret_renew(struct cell_map *map, const uint8_t *random);
void cell_secret_hide(struct cell_map *map);                         /* for a cell that was removed */
void cell_secret_advance(struct dtss_node *n, struct dtss_time now); /* in cell 0, if all cells are ready */

/* map_restore.c: in cell 0, begins a recovery if its store was restored. It must succeed before any other change. */
int map_check_store(struct dtss_node *n, struct dtss_time now);
/* Returns 1 if that has succeeded for the present lineage, which a proven loss changes even while the node leads. */
int map_is_checked(const struct dtss_node *n);

/* map_site.c */
int cell_site_is_copy(const struct dtss_node *n); /* Call when the node has begun to lead, and has a map. */
/* Records this scheduler as the only one of the original. Errors are those of node_engine_put(). */
int cell_site_accept(struct dtss_node *n, struct dtss_time now);
int cell_site_round(struct dtss_node *n, struct dtss_time now); /* 1: It has changed the record. */
/* The identity to show to other cells. A copy shows a wrong one, so that cells of every release treat it as restored. */
void cell_site_identity(const struct dtss_node *n, uint8_t ret_identity[DTSS_IDENTITY_LEN]);

/* map_push.c: returns 1 if it has sent the installed version to a cell. */
int cell_push_round(struct dtss_node *n, struct dtss_time now);
/* map_watch.c: returns 1 if it has made a report. */
int cell_watch_round(struct dtss_node *n, struct dtss_time now);

/* map_copy.c */
int cell_copy_encode(const struct dtss_sched *s, const struct cell_map *map, struct keep *k, const void **ret_bytes,
		     size_t *ret_len);
/* Decodes the map of a copy, and checks the rest. Errors as of cell_map_decode(). */
int cell_copy_decode(const void *bytes, size_t len, struct keep *k, struct cell_map *ret_map);
/* Replaces the node's map and tokens by those of a copy that was decoded to map. */
int cell_copy_store(struct dtss_node *n, struct dtss_time now, const void *bytes, size_t len,
		    const struct cell_map *map);

#endif
