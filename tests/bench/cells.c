/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <sys/wait.h>
#include "bench/ha/ha.h"
#include "bench/support/secure.h"

/*
 * The CPU time that all schedulers together spend on a task, from its submission to its completion. The cells get the load one
 * after the other, so that they do not compete for this machine's CPUs. The baseline is one scheduler without a cell map.
 * Each cell gets as many tasks as that scheduler, as it would in a deployment that has added cells for more load.
 */
#define CELLS_MAX 8
#define BATCH_MAX 100
#define PAYLOAD 100
#define ROUNDS_MAX 99
#define SECONDS 2 /* for each row */
#define ROUND_SINGLE_TASKS 48
#define ROUND_BATCHES 16
#define TIMEOUT_NS UINT64_C(60000000000)

enum way { ALONE, LOCAL, FORWARDED, WAYS };

struct deployment {
	struct daemon cells[CELLS_MAX];
	unsigned count;
};

struct route {
	const struct deployment *deployment;
	int forwarded; /* 1: each task enters through one cell and belongs to the next */
	unsigned batch, cycles;
};

/* ---- deployments ---- */

/* Runs "dtss NOUN VERB OPERAND [OPTION]" on cell 0. */
static int dtss(const struct deployment *d, const char *noun, const char *verb, const char *operand, const char *option)
{
	char program[512], url[48], err[96];
	const char *argv[] = { program, "--url", url, noun, verb, operand, option, NULL };
	struct daemon cli = { 0 };
	int status;

	(void)snprintf(program, sizeof program, "%s/dtss", bench_build());
	(void)snprintf(url, sizeof url, "http://127.0.0.1:%u", d->cells[0].port);
	(void)snprintf(err, sizeof err, "%s/err", d->cells[0].dir);
	if (daemon_start(&cli, argv, err, NULL, 0) == 0 && waitpid(cli.pid, &status, 0) == cli.pid && status == 0)
		return 0;
	daemon_tell(&d->cells[0]);
	return -1;
}

/* The queue "default" is spread over all cells, and the queue "cell-N" lives in cell N. */
static int deploy(struct deployment *d, unsigned count)
{
	char text[48], option[32], all[64] = "--cells=";
	size_t len = sizeof "--cells=" - 1;

	for (d->count = 0; d->count < count; d->count++) {
		(void)snprintf(text, sizeof text, "cell = %u\n", d->count);
		if (daemon_dtssd(&d->cells[d->count], "sqlite", text) != 0)
			return -1;
	}
	if (count == 1)
		return 0;
	for (unsigned i = 1; i < count; i++) {
		(void)snprintf(text, sizeof text, "http://127.0.0.1:%u", d->cells[i].port);
		if (dtss(d, "cell", "add", text, NULL) != 0)
			return -1;
	}
	for (unsigned i = 0; i < count; i++) {
		(void)snprintf(text, sizeof text, "cell-%u", i);
		(void)snprintf(option, sizeof option, "--cells=%u", i);
		len += (size_t)snprintf(all + len, sizeof all - len, i ? ",%u" : "%u", i);
		if (dtss(d, "queue", "set", text, option) != 0)
			return -1;
	}
	return dtss(d, "queue", "set", "default", all);
}

static void dismantle(struct deployment *d)
{
	while (d->count > 0)
		daemon_dtssd_stop(&d->cells[--d->count]);
}

static uint64_t cpu_ns(const struct deployment *d)
{
	uint64_t ns = 0;

	for (unsigned i = 0; i < d->count; i++)
		ns += daemon_cpu_ns(&d->cells[i]);
	return ns;
}

/* ---- the load ---- */

static void await(struct dtss_node *node, uint64_t from_ns)
{
	bench_must(dtss_node_run(node, 100), "waiting for a cell");
	bench_must(bench_ns() - from_ns < TIMEOUT_NS ? 0 : DTSS_E_AGAIN, "waiting for a cell");
}

/* The worker gets only the tasks of its own cell, so a task that is routed wrongly causes a timeout. */
static void cycle(struct dtss_node *client, struct dtss_node *worker, const struct dtss_request *submit)
{
	struct dtss_answer answer = { .size = sizeof answer };
	uint64_t fences[BATCH_MAX] = { 0 }, from_ns = bench_ns();
	struct dtss_work work;

	bench_must(dtss_node_request(client, dtss_now(), submit), "submitting");
	while (dtss_node_answer(client, &answer) != 1)
		await(client, from_ns);
	bench_must(answer.result, "submitting");
	for (size_t i = 0; i < submit->u.submit.count; i++) {
		while (bench_must(dtss_node_take(worker, dtss_now(), &work), "taking a task") == 0)
			await(worker, from_ns);
		fences[i] = work.fence;
	}
	for (size_t i = 0; i < submit->u.submit.count; i++)
		(void)dtss_node_end(worker, dtss_now(), fences[i], NULL); /* An error shows below. */
	for (size_t i = 0; i < submit->u.submit.count; i++)
		bench_must(dtss_node_finish(worker, dtss_now(), fences[i], NULL), "finishing a task");
}

/* Returns the CPU time of the cycles. The first cycle also connects, and is not measured. */
static uint64_t visit(const struct route *r, unsigned entry)
{
	static const char payload[PAYLOAD];
	const struct deployment *d = r->deployment;
	const unsigned home = (entry + (unsigned)r->forwarded) % d->count;
	struct dtss_task_spec specs[BATCH_MAX];
	const struct dtss_request submit = { .size = sizeof submit,
					     .type = DTSS_REQUEST_SUBMIT,
					     .u.submit = { .specs = specs, .count = r->batch } };
	struct dtss_node_config config = { .size = sizeof config };
	struct dtss_node *client, *worker;
	char queue[32] = "default";
	uint64_t ns;

	if (r->forwarded)
		(void)snprintf(queue, sizeof queue, "cell-%u", home);
	for (size_t i = 0; i < r->batch; i++)
		specs[i] = (struct dtss_task_spec){
			.size = sizeof specs[i], .queue = queue, .payload = payload, .payload_len = sizeof payload
		};
	bench_must(secure_node_open(&client, &d->cells[entry], config), "connecting");
	config.slots = r->batch;
	config.worker = "worker";
	bench_must(secure_node_open(&worker, &d->cells[home], config), "connecting");
	cycle(client, worker, &submit);
	ns = cpu_ns(d);
	for (unsigned i = 0; i < r->cycles; i++)
		cycle(client, worker, &submit);
	ns = cpu_ns(d) - ns;
	dtss_node_close(client);
	dtss_node_close(worker);
	return ns;
}

static double once(void *ctx)
{
	const struct route *r = ctx;
	const unsigned count = r->deployment->count;
	uint64_t ns = 0;

	for (unsigned i = 0; i < count; i++)
		ns += visit(r, i);
	return (double)ns / 1e3 / (count * r->cycles * r->batch);
}

static void compare(struct bench_run *run, const struct deployment deployments[WAYS], unsigned batch)
{
	const unsigned cycles = bench_quick(run) ? 1 : batch == 1 ? ROUND_SINGLE_TASKS : ROUND_BATCHES;
	struct route routes[WAYS];
	struct bench_way ways[WAYS];

	for (int i = 0; i < WAYS; i++) {
		routes[i] = (struct route){ &deployments[i], i == FORWARDED, batch, cycles };
		ways[i] = (struct bench_way){ .once = once, .ctx = &routes[i] };
	}
	(void)bench_interleave(run, ways, WAYS, ROUNDS_MAX, (double)ha_size(run, SECONDS, 1)); /* It cannot fail. */
	bench_row(run);
	bench_count(run, "cells", deployments[LOCAL].count);
	bench_count(run, "batch", batch);
	bench_count(run, "rounds", ways[ALONE].figures.count);
	bench_figure(run, "alone_cpu_us", bench_median(&ways[ALONE].figures));
	bench_figure(run, "local_times", bench_ratio(&ways[LOCAL], &ways[ALONE]));
	if (deployments[LOCAL].count > 1)
		bench_figure(run, "forwarded_times", bench_ratio(&ways[FORWARDED], &ways[ALONE]));
	for (int i = 0; i < WAYS; i++)
		bench_samples_fini(&ways[i].figures);
}

static int measure(struct bench_run *run, unsigned count)
{
	struct deployment deployments[WAYS] = { 0 };
	int rc = 0;

	for (int i = 0; rc == 0 && i < WAYS; i++)
		if (deploy(&deployments[i], i == ALONE ? 1 : count) != 0)
			rc = bench_fail(run, "cannot set up %u cells", count);
	if (rc == 0) {
		compare(run, deployments, 1);
		compare(run, deployments, BATCH_MAX);
	}
	for (int i = 0; i < WAYS; i++)
		dismantle(&deployments[i]);
	return rc;
}

static int cells(struct bench_run *run)
{
	int rc = bench_built(run, "dtss");

	if (bench_quick(run))
		return rc == 0 ? measure(run, 2) : rc;
	for (unsigned count = 1; rc == 0 && count <= CELLS_MAX; count *= 2)
		rc = measure(run, count);
	return rc;
}

const struct bench bench_cells = { "cells", "the schedulers' CPU time per task with 1, 2, 4 and 8 cells", "SECONDS",
				   cells };
