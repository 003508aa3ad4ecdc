/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * S11: which losses count against lost_max, and that a suspect runs alone. Isolation leaves no event, so the checker expects
 * no assignment to a worker that may be isolated.
 */
#define JUDGE_LOST_STOPPING 65550
#define JUDGE_LOST_SHARED 65551
#define JUDGE_LOST_ALONE 65552
#define JUDGE_EXCUSES 3
#define JUDGE_ALONE_NS (UINT64_C(60000) * NS_PER_MS) /* the shortest period */

static int is_suspect(const struct judge_task *t)
{
	return !t->loss.is_command && t->lost > 0 && t->lost + 1 >= t->policy.lost_max;
}

int judge_may_isolate(const struct sim_judge *j, const struct judge_worker *w, uint64_t at_ns)
{
	for (uint32_t i = 0; w->leased > 0 && j->has_suspects && i < j->list_count[JUDGE_READY]; i++) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(j->ready[i])];
		const struct judge_requirement *n = &j->requirements[t->requirement];

		if (w->is_in_service && !t->loss.excuses && judge_wait_is_over(j, t, JUDGE_ALONE_NS / NS_PER_MS, at_ns))
			continue; /* The leader is at rest, so it has ended that wait. */
		if (t->loss.may_wait && judge_matches(w, n) && judge_serves(w, n))
			return 1;
	}
	return w->leased == 1 && w->loss.suspect != 0;
}

void judge_loss_heard(struct sim *s, struct judge_worker *w, const struct dtss_heartbeat *hb, int is_taken)
{
	if (!(hb->flags & DTSS_HEARTBEAT_STOPPING) && hb->max_tasks > 0)
		return;
	if (w->loss.stopped[w->loss.stop_count % JUDGE_PROVEN_MAX] != hb->incarnation)
		w->loss.stopped[++w->loss.stop_count % JUDGE_PROVEN_MAX] = hb->incarnation;
	if (!is_taken || !(hb->flags & DTSS_HEARTBEAT_STOPPING) ||
	    (w->loss.stop_incarnation == hb->incarnation && w->loss.stop_reign == s->judge.reign.count))
		return;
	w->loss.stop_incarnation = hb->incarnation;
	w->loss.stop_reign = s->judge.reign.count;
	w->loss.stop_true_ns = s->true_ns;
}

/* is_exempt: the worker has asked for the task, or may have been reserved for it. */
void judge_loss_grant(struct sim *s, uint64_t id, struct judge_worker *w, int is_exempt)
{
	struct sim_judge *j = &s->judge;
	struct judge_task *t = judge_task(s, id);
	const int must_wait = t->loss.was_lost && is_suspect(t);
	int is_alone;

	if (w->leased == 1 && w->loss.suspect && w->loss.alone_reign == j->reign.count && j->event_ns &&
	    w->loss.alone_incarnation == w->now.incarnation && j->event_ns < w->loss.alone_until_ns)
		sim_violate(s, "S11", "a task was assigned beside a suspect that must run alone", id, w->loss.suspect);
	if (must_wait && w->leased > 0 && !is_exempt && !t->unable_on && !judge_may_be_paused(w) && j->event_ns &&
	    t->fair.ready_ns && t->fair.ready_reign == j->reign.count &&
	    j->event_ns < t->fair.ready_ns + JUDGE_ALONE_NS)
		sim_violate(s, "S11", "a suspect did not wait for an idle worker", id, w->now.number);
	if (must_wait && w->leased == 0)
		SOMETIMES(s, SIM_PROBE_SUSPECT_ALONE);
	if (t->replaceable) /* An overwritten attempt no longer hides the loss before it. */
		t->loss.was_lost = t->loss.had_lost;
	t->loss.had_lost = t->loss.was_lost;
	is_alone = t->loss.was_lost && is_suspect(t);
	if (t->loss.may_wait || is_alone)
		w->loss.suspect = id;
	w->loss.alone_until_ns = is_alone && w->leased == 0 && j->event_ns ? j->event_ns + JUDGE_ALONE_NS : 0;
	w->loss.alone_reign = j->reign.count;
	w->loss.alone_incarnation = w->changes <= 1 ? w->now.incarnation : 0;
	t->loss.shared_reign = w->leased > 0 ? j->reign.count : 0;
	for (uint32_t i = 0; w->leased > 0 && j->has_suspects && i < j->list_count[JUDGE_LIVE]; i++) {
		struct judge_task *other = &j->tasks[JUDGE_AT(j->live[i])];

		if (other->live && &j->workers[other->worker - 1] == w)
			other->loss.shared_reign = j->reign.count;
	}
}

static int loss_check_stop(struct sim *s, const struct judge_worker *w, const struct judge_fence *f)
{
	int has_announced = 0;

	for (uint32_t i = 0; i < JUDGE_PROVEN_MAX; i++)
		has_announced |= w->loss.stopped[i] == f->incarnation;
	if (f->record.err == JUDGE_LOST_STOPPING && !has_announced)
		sim_violate(s, "S11", "a loss was excused although its worker had announced no stop", f->task,
			    f->fence);
	if (f->record.err != JUDGE_LOST_STOPPING && w->loss.stop_incarnation == f->incarnation &&
	    w->loss.stop_reign == s->judge.reign.count && w->loss.stop_true_ns < s->judge.event_true)
		sim_violate(s, "S11", "a loss counts although its worker had announced its stop", f->task, f->fence);
	return f->record.err == JUDGE_LOST_STOPPING;
}

int judge_loss_counts(struct sim *s, struct judge_task *t)
{
	const struct judge_fence *f = judge_fence(s, t->fence);

	if (!f)
		return 1;
	if (loss_check_stop(s, &s->judge.workers[t->worker - 1], f)) {
		SOMETIMES(s, SIM_PROBE_LOST_WHILE_STOPPING);
		return 0;
	}
	if (f->record.err == JUDGE_LOST_SHARED) {
		if (!is_suspect(t) || !t->loss.shared_reign || t->loss.excuses++ >= JUDGE_EXCUSES)
			sim_violate(s, "S11", "a loss was excused without a reason", f->task, f->fence);
		return 0;
	}
	if (is_suspect(t) && t->loss.shared_reign == s->judge.reign.count &&
	    (t->loss.excuses < JUDGE_EXCUSES || f->record.err == JUDGE_LOST_ALONE))
		sim_violate(s, "S11", "a suspect was quarantined although it did not run alone", f->task, f->fence);
	return 1;
}

void judge_loss_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o)
{
	struct judge_worker *w = &s->judge.workers[t->worker - 1];

	if (w->loss.suspect == judge_id_of(&s->judge, t))
		w->loss.suspect = w->loss.alone_until_ns = 0;
	if (o->cause != DTSS_CAUSE_REJECTED && o->err != JUDGE_DECLINED && o->err != JUDGE_NO_SECRET)
		t->loss.was_lost = o->cause == DTSS_CAUSE_LOST;
	t->loss.may_wait = t->loss.was_lost && is_suspect(t);
	s->judge.has_suspects |= is_suspect(t);
}
