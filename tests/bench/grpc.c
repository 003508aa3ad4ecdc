/* SPDX-License-Identifier: MIT */
#include "bench/bench.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "bench/support/daemon.h"
#include "bench/support/web.h"

/* h2load gets one task over HTTP/1.1 and over gRPC in turn, from the same dtssd. */
#define ROUNDS 7
#define SECONDS 4.0
#define REQUESTS 16384
#define QUICK_REQUESTS 128
#define TASK "{\"argv\":[\"echo\",\"hello\"],\"name\":\"greet\"}"

struct load {
	unsigned connections;
	unsigned streams; /* requests in progress on each connection; HTTP/1.1 pipelines them */
};

struct way {
	const struct daemon *server;
	struct load load;
	unsigned requests;
	int is_grpc;
	uint64_t sent;   /* in all rounds */
	uint64_t cpu_ns; /* of the server, likewise */
};

static int save_request(const char *dir)
{
	static const char get_task_1[] = { 0, 0, 0, 0, 2, 0x08, 1 };
	char path[96];
	FILE *file;
	size_t written;

	snprintf(path, sizeof path, "%s/get", dir);
	file = fopen(path, "w");
	if (!file)
		return -1;
	written = fwrite(get_task_1, sizeof get_task_1, 1, file);
	return fclose(file) == 0 && written == 1 ? 0 : -1;
}

/* Returns the exit status of a shell command, and its output in text. */
static int shell(const char *command, char *text, size_t cap)
{
	FILE *pipe = popen(command, "r"); /* NOLINT(cert-env33-c): The benchmark makes the command. */

	if (!pipe)
		return -1;
	text[fread(text, 1, cap - 1, pipe)] = '\0';
	return pclose(pipe);
}

/* h2load prints "finished in 1.23s, 13320.33 req/s, ..." and "status codes: 16384 2xx, ...". */
static double once(void *ctx)
{
	struct way *way = ctx;
	const uint64_t cpu_ns = daemon_cpu_ns(way->server);
	char command[512], options[192] = "--h1", text[8192], complete[64];
	const char *finished;

	if (way->is_grpc)
		snprintf(options, sizeof options, "-H content-type:application/grpc -H te:trailers -d '%s/get'",
			 way->server->dir);
	snprintf(command, sizeof command, "h2load -n %u -c %u -m %u %s http://127.0.0.1:%u%s", way->requests,
		 way->load.connections, way->load.streams, options, way->server->port,
		 way->is_grpc ? "/dtss.v1.Scheduler/Get" : "/api/v2/tasks/1");
	snprintf(complete, sizeof complete, "status codes: %u 2xx", way->requests);
	if (shell(command, text, sizeof text) != 0 || !strstr(text, complete) ||
	    !(finished = strstr(text, "finished in ")))
		return -1;
	way->sent += way->requests;
	way->cpu_ns += daemon_cpu_ns(way->server) - cpu_ns;
	return strtod(finished + strcspn(finished, ",") + 1, NULL);
}

/* Every gRPC response has the HTTP status 200, so only the server knows how many calls have succeeded. */
static uint64_t successful_calls(struct web *web)
{
	static const char counter[] = "dtss_grpc_calls_total{method=\"/dtss.v1.Scheduler/Get\",code=\"OK\"} ";
	const char *line = web_call(web, "GET", "/metrics", NULL, 0) == 200 ? strstr(web->body, counter) : NULL;

	return line ? strtoull(line + strlen(counter), NULL, 10) : 0;
}

static int compare(struct bench_run *run, const struct daemon *server, struct web *web, struct load load)
{
	const unsigned requests = bench_quick(run) ? QUICK_REQUESTS : REQUESTS;
	struct way http = { server, load, requests, 0, 0, 0 }, grpc = { server, load, requests, 1, 0, 0 };
	struct bench_way ways[2] = { { .once = once, .ctx = &http }, { .once = once, .ctx = &grpc } };
	const uint64_t before = successful_calls(web);
	const int works = bench_interleave(run, ways, 2, ROUNDS, SECONDS) == 0 &&
			  successful_calls(web) - before == grpc.sent;

	if (works) {
		bench_row(run);
		bench_count(run, "connections", load.connections);
		bench_count(run, "streams", load.streams);
		bench_figure(run, "http_per_s", bench_median(&ways[0].figures));
		bench_figure(run, "grpc_per_s", bench_median(&ways[1].figures));
		bench_figure(run, "ratio_http", bench_ratio(&ways[1], &ways[0]));
		bench_figure(run, "http_cpu_ns", (double)http.cpu_ns / (double)http.sent);
		bench_figure(run, "grpc_cpu_ns", (double)grpc.cpu_ns / (double)grpc.sent);
	}
	bench_samples_fini(&ways[0].figures);
	bench_samples_fini(&ways[1].figures);
	return works ? 0 : bench_fail(run, "a request of h2load failed");
}

static int is_possible(void)
{
#ifdef WITH_GRPC
	char text[256];

	return shell("command -v h2load", text, sizeof text) == 0;
#else
	return 0;
#endif
}

static int get(struct bench_run *run)
{
	static const struct load loads[] = { { 1, 1 }, { 16, 1 }, { 64, 1 }, { 4, 16 } };
	struct daemon server;
	struct web web;
	int rc = 0;

	if (!is_possible()) {
		bench_row(run);
		bench_text(run, "skipped", "run_make_deps-bench");
		return 0;
	}
	if (daemon_dtssd(&server, "sqlite", "http_requests_max = 1000000\n") != 0)
		return bench_fail(run, "dtssd did not start");
	web_init(&web, server.port);
	if (save_request(server.dir) != 0 || web_call(&web, "POST", "/api/v2/tasks", TASK, strlen(TASK)) != 201)
		rc = bench_fail(run, "cannot submit the task");
	for (size_t i = 0; rc == 0 && i < sizeof loads / sizeof loads[0]; i++)
		rc = compare(run, &server, &web, loads[i]);
	web_fini(&web);
	daemon_dtssd_stop(&server);
	return rc;
}

const struct bench bench_grpc = { "grpc", "a unary Get over gRPC and over HTTP/1.1, with h2load", NULL, get };
