/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "common/base64.h"
#include "common/json/json_payload.h"
#include "dtssd/api/job.h"
#include "dtssd/durable/durable.h"
#include "dtssd/durable/wording.h"
#include "dtssd/http/relay.h"
#include "dtssd/summary/summary.h"

/* GET /tasks/{id}/messages */

#define AWAITED_LISTED 100 /* IDs in one wait */

/* ---- a pending wait ---- */

struct shown_wait {
	struct dtss_pending_wait wait; /* Its jobs are NULL if there are none. */
	size_t listed_count;
	char text[WORDING_CAP];
};

#define WAIT(title, member) .name = (title), JSON_AT(struct shown_wait, wait.member)
static const struct json_field wait_fields[] = {
	{ WAIT("step", step), .kind = &kind_text, .flags = JSON_THERE,
	  .about = "Name of the step that will record it" },
	{ JSON_MEMBER(struct shown_wait, text), .kind = &kind_text, .flags = JSON_THERE | JSON_WITHIN,
	  .about = "What the job waits for, for people; jobs and deadline complete it" },
	{ WAIT("message_name", message_name), .kind = &kind_text, .about = "Name of the awaited message" },
	{ .name = "jobs",
	  .kind = &kind_numbers,
	  JSON_MANY(struct shown_wait, wait.jobs, listed_count),
	  .about = "The first 100 awaited jobs that have not finished" },
	{ WAIT("job_count", job_count), .kind = &kind_number, .about = "Number of all those jobs" },
	{ WAIT("since", since_ns), .kind = &kind_time_ms },
	{ WAIT("deadline", deadline_ns), .kind = &kind_time_ms, .about = "When the sleep ends or the wait times out" },
};
static const struct json_shape wait_shape = { JSON_SHAPE("PendingWait", wait_fields, struct shown_wait),
					      .tolerant = 1 };

/* ---- an unread message ---- */

struct shown_message {
	struct dtss_unread_message message;
	int has_value; /* It is wanted, and the caller may read it. */
	int is_quoted; /* gRPC carries JSON in a string. */
	char preview[WORDING_PREVIEW_CAP];
};

/* Writes value if it is JSON, without rounding its numbers, and otherwise the next field, value_base64. */
static void value_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct shown_message *shown = base;
	const char *value = shown->message.value;
	const size_t len = shown->message.value_len;
	json_t *json;
	char *copy;

	if (!shown->has_value)
		return;
	json = memchr(value, 0, len) ?
		       NULL :
		       json_loadb(value, len, JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
	copy = calloc(BASE64_LEN(len) + 1, 1);
	text_key(t, json ? field->name : field[1].name);
	if (!copy)
		text_fail(t);
	else if (!json)
		text_string(t, base64_encode(copy, value, len, BASE64_STANDARD));
	else if (shown->is_quoted)
		text_string(t, memcpy(copy, value, len));
	else
		text_json(t, value, len);
	json_decref(json);
	free(copy);
}

static void nothing_write(struct text *t, const struct json_field *field, const void *base)
{
	(void)t, (void)field, (void)base;
}

#define MESSAGE(title, member) .name = (title), JSON_AT(struct shown_message, message.member)
static const struct json_field message_fields[] = {
	{ MESSAGE("number", number), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "It counts the job's messages from 1" },
	{ MESSAGE("name", name), .kind = &kind_text, .flags = JSON_THERE },
	{ MESSAGE("sent", sent_ns), .kind = &kind_time_ms },
	{ .name = "value", .kind = &kind_args, .write = value_write, .about = "Any JSON value; absent for a reader" },
	{ .name = "value_base64", .kind = &kind_text, .write = nothing_write, .about = "A value that is not JSON" },
	{ JSON_MEMBER(struct shown_message, preview), .kind = &kind_text, .flags = JSON_WITHIN,
	  .about = "The first 200 bytes of a value that is text, for people" },
};
static const struct json_shape message_shape = { JSON_SHAPE("UnreadMessage", message_fields, struct shown_message),
						 .tolerant = 1 };

/* ---- the mailbox ---- */

struct query {
	uint64_t limit;
	uint32_t wants_values;
};

static const char *const choice_names[] = { "no", "yes" };
static const struct json_words choices = { choice_names, 0, 2 };
static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct query, limit), .kind = &kind_number, .min = 1, .max = DTSS_MAILBOX_BYTES_MAX,
	  .about = "Return only this many of the oldest messages (default: all)" },
	{ .name = "values",
	  .kind = &kind_word,
	  JSON_AT(struct query, wants_values),
	  .words = &choices,
	  .about = "no: return only the preview of each value (default: yes)" },
};
const struct json_shape api_mailbox_query = { JSON_SHAPE("MailboxQuery", query_fields, struct query) };

struct shown_mailbox {
	const struct dtss_mailbox *mailbox;
	uint64_t omitted;
	int wants_values, is_quoted;
};

static void waits_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_mailbox *mailbox = ((const struct shown_mailbox *)base)->mailbox;

	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < mailbox->wait_count; i++) {
		struct shown_wait shown = { .wait = mailbox->waits[i] };

		shown.listed_count = shown.wait.job_count < AWAITED_LISTED ? shown.wait.job_count : AWAITED_LISTED;
		if (shown.listed_count == 0)
			shown.wait.jobs = NULL;
		wording_of_wait(&shown.wait, shown.text);
		json_write(t, &wait_shape, &shown);
	}
	text_close(t, ']');
}

static void messages_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct shown_mailbox *all = base;

	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < all->mailbox->message_count - all->omitted; i++) {
		const struct dtss_unread_message *message = &all->mailbox->messages[i];
		struct shown_message shown = { .message = *message, .is_quoted = all->is_quoted };

		shown.has_value = all->wants_values && message->value && message->value_len > 0;
		if (message->value &&
		    !json_payload_readable(shown.preview, sizeof shown.preview, message->value, message->value_len))
			shown.preview[0] = '\0';
		json_write(t, &message_shape, &shown);
	}
	text_close(t, ']');
}

static const struct json_field mailbox_fields[] = {
	{ .name = "waits",
	  .kind = &kind_objects,
	  .write = waits_write,
	  .flags = JSON_THERE,
	  .of = &wait_shape,
	  .about = "The pending waits, oldest first" },
	{ .name = "messages",
	  .kind = &kind_objects,
	  .write = messages_write,
	  .flags = JSON_THERE,
	  .of = &message_shape,
	  .about = "The unread messages, oldest first" },
	{ JSON_MEMBER(struct shown_mailbox, omitted), .kind = &kind_number,
	  .about = "With limit: the number of further unread messages" },
};
const struct json_shape api_mailbox = { JSON_SHAPE("Mailbox", mailbox_fields, struct shown_mailbox), .tolerant = 1 };

static void mailbox_answered(struct exchange *x, const struct dtss_answer *answer)
{
	static const struct dtss_mailbox empty = { .size = sizeof empty };
	/* compat 0.9: its tasks have no waits and no messages. */
	const int is_in_older_cell = dtss_node_answer_reason(x->server->node, answer) == DTSS_REASON_CELL_OUTDATED;
	const struct query *query = x->state;
	struct shown_mailbox shown = { .wants_values = query->wants_values != 0 };

	if (answer->result != 0 && !is_in_older_cell) {
		refuse_task(x, answer);
		return;
	}
	shown.mailbox = is_in_older_cell ? &empty : answer->u.mailbox;
	shown.is_quoted = x->relay && !x->relay->is_http;
	if (shown.mailbox->message_count > query->limit)
		shown.omitted = shown.mailbox->message_count - query->limit;
	reply_object(x, MHD_HTTP_OK, &api_mailbox, &shown);
}

void api_task_mailbox(struct exchange *x)
{
	struct query *query = exchange_state(x, sizeof *query, free);

	if (!query)
		return;
	*query = (struct query){ .limit = UINT64_MAX, .wants_values = 1 };
	if (exchange_query(x, query) == 0)
		ask_task(x, DTSS_REQUEST_MAILBOX, mailbox_answered);
}
