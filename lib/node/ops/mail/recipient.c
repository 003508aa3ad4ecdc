/* SPDX-License-Identifier: MIT */
#include <dtss/token.h>
#include "node/ops/mail/mail.h"
#include "node/ops/ops.h"

/* Finds the job whose mailbox a request means. An ID stands for the newest retry of its task. */

static node_resume recipient_read;

uint64_t node_mail_first(const struct dtss_task_view *task, const struct record_links *links)
{
	if (links->first != 0)
		return links->first;
	return task->retry_of.v != 0 ? task->retry_of.v : task->id.v;
}

void node_mail_removed(struct dtss_node *n, struct dtss_time now, uint64_t first)
{
	n->torn |= node_engine_mail_remove(n, now, first) == DTSS_E_NOMEM;
}

/* Returns 1 if the principal has the request's right on the task. Otherwise the task does not exist for it. */
static int recipient_admit(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *task)
{
	if (!dtss_principal_may_task(r->principal, OP_MAIL(r).right, task)) {
		node_answer_error(n, r, DTSS_E_NOT_FOUND, "id", "the ID of a task");
		return 0;
	}
	OP_MAIL(r).shows_values = dtss_principal_may_task(r->principal, DTSS_RIGHT_CONTROL, task) ||
				  dtss_principal_may_task(r->principal, DTSS_RIGHT_WORK, task);
	return 1;
}

static void recipient_find(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct dtss_task_view task = { 0 };
	int rc = 0;

	r->task = retry_newest(n->sched, r->task);
	OP_MAIL(r).first = mail_first(n->sched, r->task);
	if (OP_MAIL(r).first == 0) {
		if (!node_hold_unless_stored(n, r, recipient_read))
			node_ask_task(n, r, r->task.v, recipient_read);
		return;
	}
	if (!access_manages(r->principal)) /* The others have the right, which saves decoding the task. */
		rc = dtss_sched_task_get(n->sched, r->task, &task);
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else if (recipient_admit(n, r, &task))
		OP_MAIL(r).then(n, now, r, NULL);
}

static void recipient_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct node_found *found)
{
	if (found->links.successor > r->task.v) {
		r->task.v = found->links.successor;
		recipient_find(n, now, r);
	} else if (retry_newest(n->sched, r->task).v != r->task.v || mail_first(n->sched, r->task) != 0) {
		recipient_find(n, now, r); /* The engine has changed during the read. */
	} else if (recipient_admit(n, r, found->view)) {
		OP_MAIL(r).first = node_mail_first(found->view, &found->links);
		OP_MAIL(r).then(n, now, r, NULL);
	}
}

static void recipient_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_store_done *done)
{
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_ask_task(n, r, r->task.v, recipient_read);
		return;
	}
	if (node_once_begin(n, now, r, 1))
		return; /* A copy of the request has been executed meanwhile. */
	rc = node_found_task(n, r->task.v, done, &found);
	if (rc == 0) {
		recipient_found(n, now, r, &found);
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND) {
		node_answer_error(n, r, rc, "id", "the ID of a task");
	} else {
		node_answer(n, r, rc, 0);
	}
}

void node_mail_find(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t right,
		    node_resume *then)
{
	OP_MAIL(r).right = right;
	OP_MAIL(r).then = then;
	if (r->task.v == 0 || r->task.v > DTSS_TASK_ID_MAX)
		node_answer_error(n, r, DTSS_E_NOT_FOUND, "id", "the ID of a task");
	else
		recipient_find(n, now, r);
}

/*
 * A key belongs to its owner, as in a submission. A token with one queue may omit that queue. Admins and operators also find the
 * tasks without an owner, which have been submitted without a token.
 */
int node_mail_find_key(const struct dtss_node *n, const struct node_request *r, const struct dtss_send *send,
		       dtss_task_id *ret_id)
{
	const struct dtss_principal *p = r->principal;
	struct dtss_task_spec spec = { .queue = send->queue,
				       .key = send->task_key,
				       .owner = p != NULL ? p->name : NULL };
	int rc;

	if (strlen(send->task_key) > DTSS_NAME_LEN_MAX)
		return DTSS_E_NOT_FOUND;
	rc = mail_find_recipient(n->sched, &spec, ret_id);
	if (rc != DTSS_E_NOT_FOUND || p == NULL)
		return rc;
	if (access_manages(p))
		spec.owner = NULL;
	else if (p->queue_count == 1 && (spec.queue == NULL || strcmp(spec.queue, "default") == 0))
		spec.queue = p->queues[0];
	return mail_find_recipient(n->sched, &spec, ret_id);
}
