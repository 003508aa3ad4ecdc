/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_BRIDGE_H
#define TESTS_SUPPORT_BRIDGE_H

#include <dtss.h>
#include "support/store/forgetful_store.h"

/*
 * Programs that are linked to a node, all in one thread and in virtual time:
 *
 *      test ── dtss_node_submit(), ... ──► program.node ══ program.wire ══ guest ──► bridge.lead ──► a store that stays
 */
struct bridge;

struct program {
	struct dtss_wire wire; /* first */
	struct bridge *bridge;
	struct dtss_node *node;
	struct dtss_guest *guest; /* NULL: there is no connection */
	uint32_t slots;
	const char *name;
	int dials;
	int gone; /* 1: its process has ended; else its connection broke */
};

struct bridge {
	struct dtss_node *lead; /* NULL: nobody leads */
	struct forgetful store;
	uint64_t ns;
	uint64_t orphan_ms; /* as in struct dtss_config */
	/* faults */
	size_t bytes;  /* that have passed over all wires */
	size_t cut_at; /* then the connection breaks, once; 0: never */
	size_t piece;  /* so many bytes pass at a time; 0: all */
	int kills;     /* 1: it is no connection that breaks, but who leads that dies */
	int starts;    /* how often somebody began to lead */
};

struct dtss_time bridge_now(const struct bridge *b);
void bridge_open(struct bridge *b);
void bridge_close(struct bridge *b);
void bridge_start(struct bridge *b); /* who leads */
void bridge_kill(struct bridge *b);
/* The leading node's rounds, while there is something to do; and time passes. */
void bridge_pass(struct bridge *b, uint64_t ms);
int bridge_join(struct bridge *b, struct program *p);
void bridge_leave(struct program *p);
/* The state of a task, as who leads has it. */
uint32_t bridge_state(struct bridge *b, dtss_task_id id);

#endif
