/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "runtime/impl.h"

/* These are plain log requests, so any process that knows the attempt's fencing token can make them. */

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

int hub_steps(struct hub *h, uint64_t task, struct hub_work **ret_list)
{
	struct hub_found found = { 0 };
	struct hub_ask ask = { .keep = keep_steps, .out = &found };

	ask.request.u.log_read.task.v = task;
	ask.request.u.log_read.chunk.stream = DTSS_LOG_STEPS;
	ask.request.u.log_read.chunk.len = DTSS_STEPS_BYTES_MAX;
	return hub_found_give(&found, hub_ask(h, &ask, DTSS_REQUEST_LOG_READ), ret_list);
}

static int steps_append(struct hub *h, uint64_t task, const struct dtss_log_chunk *chunk)
{
	struct hub_ask ask = { 0 };

	ask.request.u.log_append.task.v = task;
	ask.request.u.log_append.chunk = *chunk;
	return hub_ask(h, &ask, DTSS_REQUEST_LOG_APPEND);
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
