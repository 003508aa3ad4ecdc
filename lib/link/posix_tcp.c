/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>
#include "link/hello.h"
#include "link/posix_wire.h"
#include <dtss/error.h>

/* To a dtssd, which has one port for all: a link begins there as an HTTP request that changes the protocol. */

#define TCP_SILENCE_S 15    /* Half of a default lease leaves time to come back. */
#define TCP_DOUBLINGS_MAX 4 /* The longest wait for a single scheduler is four minutes. */
#define TCP_HOST_MAX 64     /* an IPv6 address with its interface */
#define TCP_ADDRESS_LINE "\r\nDtss-Address: %s %s\r\n"

static int tcp_error(struct posix_wire *wire, int error, const char *reason)
{
	return posix_wire_say(wire, error, POSIX_SCHEME "%s: %s", wire->list.all[wire->list.current].text, reason);
}

/* X6: the scheduler behind a proxy that refuses may be alive, and give this worker's tasks to others. */
static int tcp_fail(struct posix_wire *wire, int error)
{
	struct posix_address *address = &wire->list.all[wire->list.current];
	int nobody = error == ECONNREFUSED && !wire->proxied;

	if (error == ECONNREFUSED && address->direct && !wire->listing)
		address->denied_ns = wire->begun_ns;
	if (wire->silent)
		return tcp_error(wire, DTSS_E_CLOSED, "the scheduler did not respond");
	return tcp_error(wire, nobody ? DTSS_E_NOT_FOUND : DTSS_E_IO, strerror(error));
}

/* A machine that is gone without a word is given up in time, so that the link is made again. */
static void tcp_options(int fd)
{
	static const struct {
		int level, name, value;
	} options[] = {
		{ IPPROTO_TCP, TCP_NODELAY, 1 },
		{ SOL_SOCKET, SO_KEEPALIVE, 1 },
#ifdef TCP_USER_TIMEOUT
		{ IPPROTO_TCP, TCP_KEEPIDLE, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_KEEPINTVL, TCP_SILENCE_S / 3 },
		{ IPPROTO_TCP, TCP_USER_TIMEOUT, TCP_SILENCE_S * 1000 },
#endif
	};
	size_t i;

	for (i = 0; i < sizeof options / sizeof options[0]; i++)
		(void)setsockopt(fd, options[i].level, options[i].name, &options[i].value, sizeof options[i].value);
}

/* Nobody is there for sure only when each address says so, of those that this machine can use at all. */
static void tcp_pass_over(struct posix_wire *wire, int error)
{
	posix_wire_disconnect(wire);
	wire->found_at++;
	if (wire->failure == 0 || wire->failure == ECONNREFUSED)
		wire->failure = error == EAFNOSUPPORT || error == EADDRNOTAVAIL ? wire->failure : error;
}

static void tcp_connect(struct posix_wire *wire, const struct sockaddr *to, socklen_t len)
{
	wire->fd = socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (wire->fd >= 0)
		tcp_options(wire->fd);
	if (wire->fd < 0 || (connect(wire->fd, to, len) < 0 && errno != EINPROGRESS))
		tcp_pass_over(wire, errno);
}

static int tcp_enter(struct posix_wire *wire, int state, struct dtss_time now)
{
	wire->state = state;
	wire->since_ns = now.mono_ns;
	return DTSS_E_AGAIN;
}

/* A name may have several addresses, as localhost has ::1 and 127.0.0.1, and a dtssd may listen on one alone. */
static int tcp_next(struct posix_wire *wire, struct dtss_time now)
{
	const struct posix_found *found = &wire->found;

	if (found->error != 0)
		return tcp_error(wire, DTSS_E_IO, gai_strerror(found->error));
	while (wire->fd < 0 && wire->found_at < found->count)
		tcp_connect(wire, &found->all[wire->found_at].to.any, found->all[wire->found_at].len);
	if (wire->fd < 0)
		return tcp_fail(wire, wire->failure != 0 ? wire->failure : EADDRNOTAVAIL);
	return tcp_enter(wire, POSIX_CONNECTING, now);
}

int posix_tcp_begin(struct posix_wire *wire, struct dtss_time now)
{
	wire->failure = wire->silent = 0;
	if (wire->listing)
		return tcp_next(wire, now); /* The IP address that has just responded is asked again. */
	wire->found_at = 0;
	wire->begun_ns = now.mono_ns;
	wire->leader[0] = '\0';
	if (posix_lookup_begin(wire, &wire->list.all[wire->list.current]) == DTSS_E_AGAIN)
		return tcp_enter(wire, POSIX_RESOLVING, now);
	return tcp_next(wire, now);
}

/* Short enough to go at once over a new connection. HTTP/1.0 keeps a proxy from sending the member list in chunks. */
static int tcp_ask(struct posix_wire *wire, struct dtss_time now)
{
	static const char link[] = "GET /api/v2/link HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: dtss\r\n";
	static const char members[] = "GET /api/v2/cluster HTTP/1.0\r\n";
	int len = snprintf(wire->head, sizeof wire->head, "%sHost: %s\r\n%s%s%s\r\n", wire->listing ? members : link,
			   wire->list.all[wire->list.current].text,
			   wire->token[0] != '\0' ? "Authorization: Bearer " : "", wire->token,
			   wire->token[0] != '\0' ? "\r\n" : "");

	if (send(wire->fd, wire->head, (size_t)len, MSG_NOSIGNAL) != len)
		return tcp_error(wire, DTSS_E_CLOSED, "the connection was closed");
	wire->head_len = 0;
	wire->head[0] = '\0';
	return tcp_enter(wire, POSIX_UPGRADING, now);
}

static int tcp_connected(struct posix_wire *wire, struct dtss_time now)
{
	struct sockaddr_storage peer;
	socklen_t len = sizeof peer;
	int error = 0;

	if (getpeername(wire->fd, (struct sockaddr *)&peer, &len) == 0)
		return tcp_ask(wire, now);
	len = sizeof error;
	if (errno != ENOTCONN || getsockopt(wire->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0)
		error = errno;
	if (error == 0)
		return DTSS_E_AGAIN;
	tcp_pass_over(wire, error);
	return tcp_next(wire, now);
}

/* A dtssd says at which of its addresses the connection came in. */
static int tcp_is_direct(const struct posix_wire *wire)
{
	char host[TCP_HOST_MAX], port[sizeof "65535"], line[sizeof host + sizeof port + sizeof TCP_ADDRESS_LINE];

	if (getnameinfo(&wire->found.all[wire->found_at].to.any, wire->found.all[wire->found_at].len, host, sizeof host,
			port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) != 0)
		return 0;
	(void)snprintf(line, sizeof line, TCP_ADDRESS_LINE, host, port);
	return strstr(wire->head, line) != NULL;
}

/* Returns the value of a response header, or NULL. A proxy may have changed the case of its name. */
static const char *tcp_header(const char *head, const char *name)
{
	size_t len = strlen(name);

	while ((head = strchr(head, '\n')) != NULL)
		if (strncasecmp(++head, name, len) == 0 && head[len] == ':')
			return head + len + 1 + strspn(head + len + 1, " \t");
	return NULL;
}

static int tcp_status(const struct posix_wire *wire)
{
	return wire->head_len > 9 && strncmp(wire->head, "HTTP/1.", 7) == 0 ? atoi(wire->head + 9) : 0;
}

static int tcp_responded(struct posix_wire *wire)
{
	const char *leader = tcp_header(wire->head, "Dtss-Leader");
	struct posix_address *address = &wire->list.all[wire->list.current];
	int status = tcp_status(wire);

	address->direct = tcp_is_direct(wire);
	if (status == 101) {
		wire->is_cluster = tcp_header(wire->head, "Dtss-Epoch") != NULL;
		wire->proxied = !address->direct;
		wire->silences = 0;
		wire->state = POSIX_UP;
		return 0;
	}
	if (leader != NULL && (status == 307 || status == 503)) {
		wire->is_cluster = 1;
		address->denied_ns = wire->begun_ns;
		(void)snprintf(wire->leader, sizeof wire->leader, "%.*s", (int)strcspn(leader, "\r\n"), leader);
		return posix_wire_say(wire, DTSS_E_NOT_LEADER, POSIX_SCHEME "%s: not the leader (leader: %s)",
				      address->text, wire->leader);
	}
	wire->rejected |= status == 401;
	wire->head[strcspn(wire->head, "\r")] = '\0';
	return posix_wire_say(wire, status >= 502 && status <= 504 ? DTSS_E_NOT_LEADER : DTSS_E_IO,
			      POSIX_SCHEME "%s: %s%s", address->text,
			      status == 401 ? "the token is missing or wrong: " : "", wire->head);
}

/* Byte by byte: what comes behind the head belongs to the link. */
static int tcp_read_head(struct posix_wire *wire)
{
	ssize_t got;

	while ((got = recv(wire->fd, wire->head + wire->head_len, 1, MSG_DONTWAIT)) == 1) {
		wire->head[++wire->head_len] = '\0';
		if (wire->head_len >= 4 && strcmp(wire->head + wire->head_len - 4, "\r\n\r\n") == 0)
			return tcp_responded(wire);
		if (wire->head_len == POSIX_TEXT_MAX - 1)
			return tcp_error(wire, DTSS_E_IO, "the server is not dtssd");
	}
	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return DTSS_E_AGAIN;
	return tcp_error(wire, DTSS_E_CLOSED, "the connection was closed");
}

/* The response ends with the connection. It never yields a link. */
static int tcp_read_members(struct posix_wire *wire)
{
	size_t room;
	ssize_t got = 0;

	while ((room = sizeof wire->head - 1 - wire->head_len) > 0 &&
	       (got = recv(wire->fd, wire->head + wire->head_len, room, MSG_DONTWAIT)) > 0)
		wire->head_len += (size_t)got;
	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return DTSS_E_AGAIN;
	wire->head[wire->head_len] = '\0';
	if (tcp_status(wire) == 200)
		posix_list_learn(&wire->list, wire->head);
	return DTSS_E_CLOSED;
}

/* A single address may be a load balancer that has passed the connection to a frozen leader. It may also be a slow
 * scheduler, so each further connection gets twice as much time. */
static int tcp_is_overdue(const struct posix_wire *wire, struct dtss_time now)
{
	uint64_t limit_ms = (uint64_t)TCP_SILENCE_S * 1000 << wire->silences;

	if (posix_round_can_fail_over(wire))
		limit_ms = LINK_SILENCE_MS;
	else if (wire->state == POSIX_CONNECTING)
		return 0;
	return now.mono_ns >= wire->since_ns + limit_ms * POSIX_NS_PER_MS;
}

int posix_tcp_go_on(struct posix_wire *wire, struct dtss_time now)
{
	int rc;

	if (wire->state == POSIX_RESOLVING)
		return posix_lookup_go_on(wire) == 0 ? tcp_next(wire, now) : DTSS_E_AGAIN;
	if (wire->state == POSIX_CONNECTING)
		rc = tcp_connected(wire, now);
	else
		rc = wire->listing ? tcp_read_members(wire) : tcp_read_head(wire);
	if (rc != DTSS_E_AGAIN || !tcp_is_overdue(wire, now))
		return rc;
	wire->silent |= wire->state == POSIX_UPGRADING;
	wire->silences += wire->silences < TCP_DOUBLINGS_MAX;
	tcp_pass_over(wire, ETIMEDOUT);
	return tcp_next(wire, now);
}
