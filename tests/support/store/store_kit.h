/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_STORE_KIT_H
#define TESTS_SUPPORT_STORE_KIT_H

#include <check.h>
#include <dtss.h>

/* What tests of stores need: a store of each kind, batches of real records, and calls that wait for their answer. */
enum store_kind {
	STORE_MEMORY,
	STORE_SQLITE,
	STORE_FAULT_MEMORY,
	STORE_FAULT_SQLITE,
	STORE_REPLICATED,   /* on a log in memory, which loses the responses to the first writes */
	STORE_POSTGRES,     /* through PgBouncer in transaction mode */
	STORE_POSTGRES_CUT, /* through a proxy that drops the connection before and after each commit */
	STORE_REDIS,
	STORE_RAFT, /* a cluster of one */
	STORE_FAULT_POSTGRES,
	STORE_FAULT_REDIS,
	STORE_FAULT_RAFT
};

#define STORE_SHARED STORE_REPLICATED /* the first kind that is shared */

/* Returns 0 if the kind was not built or has no server. With DTSS_TEST_STORE set, the other shared stores count as missing. */
int kit_has(enum store_kind kind);
/* Adds the test for each available kind from first to STORE_RAFT. The test finds its kind in _i. */
void kit_add_test(TCase *tc, const TTest *test, enum store_kind first);
/* Whether tests on shared stores run at full length, as they do for make proof PART=postgres. */
int kit_is_thorough(void);

/* Runs the cases of dtss_store_conform() whose names start with only. Each must pass, unless the kind lacks its feature. */
void kit_conform(enum store_kind kind, const char *only);

#define STORE_KIT_RECORDS 5000
#define KIT_ABSENT UINT64_MAX /* not a value of any record made here */

struct store_kit {
	enum store_kind kind;
	char dir[64]; /* of SQLite's file, or of a replica */
	char path[80];
	char schema[32];
	struct postgres_proxy *proxy;
	struct fake_log *log;
	struct redis_server *redis;
	struct dtss_store *store;
	uint64_t epoch;
	uint64_t seq;
	uint64_t hash; /* of the head that it found; its own batches repeat it */
	uint64_t token;
	uint64_t event_bytes; /* the limit of the event log that kit_lead() sets; 0: the default */
	/* the batch being made */
	struct dtss_record records[STORE_KIT_RECORDS];
	size_t count;
	unsigned char *bytes;
	size_t used;
	size_t cap;
};

/* Everything but the store itself, which is NULL. */
void kit_init(struct store_kit *k, enum store_kind kind);
/* Opens the store, or reopens it after the caller has closed it. It does not lead. */
void kit_open_store(struct store_kit *k);
/* Initializes the kit, opens a new store, and leads. */
void kit_open(struct store_kit *k, enum store_kind kind);
/* Closes it, and removes its file. */
void kit_close(struct store_kit *k);
/* SQLite alone: closes and opens the same file, without leading. */
void kit_reopen(struct store_kit *k);
/* SQLite alone: the file of tests/unit/golden takes the place of the store's, which is closed. */
void kit_use_golden(struct store_kit *k, const char *name);
int kit_is_sqlite(const struct store_kit *k);
int kit_is_shared(const struct store_kit *k);
void kit_make_path(struct store_kit *k);   /* a path in a directory of its own, without a store */
void kit_remove_path(struct store_kit *k); /* with all that is there */

void kit_add(struct store_kit *k, const struct dtss_record_body *body); /* a record to the batch */
/* The same; label: "name=value" or NULL. */
void kit_meta(struct store_kit *k, uint64_t next_task);
void kit_task(struct store_kit *k, uint64_t id, uint32_t state, uint32_t flags);
void kit_add_spec(struct store_kit *k, uint64_t id, const struct dtss_task_spec *spec);
void kit_spec(struct store_kit *k, uint64_t id, const char *queue, const char *name, const char *label);
void kit_spec_payload(struct store_kit *k, uint64_t id, size_t payload_len);
void kit_attempt(struct store_kit *k, uint64_t id, uint32_t n, uint64_t fence);
void kit_key(struct store_kit *k, const char *queue, const char *key, uint64_t id, uint32_t flags);
void kit_worker(struct store_kit *k, const char *name, uint64_t incarnation, uint32_t flags);
/* TASK and SPEC of a task that has finished. */
void kit_finished(struct store_kit *k, uint64_t id, uint32_t state, const char *name);

/* Submits the batch and begins the next; its memory is overwritten at once. What submit said. */
int kit_submit_batch(struct store_kit *k);
/* The same, and waits for the answer. */
int kit_commit(struct store_kit *k);
int kit_commit_epoch(struct store_kit *k, uint64_t epoch);
/* Submits and waits; there must be no other answer. */
void kit_do(struct store_kit *k, const struct dtss_store_op *op, struct dtss_store_done *ret_done);
/* The next answer; there must be one soon. */
void kit_wait(struct store_kit *k, struct dtss_store_done *ret_done);
int kit_lead(struct store_kit *k);
int kit_append(struct store_kit *k, uint64_t fence, uint64_t offset, const void *data, size_t len, uint64_t *ret_end);
int kit_get(struct store_kit *k, uint64_t id, struct dtss_store_done *ret_done);
int kit_list(struct store_kit *k, const struct dtss_task_filter *filter, struct dtss_store_done *ret_done);
/* The ids of a list, at most cap; *ret_next is its cursor. */
size_t kit_ids(struct store_kit *k, const struct dtss_task_filter *filter, uint64_t *ids, size_t cap,
	       uint64_t *ret_next);
/* All that the query finds, page after page; each page goes on behind the one before. */
size_t kit_walk(struct store_kit *k, struct dtss_task_query query, uint64_t *ids, size_t cap);

/* What load gives, as one number that does not depend on its order, and how many records; negative: its error. */
int kit_load(struct store_kit *k, uint64_t *ret_sum);
/* The one number that matters of a record of the load (next_task, state, length, fence, id or incarnation). */
uint64_t kit_find(struct store_kit *k, uint32_t kind, uint64_t id, uint32_t sub, const void *key, size_t key_len);

#endif
