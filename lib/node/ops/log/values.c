/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "codec/body/body.h"
#include "codec/outcome.h"
#include "core/driver.h"
#include "node/ops/ops.h"

/*
 * VALUES: reads a job's values from a cursor, and waits if there are none (S83).
 *
 *      the task's attempts ──► read the stream at the cursor ──► values: respond
 *             ▲                   │ none: the next stream, if there is one
 *             └───── woken ◄──── wait ◄── none of them has any
 *
 * The attempts are looked at before their streams are read. No append follows the end of an attempt, so a stream is complete if
 * its attempt had ended by then. A reader is registered from the start, so it also notices a change during its reads.
 *
 * An offset above 0 in the cursor says that the reader has seen values since the last restart. The cursor therefore leaves a
 * stream with values only for another value or for a restart.
 */
#define VALUES_PAGE_BYTES 262144 /* It holds at least one value. */
#define VALUES_SWEEP_MS 20       /* A wait may last this much longer, which limits the searches of all waits. */
#define VALUES_BUSY_LINK_MS 100

/* The values of one attempt, and of the attempt that continues it. */
struct values_stream {
	uint64_t fence;
	uint32_t attempt;
	int was_aborted; /* 1: the next attempt starts over. */
};

struct values_reader {
	struct node_request *request;
	struct values_reader *next, **link; /* in its bucket */
	struct dtss_values_page page;       /* the response; its attempt and offset are the cursor meanwhile */
	uint64_t deadline_ns;
	struct values_stream *streams; /* from that of the cursor on */
	size_t stream_count, stream_cap;
	size_t at;       /* the stream that is being read */
	int is_complete; /* 1: no value will be added to any of them. */
	int is_woken;    /* 1: something has happened since the attempts were looked at. */
};

static node_resume values_look, values_got_page, values_got_task;

/* ---- waiting ---- */

static struct values_reader **values_bucket(struct dtss_node *n, uint64_t task)
{
	return &n->ops->values.readers[hash_word(task) % VALUES_BUCKETS];
}

static void values_unregister(struct dtss_node *n, struct node_request *r)
{
	const struct values_reader *reader = OP_VALUES(r);

	*reader->link = reader->next;
	if (reader->next != NULL)
		reader->next->link = reader->link;
	n->ops->values.count--;
}

static void values_register(struct dtss_node *n, struct node_request *r)
{
	struct values_reader *reader = OP_VALUES(r);

	reader->request = r;
	reader->link = values_bucket(n, r->task.v);
	reader->next = *reader->link;
	if (reader->next != NULL)
		reader->next->link = &reader->next;
	*reader->link = reader;
	n->ops->values.count++;
	r->cleanup = values_unregister;
}

static void values_wake_reader(struct dtss_node *n, struct values_reader *reader)
{
	reader->is_woken = 1;
	if (reader->request->queue != &n->ops->values.waiting)
		return;
	node_queue_remove(reader->request);
	node_queue_push(&n->ops->values.woken, reader->request);
}

void node_values_wake(struct dtss_node *n, uint64_t task)
{
	if (n->ops->values.count == 0)
		return;
	for (struct values_reader *reader = *values_bucket(n, task); reader != NULL; reader = reader->next)
		if (reader->request->task.v == task)
			values_wake_reader(n, reader);
}

void node_values_wake_all(struct dtss_node *n)
{
	for (size_t i = 0; i < VALUES_BUCKETS; i++)
		for (struct values_reader *reader = n->ops->values.readers[i]; reader != NULL; reader = reader->next)
			values_wake_reader(n, reader);
}

void node_values_abandon(struct dtss_node *n, const struct dtss_guest *guest)
{
	for (size_t i = 0; i < VALUES_BUCKETS && n->ops->values.count > 0; i++) {
		for (struct values_reader *reader = n->ops->values.readers[i]; reader != NULL; reader = reader->next) {
			if (reader->request->sender.guest != guest)
				continue;
			reader->deadline_ns = 0;
			values_wake_reader(n, reader);
		}
	}
}

static int values_may_wait(const struct dtss_node *n, struct dtss_time now, const struct values_reader *reader)
{
	return now.mono_ns < reader->deadline_ns && !n->leaving;
}

static void values_wait(struct dtss_node *n, struct node_request *r)
{
	struct node_values *values = &n->ops->values;
	const struct values_reader *reader = OP_VALUES(r);

	if (values->waiting.head == NULL || reader->deadline_ns < values->sweep_ns)
		values->sweep_ns = reader->deadline_ns;
	r->resume = values_look;
	node_queue_push(reader->is_woken ? &values->woken : &values->waiting, r);
}

static void values_sweep(struct dtss_node *n, struct dtss_time now)
{
	struct node_values *values = &n->ops->values;
	const uint64_t earliest_ns = node_ns_after(now, VALUES_SWEEP_MS);
	struct node_request *next;

	values->sweep_ns = DTSS_NEVER;
	for (struct node_request *r = values->waiting.head; r != NULL; r = next) {
		next = r->next;
		if (values_may_wait(n, now, OP_VALUES(r)))
			values->sweep_ns = node_earlier(values->sweep_ns, OP_VALUES(r)->deadline_ns);
		else
			values_wake_reader(n, OP_VALUES(r));
	}
	if (values->sweep_ns < earliest_ns)
		values->sweep_ns = earliest_ns;
}

int node_values_work(struct dtss_node *n, struct dtss_time now)
{
	struct node_values *values = &n->ops->values;
	int count = 0;

	if (values->waiting.head != NULL && (n->leaving || now.mono_ns >= values->sweep_ns))
		values_sweep(n, now);
	for (; values->woken.head != NULL && count < NODE_ROUND_MAX; count++) {
		struct node_request *r = values->woken.head;

		node_queue_remove(r);
		node_request_resume(n, now, r, NULL);
	}
	return count > 0;
}

uint64_t node_values_next_ns(const struct dtss_node *n)
{
	const struct node_values *values = &n->ops->values;

	if (values->woken.head != NULL)
		return 0;
	if (values->waiting.head == NULL)
		return DTSS_NEVER;
	return n->leaving ? 0 : values->sweep_ns;
}

/* A link carries a limited number of requests at a time. Those of another cell have no such limit. */
uint32_t node_values_wait_ms(const struct node_request *r, uint32_t wait_ms)
{
	const int is_client = r->sender.guest != NULL && r->sender.origin == NULL;

	if (is_client && *r->sender.request_count > DTSS_LINK_ASKED_MAX / 2 && wait_ms > VALUES_BUSY_LINK_MS)
		return VALUES_BUSY_LINK_MS;
	return wait_ms;
}

/* ---- reading ---- */

static void values_refuse_cursor(struct dtss_node *n, struct node_request *r)
{
	node_answer_invalid(n, r, "cursor", "a cursor that was returned for this task");
}

/* Responds without values, or waits for some. */
static void values_found_none(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct values_reader *reader = OP_VALUES(r);

	reader->page.has_ended = (uint32_t)reader->is_complete;
	if (reader->page.has_ended || reader->page.has_restarted || !values_may_wait(n, now, reader))
		node_answer(n, r, 0, r->seq);
	else
		values_wait(n, r);
}

/* Returns 1 if the read starts at the newline before the cursor, which proves that the cursor is between two values. */
static size_t values_overlap(const struct values_reader *reader)
{
	return reader->at == 0 && reader->page.offset > 0;
}

static void values_ask_page(struct dtss_node *n, struct node_request *r)
{
	const struct values_reader *reader = OP_VALUES(r);
	struct dtss_store_op op = { .type = DTSS_STORE_LOG_READ };

	op.u.log = (struct dtss_log_chunk){ .fence = reader->streams[reader->at].fence,
					    .stream = DTSS_LOG_VALUES,
					    .offset = values_overlap(reader) ? reader->page.offset - 1 : 0,
					    .len = VALUES_PAGE_BYTES };
	node_store_ask(n, r, &op, values_got_page);
}

static void values_next_stream(struct dtss_node *n, struct node_request *r)
{
	struct values_reader *reader = OP_VALUES(r);

	if (reader->page.offset > 0 && reader->streams[reader->at].was_aborted) {
		reader->page.has_restarted = 1;
		reader->page.offset = 0;
	}
	reader->at++;
	if (reader->page.offset == 0)
		reader->page.attempt = reader->streams[reader->at].attempt;
	values_ask_page(n, r);
}

/* Responds with the whole lines of a read that has returned more than its overlap. */
static void values_respond(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *read)
{
	struct values_reader *reader = OP_VALUES(r);
	const char *data = (const char *)read->data + values_overlap(reader);
	const int is_last_page = reader->at + 1 == reader->stream_count && read->len < VALUES_PAGE_BYTES;
	size_t len = read->len - values_overlap(reader);

	while (len > 0 && data[len - 1] != '\n')
		len--;
	if (reader->at > 0)
		reader->page.offset = 0;
	reader->page.attempt = reader->streams[reader->at].attempt;
	reader->page.has_ended = reader->is_complete && is_last_page;
	reader->page.data = keep_bytes(&r->keep, data, len);
	reader->page.len = len;
	node_answer(n, r, len > 0 ? 0 : DTSS_E_CORRUPT, r->seq);
}

static void values_got_page(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	const struct values_reader *reader = OP_VALUES(r);
	const struct dtss_log_chunk *read = &done->u.log;

	if (done->result < 0)
		node_answer(n, r, done->result, 0);
	else if (read->len > VALUES_PAGE_BYTES || (read->data == NULL && read->len > 0))
		node_answer(n, r, DTSS_E_CORRUPT, 0);
	else if (values_overlap(reader) && (read->len == 0 || *(const char *)read->data != '\n'))
		values_refuse_cursor(n, r);
	else if (read->len > values_overlap(reader))
		values_respond(n, r, read);
	else if (reader->at + 1 < reader->stream_count)
		values_next_stream(n, r);
	else
		values_found_none(n, now, r);
}

/* ---- the task ---- */

static int values_was_aborted(const struct dtss_attempt_view *attempt)
{
	const struct dtss_outcome *outcome = &attempt->outcome;

	if (outcome_is_interruption(outcome->cause, outcome->err))
		return 1;
	return !outcome_is_pause(outcome->cause, outcome_circumstance(outcome->err)) &&
	       !outcome_is_unstarted(outcome->cause, attempt->started_ns);
}

/* Lists the streams from that of the cursor on. Returns 0 if there is no memory. */
static int values_list_streams(struct node_request *r, const struct dtss_task_view *task)
{
	struct values_reader *reader = OP_VALUES(r);
	size_t first = reader->page.attempt > 0 ? reader->page.attempt - 1 : 0;

	if (task->attempt_count - first + 1 > reader->stream_cap) {
		reader->stream_cap = 2 * (task->attempt_count - first + 1);
		reader->streams = keep_array(&r->keep, reader->stream_cap, sizeof *reader->streams);
	}
	if (reader->streams == NULL)
		return 0;
	if (node_log_is_continuation(task, first))
		first--;
	reader->at = reader->stream_count = 0;
	for (size_t i = first; i < task->attempt_count; i++) {
		const struct dtss_attempt_view *attempt = &task->attempts[i];

		if (i == first || !node_log_is_continuation(task, i))
			reader->streams[reader->stream_count++] =
				(struct values_stream){ .fence = attempt->fence, .attempt = attempt->attempt };
		reader->streams[reader->stream_count - 1].was_aborted = values_was_aborted(attempt);
	}
	return 1;
}

/* A cancelled job can emit values until its attempt has stopped. */
static int values_are_complete(const struct dtss_task_view *task)
{
	return dtss_task_state_terminal(task->state) &&
	       (task->attempt_count == 0 || task->attempts[task->attempt_count - 1].state == DTSS_ATTEMPT_ENDED);
}

static void values_of_task(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_task_view *task)
{
	struct values_reader *reader = OP_VALUES(r);

	reader->page.state = task->state;
	reader->is_complete = values_are_complete(task);
	if (!dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, task)) {
		node_answer_error(n, r, DTSS_E_NOT_FOUND, "id", "the ID of a task");
	} else if (!node_log_may_see_payload(r, task)) {
		node_deny_role(n, r, "admin, operator or submitter to read a job's values, which may show its payload");
	} else if (reader->page.attempt > task->attempt_count) {
		values_refuse_cursor(n, r);
	} else if (task->attempt_count == 0) {
		values_found_none(n, now, r);
	} else if (values_list_streams(r, task)) {
		reader->page.attempt = reader->streams[0].attempt;
		values_ask_page(n, r);
	} else {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	}
}

static void values_got_task(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_ask_task(n, r, r->task.v, values_got_task);
		return;
	}
	rc = node_found_task(n, r->task.v, done, &found);
	if (rc == 0) {
		values_of_task(n, now, r, found.view);
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND) {
		node_answer_error(n, r, rc, "id", "the ID of a task");
	} else {
		node_answer(n, r, rc, 0);
	}
}

/* A task that the principal may not read takes the way of a missing one, so that the delay does not reveal it. */
static void values_look(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	struct dtss_task_view task = { 0 };
	const int rc = dtss_sched_task_get(n->sched, r->task, &task);

	(void)done;
	OP_VALUES(r)->is_woken = 0;
	if (rc == 0 && dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, &task)) {
		r->seq = dtss_sched_seq(n->sched);
		values_of_task(n, now, r, &task);
	} else if (rc != 0 && rc != DTSS_E_NOT_FOUND) {
		node_answer(n, r, rc, 0);
	} else if (!node_hold_unless_stored(n, r, values_got_task)) {
		node_ask_task(n, r, r->task.v, values_got_task);
	}
}

/* Returns 0 if it has answered the request with an error. */
static int values_check_read(struct dtss_node *n, struct node_request *r, const struct dtss_values_read *read)
{
	if (read->task.v == 0 || read->task.v > DTSS_TASK_ID_MAX)
		node_answer_error(n, r, DTSS_E_NOT_FOUND, "id", "the ID of a task");
	else if (read->wait_ms > DTSS_VALUES_WAIT_MS_MAX)
		node_answer_invalid(n, r, "wait_ms", "at most 30000");
	else if (read->offset > DTSS_LOG_STREAM_MAX || (read->attempt == 0 && read->offset > 0))
		values_refuse_cursor(n, r);
	else if (read->wait_ms > 0 && n->ops->values.count >= DTSS_VALUES_READERS_MAX)
		node_answer_error(n, r, DTSS_E_FULL, "readers", "fewer than 10000 readers that wait for values");
	else
		return 1;
	return 0;
}

void node_op_values(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	struct dtss_values_read read;
	struct values_reader *reader;
	struct dtss_problem problem;
	const int rc = request_check_values(request, &problem);

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	(void)size_import(&read, sizeof read, request->u.values);
	if (!values_check_read(n, r, &read))
		return;
	reader = OP_VALUES(r) = keep_take(&r->keep, sizeof *reader);
	if (reader == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	*reader = (struct values_reader){
		.page = { .size = sizeof reader->page, .offset = read.offset, .attempt = read.attempt, .data = "" },
		.deadline_ns = node_ns_after(now, node_values_wait_ms(r, read.wait_ms))
	};
	r->task = read.task;
	r->answer.u.values = &reader->page;
	values_register(n, r);
	values_look(n, now, r, NULL);
}
