/* SPDX-License-Identifier: MIT */
#include "core/dispatch/decline.h"
#include "core/dispatch/fair.h"
#include "core/dispatch/isolate.h"
#include "core/engine.h"
#include "core/flow/flow.h"
#include "core/task/delay.h"
#include "core/task/timeout.h"
#include "core/task/unique.h"
#include "core/dispatch/avoid.h"
#include "core/dispatch/prefetch.h"
#include "core/worker/lease.h"
#include "core/mail/mailbox.h"

const uint8_t *task_spec(const struct task *t)
{
	return t->record + (t->record_len - t->spec_len);
}

void task_enter(struct dtss_sched *s, struct task *t, uint64_t now_ns)
{
	DTSS_ASSERT(t->state != DTSS_TASK_NEW);
	DTSS_ASSERT(t->lane != NULL && t->queue != NULL);
	t->ready.priority = record_priority(&task_kin(t)->links, t->ready.priority);
	s->task_count++;
	s->spec_bytes += t->spec_len;
	if (!dtss_task_state_terminal(t->state))
		s->stats.live[t->state]++;
	if (task_waits(t->state))
		t->queue->waiting++;
	tally_loaded(t, now_ns);
	stopping_begin(s, t);
	if (t->state != DTSS_TASK_READY)
		return;
	fair_count_ready(s, t, 1);
	dispatch_queue(s, t);
}

void task_unlink_live(struct task *t)
{
	struct tries *r = t->tries;

	if (!r || !r->link_live)
		return;
	DTSS_ASSERT(*r->link_live == t);
	DTSS_ASSERT(r->next_live == NULL || r->next_live->tries->link_live == &r->next_live);
	*r->link_live = r->next_live;
	if (r->next_live)
		r->next_live->tries->link_live = r->link_live;
	r->link_live = NULL;
	r->next_live = NULL;
}

void task_put_parts(struct dtss_sched *s, struct lane *l, struct policy *p, struct queue *q)
{
	if (l)
		lane_put(s, l);
	if (p)
		policy_put(s, p);
	if (q)
		queue_put(s, q);
}

void task_free(struct dtss_sched *s, struct task *t)
{
	uint32_t i;

	DTSS_ASSERT(task_tries(t)->link_live == NULL || *t->tries->link_live == t);
	DTSS_ASSERT(!t->ready.queued);
	wheel_cancel(&s->wheel, &t->timer);
	for (i = 0; i < t->attempt_count; i++) {
		intern_put(&s->names, &s->mem, t->tries->at[i].worker_name);
		if (t->tries->at[i].detail)
			sched_free(s, t->tries->at[i].detail, strlen(t->tries->at[i].detail) + 1);
	}
	if (t->tries && t->tries->progress)
		progress_free(s, t);
	s->log_bytes -= task_tries(t)->log_bytes;
	if (t->tries)
		sched_free(s, t->tries, TRIES_BYTES(t->tries->cap));
	sched_free(s, t->deps, t->dep_count * sizeof *t->deps);
	if (t->limits)
		limit_release(s, t);
	array_free(s, t);
	kin_free(s, t);
	if (t->key && t->key->task == t)
		t->key->task = NULL;
	if (t->queue && t->queue->loaded == t)
		t->queue->loaded = NULL;
	task_put_parts(s, t->lane, t->policy, t->queue);
	sched_free(s, t, t->record ? (size_t)(t->record - (uint8_t *)t) + t->record_len : sizeof *t);
}

/* A container starts only after its image has been pulled. The lease still detects a dead agent meanwhile. */
static uint64_t task_start_ms(const struct dtss_sched *s, const struct task *t)
{
	return s->cfg.start_confirm_ms + (t->lane->requirement->container ? DTSS_PULL_MS_MAX : 0) +
	       (prefetch_unstarted(task_live(t)) ? DTSS_PREFETCH_WAIT_MS : 0);
}

/* An agent receives files before the start, and stores artifacts after the run timeout. Any dependency may have some. */
static int task_may_transfer(const struct task *t, const struct attempt *a)
{
	struct dtss_task_spec spec;
	struct wire_in in;

	for (uint32_t i = 0; i < a->worker->shape.tag_count; i++)
		if (strcmp(a->worker->shape.tags[i], DTSS_TAG_FILES) == 0)
			return spec_enter(&in, task_spec(t), t->spec_len, &spec) == DTSS_OK &&
			       (a->state == DTSS_ATTEMPT_LEASED ? spec_has_text(spec.uploads) || spec.after_count > 0 :
								  spec.artifact_count > 0);
	return 0;
}

/* The end of the live attempt's patience: its lease, its confirmation of the start, or the backstop behind its run
 * timeout (the agent stops it long before; a worker that does not must not keep the task for ever). */
static uint64_t task_attempt_due(const struct dtss_sched *s, const struct task *t)
{
	const struct attempt *a = task_live(t);
	uint64_t away_ns = lease_downtime_ns(s, t), due = lease_end_ns(s, t), other = DTSS_NEVER;

	DTSS_ASSERT(!t->done);
	if (!a->sent)
		return DTSS_NEVER;
	if (a->state == DTSS_ATTEMPT_LEASED)
		other = t->tries->phase_ns + task_start_ms(s, t) * NS_PER_MS;
	else if (a->state == DTSS_ATTEMPT_RUNNING && timeout_longest_ms(t))
		other = t->tries->phase_ns +
			(timeout_longest_ms(t) + s->cfg.kill_grace_ms + s->cfg.lease_ms) * NS_PER_MS;
	if (other < due && task_may_transfer(t, a))
		other += (uint64_t)DTSS_PULL_MS_MAX * NS_PER_MS;
	if (a->lease_ms && t->tries->renewed_ns < other) /* A silent worker may have finished the task in time. */
		other = DTSS_NEVER;
	if (other < away_ns)
		other = away_ns;
	return due < other ? due : other;
}

/* Its worker has dropped it, or is known to have died. The death may have been stored before the attempt's end was. */
static int task_attempt_over(const struct dtss_sched *s, const struct attempt *a)
{
	DTSS_ASSERT(a->worker && a->incarnation <= a->worker->incarnation);
	return a->rejected || worker_outlived(s, a->worker, a->incarnation);
}

/* A worker reports the start of an attempt before it declines it, but the task has not run then. */
static uint64_t task_start_deadline_ns(const struct dtss_sched *s, const struct task *t)
{
	return !t->started_ns || (sched_since(s, RULES_0_7) && decline_only(t)) ? t->deadline_ns : DTSS_NEVER;
}

void task_arm(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	uint64_t due = DTSS_NEVER;

	DTSS_ASSERT(t->timer.owner == TIMER_TASK);
	if (t->done)
		return;
	if (array_own(t) && !task_waits(t->state)) {
		array_arm(s, array_own(t));
		return;
	}
	if (task_live(t))
		due = task_attempt_over(s, task_live(t)) ? 0 : task_attempt_due(s, t);
	else if (task_waits(t->state))
		due = task_start_deadline_ns(s, t);
	if (t->state == DTSS_TASK_DELAYED) {
		const int64_t start_ns = delay_start_time(s, t);
		uint64_t until = task_tries(t)->due_ns;

		if (start_ns > now.wall_ns) {
			uint64_t wall = now.mono_ns + ((uint64_t)start_ns - (uint64_t)now.wall_ns);

			until = wall > until ? wall : until;
		}
		due = until < due ? until : due;
	}
	if (t->state == DTSS_TASK_READY && starve_watched(s)) {
		uint64_t until = starve_due_ns(s, now, t);

		due = until < due ? until : due;
	}
	if (task_live(t) && task_live(t)->worker->isolated && isolate_due_ns(t) < due)
		due = isolate_due_ns(t);
	if (avoid_waits(t) && t->tries->avoid_ns < due)
		due = t->tries->avoid_ns;
	wheel_set(&s->wheel, &t->timer, due);
}

/* Where a task goes that waits for nothing but time, if for that. */
void task_ready_or_delayed(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t cause)
{
	int later = task_tries(t)->due_ns > now.mono_ns || delay_start_time(s, t) > now.wall_ns || array_own(t);

	if (flow_needs_driver(t))
		pending_enter(s, now, t);
	else
		task_move(s, now, t, later ? DTSS_TASK_DELAYED : DTSS_TASK_READY, cause);
}

/* An array counts as if all its indices had succeeded. */
void task_finish_unrun(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t state)
{
	const struct array *a = array_own(t);

	DTSS_ASSERT(state == DTSS_TASK_SUCCEEDED || ((state == DTSS_TASK_SKIPPED || state == DTSS_TASK_FAILED) && !a));
	DTSS_ASSERT(!a || !a->live);
	if (t->state == DTSS_TASK_NEW || t->state == DTSS_TASK_BLOCKED)
		task_move(s, now, t, DTSS_TASK_HELD, DTSS_CAUSE_NONE);
	if (a && t->kin->links.array.count) {
		const uint64_t count = t->kin->links.array.count;

		t->kin->links.array = (struct record_array){ count, count, a->span, count, 0, 0, 0, 0 };
	}
	if (state == DTSS_TASK_FAILED)
		flow_finish(s, now, t, state, DTSS_CAUSE_START_FAILED);
	else
		task_move(s, now, t, state, DTSS_CAUSE_NONE);
}

/*
 * A worker that may never have heard of an attempt is sent nothing more until it shows that it hears. A silent worker goes
 * offline instead. But a start can time out between two heartbeats, so silence until then means nothing.
 */
static void task_unheard(const struct task *t, const struct attempt *a, int timed_out)
{
	struct worker *w = a->worker;

	DTSS_ASSERT(w != NULL && a->fence > 0);
	if (a->incarnation != w->incarnation || a->state != DTSS_ATTEMPT_LEASED || a->fence <= w->fence_seen ||
	    a->fence <= w->deaf_fence || (!timed_out && w->last_seen_ns <= t->tries->renewed_ns))
		return;
	worker_deafen(w, t->ready.id, a->fence);
}

static void task_attempt_fired(struct dtss_sched *s, struct dtss_time now, struct task *t, struct attempt *a)
{
	struct worker *w = a->worker;
	uint64_t fence = a->fence;
	struct dtss_typed_outcome o = { 0 };
	int stop = 0;

	DTSS_ASSERT(a == task_live(t));
	if (worker_outlived(s, w, a->incarnation) || (a->sent && now.mono_ns >= lease_end_ns(s, t))) {
		o.cause = DTSS_CAUSE_LOST;
		worker_lease_lost(s, now, w);
	} else if (a->rejected) {
		o.cause = DTSS_CAUSE_REJECTED;
	} else if (a->state == DTSS_ATTEMPT_STOPPING || now.mono_ns < task_attempt_due(s, t)) {
		task_arm(s, now, t);
		return;
	} else {
		o.cause = a->state == DTSS_ATTEMPT_LEASED ? DTSS_CAUSE_REJECTED : DTSS_CAUSE_TIMEOUT;
		stop = 1;
	}
	task_unheard(t, a, stop && sched_since(s, RULES_0_5));
	if (flow_of(t) & FLOW_SENSOR) {
		wall_note(s, now, t);
		(void)check_interpret(now, t, &o);
	}
	attempt_end(s, now, t, &o, NULL);
	if (stop) /* rests on that end */
		action_stop(s, w, t->ready.id, fence, DTSS_CAUSE_TIMEOUT);
}

static void task_delay_over(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	if (unique_is_overtaken(s, t)) {
		const uint64_t recheck_ns = now.mono_ns + UNIQUE_RECHECK_MS * NS_PER_MS;

		wheel_set(&s->wheel, &t->timer, recheck_ns < t->deadline_ns ? recheck_ns : t->deadline_ns);
	} else if (array_own(t)) {
		array_begin(s, now, t);
	} else {
		task_move(s, now, t, DTSS_TASK_READY, t->cause);
	}
}

void task_due(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct attempt *a = task_live(t);

	DTSS_ASSERT(t->timer.link == NULL);
	if (a) {
		if (now.mono_ns >= isolate_due_ns(t))
			isolate_end(s, a->worker);
		task_attempt_fired(s, now, t, a);
		return;
	}
	if (avoid_waits(t) && now.mono_ns >= t->tries->avoid_ns)
		avoid_expire(s, t);
	if (t->state == DTSS_TASK_READY && starve_watched(s))
		starve_due(s, now, t);
	if (task_waits(t->state) && now.mono_ns >= task_start_deadline_ns(s, t))
		task_move(s, now, t, DTSS_TASK_EXPIRED, DTSS_CAUSE_DEADLINE);
	else if (t->state == DTSS_TASK_DELAYED && task_tries(t)->due_ns <= now.mono_ns &&
		 delay_start_time(s, t) <= now.wall_ns)
		task_delay_over(s, now, t);
	else
		task_arm(s, now, t);
}

/* A finished task leaves when no attempt of it is stopping, its children know, what was skipped is submitted again
 * behind it, and the indices of an array have ended; those that have to tell their children stand in a list of their own, and leave from there. */
void task_retire(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct dtss_event e = { 0 };

	DTSS_ASSERT(t->ready.queued == 0 || !dtss_task_state_terminal(t->state));
	DTSS_ASSERT((s->retiring_head == NULL) == (s->retiring_tail == NULL));
	if (t->done || !dtss_task_state_terminal(t->state) || task_live(t) || t->resolving || task_kin(t)->waits ||
	    array_stays(t))
		return;
	if (task_kin(t)->stopping_try) /* S22: a dependent that is submitted later must find it. */
		return;
	/* The next tick tells the tasks that have waited for its work to stop, and cleans up its mailbox. */
	if (depend_awaited(t) || mail_needs_finish(s, t)) {
		depend_enqueue(s, t);
		return;
	}
	e.type = DTSS_EVENT_RETIRED;
	e.task = t->ready.id;
	e.from = t->state;
	e.to = t->state;
	e.cause = t->cause;
	array_unkeep(t);
	batch_mark_task(s, t, MARK_TASK);
	batch_event(s, now, &e);
	t->done = 1;
	t->u.retired_seq = s->meta.seq;
	t->ready.higher = NULL;
	wheel_cancel(&s->wheel, &t->timer);
	s->task_count--;
	DTSS_ASSERT(s->spec_bytes >= t->spec_len && (s->task_count > 0 || s->spec_bytes == t->spec_len));
	s->spec_bytes -= t->spec_len;
	t->queue->counts[t->state]--;
	if (s->retiring_tail)
		s->retiring_tail->ready.higher = &t->ready;
	else
		s->retiring_head = t;
	s->retiring_tail = t;
	DTSS_ASSERT(s->retiring_tail == t && t->done);
}
