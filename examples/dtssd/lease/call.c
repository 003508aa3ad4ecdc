/* SPDX-License-Identifier: MIT */
/* A call of the lease API: carries out its actions, and writes the response. */
#include "dtssd/lease/call.h"

#include <stdlib.h>
#include <string.h>
#include "dtssd/http/cell_headers.h"
#include "dtssd/lease/api_lease.h"

/* ---- responses ---- */

struct shown {
	const char *lease, *reason;
	const struct problem *problem;
	dtss_task_id id;
	uint32_t attempt, stop;
	uint64_t expires_in_ms, extended_lease_ms;
	enum retry_verdict retry;
};
#define SHOWN(member) JSON_MEMBER(struct shown, member)

static void retry_write(struct text *t, const struct json_field *field, const void *base)
{
	const enum retry_verdict retry = ((const struct shown *)base)->retry;

	if (retry == RETRY_UNKNOWN)
		return;
	text_key(t, field->name);
	text_truth(t, retry == RETRY_YES);
}

static const struct json_field ended_fields[] = {
	{ SHOWN(id), .kind = &kind_number, .max = DTSS_TASK_ID_MAX, .flags = JSON_THERE },
	{ SHOWN(attempt), .kind = &kind_number, .max = DTSS_ATTEMPTS_MAX, .flags = JSON_THERE },
	{ .name = "will_retry",
	  .kind = &kind_truth,
	  .write = retry_write,
	  .about = "With report_retry: whether the job runs again. An error with the status 409 has it too" },
};
const struct json_shape api_lease_ended = { JSON_SHAPE("LeaseEnded", ended_fields, struct shown), .tolerant = 1 };

static const struct json_field refused_fields[] = {
	{ .kind = &kind_members, JSON_AT(struct shown, problem), .of = &json_error },
	{ .name = "will_retry", .kind = &kind_truth, .write = retry_write },
};
static const struct json_shape refused = { JSON_SHAPE("LeaseRefused", refused_fields, struct shown), .tolerant = 1 };

static const struct json_field status_fields[] = {
	{ SHOWN(stop), .kind = &kind_truth, .flags = JSON_THERE, .about = "Stop the handler, and then fail the lease" },
	{ SHOWN(reason), .kind = &kind_text, .about = "Why to stop: cancel or timeout" },
	{ SHOWN(expires_in_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX, .flags = JSON_THERE },
	{ SHOWN(extended_lease_ms), .kind = &kind_number, .max = DTSS_DURATION_MS_MAX,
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
	{ .name = "recall", .kind = &kind_truth, .about = "Return the prefetched leases whose jobs have not started" },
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

void lease_refuse(struct exchange *x, dtss_task_id task, int code, uint32_t reason)
{
	struct problem p = { 0 };

	if (code != DTSS_E_NOT_LEADER) {
		reply_problem(x, action_problem(&(struct action){ .code = code, .reason = reason }, &p));
		return;
	}
	problem_set(&p, code, "the lease belongs to cell %u, but this scheduler serves cell %u",
		    (unsigned)DTSS_TASK_CELL(task.v), (unsigned)x->server->sched->cell);
	cell_send_elsewhere(x, MHD_HTTP_SERVICE_UNAVAILABLE, &p);
}

static uint32_t lease_end_reason(const struct server *s, dtss_task_id id, uint64_t fence)
{
	struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_task_view task;

	if (!sched || dtss_sched_task_get(sched, id, &task) != 0)
		return DTSS_REASON_LOST;
	for (size_t i = 0; i < task.attempt_count; i++) {
		const uint32_t cause = task.attempts[i].outcome.cause;

		if (task.attempts[i].fence == fence && (cause == DTSS_CAUSE_CANCEL || cause == DTSS_CAUSE_TIMEOUT))
			return cause;
	}
	return DTSS_REASON_LOST;
}

void lease_refuse_ended(struct exchange *x, dtss_task_id task, uint64_t fence)
{
	lease_refuse(x, task, DTSS_E_FENCED, lease_end_reason(x->server, task, fence));
}

int lease_find_live(struct exchange *x, dtss_task_id *ret_task, uint64_t *ret_fence, struct holding *ret_holding)
{
	int rc = DTSS_E_NOT_LEADER;

	x->delegated = 1; /* The right to act as the attempt's worker is checked here. */
	if (!leases_identity(x->server))
		reply_error(x, rc, "the scheduler is not ready; try again later");
	else if ((rc = lease_parse(x, x->segment, ret_task, ret_fence)) != 0)
		lease_refuse(x, *ret_task, rc, DTSS_REASON_LOST);
	else if (!proxy_find(x, *ret_task, *ret_fence, ret_holding) || !ret_holding->is_live)
		lease_refuse_ended(x, *ret_task, *ret_fence);
	return x->status ? -1 : 0;
}

/* Responds to a call that has only this action. */
static void action_reply(struct exchange *x, const struct action *a)
{
	struct problem p = { 0 };
	struct shown shown = { .reason = dtss_reason_code(a->stop),
			       .problem = action_problem(a, &p),
			       .id = a->report.task,
			       .attempt = a->report.attempt,
			       .stop = a->stop != 0,
			       .expires_in_ms = leases_period_ms(x->server),
			       .extended_lease_ms = a->extended_lease_ms,
			       .retry = a->retry };

	if (!a->code && !a->reports_retry)
		shown.retry = RETRY_UNKNOWN;
	if (!a->code)
		reply_object(x, MHD_HTTP_OK, x->route->gives, &shown);
	else if (x->relay || a->retry == RETRY_UNKNOWN) /* A gRPC error has no place for the verdict. */
		reply_problem(x, &p);
	else
		reply_object(x, reply_status_of(a->code), &refused, &shown);
}

static void call_end_grants(struct lease_call *c, const struct dtss_attempt_facts *facts)
{
	for (struct grant *g; (g = c->demand.grants); grant_end(c->demand.x->server, g, facts))
		c->demand.grants = g->next;
}

static void page_reply(struct exchange *x)
{
	struct lease_call *c = x->state;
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

static void call_withdraw(struct lease_call *c)
{
	demand_withdraw(&c->demand);
	for (size_t i = 0; i < c->count; i++)
		report_withdraw(&c->actions[i].report);
}

static void call_free(void *state)
{
	struct lease_call *c = state;

	if (!c->demand.x->status) /* A cancelled gRPC call ends without a response. */
		demand_abandon(&c->demand);
	call_withdraw(c);
	call_end_grants(c, &grant_undelivered);
	delivery_fini(&c->delivery);
	for (size_t i = 0; i < c->count; i++) {
		free(c->actions[i].lease);
		text_fini(&c->actions[i].error);
	}
	free(c);
}

void lease_call_advance(struct exchange *x, int error)
{
	struct lease_call *c = x->state;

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
	else
		action_reply(x, c->actions);
}

/* At a shutdown this is called early. The proxy then ends the wait, and reports may still be committed. */
static void call_due(struct exchange *x)
{
	const uint64_t now_ns = x->server->now.mono_ns;

	if (x->deadline_ns > now_ns)
		exchange_wait(x, (x->deadline_ns - now_ns) / NS_PER_MS, call_due);
	else
		lease_call_advance(x, DTSS_E_UNKNOWN);
}

/* code is 0 with the attempt's reason, or an error. */
static void action_end(struct action *a, int code, uint32_t reason)
{
	struct exchange *x = a->ask.exchange;
	struct lease_call *c = x->state;
	const int is_own = code == 0 || code == DTSS_E_FENCED || code == DTSS_E_DENIED || code == DTSS_E_NOT_FOUND;

	a->code = code == 0 && reason != a->wanted ? DTSS_E_FENCED : code;
	a->reason = reason;
	c->demand.blockers--;
	proxy_touch(c->demand.proxy);
	lease_call_advance(x, is_own ? 0 : code);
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

/* The attempt with this fence has ended. A later attempt proves a retry, so a repeated request gets the same verdict. */
static enum retry_verdict retry_after(const struct dtss_task_view *task, uint64_t fence)
{
	const int has_later_attempt = task->attempt_count > 0 && task->attempts[task->attempt_count - 1].fence > fence;

	return has_later_attempt || !dtss_task_state_terminal(task->state) ? RETRY_YES : RETRY_NO;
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
		if (attempt->state == DTSS_ATTEMPT_ENDED) {
			a->retry = retry_after(task, attempt->fence);
			action_end(a, 0, reason_of(attempt->outcome.cause, attempt->outcome.exit_code));
		} else {
			action_end(a, a->is_extended ? 0 : DTSS_E_AGAIN, DTSS_REASON_RUNNING);
		}
		return;
	}
	action_end(a, 0, DTSS_REASON_LOST);
}

static void action_reported(struct report *report, int result)
{
	struct action *a = (struct action *)report;
	struct dtss_sched *sched = result == 0 ? dtss_node_sched(a->ask.exchange->server->node) : NULL;
	struct dtss_task_view task;

	if (sched) /* The engine has every unfinished task in memory. */
		a->retry = dtss_sched_task_get(sched, report->task, &task) == 0 ? retry_after(&task, report->fence) :
										  RETRY_NO;
	if (result == DTSS_E_FENCED)
		action_look_up(a);
	else
		action_end(a, result, reason_of(report->outcome.cause, report->outcome.exit_code));
}

static struct dtss_request append_of(const struct action *a, uint32_t stream, uint64_t offset, struct job_bytes bytes)
{
	const struct dtss_log_chunk chunk = {
		.fence = a->report.fence, .stream = stream, .offset = offset, .data = bytes.data, .len = bytes.len
	};

	return (struct dtss_request){ .size = sizeof(struct dtss_request),
				      .type = DTSS_REQUEST_LOG_APPEND,
				      .u.log_append = { a->report.task, chunk } };
}

/* The report waits until nothing is left to write. It is sent even if the log or the error is refused. */
static void action_continue_log(struct action *a)
{
	struct dtss_request append =
		append_of(a, DTSS_LOG_FAILURE, a->error_offset, (struct job_bytes){ a->error.bytes, a->error.len });

	a->report.awaits_log = a->error.len > 0 && exchange_put(a->ask.exchange, &a->log_ask, &append) == 0;
	text_fini(&a->error);
	a->error = (struct text){ 0 };
	proxy_touch(a->report.proxy);
}

/*
 * One append of a first attempt reaches the store before the outcome does, so neither waits for the other. Otherwise the node may
 * need several steps to find the end of the log, and the attempt must stay live for them.
 */
static void action_write_log(struct action *a, const struct lease_output *output)
{
	struct exchange *x = a->ask.exchange;
	const struct last_log *log = &a->log;
	const uint64_t offset = log->offset == LOG_OFFSET_UNSTATED ? output->log_end : log->offset;
	const int has_error_after_log = log->error.len > 0 && offset + log->text.len > 0;
	struct dtss_request append = log->text.len > 0 ? append_of(a, DTSS_LOG_STDERR, offset, log->text) :
							 append_of(a, DTSS_LOG_FAILURE, offset, log->error);

	if (a->report.attempt == 1 && !has_error_after_log) {
		(void)dtss_node_request(x->server->node, x->server->now, &append);
		return;
	}
	if (log->text.len > 0 && log->error.len > 0)
		text_add(&a->error, log->error.data, log->error.len);
	a->error_offset = offset + log->text.len;
	a->report.awaits_log = exchange_put(x, &a->log_ask, &append) == 0;
}

static void action_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct lease_call *c = x->state;
	const int is_about_log = x->answer_index >= c->count;
	struct action *a = &c->actions[is_about_log ? x->answer_index - c->count : x->answer_index];

	if (answer->type == DTSS_REQUEST_LOG_READ) {
		delivery_take_steps(&c->delivery, answer);
	} else if (is_about_log) {
		action_continue_log(a);
	} else if (answer->type == DTSS_REQUEST_GET && answer->result == 0) {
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

/* The release of an expired lease shows that the job has not killed its worker, so the engine stops counting the loss. */
static const struct dtss_attempt_facts survived = { .cause = DTSS_CAUSE_LOST,
						    .message = "the worker returned after its lease had expired" };

/* After a snooze or a suspension, the next run would continue a stream of steps whose end is unknown. */
static const struct dtss_attempt_facts unsettled = { .exit_code = 1,
						     .outage = DTSS_CIRCUMSTANCE_TRANSIENT,
						     .message = "the job's last step record may not have been stored" };

void lease_action_begin(struct action *a, struct job_bytes output, const struct dtss_attempt_facts *facts,
			const struct dtss_worker_process *process)
{
	struct exchange *x = a->ask.exchange;
	const int rc = a->lease ? lease_parse(x, a->lease, &a->report.task, &a->report.fence) : DTSS_E_NOMEM;
	const int succeeds = a->wanted == DTSS_REASON_SUCCEEDED, releases = a->wanted == DTSS_REASON_RELEASED;
	struct dtss_request append = append_of(a, succeeds ? DTSS_LOG_RESULT : DTSS_LOG_PROGRESS, 0, output);
	struct dtss_attempt_facts all;
	struct holding h;

	if (rc == DTSS_E_NOT_LEADER)
		lease_refuse(x, a->report.task, rc, DTSS_REASON_NONE);
	if (rc != 0) {
		action_end(a, rc, DTSS_REASON_LOST);
		return;
	}
	if (!proxy_find(x, a->report.task, a->report.fence, &h) ||
	    !(h.is_live || (succeeds && h.is_last) || releases)) {
		action_look_up(a);
		return;
	}
	proxy_heard(h.proxy);
	a->stop = h.stop;
	a->report.attempt = h.attempt;
	if (!facts) {
		if (output.data)
			(void)dtss_node_request(x->server->node, x->server->now, &append);
		a->is_extended = 1;
		proxy_extend(h.proxy, a->report.fence);
		proxy_describe(h.proxy, process);
		action_look_up(a);
		return;
	}
	a->report.done = action_reported;
	if (a->is_return && h.is_live) {
		proxy_return(h.proxy, &a->report);
		return;
	}
	if (h.is_live)
		a->report.values_refusal = proxy_output(h.proxy, a->report.fence)->values_refusal;
	if (h.is_live && a->log.text.len + a->log.error.len > 0)
		action_write_log(a, proxy_output(h.proxy, a->report.fence));
	all = releases && !h.is_live ? survived : *facts;
	if (releases && h.is_live && proxy_has_unsettled_steps(h.proxy, a->report.fence))
		all = unsettled;
	all.size = sizeof all;
	all.stop = h.stop;
	a->report.is_storing = succeeds && output.data && !h.stop;
	proxy_report(h.proxy, &a->report, &all);
	if (a->report.is_storing)
		action_ask(a, &append);
}

struct lease_call *lease_call_begin(struct exchange *x, size_t count, uint64_t wait_ms)
{
	struct lease_call *c = NULL;

	if (!leases_identity(x->server))
		reply_error(x, DTSS_E_NOT_LEADER, "the scheduler is not ready; try again later");
	else
		c = exchange_state(x, sizeof *c + count * sizeof *c->actions, call_free);
	if (!c)
		return NULL;
	c->demand = (struct demand){ .x = x, .done = lease_call_advance, .blockers = count };
	c->demand.until_ns = x->server->now.mono_ns + wait_ms * NS_PER_MS;
	c->delivery = (struct delivery){ .x = x, .done = page_reply, .next = &c->demand.grants };
	for (; c->count < count; c->count++) {
		c->actions[c->count].ask = (struct ask){ x, c->count };
		c->actions[c->count].log_ask = (struct ask){ x, count + c->count };
	}
	x->delegated = 1; /* The right to act as the attempt's worker is checked here. */
	x->answered = action_answered;
	exchange_wait(x, wait_ms + POLL_ANSWER_MS, call_due);
	return c;
}
