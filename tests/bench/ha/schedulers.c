/* SPDX-License-Identifier: MIT */
#include "bench/ha/ha.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "bench/support/run.h"
#include "bench/support/web.h"

/* The helpers that do not need libpq, so that dtss-bench can use them too. */

#define FILL_BATCH 1000
#define SIZE_LIMIT 100000000
#define POLL_MS 10
#define CURRENT_NS 1000000000

void ha_require(int condition, const char *what)
{
	if (condition)
		return;
	(void)fprintf(stderr, "%s: %s\n", program_invocation_short_name, what);
	exit(1);
}

uint64_t ha_size(struct bench_run *run, uint64_t full, uint64_t quick)
{
	uint64_t size;
	char *end;

	if (run->case_count == 0)
		return bench_quick(run) ? quick : full;
	size = strtoull(run->cases[0], &end, 10);
	ha_require(run->case_count == 1 && !*end && size > 0 && size <= SIZE_LIMIT,
		   "expected one number from 1 to 100000000 after the benchmark's name");
	run->asked[0] = 1;
	return size;
}

int ha_has_postgres(void)
{
#ifdef WITH_POSTGRES
	return program_find("initdb") != NULL;
#else
	return 0;
#endif
}

void ha_conninfo(const struct peer_server *postgres, char ret_conninfo[128])
{
	(void)snprintf(ret_conninfo, 128, "host=127.0.0.1 port=%u user=bench dbname=postgres sslmode=disable",
		       postgres->daemon.port);
}

void ha_postgres_stop(struct peer_server *postgres)
{
	daemon_stop(&postgres->daemon);
	bench_dir_remove(postgres->daemon.dir);
}

/* ---- schedulers ---- */

void ha_scheduler_start_with(struct daemon *d, const struct peer_server *postgres, const char *schema,
			     const char *settings)
{
	char program[512], conninfo[128], store[160], listen[32], url[48], err[96], config[96], line[128];
	const char *argv[] = { program, "--listen",       listen, "--advertise", url,    "--store",
			       store,   "--store-schema", schema, "--config",    config, NULL };
	struct peer_server place = { 0 };
	FILE *file;

	(void)peer_server_prepare(&place);
	*d = place.daemon;
	ha_conninfo(postgres, conninfo);
	(void)snprintf(program, sizeof program, "%s/dtssd", bench_build());
	(void)snprintf(store, sizeof store, "postgres:%s", conninfo);
	(void)snprintf(listen, sizeof listen, "127.0.0.1:%u", d->port);
	(void)snprintf(url, sizeof url, "http://%s", listen);
	(void)snprintf(err, sizeof err, "%s/err", d->dir);
	(void)snprintf(config, sizeof config, "%s/conf", d->dir);
	file = fopen(config, "w");
	ha_require(file && fputs(settings, file) >= 0 && fclose(file) == 0, "cannot write the settings");
	if (daemon_start(d, argv, err, line, sizeof line) != 0 || !strstr(line, "listening on")) {
		daemon_tell(d);
		ha_require(0, "dtssd did not start");
	}
}

void ha_scheduler_start(struct daemon *d, const struct peer_server *postgres, const char *schema)
{
	ha_scheduler_start_with(d, postgres, schema, "");
}

static void pause_until(uint64_t deadline_ns, const struct daemon *d, const char *what)
{
	if (bench_ns() >= deadline_ns) {
		daemon_tell(d);
		ha_require(0, what);
	}
	(void)poll(NULL, 0, POLL_MS);
}

void ha_await_leader(const struct daemon *d)
{
	uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	struct web web;

	web_init(&web, d->port);
	while (web_call(&web, "GET", "/readyz", "", 0) != 200)
		pause_until(deadline_ns, d, "dtssd did not become the leader");
	web_fini(&web);
}

/* Returns the last event that the scheduler has stored or applied, or -1 if it is not in that state. */
static long long applied_seq(const struct daemon *d, const char *state)
{
	long long seq = -1;
	const char *self;
	struct web web;

	web_init(&web, d->port);
	self = web_call(&web, "GET", "/api/v2/cluster", "", 0) == 200 ? strstr(web.body, state) : NULL;
	if (self)
		seq = web_number(self, "seq", -1);
	web_fini(&web);
	return seq;
}

void ha_await_standby(const struct daemon *standby, const struct daemon *leader)
{
	uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;
	uint64_t read_ns = 0;
	long long seq = -1;

	for (;;) {
		if (seq < 0 || bench_ns() - read_ns > CURRENT_NS) { /* Under load, the head itself is never reached. */
			seq = applied_seq(leader, "\"self\":true,\"state\":\"leading\"");
			read_ns = bench_ns();
		}
		if (seq >= 0 && applied_seq(standby, "\"self\":true,\"state\":\"standby\"") >= seq)
			return;
		pause_until(deadline_ns, standby, "the standby did not catch up");
	}
}

struct dtss_node *ha_connect(const struct daemon *d, const char *worker, unsigned slots)
{
	char path[64];
	struct dtss_node_config config = { .size = sizeof config, .path = path, .worker = worker, .slots = slots };
	struct dtss_node *node;

	(void)snprintf(path, sizeof path, "dtss://127.0.0.1:%u", d->port);
	bench_must(dtss_node_open(&node, &config, dtss_now()), "connecting to dtssd");
	return node;
}

void ha_fill(const struct daemon *d, uint64_t tasks)
{
	struct dtss_task_spec *specs = bench_alloc(FILL_BATCH * sizeof *specs);
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit.specs = specs };
	struct dtss_node *node = ha_connect(d, NULL, 1);

	for (size_t i = 0; i < FILL_BATCH; i++)
		specs[i] = (struct dtss_task_spec){ .size = sizeof specs[i], .name = "empty" };
	for (; tasks > 0; tasks -= request.u.submit.count) {
		struct dtss_answer answer = { .size = sizeof answer };
		uint64_t deadline_ns = bench_ns() + HA_TIMEOUT_NS;

		request.u.submit.count = tasks < FILL_BATCH ? tasks : FILL_BATCH;
		bench_must(dtss_node_request(node, dtss_now(), &request), "submitting");
		while (dtss_node_answer(node, &answer) != 1) {
			bench_must(dtss_node_run(node, 1000), "submitting");
			ha_require(bench_ns() < deadline_ns, "dtssd did not respond to a submission");
		}
		bench_must(answer.result, "submitting");
	}
	dtss_node_close(node);
	free(specs);
}
