/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include "base/units.h"
#include "runtime/job.h"

/* These are plain log requests, so any process that knows the attempt's fencing token can make them. */

#define STEPS_AGAIN_MS 250 /* between two attempts to read or store steps during an outage */

static void keep_steps(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct hub_found *found = ask->out;
	const uint8_t *data = answer->u.log.data;
	size_t used = 0;

	for (size_t at = 0; at < answer->u.log.len && found->error == 0; at += used) {
		struct dtss_task_spec entry = { .size = sizeof entry };
		struct dtss_step step;

		found->error = dtss_step_decode(data + at, answer->u.log.len - at, &step, &used);
		if (found->error != 0)
			return;
		entry.name = step.name;
		entry.payload = step.value;
		entry.payload_len = step.value_len;
		(void)hub_found_add(found, &entry);
	}
}

/* A hub that has never had slots belongs to a worker's child process, which is stopped by a signal instead. */
static int steps_are_wanted(struct hub *h, uint64_t fence)
{
	int is_wanted;

	if (hub_enter(h) < 0)
		return 0;
	is_wanted = !h->works || (h->slots > 0 && dtss_node_stopping(h->node, fence) == 0);
	pthread_mutex_unlock(&h->lock);
	return is_wanted;
}

/* A job may reach its first step after hours of work, so the read waits for the scheduler as long as the attempt may run. */
int hub_steps(struct hub *h, uint64_t task, uint64_t fence, struct hub_work **ret_list)
{
	const uint64_t give_up_ns = dtss_now().mono_ns + DTSS_OUTAGE_MS_MAX * NS_PER_MS;

	for (;;) {
		struct hub_found found = { 0 };
		struct hub_ask ask = { .keep = keep_steps, .out = &found };
		int rc;

		ask.request.u.log_read.task.v = task;
		ask.request.u.log_read.chunk.stream = DTSS_LOG_STEPS;
		ask.request.u.log_read.chunk.len = DTSS_STEPS_BYTES_MAX;
		rc = hub_found_give(&found, hub_ask(h, &ask, DTSS_REQUEST_LOG_READ), ret_list);
		if (rc != DTSS_E_NOT_LEADER && rc != DTSS_E_UNKNOWN)
			return rc;
		if (dtss_now().mono_ns >= give_up_ns || !steps_are_wanted(h, fence))
			return rc;
		(void)poll(NULL, 0, STEPS_AGAIN_MS);
	}
}

/* The step's work is done, so its record waits for an outage to end. Appending the same bytes again is harmless. */
static int steps_append(struct hub *h, uint64_t task, const struct dtss_log_chunk *chunk)
{
	const uint64_t give_up_ns = dtss_now().mono_ns + DTSS_OUTAGE_MS_MAX * NS_PER_MS;

	for (int is_unknown = 0;;) {
		struct hub_ask ask = { .request.u.log_append = { { task }, *chunk } };
		const int rc = hub_ask(h, &ask, DTSS_REQUEST_LOG_APPEND);

		is_unknown |= rc == DTSS_E_UNKNOWN;
		if (!dtss_error_is_outage(rc) && rc != DTSS_E_FULL)
			return rc;
		if (dtss_now().mono_ns >= give_up_ns || !steps_are_wanted(h, chunk->fence))
			return is_unknown ? DTSS_E_UNKNOWN : rc;
		(void)poll(NULL, 0, STEPS_AGAIN_MS);
	}
}

int hub_record(struct hub *h, uint64_t task, uint64_t fence, const struct dtss_step *steps, size_t count,
	       uint64_t *offset)
{
	struct dtss_log_chunk chunk = { .fence = fence, .stream = DTSS_LOG_STEPS, .offset = *offset };
	uint8_t *bytes;
	size_t at = 0;
	int rc;

	for (size_t i = 0; i < count; i++)
		chunk.len += dtss_step_encode(&steps[i], NULL, 0);
	if (*offset + chunk.len > DTSS_STEPS_BYTES_MAX)
		return DTSS_E_TOO_BIG;
	bytes = malloc(chunk.len + 1);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++)
		at += dtss_step_encode(&steps[i], bytes + at, chunk.len - at);
	chunk.data = bytes;
	rc = steps_append(h, task, &chunk);
	free(bytes);
	if (rc == 0)
		*offset += chunk.len;
	return rc;
}

/* ---- the steps of a job in this process ---- */

int hub_job_step_find(struct hub_job *job, const char *name, struct hub_work **ret_step)
{
	struct hub_work *step;
	int rc = 0;

	if (!job->steps_read) {
		const uint64_t begun = hub_job_stall_begin(job);

		rc = hub_job_note(job, hub_steps(job->hub, job->work->task, job->work->fence, &job->steps));
		hub_job_stall_end(job, begun);
		job->steps_read = rc == 0;
	}
	for (step = job->steps; step != NULL && strcmp(step->name, name) != 0; step = step->next)
		;
	*ret_step = step;
	return rc;
}

/* Stores the steps from this one to the end of the list. */
static int steps_store(struct hub_job *job, const struct hub_work *first)
{
	const uint64_t begun = hub_job_stall_begin(job);
	struct dtss_step *steps;
	size_t count = 1, i = 0;
	int rc;

	for (const struct hub_work *at = first->next; at != NULL; at = at->next)
		count++;
	steps = calloc(count, sizeof *steps);
	if (steps == NULL)
		return DTSS_E_NOMEM;
	for (const struct hub_work *at = first; at != NULL; at = at->next)
		steps[i++] = (struct dtss_step){ at->name, at->payload, at->len };
	rc = hub_record(job->hub, job->work->task, job->work->fence, steps, count, &job->steps_offset);
	hub_job_stall_end(job, begun);
	free(steps);
	return rc;
}

/* The first record of an attempt repeats the steps of earlier attempts, because a later attempt reads only the last record. */
int hub_job_step_add(struct hub_job *job, const struct dtss_step *step)
{
	const struct dtss_task_spec entry = {
		.size = sizeof entry, .name = step->name, .payload = step->value, .payload_len = step->value_len
	};
	struct hub_work **link = &job->steps;
	int rc;

	if (job->steps_error < 0)
		return job->steps_error;
	while (*link != NULL)
		link = &(*link)->next;
	*link = hub_work_new(&entry, NULL);
	if (*link == NULL)
		return DTSS_E_NOMEM;
	(*link)->fence = job->work->fence;
	rc = steps_store(job, job->steps_offset == 0 ? job->steps : *link);
	if (rc < 0) {
		hub_free(*link);
		*link = NULL;
	}
	if (rc == DTSS_E_UNKNOWN)
		job->steps_error = rc;
	return hub_job_note(job, rc);
}
