/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/trace/replay.h"

/* Replays the frames of ops/mail/mail_engine.c. */

int replay_wait(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_wait wait = { .size = sizeof wait };
	struct dtss_wait_result result;
	struct mail_jobs_state state;
	dtss_task_id *jobs;
	uint64_t count;
	size_t size;
	int rc = 0;

	wait.step = wire_get_string(in, DTSS_NAME_LEN_MAX);
	wait.message_name = wire_get_optional(in, DTSS_MESSAGE_NAME_LEN_MAX);
	wait.task.v = wire_get64(in);
	wait.fence = wire_get64(in);
	wait.last_message = wire_get64(in);
	wait.has_timeout = wire_get64(in);
	wait.timeout_ms = wire_get64(in);
	state.have_ended = wire_get64(in);
	state.recheck_ms = wire_get64(in);
	count = wire_get64(in);
	in->failed |= count > DTSS_SUBMIT_MANY_MAX;
	wait.job_count = in->failed ? 0 : (size_t)count;
	size = (wait.job_count + 1) * sizeof *jobs;
	wait.jobs = jobs = r->mem.alloc(r->mem.ctx, size);
	if (jobs == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < wait.job_count; i++)
		jobs[i].v = wire_get64(in);
	if (replay_whole(in))
		rc = mail_wait(r->sched, r->info.now, &wait, &state, &result);
	r->mem.release(r->mem.ctx, jobs, size);
	return rc;
}

int replay_send(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_send send = { .size = sizeof send };

	send.task.v = wire_get64(in);
	send.written_ns = (int64_t)wire_get64(in);
	send.name = wire_get_string(in, DTSS_MESSAGE_NAME_LEN_MAX);
	send.key = wire_get_optional(in, DTSS_NAME_LEN_MAX);
	send.value_len = wire_get_count(in, DTSS_MESSAGE_VALUE_LEN_MAX, 1);
	send.value = wire_get_bytes(in, send.value_len);
	return replay_whole(in) ? mail_send(r->sched, r->info.now, &send) : 0;
}

int replay_step_recorded(struct dtss_replay *r, struct wire_in *in)
{
	struct dtss_step_record record = { .size = sizeof record };
	const dtss_task_id id = { wire_get64(in) };
	const uint64_t fence = wire_get64(in);

	record.message_number = wire_get64(in);
	record.kind = wire_get8(in);
	record.verdict = wire_get8(in);
	record.name = wire_get_string(in, DTSS_NAME_LEN_MAX);
	record.message_name = wire_get_optional(in, DTSS_NAME_LEN_MAX);
	return replay_whole(in) ? mail_recorded(r->sched, id, fence, &record) : 0;
}

int replay_steps_begin(struct dtss_replay *r, struct wire_in *in)
{
	const dtss_task_id id = { wire_get64(in) };
	uint64_t steps_from;

	return replay_whole(in) ? mail_steps_begin(r->sched, r->info.now, id, &steps_from) : 0;
}

int replay_submission(struct dtss_replay *r, struct wire_in *in)
{
	struct mail_submission submission;
	size_t size;
	int rc = 0;

	submission.first = wire_get64(in);
	submission.steps_from = wire_get64(in);
	submission.step = wire_get64(in);
	submission.tag = wire_get64(in);
	submission.count = wire_get_count(in, DTSS_SUBMIT_MANY_MAX, sizeof(uint64_t));
	size = (submission.count + 1) * sizeof *submission.ids;
	submission.ids = r->mem.alloc(r->mem.ctx, size);
	if (submission.ids == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < submission.count; i++)
		submission.ids[i].v = wire_get64(in);
	if (replay_whole(in))
		rc = mail_submission_add(r->sched, r->info.now, &submission);
	r->mem.release(r->mem.ctx, submission.ids, size);
	return rc;
}
