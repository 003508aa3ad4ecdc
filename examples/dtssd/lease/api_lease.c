/* SPDX-License-Identifier: MIT */
#include "dtssd/lease/api_lease.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/api/job.h"
#include "dtssd/cells/headers.h"
#include "dtssd/lease/delivery.h"

/* Every route is a call that acts on some leases; only POST /leases also waits for new ones. */
#define WAIT_MS_MAX 60000
#define HANDLERS_MAX 200
#define PROFILE_TAGS_MAX 248 /* tags, signatures and queues together */
#define ERROR_LEN_MAX 1000000

/* The members of all bodies. */
struct body {
	const char *worker, *lease, *result_base64, *error;
	const char **handlers, **queues, **tags, **started, **returned;
	struct body *complete;
	size_t handler_count, queue_count, tag_count, complete_count, started_count, returned_count;
	uint32_t max, slots, prefetch, retry, extended_leases;
	uint64_t wait_ms, retry_after_ms, delay_ms, duration_ms;
	struct dtss_progress progress;
	struct job_bytes result; /* Its data is NULL if there is none. */
};

/* What a call does to one lease. */
struct action {
	struct report report; /* first */
	struct ask ask;
	char *lease;
	uint32_t wanted; /* the reason that the attempt has afterwards; DTSS_REASON_RUNNING for an extension */
	uint32_t stop, reason;
	uint64_t extended_lease_ms;
	int is_extended, is_return, code;
};

struct call {
	struct demand demand; /* Its blockers are the unfinished actions. */
	struct delivery delivery;
	int is_delivering;
	size_t count;
	struct action actions[];
};

/* ---- bodies ---- */

#define BODY(member) JSON_MEMBER(struct body, member)
#define LIST(member, length) .name = #member, JSON_MANY(struct body, member, length)

static const struct json_field result_fields[] = {
	{ BODY(lease), .kind = &kind_text, .flags = JSON_REQUIRED },
	{ .name = "result",
	  .kind = &kind_args,
	  .flags = JSON_NULLABLE,
	  .about = "The job's result: any JSON value of at most 2 MiB" },
	{ BODY(result_base64), .kind = &kind_text, .about = "A binary result in Base64, instead of result" },
	{ BODY(duration_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .since = "0.8",
	  .about = "How long the handler has run" },
};
static const struct json_shape completion = { JSON_SHAPE("LeaseCompletion", result_fields, struct body) };
const struct json_shape api_lease_result = { "LeaseResult", result_fields + 1, 3, sizeof(struct body), 0, NULL };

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
	{ BODY(extended_leases), .kind = &kind_truth, .since = "0.7",
	  .about = "Ask for extended leases, with which long jobs outlast an outage" },
	{ BODY(slots), .kind = &kind_number, .max = LEASES_MAX, .since = "0.8",
	  .about = "Number of jobs that the whole worker runs at a time" },
	{ BODY(prefetch), .kind = &kind_number, .max = LEASES_MAX, .since = "0.8",
	  .about = "Most short jobs that the worker holds beyond its slots (default: 0)" },
	{ LIST(started, started_count), .kind = &kind_texts, .since = "0.8",
	  .about = "Prefetched leases whose jobs have started" },
	{ LIST(returned, returned_count), .kind = &kind_texts, .since = "0.8",
	  .about = "Prefetched leases whose jobs will not start" },
};
const struct json_shape api_lease_request = { JSON_SHAPE("LeaseRequest", request_fields, struct body) };

static const struct json_field progress_fields[] = {
	{ JSON_MEMBER(struct dtss_progress, done), .kind = &kind_number, .max = DTSS_PROGRESS_MAX },
	{ JSON_MEMBER(struct dtss_progress, total), .kind = &kind_number, .max = DTSS_PROGRESS_MAX },
	{ JSON_MEMBER(struct dtss_progress, message), .kind = &kind_text },
};
static const struct json_shape progress = { JSON_SHAPE("LeaseProgress", progress_fields, struct dtss_progress) };
static const struct json_field extension_fields[] = { { BODY(progress), .kind = &kind_object, .of = &progress } };
const struct json_shape api_lease_extension = { JSON_SHAPE("LeaseExtension", extension_fields, struct body) };

static const struct json_field failure_fields[] = {
	{ BODY(error), .kind = &kind_text, .about = "Stored as the attempt's stderr; its first line is the detail" },
	{ BODY(retry), .kind = &kind_truth, .about = "False fails the job without further attempts (default: true)" },
	{ BODY(retry_after_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .about = "Replaces the backoff" },
};
const struct json_shape api_lease_failure = { JSON_SHAPE("LeaseFailure", failure_fields, struct body) };

static const struct json_field delay_fields[] = {
	{ BODY(delay_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .about = "Delay before the next attempt" },
};
const struct json_shape api_lease_delay = { JSON_SHAPE("LeaseDelay", delay_fields, struct body) };

/* ---- responses ---- */

struct shown {
	const char *lease, *reason;
	const struct problem *problem;
	dtss_task_id id;
	uint32_t attempt, stop;
	uint64_t expires_in_ms, extended_lease_ms;
};
#define SHOWN(member) JSON_MEMBER(struct shown, member)

static const struct json_field ended_fields[] = {
	{ SHOWN(id), .kind = &kind_number, .max = DTSS_TASK_ID_MAX, .flags = JSON_THERE },
	{ SHOWN(attempt), .kind = &kind_number, .max = DTSS_ATTEMPTS_MAX, .flags = JSON_THERE },
};
const struct json_shape api_lease_ended = { JSON_SHAPE("LeaseEnded", ended_fields, struct shown), .tolerant = 1 };

static const struct json_field status_fields[] = {
	{ SHOWN(stop), .kind = &kind_truth, .flags = JSON_THERE, .about = "Stop the handler, and then fail the lease" },
	{ SHOWN(reason), .kind = &kind_text, .about = "Why to stop: cancel or timeout" },
	{ SHOWN(expires_in_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .flags = JSON_THERE },
	{ SHOWN(extended_lease_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .since = "0.7",
	  .about = "How long the scheduler waits for the job, from the sending of this request" },
};
const struct json_shape api_lease_status = { JSON_SHAPE("LeaseStatus", status_fields, struct shown), .tolerant = 1 };

static const struct json_field completed_fields[] = {
	{ SHOWN(lease), .kind = &kind_text, .flags = JSON_THERE },
	{ .kind = &kind_members, JSON_AT(struct shown, problem), .of = &json_error_brief },
};
static const struct json_shape completed = { JSON_SHAPE("LeaseCompleted", completed_fields, struct shown),
					     .tolerant = 1 };

static const struct json_field page_fields[] = {
	{ .name = "leases", .kind = &kind_objects, .flags = JSON_THERE, .of = &api_lease },
	{ .name = "completed", .kind = &kind_objects, .flags = JSON_THERE, .of = &completed },
	{ .name = "recall",
	  .kind = &kind_truth,
	  .since = "0.8",
	  .about = "Return the prefetched leases whose jobs have not started" },
};
const struct json_shape api_lease_page = { JSON_SHAPE("LeasePage", page_fields, struct shown), .tolerant = 1 };

/* Returns p, or NULL if the action has succeeded. */
static const struct problem *action_problem(const struct action *a, struct problem *p)
{
	if (a->code == DTSS_E_FENCED)
		problem_set(p, a->code, "the lease has ended: %s", dtss_reason_text(a->reason));
	else if (a->code == DTSS_E_DENIED)
		problem_set(p, a->code, "permission denied: another token has taken this lease");
	else
		problem_set(p, a->code, "there is no such lease: expected the member \"lease\" from POST /leases");
	p->reason = a->code == DTSS_E_FENCED ? a->reason : DTSS_REASON_NONE;
	return a->code ? p : NULL;
}

static void call_end_grants(struct call *c, const struct dtss_attempt_facts *facts)
{
	for (struct grant *g; (g = c->demand.grants); grant_end(c->demand.x->server, g, facts))
		c->demand.grants = g->next;
}

static void page_reply(struct exchange *x)
{
	struct call *c = x->state;
	struct text t = { 0 };
	struct problem p;

	if (x->status)
		return;
	text_open(&t, '{');
	text_put_open(&t, "leases", '[');
	if (c->delivery.leases.len > 0)
		text_json(&t, c->delivery.leases.bytes, c->delivery.leases.len);
	text_close(&t, ']');
	text_put_open(&t, "completed", '[');
	for (const struct action *a = c->actions; a < c->actions + c->count && !a->is_return; a++)
		json_write(&t, &completed, &(struct shown){ .lease = a->lease, .problem = action_problem(a, &p) });
	text_close(&t, ']');
	if (c->demand.is_recalled) {
		text_key(&t, "recall");
		text_json(&t, "true", strlen("true"));
	}
	text_close(&t, '}');
	if (c->delivery.leases.failed)
		text_string(&t, NULL);
	if (c->demand.grants)
		call_end_grants(c, t.failed || exchange_left(x) ? &grant_undelivered : NULL);
	reply_written(x, MHD_HTTP_OK, &t);
}

/* ---- a call ---- */

static void call_withdraw(struct call *c)
{
	demand_withdraw(&c->demand);
	for (size_t i = 0; i < c->count; i++)
		report_withdraw(&c->actions[i].report);
}

static void call_free(void *state)
{
	struct call *c = state;

	call_withdraw(c);
	call_end_grants(c, &grant_undelivered);
	delivery_fini(&c->delivery);
	for (size_t i = 0; i < c->count; i++)
		free(c->actions[i].lease);
	free(c);
}

/* Responds when nothing is outstanding, or at once after an error that concerns the whole call. */
static void call_advance(struct exchange *x, int error)
{
	struct call *c = x->state;
	const struct action *a = c->actions;
	struct problem p;

	if (error && !x->status)
		reply_because(x, error == DTSS_E_STALE ? DTSS_E_CONFLICT : error,
			      error == DTSS_E_FULL ? DTSS_REASON_TOO_MANY_WORKERS : DTSS_REASON_NONE,
			      "cannot process the request: %s",
			      error == DTSS_E_FULL ? "workers_max workers are still in use" : dtss_strerror(error));
	if (x->status)
		call_withdraw(c);
	if (x->status || c->demand.blockers > 0 || c->demand.proxy || c->is_delivering)
		return;
	c->is_delivering = 1;
	exchange_wait_end(x);
	if (x->route->handle == api_leases_take)
		delivery_run(&c->delivery);
	else if (a->code)
		reply_problem(x, action_problem(a, &p));
	else
		reply_object(x, MHD_HTTP_OK, x->route->gives,
			     &(struct shown){ NULL, dtss_reason_code(a->stop), NULL, a->report.task, a->report.attempt,
					      a->stop != 0, leases_period_ms(x->server), a->extended_lease_ms });
}

/* At a shutdown this is called early. The proxy then ends the wait, and reports may still be committed. */
static void call_due(struct exchange *x)
{
	const uint64_t now_ns = x->server->now.mono_ns;

	if (x->deadline_ns > now_ns)
		exchange_wait(x, (x->deadline_ns - now_ns) / NS_PER_MS, call_due);
	else
		call_advance(x, DTSS_E_UNKNOWN);
}

/* code is 0 with the attempt's reason, or an error. */
static void action_end(struct action *a, int code, uint32_t reason)
{
	struct exchange *x = a->ask.exchange;
	struct call *c = x->state;
	const int is_own = code == 0 || code == DTSS_E_FENCED || code == DTSS_E_DENIED || code == DTSS_E_NOT_FOUND;

	a->code = code == 0 && reason != a->wanted ? DTSS_E_FENCED : code;
	a->reason = reason;
	c->demand.blockers--;
	proxy_touch(c->demand.proxy);
	call_advance(x, is_own ? 0 : code);
}

static uint32_t reason_of(uint32_t cause, int32_t exit_code)
{
	return cause == DTSS_CAUSE_EXIT && exit_code == 0 ? DTSS_REASON_SUCCEEDED : cause;
}

static void action_ask(struct action *a, struct dtss_request *request)
{
	const int rc = exchange_put(a->ask.exchange, &a->ask, request);

	if (rc != 0)
		action_end(a, rc == DTSS_E_FULL ? DTSS_E_AGAIN : rc, 0);
}

/* The stored attempt answers an extension, and an outcome that is late or repeated. */
static void action_look_up(struct action *a)
{
	action_ask(a, &(struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = a->report.task });
}

static void action_judge(struct action *a, const struct dtss_task_view *task)
{
	for (size_t i = 0; i < task->attempt_count; i++) {
		const struct dtss_attempt_view *attempt = &task->attempts[i];
		const struct dtss_worker_view worker = { .name = attempt->worker };

		if (attempt->fence != a->report.fence ||
		    !dtss_principal_may_worker(a->ask.exchange->principal, DTSS_RIGHT_WORK, &worker))
			continue;
		a->report.attempt = attempt->attempt;
		if (a->stop != DTSS_CAUSE_TIMEOUT) /* After a timeout, the engine may end the attempt at any renewal. */
			a->extended_lease_ms =
				leases_extended_ms(a->ask.exchange->server, attempt->worker, attempt->fence);
		if (attempt->state == DTSS_ATTEMPT_ENDED)
			action_end(a, 0, reason_of(attempt->outcome.cause, attempt->outcome.exit_code));
		else
			action_end(a, a->is_extended ? 0 : DTSS_E_AGAIN, DTSS_REASON_RUNNING);
		return;
	}
	action_end(a, 0, DTSS_REASON_LOST);
}

static void action_reported(struct report *report, int result)
{
	struct action *a = (struct action *)report;

	if (result == DTSS_E_FENCED)
		action_look_up(a);
	else
		action_end(a, result, reason_of(report->outcome.cause, report->outcome.exit_code));
}

static void action_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct action *a = &((struct call *)x->state)->actions[x->answer_index];

	if (answer->type == DTSS_REQUEST_GET && answer->result == 0) {
		action_judge(a, answer->u.task);
	} else if (answer->type == DTSS_REQUEST_GET) {
		action_end(a, answer->result == DTSS_E_NOT_FOUND ? 0 : answer->result, DTSS_REASON_LOST);
	} else if (answer->result == 0) { /* The result is stored. */
		a->report.is_storing = 0;
		proxy_touch(a->report.proxy);
	} else if (answer->result == DTSS_E_FENCED) {
		report_withdraw(&a->report);
		action_look_up(a);
	} else if (!x->status) {
		reply_refusal(x, answer, NULL);
		call_withdraw(x->state);
	}
}

static struct dtss_request append_of(const struct action *a, uint32_t stream, const char *data, size_t len)
{
	return (struct dtss_request){ .size = sizeof(struct dtss_request),
				      .type = DTSS_REQUEST_LOG_APPEND,
				      .u.log_append = { a->report.task,
							{ a->report.fence, stream, 0, 0, data, len } } };
}

/* The release of an expired lease shows that the job has not killed its worker, so the engine stops counting the loss. */
static const struct dtss_attempt_facts survived = { .cause = DTSS_CAUSE_LOST,
						    .message = "the worker returned after its lease had expired" };

/* output is a result, a progress or an error message. facts is NULL for an extension. */
static void action_begin(struct action *a, struct job_bytes output, const struct dtss_attempt_facts *facts)
{
	struct exchange *x = a->ask.exchange;
	const int rc = a->lease ? lease_parse(x, a->lease, &a->report.task, &a->report.fence) : DTSS_E_NOMEM;
	const int succeeds = a->wanted == DTSS_REASON_SUCCEEDED, releases = a->wanted == DTSS_REASON_RELEASED;
	struct dtss_request append = append_of(a,
					       succeeds ? DTSS_LOG_RESULT :
					       facts    ? DTSS_LOG_STDERR :
							  DTSS_LOG_PROGRESS,
					       output.data, output.len);
	struct dtss_attempt_facts all;
	struct holding h;
	struct problem p;

	if (rc == DTSS_E_NOT_LEADER) {
		problem_set(&p, rc, "the lease belongs to cell %u, but this scheduler serves cell %u",
			    (unsigned)DTSS_TASK_CELL(a->report.task.v), (unsigned)x->server->sched->cell);
		cell_send_elsewhere(x, MHD_HTTP_SERVICE_UNAVAILABLE, &p);
	}
	if (rc != 0) {
		action_end(a, rc, DTSS_REASON_LOST);
		return;
	}
	if (!proxy_find(x, a->report.task, a->report.fence, &h) ||
	    !(h.is_live || (succeeds && h.is_last) || releases)) {
		action_look_up(a);
		return;
	}
	a->stop = h.stop;
	a->report.attempt = h.attempt;
	if (output.data && !succeeds) /* A failure to store it must not delay the outcome. */
		(void)dtss_node_request(x->server->node, x->server->now, &append);
	if (!facts) {
		a->is_extended = 1;
		proxy_extend(h.proxy, a->report.fence);
		action_look_up(a);
		return;
	}
	a->report.done = action_reported;
	if (a->is_return && h.is_live) {
		proxy_return(h.proxy, &a->report);
		return;
	}
	all = releases && !h.is_live ? survived : *facts;
	all.size = sizeof all;
	all.stop = h.stop;
	a->report.is_storing = succeeds && output.data && !h.stop;
	proxy_report(h.proxy, &a->report, &all);
	if (a->report.is_storing)
		action_ask(a, &append);
}

/* Returns NULL after an error response. */
static struct call *call_begin(struct exchange *x, size_t count, uint64_t wait_ms)
{
	struct call *c = NULL;

	if (!leases_identity(x->server))
		reply_error(x, DTSS_E_NOT_LEADER, "the scheduler is not ready; try again later");
	else
		c = exchange_state(x, sizeof *c + count * sizeof *c->actions, call_free);
	if (!c)
		return NULL;
	c->demand = (struct demand){ .x = x, .done = call_advance, .blockers = count };
	c->demand.until_ns = x->server->now.mono_ns + wait_ms * NS_PER_MS;
	c->delivery = (struct delivery){ .x = x, .done = page_reply, .next = &c->demand.grants };
	for (; c->count < count; c->count++)
		c->actions[c->count].ask = (struct ask){ x, c->count };
	x->delegated = 1; /* The right to act as the attempt's worker is checked here. */
	x->answered = action_answered;
	exchange_wait(x, wait_ms + POLL_ANSWER_MS, call_due);
	return c;
}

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

static void handle(struct exchange *x, int (*step)(struct exchange *x, struct parsed *in))
{
	const int is_empty = !x->body || strspn(x->body, " \t\r\n") == x->body_len;
	struct parsed in = { .body.max = 1 };

	in.json = is_empty ? json_read_text(&in.reader, "{}", 2) : json_read_text(&in.reader, x->body, x->body_len);
	if (!in.json || json_read(&in.reader, in.json, x->route->takes, &in.body) != 0 || step(x, &in) != 0) {
		reply_problem(x, &in.reader.problem);
		if (in.reader.problem.code == DTSS_E_DENIED)
			incidents_denied(x, in.reader.problem.sentence);
	}
	json_reader_fini(&in.reader);
	json_decref(in.json);
	exchange_drop_body(x);
}

static int act(struct exchange *x, const struct body *b, uint32_t wanted, struct job_bytes output,
	       const struct dtss_attempt_facts *facts)
{
	struct call *c = call_begin(x, 1, 0);

	if (c) {
		c->actions->lease = strdup(x->segment);
		c->actions->wanted = wanted;
		c->actions->report.duration_ms = b->duration_ms;
		action_begin(c->actions, output, facts);
	}
	return 0;
}

/* text is that of the object. */
static int result_take(struct parsed *in, json_t *object, const char *text, struct body *body)
{
	const char *result = job_member_text(object, text, "result");
	int rc = 0;

	if (body->result_base64 && result && !json_is_null(json_object_get(object, "result")))
		return refuse(in, "result_base64", "none, because result is given");
	if (body->result_base64)
		rc = job_decode(&in->reader, "result_base64", body->result_base64, &body->result);
	else if (result)
		rc = job_compact(&in->reader, result, &body->result);
	return rc == 0 && body->result.len > DTSS_RESULT_LEN_MAX ? refuse(in, "result", "at most 2 MiB") : rc;
}

static int complete_step(struct exchange *x, struct parsed *in)
{
	const int rc = result_take(in, in->json, x->body, &in->body);

	return rc != 0 ? rc :
			 act(x, &in->body, DTSS_REASON_SUCCEEDED, in->body.result, &(struct dtss_attempt_facts){ 0 });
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
	return act(x, &in->body, DTSS_REASON_RUNNING, output, NULL);
}

static int fail_step(struct exchange *x, struct parsed *in)
{
	struct dtss_attempt_facts facts = { .exit_code = 1, .delay_ms = in->body.retry_after_ms };
	const char *error = in->body.error ? in->body.error : "";
	const size_t len = strlen(error);
	char *lines = json_reader_alloc(&in->reader, 2, len + 1);

	if (!lines)
		return DTSS_E_NOMEM;
	if (len > ERROR_LEN_MAX)
		return refuse(in, "error", "at most 1,000,000 bytes");
	if (json_is_integer(json_object_get(in->json, "retry_after_ms")))
		facts.control = DTSS_CONTROL_RETRY;
	if (json_is_false(json_object_get(in->json, "retry"))) {
		if (facts.control)
			return refuse(in, "retry_after_ms", "none, because retry is false");
		facts.control = DTSS_CONTROL_FATAL;
	}
	(void)snprintf(lines, len + 1, "%s", error);
	lines[len] = '\n';
	facts.message = len ? memcpy(lines + len + 1, error, strcspn(error, "\r\n")) : NULL;
	return act(x, &in->body, DTSS_REASON_EXIT,
		   (struct job_bytes){ len ? lines : NULL, len + (len && error[len - 1] != '\n') }, &facts);
}

/* The attempt's record stays, so that a repeated request finds it. */
static int release_step(struct exchange *x, struct parsed *in)
{
	const struct dtss_attempt_facts facts = { .control = DTSS_CONTROL_SNOOZE,
						  .delay_ms = in->body.delay_ms,
						  .keeps_record = 1 };

	return act(x, &in->body, DTSS_REASON_RELEASED, (struct job_bytes){ 0 }, &facts);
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

/* Adds one tag for each release, oldest first, as far as there is room. */
static void release_tags_add(struct text *tags, size_t room)
{
	char tag[DTSS_TAG_LEN_MAX + 1];

	for (int release = 2; release <= DTSS_RELEASE && room > 0; release++, room--)
		text_add(tags, tag, (size_t)snprintf(tag, sizeof tag, DTSS_TAG_RELEASE "%d", release) + 1);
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
	release_tags_add(tags, DTSS_WORKER_TAGS_MAX - hb->tag_count);
	return 0;
}

static int completions_take(struct exchange *x, struct parsed *in)
{
	const char *text = job_member_text(in->json, x->body, "complete");
	int rc = in->body.complete_count > LEASES_MAX ? refuse(in, "complete", "at most 1,000 leases") : 0;

	for (size_t i = 0; rc == 0 && i < in->body.complete_count; i++) {
		(void)json_path_push(&in->reader, "complete", -1);
		(void)json_path_push(&in->reader, "", (long)i);
		text = (i == 0 ? strchr(text, '[') : job_value_end(text)) + 1;
		rc = result_take(in, json_array_get(json_object_get(in->json, "complete"), i), text,
				 &in->body.complete[i]);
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
static void take_reports(struct exchange *x, struct call *c, const struct body *b)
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
		a->report.duration_ms = item->duration_ms;
		action_begin(a, item->result, &(struct dtss_attempt_facts){ 0 });
	}
	call_advance(x, 0);
}

static int take_step(struct exchange *x, struct parsed *in)
{
	const struct body *b = &in->body;
	struct text tags = { 0 }, handlers = { 0 };
	struct call *c = NULL;
	int rc = completions_take(x, in);

	if (rc == 0 && b->max > 0 && x->server->stopping)
		rc = problem_set(&in->reader.problem, DTSS_E_CLOSED, "the scheduler is shutting down");
	if (rc == 0 && b->max > 0)
		rc = profile_take(x, in, &tags, &handlers);
	if (rc == 0 && (c = call_begin(x, b->complete_count + b->returned_count, b->wait_ms)))
		rc = prefetching_check(x, in);
	if (rc == 0 && c && (c->demand.room = b->max) > 0) {
		c->demand.wishes = (struct wishes){ b->slots, b->prefetch, b->extended_leases };
		rc = proxy_wait(&c->demand, b->worker, &tags, &handlers, &in->reader.problem);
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
