/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CLUSTER_H
#define DTSS_NODE_CLUSTER_H

#include <dtss/node.h>
#include "base/units.h"
#include "node/kernel/cluster/gate.h"
#include "node/kernel/cluster/grace.h"
#include "node/kernel/keep.h"

/*
 * A node on a shared store. It registers as a member (member.c), and keeps an engine that does not lead up to date with the
 * store (standby.c). When it gets the leader lease, that engine becomes the leader's without being loaded again.
 *
 *      MEMBER ──► LOAD, slice by slice ──► FOLLOW ──► at the head: LEAD ──► MEMBER ──► FOLLOW to its head ──► leads
 *         ▲                                  │  ▲                    │                                          │
 *         │            compacted, or forked  │  └── another leads ───┘                a write failed: RESIGN    │
 *         └──────────────────────────────────┴──────────────────────────────────────────────────────────────────┘
 */
#define CLUSTER_SLICE 4096     /* tasks, keys or values that one round of a takeover starts, or of a step-down frees */
#define CLUSTER_POLL_MS 150    /* between two attempts to follow and to lead, and after an error */
#define CLUSTER_MEMBER_MS 1000 /* between two registrations */
#define CLUSTER_STALE_NS (UINT64_C(3) * CLUSTER_MEMBER_MS * NS_PER_MS) /* the age at which a view is out of date */

struct node_standby {
	struct dtss_sched *sched; /* It does not lead. NULL: no snapshot was begun. */
	uint64_t serial;          /* of the LOAD or FOLLOW in flight; 0: none */
	uint64_t due_ns;          /* when to send the next operation */
	uint64_t member_after;    /* A MEMBER with a greater serial must complete before it loads or leads. */
	uint64_t fork_epoch;      /* of the store when the snapshot began */
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint8_t loaded;   /* 1: the snapshot is complete */
	uint8_t followed; /* 1: a batch was applied to it */
	uint8_t idle;     /* 1: the last FOLLOW returned no batch */
};

/* What skew.c remembers between two views of the cluster. */
struct node_skew {
	uint64_t resigned_ns; /* when the node last resigned because of its clock; 0: never */
	uint64_t vacant;      /* consecutive views without a live leader */
	uint64_t outvoted;    /* consecutive views in which this node led, and a standby had a better clock */
	uint8_t wrong; /* 1: this node's wall clock disagrees with the majority, or did when there last was one */
};

/* Which members have file storage; see storage.c. */
struct node_storage {
	uint8_t is_here;                   /* 1: this node has it */
	uint8_t is_in_use;                 /* 1: this node has seen a running member that has it */
	uint8_t members[DTSS_MEMBERS_MAX]; /* in the order of the view */
};

/* A change that the store has not confirmed. The value, if there is one, follows the name in the same block. */
struct node_setting {
	char *name;
	size_t size;
	uint8_t removes;
	uint8_t sent; /* 1: the MEMBER in flight carries it */
};

struct node_cluster {
	struct node_standby standby;
	struct dtss_sched *discarded; /* The next engine is loaded only after this one has been freed. */
	size_t slice;                 /* CLUSTER_SLICE, except in tests */
	struct dtss_cluster view;     /* the last response to MEMBER */
	struct keep keeps[2];         /* One holds the view, and the other receives the next. */
	unsigned keep_at;
	struct dtss_member *members; /* of the view */
	struct dtss_member *self;    /* among them */
	uint64_t serial;             /* of the MEMBER in flight; 0: none */
	uint64_t read_serial;        /* of the MEMBER that returned the view; 0: there is no view */
	uint64_t due_ns;             /* when to register again */
	uint64_t seen_epoch;         /* the newest batch that this node has stored or applied */
	uint64_t seen_seq;
	uint64_t live_epoch;    /* the last epoch in which this node has seen a leader at work; 0: none */
	uint64_t behind_seq;    /* a head that it has read and not reached; 0: none */
	uint64_t behind_ns;     /* when it read that head */
	uint64_t read_ns;       /* when it read the view */
	uint64_t first_read_ns; /* when it read its first view */
	uint64_t upgraded_ns;   /* when the gate opens, unless a member of the last release appears */
	uint8_t answered;       /* 1: a MEMBER has completed, with or without an error */
	uint8_t shown;          /* 1: the program has had a chance to read the view */
	uint8_t loss;           /* 1: a heartbeat proved a loss that the store does not know of */
	struct node_setting pending[DTSS_SETTINGS_MAX];
	size_t pending_count;
	struct node_grace grace;
	struct node_skew skew;
	struct node_storage storage;
};

/* cluster.c */
int node_cluster_open(struct dtss_node *n, struct dtss_time now); /* DTSS_E_NOMEM, DTSS_E_TOO_BIG */
void node_cluster_close(struct dtss_node *n);
/* Destroys an engine, which may be NULL. On a shared store, the following rounds free all but the first slice. */
void node_cluster_discard(struct dtss_node *n, struct dtss_sched *sched);
int node_cluster_round(struct dtss_node *n, struct dtss_time now); /* 1: something went on */
/* Returns 1 if the completion was that of a MEMBER, LOAD or FOLLOW of this node. */
int node_cluster_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
uint64_t node_cluster_next_ns(const struct dtss_node *n);

/* member.c */
int node_member_round(struct dtss_node *n, struct dtss_time now);
void node_member_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
uint64_t node_member_remove(struct dtss_node *n); /* Returns the serial of the operation, or 0. */
/* This node has stored or applied the batch that ends at seq. */
void node_member_reached(struct dtss_node *n, uint64_t epoch, uint64_t seq);
void node_member_heard(struct dtss_node *n, uint64_t fence); /* A worker has seen this fencing token. */

/* settings.c */
size_t node_settings_send(struct node_cluster *c, struct dtss_setting ret_settings[DTSS_SETTINGS_MAX]);
void node_settings_drop(struct dtss_node *n, int only_sent);

/* skew.c */
void node_skew_check(struct dtss_node *n, struct dtss_time now); /* MEMBER has returned a new view. It may resign. */
int node_skew_defers(const struct dtss_node *n); /* 1: the node should not ask for the leader lease yet */

/* storage.c */
/* Returns the field release of this node's next registration. */
uint32_t node_storage_release(const struct dtss_node *n);
void node_storage_view(struct node_cluster *c); /* Call for each new view, before anything reads its releases. */
/* Returns 1 if this node has no file storage, but a running member has. With is_ready, that must be a current standby. */
int node_storage_elsewhere(const struct node_cluster *c, int is_ready);

/* standby.c */
int node_standby_round(struct dtss_node *n, struct dtss_time now);
void node_standby_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
void node_standby_led(struct dtss_node *n, struct dtss_time now, int result); /* LEAD has completed. */
void node_standby_check(struct dtss_node *n);                                 /* MEMBER has returned a new view. */
void node_standby_reset(struct dtss_node *n); /* Discards the standby's engine; the next round loads it again. */
uint64_t node_standby_next_ns(const struct dtss_node *n);

#endif
