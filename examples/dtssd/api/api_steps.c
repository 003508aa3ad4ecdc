/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

/* What attempts of a task have done: its agent asks once, when the first `dtss step` of an attempt asks it. */

static const struct json_field attempt_fields[] = {
	ATTEMPT_FIELDS(struct attempt_name, task, fence),
};
const struct json_shape api_attempt_query = { JSON_SHAPE("AttemptQuery", attempt_fields, struct attempt_name) };

static void steps_read(struct exchange *x, const struct dtss_answer *answer)
{
	reply_bytes(x, MHD_HTTP_OK, answer->u.log.data, answer->u.log.len);
}

void api_worker_steps(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };
	struct dtss_sched *sched = dtss_node_sched(x->server->node);
	struct attempt_name of = { .fence = 0 };

	if (exchange_query(x, &of) != 0 || log_of_another(x, of.task, of.fence))
		return;
	if (sched && !dtss_sched_fence_live(sched, of.task, of.fence)) {
		reply_error(x, DTSS_E_FENCED, "fence: the attempt with this fencing token has ended");
		return;
	}
	request.u.log_read.task = of.task;
	request.u.log_read.chunk.stream = DTSS_LOG_STEPS;
	request.u.log_read.chunk.len = DTSS_STEPS_BYTES_MAX;
	exchange_fetch(x, &request, steps_read);
}
