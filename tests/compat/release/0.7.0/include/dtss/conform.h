/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CONFORM_H
#define DTSS_CONFORM_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/store.h>
#include <dtss/transport.h>

/*
 * In libdtss-sim: conformance suites that test your own store or transport against the contract of its function table.
 * Each case runs on a new instance, in the calling thread. The suites print nothing; see dtss_store_conform(3).
 */
enum dtss_conform_outcome {
	DTSS_CONFORM_PASSED = 0,
	DTSS_CONFORM_FAILED = 1,
	DTSS_CONFORM_SKIPPED = 2 /* The case tests an optional feature that the implementation lacks. */
};

/* The result of one case. It is valid only during the call of the report function. */
struct dtss_conform_report {
	size_t size;
	const char *name;   /* such as "log/results" */
	const char *rule;   /* the rule of the contract that the case tests */
	const char *detail; /* why the case failed or was skipped; "" if it passed */
	uint32_t outcome;   /* enum dtss_conform_outcome */
	uint32_t reserved;
};

/* Set size, report and the open function of the suite that you run. The other fields are optional. */
struct dtss_conform_config {
	size_t size;
	void *ctx; /* the first argument of each function below */
	/* Opens an empty store if fresh is 1, or reopens the last one if fresh is 0. Returns 0 or a negative error. */
	int (*store_open)(void *ctx, int fresh, struct dtss_store **ret_store);
	/* Opens two connected ends. The worker's end must identify itself as worker. Returns 0 or a negative error. */
	int (*transport_open)(void *ctx, const char *worker, struct dtss_transport **ret_scheduler,
			      struct dtss_transport **ret_worker);
	/* Receives the result of each case. */
	void (*report)(void *ctx, const struct dtss_conform_report *report);
	/* Removes what is left of an instance, such as its files, after the suite has closed it for the last time. */
	void (*cleanup)(void *ctx);
	/* Runs your event loop once, without blocking. The suite calls it repeatedly while it waits. */
	void (*pump)(void *ctx);
	const char *only;    /* Run only the cases whose names start with this text; NULL: all cases. */
	uint64_t timeout_ms; /* the longest wait for one completion or message; 0: 30 seconds */
};

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Both functions return the number of failed cases, or a negative error if they ran no case: DTSS_E_INVALID for an
 * incomplete configuration, DTSS_E_NOT_FOUND if no name starts with only, or DTSS_E_NOMEM.
 */
DTSS_API int dtss_store_conform(const struct dtss_conform_config *cfg);
DTSS_API int dtss_transport_conform(const struct dtss_conform_config *cfg);

#ifdef __cplusplus
}
#endif
#endif
