/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LINK_H
#define DTSS_LINK_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/access.h>
#include <dtss/mem.h>
#include <dtss/reason.h>
#include <dtss/time.h>

/*
 * A link joins a program to a node that leads a store, so that several programs share it, with the functions of dtss/node.h:
 *
 *      program ── dtss_node_submit(), ... ──► its node, linked ══ a wire ══► dtss_guest ──► the node that leads ──► store
 *
 * What goes over it says man page dtss_link(7). The node that is linked dials again when a link breaks, and asks again for what
 * was not answered: each request is done once.
 */
struct dtss_node;

/*
 * Carries bytes for a node that is linked: in order, without loss, until it breaks. It never calls up, is used by one thread at
 * a time, and none of its functions waits but wait.
 */
struct dtss_wire {
	const struct dtss_wire_ops *ops; /* first in every implementation */
};

struct dtss_wire_ops {
	size_t size;
	const char *name; /* "socket" */
	/* Goes on with a new connection, which begins when there is none. 0: it stands. DTSS_E_AGAIN: not yet. Or it failed, and the
	 * next call begins another: DTSS_E_NOT_FOUND: nobody is there, for sure; DTSS_E_IO, ... */
	int (*dial)(struct dtss_wire *wire, struct dtss_time now);
	/* 0 and how much there was. DTSS_E_CLOSED: the connection is over. */
	int (*read)(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len);
	int (*write)(struct dtss_wire *wire, const void *data, size_t len, size_t *ret_len);
	/* The connection is given up. */
	void (*hang_up)(struct dtss_wire *wire);
	/* A descriptor that becomes readable when something comes, or -1. */
	int (*fd)(struct dtss_wire *wire);
	/* Until something comes, what waits to be written can go, or that monotonic time; then what time it is. NULL: it cannot, and
	 * the calls that wait for an answer find none. */
	void (*wait)(struct dtss_wire *wire, int to_write, uint64_t until_ns, struct dtss_time *ret_now);
	/* A sentence about why dial failed last; "": nothing to say */
	const char *(*why)(struct dtss_wire *wire);
	void (*close)(struct dtss_wire *wire);
	/* May be NULL. Returns 1 if the next dial may reach another scheduler of the same store. The node then hangs up
	 * when the connection is silent for 3 s or the scheduler has stopped leading, and repeats its requests. */
	int (*can_fail_over)(struct dtss_wire *wire);
	/* May be NULL. Called between dials with the URLs of the cluster's schedulers, which dial may then try. Sets
	 * ret_denied_ns[i] to the start of the last request to which urls[i] denied being the leader, or to 0. */
	void (*members)(struct dtss_wire *wire, const char *const *urls, size_t count, uint64_t *ret_denied_ns);
	/* May be NULL. Returns the enum dtss_reason with which a scheduler rejected the last dial, or 0. */
	uint32_t (*reason)(struct dtss_wire *wire);
};

/* A program at the other end of a connection to this node. */
struct dtss_guest;

struct dtss_guest_config {
	size_t size;
	const char *actor; /* who it is, for the log of events: at most DTSS_ACTOR_LEN_MAX bytes; NULL: not told */
	void *ctx;         /* what dtss_guest_next() gives back */
	const struct dtss_principal *principal; /* copied. NULL: no restriction */
	uint64_t peer;                          /* 1: it has shown the cell secret, and may act for any principal. */
};

enum dtss_guest_end {
	DTSS_GUEST_AWAY = 0, /* the connection broke: the program may come again, and goes on with what it worked on */
	DTSS_GUEST_GONE = 1  /* its process has ended: that is given to others at once */
};

#ifdef __cplusplus
extern "C" {
#endif

/*
 * By socket, to whoever serves that file, or to the dtssd at "dtss://HOST:PORT", or to the leader among
 * "dtss://HOST:PORT,HOST:PORT". When nobody serves the file, the first that
 * dials begins a "dtssd --for FILE", which ends by itself when it is not used any more; the environment's DTSSD says where that
 * program is, else it is looked for in PATH. token: NULL selects DTSS_TOKEN, and "" none. All is copied.
 * For TLS, see dtss/tls.h.
 * DTSS_E_INVALID, DTSS_E_NOMEM. For POSIX systems; not in the amalgamation without DTSS_FULL.
 */
DTSS_API int dtss_wire_open(struct dtss_wire **ret_wire, const char *path, const char *token,
			    const struct dtss_mem *mem);

/* The node must lead, and stay until the guest was closed. DTSS_E_NOMEM, DTSS_E_INVALID, DTSS_E_FULL. */
DTSS_API int dtss_guest_open(struct dtss_guest **ret_guest, struct dtss_node *node,
			     const struct dtss_guest_config *cfg);
/* Bytes that it sent; none: it goes on with those that it had when it was full. An error: close it. */
DTSS_API int dtss_guest_read(struct dtss_guest *guest, struct dtss_time now, const void *data, size_t len);
/* 1: it has sent more than it takes answers for; read on when what waits for it was written. */
DTSS_API int dtss_guest_full(const struct dtss_guest *guest);
/* A guest for which something waits, as its ctx, each once; NULL: there is none (any more). */
DTSS_API void *dtss_guest_next(struct dtss_node *node);
/* What waits for it: valid until the next call on the node. NULL: close it, there was no memory for an answer. */
DTSS_API const void *dtss_guest_data(const struct dtss_guest *guest, size_t *ret_len);
/* So much of that was written. */
DTSS_API void dtss_guest_written(struct dtss_guest *guest, size_t len);
/* If the client was refused because its release is too old, returns a line for your log, which is valid until the guest is
 * closed. Otherwise NULL. */
DTSS_API const char *dtss_guest_refusal(const struct dtss_guest *guest);
/* end: enum dtss_guest_end. NULL is fine. */
DTSS_API void dtss_guest_close(struct dtss_guest *guest, struct dtss_time now, uint32_t end);

#ifdef __cplusplus
}
#endif
#endif
