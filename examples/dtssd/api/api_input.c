/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_input.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/relay/proxy.h"

/*
 * What a task reads, from whoever submitted it to the agent that runs it:
 *
 *	POST tasks/ID/input ──► LOG_APPEND input ──end=1──► LOG_APPEND its end        each attempt begins with the first byte
 *	                                │
 *	POST workers/NAME/input ──► ended? ──► LOG_READ ──bytes──► 200
 *	                 ▲                         ├─ none, ended ──► 204
 *	                 └── news of the task ◄────┴─ none ──► wait, at most INPUT_WAIT_MS, then 200 without any
 *
 * An agent asks for more than the first bytes only after the command has read some of them. GET tasks/ID/input reports that to the
 * submitter, who leaves its own input untouched until then.
 */

/* ---- whether it is read ---- */

#define READERS_MAX 4096

/* The latest tasks whose commands have read input. An agent that wants more repeats its request, so a restart does no harm. */
static struct {
	uint64_t tasks[READERS_MAX];
	size_t next;
} readers;

static int has_read_input(uint64_t task)
{
	for (size_t i = 0; i < READERS_MAX; i++)
		if (readers.tasks[i] == task)
			return 1;
	return 0;
}

static void note_reader(struct server *s, uint64_t task)
{
	if (has_read_input(task))
		return;
	readers.tasks[readers.next] = task;
	readers.next = (readers.next + 1) % READERS_MAX;
	server_touch(s, task);
}

struct use {
	uint32_t is_read;
};
static const struct json_field use_fields[] = {
	{ JSON_MEMBER(struct use, is_read), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "The command is known to have read from its standard input" },
};
const struct json_shape api_input_use = { JSON_SHAPE("InputUse", use_fields, struct use), .tolerant = 1 };

static void use_look(struct exchange *x);

static void use_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const struct use use = { has_read_input(x->task) };
	const uint64_t *until_ns = x->state;
	const int is_settled = use.is_read || dtss_task_state_terminal(answer->u.task->state);

	if (is_settled || x->server->now.mono_ns >= *until_ns || x->server->stopping || exchange_left(x))
		reply_object(x, MHD_HTTP_OK, &api_input_use, &use);
	else
		exchange_wait(x, FOLLOW_WAIT_MS, use_look);
}

static void use_look(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = { x->task } };

	exchange_fetch(x, &request, use_answered);
}

void api_task_input_use(struct exchange *x)
{
	uint64_t *until_ns;
	dtss_task_id id;

	if (exchange_task(x, &id) != 0 || proxy_task(x, id) || !(until_ns = exchange_state(x, sizeof *until_ns, free)))
		return;
	*until_ns = x->server->now.mono_ns + INPUT_WAIT_MS * NS_PER_MS;
	x->task = id.v;
	use_look(x);
}

/* ---- comparing it ---- */

static void ask_input(struct exchange *x, uint32_t stream, uint64_t offset, size_t len, answered_fn *answered)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ, .u.log_read.task = { x->task } };

	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = stream, .offset = offset, .len = len };
	exchange_fetch(x, &request, answered);
}

struct comparison {
	uint64_t offset;
	int body_ends;   /* 1: nothing follows the request's body. */
	int stored_ends; /* 1: the stored input is complete. */
};

static void compare_read(struct exchange *x, const struct dtss_answer *answer)
{
	const struct comparison *c = x->state;
	const size_t stored = answer->u.log.len, common = stored < x->body_len ? stored : x->body_len;
	const int shorter_one_ends = stored < x->body_len ? c->stored_ends : c->body_ends;
	struct dtss_answer equal = *answer;

	equal.u.log.offset = c->offset + common;
	if ((common > 0 && memcmp(answer->u.log.data, x->body, common) != 0) ||
	    (stored != x->body_len && shorter_one_ends))
		reply_error(x, DTSS_E_CONFLICT, "task %s has other input", x->segment);
	else
		reply_object(x, MHD_HTTP_OK, &api_log_length, &equal);
}

/* The additional byte shows whether the stored input is longer. */
static void compare_end_read(struct exchange *x, const struct dtss_answer *answer)
{
	struct comparison *c = x->state;

	c->stored_ends = answer->u.log.len > 0;
	ask_input(x, DTSS_LOG_INPUT, c->offset, x->body_len + 1, compare_read);
}

static void compare_input(struct exchange *x, uint64_t offset, int body_ends)
{
	struct comparison *c = exchange_state(x, sizeof *c, free);

	if (!c)
		return;
	*c = (struct comparison){ .offset = offset, .body_ends = body_ends };
	ask_input(x, DTSS_LOG_INPUT_END, 0, 1, compare_end_read);
}

/* ---- what comes ---- */

struct query {
	uint64_t offset;
	uint32_t end;
	uint32_t compare;
};
static const struct json_field input_fields[] = {
	{ JSON_MEMBER(struct query, offset), .kind = &kind_number, .max = DTSS_LOG_STREAM_MAX,
	  .about = "Position in the input at which to store the body, in bytes (default: 0)" },
	{ JSON_MEMBER(struct query, end), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to mark the end of the input" },
	{ JSON_MEMBER(struct query, compare), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to compare the body with the stored input, instead of storing it" },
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
	x->task = id.v;
	if (query.compare) {
		compare_input(x, query.offset, (int)query.end);
		return;
	}
	if (query.end && !exchange_state(x, sizeof(uint64_t), free))
		return;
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
	uint32_t last;
	uint64_t until_ns;
	int ended; /* it was, before the bytes were looked for: so they are all */
};
static const struct json_field take_fields[] = {
	ATTEMPT_FIELDS(struct take, task, fence),
	{ JSON_MEMBER(struct take, offset), .kind = &kind_number, .max = DTSS_LOG_STREAM_MAX,
	  .about = "Byte offset to read from (default: 0); any other reports that the command has read input" },
	{ JSON_MEMBER(struct take, last), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 if the command has exited, so that the response is 204 at once" },
};
const struct json_shape api_take_query = { JSON_SHAPE("TakeQuery", take_fields, struct take) };

static void take_look(struct exchange *x);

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
	if (take->offset > 0)
		note_reader(x->server, x->task);
	if (take->last)
		reply_bytes(x, MHD_HTTP_NO_CONTENT, NULL, 0);
	else
		ask_input(x, DTSS_LOG_INPUT, take->offset, FOLLOW_CHUNK_MAX, take_read);
}

static void take_look(struct exchange *x)
{
	ask_input(x, DTSS_LOG_INPUT_END, 0, 1, take_end_read);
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
