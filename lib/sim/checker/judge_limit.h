/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_JUDGE_LIMIT_H
#define DTSS_SIM_JUDGE_LIMIT_H

#include "sim/client/client.h"

/* The checker's model of limits; see judge_limit.c. */
struct judge_rate {
	uint64_t interval_ns; /* 0: none */
	uint64_t burst;
};

/* The keys of a task. */
struct judge_keys {
	uint32_t concurrency[SIM_LIMIT_KEYS]; /* 0: it does not name the key */
	struct judge_rate rates[SIM_LIMIT_KEYS];
	uint8_t owned;
	uint64_t debounce_ms, debounce_max_ms; /* 0: it is not debounced */
	int64_t debounce_by;                   /* wall clock: the end of its maximum wait */
	int64_t debounce_at;                   /* wall clock: its earliest start */
	uint64_t replaced_by;
};

/* The stored settings of a queue, or the stored override of a key. */
struct judge_settings {
	uint32_t concurrency, weight;
	struct judge_rate rate;
	uint8_t paused, shared, by_owner;
};

/* A queue, a key without an owner, or a key with one. Times are on the leader's monotonic clock. */
struct judge_limiter {
	uint32_t allowed, running;
	struct judge_rate rate;
	uint64_t paid_ns;    /* The debt of its starts is paid no earlier than this. */
	uint64_t started_ns; /* Its latest start was no later than this; DTSS_NEVER: not known. */
	int64_t started_wall;
	uint64_t debt_ns; /* at started_wall */
};

#define JUDGE_LIMITERS (SIM_QUEUES + 2 * SIM_LIMIT_KEYS)

struct judge_limits {
	struct judge_settings queues[SIM_QUEUES], keys[SIM_LIMIT_KEYS];
	struct judge_limiter limiters[JUDGE_LIMITERS];
	uint64_t now_ns;  /* of the latest event or check; 0: not known */
	int changing;     /* The current batch changes settings, and its events do not say when. */
	int owners_asked; /* A client has asked to share a queue by owner. */
	/* The queue was last shared by owner before this many grants. 0: never; UINT64_MAX: it may be now. */
	uint64_t owner_gift[SIM_QUEUES];
};

#endif
