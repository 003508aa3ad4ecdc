/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdlib.h>

/*
 * What a task reads, from whoever submitted it to the agent that runs it:
 *
 *	POST tasks/ID/input ──► LOG_APPEND input ──end=1──► LOG_APPEND its end        each attempt begins with the first byte
 *	                                │
 *	POST workers/NAME/input ──► ended? ──► LOG_READ ──bytes──► 200
 *	                 ▲                         ├─ none, ended ──► 204
 *	                 └── news of the task ◄────┴─ none ──► wait, at most INPUT_WAIT_MS, then 200 without any
 */

/* ---- what comes ---- */

struct query {
	uint64_t offset;
	uint32_t end;
};
static const struct json_field input_fields[] = {
	{ JSON_MEMBER(struct query, offset), .kind = &kind_number, .max = DTSS_LOG_STREAM_MAX,
	  .about = "Position in the input at which to store the body, in bytes (default: 0)" },
	{ JSON_MEMBER(struct query, end), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to mark the end of the input" },
};
const struct json_shape api_input_query = { JSON_SHAPE("InputQuery", input_fields, struct query) };

static void end_appended(struct exchange *x, const struct dtss_answer *answer)
{
	const uint64_t *length = x->state;
	struct dtss_answer whole = *answer;

	whole.u.log.offset = *length;
	log_appended(x, answer->result == 0 ? &whole : answer);
}

static void input_appended(struct exchange *x, const struct dtss_answer *answer)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_APPEND, .u.log_append.task = { x->task } };
	uint64_t *length = x->state;

	if (answer->result == DTSS_E_FENCED) {
		reply_error(x, DTSS_E_FENCED,
			    "task %s accepts no more input: it has finished, or it was submitted without input",
			    x->segment);
		return;
	}
	if (answer->result != 0 || !length) {
		log_appended(x, answer);
		return;
	}
	*length = answer->u.log.offset;
	request.u.log_append.chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_INPUT_END, .data = ".", .len = 1 };
	exchange_ask(x, &request, end_appended);
}

void api_task_input(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_APPEND };
	struct query query = { 0 };
	dtss_task_id id;

	if (exchange_task(x, &id) != 0 || exchange_query(x, &query) != 0)
		return;
	if (query.end && !exchange_state(x, sizeof(uint64_t), free))
		return;
	x->task = id.v;
	request.u.log_append.task = id;
	request.u.log_append.chunk = (struct dtss_log_chunk){
		.stream = DTSS_LOG_INPUT, .offset = query.offset, .data = x->body_len ? x->body : "", .len = x->body_len
	};
	exchange_ask(x, &request, input_appended);
}

/* ---- what is taken ---- */

struct take {
	dtss_task_id task;
	uint64_t fence;
	uint64_t offset;
	uint64_t until_ns;
	int ended; /* it was, before the bytes were looked for: so they are all */
};
static const struct json_field take_fields[] = {
	ATTEMPT_FIELDS(struct take, task, fence),
	{ JSON_MEMBER(struct take, offset), .kind = &kind_number, .max = DTSS_LOG_STREAM_MAX,
	  .about = "Byte offset to read from (default: 0)" },
};
const struct json_shape api_take_query = { JSON_SHAPE("TakeQuery", take_fields, struct take) };

static void take_look(struct exchange *x);

static void take_ask(struct exchange *x, uint32_t stream, uint64_t offset, size_t len, answered_fn *answered)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ, .u.log_read.task = { x->task } };

	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = stream, .offset = offset, .len = len };
	exchange_fetch(x, &request, answered);
}

static void take_read(struct exchange *x, const struct dtss_answer *answer)
{
	const struct take *take = x->state;

	if (answer->u.log.len > 0)
		reply_bytes(x, MHD_HTTP_OK, answer->u.log.data, answer->u.log.len);
	else if (take->ended)
		reply_bytes(x, MHD_HTTP_NO_CONTENT, NULL, 0);
	else if (x->server->now.mono_ns >= take->until_ns || x->server->stopping || exchange_left(x))
		reply_bytes(x, MHD_HTTP_OK, NULL, 0);
	else
		exchange_wait(x, FOLLOW_WAIT_MS, take_look);
}

static void take_end_read(struct exchange *x, const struct dtss_answer *answer)
{
	struct take *take = x->state;

	take->ended = answer->u.log.len > 0;
	take_ask(x, DTSS_LOG_INPUT, take->offset, FOLLOW_CHUNK_MAX, take_read);
}

static void take_look(struct exchange *x)
{
	take_ask(x, DTSS_LOG_INPUT_END, 0, 1, take_end_read);
}

void api_worker_input(struct exchange *x)
{
	struct take *take = exchange_state(x, sizeof *take, free);

	if (!take || exchange_query(x, take) != 0 || log_of_another(x, take->task, take->fence))
		return;
	take->until_ns = x->server->now.mono_ns + INPUT_WAIT_MS * NS_PER_MS;
	x->task = take->task.v;
	take_look(x);
}
