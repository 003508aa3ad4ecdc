/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "base/text.h"
#include "base/units.h"
#include "codec/task/ancestors.h"
#include "node/ops/mail/child.h"
#include "node/ops/mail/mail.h"

/*
 * A WAIT for jobs. The engine knows which jobs of this cell are unfinished, and resumes the waiter. The rest is done here:
 *
 *      each job of this cell     is checked, and replaced by its first try; the store is read if the engine lacks the task
 *      then those of others      are read, up to the first unfinished one; the waiter polls that by suspending for a short time
 *
 * A later request for the same step skips the jobs that the stored wait has, and polls where the last one stopped.
 */
#define JOBS_POLL_MS_MIN 1000
#define JOBS_POLL_MS_MAX 30000
#define JOBS_POLL_DIVISOR 4 /* Between those limits, a job polls after this fraction of the time that it has waited. */

struct node_wait_jobs {
	struct dtss_wait wait; /* a copy, with the IDs in jobs */
	dtss_task_id *jobs;
	struct mail_jobs_memory memory;
	uint64_t waiter;   /* its first try */
	const char *owner; /* of the waiter */
	size_t at;         /* the job that is checked next */
	int has_awaited_store;
	size_t polls; /* the number of jobs that the polling has passed, from memory.polled on */
	struct node_remote_read remote;
	int is_readable; /* of the task that was read from another cell, like its state */
	uint32_t state;
	int64_t finished_ns; /* the latest end among the tasks that this request has read */
};

static int jobs_is_remote(const struct dtss_node *n, dtss_task_id id)
{
	return DTSS_TASK_CELL(id.v) != n->sched_cfg.cell;
}

/* The principal is often a worker, which may read no other task. A job may still wait for its children and its owner's tasks. */
static int jobs_may_read(const struct node_request *r, const struct dtss_task_view *task)
{
	const struct node_wait_jobs *w = OP_WAIT(r);

	return dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, task) ||
	       ancestors_parent(task->spec) == w->waiter || text_same(task->spec->owner, w->owner);
}

/* A task that the principal may not read does not exist for it. */
static void jobs_refuse_unknown(struct dtss_node *n, struct node_request *r, size_t index)
{
	char expected[sizeof r->expected];

	(void)snprintf(expected, sizeof expected,
		       "the IDs of tasks that this job may read, but task %llu does not exist or has been removed",
		       (unsigned long long)OP_WAIT(r)->jobs[index].v);
	node_answer_problem(n, r, DTSS_E_NOT_FOUND, &(struct dtss_problem){ "jobs", expected, index });
}

/* ---- the verdict ---- */

static void jobs_note_end(struct node_wait_jobs *w, const struct dtss_task_view *task)
{
	if (task->finished_ns > w->finished_ns)
		w->finished_ns = task->finished_ns;
}

static uint64_t jobs_poll_ms(const struct node_wait_jobs *w, struct dtss_time now)
{
	const int64_t waited_ns = w->memory.since_ns != 0 ? now.wall_ns - w->memory.since_ns : 0;
	const uint64_t poll_ms = waited_ns > 0 ? (uint64_t)waited_ns / NS_PER_MS / JOBS_POLL_DIVISOR : 0;

	if (poll_ms < JOBS_POLL_MS_MIN)
		return JOBS_POLL_MS_MIN;
	return poll_ms < JOBS_POLL_MS_MAX ? poll_ms : JOBS_POLL_MS_MAX;
}

static size_t jobs_polled_index(const struct node_wait_jobs *w)
{
	const size_t index = w->memory.polled + w->polls;

	return index < w->wait.job_count ? index : index - w->wait.job_count;
}

/* An index that has no task yet gets none if its array is cancelled, so its end is not reported either. */
static void jobs_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct node_wait_jobs *w = OP_WAIT(r);
	struct mail_jobs_state state = { .have_ended = w->polls == w->wait.job_count };
	int must_poll = 0;

	for (size_t i = 0; i < w->wait.job_count; i++) {
		must_poll |= jobs_is_remote(n, w->jobs[i]) || array_of_uncreated(n->sched, w->jobs[i]).v != 0;
		if (state.have_ended && mail_job_unfinished(n->sched, w->jobs[i].v) != 0)
			state.have_ended = 0;
	}
	state.recheck_ms = must_poll ? jobs_poll_ms(w, now) : 0;
	mail_jobs_note_polled(n->sched, &w->wait, jobs_polled_index(w));
	node_wait_decide(n, now, r, &w->wait, &state, w->finished_ns);
}

/* ---- the jobs of other cells ---- */

static void jobs_poll(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_wait_jobs *w = OP_WAIT(r);

	while (w->polls < w->wait.job_count && !jobs_is_remote(n, w->jobs[jobs_polled_index(w)]))
		w->polls++;
	if (w->polls == w->wait.job_count)
		jobs_decide(n, now, r);
	else if (n->cells == NULL)
		jobs_refuse_unknown(n, r, jobs_polled_index(w));
	else
		n->ops->cells->read_task(n, now, r, w->jobs[jobs_polled_index(w)], &w->remote);
}

static void jobs_visit_remote(struct node_request *r, const struct dtss_task_view *task)
{
	OP_WAIT(r)->is_readable = jobs_may_read(r, task);
	OP_WAIT(r)->state = task->state;
	jobs_note_end(OP_WAIT(r), task);
}

/* The outage of a cell only prolongs the wait. */
static void jobs_polled(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	struct node_wait_jobs *w = OP_WAIT(r);
	const int result = w->remote.result;

	(void)done;
	if (result == DTSS_E_NOT_FOUND || (result == 0 && !w->is_readable)) {
		jobs_refuse_unknown(n, r, jobs_polled_index(w));
	} else if (result == 0 && dtss_task_state_terminal(w->state)) {
		w->polls++;
		jobs_poll(n, now, r);
	} else {
		jobs_decide(n, now, r);
	}
}

/* ---- the jobs of this cell ---- */

/* Replaces the job by its first try. Returns 0, DTSS_E_DENIED, or DTSS_E_INVALID for the waiter itself. */
static int jobs_take(struct node_request *r, const struct dtss_task_view *task, uint64_t first)
{
	struct node_wait_jobs *w = OP_WAIT(r);

	if (first == w->waiter)
		return DTSS_E_INVALID;
	if (task != NULL && !jobs_may_read(r, task))
		return DTSS_E_DENIED;
	if (task != NULL)
		jobs_note_end(w, task);
	w->jobs[w->at].v = first;
	return 0;
}

/* Returns 1 if only the store can have the job. Admins and operators may read all, which saves decoding an unfinished task. */
static int jobs_check_in_engine(struct dtss_node *n, struct node_request *r)
{
	const dtss_task_id id = OP_WAIT(r)->jobs[OP_WAIT(r)->at], array = array_of_uncreated(n->sched, id);
	const uint64_t first = array.v != 0 ? id.v : mail_first(n->sched, id);
	struct dtss_task_view task = { 0 };
	int rc;

	if (first == 0)
		return 1;
	if (access_manages(r->principal) && mail_job_unfinished(n->sched, first) != 0)
		return jobs_take(r, NULL, first);
	rc = dtss_sched_task_get(n->sched, array.v != 0 ? array : id, &task);
	if (rc == DTSS_E_NOT_FOUND)
		return 1;
	return rc < 0 ? rc : jobs_take(r, &task, first);
}

static int jobs_check_stored(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	struct node_found found;
	int rc = node_found_task(n, OP_WAIT(r)->jobs[OP_WAIT(r)->at].v, done, &found);

	if (rc < 0)
		return rc;
	rc = jobs_take(r, found.view, node_mail_first(found.view, &found.links));
	node_found_free(n, &found);
	return rc;
}

static void jobs_refuse(struct dtss_node *n, struct node_request *r, int error)
{
	const struct dtss_problem itself = { "jobs", "other jobs, because a job that waits for itself would never end",
					     OP_WAIT(r)->at };

	if (error == DTSS_E_NOT_FOUND || error == DTSS_E_DENIED)
		jobs_refuse_unknown(n, r, OP_WAIT(r)->at);
	else if (error == DTSS_E_INVALID)
		node_answer_problem(n, r, error, &itself);
	else
		node_answer(n, r, error, 0);
}

/* Any record of a task will do, so one wait for the store covers all tasks that existed when the request came. */
static void jobs_check(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_store_done *done)
{
	struct node_wait_jobs *w = OP_WAIT(r);
	const int must_await_store = !w->has_awaited_store;
	int rc = 0;

	for (; w->at < w->wait.job_count; w->at++, done = NULL) {
		if (done != NULL)
			rc = jobs_check_stored(n, r, done);
		else if (!w->memory.is_known[w->at] && !jobs_is_remote(n, w->jobs[w->at]))
			rc = jobs_check_in_engine(n, r);
		if (rc != 0)
			break;
	}
	w->has_awaited_store = 1;
	if (rc == 0)
		jobs_poll(n, now, r);
	else if (rc < 0)
		jobs_refuse(n, r, rc);
	else if (!must_await_store || !node_hold_unless_stored(n, r, jobs_check))
		node_ask_task(n, r, w->jobs[w->at].v, jobs_check);
}

void node_wait_jobs(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_wait *wait)
{
	struct node_wait_jobs *w = OP_WAIT(r) = keep_take(&r->keep, sizeof *w);
	struct dtss_task_view waiter = { 0 };

	if (w == NULL || dtss_sched_task_get(n->sched, wait->task, &waiter) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	w->wait = *wait;
	w->wait.step = keep_string(&r->keep, wait->step);
	w->wait.jobs = w->jobs = keep_bytes(&r->keep, wait->jobs, wait->job_count * sizeof *w->jobs);
	w->memory.is_known = keep_array(&r->keep, wait->job_count, sizeof *w->memory.is_known);
	w->waiter = mail_first(n->sched, wait->task);
	w->owner = keep_string(&r->keep, waiter.spec->owner);
	w->remote = (struct node_remote_read){ .visit = jobs_visit_remote, .then = jobs_polled };
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	mail_jobs_recall(n->sched, wait, &w->memory);
	jobs_check(n, now, r, NULL);
}
