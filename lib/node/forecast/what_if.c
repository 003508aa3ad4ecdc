/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "codec/array_labels.h"
#include "node/forecast/forecast.h"

/* DTSS_REQUEST_WHAT_IF plays the tasks of a period three times: as recorded, on today's cluster, and with the changes. */
enum what_if_run { WHAT_IF_RECORDED, WHAT_IF_BEFORE, WHAT_IF_AFTER, WHAT_IF_RUNS };

/* A histogram of milliseconds. Each doubling has 32 buckets, and a bucket reports the mean of its values. */
#define WHAT_IF_STEPS 32
#define WHAT_IF_BUCKETS 1024 /* enough for two years */

struct what_if_histogram {
	struct {
		uint64_t count, sum_ms;
	} buckets[WHAT_IF_BUCKETS];
	uint64_t count, sum_ms, max_ms;
};

struct forecast_queue {
	struct dtss_queue_waits *result;
	uint64_t tasks;
	struct what_if_histogram waits;
};

struct forecast_what_if {
	struct dtss_what_if change;
	struct dtss_what_if_result result;
	struct dtss_queue_waits results[DTSS_QUEUE_STATS_MAX + 1];
	struct forecast_queue *queues[DTSS_QUEUE_STATS_MAX + 1];
	struct forecast_queue all;
	uint8_t weight_used[DTSS_WHAT_IF_CHANGES_MAX];
	int64_t first_ns, last_ns; /* of the current run */
	uint64_t busy_us;
	char expected[192];
};

/* ---- waiting times ---- */

static void what_if_count(struct what_if_histogram *h, uint64_t ms)
{
	uint64_t bucket = ms, shift = 0;

	for (; bucket >= 2 * (uint64_t)WHAT_IF_STEPS; bucket /= 2)
		shift++;
	bucket += shift * WHAT_IF_STEPS;
	bucket = bucket < WHAT_IF_BUCKETS ? bucket : WHAT_IF_BUCKETS - 1;
	h->buckets[bucket].count++;
	h->buckets[bucket].sum_ms += ms;
	h->count++;
	h->sum_ms += ms;
	h->max_ms = ms > h->max_ms ? ms : h->max_ms;
}

static uint64_t what_if_percentile(const struct what_if_histogram *h, uint64_t percent)
{
	const uint64_t rank = (h->count * percent + 99) / 100;
	uint64_t seen = 0;

	for (int i = 0; i < WHAT_IF_BUCKETS && rank > 0; i++)
		if ((seen += h->buckets[i].count) >= rank)
			return h->buckets[i].sum_ms / h->buckets[i].count;
	return 0;
}

/* Empties the histogram for the next run. */
static struct dtss_waits what_if_waits(struct forecast_queue *q)
{
	const struct what_if_histogram *h = &q->waits;
	const struct dtss_waits waits = { .started = h->count,
					  .never_started = q->tasks - h->count,
					  .mean_ms = h->count > 0 ? h->sum_ms / h->count : 0,
					  .median_ms = what_if_percentile(h, 50),
					  .p90_ms = what_if_percentile(h, 90),
					  .p99_ms = what_if_percentile(h, 99),
					  .max_ms = h->max_ms };

	memset(&q->waits, 0, sizeof q->waits);
	return waits;
}

static struct forecast_queue *what_if_queue(struct forecast *f, const char *name)
{
	struct forecast_what_if *w = f->what_if;
	size_t i = 0;

	while (i < w->result.queue_count && i < DTSS_QUEUE_STATS_MAX && strcmp(w->results[i].queue, name) != 0)
		i++;
	if (i < w->result.queue_count)
		return w->queues[i];
	w->results[i].queue = i < DTSS_QUEUE_STATS_MAX ? keep_string(f->keep, name) : NULL;
	if ((w->queues[i] = keep_take(f->keep, sizeof *w->queues[i])) == NULL)
		return NULL;
	w->queues[i]->result = &w->results[i];
	w->result.queue_count++;
	return w->queues[i];
}

/* ---- reading ---- */

/* Keeps the part of each attempt that lies after the start of the period. A running attempt counts with its time so far. */
static void what_if_attempts(struct forecast *f, struct forecast_task *t, const struct dtss_task_view *view)
{
	const int64_t now_ns = (int64_t)(f->node->awake_ns + f->node->wall_offset);

	t->durations_ns = keep_array(f->keep, view->attempt_count, sizeof *t->durations_ns);
	for (size_t i = 0; t->durations_ns != NULL && i < view->attempt_count; i++) {
		const struct dtss_attempt_view *a = &view->attempts[i];
		const int64_t from_ns = forecast_max(a->granted_ns, f->begin_ns);
		const int64_t to_ns = a->state == DTSS_ATTEMPT_ENDED ? a->ended_ns : now_ns;

		if (to_ns < f->begin_ns)
			continue;
		if (t->attempt_count == 0)
			t->granted_ns = from_ns;
		t->finished_ns = to_ns;
		t->durations_ns[t->attempt_count++] = forecast_max(to_ns - from_ns, 0);
	}
}

static int what_if_may_have_been_delayed(const struct dtss_task_spec *spec, const struct record_links *links)
{
	return spec->flags & DTSS_SPEC_HELD || links->hold != 0 || spec->awaits != NULL || spec->debounce != NULL ||
	       links->snoozes != 0 || spec->after_run != NULL;
}

static int what_if_take(struct forecast *f, const struct dtss_task_view *view, const struct record_links *links)
{
	const struct dtss_task_spec *spec = view->spec;
	struct forecast_what_if *w = f->what_if;
	struct forecast_task *t;

	if ((view->created_ns >= w->result.until_ns && spec->array_of == 0) || (t = forecast_add(f, view)) == NULL)
		return 0;
	/* A task does not record when its hold, signal, debounce or snooze ended, so its start stands in for that time. */
	if (what_if_may_have_been_delayed(spec, links))
		t->earliest_ns = view->attempt_count > 0 ? view->attempts[0].granted_ns : view->started_ns;
	if (forecast_is_array(spec)) {
		if (view->created_ns >= f->begin_ns && spec_array_origin(spec) == 0)
			w->result.left_out += links->array.count - links->array.begun; /* They have no task yet. */
		return 0;
	}
	if (view->attempt_count > 0)
		what_if_attempts(f, t, view);
	if (t->attempt_count == 0) {
		t->earliest_ns = view->state == DTSS_TASK_SKIPPED ? 0 : view->finished_ns;
		w->result.left_out += view->created_ns >= f->begin_ns;
		return 0;
	}
	t->spec = forecast_spec(f, spec, 0);
	for (size_t i = 0; i < w->change.weight_count; i++)
		w->weight_used[i] |= strcmp(w->change.weights[i].name, spec->queue) == 0;
	if (view->created_ns < f->begin_ns || view->created_ns >= w->result.until_ns)
		return 0; /* It occupies a slot, but its wait is not a part of the period. */
	if ((t->u.queue = what_if_queue(f, spec->queue)) != NULL)
		t->u.queue->tasks++;
	w->all.tasks++;
	return 0;
}

/* The unfinished tasks come first, so that a task that finishes meanwhile is not missed. */
static int what_if_next_query(struct forecast *f, int more)
{
	if (more || f->query.since_ns != 0)
		return more;
	f->query.states = 0;
	f->query.since_ns = f->begin_ns;
	f->query.until_ns = (int64_t)(f->node->awake_ns + f->node->wall_offset) + 1;
	return 1;
}

/* ---- runs ---- */

static int64_t what_if_start(struct forecast *f, struct forecast_task *t)
{
	struct forecast_what_if *w = f->what_if;
	const int64_t duration_ns = t->durations_ns[t->attempt <= t->attempt_count ? t->attempt - 1 : 0];

	if (t->attempt == 1) {
		const uint64_t wait_ms = ((uint64_t)(f->now_ns - t->ready_ns) + NS_PER_MS / 2) / NS_PER_MS;

		if (t->u.queue != NULL) {
			what_if_count(&t->u.queue->waits, wait_ms);
			what_if_count(&w->all.waits, wait_ms);
		}
		for (uint32_t i = 0; i < t->attempt_count; i++)
			w->busy_us += (uint64_t)t->durations_ns[i] / 1000;
		if (w->first_ns == 0 || t->ready_ns < w->first_ns)
			w->first_ns = t->ready_ns;
	}
	w->last_ns = forecast_max(w->last_ns, f->recorded ? t->finished_ns : f->now_ns + duration_ns);
	return duration_ns;
}

static void what_if_utilisation(struct dtss_scenario *s, uint64_t busy_us)
{
	if (s->slots > 0 && s->span_ms > 0)
		s->utilisation_permille = (busy_us / s->slots + s->span_ms / 2) / s->span_ms;
}

static void what_if_collect(struct forecast *f, uint32_t run)
{
	struct forecast_what_if *w = f->what_if;
	struct dtss_scenario *const scenarios[] = { &w->result.recorded, &w->result.before, &w->result.after };
	struct dtss_scenario *s = scenarios[run];

	s->workers = f->open_workers;
	s->slots = f->open_slots;
	s->span_ms = ((uint64_t)(w->last_ns - w->first_ns) + NS_PER_MS - 1) / NS_PER_MS;
	s->waits = what_if_waits(&w->all);
	what_if_utilisation(s, w->busy_us);
	for (size_t i = 0; i < w->result.queue_count; i++) {
		struct dtss_queue_waits *q = w->queues[i]->result;
		const struct dtss_waits waits = what_if_waits(w->queues[i]);

		if (run == WHAT_IF_RECORDED)
			q->recorded = waits;
		else if (run == WHAT_IF_BEFORE)
			q->before = waits;
		else
			q->after = waits;
	}
	w->first_ns = w->last_ns = 0;
	w->busy_us = 0;
}

static int what_if_by_queue(const void *a, const void *b)
{
	const struct dtss_queue_waits *x = a, *y = b;

	return x->queue == NULL || y->queue == NULL ? (x->queue == NULL) - (y->queue == NULL) :
						      strcmp(x->queue, y->queue);
}

static int what_if_unknown(struct forecast *f, const char *field, const char *what, const char *name)
{
	(void)snprintf(f->what_if->expected, sizeof f->what_if->expected, "%s, not \"%.64s\"", what, name);
	return forecast_refuse(f, DTSS_E_INVALID, field, f->what_if->expected);
}

static int what_if_next_run(struct forecast *f)
{
	struct forecast_what_if *w = f->what_if;

	if (w->all.tasks == 0)
		return forecast_refuse(f, DTSS_E_INVALID, "since",
				       "a period in which a task was submitted and started");
	for (size_t i = 0; i < w->change.weight_count; i++)
		if (!w->weight_used[i])
			return what_if_unknown(f, "weights", "a queue that ran a task in the period",
					       w->change.weights[i].name);
	if (f->run > 0)
		what_if_collect(f, f->run - 1);
	f->recorded = f->run == WHAT_IF_RECORDED;
	f->change = f->run == WHAT_IF_AFTER ? &w->change : NULL;
	if (f->run < WHAT_IF_RUNS)
		return 1;
	qsort(w->results, w->result.queue_count, sizeof *w->results, what_if_by_queue);
	return 0;
}

static int what_if_too_big(struct forecast *f)
{
	(void)snprintf(f->what_if->expected, sizeof f->what_if->expected,
		       "a shorter period; a replay is limited to %d tasks and %d seconds", DTSS_WHAT_IF_TASKS_MAX,
		       DTSS_WHAT_IF_MS_MAX / 1000);
	return forecast_refuse(f, DTSS_E_TOO_BIG, "since", f->what_if->expected);
}

/* ---- the request ---- */

static const struct forecast_worker *what_if_worker(const struct forecast *f, const char *name)
{
	for (size_t i = 0; name != NULL && i < f->worker_count; i++)
		if (strcmp(f->workers[i].view.name, name) == 0)
			return &f->workers[i];
	return NULL;
}

static int what_if_workers(struct forecast *f, const struct dtss_what_if *change)
{
	int any_open = 0;

	for (size_t i = 0; i < f->worker_count; i++)
		any_open |= f->workers[i].open;
	for (size_t i = 0; i < f->worker_count; i++) {
		struct forecast_worker *worker = &f->workers[i];

		worker->open |= !any_open; /* The history of a cluster that is switched off can be replayed too. */
		if (!worker->open)
			continue;
		f->open_workers++;
		f->open_slots += worker->view.max_tasks;
		if (f->like == NULL || worker->view.max_tasks > f->like->view.max_tasks)
			f->like = worker;
	}
	if (f->like == NULL)
		return forecast_refuse(f, DTSS_E_STATE, "workers", "at least one registered worker");
	if (change->like != NULL && (f->like = what_if_worker(f, change->like)) == NULL)
		return what_if_unknown(f, "like", "the name of a worker", change->like);
	for (size_t i = 0; i < change->without_count; i++) {
		const struct forecast_worker *worker = what_if_worker(f, change->without[i]);

		if (worker == NULL || !worker->open)
			return what_if_unknown(f, "without", "the name of a worker that accepts tasks",
					       change->without[i] != NULL ? change->without[i] : "");
	}
	return 0;
}

static int what_if_check(struct forecast *f, const struct dtss_what_if *c, int64_t now_ns)
{
	if (c->since_ns <= 1 || c->since_ns >= now_ns ||
	    now_ns - c->since_ns > DTSS_WHAT_IF_DAYS_MAX * INT64_C(86400000000000))
		return forecast_refuse(f, DTSS_E_INVALID, "since", "a time in the last 300 days");
	if (c->until_ns != 0 && c->until_ns <= c->since_ns)
		return forecast_refuse(f, DTSS_E_INVALID, "until", "a time after the start of the period");
	if (c->add_workers > DTSS_WHAT_IF_WORKERS_MAX)
		return forecast_refuse(f, DTSS_E_TOO_BIG, "add_workers", "at most 10000");
	if (c->like != NULL && c->add_workers == 0)
		return forecast_refuse(
			f, DTSS_E_INVALID, "like",
			"a number of workers to add (add_workers), because this field names the worker to copy");
	if (c->without_count > DTSS_WHAT_IF_CHANGES_MAX || (c->without_count > 0 && c->without == NULL))
		return forecast_refuse(f, DTSS_E_INVALID, "without", "at most 64 workers");
	if (c->weight_count > DTSS_WHAT_IF_CHANGES_MAX || (c->weight_count > 0 && c->weights == NULL))
		return forecast_refuse(f, DTSS_E_INVALID, "weights", "at most 64 queues");
	for (size_t i = 0; i < c->weight_count; i++)
		if (c->weights[i].name == NULL || c->weights[i].amount < 1 || c->weights[i].amount > DTSS_WEIGHT_MAX)
			return forecast_refuse(f, DTSS_E_INVALID, "weights", "a weight from 1 to 10000 for each queue");
	if (c->set_placement > 1 || c->placement > (c->set_placement ? DTSS_PLACE_PACK : 0))
		return forecast_refuse(f, DTSS_E_INVALID, "policy", "least_load, round_robin or pack");
	return what_if_workers(f, c);
}

static int what_if_prepare(struct forecast *f, const struct dtss_what_if *change, int64_t now_ns)
{
	struct forecast_what_if *w = f->what_if = keep_take(f->keep, sizeof *w);
	struct dtss_resource *weights;
	int rc;

	if (w == NULL)
		return DTSS_E_NOMEM;
	if (change == NULL || size_import(&w->change, sizeof w->change, change) != 0)
		return forecast_refuse(f, DTSS_E_INVALID, "size", "a struct size that this library version supports");
	if ((rc = what_if_check(f, &w->change, now_ns)) != 0)
		return rc;
	w->change.without = keep_strings(f->keep, w->change.without, w->change.without_count);
	w->change.weights = weights = keep_bytes(f->keep, w->change.weights, w->change.weight_count * sizeof *weights);
	for (size_t i = 0; weights != NULL && i < w->change.weight_count; i++)
		weights[i].name = keep_string(f->keep, weights[i].name);
	w->result.size = sizeof w->result;
	w->result.since_ns = f->begin_ns = w->change.since_ns;
	w->result.until_ns = w->change.until_ns != 0 && w->change.until_ns < now_ns ? w->change.until_ns : now_ns + 1;
	w->result.like = w->change.add_workers > 0 ? f->like->view.name : NULL;
	w->result.queues = w->results;
	f->request->answer.u.what_if = &w->result;
	f->query.states = FORECAST_LIVE_STATES;
	f->query.limit = DTSS_LIST_MAX;
	return f->keep->failed ? DTSS_E_NOMEM : 0;
}

void node_op_what_if(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	const struct dtss_what_if *change = request->u.what_if;
	static const struct forecast_kind kind = { what_if_take,       what_if_next_query, what_if_next_run,
						   what_if_start,      what_if_too_big,    DTSS_WHAT_IF_TASKS_MAX,
						   DTSS_WHAT_IF_MS_MAX };
	struct forecast *f;
	int rc;

	if (!access_reads_all(r->principal)) {
		(void)node_deny(n, r, "role", "a replay covers all queues, but your token is limited to some of them",
				0);
		return;
	}
	if ((f = forecast_create(n, now, r, &kind)) == NULL)
		return;
	if ((rc = what_if_prepare(f, change, now.wall_ns)) != 0)
		forecast_end(f, rc);
	else
		forecast_ask(f, now, &(struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &f->query });
}
