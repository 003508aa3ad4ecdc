/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "node/kernel/catch_up.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/mail/child.h"
#include "node/ops/mail/mail.h"
#include "node/ops/ops.h"

/* WAIT, and the end of a wait when its record has been stored. */

static void wait_decide_again(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_store_done *done)
{
	(void)done;
	node_wait_decide(n, now, r, OP_RECEIVE(r), &(struct mail_jobs_state){ 0 }, 0);
}

/* A wait for a message has expired, but an outbox may have a message from before its deadline. Returns 1 if it has taken r. */
static int wait_await_outboxes(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_wait *wait, int64_t deadline_ns)
{
	const uint64_t overdue_ns = now.wall_ns > deadline_ns ? (uint64_t)now.wall_ns - (uint64_t)deadline_ns : 0;
	const uint64_t needed_ns = now.mono_ns > overdue_ns ? now.mono_ns - overdue_ns : 0;
	struct dtss_wait *copy;

	if (!node_outboxes_lag(n, now, needed_ns))
		return 0;
	if (OP_RECEIVE(r) != NULL) {
		node_answer_error(n, r, DTSS_E_BUSY, "outboxes",
				  "outboxes that were read up to the deadline of the wait");
		return 1;
	}
	OP_RECEIVE(r) = copy = keep_bytes(&r->keep, wait, sizeof *wait);
	if (copy != NULL) {
		copy->step = keep_string(&r->keep, wait->step);
		copy->message_name = keep_string(&r->keep, wait->message_name);
	}
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		node_catch_up_then(n, now, r, needed_ns, wait_decide_again);
	return 1;
}

void node_wait_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_wait *wait,
		      const struct mail_jobs_state *jobs, int64_t finished_ns)
{
	struct dtss_wait_result *result = keep_take(&r->keep, sizeof *result);
	struct streams_view streams;
	int rc = result != NULL ? 0 : DTSS_E_NOMEM;

	if (rc == 0 && streams_get(n->sched, wait->task, wait->fence, &streams) && !streams.has_new_steps)
		rc = node_engine_new_steps(n, now, wait->task); /* Older workers cannot resume the job. */
	if (rc == 0)
		rc = node_engine_wait(n, now, wait, jobs, result);
	if (rc == 0 && result->verdict == DTSS_VERDICT_TIMED_OUT && wait->message_name != NULL &&
	    wait_await_outboxes(n, now, r, wait, result->over_ns))
		return;
	if (rc == 0 && result->verdict == DTSS_VERDICT_JOBS_ENDED && result->over_ns == 0)
		result->over_ns = finished_ns != 0 ? finished_ns : now.wall_ns;
	if (rc == 0 && result->value != NULL)
		result->value = result->value_len > 0 ? keep_bytes(&r->keep, result->value, result->value_len) : "";
	r->answer.u.wait = result;
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_wait(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_problem problem;
	struct dtss_wait wait;
	int rc = request_check_wait(request, &problem);

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	(void)size_import(&wait, sizeof wait, request->u.wait);
	r->task = wait.task;
	rc = mail_wait_check(n->sched, &wait);
	if (rc < 0) {
		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
		return;
	}
	if (node_gate_postpone(n, now, r, "waits"))
		return;
	if (wait.job_count > 0)
		node_wait_jobs(n, now, r, &wait);
	else
		node_wait_decide(n, now, r, &wait, &(struct mail_jobs_state){ 0 }, 0);
}

void node_mail_recorded(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t fence, const void *records,
			size_t len)
{
	struct dtss_step_record record = { .size = sizeof record };
	const uint8_t *at = records;
	size_t used;

	if (n->sched == NULL || n->quiet || !mail_exists(n->sched, id))
		return;
	for (; dtss_step_record_decode(at, len, &record, &used) == 0; at += used, len -= used)
		(void)node_engine_recorded(n, now, id, fence, &record);
}
