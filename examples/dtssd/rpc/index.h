/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_INDEX_H
#define DTSSD_RPC_INDEX_H

#include "dtssd/grpc/call.h"

/* An index of a task array has its ID from the start, but becomes a task only when it begins. Calls can wait for that. */

/* The state of a call about one task. call->state must point to it, or to a structure that starts with it. */
struct awaited {
	uint64_t id;
	uint64_t until_ns;                /* DTSS_NEVER: until the call ends */
	void (*again)(struct call *call); /* forwards the call's request again */
	uint64_t array;                   /* the array that may have this index; 0: not known */
	int is_settled;                   /* Waiting cannot make the task appear. */
};

/* Like gateway_failed(), but after NOT_FOUND it may wait for the index and call again() instead of ending the call. */
int index_failed(struct call *call, const struct forward_reply *reply);
/* Returns the time until until_ns, or 0 if it has passed. */
uint64_t index_left_ms(const struct call *call);
/* Calls again() when the task has an event, and at the latest after FOLLOW_WAIT_MS or at until_ns. */
void index_pause(struct call *call);

#endif
