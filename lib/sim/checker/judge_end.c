/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* E: when all is done, or time is up: L1, L5, L7, S15, S23. */
#define COMMITS_PER_CHANGE 8  /* L7: more are a livelock */
#define COMMITS_PER_SILENCE 2 /* a slow clock's worker goes offline, and is back, at each heartbeat */

static void end_tasks(struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	uint64_t id;

	for (id = j->id_base + 1; id <= j->last_id && !s->violation.id; id = judge_next(j, id)) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(id)];

		if (t->state == DTSS_TASK_NEW)
			continue; /* an index that never began, or none */
		if (t->state < DTSS_TASK_SUCCEEDED)
			sim_violate(s, "L1", "a task did not end after the faults stopped", id, t->state);
		if (t->marked || t->dropped)
			continue;
		if (t->state == DTSS_TASK_SUCCEEDED && judge_doomed(s, t))
			sim_violate(s, "S15", "a task succeeded although a dependency could not be met", id, 0);
		if (t->state == DTSS_TASK_SUCCEEDED)
			hand_end(s, id);
		if (t->flow.is_skipped_by_group)
			continue; /* S66 was checked when it was skipped. */
		if (t->state == DTSS_TASK_SKIPPED && !t->handler && !judge_is_left_out(t) && !judge_doomed(s, t) &&
		    !judge_unsure(s, t))
			sim_violate(s, "S15", "a task was skipped although all its dependencies were met", id, 0);
	}
}

static void end_retries(struct sim *s)
{
	judge_finals_end(s);
	if (judge_run_active(s))
		sim_violate(s, "L9", "a run did not finish after the faults stopped", judge_run_active(s), 0);
	if (judge_left_behind(s))
		sim_violate(s, "L1", "a skipped task was not retried with its failed dependency", judge_left_behind(s),
			    0);
}

static void end_orphan(struct sim *s, uint32_t job)
{
	uint64_t id;

	for (id = s->judge.id_base + 1; id <= s->judge.last_id; id = judge_next(&s->judge, id))
		if (s->judge.tasks[JUDGE_AT(id)].job == job)
			SOMETIMES(s, SIM_PROBE_ORPHAN_TASK);
}

static void end_jobs(struct sim *s)
{
	uint32_t i, n;

	for (i = 0; i < s->client_count; i++)
		for (n = 0; n < s->clients[i].job_count; n++) {
			const struct sim_job *job = &s->clients[i].jobs[n];

			if (job->ended == UINT32_MAX)
				end_orphan(s, job->number);
			if (!job->ended)
				sim_violate(s, job->id ? "L1" : "L5", "a client never learned the outcome of its task",
					    job->number, job->id);
			else if (job->id && job->ended < DTSS_TASK_STATES &&
				 judge_task(s, job->id)->state != job->ended)
				sim_violate(s, "S26", "a client saw an outcome that differs from the stored one",
					    job->id, job->ended);
		}
}

/* L7: what is stored again and again, and comes to nothing. */
static void end_commits(struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	uint64_t changes = JUDGE_AT(j->last_id) + j->grants + j->reign.count + j->last_number + 1;

	if (j->batches > COMMITS_PER_CHANGE * changes + COMMITS_PER_SILENCE * j->silences + s->counts.drains * 8 +
				 s->counts.agent_crashes * 8 + s->counts.calls)
		sim_violate(s, "L7", "there were more commits than the workload explains", j->batches, changes);
}

static void end_counts(struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i, n, leased = 0;

	for (i = 0; i < j->worker_count; i++) {
		leased += j->workers[i].leased;
		for (n = 0; n < JUDGE_RESOURCES_MAX && !j->workers[i].leased; n++)
			if (j->workers[i].taken[n])
				sim_violate(s, "S23", "resources are in use although nothing is running", i, n);
	}
	for (uint64_t id = j->id_base + 1; id <= j->last_id; id = judge_next(j, id))
		leased -= j->tasks[JUDGE_AT(id)].live != 0;
	if (leased)
		sim_violate(s, "S23", "the lease count is not 0 although there are no leases", leased, 0);
}

void judge_end(struct sim *s)
{
	if (s->judge.fork.on)
		judge_fork_end(s);
	if (s->violation.id || s->judge.fork.on)
		return;
	judge_fold_store(s);
	end_jobs(s);
	end_tasks(s);
	end_retries(s);
	judge_notice_end(s);
	judge_file_end(s);
	end_counts(s);
	end_commits(s);
	if (s->judge.reign.count > 3)
		SOMETIMES(s, SIM_PROBE_MANY_LEADERS);
	if (s->judge.events > 1000)
		SOMETIMES(s, SIM_PROBE_LONG_RUN);
}
