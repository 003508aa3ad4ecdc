/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/session.h"

#include <stdio.h>
#include <string.h>
#include <dtss/session.h>
#include "common/token_secret.h"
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
static struct seal_secret secret_of(const struct server *s, int for_file_token, const char *name)
{
	if (for_file_token)
		return (struct seal_secret){ s->token->text, strlen(s->token->text), name };
	return (struct seal_secret){ s->auth->tokens.key, DTSS_TOKEN_KEY_LEN, name };
}

int session_create(const struct server *s, const char *token, struct session *ret_session,
		   char ret_value[SEAL_TEXT_CAP])
{
	char name[NAME_CAP];

	*ret_session = (struct session){ .expires_ns = s->now.wall_ns + SESSION_LIFETIME_S * NS_PER_S };
	snprintf(ret_session->token.text, sizeof ret_session->token.text, "%s", token);
	if (token_secret_random((uint8_t *)&ret_session->id, sizeof ret_session->id) != 0 ||
	    token_secret_random(ret_session->key, SESSION_KEY_LEN) != 0 ||
	    token_secret_random(ret_session->link_key, SESSION_KEY_LEN) != 0)
		return token_secret_supported() ? DTSS_E_IO : DTSS_E_UNSUPPORTED;
	return seal(secret_of(s, token_equals(s->token, token), cookie_name(s, name)), ret_session, ret_value);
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

static int open_cookie(const struct exchange *x, struct session *ret_session)
{
	const struct server *s = x->server;
	char name[NAME_CAP], value[SEAL_TEXT_CAP];

	if (!session_is_claimed(x) || !find_cookie(x, value))
		return 0;
	cookie_name(s, name);
	return (auth_in_use(s->auth) && unseal(secret_of(s, 0, name), value, ret_session) == 0) ||
	       (s->token->text[0] && unseal(secret_of(s, 1, name), value, ret_session) == 0);
}

static int is_key(const char *given, const uint8_t key[SESSION_KEY_LEN])
{
	struct token expected = { 0 };

	text_hex(expected.text, key, SESSION_KEY_LEN);
	return given && token_equals(&expected, given);
}

/* A link cannot send a header. */
static int shows_key(const struct exchange *x, const struct session *session)
{
	const int only_reads = x->route && strcmp(x->route->method, "GET") == 0;

	return is_key(exchange_header(x, SESSION_KEY_HEADER), session->key) ||
	       (only_reads && is_key(exchange_parameter(x, SESSION_LINK_PARAMETER), session->link_key));
}

enum auth_verdict session_find(const struct exchange *x, struct session *ret_session)
{
	const struct server *s = x->server;
	int has_ended;

	if (!open_cookie(x, ret_session) || !shows_key(x, ret_session) || s->now.wall_ns >= ret_session->expires_ns)
		return AUTH_INVALID;
	has_ended = dtss_node_session_ended(s->node, ret_session->id, ret_session->expires_ns);
	if (has_ended < 0)
		return AUTH_UNKNOWN;
	return has_ended ? AUTH_INVALID : AUTH_VALID;
}
