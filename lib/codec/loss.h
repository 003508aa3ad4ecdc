/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_LOSS_H
#define DTSS_CODEC_LOSS_H

#include <stdint.h>

/* The scheduler records the circumstances of a lost attempt in the err field of its outcome; see core/task/loss.c. */
#define OUTCOME_LOST_STOPPING 65550 /* Its worker had announced a stop. */
#define OUTCOME_LOST_SHARED 65551   /* The loss would have quarantined the task, but the task did not run alone. */
#define OUTCOME_LOST_ALONE 65552    /* The task ran alone, so the loss has quarantined it. */

/* Returns 1 if a lost attempt with this err does not count against lost_max. */
static inline int loss_is_excused(int32_t err)
{
	return err == OUTCOME_LOST_STOPPING || err == OUTCOME_LOST_SHARED;
}

#endif
