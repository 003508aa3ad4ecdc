/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CALLER_H
#define DTSSD_CALLER_H

#include "dtssd/auth/auth.h"

/* The names of the admins that have no stored token. */
#define CALLER_ROOT DTSS_TOKEN_RESERVED "root"
#define CALLER_DAEMON DTSS_TOKEN_RESERVED "daemon"
#define CALLER_TOKEN_FILE DTSS_TOKEN_RESERVED "token-file"

enum caller_kind {
	CALLER_UNRESTRICTED, /* The store has no tokens. */
	CALLER_LOCAL,        /* root or the daemon's user */
	CALLER_NOBODY, /* another user on the file socket; the node rejects its link, but it may speak HTTP instead */
	CALLER_OUTBOX,
	CALLER_CERTIFICATE,
	CALLER_BEARER, /* a stored token, or that of --token-file */
	CALLER_ATTEMPT,
	CALLER_INVITATION
};

enum caller_proof {
	PROOF_NONE, /* No token was needed, or the client has a certificate. */
	PROOF_BEARER,
	PROOF_COOKIE
};

/* An authenticated client. It is one block of memory, and does not point to the stored tokens. */
struct caller {
	enum caller_kind kind;
	enum caller_proof proof; /* how an HTTP client sent its token */
	struct dtss_principal principal;
	int is_capped; /* 1: an attempt of an admin or operator that has only the role of a submitter */
	uint8_t hash[DTSS_TOKEN_HASH_LEN]; /* of the token that it sent, or else of that with its name; zeros: none */
	struct exchange *exchange;         /* NULL: it belongs to a link */
	struct caller *prev, *next;        /* in auth.open */
	const char *names[];               /* the queues and the users, followed by all text */
};

/* Creates the caller that has the current rights of this name; free() it. name NULL: it has no credential. */
enum auth_verdict caller_new(const struct auth *a, enum caller_kind kind, const char *name, struct caller **ret_caller);
/* The same for the owner of a task, while this attempt holds its lease. See dtss_node_limit_attempt(). */
enum auth_verdict caller_of_attempt(const struct auth *a, dtss_task_id task, uint64_t fence,
				    struct caller **ret_caller);
struct caller *caller_copy(const struct caller *c); /* NULL: out of memory */
/* A copy of a principal that another cell has authenticated. NULL: out of memory. */
struct caller *caller_of_principal(const struct dtss_principal *principal);
/* Whether its credential is still valid. */
enum auth_verdict caller_check(const struct auth *a, const struct caller *c);
/* The principal to pass to the node. c may be NULL. */
const struct dtss_principal *caller_principal(const struct caller *c);
/* The principal of outbox rows, until the next auth_update(). NULL: the store has no tokens. */
const struct dtss_principal *caller_of_outbox(const struct auth *a);

#endif
