/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_FEATURES_H
#define DTSS_NODE_FEATURES_H

#include "node/access/access.h"
#include "node/cells/cells.h"
#include "node/forecast/forecast.h"
#include "node/server/guest.h"
#include "node/trace/recorder.h"
#include "node/worker/local.h"

/* A node is one allocation: the kernel, and the state of each part, to which the kernel only has pointers. */
struct node_whole {
	struct dtss_node kernel; /* first */
	struct node_ops ops;
	struct node_local local;
	struct node_linked linked;
	struct node_guests guests;
	struct node_tokens tokens;
	struct node_calls calls;
	struct node_forecasts forecasts;
	struct node_recorder recorder;
};

/* features.c */
void node_features_open(struct node_whole *whole); /* connects the parts to an initialised kernel */
/* Starts the trace and the link, if the configuration has them. DTSS_E_UNSUPPORTED: it needs an omitted part. */
int node_features_start(struct dtss_node *n, struct dtss_time now);
/* The first drops all requests and stops the parts that use the engine. The second follows the end of the engine. */
void node_features_stop(struct dtss_node *n);
void node_features_close(struct dtss_node *n);

/* last_commit.c: stores what a closing leader alone knows, and waits for at most DTSS_NODE_CLOSE_WAIT_MS. */
void node_last_commit(struct dtss_node *n);

#endif
