/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/api/job.h"
#include "dtssd/api/submitter.h"
#include "dtssd/durable/durable.h"

/* POST /tasks/{id}/messages and POST /messages */

struct sending {
	struct dtss_send send; /* Its strings point into body, and its value into the reader. */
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

static void sending_free(void *state)
{
	struct sending *s = state;

	json_reader_fini(&s->reader);
	json_decref(s->body);
	free(s);
}

/* Reads the body into s->send. Returns 0, or an error with s->reader.problem. */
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

/* Returns the exchange's state, or NULL after an error response. */
static struct sending *sending_begin(struct exchange *x)
{
	struct sending *s = exchange_state(x, sizeof *s, sending_free);

	if (!s || sending_read(s, x) == 0)
		return s;
	reply_problem(x, &s->reader.problem);
	return NULL;
}

static void send_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_send *send = &((const struct sending *)x->state)->send;
	char recipient[PROBLEM_SENTENCE_MAX / 2];
	struct problem p = { 0 };

	if (answer->result == 0) {
		reply_object(x, MHD_HTTP_OK, &api_message_sent, &answer->u.send);
		return;
	}
	if (send->task_key)
		snprintf(recipient, sizeof recipient, "task with key \"%.100s\" in queue %.100s", send->task_key,
			 send->queue ? send->queue : "default");
	else
		snprintf(recipient, sizeof recipient, "task %llu", (unsigned long long)send->task.v);
	problem_of_answer(&p, x->server, answer, -1);
	if (p.reason == DTSS_REASON_TASK_FINISHED)
		reply_because(x, p.code, p.reason, "%s has already finished, so it cannot receive messages", recipient);
	else if (p.reason == DTSS_REASON_MAILBOX_FULL)
		reply_because(
			x, p.code, p.reason,
			"%s has reached the limit of 1 MiB of unread messages; send again when it has received some",
			recipient);
	else
		reply_refusal(x, answer, recipient);
}

static void send_ask(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_SEND, .u.send = &((struct sending *)x->state)->send };
	char step[SUBMITTER_STEP_CAP];

	if (submitter_read(x, &request.submitter, step) == 0)
		exchange_ask(x, &request, send_answered);
}

void api_task_send(struct exchange *x)
{
	struct sending *s = sending_begin(x);

	if (s && exchange_task(x, &s->send.task) == 0)
		send_ask(x);
}

void api_messages_send(struct exchange *x)
{
	const struct sending *s = sending_begin(x);

	if (!s)
		return;
	if (!s->send.task_key)
		reply_field(x, DTSS_E_INVALID, "task_key", "the idempotency key of the recipient");
	else
		send_ask(x);
}
