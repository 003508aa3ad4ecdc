/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SESSION_H
#define DTSSD_SESSION_H

#include "dtssd/auth/seal.h"

/*
 * Browser sessions. The cookie is the user's token, encrypted together with an expiry time. A request with the cookie is
 * authenticated like one with that token, so revocation needs nothing more. The scheduler stores nothing, so sessions
 * survive restarts and failovers, and a copy of the store is not enough to forge one.
 */
#define SESSION_LIFETIME_S 86400

struct exchange;
struct server;

/* Makes the cookie's value for a valid token. Returns 0, or a negative DTSS_E_*. */
int session_create(const struct server *s, const char *token, char ret_value[SEAL_TEXT_CAP]);
/* Adds Set-Cookie to the response. An empty value removes the cookie. */
void session_set_cookie(struct exchange *x, const char *value);
/* Returns 1 and the token if the request has a cookie of this store that has not expired. */
int session_token(const struct exchange *x, struct token *ret_token);
/* Returns 1 if the request has a session cookie of any store. */
int session_is_claimed(const struct exchange *x);

#endif
