/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CELL_MAP_H
#define DTSS_CELL_MAP_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/message.h>
#include <dtss/share.h>

/* DTSS_REQUEST_CELLS lists and changes the cell map. See dtss_node_cell_map(3) and dtss_cells(7). */
struct dtss_node;

#define DTSS_CELL_SECRET_LEN 32
#define DTSS_CELL_SECRET_PREFIX "dtssc_"
#define DTSS_CELL_URL_MAX 2047     /* bytes of a cell's comma-separated URLs */
#define DTSS_CELL_QUEUES_MAX 10000 /* queues with a placement */

enum dtss_cell_op {
	DTSS_CELL_LIST = 1,   /* asks every cell for its state */
	DTSS_CELL_ADD = 2,    /* url, token, own_url, secret */
	DTSS_CELL_REMOVE = 3, /* cell, secret */
	DTSS_CELL_PLACE = 4,  /* queue, cells */
	/* Cells send the following to each other. */
	DTSS_CELL_STATUS = 5, /* queue, which may be NULL */
	DTSS_CELL_JOIN = 6,   /* copy: the map without the tokens */
	DTSS_CELL_SYNC = 7    /* copy; without one, it only asks for the version */
};

enum dtss_cell_op_flag {
	DTSS_CELL_FORCE =
		1, /* ADD: accept a cell's restored store. REMOVE: also a cell that is unreachable or has keys. */
	DTSS_CELL_OWN_URL = 2 /* ADD: own_url is no guess, so fail if the map already has the URL of cell 0. */
};

struct dtss_cell_request {
	size_t size;
	uint32_t op;           /* enum dtss_cell_op */
	uint32_t flags;        /* enum dtss_cell_op_flag */
	const char *url;       /* "http://HOST:PORT", or several of them with commas between */
	const char *token;     /* an admin's token of the cell at url; NULL: none */
	const char *own_url;   /* the URL of cell 0; used only if the map does not have it yet */
	const uint8_t *secret; /* DTSS_CELL_SECRET_LEN random bytes, for the first secret or the next one */
	uint64_t cell;
	const char *queue;
	const uint8_t *cells; /* distinct numbers */
	size_t cell_count;
	const void *copy; /* the encoded map and tokens */
	size_t copy_len;
};

enum dtss_cell_state {
	DTSS_CELL_UP = 1,
	DTSS_CELL_UNREACHABLE = 2, /* The members from version on are zero. */
	DTSS_CELL_UNKNOWN = 3,     /* It was not asked. Those members are zero too. */
	DTSS_CELL_RESTORED = 4     /* The responding cell has a restored store that was not accepted yet. */
};

struct dtss_cell_view {
	size_t size;
	uint32_t number;
	uint32_t state;      /* enum dtss_cell_state */
	const char *url;     /* "": there is no map */
	const char *problem; /* why it is unreachable or restored; otherwise "" */
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint64_t version;    /* of its copy of the map */
	uint64_t unfinished; /* tasks */
	uint64_t schedules;
	uint64_t workers;    /* that are online */
	uint64_t keys;       /* STATUS with a queue. 1: the cell may remember keys of that queue. */
	uint64_t key_ttl_ms; /* how long it remembers a key */
};

struct dtss_cell_queue {
	size_t size;
	const char *queue;
	const uint8_t *cells;
	size_t cell_count;
};

/* The response. */
struct dtss_cell_report {
	size_t size;
	uint64_t version;                          /* of the map; 0: there is none */
	uint64_t cell;                             /* the cell that was added or removed; LIST: the responding cell */
	const struct dtss_cell_view *const *cells; /* by number */
	size_t cell_count;
	const struct dtss_cell_queue *const *queues; /* by name; all other queues live in cell 0 */
	size_t queue_count;
	const struct dtss_queue_settings *settings; /* STATUS with a queue; otherwise NULL */
	const void *copy;                           /* SYNC: the cell's own copy if that is newer; otherwise NULL */
	size_t copy_len;
};

#ifdef __cplusplus
extern "C" {
#endif

/* The bearer tokens with which cells authenticate to each other, with commas between, also on a standby. They are valid until
 * the next call on the node. NULL: there is no map, or the store has not been loaded yet. */
DTSS_API const char *dtss_node_cell_secret(struct dtss_node *node);

#ifdef __cplusplus
}
#endif
#endif
