/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SNOOZE_H
#define DTSS_CORE_SNOOZE_H

#include "core/engine.h"

/* Returns the enum dtss_control of a reported outcome, and the wait that it asks for. */
uint32_t snooze_control(const struct dtss_sched *s, const struct dtss_typed_outcome *o, uint64_t *ret_wait_ns);
/* Returns 1 if the task's last attempt ended with a snooze. */
int snooze_was_last(const struct task *t);

#endif
