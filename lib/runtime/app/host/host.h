/* SPDX-License-Identifier: MIT */
#ifndef DTSS_APP_HOST_H
#define DTSS_APP_HOST_H

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/socket.h>
#include "base/units.h"
#include "node/ops/task/prune.h"
#include "runtime/app/error.h"

/*
 * A host is a scheduler that runs inside the application's process. Its thread owns the node, and the application is its
 * client like any other. So no thread of the application waits for the disk while it holds a lock, and all requests that
 * arrive during one commit share the next one.
 *
 *      hub ── socket pair ──► host ──► memory, SQLite or a custom store
 *      hub ── TCP ──► the leader among the hosts of a cluster ──► a shared store
 */

#define HOST_CLIENTS_MAX 1024
#define HOST_READ_BYTES 65536
#define HOST_TOKEN_MIN 16
#define HOST_TOKEN_MAX 1024
#define HOST_HEAD_MAX 4096    /* bytes of the HTTP request that opens a link */
#define HOST_HEAD_MS 5000     /* for that request to arrive */
#define HOST_SILENCE_MS 60000 /* The clients of a cluster send something every few seconds. */
#define HOST_HOLDER "app:"    /* distinguishes a host from a dtssd in the list of members */
#define HOST_WORKER "app"     /* the default name of an application's worker */

#ifdef MSG_NOSIGNAL
#define HOST_NOSIGNAL MSG_NOSIGNAL
#else
#define HOST_NOSIGNAL 0 /* host_socket() sets SO_NOSIGPIPE instead. */
#endif

struct host_client {
	int fd;                   /* -1: it is disconnected, and is freed at the end of the round */
	uint64_t deadline_ns;     /* when it is disconnected, unless it sends something */
	struct dtss_guest *guest; /* NULL until its HTTP request has been granted */
	size_t head_len;
	char head[HOST_HEAD_MAX + 1];
};

struct host {
	struct dtss_wire wire; /* the application's end of the socket pair; it must be the first member */
	int wire_fd;
	int mark_fd;                  /* PATH.lock of a private file, or -1; see host_mark_closing() */
	struct dtss_wire_ops tcp_ops; /* In a cluster, the application has a TCP wire with this table instead. */
	void (*tcp_close)(struct dtss_wire *wire);
	atomic_int freed_fd; /* Unless it is -1, the stopping thread frees the host, and then writes to this. */
	pid_t pid;
	pthread_t thread;
	int control[2];     /* a pipe of ints: the descriptor of a new client, or -1 to stop */
	atomic_int failure; /* why its node has failed for good, or 0 */
	/* The rest belongs to the thread while it runs. */
	struct dtss_node *node;
	struct dtss_store *store;
	struct dtss_transport *transport;
	void *zone;
	int stopping;
	uint64_t epoch;      /* in which it leads a cluster; 0: it does not */
	int listener;        /* -1: it is not a member of a cluster */
	uint64_t accept_ns;  /* It accepts no connection before this time. */
	uint64_t warn_ns;    /* It logs no full disk before this time. */
	uint64_t refusal_ns; /* It logs no refused client before this time. */
	uint64_t losses_ns;  /* It logs only a new kind of loss before this time. */
	struct prune_losses logged;
	char token[HOST_TOKEN_MAX + 1];
	char url[DTSS_MEMBER_URL_MAX + 1];     /* at which the other members reach it */
	char own_url[DTSS_MEMBER_URL_MAX + 1]; /* at which this process does */
	size_t client_count;
	struct host_client *clients[HOST_CLIENTS_MAX];
	char buffer[HOST_READ_BYTES];
};

/* open.c: takes ownership of the store and the transport in options. Closing the wire stops the host. path is that of
 * a private file, or NULL. */
int host_open(struct dtss_wire **ret_wire, const struct dtss_app_options *options, const char *path);
/* Records outside the store whether the app is closing, as the size of its lock file. That needs neither space nor a sync. */
void host_mark_closing(const struct host *host, int is_closing);
void host_free(struct host *host);
void host_close_parts(struct dtss_store *store, struct dtss_transport *transport); /* Both may be NULL. */

/* memory.c: dtss_memory_open() with options.store_bytes_max. */
int host_memory_open(struct dtss_store **ret_store, uint64_t bytes_max);

/* loop.c */
void *host_run(void *host);

/* wire.c */
int host_wire_open(struct host *host, struct dtss_wire **ret_wire);

/* client.c */
int host_socket(int fd); /* Makes a new socket non-blocking and private to this program. Returns fd. */
void host_client_add(struct host *host, int fd, int is_local, struct dtss_time now);
void host_client_drop(struct host *host, struct host_client *client, struct dtss_time now);
short host_client_events(const struct host_client *client);
void host_client_read(struct host *host, struct host_client *client, struct dtss_time now);
void host_client_write(struct host *host, struct host_client *client, struct dtss_time now);

/* listen.c */
int host_listen(struct host *host, const struct dtss_app_options *options);
void host_accept(struct host *host, struct dtss_time now);

/* http.c */
const struct dtss_member *host_other_leader(struct host *host);
/* Responds to a complete request. Returns 1 if the connection continues as a link. */
int host_respond(struct host *host, const struct host_client *client);

#endif
