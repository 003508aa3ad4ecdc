/* SPDX-License-Identifier: MIT */
#include "dtssd/base/http_mode.h"
#include "dtssd/base/poller.h"
#include "dtssd/http/server.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include "common/log.h"
#include "dtssd/agents/recent.h"
#include "dtssd/files/files.h"
#include "dtssd/grpc/grpc.h"
#include "dtssd/base/listen.h"
#include "dtssd/preface.h"
#include "dtssd/http/tls.h"
#include "dtssd/dispatch/host.h"
#include "dtssd/summary/summary.h"

/*
 * libmicrohttpd accepts about ten connections in one look. A busy scheduler has only a few dozen rounds per second, so a fleet
 * would need minutes to reconnect, and its leases would expire. A round therefore looks again while connections keep arriving.
 * It must be able to empty the backlog: otherwise long rounds accept only connections whose clients have given up.
 * With TLS the handshakes set the pace, and connections that were accepted early would only time out.
 */
#define ACCEPTS_OF_A_LOOK 10
#define ACCEPTING_LOOKS_MAX (LISTEN_PLAIN_BACKLOG / ACCEPTS_OF_A_LOOK)
/* One look moves only a few kilobytes of a file, so a round looks again for this long while data is flowing. */
#define TRANSFER_SLICE_NS 250000

static void http_log(void *cls, const char *fmt, va_list args)
{
	char text[LOG_LINE_MAX];

	(void)cls;
	vsnprintf(text, sizeof text, fmt, args);
	text[strcspn(text, "\n")] = '\0';
	log_line(LOG_DEBUG, "http: %s", text);
}

#if MHD_VERSION >= 0x00097701
#define STRICTNESS MHD_OPTION_CLIENT_DISCIPLINE_LVL
#else
#define STRICTNESS MHD_OPTION_STRICT_FOR_CLIENT
#endif

/* Its own deadline, for who neither sends nor takes anything, comes behind ours, which knows what it waits for. */
static unsigned stall_s(const struct http_limits *limits)
{
	return limits->idle_ms / 1000 + HTTP_STALL_S;
}

static struct MHD_Daemon *start_daemon(struct server *s, int listen_fd, const struct MHD_OptionItem *tls)
{
	const struct http_limits *limits = s->connections.limits;
	const struct MHD_OptionItem port[] = {
		{ listen_fd < 0 ? MHD_OPTION_END : MHD_OPTION_LISTEN_SOCKET, listen_fd, NULL },
		{ tls ? MHD_OPTION_ARRAY : MHD_OPTION_END, 0, (void *)tls },
		{ MHD_OPTION_END, 0, NULL },
	};

	return MHD_start_daemon(http_mode_flags() | MHD_ALLOW_SUSPEND_RESUME | MHD_ALLOW_UPGRADE | MHD_USE_ERROR_LOG |
					(listen_fd < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0) | (tls ? MHD_USE_TLS : 0),
				0, NULL, NULL, server_access, s, MHD_OPTION_EXTERNAL_LOGGER, http_log, NULL,
				MHD_OPTION_ARRAY, port, MHD_OPTION_NOTIFY_COMPLETED, server_completed, NULL,
				MHD_OPTION_NOTIFY_CONNECTION, connection_notify, &s->connections,
				MHD_OPTION_URI_LOG_CALLBACK, server_target, s, MHD_OPTION_CONNECTION_LIMIT,
				(unsigned)limits->connections_max, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
				(unsigned)limits->address_connections_max, MHD_OPTION_CONNECTION_TIMEOUT,
				stall_s(limits), MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_CONNECTION_MEMORY,
				STRICTNESS, 1, MHD_OPTION_END);
}

/* A daemon with TLS would expect it on the file socket too. */
int server_open(struct server *s, int listen_fd, const struct http_limits *limits)
{
	s->route_table = &route_table;
	connections_init(&s->connections, limits, &s->now);
	s->connections.users = s->users;
	s->connections.tls = s->tls;
	if (preface_open(&s->connections) != 0)
		return -1;
	if (s->tls && !(s->plain = start_daemon(s, -1, NULL)))
		return -1;
	s->daemon = start_daemon(s, listen_fd, tls_options(s->tls));
	return s->daemon ? 0 : -1;
}

/* A connection that did not come through the port. */
void server_adopt(void *ctx, int fd)
{
	struct server *s = ctx;
	struct sockaddr_un here = { .sun_family = AF_UNIX };

	if (MHD_add_connection(s->plain ? s->plain : s->daemon, fd, (const struct sockaddr *)&here, sizeof here) !=
	    MHD_YES)
		log_line(LOG_WARNING, "cannot accept a connection: %s", strerror(errno));
	s->resumed = 1;
}

/*
 * Requests come in and replies go out; the more of them share a commit, the better.
 *
 *	a look at replies: taken ── a further look: sent ── a further look: who got one asks again ──┐
 *	a look at requests: begun ───────────────────────────────────────────────────────────────────┴─► commit
 */
void server_look(struct server *s)
{
	int looks = 0, answered = s->resumed, more, accepting, transferring;
	size_t before, accepted;

	s->round++;
	s->crowded = s->requests >= HTTP_CROWD;
	s->requests = 0;
	tls_resume(s->tls);
	preface_resume(s);
	do {
		before = s->requests;
		accepted = s->connections.accepted;
		s->resumed = 0;
		MHD_run(s->daemon);
		tls_suspend(s->tls);
		preface_suspend(s);
		if (s->plain)
			MHD_run(s->plain);
		looks++;
		more = s->resumed || (answered && looks < HTTP_LOOKS) || s->requests - before >= HTTP_CROWD;
		accepting = !s->tls && s->connections.accepted - accepted >= ACCEPTS_OF_A_LOOK;
		transferring = file_service_is_transferring(s->files) && server_idle_ms(s) == 0 &&
			       dtss_now().mono_ns - s->now.mono_ns < TRANSFER_SLICE_NS;
	} while (transferring || (more && looks < HTTP_LOOKS_MAX) || (accepting && looks < ACCEPTING_LOOKS_MAX));
	grpc_read(s);
}

void server_enlist(const struct server *s, struct wait_list *list)
{
	http_mode_enlist(s->daemon, list);
	if (s->plain)
		http_mode_enlist(s->plain, list);
	tls_enlist(s->tls, list);
	poller_enlist(s->connections.silent_poller, list);
	poller_enlist(grpc_poller(s), list);
}

static uint64_t idle_ms(struct MHD_Daemon *daemon)
{
	MHD_UNSIGNED_LONG_LONG ms;

	return daemon && MHD_get_timeout(daemon, &ms) == MHD_YES ? ms : UINT64_MAX;
}

uint64_t server_idle_ms(const struct server *s)
{
	uint64_t port_ms = idle_ms(s->daemon), plain_ms = idle_ms(s->plain);

	return port_ms < plain_ms ? port_ms : plain_ms;
}

void server_close(struct server *s)
{
	host_close(s);
	grpc_close(s);
	preface_close(&s->connections);
	tls_resume_all(s->tls);
	MHD_stop_daemon(s->daemon);
	if (s->plain)
		MHD_stop_daemon(s->plain);
	recent_free_all(s);
	series_close(s);
	free(s->merged);
}
