/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_COURIER_H
#define COMMON_BUNDLE_COURIER_H

#include "common/bundle/bundle.h"

/* The HTTP requests of a transfer. Several are in flight, so that the scheduler hashes and stores while the client reads. */
#define COURIER_WINDOW 4
#define OFFER_MIN 65536 /* Sending a smaller block is cheaper than asking for it. */

struct parcel {
	enum { PARCEL_IDLE, PARCEL_DUE, PARCEL_BUSY, PARCEL_DONE } state;
	CURL *easy;
	const char *method;
	char path[HTTP_TARGET_MAX];
	char *body; /* owned */
	size_t body_len;
	int is_manifest;
	int is_offer;      /* 1: ask first whether the scheduler needs the body. */
	int has_timed_out; /* 1: this or an earlier request of the bundle has. */
	struct text response;
	unsigned failures;
	uint64_t due_ms;
	char error[CURL_ERROR_SIZE];
};

struct courier_state {
	CURLM *multi;
	struct parcel parcels[COURIER_WINDOW];
	uint64_t failing_ms; /* since when no request has succeeded; 0: the last one did */
	uint64_t reported_ms;
	uint64_t stale_ms; /* when a request last timed out; see curl_avoid_stale() */
	int is_serial;     /* 1: only one request is in flight. */
	uint64_t done_bytes, total_bytes;
	int home_fd, dir_fd; /* the caller's directory and the tree; -1 outside courier_enter() */
};

/* Changes into the tree, as its user. courier_leave() must follow if this returns 0, and abandons open requests. */
int courier_enter(struct courier *c, const char *dir);
void courier_leave(struct courier *c);
/* Switches between the tree and the caller's own directory and rights, which hooks and libcurl need. */
void courier_switch(struct courier *c, int is_inside);

/* The request is sent, and repeated if necessary, during courier_wait(). */
void courier_queue(struct parcel *parcel, const char *method, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* Advances all requests until this one has succeeded, or one has failed. A NULL or idle parcel does not wait. */
int courier_wait(struct courier *c, struct parcel *parcel);
/* Makes up to COURIER_WINDOW GET requests at once. Sets the bodies, which the caller frees, only if all have succeeded. */
int courier_get_all(struct courier *c, char paths[][HTTP_TARGET_MAX], size_t count, struct text *ret_bodies);
/* Reports progress if that is due. */
int courier_tick(struct courier *c);

#endif
