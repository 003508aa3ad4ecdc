/* SPDX-License-Identifier: MIT */
#include "common/memory.h"
#include "dtss-agent/daemon/daemon.h"

#include <unistd.h>
#include "dtss-agent/net/transport.h"

/* All that the agent waits for at once. */

static void daemon_add_fd(struct agent_daemon *d, size_t *count, int fd, short events)
{
	if (fd < 0)
		return;
	if (grow_array(&d->fds, &d->fds_cap, *count + 1, sizeof *d->fds) != 0)
		return; /* it is looked at after each wait */
	d->fds[(*count)++] = (struct curl_waitfd){ .fd = fd, .events = events };
}

static int daemon_stream_fd(const struct stream *s)
{
	return stream_wanted(s) ? s->fd : -1;
}

/* In the order in which they were added; what was not added may have something. */
static int daemon_ready(const struct agent_daemon *d, size_t count, size_t *at, int fd)
{
	if (*at < count && d->fds[*at].fd == fd)
		return d->fds[(*at)++].revents != 0;
	return fd >= 0;
}

static void daemon_waited(struct agent_daemon *d, size_t count)
{
	size_t at = 0;

	(void)daemon_ready(d, count, &at, d->signal_fd);
	if (daemon_ready(d, count, &at, d->attempts.steps_fd))
		steps_look(d->attempts.steps_fd);
	(void)daemon_ready(d, count, &at, watches_fd(&d->watches));
	(void)daemon_ready(d, count, &at, containers_fd(&d->containers));
	for (struct attempt *a = d->attempts.first; a; a = a->next) {
		a->streams[0].ready = daemon_ready(d, count, &at, daemon_stream_fd(&a->streams[0]));
		a->streams[1].ready = daemon_ready(d, count, &at, daemon_stream_fd(&a->streams[1]));
		a->exec_ready = daemon_ready(d, count, &at, a->exec_fd);
		(void)daemon_ready(d, count, &at, a->input.full ? a->input.fd : -1);
	}
}

void agent_daemon_wait(struct agent_daemon *d, uint64_t until_ns)
{
	uint64_t now_ns = dtss_now().mono_ns, wait_ms = 0;
	size_t count = 0;

	daemon_add_fd(d, &count, d->signal_fd, CURL_WAIT_POLLIN);
	daemon_add_fd(d, &count, d->attempts.steps_fd, CURL_WAIT_POLLIN);
	daemon_add_fd(d, &count, watches_fd(&d->watches), CURL_WAIT_POLLIN);
	daemon_add_fd(d, &count, containers_fd(&d->containers), CURL_WAIT_POLLIN);
	for (const struct attempt *a = d->attempts.first; a; a = a->next) {
		daemon_add_fd(d, &count, daemon_stream_fd(&a->streams[0]), CURL_WAIT_POLLIN);
		daemon_add_fd(d, &count, daemon_stream_fd(&a->streams[1]), CURL_WAIT_POLLIN);
		daemon_add_fd(d, &count, a->exec_fd, CURL_WAIT_POLLIN);
		daemon_add_fd(d, &count, a->input.full ? a->input.fd : -1, CURL_WAIT_POLLOUT);
	}
	daemon_add_fd(d, &count, d->transport->ops->fd(d->transport),
		      agent_transport_blocked(d->transport) ? CURL_WAIT_POLLIN | CURL_WAIT_POLLOUT : CURL_WAIT_POLLIN);
	if (until_ns > now_ns)
		wait_ms = (until_ns - now_ns) / NS_PER_MS + 1;
	if (curl_multi_poll(d->client.multi, d->fds, (unsigned)count, wait_ms < 60000 ? (int)wait_ms : 60000, NULL) !=
	    CURLM_OK)
		usleep(1000); /* only for want of memory: do not spin */
	daemon_waited(d, count);
}
