/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "runtime/app/host/host.h"

/* The thread of a host. */

#define LOOP_TRANSPORT_MS 10 /* between two polls of a transport that has no descriptor */
#define LOOP_LEAVE_MS 2000   /* for a leader to store that it is leaving */
#define LOOP_WARN_MS 60000   /* between two log lines about a full disk */

enum { LOOP_CONTROL, LOOP_LISTENER, LOOP_STORE, LOOP_TRANSPORT, LOOP_CLIENTS };

static uint64_t host_earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void host_wait(struct host *host, struct pollfd *fds, uint64_t until_ns)
{
	const uint64_t now_ns = dtss_now().mono_ns;
	const int accepts = now_ns >= host->accept_ns;
	struct dtss_transport *transport = host->transport;
	uint64_t ms;

	until_ns = host_earlier(until_ns, dtss_node_next_ns(host->node));
	fds[LOOP_CONTROL] = (struct pollfd){ host->control[0], POLLIN, 0 };
	fds[LOOP_LISTENER] = (struct pollfd){ accepts ? host->listener : -1, POLLIN, 0 };
	fds[LOOP_STORE] = (struct pollfd){ host->store->ops->fd(host->store), POLLIN, 0 };
	fds[LOOP_TRANSPORT] = (struct pollfd){ transport != NULL ? transport->ops->fd(transport) : -1, POLLIN, 0 };
	if (!accepts)
		until_ns = host_earlier(until_ns, host->accept_ns);
	if (transport != NULL && fds[LOOP_TRANSPORT].fd < 0)
		until_ns = host_earlier(until_ns, now_ns + LOOP_TRANSPORT_MS * NS_PER_MS);
	for (size_t i = 0; i < host->client_count; i++) {
		const struct host_client *client = host->clients[i];

		fds[LOOP_CLIENTS + i] = (struct pollfd){ client->fd, host_client_events(client), 0 };
		until_ns = host_earlier(until_ns, client->deadline_ns);
	}
	ms = until_ns > now_ns ? (until_ns - now_ns - 1) / NS_PER_MS + 1 : 0;
	(void)poll(fds, (nfds_t)(LOOP_CLIENTS + host->client_count), (int)host_earlier(ms, INT_MAX));
}

static void host_read_control(struct host *host, struct dtss_time now)
{
	int fd;

	while (read(host->control[0], &fd, sizeof fd) == sizeof fd) {
		if (fd < 0)
			host->stopping = 1;
		else
			host_client_add(host, fd, 1, now);
	}
}

/* Returns 1 if the host has lost the leadership under which its clients connected. They must then look for the next leader. */
static int host_is_deposed(struct host *host)
{
	struct dtss_node_info info = { .size = sizeof info };
	const uint64_t before = host->epoch;

	if (host->listener < 0)
		return 0;
	dtss_node_info(host->node, &info);
	host->epoch = info.state == DTSS_NODE_LEADING ? info.epoch : 0;
	return before != 0 && host->epoch != before;
}

/* Logs a problem of the store, because no call may be waiting to report it. Returns 1 once the node has failed for good. */
static int host_has_failed(struct host *host, struct dtss_time now)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(host->node, &info);
	if (info.state == DTSS_NODE_FAILED && host->failure == 0) {
		const char *reason = dtss_node_failure(host->node);

		(void)fprintf(stderr, "dtss: the scheduler in this process has stopped because its store failed: %s\n",
			      reason != NULL ? reason : dtss_strerror(info.error));
		host->failure = info.error;
	} else if (info.error == DTSS_E_NOSPC && now.mono_ns >= host->warn_ns) {
		(void)fprintf(stderr, "dtss: the store refuses new data, so jobs may have to wait: %s\n",
			      dtss_strerror(info.error));
		host->warn_ns = now.mono_ns + LOOP_WARN_MS * NS_PER_MS;
	}
	return host->failure != 0;
}

static void host_log_losses(struct host *host, struct dtss_time now)
{
	const struct prune_losses *lost = dtss_private_losses(host->node), *old = &host->logged;

	if (now.mono_ns < host->losses_ns && !host->stopping && !lost->tasks == !old->tasks &&
	    !lost->keys == !old->keys && !lost->runs == !old->runs && !lost->logs == !old->logs)
		return;
	if (lost->tasks > old->tasks)
		(void)fprintf(stderr,
			      "dtss: store_bytes_max has removed unsuccessful jobs, which cannot be retried now "
			      "(%" PRIu64 ", most recently job %" PRIu64 ")\n",
			      lost->tasks - old->tasks, lost->last_task);
	if (lost->keys > old->keys)
		(void)fprintf(stderr,
			      "dtss: store_bytes_max has removed unexpired keys (%" PRIu64 "), "
			      "so repeated submissions can run again\n",
			      lost->keys - old->keys);
	if (lost->runs > old->runs)
		(void)fprintf(stderr,
			      "dtss: store_bytes_max has removed the oldest records of scheduled runs (%" PRIu64 ")\n",
			      lost->runs - old->runs);
	if (lost->logs > 0 && old->logs == 0)
		(void)fprintf(stderr, "dtss: the logs of some jobs are dropped to stay within "
				      "store_bytes_max; such jobs have the warning dropped_logs\n");
	host->logged = *lost;
	host->losses_ns = now.mono_ns + LOOP_WARN_MS * NS_PER_MS;
}

static void host_sweep(struct host *host, struct dtss_time now, int drop_all)
{
	size_t kept = 0;

	for (size_t i = 0; i < host->client_count; i++) {
		struct host_client *client = host->clients[i];

		if (client->fd >= 0 && !drop_all && now.mono_ns < client->deadline_ns) {
			host->clients[kept++] = client;
			continue;
		}
		host_client_drop(host, client, now);
		free(client);
	}
	host->client_count = kept;
}

static void host_round(struct host *host, uint64_t until_ns)
{
	struct pollfd fds[LOOP_CLIENTS + HOST_CLIENTS_MAX];
	struct dtss_answer answer = { .size = sizeof answer };
	struct dtss_time now;

	host_wait(host, fds, until_ns);
	now = dtss_now();
	for (size_t i = 0; i < host->client_count; i++)
		if (fds[LOOP_CLIENTS + i].revents & ~POLLOUT)
			host_client_read(host, host->clients[i], now);
	if (fds[LOOP_CONTROL].revents != 0)
		host_read_control(host, now);
	if (fds[LOOP_LISTENER].revents != 0)
		host_accept(host, now);
	(void)dtss_node_step(host->node, now); /* A node that has failed reports that in every response. */
	while (dtss_node_answer(host->node, &answer) == 1 || dtss_guest_next(host->node) != NULL)
		;
	for (size_t i = 0; i < host->client_count; i++)
		host_client_write(host, host->clients[i], now);
	host_log_losses(host, now);
	/* The application dials again, and so learns of a failure. In a cluster, it continues with another leader. */
	host_sweep(host, now, (host_has_failed(host, now) && host->listener < 0) || host_is_deposed(host));
}

void *host_run(void *arg)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct host *host = arg;
	uint64_t until_ns;
	int fd;

	while (!host->stopping)
		host_round(host, DTSS_NEVER);
	/* The application said goodbye before it stopped the host. That message returns its unstarted jobs. */
	host_round(host, 0);
	until_ns = dtss_now().mono_ns + LOOP_LEAVE_MS * NS_PER_MS;
	while (dtss_node_leave(host->node, dtss_now(), 0) > 0 && dtss_now().mono_ns < until_ns)
		host_round(host, until_ns);
	dtss_node_info(host->node, &info);
	host_mark_closing(host, info.error != 0);
	host_sweep(host, dtss_now(), 1);
	if ((fd = host->freed_fd) >= 0) {
		host_free(host);
		(void)!write(fd, "", 1); /* The reader may be gone, but this thread blocks SIGPIPE. */
		(void)close(fd);
	}
	return NULL;
}
