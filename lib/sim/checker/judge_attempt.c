/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"
#include "sim/checker/judge_recovery.h"

/* How attempts end: only as their worker said, or because it was silent; and what follows is what the policy of the task
 * says, worked out here once more: L2, S5, S11, S12. */

void judge_attempt_record(struct sim *s, const struct dtss_attempt_record *r, uint32_t flags)
{
	const struct dtss_attempt_view *v = &r->view;
	struct judge_fence *f = &s->judge.fences[v->fence & (JUDGE_FENCES_MAX - 1)];
	const uint8_t has_digest = v->outcome.detail && strstr(v->outcome.detail, SIM_IMAGE_DIGEST);

	(void)flags;
	if (f->fence > v->fence)
		return; /* overwritten by a newer one */
	if (f->fence < v->fence) {
		memset(f, 0, sizeof *f);
		f->fence = v->fence;
		f->task = r->id;
		f->attempt = v->attempt;
		f->incarnation = v->incarnation;
	}
	if (f->task != r->id || f->attempt != v->attempt || f->incarnation != v->incarnation)
		sim_violate(s, "S6", "two attempts have the same fencing token", v->fence, r->id);
	if (f->record_state == DTSS_ATTEMPT_ENDED && f->record.cause != v->outcome.cause &&
	    f->record.cause != DTSS_CAUSE_LOST)
		sim_violate(s, "S10", "the outcome of an attempt changed", r->id, v->fence);
	if (f->has_digest && !has_digest)
		sim_violate(s, "S10", "an attempt lost the digest of its image", r->id, v->fence);
	if (v->state == DTSS_ATTEMPT_RUNNING && judge_task(s, r->id)->container != has_digest)
		sim_violate(s, "S10", "a running attempt has a digest without an image, or the reverse", r->id,
			    v->fence);
	judge_warning_attempt(s, f, r);
	f->has_digest = has_digest;
	f->granted_wall = v->granted_ns;
	f->record = v->outcome;
	f->record.detail = NULL;
	f->record_state = v->state;
}

void judge_attempt_free(struct sim *s, struct judge_task *t)
{
	struct judge_worker *w = t->worker ? &s->judge.workers[t->worker - 1] : NULL;
	struct judge_fence *f = judge_fence(s, t->fence);
	uint32_t i;

	t->live = 0;
	if (f) {
		f->live = 0;
		f->ended_seq = s->judge.last_seq;
	}
	if (!w)
		return;
	DTSS_ASSERT(w->leased > 0);
	if (--w->leased == 0)
		w->away = 0; /* it has nothing more to be left with */
	for (i = 0; i < JUDGE_RESOURCES_MAX; i++)
		w->taken[i] -= s->judge.requirements[t->requirement].amounts[i];
}

static int attempt_report_is_known(const struct judge_fence *f, const struct dtss_outcome *o)
{
	uint32_t i;

	for (i = 0; i < f->reported_count; i++)
		if (f->reported[i].cause == o->cause &&
		    (o->cause == DTSS_CAUSE_LOST ||
		     (f->reported[i].exit_code == o->exit_code && f->reported[i].signal == o->signal)))
			return 1;
	return 0;
}

/* A full list may lack the report. */
static int attempt_was_reported(const struct judge_fence *f, const struct dtss_outcome *o)
{
	return attempt_report_is_known(f, o) || f->reported_count == JUDGE_ENDS_MAX;
}

static const struct sim_proc *attempt_process(const struct sim *s, const struct judge_worker *w, uint64_t fence)
{
	uint32_t i, n;

	for (i = 0; i < s->worker_count; i++)
		for (n = 0; strcmp(s->workers[i].name, w->name) == 0 && n < SIM_PROCS_MAX; n++)
			if (s->workers[i].procs[n].end_ns && s->workers[i].procs[n].fence == fence)
				return &s->workers[i].procs[n];
	return NULL;
}

static void attempt_lost(struct sim *s, const struct judge_task *t, const struct judge_fence *f)
{
	const struct judge_worker *w = &s->judge.workers[t->worker - 1];
	uint64_t now = s->judge.silence_ns, lease = s->judge.cfg.lease_ms * NS_PER_MS;
	const struct sim_proc *p = attempt_process(s, w, f->fence);
	const uint64_t away_ns = judge_absence_owed_ns(s, w, f->incarnation);

	if (f->incarnation <= w->declared) {
		SOMETIMES(s, SIM_PROBE_LOST_BY_DECLARATION);
		return;
	}
	if (judge_proven_dead(w, f->incarnation)) {
		SOMETIMES(s, SIM_PROBE_LOST_BY_INCARNATION);
		return;
	}
	if (w->now.incarnation > f->incarnation)
		SOMETIMES(s, SIM_PROBE_TWIN_WAITED_FOR);
	judge_restarted(s, (uint32_t)(w->name[1] - '0'), f->task);
	judge_terms_lost(s, f);
	if (now && now < away_ns && !judge_terms_may_have_stopped(s, f))
		sim_violate(s, "S29", "an attempt was taken from its worker during a grace period", f->fence,
			    (away_ns - now) / NS_PER_MS);
	SOMETIMES(s, t->live == DTSS_ATTEMPT_LEASED ? SIM_PROBE_LOST_LEASED : SIM_PROBE_LOST_RUNNING);
	if (p)
		SOMETIMES(s, SIM_PROBE_LOST_STILL_RUNS);
	if (p && s->shared.on && !p->excused && !s->wild)
		sim_violate(s, "X6", "an attempt was declared lost while its process was running", f->task, f->fence);
	/* a heartbeat may have come after it was decided, and before that was stored */
	if (now && f->renewed_ns && f->renewed_ns <= now && f->renewed_true_ns <= s->judge.event_true &&
	    now < f->renewed_ns + lease)
		sim_violate(s, f->stood ? "S29" : "L2", "a lease expired too early", f->fence,
			    (f->renewed_ns + lease - now) / NS_PER_MS);
	if (f->acked_true_ns && f->acked_true_ns < s->judge.event_true && !s->wild &&
	    s->judge.event_true < f->acked_true_ns + lease - lease / 32)
		sim_violate(s, "L2", "a lease expired although its renewal was acknowledged", f->fence, 0);
}

/* By what it told the leader, its worker never heard of it: it gets nothing more until it shows that it hears. */
static void attempt_unheard(struct sim *s, const struct judge_task *t)
{
	struct judge_worker *w = &s->judge.workers[t->worker - 1];
	const struct judge_heard *h = &w->heard[s->judge.reign.scheduler];
	int heard = h->last_ns > s->judge.reign.lead_ns && h->fence_seen >= t->fence;

	if (t->live == DTSS_ATTEMPT_LEASED && !heard && t->fence > w->unheard)
		w->unheard = t->fence;
}

/* 1: what the engine may conclude by itself. */
static int attempt_concluded(struct sim *s, const struct judge_task *t, struct judge_fence *f, uint32_t cause)
{
	const struct dtss_config *c = &s->judge.cfg;
	uint64_t now = s->judge.silence_ns, most = t->timeout_ms + c->kill_grace_ms + c->lease_ms;

	if (cause == DTSS_CAUSE_LOST) {
		attempt_lost(s, t, f);
		return 1;
	}
	if (cause == DTSS_CAUSE_REJECTED) {
		f->given_up = !f->unlisted;
		SOMETIMES(s, f->unlisted ? SIM_PROBE_UNLISTED : SIM_PROBE_NEVER_CONFIRMED);
		return f->unlisted || (t->live == DTSS_ATTEMPT_LEASED &&
				       (!now || !t->phase_ns || now >= t->phase_ns + judge_start_ms(s, t) * NS_PER_MS));
	}
	if (cause == DTSS_CAUSE_CANCEL) { /* it was never given out */
		SOMETIMES(s, SIM_PROBE_CANCEL_UNTOLD);
		return t->live == DTSS_ATTEMPT_STOPPING && (!f->told_ns || f->told_assumed);
	}
	if (cause == DTSS_CAUSE_TIMEOUT || (cause == DTSS_CAUSE_RELEASED && t->flow.every_ms && !f->is_condition)) {
		f->given_up = 1;
		SOMETIMES(s, SIM_PROBE_TIMEOUT_BACKSTOP);
		if (t->changed_timeout.ms) {
			judge_timeout_backstop(s, t, f);
			return t->live == DTSS_ATTEMPT_RUNNING;
		}
		return t->live == DTSS_ATTEMPT_RUNNING && t->timeout_ms &&
		       (!now || !t->phase_ns || now >= t->phase_ns + most * NS_PER_MS);
	}
	return 0;
}

static int attempt_rule(const struct judge_policy *p, const struct dtss_outcome *o)
{
	uint32_t i;

	for (i = 0; i < p->rule_count; i++) {
		const struct dtss_retry_rule *r = &p->rules[i];
		int any_code = !r->exit_min && !r->exit_max;

		if (r->causes && !(r->causes >> o->cause & 1))
			continue;
		if (any_code ||
		    (o->cause == DTSS_CAUSE_EXIT && o->exit_code >= r->exit_min && o->exit_code <= r->exit_max))
			return (int)r->action;
	}
	return o->err == JUDGE_PERMANENT ? DTSS_RETRY_FAIL : DTSS_RETRY_RETRY;
}

/* S12: between these the backoff must be. */
static void attempt_wait(struct judge_task *t, int counted)
{
	const struct judge_policy *p = &t->policy;
	uint64_t cap = p->max_ms * NS_PER_MS, wait = p->min_ms < p->max_ms ? p->min_ms * NS_PER_MS : cap;
	uint32_t n;

	if (!counted) { /* 100 ms, doubled up to 6.4 s */
		t->wait_low_ns = t->wait_high_ns = (uint64_t)100 * NS_PER_MS << (t->free < 7 ? t->free - 1 : 6);
		return;
	}
	for (n = 1; n < t->failed && wait < cap; n++) {
		const uint64_t whole = wait / 1000 * p->multiplier_milli;
		const uint64_t next = whole + wait % 1000 * p->multiplier_milli / 1000;

		wait = whole / p->multiplier_milli == wait / 1000 && next < cap ? next : cap;
	}
	t->wait_low_ns = wait - wait / 1000000;
	t->wait_high_ns = p->jitter ? wait + wait / 4 : wait;
}

/* S12: a handler's own delay replaces the backoff, without jitter. Returns the enum dtss_control. */
static uint32_t attempt_chosen(struct judge_task *t, const struct dtss_outcome *o)
{
	uint64_t delay_ms;
	const uint32_t control = dtss_outcome_control(o, &delay_ms);

	if (control > DTSS_CONTROL_FATAL)
		t->wait_low_ns = t->wait_high_ns = (delay_ms ? delay_ms : 1) * NS_PER_MS;
	return control;
}

static uint32_t attempt_failed(struct sim *s, struct judge_task *t, const struct dtss_outcome *o)
{
	int action = attempt_rule(&t->policy, o);

	if (t->policy.rule_count && action != DTSS_RETRY_RETRY)
		SOMETIMES(s, SIM_PROBE_RULE_FAIL + action - DTSS_RETRY_FAIL);
	if (action == DTSS_RETRY_IGNORE) {
		t->free++;
		attempt_wait(t, 0);
		return DTSS_TASK_DELAYED;
	}
	t->failed++;
	s->progress_ns = s->true_ns; /* L1: a failure that counts brings the end nearer, for they are bounded */
	if (action == DTSS_RETRY_QUARANTINE)
		return DTSS_TASK_QUARANTINED;
	if (action == DTSS_RETRY_FAIL || t->failed >= t->policy.attempts_max)
		return DTSS_TASK_FAILED;
	attempt_wait(t, 1);
	if (attempt_chosen(t, o) == DTSS_CONTROL_RETRY)
		SOMETIMES(s, SIM_PROBE_RETRY_AFTER);
	return DTSS_TASK_DELAYED;
}

/* Returns 1 if the next attempt stores its steps and output with those of this one. */
static int attempt_is_continued(const struct judge_fence *f)
{
	struct dtss_typed_outcome outcome = { .size = sizeof outcome };

	if (f)
		dtss_outcome_unpack(&f->record, &outcome, NULL);
	return outcome.circumstance == DTSS_CIRCUMSTANCE_CONTINUED;
}

static int attempt_has_delay(const struct dtss_outcome *o)
{
	uint64_t delay_ms = 0;

	(void)dtss_outcome_control(o, &delay_ms);
	return delay_ms > 0;
}

/* Where the task goes. */
static uint32_t attempt_decide(struct sim *s, struct judge_task *t, const struct dtss_outcome *o, int given_back)
{
	if (o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0)
		return DTSS_TASK_SUCCEEDED;
	if (o->cause == DTSS_CAUSE_LOST) {
		s->judge.losses++;
		s->counts.losses++;
		t->lost_last = 1;
		if (given_back) {
			SOMETIMES(s, SIM_PROBE_GIVEN_BACK);
			t->free++;
			attempt_wait(t, 0);
			return DTSS_TASK_DELAYED;
		}
		if (!judge_loss_counts(s, t))
			return DTSS_TASK_READY;
		t->lost++;
		if (t->lost == 2)
			SOMETIMES(s, SIM_PROBE_LOST_TWICE);
		return t->lost >= t->policy.lost_max ? DTSS_TASK_QUARANTINED : DTSS_TASK_READY;
	}
	if (o->cause != DTSS_CAUSE_REJECTED && o->cause != DTSS_CAUSE_RELEASED && o->cause != DTSS_CAUSE_CANCEL)
		return attempt_failed(s, t, o);
	if (attempt_chosen(t, o) == DTSS_CONTROL_SNOOZE) { /* S11: it counts nowhere. */
		t->snoozed = 1;
		if (attempt_is_continued(judge_fence(s, t->anchor)))
			t->replaceable = attempt_has_delay(o); /* Without one, it was interrupted. */
		else
			t->replaceable = !(o->err & JUDGE_STORED);
		SOMETIMES(s, t->replaceable ? SIM_PROBE_SNOOZE_REPLACED : SIM_PROBE_SNOOZE_KEPT);
		return DTSS_TASK_DELAYED;
	}
	t->free++;
	attempt_wait(t, 0);
	if (o->cause == DTSS_CAUSE_RELEASED && o->err == JUDGE_DECLINED) { /* 50 to 100 ms for each attempt so far */
		t->declines_in_row = t->declined + 1 == t->attempts ? t->declines_in_row + 1 : 1;
		t->declined = t->attempts;
		t->declined_again = t->declined_on >> (t->worker - 1) & 1;
		t->declined_on |= 1u << (t->worker - 1);
		judge_limit_refund(s, t);
		t->wait_low_ns = (uint64_t)t->attempts * 50 * NS_PER_MS;
		t->wait_high_ns = 2 * t->wait_low_ns;
	}
	if (o->cause == DTSS_CAUSE_RELEASED && o->err == JUDGE_TRANSIENT) { /* S12: 100 ms times the square */
		SOMETIMES(s, SIM_PROBE_OUTAGE);
		t->outage_streak = t->outage_attempt + 1 == t->attempts ? t->outage_streak + 1 : 1;
		t->outage_attempt = t->attempts;
		t->wait_low_ns = (uint64_t)t->outage_streak * t->outage_streak * 100 * NS_PER_MS;
		t->wait_high_ns = t->wait_low_ns + t->wait_low_ns / 4;
	}
	return DTSS_TASK_DELAYED;
}

static uint32_t attempt_ends_for_good(struct sim *s, const struct dtss_outcome *o)
{
	SOMETIMES(s, o->cause == DTSS_CAUSE_LOST ? SIM_PROBE_NO_REQUEUE_LOST : SIM_PROBE_NO_REQUEUE_RELEASED);
	s->judge.losses += o->cause == DTSS_CAUSE_LOST;
	s->counts.losses += o->cause == DTSS_CAUSE_LOST;
	return DTSS_TASK_FAILED;
}

static void attempt_backs_off(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	t->since_wall = e->wall_ns;
	t->wait_ns = t->wait_low_ns;
	t->wait_fresh = 1;
	t->after_lead = 0;
	t->due_ns = s->judge.event_ns ? s->judge.event_ns + t->wait_ns : 0;
	if (t->failed > 1)
		SOMETIMES(s, SIM_PROBE_SECOND_BACKOFF);
	if (t->free > 4)
		SOMETIMES(s, SIM_PROBE_FREE_BACKOFF_LONG);
	if (t->wait_low_ns + 2 * NS_PER_MS >= t->policy.max_ms * NS_PER_MS)
		SOMETIMES(s, SIM_PROBE_BACKOFF_AT_MAX);
}

static void attempt_probe(struct sim *s, const struct judge_task *t, const struct dtss_outcome *o, uint32_t to)
{
	if (o->cause > DTSS_CAUSE_NONE && o->cause <= DTSS_CAUSE_CANCEL)
		SOMETIMES(s, SIM_PROBE_END_EXIT + o->cause - DTSS_CAUSE_EXIT);
	if (to == DTSS_TASK_FAILED)
		SOMETIMES(s, t->policy.attempts_max > 1 ? SIM_PROBE_ATTEMPTS_USED : SIM_PROBE_FAILED_AT_ONCE);
	if (to == DTSS_TASK_QUARANTINED)
		SOMETIMES(s, SIM_PROBE_QUARANTINED);
	if (to == DTSS_TASK_SUCCEEDED && t->attempts > 1)
		SOMETIMES(s, t->lost ? SIM_PROBE_SUCCESS_AFTER_LOSS : SIM_PROBE_SUCCESS_AFTER_RETRY);
	if (to == DTSS_TASK_SUCCEEDED && t->live == DTSS_ATTEMPT_LEASED)
		SOMETIMES(s, SIM_PROBE_END_BEFORE_START);
}

/* An end that is reported implies the start, unless it never did. */
static void attempt_began(struct judge_task *t, const struct judge_fence *f, const struct dtss_outcome *o,
			  const struct dtss_event *e)
{
	int64_t at = t->finished_wall ? t->finished_wall : e->wall_ns; /* nothing begins after its end */

	if (t->started_wall || !f || o->cause == DTSS_CAUSE_START_FAILED || o->cause == DTSS_CAUSE_REJECTED ||
	    (o->cause == DTSS_CAUSE_RELEASED && dtss_outcome_control(o, NULL) != DTSS_CONTROL_SNOOZE) ||
	    !attempt_was_reported(f, o))
		return;
	if (o->cause != DTSS_CAUSE_LOST)
		t->started_wall = at;
	else if (e->to != DTSS_TASK_READY) /* Only an expired lease makes it ready; then the report came too late. */
		t->perhaps_wall = at;      /* it may have been lost for its silence all the same */
}

static void attempt_stopped(struct sim *s, const struct judge_task *t, const struct dtss_outcome *o)
{
	SOMETIMES(s, o->cause == DTSS_CAUSE_LOST ? SIM_PROBE_STOPPING_LOST : SIM_PROBE_STOPPING_ENDED);
	if (o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0)
		SOMETIMES(s, SIM_PROBE_SUCCESS_AFTER_CANCEL);
	if (o->cause == DTSS_CAUSE_CANCEL)
		SOMETIMES(s, SIM_PROBE_END_CANCEL);
	if (o->cause == DTSS_CAUSE_RELEASED && o->err == JUDGE_DECLINED)
		judge_limit_refund(s, t);
}

void judge_attempt_ended(struct sim *s, uint64_t id, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, id);
	struct judge_fence *f = judge_fence(s, t->fence);
	struct dtss_outcome lost = { DTSS_CAUSE_LOST, 0, 0, 0, NULL };
	static const struct dtss_outcome rejected = { .cause = DTSS_CAUSE_REJECTED };
	const struct dtss_outcome *o = f ? &f->record : &lost;
	const uint32_t lost_before = t->lost;
	const int was_condition = t->flow.needs_condition;
	uint32_t to;
	int is_excused;

	if (f && t->live != DTSS_ATTEMPT_STOPPING)
		judge_check_reports(t, f, e);
	if (f && (f->record_state != DTSS_ATTEMPT_ENDED || attempt_is_continued(f)) && f->reported_count)
		o = &f->reported[0]; /* The next attempt has overwritten or continued a snooze within one batch. */
	if (t->prefetched && e->cause == DTSS_CAUSE_REJECTED && e->to == DTSS_TASK_READY)
		o = &rejected;
	if (e->cause == DTSS_CAUSE_LOST || e->cause == DTSS_CAUSE_LOST_MAX)
		o = &lost;
	if (o->cause == DTSS_CAUSE_LOST || o->cause == DTSS_CAUSE_REJECTED)
		attempt_unheard(s, t);
	/* What was not reported, or to another scheduler only: heartbeats since it was decided may have listed it in vain. */
	if (o->cause == DTSS_CAUSE_LOST || !attempt_report_is_known(f, o))
		s->judge.workers[t->worker - 1].heard[s->judge.reign.scheduler].fuzzy = 1;
	if (f && !attempt_was_reported(f, o) && !attempt_concluded(s, t, f, o->cause))
		sim_violate(s, "S5", "an outcome was recorded that no worker reported", id, o->cause);
	is_excused = judge_prefetch_ended(s, t, o, e);
	if (!t->voided)
		judge_usage_ended(s, t, e);
	attempt_began(t, f, o, e);
	judge_health_ended(s, t, o);
	if (o->cause == DTSS_CAUSE_LOST && f && attempt_was_reported(f, o))
		SOMETIMES(s, SIM_PROBE_LOST_REPORTED);
	if (t->live == DTSS_ATTEMPT_STOPPING) {
		attempt_stopped(s, t, o);
	} else {
		if (judge_requeue_ended(s, t, o, e, f && (f->unlisted || attempt_was_reported(f, o))))
			to = attempt_ends_for_good(s, o);
		else
			to = is_excused ? DTSS_TASK_READY : judge_check_ended(s, t, o, e);
		if (!to && judge_fault_excused(s, t, o, e->to)) {
			t->free++;
			attempt_wait(t, 0);
			to = DTSS_TASK_DELAYED;
		}
		/* S29: its agent may have said so, or the lease was over before; where it went tells which */
		if (!to)
			to = attempt_decide(s, t, o, f && attempt_was_reported(f, o) && e->to == DTSS_TASK_DELAYED);
		if (f)
			f->charged = t->lost > lost_before;
		if (to != e->to)
			sim_violate(s, "S11", "a task's state after an attempt contradicts its retry policy", id,
				    (uint64_t)e->to << 8 | to);
		if (to == DTSS_TASK_DELAYED)
			attempt_backs_off(s, t, e);
		t->comeback.is_due = to == DTSS_TASK_DELAYED && judge_goes_to_back(t, o, was_condition);
		attempt_probe(s, t, o, to);
	}
	judge_loss_ended(s, t, o);
	judge_note_doubt(s, t);
	judge_attempt_free(s, t);
}

/* S11: each loss is taken off the count at most once, and only after its worker has reported it. */
void judge_loss_refunded(struct sim *s, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, e->task);
	struct judge_fence *f = judge_fence(s, e->fence);

	SOMETIMES(s, SIM_PROBE_LOSS_REFUNDED);
	if (t->lost == 0 || t->state >= DTSS_TASK_SUCCEEDED || (f && (!f->charged || !f->reported_count))) {
		sim_violate(s, "S11", "a loss was taken off the count without a reason", e->task, e->fence);
		return;
	}
	t->lost--;
	t->past[t->past_count++ % JUDGE_PAST_MAX] = (struct judge_past){ e->seq, t->state }; /* Older views differ. */
	if (f)
		f->charged = 0;
}

void judge_late_success(struct sim *s, uint64_t id, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, id);
	struct judge_fence *f = judge_fence(s, t->fence);
	const struct dtss_outcome success = { DTSS_CAUSE_EXIT, 0, 0, 0, NULL };

	if (t->flow.needs_condition)
		sim_violate(s, "S46", "the status of a condition was taken for that of its task", id, e->fence);
	if (!t->lost_last || e->fence != t->fence)
		sim_violate(s, "S5", "a late success was accepted for an attempt that was not lost", id, e->fence);
	if (f && !attempt_was_reported(f, &success))
		sim_violate(s, "S5", "a success was recorded that no worker reported", id, e->fence);
	if (!t->started_wall)
		t->started_wall = e->wall_ns;
	SOMETIMES(s, t->state == DTSS_TASK_HELD ? SIM_PROBE_LATE_SUCCESS_HELD : SIM_PROBE_LATE_SUCCESS);
}
