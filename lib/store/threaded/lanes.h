/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_LANES_H
#define DTSS_STORE_LANES_H

#include <pthread.h>
#include <dtss/error.h>
#include "base/keep.h"
#include "store/threaded/buffer.h"

/*
 * The threading of the stores that wait for a server. Submit copies an operation and queues it on a lane, which is a thread.
 * Operations complete in order, unless the backend lets them overtake. A read starts after the writes that were submitted
 * before it. A backend's store, lanes and operations begin with the structures of this file.
 */
#define LANES_MAX 6

struct lane_op {
	struct lane_op *next;       /* on its lane, or among the completions that overtake */
	struct lane_op *next_order; /* among the operations that complete in order */
	uint64_t writes_before;
	int lane;
	int overtakes; /* 1: it completes as soon as it has finished, whatever the order */
	int finished;
	struct dtss_store_op op;     /* points into keep */
	struct buffer input;         /* what the backend sends to its server */
	struct dtss_store_done done; /* points into the following */
	struct keep keep;
	struct buffer bytes;
	struct buffer items;
	struct dtss_batch *batch; /* from dtss_batch_decode() */
};

struct lane_queue {
	struct lane_op *first;
	struct lane_op *last;
};

struct lane {
	struct lane_store *store;
	pthread_t thread;
	pthread_cond_t wake;
	struct lane_queue queue;
	int busy;
};

struct lane_backend {
	size_t op_size;
	int write_lane;
	int read_lane;
	int (*info)(struct dtss_store *store, struct dtss_store_info *ret_info);
	/* Sets lane, overtakes and input. The records of a COMMIT and the bytes of a LOG_APPEND are valid only during this call. */
	int (*prepare)(struct lane_op *o);
	void (*op_fini)(struct lane_op *o); /* may be NULL */
	/* With the lock held: returns 1 if it has set the result of a new operation, which then needs no lane. */
	int (*serve_cached)(struct lane_store *s, struct lane_op *o);
	void (*run)(struct lane *lane);          /* With the lock held: works until closing is set. */
	void (*interrupt)(struct lane_store *s); /* Without the lock: ends the lanes' calls, and uses lanes_await(). */
	void (*fini)(struct lane_store *s);
};

struct lane_store {
	struct dtss_store store;
	struct dtss_store_ops ops;
	const struct lane_backend *backend;
	struct lane *lanes[LANES_MAX];
	int lane_count;
	int done_fd; /* readable while completions are ready */
	/* Only the caller's thread uses these. */
	struct lane_op *polled; /* the last completion, whose data must stay valid */
	struct lane_op *slice;  /* of load() */
	size_t slice_next;
	size_t op_count;
	int started; /* threads */

	pthread_mutex_t lock; /* of all that follows, of the lanes' queues, and of the backend's shared state */
	pthread_cond_t changed;
	int threads;
	int closing;
	int abandoned; /* close has returned, and the last thread frees the store */
	int signalled;
	struct lane_queue ordered, overtaking;
	uint64_t writes_submitted, writes_finished;
	int tried; /* the first attempt to reach the server has ended */
	int fatal; /* the error that no retry can cure; 0: none */
};

/* ---- op.c ---- */

/* Checks and copies an operation. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_NOMEM. */
int lane_op_new(const struct lane_store *s, const struct dtss_store_op *op, uint64_t token, struct lane_op **ret_op);
void lane_op_free(const struct lane_store *s, struct lane_op *o);
void lane_queue_free(const struct lane_store *s, struct lane_queue *queue);
int lane_op_writes(const struct lane_op *o);
/* Appends the records that stand one after the other in data to o->items. DTSS_E_CORRUPT, DTSS_E_NOMEM. */
int lane_op_add_records(struct lane_op *o, const void *data, size_t len);

/* ---- store.c ---- */

/* The store must come from calloc(). From here on, its close() frees it. */
void lanes_init(struct lane_store *s, const char *name, const struct lane_backend *backend);
void lanes_add(struct lane_store *s, struct lane *lane);
/*
 * With the lock held: starts the threads, and waits a few seconds for tried. failure is an errno of the backend's own setup,
 * or 0. DTSS_E_IO, and problem says why.
 */
int lanes_start(struct lane_store *s, int failure, char problem[DTSS_STORE_PROBLEM_MAX]);
int lanes_await(struct lane_store *s, uint64_t ms); /* Without the lock: returns 1 if all threads have ended. */

/* ---- queue.c; call these with the lock held ---- */

uint64_t lanes_now_ms(void);
void lanes_wait(struct lane_store *s, pthread_cond_t *condition, uint64_t until_ms); /* 0: no limit */
void lane_queue_push(struct lane_queue *queue, struct lane_op *o);
void lanes_order(struct lane_store *s, struct lane_op *o); /* Gives a new operation its place among the completions. */
void lanes_enqueue(struct lane_store *s, struct lane_op *o);
int lane_is_ready(const struct lane *lane); /* 1: it may start its first operation */
/* Takes the first operation, and those that can share its call while their input is smaller than bytes_max. */
struct lane_op *lane_take(struct lane *lane, size_t bytes_max);
int lanes_result(const struct lane_store *s, const struct lane_op *o, int error); /* translates an error of a lane */
void lanes_finish(struct lane_store *s, struct lane_op *first, int error);        /* Completes a list of operations. */

#endif
