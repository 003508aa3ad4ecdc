/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <strings.h>
#include "dtssd/http/cell_headers.h"
#include "dtssd/base/listen.h"
#include "dtssd/agents/leave.h"
#include "dtssd/link/links.h"
#include "dtssd/http/server.h"
#include "dtssd/tls/stream.h"
#include "dtssd/http/tls.h"

/* A program goes on in frames over the connection that began as this request: see dtss_link(7). */
#define LINK_PROTOCOL "dtss"

static void upgraded_end(void *ctx)
{
	MHD_upgrade_action(ctx, MHD_UPGRADE_ACTION_CLOSE);
}

static void upgraded(void *cls, struct MHD_Connection *connection, void *req_cls, const char *extra, size_t len,
		     MHD_socket fd, struct MHD_UpgradeResponseHandle *handle)
{
	struct server *s = cls;
	char actor[DTSS_ACTOR_LEN_MAX + 1];
	const struct exchange *x = req_cls;
	struct connection *peer = connection_of(connection);
	struct link_end end = { upgraded_end, handle, peer->near, tls_session_gnutls(peer->tls), x->from_cell };

	(void)fd; /* Under TLS it is a socket pair, which is not used. */
	listen_tune(peer->fd);
	extra = tls_stream_take_over(end.tls, extra, &len);
	if (links_add(s->links, peer->fd, exchange_actor(x, actor, sizeof actor), x->caller, extra, len, end) != 0)
		upgraded_end(handle);
}

/* A link shows its token only once, and is a request that never ends by itself. */
void api_link_sweep(struct server *s)
{
	if (!s->links || (!s->stopping && strcmp(s->link_token.text, s->token->text) == 0))
		return;
	s->link_token = *s->token;
	links_end_upgraded(s->links, s->now);
}

void api_link(struct exchange *x)
{
	const char *wanted = exchange_header(x, MHD_HTTP_HEADER_UPGRADE);
	struct MHD_Response *response;
	struct problem p;

	if (!wanted || strcasecmp(wanted, LINK_PROTOCOL) != 0) {
		problem_set(&p, DTSS_E_INVALID,
			    "expected the headers \"Connection: Upgrade\" and \"Upgrade: " LINK_PROTOCOL "\"");
		reply_status(x, MHD_HTTP_UPGRADE_REQUIRED, &p);
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_UPGRADE, LINK_PROTOCOL);
		return;
	}
	if (x->principal && x->principal->role == DTSS_ROLE_WORKER && cell_deflects_worker(x))
		return;
	api_link_sweep(x->server); /* A link that has shown the new token must not end with the old ones. */
	response = MHD_create_response_for_upgrade(upgraded, x->server);
	if (!response) {
		reply_error(x, DTSS_E_NOMEM, "out of memory");
		return;
	}
	MHD_add_response_header(response, MHD_HTTP_HEADER_UPGRADE, LINK_PROTOCOL);
	reply_response(x, MHD_HTTP_SWITCHING_PROTOCOLS, response);
	leave_tell_address(x);
}
