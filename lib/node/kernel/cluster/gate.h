/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_GATE_H
#define DTSS_NODE_GATE_H

#include <dtss/node.h>

/*
 * The release gate. During a rolling upgrade, members of two releases share one store, so the leader must not store anything
 * that the older members cannot read. Once every member runs a release, the leader stores its marker, which older releases
 * reject as newer data. The marker opens that release's gate for good: no older member can load the store or follow its log.
 *
 * A store that is not shared has no marker, and its gate is always open. There, each new kind of record must have its own
 * extension bit, so that an older release rejects the store only if the feature was used.
 */

/* After an outage of the store, the older members need time to register again. */
#define GATE_SETTLE_MS 10000

struct node_request;

#define GATE_FIRST_RELEASE 4 /* Earlier releases have no marker. */

/* The end of an error message. version is a string literal, such as "0.5". */
#define GATE_UNTIL_UPGRADED(version)                                                                                   \
	"until every scheduler has run release " version " for 10 seconds; see dtss cluster status"

/* The next three functions need an engine that leads. A release is a value of DTSS_RELEASE, at least GATE_FIRST_RELEASE. */

/* Returns the newest release whose data may be stored. */
uint32_t node_gate_release(const struct dtss_node *n);
/* Returns 1 if data of that release may be stored, else 0. */
int node_gate_pass(const struct dtss_node *n, uint32_t release);
/* If that release's gate is closed, responds to the request with the reason and returns 1. feature must be a string constant. */
int node_gate_refuse(struct dtss_node *n, struct node_request *r, uint32_t release, const char *feature);

/* Call right after the engine of an empty store has begun to lead. */
int node_gate_new_store(struct dtss_node *n, struct dtss_time now);
/* Call for each new view of the members, before read_ns is updated. */
void node_gate_view(struct dtss_node *n, struct dtss_time now);

#endif
