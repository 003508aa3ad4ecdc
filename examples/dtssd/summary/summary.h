/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SUMMARY_H
#define DTSSD_SUMMARY_H

#include "dtssd/http/server.h"

/* The routes that condense a lot of data into a small response, for dashboards. Each does a bounded amount of work. */

void api_queues_list(struct exchange *x);
void api_series_get(struct exchange *x);
void api_failures_list(struct exchange *x);
void api_errors_list(struct exchange *x);
void api_group_graph(struct exchange *x);
void api_schedule_runs(struct exchange *x);

extern const struct json_shape api_queue_page_query, api_queue_page, api_series_query, api_series;
extern const struct json_shape api_failures_query, api_failures, api_graph, api_runs_query, api_runs;
extern const struct json_shape api_errors_query, api_errors;

/* Adds the engine's latest counts to the time series. Call it in each round, before the engine does anything. */
void series_sample(struct server *s);
void series_close(struct server *s);

/* fields.c */
extern const struct json_kind kind_numbers;    /* an array of 64-bit numbers */
extern const struct json_words summary_states; /* the states of a task */
extern const struct json_words summary_counts; /* the same, after "all" */

extern const struct json_shape api_usage_query, api_usage_report;
void api_usage(struct exchange *x);

#endif
