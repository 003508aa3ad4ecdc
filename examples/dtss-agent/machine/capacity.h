/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CAPACITY_H
#define AGENT_CAPACITY_H

#include <stdint.h>
#include <sys/resource.h>
#include <dtss.h>

/* Keeps the slots that the agent offers within what its limits on open files, processes and memory let it serve. */
struct capacity {
	uint32_t slots;          /* the most that it offers */
	uint32_t offered;        /* fewer than slots after a shortage */
	uint32_t waiting;        /* attempts that only wait to store their artifacts */
	uint32_t waiting_max;    /* so many of them do not occupy a slot */
	int held;                /* 1: it offers none for now */
	int blocked;             /* 1: it offers none, because it cannot deliver output; capacity_hold() applies it */
	int provisional;         /* 1: it offers none before capacity_confirm() */
	uint32_t downloads;      /* how many results of dependencies one attempt may fetch at a time */
	uint64_t grow_ns;        /* when to offer more again */
	uint64_t quiet_ns;       /* until when further rejections are not logged */
	struct rlimit inherited; /* the limit on open files before it was raised, which tasks get */
};

/* Raises the limit on open files, and reduces the wanted slots with a warning if the limit is still too low. */
void capacity_init(struct capacity *c, uint32_t wanted);
/* Logs a task that this machine could not start. After a shortage, offers only as many slots as there are running tasks. */
void capacity_rejected(struct capacity *c, struct dtss_agent *engine, struct dtss_time now,
		       const struct dtss_typed_outcome *outcome, uint32_t running);
/* Offers no slots while held is 1, or while the agent is provisional. */
void capacity_hold(struct capacity *c, struct dtss_agent *engine, struct dtss_time now, int held);
void capacity_confirm(struct capacity *c, struct dtss_agent *engine, struct dtss_time now);
/*
 * Counts an attempt whose processes have exited and whose artifacts cannot be stored yet (change 1), or stops counting it (-1).
 * The agent offers one more slot for each, up to waiting_max. Stop counting an attempt before the engine learns of its end.
 */
void capacity_count_waiting(struct capacity *c, struct dtss_agent *engine, struct dtss_time now, int change);
/* Gradually offers withdrawn slots again. Lowers *ret_again_ns to the time of the next increase. */
void capacity_step(struct capacity *c, struct dtss_agent *engine, struct dtss_time now, uint64_t *ret_again_ns);

#endif
