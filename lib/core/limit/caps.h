/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_CAPS_H
#define DTSS_CORE_CAPS_H

#include "core/engine.h"

/* The defaults and caps of a queue. caps_check() is in driver.h. */

/* Applies a valid change to a policy. DTSS_E_INVALID: a default would exceed its cap. */
int caps_merge(struct dtss_sched *s, struct dtss_queue_policy *policy, const struct dtss_queue_policy *change);
/* Returns 0, or DTSS_E_INVALID if the priority exceeds the queue's cap. Here 0 is a value, and selects no default. */
int caps_check_priority(struct dtss_sched *s, const struct queue *q, int32_t priority);
/* Likewise for a time limit, which must be from 1 to DTSS_DURATION_MS_MAX. */
int caps_check_timeout(struct dtss_sched *s, const struct queue *q, uint64_t timeout_ms);

#define CAPS_NOTE_MAX 36 /* bytes of one ",NAME=VALUE" */

struct caps_room {
	struct dtss_resource resources[DTSS_RESOURCES_MAX];
	struct dtss_pair labels[DTSS_LABELS_MAX];
	char notes[6 * CAPS_NOTE_MAX];
};

/*
 * Gives a valid specification the queue's defaults, in place of any that it got earlier, and lists them in a label. Returns 1 if
 * that has changed a value. The specification may point to room afterwards.
 */
int caps_fill(const struct dtss_sched *s, struct dtss_task_spec *spec, struct caps_room *room);

#endif
