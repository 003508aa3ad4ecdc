/* SPDX-License-Identifier: MIT */
#include "codec/parts.h"
#include "codec/trace.h"
#include "node/ops/mail/mail.h"

/* As kernel/engine.c, for mailboxes. trace/replay_mail.c reads these frames. */

static size_t mail_text_bytes(const char *text)
{
	return PARTS_STRING_MIN + (text != NULL ? strlen(text) : 0);
}

int node_engine_wait(struct dtss_node *n, struct dtss_time now, const struct dtss_wait *wait,
		     const struct mail_jobs_state *jobs, struct dtss_wait_result *ret_result)
{
	const uint64_t numbers[] = { wait->task.v,     wait->fence,      wait->last_message, wait->has_timeout,
				     wait->timeout_ms, jobs->have_ended, jobs->recheck_ms,   wait->job_count };
	const int rc = mail_wait(n->sched, now, wait, jobs, ret_result);
	const size_t bytes = sizeof numbers + mail_text_bytes(wait->step) + mail_text_bytes(wait->message_name) +
			     wait->job_count * sizeof(uint64_t);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_WAIT, 0, now, rc, bytes))
		return rc;
	wire_put_string(&out, wait->step);
	wire_put_string(&out, wait->message_name);
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		wire_put64(&out, numbers[i]);
	for (size_t i = 0; i < wait->job_count; i++)
		wire_put64(&out, wait->jobs[i].v);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_send(struct dtss_node *n, struct dtss_time now, const struct dtss_send *send)
{
	const int rc = mail_send(n->sched, now, send);
	const size_t bytes =
		2 * sizeof(uint64_t) + mail_text_bytes(send->name) + mail_text_bytes(send->key) + 4 + send->value_len;
	struct wire_out out;

	if (rc != 0 || !node_trace_call(n, &out, TRACE_SEND, 0, now, rc, bytes))
		return rc;
	wire_put64(&out, send->task.v);
	wire_put64(&out, (uint64_t)send->written_ns);
	wire_put_string(&out, send->name);
	wire_put_string(&out, send->key);
	wire_put32(&out, (uint32_t)send->value_len);
	wire_put_bytes(&out, send->value, send->value_len);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_recorded(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t fence,
			 const struct dtss_step_record *record)
{
	const int rc = mail_recorded(n->sched, id, fence, record);
	const size_t bytes = 3 * 8 + 2 + mail_text_bytes(record->name) + mail_text_bytes(record->message_name);
	struct wire_out out;

	if (rc <= 0 || !node_trace_call(n, &out, TRACE_RECORDED, 0, now, rc, bytes))
		return rc;
	wire_put64(&out, id.v);
	wire_put64(&out, fence);
	wire_put64(&out, record->message_number);
	wire_put8(&out, record->kind);
	wire_put8(&out, record->verdict);
	wire_put_string(&out, record->name);
	wire_put_string(&out, record->message_name);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_steps_begin(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t *ret_steps_from)
{
	const int rc = mail_steps_begin(n->sched, now, id, ret_steps_from);
	struct wire_out out;

	if (rc <= 0 || !node_trace_call(n, &out, TRACE_STEPS_BEGIN, 0, now, rc, 8))
		return rc;
	wire_put64(&out, id.v);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_submission(struct dtss_node *n, struct dtss_time now, const struct mail_submission *submission)
{
	const uint64_t numbers[] = { submission->first, submission->steps_from, submission->step, submission->tag };
	const int rc = mail_submission_add(n->sched, now, submission);
	const size_t bytes = sizeof numbers + 4 + submission->count * sizeof(uint64_t);
	struct wire_out out;

	if (rc <= 0 || !node_trace_call(n, &out, TRACE_SUBMISSION, 0, now, rc, bytes))
		return rc;
	for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
		wire_put64(&out, numbers[i]);
	wire_put32(&out, (uint32_t)submission->count);
	for (size_t i = 0; i < submission->count; i++)
		wire_put64(&out, submission->ids[i].v);
	node_trace_done(n, &out);
	return rc;
}

int node_engine_mail_remove(struct dtss_node *n, struct dtss_time now, uint64_t first)
{
	const int rc = mail_remove(n->sched, now, first);
	struct wire_out out;

	if (rc < 0 || !node_trace_call(n, &out, TRACE_MAIL_REMOVE, 0, now, rc, 8))
		return rc;
	wire_put64(&out, first);
	node_trace_done(n, &out);
	return rc;
}
