/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_PENDING_H
#define DTSS_NODE_PENDING_H

#include "base/map.h"
#include "core/driver.h"
#include "node/kernel/node.h"

#define PENDING_AGAIN_MS 1000 /* after an error */
#define PENDING_AT_ONCE 1     /* for node_pending_wake() */

/* The days and times whose runs are awaited; see after_run.c. */
struct node_run_waits {
	struct map windows;
	struct run_wait *first;
	size_t reads; /* These requests do not hold up a pass. */
};

/* Gives the engine its verdicts on pending tasks (core/flow/pending.h), in passes with one internal request at a time. */
struct node_pending {
	struct node_request *worker; /* NULL: no task is being looked at. */
	dtss_task_id task;           /* of that request */
	int needs_result;            /* 1: that task fails if its source has no result. */
	int rejects_null;            /* 1: it fails if an item is null. */
	uint64_t changes;            /* pending_changes() when the pass began */
	uint64_t at;                 /* the cursor of the pass */
	uint64_t wake_ns;            /* Another pass begins then, even without a change. 0: never */
	int64_t give_up_ns;          /* the same by the wall clock */
	int is_in_pass;
	struct node_run_waits waits;
};

/* pending.c */
int node_pending_work(struct dtss_node *n, struct dtss_time now);
uint64_t node_pending_next_ns(const struct dtss_node *n);
void node_pending_forget(struct dtss_node *n);
void node_pending_wake(struct dtss_node *n, uint64_t mono_ns);
/* Puts the verdict, and answers the request. */
void node_pending_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, const uint8_t *data,
			 size_t len);

/* items.c */
/* Reads the items of the pending array, which has this specification, and gives the engine its verdict. */
void node_items_read(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *array);

/* items_parse.c */
enum items_option {
	ITEMS_WERE_ACCEPTED =
		1, /* data 0.4: the result has had items before, so JSON that is no array is read as lines. */
	ITEMS_REJECT_NULL = 2 /* An unquoted null is not a valid item. */
};
/* Writes the verdict on a result to out, which has len + 2 bytes, and returns its length. options has enum items_option. */
size_t items_parse(const uint8_t *result, size_t len, int options, uint8_t *out);

#endif
