/* SPDX-License-Identifier: MIT */
#ifndef AGENT_GPUS_H
#define AGENT_GPUS_H

#include <dtss.h>
#include "dtss-agent/base/limits.h"

#define GPUS_RESOURCE "gpu"
#define GPUS_VARIABLE "CUDA_VISIBLE_DEVICES"
#define GPU_INDICES_CAP (GPUS_MAX * sizeof "999")

/* The devices that the agent assigns to tasks. An ID is an index as nvidia-smi prints it, or a UUID. */
struct gpus {
	uint32_t count;
	char ids[GPUS_MAX][GPU_ID_LEN_MAX + 1];
};

/* Bit n stands for ids[n]. */
struct gpu_set {
	uint8_t bits[GPUS_MAX / 8];
};

/* The devices of one attempt. A zeroed claim wants none. */
struct gpu_claim {
	uint32_t wanted;
	int for_container;       /* A container sees only its own devices, and numbers them from 0. */
	int keeps_variable;      /* The task's own CUDA_VISIBLE_DEVICES is valid in that numbering. */
	struct gpu_set excluded; /* by the task's own CUDA_VISIBLE_DEVICES */
	struct gpu_set held;
	char *ids; /* of the held devices, separated by commas; NULL: none */
};

/* Returns the number of GPUs that nvidia-smi lists. If that program exists but fails, it logs a warning and returns 0. */
uint32_t gpus_detect(uint64_t timeout_ms);
/* The same without blocking. gpus_detect_poll() returns 1 once the count is known. */
struct tool;
void gpus_detect_start(struct tool *tool, uint64_t timeout_ms);
int gpus_detect_poll(struct tool *tool, int wait_ms, uint32_t *ret_count);
/*
 * Takes the IDs from visible, a value of CUDA_VISIBLE_DEVICES. Like CUDA, it stops at the first entry that is neither a
 * UUID nor an index below present. If visible is NULL, the IDs are 0 to present - 1.
 */
void gpus_init(struct gpus *gpus, const char *visible, uint32_t present);

/* Reads the task's request. Returns 0, or EINVAL with the reason in detail if this agent can never meet it. */
int gpu_claim_init(struct gpu_claim *claim, const struct gpus *gpus, const struct dtss_task_spec *spec,
		   char detail[DTSS_DETAIL_LEN_MAX + 1]);
/* Adds the devices of a claim to busy. */
void gpu_claim_mark(const struct gpu_claim *claim, struct gpu_set *busy);
/* Takes devices that are not busy. Returns 0, EBUSY if too few are free, ENODEV if too few are left, or ENOMEM. */
int gpu_claim_take(struct gpu_claim *claim, const struct gpus *gpus, const struct gpu_set *busy);
/* Returns the task's CUDA_VISIBLE_DEVICES, possibly in indices, or NULL if the variable stays as it is. */
const char *gpu_claim_visible(const struct gpu_claim *claim, char indices[GPU_INDICES_CAP]);

#endif
