/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_NOMEM_H
#define DTSS_SIM_NOMEM_H

#include <dtss/mem.h>
#include <dtss/message.h>

/* The allocator of one scheduler process, which injects the faults of the class "nomem" (P12). */
struct sim_nomem {
	struct dtss_mem mem; /* for its nodes */
	struct sim *sim;
	int is_armed;       /* It is the scheduler's turn, and faults are on. */
	uint32_t countdown; /* The allocation that brings this to 0 fails. 0: no failure is pending. */
	uint64_t for_ns;    /* Allocations keep failing for this long afterwards. 0: only that one fails. */
	uint64_t until_ns;  /* true time; every allocation fails before it */
	uint32_t forced;    /* a countdown of its own for one request; see link.c */
	uint64_t refused;   /* the number of failed allocations */
	uint64_t refused_before_turn;
};

void nomem_init(struct sim *s, uint32_t scheduler);
/* Allocations can fail only between these two calls, so the invariant checker can query the engine at other times. */
void nomem_begin_turn(struct sim *s, uint32_t scheduler);
/* Returns 1 if an allocation failed during the turn. */
int nomem_end_turn(struct sim *s, uint32_t scheduler);
/* Returns 1 if the node holds a response to this heartbeat, other than DTSS_E_NOMEM, until a batch is stored. */
int nomem_holds_response(const struct sim *s, uint32_t scheduler, const struct dtss_heartbeat *hb);

#endif
