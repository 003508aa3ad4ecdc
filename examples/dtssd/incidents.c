/* SPDX-License-Identifier: MIT */
#include "dtssd/incidents.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include "common/log.h"
#include "dtssd/server.h"

#define WINDOW_NS (INCIDENT_WINDOW_S * UINT64_C(1000000000))
#define PAUSE_CHECK_NS UINT64_C(1000000000)

static const char *const kind_names[INCIDENT_KINDS] = {
	[INCIDENT_OFFLINE] = "workers that went offline",
	[INCIDENT_ONLINE] = "workers that came back",
	[INCIDENT_LOST] = "lost attempts",
	[INCIDENT_QUARANTINE] = "quarantined tasks",
	[INCIDENT_DENIED] = "denied requests",
	[INCIDENT_FORBIDDEN] = "forbidden requests",
	[INCIDENT_HANDSHAKE] = "failed TLS handshakes",
};

/* Only a retry can pause a worker. Looking for pauses without a reason would hold up a large fleet every second. */
static int has_retry_changed;

static void close_windows(struct server *s)
{
	for (size_t kind = 0; kind < INCIDENT_KINDS; kind++) {
		struct incident_window *window = &s->incidents.windows[kind];

		if (window->count == 0 || s->now.mono_ns - window->start_ns < WINDOW_NS)
			continue;
		if (window->count > INCIDENT_LINES_MAX)
			log_line(LOG_WARNING, "%" PRIu64 " more %s were not logged", window->count - INCIDENT_LINES_MAX,
				 kind_names[kind]);
		window->count = 0;
	}
}

/* A pause is not stored and has no event, so this compares the paused workers with those of the previous check. */
static void log_pauses(const struct server *s)
{
	static json_t *known;
	static uint64_t next_ns;
	struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_worker_view w = { 0 };
	struct dtss_worker_health health;
	json_t *paused;

	if (s->now.mono_ns < next_ns || (!has_retry_changed && json_object_size(known) == 0))
		return;
	has_retry_changed = 0;
	next_ns = s->now.mono_ns + PAUSE_CHECK_NS;
	paused = json_object();
	while (sched && dtss_sched_worker_next(sched, w.name, &w) == 0 &&
	       dtss_sched_worker_health(sched, w.name, &health) == 0) {
		const int was_paused = json_object_get(known, w.name) != NULL;

		if (health.pauses && json_object_set_new_nocheck(paused, w.name, json_true()) == 0 && !was_paused)
			log_line(LOG_WARNING,
				 "worker %s is paused: tasks fail there but succeed elsewhere; see dtss show %" PRIu64,
				 w.name, health.task.v);
		if (!health.pauses && was_paused)
			log_line(LOG_INFO, "worker %s is no longer paused", w.name);
	}
	json_decref(known);
	known = paused;
}

void incidents_flush(struct server *s)
{
	close_windows(s);
	log_pauses(s);
}

/* Counts an incident, and returns 1 if it may be logged. */
static int within_limit(struct server *s, enum incident_kind kind)
{
	struct incident_window *window = &s->incidents.windows[kind];

	close_windows(s);
	s->incidents.totals[kind]++;
	if (window->count++ == 0)
		window->start_ns = s->now.mono_ns;
	if (window->count == INCIDENT_LINES_MAX + 1)
		log_line(LOG_WARNING, "too many %s; further ones are only counted for up to %d s", kind_names[kind],
			 INCIDENT_WINDOW_S);
	return window->count <= INCIDENT_LINES_MAX;
}

/* The result is valid until the next call on the engine. */
static const char *worker_name(const struct server *s, uint64_t number)
{
	struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_worker_view worker = { 0 };

	while (sched && dtss_sched_worker_next(sched, worker.name, &worker) == 0)
		if (worker.number == number)
			return worker.name;
	return "(unknown)";
}

static void worker_changed(struct server *s, const struct dtss_event *e)
{
	if (e->to == DTSS_WORKER_OFFLINE && e->from != DTSS_WORKER_OFFLINE && within_limit(s, INCIDENT_OFFLINE))
		log_line(LOG_WARNING, "worker %s is offline: it has stopped sending heartbeats",
			 worker_name(s, e->worker));
	if (e->from == DTSS_WORKER_OFFLINE && e->to == DTSS_WORKER_ONLINE && within_limit(s, INCIDENT_ONLINE))
		log_line(LOG_INFO, "worker %s is online again", worker_name(s, e->worker));
}

static void task_changed(struct server *s, const struct dtss_event *e)
{
	has_retry_changed |= e->attempt > 1;
	if ((e->cause == DTSS_CAUSE_LOST || e->cause == DTSS_CAUSE_LOST_MAX) && within_limit(s, INCIDENT_LOST))
		log_line(LOG_WARNING, "task %" PRIu64 ": attempt %" PRIu32 " on worker %s %s", e->task, e->attempt,
			 worker_name(s, e->worker),
			 e->to == DTSS_TASK_DELAYED ? "was stopped there, and does not count against lost_max" :
						      "was lost");
	if (e->to == DTSS_TASK_QUARANTINED && within_limit(s, INCIDENT_QUARANTINE))
		log_line(LOG_WARNING, "task %" PRIu64 " is quarantined, because %s; see dtss why %" PRIu64, e->task,
			 e->cause == DTSS_CAUSE_LOST_MAX ? "too many of its attempts were lost" :
							   "a retry rule matched",
			 e->task);
}

void incidents_event(struct server *s, const struct dtss_event *event)
{
	if (event->type == DTSS_EVENT_WORKER)
		worker_changed(s, event);
	else if (event->type == DTSS_EVENT_TASK &&
		 (event->from == DTSS_TASK_LEASED || event->from == DTSS_TASK_RUNNING))
		task_changed(s, event);
}

/* The client chooses the target, so the facts that it cannot choose come first. log_line() escapes all of it. */
static void log_rejection(const char *name, const char *address, const char *target, const char *reason)
{
	log_line(LOG_WARNING, "denied a request from %s%s%s for %s: %s", name ? name : "", name ? " at " : "",
		 address ? address : "a local socket", target, reason);
}

void incidents_denied(const struct exchange *x, const char *reason)
{
	const char *brace = x->route && !x->relay ? strchr(x->route->path, '}') :
						    NULL; /* Routing has cut the path there. */
	char address[DTSS_ACTOR_LEN_MAX + 1], path[256];

	if (!within_limit(x->server, x->status == MHD_HTTP_UNAUTHORIZED ? INCIDENT_DENIED : INCIDENT_FORBIDDEN))
		return;
	(void)snprintf(path, sizeof path, "%.200s%s", x->path, brace ? brace + 1 : "");
	log_rejection(x->principal ? x->principal->name : NULL, exchange_actor(x, address, sizeof address), path,
		      reason);
}

void incidents_forbidden(const struct exchange *x, const struct dtss_answer *answer)
{
	struct problem p = { 0 };

	problem_of(&p, answer->result, &answer->problem, -1);
	incidents_denied(x, p.sentence);
}

void incidents_link(struct server *s, enum incident_kind kind, const char *name, const char *address,
		    const char *reason)
{
	if (within_limit(s, kind))
		log_rejection(name, address, "a link", reason);
}

void incidents_handshake(struct server *s, const char *address, const char *reason)
{
	if (within_limit(s, INCIDENT_HANDSHAKE))
		log_line(LOG_WARNING, "rejected a TLS connection from %s: %s", address, reason);
}
