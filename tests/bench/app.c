/* SPDX-License-Identifier: MIT */
#include "bench/bench.h"

#include <dtss/app.h>
#include <malloc.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

/* <dtss/app.h> on a file: threads that submit one job at a time, and an app with nothing to do. */

#define THREADS 16
#define ROUND_MS 400
#define ROUNDS 9
#define IDLE_THREADS 4
#define IDLE_JOBS 100
#define IDLE_SETTLE_MS 1000
#define IDLE_MS 9000

/* Counts the transactions of an SQLite store, which commits all waiting batches when it is polled. */
struct counted_store {
	struct dtss_store base;
	struct dtss_store *inner;
	int has_batch;
	_Atomic uint64_t commits;
};

struct submitters {
	int count;
	uint64_t round_ms, until_ns, commits;
	_Atomic uint64_t jobs;
	struct dtss_app *app;
};

static struct dtss_store *inner_of(struct dtss_store *store)
{
	return ((struct counted_store *)store)->inner;
}

static int counted_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	return inner_of(store)->ops->info(inner_of(store), ret_info);
}

static int counted_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	return inner_of(store)->ops->load(inner_of(store), ret_data, ret_len);
}

static int counted_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	((struct counted_store *)store)->has_batch |= op->type == DTSS_STORE_COMMIT;
	return inner_of(store)->ops->submit(inner_of(store), op, token);
}

static int counted_poll(struct dtss_store *base, struct dtss_store_done *ret_done)
{
	struct counted_store *store = (struct counted_store *)base;

	store->commits += (uint64_t)store->has_batch;
	store->has_batch = 0;
	return store->inner->ops->poll(store->inner, ret_done);
}

static int counted_fd(struct dtss_store *store)
{
	return inner_of(store)->ops->fd(inner_of(store));
}

static void counted_close(struct dtss_store *store)
{
	inner_of(store)->ops->close(inner_of(store));
}

static void *submit_singly(void *ctx)
{
	struct submitters *submitters = ctx;

	do {
		bench_must(dtss_app_submit(submitters->app, "job", "payload", 7, NULL, NULL), "dtss_app_submit");
		submitters->jobs++;
	} while (bench_ns() < submitters->until_ns);
	return NULL;
}

/* Returns the jobs per second of one round on a new file. */
static double submit_round(void *ctx)
{
	static const struct dtss_store_ops ops = { sizeof ops,     "counted",    counted_info, counted_load,
						   counted_submit, counted_poll, counted_fd,   counted_close };
	struct counted_store store = { .base.ops = &ops };
	const struct dtss_app_options options = { .size = sizeof options, .store = &store.base };
	struct submitters *submitters = ctx;
	const uint64_t jobs_before = submitters->jobs;
	pthread_t threads[THREADS];
	char dir[64], path[80];
	uint64_t start_ns;
	double seconds;

	bench_dir_make(dir);
	(void)snprintf(path, sizeof path, "%s/jobs.db", dir);
	bench_must(dtss_sqlite_open(&store.inner, path, NULL, 0), path);
	bench_must(dtss_app_open(&submitters->app, NULL, &options), "dtss_app_open");
	store.commits = 0;
	start_ns = bench_ns();
	submitters->until_ns = start_ns + submitters->round_ms * 1000000;
	for (int i = 0; i < submitters->count; i++)
		bench_must(pthread_create(&threads[i], NULL, submit_singly, submitters) == 0 ? 0 : DTSS_E_NOMEM,
			   "a thread");
	for (int i = 0; i < submitters->count; i++)
		pthread_join(threads[i], NULL);
	seconds = (double)(bench_ns() - start_ns) / 1e9;
	submitters->commits += store.commits;
	bench_must(dtss_app_close(submitters->app, -1), "dtss_app_close");
	bench_dir_remove(dir);
	return (double)(submitters->jobs - jobs_before) / seconds;
}

static void measure_submit(struct bench_run *run)
{
	const uint64_t round_ms = bench_quick(run) ? 1 : ROUND_MS;
	struct submitters cases[] = { { .count = 1, .round_ms = round_ms },
				      { .count = THREADS, .round_ms = round_ms } };
	struct bench_way ways[] = { { .once = submit_round, .ctx = &cases[0] },
				    { .once = submit_round, .ctx = &cases[1] } };

	(void)bench_interleave(run, ways, 2, ROUNDS, 9.0); /* A round that fails ends the program. */
	for (size_t i = 0; i < 2; i++) {
		bench_row(run);
		bench_text(run, "case", "submit");
		bench_count(run, "threads", (uint64_t)cases[i].count);
		bench_figure(run, "jobs_per_s", bench_median(&ways[i].figures));
		bench_figure(run, "jobs_per_commit", (double)cases[i].jobs / (double)cases[i].commits);
		bench_figure(run, "ratio_one_thread", bench_ratio(&ways[i], &ways[0]));
	}
	bench_samples_fini(&ways[0].figures);
	bench_samples_fini(&ways[1].figures);
}

static int do_nothing(struct dtss_job *job, void *ctx)
{
	(void)job;
	(void)ctx;
	return 0;
}

static double heap_bytes(void)
{
	const struct mallinfo2 info = mallinfo2();

	return (double)info.uordblks + (double)info.hblkhd;
}

/* Each time that one of the app's threads has gone to sleep, it had been woken. */
static long sleeps_of_other_threads(void)
{
	struct rusage all, own;

	getrusage(RUSAGE_SELF, &all);
	getrusage(RUSAGE_THREAD, &own);
	return all.ru_nvcsw - own.ru_nvcsw;
}

static void measure_idle(struct bench_run *run)
{
	const int idle_ms = bench_quick(run) ? 1 : IDLE_MS;
	const double heap_before = heap_bytes();
	char dir[64], path[80];
	struct dtss_app *app;
	long sleeps;

	bench_dir_make(dir);
	(void)snprintf(path, sizeof path, "%s/jobs.db", dir);
	bench_must(dtss_app_open(&app, path, NULL), path);
	bench_must(dtss_app_handle(app, "job", do_nothing, NULL), "dtss_app_handle");
	bench_must(dtss_app_start(app, IDLE_THREADS), "dtss_app_start");
	for (int i = 0; i < (bench_quick(run) ? 1 : IDLE_JOBS); i++)
		bench_must(dtss_app_submit(app, "job", NULL, 0, NULL, NULL), "dtss_app_submit");
	bench_must(dtss_app_wait_all(app, -1), "dtss_app_wait_all");
	poll(NULL, 0, bench_quick(run) ? 0 : IDLE_SETTLE_MS);
	sleeps = sleeps_of_other_threads();
	poll(NULL, 0, idle_ms);
	sleeps = sleeps_of_other_threads() - sleeps;
	bench_row(run);
	bench_text(run, "case", "idle");
	bench_count(run, "workers", IDLE_THREADS);
	bench_figure(run, "heap_mb", (heap_bytes() - heap_before) / 1048576);
	bench_figure(run, "wakes_per_s", (double)sleeps * 1000 / idle_ms);
	bench_must(dtss_app_close(app, -1), "dtss_app_close");
	bench_dir_remove(dir);
}

static int measure(struct bench_run *run)
{
	if (bench_case(run, "submit"))
		measure_submit(run);
	if (bench_case(run, "idle"))
		measure_idle(run);
	return 0;
}

const struct bench bench_app = { "app", "threads that submit to a file, and an idle app", "submit, idle", measure };
