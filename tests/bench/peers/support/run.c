/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include "bench/bench.h"
#include "bench/peers/support/peer.h"
#include "bench/support/web.h"

#define TIMEOUT_S 30 /* for one response */

static void *line_main(void *arg)
{
	const struct timeval timeout = { .tv_sec = TIMEOUT_S };
	struct line *line = arg;
	unsigned batch = *(unsigned *)line->state;
	const struct peer *peer = line->server->peer;

	line->state = NULL;
	line->number = (uint64_t)batch << 32; /* so that no payload comes twice at one server */
	line->fd = peer->own_connection ? -1 : web_connect(line->server->daemon.port);
	if (line->fd >= 0)
		setsockopt(line->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
	line->failed = (!peer->own_connection && line->fd < 0) || peer->open(line, batch) != 0;
	while (!line->failed && !atomic_load(&line->server->stop))
		line->failed = peer->cycle(line, batch) != 0;
	if (peer->close)
		peer->close(line);
	if (line->fd >= 0)
		close(line->fd);
	return NULL;
}

struct measured peer_run(struct peer_server *server, unsigned batch, unsigned count, int ms)
{
	struct line *lines[PEER_LINES_MAX];
	pthread_t threads[PEER_LINES_MAX];
	unsigned state[PEER_LINES_MAX];
	uint64_t server_ns = daemon_cpu_ns(&server->daemon), client_ns = bench_process_cpu_ns(getpid());
	uint64_t from_ns = bench_ns(), done = 0;
	int failed = 0;

	atomic_store(&server->stop, 0);
	for (unsigned i = 0; i < count; i++) {
		lines[i] = bench_alloc(sizeof *lines[i]);
		lines[i]->server = server;
		lines[i]->index = i;
		state[i] = batch;
		lines[i]->state = &state[i];
		bench_must(pthread_create(&threads[i], NULL, line_main, lines[i]) == 0 ? 0 : DTSS_E_NOMEM, "a thread");
	}
	poll(NULL, 0, ms);
	atomic_store(&server->stop, 1);
	for (unsigned i = 0; i < count; i++) {
		pthread_join(threads[i], NULL);
		done += atomic_load(&lines[i]->finished);
		failed |= lines[i]->failed;
		free(lines[i]);
	}
	if (failed || done == 0)
		return (struct measured){ .tasks_per_s = -failed };
	return (struct measured){ (double)done * 1e9 / (double)(bench_ns() - from_ns),
				  (double)(daemon_cpu_ns(&server->daemon) - server_ns) / (double)done,
				  (double)(bench_process_cpu_ns(getpid()) - client_ns) / (double)done, done };
}
