/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_DIRECT_WIRE_H
#define DTSS_SIM_DIRECT_WIRE_H

#include <dtss.h>

/* A connection to a scheduler in the same thread. It delivers every byte at once, until it is cut. */
struct direct_wire {
	struct dtss_wire base; /* first: the handle for a linked node */
	struct dtss_node *const *scheduler;
	const struct dtss_time *now;
	struct dtss_guest *guest; /* NULL: it is not connected. Set it to NULL after closing the scheduler. */
};

/* The wire reads *scheduler at each dial, and *now at each call. */
void direct_wire_init(struct direct_wire *wire, struct dtss_node *const *scheduler, const struct dtss_time *now);
/* Breaks the connection, if there is one. end is an enum dtss_guest_end. */
void direct_wire_cut(struct direct_wire *wire, uint32_t end);

#endif
