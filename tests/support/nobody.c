/* SPDX-License-Identifier: MIT */
#include "support/nobody.h"

#include <check.h>
#include <netinet/in.h>
#include <stdio.h>
#include <sys/socket.h>

static int bind_loopback(unsigned *ret_port)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t len = sizeof at;

	ck_assert_int_eq(bind(fd, (struct sockaddr *)&at, len), 0); /* and no listen() */
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&at, &len), 0);
	*ret_port = ntohs(at.sin_port);
	return fd;
}

int nobody_open(char url[NOBODY_URL_MAX])
{
	unsigned port;
	int fd = bind_loopback(&port);

	snprintf(url, NOBODY_URL_MAX, "http://127.0.0.1:%u", port);
	return fd;
}

/* Linux lets the server bind the port too, because both sockets have SO_REUSEADDR and this one does not listen. */
unsigned nobody_reserve_port(void)
{
	const int on = 1;
	unsigned port;
	int fd = bind_loopback(&port);

	ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
	return port;
}
