/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "base/hash.h"
#include "codec/body/body.h"
#include "codec/request.h"
#include "codec/spec_flow.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/mail/child.h"
#include "node/ops/mail/mail.h"
#include "node/ops/task/attach.h"
#include "node/ops/task/submitter.h"

/*
 * S76: a SUBMIT or SEND with dtss_submitter.step takes effect once, whichever run of the job repeats it. It goes to the job's cell
 * first, which derives a key from the step's name and from the first try that had the job's current steps.
 *
 *      SEND     The key becomes that of the message.
 *      SUBMIT   The key becomes that of the request, which covers the time until the response. From then on, the job's mailbox has
 *               the IDs of the tasks; see core/mail/mail_children.c. If they are in this cell, one batch stores both.
 */
#define STEP_KEY_BYTES sizeof "dtss-0123456789abcdef0123456789abcdef/step"

/* Anyone may name a submitter, so the requests of different owners are kept apart. */
static uint64_t step_owner_hash(const struct node_request *r)
{
	const char *owner = r->principal != NULL ? r->principal->name : "";

	return hash_bytes(0, 0, owner, strlen(owner));
}

/* The key has the form of a generated one, which does not influence the choice of a cell; see place_is_generated_once(). */
static const char *step_key(struct node_request *r, const char *step, uint64_t steps_from)
{
	const uint64_t owner = step_owner_hash(r);
	char key[STEP_KEY_BYTES];

	(void)snprintf(key, sizeof key, "dtss-%016llx%016llx/step",
		       (unsigned long long)hash_bytes(steps_from, owner, step, strlen(step)),
		       (unsigned long long)hash_bytes(steps_from, ~owner, step, strlen(step)));
	return keep_string(&r->keep, key);
}

/* Returns 1 if it has answered r. */
static int step_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r, dtss_task_id job,
		      uint64_t *ret_steps_from)
{
	int rc;

	if (node_gate_postpone(n, now, r, "steps"))
		return 1;
	rc = node_engine_steps_begin(n, now, job, ret_steps_from);
	if (rc < 0)
		node_answer(n, r, rc, 0);
	return rc < 0;
}

static void step_send(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct dtss_request request)
{
	struct dtss_send send;
	uint64_t steps_from;

	(void)size_import(&send, sizeof send, request.u.send);
	if (send.key == NULL) {
		if (step_begin(n, now, r, request.submitter.task, &steps_from))
			return;
		send.key = step_key(r, request.submitter.step, steps_from);
	} else if (node_gate_postpone(n, now, r, "messages")) {
		return;
	}
	request.u.send = &send;
	request.submitter = (struct dtss_submitter){ 0 };
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		node_request_begin(n, now, r, &request);
}

/* Returns 1 if it has answered r, because the step has submitted its tasks before, or with an error. */
static int step_find_submission(struct dtss_node *n, struct node_request *r, struct mail_submission *submission)
{
	uint8_t *known = keep_array(&r->keep, submission->count, sizeof *known);
	int rc;

	submission->ids = keep_array(&r->keep, submission->count, sizeof *submission->ids);
	rc = r->keep.failed ? DTSS_E_NOMEM : mail_submission_find(n->sched, submission);
	if (rc == 0)
		return 0;
	if (rc > 0) {
		r->answer.u.submit.ids = submission->ids;
		r->answer.u.submit.known = memset(known, 1, submission->count);
		r->answer.u.submit.count = submission->count;
		r->audit = NULL;
	}
	r->once = NULL;
	node_answer_engine(n, r, rc, node_engine_seq(n));
	return 1;
}

static void step_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct dtss_request request)
{
	struct mail_submission submission = { .first = mail_first(n->sched, request.submitter.task),
					      .step = mail_step_hash(request.submitter.step),
					      .tag = step_owner_hash(r),
					      .count = request.u.submit.count };
	struct dtss_once once = { .size = sizeof once, .hash = submission.count };
	char client[sizeof "dtss:step/18446744073709551615"];

	if (step_begin(n, now, r, request.submitter.task, &submission.steps_from) ||
	    step_find_submission(n, r, &submission))
		return;
	(void)snprintf(client, sizeof client, "dtss:step/%llu", (unsigned long long)submission.first);
	once.client = client;
	once.key = step_key(r, request.submitter.step, submission.steps_from);
	request.once = r->once = node_once_keep(&r->keep, &once);
	request.submitter.step = NULL;
	request.cell_flags &= ~(uint32_t)DTSS_CELLS_REPEATED; /* Every repetition comes through this cell. */
	r->cell.flags &= ~(uint32_t)DTSS_CELLS_REPEATED;
	OP_SUBMIT(r).submission = keep_bytes(&r->keep, &submission, sizeof submission);
	if (r->keep.failed || (!request.submitter.detach && attach_tasks(n, now, r, &request) != 0)) {
		r->once = NULL;
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else {
		node_request_begin(n, now, r, &request);
	}
}

/* If the mailbox is full, the tasks are in another cell, and have keys. */
void node_step_submitted(struct dtss_node *n, struct node_request *r)
{
	struct mail_submission *submission = OP_SUBMIT(r).submission;
	const struct dtss_time now = { .mono_ns = n->mono_ns, .wall_ns = n->wall_ns };

	if (submission == NULL || r->answer.u.submit.count != submission->count ||
	    node_refusal(n, DTSS_REQUEST_SUBMIT) != 0)
		return;
	memcpy(submission->ids, r->answer.u.submit.ids, submission->count * sizeof *submission->ids);
	n->torn |= node_engine_submission(n, now, submission) == DTSS_E_NOMEM;
	r->seq = node_engine_seq(n);
}

/* Returns 1 if it has refused r. The cell that a client has asked does this before it adds ancestors. */
static int step_refuse_ancestors(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	const struct dtss_task_spec *specs = request->u.submit.specs;
	const int is_from_client = OP_SUBMIT(r).parent.v == 0 && r->sender.origin == NULL && r->cell.part == NULL;
	const int is_from_outbox = r->once != NULL && r->once->part == ONCE_RECEIPT; /* See row_parent.c. */

	if (!is_from_client || is_from_outbox || specs == NULL || request->u.submit.count > DTSS_SUBMIT_MANY_MAX)
		return 0;
	for (size_t i = 0; i < request->u.submit.count && specs->size > offsetof(struct dtss_task_spec, ancestors);
	     i++) {
		const struct dtss_task_spec *spec = (const void *)((const char *)specs + i * specs->size);

		if (spec_has_text(spec->ancestors)) {
			node_answer_problem(n, r, DTSS_E_INVALID,
					    &(struct dtss_problem){ "ancestors",
								    "none, because the scheduler sets them", i });
			return 1;
		}
	}
	return 0;
}

int node_step_request(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	const struct dtss_submitter *submitter = &request->submitter;
	struct dtss_problem problem;
	int rc;

	if (request->type == DTSS_REQUEST_SUBMIT && step_refuse_ancestors(n, r, request))
		return 1;
	if (submitter->step == NULL && request->type == DTSS_REQUEST_SUBMIT)
		return attach_request(n, now, r, request);
	if (submitter->step == NULL)
		return n->sched != NULL && submitter_refuse_superseded(n, r, submitter);
	rc = request_check(request, &problem);
	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return 1;
	}
	if (n->cells != NULL && n->ops->cells->submitter_forward(n, now, r, request))
		return 1;
	rc = node_refusal(n, request->type);
	if (rc != 0)
		node_answer(n, r, rc, 0);
	else if (!submitter_refuse_ended(n, r, submitter))
		(request->type == DTSS_REQUEST_SEND ? step_send : step_submit)(n, now, r, *request);
	return 1;
}
