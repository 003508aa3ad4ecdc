/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "runtime/app/host/host.h"

/* Moves bytes between the socket of a client and the node. */

#define CLIENT_READS_MAX 16     /* in one round, so that one client cannot hold up the others */
#define CLIENT_REFUSAL_MS 60000 /* between two log lines about a client that is too old */

int host_socket(int fd)
{
	if (fd < 0)
		return fd;
	(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	(void)fcntl(fd, F_SETFL, O_NONBLOCK);
#ifdef SO_NOSIGPIPE
	(void)setsockopt(fd, SOL_SOCKET, SO_NOSIGPIPE, &(int){ 1 }, sizeof(int));
#endif
	return fd;
}

static int host_client_link(struct host *host, struct host_client *client)
{
	const struct dtss_guest_config config = { .size = sizeof config, .ctx = client };

	return dtss_guest_open(&client->guest, host->node, &config);
}

/* A client whose connection is refused dials again. */
void host_client_add(struct host *host, int fd, int is_local, struct dtss_time now)
{
	struct host_client *client = host->client_count < HOST_CLIENTS_MAX ? calloc(1, sizeof *client) : NULL;

	if (client == NULL || (is_local && host_client_link(host, client) < 0)) {
		free(client);
		(void)close(fd);
		return;
	}
	client->fd = fd;
	client->deadline_ns = is_local ? DTSS_NEVER : now.mono_ns + HOST_HEAD_MS * NS_PER_MS;
	host->clients[host->client_count++] = client;
}

/* A refused client may connect again every second. */
static void host_client_log_refusal(struct host *host, const struct host_client *client, struct dtss_time now)
{
	const char *refusal = client->guest != NULL ? dtss_guest_refusal(client->guest) : NULL;

	if (refusal == NULL || now.mono_ns < host->refusal_ns)
		return;
	(void)fprintf(stderr, "dtss: %s\n", refusal);
	host->refusal_ns = now.mono_ns + CLIENT_REFUSAL_MS * NS_PER_MS;
}

void host_client_drop(struct host *host, struct host_client *client, struct dtss_time now)
{
	if (client->fd < 0)
		return;
	(void)shutdown(client->fd, SHUT_RDWR); /* A forked child may have a copy of the descriptor. */
	(void)close(client->fd);
	host_client_log_refusal(host, client, now);
	dtss_guest_close(client->guest, now, DTSS_GUEST_AWAY);
	client->fd = -1;
	client->guest = NULL;
}

short host_client_events(const struct host_client *client)
{
	size_t len = 0;
	short events = 0;

	if (client->guest == NULL)
		return POLLIN;
	(void)dtss_guest_data(client->guest, &len);
	if (!dtss_guest_full(client->guest))
		events |= POLLIN;
	if (len > 0)
		events |= POLLOUT;
	return events;
}

/* Returns the number of bytes, 0 if there are none now, or -1 if the connection has ended. */
static ssize_t host_client_receive(const struct host_client *client, char *buffer, size_t cap)
{
	const ssize_t len = recv(client->fd, buffer, cap, 0);

	if (len < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	return len > 0 ? len : -1;
}

/* Returns -1 if the connection must be closed. */
static int host_client_read_head(struct host *host, struct host_client *client, struct dtss_time now)
{
	const ssize_t len =
		host_client_receive(client, client->head + client->head_len, HOST_HEAD_MAX - client->head_len);
	const char *rest;

	if (len < 0)
		return -1;
	client->head_len += (size_t)len;
	rest = strstr(client->head, "\r\n\r\n");
	if (rest == NULL)
		return client->head_len < HOST_HEAD_MAX ? 0 : -1;
	if (!host_respond(host, client) || host_client_link(host, client) < 0)
		return -1;
	rest += strlen("\r\n\r\n");
	client->deadline_ns = now.mono_ns + HOST_SILENCE_MS * NS_PER_MS;
	return dtss_guest_read(client->guest, now, rest, client->head_len - (size_t)(rest - client->head));
}

static int host_client_read_link(struct host *host, struct host_client *client, struct dtss_time now)
{
	ssize_t len = HOST_READ_BYTES;

	for (int i = 0; i < CLIENT_READS_MAX && len == HOST_READ_BYTES && !dtss_guest_full(client->guest); i++) {
		len = host_client_receive(client, host->buffer, HOST_READ_BYTES);
		if (len < 0 || dtss_guest_read(client->guest, now, host->buffer, (size_t)len) < 0)
			return -1;
		if (len > 0 && client->deadline_ns != DTSS_NEVER)
			client->deadline_ns = now.mono_ns + HOST_SILENCE_MS * NS_PER_MS;
	}
	return 0;
}

void host_client_read(struct host *host, struct host_client *client, struct dtss_time now)
{
	if (client->fd < 0)
		return;
	if ((client->guest == NULL ? host_client_read_head(host, client, now) :
				     host_client_read_link(host, client, now)) < 0)
		host_client_drop(host, client, now);
}

void host_client_write(struct host *host, struct host_client *client, struct dtss_time now)
{
	const void *data;
	ssize_t sent = 0;
	size_t len;
	int was_full;

	if (client->guest == NULL)
		return;
	was_full = dtss_guest_full(client->guest);
	data = dtss_guest_data(client->guest, &len);
	if (len > 0)
		sent = send(client->fd, data, len, HOST_NOSIGNAL);
	if (data == NULL || (sent < 0 && errno != EAGAIN && errno != EINTR)) {
		(void)host_client_read_link(host, client, now); /* Its last reports still count. */
		host_client_drop(host, client, now);
		return;
	}
	if (sent > 0)
		dtss_guest_written(client->guest, (size_t)sent);
	if (was_full && !dtss_guest_full(client->guest) && dtss_guest_read(client->guest, now, "", 0) < 0)
		host_client_drop(host, client, now);
}
