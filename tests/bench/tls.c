/* SPDX-License-Identifier: MIT */
#include "bench/bench.h"

#include "bench/peers/support/peer.h"
#include "bench/support/secure.h"

/* The durable cycle of bench-peers (submit, take, finish), over plain links and over TLS links in turn. */
#define ROUNDS 7
#define ROUND_MS 300
#define QUICK_MS 20
#define SECONDS 5.0

extern const struct peer peers_linked[];

struct side {
	struct peer_server server;
	unsigned batch, links;
	int ms;
	double server_cpu_ns; /* per task, in the last round */
};

/* On a busy machine, a short round may end before its first cycle has begun. */
static double once(void *ctx)
{
	struct side *side = ctx;
	struct measured m = { 0 };

	for (int ms = side->ms; m.tasks == 0 && m.tasks_per_s >= 0; ms *= 2)
		m = peer_run(&side->server, side->batch, side->links, ms);
	side->server_cpu_ns = m.server_cpu_ns;
	return m.tasks_per_s;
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
