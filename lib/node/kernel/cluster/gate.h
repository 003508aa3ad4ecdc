/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_GATE_H
#define DTSS_NODE_GATE_H

#include <dtss/node.h>

/*
 * The release gate. During a rolling upgrade, members of two releases share one store, so the leader must not store anything
 * that the older members cannot read. Once every member runs this release, the leader stores a marker that older releases
 * reject as newer data. The marker opens the gate for good: no older member can load the store or follow its log any more.
 *
 * A store that is not shared has no marker, and its gate is always open. There, each new kind of record must have its own
 * extension bit, so that an older release rejects the store only if the feature was used.
 */

/* After an outage of the store, the older members need time to register again. */
#define GATE_SETTLE_MS 10000

struct node_request;

/* The next three functions need an engine that leads. */
#define GATE_UNTIL_UPGRADED "until every scheduler has run release 0.4 for 10 seconds; see dtss cluster status"

int node_gate_pass(const struct dtss_node *n);         /* 1: data of this release may be stored */
uint32_t node_gate_release(const struct dtss_node *n); /* the newest release whose data may be stored */
/* If the gate is closed, responds to the request with the reason and returns 1. feature must be a string constant. */
int node_gate_refuse(struct dtss_node *n, struct node_request *r, const char *feature);

/* Call right after the engine of an empty store has begun to lead. */
int node_gate_new_store(struct dtss_node *n, struct dtss_time now);
/* Call for each new view of the members, before read_ns is updated. */
void node_gate_view(struct dtss_node *n, struct dtss_time now);

#endif
