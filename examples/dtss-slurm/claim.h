/* SPDX-License-Identifier: MIT */
#ifndef SLURM_CLAIM_H
#define SLURM_CLAIM_H

#include "dtss-slurm/launch.h"

/* How the steps of a job share its CPUs and GPUs. They agree through locks on the job's steps file, which end with srun. */

enum claim_kind { CLAIM_CPUS, CLAIM_GPUS, CLAIM_KINDS };

struct claim {
	int64_t total, count; /* The step gets count of the total units. */
	int waits;            /* 1: it waits until no other step that waits has them. */
	int is_counted;       /* 1: later steps prefer other units. */
	char *is_chosen;      /* set by claim_units(): for each unit, whether the step has it */
};

/* Returns the number of a new step. parent is the number of the step that it runs in, or -1. */
int64_t claim_units(struct claim claims[CLAIM_KINDS], int64_t parent);

#endif
