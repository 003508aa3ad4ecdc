/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_FLOW_H
#define DTSS_CORE_FLOW_H

#include "codec/spec_flow.h"
#include "core/engine.h"

/*
 * Control flow. A task passes these stages, and its record has a bit of enum record_flow for each that lies ahead:
 *
 *      dependencies ──► run ──► items ──► condition ──► command, or the checks of a sensor
 *        branch.c       └ pending.c ┘     └──────────── check.c ────────────┘
 *
 * A task is left out only when all its dependencies have finished, and none has failed. Whether a skip is due to a failure
 * therefore does not depend on the order in which they finish.
 */
static inline uint64_t flow_of(const struct task *t)
{
	return t->kin ? t->kin->links.flow : 0;
}

static inline int flow_needs_driver(const struct task *t)
{
	return record_is_pending(flow_of(t));
}

static inline int flow_is_pending(const struct task *t)
{
	return t->state == DTSS_TASK_BLOCKED && flow_needs_driver(t) && !task_blocked(t);
}

/* Reads the numbers and the extension texts of the task's specification, which need no memory. */
static inline void flow_peek(const struct task *t, struct dtss_task_spec *ret_spec)
{
	struct wire_in in;
	const int error = spec_enter(&in, task_spec(t), t->spec_len, ret_spec);

	DTSS_ASSERT(error == 0);
}

/* --- branch.c --- */
int flow_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t); /* DTSS_E_NOMEM */
/* Moves what flow_prepare() has found to the kin that a retry gets instead. */
void flow_prepare_retry(struct kin *kin, const struct task *t);
/* A dependency is met. The task needs a kin if flow_leaves_out() holds. Returns 1 if it is left out now. */
int flow_dependency_met(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t when, uint32_t outcome);
/* Finishes a task that is blocked or has no attempt any more. The batch needs room for two transitions. */
void flow_finish(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t state, uint32_t cause);
/* Returns 1 if the task is strict, and would have that warning if it finished in that state. */
int flow_is_refused(const struct task *t, uint32_t state, uint32_t warning);
/* Stores a change of a waiting task that is no transition. */
void flow_changed(struct dtss_sched *s, struct dtss_time now, struct task *t);

/* --- pending.c --- */
void pending_index(struct dtss_sched *s, const struct task *t); /* Lets pending_next() find it. */
void pending_enter(struct dtss_sched *s, struct dtss_time now, struct task *t);
int pending_put(struct dtss_sched *s, struct dtss_time now, const char *name, const uint8_t *data, size_t len);
int pending_drop_items(struct dtss_sched *s, struct dtss_time now, struct task *t); /* DTSS_E_NOMEM */
struct item_cursor {
	uint64_t index;
	size_t at;
};
/* The index must not be lower than in the previous call. Returns NULL if there is no such item. */
const char *pending_item(const struct dtss_sched *s, const struct task *t, struct item_cursor *cursor, uint64_t index);

/* --- check.c --- */
/* Replaces the specification by that of the task's current stage, with its changed time limit. DTSS_E_NOMEM. */
int check_assign(struct dtss_sched *s, const struct task *t, struct dtss_message_assign *assign);
uint64_t check_left_ms(struct dtss_time now, const struct task *t); /* until a sensor gives up */
/* Turns an outcome into a snooze if the task goes on. Returns 1 if that is because its condition lets it run. */
int check_interpret(struct dtss_time now, const struct task *t, struct dtss_typed_outcome *o);
/* Finishes the task and returns 1 if that interpreted outcome leaves it out, or if a sensor gives up. */
int check_finish(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct dtss_typed_outcome *o);

/* --- explain_flow.c --- */
void explain_pending(const struct task *t, struct dtss_explanation *e, struct sentence *out);
void explain_snooze(struct dtss_time now, const struct task *t, struct sentence *out); /* A duration must follow. */

#endif
