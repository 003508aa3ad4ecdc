/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_MAP_CHANGE_H
#define DTSS_NODE_CELLS_MAP_CHANGE_H

#include "node/cells/call.h"
#include "node/cells/map_store.h"

/*
 * Cell 0 makes one change of the map at a time. Each step is the callback of the parts that the step before has asked:
 *
 *      ask the affected cells ──► check ──► store the next version ──► push it to all cells ──► respond
 *
 * A change that was interrupted can be repeated.
 */

#define MAP_MESSAGE_CAP 512
#define MAP_QUEUE_FIELDS                                                                                               \
	(DTSS_SHARE_PAUSED | DTSS_SHARE_CONCURRENCY | DTSS_SHARE_RATE | DTSS_SHARE_MAX_WAITING | DTSS_SHARE_WEIGHT |   \
	 DTSS_SHARE_REMOVE)

/* The state of a change, in node_request.route. */
struct map_change {
	struct dtss_cell_request request;   /* its own copy */
	cell_all_done *pushed;              /* the step after the push */
	uint64_t version;                   /* that the push must deliver */
	struct cell_set missing;            /* the cells that the push has not reached */
	struct node_request *result;        /* of a token change: its part */
	const struct dtss_request *waiting; /* a token change, until it is started */
	int revokes;                        /* 1: that change is a revocation */
	uint64_t rules;                     /* those of the queue's policy */
	uint64_t key_ttl_ms;                /* PLACE: the longest among the old cells */
	/* ADD: the key overrides that the new cell has not been sent yet */
	const struct dtss_limit_settings *overrides;
	size_t override_count;
};

/* map_request.c */
/* Fails the request with a complete message. */
void map_refuse(struct dtss_node *n, struct node_request *r, int error, const char *format, ...)
	__attribute__((format(printf, 4, 5)));
const char *map_set_text(struct node_request *r, const struct cell_set *cells); /* "cell 1" or "cells 1,2" */
struct dtss_request map_ask(struct dtss_cell_request *cells);                   /* It sets the size of cells. */
/* Returns this cell's view in the response of a successful STATUS or JOIN, or NULL if the part has failed. */
const struct dtss_cell_view *map_view_of(const struct node_request *part);
const char *map_problem_of(const struct node_request *part);           /* why the part has failed */
void map_refuse_outsider(struct dtss_node *n, struct node_request *r); /* This cell is not in a map. */
void map_respond_status(struct dtss_node *n, struct node_request *r, const char *queue, int with_copy);
/* Sets the map as the response of a change, without the state of the cells. The missing ones are shown as unreachable. */
void map_report(struct dtss_node *n, struct dtss_time now, struct node_request *r);

/* map_change.c */
void map_change_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_cell_request *request);
int map_refuses_restored(struct dtss_node *n, struct node_request *r); /* 1: it is restored, and r was answered. */
/* Decodes the newest map into the arena of r, where it may be changed. Returns 0 after it has answered r. */
int map_edit(struct dtss_node *n, struct node_request *r, struct cell_map *ret_map);
/* For a change that cell 0 makes by itself: the installed map in k, with the next version. Returns 0 if it must try later. */
int map_amend(struct dtss_node *n, struct keep *k, struct cell_map *ret_map);
/* Stores the map as the next version and pushes it. action and object are for the audit log; action may be NULL. */
void map_commit(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct cell_map *map,
		const char *action, const char *object, cell_all_done *pushed);
/* Responds to a change that is stored. */
void map_finish(struct dtss_node *n, struct dtss_time now, struct node_request *r);

/* map_push.c: waits until the newest version is durable, and every reachable cell has it. It forgets the earlier parts. */
void map_push(struct dtss_node *n, struct dtss_time now, struct node_request *r, cell_all_done *pushed);
/* Marks the cells that the push has missed. Unless done is NULL or the client accepts that, it fails r and returns 1. */
int map_refuses_missing(struct dtss_node *n, struct node_request *r, const char *done);
void map_sync(struct dtss_node *n, struct dtss_time now, struct node_request *r,
	      const struct dtss_cell_request *request);
/* Puts the installed copy into k. A removed cell gets it without the secrets. DTSS_E_NOMEM. */
int map_copy_for(struct dtss_node *n, struct keep *k, uint32_t cell, const void **ret_bytes, size_t *ret_len);
/* Stores a copy if it is newer. Returns the version of the newest map afterwards, or an error. *ret_theirs is the version of
 * the copy, or 0 if cell 0 must first get the copy of this cell. */
int64_t map_accept(struct dtss_node *n, struct dtss_time now, struct keep *k, const void *bytes, size_t len,
		   uint64_t *ret_theirs);

/* map_restore.c */
uint64_t map_lineage(const struct dtss_node *n);
int map_is_forked(const struct dtss_node *n,
		  const struct cell_map *map);             /* 1: It is from before a restore of cell 0. */
int map_awaits(const struct cell_map *map, uint32_t cell); /* 1: A recovery has yet to hear from that cell. */
/* Returns 1 if ours has changes that the recovery in theirs still needs. */
int map_is_ahead(const struct cell_map *ours, const struct cell_map *theirs, uint32_t self);
void map_settle(struct cell_map *map); /* Ends a recovery that awaits no cell. */
/* In cell 0: that store has no version that the recovery lacks. */
int map_hear(struct dtss_node *n, struct dtss_time now, struct keep *k, uint32_t cell, const uint8_t *identity);
/* In cell 0: combines its recovery with a copy, which was decoded to theirs, and stores the result. */
int map_merge(struct dtss_node *n, struct dtss_time now, struct keep *k, const struct cell_map *ours,
	      const struct cell_map *theirs, const void *bytes, size_t len);
/* Explains in r that a recovery forbids the change, and returns the error. */
int map_recovery_problem(struct node_request *r, const struct cell_map *map);

/* map_watch.c: in cell 0, adds the URLs that a cell has reported to the map. */
void map_learn_urls(struct dtss_node *n, struct dtss_time now, struct keep *k, uint32_t cell, const char *members);

/* map_add.c, map_remove.c, map_place.c */
const char *map_member_urls(struct dtss_node *n, struct keep *k); /* of this cell; "" unless it is replicated */
int map_urls_have(const char *list, const char *url, size_t len);
const char *map_merge_urls(struct keep *k, const char *known, const char *members); /* NULL: no memory */
void map_add(struct dtss_node *n, struct dtss_time now, struct node_request *r);
void map_join(struct dtss_node *n, struct dtss_time now, struct node_request *r,
	      const struct dtss_cell_request *request);
void map_enter_cell(struct keep *k, struct cell_map *map, const struct cell_entry *entry);
/*
 * In cell 0, before map_remove_entry(): pauses the queues that live only in that cell. They move to cell 0, but their settings
 * are lost, so they must not accept tasks before an operator has restored those. Errors are those of dtss_sched_queue_set().
 */
int map_pause_orphans(struct dtss_node *n, struct dtss_time now, const struct cell_map *map, uint32_t cell);
void map_remove_entry(struct cell_map *map, uint32_t cell); /* The cell must be in the map. */
void map_remove_cell(struct dtss_node *n, struct dtss_time now, struct node_request *r);
void map_place_queue(struct dtss_node *n, struct dtss_time now, struct node_request *r);
/* Returns how much longer submits with keys must ask that cell because the queue has moved. */
uint64_t map_keys_ms(const struct cell_placement *placement, struct dtss_time now, uint32_t cell);
void map_recheck_keys(struct dtss_node *n, struct dtss_time now);

#endif
