/* SPDX-License-Identifier: MIT */
#ifndef SLURM_REQUEST_H
#define SLURM_REQUEST_H

#include "dtss-slurm/values.h"

/* The task that sbatch or srun submits for its options. */

#define RUNNING_PREFIX "DTSS_SLURM_" /* of the variables by which the parts of a running job find each other */
#define REQUEUE_STATUS 213 /* dtss-slurm job exits with it to run again. A retry rule keeps that from counting. */
/* The script travels in the environment of dtss-slurm job, because that is private and stays out of task lists. */
#define SCRIPT_VARIABLE RUNNING_PREFIX "SCRIPT"
#define RULE_VARIABLE RUNNING_PREFIX "STEPS"    /* "wait": every step waits for its CPUs and GPUs, as in Slurm. */
#define TMPDIR_VARIABLE RUNNING_PREFIX "TMPDIR" /* the submitter's TMPDIR, which the worker may lack */

extern const struct slurm_option job_options[];

/* Returns the number of Slurm tasks that the options ask for. It fails if they need several nodes or MPI. */
int64_t request_tasks(void);
/* Returns the number of GPUs that the options ask for, for that many tasks. */
int64_t request_gpus(int64_t tasks);
/* Returns the number in --gpus-per-task, or 0. */
int64_t request_gpus_per_task(void);
/* Returns "wait" if RULE_VARIABLE asks for it, and otherwise NULL. It fails for an unknown rule. */
const char *request_step_rule(void);
/* Returns a task that runs "dtss-slurm MODE OPTION... -- WORD...". It changes the environment, as request_export() does. */
json_t *request_task(const char *mode, char **words, int count);
/* Applies --export to the environment of this process. */
void request_export(void);
/* Splits a text at the separators, except within quotes, which are removed. A comment ends the text. */
json_t *request_words(const char *text, const char *separators);

#endif
