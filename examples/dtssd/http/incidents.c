/* SPDX-License-Identifier: MIT */
#include "dtssd/http/incidents.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include "common/log.h"
#include "dtssd/base/proxy_worker.h"
#include "dtssd/http/server.h"

#define WINDOW_NS (INCIDENT_WINDOW_S * UINT64_C(1000000000))
#define PAUSE_CHECK_NS UINT64_C(1000000000)
#define LONG_ATTEMPT_NS (60 * INT64_C(1000000000))
#define SUGGESTION_PAUSE_NS (3600 * UINT64_C(1000000000))

static const char *const kind_names[INCIDENT_KINDS] = {
	[INCIDENT_OFFLINE] = "workers that went offline", [INCIDENT_EXITED] = "workers that exited",
	[INCIDENT_ONLINE] = "workers that came back",     [INCIDENT_LOST] = "lost attempts",
	[INCIDENT_QUARANTINE] = "quarantined tasks",      [INCIDENT_DENIED] = "denied requests",
	[INCIDENT_FORBIDDEN] = "forbidden requests",      [INCIDENT_HANDSHAKE] = "failed TLS handshakes",
};

/* Only a retry can pause a worker. Looking for pauses without a reason would hold up a large fleet every second. */
static int has_retry_changed;

static enum log_level level_of(size_t kind)
{
	return kind == INCIDENT_EXITED || kind == INCIDENT_ONLINE ? LOG_INFO : LOG_WARNING;
}

static void close_windows(struct server *s)
{
	for (size_t kind = 0; kind < INCIDENT_KINDS; kind++) {
		struct incident_window *window = &s->incidents.windows[kind];

		if (window->count == 0 || s->now.mono_ns - window->start_ns < WINDOW_NS)
			continue;
		if (window->count > INCIDENT_LINES_MAX)
			log_line(level_of(kind), "%" PRIu64 " more %s were not logged",
				 window->count - INCIDENT_LINES_MAX, kind_names[kind]);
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
			log_about(LOG_WARNING, health.task.v, w.name,
				  "worker %s is paused: tasks fail there but succeed elsewhere; see dtss show %" PRIu64,
				  w.name, health.task.v);
		if (!health.pauses && was_paused)
			log_about(LOG_INFO, 0, w.name, "worker %s is no longer paused", w.name);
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
		log_line(level_of(kind), "too many %s; further ones are only counted for up to %d s", kind_names[kind],
			 INCIDENT_WINDOW_S);
	return window->count <= INCIDENT_LINES_MAX;
}

/* The result is valid until the next call on the engine. The names are cached, because a whole fleet may stop at once. */
static struct dtss_worker_view worker_of(const struct server *s, uint64_t number)
{
	static json_t *names;
	struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_worker_view w = { 0 };
	char wanted[24], key[24];
	const char *name;

	(void)snprintf(wanted, sizeof wanted, "%" PRIu64, number);
	name = json_string_value(json_object_get(names, wanted));
	if (sched && name && dtss_sched_worker_get(sched, name, &w) == 0 && w.number == number)
		return w;
	json_decref(names);
	names = json_object();
	for (name = NULL; sched && dtss_sched_worker_next(sched, name, &w) == 0; name = w.name) {
		(void)snprintf(key, sizeof key, "%" PRIu64, w.number);
		(void)json_object_set_new_nocheck(names, key, json_string_nocheck(w.name));
	}
	name = json_string_value(json_object_get(names, wanted));
	return name && dtss_sched_worker_get(sched, name, &w) == 0 ? w :
								     (struct dtss_worker_view){ .name = "(unknown)" };
}

static const char *offline_cause(const struct dtss_worker_view *w)
{
	if (w->stopping)
		return "exited";
	if (w->last_seen_ns == 0)
		return "not connected to this scheduler";
	return worker_is_proxy(w) ? "stopped asking for jobs" : "stopped sending heartbeats";
}

/*
 * A scheduler does not know why a worker has left before its own start, and a worker with leases just stops asking. A lost
 * attempt has its own warning.
 */
static void worker_went_offline(struct server *s, uint64_t number)
{
	const struct dtss_worker_view w = worker_of(s, number);
	const int is_proxy = worker_is_proxy(&w);
	const enum incident_kind kind = w.stopping || w.last_seen_ns == 0 || is_proxy ? INCIDENT_EXITED :
											INCIDENT_OFFLINE;

	if (within_limit(s, kind))
		log_about(level_of(kind), 0, w.name, "worker %s is offline: it has %s", w.name, offline_cause(&w));
}

static void worker_changed(struct server *s, const struct dtss_event *e)
{
	if (e->to == DTSS_WORKER_OFFLINE && e->from != DTSS_WORKER_OFFLINE)
		worker_went_offline(s, e->worker);
	if (e->from == DTSS_WORKER_OFFLINE && e->to == DTSS_WORKER_ONLINE && within_limit(s, INCIDENT_ONLINE)) {
		const char *name = worker_of(s, e->worker).name;

		log_about(LOG_INFO, 0, name, "worker %s is online again", name);
	}
}

/* Returns the event's attempt, or NULL if its task is gone. The results are valid until the next call on the engine. */
static const struct dtss_attempt_view *attempt_of(const struct server *s, const struct dtss_event *e,
						  struct dtss_task_view *ret_task)
{
	struct dtss_sched *sched = dtss_node_sched(s->node);

	if (!sched || dtss_sched_task_get(sched, (dtss_task_id){ e->task }, ret_task) != 0)
		return NULL;
	for (size_t i = 0; i < ret_task->attempt_count; i++)
		if (ret_task->attempts[i].attempt == e->attempt)
			return &ret_task->attempts[i];
	return NULL;
}

/* The attempt still has the name of a worker that was forgotten. A task with no_requeue does not need long_job_ms. */
static void log_loss(struct server *s, const struct dtss_event *e)
{
	struct dtss_task_view task;
	const struct dtss_attempt_view *a = attempt_of(s, e, &task);
	const char *name = a ? a->worker : worker_of(s, e->worker).name;
	const int was_long = a && a->started_ns != 0 && e->wall_ns - a->started_ns > LONG_ATTEMPT_NS;

	log_about(LOG_WARNING, e->task, name, "task %" PRIu64 ": attempt %" PRIu32 " on worker %s was lost", e->task,
		  e->attempt, name);
	if (!was_long || task.spec->no_requeue || s->now.mono_ns < s->incidents.suggestion_ns ||
	    !s->incidents.suggests_long_job_ms)
		return;
	s->incidents.suggestion_ns = s->now.mono_ns + SUGGESTION_PAUSE_NS;
	log_about(LOG_WARNING, e->task, NULL,
		  "task %" PRIu64 ": that attempt was over a minute old; to let such attempts outlive a network "
		  "outage, set long_job_ms = 60000; see dtssd.conf(5)",
		  e->task);
}

static void task_changed(struct server *s, const struct dtss_event *e)
{
	has_retry_changed |= e->attempt > 1;
	if ((e->cause == DTSS_CAUSE_LOST || e->cause == DTSS_CAUSE_LOST_MAX) && within_limit(s, INCIDENT_LOST))
		log_loss(s, e);
	if (e->to == DTSS_TASK_QUARANTINED && within_limit(s, INCIDENT_QUARANTINE))
		log_about(LOG_WARNING, e->task, NULL,
			  "task %" PRIu64 " is quarantined, because %s; see dtss why %" PRIu64, e->task,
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
	log_rejection(auth_client_name(x->principal), exchange_actor(x, address, sizeof address), path, reason);
}

/* An agent cannot know the name of its token, so it offers the boot signal of its host too, and expects a denial. */
static int is_boot_report(const struct exchange *x)
{
	return x->principal && x->principal->role == DTSS_ROLE_WORKER && x->route && (x->route->flags & ROUTE_SIGNAL) &&
	       strncmp(x->segment, "boot:", strlen("boot:")) == 0;
}

void incidents_forbidden(const struct exchange *x, const struct dtss_answer *answer)
{
	struct problem p = { 0 };

	if (is_boot_report(x))
		return;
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
