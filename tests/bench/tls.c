/* SPDX-License-Identifier: MIT */
#include "bench/bench.h"

#include <poll.h>
#include "bench/peers/support/peer.h"
#include "bench/support/secure.h"

/* The durable cycle of bench-peers (submit, take, finish), over plain links and over TLS links in turn. */
#define ROUNDS 7
#define ROUND_MS 300
#define QUICK_MS 20
#define SECONDS 5.0
#define TIMEOUT_NS UINT64_C(30000000000)

extern const struct peer peers_linked[];

struct side {
	struct peer_server server;
	unsigned batch, links;
	int ms;
	double server_cpu_ns; /* per task, in the last round */
};

/* Returns 0 once the links have finished count tasks in all, and each of them one; -1 after a timeout. */
static int await_tasks(const struct peer_load *load, uint64_t count)
{
	uint64_t until_ns = bench_ns() + TIMEOUT_NS;

	for (unsigned i = 0; i < load->count;) {
		if (bench_ns() > until_ns)
			return -1;
		if (atomic_load(&load->lines[i]->finished) > 0 && peer_load_finished(load) >= count)
			i++;
		else
			poll(NULL, 0, 1);
	}
	return 0;
}

/* The handshakes are not measured, because a link lasts much longer than a round. */
static double once(void *ctx)
{
	struct side *side = ctx;
	uint64_t tasks, from_ns, cpu_ns;
	struct peer_load load;
	double per_s;
	int rc;

	peer_load_start(&load, &side->server, side->batch, side->links);
	rc = await_tasks(&load, 0);
	tasks = peer_load_finished(&load);
	from_ns = bench_ns();
	cpu_ns = daemon_cpu_ns(&side->server.daemon);
	poll(NULL, 0, side->ms);
	rc = rc ? rc : await_tasks(&load, tasks + 1);
	tasks = peer_load_finished(&load) - tasks;
	per_s = (double)tasks * 1e9 / (double)(bench_ns() - from_ns);
	side->server_cpu_ns = (double)(daemon_cpu_ns(&side->server.daemon) - cpu_ns) / (double)tasks;
	return peer_load_stop(&load) < 0 || rc != 0 ? -1 : per_s;
}

static int compare(struct bench_run *run, struct side sides[2], unsigned batch, unsigned links)
{
	struct bench_way ways[2] = { { .once = once, .ctx = &sides[0] }, { .once = once, .ctx = &sides[1] } };
	int rc;

	for (int i = 0; i < 2; i++) {
		sides[i].batch = batch;
		sides[i].links = links;
		sides[i].ms = bench_quick(run) ? QUICK_MS : ROUND_MS;
	}
	rc = bench_interleave(run, ways, 2, ROUNDS, SECONDS);
	if (rc == 0) {
		bench_row(run);
		bench_count(run, "links", links);
		bench_count(run, "batch", batch);
		bench_figure(run, "plain_tasks_per_s", bench_median(&ways[0].figures));
		bench_figure(run, "tls_tasks_per_s", bench_median(&ways[1].figures));
		bench_figure(run, "ratio_plain", bench_ratio(&ways[1], &ways[0]));
		bench_figure(run, "plain_cpu_ns", sides[0].server_cpu_ns);
		bench_figure(run, "tls_cpu_ns", sides[1].server_cpu_ns);
	}
	bench_samples_fini(&ways[0].figures);
	bench_samples_fini(&ways[1].figures);
	return rc == 0 ? 0 : bench_fail(run, "a link failed");
}

static int tls(struct bench_run *run)
{
	struct side sides[2] = { { .server.peer = peers_linked }, { .server.peer = peers_linked } };
	int rc = secure_dtssd(&sides[1].server.daemon, "");

	if (rc == DTSS_E_UNSUPPORTED)
		return secure_skip(run);
	if (rc != 0 || daemon_dtssd(&sides[0].server.daemon, "sqlite", NULL) != 0) {
		daemon_dtssd_stop(&sides[1].server.daemon);
		return bench_fail(run, "dtssd did not start");
	}
	rc = compare(run, sides, 1, 1);
	if (rc == 0 && !bench_quick(run))
		rc = compare(run, sides, 1, PEER_LINES_MAX);
	if (rc == 0)
		rc = compare(run, sides, PEER_BATCH_MAX, bench_quick(run) ? 2 : PEER_LINES_MAX);
	daemon_dtssd_stop(&sides[0].server.daemon);
	daemon_dtssd_stop(&sides[1].server.daemon);
	return rc;
}

const struct bench bench_tls = { "tls", "durable throughput over TLS links and over plain links", NULL, tls };
