/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

/* To a dtssd, which has one port for all: a link begins there as an HTTP request that changes the protocol. */

#define TCP_SILENCE_S 15 /* Half of a default lease leaves time to come back. */
#define TCP_HOST_MAX 64  /* an IPv6 address with its interface */
#define TCP_ADDRESS_LINE "\r\nDtss-Address: %s %s\r\n"

/* "host:8080", "[::1]:8080" */
static int tcp_split(struct posix_wire *wire, char *ret_host, char *ret_port)
{
	const char *host = wire->path, *colon = strrchr(host, ':'), *end = colon;

	if (colon != NULL && host[0] == '[' && end > host && end[-1] == ']') {
		host++;
		end--;
	}
	if (colon == NULL || end <= host || colon[1] == '\0' || strspn(colon + 1, "0123456789") != strlen(colon + 1))
		return posix_wire_say(wire, DTSS_E_INVALID, POSIX_SCHEME "%s: expected " POSIX_SCHEME "HOST:PORT",
				      wire->path);
	memcpy(ret_host, host, (size_t)(end - host));
	ret_host[end - host] = '\0';
	memcpy(ret_port, colon + 1, strlen(colon));
	return 0;
}

/* X6: the scheduler behind a proxy that refuses may be alive, and give this worker's tasks to others. */
static int tcp_fail(struct posix_wire *wire, int error)
{
	int nobody = error == ECONNREFUSED && !wire->proxied;

	return posix_wire_say(wire, nobody ? DTSS_E_NOT_FOUND : DTSS_E_IO, POSIX_SCHEME "%s: %s", wire->path,
			      strerror(error));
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
	if (wire->fd >= 0)
		(void)close(wire->fd);
	wire->fd = -1;
	wire->address = wire->address->ai_next;
	if (wire->failure == 0 || wire->failure == ECONNREFUSED)
		wire->failure = error == EAFNOSUPPORT || error == EADDRNOTAVAIL ? wire->failure : error;
}

static void tcp_connect(struct posix_wire *wire, const struct addrinfo *to)
{
	wire->fd = socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (wire->fd >= 0)
		tcp_options(wire->fd);
	if (wire->fd < 0 || (connect(wire->fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS))
		tcp_pass_over(wire, errno);
}

/* A name may have several addresses, as localhost has ::1 and 127.0.0.1, and a dtssd may listen on one alone. */
static int tcp_next(struct posix_wire *wire)
{
	while (wire->fd < 0 && wire->address != NULL)
		tcp_connect(wire, wire->address);
	if (wire->fd < 0)
		return tcp_fail(wire, wire->failure != 0 ? wire->failure : EADDRNOTAVAIL);
	wire->state = POSIX_CONNECTING;
	return DTSS_E_AGAIN;
}

int posix_tcp_begin(struct posix_wire *wire)
{
	char host[POSIX_TEXT_MAX], port[POSIX_TEXT_MAX];
	struct addrinfo hints, *found;
	int error, rc = tcp_split(wire, host, port);

	if (rc < 0)
		return rc;
	memset(&hints, 0, sizeof hints);
	hints.ai_socktype = SOCK_STREAM;
	error = getaddrinfo(host, port, &hints, &found);
	if (error != 0)
		return posix_wire_say(wire, DTSS_E_IO, POSIX_SCHEME "%s: %s", wire->path, gai_strerror(error));
	posix_tcp_forget(wire);
	wire->address = wire->addresses = found;
	wire->failure = 0;
	return tcp_next(wire);
}

void posix_tcp_forget(struct posix_wire *wire)
{
	if (wire->addresses != NULL)
		freeaddrinfo(wire->addresses);
	wire->address = wire->addresses = NULL;
}

/* Short enough to go at once over a new connection. */
static int tcp_ask(struct posix_wire *wire)
{
	static const char lines[] = "Connection: Upgrade\r\nUpgrade: dtss\r\n";
	int len = snprintf(wire->head, sizeof wire->head, "GET /api/v2/link HTTP/1.1\r\nHost: %.255s\r\n%s%s%s%s\r\n",
			   wire->path, lines, wire->token[0] != '\0' ? "Authorization: Bearer " : "", wire->token,
			   wire->token[0] != '\0' ? "\r\n" : "");

	if (send(wire->fd, wire->head, (size_t)len, MSG_NOSIGNAL) != len)
		return tcp_fail(wire, errno);
	wire->state = POSIX_UPGRADING;
	wire->head_len = 0;
	return DTSS_E_AGAIN;
}

static int tcp_connected(struct posix_wire *wire)
{
	struct sockaddr_storage peer;
	socklen_t len = sizeof peer;
	int error = 0;

	if (getpeername(wire->fd, (struct sockaddr *)&peer, &len) == 0)
		return tcp_ask(wire);
	len = sizeof error;
	if (errno != ENOTCONN || getsockopt(wire->fd, SOL_SOCKET, SO_ERROR, &error, &len) < 0)
		error = errno;
	if (error == 0)
		return DTSS_E_AGAIN;
	tcp_pass_over(wire, error);
	return tcp_next(wire);
}

/* A dtssd says at which of its addresses the connection came in. */
static int tcp_is_direct(const struct posix_wire *wire)
{
	char host[TCP_HOST_MAX], port[sizeof "65535"], line[sizeof host + sizeof port + sizeof TCP_ADDRESS_LINE];

	if (getnameinfo(wire->address->ai_addr, wire->address->ai_addrlen, host, sizeof host, port, sizeof port,
			NI_NUMERICHOST | NI_NUMERICSERV) != 0)
		return 0;
	(void)snprintf(line, sizeof line, TCP_ADDRESS_LINE, host, port);
	return strstr(wire->head, line) != NULL;
}

/* Byte by byte: what comes behind the head belongs to the link. */
static int tcp_answered(struct posix_wire *wire)
{
	ssize_t got;
	int status;

	while ((got = recv(wire->fd, wire->head + wire->head_len, 1, MSG_DONTWAIT)) == 1) {
		wire->head[++wire->head_len] = '\0';
		if (wire->head_len >= 4 && strcmp(wire->head + wire->head_len - 4, "\r\n\r\n") == 0)
			break;
		if (wire->head_len == sizeof wire->head - 1)
			return posix_wire_say(wire, DTSS_E_IO, POSIX_SCHEME "%s: the server is not dtssd", wire->path);
	}
	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return DTSS_E_AGAIN;
	if (got <= 0)
		return posix_wire_say(wire, DTSS_E_CLOSED, POSIX_SCHEME "%s: the connection was closed", wire->path);
	status = strncmp(wire->head, "HTTP/1.1 ", 9) == 0 ? atoi(wire->head + 9) : 0;
	if (status == 101) {
		wire->proxied = !tcp_is_direct(wire);
		wire->state = POSIX_UP;
		return 0;
	}
	wire->head[strcspn(wire->head, "\r")] = '\0';
	return posix_wire_say(wire, status == 503 ? DTSS_E_NOT_LEADER : DTSS_E_IO, POSIX_SCHEME "%s: %s%s", wire->path,
			      status == 401 ? "the token is missing or wrong: " : "", wire->head);
}

int posix_tcp_go_on(struct posix_wire *wire)
{
	return wire->state == POSIX_CONNECTING ? tcp_connected(wire) : tcp_answered(wire);
}
