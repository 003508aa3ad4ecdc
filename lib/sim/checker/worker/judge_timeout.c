/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* Changed time limits. X6: every leader waits for the longest limit that a worker was sent. X2: the worker uses the newest. */

uint64_t judge_timeout_longest_ms(const struct judge_task *t)
{
	const struct record_timeout *changed = &t->changed_timeout;

	if (changed->longest_ms)
		return changed->longest_ms == DTSS_NEVER ? 0 : changed->longest_ms;
	return changed->ms ? changed->ms : t->timeout_ms;
}

void judge_timeout_record(struct sim *s, uint64_t id, const struct record_timeout *changed)
{
	struct judge_task *t = judge_task(s, id);

	if (t->changed_timeout.ms && !changed->ms)
		sim_violate(s, "S20", "a record has lost its changed time limit", id, 0);
	t->changed_timeout = *changed;
}

void judge_timeout_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct judge_task *t = judge_task(s, id);
	const struct judge_task *old = t->retry_of && spec->name[0] == 'j' ? judge_task(s, t->retry_of) : NULL;

	t->timeout_ms = spec->timeout_ms;
	if (old && spec->timeout_ms != judge_timeout_longest_ms(old) && spec->timeout_ms != old->changed_timeout.ms)
		sim_violate(s, "S21", "a retry does not have the time limit of its original", id, t->retry_of);
}

void judge_timeout_replied(struct sim *s, uint64_t id, int32_t result)
{
	if (result == 0 && !judge_task(s, id)->changed_timeout.ms)
		sim_violate(s, "S1", "an acknowledged time limit is not stored", id, 0);
}

static void timeout_sent(struct sim *s, struct judge_fence *f, uint64_t timeout_ms)
{
	const uint64_t stored_ms = judge_timeout_longest_ms(judge_task(s, f->task));

	if (stored_ms && timeout_ms > stored_ms)
		sim_violate(s, "X6", "a worker was sent a longer time limit than is stored", f->task, f->fence);
	if (timeout_ms > f->timeout_told_ms)
		f->timeout_told_ms = timeout_ms;
}

void judge_timeout_assigned(struct sim *s, struct judge_fence *f, const struct dtss_message_assign *a)
{
	const struct record_timeout *changed = &judge_task(s, f->task)->changed_timeout;
	const uint64_t granted_ms = changed->longest_ms ? changed->granted_ms : changed->ms;
	struct dtss_task_spec *spec;

	if (!client_changes_timeouts(s) || !f->live ||
	    dtss_spec_decode(a->spec, a->spec_len, &s->arena.mem, &spec) != 0)
		return;
	if (granted_ms && spec->timeout_ms != granted_ms)
		sim_violate(s, "X2", "an assignment lacks the changed time limit", f->task, f->fence);
	timeout_sent(s, f, spec->timeout_ms ? spec->timeout_ms : DTSS_NEVER);
	dtss_spec_free(spec, &s->arena.mem);
}

void judge_timeout_told(struct sim *s, const struct dtss_message_answer *a)
{
	for (size_t i = 0; i < a->term_count; i++) {
		struct judge_fence *f = judge_fence(s, a->terms[i].fence);

		if (!f || !f->live || !a->terms[i].timeout_ms)
			continue;
		if (f->epoch && f->epoch < a->epoch)
			SOMETIMES(s, SIM_PROBE_TIMEOUT_AFTER_FAILOVER);
		timeout_sent(s, f, a->terms[i].timeout_ms);
	}
}

void judge_timeout_backstop(struct sim *s, const struct judge_task *t, const struct judge_fence *f)
{
	const uint64_t now = s->judge.silence_ns, grace_ms = s->judge.cfg.kill_grace_ms + s->judge.cfg.lease_ms;

	if (f->timeout_told_ms == DTSS_NEVER ||
	    (now && t->phase_ns && now < t->phase_ns + (f->timeout_told_ms + grace_ms) * NS_PER_MS))
		sim_violate(s, "X6", "an attempt was ended before a time limit that its worker may use", f->task,
			    f->fence);
}

static void timeout_heard(struct sim *s, struct sim_proc *p, uint64_t timeout_ms, uint64_t now_ns)
{
	if (!p->began_ns || p->term_ns || timeout_ms == p->timeout_ms)
		return;
	SOMETIMES(s, SIM_PROBE_TIMEOUT_FOLLOWED);
	p->timeout_ms = timeout_ms;
	p->timeout_ns = p->began_ns + timeout_ms * NS_PER_MS;
	if (p->timeout_ns < now_ns)
		p->timeout_ns = now_ns;
}

void judge_timeout_answered(struct sim *s, uint32_t worker, const struct dtss_message *m)
{
	const struct dtss_message_answer *a = &m->u.answer;
	struct sim_worker *w = &s->workers[worker];
	const struct judge_sent *sent;

	if (m->type != DTSS_MESSAGE_ANSWER || a->incarnation != w->incarnation || a->epoch < w->absent.epoch ||
	    a->number < w->absent.number)
		return;
	w->absent.number = a->number;
	sent = &judge_worker_named(s, w->name)->sent[a->number % JUDGE_SENT_MAX];
	for (size_t i = 0; sent->number == a->number && i < a->term_count; i++)
		for (struct sim_proc *p = w->procs; a->terms[i].timeout_ms && p < w->procs + (size_t)SIM_PROCS_MAX; p++)
			if (p->end_ns && p->fence == a->terms[i].fence)
				timeout_heard(s, p, a->terms[i].timeout_ms,
					      clock_now(s, SIM_PLACE_WORKERS + worker).mono_ns);
}

void judge_timeout_stopped(struct sim *s, uint32_t worker, const struct sim_proc *p)
{
	const struct judge_fence *f = judge_fence(s, p->fence);

	if (!client_changes_timeouts(s) || !f || f->superseded || f->stop_cause || p->excused)
		return;
	if (!p->timeout_ns || clock_now(s, SIM_PLACE_WORKERS + worker).mono_ns + JUDGE_SLACK_NS < p->timeout_ns)
		sim_violate(s, "X2", "a process was stopped before its time limit", p->task, p->fence);
}
