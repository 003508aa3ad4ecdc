/* SPDX-License-Identifier: MIT */
#include "bench/bench.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include "bench/support/light_tls.h"
#include "bench/support/secure.h"

/*
 * Workers with a TLS link and a running task each. All of them reconnect at once, twice: after their connections were cut,
 * and after dtssd was killed. Then each finishes its task with its first fencing token, which fails if the lease was lost.
 * The workers are client sessions of this process, which speak the protocol of dtss-agent.
 *
 * With a named number of workers, as in reconnect:1000, it also waits a whole lease after each reconnection.
 */
#define WORKERS 1000
#define QUICK_WORKERS 40 /* more than the handshakes of one round */
#define FILES_EACH 4
#define TIMEOUT_MS 60000
#define PAUSE_MS 10
#define NS_PER_MS UINT64_C(1000000)

struct worker {
	struct dtss_node *node;
	uint64_t fence;
	int done; /* with the current phase */
};

struct crowd {
	struct bench_run *run;
	struct daemon dtssd;
	struct worker *workers;
	struct pollfd *fds;
	size_t count;
};

/* Each of these returns 1 when the worker is done, 0 or an error. */
static int has_task(struct worker *w)
{
	struct dtss_work work;
	int rc = dtss_node_take(w->node, dtss_now(), &work);

	w->fence = rc == 1 ? work.fence : 0;
	return rc;
}

static int has_response(struct worker *w)
{
	struct dtss_answer answer = { .size = sizeof answer };

	return dtss_node_answer(w->node, &answer) != 1 ? 0 : answer.result < 0 ? answer.result : 1;
}

static int still_works(struct worker *w)
{
	return dtss_node_stopping(w->node, w->fence) == 0 ? 0 : DTSS_E_FENCED;
}

static int has_finished(struct worker *w)
{
	int rc = dtss_node_end(w->node, dtss_now(), w->fence, NULL);

	return rc == DTSS_E_AGAIN ? 0 : rc < 0 ? rc : 1;
}

/* Returns how many workers are not done after ms, or -1. */
static long drive(struct crowd *c, int (*check)(struct worker *w), uint64_t ms)
{
	uint64_t until_ns = bench_ns() + ms * NS_PER_MS;
	size_t left = c->count;

	for (size_t i = 0; i < c->count; i++)
		c->workers[i].done = 0;
	while (left > 0 && bench_ns() < until_ns) {
		for (size_t i = 0; i < c->count; i++)
			c->fds[i] = (struct pollfd){ .fd = dtss_node_fd(c->workers[i].node), .events = POLLIN };
		poll(c->fds, c->count, PAUSE_MS);
		for (size_t i = 0; i < c->count; i++) {
			struct worker *w = &c->workers[i];
			int rc = 0;

			if (c->fds[i].revents || dtss_node_next_ns(w->node) <= dtss_now().mono_ns)
				rc = dtss_node_step(w->node, dtss_now());
			if (rc == 0 && !w->done && (rc = check(w)) == 1) {
				w->done = 1;
				left--;
			}
			if (rc < 0)
				return bench_fail(c->run, "worker %zu: %s", i, dtss_strerror(rc));
		}
	}
	return (long)left;
}

static int await_all(struct crowd *c, int (*check)(struct worker *w), const char *what)
{
	long left = drive(c, check, TIMEOUT_MS);

	return left > 0 ? bench_fail(c->run, "%ld workers did not %s in time", left, what) : (int)left;
}

static int begin(struct crowd *c)
{
	char path[64];

	snprintf(path, sizeof path, "dtsss://127.0.0.1:%u", c->dtssd.port);
	for (size_t i = 0; i < c->count; i++) {
		char name[32];
		struct dtss_node_config config = { .size = sizeof config, .worker = name };
		const struct dtss_task_spec spec = { .size = sizeof spec, .payload = "x", .payload_len = 1 };
		const struct dtss_request submit = { .size = sizeof submit,
						     .type = DTSS_REQUEST_SUBMIT,
						     .u.submit = { .specs = &spec, .count = 1 } };

		snprintf(name, sizeof name, "worker-%zu", i);
		bench_must(dtss_wire_open_layer(&config.wire, path, NULL, light_tls_open(), NULL), "a wire");
		bench_must(dtss_node_open(&c->workers[i].node, &config, dtss_now()), "a link");
		bench_must(dtss_node_request(c->workers[i].node, dtss_now(), &submit), "a submission");
	}
	return await_all(c, has_response, "submit a task") || await_all(c, has_task, "get a task") ? -1 : 0;
}

static int reconnect(struct crowd *c, const char *cause, int hold)
{
	const struct dtss_request stats = { .size = sizeof stats, .type = DTSS_REQUEST_STATS };
	uint64_t from_ns = bench_ns(), cpu_ns = daemon_cpu_ns(&c->dtssd);

	for (size_t i = 0; i < c->count; i++)
		bench_must(dtss_node_request(c->workers[i].node, dtss_now(), &stats), "a request");
	if (await_all(c, has_response, "reconnect") != 0)
		return -1;
	bench_row(c->run);
	bench_text(c->run, "case", cause);
	bench_count(c->run, "workers", c->count);
	bench_figure(c->run, "seconds", (double)(bench_ns() - from_ns) / 1e9);
	bench_figure(c->run, "cpu_us_per_link", (double)(daemon_cpu_ns(&c->dtssd) - cpu_ns) / 1e3 / (double)c->count);
	return hold && drive(c, still_works, DTSS_LEASE_MS_DEFAULT) < 0 ? -1 : 0;
}

static int disturb(struct crowd *c, int hold)
{
	for (size_t i = 0; i < c->count; i++)
		if (shutdown(dtss_node_fd(c->workers[i].node), SHUT_RDWR) != 0)
			return bench_fail(c->run, "worker %zu has no connection to cut", i);
	if (reconnect(c, "cut", hold) != 0)
		return -1;
	kill(c->dtssd.pid, SIGKILL);
	daemon_stop(&c->dtssd);
	if (daemon_dtssd_again(&c->dtssd, "sqlite") != 0)
		return bench_fail(c->run, "dtssd did not start again");
	return reconnect(c, "restart", hold);
}

static int crowd(struct bench_run *run)
{
	int hold = bench_asked(run, WORKERS), rc;
	struct crowd c = { .run = run, .count = bench_quick(run) ? QUICK_WORKERS : WORKERS };

	if (!bench_case_count(run, WORKERS))
		return 0;
	if (files_raise() < c.count * FILES_EACH)
		return bench_fail(run, "it needs %zu open files; raise ulimit -n", c.count * FILES_EACH);
	rc = secure_dtssd(&c.dtssd, "");
	if (rc != 0)
		return rc == DTSS_E_UNSUPPORTED ? secure_skip(run) : bench_fail(run, "dtssd did not start");
	c.workers = bench_alloc(c.count * sizeof *c.workers);
	c.fds = bench_alloc(c.count * sizeof *c.fds);
	rc = begin(&c) || disturb(&c, hold) || await_all(&c, has_finished, "finish") ? -1 : 0;
	if (rc == 0) {
		bench_row(run);
		bench_count(run, "leases_kept", c.count);
	}
	for (size_t i = 0; i < c.count; i++)
		dtss_node_close(c.workers[i].node);
	free(c.workers);
	free(c.fds);
	daemon_dtssd_stop(&c.dtssd);
	return rc;
}

const struct bench bench_reconnect = { "reconnect", "a thousand workers reconnect over TLS and keep their leases",
				       "WORKERS", crowd };
