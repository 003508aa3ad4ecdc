/* SPDX-License-Identifier: MIT */
#include "core/dispatch/decline.h"
#include "core/dispatch/fair.h"
#include "core/dispatch/isolate.h"
#include "core/engine.h"
#include "core/query/queue_health.h"
#include "core/flow/flow.h"
#include "core/owner/owner.h"
#include "core/task/loss.h"
#include "core/task/outage.h"
#include "core/task/snooze.h"
#include "core/task/timeout.h"
#include "core/dispatch/avoid.h"
#include "core/worker/health.h"
#include "core/dispatch/prefetch.h"
#include "core/dispatch/spare.h"
#include "core/task/streams.h"
#include "core/mail/mailbox.h"

int attempt_reserve(struct dtss_sched *s, struct task *t, uint32_t count)
{
	uint32_t had = task_tries(t)->cap, cap = had ? had : 1;
	struct tries *r;

	DTSS_ASSERT(t->attempt_count <= had && count <= DTSS_ATTEMPTS_MAX);
	DTSS_ASSERT(count > 0 && (t->tries == NULL) == (had == 0));
	if (count <= had)
		return 0;
	while (cap < count)
		cap *= 2;
	if (had)
		r = s->mem.realloc(s->mem.ctx, t->tries, TRIES_BYTES(had), TRIES_BYTES(cap));
	else
		r = sched_alloc(s, TRIES_BYTES(cap));
	if (!r)
		return DTSS_E_NOMEM;
	if (!had)
		memset(r, 0, sizeof *r);
	r->cap = cap;
	if (r->next_live) /* it moved, and stands in its worker's list */
		r->next_live->tries->link_live = &r->next_live;
	t->tries = r;
	return 0;
}

static void attempt_take(struct worker_shape *w, uint32_t at, uint64_t amount, int sign)
{
	DTSS_ASSERT(at < w->resource_count);
	DTSS_ASSERT(sign > 0 || w->taken[at] >= amount);
	w->taken[at] += sign > 0 ? amount : 0 - amount;
	w->free[at].amount = w->amounts[at].amount > w->taken[at] ? w->amounts[at].amount - w->taken[at] : 0;
	DTSS_ASSERT(w->free[at].amount <= w->amounts[at].amount);
}

/* The requirement's resources leave the worker's free ones (sign 1), or come back (-1). Both are sorted by number. */
static void attempt_account(struct worker_shape *w, const struct requirement *n, int sign)
{
	uint32_t i, j = 0;

	DTSS_ASSERT(w->resource_count <= w->resource_cap);
	for (i = 0; i < n->pool.resource_count; i++) {
		while (j < w->resource_count && w->amounts[j].resource < n->pool.resources[i].resource)
			j++;
		if (j < w->resource_count && w->amounts[j].resource == n->pool.resources[i].resource)
			attempt_take(w, j, n->pool.resources[i].amount, sign);
	}
}

void attempt_capacity(struct worker *w)
{
	const struct task *t;
	uint32_t i;

	DTSS_ASSERT(w->shape.made || w->shape.resource_count == 0);
	DTSS_ASSERT((w->live != NULL) == (w->leased > 0));
	for (i = 0; i < w->shape.resource_count; i++) {
		w->shape.taken[i] = 0;
		attempt_take(&w->shape, i, 0, 1);
	}
	for (t = w->live; t; t = t->tries->next_live)
		attempt_account(&w->shape, t->lane->requirement, 1);
}

void attempt_link(struct dtss_sched *s, struct task *t, struct worker *w)
{
	struct tries *r = t->tries;

	DTSS_ASSERT(t->attempt_count > 0 && r->link_live == NULL);
	DTSS_ASSERT((w->live != NULL) == (w->leased > 0));
	r->at[t->attempt_count - 1].worker = w;
	isolate_link(s, t, w);
	r->next_live = w->live;
	r->link_live = &w->live;
	if (w->live)
		w->live->tries->link_live = &r->next_live;
	w->live = t;
	w->leased++;
	w->spare.notices += t->lane->requirement->pool.is_notice;
	if (prefetch_unstarted(task_live(t))) {
		w->prefetch.count++;
		t->queue->prefetched++;
	}
	fair_count_running(s, t, 1);
	attempt_account(&w->shape, t->lane->requirement, 1);
	if (task_limited(t))
		limit_running(s, t, 1);
	worker_refresh(s, w);
	DTSS_ASSERT(w->live == t && *r->link_live == t);
}

void attempt_unlink(struct dtss_sched *s, struct task *t, struct worker *w)
{
	DTSS_ASSERT(t->tries->link_live != NULL && *t->tries->link_live == t);
	DTSS_ASSERT(w->leased > 0);
	task_unlink_live(t);
	isolate_unlink(s, t, w);
	w->leased--;
	w->spare.notices -= t->lane->requirement->pool.is_notice;
	if (prefetch_unstarted(task_live(t))) {
		w->prefetch.count--;
		t->queue->prefetched--;
	}
	fair_count_running(s, t, -1);
	if (task_limited(t))
		limit_running(s, t, -1);
	if (!w->live)
		absence_over(s, w);
	attempt_account(&w->shape, t->lane->requirement, -1);
	worker_refresh(s, w);
	if (t->lane->requirement->pool.resource_count)
		dispatch_improved(s, w);
}

struct dtss_typed_outcome attempt_outcome(const struct attempt *a, char *text)
{
	struct dtss_typed_outcome o;

	(void)outcome_unpack(&(struct dtss_outcome){ a->cause, a->exit_code, a->signal, a->packed_err, a->detail }, &o,
			     text);
	return o;
}

/* Stores find an attempt's output and steps by the fencing token in its record, so an attempt that has any must stay. */
static void attempt_overwrite(struct dtss_sched *s, struct task *t)
{
	const struct attempt *a = &t->tries->at[t->attempt_count - 1];

	if (!prefetch_void(s, t) && !streams_allow_overwrite(t))
		return;
	if (a->cause == DTSS_CAUSE_LOST && sched_since(s, RULES_0_6))
		return; /* S53: the worker may have run the task without reporting the start. */
	if (prefetch_void(s, t) && task_kin(t)->array)
		t->kin->array->started--;
	intern_put(&s->names, &s->mem, a->worker_name);
	if (a->detail)
		sched_free(s, a->detail, strlen(a->detail) + 1);
	t->attempt_count--;
}

void attempt_grant(struct dtss_sched *s, struct dtss_time now, struct task *t, struct worker *w)
{
	struct tries *r = t->tries;
	const int snoozed = t->kin && snooze_was_last(t), is_spare = spare_takes(w, t);
	struct attempt *a;

	DTSS_ASSERT(t->state == DTSS_TASK_READY);
	DTSS_ASSERT(t->attempt_count < r->cap);
	DTSS_ASSERT(worker_used(w) < w->max_tasks + w->prefetch.max || is_spare); /* S13 */
	if (task_limited(t))
		limit_charge(s, now, t);
	wall_note(s, now, t);
	if (t->attempt_count) {
		streams_note_last_run(t);
		attempt_overwrite(s, t);
	}
	a = &r->at[t->attempt_count];
	memset(a, 0, sizeof *a);
	a->fence = ++s->meta.fence; /* S6 */
	a->incarnation = w->incarnation;
	a->worker_number = w->number;
	a->worker_name = w->name;
	w->name->refs++;
	a->granted_ns = now.wall_ns;
	a->state = DTSS_ATTEMPT_LEASED;
	if (w->leased >= w->max_tasks) {
		if (!is_spare)
			attempt_set_circumstance(a, DTSS_CIRCUMSTANCE_PREFETCHED);
		w->most_tasks = w->most_tasks > w->leased ? w->most_tasks : w->leased + 1;
	}
	if (t->attempt_count++ && !snoozed)
		s->meta.retries++;
	s->meta.grants++;
	if (r->due_ns > now.mono_ns && sched_since(s, RULES_0_5))
		r->due_ns = 0; /* A new leader with an earlier wall clock has resumed a wait that was over. */
	r->phase_ns = now.mono_ns;
	r->renewed_ns = now.mono_ns;
	r->report_ns = 0;
	r->listed = 0; /* what the worker before listed last says nothing about this one's listings, which begin at 1 */
	r->due_wait_ns = 0;
	w->entry.stamp = ++s->stamp;
	find_add_worker(s, t->ready.id, w->name);
	fair_served(s, t);
	attempt_link(s, t, w);
	if (t->queue->fair.by_owner)
		owner_started(s, now, t);
	if (w->health.pauses)
		health_granted(s, now, w, a->fence);
	prefetch_granted(s, now, w, a->fence);
	batch_mark_task(s, t, MARK_ATTEMPT);
	streams_grant(s, t);
	task_move(s, now, t, DTSS_TASK_LEASED, DTSS_CAUSE_NONE);
	action_assign(s, t, s->cfg.lease_ms);
}

uint64_t attempt_lease_left_ms(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	uint64_t gone_ms = (now.mono_ns - t->tries->renewed_ns + NS_PER_MS - 1) / NS_PER_MS;

	DTSS_ASSERT(task_live(t));
	DTSS_ASSERT(now.mono_ns >= t->tries->renewed_ns);
	return gone_ms < s->cfg.lease_ms ? s->cfg.lease_ms - gone_ms : 0;
}

static void attempt_backoff(struct dtss_sched *s, struct dtss_time now, struct task *t, uint64_t wait_ns,
			    uint32_t cause)
{
	DTSS_ASSERT(t->state == DTSS_TASK_LEASED || t->state == DTSS_TASK_RUNNING);
	DTSS_ASSERT(wait_ns > 0);
	t->tries->due_since_ns = now.wall_ns;
	t->tries->due_wait_ns = wait_ns;
	t->tries->due_ns = now.mono_ns + wait_ns;
	task_move(s, now, t, DTSS_TASK_DELAYED, cause);
	DTSS_ASSERT(t->state == DTSS_TASK_DELAYED);
}

/* It was not the task's fault, and counts nowhere. */
static void attempt_free_end(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t cause)
{
	DTSS_ASSERT(t->state == DTSS_TASK_LEASED || t->state == DTSS_TASK_RUNNING);
	DTSS_ASSERT(t->attempt_count < DTSS_ATTEMPTS_MAX);
	t->free_count++;
	if (outage_was_last(t) && sched_since(s, RULES_0_5))
		attempt_backoff(s, now, t, outage_backoff_ns(s, t), cause);
	else if (decline_was_last(t))
		attempt_backoff(s, now, t, decline_backoff_ns(t), cause);
	else
		attempt_backoff(s, now, t, backoff_free_ns(t->free_count), cause);
}

static void attempt_lost(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	DTSS_ASSERT(t->lost_count <= t->policy->retry.lost_max);
	DTSS_ASSERT(task_live(t) == NULL);
	t->lost_count += !outcome_excuses_loss(attempt_circumstance(&t->tries->at[t->attempt_count - 1]));
	s->meta.losses++;
	if (t->lost_count >= t->policy->retry.lost_max)
		task_move(s, now, t, DTSS_TASK_QUARANTINED, DTSS_CAUSE_LOST_MAX);
	else if (t->attempt_count >= DTSS_ATTEMPTS_MAX)
		task_move(s, now, t, DTSS_TASK_FAILED, DTSS_CAUSE_ATTEMPTS);
	else
		task_move(s, now, t, DTSS_TASK_READY, DTSS_CAUSE_LOST);
	DTSS_ASSERT(!task_live(t) && t->state != DTSS_TASK_RUNNING);
}

static void attempt_succeeded(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	queue_count_attempt(now, t->queue, 0);
	task_move(s, now, t, DTSS_TASK_SUCCEEDED, DTSS_CAUSE_EXIT);
}

static void attempt_failed(struct dtss_sched *s, struct dtss_time now, struct task *t,
			   const struct dtss_typed_outcome *o)
{
	const struct dtss_retry *r = &t->policy->retry;
	uint32_t action = retry_decide(r, o);
	uint64_t wait_ns;

	DTSS_ASSERT(t->failed_count <= t->policy->retry.attempts_max);
	DTSS_ASSERT(task_live(t) == NULL);
	queue_count_attempt(now, t->queue, 1);
	if (action == DTSS_RETRY_RETRY && avoid_excuses(s, t))
		action = DTSS_RETRY_IGNORE;
	if (action != DTSS_RETRY_IGNORE)
		t->failed_count++;
	if (action == DTSS_RETRY_QUARANTINE)
		task_move(s, now, t, DTSS_TASK_QUARANTINED, DTSS_CAUSE_RULE);
	else if (action == DTSS_RETRY_FAIL || (action == DTSS_RETRY_RETRY && t->failed_count >= r->attempts_max))
		task_move(s, now, t, DTSS_TASK_FAILED, o->cause);
	else if (t->attempt_count >= DTSS_ATTEMPTS_MAX)
		task_move(s, now, t, DTSS_TASK_FAILED, DTSS_CAUSE_ATTEMPTS);
	else if (action == DTSS_RETRY_IGNORE)
		attempt_free_end(s, now, t, o->cause);
	else if (snooze_control(s, o, &wait_ns) == DTSS_CONTROL_RETRY)
		attempt_backoff(s, now, t, wait_ns, o->cause);
	else
		attempt_backoff(s, now, t, backoff_ns(s->cfg.seed, t->ready.id, t->attempt_count, r, t->failed_count),
				o->cause);
}

/* S11: a snooze has its own bound, and changes none of the counts from which backoffs are computed. */
static void attempt_snoozed(struct dtss_sched *s, struct dtss_time now, struct task *t, uint64_t wait_ns)
{
	DTSS_ASSERT(t->kin != NULL); /* The report has reserved it. */
	if (t->kin->links.snoozes >= DTSS_SNOOZES_MAX) {
		task_move(s, now, t, DTSS_TASK_FAILED, DTSS_CAUSE_ATTEMPTS);
		return;
	}
	t->kin->links.snoozes++;
	attempt_backoff(s, now, t, wait_ns, DTSS_CAUSE_RELEASED);
}

/* A suspension counts as a snooze. If a wait is over already, the task is never delayed. */
static void attempt_suspended(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	const uint64_t wait_ns = suspend_wait_ns(s, now, t);
	struct record_links *links = &t->kin->links;

	if (links->snoozes + 1 >= DTSS_SUSPENSIONS_WARN)
		links->flow |= FLOW_MANY_SUSPENSIONS;
	if (wait_ns > 0 || links->snoozes >= DTSS_SNOOZES_MAX) {
		attempt_snoozed(s, now, t, wait_ns);
		return;
	}
	links->snoozes++;
	suspend_end(now, t);
	task_move(s, now, t, DTSS_TASK_READY, DTSS_CAUSE_RELEASED);
}

/* Its agent ended it, because nobody answered, and is there to say so: the task took no worker down. */
static int attempt_given_back(const struct task *t, const struct dtss_typed_outcome *o)
{
	return o->cause == DTSS_CAUSE_LOST && t->tries->at[t->attempt_count - 1].given_back;
}

/* S71: the task is not at fault, so the attempt counts against neither of its limits. */
static void attempt_not_requeued(struct dtss_sched *s, struct dtss_time now, struct task *t,
				 const struct dtss_typed_outcome *o)
{
	s->meta.losses += o->cause == DTSS_CAUSE_LOST && !attempt_given_back(t, o);
	task_move(s, now, t, DTSS_TASK_FAILED, o->cause == DTSS_CAUSE_CANCEL ? DTSS_CAUSE_RELEASED : o->cause);
}

/* What the task does after its attempt ended. */
static void attempt_decide(struct dtss_sched *s, struct dtss_time now, struct task *t,
			   const struct dtss_typed_outcome *o)
{
	int given_back = attempt_given_back(t, o);
	uint64_t wait_ns;

	DTSS_ASSERT(task_live(t) == NULL);
	DTSS_ASSERT(t->attempt_count > 0);
	if (prefetch_unstarted(&t->tries->at[t->attempt_count - 1])) { /* S53: the task had no part in this. */
		s->meta.losses += o->cause == DTSS_CAUSE_LOST;
		task_move(s, now, t, DTSS_TASK_READY, o->cause);
		return;
	}
	s->meta.losses += (uint64_t)given_back;
	if (flow_of(t) && check_finish(s, now, t, o))
		return;
	if (o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0)
		attempt_succeeded(s, now, t);
	else if (loss_ends_task(t, o))
		attempt_not_requeued(s, now, t, o);
	else if (o->cause == DTSS_CAUSE_LOST && !given_back)
		attempt_lost(s, now, t);
	else if (!given_back && o->cause != DTSS_CAUSE_REJECTED && o->cause != DTSS_CAUSE_RELEASED &&
		 o->cause != DTSS_CAUSE_CANCEL)
		attempt_failed(s, now, t, o);
	else if (t->attempt_count >= DTSS_ATTEMPTS_MAX)
		task_move(s, now, t, DTSS_TASK_FAILED, DTSS_CAUSE_ATTEMPTS);
	else if (snooze_control(s, o, &wait_ns) == DTSS_CONTROL_SNOOZE)
		attempt_snoozed(s, now, t, wait_ns);
	else if (snooze_control(s, o, &wait_ns) == DTSS_CONTROL_SUSPEND)
		attempt_suspended(s, now, t);
	else
		attempt_free_end(s, now, t, o->cause);
}

/* Returns 1 if the outcome of a prefetched attempt says that its worker never got to the task. */
static int attempt_stays_unstarted(const struct dtss_sched *s, const struct dtss_typed_outcome *o)
{
	if (o->cause == DTSS_CAUSE_REJECTED)
		return outcome_pack_err(o) == 0 && sched_since(s, RULES_0_5);
	return o->cause == DTSS_CAUSE_LOST ||
	       (o->cause == DTSS_CAUSE_RELEASED && o->circumstance == DTSS_CIRCUMSTANCE_PREFETCHED);
}

/* Such an attempt keeps its mark. No report can put that mark on another attempt. */
static void attempt_record_end(struct dtss_sched *s, struct dtss_time now, struct task *t,
			       const struct dtss_typed_outcome *o)
{
	struct attempt *a = task_live(t);
	const int is_unstarted = prefetch_unstarted(a), is_marked = o->circumstance == DTSS_CIRCUMSTANCE_PREFETCHED;

	a->state = DTSS_ATTEMPT_ENDED;
	a->lease_ms = t->tries->stop_ns = 0;
	timeout_attempt_ended(t);
	a->ended_ns = now.wall_ns;
	a->cause = (uint8_t)o->cause;
	a->exit_code = o->exit_code;
	a->signal = (uint8_t)o->signal;
	if (is_unstarted)
		a->granted_ns = now.wall_ns;
	if (!is_unstarted || !attempt_stays_unstarted(s, o))
		a->packed_err = is_marked ? 0 : outcome_pack_err(o);
	if (a->worker->prefetch.max && sched_since(s, RULES_0_4))
		prefetch_ended(s, now, a->worker, t, o->duration_ms);
	if (prefetch_void(s, t))
		return;
	if (s->open.is_metered)
		meter_note(s, t, o);
	tally_attempt(s, &(struct dtss_outcome){ .cause = o->cause, .exit_code = o->exit_code });
}

void attempt_end(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct dtss_typed_outcome *o,
		 char *detail)
{
	struct attempt *a = task_live(t);
	int stopping = a->state == DTSS_ATTEMPT_STOPPING;
	struct dtss_event e = { 0 };

	DTSS_ASSERT(a);
	wall_note(s, now, t);
	attempt_unlink(s, t, a->worker);
	if (t->queue->fair.by_owner)
		owner_update(s, now, t->queue);
	if (t->tries->progress)
		progress_free(s, t);
	attempt_record_end(s, now, t, o);
	if (o->cause == DTSS_CAUSE_LOST && !loss_ends_task(t, o))
		loss_classify(s, t);
	health_ended(s, now, t, a->worker);
	a->worker = NULL;
	if (detail && a->detail)
		sched_free(s, a->detail, strlen(a->detail) + 1);
	if (detail) /* Otherwise the image's digest stays. */
		a->detail = detail;
	batch_mark_task(s, t, MARK_ATTEMPT);
	if (!stopping) {
		attempt_decide(s, now, t, o);
		if (t->limits)
			debounce_attempt_ended(s, now, t);
		return;
	}
	e.type = DTSS_EVENT_ATTEMPT;
	e.task = t->ready.id;
	e.fence = a->fence;
	e.attempt = t->attempt_count;
	e.worker = a->worker_number;
	e.incarnation = a->incarnation;
	e.from = t->state;
	e.to = t->state;
	e.cause = o->cause;
	batch_mark_task(s, t, MARK_TASK);
	batch_event(s, now, &e);
	if (t->limits)
		limit_release(s, t);
	stopping_attempt_ended(s, t);
	task_retire(s, now, t);
}
