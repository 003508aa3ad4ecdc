/* SPDX-License-Identifier: MIT */
#include <sys/socket.h>
#include "dtssd/auth/caller.h"
#include "dtssd/auth/session.h"
#include "dtssd/events/cell_stream.h"
#include "dtssd/events/feed.h"
#include "dtssd/http/relay.h"
#include "dtssd/link/links.h"
#include "dtssd/http/server.h"

/* A credential is sent once, but links, long polls, streams and uploads go on. They end here when it is no longer valid. */

/* A change that has begun is short, and its client must learn the outcome. It may be the revocation itself. */
static int may_finish(const struct exchange *x)
{
	if (!x->connection || x->status == MHD_HTTP_SWITCHING_PROTOCOLS) /* The link has its own caller. */
		return 1;
	return x->begun ? (x->route->flags & ROUTE_COMMIT) != 0 : x->status != 0;
}

/* A request from before the first token goes on if its client has become an admin. */
static int became_admin(struct exchange *x)
{
	return x->caller->kind == CALLER_UNRESTRICTED && auth_request(x) == AUTH_VALID && x->principal &&
	       x->principal->role == DTSS_ROLE_ADMIN;
}

static int session_ended(const struct exchange *x)
{
	struct session session;

	return x->caller->proof == PROOF_COOKIE && session_find(x, &session) == AUTH_INVALID;
}

static void sweep_exchange(const struct auth *a, struct exchange *x)
{
	if (may_finish(x) || (!session_ended(x) && (caller_check(a, x->caller) != AUTH_INVALID || became_admin(x))))
		return;
	if (x->relay) {
		x->relay->revoked = 1;
		x->relay->wake(x->relay->ctx);
		return;
	}
	if (feed_revoke(x) || cell_stream_revoke(x))
		return;
	if (x->begun)
		shutdown(x->peer->fd, SHUT_RDWR); /* Its handler ends it as it does when a client disconnects. */
	else
		auth_reply_invalid(x, "the credential became invalid during the request");
}

void auth_sweep(struct auth *a)
{
	struct server *s = a->server;
	int can_expire = auth_in_use(a) || s->token->text[0];

	if (!auth_update(a) || (a->tokens.version == a->swept_version && (!can_expire || s->now.mono_ns < a->sweep_ns)))
		return;
	a->swept_version = a->tokens.version;
	a->sweep_ns = s->now.mono_ns + AUTH_SWEEP_MS * NS_PER_MS;
	for (struct caller *c = a->open, *next; c; c = next) {
		next = c->next;
		sweep_exchange(a, c->exchange);
	}
	links_end_invalid(s->links, s->now);
}
