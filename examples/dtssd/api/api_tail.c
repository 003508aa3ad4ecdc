/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_tail.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/agents/recent.h"
#include "dtssd/relay/proxy.h"

/*
 * GET /tasks/{id}/tail: a window of an attempt's output. The request never registers as a follower, so no task waits for it.
 *
 *	0               stored       last_at          size
 *	├── in the store ──┤ left out ├── last bytes ──┤
 *
 * The last bytes exist only beyond the output limit. They are in a stream of their own once the attempt has ended, and in memory
 * (recent.h) before that. A store does not report the length of a stream, so a binary search with a few reads finds it.
 */
#define TAIL_BYTES_DEFAULT 65536
#define TAIL_PROBE 65536
#define TAIL_STORED_MAX (DTSS_LOG_STREAM_MAX + DTSS_LOG_NOTICE_MAX + DTSS_LOG_TAIL_MAX)
#define TAIL_LINE_MAX 128 /* the first line of the stream with the last bytes */

struct query {
	uint32_t attempt;
	uint32_t stream;
	uint32_t bytes;
	uint64_t after;
	uint64_t before;
};

struct tail {
	struct query query;
	dtss_task_id task;
	uint32_t ended;
	uint64_t stored;     /* The store has at least so many bytes, */
	uint64_t stored_max; /* and at most so many. */
	uint64_t probe;      /* the position that is being read to narrow that down */
	uint64_t last_at;
	size_t last_len; /* 0: there are no last bytes. */
	char last[TAIL_LINE_MAX + DTSS_LOG_NOTICE_MAX + DTSS_LOG_TAIL_MAX];
	uint64_t from, to; /* the window */
	char *body;
	size_t len;
};

static uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void tail_free(void *state)
{
	struct tail *t = state;

	free(t->body);
	free(t);
}

static void ask_log(struct exchange *x, uint32_t stream, uint64_t offset, size_t len, answered_fn *answered)
{
	const struct tail *t = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };

	request.u.log_read.task = t->task;
	request.u.log_read.attempt = t->query.attempt;
	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = stream, .offset = offset, .len = len };
	exchange_ask(x, &request, answered);
}

/* Returns 1 if the read has failed, which has then been replied. */
static int refused(struct exchange *x, const struct dtss_answer *answer)
{
	const struct tail *t = x->state;
	char what[64];

	if (answer->result == 0)
		return 0;
	if (answer->problem.field && strcmp(answer->problem.field, "attempt") == 0)
		snprintf(what, sizeof what, "attempt %" PRIu32 " of task %" PRIu64, t->query.attempt, t->task.v);
	else
		snprintf(what, sizeof what, "task %" PRIu64, t->task.v);
	reply_refusal(x, answer, what);
	return 1;
}

/* ---- the window ---- */

static uint64_t size_of(const struct tail *t)
{
	return t->last_len > 0 && t->last_at + t->last_len > t->stored ? t->last_at + t->last_len : t->stored;
}

static void add_header(struct exchange *x, const char *name, uint64_t value)
{
	char text[24];

	snprintf(text, sizeof text, "%" PRIu64, value);
	MHD_add_response_header(x->response, name, text);
}

static void reply_window(struct exchange *x)
{
	struct tail *t = x->state;

	reply_text(x, MHD_HTTP_OK, "text/plain; charset=utf-8", t->body, t->len);
	t->body = NULL;
	add_header(x, "Dtss-Offset", t->from);
	add_header(x, "Dtss-Size", size_of(t));
	add_header(x, "Dtss-Attempt", t->query.attempt);
	add_header(x, "Dtss-Ended", t->ended);
}

static void read_window(struct exchange *x);

static void window_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct tail *t = x->state;

	if (refused(x, answer))
		return;
	if (answer->u.log.len == 0) { /* The memory store drops old output. */
		reply_window(x);
		return;
	}
	memcpy(t->body + t->len, answer->u.log.data, answer->u.log.len);
	t->len += answer->u.log.len;
	read_window(x);
}

static void read_window(struct exchange *x)
{
	struct tail *t = x->state;
	const uint64_t at = t->from + t->len, stored_to = least(t->to, t->stored);

	if (t->body && at < stored_to) {
		ask_log(x, t->query.stream, at, (size_t)(stored_to - at), window_answered);
		return;
	}
	if (t->body && at < t->to) {
		memcpy(t->body + t->len, t->last + (at - t->last_at), (size_t)(t->to - at));
		t->len += (size_t)(t->to - at);
	}
	reply_window(x);
}

static void choose_window(struct exchange *x)
{
	struct tail *t = x->state;

	t->to = least(t->query.before, size_of(t));
	if (t->to > t->stored && t->to <= t->last_at)
		t->to = t->stored;
	t->from = t->to - least(t->to, t->query.bytes);
	if (t->to > t->stored && t->last_at > t->stored && t->from < t->last_at)
		t->from = t->last_at;
	if (t->from < t->query.after)
		t->from = least(t->query.after, t->to);
	t->body = malloc((size_t)(t->to - t->from) + 1); /* reply_text() reports NULL as a lack of memory. */
	read_window(x);
}

/* ---- the size ---- */

static void probe_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct tail *t = x->state;
	const size_t len = answer->u.log.len;
	/* A short read has probably found the end. Checking that only once in a row keeps up with a stream that grows. */
	const int check_end = len > 0 && len < TAIL_PROBE && (t->probe != t->stored || t->stored == 0);

	if (refused(x, answer))
		return;
	if (len > 0)
		t->stored = t->probe + len;
	else
		t->stored_max = t->probe;
	if (t->stored >= t->stored_max) {
		choose_window(x);
		return;
	}
	t->probe = t->stored;
	if (!check_end && t->stored_max - t->stored > TAIL_PROBE)
		t->probe += (t->stored_max - t->stored) / 2;
	ask_log(x, t->query.stream, t->probe, TAIL_PROBE, probe_answered);
}

/* The stream is a line with the stored, omitted and notice lengths, a notice for readers, and the last bytes. */
static int take_rest(struct tail *t)
{
	char line[TAIL_LINE_MAX], *at = line;
	uint64_t lengths[3], skip;
	const char *end;

	snprintf(line, sizeof line, "%.*s", (int)least(t->last_len, sizeof line - 1), t->last);
	for (size_t i = 0; i < 3; i++)
		lengths[i] = strtoull(at, &at, 10);
	end = strchr(at, '\n');
	if (!end || lengths[0] > TAIL_STORED_MAX || lengths[1] > INT64_MAX || lengths[2] > DTSS_LOG_NOTICE_MAX)
		return 0;
	skip = (uint64_t)(end + 1 - line) + lengths[2];
	if (skip >= t->last_len)
		return 0;
	t->last_len -= (size_t)skip;
	memmove(t->last, t->last + skip, t->last_len);
	t->stored = lengths[0];
	t->last_at = lengths[0] + lengths[1];
	return 1;
}

static void take_recent(const struct server *s, struct tail *t)
{
	const struct recent *recent = recent_find(s, t->task.v, t->query.attempt, t->query.stream);

	t->last_len = recent ? recent->len : 0;
	if (!recent)
		return;
	t->last_at = recent->offset;
	memcpy(t->last, recent->bytes, recent->len);
}

static void read_rest(struct exchange *x);

static void rest_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct tail *t = x->state;

	if (refused(x, answer))
		return;
	t->query.attempt = answer->u.log.attempt;
	t->ended = answer->u.log.ended;
	if (answer->u.log.len > 0) {
		memcpy(t->last + t->last_len, answer->u.log.data, answer->u.log.len);
		t->last_len += answer->u.log.len;
		read_rest(x);
	} else if (t->query.attempt == 0 || take_rest(t)) {
		choose_window(x);
	} else {
		take_recent(x->server, t);
		t->stored_max = TAIL_STORED_MAX;
		t->probe = t->query.after > 0 ? least(t->query.after, TAIL_STORED_MAX) - 1 : 0;
		ask_log(x, t->query.stream, t->probe, TAIL_PROBE, probe_answered);
	}
}

static void read_rest(struct exchange *x)
{
	const struct tail *t = x->state;

	ask_log(x, t->query.stream == DTSS_LOG_STDOUT ? DTSS_LOG_STDOUT_REST : DTSS_LOG_STDERR_REST, t->last_len,
		sizeof t->last - t->last_len, rest_answered);
}

/* ---- the request ---- */

static const char *const stream_names[] = { [DTSS_LOG_STDOUT] = "stdout", [DTSS_LOG_STDERR] = "stderr" };
static const struct json_words streams = { stream_names, DTSS_LOG_STDOUT, DTSS_LOG_STDERR + 1 };

#define QUERY(member) JSON_MEMBER(struct query, member)
static const struct json_field query_fields[] = {
	{ QUERY(attempt), .kind = &kind_number, .min = 1, .max = DTSS_ATTEMPTS_MAX,
	  .about = "Attempt number (default: the last attempt)" },
	{ QUERY(stream), .kind = &kind_word, .words = &streams, .about = "Output stream (default: stdout)" },
	{ QUERY(bytes), .kind = &kind_number, .max = DTSS_LOG_CHUNK_MAX,
	  .about = "Maximum number of bytes to return (default: 65536)" },
	{ QUERY(after), .kind = &kind_number, .max = INT64_MAX,
	  .about = "Omit the bytes before this position (default: 0)" },
	{ QUERY(before), .kind = &kind_number, .max = INT64_MAX,
	  .about = "Omit the bytes from this position on (default: the size of the output)" },
};
const struct json_shape api_tail_query = { JSON_SHAPE("TailQuery", query_fields, struct query) };

void api_task_tail(struct exchange *x)
{
	struct query query = { .stream = DTSS_LOG_STDOUT, .bytes = TAIL_BYTES_DEFAULT, .before = INT64_MAX };
	struct tail *t;
	dtss_task_id id;

	if (exchange_task(x, &id) != 0 || exchange_query(x, &query) != 0 || proxy_task(x, id))
		return;
	if (query.after > query.before) {
		reply_field(x, DTSS_E_INVALID, "after", "a position that is not greater than the parameter before");
		return;
	}
	t = exchange_state(x, sizeof *t, tail_free);
	if (!t)
		return;
	t->query = query;
	t->task = id;
	read_rest(x);
}
