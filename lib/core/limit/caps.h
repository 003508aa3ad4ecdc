/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_CAPS_H
#define DTSS_CORE_CAPS_H

#include "core/engine.h"

/* The defaults and caps of a queue. caps_check() is in driver.h. */

/* Applies a valid change to a policy. DTSS_E_INVALID: a default would exceed its cap. */
int caps_merge(struct dtss_sched *s, struct dtss_queue_policy *policy, const struct dtss_queue_policy *change);
/* Fills in the queue's defaults, and returns 1 if there were any. The specification may point to room afterwards. */
int caps_fill(const struct dtss_sched *s, struct dtss_task_spec *spec, struct dtss_resource room[DTSS_RESOURCES_MAX]);

#endif
