/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SESSION_H
#define DTSSD_SESSION_H

#include "dtssd/auth/auth.h"
#include "dtssd/auth/seal.h"

/*
 * Browser sessions. The cookie is the user's token, encrypted together with an expiry time. A request with the cookie is
 * authenticated like one with that token, so revocation needs nothing more. The store lists only the sessions that were signed
 * out, so sessions survive restarts and failovers, and a copy of the store is not enough to forge one.
 *
 * A browser sends the cookie to every port of the host. Each request must therefore also show a key from the cookie, which the
 * page has received at sign-in and keeps in the storage of its own origin.
 */
#define SESSION_KEY_HEADER "Dtss-Session-Key"
#define SESSION_LINK_PARAMETER "link_key"
#define SESSION_LIFETIME_S 86400

struct exchange;
struct server;

/* Makes a session for a valid token, and the cookie's value. Returns 0, or a negative DTSS_E_*. */
int session_create(const struct server *s, const char *token, struct session *ret_session,
		   char ret_value[SEAL_TEXT_CAP]);
/* Adds Set-Cookie to the response. An empty value removes the cookie. */
void session_set_cookie(struct exchange *x, const char *value);
/* Sets the session and returns AUTH_VALID if the request has a cookie of this store with its key, and the session has not
 * ended. It does not check the token. */
enum auth_verdict session_find(const struct exchange *x, struct session *ret_session);
/* Returns 1 if the request has a session cookie of any store. */
int session_is_claimed(const struct exchange *x);

#endif
