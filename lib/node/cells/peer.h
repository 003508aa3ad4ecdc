/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_PEER_H
#define DTSS_NODE_CELLS_PEER_H

#include "node/cells/call.h"
#include "node/client/linked.h"

/* The link to another cell. Only cells.c and call.c use it. */
struct cell_peer {
	struct cell_peer *next;
	struct dtss_node *owner;
	struct dtss_node *link; /* a linked node whose queue `asked` holds the owner's parts; NULL: there is no wire */
	uint32_t cell;          /* DTSS_CELLS_MAX: The link is temporary, and closes after its part. */
	int error;              /* why link is NULL */
	uint64_t again_ns;      /* when to open a wire, if link is NULL */
	uint64_t down_ns;       /* since when it has been unreachable; DTSS_NEVER: The link is up. */
	uint64_t expire_ns;     /* when to look for parts that have waited too long */
	int has_moved; /* 1: The wire has older URLs or an older token. It is replaced when the link is down. */
	const char *urls, *token;
	const uint8_t *identity; /* NULL: any */
	struct keep keep;
};

/* Returns NULL if there is no memory. */
struct cell_peer *cell_peer_open(struct dtss_node *n, struct dtss_time now, const struct cell_address *address,
				 const char *token);
void cell_peer_close(struct cell_peer *peer); /* Its parts fail. NULL is fine. */
/* Changes the URLs or the token without interrupting the link. Returns 0 if the peer must be opened anew instead. */
int cell_peer_move(struct cell_peer *peer, const char *urls, const char *token);
/* Sends a part that has its frame, or fails it. */
void cell_peer_send(struct cell_peer *peer, struct dtss_time now, struct node_request *part);
/* Returns 1 if the link to the cell has shown a lower protocol release than this one. peer may be NULL. */
int cell_peer_is_older(const struct cell_peer *peer);
void cell_peer_withdraw(struct node_request *part);
int cell_peer_round(struct cell_peer *peer, struct dtss_time now); /* It may close a temporary peer. */
uint64_t cell_peer_next_ns(const struct cell_peer *peer);

/* call.c */
void cell_calls_resume(struct dtss_node *n, struct dtss_time now);
int cell_calls_round(struct dtss_node *n, struct dtss_time now);
void cell_calls_end(struct dtss_node *n, int answer); /* Fails the unanswered wholes, or frees them if answer is 0. */

#endif
