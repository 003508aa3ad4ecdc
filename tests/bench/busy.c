/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <dtss/app.h>
#include "bench/bench.h"
#include "bench/support/secure.h"
#include "bench/support/web.h"

/*
 * Slow requests to a dtssd on SQLite, and its memory after a burst. Each request is followed through all its pages, while
 * other connections submit 200 jobs a second:
 *
 *      cpu_ms        what dtssd computes for the request, less the cost of those submissions
 *      p99_rise_ms   the p99 latency of the submissions, less that without the request; max_ms is the slowest of them
 *      p99_cpu_ms    what dtssd computes while a submission waits; other load on the machine affects it least
 *
 * A submission counts from the time at which it was due, so a long stall counts for all that it has delayed. A list is
 * repeated for LIST_SECONDS. No job matches its filter. The larger cases run without a trace, whose snapshots of the waiting
 * jobs would stall whichever request happened to be measured. The case "trace" shows those stalls: it submits a million jobs
 * with and without a trace, and reports the slowest batch.
 */
#define BATCH 1000
#define FAILED_PERCENT 65
#define PROBES 8 /* connections, which take turns */
#define PROBE_GAP_NS UINT64_C(5000000)
#define LIST_SECONDS 0.5
#define BACKFILL_RUNS 8900
#define RETRIED_JOBS 16
#define SETTLE_SECONDS 12
#define TIMEOUT_NS UINT64_C(60000000000)
#define CONF "tasks_max = 10000000\nqueue_tasks_max = 10000000\n"
#define TASKS "/api/v2/tasks"

struct busy {
	struct bench_run *run;
	struct daemon dtssd;
	struct web web;
	uint64_t jobs;
	_Atomic uint64_t probe_until_ns;
	atomic_uint probe_count;
	pthread_mutex_t lock;
	struct bench_samples latencies, stalls; /* ms */
	double idle_p99_ms, submit_cpu_ms;
	uint64_t idle_bytes;
};

static void require(int holds, const char *what)
{
	bench_must(holds ? 0 : DTSS_E_STATE, what);
}

static const char *call(struct web *web, const char *method, const char *path, const char *body)
{
	const int status = web_call(web, method, path, body, strlen(body));

	require(status / 100 == 2, status > 0 ? web->body : path);
	return web->body;
}

/* ---- slow requests ---- */

static void *probe(void *arg)
{
	struct busy *b = arg;
	uint64_t due_ns = bench_ns() + b->probe_count++ % PROBES * PROBE_GAP_NS;
	struct web web;

	web_init(&web, b->dtssd.port);
	for (; due_ns < b->probe_until_ns; due_ns += PROBES * PROBE_GAP_NS) {
		const uint64_t now_ns = bench_ns();
		uint64_t cpu_ns;

		if (due_ns > now_ns)
			usleep((useconds_t)((due_ns - now_ns) / 1000));
		cpu_ns = daemon_cpu_ns(&b->dtssd);
		(void)call(&web, "POST", TASKS, "{\"queue\":\"probe\",\"argv\":[\"true\"]}");
		pthread_mutex_lock(&b->lock);
		bench_add(&b->latencies, (double)(bench_ns() - due_ns) / 1e6);
		bench_add(&b->stalls, (double)(daemon_cpu_ns(&b->dtssd) - cpu_ns) / 1e6);
		pthread_mutex_unlock(&b->lock);
	}
	web_fini(&web);
	return NULL;
}

/* Repeats a request until its response has no cursor and no "more". */
static void follow(struct busy *b, const char *method, const char *path)
{
	char url[512], after[128] = "";
	const char *body, *next;

	do {
		snprintf(url, sizeof url, "%s%s%s", path, after[0] ? "&after=" : "", after);
		body = call(&b->web, method, url, "");
		next = strstr(body + (b->web.body_len > 256 ? b->web.body_len - 256 : 0), "\"next\":");
		if (!next || sscanf(next + strlen("\"next\":") + (next[7] == '"'), "%127[0-9.]", after) != 1)
			after[0] = '\0';
	} while (after[0] || strstr(body, "\"more\":true"));
}

/* Without a path, it measures the submissions alone. */
static void measure(struct busy *b, const char *name, const char *method, const char *path)
{
	const double seconds = bench_quick(b->run) ? 0 : LIST_SECONDS;
	const uint64_t from_ns = bench_ns(), cpu_ns = daemon_cpu_ns(&b->dtssd);
	double cpu_ms, rise_ms, ms, count = 0;
	pthread_t threads[PROBES];

	web_fini(&b->web); /* dtssd may have closed it while it was idle. */
	web_init(&b->web, b->dtssd.port);
	b->probe_until_ns = UINT64_MAX;
	for (size_t i = 0; i < PROBES; i++)
		require(pthread_create(&threads[i], NULL, probe, b) == 0, "starting a thread");
	do {
		path ? follow(b, method, path) : (void)usleep((useconds_t)(seconds * 4e6));
		ms = (double)(bench_ns() - from_ns) / 1e6;
		count++;
	} while (path && strcmp(method, "GET") == 0 && ms < seconds * 1000);
	b->probe_until_ns = bench_ns();
	for (size_t i = 0; i < PROBES; i++)
		pthread_join(threads[i], NULL);
	cpu_ms = (double)(daemon_cpu_ns(&b->dtssd) - cpu_ns) / 1e6;
	if (!path) {
		b->idle_p99_ms = bench_p99(&b->latencies);
		b->submit_cpu_ms = cpu_ms / (double)(b->latencies.count + !b->latencies.count);
	}
	cpu_ms = (cpu_ms - b->submit_cpu_ms * (double)b->latencies.count) / count;
	rise_ms = bench_p99(&b->latencies) - b->idle_p99_ms;
	bench_row(b->run);
	bench_count(b->run, "jobs", b->jobs);
	bench_text(b->run, "request", name);
	bench_figure(b->run, "ms", ms / count);
	bench_figure(b->run, "cpu_ms", cpu_ms > 0 ? cpu_ms : 0);
	bench_figure(b->run, "p99_rise_ms", rise_ms > 0 ? rise_ms : 0);
	bench_figure(b->run, "max_ms", bench_percentile(&b->latencies, 100));
	bench_figure(b->run, "p99_cpu_ms", bench_p99(&b->stalls));
	bench_samples_fini(&b->latencies);
	bench_samples_fini(&b->stalls);
	follow(b, "POST", TASKS "/cancel?queue=probe");
}

static void measure_lists(struct busy *b, const char *phase)
{
	static const char *const lists[][2] = {
		{ "search", "search=none" },
		{ "warnings", "warnings=yes" },
		{ "owner", "owner=bob" },
		{ "labels", "label=kind=mail&label=team=none" },
		{ "retried", "retried=yes&state=ready,succeeded" },
		{ "since-search", "since=1h&search=none" },
		{ "since-owner", "since=1h&owner=bob" },
	};
	char name[64], path[256];

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
		snprintf(name, sizeof name, "%s-%s", phase, lists[i][0]);
		snprintf(path, sizeof path, TASKS "?limit=1000&indices=no&%s", lists[i][1]);
		measure(b, name, "GET", path);
	}
	snprintf(name, sizeof name, "%s-all", phase);
	measure(b, name, "GET", TASKS "?limit=1000");
}

/* ---- jobs ---- */

static struct dtss_node *connect_node(struct busy *b, uint32_t slots)
{
	const struct dtss_node_config config = { .size = sizeof config, .slots = slots, .worker = slots ? "w" : NULL };
	struct dtss_node *node;

	bench_must(secure_node_open(&node, &b->dtssd, config), "connecting to dtssd");
	return node;
}

static void ask(struct dtss_node *node, struct dtss_request request)
{
	const uint64_t deadline_ns = bench_ns() + TIMEOUT_NS;
	struct dtss_answer answer = { .size = sizeof answer };

	request.size = sizeof request;
	bench_must(dtss_node_request(node, dtss_now(), &request), "making a request");
	while (dtss_node_answer(node, &answer) != 1) {
		bench_must(dtss_node_run(node, 100), "waiting for a response");
		require(bench_ns() < deadline_ns, "dtssd did not respond");
	}
	bench_must(answer.result, "a request");
}

/* Returns the milliseconds that the slowest batch took. */
static double submit(struct busy *b, uint64_t count)
{
	static const struct dtss_pair label = { "kind", "mail" };
	static const char payload[100] = "x";
	struct dtss_task_spec *specs = bench_alloc(BATCH * sizeof *specs);
	struct dtss_node *node = connect_node(b, 0);
	uint64_t slowest_ns = 0;

	for (size_t i = 0; i < BATCH; i++)
		specs[i] = (struct dtss_task_spec){
			.size = sizeof *specs,
			.name = "send_mail",
			.owner = "ann",
			.labels = &label,
			.label_count = 1,
			.payload = payload,
			.payload_len = sizeof payload,
		};
	for (size_t part; count > 0; count -= part) {
		uint64_t ns = bench_ns();

		part = count < BATCH ? count : BATCH;
		ask(node, (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { specs, part } });
		ns = bench_ns() - ns;
		slowest_ns = ns > slowest_ns ? ns : slowest_ns;
	}
	dtss_node_close(node);
	free(specs);
	return (double)slowest_ns / 1e6;
}

/* Runs so many jobs, of which FAILED_PERCENT fail. */
static void work(struct dtss_node *node, uint64_t count)
{
	static const struct dtss_outcome failed = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	uint64_t deadline_ns = bench_ns() + TIMEOUT_NS, fences[BATCH];
	struct dtss_work task;

	while (count > 0) {
		size_t taken = 0;

		while (taken < count && taken < BATCH && bench_must(dtss_node_take(node, dtss_now(), &task), "taking"))
			fences[taken++] = task.fence;
		for (size_t i = 0; i < taken; i++) /* The next loop gets the results. */
			(void)dtss_node_end(node, dtss_now(), fences[i],
					    fences[i] % 100 < FAILED_PERCENT ? &failed : NULL);
		for (size_t i = 0; i < taken; i++)
			bench_must(dtss_node_finish(node, dtss_now(), fences[i], NULL), "finishing a job");
		if (taken == 0)
			bench_must(dtss_node_run(node, 10), "waiting for jobs");
		deadline_ns = taken > 0 ? bench_ns() + TIMEOUT_NS : deadline_ns;
		require(bench_ns() < deadline_ns, "no job has started");
		count -= taken;
	}
}

/* With settles, it waits until the memory is within twice that of the idle scheduler, but at most SETTLE_SECONDS. */
static void measure_memory(struct busy *b, const char *when, int settles)
{
	const uint64_t from_ns = bench_ns();

	while (settles && !bench_quick(b->run) && bench_rss_bytes(b->dtssd.pid) > 2 * b->idle_bytes &&
	       bench_ns() - from_ns < SETTLE_SECONDS * UINT64_C(1000000000))
		usleep(100000);
	bench_row(b->run);
	bench_count(b->run, "jobs", b->jobs);
	bench_text(b->run, "memory", when);
	bench_figure(b->run, "rss_mb", (double)bench_rss_bytes(b->dtssd.pid) / 1e6);
	bench_figure(b->run, "after_s", (double)(bench_ns() - from_ns) / 1e9);
}

static void measure_burst(struct busy *b)
{
	struct dtss_node *worker;

	b->idle_bytes = bench_rss_bytes(b->dtssd.pid);
	measure_memory(b, "idle", 0);
	(void)submit(b, b->jobs);
	measure_memory(b, "waiting", 0);
	measure_lists(b, "waiting");
	measure(b, "count", "POST", TASKS "/cancel?queue=default&dry_run=yes");
	worker = connect_node(b, BATCH);
	work(worker, b->jobs);
	dtss_node_close(worker);
	measure_memory(b, "finished", 1);
	measure_lists(b, "finished");
	measure(b, "retry", "POST", TASKS "/retry?queue=default&state=failed");
	measure(b, "cancel", "POST", TASKS "/cancel?queue=default");
	measure(b, "failed-not-retried", "GET", TASKS "?limit=1000&indices=no&state=failed&retried=no");
	measure(b, "remove", "POST", TASKS "/remove?queue=default");
	measure_memory(b, "removed", 1);
}

static void measure_pause(struct busy *b, const char *trace)
{
	const double ms = submit(b, b->jobs);

	bench_row(b->run);
	bench_count(b->run, "jobs", b->jobs);
	bench_text(b->run, "trace", trace);
	bench_figure(b->run, "slowest_batch_ms", ms);
}

static void measure_traced(struct busy *b)
{
	measure_pause(b, "default");
}

static void measure_untraced(struct busy *b)
{
	measure_pause(b, "off");
}

static void measure_backfill(struct busy *b)
{
	const time_t runs = (time_t)(b->jobs / 3);
	char path[128];

	(void)call(&b->web, "POST", "/api/v2/schedules",
		   "{\"name\":\"etl\",\"cron\":\"0 0 * * *\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"true\"]},"
		   "{\"name\":\"b\",\"argv\":[\"true\"]},{\"name\":\"c\",\"argv\":[\"true\"]}]}");
	for (time_t day = 1; day <= runs; day++) {
		(void)strftime(path, sizeof path, "/api/v2/schedules/etl/fire?slot=%FT%TZ",
			       gmtime_r(&(time_t){ day * 86400 }, &(struct tm){ 0 }));
		(void)call(&b->web, "POST", path, "");
	}
	measure(b, "cancel-backfill", "POST", "/api/v2/schedules/etl/backfill/cancel");
}

static int fail(struct dtss_job *job, void *attempts)
{
	(void)job;
	++*(atomic_uint *)attempts;
	return 1;
}

/* The jobs take turns, so each tenth of the work is a tenth of each job's attempts. The worker's time is included. */
static void measure_attempts(struct busy *b)
{
	const unsigned tenth = bench_quick(b->run) ? 1 : DTSS_ATTEMPTS_MAX / 10;
	const struct dtss_job_options options = {
		.size = sizeof options, .retries = DTSS_ATTEMPTS_MAX - 1, .backoff_ms = 1, .backoff_max_ms = 1
	};
	atomic_uint attempts = 0;
	struct dtss_app *app;
	char address[64];
	double us[9];

	snprintf(address, sizeof address, "dtss://127.0.0.1:%u", b->dtssd.port);
	bench_must(dtss_app_open(&app, address, NULL), "dtss_app_open");
	bench_must(dtss_app_handle(app, "job", fail, &attempts), "dtss_app_handle");
	for (size_t i = 0; i < RETRIED_JOBS; i++)
		bench_must(dtss_app_submit(app, "job", NULL, 0, &options, NULL), "dtss_app_submit");
	bench_must(dtss_app_start(app, 1), "dtss_app_start");
	for (unsigned i = 0; i < 9; i++) {
		const struct daemon self = { .pid = getpid() };
		const uint64_t cpu_ns = daemon_cpu_ns(&b->dtssd) + daemon_cpu_ns(&self), from_ns = bench_ns();
		const unsigned before = attempts;

		while (attempts == before || attempts < (i + 1) * tenth * RETRIED_JOBS) {
			require(bench_ns() - from_ns < TIMEOUT_NS, "the jobs do not run");
			usleep(5000);
		}
		us[i] = (double)(daemon_cpu_ns(&b->dtssd) + daemon_cpu_ns(&self) - cpu_ns) / 1e3 / (attempts - before);
	}
	bench_must(dtss_app_close(app, -1), "dtss_app_close");
	bench_row(b->run);
	bench_figure(b->run, "attempt_1_to_100_cpu_us", us[0]);
	bench_figure(b->run, "attempt_101_to_200_cpu_us", us[1]);
	bench_figure(b->run, "attempt_801_to_900_cpu_us", us[8]);
}

static int busy_one(struct bench_run *run, void (*part)(struct busy *b), uint64_t jobs, const char *conf)
{
	struct busy b = { .run = run, .jobs = jobs, .lock = PTHREAD_MUTEX_INITIALIZER };

	if (daemon_dtssd(&b.dtssd, "sqlite", conf) != 0)
		return bench_fail(run, "dtssd did not start");
	web_init(&b.web, b.dtssd.port);
	measure(&b, "none", NULL, NULL);
	part(&b);
	web_fini(&b.web);
	daemon_dtssd_stop(&b.dtssd);
	return 0;
}

static int busy(struct bench_run *run)
{
	static const uint64_t many[] = { 100000, 1000000 };
	const int quick = bench_quick(run);
	int rc = bench_case_count(run, 10000) ? busy_one(run, measure_burst, quick ? 100 : 10000, CONF) : 0;

	for (size_t i = 0; i < 2 && rc == 0; i++)
		if (bench_asked(run, many[i]))
			rc = busy_one(run, measure_burst, many[i], CONF "trace = off\n");
	if (rc == 0 && bench_case(run, "backfill"))
		rc = busy_one(run, measure_backfill, quick ? 9 : BACKFILL_RUNS * 3, CONF);
	if (rc == 0 && bench_case(run, "attempts"))
		rc = busy_one(run, measure_attempts, RETRIED_JOBS, CONF);
	if (rc == 0 && bench_case(run, "trace")) {
		rc = busy_one(run, measure_traced, quick ? 100 : many[1], CONF);
		rc = rc == 0 ? busy_one(run, measure_untraced, quick ? 100 : many[1], CONF "trace = off\n") : rc;
	}
	return rc;
}

const struct bench bench_busy = { "busy", "submissions during slow requests, and memory after a burst",
				  "10000,100000,1000000,backfill,attempts,trace", busy };
