/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include "bench/ha/ha.h"

/*
 * Throughput on a new store and on one with a long history. The SKIP LOCKED queue runs before and after, and shows how
 * much the machine's own speed has changed meanwhile.
 */

#define TASKS_FULL 5000000
#define WINDOW_FULL_MS 60000 /* A smaller run has proportionally shorter windows. */
#define WINDOW_MIN_MS 1000
#define BASELINE_MS 5000
#define POLL_MS 100

static double tasks_per_s(const struct peer_load *load, int ms)
{
	uint64_t from_ns = bench_ns(), before = peer_load_finished(load);

	(void)poll(NULL, 0, ms);
	return (double)(peer_load_finished(load) - before) * 1e9 / (double)(bench_ns() - from_ns);
}

static uint64_t await_finished(const struct peer_load *load, uint64_t tasks)
{
	uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;

	while (peer_load_finished(load) < tasks) {
		if (tasks_per_s(load, POLL_MS) > 0)
			deadline_ns = bench_ns() + HA_TIMEOUT_NS;
		ha_require(bench_ns() < deadline_ns, "dtssd has stopped finishing tasks");
	}
	return peer_load_finished(load);
}

static int soak(struct bench_run *run)
{
	uint64_t tasks = ha_size(run, TASKS_FULL, 10000), finished;
	int scaled_ms = (int)(tasks * WINDOW_FULL_MS / TASKS_FULL);
	int window_ms = scaled_ms < WINDOW_MIN_MS  ? WINDOW_MIN_MS :
			scaled_ms > WINDOW_FULL_MS ? WINDOW_FULL_MS :
						     scaled_ms;
	int baseline_ms = window_ms < BASELINE_MS ? window_ms : BASELINE_MS;
	struct peer_server postgres = { 0 }, leader = { .peer = &peers_linked[0] };
	struct peer_load load;
	double before, first, last, after;

	ha_postgres_start(&postgres);
	before = ha_skip_locked(&postgres, PEER_BATCH_MAX, baseline_ms);
	ha_scheduler_start(&leader.daemon, &postgres, "dtss");
	ha_await_leader(&leader.daemon);
	peer_load_start(&load, &leader, PEER_BATCH_MAX, PEER_LINES_MAX);
	(void)await_finished(&load, 1);
	first = tasks_per_s(&load, window_ms);
	finished = await_finished(&load, tasks);
	last = tasks_per_s(&load, window_ms);
	ha_require(peer_load_stop(&load) > 0, "a connection to dtssd failed");
	daemon_dtssd_stop(&leader.daemon);
	ha_drop_store(&postgres);
	ha_sql(&postgres, "CHECKPOINT");
	after = ha_skip_locked(&postgres, PEER_BATCH_MAX, baseline_ms);
	ha_postgres_stop(&postgres);
	bench_row(run);
	bench_count(run, "finished", finished);
	bench_count(run, "window_ms", (uint64_t)window_ms);
	bench_figure(run, "first_per_s", first);
	bench_figure(run, "last_per_s", last);
	bench_figure(run, "ratio_first", last / first);
	bench_figure(run, "skip_locked_after_per_before", after / before);
	return 0;
}

const struct bench bench_soak = { "soak", "throughput after many finished tasks, beside that of the first minute",
				  "TASKS", soak };
