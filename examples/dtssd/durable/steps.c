/* SPDX-License-Identifier: MIT */
#include <dtss/private/json_tokenizer.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_payload.h"
#include "common/step.h"
#include "common/utf8.h"
#include "dtssd/durable/durable.h"
#include "dtssd/durable/wording.h"
#include "dtssd/summary/summary.h"

/*
 * GET /tasks/{id}/steps reads the stream of steps chunk by chunk, and holds at most one chunk and one incomplete record. Records
 * can only be decoded from the front, so a request for the last entries first scans the stream to find where they begin.
 */
#define JOBS_LISTED 100 /* IDs in one entry */
#define ERROR_CAP 1024  /* for the start of an error message */
#define ERROR_TYPE_CAP 256

/* ---- entries ---- */

/* One record, or a wait for jobs together with the records of their results. */
struct entry {
	char name[DTSS_NAME_LEN_MAX + 1];
	char text[WORDING_CAP];
	char message_name[DTSS_MESSAGE_NAME_LEN_MAX + 1];
	char error_type[ERROR_TYPE_CAP];
	char error[ERROR_CAP];
	char preview[WORDING_PREVIEW_CAP];
	uint32_t kind, verdict;
	uint64_t bytes, job_count;
	const uint64_t *jobs; /* NULL, or job_ids */
	size_t listed_count;
	uint64_t job_ids[JOBS_LISTED];
};

#define WORD(name, value, text) [value] = (text),
static const char *const kind_names[] = { DTSS_STEP_KIND_MAP(WORD) };
static const char *const verdict_names[] = { DTSS_VERDICT_MAP(WORD) };
#undef WORD
const struct json_words api_step_kinds = { kind_names, 0, DTSS_STEP_KINDS };
static const struct json_words verdicts = { verdict_names, DTSS_VERDICT_MESSAGE, DTSS_VERDICT_SUSPEND };

#define ENTRY(member) JSON_MEMBER(struct entry, member)
static const struct json_field entry_fields[] = {
	{ ENTRY(name), .kind = &kind_text, .flags = JSON_THERE | JSON_WITHIN },
	{ ENTRY(bytes), .kind = &kind_number, .flags = JSON_THERE, .about = "Size of the step's value" },
	{ ENTRY(kind), .kind = &kind_word, .words = &api_step_kinds, .flags = JSON_THERE },
	{ ENTRY(text), .kind = &kind_text, .flags = JSON_THERE | JSON_WITHIN,
	  .about = "What the job did, for people; jobs, error and preview complete it" },
	{ ENTRY(verdict), .kind = &kind_word, .words = &verdicts, .about = "How a wait ended" },
	{ ENTRY(message_name), .kind = &kind_text, .flags = JSON_WITHIN,
	  .about = "Name of the awaited or sent message" },
	{ .name = "jobs",
	  .kind = &kind_numbers,
	  JSON_MANY(struct entry, jobs, listed_count),
	  .about = "The first 100 submitted or awaited jobs, or the recipient of a message" },
	{ ENTRY(job_count), .kind = &kind_number, .about = "Number of all those jobs" },
	{ ENTRY(error_type), .kind = &kind_text, .flags = JSON_WITHIN },
	{ ENTRY(error), .kind = &kind_text, .flags = JSON_WITHIN, .about = "The first KiB of the error message" },
	{ ENTRY(preview), .kind = &kind_text, .flags = JSON_WITHIN,
	  .about = "The first 200 bytes of a JSON value, for people; absent for a reader" },
};
static const struct json_shape entry_shape = { JSON_SHAPE("Step", entry_fields, struct entry), .tolerant = 1 };

static void entry_add_job(struct entry *entry, uint64_t id)
{
	if (entry->listed_count < JOBS_LISTED)
		entry->job_ids[entry->listed_count++] = id;
	entry->jobs = entry->job_ids;
	entry->job_count++;
}

/* White space at the end is dropped, because Python's steps keep a digest in it. */
static void entry_set_error(struct entry *entry, const struct dtss_step_record *record)
{
	const char *message = record->value;
	char start[2 * ERROR_CAP] = "";
	size_t len = record->value_len;

	while (len > 0 && json_byte_is_blank(message[len - 1]))
		len--;
	memcpy(start, message, len < sizeof start ? len : sizeof start - 1);
	(void)utf8_cut(entry->error, sizeof entry->error, start);
	(void)utf8_cut(entry->error_type, sizeof entry->error_type, record->error_type ? record->error_type : "");
}

/* Other values, such as the output of a command, are no use in one line. */
static void entry_set_preview(struct entry *entry, const struct dtss_step_record *record)
{
	struct json_span rest = json_span_of(record->value, record->value_len), value;
	char stack[JSON_DEPTH_MAX];

	(void)json_peek(&rest);
	value = rest;
	if (!json_check_value(&rest, JSON_CHECK_ALLOW_NONFINITE, stack, sizeof stack) ||
	    json_peek(&rest) != JSON_END_OF_TEXT ||
	    !json_payload_readable(entry->preview, sizeof entry->preview, value.at, json_span_len(value)))
		entry->preview[0] = '\0';
}

static void entry_take_head(struct entry *entry, const struct dtss_step_record *record)
{
	entry->kind = record->kind;
	entry->verdict = record->verdict;
	entry->bytes = record->value_len;
	(void)utf8_cut(entry->name, sizeof entry->name, record->name);
}

static void entry_begin(struct entry *entry, const struct dtss_step_record *record, int may_see_values)
{
	const uint64_t awaited = wording_awaited_job(record);

	*entry = (struct entry){ 0 };
	entry_take_head(entry, record);
	(void)utf8_cut(entry->message_name, sizeof entry->message_name,
		       record->message_name ? record->message_name : "");
	wording_of_record(record, entry->text);
	for (size_t i = 0; i < record->job_count; i++)
		entry_add_job(entry, dtss_step_record_job(record, i).v);
	if (awaited != 0)
		entry_add_job(entry, awaited);
	if (record->kind == DTSS_STEP_ERROR || record->kind == DTSS_STEP_FAILED_TRY)
		entry_set_error(entry, record);
	else if (may_see_values && awaited == 0)
		entry_set_preview(entry, record);
}

/* ---- the page ---- */

struct query {
	uint64_t after, limit, last;
};

static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct query, after), .kind = &kind_number, .max = DTSS_JOB_STEPS_BYTES_MAX,
	  .about = "The member next of the previous page" },
	{ JSON_MEMBER(struct query, limit), .kind = &kind_number, .min = 1, .max = STEPS_LIMIT_MAX,
	  .about = "Return at most this many steps (default: as many as 1 MiB of stored data has)" },
	{ JSON_MEMBER(struct query, last), .kind = &kind_number, .min = 1, .max = STEPS_LIMIT_MAX,
	  .about = "Return only this many of the newest steps" },
};
const struct json_shape api_steps_query = { JSON_SHAPE("StepQuery", query_fields, struct query) };

/* The records that may still join the newest entry. A package stores the results of jobs before or after their verdict. */
enum joining { JOINING_NOTHING, JOINING_RESULTS, JOINING_RESULTS_AND_VERDICT };

struct page {
	struct query query;
	dtss_task_id task;
	int is_scanning;    /* It only looks for the start of the last entries. */
	struct text unread; /* the bytes that were fetched and not yet decoded */
	uint64_t offset;    /* of those bytes in the stream */
	uint64_t count;     /* of the entries so far */
	enum joining joining;
	struct entry newest; /* It is written when the next entry begins. */
	struct text steps;   /* the JSON of the other entries */
	uint64_t next, omitted;
	uint64_t starts[]; /* while scanning: the offsets of the newest query.last entries, as a ring */
};

static void steps_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct page *page = base;

	text_put_open(t, field->name, '[');
	if (page->steps.failed)
		text_fail(t);
	else if (page->steps.len > 0)
		text_json(t, page->steps.bytes, page->steps.len);
	if (page->count > 0)
		json_write(t, &entry_shape, &page->newest);
	text_close(t, ']');
}

static const struct json_field page_fields[] = {
	{ .name = "steps", .kind = &kind_objects, .write = steps_write, .flags = JSON_THERE, .of = &entry_shape },
	{ JSON_MEMBER(struct page, next), .kind = &kind_number,
	  .about = "The parameter after for the next page; absent on the last page" },
	{ JSON_MEMBER(struct page, omitted), .kind = &kind_number, .about = "With last: the number of earlier steps" },
};
const struct json_shape api_step_list = { JSON_SHAPE("StepList", page_fields, struct page), .tolerant = 1 };

static void page_free(void *state)
{
	struct page *page = state;

	text_fini(&page->unread);
	text_fini(&page->steps);
	free(page);
}

/* Takes the record at page->offset. Returns 0 if it belongs on the next page. */
static int page_take(struct page *page, const struct dtss_step_record *record, int may_see_values)
{
	const uint64_t result_of = record->kind == DTSS_STEP_VALUE ? wording_awaited_job(record) : 0;

	if (strcmp(record->name, STEP_DETAILS) == 0)
		return 1;
	if (result_of != 0 && page->joining != JOINING_NOTHING) {
		entry_add_job(&page->newest, result_of);
		return 1;
	}
	if (record->verdict == DTSS_VERDICT_JOBS_ENDED && page->joining == JOINING_RESULTS_AND_VERDICT) {
		entry_take_head(&page->newest, record);
		page->joining = JOINING_NOTHING;
		return 1;
	}
	if (page->is_scanning) {
		page->starts[page->count % page->query.last] = page->offset;
	} else {
		if (page->count > 0 && page->count == page->query.limit)
			return 0;
		if (page->count > 0)
			json_write(&page->steps, &entry_shape, &page->newest);
		entry_begin(&page->newest, record, may_see_values);
	}
	page->count++;
	if (result_of != 0)
		page->joining = JOINING_RESULTS_AND_VERDICT;
	else
		page->joining = record->verdict == DTSS_VERDICT_JOBS_ENDED ? JOINING_RESULTS : JOINING_NOTHING;
	return 1;
}

/* Decodes and drops the unread records. Returns 0 if the page is full, DTSS_E_AGAIN if it needs more bytes, or an error. */
static int page_decode(struct page *page, int may_see_values)
{
	size_t at = 0, used;
	int rc;

	for (;; at += used, page->offset += used) {
		struct dtss_step_record record = { .size = sizeof record };

		rc = dtss_step_record_decode(page->unread.bytes + at, page->unread.len - at, &record, &used);
		if (rc != 0 || !page_take(page, &record, may_see_values))
			break;
	}
	page->unread.len -= at;
	memmove(page->unread.bytes, page->unread.bytes + at, page->unread.len);
	return rc;
}

/* Goes back to the first of the last entries. */
static void page_end_scan(struct page *page)
{
	page->omitted = page->count > page->query.last ? page->count - page->query.last : 0;
	page->offset = page->starts[page->omitted % page->query.last];
	page->query.limit = page->query.last;
	page->unread.len = 0;
	page->count = 0;
	page->is_scanning = 0;
	page->joining = JOINING_NOTHING;
}

static answered_fn chunk_answered;

static void chunk_ask(struct exchange *x)
{
	const struct page *page = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };

	request.u.log_read.task = page->task;
	request.u.log_read.chunk.stream = DTSS_LOG_STEPS;
	request.u.log_read.chunk.offset = page->offset + page->unread.len;
	request.u.log_read.chunk.len = DTSS_LOG_CHUNK_MAX;
	exchange_ask(x, &request, chunk_answered);
}

static void refuse_record(struct exchange *x, int code)
{
	const struct page *page = x->state;

	if (page->query.after != 0)
		reply_field(x, DTSS_E_INVALID, "after", "the member next of the previous page");
	else
		reply_error(x, DTSS_E_STATE, "cannot read the step at byte %llu of task %s: %s",
			    (unsigned long long)page->offset, x->segment, dtss_strerror(code));
}

/* The stream may end inside a record that is only partly uploaded. */
static void chunk_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct page *page = x->state;
	int rc, is_at_end, has_enough;

	if (answer->result != 0) {
		refuse_task(x, answer);
		return;
	}
	text_add(&page->unread, answer->u.log.len > 0 ? answer->u.log.data : "", answer->u.log.len);
	if (page->unread.failed) {
		reply_nomem(x);
		return;
	}
	rc = page_decode(page, !x->principal || x->principal->role != DTSS_ROLE_READER);
	is_at_end = rc == DTSS_E_AGAIN && answer->u.log.len < DTSS_LOG_CHUNK_MAX;
	has_enough = rc == 0 || (page->count > 0 && page->query.last == 0);
	if (rc != 0 && rc != DTSS_E_AGAIN) {
		refuse_record(x, rc);
	} else if (is_at_end && page->is_scanning && page->count > 0) {
		page_end_scan(page);
		chunk_ask(x);
	} else if (is_at_end || has_enough) {
		page->next = is_at_end ? 0 : page->offset;
		reply_object(x, MHD_HTTP_OK, &api_step_list, page);
	} else {
		chunk_ask(x);
	}
}

void api_task_steps(struct exchange *x)
{
	struct query query = { 0 };
	struct page *page;
	dtss_task_id task;

	if (exchange_task(x, &task) != 0 || exchange_query(x, &query) != 0)
		return;
	if (query.last != 0 && (query.after != 0 || query.limit != 0)) {
		reply_field(x, DTSS_E_INVALID, "last", "none, because the request has after or limit");
		return;
	}
	page = exchange_state(x, sizeof *page + query.last * sizeof page->starts[0], page_free);
	if (!page)
		return;
	page->query = query;
	page->task = task;
	page->offset = query.after;
	page->is_scanning = query.last != 0;
	chunk_ask(x);
}
