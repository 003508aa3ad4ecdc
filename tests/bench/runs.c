/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "bench/ha/ha.h"
#include "bench/support/web.h"

/*
 * The lists of a schedule with a long history, on SQLite and on PostgreSQL. The schedule is backfilled with a run of three
 * tasks for every minute. One run in a hundred fails, and none is cancelled.
 */
#define RUN_TASKS 3
#define BATCH 200 /* runs that are active together */
#define ROUNDS 5
#define MINUTE_NS INT64_C(60000000000)
#define FIRST_NS INT64_C(1577836800000000000) /* 2020-01-01T00:00:00Z */
#define LIST "/api/v2/runs?schedule=etl"
#define DEEP "&to=2020-01-01T01:40:00Z" /* the oldest 100 runs */

static const struct {
	const char *name, *path;
	int is_empty; /* 1: it follows the cursor through all runs. */
} requests[] = {
	{ "first-page", LIST, 0 },
	{ "deep-page", LIST DEEP, 0 },
	{ "failed", LIST "&state=failed", 0 },
	{ "no-match", LIST "&state=cancelled", 1 },
	{ "all-schedules", "/api/v2/runs?limit=50", 0 },
	{ "grid", LIST "&limit=50&tasks=1", 0 },
	{ "deep-grid", LIST DEEP "&limit=50&tasks=1", 0 },
};

static void ask(struct dtss_node *node, struct dtss_schedule_request schedule)
{
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &schedule };

	schedule.size = sizeof schedule;
	bench_must(dtss_node_request(node, dtss_now(), &request), "making a request");
}

static void await(struct dtss_node *node, size_t count)
{
	const uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	struct dtss_answer answer = { .size = sizeof answer };

	for (; count > 0; count--) {
		while (dtss_node_answer(node, &answer) != 1) {
			bench_must(dtss_node_run(node, 10), "waiting for a response");
			ha_require(bench_ns() < deadline_ns, "dtssd did not respond");
		}
		bench_must(answer.result, "a request about the schedule");
	}
}

static void work(struct dtss_node *node, size_t count)
{
	static const struct dtss_outcome failed = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	const uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;

	while (count > 0) {
		const struct dtss_outcome *outcomes[BATCH * RUN_TASKS];
		uint64_t fences[BATCH * RUN_TASKS];
		struct dtss_work task;
		size_t taken = 0;

		for (; taken < count && bench_must(dtss_node_take(node, dtss_now(), &task), "taking a task") == 1;
		     taken++) {
			fences[taken] = task.fence;
			outcomes[taken] = task.task.v % (UINT64_C(100) * RUN_TASKS) == 0 ? &failed : NULL;
		}
		for (size_t i = 0; i < taken; i++) /* The next loop gets the results. */
			(void)dtss_node_end(node, dtss_now(), fences[i], outcomes[i]);
		for (size_t i = 0; i < taken; i++)
			bench_must(dtss_node_finish(node, dtss_now(), fences[i], outcomes[i]), "completing a task");
		if (taken == 0)
			bench_must(dtss_node_run(node, 10), "waiting for tasks");
		ha_require(bench_ns() < deadline_ns, "the worker did not get the expected tasks");
		count -= taken;
	}
}

static void add_runs(const struct daemon *d, uint64_t runs)
{
	const struct dtss_task_spec tasks[RUN_TASKS] = { { .size = sizeof *tasks, .name = "orders" },
							 { .size = sizeof *tasks, .name = "stock" },
							 { .size = sizeof *tasks, .name = "prices" } };
	const struct dtss_schedule etl = { .size = sizeof etl,
					   .name = "etl",
					   .when = "@yearly",
					   .overlap = DTSS_OVERLAP_ALLOW,
					   .task = tasks,
					   .task_count = RUN_TASKS };
	struct dtss_node *node = ha_connect(d, "worker", BATCH * RUN_TASKS);

	ask(node, (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &etl });
	await(node, 1);
	for (uint64_t done = 0; done < runs; done += BATCH) {
		const size_t count = runs - done < BATCH ? (size_t)(runs - done) : BATCH;

		for (size_t i = 0; i < count; i++)
			ask(node,
			    (struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE,
							    .name = "etl",
							    .slot_ns = FIRST_NS + (int64_t)(done + i) * MINUTE_NS });
		await(node, count);
		work(node, count * RUN_TASKS);
	}
	dtss_node_close(node);
}

/* Returns the time until a page has runs, or is the last. */
static double load_ms(struct web *web, size_t i)
{
	const uint64_t from_ns = bench_ns();
	char path[160], cursor[48];
	const char *next;
	int is_empty;

	(void)snprintf(path, sizeof path, "%s", requests[i].path);
	do {
		ha_require(web_call(web, "GET", path, "", 0) == 200, path);
		is_empty = strstr(web->body, "\"runs\":[]") != NULL;
		next = is_empty ? strstr(web->body, "\"next\":") : NULL;
		ha_require(next == NULL || sscanf(next, "\"next\":\"%47[^\"]", cursor) == 1, "the cursor is malformed");
		if (next != NULL)
			(void)snprintf(path, sizeof path, "%s&after=%s", requests[i].path, cursor);
	} while (next != NULL);
	ha_require(is_empty == requests[i].is_empty, "a list has other runs than expected");
	return (double)(bench_ns() - from_ns) / 1e6;
}

static void measure(struct bench_run *run, struct daemon *d, const char *store, uint64_t runs)
{
	struct web web;

	add_runs(d, runs);
	web_init(&web, d->port);
	for (size_t i = 0; i < sizeof requests / sizeof requests[0]; i++) {
		const double first_ms = load_ms(&web, i);
		struct bench_samples ms = { 0 };

		for (int round = 0; round < ROUNDS; round++)
			bench_add(&ms, load_ms(&web, i));
		bench_row(run);
		bench_text(run, "store", store);
		bench_count(run, "runs", runs);
		bench_text(run, "request", requests[i].name);
		bench_figure(run, "ms", bench_median(&ms));
		bench_figure(run, "first_ms", first_ms);
		bench_samples_fini(&ms);
	}
	web_fini(&web);
	daemon_dtssd_stop(d);
}

static int all_stores(struct bench_run *run)
{
	const uint64_t runs = ha_size(run, 100000, 200);
	struct peer_server postgres = { 0 };
	struct daemon d;

	if (runs < 100)
		return bench_fail(run, "expected at least 100 runs");
	ha_require(daemon_dtssd(&d, "sqlite", NULL) == 0, "dtssd did not start");
	measure(run, &d, "sqlite", runs);
	if (!ha_has_postgres()) {
		bench_row(run);
		bench_text(run, "skipped", "needs_postgresql");
		return 0;
	}
	if (postgres_server_start(&postgres) != 0)
		return bench_fail(run, "PostgreSQL did not start");
	ha_scheduler_start(&d, &postgres, "dtss");
	ha_await_leader(&d);
	measure(run, &d, "postgres", runs);
	ha_postgres_stop(&postgres);
	return 0;
}

const struct bench bench_runs = { "runs", "lists of a schedule's workflow runs, on SQLite and PostgreSQL", "RUNS",
				  all_stores };
