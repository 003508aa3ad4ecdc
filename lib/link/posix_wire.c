/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/check.h"
#include "link/posix_wire.h"
#include <dtss/error.h>

int posix_wire_say(struct posix_wire *wire, int error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(wire->why, sizeof wire->why, format, args);
	va_end(args);
	return error;
}

void posix_wire_disconnect(struct posix_wire *wire)
{
	if (wire->fd >= 0)
		(void)close(wire->fd);
	wire->fd = -1;
	wire->state = POSIX_DOWN;
}

static void socket_hang_up(struct dtss_wire *base)
{
	posix_wire_disconnect((struct posix_wire *)base);
}

/* A scheduler that closes a link is alive or quick to refuse, so the next round can start with it. */
static int socket_closed(struct posix_wire *wire)
{
	wire->list.first = wire->list.current;
	return DTSS_E_CLOSED;
}

/* Somebody serves the file, or is made to: one that has just ended is followed by another. */
static int socket_dial_file(struct posix_wire *wire)
{
	int rc = posix_unix_connect(wire);

	if (rc == DTSS_E_NOT_FOUND) {
		rc = posix_start(wire);
		if (rc < 0)
			return rc;
		rc = posix_unix_connect(wire);
		if (rc == DTSS_E_NOT_FOUND)
			rc = DTSS_E_CLOSED; /* it was served, and has been killed since: the next call begins another */
	}
	if (rc == 0)
		wire->state = POSIX_UP;
	return rc;
}

static int socket_dial(struct dtss_wire *base, struct dtss_time now)
{
	struct posix_wire *wire = (struct posix_wire *)base;
	int rc;

	wire->why[0] = '\0';
	rc = wire->is_file ? socket_dial_file(wire) : posix_round_dial(wire, now);
	if (rc < 0 && rc != DTSS_E_AGAIN)
		socket_hang_up(base);
	return rc;
}

static int socket_read(struct dtss_wire *base, void *buf, size_t cap, size_t *ret_len)
{
	struct posix_wire *wire = (struct posix_wire *)base;
	ssize_t len;

	do
		len = recv(wire->fd, buf, cap, MSG_DONTWAIT);
	while (len < 0 && errno == EINTR);
	if (len == 0 || (len < 0 && errno != EAGAIN && errno != EWOULDBLOCK))
		return socket_closed(wire);
	*ret_len = len > 0 ? (size_t)len : 0;
	return 0;
}

static int socket_write(struct dtss_wire *base, const void *data, size_t size, size_t *ret_len)
{
	struct posix_wire *wire = (struct posix_wire *)base;
	ssize_t len;

	do
		len = send(wire->fd, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
	while (len < 0 && errno == EINTR);
	if (len < 0 && errno != EAGAIN && errno != EWOULDBLOCK)
		return socket_closed(wire);
	*ret_len = len > 0 ? (size_t)len : 0;
	return 0;
}

static int socket_fd(struct dtss_wire *base)
{
	return ((const struct posix_wire *)base)->fd;
}

static void socket_wait(struct dtss_wire *base, int to_write, uint64_t until_ns, struct dtss_time *ret_now)
{
	const struct posix_wire *wire = (const struct posix_wire *)base;
	uint64_t now_ns = dtss_now().mono_ns, ms = 0;
	struct pollfd fd;

	fd.fd = wire->fd; /* -1 is skipped */
	fd.events = (short)(POLLIN | (to_write || wire->state == POSIX_CONNECTING ? POLLOUT : 0));
	fd.revents = 0;
	if (until_ns > now_ns)
		ms = (until_ns - now_ns - 1) / POSIX_NS_PER_MS + 1;
	(void)poll(&fd, 1, ms < INT_MAX ? (int)ms : INT_MAX);
	*ret_now = dtss_now();
}

static const char *socket_why(struct dtss_wire *base)
{
	return ((const struct posix_wire *)base)->why;
}

static void socket_close(struct dtss_wire *base)
{
	struct posix_wire *wire = (struct posix_wire *)base;

	socket_hang_up(base);
	wire->mem->release(wire->mem->ctx, wire, sizeof *wire);
}

static int socket_can_fail_over(struct dtss_wire *base)
{
	return posix_round_can_fail_over((const struct posix_wire *)base);
}

static void socket_members(struct dtss_wire *base, const char *const *urls, size_t count, uint64_t *ret_denied_ns)
{
	posix_list_members(&((struct posix_wire *)base)->list, urls, count, ret_denied_ns);
}

static const struct dtss_wire_ops socket_ops = { sizeof(struct dtss_wire_ops),
						 "socket",
						 socket_dial,
						 socket_read,
						 socket_write,
						 socket_hang_up,
						 socket_fd,
						 socket_wait,
						 socket_why,
						 socket_close,
						 socket_can_fail_over,
						 socket_members };

/* A program that changes its directory must find the same store when it dials again. */
static void socket_keep_path(struct posix_wire *wire, const char *path)
{
	size_t at = 0, size = strlen(path) + 1;

	if (wire->is_file && path[0] != '/' && getcwd(wire->path, sizeof wire->path - size) != NULL) {
		at = strlen(wire->path);
		if (at > 1)
			wire->path[at++] = '/';
	}
	memcpy(wire->path + at, path, size);
}

int dtss_wire_open(struct dtss_wire **ret_wire, const char *path, const char *token, const struct dtss_mem *mem)
{
	struct posix_wire *wire;
	int is_file = strncmp(path, POSIX_SCHEME, strlen(POSIX_SCHEME)) != 0;

	DTSS_ASSERT(ret_wire != NULL);
	if (!is_file)
		path += strlen(POSIX_SCHEME);
	if (path[0] == '\0' || strlen(path) >= sizeof wire->path ||
	    (token != NULL && (strlen(token) >= sizeof wire->token / 2 || strpbrk(token, "\r\n") != NULL)))
		return DTSS_E_INVALID;
	mem = mem != NULL ? mem : dtss_mem_libc();
	wire = mem->alloc(mem->ctx, sizeof *wire);
	if (wire == NULL)
		return DTSS_E_NOMEM;
	memset(wire, 0, sizeof *wire);
	wire->base.ops = &socket_ops;
	wire->mem = mem;
	wire->fd = -1;
	wire->is_file = is_file;
	socket_keep_path(wire, path);
	if (token != NULL)
		memcpy(wire->token, token, strlen(token) + 1);
	*ret_wire = &wire->base;
	return 0;
}
