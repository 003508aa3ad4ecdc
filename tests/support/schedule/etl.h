/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SCHEDULE_ETL_H
#define TESTS_SUPPORT_SCHEDULE_ETL_H

#include "support/schedule/slots.h"

/*
 * The daily schedule "etl" on the node of slots.h, with the parameters MODE and BUCKET (fixed):
 *
 *      extract ──► load ──ok─────► report
 *                       └─notok──► rollback          finally
 */
#define DAY (86400 * S)
#define MIDNIGHT (NOON - DAY / 2)

enum { ETL_EXTRACT, ETL_LOAD, ETL_REPORT, ETL_ROLLBACK, ETL_FINALLY, ETL_TASKS };
extern struct dtss_task_spec etl_tasks[ETL_TASKS + 1];
extern struct dtss_parameter etl_parameters[2];
extern const char *etl_zone; /* NULL: UTC */

void etl_setup(void);
void etl_put(uint32_t overlap, size_t task_count);
/* Sends a request and checks its result. set is NULL, or "NAME=VALUE" for an override. */
void etl_request(struct dtss_request request, const char *set, int result);
void etl_backfill(int days_ago, const char *set, int result);
const struct dtss_run_page *etl_ask(struct dtss_run_request query, const char *set, int result);
const struct dtss_run_page *etl_rerun(const char *name, uint32_t flags, const char *task, int result);
const struct dtss_run *etl_get(const char *name);
/* The ID of the task that replaces this one. reason is NULL for a retry. */
uint64_t etl_retry(uint64_t id, const char *reason, int result);
/*
 * Runs tasks until none is ready, checking that two runs never have ready tasks at once. The tasks whose name or array
 * index is failing fail. Returns the names of all tasks, each followed by "=MODE" unless that has its default value.
 * The name of the run precedes its tasks.
 */
const char *etl_work(const char *failing);
const struct dtss_task_view *etl_task(uint64_t id); /* NULL: it has been removed. */

#endif
