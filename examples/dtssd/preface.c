/* SPDX-License-Identifier: MIT */
#include "dtssd/preface.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include "dtssd/base/poller.h"
#include "dtssd/grpc/grpc.h"
#include "dtssd/http/server.h"
#include "dtssd/rpc/services.h"
#include "dtssd/tls/stream.h"
#include "dtssd/http/tls.h"

#ifdef WITH_GRPC
#define GRPC_SERVICES rpc_services
#else
#define GRPC_SERVICES NULL
#endif

#define PREFACE "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
#define TLS_RECORD_HANDSHAKE 0x16
#define NO_TLS_BODY "{\"error\":\"this port does not use TLS\",\"code\":\"INVALID\",\"reason\":\"INVALID\"}\n"
#define SILENT_EVENTS (POLLER_IN | POLLER_CLOSED | POLLER_PEEKS) /* A part of the preface stays unread in the socket. */

enum protocol { PROTOCOL_UNKNOWN, PROTOCOL_HTTP1, PROTOCOL_HTTP2 };

/*
 * A TLS client recognizes a plain port by its HTTP response, but libmicrohttpd sends none for some hellos. The hello is
 * discarded, because closing with unread data would reset the connection.
 */
static void refuse_tls(int fd)
{
	char text[4096];
	int len = snprintf(text, sizeof text,
			   "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: application/json\r\n"
			   "Content-Length: %zu\r\n\r\n" NO_TLS_BODY,
			   strlen(NO_TLS_BODY));

	(void)send(fd, text, (size_t)len, MSG_DONTWAIT | MSG_NOSIGNAL);
	shutdown(fd, SHUT_RDWR);
	while (recv(fd, text, sizeof text, MSG_DONTWAIT) > 0)
		continue;
}

/* libmicrohttpd also gets the connections that have failed, closed or been refused. */
static enum protocol detect(const struct connection *c)
{
	char first[sizeof PREFACE - 1];
	ssize_t len;

	if (c->http2)
		return PROTOCOL_HTTP2;
	len = recv(c->fd, first, sizeof first, MSG_PEEK | MSG_DONTWAIT);
	if (len < 0 && errno == EAGAIN)
		return PROTOCOL_UNKNOWN;
	if (len > 0 && first[0] == TLS_RECORD_HANDSHAKE)
		refuse_tls(c->fd);
	if (len <= 0 || memcmp(first, PREFACE, (size_t)len) != 0)
		return PROTOCOL_HTTP1;
	return (size_t)len == sizeof first ? PROTOCOL_HTTP2 : PROTOCOL_UNKNOWN;
}

/* The connection is suspended. */
static void hand_over(struct server *s, struct connection *c, enum protocol protocol)
{
	if (protocol == PROTOCOL_HTTP2 && grpc_adopt(s, c, GRPC_SERVICES) == 0)
		return;
	if (c->http2)
		tls_stream_shutdown(tls_session_gnutls(c->tls), c->fd);
	MHD_resume_connection(c->mhd);
	s->resumed = 1;
}

void preface_suspend(struct server *s)
{
	struct connections *all = &s->connections;

	for (struct ring *link; (link = ring_take(&all->arrived));) {
		struct connection *c = RING_OWNER(link, struct connection, undecided);
		enum protocol protocol = detect(c);

		if (protocol == PROTOCOL_HTTP1)
			continue;
		MHD_suspend_connection(c->mhd);
		if (protocol == PROTOCOL_UNKNOWN && poller_add(all->silent_poller, c->fd, SILENT_EVENTS, c) == 0)
			ring_append(&all->silent, link);
		else
			hand_over(s, c, protocol);
	}
}

void preface_resume(struct server *s)
{
	struct connections *all = &s->connections;
	struct poller_event ready[POLLER_EVENTS_MAX];
	int count = ring_is_empty(&all->silent) ? 0 : poller_ready(all->silent_poller, ready, POLLER_EVENTS_MAX);

	for (int i = 0; i < count; i++) {
		struct connection *c = ready[i].data;
		enum protocol protocol = detect(c);

		if (protocol == PROTOCOL_UNKNOWN && !(ready[i].events & (POLLER_CLOSED | POLLER_FAILED)))
			continue;
		poller_remove(all->silent_poller, c->fd);
		ring_remove(&c->undecided);
		hand_over(s, c, protocol);
	}
}

int preface_open(struct connections *all)
{
	all->silent_poller = poller_open();
	return all->silent_poller ? 0 : -1;
}

void preface_close(struct connections *all)
{
	for (struct ring *link; (link = ring_take(&all->silent));)
		MHD_resume_connection(RING_OWNER(link, struct connection, undecided)->mhd);
	poller_close(all->silent_poller);
}
