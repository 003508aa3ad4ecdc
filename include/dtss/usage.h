/* SPDX-License-Identifier: MIT */
#ifndef DTSS_USAGE_H
#define DTSS_USAGE_H

#include <stddef.h>
#include <stdint.h>

/* Accounting: daily totals of the attempts of each owner and queue. See dtss_node_usage(3). */

#define DTSS_USAGE_DAY_MS 86400000
#define DTSS_USAGE_ROWS_MAX 100000  /* stored totals; the leader holds them in memory, and deletes the oldest days */
#define DTSS_USAGE_DAY_ROWS 1000    /* then a day gets no new queues, and at twice as many no new owners */
#define DTSS_USAGE_REPORT_MAX 20000 /* rows of one report, which must fit into one frame between cells */
#define DTSS_USAGE_COUNTERS 64      /* as DTSS_USAGE_DAY_ROWS, for dtss_node_usage() */
#define DTSS_USAGE_ATTEMPT_DAYS                                                                                        \
	800 /* Only the last days of an attempt count, which bounds the effect of a wrong clock. */
#define DTSS_USAGE_AMOUNT_MAX 9007199254740991 /* Sums stop here, so that every JSON reader keeps them. */

enum dtss_usage_key { DTSS_USAGE_BY_DAY = 1, DTSS_USAGE_BY_OWNER = 2, DTSS_USAGE_BY_QUEUE = 4 };

struct dtss_usage {
	uint64_t day;      /* since 1970-01-01, in UTC; 0 if the row covers all days */
	const char *owner; /* "": none, or several */
	const char *queue; /* "": several */
	uint64_t tasks;    /* first attempts */
	uint64_t attempts;
	uint64_t wall_ms;         /* from the assignment of each attempt to its end */
	uint64_t cpu_reserved_ms; /* wall time multiplied by the reserved CPUs */
	uint64_t cpu_used_ms;     /* as the agents have measured it */
	uint64_t memory_gib_ms;   /* wall time multiplied by the reserved GiB */
	uint64_t gpu_ms;          /* wall time multiplied by the reserved GPUs */
};

/* The argument of DTSS_REQUEST_USAGE. A zero field matches everything. */
struct dtss_usage_query {
	size_t size;
	uint64_t by; /* bits of enum dtss_usage_key */
	uint64_t since_day;
	uint64_t until_day; /* exclusive */
	const char *owner;
	const char *queue;
};

struct dtss_usage_report {
	size_t size;
	const struct dtss_usage *const *rows; /* sorted by day, owner and queue */
	size_t count;
	const struct dtss_usage *total;
};

#endif
