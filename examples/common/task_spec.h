/* SPDX-License-Identifier: MIT */
#ifndef COMMON_TASK_SPEC_H
#define COMMON_TASK_SPEC_H

#include <dtss/task.h>

#define SLURM_JOB_LABEL "slurm:user" /* of a job from sbatch; its value is the submitter's login name */

/* These return the value of a label or of an environment variable, or NULL. */
const char *task_spec_label(const struct dtss_task_spec *spec, const char *name);
const char *task_spec_variable(const struct dtss_task_spec *spec, const char *name);
/* Returns the amount of a resource that the task requests, or 0. */
uint64_t task_spec_amount(const struct dtss_task_spec *spec, const char *name);
/* Returns 1 for a task with for_each, and for its indices. */
int task_spec_has_items(const struct dtss_task_spec *spec);
/* Returns the earlier array whose results and artifacts still count for this one, or 0. It is retry_of, if any. */
uint64_t task_spec_earlier_array(const struct dtss_task_spec *array, uint64_t retry_of);

#endif
