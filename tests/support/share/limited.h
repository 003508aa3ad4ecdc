/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_LIMITED_H
#define TESTS_SUPPORT_LIMITED_H

#include "support/engine.h"

/* Helpers for the tests of limits. */
enum limited_event { LIMITED_NOTHING, LIMITED_RESTART, LIMITED_TAKEOVER, LIMITED_SNAPSHOT, LIMITED_EVENTS };

/* Replaces the engine in that way, and lets the agents register again. */
void limited_survive(struct engine *e, int event);
/* Submits a task with a concurrency key. owner may be NULL. */
dtss_task_id limited_task(struct engine *e, const char *key, uint64_t limit, const char *owner);
void limited_cancel(struct engine *e, dtss_task_id id);
/* Sets the size member, and requires success. */
void limited_queue_set(struct engine *e, struct dtss_queue_settings settings);
void limited_key_set(struct engine *e, struct dtss_limit_settings settings);
size_t limited_keys(struct engine *e); /* the number of keys that are listed */

#define ck_assert_state(e, id, state) ck_assert_str_eq(dtss_task_state_name(engine_state(e, id)), state)

#endif
