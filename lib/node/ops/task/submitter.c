/* SPDX-License-Identifier: MIT */
#include "node/ops/task/submitter.h"

#include <stdio.h>
#include "core/driver.h"
#include "node/ops/mail/mail.h"
#include "node/ops/task/attach.h"

/* Returns 1 if the attempt has ended as its handler chose: it succeeded, failed, snoozed or gave way to an outage. */
static int submitter_ended_by_itself(const struct dtss_task_view *task, size_t index)
{
	const struct dtss_attempt_view *attempt = &task->attempts[index];

	if (attempt->state != DTSS_ATTEMPT_ENDED)
		return 0;
	return attempt->outcome.cause == DTSS_CAUSE_EXIT || (attempt->outcome.cause == DTSS_CAUSE_RELEASED &&
							     dtss_attempt_reason(task, index) != DTSS_REASON_RELEASED);
}

/*
 * Returns the reason for which the submitter is refused, or DTSS_REASON_NONE. A lost attempt is accepted until another one
 * replaces it, because its success would still count.
 */
static uint32_t submitter_attempt_refusal(const struct dtss_submitter *submitter, const struct dtss_task_view *task,
					  uint64_t successor)
{
	size_t index = 0;
	int is_last, is_cancelled, has_ended;

	while (index < task->attempt_count && task->attempts[index].fence != submitter->fence)
		index++;
	if (index == task->attempt_count)
		return DTSS_REASON_NONE;
	is_last = index + 1 == task->attempt_count;
	is_cancelled = is_last && task->state == DTSS_TASK_CANCELLED;
	has_ended = task->attempts[index].state == DTSS_ATTEMPT_ENDED;
	if (!is_cancelled && submitter_ended_by_itself(task, index))
		return DTSS_REASON_NONE;
	if (!is_last || (has_ended && successor != 0))
		return DTSS_REASON_SUBMITTER_SUPERSEDED;
	if (submitter->detach)
		return DTSS_REASON_NONE;
	if (is_cancelled)
		return DTSS_REASON_SUBMITTER_CANCELLED;
	if (has_ended && task->attempts[index].outcome.cause == DTSS_CAUSE_TIMEOUT)
		return DTSS_REASON_SUBMITTER_TIMED_OUT;
	return DTSS_REASON_NONE;
}

/* S81: a cancelled job gets no further attached child, not even from an attempt that had ended before. */
static uint32_t submitter_refusal(const struct dtss_submitter *submitter, const struct dtss_task_view *task,
				  uint64_t successor)
{
	const uint32_t reason = submitter_attempt_refusal(submitter, task, successor);

	if (reason == DTSS_REASON_NONE && task->state == DTSS_TASK_CANCELLED &&
	    attach_applies(submitter, task->spec->ancestors))
		return DTSS_REASON_SUBMITTER_CANCELLED;
	return reason;
}

/* The response waits for the commit, because a crash could still undo the cancellation that it reports. */
static void submitter_refuse(struct dtss_node *n, struct node_request *r, dtss_task_id task, uint32_t reason)
{
	const unsigned long long id = task.v;
	char expected[sizeof r->expected];

	if (reason == DTSS_REASON_SUBMITTER_SUPERSEDED)
		(void)snprintf(expected, sizeof expected,
			       "a current attempt, but a later one has replaced this attempt of task %llu", id);
	else
		(void)snprintf(expected, sizeof expected,
			       "a running task, but task %llu %s; to submit its cleanup, use the option detach", id,
			       reason == DTSS_REASON_SUBMITTER_CANCELLED ? "was cancelled" : "has timed out");
	node_answer_words(r, &(struct dtss_problem){ "submitter", expected, 0 });
	r->reason = reason;
	node_answer(n, r, DTSS_E_FENCED, node_engine_seq(n));
}

/* Returns 1 if it has refused r, because one of the tasks would be merged into the running task that submits it. */
static int submitter_refuse_itself(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
				   size_t count)
{
	const uint64_t id = OP_SUBMIT(r).submitter.task.v;
	char expected[sizeof r->expected];
	struct dtss_task_spec spec;

	for (size_t i = 0; i < count && size_import(&spec, sizeof spec, (const char *)specs + i * specs->size) == 0;
	     i++) {
		if (!(spec.flags & DTSS_SPEC_UNIQUE) || dtss_spec_check(&spec, NULL) != 0 ||
		    retry_keyed(n->sched, &spec, n->wall_ns).v != id)
			continue;
		(void)snprintf(
			expected, sizeof expected,
			"another key or a snooze, because the unique task %llu submits itself, which would add no task",
			(unsigned long long)id);
		node_answer_words(r, &(struct dtss_problem){ "key", expected, i });
		r->reason = DTSS_REASON_SUBMITS_ITSELF;
		node_answer(n, r, DTSS_E_STATE, 0);
		return 1;
	}
	return 0;
}

/* Checks a submitter whose attempt is stopping or has ended. */
static enum submitter_check submitter_check_stopped(struct dtss_node *n, struct node_request *r)
{
	const struct dtss_submitter *submitter = &OP_SUBMIT(r).submitter;
	struct record_links links = { 0 };
	struct dtss_task_view task;
	const int rc = dtss_sched_task_get(n->sched, submitter->task, &task);
	uint32_t reason;

	if (rc == DTSS_E_NOT_FOUND)
		return SUBMITTER_UNKNOWN;
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return SUBMITTER_REFUSED;
	}
	(void)retry_links(n->sched, submitter->task, &links);
	reason = submitter_refusal(submitter, &task, links.successor);
	if (reason == DTSS_REASON_NONE)
		return SUBMITTER_ACCEPTED;
	submitter_refuse(n, r, submitter->task, reason);
	return SUBMITTER_REFUSED;
}

enum submitter_check submitter_check(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
				     size_t count)
{
	const struct dtss_submitter *submitter = &OP_SUBMIT(r).submitter;

	if (submitter->task.v == 0)
		return SUBMITTER_ACCEPTED;
	OP_SUBMIT(r).parent = submitter->task;
	if (attempt_is_wanted(n->sched, submitter->task, submitter->fence))
		return submitter_refuse_itself(n, r, specs, count) ? SUBMITTER_REFUSED : SUBMITTER_ACCEPTED;
	if (node_submit_adds(n, specs, count) <= 0) /* S2: a repeated submission still finds its tasks. */
		return SUBMITTER_ACCEPTED;
	return submitter_check_stopped(n, r);
}

int submitter_refuse_superseded(struct dtss_node *n, struct node_request *r, const struct dtss_submitter *submitter)
{
	struct record_links links = { 0 };
	struct dtss_task_view task;

	if (submitter->task.v == 0 || attempt_is_wanted(n->sched, submitter->task, submitter->fence) ||
	    dtss_sched_task_get(n->sched, submitter->task, &task) != 0)
		return 0;
	(void)retry_links(n->sched, submitter->task, &links);
	if (submitter_refusal(submitter, &task, links.successor) != DTSS_REASON_SUBMITTER_SUPERSEDED)
		return 0;
	submitter_refuse(n, r, submitter->task, DTSS_REASON_SUBMITTER_SUPERSEDED);
	return 1;
}

int submitter_refuse_ended(struct dtss_node *n, struct node_request *r, const struct dtss_submitter *submitter)
{
	if (dtss_sched_fence_live(n->sched, submitter->task, submitter->fence) &&
	    retry_newest(n->sched, submitter->task).v == submitter->task.v)
		return 0;
	node_answer_words(r, &(struct dtss_problem){ "submitter",
						     "a running attempt, because only that can record the step", 0 });
	r->reason = DTSS_REASON_SUBMITTER_SUPERSEDED;
	node_answer(n, r, DTSS_E_FENCED, node_engine_seq(n));
	return 1;
}

void submitter_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_view *task, const struct record_links *links)
{
	struct dtss_submitter *submitter = &OP_SUBMIT(r).submitter;
	const uint32_t reason = task != NULL ? submitter_refusal(submitter, task, links->successor) : DTSS_REASON_NONE;

	if (task != NULL && attach_found(n, r, task, node_mail_first(task, links)) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	/* Another copy of the request may have been accepted during the lookup. */
	if (reason == DTSS_REASON_NONE || node_submit_adds(n, r->deps.specs, r->deps.count) == 0) {
		submitter->task.v = 0;
		r->resume = OP_SUBMIT(r).looked_up;
		r->resume(n, now, r, NULL);
	} else if (!node_once_begin(n, now, r, r->deps.count)) {
		submitter_refuse(n, r, submitter->task, reason);
	}
}

static void submitter_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_store_done *done)
{
	const uint64_t id = OP_SUBMIT(r).submitter.task.v;
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_ask_task(n, r, id, submitter_read);
		return;
	}
	rc = node_found_task(n, id, done, &found);
	if (rc == 0) {
		submitter_found(n, now, r, found.view, &found.links);
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND || rc == DTSS_E_CORRUPT) {
		submitter_found(n, now, r, NULL, NULL);
	} else {
		node_answer(n, r, rc, 0);
	}
}

void submitter_look_up(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume)
{
	OP_SUBMIT(r).looked_up = resume;
	if (n->cells != NULL && n->ops->cells->submitter_look_up(n, now, r))
		return;
	if (!node_hold_unless_stored(n, r, submitter_read))
		submitter_read(n, now, r, NULL);
}
