/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "bench/bench.h"

/* Fan-out and sensors on SQLite, with a worker in the same process whose commands take no time. */
#define SLOTS 200
#define ITEM_LEN 24
#define TIMEOUT_NS UINT64_C(120000000000)

static const char *const command[] = { "true" };

static dtss_task_id submit(struct dtss_node *node, struct dtss_task_spec spec)
{
	dtss_task_id id;

	spec.size = sizeof spec;
	spec.argv = command;
	spec.argc = 1;
	bench_must(dtss_node_submit(node, dtss_now(), &spec, &id), "submitting a task");
	return id;
}

/* Waits for at least one attempt. */
static size_t take(struct dtss_node *node, uint64_t *fences, size_t most)
{
	const uint64_t deadline_ns = bench_ns() + TIMEOUT_NS;
	struct dtss_work work;
	size_t count = 0;

	while (count < most) {
		if (bench_must(dtss_node_take(node, dtss_now(), &work), "taking a task") == 1)
			fences[count++] = work.fence;
		else if (count > 0)
			break;
		else
			bench_must(bench_ns() < deadline_ns ? dtss_node_run(node, 1) : DTSS_E_AGAIN,
				   "waiting for tasks");
	}
	return count;
}

/* Returns when the first attempt arrived. */
static uint64_t work(struct dtss_node *node, size_t count, const struct dtss_outcome *outcome)
{
	uint64_t fences[SLOTS], first_ns = 0;

	while (count > 0) {
		const size_t taken = take(node, fences, count < SLOTS ? count : SLOTS);

		first_ns = first_ns != 0 ? first_ns : bench_ns();
		for (size_t i = 0; i < taken; i++) /* The next loop gets the results. */
			(void)dtss_node_end(node, dtss_now(), fences[i], outcome);
		for (size_t i = 0; i < taken; i++)
			bench_must(dtss_node_finish(node, dtss_now(), fences[i], outcome), "completing a task");
		count -= taken;
	}
	return first_ns;
}

static void measure_items(struct bench_run *run, struct dtss_node *node, size_t count)
{
	static const uint8_t when = DTSS_AFTER_ITEMS;
	const struct dtss_after source = { .task = submit(node, (struct dtss_task_spec){ 0 }) };
	char *list = bench_alloc((count + 2) * ITEM_LEN), indices[32];
	uint64_t fence = 0, from_ns, first_ns, all_ns;

	for (size_t i = 0; i < count; i++)
		(void)sprintf(list + i * ITEM_LEN, "/in/sales/%09zu.csv\n", i);
	submit(node, (struct dtss_task_spec){
			     .array = DTSS_ITEMS_ARRAY, .after = &source, .after_when = &when, .after_count = 1 });
	take(node, &fence, 1);
	from_ns = bench_ns();
	bench_must(dtss_node_result(node, dtss_now(), fence, list, count * ITEM_LEN), "storing the items");
	bench_must(dtss_node_finish(node, dtss_now(), fence, NULL), "completing the source");
	first_ns = work(node, count, NULL) - from_ns;
	all_ns = bench_ns() - from_ns;
	free(list);
	(void)snprintf(indices, sizeof indices, "1-%zu", count);
	from_ns = bench_ns();
	submit(node, (struct dtss_task_spec){ .array = indices });
	work(node, count, NULL);
	bench_row(run);
	bench_count(run, "items", count);
	bench_figure(run, "first_ms", (double)first_ns / 1e6);
	bench_figure(run, "all_ms", (double)all_ns / 1e6);
	bench_figure(run, "ratio_array", (double)(bench_ns() - from_ns) / (double)all_ns);
}

static void measure_sensors(struct bench_run *run, struct dtss_node *node, size_t count)
{
	static const struct dtss_outcome not_yet = { .cause = DTSS_CAUSE_EXIT, .exit_code = 1 };
	struct dtss_stats stats = { .size = sizeof stats };

	for (size_t i = 0; i < count; i++) {
		submit(node, (struct dtss_task_spec){ .check_every_ms = 3600000 });
		work(node, 1, &not_yet);
	}
	dtss_sched_stats(dtss_node_sched(node), &stats);
	bench_row(run);
	bench_count(run, "waiting_sensors", stats.live[DTSS_TASK_DELAYED]);
	bench_count(run, "slots_used", stats.used);
}

static int flow(struct bench_run *run)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .slots = SLOTS };
	struct dtss_node *node;
	char dir[64], path[96];

	bench_dir_make(dir);
	(void)snprintf(path, sizeof path, "%s/store.db", dir);
	bench_must(dtss_sqlite_open(&cfg.store, path, NULL, 0), "opening the store");
	bench_must(dtss_node_open(&node, &cfg, dtss_now()), "opening the node");
	measure_items(run, node, bench_quick(run) ? 20 : DTSS_ITEMS_MAX);
	measure_sensors(run, node, bench_quick(run) ? 5 : 1000);
	dtss_node_close(node);
	bench_dir_remove(dir);
	return 0;
}

const struct bench bench_flow = { "flow", "for_each beside a fixed array, and the slots of waiting sensors", NULL,
				  flow };
