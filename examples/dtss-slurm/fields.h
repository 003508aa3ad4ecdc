/* SPDX-License-Identifier: MIT */
#ifndef SLURM_FIELDS_H
#define SLURM_FIELDS_H

#include "dtss-slurm/jobs.h"
#include "dtss-slurm/layout.h"

/* The values that squeue, sacct and scontrol print about a job. */

#define SIZE_UNITS "KMGTP" /* the values of sacct --units */

/* clang-format off */
enum job_field {
	/* the job */
	JOB_ID, JOB_RAW_ID, JOB_ARRAY, JOB_INDICES, JOB_NAME, JOB_USER, JOB_PARTITION, JOB_CLUSTER, JOB_DIRECTORY,
	JOB_COMMAND, JOB_STDIN, JOB_STDOUT, JOB_STDERR, JOB_PRIORITY, JOB_NICE, JOB_REQUEUE,
	/* its options; see option_names */
	JOB_ACCOUNT, JOB_QOS, JOB_COMMENT, JOB_DEPENDENCY, JOB_FEATURES,
	/* its state */
	JOB_STATE, JOB_STATE_CODE, JOB_REASON, JOB_NODE, JOB_NODE_OR_REASON, JOB_EXIT_CODE, JOB_RESTARTS,
	/* its resources */
	JOB_NODES, JOB_TASKS, JOB_CPUS, JOB_CPUS_PER_TASK, JOB_MEMORY, JOB_GRES, JOB_TRES, JOB_PEAK_MEMORY,
	/* its times */
	JOB_SUBMITTED, JOB_START, JOB_END, JOB_ELAPSED, JOB_ELAPSED_S, JOB_LIMIT, JOB_LIMIT_MINUTES, JOB_LEFT, JOB_CPU_TIME,
	JOB_CPU_TIME_S, JOB_CPU_USED
};
/* clang-format on */

/* Returns a value of a struct job. The three commands spell durations and missing values differently. */
const char *field_for_squeue(const void *job, int field);
const char *field_for_sacct(const void *job, int field);
const char *field_for_scontrol(const void *job, int field);

/* The columns of squeue, which scontrol uses too. */
extern const struct slurm_column queue_columns[];

#endif
