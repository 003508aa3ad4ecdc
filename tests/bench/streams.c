/* SPDX-License-Identifier: MIT */
#include "bench/bench.h"

#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "bench/peers/support/peer.h"

/*
 * The durable cycle of bench-peers (submit, take, finish) on one scheduler, with 200 open event streams and without any in turn.
 *
 *	coalesced   the form that the web UI uses
 *	filtered    each stream follows one task
 *	full        each stream asks for every event
 */
#define STREAMS 200
#define ROUNDS 7
#define ROUND_MS 1000
#define WARM_MS 300 /* The scheduler needs two ticks to notice that it is busy. */
#define QUICK_MS 20
#define SECONDS 20.0
#define TIMEOUT_NS UINT64_C(30000000000)

extern const struct peer peers_linked[];

static const struct kind {
	const char *name, *query;
} kinds[] = { { "coalesced", "coalesce=1" }, { "filtered", "task=1" }, { "full", "" } };

struct side {
	struct peer_server *server;
	const char *query; /* NULL: no streams */
	unsigned batch;
	int is_quick;
	struct pollfd fds[STREAMS];
	size_t count;
	uint64_t bytes;
	struct bench_way cpu;       /* Its figures are the server's CPU time per task. */
	struct bench_samples rates; /* bytes a second, of all streams */
};

/* Returns 0 once the response has begun, or -1. */
static int stream_open(struct side *side)
{
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons((uint16_t)side->server->daemon.port),
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char status[sizeof "HTTP/1.1 200" - 1];

	if (fd < 0)
		return -1;
	side->fds[side->count++] = (struct pollfd){ .fd = fd, .events = POLLIN };
	if (connect(fd, (const struct sockaddr *)&to, sizeof to) != 0 ||
	    dprintf(fd, "GET /api/v2/events?%s HTTP/1.1\r\nHost: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n",
		    side->query) < 0 ||
	    recv(fd, status, sizeof status, MSG_WAITALL) != sizeof status)
		return -1;
	return memcmp(status, "HTTP/1.1 200", sizeof status) == 0 ? 0 : -1;
}

/* Discards what the streams send, for ms and until a further task has finished. Returns 0, or -1 if a stream has ended. */
static int streams_read(struct side *side, const struct peer_load *load, int ms)
{
	const uint64_t start_ns = bench_ns(), tasks = peer_load_finished(load);
	static char discarded[1 << 20];

	while (bench_ns() - start_ns < (uint64_t)ms * 1000000 || peer_load_finished(load) == tasks) {
		if (bench_ns() - start_ns > TIMEOUT_NS)
			return -1;
		poll(NULL, 0,
		     10); /* Waking for each write would take CPU time that real readers have on other machines. */
		poll(side->fds, side->count, 0);
		for (size_t i = 0; i < side->count; i++) {
			const ssize_t len = side->fds[i].revents ?
						    recv(side->fds[i].fd, discarded, sizeof discarded, MSG_TRUNC) :
						    0;

			if (side->fds[i].revents && len <= 0)
				return -1;
			side->bytes += (uint64_t)len;
		}
	}
	return 0;
}

static double once(void *ctx)
{
	struct side *side = ctx;
	uint64_t tasks, from_ns, cpu_ns;
	struct peer_load load;
	double seconds;
	int rc = 0;

	while (side->query && rc == 0 && side->count < STREAMS)
		rc = stream_open(side);
	peer_load_start(&load, side->server, side->batch, side->is_quick ? 2 : PEER_LINES_MAX);
	rc = rc ? rc : streams_read(side, &load, side->is_quick ? 0 : WARM_MS);
	side->bytes = 0;
	tasks = peer_load_finished(&load);
	from_ns = bench_ns();
	cpu_ns = daemon_cpu_ns(&side->server->daemon);
	rc = rc ? rc : streams_read(side, &load, side->is_quick ? QUICK_MS : ROUND_MS);
	tasks = peer_load_finished(&load) - tasks;
	seconds = (double)(bench_ns() - from_ns) / 1e9;
	bench_add(&side->cpu.figures, (double)(daemon_cpu_ns(&side->server->daemon) - cpu_ns) / (double)tasks);
	bench_add(&side->rates, (double)side->bytes / seconds);
	while (side->count > 0)
		close(side->fds[--side->count].fd);
	if (peer_load_stop(&load) < 0)
		rc = -1;
	if (side->query && !side->is_quick)
		poll(NULL, 0, 1200); /* Within this time the scheduler notices that the readers have left. */
	return rc == 0 ? (double)tasks / seconds : -1;
}

static int compare(struct bench_run *run, struct peer_server *server, const struct kind *kind, unsigned batch)
{
	struct side none = { .server = server, .batch = batch, .is_quick = bench_quick(run) }, open = none;
	struct bench_way ways[2] = { { .once = once, .ctx = &none }, { .once = once, .ctx = &open } };
	int rc;

	open.query = kind->query;
	rc = bench_interleave(run, ways, 2, ROUNDS, SECONDS);
	if (rc == 0) {
		bench_row(run);
		bench_text(run, "case", kind->name);
		bench_count(run, "batch", batch);
		bench_figure(run, "none_tasks_per_s", bench_median(&ways[0].figures));
		bench_figure(run, "tasks_per_s", bench_median(&ways[1].figures));
		bench_figure(run, "ratio_none", bench_ratio(&ways[1], &ways[0]));
		bench_figure(run, "ratio_cpu_none", bench_ratio(&none.cpu, &open.cpu));
		bench_figure(run, "stream_bytes_per_s", bench_median(&open.rates) / STREAMS);
	}
	for (int i = 0; i < 2; i++) {
		struct side *side = ways[i].ctx;

		bench_samples_fini(&ways[i].figures);
		bench_samples_fini(&side->cpu.figures);
		bench_samples_fini(&side->rates);
	}
	return rc == 0 ? 0 : bench_fail(run, "a stream or a link failed");
}

static int streams(struct bench_run *run)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < sizeof kinds / sizeof kinds[0]; i++) {
		struct peer_server server = { .peer = peers_linked };

		if (!bench_case(run, kinds[i].name))
			continue;
		if (daemon_dtssd(&server.daemon, "sqlite", NULL) != 0)
			return bench_fail(run, "dtssd did not start");
		rc = compare(run, &server, &kinds[i], 1);
		if (rc == 0 && !bench_quick(run))
			rc = compare(run, &server, &kinds[i], PEER_BATCH_MAX);
		daemon_dtssd_stop(&server.daemon);
	}
	return rc;
}

const struct bench bench_streams = { "streams", "durable throughput with 200 open event streams and without any",
				     "coalesced filtered full", streams };
