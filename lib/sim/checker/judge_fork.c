/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"
#include "sim/checker/judge_recovery.h"

/*
 * The checks that remain after a replica was promoted. The main model cannot forget batches or skip IDs, so it stops there. This
 * smaller one continues from the batches that survived: S1, S4, S19, S20, S37, S38, S60, X6 and L1.
 */

static struct judge_fork_task *fork_task(struct sim *s, uint64_t id)
{
	struct judge_fork *f = &s->judge.fork;
	size_t at = (size_t)(id % JUDGE_FORK_TASKS_MAX);

	while (f->tasks[at].id && f->tasks[at].id != id)
		at = (at + 1) % JUDGE_FORK_TASKS_MAX;
	f->task_count += f->tasks[at].id == 0;
	DTSS_ASSERT(f->task_count < JUDGE_FORK_TASKS_MAX);
	f->tasks[at].id = id;
	return &f->tasks[at];
}

/* The scheduler does not wait for the process of an attempt that it gives up for these causes. */
static void fork_excuse(struct sim *s, const struct dtss_event *e)
{
	if (e->task && (e->cause == DTSS_CAUSE_REJECTED || e->cause == DTSS_CAUSE_TIMEOUT))
		fork_task(s, e->task)->may_overlap = 1;
}

static void fork_transition(struct sim *s, const struct dtss_event *e)
{
	struct judge_fork_task *t = fork_task(s, e->task);

	if (e->from != t->state)
		sim_violate(s, dtss_task_state_terminal(t->state) ? "S4" : "S9",
			    "a transition does not start from the task's stored state", e->task, e->from);
	t->state = (uint8_t)e->to;
	if (dtss_task_state_terminal(e->to))
		s->progress_ns = s->true_ns;
}

static void fork_fold(struct sim *s, const struct dtss_batch *b)
{
	for (size_t i = 0; i < b->event_count; i++) {
		fork_excuse(s, &b->events[i]);
		judge_restore_event(s, &b->events[i]);
		if (b->events[i].type == DTSS_EVENT_TASK)
			fork_transition(s, &b->events[i]);
	}
	s->judge.last_seq = b->last_seq;
	s->judge.last_hash = b->hash;
}

void judge_fork_begin(struct sim *s)
{
	const struct sim_shared *sh = &s->shared;
	struct sim_judge *j = &s->judge;

	j->fork.on = 1;
	for (size_t i = 0; i < sh->lost_from; i++)
		fork_fold(s, sh->log[i].batch);
	for (size_t i = sh->lost_from; i < sh->log_count; i++)
		for (size_t n = 0; n < sh->log[i].batch->event_count; n++) {
			const struct dtss_event *e = &sh->log[i].batch->events[n];

			if (!e->task)
				continue;
			fork_task(s, e->task)->may_overlap = 1; /* The store no longer knows where it runs. */
			if (e->type == DTSS_EVENT_TASK && e->from == DTSS_TASK_NEW && !judge_task(s, e->task)->array_of)
				fork_task(s, e->task)->lost = 1;
		}
	/* Without attempts, the checks of the agents have nothing to compare with. */
	memset(j->fences, 0, sizeof j->fences);
	memset(j->list_count, 0, sizeof j->list_count);
	for (uint32_t i = 0; i < j->worker_count; i++)
		j->workers[i].away = 0;
}

static void fork_check_new(struct sim *s, const struct dtss_event *e)
{
	struct sim_judge *j = &s->judge;

	if (e->type != DTSS_EVENT_TASK)
		return;
	if (e->from == DTSS_TASK_NEW && fork_task(s, e->task)->lost)
		sim_violate(s, "S37", "the ID of a lost task was used again", e->task, 0);
	if (e->to != DTSS_TASK_LEASED)
		return;
	if (e->fence <= j->last_fence)
		sim_violate(s, "S37", "a fencing token was used again after a promotion", e->task, e->fence);
	j->last_fence = e->fence;
	judge_restore_grant(s, e);
}

void judge_fork_batch(struct sim *s, const struct dtss_batch *b)
{
	struct sim_judge *j = &s->judge;

	if (b->first_seq != j->last_seq + 1 || b->prev_hash != j->last_hash)
		sim_violate(s, "S19", "a batch does not continue the previous batch", b->first_seq, j->last_seq);
	if (b->epoch < j->last_epoch)
		sim_violate(s, "S7", "an older epoch was accepted", b->epoch, j->last_epoch);
	j->last_epoch = b->epoch;
	s->counts.batches++;
	s->counts.events += b->event_count;
	for (size_t i = 0; i < b->event_count; i++)
		fork_check_new(s, &b->events[i]);
	fork_fold(s, b);
}

int judge_fork_may_overlap(struct sim *s, uint64_t task)
{
	return s->judge.fork.on && fork_task(s, task)->may_overlap;
}

void judge_fork_acknowledged(struct sim *s, uint64_t task)
{
	if (fork_task(s, task)->state == DTSS_TASK_NEW)
		sim_violate(s, "S1", "a task was acknowledged before it was stored", task, 0);
}

/* A scheduler that saw a lost batch, and is still running and connected, has told the store. */
static void fork_end_report(struct sim *s)
{
	const struct sim_shared *sh = &s->shared;

	for (uint32_t i = 0; i < s->scheduler_count; i++) {
		const struct shared_connection *c = &sh->connections[i];

		if (c->promoted && !c->broken && c->witnessed_seq > sh->fork.fork_seq && !sh->fork.lost)
			sim_violate(s, "S38", "a scheduler saw a lost batch, but the loss was not reported", i,
				    c->witnessed_seq);
	}
}

static void fork_end_state(struct sim *s, const struct dtss_sched *leader)
{
	struct dtss_sched *stored;
	size_t count;
	struct shared_row *rows = shared_snapshot(s, &count);

	DTSS_ASSERT(dtss_sched_create(&stored, &s->sched_cfg, &s->arena.mem) == 0);
	for (const struct shared_row *row = rows; row; row = row->next)
		if (dtss_sched_load(stored, row->data, row->len) != 0)
			sim_violate(s, "S20", "a stored record cannot be loaded", s->judge.last_seq, 0);
	if (dtss_sched_digest(stored) != dtss_sched_digest(leader))
		sim_violate(s, "S20", "the leader's state differs from the stored state", s->judge.last_seq, 0);
	dtss_sched_destroy(stored);
	shared_rows_free(s, rows);
}

void judge_fork_end(struct sim *s)
{
	int leader = shared_leader(s);
	struct dtss_sched *sched = leader < 0 ? NULL : dtss_node_sched(s->schedulers[leader].node);
	struct dtss_stats stats = { .size = sizeof stats };

	if (!s->fork_client.done)
		sim_violate(s, "L1", "no new task finished after a promotion", s->fork_client.task,
			    s->fork_client.step);
	fork_end_report(s);
	if (!sched)
		return;
	judge_restore_end(s, (uint32_t)leader);
	dtss_sched_stats(sched, &stats);
	if (stats.seq == s->judge.last_seq)
		fork_end_state(s, sched);
}
