/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_retry.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/api/arguments.h"

/* ---- a plain retry ---- */

static void retried_answered(struct exchange *x, const struct dtss_answer *answer)
{
	reply_task(x, MHD_HTTP_CREATED, answer);
}

static void known_answered(struct exchange *x, const struct dtss_answer *answer)
{
	reply_task(x, MHD_HTTP_OK, answer);
}

/* 200 when it was retried before, as for a key that is known. */
static void retry_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = answer->u.retry };
	int known = shown_task(x, NULL, 0).links.known != 0;

	if (answer->result == DTSS_E_NOT_FOUND && strcmp(answer->problem.field, "after") == 0)
		reply_error(x, DTSS_E_NOT_FOUND,
			    "cannot retry task %s: one of its dependencies was removed; submit it as a new task",
			    x->segment);
	else if (answer->result != 0)
		refuse_task(x, answer);
	else
		exchange_ask(x, &request, known ? known_answered : retried_answered);
}

/* Returns the request's body if it has arguments, and otherwise NULL. */
static json_t *body_with_args(const struct exchange *x)
{
	struct json_reader r = { 0 };
	json_t *body = x->body ? json_read_text(&r, x->body, x->body_len) : NULL;
	const json_t *args = json_object_get(body, "args");
	const int is_container = json_is_object(args) || json_is_array(args);

	json_reader_fini(&r);
	if (is_container ? json_object_size(args) + json_array_size(args) > 0 : args && !json_is_null(args))
		return body;
	json_decref(body);
	return NULL;
}

static void echo_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_task(x, answer);
	else if (answer->u.task->spec->payload_len == 0 ||
		 arguments_equal(answer->u.task->spec, json_object_get(x->state, "args")))
		ask_task(x, DTSS_REQUEST_RETRY, retry_answered);
	else
		reply_field(x, DTSS_E_INVALID, "args",
			    "the job's own arguments; to change them, use POST /api/v2/tasks/ID/retry-with");
}

static void release_body(void *body)
{
	json_decref(body);
}

/* Some clients send the task back as the body. Other arguments in it must not be ignored. */
void api_task_retry(struct exchange *x)
{
	x->state = body_with_args(x);
	x->release = release_body;
	ask_task(x, x->state ? DTSS_REQUEST_GET : DTSS_REQUEST_RETRY, x->state ? echo_answered : retry_answered);
}

/* ---- a mark ---- */

struct mark {
	uint32_t state;
	const char *reason;
};
static const char *const mark_names[] = { "succeeded" };
static const struct json_words mark_states = { mark_names, 0, 1 };
static const struct json_field mark_fields[] = {
	{ JSON_MEMBER(struct mark, state), .kind = &kind_word, .words = &mark_states, .flags = JSON_REQUIRED },
	{ JSON_MEMBER(struct mark, reason), .kind = &kind_text,
	  .about = "Why the task counts as succeeded, in at most 255 bytes; it is shown with the task" },
};
const struct json_shape api_mark = { JSON_SHAPE("Mark", mark_fields, struct mark) };

static void mark_send(struct exchange *x, void *base)
{
	struct dtss_request request = { .type = DTSS_REQUEST_RETRY, .mark = ((const struct mark *)base)->reason };

	if (exchange_task(x, &request.u.task) == 0)
		exchange_ask(x, &request, retry_answered);
}

void api_task_mark(struct exchange *x)
{
	exchange_body(x, &(struct mark){ .reason = "" }, mark_send);
}

/* ---- a retry with changes: it reads the task and its steps first, if it has new arguments ---- */

/* Only a command's step can be partly uploaded, and it is shorter than this. So these bytes show whether there is a step. */
#define STEPS_PROBE_LEN ((size_t)2 * DTSS_STEP_VALUE_LEN_MAX)

struct change {
	struct dtss_retry_change change;
	const struct dtss_pair *set;
	size_t set_count;
	struct arguments_edit edit;
	struct json_reader reader;
	json_t *body, *args;
	struct json_span args_text; /* in the request's body */
};

static const char *const steps_names[] = { [DTSS_STEPS_KEEP] = "keep", [DTSS_STEPS_REPEAT] = "repeat" };
static const struct json_words steps_words = { steps_names, DTSS_STEPS_KEEP, DTSS_STEPS_REPEAT + 1 };

#define CHANGE(member) .name = #member, JSON_AT(struct change, change.member)
static const struct json_field change_fields[] = {
	{ .name = "args", .kind = &kind_args, .about = "The new arguments of a function job: any JSON value" },
	{ .name = "set",
	  .kind = &kind_pairs,
	  JSON_MANY(struct change, set, set_count),
	  .about = "New values of some arguments. Each text is a string if the old value was one, and otherwise JSON" },
	{ CHANGE(timeout_ms), .kind = &kind_number, .min = 1, .max = DTSS_DURATION_MS_MAX },
	{ CHANGE(attempts_max), .kind = &kind_number, .min = 1, .max = DTSS_ATTEMPTS_MAX },
	{ .name = "resources",
	  .kind = &kind_resources,
	  JSON_MANY(struct change, change.resources, change.resource_count),
	  .about = "New amounts, such as cpu and memory; the task keeps its other resources" },
	{ CHANGE(steps), .kind = &kind_word, .words = &steps_words,
	  .about = "Whether completed steps count for the retry; required with new arguments if there are any" },
};
const struct json_shape api_retry_change = { JSON_SHAPE("RetryChange", change_fields, struct change) };

static void change_free(void *state)
{
	struct change *c = state;

	json_reader_fini(&c->reader);
	json_decref(c->args);
	json_decref(c->body);
	free(c);
}

static void change_ask(struct exchange *x)
{
	struct change *c = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_RETRY, .change = &c->change };

	c->change.size = sizeof c->change;
	if (exchange_task(x, &request.u.task) == 0)
		exchange_ask(x, &request, retry_answered);
}

static void change_steps_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct dtss_step_record record = { .size = sizeof record };
	size_t used;

	if (answer->u.log.len == STEPS_PROBE_LEN ||
	    dtss_step_record_decode(answer->u.log.data, answer->u.log.len, &record, &used) == 0)
		reply_because(
			x, DTSS_E_STATE, DTSS_REASON_TASK_HAS_STEPS,
			"task %s has completed steps with its old arguments; choose whether to keep or repeat them",
			x->segment);
	else
		change_ask(x);
}

/* Returns 1 if the retry would inherit steps. The node refuses an unfinished or retried task for a better reason. */
static int may_inherit_steps(const struct json_shown *shown)
{
	return dtss_task_state_terminal(shown->task->state) && shown->task->state != DTSS_TASK_SUCCEEDED &&
	       shown->links.retried_by.v == 0;
}

static void change_task_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct dtss_request steps = { .type = DTSS_REQUEST_LOG_READ };
	struct change *c = x->state;
	struct json_shown shown;

	if (answer->result != 0) {
		refuse_task(x, answer);
		return;
	}
	shown = shown_task(x, answer->u.task, 0);
	if ((c->args ? arguments_replace(&c->reader, shown.task->spec, c->args, c->args_text, &c->edit) :
		       arguments_set(&c->reader, shown.task->spec, c->set, c->set_count, &c->edit)) != 0) {
		reply_problem(x, &c->reader.problem);
		return;
	}
	c->change.payload = c->edit.payload.data;
	c->change.payload_len = c->edit.payload.len;
	c->change.changed_names = c->edit.names;
	steps.u.log_read.task = shown.task->id;
	steps.u.log_read.chunk.stream = DTSS_LOG_STEPS;
	steps.u.log_read.chunk.len = STEPS_PROBE_LEN;
	if (c->change.steps == DTSS_STEPS_DEFAULT && may_inherit_steps(&shown))
		exchange_fetch(x, &steps, change_steps_answered);
	else
		change_ask(x);
}

void api_task_retry_with(struct exchange *x)
{
	struct change *c = exchange_state(x, sizeof *c, change_free);

	if (!c)
		return;
	c->body = json_read_text(&c->reader, x->body ? x->body : "", x->body_len);
	c->args = json_incref(json_object_get(c->body, "args")); /* json_read() would remove a null. */
	c->args_text = job_member_text(c->body, json_span_of(x->body, x->body_len), "args");
	if (!c->body || json_read(&c->reader, c->body, &api_retry_change, c) != 0)
		reply_problem(x, &c->reader.problem);
	else if (c->args && c->set_count > 0)
		reply_field(x, DTSS_E_INVALID, "set", "none, because args replaces all arguments");
	else if (c->args || c->set_count > 0)
		ask_task(x, DTSS_REQUEST_GET, change_task_answered);
	else
		change_ask(x);
}

/* ---- the arguments ---- */

static void args_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_task(x, answer);
	else
		reply_bytes(x, MHD_HTTP_OK, answer->u.task->spec->payload, answer->u.task->spec->payload_len);
}

void api_task_args(struct exchange *x)
{
	ask_task(x, DTSS_REQUEST_GET, args_answered);
}
