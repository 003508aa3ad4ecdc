/* SPDX-License-Identifier: MIT */
/*
 * Carries out the requests about the steps of a lease. A change has these stages, each of which may be skipped:
 *
 *	load the journal ──► WAIT, or read the recorded verdict ──► append ──► respond
 */
#include "dtssd/lease/steps_call.h"

#include <stdlib.h>
#include "dtssd/lease/call.h"

#define VERDICT_LEN_MAX (DTSS_MESSAGE_VALUE_LEN_MAX + 1024) /* the encoding of a wait's record */

/* ---- responses ---- */

struct shown {
	uint64_t next;
	uint32_t stop;
	const char *reason;
};

static const struct json_field page_fields[] = {
	{ .name = "steps", .kind = &kind_objects, .flags = JSON_THERE, .of = &api_lease_record },
	{ JSON_MEMBER(struct shown, next), .kind = &kind_number, .max = DTSS_JOB_STEPS_BYTES_MAX,
	  .about = "The parameter from of the next page; absent on the last page" },
};
const struct json_shape api_lease_step_page = { JSON_SHAPE("LeaseStepPage", page_fields, struct shown), .tolerant = 1 };

static const struct json_field stored_fields[] = {
	{ JSON_MEMBER(struct shown, stop), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "Start no further step, and fail the lease" },
	{ JSON_MEMBER(struct shown, reason), .kind = &kind_text, .about = "Why to stop: cancel or timeout" },
};
const struct json_shape api_lease_steps_stored = { JSON_SHAPE("LeaseStepsStored", stored_fields, struct shown),
						   .tolerant = 1 };

/* Responds with the text, unless the exchange has a response already, and ends the call's turn. */
static void call_finish(struct steps_call *c, struct text *t)
{
	if (t && !c->turn.x->status)
		reply_written(c->turn.x, MHD_HTTP_OK, t);
	if (t)
		text_fini(t);
	if (c->turn.journal)
		journal_leave(&c->turn);
}

static void call_refuse(struct steps_call *c, const struct dtss_answer *answer)
{
	struct exchange *x = c->turn.x;
	const int code = answer->result;

	if (!x->status && code == DTSS_E_FENCED)
		lease_refuse_ended(x, c->task, c->fence);
	if (!x->status && code == DTSS_E_OFFSET)
		reply_error(x, code, "the job's earlier steps were removed while it ran; release the lease");
	if (!x->status)
		reply_refusal(x, answer, NULL);
	call_finish(c, NULL);
}

static void call_fail(struct steps_call *c, int code)
{
	call_refuse(c, &(struct dtss_answer){ .size = sizeof(struct dtss_answer), .result = code });
}

static void call_reply_record(struct steps_call *c, const struct dtss_step_record *record)
{
	struct text t = { 0 };

	record_write(&t, record);
	call_finish(c, &t);
}

/* ---- reading ---- */

static void call_fetch(struct steps_call *c, uint64_t offset, size_t len, answered_fn *answered)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };

	request.u.log_read.task = c->task;
	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS, .offset = offset, .len = len };
	exchange_ask(c->turn.x, &request, answered);
}

/* Adds the bytes of a read to c->unread. Returns 0, or -1 after it has ended the call. */
static int call_take_bytes(struct steps_call *c, const struct dtss_answer *answer)
{
	if (answer->result != 0) {
		call_refuse(c, answer);
		return -1;
	}
	if (answer->u.log.len > 0)
		text_add(&c->unread, answer->u.log.data, answer->u.log.len);
	if (!c->unread.failed)
		return 0;
	call_fail(c, DTSS_E_NOMEM);
	return -1;
}

static void page_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps_call *c = x->state;
	const int has_more = answer->result == 0 && answer->u.log.len == DTSS_LOG_CHUNK_MAX;
	struct text t = { 0 };
	size_t used;
	int rc;

	if (call_take_bytes(c, answer) != 0)
		return;
	text_open(&t, '{');
	text_put_open(&t, "steps", '[');
	rc = records_write_json(&t, c->unread.bytes, c->unread.len, &used);
	text_close(&t, ']');
	if (has_more)
		text_put_number(&t, "next", c->from + used);
	text_close(&t, '}');
	if (rc == 0 && (has_more ? used > 0 : used == c->unread.len)) {
		call_finish(c, &t);
		return;
	}
	text_fini(&t);
	if (rc == 0 && has_more) /* The first record is longer than one read. */
		steps_call_read(c);
	else if (c->from == 0)
		call_fail(c, rc != 0 ? rc : DTSS_E_CORRUPT);
	else if (!x->status)
		reply_field(x, DTSS_E_INVALID, "from", "the member next of the previous page");
}

void steps_call_read(struct steps_call *c)
{
	call_fetch(c, c->from + c->unread.len, DTSS_LOG_CHUNK_MAX, page_answered);
}

/* ---- appending ---- */

static answered_fn append_answered;

static void call_send(struct steps_call *c, uint64_t offset, const struct text *bytes, answered_fn *answered)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_APPEND };

	request.u.log_append.task = c->task;
	request.u.log_append.chunk = (struct dtss_log_chunk){
		.fence = c->fence, .stream = DTSS_LOG_STEPS, .offset = offset, .data = bytes->bytes, .len = bytes->len
	};
	exchange_ask(c->turn.x, &request, answered);
}

static void call_reply_stored(struct steps_call *c)
{
	struct dtss_step_record verdict = { .size = sizeof verdict };
	struct text t = { 0 };
	size_t used;

	if (c->wait.step && dtss_step_record_decode(c->chunk.bytes, c->chunk.len, &verdict, &used) == 0) {
		call_reply_record(c, &verdict);
		return;
	}
	json_write(&t, &api_lease_steps_stored,
		   &(struct shown){ .stop = c->stop != 0, .reason = dtss_reason_code(c->stop) });
	call_finish(c, &t);
}

/* The journal already has the records of the chunk, so it is wrong now. */
static void append_failed(struct steps_call *c, const struct dtss_answer *answer)
{
	struct journal *j = c->turn.journal;

	j->is_unsure |= dtss_error_is_outage(answer->result);
	j->has_lost_steps |= answer->result == DTSS_E_OFFSET;
	journal_unload(j);
	call_refuse(c, answer);
}

static void copy_stored(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps_call *c = x->state;

	if (answer->result != 0)
		append_failed(c, answer);
	else
		call_send(c, c->chunk_offset, &c->chunk, append_answered);
}

static void copy_read(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps_call *c = x->state;
	struct dtss_answer failure = { .size = sizeof failure, .result = DTSS_E_OFFSET };

	if (answer->result != 0 || answer->u.log.len != c->chunk_offset) {
		append_failed(c, answer->result != 0 ? answer : &failure);
		return;
	}
	text_add(&c->unread, answer->u.log.data, answer->u.log.len);
	failure.result = DTSS_E_NOMEM;
	if (c->unread.failed)
		append_failed(c, &failure);
	else
		call_send(c, 0, &c->unread, copy_stored);
}

/* compat 0.9: while a cluster is upgraded, the node does not copy the steps of earlier attempts, so the stream has a gap. */
static void append_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps_call *c = x->state;

	if (answer->result == DTSS_E_OFFSET && !c->has_copied) {
		c->has_copied = 1;
		call_fetch(c, 0, DTSS_STEPS_BYTES_MAX, copy_read);
	} else if (answer->result != 0) {
		append_failed(c, answer);
	} else {
		c->turn.journal->is_unsure = 0;
		call_reply_stored(c);
	}
}

/* Adds the record to the chunk and to the journal, unless its name is recorded. Returns 0 or DTSS_E_NOMEM. */
static int chunk_add(struct steps_call *c, const struct dtss_step_record *record)
{
	const size_t len = dtss_step_record_encode(record, NULL, 0);
	uint64_t offset;
	char *bytes;

	if (name_index_get(&c->turn.journal->records, record->name, &offset))
		return 0;
	if (!(bytes = malloc(len)))
		return DTSS_E_NOMEM;
	text_add(&c->chunk, bytes, dtss_step_record_encode(record, bytes, len));
	free(bytes);
	return c->chunk.failed ? DTSS_E_NOMEM : journal_note(c->turn.journal, record, len);
}

static void call_append(struct steps_call *c, const struct lease_record *records, size_t count)
{
	struct journal *j = c->turn.journal;
	int rc = 0;

	c->chunk_offset = j->end;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = chunk_add(c, &records[i].record);
	if (rc != 0) {
		journal_unload(j);
		call_fail(c, rc);
	} else if (c->chunk.len == 0) {
		call_reply_stored(c);
	} else {
		call_send(c, c->chunk_offset, &c->chunk, append_answered);
	}
}

/* ---- waiting ---- */

static void call_reply_peek(struct steps_call *c, const struct dtss_step_record *record, int64_t over_ns)
{
	struct lease_record shown = { .record = *record, .over_us = over_ns / 1000 };
	struct text t = { 0 };

	shown.record.value_len = 0;
	json_write(&t, &api_lease_verdict, &shown);
	call_finish(c, &t);
}

/* The worker records the end of awaited jobs, because that record must follow those of their results. */
static void wait_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps_call *c = x->state;
	struct dtss_step_record record = { .size = sizeof record, .name = c->wait.step, .kind = DTSS_STEP_WAIT };

	if (answer->result != 0) {
		call_refuse(c, answer);
		return;
	}
	record.verdict = answer->u.wait->verdict;
	record.message_name = c->wait.message_name;
	record.message_number = answer->u.wait->message_number;
	record.value = answer->u.wait->value;
	record.value_len = answer->u.wait->value_len;
	if (c->peek)
		call_reply_peek(c, &record, answer->u.wait->over_ns);
	else if (record.verdict == DTSS_VERDICT_SUSPEND || record.verdict == DTSS_VERDICT_JOBS_ENDED)
		call_reply_record(c, &record);
	else
		call_append(c, &(struct lease_record){ .record = record }, 1);
}

static void verdict_read(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps_call *c = x->state;
	struct dtss_step_record record = { .size = sizeof record };
	size_t used;

	if (answer->result != 0) {
		call_refuse(c, answer);
		return;
	}
	if (dtss_step_record_decode(answer->u.log.data, answer->u.log.len, &record, &used) == 0 &&
	    record.kind == DTSS_STEP_WAIT) {
		call_reply_record(c, &record);
		return;
	}
	if (!x->status)
		reply_field(x, DTSS_E_INVALID, "step", "a name that no record of another kind has");
	call_finish(c, NULL);
}

static void call_wait(struct steps_call *c)
{
	const struct journal *j = c->turn.journal;
	uint64_t offset;

	if (name_index_get(&j->records, c->wait.step, &offset)) {
		call_fetch(c, offset, VERDICT_LEN_MAX, verdict_read);
		return;
	}
	c->wait.size = sizeof c->wait;
	c->wait.task = c->task;
	c->wait.fence = c->fence;
	if (c->wait.message_name)
		(void)name_index_get(&j->messages, c->wait.message_name, &c->wait.last_message);
	exchange_ask(c->turn.x, &(struct dtss_request){ .type = DTSS_REQUEST_WAIT, .u.wait = &c->wait }, wait_answered);
}

/* ---- loading the journal ---- */

static void call_proceed(struct journal_call *turn);

/* Moves the whole records from c->unread to the journal. */
static int call_note_records(struct steps_call *c)
{
	struct text rest = { 0 };
	size_t used;
	const int rc = journal_note_bytes(c->turn.journal, c->unread.bytes, c->unread.len, &used);

	if (used < c->unread.len)
		text_add(&rest, c->unread.bytes + used, c->unread.len - used);
	text_fini(&c->unread);
	c->unread = rest;
	return rest.failed ? DTSS_E_NOMEM : rc;
}

static void load_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps_call *c = x->state;
	struct journal *j = c->turn.journal;
	int rc;

	if (call_take_bytes(c, answer) != 0)
		return;
	rc = call_note_records(c);
	j->is_loaded = answer->u.log.len < DTSS_LOG_CHUNK_MAX;
	if (rc == 0 && j->is_loaded && c->unread.len > 0)
		rc = DTSS_E_CORRUPT;
	if (rc != 0) {
		journal_unload(j);
		call_fail(c, rc);
		return;
	}
	j->is_unsure &= !j->is_loaded; /* The store has executed this read after the failed append. */
	call_proceed(&c->turn);
}

static void call_proceed(struct journal_call *turn)
{
	struct steps_call *c = (struct steps_call *)turn;
	const struct journal *j = turn->journal;

	if (j->has_lost_steps)
		call_fail(c, DTSS_E_OFFSET);
	else if (!j->is_loaded)
		call_fetch(c, j->end + c->unread.len, DTSS_LOG_CHUNK_MAX, load_answered);
	else if (c->wait.step)
		call_wait(c);
	else
		call_append(c, c->records, c->record_count);
}

void steps_call_change(struct steps_call *c, struct journal *j)
{
	c->turn.start = call_proceed;
	journal_enter(j, &c->turn);
}

/* ---- the call ---- */

static void call_free(void *state)
{
	struct steps_call *c = state;

	text_fini(&c->unread);
	text_fini(&c->chunk);
	json_reader_fini(&c->reader);
	json_decref(c->json);
	free(c);
}

struct steps_call *steps_call_begin(struct exchange *x, struct journal **ret_journal)
{
	struct steps_call *c = exchange_state(x, sizeof *c, call_free);
	struct holding h;
	int rc;

	if (!c || lease_find_live(x, &c->task, &c->fence, &h) != 0)
		return NULL;
	c->turn.x = x;
	rc = proxy_open_journal(h.proxy, c->fence, ret_journal);
	if (rc == DTSS_E_UNSUPPORTED)
		reply_error(x, rc, "steps and waits need a worker that states \"release\": 10 in POST /leases");
	else if (rc != 0)
		call_fail(c, rc);
	else
		c->stop = h.stop;
	return x->status ? NULL : c;
}
