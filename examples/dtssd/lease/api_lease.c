/* SPDX-License-Identifier: MIT */
/* The routes of the lease API: reads and checks each request, and starts its call. */
#include "dtssd/lease/api_lease.h"

#include <inttypes.h>
#include <string.h>
#include "common/utf8.h"
#include "dtssd/api/job.h"
#include "dtssd/base/proxy_worker.h"
#include "dtssd/lease/call.h"

#define WAIT_MS_MAX 60000
#define HANDLERS_MAX 200
#define PROFILE_TAGS_MAX 248 /* tags, signatures and queues together */
#define ERROR_LEN_MAX 1000000
#define LAST_LOG_LEN_MAX 32768
#define UNSTATED_RELEASE 9 /* compat 0.9: a worker that states no release follows the manual of 0.9. */

/* The members of all bodies. */
struct body {
	const char *worker, *lease, *result_base64, *error, *unreplayed_step, *log;
	const char **handlers, **queues, **tags, **started, **returned;
	struct body *complete;
	size_t handler_count, queue_count, tag_count, complete_count, started_count, returned_count;
	uint32_t max, slots, prefetch, retry, extended_leases, report_retry, release, steps;
	uint64_t wait_ms, retry_after_ms, delay_ms, duration_ms, log_offset;
	struct dtss_progress progress;
	struct dtss_worker_process process;
	struct job_bytes result; /* Its data is NULL if there is none. */
	struct last_log last_log;
};

/* ---- bodies ---- */

#define BODY(member) JSON_MEMBER(struct body, member)
#define LIST(member, length) .name = #member, JSON_MANY(struct body, member, length)

/* The members that describe the worker's process. An extension has them too, because a busy worker asks for no jobs. */
#define PROCESS(title, member, ...)                                                                                    \
	{                                                                                                              \
		.name = title, JSON_AT(struct body, process.member), __VA_ARGS__                                       \
	}
#define PROCESS_HOST PROCESS("host", host, .kind = &kind_text, .min = 1, .about = "The worker's machine or container")
#define PROCESS_PID PROCESS("pid", pid, .kind = &kind_number, .max = INT64_MAX, .about = "The worker's process ID")
#define PROCESS_START PROCESS("started_at", started_ns, .kind = &kind_time, .about = "When the worker started")

/* Every outcome has these two members. */
#define LAST_LOG                                                                                                       \
	{                                                                                                              \
		BODY(log), .kind = &kind_text, .about = "The last lines of the job's log, at most 32 KiB"              \
	}
#define LAST_LOG_OFFSET                                                                                                \
	{                                                                                                              \
		BODY(log_offset), .kind = &kind_number, .max = DTSS_LOG_STREAM_MAX,                                    \
				  .about = "The offset in the latest response to a request with log text"              \
	}

static const struct json_field result_fields[] = {
	{ BODY(lease), .kind = &kind_text, .flags = JSON_REQUIRED },
	{ .name = "result",
	  .kind = &kind_args,
	  .flags = JSON_NULLABLE,
	  .about = "The job's result: any JSON value of at most 2 MiB" },
	{ BODY(result_base64), .kind = &kind_text, .about = "A binary result in Base64, instead of result" },
	{ BODY(duration_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX,
	  .about = "How long the handler has run" },
	{ BODY(unreplayed_step), .kind = &kind_text, .about = "A recorded step that the handler has not reached" },
	LAST_LOG,
	LAST_LOG_OFFSET,
};
static const struct json_shape completion = { JSON_SHAPE("LeaseCompletion", result_fields, struct body) };
const struct json_shape api_lease_result = { "LeaseResult", result_fields + 1, 6, sizeof(struct body), 0, NULL };

static const struct json_field request_fields[] = {
	{ BODY(worker), .kind = &kind_text, .min = 1, .about = "Name of this process; required unless max is 0" },
	{ LIST(handlers, handler_count), .kind = &kind_texts,
	  .about = "Names of the jobs to take; \"name(a,b)\" also takes Python's calls with that signature" },
	{ LIST(queues, queue_count), .kind = &kind_texts, .about = "Queues to serve (default: all)" },
	{ LIST(tags, tag_count), .kind = &kind_texts },
	{ BODY(max), .kind = &kind_number, .max = LEASES_MAX, .about = "Number of jobs to take at most (default: 1)" },
	{ BODY(wait_ms), .kind = &kind_number, .max = WAIT_MS_MAX, .about = "How long to wait for a job (default: 0)" },
	{ LIST(complete, complete_count), .kind = &kind_objects, .of = &completion,
	  .about = "Leases to complete first" },
	{ BODY(extended_leases), .kind = &kind_truth,
	  .about = "Ask for extended leases, with which long jobs outlast an outage" },
	{ BODY(steps), .kind = &kind_truth, .about = "Add the job's step records to a lease if they are few" },
	{ BODY(slots), .kind = &kind_number, .max = LEASES_MAX,
	  .about = "Number of jobs that the whole worker runs at a time" },
	{ BODY(prefetch), .kind = &kind_number, .max = LEASES_MAX,
	  .about = "Most short jobs that the worker holds beyond its slots (default: 0)" },
	{ LIST(started, started_count), .kind = &kind_texts, .about = "Prefetched leases whose jobs have started" },
	{ LIST(returned, returned_count), .kind = &kind_texts, .about = "Prefetched leases whose jobs will not start" },
	PROCESS_HOST,
	PROCESS_PID,
	PROCESS_START,
	{ BODY(release), .kind = &kind_number, .min = UNSTATED_RELEASE, .max = UINT32_MAX,
	  .about = "The worker's protocol release; an older scheduler rejects the request" },
};
const struct json_shape api_lease_request = { JSON_SHAPE("LeaseRequest", request_fields, struct body) };

static const struct json_field progress_fields[] = {
	{ JSON_MEMBER(struct dtss_progress, done), .kind = &kind_number, .max = DTSS_PROGRESS_MAX },
	{ JSON_MEMBER(struct dtss_progress, total), .kind = &kind_number, .max = DTSS_PROGRESS_MAX },
	{ JSON_MEMBER(struct dtss_progress, message), .kind = &kind_text },
};
static const struct json_shape progress = { JSON_SHAPE("LeaseProgress", progress_fields, struct dtss_progress) };
static const struct json_field extension_fields[] = {
	{ BODY(progress), .kind = &kind_object, .of = &progress },
	PROCESS_HOST,
	PROCESS_PID,
	PROCESS_START,
};
const struct json_shape api_lease_extension = { JSON_SHAPE("LeaseExtension", extension_fields, struct body) };

#define REPORT_RETRY                                                                                                   \
	{                                                                                                              \
		BODY(report_retry), .kind = &kind_truth, .about = "Add will_retry to the response"                     \
	}

static const struct json_field failure_fields[] = {
	{ BODY(error), .kind = &kind_text, .about = "Stored as the attempt's stderr; its first line is the detail" },
	{ BODY(retry), .kind = &kind_truth, .about = "False fails the job without further attempts (default: true)" },
	{ BODY(retry_after_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .about = "Replaces the backoff" },
	REPORT_RETRY,
	LAST_LOG,
	LAST_LOG_OFFSET,
};
const struct json_shape api_lease_failure = { JSON_SHAPE("LeaseFailure", failure_fields, struct body) };

static const struct json_field delay_fields[] = {
	{ BODY(delay_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .about = "Delay before the next attempt" },
	REPORT_RETRY,
	LAST_LOG,
	LAST_LOG_OFFSET,
};
const struct json_shape api_lease_delay = { JSON_SHAPE("LeaseDelay", delay_fields, struct body) };

static const struct json_field suspension_fields[] = { REPORT_RETRY, LAST_LOG, LAST_LOG_OFFSET };
const struct json_shape api_lease_suspension = { JSON_SHAPE("LeaseSuspension", suspension_fields, struct body) };

/* ---- the routes ---- */

/* The parsed body of a request. A step returns 0, or an error that is in the reader's problem. */
struct parsed {
	struct json_reader reader;
	json_t *json;
	struct body body;
};

static int refuse(struct parsed *in, const char *field, const char *expected)
{
	(void)json_path_push(&in->reader, field, -1);
	return json_expected(&in->reader, DTSS_E_INVALID, expected);
}

static int process_check(struct parsed *in)
{
	const struct dtss_worker_process *process = &in->body.process;

	if (!process->host && (process->pid || process->started_ns))
		return refuse(in, "host", "a name, because pid or started_at is given");
	if (process->host && strlen(process->host) > DTSS_NAME_LEN_MAX)
		return refuse(in, "host", "a name of 1 to 255 bytes");
	return 0;
}

static void handle(struct exchange *x, int (*step)(struct exchange *x, struct parsed *in))
{
	const int is_empty = !x->body || strspn(x->body, " \t\r\n") == x->body_len;
	struct parsed in = { .body.max = 1, .body.release = UNSTATED_RELEASE };

	in.json = is_empty ? json_read_text(&in.reader, "{}", 2) : json_read_text(&in.reader, x->body, x->body_len);
	if (!in.json || json_read(&in.reader, in.json, x->route->takes, &in.body) != 0 || process_check(&in) != 0 ||
	    step(x, &in) != 0) {
		reply_problem(x, &in.reader.problem);
		if (in.reader.problem.code == DTSS_E_DENIED)
			incidents_denied(x, in.reader.problem.sentence);
	}
	json_reader_fini(&in.reader);
	json_decref(in.json);
	exchange_drop_body(x);
}

/* Copies a text member, which may be NULL, as whole lines. */
static int lines_take(struct parsed *in, const char *text, struct job_bytes *ret_lines)
{
	const size_t len = text ? strlen(text) : 0;
	char *lines;

	if (len == 0)
		return 0;
	if (!(lines = json_reader_alloc(&in->reader, len + 1, 1)))
		return DTSS_E_NOMEM;
	memcpy(lines, text, len + 1);
	lines[len] = '\n';
	*ret_lines = (struct job_bytes){ lines, len + (text[len - 1] != '\n') };
	return 0;
}

/* Sets body->last_log. The body was read from the object. */
static int last_log_take(struct parsed *in, const json_t *object, struct body *body)
{
	struct last_log *last = &body->last_log;
	int rc;

	if (body->log && strlen(body->log) > LAST_LOG_LEN_MAX)
		return refuse(in, "log", "at most 32 KiB; send more to POST /leases/{lease}/log");
	if (body->error && strlen(body->error) > ERROR_LEN_MAX)
		return refuse(in, "error", "at most 1,000,000 bytes");
	last->offset = json_object_get(object, "log_offset") ? body->log_offset : LOG_OFFSET_UNSTATED;
	rc = lines_take(in, body->log, &last->text);
	return rc != 0 ? rc : lines_take(in, body->error, &last->error);
}

static void action_describe(struct action *a, const struct body *b)
{
	struct report *report = &a->report;

	a->log = b->last_log;
	report->duration_ms = b->duration_ms;
	if (b->unreplayed_step)
		(void)utf8_cut(report->unreplayed_step, sizeof report->unreplayed_step, b->unreplayed_step);
}

static int act(struct exchange *x, struct parsed *in, uint32_t wanted, struct job_bytes output,
	       const struct dtss_attempt_facts *facts)
{
	const struct body *b = &in->body;
	const int rc = last_log_take(in, in->json, &in->body);
	struct lease_call *c = rc == 0 ? lease_call_begin(x, 1, 0) : NULL;

	if (c) {
		c->actions->lease = strdup(x->segment);
		c->actions->wanted = wanted;
		c->actions->reports_retry = b->report_retry != 0;
		action_describe(c->actions, b);
		lease_action_begin(c->actions, output, facts, &b->process);
	}
	return rc;
}

/* text is that of the object. */
static int result_take(struct parsed *in, json_t *object, struct json_span text, struct body *body)
{
	const struct json_span result = job_member_text(object, text, "result");
	int rc = 0;

	if (body->result_base64 && result.at && !json_is_null(json_object_get(object, "result")))
		return refuse(in, "result_base64", "none, because result is given");
	if (body->result_base64)
		rc = job_decode(&in->reader, "result_base64", body->result_base64, &body->result);
	else if (result.at)
		rc = job_compact(&in->reader, result, &body->result);
	return rc == 0 && body->result.len > DTSS_RESULT_LEN_MAX ? refuse(in, "result", "at most 2 MiB") : rc;
}

static int complete_step(struct exchange *x, struct parsed *in)
{
	const int rc = result_take(in, in->json, json_span_of(x->body, x->body_len), &in->body);

	return rc != 0 ? rc : act(x, in, DTSS_REASON_SUCCEEDED, in->body.result, &(struct dtss_attempt_facts){ 0 });
}

static int extend_step(struct exchange *x, struct parsed *in)
{
	const struct dtss_progress *p = &in->body.progress;
	char text[DTSS_PROGRESS_MESSAGE_LEN_MAX + 64];
	struct job_bytes output = { 0 };

	if (p->total && p->done > p->total)
		return refuse(in, "progress.done", "at most total");
	if (p->message && strlen(p->message) > DTSS_PROGRESS_MESSAGE_LEN_MAX)
		return refuse(in, "progress.message", "at most 255 bytes");
	if (json_is_object(json_object_get(in->json, "progress")))
		output = (struct job_bytes){ text, (size_t)snprintf(text, sizeof text, "%" PRIu64 " %" PRIu64 " %s",
								    p->done, p->total, p->message ? p->message : "") };
	return act(x, in, DTSS_REASON_RUNNING, output, NULL);
}

static int fail_step(struct exchange *x, struct parsed *in)
{
	struct dtss_attempt_facts facts = { .exit_code = 1, .delay_ms = in->body.retry_after_ms };
	const char *error = in->body.error ? in->body.error : "";
	const size_t first_line_len = strcspn(error, "\r\n");
	char *first_line = json_reader_alloc(&in->reader, first_line_len + 1, 1);

	if (!first_line)
		return DTSS_E_NOMEM;
	if (json_is_integer(json_object_get(in->json, "retry_after_ms")))
		facts.control = DTSS_CONTROL_RETRY;
	if (json_is_false(json_object_get(in->json, "retry"))) {
		if (facts.control)
			return refuse(in, "retry_after_ms", "none, because retry is false");
		facts.control = DTSS_CONTROL_FATAL;
	}
	facts.message = *error ? memcpy(first_line, error, first_line_len) : NULL;
	return act(x, in, DTSS_REASON_EXIT, (struct job_bytes){ 0 }, &facts);
}

/* The attempt's record stays, so that a repeated request finds it. */
static int release_step(struct exchange *x, struct parsed *in)
{
	const struct dtss_attempt_facts facts = { .control = DTSS_CONTROL_SNOOZE,
						  .delay_ms = in->body.delay_ms,
						  .is_interrupted = in->body.delay_ms == 0,
						  .keeps_record = 1 };

	return act(x, in, DTSS_REASON_RELEASED, (struct job_bytes){ 0 }, &facts);
}

static int suspend_step(struct exchange *x, struct parsed *in)
{
	const struct dtss_attempt_facts facts = { .control = DTSS_CONTROL_SUSPEND };

	return act(x, in, DTSS_REASON_RELEASED, (struct job_bytes){ 0 }, &facts);
}

/* Adds the names to handlers, and the signatures to the heartbeat's tags. */
static int handlers_take(struct parsed *in, const char **tags, size_t *count, struct text *handlers)
{
	if (in->body.handler_count == 0 || in->body.handler_count > HANDLERS_MAX)
		return refuse(in, "handlers", "1 to 200 names");
	for (size_t i = 0; i < in->body.handler_count; i++) {
		const char *handler = in->body.handlers[i];
		const size_t len = strlen(handler);
		const size_t name_len = len && handler[len - 1] == ')' ? strcspn(handler, "(") : len;
		char *tag;

		if (name_len == 0 || name_len > DTSS_NAME_LEN_MAX ||
		    (name_len < len && strchr(handler + name_len, ' ')))
			return refuse(in, "handlers", "names of 1 to 255 bytes, or signatures such as \"add(a,b)\"");
		text_add(handlers, handler, name_len);
		text_add(handlers, "", 1);
		if (name_len == len)
			continue;
		if (!(tag = json_reader_alloc(&in->reader, len + 1, 1)))
			return DTSS_E_NOMEM;
		if (job_tag_fit(memcpy(tag, handler, len)) != 0)
			return refuse(in, "handlers", "signatures of at most 64 bytes, because dtssd lacks GnuTLS");
		tags[(*count)++] = tag;
	}
	return 0;
}

/* Adds one tag for each release up to the worker's, oldest first, as far as there is room. */
static void release_tags_add(struct text *tags, uint32_t worker_release, size_t room)
{
	char tag[DTSS_TAG_LEN_MAX + 1];

	for (uint32_t release = 2; release <= worker_release && room > 0; release++, room--)
		text_add(tags, tag, (size_t)snprintf(tag, sizeof tag, DTSS_TAG_RELEASE "%" PRIu32, release) + 1);
}

/* Lists the tags of the worker's heartbeats, which include its queues and those of its token. */
static int profile_take(struct exchange *x, struct parsed *in, struct text *tags, struct text *handlers)
{
	static const char *const own[] = { LEASE_TAG, DTSS_TAG_TAKES_PAYLOADS, "dtss:inputs" };
	const struct body *b = &in->body;
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_HEARTBEAT };
	struct dtss_heartbeat *hb = &message.u.heartbeat.heartbeat;
	const char **all = json_reader_alloc(&in->reader, b->tag_count + (size_t)2 * DTSS_WORKER_TAGS_MAX, sizeof *all);
	struct dtss_heartbeat_room room;
	struct dtss_queue_tags queues;
	struct dtss_problem found;
	int rc;

	if (!all)
		return DTSS_E_NOMEM;
	if (!b->worker || strlen(b->worker) > DTSS_NAME_LEN_MAX)
		return refuse(in, "worker", "a name of 1 to 255 bytes");
	if (dtss_queue_tags_make(&queues, b->queues, b->queue_count) != 0)
		return refuse(in, "queues", "at most 32 names of 1 to 255 bytes");
	*hb = (struct dtss_heartbeat){ .size = sizeof *hb, .name = b->worker, .tags = all };
	for (size_t i = 0; i < b->tag_count; i++) {
		if (!b->tags[i][0] || strlen(b->tags[i]) > DTSS_TAG_LEN_MAX || strncmp(b->tags[i], "dtss:", 5) == 0)
			return refuse(in, "tags", "tags of 1 to 64 bytes that do not start with \"dtss:\"");
		all[hb->tag_count++] = b->tags[i];
	}
	for (size_t i = 0; i < queues.count + sizeof own / sizeof *own; i++)
		all[hb->tag_count++] = i < queues.count ? queues.tags[i] : own[i - queues.count];
	if ((rc = handlers_take(in, all, &hb->tag_count, handlers)) != 0)
		return rc;
	if (hb->tag_count > PROFILE_TAGS_MAX + sizeof own / sizeof *own)
		return refuse(in, "tags", "at most 248 tags, signatures and queues together");
	if ((rc = dtss_node_authorize_heartbeat(x->server->node, x->principal, &message, &room, &found)) != 0)
		return problem_of(&in->reader.problem, rc, &found, -1);
	for (size_t i = 0; i < hb->tag_count; i++)
		text_add(tags, hb->tags[i], strlen(hb->tags[i]) + 1);
	release_tags_add(tags, b->release, DTSS_WORKER_TAGS_MAX - hb->tag_count);
	return 0;
}

static int completions_take(struct exchange *x, struct parsed *in)
{
	struct json_span text = job_member_text(in->json, json_span_of(x->body, x->body_len), "complete");
	int rc = in->body.complete_count > LEASES_MAX ? refuse(in, "complete", "at most 1,000 leases") : 0;

	if (in->body.complete_count > 0)
		text = job_inside(text, '[');
	for (size_t i = 0; rc == 0 && i < in->body.complete_count; i++) {
		json_t *object = json_array_get(json_object_get(in->json, "complete"), i);

		(void)json_path_push(&in->reader, "complete", -1);
		(void)json_path_push(&in->reader, "", (long)i);
		rc = result_take(in, object, job_next_item(&text), &in->body.complete[i]);
		if (rc == 0)
			rc = last_log_take(in, object, &in->body.complete[i]);
		json_path_pop(&in->reader, 0);
	}
	return rc;
}

/* The response has no entry for these leases, so a wrong one rejects the request. One that has ended needs nothing. */
static int leases_check(struct exchange *x, struct parsed *in, const char *field, const char **leases, size_t count)
{
	dtss_task_id task;
	uint64_t fence;

	if (count > LEASES_MAX)
		return refuse(in, field, "at most 1,000 leases");
	for (size_t i = 0; i < count; i++) {
		const int rc = lease_parse(x, leases[i], &task, &fence);

		if (rc != 0 && rc != DTSS_E_FENCED)
			return refuse(in, field, "leases that this token has taken from this cell");
	}
	return 0;
}

static int prefetching_check(struct exchange *x, struct parsed *in)
{
	const struct body *b = &in->body;
	const int rc = leases_check(x, in, "started", b->started, b->started_count);

	if (rc != 0)
		return rc;
	if (b->prefetch > 0 && b->slots == 0)
		return refuse(in, "slots", "at least 1, because prefetch is given");
	if (b->prefetch > LEASES_MAX - b->slots)
		return refuse(in, "prefetch", "at most 1,000 together with slots");
	return leases_check(x, in, "returned", b->returned, b->returned_count);
}

/* The completions come first among the actions, and the returns follow. */
static void take_reports(struct exchange *x, struct lease_call *c, const struct body *b)
{
	struct holding h;
	dtss_task_id task;
	uint64_t fence;

	for (size_t i = 0; i < b->started_count; i++)
		if (lease_parse(x, b->started[i], &task, &fence) == 0 && proxy_find(x, task, fence, &h) && h.is_live)
			proxy_start(h.proxy, fence);
	for (size_t i = 0; !x->status && i < c->count; i++) {
		const int is_return = i >= b->complete_count;
		const struct body *item = is_return ? &(struct body){ .lease = b->returned[i - b->complete_count] } :
						      &b->complete[i];
		struct action *a = &c->actions[i];

		a->is_return = is_return;
		a->lease = strdup(item->lease);
		a->wanted = a->is_return ? DTSS_REASON_RELEASED : DTSS_REASON_SUCCEEDED;
		action_describe(a, item);
		lease_action_begin(a, item->result, &(struct dtss_attempt_facts){ 0 }, NULL);
	}
	lease_call_advance(x, 0);
}

/* A worker takes jobs only from a scheduler of its own release or a later one. */
static int release_check(struct parsed *in)
{
	struct problem *p = &in->reader.problem;

	if (in->body.release <= DTSS_RELEASE)
		return 0;
	problem_set(p, DTSS_E_UNSUPPORTED,
		    "the scheduler runs release 0.%d, which is too old for this worker; upgrade the scheduler first",
		    DTSS_RELEASE);
	(void)snprintf(p->field, sizeof p->field, "release");
	return p->code;
}

static int take_step(struct exchange *x, struct parsed *in)
{
	const struct body *b = &in->body;
	struct text tags = { 0 }, handlers = { 0 };
	struct lease_call *c = NULL;
	int rc = release_check(in);

	if (rc == 0)
		rc = completions_take(x, in);
	if (rc == 0 && b->max > 0 && x->server->stopping)
		rc = problem_set(&in->reader.problem, DTSS_E_CLOSED, "the scheduler is shutting down");
	if (rc == 0 && b->max > 0)
		rc = profile_take(x, in, &tags, &handlers);
	if (rc == 0 && (c = lease_call_begin(x, b->complete_count + b->returned_count, b->wait_ms)))
		rc = prefetching_check(x, in);
	if (rc == 0 && c && (c->demand.room = b->max) > 0) {
		c->demand.wishes = (struct wishes){ b->slots, b->prefetch, b->extended_leases };
		c->delivery.includes_steps = b->steps != 0;
		rc = proxy_wait(&c->demand, b->worker, &tags, &handlers, &in->reader.problem);
		if (rc == 0)
			proxy_describe(c->demand.proxy, &b->process);
	}
	text_fini(&tags);
	text_fini(&handlers);
	if (rc == 0 && c)
		take_reports(x, c, b);
	return rc;
}

void api_leases_take(struct exchange *x)
{
	handle(x, take_step);
}

void api_lease_extend(struct exchange *x)
{
	handle(x, extend_step);
}

void api_lease_complete(struct exchange *x)
{
	handle(x, complete_step);
}

void api_lease_fail(struct exchange *x)
{
	handle(x, fail_step);
}

void api_lease_release(struct exchange *x)
{
	handle(x, release_step);
}

void api_lease_suspend(struct exchange *x)
{
	handle(x, suspend_step);
}
