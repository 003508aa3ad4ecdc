/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_TAIL_H
#define DTSSD_API_TAIL_H

#include "dtssd/http/server.h"

extern const struct json_shape api_tail_query;
void api_task_tail(struct exchange *x);

#endif
