/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_AUTH_H
#define DTSSD_AUTH_H

#include <dtss.h>
#include "common/owner.h"

/*
 * Authentication. The node authorises the resulting principal.
 *
 *	node ──► auth.c: the stored tokens ──► caller.c: a credential's principal, and whether it is still valid
 *	                                          ▲                        ▲
 *	                      identify.c: new requests and links     dispatch/revoke.c: open ones, every second
 */
#define AUTH_SWEEP_MS 1000
#define AUTH_ADDRESS_CAP 272

struct admin_listener;
struct caller;
struct exchange;
struct server;
struct sign_in_codes;

/* A zeroed structure knows no tokens yet. */
struct auth {
	struct server *server;
	struct dtss_tokens tokens;
	const struct dtss_token **by_hash; /* the same tokens */
	int known;                         /* The store has been loaded, so tokens is valid. */
	int exit_status;                   /* nonzero: dtssd must not serve this store */
	char exposed[AUTH_ADDRESS_CAP];    /* the --listen address; "" if it is a loopback address */
	int checked;                       /* The rule for clients without a token has been checked and logged ... */
	int checked_in_use;                /* ... for a store with tokens. */
	struct owners owners;              /* unless the server's users has them */
	int listen_fd;                     /* of the port; -1: there is none */
	struct admin_listener *admin;      /* NULL until auth_open_admin_socket() has opened it */
	struct sign_in_codes *codes;       /* NULL: none was issued yet */
	struct caller *open;               /* of the exchanges in progress */
	uint64_t swept_version;
	uint64_t sweep_ns;
};

/* auth.c. The server needs its node and its token; listen_fd may be -1. Returns 0, or the exit status. */
int auth_open(struct auth *a, struct server *s, int listen_fd, const char *listen);
void auth_close(struct auth *a);
/* Opens the admin socket, unless it is open or dtssd has --token-file. It logs a failure. auth_update() calls it for a store with
 * tokens. */
void auth_open_admin_socket(struct auth *a);
int auth_refuse_address(const char *listen); /* Prints why it needs a token, and returns the exit status. */
/* Reads the node's tokens again, which invalidates earlier pointers to them. Returns 1 if they are known. */
int auth_update(struct auth *a);
int auth_in_use(const struct auth *a); /* 1: the store has, or once had, a token. a may be NULL. */
/* Both also return revoked and expired tokens. The hash may be that before the last rotation. NULL: there is none. */
const struct dtss_token *auth_by_name(const struct auth *a, const char *name);
const struct dtss_token *auth_by_hash(const struct auth *a, const uint8_t hash[DTSS_TOKEN_HASH_LEN]);
int auth_is_current(const struct dtss_token *token, struct dtss_time now); /* 1: neither revoked nor expired */
/* Counts the tokens of a role (0: any) that expire within 7 days and are past half of their lifetime. Except for a reader,
 * an expired token counts until it is rotated or revoked: nobody sees that its worker or tasks are locked out. a may be NULL. */
size_t auth_count_expiring(const struct auth *a, uint32_t role, struct dtss_time now);
/* 1: the hash is that of the token, or that of its predecessor during their overlap. */
int auth_has_hash(const struct dtss_token *token, const uint8_t hash[DTSS_TOKEN_HASH_LEN], struct dtss_time now);

enum auth_verdict {
	AUTH_VALID,
	AUTH_INVALID,
	AUTH_UNKNOWN /* This scheduler cannot tell now. */
};

/* identify.c. Sets x->caller and x->principal if the verdict is AUTH_VALID. */
enum auth_verdict auth_request(struct exchange *x);
const char *auth_bearer(const struct exchange *x); /* NULL: there is no Authorization header. "": another scheme. */
/* Whether this is a token that a client could send as its bearer token. */
enum auth_verdict auth_check_token(const struct exchange *x, const char *token);
/* Responds with status 401, the enum dtss_reason and text. detail is for the log. */
void auth_reply_unauthorized(struct exchange *x, uint32_t reason, const char *text, const char *detail);
/* The response to every invalid credential, so that none can be told from another. reason is for the log. */
void auth_reply_invalid(struct exchange *x, const char *reason);
/* Responds to a request whose verdict is AUTH_INVALID. Only a running attempt is told the cause. */
void auth_reject(struct exchange *x);
/* The caller of a link on the file socket, which sends no token; free() it. NULL: close the connection. */
struct caller *auth_socket(struct auth *a, int fd);

/* dispatch/revoke.c: once a round. Ends the requests and links whose credentials are no longer valid. */
void auth_sweep(struct auth *a);

#endif
