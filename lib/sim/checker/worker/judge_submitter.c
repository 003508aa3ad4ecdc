/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S75: an attempt that was cancelled or superseded creates no task, and one that runs or has succeeded is not refused. */

static int submitter_is_cancelled(const struct judge_task *t, const struct dtss_submitter *submitter)
{
	return t->state == DTSS_TASK_CANCELLED && t->fence == submitter->fence;
}

int judge_submitter_is_stopped(struct sim *s, const struct dtss_submitter *submitter)
{
	const struct judge_task *t = judge_task(s, submitter->task.v);
	const struct judge_fence *f = judge_fence(s, submitter->fence);

	if (f && f->charged && t->fence > submitter->fence)
		return 1;
	return submitter_is_cancelled(t, submitter) && !submitter->detach;
}

static void submitter_refused(struct sim *s, const struct sim_job *job)
{
	const struct dtss_submitter *submitter = &job->submitter;
	const struct judge_task *t = judge_task(s, submitter->task.v);
	const int is_last = t->fence == submitter->fence;
	const int is_replaced = t->successor || judge_array_replaced(&s->judge, t);

	if (!is_last || (is_replaced && !t->live)) {
		SOMETIMES(s, SIM_PROBE_SUBMITTER_SUPERSEDED);
	} else if (submitter->detach) {
		sim_violate(s, "S75", "the cleanup of a task's last attempt was refused", submitter->task.v,
			    job->number);
	} else if (submitter_is_cancelled(t, submitter)) {
		SOMETIMES(s, SIM_PROBE_SUBMITTER_CANCELLED);
	} else if (t->live || t->state == DTSS_TASK_SUCCEEDED) {
		sim_violate(s, "S75", "an attempt that runs or has succeeded was refused", submitter->task.v,
			    job->number);
	}
}

void judge_submitter_replied(struct sim *s, const struct sim_job *job, const struct dtss_answer *a)
{
	const uint64_t task = job->submitter.task.v;

	if (a->result == DTSS_E_FENCED && !task)
		sim_violate(s, "S75", "a submission without a submitter was refused", job->number, 0);
	else if (a->result == DTSS_E_FENCED)
		submitter_refused(s, job);
	else if (a->result == 0 && job->submitter_state == SUBMITTER_STOPPED && !a->u.submit.known[0] &&
		 !judge_task(s, task)->removed)
		sim_violate(s, "S75", "a cancelled or superseded attempt has created a task", task,
			    a->u.submit.ids[0].v);
}
