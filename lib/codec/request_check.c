/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/request.h"
#include "codec/run_record.h"

/* Rejects a request that has no encoding, in the same words as a node would. */

int request_task_query(const struct dtss_request *r, struct dtss_task_query *ret_query)
{
	const struct dtss_task_query *theirs = r->type == DTSS_REQUEST_FIND ? r->u.find : NULL;
	struct dtss_many many;

	memset(ret_query, 0, sizeof *ret_query);
	if (r->type == DTSS_REQUEST_MANY && size_import(&many, sizeof many, r->u.many) == DTSS_OK)
		theirs = many.query;
	return theirs != NULL && size_import(ret_query, sizeof *ret_query, theirs) == DTSS_OK;
}

static int request_check_submitter(const struct dtss_request *r, struct dtss_problem *ret_problem)
{
	const struct dtss_submitter *submitter = &r->submitter;

	if (!request_takes_submitter(r->type))
		return problem_say(ret_problem, DTSS_E_INVALID, "submitter", "none, except in a submission or a send",
				   0);
	if (submitter->task.v > DTSS_TASK_ID_MAX || (submitter->task.v == 0) != (submitter->fence == 0))
		return problem_say(ret_problem, DTSS_E_INVALID, "submitter",
				   "the ID of a task and the fencing token of its attempt, or neither", 0);
	if (submitter->detach > 1)
		return problem_say(ret_problem, DTSS_E_INVALID, "submitter.detach", "0 or 1", 0);
	if (submitter->durable > (submitter->task.v != 0))
		return problem_say(ret_problem, DTSS_E_INVALID, "submitter.durable", "0, or 1 together with a task", 0);
	if (submitter->step == NULL)
		return DTSS_OK;
	if (submitter->task.v == 0 || r->workflow != NULL)
		return problem_say(ret_problem, DTSS_E_INVALID, "submitter.step",
				   "none without the submitting task, and none for a workflow", 0);
	if (submitter->step[0] == '\0' || strlen(submitter->step) > DTSS_NAME_LEN_MAX)
		return problem_say(ret_problem, DTSS_E_INVALID, "submitter.step", "1 to 255 bytes", 0);
	return DTSS_OK;
}

int request_check_extensions(const struct dtss_request *r, struct dtss_workflow *ret_workflow,
			     struct dtss_problem *ret_problem)
{
	if (request_has_submitter(r) && request_check_submitter(r, ret_problem) < 0)
		return DTSS_E_INVALID;
	if (r->mark != NULL && r->type != DTSS_REQUEST_RETRY && r->type != DTSS_REQUEST_DRAIN &&
	    r->type != DTSS_REQUEST_CORDON)
		return problem_say(ret_problem, DTSS_E_INVALID, "reason", "none, except in a retry, drain or cordon",
				   0);
	if (r->mark != NULL && strlen(r->mark) > DTSS_LABEL_VALUE_LEN_MAX)
		return problem_say(ret_problem, DTSS_E_INVALID, "reason", "at most 255 bytes", 0);
	if (r->workflow == NULL)
		return r->change != NULL ? request_check_change(r, ret_problem) : DTSS_OK;
	if (r->change != NULL)
		return problem_say(ret_problem, DTSS_E_INVALID, "change", "none with a workflow", 0);
	if (r->type != DTSS_REQUEST_SUBMIT && r->type != DTSS_REQUEST_SCHEDULE && r->type != DTSS_REQUEST_RUNS)
		return problem_say(ret_problem, DTSS_E_INVALID, "workflow", "none for this type of request", 0);
	return workflow_import(ret_workflow, r->workflow, ret_problem);
}

/* Returns 1 if the request has a filter that only a request between cells can carry. */
static int request_has_cell_filter(const struct dtss_request *r)
{
	struct dtss_task_query query;

	(void)request_task_query(r, &query);
	query.key = NULL; /* A client's request has its own field for the key. */
	return (query_parts(&query) & REQUEST_NEWS_FORWARD) != 0;
}

static int request_check_all(const struct dtss_request *request, int forwarded, struct dtss_problem *ret_problem)
{
	struct dtss_request r;
	struct dtss_workflow workflow;
	struct dtss_once once;
	const int known = size_import(&r, sizeof r, request) >= 0;
	int rc;

	if (known && r.type == DTSS_REQUEST_WHAT_IF && !forwarded)
		return problem_say(ret_problem, DTSS_E_INVALID, "type",
				   "no what-if request over a link; use dtss what-if, HTTP or gRPC", 0);
	if (!known || !request_is(r.type, forwarded ? REQUEST_KNOWN : REQUEST_LINK))
		return problem_say(ret_problem, DTSS_E_INVALID, "type", "a request that this library version supports",
				   0);
	if (r.once != NULL && size_import(&once, sizeof once, r.once) < 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "once", BODY_KNOWN_SIZE, 0);
	if (r.change != NULL && !forwarded)
		return problem_say(ret_problem, DTSS_E_INVALID, "change", "none over a link; use the HTTP API", 0);
	rc = request_check_extensions(&r, &workflow, ret_problem);
	if (rc == DTSS_OK)
		rc = request_encoding(r.type)->check(&r, ret_problem);
	if (rc == DTSS_OK && !forwarded && request_has_cell_filter(&r))
		return problem_say(ret_problem, DTSS_E_INVALID, "query",
				   "no search, depends_on or ids over a link; use the HTTP API", 0);
	return rc;
}

int request_check(const struct dtss_request *request, struct dtss_problem *ret_problem)
{
	return request_check_all(request, 0, ret_problem);
}

int request_check_forwarded(const struct dtss_request *request, struct dtss_problem *ret_problem)
{
	return request_check_all(request, 1, ret_problem);
}
