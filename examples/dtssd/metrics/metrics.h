/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_METRICS_H
#define DTSSD_METRICS_H

#include <stdint.h>
#include <dtss.h>
#include "common/store_address.h"
#include "dtssd/http/grpc_status.h"

struct route;
struct server;

#define METRICS_ROUTES_MAX 144 /* what has none counts as the last */
#define METRICS_METHODS_MAX 32 /* of gRPC; the first entry counts the calls of unknown methods */
#define METRICS_CODES_FROM 200
#define METRICS_CODES 312              /* up to 511 */
#define METRICS_COMMIT_US_MIN 125      /* up to so long, then twice as long, and so on */
#define METRICS_COMMIT_CLASSES 16u     /* the last but one ends after two seconds */
#define METRICS_COMMIT_SLOW_US 5000000 /* A longer commit is logged. */

/* What the node does not count itself. */
struct metrics {
	uint64_t requests[METRICS_ROUTES_MAX][METRICS_CODES];
	struct {
		const char *method;
		uint64_t codes[GRPC_CODE_COUNT];
	} calls[METRICS_METHODS_MAX];
	uint64_t grpc_connections;
	uint64_t grpc_calls; /* in progress */
	uint64_t commits[METRICS_COMMIT_CLASSES];
	uint64_t commits_us;
	uint64_t commits_failed;
	uint64_t commits_full;     /* those of them that found the disk full */
	uint64_t started_s;        /* by the wall clock */
	uint64_t round_minute;     /* of the monotonic clock, in which the last round ended */
	uint64_t rounds_max_ns[2]; /* in that minute, and in the one before */
};

/* Records one round of the event loop. */
void metrics_round(struct metrics *metrics, uint64_t began_ns, uint64_t ended_ns);
uint64_t metrics_round_max_ns(const struct metrics *metrics);
/* route NULL: there is none of that path and method. s->metrics NULL: nobody counts. */
void metrics_request(const struct server *s, const struct route *route, unsigned status);
/* method must stay, and is compared by its address. NULL: it is unknown. */
void metrics_call(struct metrics *metrics, const char *method, enum grpc_code code);
/* In place of *store comes one that does the same, and counts commits; the metrics last as long as it. DTSS_E_NOMEM: then the
 * store is closed. The log calls the store by name, which is borrowed and must not contain a password. */
int metrics_open(struct metrics **ret_metrics, struct dtss_store **store, const char *name, enum store_type type);

#endif
