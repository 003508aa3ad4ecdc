/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SQL_TABLE_H
#define DTSSD_SQL_TABLE_H

#include "common/problem.h"
#include "dtssd/outbox/outbox_delivery.h"

/* The outbox table of a PostgreSQL store, through the functions in lib/store/postgres/outbox_schema.c. */

#define SQL_PAGE_ROWS 1000       /* the limit of outbox_read() */
#define SQL_PAGE_BYTES (4 << 20) /* It stops after the row that reaches this size. */
#define SQL_PRUNE_ROWS 2000      /* the limit of outbox_prune() */

/* The scheduler, as the reader's thread sees it. */
struct sql_leader {
	int (*leads)(void *ctx, uint64_t epoch);
	/* Waits for the response, and returns its result. */
	int (*ask)(void *ctx, uint64_t epoch, const struct dtss_request *request, struct outbox_reply *ret_reply);
	void *ctx;
};

/* No row before this position can start waiting. */
struct sql_position {
	uint64_t xid;
	uint64_t id;
};

struct sql_row {
	uint64_t id;
	const char *task;
	size_t task_len;
	const void *payload; /* NULL: none */
	size_t payload_len;
	const char *queue;
	const char *ref;
	const char *verdict; /* why the row is being rejected; NULL: it is not */
	uint64_t age_ms;
};

/* Waiting rows, by ID. They are valid until the next read or disconnect. */
struct sql_page {
	struct sql_position next;
	size_t count;
	struct sql_row rows[SQL_PAGE_ROWS];
};

/* The outcome of one row. */
struct sql_lookup {
	char ref[33];   /* 32 hexadecimal digits */
	int is_pending; /* 1: the row is waiting, or has not been looked up yet. */
	uint64_t task_id;
	char error[PROBLEM_SENTENCE_MAX];
};

struct sql_table {
	char *conninfo;
	char *schema;
	struct sql_leader leader;
	uint64_t epoch;
	struct pg_conn *conn;
	struct pg_result *rows;
	struct problem problem; /* why the last call failed */
};

/*
 * These connect if necessary, and return DTSS_E_AGAIN on any failure. full_queues is a bytea[] literal.
 * blocked_rows is a bigint[] literal, and the messages for the recipients of those rows are left out.
 */
int sql_table_read(struct sql_table *table, struct sql_position from, const char *full_queues, const char *blocked_rows,
		   struct sql_page *ret_page);
/* These take a JSON object that maps row IDs to reasons. The first stores verdicts; the second also marks the rows as processed. */
int sql_table_condemn(struct sql_table *table, const char *json);
int sql_table_reject(struct sql_table *table, const char *json);
/* Marks messages as processed. The JSON object maps their row IDs to the IDs of the recipients. */
int sql_table_mark_sent(struct sql_table *table, const char *json);
/* Returns 1 if a row before this one waits to submit a task with that key, and otherwise 0. */
int sql_table_has_submit(struct sql_table *table, uint64_t row, const char *queue, const char *key);
int sql_table_find(struct sql_table *table, struct sql_lookup *row); /* Fills in the members after ref. */
int sql_table_prune(struct sql_table *table);                        /* Returns the result of outbox_prune(). */
void sql_table_disconnect(struct sql_table *table);

#endif
