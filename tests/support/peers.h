/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_PEERS_H
#define TESTS_SUPPORT_PEERS_H

#include "support/fail_mem.h"
#include "support/mirror_trace.h"
#include "support/store/common_store.h"

/* Several nodes on one shared store, in virtual time. Each node's trace is replayed beside it. */
#define PEERS_MAX 3

struct peer {
	struct dtss_node *node; /* NULL: it is not running */
	struct common_store *store;
	struct mirror_trace *mirror;
	struct fail_mem mem;
	int frozen;      /* 1: it is not stepped */
	int64_t ahead_s; /* of its wall clock, when it is stepped */
};

struct peers {
	struct common_server server;
	struct peer at[PEERS_MAX];
	uint64_t lead_ms;                /* for nodes that are opened from now on */
	const struct dtss_config *sched; /* likewise; NULL: the defaults */
	const char *advertise;           /* likewise; NULL: each has its own URL */
	int local;                       /* 1: they see a store that is not shared, but whose leadership expires */
};

struct dtss_time peers_now(const struct peers *p);
void peers_init(struct peers *p);
void peers_fini(struct peers *p);                 /* Closes the nodes that are left, and checks for leaks. */
struct peer *peers_open(struct peers *p, int i);  /* It is not stepped yet. */
struct peer *peers_start(struct peers *p, int i); /* Opens it, and steps all until they rest. */
void peers_close(struct peer *peer);
void peers_pass(struct peers *p, uint64_t ms);
/* Passes time until the node leads, at most limit_ms, and returns how long that took. */
uint64_t peers_until_leading(struct peers *p, const struct peer *peer, uint64_t limit_ms);
struct dtss_node_info peer_info(const struct peer *peer);
/* Submits a task with that key, as dtss_node_submit(). ret_id may be NULL. */
int peer_submit(struct peers *p, struct peer *peer, const char *key, dtss_task_id *ret_id);
void peer_fill(struct peers *p, struct peer *peer, int from,
	       int to); /* Stores tasks with the keys "FROM" to "TO - 1". */

#endif
