/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_FORECAST_H
#define DTSSD_API_FORECAST_H

#include "common/json/json_forecast.h"
#include "dtssd/http/server.h"

void api_task_eta(struct exchange *x);
void api_what_if(struct exchange *x);

#endif
