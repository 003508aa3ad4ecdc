/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include "node/kernel/node.h"

/* Lets a blocking call wait for the descriptors of a node. */

int node_store_fd(const struct dtss_node *n)
{
	if (n->cfg.wire != NULL)
		return n->cfg.wire->ops->fd(n->cfg.wire);
	return n->store->ops->fd(n->store);
}

int node_transport_fd(const struct dtss_node *n)
{
	return n->transport != NULL ? n->transport->ops->fd(n->transport) : -1;
}

int node_posix_wait(struct dtss_node *n, struct node_patience *p, uint64_t until_ns, int transport)
{
	uint64_t ms = until_ns > p->now.mono_ns ? (until_ns - p->now.mono_ns - 1) / NS_PER_MS + 1 : 0, passed_ns;
	struct pollfd fds[2] = { { -1, POLLIN, 0 }, { -1, POLLIN, 0 } };

	fds[0].fd = node_store_fd(n);
	if (fds[0].fd < 0)
		return 0;
	fds[1].fd = transport ? node_transport_fd(n) : -1;
	if (transport && n->transport != NULL && fds[1].fd < 0 && ms > NODE_BLIND_MS)
		ms = NODE_BLIND_MS;
	if (p->real_ns == 0)
		p->real_ns = dtss_now().mono_ns;
	if ((poll(fds, 2, ms < INT_MAX ? (int)ms : INT_MAX) < 0 && errno != EINTR) || (fds[0].revents & POLLNVAL))
		return 0;
	passed_ns = dtss_now().mono_ns - p->real_ns;
	p->real_ns += passed_ns;
	p->now.mono_ns += passed_ns;
	p->now.wall_ns += (int64_t)passed_ns;
	return 1;
}
