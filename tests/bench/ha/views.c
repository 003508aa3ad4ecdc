/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "bench/ha/ha.h"
#include "bench/support/web.h"

/*
 * The requests of the web UI's views against a long history, on SQLite and on PostgreSQL.
 * The tasks that the requests look for are the oldest ones, which is the hard case:
 *
 *	1             a task with 16 MiB of output and a key
 *	2 to 1001     a workflow, in which each task depends on the two before it
 *	then          20 cancelled runs of a schedule with 10 tasks
 *	then          the history: 100 queues, 50 names, a key on every tenth task; one task in a hundred fails
 */
#define BATCH 1000
#define RUNS 20
#define RUN_TASKS 10
#define ROUNDS 5
#define V2 "/api/v2"

static const struct view {
	const char *name, *path;
	int continues; /* 1: the view needs a page that is not empty, or the last page. */
} views[] = {
	{ "stats", V2 "/stats", 0 },
	{ "series", V2 "/stats/series?range=day", 0 },
	{ "failures", V2 "/failures", 0 },
	{ "queues", V2 "/queues", 0 },
	{ "workers", V2 "/workers", 0 },
	{ "running", V2 "/tasks?state=leased,running&limit=1000", 1 },
	{ "tasks", V2 "/tasks?order=newest&indices=no", 1 },
	{ "tasks-failed", V2 "/tasks?order=newest&state=failed&retried=no", 1 },
	{ "tasks-quarantined", V2 "/tasks?order=newest&state=quarantined", 1 },
	{ "tasks-queue", V2 "/tasks?order=newest&queue=q7", 1 },
	{ "tasks-name", V2 "/tasks?order=newest&name=needle", 1 },
	{ "search-common", V2 "/tasks?order=newest&search=JOB-4", 1 },
	{ "search-rare-page", V2 "/tasks?order=newest&search=eedl", 0 },
	{ "search-rare-all", V2 "/tasks?order=newest&search=eedl", 1 },
	{ "key-page", V2 "/tasks?order=newest&key=needle", 0 },
	{ "key-all", V2 "/tasks?order=newest&key=needle", 1 },
	{ "task", V2 "/tasks/500", 0 },
	{ "explain", V2 "/tasks/500/explain", 0 },
	{ "dependencies", V2 "/tasks?ids=498,499", 1 },
	{ "dependents-none", V2 "/tasks?depends_on=1&indices=no", 1 },
	{ "dependents", V2 "/tasks?depends_on=500&indices=no&order=newest", 1 },
	{ "tail", V2 "/tasks/1/tail", 0 },
	{ "groups", V2 "/groups?order=newest&limit=100", 0 },
	{ "graph", V2 "/groups/flow/graph", 0 },
	{ "schedules", V2 "/schedules", 0 },
	{ "runs", V2 "/schedules/nightly/runs", 0 },
};

/* ---- the history ---- */

static void ask(struct dtss_node *node, struct dtss_request request)
{
	const uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	struct dtss_answer answer = { .size = sizeof answer };

	request.size = sizeof request;
	bench_must(dtss_node_request(node, dtss_now(), &request), "making a request");
	while (dtss_node_answer(node, &answer) != 1) {
		bench_must(dtss_node_run(node, 10), "waiting for a response");
		ha_require(bench_ns() < deadline_ns, "dtssd did not respond");
	}
	bench_must(answer.result, "a request");
}

static void submit(struct dtss_node *node, const struct dtss_task_spec *specs, size_t count)
{
	ask(node, (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, count } });
}

static void write_output(struct dtss_node *node, uint64_t fence)
{
	struct dtss_log_chunk chunk = { .fence = fence, .stream = DTSS_LOG_STDOUT, .len = DTSS_LOG_CHUNK_MAX };
	char *bytes = bench_alloc(chunk.len);

	chunk.data = memset(bytes, 'x', chunk.len);
	for (; chunk.offset < DTSS_LOG_STREAM_MAX; chunk.offset += chunk.len)
		ask(node, (struct dtss_request){ .type = DTSS_REQUEST_LOG_APPEND, .u.log_append = { { 1 }, chunk } });
	free(bytes);
}

static void work(struct dtss_node *node, size_t count, int failures)
{
	static const struct dtss_outcome failed = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	const uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;

	while (count > 0) {
		const struct dtss_outcome *outcomes[BATCH];
		uint64_t fences[BATCH];
		struct dtss_work task;
		size_t taken = 0;

		for (; taken < BATCH && bench_must(dtss_node_take(node, dtss_now(), &task), "taking a task") == 1;
		     taken++) {
			fences[taken] = task.fence;
			outcomes[taken] = failures && task.task.v % 101 == 0 ? &failed : NULL;
			if (task.task.v == 1)
				write_output(node, task.fence);
		}
		for (size_t i = 0; i < taken; i++)
			(void)dtss_node_end(node, dtss_now(), fences[i],
					    outcomes[i]); /* The next loop gets the results. */
		for (size_t i = 0; i < taken; i++)
			bench_must(dtss_node_finish(node, dtss_now(), fences[i], outcomes[i]), "completing a task");
		if (taken == 0)
			bench_must(dtss_node_run(node, 10), "waiting for tasks");
		ha_require(bench_ns() < deadline_ns && taken <= count, "the worker did not get the expected tasks");
		count -= taken;
	}
}

static void add_workflow(struct dtss_node *node, struct dtss_task_spec *specs)
{
	static const struct dtss_pair group = { DTSS_LABEL_GROUP, "flow" };
	struct dtss_after *after = bench_alloc(BATCH * sizeof *after);

	submit(node, &(struct dtss_task_spec){ .size = sizeof *specs, .name = "needle", .key = "needle" }, 1);
	for (size_t i = 0; i < BATCH; i++) {
		after[i].task.v = DTSS_TASK_SIBLING + i;
		specs[i] = (struct dtss_task_spec){
			.size = sizeof *specs, .name = "step", .labels = &group, .label_count = 1
		};
		specs[i].after_count = i < 2 ? i : 2;
		specs[i].after = &after[i - specs[i].after_count];
	}
	submit(node, specs, BATCH);
	work(node, 1 + BATCH, 0);
	free(after);
}

static void add_runs(struct web *web)
{
	char body[1024] = "{\"name\":\"nightly\",\"cron\":\"@yearly\",\"tasks\":";

	for (int i = 0; i < RUN_TASKS; i++)
		(void)snprintf(body + strlen(body), sizeof body - strlen(body),
			       "%c{\"name\":\"t%d\",\"argv\":[\"true\"]}%s", i == 0 ? '[' : ',', i,
			       i == RUN_TASKS - 1 ? "]}" : "");
	ha_require(web_call(web, "POST", V2 "/schedules", body, strlen(body)) == 200, "cannot create the schedule");
	for (int i = 0; i < RUNS; i++) {
		ha_require(web_call(web, "POST", V2 "/schedules/nightly/fire", "", 0) == 200,
			   "cannot fire the schedule");
		/* A connected client runs no commands. */
		ha_require(web_call(web, "POST", V2 "/tasks/cancel?all=yes", "", 0) == 200, "cannot cancel a run");
	}
}

static void add_history(struct dtss_node *node, struct dtss_task_spec *specs, uint64_t tasks)
{
	struct texts {
		char name[16], queue[8], key[24];
	} *texts = bench_alloc(BATCH * sizeof *texts);

	for (uint64_t done = 0; done < tasks; done += BATCH) {
		const size_t count = tasks - done < BATCH ? (size_t)(tasks - done) : BATCH;

		for (size_t i = 0; i < count; i++) {
			(void)snprintf(texts[i].name, sizeof texts[i].name, "job-%zu", i % 50);
			(void)snprintf(texts[i].queue, sizeof texts[i].queue, "q%zu", i % 100);
			(void)snprintf(texts[i].key, sizeof texts[i].key, "%llu", (unsigned long long)done + i);
			specs[i] = (struct dtss_task_spec){ .size = sizeof *specs,
							    .name = texts[i].name,
							    .queue = texts[i].queue,
							    .key = i % 10 == 0 ? texts[i].key : NULL };
		}
		submit(node, specs, count);
		work(node, count, 1);
	}
	free(texts);
}

/* ---- the requests ---- */

static double load_ms(struct web *web, const struct view *view)
{
	const uint64_t from_ns = bench_ns();
	long long after = 0;
	char path[160];

	do {
		(void)snprintf(path, sizeof path, "%s&after=%lld", view->path, after);
		ha_require(web_call(web, "GET", after ? path : view->path, "", 0) == 200, view->path);
		after = view->continues && strstr(web->body, "\"tasks\":[]") ? web_number(web->body, "next", 0) : 0;
	} while (after > 0);
	return (double)(bench_ns() - from_ns) / 1e6;
}

static void measure(struct bench_run *run, const struct daemon *d, const char *store, uint64_t tasks)
{
	struct dtss_task_spec *specs = bench_alloc(BATCH * sizeof *specs);
	struct dtss_node *node = ha_connect(d, "worker", BATCH);
	struct web web;

	web_init(&web, d->port);
	add_workflow(node, specs);
	add_runs(&web);
	web_fini(&web); /* The scheduler would close the idle connection. */
	add_history(node, specs, tasks);
	dtss_node_close(node);
	free(specs);
	web_init(&web, d->port);
	for (size_t i = 0; i < sizeof views / sizeof views[0]; i++) {
		const double first_ms = load_ms(&web, &views[i]);
		struct bench_samples ms = { 0 };

		for (int round = 0; round < (first_ms < 1000 ? ROUNDS : 1); round++)
			bench_add(&ms, load_ms(&web, &views[i]));
		bench_row(run);
		bench_text(run, "store", store);
		bench_count(run, "tasks", tasks);
		bench_text(run, "request", views[i].name);
		bench_figure(run, "ms", bench_median(&ms));
		bench_figure(run, "first_ms", first_ms);
		bench_count(run, "bytes", web.body_len);
		bench_samples_fini(&ms);
	}
	web_fini(&web);
}

static int all_views(struct bench_run *run)
{
	const uint64_t tasks = ha_size(run, 200000, 2000);
	struct peer_server postgres = { 0 };
	struct daemon d;

	ha_require(daemon_dtssd(&d, "sqlite", NULL) == 0, "dtssd did not start");
	measure(run, &d, "sqlite", tasks);
	daemon_dtssd_stop(&d);
	ha_postgres_start(&postgres);
	ha_scheduler_start(&d, &postgres, "dtss");
	ha_await_leader(&d);
	measure(run, &d, "postgres", tasks);
	daemon_dtssd_stop(&d);
	ha_postgres_stop(&postgres);
	return 0;
}

const struct bench bench_views = { "views", "the requests of the web UI with a long history, on SQLite and PostgreSQL",
				   "TASKS", all_views };
