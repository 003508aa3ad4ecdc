/* SPDX-License-Identifier: MIT */
#include "dtssd/metrics/metrics.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"
#include "dtssd/auth/auth.h"
#include "dtssd/cluster/cluster.h"
#include "dtssd/files/files.h"
#include "dtssd/http/server.h"
#include "dtssd/http/tls.h"

/*
 * GET /metrics, in the text format 0.0.4 of Prometheus. Everything is counted when it happens, so that a look costs the
 * same however many tasks there are; and it does not wait for the store, since a full disk is what one wants to see.
 */
#define LABEL_MAX (3 * 2 * DTSS_NAME_LEN_MAX + 1) /* each byte a U+FFFD; or an escape */
#define ROUND_MINUTE_NS (60000 * NS_PER_MS)

/* The maximum expires instead of being reset by a scrape, so that several monitors see the same value. */
void metrics_round(struct metrics *metrics, uint64_t began_ns, uint64_t ended_ns)
{
	const uint64_t minute = ended_ns / ROUND_MINUTE_NS;
	uint64_t *max_ns = metrics->rounds_max_ns;

	if (minute != metrics->round_minute) {
		metrics->round_minute = minute;
		max_ns[1] = max_ns[0];
		max_ns[0] = 0;
	}
	if (ended_ns - began_ns > max_ns[0])
		max_ns[0] = ended_ns - began_ns;
}

uint64_t metrics_round_max_ns(const struct metrics *metrics)
{
	return metrics->rounds_max_ns[metrics->rounds_max_ns[1] > metrics->rounds_max_ns[0]];
}

void metrics_request(const struct server *s, const struct route *route, unsigned status)
{
	struct metrics *metrics = s->metrics;
	size_t i = route ? (size_t)(route - s->route_table->routes) : METRICS_ROUTES_MAX;
	unsigned code = status - METRICS_CODES_FROM;

	if (!metrics)
		return;
	metrics->requests[i < METRICS_ROUTES_MAX ? i : METRICS_ROUTES_MAX - 1][code < METRICS_CODES ? code : 0]++;
}

void metrics_call(struct metrics *metrics, const char *method, enum grpc_code code)
{
	for (size_t i = method != NULL; i < METRICS_METHODS_MAX; i++) {
		if (metrics->calls[i].method && metrics->calls[i].method != method)
			continue;
		metrics->calls[i].method = method;
		metrics->calls[i].codes[code]++;
		return;
	}
}

static void family(FILE *out, const char *name, const char *type, const char *help)
{
	fprintf(out, "# HELP dtss_%s %s\n# TYPE dtss_%s %s\n", name, help, name, type);
}

static void single(FILE *out, const char *name, const char *type, const char *help, uint64_t value)
{
	family(out, name, type, help);
	fprintf(out, "dtss_%s %llu\n", name, (unsigned long long)value);
}

/* Users name queues. NULL: "", which is how Prometheus says that there is none. */
static const char *label(char out[LABEL_MAX], const char *name)
{
	char sound[3 * DTSS_NAME_LEN_MAX + 1];
	size_t len = 0;

	utf8_repair(sound, name ? name : "");
	for (const char *at = sound; *at; at++) {
		if (*at == '\\' || *at == '"' || *at == '\n')
			out[len++] = '\\';
		out[len++] = *at;
		if (*at == '\n')
			out[len - 1] = 'n';
	}
	out[len] = '\0';
	return out;
}

/* Class i counts what took up to first_us * factor^i; the last one what took longer. labels is "" or ends with a comma. */
struct histogram {
	const char *name;
	const uint64_t *counts;
	size_t classes;
	uint64_t sum_us;
	uint64_t first_us;
	unsigned factor;
};

static void histogram_put(FILE *out, const struct histogram *h, const char *labels)
{
	int len = (int)strlen(labels);
	uint64_t bound_us = h->first_us, total = 0;

	for (size_t i = 0; i + 1 < h->classes; i++, bound_us *= h->factor)
		fprintf(out, "dtss_%s_bucket{%sle=\"%.9g\"} %llu\n", h->name, labels, (double)bound_us / 1e6,
			(unsigned long long)(total += h->counts[i]));
	total += h->counts[h->classes - 1];
	fprintf(out, "dtss_%s_bucket{%sle=\"+Inf\"} %llu\n", h->name, labels, (unsigned long long)total);
	if (len)
		fprintf(out, "dtss_%s_sum{%.*s} ", h->name, len - 1, labels);
	else
		fprintf(out, "dtss_%s_sum ", h->name);
	fprintf(out, "%llu.%06llu\n", (unsigned long long)(h->sum_us / 1000000),
		(unsigned long long)(h->sum_us % 1000000));
	if (len)
		fprintf(out, "dtss_%s_count{%.*s} ", h->name, len - 1, labels);
	else
		fprintf(out, "dtss_%s_count ", h->name);
	fprintf(out, "%llu\n", (unsigned long long)total);
}

static void spans_put(FILE *out, const char *name, const struct dtss_spans *spans, const char *labels)
{
	const struct histogram h = { name, spans->counts, DTSS_SPANS, spans->sum_us, 1000, 4 };

	histogram_put(out, &h, labels);
}

/* ---- what the engine counts ---- */

static void queue_states(FILE *out, const struct dtss_sched *sched, const char *name, uint32_t from, uint32_t to)
{
	struct dtss_queue_stats stats = { .size = sizeof stats };
	char queue[LABEL_MAX];

	for (size_t i = 0; dtss_sched_queue_stats(sched, i, &stats) == 0; i++)
		for (uint32_t state = from; state < to; state++)
			fprintf(out, "dtss_%s{queue=\"%s\",state=\"%s\"} %llu\n", name, label(queue, stats.queue),
				dtss_task_state_name(state), (unsigned long long)stats.tasks[state]);
}

static void queues(FILE *out, const struct dtss_sched *sched)
{
	struct dtss_queue_stats stats = { .size = sizeof stats };
	char queue[LABEL_MAX], labels[LABEL_MAX + 16];

	family(out, "tasks", "gauge", "Unfinished tasks by queue and state.");
	queue_states(out, sched, "tasks", DTSS_TASK_BLOCKED, DTSS_TASK_SUCCEEDED);
	family(out, "tasks_finished_total", "counter", "Finished tasks by queue and terminal state.");
	queue_states(out, sched, "tasks_finished_total", DTSS_TASK_SUCCEEDED, DTSS_TASK_STATES);
	family(out, "tasks_submitted_total", "counter", "Accepted tasks by queue.");
	for (size_t i = 0; dtss_sched_queue_stats(sched, i, &stats) == 0; i++)
		fprintf(out, "dtss_tasks_submitted_total{queue=\"%s\"} %llu\n", label(queue, stats.queue),
			(unsigned long long)stats.tasks[0]);
	family(out, "task_wait_seconds", "histogram", "Time from a task becoming ready to its assignment to a worker.");
	for (size_t i = 0; dtss_sched_queue_stats(sched, i, &stats) == 0; i++) {
		snprintf(labels, sizeof labels, "queue=\"%s\",", label(queue, stats.queue));
		spans_put(out, "task_wait_seconds", &stats.waits, labels);
	}
}

static void queue_health(FILE *out, const struct dtss_sched *sched)
{
	const struct dtss_time now = dtss_now();
	struct dtss_queue_stats stats = { .size = sizeof stats };
	struct dtss_queue_health health[DTSS_QUEUE_STATS_MAX + 1];
	char queue[LABEL_MAX];

	family(out, "queue_attempts_total", "counter", "Attempts that have succeeded or failed, by queue and outcome.");
	for (size_t i = 0; dtss_sched_queue_stats(sched, i, &stats) == 0; i++) {
		dtss_sched_queue_health(sched, now, stats.queue, &health[i]);
		fprintf(out, "dtss_queue_attempts_total{queue=\"%s\",outcome=\"succeeded\"} %llu\n",
			label(queue, stats.queue), (unsigned long long)stats.attempts_succeeded);
		fprintf(out, "dtss_queue_attempts_total{queue=\"%s\",outcome=\"failed\"} %llu\n", queue,
			(unsigned long long)stats.attempts_failed);
	}
	family(out, "queue_failing", "gauge", "1 if most of the queue's latest attempts have failed, otherwise 0.");
	for (size_t i = 0; dtss_sched_queue_stats(sched, i, &stats) == 0; i++)
		fprintf(out, "dtss_queue_failing{queue=\"%s\"} %d\n", label(queue, stats.queue),
			health[i].failing != 0);
	family(out, "queue_oldest_ready_seconds", "gauge",
	       "The longest time for which a task of the queue has been ready.");
	for (size_t i = 0; dtss_sched_queue_stats(sched, i, &stats) == 0; i++)
		fprintf(out, "dtss_queue_oldest_ready_seconds{queue=\"%s\"} %.3f\n", label(queue, stats.queue),
			(double)health[i].oldest_ready_ms / 1000);
}

/* A setting that is not set has no sample. */
static void queue_settings(FILE *out, struct dtss_sched *sched)
{
	static const char *const gauges[][2] = {
		{ "queue_paused", "1 for each queue that is paused." },
		{ "queue_concurrency_limit", "The concurrency limit of each queue that has one." },
		{ "queue_rate_limit", "The rate limit of each queue that has one, in starts per second." },
		{ "queue_max_waiting", "The limit on waiting tasks of each queue that has one." },
		{ "queue_weight", "The fair-share weight of each queue that has one." },
	};
	enum { GAUGES = sizeof gauges / sizeof gauges[0] };
	char after[DTSS_NAME_LEN_MAX + 1], queue[LABEL_MAX];

	for (size_t i = 0; i < GAUGES; i++) {
		struct dtss_queue_view v = { .size = sizeof v };

		family(out, gauges[i][0], "gauge", gauges[i][1]);
		while (dtss_sched_queue_next(sched, v.queue ? after : NULL, &v) == 0) {
			const double rate = v.rate_count ? 1000.0 * (double)v.rate_count / (double)v.rate_period_ms : 0;
			const double values[GAUGES] = { (double)v.paused, (double)v.concurrency, rate,
							(double)v.max_waiting, (double)v.weight };

			snprintf(after, sizeof after, "%s", v.queue);
			if (values[i] > 0)
				fprintf(out, "dtss_%s{queue=\"%s\"} %.12g\n", gauges[i][0], label(queue, after),
					values[i]);
		}
	}
}

static void attempts(FILE *out, const struct dtss_sched *sched)
{
	static const char *const causes[] = {
#define CAUSE_NAME(cause, value, name) [value] = name,
		DTSS_CAUSE_MAP(CAUSE_NAME)
#undef CAUSE_NAME
	};
	struct dtss_attempt_stats stats = { .size = sizeof stats };

	dtss_sched_attempt_stats(sched, &stats);
	family(out, "attempts_total", "counter", "Finished attempts by outcome.");
	fprintf(out, "dtss_attempts_total{outcome=\"succeeded\"} %llu\n", (unsigned long long)stats.succeeded);
	for (size_t cause = DTSS_CAUSE_EXIT; cause <= DTSS_CAUSE_CANCEL; cause++)
		fprintf(out, "dtss_attempts_total{outcome=\"%s\"} %llu\n", causes[cause],
			(unsigned long long)stats.others[cause]);
	family(out, "task_dispatch_seconds", "histogram",
	       "Time from the assignment of a task to its start on the worker.");
	spans_put(out, "task_dispatch_seconds", &stats.starts, "");
}

/* A worker that is offline, drained or cordoned needs no further alert. */
static uint64_t workers_paused(struct dtss_sched *sched)
{
	struct dtss_worker_view w = { 0 };
	struct dtss_worker_health health;
	uint64_t count = 0;

	while (dtss_sched_worker_next(sched, w.name, &w) == 0)
		count += w.status == DTSS_WORKER_ONLINE && !w.draining && !w.cordoned &&
			 dtss_sched_worker_health(sched, w.name, &health) == 0 && health.pauses > 0;
	return count;
}

static void workers(FILE *out, struct dtss_sched *sched)
{
	struct dtss_stats stats = { .size = sizeof stats };

	dtss_sched_stats(sched, &stats);
	family(out, "workers", "gauge", "Workers by status.");
	for (uint32_t status = DTSS_WORKER_ONLINE; status < DTSS_WORKER_STATUSES; status++)
		fprintf(out, "dtss_workers{status=\"%s\"} %llu\n", dtss_worker_status_name(status),
			(unsigned long long)stats.workers[status]);
	single(out, "workers_paused", "gauge", "Workers that are paused because their tasks keep failing.",
	       workers_paused(sched));
	single(out, "worker_slots", "gauge", "Total task slots on online workers.", stats.slots);
	single(out, "worker_slots_used", "gauge", "Task slots in use on online workers.", stats.used);
}

static void skipped_times(FILE *out, const struct dtss_node *node)
{
#define SLOT_NAME(slot, value, name) [value] = name,
	static const char *const reasons[] = { DTSS_SLOT_MAP(SLOT_NAME) };
#undef SLOT_NAME

	family(out, "schedule_skips_total", "counter", "Scheduled times and signals that did not run, by reason.");
	for (uint32_t i = DTSS_SLOT_MISSED; i < sizeof reasons / sizeof reasons[0]; i++)
		fprintf(out, "dtss_schedule_skips_total{reason=\"%s\"} %llu\n", reasons[i],
			(unsigned long long)dtss_node_skipped(node, i));
	family(out, "schedule_skip_time_seconds", "gauge", "The latest skipped time by reason, in seconds since 1970.");
	for (uint32_t i = DTSS_SLOT_MISSED; i < sizeof reasons / sizeof reasons[0]; i++) {
		const long long last_s = dtss_node_last_skip(node, i) / 1000000000;

		if (last_s != 0)
			fprintf(out, "dtss_schedule_skip_time_seconds{reason=\"%s\"} %lld\n", reasons[i], last_s);
	}
}

static void usage(FILE *out, const struct dtss_node *node)
{
	static const char *const counters[][2] = {
		{ "usage_tasks_total", "Tasks whose first attempt has finished, by owner and queue." },
		{ "usage_wall_seconds_total", "Wall time of finished attempts." },
		{ "usage_cpu_reserved_seconds_total", "Wall time multiplied by the reserved CPUs." },
		{ "usage_cpu_used_seconds_total", "Measured CPU time of finished attempts." },
		{ "usage_memory_byte_seconds_total", "Wall time multiplied by the reserved memory." },
		{ "usage_gpu_seconds_total", "Wall time multiplied by the reserved GPUs." },
	};
	enum { COUNTERS = sizeof counters / sizeof counters[0] };
	char owner[LABEL_MAX], queue[LABEL_MAX];

	for (size_t i = 0; i < COUNTERS; i++) {
		family(out, counters[i][0], "counter", counters[i][1]);
		for (const struct dtss_usage *u = NULL; (u = dtss_node_usage(node, u));) {
			const double thousandths[COUNTERS] = { (double)u->tasks * 1000,
							       (double)u->wall_ms,
							       (double)u->cpu_reserved_ms,
							       (double)u->cpu_used_ms,
							       (double)u->memory_gib_ms * (1 << 30),
							       (double)u->gpu_ms };

			fprintf(out, "dtss_%s{owner=\"%s\",queue=\"%s\"} %.15g\n", counters[i][0],
				label(owner, u->owner), label(queue, u->queue), thousandths[i] / 1000);
		}
	}
}

/* ---- what the daemon counts ---- */

static void commits(FILE *out, const struct metrics *m)
{
	const struct histogram h = { "store_commit_seconds", m->commits, METRICS_COMMIT_CLASSES, m->commits_us,
				     METRICS_COMMIT_US_MIN,  2 };

	family(out, h.name, "histogram", "Time to commit a batch of changes durably.");
	histogram_put(out, &h, "");
	single(out, "store_commit_failures_total", "counter", "Commits that failed or that the store did not confirm.",
	       m->commits_failed);
	single(out, "store_disk_full_total", "counter", "Commits that failed because the store's disk was full.",
	       m->commits_full);
}

/* Only the leader counts the bytes. */
static void file_storage(FILE *out, const struct file_service *f)
{
	static const char *const reasons[FILE_ERRORS] = {
		[FILE_ERROR_FULL] = "full", [FILE_ERROR_UNAVAILABLE] = "unavailable", [FILE_ERROR_OTHER] = "other"
	};

	if (f && f->location[0] && file_service_epoch(f)) {
		single(out, "files_bytes", "gauge", "The size of the stored uploads and artifacts.",
		       (uint64_t)f->repository.bytes);
		single(out, "files_bytes_max", "gauge", "The size limit of the file storage.", f->repository.bytes_max);
	}
	family(out, "files_errors_total", "counter", "Failed operations of the file storage by reason.");
	for (size_t i = 0; f && i < FILE_ERRORS; i++)
		fprintf(out, "dtss_files_errors_total{reason=\"%s\"} %llu\n", reasons[i],
			(unsigned long long)f->pool.errors[i]);
}

static void expiring_tokens(FILE *out, const struct server *server)
{
	family(out, "tokens_expiring", "gauge",
	       "Tokens that expire within 7 days or, except for readers, have expired, by role.");
#define ROLE_SAMPLE(role, value, name)                                                                                 \
	fprintf(out, "dtss_tokens_expiring{role=\"" name "\"} %zu\n",                                                  \
		auth_count_expiring(server->auth, role, server->now));
	DTSS_ROLES(ROLE_SAMPLE)
#undef ROLE_SAMPLE
}

static void requests(FILE *out, const struct metrics *m, const struct route_table *table)
{
	family(out, "http_requests_total", "counter", "HTTP responses by method, route and status code.");
	for (size_t i = 0; i < METRICS_ROUTES_MAX; i++) {
		const struct route *route = i < table->count ? &table->routes[i] : NULL;

		for (unsigned code = 0; code < METRICS_CODES; code++)
			if (m->requests[i][code])
				fprintf(out, "dtss_http_requests_total{method=\"%s\",route=\"%s\",code=\"%u\"} %llu\n",
					route ? route->method : "", route ? route->path : "", code + METRICS_CODES_FROM,
					(unsigned long long)m->requests[i][code]);
	}
}

static void calls(FILE *out, const struct metrics *m)
{
#define CODE_NAME(name) #name,
	static const char *const codes[] = { GRPC_CODES(CODE_NAME) };
#undef CODE_NAME

	family(out, "grpc_calls_total", "counter", "Finished gRPC calls by method and status code.");
	for (size_t i = 0; i < METRICS_METHODS_MAX; i++)
		for (size_t code = 0; code < GRPC_CODE_COUNT; code++)
			if (m->calls[i].codes[code])
				fprintf(out, "dtss_grpc_calls_total{method=\"%s\",code=\"%s\"} %llu\n",
					i ? m->calls[i].method : "", codes[code],
					(unsigned long long)m->calls[i].codes[code]);
	single(out, "grpc_calls", "gauge", "gRPC calls in progress.", m->grpc_calls);
	single(out, "grpc_connections", "gauge", "Open gRPC connections.", m->grpc_connections);
}

static void warnings(FILE *out, const struct server *s, const struct dtss_sched *sched)
{
	struct dtss_attempt_stats stats = { .size = sizeof stats };

	if (sched)
		dtss_sched_attempt_stats(sched, &stats);
	family(out, "warnings_total", "counter", "Warnings of finished tasks and of responses, by code.");
	for (uint32_t i = 0; i < sizeof s->warning_totals / sizeof s->warning_totals[0]; i++)
		if (dtss_warning_bit(DTSS_WARNING_FIRST + i) != 0)
			fprintf(out, "dtss_warnings_total{code=\"%s\"} %llu\n",
				dtss_reason_code(DTSS_WARNING_FIRST + i),
				(unsigned long long)s->warning_totals[i] + stats.warnings[i]);
}

static void rejections(FILE *out, const struct incidents *incidents)
{
	static const char *const reasons[INCIDENT_KINDS] = {
		[INCIDENT_DENIED] = "unauthenticated", [INCIDENT_FORBIDDEN] = "forbidden", [INCIDENT_HANDSHAKE] = "tls"
	};

	family(out, "rejections_total", "counter", "Rejected requests and TLS handshakes by reason.");
	for (size_t kind = 0; kind < INCIDENT_KINDS; kind++)
		if (reasons[kind])
			fprintf(out, "dtss_rejections_total{reason=\"%s\"} %llu\n", reasons[kind],
				(unsigned long long)incidents->totals[kind]);
}

/* A scheduler whose store is not shared counts as a cluster of one, so that the same alert rules fit both. */
static void membership(FILE *out, const struct server *server, int leading)
{
	static const struct membership alone = { .joined = 1 };
	const struct membership *m = server->membership ? server->membership : &alone;
	struct dtss_cluster cluster = { .size = sizeof cluster };
	struct dtss_store_info store = { .size = sizeof store };
	const struct dtss_member *self;
	uint64_t members = m == &alone;

	if (dtss_node_cluster(server->node, &cluster, &self) == 0 && membership_is_current(m, server->now.mono_ns))
		for (size_t i = 0; i < cluster.member_count; i++)
			members += cluster.members[i].age_ms < MEMBER_SILENT_MS;
	single(out, "cluster_members", "gauge", "Schedulers that have registered in the store in the last 5 seconds.",
	       members);
	single(out, "cluster_members_missing", "gauge", "Schedulers that have gone silent without leaving the cluster.",
	       membership_count_missing(server));
	single(out, "cluster_has_leader", "gauge", "1 if this scheduler knows a leader, otherwise 0.",
	       leading || m->leader_url[0]);
	single(out, "leader_changes_total", "counter", "Leader changes that this scheduler has seen.",
	       m->leader_changes);
	family(out, "replication_lag_seconds", "gauge", "How long this scheduler has been behind the store.");
	fprintf(out, "dtss_replication_lag_seconds %.3f\n", (double)m->lag_ms / 1000);
	family(out, "clock_skew_seconds", "gauge", "How far this scheduler's clock is ahead of most other members.");
	fprintf(out, "dtss_clock_skew_seconds %lld\n", (long long)m->clocks.own_s);
	single(out, "store_available", "gauge", "1 if this scheduler can reach its store, otherwise 0.",
	       m->joined && !m->problem[0]);
	single(out, "store_lost_events", "gauge",
	       "Events that the last database failover or restore is proven to have lost.", m->lost);
	single(out, "store_losses_total", "counter", "Database failovers and restores that have lost data.", m->losses);
	if (m->store && m->store->ops->info(m->store, &store) == 0 && store.bytes_max != 0) {
		single(out, "store_bytes", "gauge", "The size of the Redis or Raft store.", store.bytes);
		single(out, "store_bytes_max", "gauge", "The size limit of the Redis or Raft store.", store.bytes_max);
	}
}

/* Only the leader has links to the other cells. All other metrics cover this cell alone. */
static void cells(FILE *out, const struct dtss_node *node)
{
	int count = 0;

	for (uint32_t cell = 0; cell < DTSS_CELLS_MAX; cell++) {
		const int reachable = dtss_node_cell_reachable(node, cell);

		if (reachable < 0)
			continue;
		if (count++ == 0)
			family(out, "cell_reachable", "gauge",
			       "1 for each cell that this leader can reach, otherwise 0.");
		fprintf(out, "dtss_cell_reachable{cell=\"%u\"} %d\n", (unsigned)cell, reachable);
	}
}

static void all(FILE *out, const struct server *server)
{
	struct dtss_node_info info = { .size = sizeof info };
	struct dtss_sched *sched = dtss_node_sched(server->node); /* NULL: it is being loaded */

	dtss_node_info(server->node, &info);
	family(out, "build_info", "gauge", "Always 1; the label gives the version of dtssd.");
	fprintf(out, "dtss_build_info{version=\"%s\"} 1\n", dtss_version());
	single(out, "start_time_seconds", "gauge", "When this process started, in seconds since 1970.",
	       server->metrics->started_s);
	single(out, "leader", "gauge", "1 if this scheduler is the leader and its store accepts writes, otherwise 0.",
	       info.state == DTSS_NODE_LEADING);
	single(out, "paused", "gauge", "1 if the scheduler is paused until dtss cluster resume, otherwise 0.",
	       (dtss_node_paused(server->node) & DTSS_PAUSE_OPERATOR) != 0);
	single(out, "schedules_overdue", "gauge", "Schedules that have had no success for longer than expected.",
	       dtss_node_overdue(server->node));
	single(out, "leader_epoch", "gauge", "Leader epoch; increases each time a scheduler becomes the leader.",
	       server->membership ? server->membership->epoch : info.epoch);
	membership(out, server, info.state == DTSS_NODE_LEADING);
	cells(out, server->node);
	skipped_times(out, server->node);
	if (sched) {
		single(out, "tasks_bytes", "gauge", "About how much memory the unfinished tasks take.",
		       dtss_node_tasks_bytes(server->node));
		single(out, "tasks_bytes_max", "gauge", "The limit on that memory.", server->tasks_bytes_max);
		queues(out, sched);
		queue_health(out, sched);
		queue_settings(out, sched);
		attempts(out, sched);
		workers(out, sched);
		usage(out, server->node);
	}
	/* promtool rejects a name in which "days" is a word of its own. */
	family(out, "tls_certificate_daysleft", "gauge", "Days until the server's certificate chain expires.");
	if (server->tls)
		fprintf(out, "dtss_tls_certificate_daysleft %.3f\n", tls_days_left(server->tls));
	family(out, "longest_round_seconds", "gauge", "Longest round of the event loop in the last 1 to 2 minutes.");
	fprintf(out, "dtss_longest_round_seconds %.9g\n", (double)metrics_round_max_ns(server->metrics) / 1e9);
	commits(out, server->metrics);
	file_storage(out, server->files);
	expiring_tokens(out, server);
	requests(out, server->metrics, server->route_table);
	calls(out, server->metrics);
	warnings(out, server, sched);
	rejections(out, &server->incidents);
}

void api_metrics(struct exchange *x)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	int lost = out == NULL;

	if (out) {
		all(out, x->server);
		lost = ferror(out) != 0;
		lost |= fclose(out) != 0;
	}
	if (lost) {
		free(text);
		text = NULL; /* which says that there was no memory */
	}
	reply_text(x, MHD_HTTP_OK, "text/plain; version=0.0.4; charset=utf-8", text, len);
}
