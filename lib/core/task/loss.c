/* SPDX-License-Identifier: MIT */
#include "core/task/loss.h"
#include "core/flow/flow.h"

/* S11: decides whether a lost attempt counts against lost_max. DTSS_ATTEMPTS_MAX bounds the losses that do not. */

int loss_is_suspect(const struct dtss_sched *s, const struct task *t)
{
	return t->lost_count > 0 && t->lost_count + 1u >= t->policy->retry.lost_max &&
	       t->lane->requirement->pool.sort != TAKES_COMMAND && sched_since(s, RULES_0_5);
}

uint32_t loss_excuses(const struct task *t)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->attempt_count && count < LOSS_EXCUSES_MAX; i++)
		count += attempt_circumstance(&t->tries->at[i]) == DTSS_CIRCUMSTANCE_LOST_SHARED;
	return count;
}

/* A program announces its stop by giving up its slots. Unlike the heartbeat's flag, that is stored, so it outlives a restart. */
static int loss_has_announced(const struct worker *w, const struct attempt *a)
{
	return a->incarnation == w->incarnation && (w->stopping || w->max_tasks == 0);
}

void loss_note_stop(const struct dtss_sched *s, const struct worker *w)
{
	for (const struct task *t = w->live; t && sched_since(s, RULES_0_5); t = t->tries->next_live)
		if (loss_has_announced(w, task_live(t)))
			task_live(t)->notes |= ATTEMPT_STOP_ANNOUNCED;
}

void loss_classify(const struct dtss_sched *s, struct task *t)
{
	struct attempt *a = &t->tries->at[t->attempt_count - 1];

	DTSS_ASSERT(a->cause == DTSS_CAUSE_LOST && a->worker != NULL);
	if (a->given_back || a->packed_err != 0 || dtss_task_state_terminal(t->state) || !sched_since(s, RULES_0_5))
		return;
	if (a->notes & ATTEMPT_STOP_ANNOUNCED || loss_has_announced(a->worker, a))
		attempt_set_circumstance(a, DTSS_CIRCUMSTANCE_LOST_STOPPING);
	else if (loss_is_suspect(s, t) && !(a->notes & ATTEMPT_SHARED))
		attempt_set_circumstance(a, DTSS_CIRCUMSTANCE_LOST_ALONE);
	else if (loss_is_suspect(s, t) && loss_excuses(t) < LOSS_EXCUSES_MAX)
		attempt_set_circumstance(a, DTSS_CIRCUMSTANCE_LOST_SHARED);
}

/* A loaded attempt has the text of loss_detail() as its own detail. Any other detail is the digest of an image, which stays. */
void loss_withdraw(struct dtss_sched *s, struct attempt *a)
{
	char text[OUTCOME_TEXT_SIZE];
	const struct dtss_typed_outcome o = attempt_outcome(a, text);

	if (!outcome_excuses_loss(o.circumstance) && o.circumstance != DTSS_CIRCUMSTANCE_LOST_ALONE)
		return;
	attempt_set_circumstance(a, DTSS_CIRCUMSTANCE_NONE);
	if (a->detail && !o.image_digest) {
		sched_free(s, a->detail, strlen(a->detail) + 1);
		a->detail = NULL;
	}
}

const char *loss_detail(const struct attempt *a)
{
	if (a->detail || a->cause != DTSS_CAUSE_LOST)
		return a->detail;
	if (attempt_circumstance(a) == DTSS_CIRCUMSTANCE_LOST_STOPPING)
		return "its worker was shutting down, so this loss does not count";
	if (attempt_circumstance(a) == DTSS_CIRCUMSTANCE_LOST_SHARED)
		return "it shared its worker with other tasks, so this loss does not count";
	return attempt_circumstance(a) == DTSS_CIRCUMSTANCE_LOST_ALONE ?
		       "it was running alone when its worker was lost" :
		       NULL;
}

int loss_is_fatal(const struct task *t)
{
	struct dtss_task_spec spec;

	flow_peek(t, &spec);
	return spec.no_requeue != 0;
}

/*
 * S71: a worker reports a start before it releases or rejects the attempt, so its word proves that there was none. Its silence
 * proves nothing, and that includes a rejection for a start that was not confirmed in time.
 */
static int loss_may_have_started(const struct attempt *a, const struct dtss_typed_outcome *o)
{
	if (o->circumstance == DTSS_CIRCUMSTANCE_DECLINED)
		return 0;
	return a->started_ns != 0 || o->cause == DTSS_CAUSE_LOST || (o->cause == DTSS_CAUSE_REJECTED && !a->rejected);
}

int loss_ends_task(const struct task *t, const struct dtss_typed_outcome *o)
{
	/* A handler that a shutdown has interrupted is reported as a snooze without a delay. */
	const uint32_t control = outcome_control(o, NULL);
	const int is_own_wish = (control == DTSS_CONTROL_SNOOZE && o->delay_ms > 0) || control == DTSS_CONTROL_SUSPEND;

	return o->cause >= DTSS_CAUSE_REJECTED && !is_own_wish && !(flow_of(t) & FLOW_CONDITION) &&
	       loss_may_have_started(&t->tries->at[t->attempt_count - 1], o) && loss_is_fatal(t);
}
