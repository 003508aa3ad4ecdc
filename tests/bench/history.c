/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "bench/bench.h"

/*
 * Lists of a long history in SQLite. Every task has a name of its own, the hard case; one in a hundred has failed; and one
 * task, in the middle, has a name, a queue, a label and a worker that no other has. A page is what a person waits for: up to
 * the first that is not empty, or to the end.
 */
#define HISTORY_TASKS 200000
#define HISTORY_TASKS_QUICK 2000
#define HISTORY_MANY 5000 /* in a commit */
#define HISTORY_ROUNDS 9
#define HISTORY_SECONDS 0.5
#define HISTORY_SECOND_NS INT64_C(1000000000)

struct history {
	struct bench_run *run;
	struct dtss_store *store;
	uint64_t tasks;
	uint64_t epoch;
	uint64_t seq;
	struct dtss_task_query query; /* that is measured */
	uint64_t found;
	struct bench_samples cpu; /* ms that were computed, not waited for a disk or a processor */
	/* the batch */
	uint8_t *bytes;
	size_t len;
	struct dtss_record records[3 * HISTORY_MANY];
	size_t count;
};

#define HISTORY_BYTES (HISTORY_MANY * 1024)

static void history_done(struct history *l, const struct dtss_store_op *op, struct dtss_store_done *ret_done)
{
	bench_must(l->store->ops->submit(l->store, op, 1), "submit");
	bench_must(l->store->ops->poll(l->store, ret_done) == 1 ? ret_done->result : DTSS_E_BUG, "poll");
}

static void history_add(struct history *l, const struct dtss_record_body *body)
{
	size_t len = dtss_record_encode(body, l->bytes + l->len, HISTORY_BYTES - l->len);

	bench_must(l->len + len <= HISTORY_BYTES ? 0 : DTSS_E_TOO_BIG, "dtss_record_encode");
	bench_must(dtss_record_peek(l->bytes + l->len, len, &l->records[l->count++]), "dtss_record_peek");
	l->len += len;
}

static void history_add_spec(struct history *l, uint64_t id, int rare)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_SPEC };
	struct dtss_pair label = { "rare", "yes" };
	struct dtss_task_spec spec = { .size = sizeof spec };
	char name[32], queue[8];
	uint8_t bytes[512];

	(void)snprintf(name, sizeof name, rare ? "rare" : "frame %llu", (unsigned long long)id);
	(void)snprintf(queue, sizeof queue, rare ? "rare" : "q%u", (unsigned)(id % 16));
	spec.name = name;
	spec.queue = queue;
	spec.labels = &label;
	spec.label_count = (size_t)rare;
	spec.payload = name;
	spec.payload_len = sizeof name;
	body.u.spec.id = id;
	body.u.spec.data = bytes;
	body.u.spec.len = dtss_spec_encode(&spec, bytes, sizeof bytes);
	history_add(l, &body);
}

static void history_add_task(struct history *l, uint64_t id)
{
	int failed = id % 100 == 0, rare = id == l->tasks / 2;
	struct dtss_record_body attempt = { .kind = DTSS_RECORD_ATTEMPT };
	struct dtss_record_body task = { .kind = DTSS_RECORD_TASK, .flags = DTSS_RECORD_DONE };
	char worker[8];

	(void)snprintf(worker, sizeof worker, rare ? "rare" : "w%u", (unsigned)(id * 7 % 1000));
	history_add_spec(l, id, rare);
	attempt.u.attempt.id = id;
	attempt.u.attempt.view.attempt = 1;
	attempt.u.attempt.view.fence = id;
	attempt.u.attempt.view.worker = worker;
	attempt.u.attempt.view.state = DTSS_ATTEMPT_ENDED;
	history_add(l, &attempt);
	task.u.task.id = id;
	task.u.task.state = failed ? DTSS_TASK_FAILED : DTSS_TASK_SUCCEEDED;
	task.u.task.cause = failed ? (rare ? DTSS_CAUSE_SIGNAL : DTSS_CAUSE_EXIT) : DTSS_CAUSE_NONE;
	task.u.task.attempt_count = 1;
	task.u.task.finished_ns = (int64_t)id * HISTORY_SECOND_NS;
	task.u.task.done = 1;
	history_add(l, &task);
}

static void history_commit(struct history *l)
{
	uint64_t seq = ++l->seq;
	struct dtss_event event = { .seq = seq, .type = DTSS_EVENT_LEAD };
	struct dtss_batch batch = { .size = sizeof batch, .epoch = l->epoch, .first_seq = seq, .last_seq = seq };
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_COMMIT, .u.commit = &batch };
	struct dtss_store_done done;

	batch.events = &event;
	batch.event_count = 1;
	batch.records = l->records;
	batch.record_count = l->count;
	history_done(l, &op, &done);
	l->len = l->count = 0;
}

static void history_make(struct history *l, const char *path)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LEAD, .u.lead = { "bench", 1000000 } };
	struct dtss_store_done done;
	uint64_t id;

	bench_must(dtss_sqlite_open(&l->store, path, NULL, 0), "dtss_sqlite_open");
	history_done(l, &op, &done);
	l->epoch = done.u.epoch;
	l->bytes = bench_alloc(HISTORY_BYTES);
	for (id = 1; id <= l->tasks; id++) {
		history_add_task(l, id);
		if (id % HISTORY_MANY == 0 || id == l->tasks)
			history_commit(l);
	}
}

static double history_page(void *ctx)
{
	struct history *l = ctx;
	struct dtss_task_query query = l->query;
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_FIND, .u.find = &query };
	struct dtss_store_done done;
	uint64_t from = bench_ns(), cpu = bench_cpu_ns();

	do {
		history_done(l, &op, &done);
		query.after = done.u.rows.next;
		query.after_ns = done.u.rows.next_ns;
	} while (done.u.rows.count == 0 && query.after != 0);
	l->found = done.u.rows.count / 3;
	bench_add(&l->cpu, (double)(bench_cpu_ns() - cpu) / 1e6);
	return (double)(bench_ns() - from) / 1e6;
}

static int history_measure(struct history *l, const char *what, struct dtss_task_query query, uint64_t expected)
{
	struct bench_way way = { history_page, l, { 0 } };
	double first;
	int rc;

	l->query = query;
	l->query.size = sizeof query;
	l->query.limit = 100;
	first = history_page(l); /* what it reads may not be in memory */
	rc = bench_interleave(l->run, &way, 1, HISTORY_ROUNDS, HISTORY_SECONDS);
	if (rc == 0 && l->found != expected)
		rc = bench_fail(l->run, "%s: %llu tasks, not %llu", what, (unsigned long long)l->found,
				(unsigned long long)expected);
	if (rc == 0) {
		bench_row(l->run);
		bench_count(l->run, "tasks", l->tasks);
		bench_text(l->run, "asked", what);
		bench_figure(l->run, "ms", bench_median(&way.figures));
		bench_figure(l->run, "cpu_ms", bench_median(&l->cpu));
		bench_figure(l->run, "first_ms", first);
	}
	bench_samples_fini(&way.figures);
	bench_samples_fini(&l->cpu);
	return rc;
}

static int history_measure_all(struct history *l)
{
	int64_t middle = (int64_t)(l->tasks / 2) * HISTORY_SECOND_NS;
	uint64_t failed = l->tasks / 100 < 100 ? l->tasks / 100 : 100;
	const struct {
		const char *what;
		struct dtss_task_query query;
		uint64_t expected;
	} asked[] = {
		{ "oldest", { .order = DTSS_ORDER_OLDEST }, 100 },
		{ "newest", { .order = DTSS_ORDER_NEWEST }, 100 },
		{ "failed", { .states = 1u << DTSS_TASK_FAILED, .order = DTSS_ORDER_NEWEST }, failed },
		{ "expired", { .states = 1u << DTSS_TASK_EXPIRED }, 0 },
		{ "name", { .name = "rare", .order = DTSS_ORDER_NEWEST }, 1 },
		{ "no-name", { .name = "none" }, 0 },
		{ "queue", { .queue = "rare" }, 1 },
		{ "label", { .label_name = "rare", .label_value = "yes" }, 1 },
		{ "worker", { .worker = "rare", .order = DTSS_ORDER_NEWEST }, 1 },
		{ "cause", { .causes = UINT64_C(1) << DTSS_CAUSE_SIGNAL }, 1 },
		{ "since", { .since_ns = middle, .order = DTSS_ORDER_NEWEST }, 100 },
		{ "until-name", { .until_ns = middle + 1, .name = "rare" }, 1 },
	};
	size_t i;
	int rc = 0;

	for (i = 0; i < sizeof asked / sizeof asked[0] && rc == 0; i++)
		rc = history_measure(l, asked[i].what, asked[i].query, asked[i].expected);
	return rc;
}

static int history_one(struct bench_run *run, uint64_t tasks)
{
	struct history *l = bench_alloc(sizeof *l);
	char dir[64], path[96];
	int rc;

	l->run = run;
	l->tasks = tasks;
	bench_dir_make(dir);
	(void)snprintf(path, sizeof path, "%s/store", dir);
	history_make(l, path);
	rc = history_measure_all(l);
	l->store->ops->close(l->store);
	bench_dir_remove(dir);
	free(l->bytes);
	free(l);
	return rc;
}

static int history(struct bench_run *run)
{
	static const uint64_t many[] = { 1000000, 10000000 };
	uint64_t tasks = bench_quick(run) ? HISTORY_TASKS_QUICK : HISTORY_TASKS;
	size_t i;
	int rc = 0;

	if (bench_case_count(run, tasks))
		rc = history_one(run, tasks);
	for (i = 0; i < 2 && rc == 0; i++)
		if (bench_asked(run, many[i]))
			rc = history_one(run, many[i]);
	return rc;
}

const struct bench bench_history = { "history", "a page of a long history in SQLite, by what people ask for",
				     "200000,1000000,10000000", history };
