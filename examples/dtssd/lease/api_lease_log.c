/* SPDX-License-Identifier: MIT */
/*
 * POST /leases/{lease}/log appends log text or emitted values. The client returns the offset of the previous response, and a store
 * skips the bytes that it has. A repeated request therefore stores nothing twice, even under a new leader.
 */
#include "dtssd/lease/api_lease.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/lease/call.h"

struct log_call {
	dtss_task_id task;
	uint64_t fence;
	uint32_t stream;
	uint64_t end; /* the offset after the request's data */
};

struct log_body {
	const char *log;
	uint64_t offset;
};

/* As with kind_args, the values are taken from the text of the body, so that no number is rounded. */
static int value_list_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	(void)field;
	(void)base;
	return json_is_array(value) ? 0 : json_expected(r, DTSS_E_INVALID, "an array");
}

static json_t *value_list_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:{}}", "type", "array", "items");
}

static const struct json_kind kind_value_list = { .read = value_list_read, .describe = value_list_describe };

static const struct json_field log_fields[] = {
	{ JSON_MEMBER(struct log_body, log), .kind = &kind_text, .about = "Lines for the job's standard error" },
	{ .name = "values", .kind = &kind_value_list, .about = "Instead of log: the values that the job emits" },
	{ JSON_MEMBER(struct log_body, offset), .kind = &kind_number, .max = DTSS_LOG_STREAM_MAX,
	  .flags = JSON_REQUIRED,
	  .about = "0 at first, and then the offset in the latest response to a request of the same kind" },
};
const struct json_shape api_lease_log = { JSON_SHAPE("LeaseLog", log_fields, struct log_body) };

static const struct json_field stored_fields[] = {
	{ JSON_MEMBER(struct log_body, offset), .kind = &kind_number, .max = DTSS_LOG_STREAM_MAX, .flags = JSON_THERE,
	  .about = "The offset for the next request of the same kind" },
};
const struct json_shape api_lease_log_stored = { JSON_SHAPE("LeaseLogStored", stored_fields, struct log_body),
						 .tolerant = 1 };

static int log_refuse(struct json_reader *r, int code, const char *field, const char *expected)
{
	(void)json_path_push(r, field, -1);
	return json_expected(r, code, expected);
}

/* Adds each of the count values of the array as a line of compact JSON. */
static int values_add(struct json_reader *r, struct json_span array, size_t count, struct text *lines)
{
	struct json_span rest = job_inside(array, '[');

	for (size_t i = 0; i < count; i++) {
		const size_t start = lines->len;

		for (struct json_span value = job_next_item(&rest); value.at < value.end;) {
			const struct json_span token = json_next_token(&value);

			text_add(lines, token.at, json_span_len(token));
		}
		if (!lines->failed && lines->len - start > DTSS_EMIT_LEN_MAX)
			return log_refuse(r, DTSS_E_TOO_BIG, "values", "values of at most 64 KiB each");
		text_add(lines, "\n", 1);
	}
	return 0;
}

/* Adds the data of the request to lines. Returns 0, or an error that is in the reader's problem. */
static int log_lines_read(const struct exchange *x, struct json_reader *r, json_t *json, const char *log,
			  struct text *lines)
{
	const json_t *values = json_object_get(json, "values");
	int rc = 0;

	if (log && values)
		return log_refuse(r, DTSS_E_INVALID, "values", "none, because log is given");
	if (!log && !values)
		return log_refuse(r, DTSS_E_INVALID, "values", "an array, unless log is given");
	if (values) {
		rc = values_add(r, job_member_text(json, json_span_of(x->body, x->body_len), "values"),
				json_array_size(values), lines);
	} else if (*log) {
		text_add(lines, log, strlen(log));
		text_add(lines, "\n", log[strlen(log) - 1] != '\n');
	}
	if (rc == 0 && lines->len > DTSS_LOG_CHUNK_MAX)
		return log_refuse(r, DTSS_E_TOO_BIG, log ? "log" : "values", "at most 1 MiB; send several requests");
	return rc;
}

/* The outcome needs the end of the log, after which its error goes, and reports the loss of values as a warning. */
static void log_note_answer(const struct exchange *x, const struct log_call *c, const struct dtss_answer *answer)
{
	const int is_refused = reply_status_of(answer->result) == MHD_HTTP_BAD_REQUEST;
	struct lease_output *output;
	struct problem p = { 0 };
	struct holding h;

	if (!leases_identity(x->server) || !proxy_find(x, c->task, c->fence, &h) || !h.is_live)
		return;
	output = proxy_output(h.proxy, c->fence);
	if (c->stream == DTSS_LOG_STDERR && answer->result == 0 && c->end > output->log_end)
		output->log_end = c->end;
	if (c->stream == DTSS_LOG_VALUES && is_refused) {
		problem_of_answer(&p, x->server, answer, -1);
		output->values_refusal = p.reason ? p.reason : DTSS_REASON_OF_ERROR(p.code);
	}
}

static void log_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const struct log_call *c = x->state;

	log_note_answer(x, c, answer);
	if (x->status)
		return;
	if (answer->result == 0)
		reply_object(x, MHD_HTTP_OK, &api_lease_log_stored, &(struct log_body){ .offset = c->end });
	else if (answer->result == DTSS_E_FENCED)
		lease_refuse_ended(x, c->task, c->fence);
	else if (answer->result == DTSS_E_OFFSET)
		reply_field(x, DTSS_E_OFFSET, "offset", "0, or the offset in the latest response of the same kind");
	else
		reply_refusal(x, answer, NULL);
}

static void log_send(struct exchange *x, const struct log_body *body, const struct text *lines)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_APPEND };
	struct log_call *c = exchange_state(x, sizeof *c, free);
	struct holding h;

	if (!c || lease_find_live(x, &c->task, &c->fence, &h) != 0)
		return;
	proxy_heard(h.proxy);
	proxy_start(h.proxy, c->fence);
	c->stream = body->log ? DTSS_LOG_STDERR : DTSS_LOG_VALUES;
	c->end = body->offset + lines->len;
	request.u.log_append.task = c->task;
	request.u.log_append.chunk = (struct dtss_log_chunk){
		.fence = c->fence, .stream = c->stream, .offset = body->offset, .data = lines->bytes, .len = lines->len
	};
	exchange_ask(x, &request, log_answered);
}

void api_lease_log_append(struct exchange *x)
{
	struct json_reader reader = { 0 };
	struct log_body body = { 0 };
	struct text lines = { 0 };
	json_t *json = json_read_text(&reader, x->body ? x->body : "", x->body_len);

	if (!json || json_read(&reader, json, &api_lease_log, &body) != 0 ||
	    log_lines_read(x, &reader, json, body.log, &lines) != 0)
		reply_problem(x, &reader.problem);
	else if (lines.failed)
		reply_nomem(x);
	else
		log_send(x, &body, &lines);
	text_fini(&lines);
	json_reader_fini(&reader);
	json_decref(json);
	exchange_drop_body(x);
}
