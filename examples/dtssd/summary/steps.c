/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/step.h"
#include "dtssd/summary/summary.h"

/* GET /tasks/{id}/steps */

#define STEP(title, member) .name = (title), JSON_AT(struct dtss_step, member), .flags = JSON_THERE
static const struct json_field step_fields[] = {
	{ STEP("name", name), .kind = &kind_text },
	{ STEP("bytes", value_len), .kind = &kind_number, .about = "Size of the step's value" },
};
static const struct json_shape step_shape = { JSON_SHAPE("Step", step_fields, struct dtss_step), .tolerant = 1 };

struct steps {
	struct dtss_step *steps;
	size_t count;
};
static const struct json_field steps_fields[] = {
	{ .name = "steps",
	  .kind = &kind_objects,
	  JSON_MANY(struct steps, steps, count),
	  .flags = JSON_THERE,
	  .of = &step_shape },
};
const struct json_shape api_step_list = { JSON_SHAPE("StepList", steps_fields, struct steps), .tolerant = 1 };

/* Returns the number of steps, and stores them unless steps is NULL; that needs room for one more. The last step may be only partly uploaded. */
static size_t decode_steps(const char *data, size_t len, struct dtss_step *steps)
{
	struct dtss_step step;
	size_t count = 0, used;

	for (; len > 0 && dtss_step_decode(data, len, &step, &used) == 0; data += used, len -= used) {
		if (steps)
			steps[count] = step;
		count += strcmp(step.name, STEP_DETAILS) != 0;
	}
	return count;
}

static void steps_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct steps all = { NULL, 0 };
	char what[32];

	if (answer->result != 0) {
		snprintf(what, sizeof what, "task %s", x->segment);
		reply_refusal(x, answer, what);
		return;
	}
	all.steps = calloc(decode_steps(answer->u.log.data, answer->u.log.len, NULL) + 1, sizeof *all.steps);
	if (!all.steps) {
		reply_nomem(x);
		return;
	}
	all.count = decode_steps(answer->u.log.data, answer->u.log.len, all.steps);
	reply_object(x, MHD_HTTP_OK, &api_step_list, &all);
	free(all.steps);
}

void api_task_steps(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };

	if (exchange_task(x, &request.u.log_read.task) != 0)
		return;
	request.u.log_read.chunk.stream = DTSS_LOG_STEPS;
	request.u.log_read.chunk.len = DTSS_STEPS_BYTES_MAX;
	exchange_ask(x, &request, steps_answered);
}
