/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "dtssd/api/job.h"
#include "dtssd/api/ref.h"
#include "dtssd/api/submitter.h"
#include "dtssd/durable/durable.h"

/*
 * POST /tasks/{id}/messages and POST /messages. Resolving a ref needs the exchange's state, so each phase reads the body again.
 */

struct sending {
	struct dtss_send send; /* Its strings point into body, and its value into the reader. */
	const char *ref;
	struct json_reader reader;
	json_t *body;
};

#define SEND(member) .name = #member, JSON_AT(struct sending, send.member), .kind = &kind_text, .min = 1
/* clang-format off */
#define MESSAGE_FIELDS \
	{ SEND(name), .flags = JSON_REQUIRED, .about = "The name under which the job receives the message" }, \
	{ .name = "value", .kind = &kind_args, .about = "Any JSON value of at most 64 KiB (default: null)" }, \
	{ SEND(key), .about = "Idempotency key: the job gets only one message with this key" }
/* clang-format on */

static const struct json_field message_fields[] = { MESSAGE_FIELDS };
const struct json_shape api_message = { JSON_SHAPE("Message", message_fields, struct sending) };

static const struct json_field addressed_fields[] = {
	MESSAGE_FIELDS,
	{ SEND(task_key), .about = "The idempotency key of the recipient" },
	{ SEND(queue), .about = "The queue of task_key (default: default)" },
	{ JSON_MEMBER(struct sending, ref), .kind = &kind_text, .min = 1,
	  .about = "Instead of task_key: the ref of the outbox row that has submitted the recipient" },
};
const struct json_shape api_addressed_message = { JSON_SHAPE("AddressedMessage", addressed_fields, struct sending) };

static const struct json_field sent_fields[] = {
	{ JSON_MEMBER(struct dtss_send_result, task), .kind = &kind_number, .max = DTSS_TASK_ID_MAX,
	  .flags = JSON_THERE, .about = "ID of the recipient, which is the newest retry of the addressed task" },
	{ .name = "repeated",
	  .kind = &kind_truth,
	  JSON_AT(struct dtss_send_result, is_repeat),
	  .flags = JSON_THERE,
	  .about = "The job already had a message with this key, so nothing was added" },
};
const struct json_shape api_message_sent = { JSON_SHAPE("MessageSent", sent_fields, struct dtss_send_result),
					     .tolerant = 1 };

static void sending_fini(struct sending *s)
{
	json_reader_fini(&s->reader);
	json_decref(s->body);
}

/* Reads the body into a zeroed s. Returns 0, or an error with s->reader.problem. Call sending_fini() in either case. */
static int sending_read(struct sending *s, const struct exchange *x)
{
	struct job_bytes value = { 0 };
	struct json_span text;
	char expected[64];
	int rc;

	s->body = json_read_text(&s->reader, x->body ? x->body : "", x->body_len);
	if (!s->body)
		return s->reader.problem.code;
	text = job_member_text(s->body, json_span_of(x->body, x->body_len), "value");
	rc = json_read(&s->reader, s->body, x->route->takes, s);
	if (rc == 0)
		rc = job_compact(&s->reader, text.at ? text : json_span_of("null", strlen("null")), &value);
	if (rc == 0 && value.len > DTSS_MESSAGE_VALUE_LEN_MAX) {
		snprintf(expected, sizeof expected, "a value of at most 64 KiB, not %zu bytes", value.len);
		return problem_field(&s->reader.problem, DTSS_E_TOO_BIG, "value", expected);
	}
	s->send.size = sizeof s->send;
	s->send.value = value.data;
	s->send.value_len = value.len;
	return rc;
}

/* Names the recipient as the request does. Returns 1 if the request names it by its key. */
static int describe_recipient(const struct exchange *x, char *text, size_t cap)
{
	struct sending s = { 0 };
	int is_by_key;

	if (x->route->handle == api_task_send)
		snprintf(text, cap, "task %.20s", x->segment);
	else if (sending_read(&s, x) != 0)
		snprintf(text, cap, "task");
	else if (s.ref)
		snprintf(text, cap, "task with ref %.40s", s.ref);
	else
		snprintf(text, cap, "task with key \"%.100s\" in queue %.100s", s.send.task_key,
			 s.send.queue ? s.send.queue : "default");
	is_by_key = s.send.task_key != NULL;
	sending_fini(&s);
	return is_by_key;
}

static void send_answered(struct exchange *x, const struct dtss_answer *answer)
{
	char recipient[PROBLEM_SENTENCE_MAX / 2];
	struct problem p = { 0 };
	int is_by_key;

	if (answer->result == 0) {
		reply_object(x, MHD_HTTP_OK, &api_message_sent, &answer->u.send);
		return;
	}
	is_by_key = describe_recipient(x, recipient, sizeof recipient);
	problem_of_answer(&p, x->server, answer, -1);
	if (p.reason == DTSS_REASON_TASK_FINISHED)
		reply_because(x, p.code, p.reason, "%s has already finished, so it cannot receive messages", recipient);
	else if (p.reason == DTSS_REASON_MAILBOX_FULL)
		reply_because(
			x, p.code, p.reason,
			"%s has reached the limit of 1 MiB of unread messages; send again when it has received some",
			recipient);
	else if (p.code == DTSS_E_NOT_FOUND && is_by_key && x->principal)
		reply_error(
			x, p.code,
			"you have no %s; send to the task of another owner by its ID (a task from a transaction belongs to " DTSS_TOKEN_OUTBOX
			")",
			recipient);
	else if (p.code == DTSS_E_NOT_FOUND && x->route->handle != api_task_send && x->principal)
		reply_error(x, p.code,
			    "the %s has been removed, or you need the token " DTSS_TOKEN_OUTBOX ", which owns it",
			    recipient);
	else
		reply_refusal(x, answer, recipient);
}

/* task is 0 if the body names the recipient by its key. */
static void send_to(struct exchange *x, dtss_task_id task)
{
	struct sending s = { .send.task = task };
	struct dtss_request request = { .type = DTSS_REQUEST_SEND, .u.send = &s.send };
	char step[SUBMITTER_STEP_CAP];

	if (sending_read(&s, x) != 0)
		reply_problem(x, &s.reader.problem);
	else if (submitter_read(x, &request.submitter, step) == 0)
		exchange_ask(x, &request, send_answered);
	sending_fini(&s);
}

void api_task_send(struct exchange *x)
{
	dtss_task_id task;

	if (exchange_task(x, &task) == 0)
		send_to(x, task);
}

void api_messages_send(struct exchange *x)
{
	struct sending s = { 0 };

	if (sending_read(&s, x) != 0)
		reply_problem(x, &s.reader.problem);
	else if (!s.send.task_key && !s.ref)
		reply_field(x, DTSS_E_INVALID, "task_key", "the idempotency key of the recipient, or else its ref");
	else if (s.ref && (s.send.task_key || s.send.queue))
		reply_field(x, DTSS_E_INVALID, "ref", "none, because the request has task_key or queue");
	else if (s.ref)
		ref_resolve(x, s.ref, send_to);
	else
		send_to(x, (dtss_task_id){ 0 });
	sending_fini(&s);
}
