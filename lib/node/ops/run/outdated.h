/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RUN_OUTDATED_H
#define DTSS_NODE_RUN_OUTDATED_H

#include "node/ops/run/stale.h"

/* Keeps a repair from using a definition, a parameter or an input that the run has outlived. */

/* Returns 1 if the run's schedule, which may be NULL, now has another definition than the run's latest try had. */
int run_has_old_definition(const struct dtss_run *run, const struct node_schedule *one);
/* Gives the specification of a retry, which is in k, the values that reruns have set for the run. Check k->failed. */
void run_export_overrides(struct keep *k, const struct dtss_run *run, struct dtss_task_spec *spec);
/*
 * Refuses a requested retry that would repeat a command which the schedule has changed since, and a retry or mark that would
 * let a task read the partial output of an awaited run. h is the run's history with its tries, or NULL if it was not read.
 * Returns 1 if it has answered the request.
 */
int run_refuse_outdated_retry(struct dtss_node *n, struct node_request *r, const struct dtss_run *run,
			      const struct run_history *h);

#endif
