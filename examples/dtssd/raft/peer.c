/* SPDX-License-Identifier: MIT */
/*
 * A connection from another member begins as a request. Once libmicrohttpd has suspended it, a thread of the store takes it
 * over, so that a busy scheduler does not delay Raft's heartbeats. An upgrade would not allow that, because libmicrohttpd
 * goes on using the TLS session of an upgraded connection.
 */
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>
#include "dtssd/auth/auth.h"
#include "dtssd/member/membership.h"
#include "dtssd/raft/raft.h"
#include "dtssd/tls/layer.h"
#include "dtssd/http/tls.h"

struct peer_connection {
	struct peer_connection *next;
	struct exchange *exchange;
	int lent;
	atomic_int returned; /* The store no longer uses the socket and the session. */
};

static void connection_free(void *state)
{
	struct peer_connection *c = state, **at = &c->exchange->server->membership->raft->connections;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	c->exchange->server->open += (size_t)c->lent;
	free(c);
}

void api_raft_peer(struct exchange *x)
{
	struct dtss_store *store = raft_store_of(x->server);
	char reason[PROBLEM_SENTENCE_MAX] = "this scheduler does not use a Raft store";
	struct peer_connection *c;
	struct problem p;

	if (!store || dtss_raft_admit(store, auth_bearer(x), reason, sizeof reason) != 0) {
		problem_set(&p, DTSS_E_DENIED, "%s", reason);
		reply_status(x, MHD_HTTP_UNAUTHORIZED, &p);
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer");
		incidents_denied(x, reason);
		return;
	}
	c = calloc(1, sizeof *c);
	if (!c) {
		reply_error(x, DTSS_E_NOMEM, "out of memory");
		return;
	}
	c->exchange = x;
	c->next = x->server->membership->raft->connections;
	x->server->membership->raft->connections = c;
	x->state = c;
	x->release = connection_free;
}

/* A lent connection does not count as an open request, so a shutdown does not wait for it. */
static void lend(struct server *s, struct peer_connection *c)
{
	struct exchange *x = c->exchange;
	int fd = fcntl(x->peer->fd, F_DUPFD_CLOEXEC, 0);
	struct dtss_layer *layer = fd >= 0 ? tls_layer_accepted(tls_session_gnutls(x->peer->tls), fd, &c->returned) :
					     NULL;
	int rc = layer ? dtss_raft_accept(raft_store_of(s), fd, layer) : DTSS_E_NOMEM;

	if (rc == 0) {
		c->lent = 1;
		s->open--;
		return;
	}
	if (layer)
		layer->ops->close(layer);
	if (fd >= 0)
		close(fd);
	reply_error(x, rc, "cannot accept another connection from a member: %s", dtss_strerror(rc));
}

/* The socket has been shut down. The status only makes libmicrohttpd close it, and appears in the metrics. */
static int take_back(struct peer_connection *c)
{
	if (c->lent && c->returned && !c->exchange->status)
		reply_bytes(c->exchange, MHD_HTTP_SWITCHING_PROTOCOLS, "", 0);
	return c->exchange->status != 0;
}

void raft_peers_step(struct server *s)
{
	if (!raft_store_of(s))
		return;
	for (struct peer_connection *c = s->membership->raft->connections; c; c = c->next)
		if (!take_back(c) && !c->lent && c->exchange->suspended)
			lend(s, c);
}

size_t raft_peers_close(struct server *s)
{
	size_t used = 0;

	for (struct peer_connection *c = s->membership->raft->connections; c; c = c->next)
		used += !take_back(c);
	return used;
}
