/* SPDX-License-Identifier: MIT */
#ifndef AGENT_MACHINE_H
#define AGENT_MACHINE_H

#include <dtss.h>
#include "dtss-agent/machine/gpus.h"

/*
 * What tasks can ask this machine for: "cpu", in thousandths of a processor, and "memory", in bytes, are found, as far as
 * the agent may use them; others are told by whoever starts it, with what replaces the found.
 */
struct machine {
	struct dtss_resource resources[DTSS_RESOURCES_MAX];
	size_t count;
	struct gpus gpus;
	int detects_gpus; /* 0: --resource has set their number */
};

/* "NAME=AMOUNT", kept by reference with its '=' replaced. NULL: fine; else a sentence. */
const char *machine_offer(struct machine *m, char *text);
/* Adds what can be found, unless it was offered. */
void machine_look(struct machine *m);
/* Chooses the GPUs' IDs, and detects the resource "gpu" unless it was offered. If m->gpus is known already, nothing
 * is detected. Returns NULL or an error message. */
const char *machine_find_gpus(struct machine *m, int known);
/* Replaces the detected GPUs. The remaining devices keep their positions, so the claims of running tasks stay valid. */
void machine_set_gpus(struct machine *m, uint32_t present);
/* Returns the default number of slots: the CPUs that the affinity mask and CPU quotas allow, rounded up. */
uint32_t machine_slots(void);
/* How often the kernel has killed for want of memory, on the whole machine. 0: it does not say. */
uint64_t machine_oom_kills(void);

#endif
