/* SPDX-License-Identifier: MIT */
#include "dtssd/http/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include "common/clock.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/os/tcp.h"
#include "dtssd/tls/stream.h"
#include "dtssd/http/tls.h"

const struct http_limits http_limits_default = {
	.head_ms = HTTP_HEAD_MS,
	.body_ms = HTTP_BODY_MS,
	.idle_ms = HTTP_IDLE_MS,
	.write_ms = HTTP_WRITE_MS,
	.connections_max = HTTP_CONNECTIONS_MAX,
	.address_connections_max = HTTP_CONNECTIONS_MAX,
	.requests_max = HTTP_REQUESTS_MAX,
	.streams_max = GRPC_STREAMS_DEFAULT,
};

/* ---- deadlines ---- */

static int is_pressed(const struct connections *all)
{
	return all->open > all->limits->connections_max / 4 * 3;
}

uint64_t connections_idle_ms(const struct connections *all)
{
	uint64_t ms = all->limits->idle_ms;

	return is_pressed(all) && ms > HTTP_IDLE_PRESSED_MS ? HTTP_IDLE_PRESSED_MS : ms;
}

void body_advance(struct body_progress *body, size_t len, int is_admitted, uint64_t now_ns)
{
	body->len += len;
	if (is_admitted && body->len - body->mark_len >= HTTP_BODY_MS_MAX / 1000 * (size_t)HTTP_BODY_RATE)
		*body = (struct body_progress){ body->len, now_ns, body->len };
}

uint64_t body_deadline_ns(const struct body_progress *body, uint64_t begun_ns, const struct http_limits *limits)
{
	const uint64_t earned_ns =
		begun_ns + (limits->body_ms + body->len * UINT64_C(1000) / HTTP_BODY_RATE) * NS_PER_MS;
	uint64_t max_ns = (body->mark_ns ? body->mark_ns : begun_ns) + HTTP_BODY_MS_MAX * NS_PER_MS;

	if (limits->body_ms_max)
		max_ns = begun_ns + limits->body_ms_max * NS_PER_MS;
	return earned_ns < max_ns ? earned_ns : max_ns;
}

static uint64_t state_ms(const struct connection *c)
{
	if (c->state == CONNECTION_HANDSHAKE)
		return TLS_HANDSHAKE_MS;
	if (c->state == CONNECTION_HEAD)
		return c->all->limits->head_ms;
	return connections_idle_ms(c->all);
}

static uint64_t deadline_ns(const struct connection *c)
{
	if (c->state == CONNECTION_BODY)
		return body_deadline_ns(&c->body, c->since_ns, c->all->limits);
	return c->since_ns + state_ms(c) * NS_PER_MS;
}

/* Soon at first, then rarely, and all of them together. */
static uint64_t next_look_ns(const struct connection *c)
{
	uint64_t now_ns = c->all->now->mono_ns, every_ns = now_ns - c->since_ns;
	uint64_t min_ns = HTTP_SWEEP_MS * NS_PER_MS, max_ns = c->all->limits->head_ms * NS_PER_MS / HTTP_HEAD_LOOKS;

	every_ns = every_ns > max_ns ? max_ns : every_ns;
	every_ns = every_ns < min_ns ? min_ns : every_ns;
	return (now_ns / every_ns + 1) * every_ns;
}

static void connections_expect(struct connections *all, const struct connection *c)
{
	uint64_t end_ns = deadline_ns(c), due_ns = c->look_ns < end_ns ? c->look_ns : end_ns;

	if (due_ns < all->due_ns)
		all->due_ns = due_ns;
}

static void connection_unlink(struct connection *c)
{
	*(c->prev ? &c->prev->next : &c->all->first) = c->next;
	if (c->next)
		c->next->prev = c->prev;
	c->prev = c->next = NULL;
}

static void connection_link(struct connection *c)
{
	c->next = c->all->first;
	if (c->next)
		c->next->prev = c;
	c->all->first = c;
}

void connection_enter(struct connection *c, enum connection_state state)
{
	if (c->state != CONNECTION_BUSY && state == CONNECTION_BUSY)
		connection_unlink(c);
	else if (c->state == CONNECTION_BUSY && state != CONNECTION_BUSY)
		connection_link(c);
	c->state = state;
	if (state == CONNECTION_BUSY)
		return;
	c->since_ns = c->all->now->mono_ns;
	c->received = CONNECTION_UNSEEN;
	c->body = (struct body_progress){ 0 };
	c->look_ns = next_look_ns(c);
	connections_expect(c->all, c);
}

static void log_cut(const struct connection *c, const char *why)
{
	struct sockaddr_storage peer;
	socklen_t len = sizeof peer;
	char address[NI_MAXHOST] = "an unknown address";

	if (getpeername(c->fd, (struct sockaddr *)&peer, &len) == 0)
		(void)getnameinfo((struct sockaddr *)&peer, len, address, sizeof address, NULL, 0, NI_NUMERICHOST);
	log_line(LOG_INFO, "http: a request from %s was cut off after %zu bytes in %llu ms: %s", address, c->body.len,
		 (unsigned long long)((c->all->now->mono_ns - c->since_ns) / NS_PER_MS), why);
}

/* A caller that is not admitted must not be able to fill the log. */
void connection_shut(struct connection *c, const char *why)
{
	if (c->state == CONNECTION_BODY && c->is_admitted)
		log_cut(c, why);
	else
		log_line(LOG_DEBUG, "http: closing a connection: %s", why);
	tls_stream_shutdown(c->state == CONNECTION_HANDSHAKE ? NULL : tls_session_gnutls(c->tls), c->fd);
	connection_enter(c, CONNECTION_BUSY);
}

/*
 * What libmicrohttpd does not tell, or does not see: that the first line of a head has begun, which may come byte by byte;
 * and that the peer has closed, when it did so together with its last bytes.
 */
static void look(struct connection *c)
{
	struct tcp_progress progress;
	int unread = 1;

	c->look_ns = next_look_ns(c);
	if (tcp_get_progress(c->fd, &progress) != 0)
		return;
	if (progress.is_peer_closed && ioctl(c->fd, FIONREAD, &unread) == 0 && unread == 0)
		connection_shut(c, "the client disconnected");
	else if (c->state == CONNECTION_IDLE && c->received != CONNECTION_UNSEEN && c->received != progress.received)
		connection_enter(c, CONNECTION_HEAD);
	else
		c->received = progress.received;
}

void connections_sweep(struct connections *all)
{
	static const char *const lates[] = { "idle timeout", "timeout while reading the request headers",
					     "timeout while reading the request body",
					     "timeout during the TLS handshake" };
	uint64_t now_ns = all->now->mono_ns;
	struct connection *next;

	if (now_ns < all->due_ns)
		return;
	all->due_ns = DTSS_NEVER;
	for (struct connection *c = all->first; c; c = next) {
		next = c->next;
		if (deadline_ns(c) <= now_ns)
			connection_shut(c, lates[c->state]);
		else if (c->look_ns <= now_ns)
			look(c);
		if (c->state != CONNECTION_BUSY)
			connections_expect(all, c);
	}
	if (all->due_ns < now_ns + HTTP_SWEEP_MS * NS_PER_MS)
		all->due_ns = now_ns + HTTP_SWEEP_MS * NS_PER_MS;
}

/* ---- who is there ---- */

void connections_init(struct connections *all, const struct http_limits *limits, const struct dtss_time *now)
{
	*all = (struct connections){ .limits = limits, .now = now, .due_ns = DTSS_NEVER };
	ring_init(&all->arrived);
	ring_init(&all->silent);
}

/* It came by the socket beside the store, whose mode says who may. */
static int is_near(int fd)
{
	struct sockaddr_storage here = { 0 };
	socklen_t len = sizeof here;

	return getsockname(fd, (struct sockaddr *)&here, &len) == 0 && here.ss_family == AF_UNIX;
}

static struct connection *connection_create(struct connections *all, struct MHD_Connection *mhd)
{
	struct connection *c = calloc(1, sizeof *c);

	if (!c)
		return NULL;
	c->all = all;
	c->mhd = mhd;
	c->fd = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	c->state = CONNECTION_BUSY; /* and so in no list */
	all->open++;
	all->accepted++;
	c->near = is_near(c->fd);
	c->tls = all->tls && !c->near ? tls_session_open(all->tls, c, mhd) : NULL;
	connection_enter(c, all->tls && !c->near ? CONNECTION_HANDSHAKE : CONNECTION_IDLE);
	c->received = 0;
	if (!all->tls && !c->near)
		ring_append(&all->arrived, &c->undecided);
	c->refused = !c->near && all->users &&
		     !users_serve(all->users, c->fd, &c->user); /* now: it may soon be closed */
	if (is_pressed(all))
		all->due_ns = all->now->mono_ns; /* idle ones have less time now */
	return c;
}

static void connection_destroy(struct connection *c)
{
	connection_enter(c, CONNECTION_BUSY);
	ring_remove(&c->undecided);
	tls_session_close(c->tls);
	c->all->open--;
	free(c);
}

void connection_notify(void *cls, struct MHD_Connection *mhd, void **context, enum MHD_ConnectionNotificationCode code)
{
	if (code == MHD_CONNECTION_NOTIFY_STARTED) {
		*context = connection_create(cls, mhd);
	} else if (*context) {
		connection_destroy(*context);
		*context = NULL;
	}
}

struct connection *connection_of(struct MHD_Connection *mhd)
{
	return MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

int connection_is_last(const struct connection *c)
{
	return c->requests >= c->all->limits->requests_max;
}
