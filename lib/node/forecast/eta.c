/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "codec/indices.h"
#include "core/driver.h"
#include "codec/prefetch.h"
#include "node/forecast/forecast.h"

/*
 * DTSS_REQUEST_ETA plays the unfinished tasks forward three times: with short, typical and long durations. A task with too
 * little history ends at once in the first run, and never in the other two.
 */
enum eta_run { ETA_SHORT, ETA_TYPICAL, ETA_LONG, ETA_RUNS };
enum eta_reading { ETA_READ_LIVE, ETA_READ_INDICES, ETA_READ_RECENT, ETA_READ_NAMES };

#define ETA_NAMES_MAX 32      /* names that get a query of their own */
#define ETA_SAMPLES_ENOUGH 20 /* With this many, a name needs no such query. */
#define ETA_INDICES_READ 32   /* The start of an array is sought among so many of its first indices. */
#define ETA_TEXT_MAX 256

struct forecast_history {
	struct forecast_history *next;
	const char *name;
	int64_t *samples; /* the durations of the latest tasks that succeeded; sorted before the runs */
	size_t count;
	int sorted;
};

struct forecast_eta {
	struct dtss_eta result;
	struct forecast_history *own;                 /* of the target */
	struct forecast_history *histories, **append; /* the target's comes first */
	uint32_t reading;                             /* enum eta_reading */
	uint32_t names_asked;
	uint64_t read_until;                      /* Tasks from this ID on have been read as history. */
	int64_t started_ns;                       /* the real start of the target; 0: it is still to come */
	int64_t starts[ETA_RUNS], ends[ETA_RUNS]; /* 0: not in that run */
	int own_only;                             /* 1: the target is running, so other tasks do not matter. */
	int unknown_ahead;                        /* 1: a task with an unknown duration starts before the target. */
	int unknown_blocks; /* 1: such a task holds resources of the worker that is reserved for the target. */
	int target_awaits;  /* 1: the target is a durable job for which eta_awaits_others() holds. */
	char text[ETA_TEXT_MAX];
};

/* ---- durations ---- */

static struct forecast_history *eta_history(struct forecast *f, const struct dtss_task_spec *spec)
{
	struct forecast_name *name = forecast_name(f, FORECAST_HISTORY, spec, 1);

	if (name == NULL)
		return NULL;
	if (name->history == NULL && (name->history = keep_take(f->keep, sizeof *name->history)) != NULL) {
		name->history->name = keep_string(f->keep, spec->name);
		*f->eta->append = name->history;
		f->eta->append = &name->history->next;
	}
	return name->history;
}

static void eta_sample(struct forecast *f, const struct dtss_task_view *view)
{
	const struct forecast_name *name = forecast_name(f, FORECAST_HISTORY, view->spec, 0);
	struct forecast_history *h = name != NULL ? name->history : NULL;
	const struct dtss_attempt_view *last;

	if (h == NULL || h->count == DTSS_ETA_SAMPLES_MAX || view->attempt_count == 0)
		return;
	last = &view->attempts[view->attempt_count - 1];
	if (h->samples == NULL)
		h->samples = keep_array(f->keep, DTSS_ETA_SAMPLES_MAX, sizeof *h->samples);
	if (h->samples != NULL && last->ended_ns >= last->granted_ns &&
	    last->ended_ns - last->granted_ns < INT64_MAX / 64)
		h->samples[h->count++] = last->ended_ns - last->granted_ns;
}

static int eta_shorter(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

/* Returns the index of the first sample that is not shorter than elapsed_ns. */
static size_t eta_first_longer(struct forecast_history *h, int64_t elapsed_ns)
{
	size_t first = 0;

	if (!h->sorted && h->count > 0)
		qsort(h->samples, h->count, sizeof *h->samples, eta_shorter);
	h->sorted = 1;
	while (first < h->count && h->samples[first] < elapsed_ns)
		first++;
	return first;
}

/* The remaining time of an attempt, judged by the earlier tasks that ran at least as long. */
static int64_t eta_remaining(const struct forecast *f, const struct forecast_task *t, uint32_t run)
{
	const int64_t elapsed_ns = t->running ? forecast_max(f->begin_ns - t->granted_ns, 0) : 0;
	struct forecast_history *h = t->u.history;
	const size_t first = eta_first_longer(h, elapsed_ns), count = h->count - first;
	int64_t sum_ns = 0;

	if (h->count < DTSS_ETA_SAMPLES_MIN)
		return run == ETA_SHORT ? 0 : FORECAST_NEVER;
	if (count == 0) { /* The attempt has outlasted every sample. */
		if (run == ETA_SHORT)
			return 0;
		return run == ETA_TYPICAL ? elapsed_ns / 4 : elapsed_ns;
	}
	if (run != ETA_TYPICAL)
		return h->samples[run == ETA_SHORT ? first + count / 10 : h->count - 1 - count / 10] - elapsed_ns;
	if (t == f->target)
		return h->samples[first + count / 2] - elapsed_ns;
	for (size_t i = first; i < h->count; i++) /* The durations of the tasks ahead add up, so their mean counts. */
		sum_ns += h->samples[i];
	return sum_ns / (int64_t)count - elapsed_ns;
}

/* ---- reading ---- */

/* A message or the end of other jobs can come at any time, so the deadline of such a wait predicts nothing. */
static int eta_awaits_others(const struct forecast *f, const struct dtss_task_view *view)
{
	const uint32_t reason = view->state == DTSS_TASK_DELAYED ? mail_reason(f->node->sched, view->id) : 0;

	return reason == DTSS_REASON_AWAITING_MESSAGE || reason == DTSS_REASON_AWAITING_JOBS ||
	       (reason == DTSS_REASON_SLEEPING && view->due_ns == 0); /* It sleeps for more than a year. */
}

static int eta_is_stuck(const struct forecast *f, const struct dtss_task_view *view, const struct record_links *links)
{
	struct dtss_group group = { .size = sizeof group };

	if ((links->flow & (FLOW_SENSOR | FLOW_NEEDS_RUN | FLOW_NEEDS_ITEMS)) || eta_awaits_others(f, view))
		return 1;
	if (view->state != DTSS_TASK_BLOCKED)
		return view->state == DTSS_TASK_HELD;
	if (view->spec->awaits != NULL && !links->heard)
		return 1;
	return view->spec->after_group != NULL && !group_is_final(view->spec) &&
	       group_get(f->node->sched, view->spec->after_group, &group) == 0 && !group.closed;
}

/* Adds the indices that the engine has not created yet. */
static int eta_indices(struct forecast *f, const struct dtss_task_view *view, const struct record_array *progress)
{
	const struct dtss_task_spec *spec = forecast_spec(f, view->spec, 0);
	struct forecast_history *history = eta_history(f, view->spec);
	struct forecast_task *array = forecast_find(f, view->id.v), *t;
	const char *indices = view->spec->array;
	uint64_t left = progress->count - progress->begun;

	if (f->count + left > f->kind->tasks_max)
		return DTSS_E_TOO_BIG;
	for (uint64_t i = indices_from(indices, progress->next); i != INDICES_END && left > 0;
	     i = indices_from(indices, i + 1), left--) {
		if ((t = forecast_node(f, DTSS_ARRAY_TASK(view->id.v, i))) == NULL)
			return DTSS_E_NOMEM;
		if (t->known)
			continue;
		t->known = 1;
		t->spec = spec;
		t->u.history = history;
		forecast_index(f, t, array);
	}
	return 0;
}

/* An array starts when its first index does. Its own started_ns only tells when it began to create indices. */
static void eta_array_start(struct forecast *f, const struct dtss_task_view *view, const struct record_links *links)
{
	struct forecast_eta *e = f->eta;

	if (view->spec->array_of == e->result.task.v && view->attempt_count > 0 && !prefetch_never_started(view) &&
	    (e->started_ns == 0 || view->attempts[0].granted_ns < e->started_ns))
		e->started_ns = view->attempts[0].granted_ns;
	if (view->id.v == e->result.task.v && links->array.succeeded > 0 && e->started_ns == 0)
		e->started_ns = view->started_ns; /* Its first indices have been removed from the store. */
}

static void eta_waiting(struct forecast *f, struct forecast_task *t)
{
	uint64_t waited_ms;
	const char *worker;

	if (!starve_get(f->node->sched, f->read_at, (dtss_task_id){ t->id }, &waited_ms, &worker))
		return;
	t->waiting_since_ns = f->read_at.wall_ns - (int64_t)(waited_ms * NS_PER_MS);
	t->worker = keep_string(f->keep, worker);
}

static int eta_take(struct forecast *f, const struct dtss_task_view *view, const struct record_links *links)
{
	struct dtss_worker_view worker = { .number = 0 };
	struct forecast_task *t;

	eta_array_start(f, view, links);
	if (f->eta->reading == ETA_READ_INDICES)
		return 0;
	if (f->eta->reading != ETA_READ_LIVE) {
		eta_sample(f, view);
		return 0;
	}
	if ((t = forecast_add(f, view)) == NULL)
		return 0;
	if (view->state == DTSS_TASK_DELAYED)
		t->earliest_ns = view->due_ns;
	else if (view->state != DTSS_TASK_BLOCKED)
		t->earliest_ns = 0;
	if (eta_is_stuck(f, view, links))
		t->earliest_ns = FORECAST_NEVER;
	if (forecast_is_array(view->spec))
		return eta_indices(f, view, &links->array);
	if (t->running) {
		t->granted_ns = view->attempts[view->attempt_count - 1].granted_ns;
		(void)dtss_sched_worker_get(f->node->sched, view->attempts[view->attempt_count - 1].worker, &worker);
		if (f->config.reserve_ms != 0)
			t->worker = keep_string(f->keep, worker.name);
	} else {
		eta_waiting(f, t);
	}
	t->spec = forecast_spec(f, view->spec, worker.number);
	t->u.history = eta_history(f, view->spec);
	return 0;
}

static int eta_query_live(struct forecast *f)
{
	f->eta->reading = ETA_READ_LIVE;
	f->query = (struct dtss_task_query){ .size = sizeof f->query,
					     .states = FORECAST_LIVE_STATES,
					     .limit = DTSS_LIST_MAX };
	return 1;
}

static int eta_query_indices(struct forecast *f)
{
	f->eta->reading = ETA_READ_INDICES;
	f->query.after = f->eta->result.task.v;
	f->query.limit = ETA_INDICES_READ;
	return 1;
}

static void eta_query_history(struct forecast *f, const char *name)
{
	f->query = (struct dtss_task_query){ .size = sizeof f->query,
					     .states = UINT32_C(1) << DTSS_TASK_SUCCEEDED,
					     .limit = name != NULL && name[0] != '\0' ? 2 * DTSS_ETA_SAMPLES_MAX :
											DTSS_LIST_MAX,
					     .order = DTSS_ORDER_NEWEST,
					     .after = f->eta->read_until,
					     .name = name };
}

/* One page of the latest tasks serves most names. Each rarer name then gets one page of older tasks. */
static int eta_next_query(struct forecast *f, int more)
{
	struct forecast_eta *e = f->eta;
	const char *name;

	if (e->reading == ETA_READ_INDICES)
		return f->target != NULL ? eta_query_live(f) : 0;
	if (e->reading == ETA_READ_LIVE) {
		if (!more) {
			e->reading = ETA_READ_RECENT;
			eta_query_history(f, NULL);
		}
		return 1;
	}
	if (e->reading == ETA_READ_RECENT) {
		if (!more)
			return 0;
		e->read_until = f->query.after;
		e->reading = ETA_READ_NAMES;
	}
	while (e->histories != NULL && e->histories->count >= ETA_SAMPLES_ENOUGH)
		e->histories = e->histories->next;
	if (e->histories == NULL || e->names_asked++ == ETA_NAMES_MAX)
		return 0;
	name = e->histories->name != NULL ? e->histories->name : "";
	eta_query_history(f, name);
	do /* All commands without a name share one query. */
		e->histories = e->histories->next;
	while (e->histories != NULL && name[0] == '\0' && e->histories->name != NULL && e->histories->name[0] == '\0');
	return 1;
}

/* ---- the response ---- */

static struct dtss_time_range eta_exactly(int64_t ns)
{
	return (struct dtss_time_range){ ns, ns, ns };
}

/* Shorter tasks can make another task start later, so the runs are not always in order. */
static struct dtss_time_range eta_range(const int64_t times[ETA_RUNS])
{
	struct dtss_time_range range = eta_exactly(times[ETA_TYPICAL]);

	for (int run = 0; run < ETA_RUNS; run++) {
		if (times[run] == 0)
			return eta_exactly(0);
		range.earliest_ns = times[run] < range.earliest_ns ? times[run] : range.earliest_ns;
		range.latest_ns = forecast_max(range.latest_ns, times[run]);
	}
	return range;
}

static void eta_conclude(struct forecast *f, uint32_t status, const char *text)
{
	f->eta->result.status = status;
	f->eta->result.text = text;
}

static void eta_finish(struct forecast *f)
{
	struct forecast_eta *e = f->eta;
	const size_t count = e->own->count;
	const char *same = e->own->name != NULL && e->own->name[0] != '\0' ? "name" : "command";
	const int uncertain = e->unknown_ahead && e->starts[ETA_SHORT] < e->starts[ETA_TYPICAL];

	e->result.samples = count;
	e->result.start = e->started_ns != 0 ? eta_exactly(e->started_ns) : eta_range(e->starts);
	e->result.finish = eta_range(e->ends);
	if (e->ends[ETA_SHORT] == 0 && e->target_awaits) {
		eta_conclude(f, DTSS_ETA_STUCK, "it is suspended, and the end of its wait cannot be predicted");
	} else if (e->ends[ETA_SHORT] == 0) {
		eta_conclude(f, DTSS_ETA_STUCK,
			     "it or a dependency waits for a release, a signal, a sensor, another run, its items, "
			     "a paused queue or a matching worker");
	} else if (e->unknown_blocks && e->starts[ETA_SHORT] != e->starts[ETA_TYPICAL]) {
		e->result.start = e->result.finish = eta_exactly(0);
		eta_conclude(f, DTSS_ETA_NO_HISTORY,
			     "too little history: the worker that is reserved for it runs a task of unknown duration");
	} else if (count < DTSS_ETA_SAMPLES_MIN) {
		(void)snprintf(e->text, sizeof e->text,
			       "too little history: %d earlier tasks with the same %s must have succeeded, and %u %s",
			       DTSS_ETA_SAMPLES_MIN, same, (unsigned)count, count == 1 ? "has" : "have");
		eta_conclude(f, DTSS_ETA_NO_HISTORY, e->text);
	} else if (e->result.finish.likely_ns == 0) {
		eta_conclude(f, DTSS_ETA_NO_HISTORY,
			     "too little history: the duration of a task ahead of it is unknown");
	} else if (e->own_only && eta_first_longer(e->own, f->begin_ns - e->started_ns) == count) {
		(void)snprintf(e->text, sizeof e->text, "it has run for longer than the last %u tasks with the same %s",
			       (unsigned)count, same);
		e->result.finish = eta_exactly(0);
		eta_conclude(f, DTSS_ETA_OVERDUE, e->text);
	} else {
		(void)snprintf(
			e->text, sizeof e->text, "based on the last %u tasks with the same %s%s", (unsigned)count, same,
			uncertain ? "; it may be much earlier, because a task ahead of it has too little history" : "");
		eta_conclude(f, DTSS_ETA_ESTIMATED, e->text);
	}
}

/* ---- runs ---- */

static int64_t eta_start(struct forecast *f, struct forecast_task *t)
{
	const int64_t remaining_ns = eta_remaining(f, t, f->run);

	if (t == f->target) {
		t->end_ns = remaining_ns == FORECAST_NEVER ? 0 : f->now_ns + remaining_ns;
		f->stop = 1;
	} else if (remaining_ns == FORECAST_NEVER && (t->array == NULL || t->array->node != f->target)) {
		f->eta->unknown_ahead = 1;
		f->eta->unknown_blocks |= t->running && t->spec->resource_count > 0 && t->worker != NULL &&
					  f->target->worker != NULL && strcmp(t->worker, f->target->worker) == 0;
	}
	return remaining_ns;
}

static int eta_next_run(struct forecast *f)
{
	struct forecast_eta *e = f->eta;

	if (f->target == NULL) { /* a finished array */
		if (e->started_ns != 0)
			e->result.start = eta_exactly(e->started_ns);
		return 0;
	}
	for (uint32_t run = 0; e->own_only && run < ETA_RUNS; run++) {
		const int64_t remaining_ns = eta_remaining(f, f->target, run);

		e->ends[run] = remaining_ns == FORECAST_NEVER ? 0 : f->begin_ns + remaining_ns;
	}
	if (f->run > 0) {
		e->starts[f->run - 1] = f->target->start_ns;
		e->ends[f->run - 1] = f->target->end_ns;
	}
	if (!e->own_only && f->run < ETA_RUNS && (f->run == 0 || e->starts[f->run - 1] != 0))
		return 1;
	eta_finish(f);
	return 0;
}

static int eta_too_big(struct forecast *f)
{
	struct forecast_eta *e = f->eta;

	e->result.start = eta_exactly(e->started_ns);
	(void)snprintf(e->text, sizeof e->text,
		       "the backlog is too large to simulate; the limits are %d unfinished tasks and %d seconds",
		       DTSS_ETA_TASKS_MAX, DTSS_ETA_MS_MAX / 1000);
	eta_conclude(f, DTSS_ETA_BACKLOG, e->text);
	return 0;
}

int forecast_eta_target(struct forecast *f, const struct dtss_task_view *view)
{
	struct forecast_eta *e = f->eta;

	e->result.state = view->state;
	if (dtss_task_state_terminal(view->state)) {
		e->result.start = eta_exactly(view->started_ns);
		e->result.finish = eta_exactly(view->finished_ns);
		eta_conclude(f, DTSS_ETA_FINISHED, "the task has finished");
		return forecast_is_array(view->spec) ? eta_query_indices(f) : 0;
	}
	e->own = eta_history(f, view->spec);
	e->target_awaits = eta_awaits_others(f, view);
	f->target = forecast_node(f, view->id.v);
	if (f->keep->failed)
		return DTSS_E_NOMEM;
	e->own_only = forecast_is_running(view);
	if (e->own_only) {
		e->started_ns = f->target->granted_ns = view->attempts[view->attempt_count - 1].granted_ns;
		f->target->running = 1;
		f->target->u.history = e->own;
		return eta_next_query(f, 0);
	}
	return forecast_is_array(view->spec) ? eta_query_indices(f) : eta_query_live(f);
}

void node_op_eta(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *theirs)
{
	const dtss_task_id task = theirs->u.task;
	static const struct forecast_kind kind = { eta_take,    eta_next_query,     eta_next_run,   eta_start,
						   eta_too_big, DTSS_ETA_TASKS_MAX, DTSS_ETA_MS_MAX };
	struct forecast *f = forecast_create(n, now, r, &kind);

	if (f == NULL)
		return;
	if ((f->eta = keep_take(f->keep, sizeof *f->eta)) == NULL) {
		forecast_end(f, DTSS_E_NOMEM);
		return;
	}
	f->eta->append = &f->eta->histories;
	f->eta->result = (struct dtss_eta){ .size = sizeof f->eta->result, .task = task, .now_ns = now.wall_ns };
	r->answer.u.eta = &f->eta->result;
	forecast_ask(f, now, &(struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = task });
}
