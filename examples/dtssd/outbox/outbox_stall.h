/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_STALL_H
#define DTSSD_OUTBOX_STALL_H

#include <stddef.h>
#include <stdint.h>

#define OUTBOX_STALLED_MAX 64 /* If more queues than this are full, the rows of all queues wait. */

/*
 * The full queues of one pass over an outbox table. All later rows of a full queue are skipped until the next pass, which
 * keeps the rows of each queue in order.
 */
struct outbox_stall {
	uint64_t queues[OUTBOX_STALLED_MAX]; /* hashes of their names */
	size_t count;
	uint64_t skipped; /* rows that this pass has left waiting */
	uint64_t since_ns;
	uint64_t logged[OUTBOX_STALLED_MAX]; /* the queues that were logged after logged_ns */
	size_t logged_count;
	uint64_t logged_ns;
};

/* Returns 1 if the stall should be logged, which is once a minute for each queue. */
int outbox_stall_add(struct outbox_stall *stall, const char *queue);
int outbox_stall_has(const struct outbox_stall *stall, const char *queue);
/* Returns 1 if a retry of the skipped rows is due. */
int outbox_stall_due(const struct outbox_stall *stall);

#endif
