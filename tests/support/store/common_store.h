/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_COMMON_STORE_H
#define TESTS_SUPPORT_COMMON_STORE_H

#include <pthread.h>
#include <dtss.h>

/* A shared store in this process: several handles, each for one node, in front of one memory store. */

#define COMMON_OPS_MAX 256
#define COMMON_TEXT_MAX 64
#define COMMON_SLICE 8 /* records of one LOAD */

struct common_server {
	struct dtss_store *inner;
	uint64_t ms;                  /* its clock; the test sets it */
	char holder[COMMON_TEXT_MAX]; /* "": nobody leads */
	uint64_t until_ms;
	uint64_t ttl_ms;             /* of the last LEAD that succeeded */
	struct dtss_cluster cluster; /* A test may set its fork. */
	struct dtss_member members[DTSS_MEMBERS_MAX];
	uint64_t registered_ms[DTSS_MEMBERS_MAX];
	char member_text[DTSS_MEMBERS_MAX][2][COMMON_TEXT_MAX];
	struct dtss_setting settings[DTSS_SETTINGS_MAX];
	char setting_text[DTSS_SETTINGS_MAX][2][COMMON_TEXT_MAX];
};

struct common_op {
	struct dtss_store_op op;     /* A read is carried out when it is polled. */
	struct dtss_store_done done; /* A write was carried out when it was submitted. */
	int finished;
};

struct common_store {
	struct dtss_store base; /* close frees it */
	struct common_server *server;
	int shared;              /* as its info has it; 1 at first */
	int down;                /* 1: the connection is lost */
	int shut;                /* 1: no completion comes out */
	uint32_t hold;           /* a type whose completion does not come out, and holds up those behind it; 0: none */
	int32_t fail[32];        /* by type: the result of an operation, which then has no effect */
	struct dtss_batch *late; /* the last COMMIT that failed so */
	void *late_bytes;        /* late points into them */
	size_t counts[32];       /* of operations, by type */
	size_t snapshots;        /* that were begun */
	uint64_t seen_epoch;     /* of the last LEAD */
	uint64_t seen_seq;
	struct common_op ops[COMMON_OPS_MAX];
	size_t head, tail;
	struct dtss_record *snapshot;
	size_t snapshot_count, snapshot_at;
	int asked[2], answered[2]; /* pipes to and from the thread that delays completions; -1: there is none */
	pthread_t thread;
};

void common_server_open(struct common_server *server);
void common_server_close(struct common_server *server);
int common_server_commit(struct common_server *server, const struct dtss_batch *batch);
struct common_store *common_store_open(struct common_server *server);
/* From now on each completion takes a millisecond of real time, and the store's descriptor announces it. */
void common_store_delay(struct common_store *store);

#endif
