/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_GATE_H
#define DTSS_NODE_GATE_H

#include <dtss/node.h>

/*
 * The release gate keeps the last release from misreading new data. Such data is stored only together with or after the marker of
 * this release, a value that makes the last release refuse the store. The marker is never removed.
 *
 * During a rolling upgrade, members of both releases share one store. The leader stores the marker once every member runs this
 * release, and refuses requests for new data until then.
 *
 * A store that is not shared gets the marker with the first request for new data. Until then, both releases can open it.
 *
 * Before a request stores anything that the last release would misread, it must call node_gate_refuse() with DTSS_RELEASE.
 */

#define GATE_LAST_RELEASE (DTSS_RELEASE - 1) /* the oldest that may share a store with this one */

/* After an outage of the store, the members of the last release need time to register again. */
#define GATE_SETTLE_MS 10000

struct node_request;

/*
 * Returns 0 if the request may store data of that release. Otherwise it responds to the request with the reason and returns 1.
 * The engine must lead, and feature must be a string constant. The call may add the marker to the open batch, so it should be the
 * request's last check.
 */
int node_gate_refuse(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t release,
		     const char *feature);
/*
 * The same for a request of a running job, which a refusal would fail. The error is DTSS_E_BUSY, so the worker repeats the
 * request as in an outage.
 */
int node_gate_postpone(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *feature);

/* Adds the marker to the open batch if the store is not shared and lacks it. A cluster does that by itself. DTSS_E_NOMEM. */
int node_gate_open_unshared(struct dtss_node *n, struct dtss_time now);

/*
 * Returns 1 if the standby, which must have loaded the store, may ask for the leader lease. A member that is older than the last
 * release could not follow this leader. If such a member is running, the node fails. If it may have stopped, the node waits until
 * that member has been silent for GATE_SETTLE_MS.
 */
int node_gate_may_lead(struct dtss_node *n);
/* Adds the markers that are due to the first batch of a new leader. is_new: the store was empty. Fails with DTSS_E_NOMEM. */
int node_gate_lead(struct dtss_node *n, struct dtss_time now, int is_new);
/* Call for each new view of the members, before read_ns is updated. */
void node_gate_view(struct dtss_node *n, struct dtss_time now);

#endif
