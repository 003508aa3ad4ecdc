/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_PAUSE_H
#define DTSS_NODE_PAUSE_H

#include <dtss/node.h>

/* The two reasons for which a leader starts no task: the operator has asked for that, or its store was restored. */
struct node_pause {
	uint32_t reasons;                    /* enum dtss_pause, as in the leader's engine; 0 without one */
	uint64_t seq;                        /* the last change of those reasons by this leader */
	uint64_t since_ns;                   /* when the wait after a restore began */
	uint64_t listen_ns;                  /* The wait lasts at least until then. */
	uint64_t check_ns;                   /* when to see whether it is over */
	uint8_t identity[DTSS_IDENTITY_LEN]; /* of the store, when it was last checked for a restore */
};

/* Call right after the engine has begun to lead. Returns 0 or DTSS_E_NOMEM. */
int node_pause_lead(struct dtss_node *n, struct dtss_time now);
/* Call in each round, after the heartbeats and before the tick. */
void node_pause_round(struct dtss_node *n, struct dtss_time now);
/* Returns when node_pause_round() is due. The node must lead and be able to write. */
uint64_t node_pause_next_ns(const struct dtss_node *n);
/* Call for a heartbeat that was meant for another identity of the store. Its agent is about to register again. */
void node_pause_stranger(struct dtss_node *n, struct dtss_time now);

/* Returns 1 while schedules, retention and pruning must not run. */
static inline int node_pause_by_operator(const struct node_pause *p)
{
	return (p->reasons & DTSS_PAUSE_OPERATOR) != 0;
}

#endif
