/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_FAKE_LOG_H
#define TESTS_SUPPORT_FAKE_LOG_H

#include <pthread.h>
#include <stdatomic.h>
#include "store/replicated/log.h"

/* A log in memory for the replicated store, with faults that a real server cannot produce on demand. Several stores share one. */
struct fake_log {
	/* A test may change these at any time. */
	atomic_int lost_responses;   /* The next so many appends with a term are stored, but return DTSS_E_UNKNOWN. */
	atomic_int append_error;     /* not 0: appends return it, and store nothing */
	atomic_int is_down;          /* 1: every call returns DTSS_E_AGAIN */
	atomic_int is_unreadable;    /* 1: only read does */
	atomic_ullong clock_step_us; /* is added to the clock */
	atomic_ullong capacity;
	/* A test may read these. */
	atomic_int snapshots_put;
	atomic_int snapshots_got;
	atomic_int published; /* appends that came with a batch */
	atomic_int handles;
	atomic_ullong head;
	atomic_ullong trimmed;

	pthread_mutex_t lock;
	pthread_cond_t grown;
	int exists;
	uint8_t id[REPLICATED_ID_LEN];
	struct replicated_entry *entries; /* by index - 1 */
	char holder[DTSS_NAME_LEN_MAX + 1];
	struct replicated_lock held;
	uint64_t ttl_us, expires_us, serial;
	struct replicated_position last; /* of the term */
	uint8_t *snapshot;
	size_t snapshot_size;
	uint64_t snapshot_index;
};

struct fake_log *fake_log_new(void);
void fake_log_free(struct fake_log *log); /* after its stores were closed */
int fake_log_open(struct dtss_store **ret_store, struct fake_log *log, const struct replicated_config *config,
		  char message[DTSS_STORE_PROBLEM_MAX]);

/* On a busy machine a store may finish closing in the background. Waits until only so many are open. */
void fake_log_await_closed(struct fake_log *log, int remaining);

void fake_log_flush(struct fake_log *log); /* The log no longer exists. */
/* Drops the entries after index and frees the lock. is_noticed: the timeline changes, as it does in a proper failover. */
void fake_log_lose_tail(struct fake_log *log, uint64_t index, int is_noticed);
void fake_log_set_format(struct fake_log *log, uint64_t index, uint8_t format); /* overwrites an entry's first byte */
void fake_log_damage_snapshot(struct fake_log *log);

#endif
