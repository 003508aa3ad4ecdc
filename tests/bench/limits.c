/* SPDX-License-Identifier: MIT */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include "bench/bench.h"
#include "bench/support/engine.h"

/*
 * The cost of dispatch with 1,000,000 waiting tasks over 100,000 keys, beside the same backlog without keys. One worker with
 * 1,000 slots finishes every task at once. The time covers assigning a task, recording its outcome and closing the batches.
 *
 *      spread      Neighbouring tasks have different concurrency keys.
 *      clustered   The ten tasks of a key are neighbours and the limit is 1, so nine of them are diverted first.
 *      rate        As spread, with rate keys. Each start also writes the key's record.
 *
 * left_bytes is the memory that remains after all tasks have finished, beyond that of the backlog without keys.
 */
#define LIMITS_TASKS 1000000
#define LIMITS_QUICK_TASKS 2000
#define LIMITS_PER_KEY 10
#define LIMITS_SLOTS 1000
#define LIMITS_ROUNDS 3

enum limits_layout { LIMITS_NONE, LIMITS_SPREAD, LIMITS_CLUSTERED, LIMITS_RATE, LIMITS_LAYOUTS };

struct limits_way {
	enum limits_layout layout;
	size_t tasks;
	uint64_t left_bytes;
};

static void limits_submit(struct dtss_sched *s, const struct limits_way *way)
{
	char key[32];
	const struct dtss_resource concurrency = { key, 1 };
	const struct dtss_rate rate = { key, 1, 1, 0 };
	struct dtss_task_spec spec = {
		.size = sizeof spec, .name = "job", .concurrency = &concurrency, .rates = &rate
	};
	dtss_task_id id;

	spec.concurrency_count = way->layout == LIMITS_SPREAD || way->layout == LIMITS_CLUSTERED;
	spec.rate_count = way->layout == LIMITS_RATE;
	for (size_t i = 0; i < way->tasks; i++) {
		snprintf(key, sizeof key, "customer-%zu",
			 way->layout == LIMITS_CLUSTERED ? i / LIMITS_PER_KEY : i % (way->tasks / LIMITS_PER_KEY));
		bench_must(dtss_sched_submit(s, bench_now(0), &spec, &id), "dtss_sched_submit");
		if (i % LIMITS_SLOTS == 0)
			engine_settle(s, 0);
	}
	engine_settle(s, 0);
}

/* Assigns what it can and reports the success of each task. Returns their number. */
__attribute__((noinline)) static size_t limits_round(struct dtss_sched *s, struct dtss_time now)
{
	static struct dtss_report reports[LIMITS_SLOTS];
	struct dtss_action action;
	struct dtss_batch batch;
	size_t count = 0;

	bench_must(dtss_sched_tick(s, now), "dtss_sched_tick");
	if (bench_must(dtss_sched_batch(s, &batch), "dtss_sched_batch") == 1)
		dtss_sched_stored(s, now, batch.last_seq);
	while (dtss_sched_next_action(s, &action))
		if (action.type == DTSS_ACTION_SEND && action.u.send.message->type == DTSS_MESSAGE_ASSIGN)
			reports[count++] = (struct dtss_report){ .size = sizeof *reports,
								 .task = action.u.send.message->u.assign.task,
								 .fence = action.u.send.message->u.assign.fence,
								 .kind = DTSS_REPORT_ENDED,
								 .outcome.cause = DTSS_CAUSE_EXIT };
	for (size_t i = 0; i < count; i++)
		bench_must(dtss_sched_report(s, now, &reports[i]), "dtss_sched_report");
	return count;
}

static double limits_once(void *ctx)
{
	const struct dtss_heartbeat heartbeat = { .size = sizeof heartbeat,
						  .name = "w",
						  .incarnation = 1,
						  .number = 1,
						  .kind = DTSS_WORKER_AGENT,
						  .max_tasks = LIMITS_SLOTS };
	struct limits_way *way = ctx;
	struct bench_mem mem;
	struct dtss_sched *s;
	uint64_t ms = 1, ns;

#ifdef __GLIBC__
	(void)malloc_trim(0); /* Otherwise the blocks of the previous case are reused in a scattered order. */
#endif
	bench_mem_init(&mem);
	s = engine_make(&mem.mem, 1);
	limits_submit(s, way);
	bench_must(dtss_sched_heartbeat(s, bench_now(ms), &heartbeat), "dtss_sched_heartbeat");
	ns = bench_cpu_ns();
	for (size_t done = 0; done < way->tasks; ms++)
		done += limits_round(s, bench_now(ms));
	ns = bench_cpu_ns() - ns;
	engine_settle(s, ms + 1);
	way->left_bytes = mem.bytes;
	dtss_sched_destroy(s);
	return (double)ns / (double)way->tasks;
}

static int limits(struct bench_run *run)
{
	static const char *const names[LIMITS_LAYOUTS] = { "none", "spread", "clustered", "rate" };
	struct limits_way contexts[LIMITS_LAYOUTS];
	struct bench_way ways[LIMITS_LAYOUTS];
	int failed;

	for (int i = 0; i < LIMITS_LAYOUTS; i++) {
		contexts[i] = (struct limits_way){ (enum limits_layout)i,
						   bench_quick(run) ? LIMITS_QUICK_TASKS : LIMITS_TASKS, 0 };
		ways[i] = (struct bench_way){ limits_once, &contexts[i], { 0 } };
	}
	failed = bench_interleave(run, ways, LIMITS_LAYOUTS, LIMITS_ROUNDS, 15.0);
	for (int i = 0; i < LIMITS_LAYOUTS && !failed; i++) {
		bench_row(run);
		bench_text(run, "keys", names[i]);
		bench_count(run, "tasks", contexts[i].tasks);
		bench_figure(run, "dispatch_ns", bench_median(&ways[i].figures));
		bench_figure(run, "times_none", bench_ratio(&ways[i], &ways[LIMITS_NONE]));
		bench_figure(run, "left_bytes",
			     (double)contexts[i].left_bytes - (double)contexts[LIMITS_NONE].left_bytes);
	}
	for (int i = 0; i < LIMITS_LAYOUTS; i++)
		bench_samples_fini(&ways[i].figures);
	return failed;
}

const struct bench bench_limits = { "limits", "dispatch with a million tasks over 100,000 keys", NULL, limits };
