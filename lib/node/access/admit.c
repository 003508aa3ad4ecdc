/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "node/access/access.h"
#include "node/ops/task/submit.h"

/*
 * Checks the tasks that a request names before the request runs: its target, or the dependencies of a submission. A task
 * that the principal may not read gets the same response as one that does not exist, after the same lookup in the store.
 * The owner of a task never changes, so a check stays valid while the request waits.
 */
struct node_admission {
	struct dtss_request request;
	size_t spec_at, after_at; /* of a submission: the dependency that is being checked */
	int is_kept;              /* 1: the request no longer points to the caller's memory. */
};

/* Returns 1 and the next task to check, or 0. */
static int admit_next(struct node_admission *a, dtss_task_id *ret_id)
{
	const struct dtss_request *request = &a->request;

	if (request->type != DTSS_REQUEST_SUBMIT) {
		*ret_id = request->type == DTSS_REQUEST_LOG_READ   ? request->u.log_read.task :
			  request->type == DTSS_REQUEST_WAIT_CHECK ? request->u.wait_check.task :
								     request->u.task;
		return a->after_at == 0;
	}
	for (; a->spec_at < request->u.submit.count; a->spec_at++, a->after_at = 0) {
		const struct dtss_task_spec *spec = &request->u.submit.specs[a->spec_at];

		for (; a->after_at < spec->after_count; a->after_at++) {
			*ret_id = spec->after[a->after_at].task;
			if (ret_id->v < DTSS_TASK_SIBLING)
				return 1;
		}
	}
	return 0;
}

static void admit_missing(struct dtss_node *n, struct node_request *r, const struct node_admission *a, dtss_task_id id)
{
	struct dtss_problem problem = { "id", "the ID of a task", 0 };
	char expected[sizeof r->expected];

	if (a->request.type == DTSS_REQUEST_SUBMIT) {
		(void)snprintf(expected, sizeof expected, "IDs of existing tasks, but there is no task %llu",
			       (unsigned long long)id.v);
		problem.field = "after";
		problem.expected = expected;
		problem.index = a->request.u.submit.count > 1 ? a->spec_at : a->after_at;
	}
	node_answer_problem(n, r, DTSS_E_NOT_FOUND, &problem);
}

/* A retry creates a task, so it needs the rights of a submission. */
static int admit_readable(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *task)
{
	return r->answer.type == DTSS_REQUEST_RETRY &&
	       (node_access_runs(n, r, r->principal, task->spec, 0) || node_access_joins(n, r, task->spec, 0));
}

void node_access_ask(struct dtss_node *n, struct node_request *r, uint64_t task)
{
	struct dtss_store_op op;
	int rc;

	memset(&op, 0, sizeof op);
	op.type = DTSS_STORE_GET;
	op.u.get.id = task;
	rc = node_store_submit(n, &op, &r->serial);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	r->stage = NODE_STAGE_ACCESS;
	r->seq = 0;
	node_queue_push(&n->asked, r);
}

int node_access_found(struct dtss_node *n, uint64_t task, const struct dtss_store_done *done, struct node_found *ret)
{
	size_t used;
	int rc = done->result < 0 ? done->result :
				    node_found_read(n, ret, done->u.rows.records, done->u.rows.count, &used);

	if (rc < 0 || ret->view->id.v == task)
		return rc;
	node_found_free(n, ret);
	return DTSS_E_CORRUPT;
}

/* The store has a task's last state once it has everything that the engine has done. */
static void admit_look_up(struct dtss_node *n, struct node_request *r, const struct node_admission *a, dtss_task_id id)
{
	if (!a->is_kept && (r->admission = keep_bytes(&r->keep, a, sizeof *a)) != NULL) {
		r->admission->is_kept = 1;
		for (size_t i = 0; a->request.type == DTSS_REQUEST_SUBMIT && i < a->request.u.submit.count; i++) {
			const struct dtss_task_spec shallow = a->request.u.submit.specs[i];

			keep_spec(&r->keep, (struct dtss_task_spec *)&a->request.u.submit.specs[i], &shallow);
		}
	}
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (!n->quiet && node_engine_seq(n) > n->stored)
		node_hold(n, r, NODE_STAGE_ACCESS);
	else
		node_access_ask(n, r, id.v);
}

/* Returns 0 when every task has been checked. Otherwise the request is answered or waits for the store. */
static int admit_tasks(struct dtss_node *n, struct node_request *r, struct node_admission *a)
{
	struct dtss_task_view task;
	dtss_task_id id;

	for (; admit_next(a, &id); a->after_at++) {
		const int rc = dtss_sched_task_get(n->sched, id, &task);

		if (rc < 0 && rc != DTSS_E_NOT_FOUND) {
			node_answer(n, r, rc, 0);
			return 1;
		}
		if (rc < 0 || !dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, &task)) {
			admit_look_up(n, r, a, id);
			return 1;
		}
		if (admit_readable(n, r, &task))
			return 1;
	}
	return 0;
}

static int admit_found(struct dtss_node *n, struct node_request *r, dtss_task_id id, const struct dtss_store_done *done)
{
	struct node_found found;
	int rc = node_access_found(n, id.v, done, &found), answered = 1;

	if (rc == 0 && dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, found.view))
		answered = admit_readable(n, r, found.view);
	else if (rc == 0 || rc == DTSS_E_NOT_FOUND)
		admit_missing(n, r, r->admission, id);
	else
		node_answer(n, r, rc, 0);
	if (rc == 0)
		node_found_free(n, &found);
	return answered;
}

void node_access_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	struct node_admission *a = r->admission;
	dtss_task_id id = { 0 };

	if (r->answer.type == DTSS_REQUEST_EVENTS) {
		node_access_events_found(n, r, done);
		return;
	}
	(void)admit_next(a, &id);
	if (done == NULL) {
		node_access_ask(n, r, id.v);
		return;
	}
	/* The same request may have been repeated, and done, meanwhile. */
	if (node_once_begin(n, now, r, a->request.type == DTSS_REQUEST_SUBMIT ? a->request.u.submit.count : 1) ||
	    admit_found(n, r, id, done))
		return;
	a->after_at++;
	if (!admit_tasks(n, r, a))
		node_request_run(n, now, r, &a->request);
}

static int admit_log_read(struct dtss_node *n, struct node_request *r, uint32_t stream)
{
	return r->principal->role == DTSS_ROLE_READER && (stream == DTSS_LOG_INPUT || stream == DTSS_LOG_INPUT_END) &&
	       node_deny_role(n, r, "admin, operator, submitter or worker to read a task's input");
}

static int admit_objects(struct dtss_node *n, struct node_request *r, struct node_admission *a)
{
	const int checks_tasks = !access_reads_all(r->principal);

	switch (a->request.type) {
	case DTSS_REQUEST_SUBMIT:
		if (node_access_submit(n, r, &a->request))
			return 1;
		return checks_tasks && node_submit_adds(n, a->request.u.submit.specs, a->request.u.submit.count) != 0 &&
		       admit_tasks(n, r, a);
	case DTSS_REQUEST_LOG_READ:
		return admit_log_read(n, r, a->request.u.log_read.chunk.stream) ||
		       (checks_tasks && admit_tasks(n, r, a));
	case DTSS_REQUEST_GET:
	case DTSS_REQUEST_EXPLAIN:
	case DTSS_REQUEST_WAIT_CHECK:
	case DTSS_REQUEST_CANCEL: /* Each role that may change tasks may change all those that it can read. */
	case DTSS_REQUEST_RETRY:
	case DTSS_REQUEST_HOLD:
	case DTSS_REQUEST_RELEASE:
	case DTSS_REQUEST_REMOVE:
		return checks_tasks && admit_tasks(n, r, a);
	case DTSS_REQUEST_LOG_APPEND:
		return node_access_append(n, r, &a->request);
	case DTSS_REQUEST_GROUP:
		return node_access_group(n, r, &a->request);
	default: /* The role decides, and the response is filtered. The parts of a bulk operation come here one by one. */
		return 0;
	}
}

void node_access_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	struct node_admission a = { .request = { .size = sizeof a.request, .type = request->type, .u = request->u } };

	a.request.describe = request->describe;
	if (request->type == DTSS_REQUEST_SCHEDULE)
		node_access_schedule(n, now, r, request->u.schedule);
	else if (request->type == DTSS_REQUEST_HEARTBEAT)
		node_access_heartbeat(n, now, r, request->u.heartbeat);
	else if (!admit_objects(n, r, &a))
		node_request_run(n, now, r, &a.request);
}
