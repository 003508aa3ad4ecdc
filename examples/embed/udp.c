/* SPDX-License-Identifier: MIT */
/*
 * A transport over UDP, with a scheduler and a worker that use it. Each file is a task, whose lines a worker counts.
 *
 *	udp scheduler [ADDRESS:]PORT FILE...
 *	udp worker [ADDRESS:]PORT NAME
 *
 * There is NO AUTHENTICATION or encryption: anyone who can reach the port can pose as a worker and read the tasks. The
 * address is therefore 127.0.0.1 by default.
 *
 * The transport never acknowledges or retransmits, because heartbeats recover from lost, duplicated and reordered
 * messages. It splits a large message into fragments, and loses the message if one is missing. Outside loopback, IP
 * splits each fragment further, so large tasks need a network that loses little.
 */
#include <arpa/inet.h>
#include <dtss.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	FRAGMENT_BYTES = 60000,
	FRAGMENTS_MAX = 6, /* A whole message must fit in a socket buffer, which Linux may limit to 416 KiB. */
	MESSAGE_BYTES_MAX = FRAGMENTS_MAX * FRAGMENT_BYTES,
	SPEC_BYTES_MAX = MESSAGE_BYTES_MAX - 1000, /* This leaves room for the other fields of an assignment. */
	PEERS_MAX = 256,
	READS_MAX = 64 /* The most datagrams that one poll reads, so that a flood cannot block the caller. */
};

/* A datagram is fragment "index" of the "count" fragments of message "number". Only the last may be short. */
struct datagram {
	unsigned char number, index, count;
	unsigned char data[FRAGMENT_BYTES];
};
#define HEADER_BYTES offsetof(struct datagram, data)

struct peer {
	char name[DTSS_NAME_LEN_MAX + 1];
	struct sockaddr_in address;
};

struct udp {
	struct dtss_transport base; /* Must be the first member. */
	int fd, is_scheduler;
	struct peer peers[PEERS_MAX]; /* A worker needs none, because its socket is connected. */
	size_t next_peer;
	unsigned char out[MESSAGE_BYTES_MAX], out_number;
	unsigned char in[MESSAGE_BYTES_MAX], in_number;
	unsigned in_missing; /* Bit i is set until fragment i of message in_number arrives. */
	size_t in_len;
	struct datagram received;
	struct dtss_message *message; /* It points into "in" or "received". */
};

static struct peer *find_peer(struct udp *u, const char *name)
{
	for (size_t i = 0; i < PEERS_MAX; i++)
		if (strcmp(u->peers[i].name, name) == 0)
			return &u->peers[i];
	return NULL;
}

/* Records where a worker is. In a full table it replaces the oldest entry, which returns with its next heartbeat. */
static const char *remember_peer(struct udp *u, const char *name, struct sockaddr_in address)
{
	struct peer *peer = find_peer(u, name);

	if (peer == NULL) {
		peer = &u->peers[u->next_peer++ % PEERS_MAX];
		snprintf(peer->name, sizeof peer->name, "%s", name);
	}
	peer->address = address;
	return peer->name;
}

static int udp_send(struct dtss_transport *transport, const char *name, const struct dtss_message *message)
{
	struct udp *u = (struct udp *)transport;
	const struct peer *peer = u->is_scheduler ? find_peer(u, name) : NULL;
	const struct sockaddr *to = peer != NULL ? (const struct sockaddr *)&peer->address : NULL;
	const size_t len = dtss_message_encode(message, u->out, sizeof u->out);
	struct datagram d;

	if (u->is_scheduler && peer == NULL)
		return DTSS_E_NOT_FOUND;
	if (len > sizeof u->out)
		return DTSS_E_TOO_BIG;
	d.number = u->out_number++;
	d.count = (unsigned char)((len + FRAGMENT_BYTES - 1) / FRAGMENT_BYTES);
	for (d.index = 0; d.index < d.count; d.index++) {
		const size_t offset = (size_t)d.index * FRAGMENT_BYTES;
		const size_t n = len - offset < FRAGMENT_BYTES ? len - offset : FRAGMENT_BYTES;

		memcpy(d.data, u->out + offset, n);
		if (sendto(u->fd, &d, HEADER_BYTES + n, 0, to, to != NULL ? sizeof peer->address : 0) < 0)
			return DTSS_E_FULL;
	}
	return 0;
}

/*
 * Adds the received fragment of n bytes, and returns 1 if that completes a valid message. Decoding verifies a checksum,
 * which rejects stray datagrams and mixed fragments of different messages.
 */
static int reassemble(struct udp *u, size_t n)
{
	const struct datagram *d = &u->received;
	const size_t offset = (size_t)d->index * FRAGMENT_BYTES;

	if (d->index >= d->count || d->count > FRAGMENTS_MAX)
		return 0;
	if (d->count == 1)
		return dtss_message_decode(d->data, n, dtss_mem_libc(), &u->message) == 0;
	if (d->number != u->in_number || u->in_missing == 0) {
		u->in_number = d->number;
		u->in_missing = (1u << d->count) - 1;
	}
	memcpy(u->in + offset, d->data, n);
	if (d->index == d->count - 1)
		u->in_len = offset + n;
	u->in_missing &= ~(1u << d->index);
	return u->in_missing == 0 && dtss_message_decode(u->in, u->in_len, dtss_mem_libc(), &u->message) == 0;
}

static int udp_poll(struct dtss_transport *transport, const struct dtss_message **ret_message, const char **ret_peer)
{
	struct udp *u = (struct udp *)transport;

	for (int i = 0; i < READS_MAX; i++) {
		struct sockaddr_in from;
		socklen_t from_len = sizeof from;
		const ssize_t n = recvfrom(u->fd, &u->received, sizeof u->received, 0, (void *)&from, &from_len);
		const char *name;

		dtss_message_free(u->message, dtss_mem_libc());
		u->message = NULL;
		if (n < 0)
			return 0; /* No datagram is waiting, or the scheduler is not running yet. */
		if ((size_t)n < HEADER_BYTES || !reassemble(u, (size_t)n - HEADER_BYTES))
			continue;
		/* Workers send only heartbeats. To authenticate a worker, verify here that it may use the name. */
		name = u->message->type == DTSS_MESSAGE_HEARTBEAT ? u->message->u.heartbeat.heartbeat.name : NULL;
		if (u->is_scheduler && name == NULL)
			continue;
		*ret_peer = u->is_scheduler ? remember_peer(u, name, from) : NULL;
		*ret_message = u->message;
		return 1;
	}
	return 0;
}

static int udp_fd(struct dtss_transport *transport)
{
	return ((struct udp *)transport)->fd;
}

static void udp_close(struct dtss_transport *transport)
{
	struct udp *u = (struct udp *)transport;

	dtss_message_free(u->message, dtss_mem_libc());
	close(u->fd);
	free(u);
}

/* Sets the socket's options, and binds or connects it. Returns -1 and sets errno on failure. */
static int udp_set_up(const struct udp *u, const struct sockaddr_in *address)
{
	const int buffer_bytes = 4 * MESSAGE_BYTES_MAX;

	if (fcntl(u->fd, F_SETFL, O_NONBLOCK) < 0 ||
	    setsockopt(u->fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes) < 0 ||
	    setsockopt(u->fd, SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof buffer_bytes) < 0)
		return -1;
	if (u->is_scheduler)
		return bind(u->fd, (const struct sockaddr *)address, sizeof *address);
	return connect(u->fd, (const struct sockaddr *)address, sizeof *address);
}

/* Opens the scheduler's end at an address, or a worker's end that sends to it. Returns NULL and sets errno on failure. */
static struct dtss_transport *udp_open(struct sockaddr_in address, int is_scheduler)
{
	static const struct dtss_transport_ops ops = { sizeof ops, "udp", udp_send, udp_poll, udp_fd, udp_close };
	struct udp *u = calloc(1, sizeof *u);

	if (u == NULL)
		return NULL;
	u->base.ops = &ops;
	u->is_scheduler = is_scheduler;
	u->fd = socket(AF_INET, SOCK_DGRAM, 0);
	if (u->fd < 0 || udp_set_up(u, &address) < 0) {
		udp_close(&u->base);
		return NULL;
	}
	return &u->base;
}

/* The transport ends here. The rest is a program that uses it. */

enum { HEARTBEAT_MS = 100 }; /* A lost message is repeated only after a heartbeat, so send them often. */

static int must(int rc)
{
	if (rc < 0) {
		fprintf(stderr, "udp: %s\n", dtss_strerror(rc));
		exit(1);
	}
	return rc;
}

static void submit_file(struct dtss_node *node, const char *path)
{
	static char text[SPEC_BYTES_MAX];
	struct dtss_task_spec spec = { .size = sizeof spec, .name = path, .payload = text };
	FILE *file = fopen(path, "rb");
	dtss_task_id id;

	spec.payload_len = file != NULL ? fread(text, 1, sizeof text, file) : 0;
	if (file == NULL || ferror(file) || fclose(file) != 0) {
		perror(path);
		exit(1);
	}
	/* The node ignores errors from send, and would repeat an oversized assignment for hours. Reject the task here. */
	must(dtss_spec_check(&spec, NULL));
	if (dtss_spec_encode(&spec, NULL, 0) > SPEC_BYTES_MAX) {
		fprintf(stderr, "%s: too large: this transport carries tasks of up to %d bytes\n", path,
			SPEC_BYTES_MAX);
		exit(1);
	}
	must(dtss_node_submit(node, dtss_now(), &spec, &id));
}

static int run_scheduler(struct dtss_transport *transport, char **files, int count)
{
	const struct dtss_config sched = { .size = sizeof sched, .heartbeat_ms = HEARTBEAT_MS };
	const struct dtss_node_config cfg = { .size = sizeof cfg, .transport = transport, .sched = &sched };
	int submitted = 0, finished = 0, failed = 0;
	struct dtss_event event;
	struct dtss_node *node;

	must(dtss_node_open(&node, &cfg, dtss_now()));
	while (finished < count) {
		if (submitted < count)
			submit_file(node, files[submitted++]);
		else
			must(dtss_node_run(node, -1));
		while (dtss_node_event(node, &event) == 1) {
			if (event.type != DTSS_EVENT_TASK || !dtss_task_state_terminal(event.to))
				continue;
			printf("task %llu %s\n", (unsigned long long)event.task, dtss_task_state_name(event.to));
			finished++;
			failed |= event.to != DTSS_TASK_SUCCEEDED;
		}
	}
	dtss_node_close(node); /* This closes the transport. */
	return failed;
}

/* This work is short. Run longer work in another thread, so that heartbeats continue, and handle DTSS_AGENT_STOP. */
static void count_lines(struct dtss_agent *agent, struct dtss_agent_start start)
{
	const struct dtss_outcome success = { .cause = DTSS_CAUSE_EXIT };
	struct dtss_task_spec *spec;
	size_t lines = 0;

	must(dtss_spec_decode_copy(start.spec, start.spec_len, dtss_mem_libc(), &spec));
	must(dtss_agent_started(agent, dtss_now(), start.fence));
	for (size_t i = 0; i < spec->payload_len; i++)
		lines += ((const char *)spec->payload)[i] == '\n';
	printf("%s: %zu lines\n", spec->name, lines);
	dtss_spec_free(spec, dtss_mem_libc());
	must(dtss_agent_ended(agent, dtss_now(), start.fence, &success));
}

/* Runs until it is killed, or until a newer worker takes its name. */
static int run_worker(struct dtss_transport *transport, const char *name)
{
	struct dtss_agent_config cfg = { .size = sizeof cfg, .name = name, .max_tasks = 4 };
	struct pollfd input = { .fd = transport->ops->fd(transport), .events = POLLIN };
	struct dtss_agent_action action = { .size = sizeof action };
	const struct dtss_message *message;
	struct dtss_agent *agent;
	const char *peer;
	int is_replaced = 0;

	cfg.incarnation = (uint64_t)dtss_now().wall_ns / 1000000;
	cfg.release = DTSS_RELEASE; /* Without this, the worker gets no task of more than 256 KiB. */
	cfg.heartbeat_ms = HEARTBEAT_MS;
	must(dtss_agent_create(&agent, &cfg, dtss_mem_libc()));
	while (!is_replaced) {
		const uint64_t now_ms = dtss_now().mono_ns / 1000000, due_ms = dtss_agent_next_ns(agent) / 1000000;
		const uint64_t wait_ms = due_ms > now_ms ? due_ms - now_ms : 0;

		poll(&input, 1, wait_ms < HEARTBEAT_MS ? (int)wait_ms + 1 : HEARTBEAT_MS);
		dtss_agent_tick(agent, dtss_now());
		while (transport->ops->poll(transport, &message, &peer) == 1)
			dtss_agent_message(agent, dtss_now(), message); /* A rejected message counts as lost. */
		while (dtss_agent_next_action(agent, &action)) {
			if (action.type == DTSS_AGENT_SEND)
				transport->ops->send(transport, NULL, action.u.message);
			else if (action.type == DTSS_AGENT_START)
				count_lines(agent, action.u.start);
			else if (action.type == DTSS_AGENT_STALE)
				is_replaced = 1;
		}
	}
	fprintf(stderr, "udp: a newer worker is named %s\n", name);
	dtss_agent_destroy(agent);
	transport->ops->close(transport);
	return 1;
}

/* Parses [ADDRESS:]PORT, and returns 1 if it is valid. */
static int parse_address(const char *text, struct sockaddr_in *ret)
{
	const char *colon = strchr(text, ':');
	char host[INET_ADDRSTRLEN + 1] = "127.0.0.1", *end;
	const long port = strtol(colon != NULL ? colon + 1 : text, &end, 10);

	if (colon != NULL)
		snprintf(host, sizeof host, "%.*s", (int)(colon - text), text);
	*ret = (struct sockaddr_in){ .sin_family = AF_INET, .sin_port = htons((uint16_t)port) };
	return *end == '\0' && port > 0 && port <= UINT16_MAX && inet_pton(AF_INET, host, &ret->sin_addr) == 1;
}

int main(int argc, char **argv)
{
	const int is_scheduler = argc >= 4 && strcmp(argv[1], "scheduler") == 0;
	const int is_worker = argc == 4 && strcmp(argv[1], "worker") == 0;
	struct dtss_transport *transport;
	struct sockaddr_in address;

	if (!(is_scheduler || is_worker) || !parse_address(argv[2], &address)) {
		fputs("usage: udp scheduler [ADDRESS:]PORT FILE...\n       udp worker [ADDRESS:]PORT NAME\n", stderr);
		return 2;
	}
	transport = udp_open(address, is_scheduler);
	if (transport == NULL) {
		perror(argv[2]);
		return 1;
	}
	(void)setvbuf(stdout, NULL, _IOLBF, 0);
	return is_scheduler ? run_scheduler(transport, argv + 3, argc - 3) : run_worker(transport, argv[3]);
}
