/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_CELLS_CELL_NET_H
#define TESTS_SUPPORT_CELLS_CELL_NET_H

#include <dtss.h>
#include "node/cells/map.h"
#include "support/store/forgetful_store.h"

/*
 * Several cells in one thread and in virtual time, with in-memory wires. Cell N has the URL "http://cell:N".
 *
 *      struct cell_net net = { 0 };
 *      net_open(&net, 3);
 *      net_place(&net, "mail", "12");
 *      id = net_submit(&net, 0, &spec);
 */
#define NET_CELLS_MAX 100
#define NET_QUEUES_MAX 8

struct net_wire;

struct net_cell {
	struct cell_net *net;
	struct dtss_node *node; /* NULL: It was killed. */
	struct forgetful store; /* survives a kill */
	int frozen;             /* 1: It is not stepped, and its connections carry nothing. */
	/* A direction that is cut carries no bytes, and new connections hang. The bytes arrive when it is restored. */
	uint8_t cut_to[NET_CELLS_MAX];
	size_t bytes_sent; /* to other cells, on its own links */
};

struct cell_net {
	struct dtss_config sched;   /* may be set before net_open() */
	const struct dtss_mem *mem; /* likewise */
	struct net_cell cells[NET_CELLS_MAX];
	uint32_t count;
	uint64_t ns;
	uint64_t token;
	struct net_wire *wires;
	struct cell_map map; /* Change it, and call net_publish(). */
	struct cell_entry entries[NET_CELLS_MAX];
	struct cell_placement placements[NET_QUEUES_MAX];
	uint8_t numbers[NET_QUEUES_MAX][NET_CELLS_MAX];
	char urls[NET_CELLS_MAX][sizeof "http://cell:255"];
};

struct dtss_time net_now(const struct cell_net *net);
void net_open(struct cell_net *net, uint32_t count);          /* with a map, and with all links up */
void net_open_unmapped(struct cell_net *net, uint32_t count); /* No cell has a map. */
void net_close(struct cell_net *net);
void net_kill(struct cell_net *net, uint32_t cell);
void net_start(struct cell_net *net, uint32_t cell);
void net_cut(struct cell_net *net, uint32_t a, uint32_t b, int cut); /* both directions */
void net_break(struct cell_net *net, uint32_t from, uint32_t to);    /* closes the connection that from has dialled */

/* Stores net->map in one cell, or with the next version in all living ones. */
void net_put_map(struct cell_net *net, uint32_t cell);
void net_publish(struct cell_net *net);
/* Places a queue in the cells that the digits name, and publishes that. The name is not copied. */
void net_place(struct cell_net *net, const char *queue, const char *digits);

void net_settle(struct cell_net *net); /* Steps the cells until none has anything to do. No time passes. */
void net_pass(struct cell_net *net, uint64_t ms);
/* Begins a request, and returns its token. It sets the request's size. */
uint64_t net_begin(struct cell_net *net, uint32_t cell, struct dtss_request *request);
/* Lets time pass until the cell has a response, and returns its result. The response is valid until the next net_ call. */
int net_await(struct cell_net *net, uint32_t cell, struct dtss_answer *ret_answer);
int net_ask(struct cell_net *net, uint32_t cell, struct dtss_request *request, struct dtss_answer *ret_answer);
int net_ask_task(struct cell_net *net, uint32_t cell, uint32_t type, dtss_task_id id, struct dtss_answer *ret_answer);
/* Submits through a cell, which must succeed. */
dtss_task_id net_submit(struct cell_net *net, uint32_t cell, const struct dtss_task_spec *spec);
/* Opens an ordinary client that is linked to a cell. It is the caller's to step and to close. */
struct dtss_node *net_client(struct cell_net *net, uint32_t cell, const struct dtss_principal *principal);

#endif
