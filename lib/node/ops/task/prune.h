/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_PRUNE_H
#define DTSS_NODE_PRUNE_H

#include <dtss/node.h>
#include <dtss/private/losses.h>

/* The size limit of a store; see bytes_max in struct dtss_store_info. */

struct node_request;
struct streams_view;

struct node_prune {
	uint64_t serial; /* of the ENDED in flight; 0: none */
	uint64_t due_ns;
	uint64_t seq;   /* The store's size includes the last removals once this event is stored. */
	uint64_t freed; /* bytes of those removals */
	uint64_t after; /* the cursor; the tasks before it are removed, or still needed */
	int64_t after_ns;
	uint64_t give_up_ns;    /* If no result finds room until then, they are rejected; 0: none is waiting. */
	uint8_t waits;          /* 1: the last pass stopped at a task that has only just finished */
	uint8_t active;         /* 1: the store is not yet back at the lower mark */
	uint8_t exhausted;      /* 1: removing the whole history was not enough for that */
	uint8_t overflows;      /* 1: the store has then grown far beyond its limit; see EXPIRY_OVERFLOW. */
	uint8_t removing;       /* 1: seq is not known yet */
	uint8_t keeps_failures; /* 1: this pass removes only succeeded tasks */
	uint8_t escalates;      /* 1: the next pass removes the others too */
	uint8_t has_seen_runs;  /* 1: all records of runs have been looked at since the last pass */
	uint8_t takes_guarded;  /* 1: the guard of retention no longer spares a task */
	uint64_t guarded;       /* bytes of the tasks that it has spared in this pass */
	uint64_t kept, needed;  /* bytes of the tasks that this pass has skipped, and has failed to remove */
	struct prune_losses lost;
};

/* Returns 1 if a new submission must wait. node_store_park() queues it, and r->resume runs within two seconds. */
int node_store_delays(const struct dtss_node *n);
void node_store_park(struct dtss_node *n, struct dtss_time now, struct node_request *r);
uint64_t node_parked_next_ns(const struct dtss_node *n);
void node_parked_resume(struct dtss_node *n, struct dtss_time now);
/* Returns 1 if the store is at its limit, and pruning does not help. New tasks and output are rejected then. */
int node_store_lacks_room(const struct dtss_node *n, int is_follow_up);
/* Returns 1 if the store has room for so many more bytes of a running job's log. It counts them as taken or as lost. */
int node_store_takes_log(struct dtss_node *n, dtss_task_id id, const struct streams_view *job, size_t len);
/* Returns how many bytes the unfinished tasks may take of a bounded store, or UINT64_MAX for another store. */
uint64_t node_store_share(const struct dtss_node *n);
int node_store_is_full(const struct dtss_node *n); /* also 1 if the unfinished tasks exceed their share or limit */
/* Returns 1 if the unfinished tasks have reached tasks_bytes_max and, for a follow-up, its allowance. */
int node_backlog_is_full(const struct dtss_node *n, int is_follow_up);
void node_answer_full(struct dtss_node *n, struct node_request *r, int error);
/* Responds and returns 1 if the result or steps in OP_LOG(r).chunk do not fit a bounded store: never (DTSS_E_TOO_BIG), not yet
 * (DTSS_E_FULL), or not after ten seconds of waiting (DTSS_E_CONFLICT). */
int node_store_refuse_chunk(struct dtss_node *n, struct dtss_time now, struct node_request *r);
/* Responds with an error and returns 1 if the new tasks would exceed their share of such a store, or the backlog is full. */
int node_store_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count);
/* Returns 1 if a bounded store must still keep a task that finished at this time, so that its waiters can read it. */
int node_prune_spares(const struct dtss_node *n, struct dtss_time now, int64_t finished_ns);
/* Returns 1 if the store needs the room of the oldest records of runs whose tasks are gone. run_expire.c removes them. */
int node_prune_wants_runs(const struct dtss_node *n);
void node_prune(struct dtss_node *n, struct dtss_time now);
/* Returns 1 if the completion was that of this module. */
int node_prune_done(struct dtss_node *n, struct dtss_time now, const struct dtss_store_done *done);
uint64_t node_prune_next_ns(const struct dtss_node *n);

#endif
