/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_REDIS_H
#define DTSS_STORE_REDIS_H

#include <hiredis.h>
#include <pthread.h>
#include <dtss/error.h>
#include "store/redis/url.h"
#include "store/replicated/log.h"

/*
 * The Redis adapter of the replicated store. Each lane has a blocking connection of its own, and the adapter has no threads.
 *
 *      log.c, snapshot.c ──► call.c ──► script.c, which runs in the server
 *                              └──► connect.c ──► sentinel.c, server.c ──► conn.c ──► tls.c
 *
 * The prefix of private names is rd_, because hiredis uses "redis".
 */

#define RD_CONNECT_MS 3000  /* the longest wait for each IP address of the server */
#define RD_SILENCE_MS 10000 /* the longest wait for the server to send or accept a byte */
#define RD_SENTINEL_MS 500  /* replaces both of the above for a Sentinel */
#define RD_WATCH_MS 2000    /* the limit of silence on the member lane, before the Sentinels are asked again */
#define RD_REFRESH_MS 1000  /* between two readings of the server's settings */

#define RD_SHA_LEN 40
#define RD_ID_TEXT_LEN 32 /* the log's ID in hexadecimal */
#define RD_SERVER_ID_MAX 96
#define RD_KEY_MAX (RD_PREFIX_LEN_MAX + 16)
#define RD_ARGS_MAX 16

/* In the order of the script's KEYS. The channel is not a key, but is named like one. */
enum rd_key { RD_KEY_HEAD, RD_KEY_LOG, RD_KEY_SNAPSHOT, RD_KEY_UPLOAD, RD_KEYS, RD_CHANNEL = RD_KEYS };

/* One thread uses a connection at a time. Another may shut its socket down while it holds the log's lock. */
struct rd_conn {
	struct rd_log *log;
	char *problem;         /* of the current call */
	redisContext *context; /* NULL: not connected */
	int fd;                /* -1: none; changed only under the lock */
	uint64_t silence_ms;
	int responded;                       /* at least once */
	int config_hidden;                   /* the server has rejected CONFIG GET, and logs each further attempt */
	char peer[RD_ADDRESS_TEXT_MAX + 16]; /* "Redis at HOST:PORT" */
	char server_id[RD_SERVER_ID_MAX];    /* see server.c */
	char sha[RD_SHA_LEN + 1];            /* of the script */
};

struct rd_lane {
	struct rd_conn server;
	struct rd_conn sentinel; /* connected only during a query */
	redisReply *reply;       /* the last response, into which entries point */
	struct replicated_entry *entries;
	long long listeners; /* of the events channel, at the last count; -1: the server does not tell */
};

/* The primary, as the Sentinels report it. */
struct rd_primary {
	struct rd_address address; /* an empty host: not known */
	uint64_t epoch;            /* Sentinel's configuration epoch, which grows with each failover */
};

struct rd_log {
	struct replicated_log base;
	struct rd_url url;
	char keys[RD_KEYS + 1][RD_KEY_MAX];
	void *tls; /* an SSL_CTX; NULL: no TLS */
	struct rd_lane lanes[REPLICATED_LANES];

	pthread_mutex_t lock; /* of all that follows; never held during I/O */
	int interrupted;
	int established;             /* a server has passed all checks, so later failures are retried */
	char id[RD_ID_TEXT_LEN + 1]; /* of the log, once it has been seen */
	struct rd_primary primary;
	size_t next_sentinel;
	uint64_t refreshed_ms;
	uint64_t ttl_ms; /* of the last acquire */
	uint32_t durability;
	uint64_t maxmemory;
	int sees_listeners;
	char aof_run[RD_SERVER_ID_MAX]; /* the run_id of the server, if its append-only file is known to be complete */
};

/* A command. Start with { 0 }. Texts and bytes are borrowed. */
struct rd_args {
	int count;
	const char *values[RD_ARGS_MAX];
	size_t lens[RD_ARGS_MAX];
	char numbers[RD_ARGS_MAX][24];
};

/* ---- conn.c: one connection, to a server or a Sentinel. Errors other than DTSS_E_AGAIN are faults of the setup. ---- */

void rd_add_bytes(struct rd_args *args, const void *data, size_t len);
void rd_add_text(struct rd_args *args, const char *text);
void rd_add_number(struct rd_args *args, uint64_t number);

/* Sets conn->problem and returns the error. */
int rd_fail(struct rd_conn *conn, int error, const char *format, ...) __attribute__((format(printf, 3, 4)));
int rd_dial(struct rd_conn *conn, const char *title, const struct rd_address *address, uint64_t connect_ms);
int rd_login(struct rd_conn *conn, const struct rd_login *login);
void rd_hang_up(struct rd_conn *conn);
void rd_cancel(struct rd_conn *conn); /* from any thread, with the lock held */
void rd_set_silence(struct rd_conn *conn, uint64_t silence_ms);
/* Returns the response, which may be an error response, or NULL after the connection has failed and was closed. */
redisReply *rd_send(struct rd_conn *conn, const struct rd_args *args);
redisReply *rd_say(struct rd_conn *conn, const char *word, ...) __attribute__((sentinel));
/* Explains a response that was not expected, and frees it. reply may be NULL. */
int rd_unexpected(struct rd_conn *conn, const char *command, redisReply *reply);
/* The value of a name in an array of names and values; NULL: there is none. */
const redisReply *rd_field(const redisReply *pairs, const char *name);

/* ---- tls.c ---- */

extern const int rd_has_tls;
int rd_tls_open(struct rd_log *log, char problem[DTSS_STORE_PROBLEM_MAX]);
void rd_tls_close(struct rd_log *log);
int rd_tls_start(struct rd_conn *conn, const char *host);

/* ---- server.c, sentinel.c, connect.c ---- */

/* Whether a server has each write on its disk before it responds. */
enum rd_sync {
	RD_SYNC_ALWAYS,
	RD_SYNC_OFF,     /* It has no append-only file. */
	RD_SYNC_LATE,    /* It syncs that file after it has responded. */
	RD_SYNC_HIDDEN,  /* It rejects CONFIG GET. */
	RD_SYNC_PENDING, /* It is too early to tell: the server is busy, or its first rewrite may still be running. */
};

struct rd_server {
	enum rd_sync sync;
	char id[RD_SERVER_ID_MAX];
	char policy[32]; /* an eviction policy that could drop the store's keys; "": they are safe */
	uint32_t durability;
	uint64_t maxmemory;
	uint64_t used_memory; /* that counts towards it */
	int sees_listeners;   /* 0: subscribers may be on a replica, or behind the proxy of a managed service */
};

int rd_server_read(struct rd_conn *conn, struct rd_server *ret_server);
int rd_server_check_rights(struct rd_conn *conn);

int rd_sentinel_ask_all(struct rd_lane *lane, struct rd_address *ret_address);
void rd_sentinel_ask_next(struct rd_lane *lane);

/* Returns the lane of the call, whose previous response has been freed. */
struct rd_lane *rd_lane_begin(struct replicated_log *log, struct replicated_call *call);
int rd_connect(struct rd_lane *lane); /* unless it is connected */
int rd_load_script(struct rd_conn *conn);
int rd_refresh(struct rd_lane *lane); /* notices a failover or changed settings, if RD_REFRESH_MS have passed */

/* ---- script.c, call.c ---- */

extern const char rd_script[];

/*
 * Runs an operation of the script, whose name is the first of args. shape has a letter for each value that it returns: i for an
 * integer, s for a string and a for an array. Read them with rd_value(). DTSS_E_UNKNOWN: the operation may have run.
 */
int rd_write(struct rd_lane *lane, const struct rd_args *args, const char *shape);
int rd_call(struct rd_lane *lane, const struct rd_args *args, const char *shape); /* with AGAIN for UNKNOWN */
const redisReply *rd_value(const struct rd_lane *lane, size_t i);
uint64_t rd_number(const struct rd_lane *lane, size_t i);

/* ---- events.c, log.c, read.c, snapshot.c, open.c ---- */

/* Returns one line of JSON for each change of a task's state, or NULL without memory. batch may be NULL. Free the text. */
char *rd_events(const struct dtss_batch *batch, size_t *ret_len);

int rd_read(struct replicated_log *log, struct replicated_call *call, uint64_t after, uint32_t wait_ms,
	    const struct replicated_entry **ret_entries, size_t *ret_count);
int rd_put_snapshot(struct replicated_log *log, struct replicated_call *call,
		    const struct replicated_snapshot *snapshot);
int rd_get_snapshot(struct replicated_log *log, struct replicated_call *call, int fd);
extern const struct replicated_log_ops rd_log_ops;

/* Parses the URL, but does not connect. */
int rd_log_open(struct replicated_log **ret_log, const char *url, const char *password,
		char problem[DTSS_STORE_PROBLEM_MAX]);
void rd_log_interrupt(struct replicated_log *log);
void rd_log_close(struct replicated_log *log);

#endif
