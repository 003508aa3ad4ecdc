/* SPDX-License-Identifier: MIT */
/* Connects a channel to the URL of a member. */
#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "store/raft/channel.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"
#define IPV6_CHARACTERS "abcdefABCDEF0123456789:."
#define ADDRESSES_MAX 8     /* of one host that are tried */
#define LOOKUP_MS 15000     /* A resolver asks its next server after 5 s. */
#define HANDSHAKE_POLL_MS 5 /* A layer does not report whether it waits to read or to write. */

struct found {
	int error; /* of getaddrinfo() */
	size_t count;
	struct sockaddr_storage addresses[ADDRESSES_MAX];
	socklen_t lens[ADDRESSES_MAX];
};

struct lookup {
	struct rs_url url;
	int fd;
};

int rs_url_parse(struct rs_url *ret, const char *url)
{
	int secure = strncmp(url, "https://", 8) == 0;
	const char *host, *rest, *port = secure ? "443" : "80";
	size_t brackets, len, digits = strlen(port);

	if ((!secure && strncmp(url, "http://", 7) != 0) || strlen(url) > DTSS_MEMBER_URL_MAX)
		return DTSS_E_INVALID;
	host = url + (secure ? 8 : 7);
	brackets = host[0] == '[';
	len = strspn(host + brackets, brackets ? IPV6_CHARACTERS : NAME_CHARACTERS);
	if (len == 0 || (brackets && host[1 + len] != ']'))
		return DTSS_E_INVALID;
	rest = host + len + 2 * brackets;
	if (rest[0] == ':') {
		port = rest + 1;
		digits = strspn(port, "0123456789");
		rest = port + digits;
	}
	if (digits == 0 || digits > 5 || strtoul(port, NULL, 10) - 1 >= UINT16_MAX ||
	    (rest[0] && strcmp(rest, "/") != 0))
		return DTSS_E_INVALID;
	ret->secure = secure;
	snprintf(ret->host, sizeof ret->host, "%.*s", (int)len, host + brackets);
	snprintf(ret->port, sizeof ret->port, "%.*s", (int)digits, port);
	snprintf(ret->authority, sizeof ret->authority, "%.*s:%.*s", (int)(len + 2 * brackets), host, (int)digits,
		 port);
	return 0;
}

static void resolve(const struct rs_url *url, int flags, struct found *ret)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = flags | AI_NUMERICSERV };
	struct addrinfo *first;

	memset(ret, 0, sizeof *ret);
	ret->error = getaddrinfo(url->host, url->port, &hints, &first);
	if (ret->error != 0)
		return;
	for (const struct addrinfo *at = first; at != NULL && ret->count < ADDRESSES_MAX; at = at->ai_next) {
		memcpy(&ret->addresses[ret->count], at->ai_addr, at->ai_addrlen);
		ret->lens[ret->count++] = at->ai_addrlen;
	}
	freeaddrinfo(first);
}

static void *lookup_run(void *arg)
{
	struct lookup *lookup = arg;
	struct found found;

	resolve(&lookup->url, 0, &found);
	(void)send(lookup->fd, &found, sizeof found, MSG_NOSIGNAL); /* The channel may have given up. */
	close(lookup->fd);
	free(lookup);
	return NULL;
}

/* getaddrinfo() cannot be interrupted, so it runs on a thread that shares no memory with the store. */
static int look_up(struct rs_channel *c, const struct rs_url *url, struct found *ret)
{
	struct lookup *lookup = malloc(sizeof *lookup);
	pthread_t thread;
	int fds[2];

	ret->error = EAI_AGAIN;
	if (lookup != NULL && socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) == 0) {
		*lookup = (struct lookup){ *url, fds[1] };
		if (pthread_create(&thread, NULL, lookup_run, lookup) == 0) {
			pthread_detach(thread);
			lookup = NULL;
			c->timeout_ms = LOOKUP_MS;
			if (rs_channel_wait(c, fds[0], POLLIN) == 0)
				(void)recv(fds[0], ret, sizeof *ret, 0); /* After a failure, the error above remains. */
		} else {
			close(fds[1]);
		}
		close(fds[0]);
	}
	free(lookup);
	if (ret->error != 0)
		return rs_problem(c->problem, DTSS_E_AGAIN, "cannot resolve %s: %s", url->host,
				  gai_strerror(ret->error));
	return 0;
}

/* With the user timeout, a connection that a partition has cut is replaced, instead of retransmitting ever more slowly. */
static int connect_to(struct rs_channel *c, const struct sockaddr_storage *address, socklen_t len)
{
	const int on = 1, stall_ms = RS_STALL_MS;
	socklen_t error_len = sizeof(int);
	int error = 0;

	c->fd = socket(address->ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (c->fd < 0 || setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
	    setsockopt(c->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &stall_ms, sizeof stall_ms) != 0 ||
	    (connect(c->fd, (const struct sockaddr *)address, len) != 0 && errno != EINPROGRESS))
		return rs_problem(c->problem, DTSS_E_AGAIN, "%s", strerror(errno));
	if (rs_channel_wait(c, c->fd, POLLOUT) < 0)
		return DTSS_E_AGAIN;
	if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &error_len) != 0)
		error = errno;
	return error == 0 ? 0 : rs_problem(c->problem, DTSS_E_AGAIN, "%s", strerror(error));
}

static int secure(struct rs_channel *c, const struct rs_url *url)
{
	uint64_t deadline_ms = rs_now_ms() + RS_STALL_MS;
	int rc;

	if (c->network->new_layer == NULL)
		return rs_problem(c->problem, DTSS_E_UNSUPPORTED, "this program does not support https URLs");
	c->layer = c->network->new_layer(c->network->ctx);
	if (c->layer == NULL)
		return rs_problem(c->problem, DTSS_E_AGAIN, "out of memory");
	while ((rc = c->layer->ops->handshake(c->layer, c->fd, url->authority)) == DTSS_E_AGAIN)
		if (rs_pause(c->network, HANDSHAKE_POLL_MS) || rs_now_ms() > deadline_ms)
			return rs_problem(c->problem, rc, "no TLS handshake within %d s", RS_STALL_MS / 1000);
	if (rc < 0)
		return rs_problem(c->problem, rc == DTSS_E_IO ? rc : DTSS_E_AGAIN, "%s", c->layer->ops->why(c->layer));
	return 0;
}

int rs_dial(struct rs_channel *c, const struct rs_url *url)
{
	struct found found;
	int rc = DTSS_E_AGAIN;

	resolve(url, AI_NUMERICHOST, &found);
	if (found.error != 0 && look_up(c, url, &found) < 0)
		return DTSS_E_AGAIN;
	c->timeout_ms = RS_DIAL_MS;
	for (size_t i = 0; rc < 0 && i < found.count; i++) {
		rs_channel_close(c);
		rc = connect_to(c, &found.addresses[i], found.lens[i]);
	}
	c->timeout_ms = RS_STALL_MS;
	return rc == 0 && url->secure ? secure(c, url) : rc;
}
