/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_MIRROR_H
#define DTSS_SIM_MIRROR_H

#include <dtss/trace.h>

/* The trace of one scheduler process, which replays each frame as it is recorded. */
struct sim_mirror {
	struct dtss_trace base; /* first */
	struct sim *sim;
	struct dtss_replay *replay;
	uint64_t bytes; /* of the current segment */
};

/* Returns a trace for a new node, which closes it, or NULL if this run records none. */
struct dtss_trace *mirror_open(struct sim *s, struct sim_mirror *m);

#endif
