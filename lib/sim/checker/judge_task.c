/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* The life of a task, event by event: S3, S5, S9, S10, S14, S15, S18, S22, by the table of dtss_task_states(7), which
 * stands here a second time, so that a slip in the engine's own is seen. */
#define TO(state) (1u << (state))
#define TO_END (TO(DTSS_TASK_CANCELLED) | TO(DTSS_TASK_SKIPPED) | TO(DTSS_TASK_EXPIRED))
#define TO_RUN_END                                                                                                     \
	(TO(DTSS_TASK_DELAYED) | TO(DTSS_TASK_READY) | TO(DTSS_TASK_SUCCEEDED) | TO(DTSS_TASK_FAILED) |                \
	 TO(DTSS_TASK_CANCELLED) | TO(DTSS_TASK_QUARANTINED))

static const uint32_t judge_edges[DTSS_TASK_STATES] = {
	[DTSS_TASK_NEW] = TO(DTSS_TASK_BLOCKED) | TO(DTSS_TASK_HELD) | TO(DTSS_TASK_DELAYED) | TO(DTSS_TASK_READY),
	[DTSS_TASK_BLOCKED] = TO(DTSS_TASK_HELD) | TO(DTSS_TASK_DELAYED) | TO(DTSS_TASK_READY) | TO_END,
	[DTSS_TASK_HELD] = TO(DTSS_TASK_BLOCKED) | TO(DTSS_TASK_DELAYED) | TO(DTSS_TASK_READY) |
			   TO(DTSS_TASK_SUCCEEDED) | TO_END,
	[DTSS_TASK_DELAYED] = TO(DTSS_TASK_HELD) | TO(DTSS_TASK_READY) | TO(DTSS_TASK_RUNNING) |
			      TO(DTSS_TASK_SUCCEEDED) | TO_END,
	[DTSS_TASK_READY] = TO(DTSS_TASK_HELD) | TO(DTSS_TASK_LEASED) | TO(DTSS_TASK_SUCCEEDED) | TO_END,
	[DTSS_TASK_LEASED] = TO(DTSS_TASK_RUNNING) | TO_RUN_END,
	[DTSS_TASK_RUNNING] = TO_RUN_END,
};

/* Ready at once, or delayed: only time decides, and both clocks are known. */
static void task_later(struct sim *s, const struct judge_task *t, const struct dtss_event *e)
{
	uint64_t now_ns = s->judge.event_ns;
	int later = t->not_before_ns > e->wall_ns || (t->wait_ns && t->due_ns > now_ns) || t->array;

	if (judge_missing(s, t) || judge_leaves_out(s, t) || judge_is_pending(t))
		sim_violate(s, "S14", "a task became ready before its dependencies were met", e->task, e->to);
	if (judge_team_lives(s, t))
		sim_violate(s, "S14", "a group's final task ran before all others had finished", e->task, t->team);
	if (t->handler)
		judge_handler_moves(s, t, e);
	if (judge_team_skips(s, t))
		sim_violate(s, "S66", "a task became ready although its group has not succeeded", e->task, t->team);
	if (t->state == DTSS_TASK_BLOCKED && t->last)
		SOMETIMES(s, SIM_PROBE_TEAM_LAST);
	if (t->state == DTSS_TASK_BLOCKED)
		judge_hears(s, e->task);
	else if (t->awaits && !t->heard)
		sim_violate(s, "S14", "a task became ready before its signal arrived", e->task, e->to);
	if (!now_ns || e->to >= DTSS_TASK_SUCCEEDED || (t->wait_ns && !t->due_ns))
		return;
	if (later != (e->to == DTSS_TASK_DELAYED))
		sim_violate(s, "S18",
			    later ? "a task became ready before its start time" : "a task was delayed without a reason",
			    e->task, e->to);
}

/* P11: a delay or a debounce period is a duration, like a backoff. It replaces a start time that is no later. */
static void task_first_wait(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	const struct sim_job *job = t->job && !t->retry_of ? client_job(s, t->job) : NULL;

	t->wait_ns = job ? job->delay_ms * NS_PER_MS : 0;
	if (t->wait_ns && t->not_before_ns != e->wall_ns + (int64_t)t->wait_ns)
		sim_violate(s, "S18", "a task's start time does not match its delay", e->task, job->delay_ms);
	if (!judge_doomed(s, t))
		judge_debounce_begins(s, t, e);
	if (t->not_before_ns <= e->wall_ns + (int64_t)t->wait_ns)
		t->not_before_ns = 0;
	if (!t->wait_ns)
		return;
	t->wait_low_ns = t->wait_high_ns = t->wait_ns;
	t->since_wall = e->wall_ns;
	t->due_ns = s->judge.event_ns ? s->judge.event_ns + t->wait_ns : 0;
}

static void task_begins(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	struct sim_judge *j = &s->judge;
	uint32_t to = DTSS_TASK_READY;

	if ((e->task != j->last_id + 1 && (!t->array_of || t->retry_of)) || !t->spec_seen)
		sim_violate(s, "S3", "a new task has an unexpected ID or no specification", e->task, j->last_id);
	judge_rerun_begins(s, e->task);
	judge_after_begins(s, t);
	if (!t->array_of || t->retry_of)
		j->last_id += 1 + judge_array_span(s, e->task);
	if (t->array_of)
		judge_array_begins(s, e->task);
	s->counts.accepted++;
	j->totals[0]++;
	t->created_wall = e->wall_ns;
	t->deadline_ns = DTSS_NEVER;
	if (t->deadline_ms)
		t->deadline_ns = j->event_ns ? j->event_ns + t->deadline_ms * NS_PER_MS : 0;
	t->on_hold = t->held_asked;
	t->flow.is_mark = t->marked;
	t->heard = t->retry_of && judge_task(s, t->retry_of)->heard;
	task_first_wait(s, t, e);
	if (judge_doomed(s, t) || judge_leaves_out(s, t) ||
	    (!t->held_asked &&
	     (judge_is_pending(t) || judge_missing(s, t) || (t->awaits && !t->heard) || judge_team_lives(s, t))))
		to = DTSS_TASK_BLOCKED;
	else if (t->held_asked)
		to = DTSS_TASK_HELD;
	else if (judge_team_skips(s, t))
		to = DTSS_TASK_BLOCKED; /* The skip is a step of its own. */
	else if (t->handler || (t->run && t->schedule && e->to == DTSS_TASK_BLOCKED))
		to = DTSS_TASK_BLOCKED; /* Its run may be queued. That is checked after the batch, and at rest. */
	if (t->marked || t->dropped)
		to = DTSS_TASK_HELD;
	if (to == DTSS_TASK_READY && !judge_unsure(s, t))
		task_later(s, t, e);
	else if (e->to != to && !judge_unsure(s, t))
		sim_violate(s, to == DTSS_TASK_BLOCKED ? "S14" : "S9", "a task begins in a wrong state", e->task,
			    e->to);
	if (t->singleton && to == DTSS_TASK_BLOCKED)
		SOMETIMES(s, SIM_PROBE_SINGLETON_WAITS);
	if (judge_doomed(s, t))
		SOMETIMES(s, SIM_PROBE_DOOMED_AT_SUBMIT);
	else if (t->after_count && !judge_missing(s, t))
		SOMETIMES(s, SIM_PROBE_PARENT_DONE_AT_SUBMIT);
	t->reign = j->reign.count;
	t->remove_asked |= client_job(s, t->job) && e->seq <= client_job(s, t->job)->removal_seq;
	judge_retry_begins(s, e->task);
	judge_key_begin(s, e->task);
}

int judge_has_met_deadline(const struct judge_task *t)
{
	const int was_only_declined = t->attempts && t->declines_in_row == t->attempts && !t->comeback.has_snoozed;

	return t->started_wall && !was_only_declined;
}

static void task_expires(struct sim *s, const struct judge_task *t, const struct dtss_event *e)
{
	if (!t->deadline_ms || judge_has_met_deadline(t) || e->cause != DTSS_CAUSE_DEADLINE)
		sim_violate(s, "S18", "a task expired without an active start deadline", e->task, e->cause);
	else if (s->judge.event_ns && t->deadline_ns && s->judge.event_ns < t->deadline_ns)
		sim_violate(s, "S18", "a task expired before its deadline", e->task,
			    (t->deadline_ns - s->judge.event_ns) / NS_PER_MS);
	SOMETIMES(s, t->attempts ? SIM_PROBE_EXPIRED_AFTER_GRANT : SIM_PROBE_EXPIRED);
	if (t->state == DTSS_TASK_HELD || t->state == DTSS_TASK_BLOCKED)
		SOMETIMES(s, t->state == DTSS_TASK_HELD ? SIM_PROBE_EXPIRED_HELD : SIM_PROBE_EXPIRED_BLOCKED);
	if (t->reign != s->judge.reign.count)
		SOMETIMES(s, SIM_PROBE_DEADLINE_OVER_LEADERS);
}

static void task_wakes(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	judge_promote_wakes(s, t, e);
	if (t->not_before_ns > e->wall_ns)
		sim_violate(s, "S18", "a task started before its not_before", e->task, 0);
	if (t->overtaken_by && !t->fence && !t->promote_asked &&
	    judge_task(s, t->overtaken_by)->state == DTSS_TASK_RUNNING)
		sim_violate(s, "S2", "a unique task became ready beside the one that has overtaken it", e->task, 0);
	if (t->wait_ns && t->due_ns && s->judge.event_ns && s->judge.event_ns < t->due_ns)
		sim_violate(s, t->attempts ? "S12" : "S18", "a backoff or a delay ended early", e->task,
			    (t->due_ns - s->judge.event_ns) / NS_PER_MS);
	if (t->after_lead)
		SOMETIMES(s, SIM_PROBE_BACKOFF_OVER_LEADERS);
	if (t->not_before_ns)
		SOMETIMES(s, SIM_PROBE_NOT_BEFORE);
}

/* From waiting for others, or from being held, to where it waits next. */
static void task_let_go(struct sim *s, const struct judge_task *t, const struct dtss_event *e)
{
	if (t->state == DTSS_TASK_HELD)
		SOMETIMES(s, e->to == DTSS_TASK_BLOCKED ? SIM_PROBE_RELEASED_TO_BLOCKED :
			     e->to == DTSS_TASK_DELAYED ? SIM_PROBE_RELEASED_TO_DELAYED :
							  SIM_PROBE_RELEASED_TO_READY);
	else if (t->state == DTSS_TASK_BLOCKED)
		SOMETIMES(s, e->to == DTSS_TASK_DELAYED ? SIM_PROBE_CHILD_DELAYED :
			     t->after_count > 1         ? SIM_PROBE_FAN_IN_READY :
							  SIM_PROBE_CHAIN_READY);
}

static void task_skipped(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	uint32_t i;

	if (t->dropped)
		return;
	for (i = 0; i < t->after_count; i++) /* A skipped array has no indices to follow. */
		if (t->when[i] == JUDGE_AFTER_FOLLOWED && judge_task(s, t->after[i])->state == DTSS_TASK_SKIPPED)
			t->when[i] = DTSS_AFTER_EACH;
	if (e->cause == DTSS_CAUSE_LEFT_OUT) {
		if (!judge_leaves_out(s, t) || t->unmet)
			sim_violate(s, "S46", "a task was left out although its dependencies do not say so", e->task,
				    0);
		SOMETIMES(s, SIM_PROBE_LEFT_OUT);
		return;
	}
	judge_team_skipped(s, e->task);
	if (t->handler)
		judge_handler_moves(s, t, e);
	else if (t->flow.is_skipped_by_group && judge_team_skips(s, t))
		SOMETIMES(s, SIM_PROBE_TEAM_LAST_SKIPPED);
	else if (t->flow.is_skipped_by_group || (!judge_doomed(s, t) && !judge_unsure(s, t)))
		sim_violate(s, "S15", "a task was skipped although its dependencies can still be met", e->task, 0);
	SOMETIMES(s, t->state == DTSS_TASK_HELD ? SIM_PROBE_SKIPPED_HELD : SIM_PROBE_SKIPPED);
	for (i = 0; i < t->after_count; i++) {
		if (judge_task(s, t->after[i])->state == DTSS_TASK_SKIPPED)
			SOMETIMES(s, SIM_PROBE_SKIPPED_CASCADE);
		if (judge_task(s, t->after[i])->state == DTSS_TASK_SUCCEEDED && t->after_count == 1)
			SOMETIMES(s, SIM_PROBE_SKIPPED_BY_SUCCESS);
	}
}

int judge_may_cancel(const struct sim *s, const struct judge_task *t)
{
	return t->cancel_asked || (t->backfilled && s->judge.open_stops);
}

/* A task that was waiting succeeds too, before its replacement does. */
static void task_marked(struct sim *s, struct judge_task *t)
{
	t->marked = 1;
	SOMETIMES(s, SIM_PROBE_MARKED);
}

static void task_note_grant(struct judge_flow *flow, const struct dtss_event *e)
{
	if (!flow->first_grant_seq || e->wall_ns < flow->least_grant_wall)
		flow->least_grant_wall = e->wall_ns;
	if (!flow->first_grant_seq)
		flow->first_grant_seq = e->seq;
	flow->last_grant_seq = e->seq;
}

static void task_waits_on(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	task_let_go(s, t, e);
	if (e->to < DTSS_TASK_SUCCEEDED)
		t->on_hold = e->to == DTSS_TASK_HELD;
	switch (e->to) {
	case DTSS_TASK_HELD:
		if (!t->hold_asked && !judge_mark_asked(&s->judge, t))
			sim_violate(s, "S3", "a task was held without a request", e->task, 0);
		SOMETIMES(s, t->lost_last                  ? SIM_PROBE_HELD_AFTER_LOSS :
			     t->state == DTSS_TASK_BLOCKED ? SIM_PROBE_HELD_BLOCKED :
			     t->state == DTSS_TASK_DELAYED ? SIM_PROBE_HELD_DELAYED :
							     SIM_PROBE_HELD_READY);
		break;
	case DTSS_TASK_CANCELLED:
		if (!judge_may_cancel(s, t) && !t->keys.replaced_by && !judge_too_many_failed(&s->judge, t))
			sim_violate(s, "S3", "a task was cancelled without a request", e->task, 0);
		SOMETIMES(s, SIM_PROBE_CANCEL_BLOCKED + t->state - DTSS_TASK_BLOCKED);
		break;
	case DTSS_TASK_SKIPPED:
		task_skipped(s, t, e);
		break;
	case DTSS_TASK_EXPIRED:
		task_expires(s, t, e);
		break;
	case DTSS_TASK_SUCCEEDED:
		if (e->cause == DTSS_CAUSE_NONE && judge_mark_asked(&s->judge, t))
			task_marked(s, t);
		else
			judge_late_success(s, e->task, e);
		if (t->voided && e->cause == DTSS_CAUSE_EXIT)
			judge_usage_ended(s, t, e);
		break;
	case DTSS_TASK_LEASED:
		task_note_grant(&t->flow, e);
		judge_grant(s, e->task, e);
		break;
	case DTSS_TASK_BLOCKED:
		if (!t->after_count && !t->awaits && !t->singleton && !t->last && !t->retry_of && !judge_is_pending(t))
			sim_violate(s, "S15", "a task is blocked but waits for nothing", e->task, 0);
		if (!t->release_asked)
			sim_violate(s, "S9", "a held task was released without a request", e->task, e->to);
		break;
	default:
		if (t->state == DTSS_TASK_HELD && !t->release_asked)
			sim_violate(s, "S9", "a held task was released without a request", e->task, e->to);
		if (t->state == DTSS_TASK_DELAYED)
			task_wakes(s, t, e);
		else
			task_later(s, t, e);
	}
}

/* S9: the stand-in for a rejected row begins as held, and its next event is its failure. */
static void task_stands_in(struct sim *s, const struct judge_task *t, const struct dtss_event *e)
{
	if (t->retry_of || e->to != DTSS_TASK_FAILED || e->cause != DTSS_CAUSE_START_FAILED || e->attempt)
		sim_violate(s, "S9", "the stand-in for a rejected row did not fail at once", e->task, e->to);
	SOMETIMES(s, SIM_PROBE_STAND_IN_FAILED);
}

/* Only a task that waits for its items or for a run can succeed or fail while it is blocked. */
static void task_unblocked(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	task_let_go(s, t, e);
	if (t->flow.needs_items)
		judge_items_read(s, t, e);
	else if (t->flow.awaited_ns)
		judge_after_run_ends(s, t, e);
	else if (e->to >= DTSS_TASK_SUCCEEDED)
		sim_violate(s, "S9", "a task made an illegal state transition", e->from, e->to);
	task_later(s, t, e);
}

static void task_runs_on(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	struct judge_fence *f = judge_fence(s, t->fence);

	if (e->fence != t->fence || e->attempt != t->attempts)
		sim_violate(s, "S5", "an attempt other than the last changed a task's state", e->task, e->fence);
	if (e->to == DTSS_TASK_RUNNING) {
		if (f && !f->started_reported)
			sim_violate(s, "S5", "a task is running, but its worker never reported the start", e->task,
				    e->fence);
		t->live = DTSS_ATTEMPT_RUNNING;
		t->prefetched = 0;
		t->phase_ns = s->judge.silence_ns;
		if (!t->started_wall)
			t->started_wall = e->wall_ns;
	} else if (e->to == DTSS_TASK_CANCELLED) {
		if (!judge_may_cancel(s, t))
			sim_violate(s, "S3", "a task was cancelled without a request", e->task, 0);
		SOMETIMES(s, t->live == DTSS_ATTEMPT_LEASED ? SIM_PROBE_CANCEL_LEASED : SIM_PROBE_CANCEL_RUNNING);
		t->live = DTSS_ATTEMPT_STOPPING;
		t->live_seq = e->seq;
	} else {
		judge_attempt_ended(s, e->task, e);
		if (e->to < DTSS_TASK_SUCCEEDED)
			judge_debounce_again(s, t, e);
	}
}

static void task_ended(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	struct sim_judge *j = &s->judge;

	t->ran = t->started_wall != 0;
	j->totals[e->to]++;
	j->terminal++;
	judge_array_ended(s, e->task, e->to);
	if (e->to == DTSS_TASK_CANCELLED)
		judge_array_cancelled(s, e->task);
	s->progress_ns = s->true_ns;
	t->finished_wall = e->wall_ns;
	t->ended_batch = j->batches;
	if (t->parent && e->to == DTSS_TASK_CANCELLED)
		SOMETIMES(s, SIM_PROBE_CANCEL_PARENT);
	judge_key_ended(s, e->task, e);
}

static void task_moves(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	struct judge_past *past = &t->past[t->past_count++ % JUDGE_PAST_MAX];

	past->seq = e->seq;
	past->state = e->to;
	t->state = e->to;
	t->cause = e->cause;
	judge_comeback_moves(s, t, e);
	if (e->to == DTSS_TASK_READY)
		judge_fair_ready(s, t);
	if (e->to == DTSS_TASK_READY)
		judge_list_put(s, e->task, JUDGE_READY);
	else if (t->live)
		judge_list_put(s, e->task, JUDGE_LIVE);
	else
		judge_list_put(s, e->task, e->to < DTSS_TASK_SUCCEEDED ? JUDGE_WAITS : JUDGE_NONE);
}

/* Returns 1 for an intermediate event of a task that control flow finishes. The last event then counts as the only one. */
static int task_check_edge(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	const uint32_t from = t->flow.passes ? t->flow.passes : t->state;
	const int is_intermediate = e->to < DTSS_TASK_SUCCEEDED && e->cause == DTSS_CAUSE_RULE;

	if (e->from != from || (t->flow.passes && !is_intermediate && e->to < DTSS_TASK_SUCCEEDED))
		sim_violate(s, "S19", "a task's event does not continue from its previous state", e->task, e->from);
	if (from >= DTSS_TASK_SUCCEEDED || t->retired)
		sim_violate(s, "S10", "a task left a terminal state", e->task, e->to);
	else if (e->to >= DTSS_TASK_STATES || !(judge_edges[from] & TO(e->to)))
		sim_violate(s, "S9", "a task made an illegal state transition", e->from, e->to);
	else if (!is_intermediate && (from == DTSS_TASK_DELAYED && e->to == DTSS_TASK_RUNNING) !=
					     (t->array && !t->live && e->to == DTSS_TASK_RUNNING))
		sim_violate(s, "S9", "a task that is not an array is running without a worker", e->task, e->to);
	t->flow.passes = (uint8_t)(is_intermediate ? e->to : 0);
	return is_intermediate;
}

void judge_task_event(struct sim *s, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, e->task);

	if (task_check_edge(s, t, e) || s->violation.id)
		return;
	if (t->state == DTSS_TASK_NEW)
		task_begins(s, t, e);
	else if (t->is_stand_in)
		task_stands_in(s, t, e);
	else if (t->state == DTSS_TASK_BLOCKED && !(TO(e->to) & (TO_END | TO(DTSS_TASK_HELD))))
		task_unblocked(s, t, e);
	else if (t->array && t->state == DTSS_TASK_RUNNING && e->to != DTSS_TASK_SKIPPED)
		judge_array_runs_on(s, e);
	else if (t->live)
		task_runs_on(s, t, e);
	else
		task_waits_on(s, t, e);
	if (t->array && e->to == DTSS_TASK_RUNNING && !t->started_wall)
		t->started_wall = e->wall_ns;
	if (e->to >= DTSS_TASK_SUCCEEDED)
		task_ended(s, t, e);
	task_moves(s, t, e);
}

void judge_attempt_event(struct sim *s, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, e->task);

	if (e->to < DTSS_TASK_SUCCEEDED && e->cause == DTSS_CAUSE_LOST) {
		judge_loss_refunded(s, e);
		return;
	}
	if (t->live != DTSS_ATTEMPT_STOPPING || e->fence != t->fence || t->retired)
		sim_violate(s, "S10", "an attempt ended that was not being stopped", e->task, e->fence);
	else
		judge_attempt_ended(s, e->task, e);
	judge_list_put(s, e->task, JUDGE_NONE);
}

void judge_retired_event(struct sim *s, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, e->task);

	if (t->retired || t->state < DTSS_TASK_SUCCEEDED || t->live || e->from != t->state || e->to != t->state)
		sim_violate(s, "S10", "an unfinished task was evicted from the engine", e->task, e->to);
	if (t->flow.has_items)
		sim_violate(s, "S47", "the items of a finished array are still stored", e->task, 0);
	t->retired = 1;
	if (s->judge.batches != t->ended_batch)
		SOMETIMES(s, SIM_PROBE_RETIRED_LATER);
}

void judge_removed_event(struct sim *s, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, e->task);

	if (!t->retired || t->removed || e->from != t->state)
		sim_violate(s, "S10", "an unfinished or already removed task was removed", e->task, e->from);
	if (!t->remove_asked)
		judge_run_expired(s, t, e);
	judge_retry_removed(s, e->task);
	t->removed = 1;
	SOMETIMES(s, SIM_PROBE_REMOVED);
}
