/* SPDX-License-Identifier: MIT */
#include "bench/ha/ha.h"
#include "bench/support/web.h"

/* The life cycle of bench-peers, on dtssd and on a SKIP LOCKED queue that take turns on one PostgreSQL server. */

#define ROUNDS 5

enum way { WAY_SKIP_LOCKED, WAY_ALONE, WAY_STANDBY, WAYS };

/* The store updates its tables after the commit. Reading the history waits for that, so that no work is left unmeasured. */
static double seconds_to_catch_up(const struct daemon *leader)
{
	uint64_t from_ns = bench_ns();
	struct web web;

	web_init(&web, leader->port);
	ha_require(web_call(&web, "GET", "/api/v2/tasks?state=succeeded&limit=1", "", 0) == 200,
		   "cannot list the history");
	web_fini(&web);
	return (double)(bench_ns() - from_ns) / 1e9;
}

/* Every round gets a new store, as the baseline gets a new table. */
static double run_dtssd(const struct peer_server *postgres, int with_standby, unsigned batch, int ms)
{
	struct peer_server leader = { .peer = &peers_linked[0] };
	struct daemon standby = { 0 };
	struct measured m;
	double per_s;

	ha_scheduler_start(&leader.daemon, postgres, "dtss");
	ha_await_leader(&leader.daemon);
	if (with_standby) {
		ha_scheduler_start(&standby, postgres, "dtss");
		ha_await_standby(&standby, &leader.daemon);
	}
	m = peer_run(&leader, batch, PEER_LINES_MAX, ms);
	ha_require(m.tasks_per_s > 0, "dtssd finished no task");
	per_s = (double)m.tasks / ((double)m.tasks / m.tasks_per_s + seconds_to_catch_up(&leader.daemon));
	if (with_standby)
		daemon_dtssd_stop(&standby);
	daemon_dtssd_stop(&leader.daemon);
	ha_drop_store(postgres);
	return per_s;
}

static void compare(struct bench_run *run, struct peer_server *postgres, unsigned batch, int ms)
{
	struct bench_way ways[WAYS] = { 0 };

	for (int round = 0; round < (bench_quick(run) ? 1 : ROUNDS); round++) {
		for (int way = 0; way < WAYS; way++) {
			ha_sql(postgres, "CHECKPOINT");
			bench_add(&ways[way].figures, way == WAY_SKIP_LOCKED ?
							      ha_skip_locked(postgres, batch, ms) :
							      run_dtssd(postgres, way == WAY_STANDBY, batch, ms));
		}
	}
	for (int way = WAY_ALONE; way < WAYS; way++) {
		bench_row(run);
		bench_count(run, "batch", batch);
		bench_count(run, "standbys", way == WAY_STANDBY);
		bench_figure(run, "tasks_per_s", bench_median(&ways[way].figures));
		bench_figure(run, "skip_locked_per_s", bench_median(&ways[WAY_SKIP_LOCKED].figures));
		bench_figure(run, "ratio_skip_locked", bench_ratio(&ways[way], &ways[WAY_SKIP_LOCKED]));
	}
	for (int way = 0; way < WAYS; way++)
		bench_samples_fini(&ways[way].figures);
}

static int cycle(struct bench_run *run)
{
	int ms = (int)ha_size(run, 4000, 1000);
	struct peer_server postgres = { 0 };

	ha_postgres_start(&postgres);
	compare(run, &postgres, PEER_BATCH_MAX, ms);
	compare(run, &postgres, 1, ms);
	ha_postgres_stop(&postgres);
	return 0;
}

const struct bench bench_cycle = { "cycle", "submit, fetch and complete on 16 connections, beside SKIP LOCKED",
				   "MILLISECONDS", cycle };
