/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * One agent and its own processes: X2, X3, X6. What is judged here is seen on one machine and by its own clock, so that it
 * holds whatever the network, the schedulers and the other clocks do.
 *
 *      START ──── runs ──── run timeout ─► STOP for its timeout ──── its end ──► the report of it
 *        └ X6: alone on this machine         └ X2: at once                └────── X3: says so ──┘
 */

/* A process is told to end so long after its lease began, so that it is dead after nine tenths of it. In whole milliseconds,
 * as the agent counts: the grace is cut short if the process would otherwise have less than half of the lease. */
uint64_t judge_term_ns(uint64_t lease_ms)
{
	uint64_t most_ms = lease_ms * 9 / 10;

	return (most_ms > WORKER_KILL_GRACE_MS + lease_ms / 2 ? most_ms - WORKER_KILL_GRACE_MS : lease_ms / 2) *
	       NS_PER_MS;
}

/*
 * X6: the lease of an assignment began when the heartbeat was sent that it answers, however long it was under way. An
 * assignment that the agent drops, such as a copy from the next leader, changes neither a lease nor a grace period.
 */
void judge_assigned(struct sim *s, uint32_t worker, const struct dtss_message_assign *m)
{
	const struct judge_worker *w = judge_worker_named(s, s->workers[worker].name);
	const struct judge_sent *sent = &w->sent[m->heartbeat % JUDGE_SENT_MAX];
	struct judge_fence *f = judge_fence(s, m->fence);
	uint64_t from_ns = s->true_ns;

	judge_follow(s, worker, m->epoch);
	if (!f)
		return;
	f->epoch = m->epoch;
	f->received_ns = clock_now(s, SIM_PLACE_WORKERS + worker).mono_ns;
	if (m->heartbeat && sent->number == m->heartbeat && sent->incarnation == m->incarnation)
		from_ns = sent->true_ns;
	f->term_ns = from_ns + judge_term_ns(m->lease_ms ? m->lease_ms : s->sched_cfg.lease_ms);
}

/* It is told that another has the task, or that it must not go on. */
void judge_superseded(struct sim *s, uint64_t fence)
{
	struct judge_fence *f = judge_fence(s, fence);

	if (f)
		f->superseded = 1;
}

/* A message that comes to an agent whose older attempt of that task has not ended: it must be waited for. */
void judge_delivered(struct sim *s, uint32_t worker, const struct dtss_message *m)
{
	const struct sim_worker *w = &s->workers[worker];
	size_t i;

	if (m->type == DTSS_MESSAGE_STOP && m->u.stop.incarnation == w->incarnation)
		judge_follow(s, worker, m->u.stop.epoch);
	if (m->type == DTSS_MESSAGE_STOP && m->u.stop.cause == DTSS_CAUSE_RELEASED)
		judge_prefetch_recalled(s, worker, &m->u.stop);
	else if (m->type == DTSS_MESSAGE_STOP)
		judge_superseded(s, m->u.stop.fence);
	for (i = 0; m->type == DTSS_MESSAGE_ASSIGN && i < SIM_PROCS_MAX; i++)
		if (w->procs[i].end_ns && w->procs[i].task == m->u.assign.task.v &&
		    w->procs[i].fence < m->u.assign.fence) {
			SOMETIMES(s, w->procs[i].term_ns ? SIM_PROBE_ASSIGNED_BESIDE_STOPPING :
							   SIM_PROBE_ASSIGNED_BESIDE_RUNNING);
			judge_superseded(s, w->procs[i].fence);
		}
}

/* X6: on one machine no pause, lease or clock excuses two attempts of a task at once. */
void judge_beside(struct sim *s, uint32_t worker, const struct dtss_agent_start *start)
{
	const struct sim_worker *w = &s->workers[worker];
	size_t i;

	for (i = 0; i < SIM_PROCS_MAX; i++)
		if (w->procs[i].end_ns && w->procs[i].task == start->task.v)
			sim_violate(s, "X6", "an attempt started while an older one ran on the same machine",
				    start->task.v, w->procs[i].fence);
}

/* The first reason stands: a kill after the grace is for the same one. */
void judge_stopped(struct sim *s, uint32_t worker, const struct sim_proc *p, const struct dtss_agent_action *stop)
{
	struct judge_fence *f = judge_fence(s, stop->u.stop.fence);

	if (stop->u.stop.cause == DTSS_CAUSE_TIMEOUT && p) {
		SOMETIMES(s, p->term_ns && stop->u.stop.force ? SIM_PROBE_TIMEOUT_IGNORED : SIM_PROBE_TIMEOUT_PASSED);
		judge_timeout_stopped(s, worker, p);
	}
	if (f && !f->stop_cause)
		f->stop_cause = stop->u.stop.cause;
}

static int agent_succeeded(const struct judge_fence *f)
{
	return f->end_cause == DTSS_CAUSE_EXIT && f->exit_code == 0;
}

/* How it really ended. */
void judge_exited(struct sim *s, const struct sim_proc *p, const struct dtss_outcome *o)
{
	struct judge_fence *f = judge_fence(s, p->fence);

	if (!f)
		return;
	f->ran = 1;
	f->end_cause = o->cause;
	f->exit_code = o->exit_code;
	f->signal = o->signal;
	if (agent_succeeded(f) && f->stop_cause)
		SOMETIMES(s, f->stop_cause == DTSS_CAUSE_TIMEOUT ? SIM_PROBE_TIMEOUT_SUCCESS :
			     f->stop_cause == DTSS_CAUSE_CANCEL  ? SIM_PROBE_CANCEL_SUCCESS :
								   SIM_PROBE_FENCED_SUCCESS);
}

/* An attempt that was told to stop ended for that reason, whatever its exit code. */
static uint32_t agent_cause(const struct judge_fence *f)
{
	return f->stop_cause ? f->stop_cause : f->end_cause;
}

/* X3, where an agent says it: what comes later may be of a fence that is not in the books any more. */
void judge_reported(struct sim *s, const struct dtss_report *r)
{
	const struct judge_fence *f = judge_fence(s, r->fence);
	uint32_t cause = r->outcome.cause;

	if (!f || r->kind != DTSS_REPORT_ENDED)
		return;
	if (!f->ran && (cause == DTSS_CAUSE_EXIT || cause == DTSS_CAUSE_SIGNAL || cause == DTSS_CAUSE_OOM))
		sim_violate(s, "X3", "a running process was reported as ended", r->task.v, r->fence);
	if (f->ran && f->stop_cause && cause == DTSS_CAUSE_EXIT && r->outcome.exit_code == 0)
		sim_violate(s, "X3", "an interrupted attempt was reported as successful", r->task.v, r->fence);
	else if (f->ran && cause != agent_cause(f))
		sim_violate(s, "X3", "an outcome was reported with the wrong cause", r->task.v,
			    (uint64_t)agent_cause(f) << 8 | cause);
}

/* X2: when its agent has looked at the time, and all that it wants is done, whose run timeout is over is told to end. */
void judge_overdue(struct sim *s, uint32_t worker)
{
	const struct sim_worker *w = &s->workers[worker];
	uint64_t now = clock_now(s, SIM_PLACE_WORKERS + worker).mono_ns;
	size_t i;

	for (i = 0; i < SIM_PROCS_MAX; i++) {
		const struct sim_proc *p = &w->procs[i];

		if (p->end_ns && !p->term_ns && p->timeout_ns && p->timeout_ns <= now)
			sim_violate(s, "X2", "a process was not told to stop after its timeout", p->task, p->fence);
	}
}

/* X6: by its assignment and the last of the answers to heartbeats that listed it; S29: and by what it was told about the
 * absence of its scheduler. */
static void agent_lease_over(struct sim *s, uint32_t worker, const struct sim_proc *p)
{
	const struct judge_fence *f = judge_fence(s, p->fence);
	uint64_t most = judge_term_ns(s->sched_cfg.lease_ms), off = most / 50 + JUDGE_SLACK_NS, from_ns, term_ns;
	uint64_t denied_ns = s->workers[worker].absent.denied_ns;

	if (f && f->stop_cause == DTSS_CAUSE_LOST)
		judge_restarted(s, worker, p->task);
	if (!f || f->doubtful)
		return;
	from_ns = judge_lease_from(s, worker, f);
	term_ns = from_ns ? from_ns + most : 0;
	if (from_ns > s->workers[worker].absent.answered_ns)
		off += (from_ns - s->workers[worker].absent.answered_ns) / 50;
	if (term_ns < judge_terms_term_ns(f)) {
		if (!f->stop_cause && s->true_ns > term_ns + off)
			SOMETIMES(s, SIM_PROBE_EXTENDED_LEASE_USED);
		term_ns = judge_terms_term_ns(f);
		off += f->extended_told_ms * NS_PER_MS / 50;
	}
	if (!f->stop_cause && s->true_ns > s->workers[worker].absent.answered_ns + s->sched_cfg.lease_ms * NS_PER_MS)
		SOMETIMES(s, SIM_PROBE_LEAVE_USED);
	if (f->stop_cause == DTSS_CAUSE_LOST && !f->superseded && s->true_ns + off < term_ns)
		sim_violate(s, "S29", "an agent without responses stopped an attempt too early", p->task, p->fence);
	if (term_ns < denied_ns + most && denied_ns > 0) {
		if (s->true_ns > term_ns + off)
			SOMETIMES(s, SIM_PROBE_GRACE_USED);
		term_ns = denied_ns + most;
		off += s->sched_cfg.orphan_ms * NS_PER_MS / 50;
	}
	if (term_ns < f->term_ns)
		term_ns = f->term_ns;
	if (term_ns < s->workers[worker].patience_ns)
		term_ns = s->workers[worker].patience_ns;
	if (s->true_ns > term_ns + off)
		sim_violate(s, "X6", "a process was stopped too late for its expiring lease", p->task, p->fence);
}

/* It is told to end now, or has ended by itself: X2, its agent woke up for its run timeout. Excused is who was stopped
 * meanwhile, or learnt late of the start. */
void judge_outlived(struct sim *s, uint32_t worker, const struct sim_proc *p)
{
	uint64_t now = clock_now(s, SIM_PLACE_WORKERS + worker).mono_ns;

	if (p->term_ns || p->excused)
		return;
	if (p->timeout_ns && now > p->timeout_ns + JUDGE_SLACK_NS)
		sim_violate(s, "X2", "a timeout was detected too late", p->task, (now - p->timeout_ns) / SIM_MS);
	if (!s->wild)
		agent_lease_over(s, worker, p);
}
