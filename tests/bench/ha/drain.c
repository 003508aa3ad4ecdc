/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include "bench/ha/ha.h"

/* Draining a filled queue of empty tasks, with dtssd and with graphile-worker (graphile.cjs) on one PostgreSQL server. */

#define WORKERS_MAX 4
#define PREFETCH 500 /* as graphile-worker's localQueue.size */

struct drain {
	struct daemon leader;
	uint64_t tasks;
	atomic_uint workers;
	atomic_ullong finished; /* tasks whose completion is durable */
	atomic_ullong end_ns;
};

static void *work(void *arg)
{
	struct drain *d = arg;
	uint64_t fences[PREFETCH], deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	struct dtss_node *node;
	char name[32];

	(void)snprintf(name, sizeof name, "worker-%u", atomic_fetch_add(&d->workers, 1));
	node = ha_connect(&d->leader, name, PREFETCH);
	while (atomic_load(&d->finished) < d->tasks) {
		struct dtss_work task;
		size_t taken = 0;

		while (taken < PREFETCH && bench_must(dtss_node_take(node, dtss_now(), &task), "taking a task") == 1)
			if (!task.stop)
				fences[taken++] = task.fence;
		if (taken == 0) {
			bench_must(dtss_node_run(node, 10), "waiting for tasks");
			ha_require(bench_ns() < deadline_ns, "a worker got no task");
			continue;
		}
		for (size_t i = 0; i < taken; i++)
			(void)dtss_node_end(node, dtss_now(), fences[i], NULL); /* The next loop gets the results. */
		for (size_t i = 0; i < taken; i++)
			bench_must(dtss_node_finish(node, dtss_now(), fences[i], NULL), "completing a task");
		if (atomic_fetch_add(&d->finished, taken) + taken == d->tasks)
			atomic_store(&d->end_ns, bench_ns());
		deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	}
	dtss_node_close(node);
	return NULL;
}

static double drain_dtssd(const struct peer_server *postgres, uint64_t tasks, unsigned workers)
{
	struct drain d = { .tasks = tasks };
	pthread_t threads[WORKERS_MAX];
	uint64_t from_ns;

	ha_scheduler_start(&d.leader, postgres, "dtss");
	ha_await_leader(&d.leader);
	ha_fill(&d.leader, tasks);
	ha_sql(postgres, "VACUUM ANALYZE");
	ha_sql(postgres, "CHECKPOINT");
	from_ns = bench_ns();
	for (unsigned i = 0; i < workers; i++)
		ha_require(pthread_create(&threads[i], NULL, work, &d) == 0, "cannot create a thread");
	for (unsigned i = 0; i < workers; i++)
		(void)pthread_join(threads[i], NULL);
	ha_require(atomic_load(&d.finished) == tasks, "more tasks were completed than submitted");
	daemon_dtssd_stop(&d.leader);
	ha_drop_store(postgres);
	return (double)tasks * 1e9 / (double)(atomic_load(&d.end_ns) - from_ns);
}

static double drain_graphile(const struct peer_server *postgres, uint64_t tasks, unsigned workers)
{
	char script[512], url[96], task_count[24], worker_count[16], err[96], line[64];
	const char *argv[] = { "node", script, url, task_count, worker_count, NULL };
	struct daemon node = { 0 };
	double seconds;

	bench_dir_make(node.dir);
	(void)snprintf(script, sizeof script, "%s/graphile/drain.cjs", bench_build());
	(void)snprintf(url, sizeof url, "postgres://bench@127.0.0.1:%u/postgres", postgres->daemon.port);
	(void)snprintf(task_count, sizeof task_count, "%llu", (unsigned long long)tasks);
	(void)snprintf(worker_count, sizeof worker_count, "%u", workers);
	(void)snprintf(err, sizeof err, "%s/err", node.dir);
	seconds = daemon_start(&node, argv, err, line, sizeof line) == 0 ? strtod(line, NULL) : 0;
	if (seconds <= 0)
		daemon_tell(&node);
	ha_require(seconds > 0, "graphile-worker failed; it needs Node.js");
	daemon_stop(&node);
	bench_dir_remove(node.dir);
	return (double)tasks / seconds;
}

static int drain(struct bench_run *run)
{
	uint64_t tasks = ha_size(run, 1000000, 5000);
	struct peer_server postgres = { 0 };

	if (tasks > DTSS_TASKS_MAX_DEFAULT)
		return bench_fail(run, "expected at most %d tasks", DTSS_TASKS_MAX_DEFAULT);
	ha_postgres_start(&postgres);
	for (unsigned workers = 1; workers <= WORKERS_MAX; workers *= 2) {
		double theirs = drain_graphile(&postgres, tasks, workers);
		double ours = drain_dtssd(&postgres, tasks, workers);

		bench_row(run);
		bench_count(run, "tasks", tasks);
		bench_count(run, "workers", workers);
		bench_figure(run, "tasks_per_s", ours);
		bench_figure(run, "graphile_per_s", theirs);
		bench_figure(run, "ratio_graphile", ours / theirs);
	}
	ha_postgres_stop(&postgres);
	return 0;
}

const struct bench bench_drain = { "drain", "draining empty tasks from a filled queue, beside graphile-worker", "TASKS",
				   drain };
