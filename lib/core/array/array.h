/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_ARRAY_H
#define DTSS_CORE_ARRAY_H

#include <stdint.h>
#include "core/dispatch/ready.h"

struct task;
struct array_index;

/*
 * An array is a task that never runs. Its indices are tasks like all others, made while it runs, a few at a time:
 *
 *      ids      42      43   44   45  ...  50  ...  1000043         reserved when it is submitted: 42[7] is 42 + 1 + 7
 *               │       0    1    2   ...  7   ...  1000000
 *            array ──► first ──► … ──► last     by id: those that have begun and not ended
 *               │                    └── a retry of one has an id of its own, and takes its place here
 *               └────► kin.links.array          how far it is: in its record, written in the batch with the task that began
 *                                               or ended
 */
/* One array follows another: array_follow.c. */
struct array_lead {
	struct array *lead; /* NULL: it has left */
	struct array *follower;
	size_t at;                       /* where the lead stands in the follower's after */
	struct array_lead *next, **link; /* of those who follow it */
};

/* Why a ready index may not start; see array_gate.c. */
enum array_gate { GATE_OPEN, GATE_NOT_RUNNING, GATE_MAX_FAILED, GATE_MAX_ACTIVE };

struct array {
	struct task *task;
	struct task *first, *last; /* by kin.before and kin.behind */
	uint64_t live;             /* how many those are */
	uint64_t waiting;          /* of them, for a worker or a time */
	uint64_t uncreated;        /* array_uncreated(), as its queue has counted it */
	uint64_t started;          /* of them, those that have had an attempt */
	uint64_t retried;          /* of them, those that are retries */
	uint64_t stopping;         /* Cancelled indices whose attempts have not ended; these are not in live. */
	struct ready gated[2][2];  /* Ready indices that may not start, by [is a retry][has aged]. */
	uint64_t max_active, max_failed;
	uint64_t span;              /* ids that it reserves behind its own */
	uint64_t origin;            /* of a continuation: the array that made its indices; else 0 */
	struct array_index *sample; /* from which its indices are made; NULL: none was yet */
	struct array_lead *leads;   /* whom it follows */
	const char *indices;        /* its own index list, in the block of leads; NULL if it follows no array */
	uint32_t lead_count;
	uint32_t kept_count;
	int is_checked; /* 1: no index has failed since the last success. It only saves work; see health.c. */
	struct array_lead *followers;
	struct task *kept,
		*kept_last; /* indices that did not succeed, while somebody follows; likewise by before and behind */
};

/* The indices that are still to be created. While the array's own task counts as waiting, it stands for one of them. */
uint64_t array_uncreated(const struct array *a);

#endif
