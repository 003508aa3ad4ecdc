/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_RETRY_H
#define DTSSD_API_RETRY_H

#include "dtssd/http/server.h"

/* The routes that replace one task, and the one that shows the arguments which such a request can change. */
void api_task_retry(struct exchange *x);
void api_task_retry_with(struct exchange *x);
void api_task_mark(struct exchange *x);
void api_task_args(struct exchange *x);

extern const struct json_shape api_retry_change, api_mark;

#endif
