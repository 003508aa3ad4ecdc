/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_CLIENT_H
#define DTSS_STORE_POSTGRES_CLIENT_H

#include <libpq-fe.h>
#include <dtss/error.h>
#include <dtss/store.h>
#include "store/threaded/buffer.h"

/*
 * A connection to the store's database, with a bound on every wait. It keeps no session state and names no statement, so it
 * works through a pooler in transaction mode. Calls block, and one thread uses a connection at a time.
 */

#define PG_SILENCE_MS 10000 /* the longest wait for a response, plus one second for each megabyte sent */
#define PG_SCHEMA_LEN_MAX 63

/* ---- params.c: binary parameters and results ---- */

enum pg_type { PG_BYTEA = 17, PG_INT8 = 20, PG_TEXT = 25 };

#define PG_PARAMS_MAX 27
#define PG_COPY_HEADER 19 /* signature, flags, and the length of an extension */

struct pg_param {
	Oid type;
	int is_array;
	uint32_t count;   /* of an array's elements */
	const void *data; /* borrowed; NULL: the value is in buf, or is SQL's NULL if buf has no memory */
	size_t len;
	struct buffer buf;
};

/* Start with { 0 }, and add parameters in order. */
struct pg_params {
	int count;
	struct pg_param *resent; /* an integer that pg_call() sets to 1 when it repeats the statement */
	struct pg_param list[PG_PARAMS_MAX];
};

/* NULL pointers become SQL's NULL. Text is escaped: a backslash, or a byte that is not valid UTF-8, becomes \xNN. */
struct pg_param *pg_int(struct pg_params *params, uint64_t value);
void pg_null(struct pg_params *params, enum pg_type type);
void pg_bytes(struct pg_params *params, const void *data, size_t len); /* borrows the bytes */
void pg_text(struct pg_params *params, const char *text);
struct pg_param *pg_array(struct pg_params *params, enum pg_type element);
void pg_array_init(struct pg_param *array, enum pg_type element); /* makes an array of a zeroed value */
void pg_array_int(struct pg_param *array, uint64_t value);
void pg_array_bytes(struct pg_param *array, const void *data, size_t len);
void pg_array_text(struct pg_param *array, const char *text);
size_t pg_array_events(struct pg_param *array, const struct dtss_batch *batch); /* one element; returns its length */
void pg_array_null(struct pg_param *array);
void pg_param_seal(struct pg_param *param); /* sets data and len */
void pg_params_free(struct pg_params *params);

uint64_t pg_load(const void *bytes, size_t len);                  /* a big-endian number */
uint64_t pg_get_int(const PGresult *result, int row, int column); /* any integer or boolean; NULL is 0 */
const char *pg_get_text(PGresult *result, int row, int column);   /* unescapes in place, so call it once for a value */

/* ---- target.c: which database ---- */

struct pg_target {
	char *conninfo;
	char schema[PG_SCHEMA_LEN_MAX + 1];
};

/* DTSS_E_INVALID, DTSS_E_NOMEM. The message never quotes the connection string. Free conninfo with free(). */
int pg_target_init(struct pg_target *target, const struct dtss_postgres_config *cfg,
		   char problem[DTSS_STORE_PROBLEM_MAX]);

/* ---- connect.c, query.c, schema.c ---- */

/* Set target, stop_fd and silence_ms, and zero the rest. */
struct pg_conn {
	const struct pg_target *target;
	int stop_fd; /* waits end when it is readable; -1: none */
	int64_t silence_ms;
	PGconn *db;        /* NULL: not connected */
	int established;   /* the store has been seen, so it is not created again, and a failed login is retried */
	int fatal;         /* the error that no retry can cure; 0: none */
	int suspect;       /* the server was silent or read-only, so other connections to it are probably useless too */
	int was_lost;      /* a connection has ended since the owner cleared this */
	int repeated;      /* the last pg_call() sent its statement more than once */
	int unreplicated;  /* the last statement has committed, but a synchronous replica may lack it */
	int divisible;     /* pg_call() returns after a statement timeout, because its caller will try less work */
	size_t step_bytes; /* of batches that pg_apply_step() takes; 0: PG_APPLY_BYTES */
	uint64_t trip_ms;  /* the time of the fastest statement, rounded up; 0: unknown */
	int probes;        /* statements that were sent only to measure that time */
	uint8_t identity[DTSS_IDENTITY_LEN]; /* these three as of the last connect */
	uint32_t durability;
	uint64_t fork_epoch;
	char sqlstate[6];                     /* of the last error; "": it came from the client */
	char problem[DTSS_STORE_PROBLEM_MAX]; /* the last error; "": the last statement succeeded */
	char warning[DTSS_STORE_PROBLEM_MAX]; /* why the last upgrade of the schema failed; "": it did not */
};

/* These functions return DTSS_E_AGAIN if a retry may help, DTSS_E_NOSPC, DTSS_E_NOMEM, or the error in conn->fatal. */

/* Connects unless connected, checks the server and the format, and creates the store if the schema is absent or empty. */
int pg_connect(struct pg_conn *conn);
void pg_disconnect(struct pg_conn *conn);
int pg_schema_check(struct pg_conn *conn);
int pg_schema_upgrade(struct pg_conn *conn);  /* to PG_REVISION, unless it is that or newer; sets conn->warning */
int pg_timed_out(const struct pg_conn *conn); /* 1: the server cancelled the last statement */
/*
 * Connects and runs one statement that is safe to repeat, up to four times. Each @ in sql stands for the quoted schema.
 * After the server's statement_timeout has cancelled it, it is repeated without that limit, unless conn->divisible is set.
 * Frees params, which may be NULL. The result is binary, and the caller clears it.
 */
int pg_call(struct pg_conn *conn, const char *sql, struct pg_params *params, PGresult **ret_result);
/* Runs SQL once on an open connection. Without params it may be several statements, and the result is text. It ends at the
 * start of a COPY. ret_result may be NULL. */
int pg_exec(struct pg_conn *conn, const char *sql, struct pg_params *params, PGresult **ret_result);
int pg_receive(struct pg_conn *conn, PGresult **ret_result); /* the rest of pg_exec(), for the end of a COPY */
int pg_await(struct pg_conn *conn, int64_t silence_ms);      /* sends pending bytes and waits for more input */
/* Sends data of a COPY and empties the buffer. With last 1, it also ends the COPY and waits for the result. */
int pg_copy_send(struct pg_conn *conn, struct buffer *data, int last);
/* Records the problem and returns the error, which becomes conn->fatal unless a retry may help. */
int pg_fail(struct pg_conn *conn, int error, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* ---- apply.c: from the log to the tables ---- */

#define PG_APPLY_BYTES 16777216 /* of batches in one transaction, but for the last batch */

struct pg_applied {
	uint64_t seq;    /* the checkpoint */
	uint64_t newest; /* the head of the log */
	size_t bytes;    /* of the batches that this call took */
	int sweeping;    /* output of removed tasks, or old batches, are left to delete */
};

/* Applies the next batches, if there are any. With prunes 1, it deletes old batches even if there are none to apply. */
int pg_apply_step(struct pg_conn *conn, int prunes, struct pg_applied *ret_applied);
int pg_apply_all(struct pg_conn *conn); /* up to the current head */

/* Batches from the result of read_log(), decoded. They point into the result. */
struct pg_batches {
	PGresult *result;
	struct dtss_batch **list;
	size_t count;
	size_t bytes;
	uint64_t newest;
	uint64_t applied;
	uint64_t fork_epoch;
	int sweeping;
};

/* after NULL: the checkpoint. Free the batches also after an error. */
int pg_batches_read(struct pg_conn *conn, int events, const uint64_t *after, size_t bytes, struct pg_batches *ret);
void pg_batches_free(struct pg_batches *batches);

#endif
