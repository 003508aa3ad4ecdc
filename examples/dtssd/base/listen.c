/* SPDX-License-Identifier: MIT */
#include "dtssd/base/listen.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/limits.h"
#include "common/options.h"
#include "common/os/tcp.h"

int listen_is_address(const char *value)
{
	const char *colon = strrchr(value, ':'), *port = colon ? colon + 1 : "";
	size_t len = strlen(port);

	return len > 0 && len <= 5 && strspn(port, "0123456789") == len && atoi(port) <= UINT16_MAX;
}

int listen_is_loopback(int fd)
{
	struct sockaddr_in6 v6 = { 0 };
	const struct sockaddr_in *v4 = (const void *)&v6;
	socklen_t len = sizeof v6;

	if (getsockname(fd, (struct sockaddr *)&v6, &len) != 0)
		return 0;
	if (v6.sin6_family == AF_INET)
		return ntohl(v4->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
	return IN6_IS_ADDR_LOOPBACK(&v6.sin6_addr);
}

/* The socket, and the port that it got. -1 with errno. Its connections inherit how long a peer may take nothing. */
static int bind_to(const struct addrinfo *found, int backlog, unsigned write_ms, unsigned *ret_port)
{
	struct sockaddr_storage bound;
	socklen_t len = sizeof bound;
	int one = 1, fd = descriptor_socket(found->ai_family, SOCK_STREAM, DESCRIPTOR_NONBLOCKING), error;

	if (fd < 0)
		return -1;
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) != 0 ||
	    tcp_set_write_timeout(fd, write_ms) != 0 || bind(fd, found->ai_addr, found->ai_addrlen) != 0 ||
	    listen(fd, backlog) != 0 || getsockname(fd, (struct sockaddr *)&bound, &len) != 0) {
		error = errno;
		close(fd);
		errno = error;
		return -1;
	}
	*ret_port = ntohs(((struct sockaddr_in *)&bound)->sin_port); /* at the same place for both families */
	return fd;
}

int listen_open(const char *host_port, int tls, unsigned write_ms, char *where, size_t cap)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE }, *found = NULL;
	const char *colon = strrchr(host_port, ':');
	int host_len = (int)(colon - host_port), bare = host_port[0] == '[' && colon[-1] == ']', fd, rc;
	char host[256];
	unsigned port = 0;

	snprintf(host, sizeof host, "%.*s", bare ? host_len - 2 : host_len, host_port + bare);
	rc = getaddrinfo(host[0] ? host : NULL, colon + 1, &hints, &found);
	if (rc != 0)
		return -options_refuse("dtssd", "--listen %s: %s", host_port, gai_strerror(rc));
	fd = bind_to(found, tls ? HTTP_BACKLOG : LISTEN_PLAIN_BACKLOG, write_ms, &port);
	freeaddrinfo(found);
	if (fd < 0) {
		fprintf(stderr, "dtssd: cannot listen on %s: %s%s\n", host_port, strerror(errno),
			errno == EADDRINUSE ?
				"; choose another port with --listen HOST:PORT (port 0 picks a free port)" :
				"");
		return -EXIT_FAILURE;
	}
	snprintf(where, cap, "%s://%.*s:%u", tls ? "https" : "http", host_len, host_port, port);
	return fd;
}

void listen_tune(int fd)
{
	const int on = 1, probe_s = LINK_PROBE_S;

	if (setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0)
		return;
	(void)tcp_set_probe_delay(fd, probe_s);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &probe_s, sizeof probe_s);
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
}
