/* SPDX-License-Identifier: MIT */
#include "node/forecast/forecast.h"

/*
 * One run of a forecast: a discrete event simulation. A task has at most one event in the agenda.
 *
 *      ARRIVE ── its dependencies end ──► READY ── the engine assigns it ──► END ── another attempt ──┐
 *                                                             ▲                                       │
 *                                                             └───────────────────────────────────────┘
 *
 * All events of one instant take effect before the engine dispatches, so their order does not decide who gets a slot.
 */
enum forecast_event { FORECAST_ARRIVE = 1, FORECAST_READY, FORECAST_RECORDED_START, FORECAST_END };

#define RUN_HORIZON_NS (DTSS_DURATION_MS_MAX * 900000)
#define RUN_IDLE_TICKS_MAX 10000 /* Tasks that fit nowhere may keep a timer of the engine going for ever. */

static int run_before(const struct forecast_task *a, const struct forecast_task *b)
{
	return a->due_ns != b->due_ns ? a->due_ns < b->due_ns : a->id < b->id;
}

static void run_schedule(struct forecast *f, struct forecast_task *t, enum forecast_event event, int64_t due_ns)
{
	size_t at = f->agenda_count++;

	DTSS_ASSERT(t->event == 0 && at < f->count);
	t->event = (uint8_t)event;
	t->due_ns = forecast_max(due_ns, f->now_ns);
	for (; at > 0 && run_before(t, f->agenda[(at - 1) / 2]); at = (at - 1) / 2)
		f->agenda[at] = f->agenda[(at - 1) / 2];
	f->agenda[at] = t;
}

static struct forecast_task *run_pop(struct forecast *f)
{
	struct forecast_task *first = f->agenda[0], *last = f->agenda[--f->agenda_count];
	size_t at = 0, child;

	for (; (child = 2 * at + 1) < f->agenda_count; at = child) {
		child += child + 1 < f->agenda_count && run_before(f->agenda[child + 1], f->agenda[child]);
		if (!run_before(f->agenda[child], last))
			break;
		f->agenda[at] = f->agenda[child];
	}
	f->agenda[at] = last;
	return first;
}

static void run_satisfy(struct forecast *f, struct forecast_task *t)
{
	if (--t->pending == 0 && t->earliest_ns != FORECAST_NEVER)
		run_schedule(f, t, FORECAST_READY, t->earliest_ns);
}

static void run_notify(struct forecast *f, const struct forecast_task *t, int on_start)
{
	for (const struct forecast_edge *edge = t->dependents; edge != NULL; edge = edge->next)
		if (edge->on_start == on_start)
			run_satisfy(f, edge->task);
}

static void run_started(struct forecast *f, struct forecast_task *t)
{
	if (t->start_ns != 0)
		return;
	t->start_ns = f->now_ns;
	run_notify(f, t, 1);
	if (t->spec != NULL && t->array != NULL)
		run_started(f, t->array->node);
}

void forecast_run_assigned(struct forecast *f, struct forecast_task *t)
{
	int64_t duration_ns;

	t->attempt++;
	run_started(f, t);
	duration_ns = f->kind->start(f, t);
	if (duration_ns < RUN_HORIZON_NS)
		run_schedule(f, t, FORECAST_END, f->recorded ? t->finished_ns : f->now_ns + duration_ns);
}

static int run_release(struct forecast *f, struct forecast_task *t)
{
	struct forecast_array *array = t->array;

	if (array == NULL)
		return forecast_engine_release(f, t);
	if (t->running || array->max_active == 0 || array->active < array->max_active) {
		array->active++;
		return forecast_engine_release(f, t);
	}
	*(array->waiting != NULL ? &array->waiting_last->next_waiting : &array->waiting) = t;
	array->waiting_last = t;
	return 0;
}

static int run_finished(struct forecast *f, struct forecast_task *t)
{
	struct forecast_task *next;

	run_started(f, t);
	t->end_ns = f->now_ns;
	f->stop |= t == f->target;
	run_notify(f, t, 0);
	if (t->spec == NULL || t->array == NULL || f->recorded)
		return 0;
	t->array->active--;
	next = t->array->waiting;
	if (next == NULL || t->array->active >= t->array->max_active)
		return 0;
	t->array->waiting = next->next_waiting;
	return run_release(f, next);
}

static int run_event(struct forecast *f, struct forecast_task *t)
{
	const enum forecast_event event = t->event;
	const int in_engine = t->spec != NULL && !f->recorded;
	const int again = in_engine && t->attempt < t->attempt_count;
	int rc = 0;

	t->event = 0;
	switch (event) {
	case FORECAST_ARRIVE:
		run_satisfy(f, t);
		return in_engine ? forecast_engine_submit(f, t) : 0;
	case FORECAST_READY:
		t->ready_ns = f->now_ns;
		if (in_engine)
			return run_release(f, t);
		if (t->spec == NULL)
			return run_finished(f, t);
		run_schedule(f, t, FORECAST_RECORDED_START, t->granted_ns);
		return 0;
	case FORECAST_RECORDED_START:
		forecast_run_assigned(f, t);
		return 0;
	case FORECAST_END:
		break;
	}
	if (in_engine)
		rc = forecast_engine_report(f, t, again);
	return rc < 0 || again ? rc : run_finished(f, t);
}

int forecast_run_begin(struct forecast *f)
{
	if (f->agenda == NULL) {
		f->agenda = (struct forecast_task **)keep_array(f->keep, f->count + 1, sizeof(struct forecast_task *));
		f->by_copy = (struct forecast_task **)keep_array(f->keep, f->count + 1, sizeof(struct forecast_task *));
	}
	f->now_ns = f->begin_ns - 1;
	f->agenda_count = f->copies = 0;
	f->idle_ticks = 0;
	f->opened = f->stop = 0;
	if (f->keep->failed)
		return DTSS_E_NOMEM;
	return f->recorded ? 0 : forecast_engine_create(f);
}

void forecast_run_prepare(struct forecast *f, struct forecast_task *t)
{
	t->event = 0;
	t->pending = t->dependencies + 1; /* The task also waits for its own arrival. */
	t->attempt = 0;
	t->ready_ns = t->start_ns = t->end_ns = 0;
	t->next_waiting = NULL;
	if (t->array != NULL) {
		t->array->active = 0;
		t->array->waiting = NULL;
	}
	run_schedule(f, t, FORECAST_ARRIVE, t->running ? f->now_ns : forecast_max(t->arrival_ns, f->begin_ns));
}

/* Nothing is due at the current time. Returns 1 if the run goes on. */
static int run_advance(struct forecast *f)
{
	const int64_t engine_ns = forecast_engine_due_ns(f);
	const int64_t agenda_ns = f->agenda_count > 0 ? f->agenda[0]->due_ns : FORECAST_NEVER;

	if (!f->opened) {
		const int rc = f->recorded ? 0 : forecast_engine_open(f);

		f->opened = 1;
		f->now_ns = f->begin_ns;
		return rc < 0 ? rc : 1;
	}
	f->now_ns = engine_ns < agenda_ns ? engine_ns : agenda_ns;
	f->idle_ticks = f->agenda_count > 0 ? 0 : f->idle_ticks + 1;
	return f->now_ns - f->begin_ns < RUN_HORIZON_NS && f->idle_ticks < RUN_IDLE_TICKS_MAX;
}

int forecast_run_slice(struct forecast *f)
{
	int rc = 0;

	for (int work = 0; work < FORECAST_SLICE && rc >= 0; work++) {
		if (f->stop)
			return 0;
		if (f->agenda_count > 0 && f->agenda[0]->due_ns <= f->now_ns) {
			rc = run_event(f, run_pop(f));
		} else if (forecast_engine_due_ns(f) <= f->now_ns) {
			rc = forecast_engine_tick(f);
			work += rc > 0 ? rc : 0;
		} else if ((rc = run_advance(f)) == 0) {
			return 0;
		}
	}
	if (rc >= 0 && !f->recorded)
		rc = forecast_engine_flush(f);
	return rc < 0 ? rc : 1;
}
