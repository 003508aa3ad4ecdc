/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_INPUT_H
#define DTSSD_API_INPUT_H

#include "dtssd/http/server.h"

/* GET /tasks/{id}/input: responds once the command has read from its input, the task has finished, or INPUT_WAIT_MS have passed. */
void api_task_input_use(struct exchange *x);
extern const struct json_shape api_input_use;

#endif
