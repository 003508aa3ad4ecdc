/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_ENGINE_JOB_H
#define TESTS_SUPPORT_ENGINE_JOB_H

#include "support/engine.h"

/* The fields of a task that affect dispatch, for tests of its order. Zero is the default everywhere. */
struct engine_job {
	const char *queue, *fair_key, *tag, *prefer, *avoid, *owner;
	int32_t priority;
	uint32_t attempts;
	uint64_t gpus;
};

/* Submits the task and pumps. */
dtss_task_id engine_job(struct engine *e, struct engine_job job);
#define JOB(e, ...) engine_job(e, (struct engine_job){ __VA_ARGS__ })

struct engine_agent *engine_join_gpus(struct engine *e, const char *name, uint32_t slots, uint64_t gpus);
/* Returns the task that was assigned last. */
dtss_task_id engine_newest(struct engine *e);

enum engine_change { ENGINE_SAME, ENGINE_RESTORED, ENGINE_RESTARTED, ENGINE_TAKEN_OVER, ENGINE_CHANGES };
/* Replaces the engine in that way. All agents that are not silent are online afterwards. */
void engine_change(struct engine *e, int how);

#endif
