/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

/*
 * getaddrinfo() can block for many seconds, so a name is looked up in a thread. The thread shares no memory with the wire and
 * sends its result through a socket. The wire abandons a lookup by closing its end, also in the child of a fork().
 */
struct lookup {
	int fd;
	char host[POSIX_ADDRESS_MAX];
	char port[sizeof "65535"];
};

static void lookup_resolve(const struct lookup *lookup, int flags, struct posix_found *ret)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags = flags | AI_NUMERICSERV }, *first;
	const struct addrinfo *at;

	memset(ret, 0, sizeof *ret);
	ret->error = getaddrinfo(lookup->host, lookup->port, &hints, &first);
	if (ret->error != 0)
		return;
	for (at = first; at != NULL && ret->count < POSIX_FOUND_MAX; at = at->ai_next) {
		if (at->ai_addrlen > sizeof ret->all[0].to)
			continue;
		memcpy(&ret->all[ret->count].to, at->ai_addr, at->ai_addrlen);
		ret->all[ret->count++].len = at->ai_addrlen;
	}
	freeaddrinfo(first);
}

static void *lookup_thread(void *arg)
{
	struct lookup *lookup = arg;
	struct posix_found found;

	lookup_resolve(lookup, 0, &found);
	(void)send(lookup->fd, &found, sizeof found, MSG_NOSIGNAL); /* The wire may no longer want it. */
	(void)close(lookup->fd);
	free(lookup);
	return NULL;
}

/* Returns 0 or an errno. The program's allocator need not be thread-safe, so the thread's copy comes from malloc(). */
static int lookup_start(struct posix_wire *wire, const struct lookup *lookup)
{
	struct lookup *copy = malloc(sizeof *copy);
	sigset_t all, before;
	pthread_t thread;
	int fds[2], error;

	if (copy == NULL || socketpair(AF_UNIX, POSIX_STREAM, 0, fds) < 0) {
		error = errno;
		free(copy);
		return error;
	}
	*copy = *lookup;
	copy->fd = posix_socket_prepare(fds[1]);
	wire->fd = posix_socket_prepare(fds[0]);
	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&thread, NULL, lookup_thread, copy);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (error == 0) {
		(void)pthread_detach(thread);
		return 0;
	}
	(void)close(fds[1]);
	free(copy);
	return error;
}

int posix_lookup_begin(struct posix_wire *wire, const struct posix_address *address)
{
	struct lookup lookup = { 0 };

	memcpy(lookup.host, address->text + address->host_at, address->host_len);
	(void)snprintf(lookup.port, sizeof lookup.port, "%hu", (unsigned short)address->port);
	lookup_resolve(&lookup, AI_NUMERICHOST, &wire->found);
	if (wire->found.error == 0)
		return 0;
	if (lookup_start(wire, &lookup) == 0)
		return DTSS_E_AGAIN;
	lookup_resolve(&lookup, 0, &wire->found); /* Without a thread, blocking is better than never connecting. */
	posix_wire_disconnect(wire);
	return 0;
}

int posix_lookup_go_on(struct posix_wire *wire)
{
	ssize_t got = recv(wire->fd, &wire->found, sizeof wire->found, MSG_DONTWAIT);

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return DTSS_E_AGAIN;
	if (got != (ssize_t)sizeof wire->found) /* A local socket delivers such a short message in one piece. */
		wire->found.error = EAI_FAIL;
	posix_wire_disconnect(wire);
	return 0;
}
