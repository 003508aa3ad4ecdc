/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "bench/ha/ha.h"
#include "bench/support/web.h"
#include "bench/swarm/swarm.h"

/* A fleet of agents and a large backlog on one leader and its standby, on PostgreSQL; see dtss_performance(7). */

#define AGENTS 10000
#define QUICK_AGENTS 20
#define BACKLOG_EACH 100 /* waiting tasks for each agent */
#define BATCH 1000
#define REQUESTS_MAX 4 /* unanswered batches */
#define PING_MS 2
#define PHASE_MS_MAX 120000
#define FILES_SPARE 256
#define NS_PER_MS UINT64_C(1000000)

struct fleet {
	struct bench_run *run;
	struct peer_server postgres;
	struct daemon schedulers[2];
	const struct daemon *leader;
	struct swarm *swarm;
	struct dtss_node *client;
	uint64_t agents, backlog;
	uint64_t batches, pings; /* submitted tasks */
	unsigned unanswered;
	uint64_t from_ns, cpu_ns; /* at the start of the phase */
};

/* ---- the client ---- */

static void submit(struct fleet *f, const char *name, uint64_t count)
{
	static struct dtss_task_spec specs[BATCH];
	const struct dtss_resource resource = { name, 1 };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { .specs = specs, .count = count } };
	const uint64_t payload[12] = { bench_ns() };

	for (size_t i = 0; i < count; i++)
		specs[i] = (struct dtss_task_spec){ .size = sizeof specs[i],
						    .name = name,
						    .queue = name,
						    .payload = payload,
						    .payload_len = sizeof payload,
						    .resources = &resource,
						    .resource_count = strcmp(name, "ping") != 0 };
	bench_must(dtss_node_request(f->client, dtss_now(), &request), "submitting");
	f->unanswered++;
}

/* Waits for a moment. Ends the program if the phase takes too long. */
static void turn(struct fleet *f)
{
	struct dtss_answer answer = { .size = sizeof answer };

	if (f->client)
		bench_must(dtss_node_run(f->client, 1), "submitting");
	else
		(void)usleep(1000);
	for (; f->client && dtss_node_answer(f->client, &answer) == 1; f->unanswered--)
		bench_must(answer.result, "submitting");
	swarm_check(f->swarm);
	if (bench_ns() - f->from_ns > PHASE_MS_MAX * NS_PER_MS) {
		daemon_tell(f->leader);
		ha_require(0, "fleet: timed out");
	}
}

/* Returns how many tasks the backlog lacked. */
static uint64_t refill(struct fleet *f)
{
	uint64_t wanted = f->swarm->batches + f->backlog, lacking = wanted > f->batches ? wanted - f->batches : 0;
	uint64_t count = lacking < BATCH ? lacking : BATCH;

	if (count > 0 && f->unanswered < (count == BATCH ? REQUESTS_MAX : 1)) {
		submit(f, "batch", count);
		f->batches += count;
	}
	return lacking;
}

/* ---- phases ---- */

static void begin(struct fleet *f)
{
	f->from_ns = bench_ns();
	f->cpu_ns = daemon_cpu_ns(f->leader);
}

static double seconds(const struct fleet *f)
{
	return (double)(bench_ns() - f->from_ns) / 1e9;
}

static int lasts(const struct fleet *f, double full)
{
	return seconds(f) < (bench_quick(f->run) ? 0.05 : full);
}

static double cpu_seconds(const struct fleet *f)
{
	return (double)(daemon_cpu_ns(f->leader) - f->cpu_ns) / 1e9;
}

static void row(struct fleet *f, const char *name)
{
	bench_row(f->run);
	bench_text(f->run, "case", name);
	bench_figure(f->run, "seconds", seconds(f));
	bench_figure(f->run, "cpu_share", cpu_seconds(f) / seconds(f));
	bench_figure(f->run, "rss_mb", (double)bench_rss_bytes(f->leader->pid) / 1e6);
	bench_count(f->run, "leases_lost", f->swarm->lost);
}

static void connect_agents(struct fleet *f)
{
	begin(f);
	f->swarm = swarm_start(f->agents, f->schedulers[0].port, f->schedulers[1].port);
	while (f->swarm->linked[0] < f->agents)
		turn(f);
	row(f, "connect");
	bench_count(f->run, "agents", f->agents);
}

static void fill(struct fleet *f)
{
	begin(f);
	f->client = ha_connect(f->leader, NULL, 1);
	for (uint64_t i = 0; i < f->agents; i += BATCH)
		submit(f, "pin", f->agents - i < BATCH ? f->agents - i : BATCH);
	while (refill(f) > 0 || f->swarm->pins < f->agents || f->swarm->batches < f->agents * SWARM_BATCH_SLOTS ||
	       f->unanswered > 0)
		turn(f);
	row(f, "fill");
	bench_count(f->run, "waiting", f->batches - f->swarm->batches);
	bench_count(f->run, "running", f->swarm->batches + f->swarm->pins);
	ha_await_standby(&f->schedulers[1], f->leader);
}

static void heartbeats(struct fleet *f)
{
	for (begin(f); lasts(f, 6);)
		turn(f);
	row(f, "heartbeats");
}

/* The pings are sent on a fixed schedule, so that a stall delays many of them. */
static void latency(struct fleet *f)
{
	struct bench_samples ms = { 0 };

	for (begin(f); lasts(f, 10) || f->pings == 0; turn(f))
		for (; f->pings < SWARM_PINGS_MAX && f->from_ns + f->pings * PING_MS * NS_PER_MS < bench_ns();
		     f->pings++)
			submit(f, "ping", 1);
	while (f->swarm->finished < f->pings || f->unanswered > 0)
		turn(f);
	for (uint64_t i = 0; i < f->pings; i++)
		bench_add(&ms, f->swarm->ping_ms[i]);
	row(f, "latency");
	bench_figure(f->run, "p50_ms", bench_median(&ms));
	bench_figure(f->run, "p99_ms", bench_p99(&ms));
	bench_samples_fini(&ms);
}

static void throughput(struct fleet *f)
{
	uint64_t before = f->swarm->finished;

	f->swarm->hold_batches = 0;
	for (begin(f); lasts(f, 15) || f->swarm->finished == before; turn(f))
		(void)refill(f);
	row(f, "throughput");
	bench_figure(f->run, "tasks_per_s", (double)(f->swarm->finished - before) / seconds(f));
	bench_figure(f->run, "cpu_us_per_task", cpu_seconds(f) * 1e6 / (double)(f->swarm->finished - before));
	bench_count(f->run, "waiting", f->batches - f->swarm->batches);
	bench_count(f->run, "linked", f->swarm->linked[0]);
}

static uint64_t peak_bytes(const struct daemon *d)
{
	char line[128];
	uint64_t kb = 0;
	FILE *file;

	(void)snprintf(line, sizeof line, "/proc/%d/status", (int)d->pid);
	file = fopen(line, "r");
	while (file && fgets(line, sizeof line, file))
		if (strncmp(line, "VmHWM:", 6) == 0)
			kb = strtoull(line + 6, NULL, 10);
	ha_require(file && fclose(file) == 0 && kb > 0, "cannot read the scheduler's peak memory");
	return kb * 1024;
}

/* The agents keep finishing tasks as fast as they can, so the new leader is saturated while they reconnect. */
static void fail_over(struct fleet *f)
{
	double first, all;

	dtss_node_close(f->client);
	f->client = NULL;
	ha_require(kill(f->leader->pid, SIGKILL) == 0, "cannot kill the leader");
	f->leader = &f->schedulers[1];
	for (begin(f); f->swarm->served[1] == 0;)
		turn(f);
	first = seconds(f);
	while (f->swarm->served[1] < f->agents)
		turn(f);
	all = seconds(f);
	while (f->swarm->linked[1] < f->agents)
		turn(f);
	row(f, "failover");
	bench_figure(f->run, "first_back_s", first);
	bench_figure(f->run, "all_back_s", all);
	bench_figure(f->run, "all_linked_s", seconds(f));
}

/* A lease that was not renewed expires within this time. The pinned tasks then finish with their first fencing tokens. */
static void outlast_leases(struct fleet *f)
{
	for (begin(f); lasts(f, DTSS_LEASE_MS_DEFAULT / 1000.0);)
		turn(f);
	f->swarm->release_pins = 1;
	while (f->swarm->pins_finished < f->agents)
		turn(f);
	row(f, "leases");
}

/* The scheduler's own count of lost attempts, or -1. */
static long long losses(const struct fleet *f)
{
	long long count = -1;
	struct web web;

	web_init(&web, f->leader->port);
	if (web_call(&web, "GET", "/api/v2/stats", "", 0) == 200)
		count = web_number(web.body, "losses", -1);
	web_fini(&web);
	return count;
}

static int measure(struct fleet *f)
{
	uint64_t peak;

	connect_agents(f);
	fill(f);
	heartbeats(f);
	latency(f);
	throughput(f);
	peak = peak_bytes(f->leader);
	fail_over(f);
	outlast_leases(f);
	bench_row(f->run);
	bench_text(f->run, "case", "total");
	bench_count(f->run, "tasks", f->swarm->finished);
	bench_figure(f->run, "leader_peak_mb", (double)peak / 1e6);
	bench_figure(f->run, "successor_peak_mb", (double)peak_bytes(f->leader) / 1e6);
	if (f->swarm->lost == 0 && losses(f) == 0)
		return 0;
	daemon_tell(f->leader);
	return bench_fail(f->run, "leases were lost");
}

static int fleet(struct bench_run *run)
{
	struct fleet f = { .run = run, .agents = ha_size(run, AGENTS, QUICK_AGENTS), .leader = &f.schedulers[0] };
	const char *settings = "tasks_max = 2000000\nopen_loopback = yes\n";
	int rc;

	if (!ha_has_postgres()) {
		bench_row(run);
		bench_text(run, "skipped", "needs_postgresql");
		return 0;
	}
	if (f.agents > AGENTS)
		return bench_fail(run, "expected at most %d agents", AGENTS);
	if (files_raise() < f.agents + FILES_SPARE)
		return bench_fail(run, "it needs %llu open files; raise ulimit -n",
				  (unsigned long long)f.agents + FILES_SPARE);
	if (postgres_server_start(&f.postgres) != 0)
		return bench_fail(run, "PostgreSQL did not start");
	f.backlog = f.agents * BACKLOG_EACH;
	ha_scheduler_start_with(&f.schedulers[0], &f.postgres, "dtss", settings);
	ha_await_leader(f.leader);
	ha_scheduler_start_with(&f.schedulers[1], &f.postgres, "dtss", settings);
	ha_await_standby(&f.schedulers[1], f.leader);
	rc = measure(&f);
	swarm_stop(f.swarm);
	daemon_dtssd_stop(&f.schedulers[0]);
	daemon_dtssd_stop(&f.schedulers[1]);
	ha_postgres_stop(&f.postgres);
	return rc;
}

const struct bench bench_fleet = { "fleet", "ten thousand agents, a million waiting tasks and a failover on PostgreSQL",
				   "AGENTS", fleet };
