/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_JUDGE_USAGE_H
#define DTSS_SIM_JUDGE_USAGE_H

#include <dtss/usage.h>

#define JUDGE_USAGE_ROWS 16384 /* A wrong clock can spread an attempt over many days. */

/* Each amount is weighted by the hash of its queue, so that a wrong queue shows too. */
struct judge_amounts {
	uint64_t tasks, attempts, wall_ms, gpu_ms;
};

struct judge_usage {
	struct {
		uint64_t name; /* its hash */
		struct judge_amounts amounts;
	} rows[JUDGE_USAGE_ROWS];
	uint32_t row_count;
	struct judge_amounts owed; /* the checker's own sums, less the stored ones */
	int is_vague;              /* 1: The duration of an attempt in this batch is unknown. */
};

#endif
