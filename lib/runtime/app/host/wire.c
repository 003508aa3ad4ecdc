/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>
#include "runtime/app/host/host.h"
#include "runtime/impl.h"

/* The application's connection to its host. The wire owns the host, so closing the wire stops it. */

#define HOST_STOP_MS 20000 /* for the last commit and the checkpoint of a private file */

#ifdef SOCK_CLOEXEC
#define PAIR_STREAM (SOCK_STREAM | SOCK_CLOEXEC)
#else
#define PAIR_STREAM SOCK_STREAM
#endif

static struct host *pair_host(struct dtss_wire *wire)
{
	return (struct host *)wire;
}

static int pair_dial(struct dtss_wire *wire, struct dtss_time now)
{
	struct host *host = pair_host(wire);
	int fds[2];

	(void)now;
	if (host->pid != getpid())
		return DTSS_E_FORKED;
	if (host->failure != 0)
		return host->failure == DTSS_E_REPLACED ? DTSS_E_REPLACED : DTSS_E_FAILED;
	if (socketpair(AF_UNIX, PAIR_STREAM, 0, fds) < 0)
		return DTSS_E_IO;
	(void)host_socket(fds[1]);
	if (write(host->control[1], &fds[1], sizeof fds[1]) < 0) {
		(void)close(fds[0]);
		(void)close(fds[1]);
		return DTSS_E_CLOSED;
	}
	host->wire_fd = host_socket(fds[0]);
	return 0;
}

static int pair_moved(ssize_t len, size_t *ret_len)
{
	*ret_len = len > 0 ? (size_t)len : 0;
	return len >= 0 || errno == EAGAIN || errno == EINTR ? 0 : DTSS_E_CLOSED;
}

static int pair_read(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	const ssize_t len = recv(pair_host(wire)->wire_fd, buf, cap, 0);

	return len == 0 ? DTSS_E_CLOSED : pair_moved(len, ret_len);
}

static int pair_write(struct dtss_wire *wire, const void *data, size_t len, size_t *ret_len)
{
	return pair_moved(send(pair_host(wire)->wire_fd, data, len, HOST_NOSIGNAL), ret_len);
}

static void pair_hang_up(struct dtss_wire *wire)
{
	struct host *host = pair_host(wire);

	if (host->wire_fd >= 0)
		(void)close(host->wire_fd);
	host->wire_fd = -1;
}

static int pair_fd(struct dtss_wire *wire)
{
	return pair_host(wire)->wire_fd;
}

static void pair_wait(struct dtss_wire *wire, int to_write, uint64_t until_ns, struct dtss_time *ret_now)
{
	struct pollfd fd = { pair_fd(wire), to_write ? POLLIN | POLLOUT : POLLIN, 0 };
	const uint64_t now_ns = dtss_now().mono_ns,
		       ms = until_ns > now_ns ? (until_ns - now_ns - 1) / NS_PER_MS + 1 : 0;

	(void)poll(&fd, 1, ms < INT_MAX ? (int)ms : INT_MAX);
	*ret_now = dtss_now();
}

static const char *pair_why(struct dtss_wire *wire)
{
	return pair_host(wire)->failure != 0 ? "the scheduler in this process has stopped because its store failed" :
					       "";
}

/* A forked child has a copy of the host without its thread. */
static void host_stop(struct host *host)
{
	const uint64_t until_ns = dtss_now().mono_ns + HOST_STOP_MS * NS_PER_MS;
	const pthread_t thread = host->thread;
	const int stop = -1;
	int freed[2] = { -1, -1 }, waits;

	if (host->pid != getpid())
		return;
	/* A thread that is stuck in a sync can be left behind, unless it uses the caller's store or transport. */
	waits = host->mark_fd >= 0 && host->transport == NULL && hub_pipe(freed) == 0;
	host->freed_fd = freed[1];
	while (write(host->control[1], &stop, sizeof stop) < 0)
		(void)poll(&(struct pollfd){ host->control[1], POLLOUT, 0 }, 1, -1);
	while (waits && dtss_now().mono_ns < until_ns)
		waits = poll(&(struct pollfd){ freed[0], POLLIN, 0 }, 1, 1000) <= 0;
	if (waits)
		(void)fprintf(stderr, "dtss: the disk is not responding; the store stays locked until it does\n");
	(void)(waits ? pthread_detach(thread) : pthread_join(thread, NULL));
	if (freed[0] >= 0)
		(void)close(freed[0]);
	else
		host_free(host);
}

static void pair_close(struct dtss_wire *wire)
{
	pair_hang_up(wire);
	host_stop(pair_host(wire));
}

static void member_wire_close(struct dtss_wire *wire)
{
	struct host *host = (struct host *)((const char *)wire->ops - offsetof(struct host, tcp_ops));

	host->tcp_close(wire);
	host_stop(host);
}

/* A member dials its own port, and follows the redirect to the leader as any client does. */
int host_wire_open(struct host *host, struct dtss_wire **ret_wire)
{
	static const struct dtss_wire_ops pair_ops = { .size = sizeof pair_ops,
						       .name = "pair",
						       .dial = pair_dial,
						       .read = pair_read,
						       .write = pair_write,
						       .hang_up = pair_hang_up,
						       .fd = pair_fd,
						       .wait = pair_wait,
						       .why = pair_why,
						       .close = pair_close };

	if (host->listener < 0) {
		host->wire.ops = &pair_ops;
		*ret_wire = &host->wire;
		return 0;
	}
	if (dtss_wire_open(ret_wire, host->own_url, host->token, NULL) < 0)
		return app_no_memory();
	host->tcp_ops = *(*ret_wire)->ops;
	host->tcp_close = host->tcp_ops.close;
	host->tcp_ops.close = member_wire_close;
	(*ret_wire)->ops = &host->tcp_ops;
	return 0;
}
