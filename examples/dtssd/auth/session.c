/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/session.h"

#include <stdio.h>
#include <string.h>
#include "dtssd/auth/auth.h"
#include "dtssd/http/server.h"

#define NAME_PREFIX "dtss_session_"
#define NAME_CAP (sizeof NAME_PREFIX + (size_t)2 * DTSS_IDENTITY_LEN)

/* Browsers do not separate cookies by port, so each store has its own name. The members of a cluster share it. */
static const char *cookie_name(const struct server *s, char name[NAME_CAP])
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(s->node, &info);
	text_hex(stpcpy(name, NAME_PREFIX), info.identity, DTSS_IDENTITY_LEN);
	return name;
}

/* The token of --token-file is its own secret, because a store without tokens has no key. */
static struct seal_secret secret_of(const struct server *s, int for_file_token)
{
	if (for_file_token)
		return (struct seal_secret){ s->token->text, strlen(s->token->text) };
	return (struct seal_secret){ s->auth->tokens.key, DTSS_TOKEN_KEY_LEN };
}

int session_create(const struct server *s, const char *token, char ret_value[SEAL_TEXT_CAP])
{
	return seal(secret_of(s, token_equals(s->token, token)), token, s->now.wall_ns + SESSION_LIFETIME_S * NS_PER_S,
		    ret_value);
}

/* Without a Path, the browser uses the directory of the URL. That is /api/v2 under whichever sub-path a proxy adds. */
void session_set_cookie(struct exchange *x, const char *value)
{
	const char *origin = exchange_header(x, MHD_HTTP_HEADER_ORIGIN);
	int secure = x->peer->tls || (origin && strncmp(origin, "https://", strlen("https://")) == 0);
	char name[NAME_CAP], line[NAME_CAP + SEAL_TEXT_CAP + 64];

	snprintf(line, sizeof line, "%s=%s; Max-Age=%d; HttpOnly; SameSite=Strict%s", cookie_name(x->server, name),
		 value, value[0] ? SESSION_LIFETIME_S : 0, secure ? "; Secure" : "");
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_SET_COOKIE, line);
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
}

int session_is_claimed(const struct exchange *x)
{
	const char *cookies = exchange_header(x, MHD_HTTP_HEADER_COOKIE);

	return cookies && strstr(cookies, NAME_PREFIX);
}

/* libmicrohttpd's own parser can give up at a malformed cookie of another application on the same host. */
static int find_cookie(const struct exchange *x, char ret_value[SEAL_TEXT_CAP])
{
	char name[NAME_CAP];
	const char *at = strstr(exchange_header(x, MHD_HTTP_HEADER_COOKIE), cookie_name(x->server, name));
	size_t len;

	if (!at || at[strlen(name)] != '=')
		return 0;
	at += strlen(name) + 1;
	len = strcspn(at, "; ");
	return snprintf(ret_value, SEAL_TEXT_CAP, "%.*s", (int)len, at) < (int)SEAL_TEXT_CAP;
}

int session_token(const struct exchange *x, struct token *ret_token)
{
	const struct server *s = x->server;
	char value[SEAL_TEXT_CAP];
	int64_t expires_ns = 0;

	if (!session_is_claimed(x) || !find_cookie(x, value))
		return 0;
	return ((auth_in_use(s->auth) && unseal(secret_of(s, 0), value, ret_token, &expires_ns) == 0) ||
		(s->token->text[0] && unseal(secret_of(s, 1), value, ret_token, &expires_ns) == 0)) &&
	       s->now.wall_ns < expires_ns;
}
