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
 * The two engines take turns, so that other load on the machine slows both alike.
 * left_bytes is the memory that remains after all tasks have finished, beyond that of the backlog without keys.
 */
#define LIMITS_TASKS 1000000
#define LIMITS_QUICK_TASKS 2000
#define LIMITS_PER_KEY 10
#define LIMITS_SLOTS 1000
#define LIMITS_SLICE 20000 /* tasks */

enum limits_layout { LIMITS_NONE, LIMITS_SPREAD, LIMITS_CLUSTERED, LIMITS_RATE };

struct limits_way {
	enum limits_layout layout;
	size_t tasks, done;
	struct bench_mem mem;
	struct dtss_sched *sched;
	uint64_t ms; /* the engine's time */
	uint64_t cpu_ns;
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
static size_t limits_round(struct dtss_sched *s, struct dtss_time now)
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

static void limits_open(struct limits_way *way)
{
	const struct dtss_heartbeat heartbeat = { .size = sizeof heartbeat,
						  .name = "w",
						  .incarnation = 1,
						  .number = 1,
						  .kind = DTSS_WORKER_AGENT,
						  .max_tasks = LIMITS_SLOTS };

	bench_mem_init(&way->mem);
	way->sched = engine_make(&way->mem.mem, 1);
	limits_submit(way->sched, way);
	bench_must(dtss_sched_heartbeat(way->sched, bench_now(0), &heartbeat), "dtss_sched_heartbeat");
}

static void limits_advance(struct limits_way *way, size_t until)
{
	uint64_t from_ns = bench_cpu_ns();

	while (way->done < until && way->done < way->tasks)
		way->done += limits_round(way->sched, bench_now(++way->ms));
	way->cpu_ns += bench_cpu_ns() - from_ns;
}

static void limits_compare(struct bench_run *run, enum limits_layout layout, const char *name)
{
	const size_t tasks = bench_quick(run) ? LIMITS_QUICK_TASKS : LIMITS_TASKS;
	struct limits_way none = { .layout = LIMITS_NONE, .tasks = tasks },
			  keyed = { .layout = layout, .tasks = tasks };

	if (!bench_case(run, name))
		return;
#ifdef __GLIBC__
	(void)malloc_trim(0); /* Otherwise the blocks of the previous case are reused in a scattered order. */
#endif
	limits_open(&none);
	limits_open(&keyed);
	for (size_t until = LIMITS_SLICE; until < tasks + LIMITS_SLICE; until += LIMITS_SLICE) {
		limits_advance(&none, until);
		limits_advance(&keyed, until);
	}
	engine_settle(none.sched, none.ms + 2);
	engine_settle(keyed.sched, keyed.ms + 2);
	bench_row(run);
	bench_text(run, "case", name);
	bench_count(run, "tasks", tasks);
	bench_figure(run, "dispatch_ns", (double)keyed.cpu_ns / (double)tasks);
	bench_figure(run, "no_keys_ns", (double)none.cpu_ns / (double)tasks);
	bench_figure(run, "times", (double)keyed.cpu_ns / (double)none.cpu_ns);
	bench_figure(run, "left_bytes", (double)keyed.mem.bytes - (double)none.mem.bytes);
	dtss_sched_destroy(none.sched);
	dtss_sched_destroy(keyed.sched);
}

static int limits(struct bench_run *run)
{
	limits_compare(run, LIMITS_SPREAD, "spread");
	limits_compare(run, LIMITS_CLUSTERED, "clustered");
	limits_compare(run, LIMITS_RATE, "rate");
	return 0;
}

const struct bench bench_limits = { "limits", "dispatch with a million tasks over 100,000 keys",
				    "spread,clustered,rate", limits };
