/* SPDX-License-Identifier: MIT */
#include "support/postgres_proxy.h"

#include <check.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define SYNC_LEN 5 /* the message that ends the implicit transaction of a statement with parameters */

static struct sockaddr_in loopback(int port)
{
	return (struct sockaddr_in){ .sin_family = AF_INET,
				     .sin_port = htons((uint16_t)port),
				     .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
}

static void drop(struct postgres_pair *pair)
{
	for (int side = 0; side < 2; side++)
		if (pair->fds[side] >= 0)
			close(pair->fds[side]);
	*pair = (struct postgres_pair){ .fds = { -1, -1 } };
}

static void admit(struct postgres_proxy *proxy)
{
	struct sockaddr_in server = loopback(proxy->server_port);
	struct postgres_pair pair = { .fds = { accept4(proxy->listener, NULL, NULL, SOCK_CLOEXEC),
					       socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0) } };
	int at = 0, on = 1;

	while (at < POSTGRES_PROXY_PAIRS && proxy->pairs[at].fds[0] >= 0)
		at++;
	if (at == POSTGRES_PROXY_PAIRS || proxy->fault == POSTGRES_REFUSE ||
	    connect(pair.fds[1], (struct sockaddr *)&server, sizeof server) != 0) {
		drop(&pair);
		return;
	}
	for (int side = 0; side < 2; side++)
		setsockopt(pair.fds[side], IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
	proxy->pairs[at] = pair;
}

/* Returns how many bytes of a request to pass on, or -1 to drop the connection. */
static ssize_t on_request(struct postgres_proxy *proxy, struct postgres_pair *pair, const char *data, ssize_t len)
{
	int writes = data[0] == 'P' && memmem(data, (size_t)len, ".commit_batch(", 14) != NULL;

	if (writes && proxy->fault == POSTGRES_CUT && (proxy->cuts_max == 0 || proxy->cuts < proxy->cuts_max)) {
		int turn = proxy->writes++ % 3;

		pair->doomed = turn == 1;
		proxy->cuts += turn < 2;
		return turn == 0 ? -1 : len;
	}
	if (writes && proxy->fault == POSTGRES_STALL) {
		proxy->fault = POSTGRES_PASS;
		pair->silent = 1;
		return len - SYNC_LEN;
	}
	if (proxy->fault == POSTGRES_FREEZE && memmem(data, (size_t)len, "CREATE TABLE", 12) != NULL)
		pair->doomed = 1;
	return len;
}

static ssize_t on_response(struct postgres_proxy *proxy, struct postgres_pair *pair, char *data, ssize_t len)
{
	static const char name[] = "server_version";
	char *version = proxy->fault == POSTGRES_VERSION_12 ? memmem(data, (size_t)len, name, sizeof name) : NULL;

	if (version != NULL) {
		version[sizeof name] = '1';
		version[sizeof name + 1] = '2';
	}
	if (pair->doomed && proxy->fault == POSTGRES_FREEZE) {
		proxy->fault = POSTGRES_PASS;
		pair->silent = 1;
		return 0;
	}
	return pair->doomed ? -1 : len;
}

static void forward(struct postgres_proxy *proxy, struct postgres_pair *pair, int side)
{
	char data[65536];
	ssize_t len;

	pair->silent |= proxy->fault == POSTGRES_BLACK_HOLE;
	if (pair->silent)
		return;
	len = read(pair->fds[side], data, sizeof data);
	if (len > 0)
		len = side == 0 ? on_request(proxy, pair, data, len) : on_response(proxy, pair, data, len);
	else
		len = -1;
	if (len < 0 || send(pair->fds[!side], data, (size_t)len, MSG_NOSIGNAL) != len)
		drop(pair);
}

static void *serve(void *argument)
{
	struct postgres_proxy *proxy = argument;
	struct pollfd fds[2 * POSTGRES_PROXY_PAIRS + 1];
	const int last = 2 * POSTGRES_PROXY_PAIRS;

	while (!proxy->over) {
		for (int i = 0; i < last; i++)
			fds[i] = (struct pollfd){ proxy->pairs[i / 2].silent ? -1 : proxy->pairs[i / 2].fds[i % 2],
						  POLLIN, 0 };
		fds[last] = (struct pollfd){ proxy->listener, POLLIN, 0 };
		poll(fds, (nfds_t)last + 1, -1);
		for (int i = 0; i < last; i++)
			if (fds[i].revents != 0 && proxy->pairs[i / 2].fds[0] >= 0)
				forward(proxy, &proxy->pairs[i / 2], i % 2);
		if (fds[last].revents == POLLIN)
			admit(proxy);
	}
	return NULL;
}

void postgres_proxy_open(struct postgres_proxy *proxy, const struct postgres *pg, enum postgres_fault fault)
{
	struct sockaddr_in at = loopback(0);
	socklen_t len = sizeof at;

	*proxy = (struct postgres_proxy){ .pg = *pg, .fault = (int)fault, .server_port = pg->port };
	for (int i = 0; i < POSTGRES_PROXY_PAIRS; i++)
		proxy->pairs[i].fds[0] = proxy->pairs[i].fds[1] = -1;
	proxy->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(bind(proxy->listener, (struct sockaddr *)&at, len), 0);
	ck_assert_int_eq(listen(proxy->listener, POSTGRES_PROXY_PAIRS), 0);
	ck_assert_int_eq(getsockname(proxy->listener, (struct sockaddr *)&at, &len), 0);
	proxy->pg.port = ntohs(at.sin_port);
	postgres_describe(&proxy->pg);
	ck_assert_int_eq(pthread_create(&proxy->thread, NULL, serve, proxy), 0);
}

void postgres_proxy_close(struct postgres_proxy *proxy)
{
	proxy->over = 1;
	shutdown(proxy->listener, SHUT_RDWR); /* This wakes the thread. */
	ck_assert_int_eq(pthread_join(proxy->thread, NULL), 0);
	close(proxy->listener);
	for (int i = 0; i < POSTGRES_PROXY_PAIRS; i++)
		drop(&proxy->pairs[i]);
}
