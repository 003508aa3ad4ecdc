/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_recovery.h"

/* Follows which workers the surviving history has as registered. After the fork, only an operator may remove one. */
void judge_restore_event(struct sim *s, const struct dtss_event *e)
{
	struct judge_worker *w = e->type == DTSS_EVENT_WORKER ? judge_worker_number(s, e->worker) : NULL;
	const int is_forked = s->shared.promotion == SHARED_FORKED;

	for (uint32_t i = 0; w && i < s->worker_count; i++) {
		if (strcmp(s->workers[i].name, w->name) != 0)
			continue;
		if (!e->to && (!is_forked || e->cause != DTSS_CAUSE_NONE))
			s->shared.awaited &= ~(1U << i);
		else if (!is_forked)
			s->shared.awaited |= 1U << i;
	}
}

static int recovery_has_heard(struct sim *s, uint32_t worker)
{
	const struct judge_worker *w = judge_worker_named(s, s->workers[worker].name);

	for (uint32_t i = 0; i < s->scheduler_count; i++)
		if (w->heard[i].any_true_ns >= s->shared.restored_ns)
			return 1;
	return 0;
}

/* S38: returns 1 from a proven loss until the operator's decision, on a store that pauses. */
static int recovery_awaits_operator(const struct sim *s)
{
	return s->disk.features & DTSS_STORE_PAUSES_AFTER_LOSS && s->shared.fork.lost && !s->shared.was_resumed;
}

void judge_restore_resume(struct sim *s)
{
	if (!(s->disk.features & DTSS_STORE_PAUSES_AFTER_LOSS) || !s->shared.fork.lost)
		sim_violate(s, "S38", "a leader has paused without a reason", s->shared.fork.lost, 0);
	SOMETIMES(s, SIM_PROBE_LOSS_RESUMED);
	s->shared.was_resumed = 1;
}

/* A loss may be proven after the first leader has begun to assign tasks. */
void judge_restore_end(struct sim *s, uint32_t leader)
{
	const int has_learned = memcmp(s->shared.connections[leader].identity, s->disk.identity, DTSS_IDENTITY_LEN) ==
				0;
	const int is_paused = (dtss_node_paused(s->schedulers[leader].node) & DTSS_PAUSE_OPERATOR) != 0;

	if (recovery_awaits_operator(s) && has_learned && !is_paused)
		sim_violate(s, "S38", "a leader that learned of a loss has not paused", leader, s->shared.fork.lost);
}

/* S60. Every leader waits longer than wait_ms for a silent agent, however much the clocks drift. */
void judge_restore_grant(struct sim *s, const struct dtss_event *e)
{
	const struct sim_shared *sh = &s->shared;
	const uint64_t extension_ms = draw_extends_leases(s) && draw_long_job_ms(s) ? SIM_AWAY_MS / 2 : 0;
	const uint64_t wait_ms = (s->judge.cfg.lease_ms + extension_ms) / 8 * 7;

	if (sh->restored_ns && recovery_awaits_operator(s))
		sim_violate(s, "S38", "a task was assigned after a loss before the operator had resumed", e->task, 0);
	if (!sh->restored_ns || s->wild || s->true_ns > sh->restored_ns + wait_ms * SIM_MS)
		return;
	for (uint32_t i = 0; i < s->worker_count; i++)
		if (sh->awaited >> i & 1 && !recovery_has_heard(s, i))
			sim_violate(s, "S60", "a task was assigned after a restore before a worker had reported",
				    e->task, i);
	for (uint32_t i = 0; i < s->worker_count; i++)
		for (const struct sim_proc *p = s->workers[i].procs; p < s->workers[i].procs + (size_t)SIM_PROCS_MAX;
		     p++)
			if (sh->awaited >> i & 1 && p->end_ns && p->fence > sh->fork.fork_fence &&
			    p->fence < sh->fence_floor)
				sim_violate(s, "S60",
					    "a task was assigned while an attempt of the lost history was running",
					    e->task, p->fence);
}

/* S61 */
void judge_overlap_evidence(struct sim *s)
{
	const struct sim_judge *j = &s->judge;

	for (uint32_t n = 0; j->reign.lead_ns && n < j->list_count[JUDGE_LIVE]; n++) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(j->live[n])];
		const struct judge_schedule *sch = t->schedule ? &j->schedules[t->schedule - 1] : NULL;

		if (!sch || !sch->now.overlapped || sch->edited || j->live[n] <= sch->inherited ||
		    client_schedule_on_each(s, t->schedule - 1) || dtss_task_state_terminal(t->state))
			continue;
		if (t->live_seq < j->reign.seq &&
		    j->workers[t->worker - 1].heard[j->reign.scheduler].any_ns < j->reign.lead_ns)
			sim_violate(s, "S61", "a time was skipped for an overlap before the run's worker had reported",
				    j->live[n], t->schedule - 1);
	}
}

/* Returns the number, from 1, of the schedule that has created the task or its workflow run; 0: none. */
static uint32_t recovery_schedule_of(const struct sim_judge *j, const struct judge_task *t)
{
	const char *run = j->runs[JUDGE_AT(t->home)].name;

	return t->home && run[0] == 's' ? (uint32_t)(run[1] - '0') + 1 : t->schedule;
}

/*
 * Only an attempt that is older than the leader, or than a stall of it, is in doubt. The doubt ends one and a half heartbeat
 * intervals after its worker has listed it, unless it has ended there.
 */
void judge_note_doubt(struct sim *s, const struct judge_task *t)
{
	struct sim_judge *j = &s->judge;
	const struct judge_fence *f = &j->fences[t->fence % JUDGE_FENCES_MAX];
	const uint32_t schedule = recovery_schedule_of(j, t);

	if (f->doubt_ns && !f->listed_ended && judge_now(s, j->reign.scheduler).mono_ns > f->doubt_ns)
		return;
	if (schedule >= 1 && schedule <= SIM_SCHEDULES && (t->live_seq < j->reign.seq || f->stood))
		j->schedules[schedule - 1].awaits_report_ns = DTSS_NEVER;
}

/* A schedule notices within a second that a doubt has ended, or that the store has room again. */
int judge_may_await_report(struct sim *s, uint32_t which)
{
	struct sim_judge *j = &s->judge;
	uint64_t *until_ns = &j->schedules[which].awaits_report_ns;

	if (*until_ns == DTSS_NEVER)
		*until_ns = s->true_ns + SIM_S;
	for (uint32_t n = 0; n < j->list_count[JUDGE_LIVE]; n++)
		judge_note_doubt(s, &j->tasks[JUDGE_AT(j->live[n])]);
	if (s->schedulers[j->reign.scheduler].disk.was_full)
		*until_ns = DTSS_NEVER;
	return s->true_ns < *until_ns;
}
