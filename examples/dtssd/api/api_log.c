/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtssd/api/damage.h"
#include "dtssd/api/pass.h"
#include "dtssd/http/relay.h"
#include "dtssd/relay/proxy.h"

/*
 *	GET task ──► which attempt? ──none, follow──► wait ──► again
 *	                  │
 *	                  ▼
 *	   passed on? ► LOG_READ ──bytes──► reader copies them out ──► LOG_READ …
 *	                  │
 *	                  ├─ nothing, ended ──► LOG_READ of the end behind what is left out, if there is one ──► the response ends
 *	                  └─ nothing yet ──► wait until there is news of the task, at most FOLLOW_WAIT_MS ──► again
 *
 * Where the middle is left out, offsets count what is kept, as they always did; with whole=1 they count what was written.
 * A header can report a gap only before the body, so with recent=1 a response ends at a gap and the next one skips it.
 */

#define CHECK_KEEP_MAX (1 << 20) /* bytes of checked output that one request holds in memory */

/* The line before the end of a stream, as its agent wrote it. */
struct rest {
	int looked; /* for it */
	int there;
	uint64_t head;     /* bytes before what is left out */
	uint64_t left_out; /* bytes */
	uint64_t notice;   /* bytes of the sentence that says so */
	uint64_t line;     /* and of the line itself */
	uint64_t at;       /* of the next byte to read; 0: not yet */
};

struct follow {
	struct follower me; /* attempt 0: the last, as soon as there is one */
	int whole;
	int follow;
	int recent;
	int finished;     /* The task had finished before the request, so only stored output is sent. */
	uint64_t skipped; /* bytes between the requested offset and the body */
	int streaming;    /* the head has been sent */
	int over;         /* nothing more comes */
	int cut;          /* because the store could not be read: the client must see that it is not whole */
	uint64_t checked; /* the offset up to which the stream, or else its rest, was read before the response */
	uint64_t stored;  /* an offset that the stored stream is known to reach */
	int checks_rest;
	struct rest rest;
	struct server *server;
	char *data; /* read and not yet copied out */
	size_t len;
	size_t at;
};

static void follow_look(struct exchange *x);

static void follow_free(void *state)
{
	struct follow *f = state;

	follower_remove(f->server, &f->me);
	free(f->data);
	free(f);
}

static void follow_end(struct exchange *x)
{
	struct follow *f = x->state;

	f->over = 1;
	f->cut |= x->server->standby; /* The rest comes from the next leader. */
	if (f->streaming)
		exchange_resume(x);
	else
		reply_text(x, MHD_HTTP_OK, "text/plain; charset=utf-8", calloc(1, 1), 0);
}

/* Looks again when there is news, or from time to time: only so a client that has left is noticed. */
static void follow_due(struct exchange *x)
{
	if (x->server->stopping || x->server->standby || exchange_left(x))
		follow_end(x);
	else
		follow_look(x);
}

static ssize_t follow_read(void *cls, uint64_t pos, char *buf, size_t max)
{
	struct exchange *x = cls;
	struct follow *f = x->state;
	size_t n = f->len - f->at < max ? f->len - f->at : max;

	(void)pos;
	if (n > 0) {
		memcpy(buf, f->data + f->at, n);
		f->at += n;
		return (ssize_t)n;
	}
	if (f->over)
		return f->cut ? MHD_CONTENT_READER_END_WITH_ERROR : MHD_CONTENT_READER_END_OF_STREAM;
	exchange_suspend(x);
	follow_look(x);
	return 0;
}

/* ---- the end, behind what is left out ---- */

static void ask_bytes(struct exchange *x, uint32_t stream, uint64_t offset, size_t len, answered_fn *answered)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ, .u.log_read.task = { x->task } };
	const struct follow *f = x->state;

	request.u.log_read.attempt = f->me.attempt;
	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = stream, .offset = offset, .len = len };
	exchange_ask(x, &request, answered);
}

static void ask_log(struct exchange *x, uint32_t stream, uint64_t offset, answered_fn *answered)
{
	ask_bytes(x, stream, offset, FOLLOW_CHUNK_MAX, answered);
}

static void ask_rest(struct exchange *x, uint64_t offset, answered_fn *answered)
{
	const struct follow *f = x->state;

	ask_log(x, f->me.stream == DTSS_LOG_STDOUT ? DTSS_LOG_STDOUT_REST : DTSS_LOG_STDERR_REST, offset, answered);
}

static void rest_read(struct rest *rest, const struct dtss_answer *answer)
{
	unsigned long long head, left_out, notice;
	char line[128];
	int len = 0;

	rest->looked = 1;
	snprintf(line, sizeof line, "%.*s", answer->u.log.len < 127 ? (int)answer->u.log.len : 127,
		 answer->u.log.data ? (const char *)answer->u.log.data : "");
	rest->there = sscanf(line, "%llu %llu %llu %*u%n", &head, &left_out, &notice, &len) == 3 && line[len] == '\n';
	if (rest->there)
		*rest = (struct rest){ 1, 1, head, left_out, notice, (uint64_t)len + 1, 0 };
}

/* What of it he will never see. */
static uint64_t rest_missing(const struct follow *f)
{
	uint64_t beyond = f->me.offset > f->rest.head ? f->me.offset - f->rest.head : 0;

	return f->rest.there && beyond < f->rest.left_out ? f->rest.left_out - beyond : 0;
}

/* He goes on where he is; who misses something gets the sentence that says so, and all of the end. */
static uint64_t rest_begin(const struct follow *f)
{
	uint64_t beyond = f->me.offset > f->rest.head ? f->me.offset - f->rest.head : 0;

	if (!f->whole)
		return f->rest.line + beyond;
	if (f->recent && rest_missing(f))
		return f->rest.line + f->rest.notice;
	return f->rest.line + (rest_missing(f) ? 0 : f->rest.notice + beyond - f->rest.left_out);
}

/* ---- the stream ---- */

static void follow_stream(struct exchange *x)
{
	struct follow *f = x->state;
	char missing[24], attempt[12];

	if (reply_stream(x, FOLLOW_CHUNK_MAX, follow_read, x) != 0) {
		follow_end(x);
		return;
	}
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CONTENT_TYPE, "text/plain; charset=utf-8");
	snprintf(attempt, sizeof attempt, "%u", f->me.attempt);
	MHD_add_response_header(x->response, ATTEMPT_HEADER, attempt);
	if (f->whole && (f->skipped || rest_missing(f))) {
		snprintf(missing, sizeof missing, "%llu", (unsigned long long)(f->skipped + rest_missing(f)));
		MHD_add_response_header(x->response, LEFT_OUT_HEADER, missing);
	}
	if (f->whole && f->follow)
		follower_add(x->server, &f->me);
	f->streaming = 1;
}

static void follow_deliver(struct exchange *x, const struct dtss_answer *answer)
{
	struct follow *f = x->state;

	memcpy(f->data, answer->u.log.data, answer->u.log.len);
	f->len = answer->u.log.len;
	f->at = 0;
	exchange_resume(x);
}

/* The store has its troubles: what is there is not lost, so try again. */
static void follow_troubled(struct exchange *x, const struct dtss_answer *answer)
{
	struct follow *f = x->state;
	/* A missing attempt may return after a snooze, but a missing task has been removed. */
	const int lacks_attempt = answer->problem.field && strcmp(answer->problem.field, "attempt") == 0;
	const int is_permanent = answer->result == DTSS_E_CORRUPT ||
				 (answer->result == DTSS_E_NOT_FOUND && !lacks_attempt);

	f->cut = !f->follow || is_permanent; /* The client's next request gets the reason. */
	if (!f->cut && !x->server->stopping)
		exchange_wait(x, FOLLOW_WAIT_MS, follow_due);
	else
		follow_end(x);
}

static void rest_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct follow *f = x->state;

	if (answer->result != 0) {
		follow_troubled(x, answer);
	} else if (f->rest.at) {
		f->rest.at += answer->u.log.len;
		if (answer->u.log.len > 0)
			follow_deliver(x, answer);
		else
			follow_end(x);
	} else {
		rest_read(&f->rest, answer);
		f->rest.at = f->rest.there ? rest_begin(f) : 0;
		if (f->whole && f->follow &&
		    rest_missing(f)) /* he asks again without follow, and is told what is missing */
			follow_end(x);
		else if (f->rest.at)
			ask_rest(x, f->rest.at, rest_answered);
		else
			follow_end(x);
	}
}

static void read_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct follow *f = x->state;

	if (answer->result != 0) {
		follow_troubled(x, answer);
	} else if (answer->u.log.len > 0) {
		f->me.offset += answer->u.log.len;
		follow_deliver(x, answer);
	} else if (answer->u.log.ended) {
		ask_rest(x, 0, rest_answered);
	} else if (!f->follow || (f->recent && follower_missed(x->server, &f->me))) {
		follow_end(x);
	} else {
		if (follower_missed(x->server, &f->me)) /* The task must not wait for a client that cannot catch up. */
			follower_remove(x->server, &f->me);
		exchange_wait(x, FOLLOW_WAIT_MS, follow_due);
	}
}

/* Before the head of a response that is to say what is missing. */
static void missing_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct follow *f = x->state;

	if (answer->result == 0)
		rest_read(&f->rest, answer);
	follow_stream(x);
}

/* With recent=1, before the response: skips to the recent output if nothing is stored at the offset. */
static void probe_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct follow *f = x->state;

	if (answer->result == 0 && answer->u.log.len == 0 && !answer->u.log.ended) {
		f->skipped = follower_skip(x->server, &f->me);
		f->len = follower_take(x->server, &f->me, f->data, FOLLOW_CHUNK_MAX);
		f->over = !f->follow;
		follow_stream(x);
	} else if (f->follow) {
		follow_stream(x);
	} else {
		ask_rest(x, 0, missing_answered);
	}
}

/* Unlike an outage, damage does not pass, so the status must not be one that clients wait out. */
void reply_damage(struct exchange *x, const char *what)
{
	struct problem p = { 0 };

	problem_set(&p, DTSS_E_CORRUPT,
		    "the stored %s of task %llu is damaged: it fails its checksum; see dtss store check", what,
		    (unsigned long long)x->task);
	log_line(LOG_ERROR, "%s", p.sentence);
	reply_status(x, MHD_HTTP_INTERNAL_SERVER_ERROR, &p);
}

/* Keeps a checked chunk for the response, so that it is not read again. After a chunk that was not kept, no later one is. */
static void check_keep(struct follow *f, const struct dtss_answer *answer)
{
	char *data;

	if (answer->result != 0 || answer->u.log.len == 0 || f->checks_rest || f->checked != f->me.offset ||
	    f->len + answer->u.log.len > CHECK_KEEP_MAX ||
	    !(data = realloc(f->data, f->len + answer->u.log.len + FOLLOW_CHUNK_MAX)))
		return;
	f->data = data;
	memcpy(data + f->len, answer->u.log.data, answer->u.log.len);
	f->len += answer->u.log.len;
	f->me.offset += answer->u.log.len;
}

/* A response that has begun cannot report an error, so the stored output is read before it. */
static void check_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct follow *f = x->state;
	const int has_more = answer->result == 0 && answer->u.log.len >= FOLLOW_CHUNK_MAX;

	check_keep(f, answer);
	if (answer->result == DTSS_E_CORRUPT) {
		reply_damage(x, "output");
	} else if (answer->result == DTSS_E_DENIED) {
		reply_refusal(x, answer, "output");
	} else if (has_more && !f->checks_rest) {
		f->stored = f->checked += answer->u.log.len;
		/* The store verifies a whole stored chunk for each read, so large reads are much cheaper. */
		ask_bytes(x, f->me.stream, f->checked, DTSS_LOG_CHUNK_MAX, check_answered);
	} else if (has_more || (answer->result == 0 && answer->u.log.ended && !f->checks_rest)) {
		f->checked = has_more ? f->checked + FOLLOW_CHUNK_MAX : 0;
		f->checks_rest = 1;
		ask_rest(x, f->checked, check_answered);
	} else if (f->recent && f->len == 0) {
		ask_log(x, f->me.stream, f->me.offset, probe_answered);
	} else if (f->whole && !f->follow) {
		ask_rest(x, 0, missing_answered);
	} else {
		follow_stream(x);
	}
}

/* The condition of a task has attempts of its own. Their output is followed only if the task finishes without its command. */
static int awaits_command(const struct exchange *x, const struct dtss_task_view *view)
{
	struct dtss_task_links links = { .size = sizeof links };
	const struct follow *f = x->state;

	(void)dtss_node_answer_links(x->server->node, 0, &links);
	return f->follow && !f->me.attempt && (view->spec->run_if || view->spec->run_unless) &&
	       !dtss_task_state_terminal(view->state) && links.reason != DTSS_REASON_RUNNING;
}

static void task_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const struct dtss_task_view *view = answer->u.task;
	struct follow *f = x->state;
	struct problem p = { 0 };

	if (answer->result == DTSS_E_NOT_FOUND) {
		reply_error(x, DTSS_E_NOT_FOUND, "there is no task %s", x->segment);
	} else if (answer->result != 0) {
		problem_of(&p, answer->result, &answer->problem, -1);
		reply_problem(x, &p);
	} else if (x->relay && !x->relay->is_http && view->spec->array && !view->spec->array_of) {
		/* Released HTTP clients rely on an empty response here, so only gRPC reports the error. */
		reply_error(x, DTSS_E_STATE,
			    "task %s is an array: each index has its own output; request an index by its task ID "
			    "(index 0 would be task %llu, index 1 task %llu, and so on)",
			    x->segment, (unsigned long long)DTSS_ARRAY_TASK(x->task, 0),
			    (unsigned long long)DTSS_ARRAY_TASK(x->task, 1));
	} else if (view->attempt_count >= (f->me.attempt ? f->me.attempt : 1) && !awaits_command(x, view)) {
		if (!f->me.attempt)
			f->me.attempt = view->attempts[view->attempt_count - 1].attempt;
		f->finished = dtss_task_state_terminal(view->state) && !view->stopping;
		f->checked = f->me.offset;
		ask_log(x, f->me.stream, f->checked, check_answered);
	} else if (f->follow && !dtss_task_state_terminal(view->state)) {
		exchange_wait(x, FOLLOW_WAIT_MS, follow_due);
	} else if (f->me.attempt) {
		reply_error(x, DTSS_E_NOT_FOUND, "there is no attempt %u of task %s", f->me.attempt, x->segment);
	} else {
		follow_end(x);
	}
}

/* Returns the size of the next read, for which f->data then has room. Like the check, a long backlog takes large reads. */
static size_t read_size(struct follow *f)
{
	char *data = f->stored > f->me.offset + FOLLOW_CHUNK_MAX ? realloc(f->data, DTSS_LOG_CHUNK_MAX) : NULL;

	if (!data)
		return FOLLOW_CHUNK_MAX;
	f->data = data;
	return DTSS_LOG_CHUNK_MAX;
}

static void follow_look(struct exchange *x)
{
	struct follow *f = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_GET, .u.task = { x->task } };

	if (!f->streaming) {
		exchange_ask(x, &request, task_answered);
		return;
	}
	if (f->rest.at) {
		ask_rest(x, f->rest.at, rest_answered);
		return;
	}
	f->len = f->whole && f->follow && !f->finished ? follower_take(x->server, &f->me, f->data, FOLLOW_CHUNK_MAX) :
							 0;
	f->at = 0;
	if (f->len > 0)
		exchange_resume(x);
	else
		ask_bytes(x, f->me.stream, f->me.offset, read_size(f), read_answered);
}

struct query {
	uint32_t attempt;
	uint32_t stream;
	uint32_t follow;
	uint32_t whole;
	uint32_t recent;
	uint64_t offset;
};

static const char *const stream_names[] = { NULL,          "stdout",      "stderr", NULL,    NULL,
					    "stdout-rest", "stderr-rest", "result", "steps", "progress" };
static const struct json_words read_streams = { stream_names, 1, 3 };
const struct json_words api_streams = { stream_names, 1, sizeof stream_names / sizeof stream_names[0] };

static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct query, attempt), .kind = &kind_number, .min = 1, .max = DTSS_ATTEMPTS_MAX,
	  .about = "Attempt number (default: the last attempt)" },
	{ JSON_MEMBER(struct query, stream), .kind = &kind_word, .words = &read_streams,
	  .about = "Output stream (default: stdout)" },
	{ JSON_MEMBER(struct query, offset), .kind = &kind_number, .max = INT64_MAX,
	  .about = "Byte offset to read from (default: 0)" },
	{ JSON_MEMBER(struct query, follow), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to stream the output as it is written, until the attempt ends" },
	{ JSON_MEMBER(struct query, whole), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to count offset in bytes written instead of bytes stored; with follow=1, "
		   "output beyond the storage limit is streamed too" },
	{ JSON_MEMBER(struct query, recent), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to skip ahead to the latest output if the bytes at offset were not stored; "
		   "implies whole=1" },
};
const struct json_shape api_log_query = { JSON_SHAPE("LogQuery", query_fields, struct query) };

void api_task_log(struct exchange *x)
{
	struct query query = { .stream = 1 };
	struct follow *f;
	dtss_task_id id;

	if (exchange_task(x, &id) != 0 || exchange_query(x, &query) != 0 || proxy_task(x, id))
		return;
	f = calloc(1, sizeof *f);
	if (!f || !(f->data = malloc(FOLLOW_CHUNK_MAX))) {
		free(f);
		reply_nomem(x);
		return;
	}
	f->me = (struct follower){
		.task = id.v, .attempt = query.attempt, .stream = query.stream, .offset = query.offset
	};
	f->server = x->server;
	f->follow = (int)query.follow;
	f->recent = (int)query.recent;
	f->whole = query.whole || query.recent;
	x->task = id.v;
	x->state = f;
	x->release = follow_free;
	follow_look(x);
}
