/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/body/body.h"
#include "core/driver.h"
#include "node/access/access.h"
#include "node/access/capped.h"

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

/* What is checked after the role; the third member of ACCESS() in the table of request types. */
enum admit_kind {
	ADMIT_ROLE, /* Nothing, and the response is filtered. The parts of a bulk operation are checked one by one. */
	ADMIT_TASK, /* The principal may read u.task. Each role that may change tasks may change all that it can read. */
	ADMIT_SUBMIT,
	ADMIT_LOG_READ,
	ADMIT_LOG_APPEND,
	ADMIT_WAIT,
	ADMIT_GROUP,
	ADMIT_SCHEDULE,
	ADMIT_HEARTBEAT,
	ADMIT_DESCRIPTION
};

#define ACCESS(roles, purpose, admit, show) ADMIT_##admit
#define X(name, flags, encoding, access, audit, route, handler) [DTSS_REQUEST_##name] = (access),
static const uint8_t admit_kinds[] = { REQUEST_TYPES(X) };
#undef X
#undef ACCESS

static node_resume admit_resume;

/* Returns 1 and the next task to check, or 0. */
static int admit_next(struct node_admission *a, dtss_task_id *ret_id)
{
	const struct dtss_request *request = &a->request;

	if (request->type != DTSS_REQUEST_SUBMIT) {
		*ret_id = request->u.task;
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

/* Copies what r->admission still borrows from the caller. Returns 1 if it has answered the request. */
static int admit_keep(struct dtss_node *n, struct node_request *r, const struct node_admission *a)
{
	request_writer *const body = request_encoding(a->request.type)->put;
	const struct dtss_request *copy = &a->request;

	if (body == request_put_specs) { /* The specifications are shallow copies in the arena already. */
		for (size_t i = 0; i < a->request.u.submit.count; i++) {
			const struct dtss_task_spec shallow = a->request.u.submit.specs[i];

			keep_spec(&r->keep, (struct dtss_task_spec *)&a->request.u.submit.specs[i], &shallow);
		}
	} else if (body != request_put_task && body != request_put_log_read && body != request_put_wait_check) {
		copy = node_keep_request(n, r, &a->request); /* Any other body may have pointers. */
	}
	if (copy != NULL)
		r->admission->request.u = copy->u;
	return copy == NULL;
}

/* The store has a task's last state once it has everything that the engine has done. */
static void admit_look_up(struct dtss_node *n, struct node_request *r, const struct node_admission *a, dtss_task_id id)
{
	if (!a->is_kept && (r->admission = keep_bytes(&r->keep, a, sizeof *a)) != NULL) {
		r->admission->is_kept = 1;
		if (admit_keep(n, r, a))
			return;
	}
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (!node_hold_unless_stored(n, r, admit_resume))
		node_ask_task(n, r, id.v, admit_resume);
}

/* Returns 0 when every task has been checked. Otherwise the request is answered or waits for the store. */
static int admit_tasks(struct dtss_node *n, struct node_request *r, struct node_admission *a)
{
	struct dtss_task_view task;
	dtss_task_id id;

	for (; admit_next(a, &id); a->after_at++) {
		const dtss_task_id array = array_of_uncreated(n->sched, id); /* It stands in for its future index. */
		const int rc = dtss_sched_task_get(n->sched, array.v != 0 ? array : id, &task);

		if (rc < 0 && rc != DTSS_E_NOT_FOUND) {
			node_answer(n, r, rc, 0);
			return 1;
		}
		if (rc < 0 || !dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, &task)) {
			admit_look_up(n, r, a, id);
			return 1;
		}
	}
	return 0;
}

static int admit_found(struct dtss_node *n, struct node_request *r, dtss_task_id id, const struct dtss_store_done *done)
{
	struct node_found found;
	int rc = node_found_task(n, id.v, done, &found), answered = 1;

	if (rc == 0 && dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, found.view))
		answered = 0;
	else if (rc == 0 || rc == DTSS_E_NOT_FOUND)
		admit_missing(n, r, r->admission, id);
	else
		node_answer(n, r, rc, 0);
	if (rc == 0)
		node_found_free(n, &found);
	return answered;
}

static void admit_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done)
{
	struct node_admission *a = r->admission;
	dtss_task_id id = { 0 };

	(void)admit_next(a, &id);
	if (done == NULL) {
		node_ask_task(n, r, id.v, admit_resume);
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

static int admit_group(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	const char *name = request->u.group.name;

	if (request->u.group.close && r->principal->role == DTSS_ROLE_READER)
		return node_deny_role(n, r, "admin, operator or submitter to close a group");
	if (name == NULL || strlen(name) > DTSS_NAME_LEN_MAX || node_access_sees_group(n, r->principal, name))
		return 0;
	node_answer_error(n, r, DTSS_E_NOT_FOUND, "group", "the name of a group");
	return 1;
}

static int admit_objects(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_admission *a)
{
	const int checks_tasks = !access_reads_all(r->principal);

	switch ((enum admit_kind)admit_kinds[a->request.type]) {
	case ADMIT_ROLE:
		break;
	case ADMIT_TASK:
		return checks_tasks && admit_tasks(n, r, a);
	case ADMIT_SUBMIT:
		if (node_access_submit(n, r, &a->request))
			return 1;
		OP_SUBMIT(r).must_exist =
			checks_tasks && node_submit_adds(n, a->request.u.submit.specs, a->request.u.submit.count) == 0;
		return checks_tasks && !OP_SUBMIT(r).must_exist && admit_tasks(n, r, a);
	case ADMIT_LOG_READ:
		return admit_log_read(n, r, a->request.u.log_read.chunk.stream) ||
		       (checks_tasks && admit_tasks(n, r, a));
	case ADMIT_LOG_APPEND:
		return node_access_append(n, r, &a->request);
	case ADMIT_WAIT:
		return node_access_wait(n, r, &a->request);
	case ADMIT_GROUP:
		return admit_group(n, r, &a->request);
	case ADMIT_SCHEDULE:
		node_access_schedule(n, now, r, a->request.u.schedule);
		return 1;
	case ADMIT_HEARTBEAT:
		node_access_heartbeat(n, now, r, a->request.u.heartbeat);
		return 1;
	case ADMIT_DESCRIPTION:
		return node_access_description(n, r, &a->request);
	}
	return 0;
}

void node_access_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	struct node_admission a = { .request = { .size = sizeof a.request, .type = request->type, .u = request->u } };

	a.request.describe = request->describe;
	if (!node_capped_request(n, r, request) && !admit_objects(n, now, r, &a))
		node_request_run(n, now, r, &a.request);
}
