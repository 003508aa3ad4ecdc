/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include "node/worker/local.h"

/* Drives a node with the real clock, and waits on its descriptors with poll(). */

int dtss_node_fd(const struct dtss_node *node)
{
	int store, transport;

	if (!node_is_own(node))
		return -1;
	store = node_store_fd(node);
	transport = node_transport_fd(node);
	if (store >= 0 && transport >= 0)
		return -1;
	return store >= 0 ? store : transport;
}

uint64_t dtss_node_fd_serial(const struct dtss_node *node)
{
	return node->linked->fd_serial;
}

/* Rounded up, so that the time has come when poll() returns. */
static int posix_wait_ms(const struct dtss_node *n, uint64_t end_ns)
{
	uint64_t next = dtss_node_next_ns(n), now = dtss_now().mono_ns, ms;

	if (next > end_ns)
		next = end_ns;
	if (next <= now)
		return 0;
	ms = (next - now - 1) / NS_PER_MS + 1;
	if (n->transport != NULL && node_transport_fd(n) < 0 && ms > NODE_BLIND_MS)
		ms = NODE_BLIND_MS;
	return ms < INT_MAX ? (int)ms : INT_MAX;
}

static int posix_wait(const struct dtss_node *n, int timeout_ms)
{
	struct pollfd fds[2];

	fds[0].fd = node_store_fd(n);
	fds[1].fd = node_transport_fd(n);
	fds[0].events = fds[1].events = POLLIN;
	fds[0].revents = fds[1].revents = 0;
	if (poll(fds, 2, timeout_ms) < 0 && errno != EINTR && errno != EAGAIN)
		return DTSS_E_IO;
	return 0;
}

/* A stop request no longer counts once dtss_node_stopping() has reported it, because such a program never takes it. */
static int posix_has_work(const struct dtss_node *n)
{
	const struct node_taken *taken = n->local->stops > 0 ? n->local->first : NULL;

	while (taken != NULL && (taken->stop != NODE_STOP_UNTOLD || taken->stop_polled))
		taken = taken->next;
	return taken != NULL || n->local->fresh != NULL;
}

/* A connected node has no events to announce an acknowledged outcome or a denial, so it reports each of those once. */
static int posix_news(struct dtss_node *n)
{
	int news = n->cfg.wire != NULL && n->local->news;

	n->local->news = 0;
	return n->ready.head != NULL || n->event_at < n->event_count || news;
}

static int posix_pause(struct dtss_node *n, uint64_t end_ns, struct dtss_time *ret_now)
{
	struct dtss_wire *wire = n->cfg.wire;
	uint64_t next = dtss_node_next_ns(n);
	int rc;

	if (wire != NULL && wire->ops->wait != NULL) {
		n->client->wait(n, next < end_ns ? next : end_ns, ret_now);
		return 0;
	}
	rc = posix_wait(n, posix_wait_ms(n, end_ns));
	*ret_now = dtss_now();
	return rc;
}

int dtss_node_run(struct dtss_node *node, int timeout_ms)
{
	struct dtss_time now = dtss_now();
	uint64_t end_ns = DTSS_NEVER;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (timeout_ms >= 0)
		end_ns = node_ns_after(now, (uint64_t)timeout_ms);
	for (;;) {
		node->will_wait = now.mono_ns < end_ns;
		rc = dtss_node_step(node, now);
		node->will_wait = 0;
		/* A task stays available until the caller takes it, so it would hide an error on every call. */
		if (posix_news(node) || (rc >= 0 && posix_has_work(node)))
			return 1;
		if (rc < 0 || now.mono_ns >= end_ns)
			return rc;
		rc = posix_pause(node, end_ns, &now);
		if (rc < 0)
			return rc;
	}
}
