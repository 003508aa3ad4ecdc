/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_INVENTORY_H
#define AGENT_CONTAINER_INVENTORY_H

#include "dtss-agent/container/engine.h"

#define CONTAINER_LABEL_AGENT "dtss.agent"
#define CONTAINER_LABEL_WORK_DIR "dtss.work-dir"

/*
 * The containers that this agent may have in the engine. An entry exists before its container does, and until the engine has
 * confirmed the removal:
 *
 *	inventory_add() ──► in use ──inventory_release()──► unused ──DELETE──► freed
 *	                    a sweep finds an unknown container ──┘
 *
 * A sweep finds the containers of a crashed agent, and those that the engine created after their request had timed out.
 */
struct inventory_entry {
	struct inventory_entry *next;
	char name[80];
	struct engine_request request; /* the user's; after the release, it completes before the removal begins */
	int in_use;
	int removing; /* the request is the DELETE */
	unsigned failures;
	uint64_t retry_ns;
};

struct inventory {
	struct container_engine *engine;
	const char *agent;    /* Together, these two identify the owner of a container: */
	const char *work_dir; /* the lock of the journal admits only one such agent at a time. */
	struct inventory_entry *first;
	struct engine_request sweep;
	uint64_t sweep_ns;
	uint64_t sweep_pause_ms;
	int sweep_failed; /* the last one; only the first failure in a row is logged */
};

/* Reserves a unique name. Returns NULL if memory is short. */
struct inventory_entry *inventory_add(struct inventory *inventory, uint64_t task, uint32_t attempt);
/* Has the container removed, whatever its state, and sets *entry to NULL. *entry may already be NULL. */
void inventory_release(struct inventory_entry **entry);
void inventory_step(struct inventory *inventory, uint64_t now_ns, uint64_t *ret_again_ns);
void inventory_fini(struct inventory *inventory);

#endif
