/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_VALUES_H
#define DTSS_NODE_VALUES_H

#include <dtss/node.h>
#include "node/kernel/queue.h"

/* The values that jobs emit: the check of an append, and the readers, who may wait. */
struct dtss_guest;

#define VALUES_BUCKETS 256

struct node_values {
	struct values_reader *readers[VALUES_BUCKETS]; /* every VALUES request, by the hash of its task */
	size_t count;
	struct node_queue waiting; /* They have found nothing to report. */
	struct node_queue woken;   /* They look again in the next round. */
	uint64_t sweep_ns;         /* when to look for waits that are over; valid while there are any */
};

/* values_check.c: returns 1 if the chunk consists of whole values. Otherwise it answers the request and returns 0. */
int node_values_check(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk);

/* Returns how long the request may wait. That is less than it asks for if waiting requests could block its link. */
uint32_t node_values_wait_ms(const struct node_request *r, uint32_t wait_ms);
/* Makes the readers of a task look again, because values were stored or the task has changed. */
void node_values_wake(struct dtss_node *n, uint64_t task);
/* The same for all readers, because the engine is gone. */
void node_values_wake_all(struct dtss_node *n);
/* Ends the waits of a client whose link has closed. */
void node_values_abandon(struct dtss_node *n, const struct dtss_guest *guest);
/* Continues the readers that were woken or have waited long enough. Returns 1 if there were any. */
int node_values_work(struct dtss_node *n, struct dtss_time now);
uint64_t node_values_next_ns(const struct dtss_node *n);

#endif
