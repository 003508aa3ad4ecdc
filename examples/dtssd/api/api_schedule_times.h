/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_SCHEDULE_TIMES_H
#define DTSSD_API_SCHEDULE_TIMES_H

#include "dtssd/http/server.h"

/* GET /schedules/{name}/times evaluates a schedule's cron expression, so that a client needs no cron parser. */
void api_schedule_times(struct exchange *x);
extern const struct json_shape api_schedule_times_query, api_schedule_times_page;

#endif
