/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include "bench/ha/ha.h"
#include "bench/support/beat.h"
#include "bench/support/web.h"

/* The time from stopping the leader until a worker gets its next task, and the memory of a standby. */

#define ROUNDS 5
#define RETRY_MS 5
#define PHASE_MS 370 /* Each round waits this much longer, to stop the leader at another point of its lease. */

struct failover {
	struct bench_run *run;
	struct peer_server postgres;
	struct daemon leader, standby;
	struct beat_agent worker; /* It has one slot, and reports its task as ended in the next heartbeat. */
	struct beat_task task;
	uint64_t tasks;
	uint64_t longest_ns; /* that one heartbeat has waited for its response */
};

static void await_assignment(struct failover *f, const struct daemon *d)
{
	uint64_t fence = f->worker.fence_seen, deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	char *body = bench_alloc(beat_bytes(&f->worker));
	struct web web;

	web_init(&web, d->port);
	while (f->worker.fence_seen == fence) {
		size_t len = beat_write(&f->worker, body);
		const uint64_t from_ns = bench_ns();
		const int is_ok = web_call(&web, "POST", "/api/v2/workers/probe/poll?wait_ms=100", body, len) == 200;
		const uint64_t took_ns = bench_ns() - from_ns;

		if (f->longest_ns < took_ns)
			f->longest_ns = took_ns;
		if (is_ok)
			(void)beat_read(&f->worker, web.body);
		else
			(void)poll(NULL, 0, RETRY_MS);
		ha_require(bench_ns() < deadline_ns, "the worker got no task");
	}
	web_fini(&web);
	free(body);
}

/* Without a standby, a new scheduler is started at once. It is the leader afterwards, and there is no standby. */
static double replace_leader(struct failover *f, int signal_number)
{
	uint64_t from_ns;
	double ms;

	await_assignment(f, &f->leader);
	from_ns = bench_ns();
	ha_require(kill(f->leader.pid, signal_number) == 0, "cannot signal the leader");
	if (f->standby.pid == 0)
		ha_scheduler_start(&f->standby, &f->postgres, "dtss");
	await_assignment(f, &f->standby);
	ms = (double)(bench_ns() - from_ns) / 1e6;
	daemon_dtssd_stop(&f->leader);
	f->leader = f->standby;
	f->standby.pid = 0;
	return ms;
}

static void start_standby(struct failover *f)
{
	if (f->standby.pid == 0)
		ha_scheduler_start(&f->standby, &f->postgres, "dtss");
	ha_await_standby(&f->standby, &f->leader);
}

static void measure_time(struct failover *f, const char *name, int signal_number)
{
	struct bench_samples warm = { 0 };
	double cold_ms;

	f->longest_ns = 0;
	for (int round = 0; round < (bench_quick(f->run) ? 1 : ROUNDS); round++) {
		start_standby(f);
		(void)poll(NULL, 0, round * PHASE_MS);
		bench_add(&warm, replace_leader(f, signal_number));
	}
	cold_ms = replace_leader(f, signal_number);
	bench_row(f->run);
	bench_text(f->run, "signal", name);
	bench_count(f->run, "tasks", f->tasks);
	bench_figure(f->run, "median_ms", bench_median(&warm));
	bench_figure(f->run, "max_ms", bench_percentile(&warm, 100));
	bench_figure(f->run, "no_standby_ms", cold_ms);
	bench_figure(f->run, "ratio_no_standby", cold_ms / bench_median(&warm));
	bench_figure(f->run, "max_response_ms", (double)f->longest_ns / 1e6);
	bench_samples_fini(&warm);
}

static void measure_memory(struct failover *f, const char *source)
{
	uint64_t leader, standby;

	start_standby(f);
	leader = bench_rss_bytes(f->leader.pid);
	standby = bench_rss_bytes(f->standby.pid);
	bench_row(f->run);
	bench_text(f->run, "standby", source);
	bench_count(f->run, "tasks", f->tasks);
	bench_count(f->run, "leader_bytes", leader);
	bench_count(f->run, "standby_bytes", standby);
	bench_figure(f->run, "standby_per_leader", (double)standby / (double)leader);
}

static int failover(struct bench_run *run)
{
	struct failover f = { .run = run, .worker = { .name = "probe", .slots = 1 } };

	f.tasks = ha_size(run, 1000000, 1000);
	if (f.tasks < 100 || f.tasks > DTSS_TASKS_MAX_DEFAULT)
		return bench_fail(run, "expected 100 to %d tasks", DTSS_TASKS_MAX_DEFAULT);
	f.worker.tasks = &f.task;
	ha_postgres_start(&f.postgres);
	ha_scheduler_start(&f.leader, &f.postgres, "dtss");
	ha_await_leader(&f.leader);
	start_standby(&f);
	ha_fill(&f.leader, f.tasks);
	measure_memory(&f, "followed");
	daemon_dtssd_stop(&f.standby);
	measure_memory(&f, "loaded");
	measure_time(&f, "SIGKILL", SIGKILL);
	measure_time(&f, "SIGTERM", SIGTERM);
	daemon_dtssd_stop(&f.leader);
	ha_postgres_stop(&f.postgres);
	return 0;
}

const struct bench bench_failover = { "failover", "from stopping the leader to the next assignment; a standby's memory",
				      "TASKS", failover };
