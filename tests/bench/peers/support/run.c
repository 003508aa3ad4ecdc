/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include "bench/bench.h"
#include "bench/peers/support/peer.h"
#include "bench/support/web.h"

#define TIMEOUT_S 30 /* for one response, and for the tasks of one cycle */

static void *line_main(void *arg)
{
	const struct timeval timeout = { .tv_sec = TIMEOUT_S };
	struct line *line = arg;
	unsigned batch = *(unsigned *)line->state;
	const struct peer *peer = line->server->peer;
	unsigned long long submitted = 0;

	line->state = NULL;
	line->number = (uint64_t)batch << 32; /* so that no payload comes twice at one server */
	line->fd = peer->own_connection ? -1 : web_connect(line->server->daemon.port);
	if (line->fd >= 0)
		setsockopt(line->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
	line->failed = (!peer->own_connection && line->fd < 0) || peer->open(line, batch) != 0;
	while (!line->failed && !atomic_load(&line->server->stop)) {
		line->deadline_ns = bench_ns() + TIMEOUT_S * UINT64_C(1000000000);
		line->failed = peer->cycle(line, batch) != 0;
		submitted += batch;
	}
	if (peer->close)
		peer->close(line);
	if (line->fd >= 0)
		close(line->fd);
	/* A task that stayed on the server would distort the next round. */
	if (!line->failed && atomic_load(&line->finished) != submitted) {
		(void)fprintf(stderr, "%s: connection %u finished %llu of %llu tasks\n", peer->system, line->index,
			      atomic_load(&line->finished), submitted);
		line->failed = 1;
	}
	return NULL;
}

void peer_load_start(struct peer_load *load, struct peer_server *server, unsigned batch, unsigned count)
{
	*load = (struct peer_load){ .server = server, .batch = batch, .count = count };
	atomic_store(&server->stop, 0);
	for (unsigned i = 0; i < count; i++) {
		struct line *line = bench_alloc(sizeof *line);

		line->server = server;
		line->index = i;
		line->state = &load->batch;
		load->lines[i] = line;
		bench_must(pthread_create(&load->threads[i], NULL, line_main, line) == 0 ? 0 : DTSS_E_NOMEM,
			   "a thread");
	}
}

uint64_t peer_load_finished(const struct peer_load *load)
{
	uint64_t finished = 0;

	for (unsigned i = 0; i < load->count; i++)
		finished += atomic_load(&load->lines[i]->finished);
	return finished;
}

int64_t peer_load_stop(struct peer_load *load)
{
	uint64_t finished = 0;
	int failed = 0;

	atomic_store(&load->server->stop, 1);
	for (unsigned i = 0; i < load->count; i++) {
		pthread_join(load->threads[i], NULL);
		finished += atomic_load(&load->lines[i]->finished);
		failed |= load->lines[i]->failed;
		free(load->lines[i]);
	}
	return failed ? -1 : (int64_t)finished;
}

struct measured peer_run(struct peer_server *server, unsigned batch, unsigned count, int ms)
{
	uint64_t server_ns = daemon_cpu_ns(&server->daemon), client_ns = bench_process_cpu_ns(getpid());
	uint64_t from_ns = bench_ns();
	struct peer_load load;
	int64_t done;

	peer_load_start(&load, server, batch, count);
	poll(NULL, 0, ms);
	done = peer_load_stop(&load);
	if (done <= 0)
		return (struct measured){ .tasks_per_s = (double)done };
	return (struct measured){ (double)done * 1e9 / (double)(bench_ns() - from_ns),
				  (double)(daemon_cpu_ns(&server->daemon) - server_ns) / (double)done,
				  (double)(bench_process_cpu_ns(getpid()) - client_ns) / (double)done, (uint64_t)done };
}
