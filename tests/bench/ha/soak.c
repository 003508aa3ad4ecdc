/* SPDX-License-Identifier: MIT */
#include "bench/ha/ha.h"

/*
 * Throughput on a new store and on one with a long history. The SKIP LOCKED queue runs before and after, and shows how
 * much the machine's own speed has changed meanwhile.
 */

#define TASKS_FULL 5000000
#define WINDOW_FULL_MS 60000 /* A smaller run has proportionally shorter windows. */
#define WINDOW_MIN_MS 1000
#define STEP_MS 5000

static struct measured run_window(struct peer_server *leader, int ms)
{
	struct measured m = peer_run(leader, PEER_BATCH_MAX, PEER_LINES_MAX, ms);

	ha_require(m.tasks_per_s > 0, "dtssd finished no task");
	return m;
}

static int soak(struct bench_run *run)
{
	uint64_t tasks = ha_size(run, TASKS_FULL, 10000), finished;
	int scaled_ms = (int)(tasks * WINDOW_FULL_MS / TASKS_FULL);
	int window_ms = scaled_ms < WINDOW_MIN_MS  ? WINDOW_MIN_MS :
			scaled_ms > WINDOW_FULL_MS ? WINDOW_FULL_MS :
						     scaled_ms;
	int step_ms = window_ms < STEP_MS ? window_ms : STEP_MS;
	struct peer_server postgres = { 0 }, leader = { .peer = &peers_linked[0] };
	struct measured first, last;
	double before, after;

	ha_postgres_start(&postgres);
	before = ha_skip_locked(&postgres, PEER_BATCH_MAX, step_ms);
	ha_scheduler_start(&leader.daemon, &postgres, "dtss");
	ha_await_leader(&leader.daemon);
	first = run_window(&leader, window_ms);
	finished = first.tasks;
	while (finished < tasks)
		finished += run_window(&leader, step_ms).tasks;
	last = run_window(&leader, window_ms);
	daemon_dtssd_stop(&leader.daemon);
	ha_drop_store(&postgres);
	ha_sql(&postgres, "CHECKPOINT");
	after = ha_skip_locked(&postgres, PEER_BATCH_MAX, step_ms);
	ha_postgres_stop(&postgres);
	bench_row(run);
	bench_count(run, "finished", finished);
	bench_count(run, "window_ms", (uint64_t)window_ms);
	bench_figure(run, "first_per_s", first.tasks_per_s);
	bench_figure(run, "last_per_s", last.tasks_per_s);
	bench_figure(run, "ratio_first", last.tasks_per_s / first.tasks_per_s);
	bench_figure(run, "skip_locked_after_per_before", after / before);
	return 0;
}

const struct bench bench_soak = { "soak", "throughput after many finished tasks, beside that of the first minute",
				  "TASKS", soak };
