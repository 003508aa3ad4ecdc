/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_RELAY_H
#define DTSS_NODE_CELLS_RELAY_H

#include "node/cells/cells.h"

/*
 * A linked client waits for a task with WATCH and GET, and knows one event number: that of its entry cell. So the entry cell
 * notes each unfinished task of another cell that a watching client has read, and has that cell report when the task finishes:
 *
 *      client ── GET ──► waiters.c ── RELAY_AWAIT: task IDs ──► await.c, in the task's cell
 *             ◄─ WATCH ──          ◄─ the finished ones ───────
 *
 * A request names the tasks and not a position in an event log, so it can be repeated after any restart. Its data are IDs of
 * 8 bytes in ascending order. Its response has AWAIT_RECORD bytes for each finished task.
 */
enum relay_kind {
	RELAY_SERVER = 0, /* for dtss_node_relayed() */
	RELAY_AWAIT = 1,
	RELAY_AWAIT_ANEW = 2, /* Likewise, and the earlier ones of this link return empty. */
	RELAY_CANCEL = 3      /* see announce.c */
};

#define AWAIT_RECORD 9 /* the ID, and its state or 0 if the task has left the engine */

/* announce.c */
void cell_announce_receive(struct dtss_node *n, struct dtss_time now, struct node_request *r); /* It responds to r. */
int cell_announce_round(struct dtss_node *n, struct dtss_time now); /* Returns 1 if it has changed the engine. */

/* await.c */
void cell_await_begin(struct dtss_node *n, struct node_request *r, uint32_t kind);
int cell_await_round(struct dtss_node *n); /* Call it after the round's events. Returns 1 if it has responded. */

/* waiters.c */
void cell_waiters_note(struct dtss_node *n, const struct node_request *r); /* a watching guest's response to GET */
/* Responds to a WATCH and returns 1 if its guest has news from other cells. */
int cell_waiters_tell(struct dtss_node *n, struct node_request *r);
/* Returns 1 if the guest waits for that task. */
int cell_waiters_has(const struct dtss_node *n, const struct dtss_guest *guest, dtss_task_id task);
void cell_waiters_forget(struct dtss_node *n, struct dtss_guest *guest);
/* The next two need n->calls->waiters. */
void cell_waiters_round(struct dtss_node *n, struct dtss_time now);
uint64_t cell_waiters_next_ns(const struct dtss_node *n);
void cell_waiters_close(struct dtss_node *n);

#endif
