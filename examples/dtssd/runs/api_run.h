/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_RUN_H
#define DTSSD_API_RUN_H

#include "dtssd/http/server.h"

/* The routes for workflow runs, and what other routes share with them. */

/* api_run.c */
void api_run_get(struct exchange *x);
void api_run_rerun(struct exchange *x);
void api_schedule_rerun(struct exchange *x);
void api_backfill_cancel(struct exchange *x);
void api_schedule_workflow(struct exchange *x);
extern const struct json_shape api_rerun, api_rerun_range, api_backfill_cancelled, api_workflow;

/* Returns 0 if the period is not empty, and otherwise an error that has been replied. */
int api_run_check_period(struct exchange *x, int64_t from_ns, int64_t to_ns);

/* api_run_list.c */
void api_runs_list(struct exchange *x);
extern const struct json_shape api_run_query, api_run, api_run_page;
extern const struct json_words api_run_states;
void api_run_reply(struct exchange *x, const struct dtss_run *run);
void api_run_reply_page(struct exchange *x, const struct dtss_run_page *page);

/* api_submit.c and api_task.c */
void api_runs_submit(struct exchange *x);
extern const struct json_shape api_run_submission;

#endif
