/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_TERMS_H
#define DTSS_NODE_TERMS_H

#include <dtss/message.h>
#include <dtss/node.h>

/* Decides the terms of running attempts: their extended leases and stop deadlines. core/worker/lease.c applies them. */

struct node_reply;

struct node_terms {
	uint64_t long_job_ms, away_ms; /* from dtss_node_extend_leases() */
	int has_new_stops;             /* 1: the stored stop deadlines are out of date. */
};

/* Returns how many attempts of the heartbeat can have terms. That is 0 for a worker without the tag dtss:7. */
size_t node_terms_room(const struct dtss_heartbeat *hb);
/* Call this after the engine has accepted a heartbeat. Adds the terms to the response, and makes it wait until they are durable. */
void node_terms_heartbeat(struct dtss_node *n, struct dtss_time now, const struct dtss_message *m,
			  struct node_reply *reply);
/* Stores the stop deadlines if they have changed. After a failure, the next call tries again. */
void node_terms_flush(struct dtss_node *n, struct dtss_time now);
/* Call this right after the engine has begun to lead. Returns 0 or DTSS_E_NOMEM. */
int node_terms_lead(struct dtss_node *n, struct dtss_time now);
/* Returns the longest lease that an attempt may have which a restore has lost (S60). */
uint64_t node_terms_longest_lease_ms(const struct dtss_node *n);

#endif
