/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_DELIVERY_H
#define DTSSD_LEASE_DELIVERY_H

#include "dtssd/lease/proxy.h"

#define LEASE_TEXT_CAP 80

/* Writes grants as leases, after reading the results of their dependencies. Its owner sets the first four members. */
struct delivery {
	struct exchange *x;
	void (*done)(struct exchange *x);
	struct grant **next;  /* the link to the first grant that is not written */
	int includes_steps;   /* The client has asked for the step records of its jobs. */
	struct text leases;   /* separated by commas */
	struct input *inputs; /* of the next grant: its dependencies, and then other tasks that its payload refers to */
	size_t input_count, fetched, bytes;
	const struct dtss_attempt_facts *failure; /* why the next grant cannot be written, or NULL */
	struct exchange *fetch;
	struct text steps; /* of the next grant, separated by commas; valid with has_steps */
	int has_read_steps, has_steps;
};

extern const struct json_shape api_lease;

/* Calls done(), at once or later. A grant that cannot be written is ended and unlinked. */
void delivery_run(struct delivery *delivery);
/* Continues with the response to a DTSS_REQUEST_LOG_READ, which the exchange's answered() must pass on. */
void delivery_take_steps(struct delivery *delivery, const struct dtss_answer *answer);
void delivery_fini(struct delivery *delivery);
/* Reads a lease that x's caller has sent. DTSS_E_NOT_FOUND: it is malformed. DTSS_E_NOT_LEADER: it is another cell's.
 * DTSS_E_FENCED: it is another store's. DTSS_E_DENIED: it is another token's. */
int lease_parse(const struct exchange *x, const char *text, dtss_task_id *ret_task, uint64_t *ret_fence);

#endif
