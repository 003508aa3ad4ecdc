/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "bench/ha/ha.h"
#include "bench/support/beat.h"
#include "bench/support/web.h"

/* Redis and Raft: throughput beside the SQLite store, the time of a failover, and a new member that catches up under load. */

#define MEMBERS_MAX 3
#define ROUNDS 5
#define POLL_MS 5
#define PHASE_MS 370 /* Each round waits this much longer, to kill the leader at another point of its lease. */
#define LOAD_LINES 4
#define CONFIG "tasks_max = 10000000\n"

enum kind { KIND_REDIS, KIND_RAFT, KINDS };
static const char *const kind_names[KINDS] = { "redis", "raft" };

struct members {
	enum kind kind;
	struct peer_server redis;
	struct daemon all[MEMBERS_MAX];
	size_t count;
	size_t leader;
};

static int is_built(enum kind kind)
{
	int built[KINDS] = { 0 };

#ifdef WITH_REDIS
	built[KIND_REDIS] = 1;
#endif
#ifdef WITH_RAFT
	built[KIND_RAFT] = 1;
#endif
	if (!built[kind])
		(void)fprintf(stderr, "bench-ha: skipped %s; run make %s\n", kind_names[kind],
			      kind == KIND_RAFT ? "deps-raft" : "deps");
	return built[kind];
}

/* ---- clusters ---- */

/* It does nothing for a member that has run before. */
static void found_cluster(const char *program, const char *store, const char *state_dir)
{
	const pid_t pid = fork();
	int status = -1;

	if (pid == 0) {
		(void)!freopen("/dev/null", "w", stderr);
		execl(program, program, "--create-store", "--store", store, "--state-dir", state_dir, (char *)NULL);
		_exit(EXIT_FAILURE);
	}
	ha_require(pid > 0 && waitpid(pid, &status, 0) == pid && status == 0, "cannot found the Raft cluster");
}

/* Starts a member again, or for the first time if it is the next. */
static void member_start(struct members *m, size_t i)
{
	char program[512], store[96], listen[32], join[48], config[96], err[96], line[128];
	struct daemon *d = &m->all[i];
	const char *argv[] = { program, "--listen",    listen, "--store", store, "--config",
			       config,  "--state-dir", d->dir, NULL,      join,  NULL };
	struct peer_server place = { 0 };
	FILE *file;

	if (i == m->count) {
		(void)peer_server_prepare(&place);
		*d = place.daemon;
		argv[9] = m->kind == KIND_RAFT && m->count > 0 ? "--join" : NULL;
		m->count++;
	}
	(void)snprintf(program, sizeof program, "%s/dtssd", bench_build());
	(void)snprintf(listen, sizeof listen, "127.0.0.1:%u", d->port);
	(void)snprintf(join, sizeof join, "http://127.0.0.1:%u", m->all[m->leader].port);
	(void)snprintf(config, sizeof config, "%s/conf", d->dir);
	(void)snprintf(err, sizeof err, "%s/err", d->dir);
	if (m->kind == KIND_RAFT)
		(void)snprintf(store, sizeof store, "raft:%s/raft", d->dir);
	else
		(void)snprintf(store, sizeof store, "redis://127.0.0.1:%u", m->redis.daemon.port);
	if (m->kind == KIND_RAFT && !argv[9])
		found_cluster(program, store, d->dir);
	file = fopen(config, "we");
	ha_require(file && fputs(CONFIG, file) >= 0 && fclose(file) == 0, "cannot write the configuration");
	if (daemon_start(d, argv, err, line, sizeof line) != 0 || !strstr(line, "listening on")) {
		daemon_tell(d);
		ha_require(0, "dtssd did not start");
	}
}

static void member_add(struct members *m, size_t i)
{
	member_start(m, i);
	ha_await_standby(&m->all[i], &m->all[m->leader]);
}

static void members_start(struct members *m, enum kind kind, size_t count)
{
	char port[16];
	const char *argv[] = {
		"redis-server", "--port",        port,     "--bind", "127.0.0.1",         "--save", "", "--appendonly",
		"yes",          "--appendfsync", "always", "--dir",  m->redis.daemon.dir, NULL
	};

	memset(m, 0, sizeof *m);
	m->kind = kind;
	if (kind == KIND_REDIS) {
		(void)peer_server_prepare(&m->redis);
		(void)snprintf(port, sizeof port, "%u", m->redis.daemon.port);
		ha_require(peer_server_start(&m->redis, argv) == 0, "Redis did not start; run make deps");
	}
	member_start(m, 0);
	ha_await_leader(&m->all[0]);
	while (m->count < count)
		member_add(m, m->count);
}

static void members_stop(struct members *m)
{
	for (size_t i = 1; i <= m->count; i++)
		daemon_dtssd_stop(&m->all[(m->leader + i) % m->count]);
	if (m->kind == KIND_REDIS)
		daemon_dtssd_stop(&m->redis.daemon);
}

/* ---- throughput ---- */

static const struct {
	enum kind kind;
	size_t members;
} shapes[] = { { KIND_REDIS, 1 }, { KIND_REDIS, 2 }, { KIND_RAFT, 1 }, { KIND_RAFT, 3 } };
#define SHAPES (sizeof shapes / sizeof shapes[0])

static double cycle_on(const struct daemon *leader, unsigned batch, int ms)
{
	struct peer_server server = { .peer = &peers_linked[0], .daemon = *leader };
	double per_s = peer_run(&server, batch, PEER_LINES_MAX, ms).tasks_per_s;

	if (per_s <= 0)
		daemon_tell(leader);
	ha_require(per_s > 0, "dtssd finished no task");
	return per_s;
}

static void compare(struct bench_run *run, const int built[KINDS], unsigned batch, int ms)
{
	struct bench_way ways[SHAPES] = { 0 }, sqlite = { 0 };
	struct daemon alone;
	struct members m;

	for (int round = 0; round < (bench_quick(run) ? 1 : ROUNDS); round++) {
		ha_require(daemon_dtssd(&alone, "sqlite", CONFIG) == 0, "dtssd did not start");
		bench_add(&sqlite.figures, cycle_on(&alone, batch, ms));
		daemon_dtssd_stop(&alone);
		for (size_t i = 0; i < SHAPES; i++) {
			if (!built[shapes[i].kind])
				continue;
			members_start(&m, shapes[i].kind, shapes[i].members);
			bench_add(&ways[i].figures, cycle_on(&m.all[0], batch, ms));
			members_stop(&m);
		}
	}
	for (size_t i = 0; i < SHAPES; i++) {
		if (!built[shapes[i].kind])
			continue;
		bench_row(run);
		bench_text(run, "store", kind_names[shapes[i].kind]);
		bench_count(run, "members", shapes[i].members);
		bench_count(run, "batch", batch);
		bench_figure(run, "tasks_per_s", bench_median(&ways[i].figures));
		bench_figure(run, "sqlite_per_s", bench_median(&sqlite.figures));
		bench_figure(run, "ratio_sqlite", bench_ratio(&ways[i], &sqlite));
		bench_samples_fini(&ways[i].figures);
	}
	bench_samples_fini(&sqlite.figures);
}

static int stores(struct bench_run *run)
{
	const int built[KINDS] = { is_built(KIND_REDIS), is_built(KIND_RAFT) }, ms = (int)ha_size(run, 3000, 500);

	compare(run, built, PEER_BATCH_MAX, ms);
	return 0;
}

const struct bench bench_stores = { "stores", "submit, fetch and complete on Redis and Raft, beside the SQLite store",
				    "MILLISECONDS", stores };

/* ---- failover ---- */

/* Asks the running members in turn until one assigns a task, and makes that one the leader. */
static void await_assignment(struct members *m, struct beat_agent *worker, size_t dead)
{
	uint64_t fence = worker->fence_seen, deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	char *body = bench_alloc(beat_bytes(worker));
	struct web web;

	while (worker->fence_seen == fence) {
		size_t len = beat_write(worker, body);

		web_init(&web, m->all[m->leader].port);
		if (m->leader != dead &&
		    web_call(&web, "POST", "/api/v2/workers/probe/poll?wait_ms=100", body, len) == 200) {
			(void)beat_read(worker, web.body);
		} else {
			m->leader = (m->leader + 1) % m->count;
			(void)poll(NULL, 0, POLL_MS);
		}
		web_fini(&web);
		ha_require(bench_ns() < deadline_ns, "the worker got no task");
	}
	free(body);
}

static void takeover_on(struct bench_run *run, enum kind kind, uint64_t tasks)
{
	struct beat_task task = { 0 };
	struct beat_agent worker = { .name = "probe", .slots = 1, .tasks = &task };
	struct bench_samples times = { 0 };
	struct members m;

	members_start(&m, kind, MEMBERS_MAX);
	ha_fill(&m.all[0], tasks);
	for (int round = 0; round < (bench_quick(run) ? 1 : ROUNDS); round++) {
		size_t old = m.leader;
		uint64_t from_ns;

		for (size_t i = 1; i < m.count; i++)
			ha_await_standby(&m.all[(old + i) % m.count], &m.all[old]);
		(void)poll(NULL, 0, round * PHASE_MS);
		await_assignment(&m, &worker, MEMBERS_MAX);
		from_ns = bench_ns();
		ha_require(kill(m.all[old].pid, SIGKILL) == 0, "cannot signal the leader");
		await_assignment(&m, &worker, old);
		bench_add(&times, (double)(bench_ns() - from_ns) / 1e6);
		daemon_stop(&m.all[old]);
		member_add(&m, old);
	}
	bench_row(run);
	bench_text(run, "store", kind_names[kind]);
	bench_count(run, "tasks", tasks);
	bench_figure(run, "median_ms", bench_median(&times));
	bench_figure(run, "max_ms", bench_percentile(&times, 100));
	bench_samples_fini(&times);
	members_stop(&m);
}

static int takeover(struct bench_run *run)
{
	const uint64_t tasks = ha_size(run, 100000, 1000);

	if (tasks < 100)
		return bench_fail(run, "expected at least 100 tasks");
	for (enum kind kind = 0; kind < KINDS; kind++)
		if (is_built(kind))
			takeover_on(run, kind, tasks);
	return 0;
}

const struct bench bench_takeover = { "takeover",
				      "from kill -9 of the leader to the next assignment, on Redis and Raft", "TASKS",
				      takeover };

/* ---- a new member ---- */

static long long epoch_of(const struct daemon *d)
{
	long long epoch;
	struct web web;

	web_init(&web, d->port);
	epoch = web_call(&web, "GET", "/healthz", "", 0) == 200 ? web_number(web.body, "epoch", -1) : -1;
	web_fini(&web);
	ha_require(epoch > 0, "cannot read the epoch");
	return epoch;
}

static void join_on(struct bench_run *run, enum kind kind, uint64_t tasks)
{
	struct peer_server server = { .peer = &peers_linked[0] };
	struct peer_load load;
	struct members m;
	uint64_t from_ns;
	long long epoch;
	double seconds;
	int64_t finished;

	members_start(&m, kind, kind == KIND_RAFT ? 2 : 1);
	ha_fill(&m.all[0], tasks);
	epoch = epoch_of(&m.all[0]);
	server.daemon = m.all[0];
	from_ns = bench_ns();
	peer_load_start(&load, &server, PEER_BATCH_MAX, LOAD_LINES);
	member_add(&m, m.count);
	seconds = (double)(bench_ns() - from_ns) / 1e9;
	finished = peer_load_stop(&load);
	ha_require(finished >= 0, "a client lost its connection");
	bench_row(run);
	bench_text(run, "store", kind_names[kind]);
	bench_count(run, "tasks", tasks);
	bench_figure(run, "seconds", seconds);
	bench_figure(run, "load_per_s", (double)finished / seconds);
	bench_count(run, "leader_changes", (uint64_t)(epoch_of(&m.all[0]) - epoch));
	members_stop(&m);
}

static int join(struct bench_run *run)
{
	const uint64_t tasks = ha_size(run, 1000000, 1000);

	for (enum kind kind = 0; kind < KINDS; kind++)
		if (is_built(kind))
			join_on(run, kind, tasks);
	return 0;
}

const struct bench bench_join = { "join", "a new member of a Redis or Raft cluster catches up under load", "TASKS",
				  join };
