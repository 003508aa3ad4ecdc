/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CHAIN_H
#define DTSS_NODE_CHAIN_H

#include <dtss/node.h>
#include "base/map.h"
#include "node/kernel/keep.h"

/* S33: retention keeps the tasks on which an unfinished task depends, also indirectly. These limits bound an endless chain. */
#define CHAIN_DEPTH_MAX 1000    /* dependencies between a kept task and the nearest unfinished one */
#define CHAIN_TASKS_MAX 1000000 /* finished tasks that one walk reads, the nearest ones first */

struct chain_task;

/* The direct and indirect dependencies of the unfinished tasks. It is a cache in memory; see chain.c. */
struct node_chains {
	int exists;
	struct map tasks; /* by ID */
	struct keep keep;
	struct chain_task *first_unread, *last_unread; /* finished tasks whose own dependencies are not known yet */
	size_t reading;                                /* lookups that have not been answered */
	size_t read_count;
	int error;     /* why the cache is incomplete, or 0 */
	uint64_t cost; /* of building the cache, in steps */
	uint64_t begun_ns;
	uint64_t expires_ns; /* 0 until the first walk has ended */
};

/* Discards the cache, which may not exist. */
void node_chains_forget(struct dtss_node *n);
/* Replaces the cache by an empty one. The caller adds the direct dependencies of all unfinished tasks, in so many steps. */
void node_chains_begin(struct dtss_node *n, struct dtss_time now, uint64_t cost);
/* Notes that an unfinished task depends on this one. Without a cache it does nothing. */
void node_chains_add(struct dtss_node *n, uint64_t id);
/* Continues to read tasks. Returns 1 if the cache is complete, 0 if it is not yet, or an error until the cache is discarded. */
int node_chains_walk(struct dtss_node *n, struct dtss_time now);
/* Returns 1 if the cache has been complete. Tasks that were submitted since then may have left some tasks to read. */
int node_chains_are_known(const struct dtss_node *n);
/* Returns 1 if there is no cache, or if it is time to drop the chains that have finished by building it again. */
int node_chains_are_due(const struct dtss_node *n, struct dtss_time now);
/* Returns 1 if the cache has the task. */
int node_chains_have(const struct dtss_node *n, uint64_t id);

#endif
