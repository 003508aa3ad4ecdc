/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_AFFINITY_H
#define DTSSD_API_AFFINITY_H

#include "dtssd/http/server.h"

/* The header AFFINITY_HEADER of a submission, as the fields affinity and affinity_host of its tasks. */
struct affinity {
	uint64_t kind;    /* enum dtss_affinity */
	const char *host; /* points into the header; NULL: none */
};

/* Reads the header, which may be absent. Returns 0, or -1 after responding with an error. */
int affinity_read(struct exchange *x, struct affinity *ret_affinity);
void affinity_apply(const struct affinity *affinity, struct dtss_task_spec *spec);

#endif
