/* SPDX-License-Identifier: MIT */
#include "dtssd/server.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include "common/log.h"
#include "dtssd/api/recent.h"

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

int server_open(struct server *s, int listen_fd, const struct http_limits *limits)
{
	const struct MHD_OptionItem port[] = {
		{ listen_fd < 0 ? MHD_OPTION_END : MHD_OPTION_LISTEN_SOCKET, listen_fd, NULL },
		{ MHD_OPTION_END, 0, NULL },
	};

	connections_init(&s->connections, limits, &s->now);
	s->connections.users = s->users;
	s->daemon = MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_ALLOW_UPGRADE | MHD_USE_ERROR_LOG |
					     (listen_fd < 0 ? MHD_USE_NO_LISTEN_SOCKET : 0),
				     0, NULL, NULL, server_access, s, MHD_OPTION_EXTERNAL_LOGGER, http_log, NULL,
				     MHD_OPTION_ARRAY, port, MHD_OPTION_NOTIFY_COMPLETED, server_completed, NULL,
				     MHD_OPTION_NOTIFY_CONNECTION, connection_notify, &s->connections,
				     MHD_OPTION_URI_LOG_CALLBACK, server_target, s, MHD_OPTION_CONNECTION_LIMIT,
				     (unsigned)limits->connections_max, MHD_OPTION_PER_IP_CONNECTION_LIMIT,
				     (unsigned)limits->address_connections_max, MHD_OPTION_CONNECTION_TIMEOUT,
				     stall_s(limits), MHD_OPTION_CONNECTION_MEMORY_LIMIT,
				     (size_t)HTTP_CONNECTION_MEMORY, STRICTNESS, 1, MHD_OPTION_END);
	return s->daemon ? 0 : -1;
}

/* A connection that did not come through the port. */
void server_adopt(void *ctx, int fd)
{
	struct server *s = ctx;
	struct sockaddr_un here = { .sun_family = AF_UNIX };

	if (MHD_add_connection(s->daemon, fd, (const struct sockaddr *)&here, sizeof here) != MHD_YES)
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
	int looks = 0, answered = s->resumed, more;
	size_t before;

	s->round++;
	s->crowded = s->requests >= HTTP_CROWD;
	s->requests = 0;
	do {
		before = s->requests;
		s->resumed = 0;
		MHD_run(s->daemon);
		looks++;
		more = s->resumed || (answered && looks < HTTP_LOOKS) || s->requests - before >= HTTP_CROWD;
	} while (more && looks < HTTP_LOOKS_MAX);
}

void server_close(struct server *s)
{
	MHD_stop_daemon(s->daemon);
	recent_free_all(s);
}
