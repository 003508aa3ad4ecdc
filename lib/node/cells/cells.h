/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_H
#define DTSS_NODE_CELLS_H

#include "core/driver.h"
#include "node/cells/set.h"
#include "node/access/access.h"
#include "node/server/guest.h"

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

struct cell_address {
	uint32_t cell;
	const char *urls;        /* a list with commas */
	const uint8_t *identity; /* of its store */
};

/* How far another cell has been told of this cell's cascades; see announce.c. */
struct cell_announcer {
	struct cascade confirmed; /* The cell has this one, and all before it. first is 0 if there is none. */
	struct cascade last;      /* likewise, once the planned or pending request has succeeded */
	uint64_t seq;             /* The planned request waits until this event is stored. */
	uint64_t token;           /* of the pending request, or 0 */
	uint64_t again_ns;        /* No request is sent before this time. */
};

struct node_cells {
	uint64_t version;        /* of the map */
	struct cell_set members; /* This cell is not among them while it is being added, or after its removal. */
	uint64_t resume_ns;      /* for the requests in cell_pause(); 0: there are none */
	uint64_t sweep_ns;       /* when to look for claims that are due; see place/claim.c */
	char swept[DTSS_VALUE_NAME_LEN_MAX + 1]; /* the last value that was looked at; "": none */
	struct cell_peer *peers[DTSS_CELLS_MAX];
	struct cell_announcer announcers[DTSS_CELLS_MAX];
};

/* The node's calls to other cells (call.h), and theirs that wait here. */
struct node_calls {
	struct dtss_cells_config config;
	struct cell_peer *peers;        /* including temporary ones */
	struct cell_call *wholes;       /* the requests that have parts */
	struct node_queue answered;     /* parts whose callback is due */
	struct node_queue awaits;       /* await.c */
	struct node_queue relays;       /* relay.c: before dtss_node_relayed() */
	struct node_queue relays_taken; /* and after it */
	struct node_waiters *waiters;   /* waiters.c; or NULL */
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
/* Returns 1 if the cell has rejected the last dial because it has replaced the secret that this cell presented. */
int cell_peer_has_new_secret(const struct dtss_node *n, uint32_t cell);

void node_cells_attach(struct dtss_node *n); /* installs n->ops->cells */
int node_cells_round(struct dtss_node *n, struct dtss_time now);
uint64_t node_cells_next_ns(const struct dtss_node *n);
void node_cells_close(struct dtss_node *n);
/* announce.c: call it when the engine is unloaded, because the next one has its cascades in another order. */
void cell_announce_forget(struct dtss_node *n);
/* route.c: returns 1 if it has taken the request, and 0 if the request runs in this cell. */
int node_route(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);

#endif
