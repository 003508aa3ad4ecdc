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
	struct cpp_task *task;     /* receives the response to a DTSS_REQUEST_GET; or NULL */
	struct hub_follow *follow; /* chooses the requests; or NULL */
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

static int cpp_send(struct dtss_cpp_node *node, const struct dtss_request *sent, struct cpp_task *ret_task,
		    struct dtss_cpp_call *call)
{
	struct cpp_request request = { node->hub, call, ret_task, NULL };
	struct hub_warnings *warnings = NULL;
	struct hub_ask ask = { .request = *sent,
			       .keep = cpp_keep_answer,
			       .refused = cpp_keep_refusal,
			       .out = &call->conflict,
			       .warnings = call->on_warning != NULL ? &warnings : NULL,
			       .owner = &request };
	const int rc = hub_ask(node->hub, &ask, sent->type);

	for (size_t i = 0; rc == 0 && warnings != NULL && i < warnings->count; i++)
		call->on_warning(call->ctx, &warnings->all[i]);
	hub_warnings_free(warnings);
	return cpp_asked(&ask, rc, call);
}

int dtss_private_cpp_ask(struct dtss_cpp_node *node, const struct dtss_request *request, struct dtss_cpp_call *call)
{
	struct dtss_request copy;
	const int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	if (size_import(&copy, sizeof copy, request) < 0)
		return cpp_fail_about(call, DTSS_E_INVALID, "request");
	return cpp_leave(node, cpp_send(node, &copy, NULL, call));
}

/* ---- submitting ---- */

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

int dtss_private_cpp_submit(struct dtss_cpp_node *node, const struct dtss_task_spec *spec, const uint64_t *inputs,
			    size_t input_count, int detach, struct dtss_cpp_call *call)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SUBMIT, .u.submit = { spec, 1 } };
	const struct cpp_attempt *caller;
	int rc = cpp_enter(&node, call);

	if (rc < 0 || (input_count > 0 && (rc = cpp_check_references(spec, inputs, input_count, call)) < 0))
		return rc;
	request.submitter.detach = detach != 0;
	caller = cpp_calling_attempt(node);
	if (caller != NULL) {
		request.submitter.task.v = caller->view.task;
		request.submitter.fence = caller->view.fence;
	}
	rc = cpp_send(node, &request, NULL, call);
	if (rc < 0 && call->reason == DTSS_REASON_SUBMITS_ITSELF)
		cpp_append(call, "; to run it again, throw dtss::snooze or call attempt::snooze()");
	if (rc == DTSS_E_CONFLICT && call->conflict != 0)
		cpp_explain_conflict(node, spec, call);
	return cpp_leave(node, rc);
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
	struct cpp_request request = { node->hub, call, ret_task, &follow };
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
