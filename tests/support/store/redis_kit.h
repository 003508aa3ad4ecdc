/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_REDIS_KIT_H
#define TESTS_SUPPORT_REDIS_KIT_H

#include "store/redis/redis.h"
#include "support/store/redis_server.h"

#define RDKIT_LONG_MS 600000 /* a term that outlasts any test */

/* The Redis adapter alone, without the replicated store above it. Each call leaves its results here. */
struct rdkit {
	struct replicated_log *log;
	struct replicated_call call;
	struct replicated_status status;
	struct replicated_lock lock;
	struct replicated_position position;
	const struct replicated_entry *entries;
	size_t count;
};

/* Opens the URL, creates the log if it is missing, and returns the first error. Close the kit in either case. */
int rdkit_try(struct rdkit *k, const char *format, ...) __attribute__((format(printf, 2, 3)));
void rdkit_open(struct rdkit *k, const char *url);
void rdkit_close(struct rdkit *k);
/* Checks an error code, and that the message contains text. */
void rdkit_expect(const struct rdkit *k, int result, int expected, const char *text);

int rdkit_status(struct rdkit *k);
int rdkit_refresh(struct rdkit *k); /* a status that does not wait for the next reading of the settings */
int rdkit_acquire(struct rdkit *k, const char *holder, uint64_t ttl_ms);
void rdkit_await_lock(struct rdkit *k, const char *holder, uint64_t ttl_ms); /* it must come within 30 seconds */
int rdkit_renew(struct rdkit *k);
int rdkit_append(struct rdkit *k, uint64_t serial, const char *text); /* serial 0: without a term */
int rdkit_read(struct rdkit *k, uint64_t after, uint32_t wait_ms);

#endif
