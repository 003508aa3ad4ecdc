/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/api/past.h"
#include "dtssd/lists/relatives.h"
#include "dtssd/relay/proxy.h"
#include "dtssd/http/warnings.h"

/* ---- one task ---- */

void refuse_task(struct exchange *x, const struct dtss_answer *answer)
{
	struct problem p = { 0 };
	char what[64];

	snprintf(what, sizeof what, "task %.20s", x->segment);
	if (answer->result != DTSS_E_STATE || problem_is_about_run(answer)) {
		reply_refusal(x, answer, what);
		return;
	}
	problem_of_answer(&p, x->server, answer, -1);
	if (p.reason == DTSS_REASON_TASK_UNFINISHED)
		snprintf(p.sentence, sizeof p.sentence, "%s has not finished", what);
	else if (p.reason == DTSS_REASON_TASK_FINISHED)
		snprintf(p.sentence, sizeof p.sentence, "%s has already finished", what);
	else if (p.reason == DTSS_REASON_TASK_SUCCEEDED)
		snprintf(p.sentence, sizeof p.sentence, "%s or its latest retry has already succeeded", what);
	else if (p.reason == DTSS_REASON_TASK_RETRIED)
		snprintf(p.sentence, sizeof p.sentence, "%s was already retried; you can only change %s", what,
			 p.expected);
	else if (p.reason == DTSS_REASON_TIMEOUT_FIXED)
		snprintf(p.sentence, sizeof p.sentence, "%s keeps its time limit: expected %s", what, p.expected);
	else if (strcmp(p.field, "state") == 0)
		snprintf(p.sentence, sizeof p.sentence, "%s is not %s", what, p.expected);
	else if (p.expected[0] && strcmp(p.field, DTSS_CELL_FIELD) != 0)
		snprintf(p.sentence, sizeof p.sentence, "%s: expected %s", what, p.expected);
	reply_problem(x, &p);
}

void reply_task(struct exchange *x, unsigned status, const struct dtss_answer *answer)
{
	struct json_shown shown = shown_task(x, answer->result == 0 ? answer->u.task : NULL, 0);

	shown.with_payload = 1;
	warnings_attach(x, 0, &shown);
	if (answer->result != 0)
		refuse_task(x, answer);
	else
		reply_object(x, status, &json_task_view, &shown);
}

static void get_answered(struct exchange *x, const struct dtss_answer *answer)
{
	reply_task(x, MHD_HTTP_OK, answer);
}

void ask_task(struct exchange *x, uint32_t type, answered_fn *answered)
{
	struct dtss_request request = { .type = type };

	if (exchange_task(x, &request.u.task) == 0)
		exchange_ask(x, &request, answered);
}

void api_task_get(struct exchange *x)
{
	ask_task(x, DTSS_REQUEST_GET, get_answered);
}

static void explain_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct json_explained explained = { .why = answer->u.explanation, .links = shown_task(x, NULL, 0).links };

	if (answer->result != 0)
		refuse_task(x, answer);
	else if (exchange_task(x, &explained.task) == 0)
		reply_object(x, MHD_HTTP_OK, &json_explained, &explained);
}

static const struct json_field explain_fields[] = {
	{ .name = "at",
	  .kind = &kind_number,
	  .size = sizeof(uint64_t),
	  .min = 1,
	  .max = JSON_INTEGER_MAX,
	  .about = "Explain the task as it was just after the event with this sequence number (default: now)" },
};
const struct json_shape api_explain_query = { JSON_SHAPE("ExplainQuery", explain_fields, uint64_t) };

void api_task_explain(struct exchange *x)
{
	dtss_task_id id;
	uint64_t at = 0;

	if (exchange_query(x, &at) != 0)
		return;
	if (at == 0)
		ask_task(x, DTSS_REQUEST_EXPLAIN, explain_answered);
	else if (!rule_refuses(x, ROUTE_RULE_ALL_QUEUES) && /* A trace is not filtered. */
		 exchange_task(x, &id) == 0 && !proxy_task(x, id))
		past_explain(x, id.v, at);
}

/* The engine holds no task of that id: it has ended, or there never was one. */
static void ended_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_task(x, answer);
	else
		reply_because(x, DTSS_E_STATE, DTSS_REASON_TASK_FINISHED, "task %s has already finished (state: %s)",
			      x->segment, dtss_task_state_name(answer->u.task->state));
}

/* After cancel, hold and release comes the task as it is now. */
static void verb_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET };

	if (answer->result != 0 && answer->result != DTSS_E_NOT_FOUND)
		refuse_task(x, answer);
	else if (exchange_task(x, &request.u.task) == 0)
		exchange_ask(x, &request, answer->result == 0 ? get_answered : ended_answered);
}

/* ---- a cancellation, and its dry run ---- */

static const char *const dry_run_names[] = { "no", "yes" };
static const struct json_words dry_run_words = { dry_run_names, 0, 2 };
static const struct json_field cancel_fields[] = {
	{ .name = "dry_run",
	  .kind = &kind_word,
	  .words = &dry_run_words,
	  .size = sizeof(uint32_t),
	  .about = "Set to yes to count the task's unfinished descendants without cancelling anything" },
};
const struct json_shape api_cancel_query = { JSON_SHAPE("CancelQuery", cancel_fields, uint32_t) };

static void dry_run_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const struct json_descendants *descendants = x->state;
	const int reaches_nothing = descendants->count == 0 && !descendants->is_partial;
	struct json_shown shown;

	if (answer->result != 0 || (dtss_task_state_terminal(answer->u.task->state) && reaches_nothing)) {
		ended_answered(x, answer);
		return;
	}
	shown = shown_task(x, answer->u.task, 0);
	shown.descendants = *descendants;
	reply_object(x, MHD_HTTP_OK, &json_task_view, &shown);
}

static void dry_run_counted(struct exchange *x, struct json_descendants counted)
{
	struct json_descendants *descendants = exchange_state(x, sizeof *descendants, free);

	if (!descendants)
		return;
	*descendants = counted;
	ask_task(x, DTSS_REQUEST_GET, dry_run_answered);
}

/* The descendants of a job with an unfinished retry belong to that retry, so an earlier try cannot cancel them. */
static void dry_run_count(struct exchange *x, const struct dtss_answer *answer)
{
	const struct json_shown shown = shown_task(x, answer->result == 0 ? answer->u.task : NULL, 0);
	struct dtss_request retry = { .type = DTSS_REQUEST_GET, .u.task = shown.links.retried_by };
	dtss_task_id named;

	if (exchange_task(x, &named) != 0)
		return;
	if (!shown.task)
		refuse_task(x, answer);
	else if (retry.u.task.v != 0)
		exchange_ask(x, &retry, dry_run_count);
	else if (shown.task->id.v != named.v && !dtss_task_state_terminal(shown.task->state))
		ask_task(x, DTSS_REQUEST_GET, ended_answered);
	else
		relatives_count_below_task(x, shown.task, dry_run_counted);
}

static void dry_run_found(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_task(x, answer);
	else if (!dtss_principal_may_task(x->principal, DTSS_RIGHT_CONTROL, answer->u.task))
		reply_error(x, DTSS_E_DENIED, "permission denied: the caller may not cancel task %s", x->segment);
	else
		dry_run_count(x, answer);
}

/* An empty parameter reads as absent, which would turn a dry run into a cancellation. */
static enum MHD_Result refuse_empty_dry_run(void *x, enum MHD_ValueKind kind, const char *name, const char *value)
{
	(void)kind;
	if (strcmp(name, "dry_run") != 0 || (value && value[0]))
		return MHD_YES;
	reply_field(x, DTSS_E_INVALID, name, "yes or no");
	return MHD_NO;
}

void api_task_cancel(struct exchange *x)
{
	uint32_t dry_run = 0;

	exchange_each(x, MHD_GET_ARGUMENT_KIND, refuse_empty_dry_run, x);
	if (x->status || exchange_query(x, &dry_run) != 0)
		return;
	if (dry_run)
		ask_task(x, DTSS_REQUEST_GET, dry_run_found);
	else
		ask_task(x, DTSS_REQUEST_CANCEL, verb_answered);
}

/* ---- the other operations ---- */

void api_task_hold(struct exchange *x)
{
	ask_task(x, DTSS_REQUEST_HOLD, verb_answered);
}

void api_task_release(struct exchange *x)
{
	ask_task(x, DTSS_REQUEST_RELEASE, verb_answered);
}

void api_task_promote(struct exchange *x)
{
	ask_task(x, DTSS_REQUEST_PROMOTE, verb_answered);
}

static const struct json_field priority_fields[] = {
	{ .name = "priority",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_request, u.priority.value),
	  .min = INT32_MIN,
	  .max = INT32_MAX,
	  .flags = JSON_REQUIRED,
	  .about = "The new priority, at most the queue's max_priority; a higher one runs first" },
};
const struct json_shape api_priority = { JSON_SHAPE("Priority", priority_fields, struct dtss_request) };

/* The task's ID is the first member of the request's body. */
static void change_send(struct exchange *x, void *base)
{
	struct dtss_request *request = base;

	if (exchange_task(x, &request->u.task) == 0)
		exchange_ask(x, request, verb_answered);
}

void api_task_priority(struct exchange *x)
{
	exchange_body(x, &(struct dtss_request){ .type = DTSS_REQUEST_PRIORITY }, change_send);
}

static const struct json_field timeout_fields[] = {
	{ .name = "timeout_ms",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_request, u.timeout.ms),
	  .min = 1,
	  .max = DTSS_DURATION_MS_MAX,
	  .flags = JSON_REQUIRED,
	  .about = "The new time limit of each attempt, counted from its start; at most the queue's max_timeout_ms" },
};
const struct json_shape api_timeout = { JSON_SHAPE("Timeout", timeout_fields, struct dtss_request) };

void api_task_timeout(struct exchange *x)
{
	exchange_body(x, &(struct dtss_request){ .type = DTSS_REQUEST_TIMEOUT }, change_send);
}

static const struct json_field removed_fields[] = {
	{ .name = "id", .kind = &kind_number, .size = sizeof(dtss_task_id), .flags = JSON_THERE },
};
const struct json_shape api_task_removed = { JSON_SHAPE("RemovedTask", removed_fields, dtss_task_id), .tolerant = 1 };

/* It could not be removed. */
static void live_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_task(x, answer);
	else if (dtss_task_state_terminal(answer->u.task->state))
		reply_error(x, DTSS_E_STATE, "task %s is %s, but one of its processes may still be running", x->segment,
			    dtss_task_state_name(answer->u.task->state));
	else
		reply_because(x, DTSS_E_STATE, DTSS_REASON_TASK_UNFINISHED, "task %s has not finished (state: %s)",
			      x->segment, dtss_task_state_name(answer->u.task->state));
}

static void remove_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET };

	if (answer->result != 0 && answer->result != DTSS_E_STATE)
		refuse_task(x, answer);
	else if (exchange_task(x, &request.u.task) != 0)
		return;
	else if (answer->result != 0)
		exchange_ask(x, &request, live_answered);
	else
		reply_object(x, MHD_HTTP_OK, &api_task_removed, &request.u.task);
}

void api_task_remove(struct exchange *x)
{
	ask_task(x, DTSS_REQUEST_REMOVE, remove_answered);
}
