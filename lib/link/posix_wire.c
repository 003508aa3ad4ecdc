/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/check.h"
#include "link/posix_wire.h"
#include "link/replace.h"
#include <dtss/error.h>

#define SOCKET_SECURING_MS 10 /* A layer may make progress without an event on the socket. */

int posix_socket_prepare(int fd)
{
#ifndef SOCK_CLOEXEC
	if (fd >= 0)
		(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
#endif
#ifdef SO_NOSIGPIPE
	if (fd >= 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &(int){ 1 }, sizeof(int));
#endif
	return fd;
}

int posix_wire_say(struct posix_wire *wire, int error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(wire->why, sizeof wire->why, format, args);
	va_end(args);
	return error;
}

int posix_wire_fail(struct posix_wire *wire, int error, const char *reason)
{
	if (wire->is_file)
		return posix_wire_say(wire, error, "%s: %s", wire->path, reason);
	return posix_wire_say(wire, error, "%s://%s: %s", wire->list.secure ? "dtsss" : "dtss",
			      wire->list.all[wire->list.current].text, reason);
}

static int socket_moved(struct posix_wire *wire, ssize_t len, size_t *ret_len)
{
	if (len < 0 && errno != EAGAIN && errno != EWOULDBLOCK)
		return posix_wire_fail(wire, DTSS_E_CLOSED, "the connection was closed");
	*ret_len = len > 0 ? (size_t)len : 0;
	return 0;
}

static int socket_layer_result(struct posix_wire *wire, int rc)
{
	return rc < 0 ? posix_wire_fail(wire, rc, wire->layer->ops->why(wire->layer)) : 0;
}

int posix_wire_read(struct posix_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	ssize_t len;

	if (wire->layer != NULL)
		return socket_layer_result(wire, wire->layer->ops->read(wire->layer, buf, cap, ret_len));
	do
		len = recv(wire->fd, buf, cap, MSG_DONTWAIT);
	while (len < 0 && errno == EINTR);
	if (len == 0)
		return posix_wire_fail(wire, DTSS_E_CLOSED, "the connection was closed");
	return socket_moved(wire, len, ret_len);
}

int posix_wire_write(struct posix_wire *wire, const void *data, size_t size, size_t *ret_len)
{
	ssize_t len;

	if (wire->layer != NULL)
		return socket_layer_result(wire, wire->layer->ops->write(wire->layer, data, size, ret_len));
	do
		len = send(wire->fd, data, size, MSG_DONTWAIT | MSG_NOSIGNAL);
	while (len < 0 && errno == EINTR);
	return socket_moved(wire, len, ret_len);
}

void posix_wire_disconnect(struct posix_wire *wire)
{
	if (wire->layer != NULL)
		wire->layer->ops->hang_up(wire->layer);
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

#ifdef __linux__
#define STARTS_MAX 1
#else
#define STARTS_MAX 5
#endif

/* Somebody serves the file, or is made to: one that has just ended is followed by another. */
static int socket_dial_file(struct posix_wire *wire, struct dtss_time now)
{
	int rc;

	if (wire->state == POSIX_UPGRADING)
		return posix_upgrade_go_on(wire);
	rc = posix_unix_connect(wire);
	/* On macOS, a full backlog also refuses a connection. dtssd --for then waits until the backlog has room. */
	for (int starts = 0; rc == DTSS_E_NOT_FOUND && starts < STARTS_MAX; starts++) {
		rc = posix_start(wire);
		if (rc < 0)
			return rc;
		rc = posix_unix_connect(wire);
	}
	if (rc == DTSS_E_NOT_FOUND)
		rc = DTSS_E_CLOSED; /* it was served, and has been killed since: the next call begins another */
	if (rc == 0 && wire->token[0] != '\0') /* Only HTTP can carry a token. */
		return posix_upgrade_begin(wire, now);
	if (rc == 0)
		wire->state = POSIX_UP;
	return rc;
}

static int socket_dial(struct dtss_wire *base, struct dtss_time now)
{
	struct posix_wire *wire = (struct posix_wire *)base;
	int rc;

	wire->why[0] = '\0';
	if (wire->bad_token)
		rc = posix_wire_say(wire, DTSS_E_INVALID, "DTSS_TOKEN: expected one line of at most 2047 bytes");
	else
		rc = wire->is_file ? socket_dial_file(wire, now) : posix_round_dial(wire, now);
	if (rc == DTSS_E_AGAIN)
		return rc;
	(void)snprintf(wire->verdict, sizeof wire->verdict, "%s", rc < 0 ? wire->why : "");
	wire->last_rejection = rc < 0 ? wire->rejection : 0;
	wire->rejection = 0;
	if (rc < 0)
		socket_hang_up(base);
	return rc;
}

static int socket_read(struct dtss_wire *base, void *buf, size_t cap, size_t *ret_len)
{
	struct posix_wire *wire = (struct posix_wire *)base;

	return wire->state == POSIX_UP && posix_wire_read(wire, buf, cap, ret_len) == 0 ? 0 : socket_closed(wire);
}

static int socket_write(struct dtss_wire *base, const void *data, size_t size, size_t *ret_len)
{
	struct posix_wire *wire = (struct posix_wire *)base;

	return wire->state == POSIX_UP && posix_wire_write(wire, data, size, ret_len) == 0 ? 0 : socket_closed(wire);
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
		ms = (until_ns - now_ns - 1) / NS_PER_MS + 1;
	if (wire->state == POSIX_SECURING && ms > SOCKET_SECURING_MS)
		ms = SOCKET_SECURING_MS;
	(void)poll(&fd, 1, ms < INT_MAX ? (int)ms : INT_MAX);
	*ret_now = dtss_now();
}

static const char *socket_why(struct dtss_wire *base)
{
	return ((const struct posix_wire *)base)->verdict;
}

static void socket_close(struct dtss_wire *base)
{
	struct posix_wire *wire = (struct posix_wire *)base;

	socket_hang_up(base);
	if (wire->layer != NULL)
		wire->layer->ops->close(wire->layer);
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

static uint32_t socket_reason(struct dtss_wire *base)
{
	return ((const struct posix_wire *)base)->last_rejection;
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
						 socket_members,
						 socket_reason };

int link_is_file(const struct dtss_wire *wire)
{
	return wire->ops == &socket_ops && ((const struct posix_wire *)wire)->is_file;
}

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

static int socket_token_fits(const char *token, size_t len)
{
	return len < POSIX_TEXT_MAX / 2 && strcspn(token, "\r\n") >= len;
}

/* A variable that was filled from a file may end with a line break. */
static void socket_keep_token(struct posix_wire *wire, const char *given)
{
	const char *token = given != NULL ? given : getenv("DTSS_TOKEN");
	size_t len = token != NULL ? strlen(token) : 0;

	while (len > 0 && strchr(" \t\r\n", token[len - 1]) != NULL)
		len--;
	wire->bad_token = len > 0 && !socket_token_fits(token, len);
	if (len > 0 && !wire->bad_token)
		memcpy(wire->token, token, len);
}

int dtss_wire_open(struct dtss_wire **ret_wire, const char *path, const char *token, const struct dtss_mem *mem)
{
	struct posix_wire *wire;
	int secure = 0;
	size_t scheme = posix_list_scheme(path, &secure);

	DTSS_ASSERT(ret_wire != NULL);
	if (path[scheme] == '\0' || strlen(path) >= sizeof wire->path ||
	    (token != NULL && !socket_token_fits(token, strlen(token))))
		return DTSS_E_INVALID;
	mem = mem != NULL ? mem : dtss_mem_libc();
	wire = mem->alloc(mem->ctx, sizeof *wire);
	if (wire == NULL)
		return DTSS_E_NOMEM;
	memset(wire, 0, sizeof *wire);
	wire->base.ops = &socket_ops;
	wire->mem = mem;
	wire->fd = -1;
	wire->is_file = scheme == 0;
	wire->list.secure = secure;
	socket_keep_path(wire, path);
	socket_keep_token(wire, token);
	*ret_wire = &wire->base;
	return 0;
}

int dtss_wire_open_layer(struct dtss_wire **ret_wire, const char *path, const char *token, struct dtss_layer *layer,
			 const struct dtss_mem *mem)
{
	int rc = layer->ops->size < sizeof *layer->ops ? DTSS_E_INVALID : dtss_wire_open(ret_wire, path, token, mem);

	if (rc == 0 && ((struct posix_wire *)*ret_wire)->list.secure)
		((struct posix_wire *)*ret_wire)->layer = layer;
	else
		layer->ops->close(layer);
	return rc;
}
