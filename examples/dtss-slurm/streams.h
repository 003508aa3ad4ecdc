/* SPDX-License-Identifier: MIT */
#ifndef SLURM_STREAMS_H
#define SLURM_STREAMS_H

#include "dtss-slurm/launch.h"

/* The standard streams of a step's tasks. Several tasks each get a copy of the input, and their lines do not mix. */

/* Prepares the streams of a step with that many tasks. */
void streams_open(int tasks);
/* Makes the standard streams of this process those of one task. SLURM_PROCID must be set to its rank. */
void streams_enter(int rank);
/* Restores the standard streams of this process. */
void streams_leave(void);
/* Waits until the output of all tasks has been written. */
void streams_close(void);

#endif
