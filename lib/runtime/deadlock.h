/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_DEADLOCK_H
#define DTSS_RUNTIME_DEADLOCK_H

#include <pthread.h>
#include "runtime/hub.h"

/*
 * Detects handlers whose wait for a task cannot end. Call these functions without the hub's lock. If a request fails, they
 * find no deadlock, and the wait itself reports the error. hub_wait_check() finds deadlocks on a limit.
 */

#define HUB_DEADLOCK_MS 1000 /* Another worker may be about to start, so a deadlock must last this long. */

/* A handler that keeps its thread while it waits for a task. The caller sets the first group of fields, and zeroes the rest. */
struct hub_handler_wait {
	uint64_t task;        /* the awaited task */
	uint64_t waiter;      /* the handler's own task */
	uint64_t deadline_ns; /* when the wait times out, or DTSS_NEVER */
	uint32_t peers_ms;    /* replaces HUB_DEADLOCK_MS if there are several workers, whose tags may be out of date */
	int is_private;       /* 1: no other worker can connect to the scheduler, so a deadlock is reported at once */
	pthread_cond_t *wake; /* NULL, or is signalled if this wait should be checked before check_ns */
	/* Returns 1 if this worker is certain to accept tasks with that name. It is called without a lock. */
	int (*handles)(void *ctx, const char *name);
	void *ctx;

	uint64_t check_ns;      /* when the next check is due, on the monotonic clock */
	uint64_t deadlocked_ns; /* since when every check has found a deadlock; 0: the last one has not */
	struct hub_handler_wait *next;
};

/* They have their own lock, which is taken last, because the hub's lock can be held for longer than a wait's timeout. */
struct hub_handler_waits {
	pthread_mutex_t lock;
	struct hub_handler_wait *newest;
	size_t count;
	uint64_t serial; /* changes whenever a wait begins or ends */
	int is_stuck;    /* 1: the worker should have DTSS_TAG_STUCK */
};

/* Returns 1 if task is the waiter itself, or depends on it. One check at the start of a wait is enough. */
int hub_wait_is_cycle(struct hub *hub, uint64_t waiter, uint64_t task);

/* The hub borrows the wait between these two calls. */
void hub_handler_wait_begin(struct hub *hub, struct hub_handler_wait *wait);
void hub_handler_wait_end(struct hub *hub, struct hub_handler_wait *wait);
/*
 * Returns 1 if no thread is left to run the awaited tasks, and this is the wait that has to fail. Otherwise call it again at
 * wait->check_ns. It takes the worker's threads, tags and queues from hub_slots() and hub_queues().
 */
int hub_handler_wait_is_deadlocked(struct hub *hub, struct hub_handler_wait *wait);

#endif
