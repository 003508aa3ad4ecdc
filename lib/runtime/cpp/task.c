/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <dtss/private/inputs.h>
#include "base/size.h"
#include "runtime/cpp/impl.h"

/* Requests, and the operations on one task that do not wait for it. */

struct cpp_request {
	struct hub *hub;
	struct dtss_cpp_call *call;
	struct cpp_task *task;           /* receives the response to a DTSS_REQUEST_GET; or NULL */
	struct hub_follow *follow;       /* chooses the requests; or NULL */
	struct dtss_send_result *stored; /* receives the task of a DTSS_REQUEST_SUBMIT or DTSS_REQUEST_SEND; or NULL */
};

static void cpp_keep_answer(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct cpp_request *request = ask->owner;
	struct cpp_task *task = request->task;

	if (task != NULL) {
		const struct dtss_task_view *view = answer->u.task;

		if (request->follow == NULL)
			hub_task_of(request->hub, view, 0, &task->task);
		else if (!hub_follow_keep(request->hub, request->follow, answer, &task->task))
			return;
		task->exit_code = view->attempt_count > 0 ? view->attempts[view->attempt_count - 1].outcome.exit_code :
							    0;
		(void)snprintf(task->name, sizeof task->name, "%s", view->spec->name != NULL ? view->spec->name : "");
	}
	if (request->stored != NULL && answer->type == DTSS_REQUEST_SEND)
		*request->stored = answer->u.send;
	else if (request->stored != NULL)
		request->stored->task = answer->u.submit.ids[0];
	if (request->call->on_answer != NULL)
		request->call->on_answer(request->call->ctx, answer, request->hub->node);
}

static void cpp_keep_refusal(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct cpp_request *request = ask->owner;

	cpp_describe_refusal(request->call, answer, ask->reason);
}

/* Returns rc, and describes an error that has come without a response. */
static int cpp_asked(const struct hub_ask *ask, int rc, struct dtss_cpp_call *call)
{
	return rc < 0 && ask->reason == DTSS_REASON_NONE ? cpp_fail_about(call, rc, "") : rc;
}

static int cpp_request_run(struct cpp_request request, const struct dtss_request *sent)
{
	struct dtss_cpp_call *call = request.call;
	struct hub_warnings *warnings = NULL;
	struct hub_ask ask = { .request = *sent,
			       .keep = cpp_keep_answer,
			       .refused = cpp_keep_refusal,
			       .out = &call->conflict,
			       .warnings = call->on_warning != NULL ? &warnings : NULL,
			       .owner = &request };
	const int rc = hub_ask(request.hub, &ask, sent->type);

	for (size_t i = 0; rc == 0 && warnings != NULL && i < warnings->count; i++)
		call->on_warning(call->ctx, &warnings->all[i]);
	hub_warnings_free(warnings);
	return cpp_asked(&ask, rc, call);
}

static int cpp_send(struct dtss_cpp_node *node, const struct dtss_request *sent, struct cpp_task *ret_task,
		    struct dtss_cpp_call *call)
{
	return cpp_request_run((struct cpp_request){ .hub = node->hub, .call = call, .task = ret_task }, sent);
}

int dtss_private_cpp_ask(struct dtss_cpp_node *node, const struct dtss_request *request, struct dtss_cpp_call *call)
{
	struct dtss_request copy;
	const int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	if (size_import(&copy, sizeof copy, request) < 0)
		return cpp_fail_about(call, DTSS_E_INVALID, "request");
	if ((copy.type == DTSS_REQUEST_SUBMIT || copy.type == DTSS_REQUEST_SEND) && copy.submitter.step == NULL &&
	    cpp_check_unrecorded("a submission or a message through ask()", call) < 0)
		return DTSS_E_STATE;
	return cpp_leave(node, cpp_send(node, &copy, NULL, call));
}

/* ---- submitting and sending ---- */

static int cpp_compare_ids(const void *a, const void *b)
{
	const uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;

	return (first > second) - (first < second);
}

static int cpp_check_references(const struct dtss_task_spec *spec, const uint64_t *inputs, size_t count,
				struct dtss_cpp_call *call)
{
	char *is_used = calloc(count, 1);
	size_t at = 0, used = 0;
	const uint64_t *input = inputs;
	uint64_t id;

	if (is_used == NULL)
		return cpp_fail_about(call, DTSS_E_NOMEM, "");
	while (inputs_next_reference(spec->payload, spec->payload_len, &at, &id) == 1 &&
	       (input = bsearch(&id, inputs, count, sizeof id, cpp_compare_ids)) != NULL) {
		used += !is_used[input - inputs];
		is_used[input - inputs] = 1;
	}
	free(is_used);
	if (input == NULL || used < count)
		return cpp_fail_about(call, DTSS_E_INVALID,
				      "payload: expected each reference that input() returned, and no others");
	return 0;
}

static void cpp_explain_conflict(struct dtss_cpp_node *node, const struct dtss_task_spec *spec,
				 struct dtss_cpp_call *call)
{
	char difference[HUB_MESSAGE_MAX] = "";

	hub_explain_conflict(node->hub, spec, call->conflict, HUB_TERMS_CPP, difference);
	(void)cpp_fail(call, DTSS_E_CONFLICT, "key \"%s\" belongs to task %" PRIu64 "%s: %s",
		       spec->key != NULL ? spec->key : "", call->conflict, difference, dtss_strerror(DTSS_E_CONFLICT));
}

/* Returns 1 and a copy that has all fields if the specification is valid. */
static int cpp_import_spec(const struct dtss_task_spec *spec, struct dtss_task_spec *ret_copy)
{
	struct dtss_problem problem;

	return dtss_spec_check(spec, &problem) == 0 && size_import(ret_copy, sizeof *ret_copy, spec) == 0;
}

/* A submission or a message. */
struct cpp_effect {
	struct dtss_cpp_node *node;
	struct dtss_cpp_call *call;
	struct dtss_request request;
	struct dtss_send_result stored;
};

/* For struct hub_effect. */
static int cpp_effect_request(void *ctx, const char *step, struct hub_problem *problem)
{
	struct cpp_effect *effect = ctx;
	struct dtss_cpp_call *call = effect->call;
	struct dtss_submitter *submitter = &effect->request.submitter;
	const struct cpp_attempt *caller = cpp_submitting_attempt(effect->node);
	const struct cpp_request request = { .hub = effect->node->hub, .call = call, .stored = &effect->stored };
	int rc;

	if (caller != NULL) {
		submitter->task.v = caller->view.task;
		submitter->fence = caller->view.fence;
		submitter->step = step;
		submitter->durable = caller->job.is_durable != 0;
	}
	rc = cpp_request_run(request, &effect->request);
	if (rc < 0 && call->reason == DTSS_REASON_SUBMITS_ITSELF)
		cpp_append(call, "; to run it again, throw dtss::snooze or call attempt::snooze()");
	if (rc == DTSS_E_CONFLICT && call->conflict != 0)
		cpp_explain_conflict(effect->node, effect->request.u.submit.specs, call);
	return rc < 0 ? cpp_keep_problem(call, rc, problem) : effect->stored.is_repeat != 0;
}

int dtss_private_cpp_submit(struct dtss_cpp_node *node, const struct dtss_task_spec *spec, const uint64_t *inputs,
			    size_t input_count, int detach, uint64_t *ret_id, struct dtss_cpp_call *call)
{
	struct dtss_task_spec copy;
	struct cpp_effect submit = { .call = call,
				     .request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { spec, 1 } } };
	const struct hub_effect effect = { cpp_effect_request, &submit, &submit.stored.task };
	struct hub_problem problem;
	struct hub_job *job;
	int rc = cpp_enter(&node, call);

	if (rc < 0 || (input_count > 0 && (rc = cpp_check_references(spec, inputs, input_count, call)) < 0))
		return rc;
	job = cpp_calling_job(node);
	if (job == NULL && (rc = cpp_check_unrecorded("a submission to another store", call)) < 0)
		return rc;
	submit.node = node;
	submit.request.submitter.detach = detach != 0;
	if (job != NULL && cpp_import_spec(spec, &copy))
		rc = hub_job_submit(job, &copy, 1, &effect, &problem);
	else /* An invalid specification is refused in each run, so it needs no record. */
		rc = cpp_effect_request(&submit, NULL, &problem);
	*ret_id = submit.stored.task.v;
	return cpp_leave(node, cpp_fail_problem(call, rc, &problem));
}

int dtss_private_cpp_send(struct dtss_cpp_node *node, const struct dtss_send *given, struct dtss_cpp_call *call)
{
	struct dtss_send message;
	struct cpp_effect send = { .call = call, .request = { .type = DTSS_REQUEST_SEND, .u.send = &message } };
	const struct hub_effect effect = { cpp_effect_request, &send, &send.stored.task };
	struct hub_problem problem;
	struct hub_job *job;
	int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	if (size_import(&message, sizeof message, given) < 0)
		return cpp_fail_about(call, DTSS_E_INVALID, "message");
	job = cpp_calling_job(node);
	if (job == NULL && (rc = cpp_check_unrecorded("a message to another store", call)) < 0)
		return rc;
	send.node = node;
	return cpp_leave(node, cpp_fail_problem(call, hub_job_send(job, &message, &effect, &problem), &problem));
}

/* ---- reading ---- */

int cpp_get(struct dtss_cpp_node *node, uint64_t id, struct cpp_task *ret_task, struct dtss_cpp_call *call)
{
	const struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task.v = id };

	return cpp_send(node, &request, ret_task, call);
}

/* Returns as hub_follow_ask() does. If a retry has been removed, the task before it counts. */
static int cpp_follow(struct dtss_cpp_node *node, uint64_t id, enum hub_goal goal, struct cpp_task *ret_task,
		      struct dtss_cpp_call *call)
{
	struct hub_follow follow = { .task = id, .goal = goal, .stops_at_success = 1, .awaits_revival = 1 };
	struct cpp_request request = { node->hub, call, ret_task, &follow, NULL };
	struct hub_ask ask = { .keep = cpp_keep_answer, .refused = cpp_keep_refusal, .owner = &request };
	const int rc = hub_follow_ask(node->hub, &follow, &ask);

	return rc == DTSS_E_NOT_FOUND && dtss_task_state_terminal(follow.state) ? HUB_ENDED : cpp_asked(&ask, rc, call);
}

int cpp_latest(struct dtss_cpp_node *node, uint64_t id, struct cpp_task *ret_task, struct dtss_cpp_call *call)
{
	const int rc = cpp_follow(node, id, HUB_GOAL_STATE, ret_task, call);

	return rc < 0 ? rc : 0;
}

int dtss_private_cpp_read(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	const int rc = cpp_enter(&node, call);
	struct cpp_task latest;

	return rc < 0 ? rc : cpp_leave(node, cpp_latest(node, task, &latest, call));
}

int cpp_read_result(struct dtss_cpp_node *node, uint64_t id, struct dtss_cpp_call *call)
{
	char *result;
	size_t len;
	int rc = cpp_fail_request(call, hub_optional_result(node->hub, id, &result, &len));

	if (rc == 0 && inputs_remove_zones(result, &len) < 0)
		rc = cpp_fail_about(call, DTSS_E_NOMEM, "");
	if (rc == 0 && call->on_value != NULL)
		call->on_value(call->ctx, result, len);
	free(result);
	return rc;
}

int cpp_result_of(struct dtss_cpp_node *node, const struct cpp_task *end, struct dtss_cpp_call *call)
{
	if (end->task.state != DTSS_TASK_SUCCEEDED)
		return cpp_fail_unsuccessful(node, end, call);
	return cpp_read_result(node, end->task.id, call);
}

/* ---- changing ---- */

int dtss_private_cpp_cancel(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	struct cpp_task latest;
	int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	rc = cpp_follow(node, task, HUB_GOAL_CANCEL, &latest, call);
	if (rc == HUB_ENDED) {
		rc = cpp_fail(call, DTSS_E_STATE, "task %" PRIu64 " has already finished, so it cannot be cancelled",
			      latest.task.id);
		call->reason = DTSS_REASON_TASK_FINISHED;
	}
	return cpp_leave(node, rc < 0 ? rc : 0);
}

int dtss_private_cpp_retry(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	struct cpp_task latest;
	const struct hub_task *found = &latest.task;
	int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	rc = cpp_latest(node, task, &latest, call);
	if (rc < 0)
		return cpp_leave(node, rc);
	if (found->id != task && found->state == DTSS_TASK_SUCCEEDED && found->retried_by == 0) {
		rc = cpp_fail(call, DTSS_E_STATE,
			      "task %" PRIu64 " has already been retried, and has succeeded as task %" PRIu64
			      "; to run it once more, retry that task",
			      task, found->id);
		call->reason = DTSS_REASON_TASK_SUCCEEDED;
	} else {
		const struct dtss_request request = { .type = DTSS_REQUEST_RETRY, .u.task.v = found->id };

		rc = cpp_send(node, &request, NULL, call);
	}
	return cpp_leave(node, rc);
}
