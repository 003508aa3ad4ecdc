/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_QUEUES_H
#define DTSS_CORE_QUEUES_H

#include "core/engine.h"

/* Returns the pool's number of a queue, or 0 if no worker names it. */
uint32_t queues_number(const struct dtss_sched *s, const char *queue);
/* Take and release a reference to such a number. 0 is fine. */
void queues_hold(struct dtss_sched *s, uint32_t number);
void queues_put(struct dtss_sched *s, uint32_t number);
/* Sets shape->queues from the shape's tags. DTSS_E_NOMEM; queues_release() is needed in any case. */
int queues_read(struct dtss_sched *s, struct worker_shape *shape);
void queues_release(struct dtss_sched *s, struct worker_shape *shape);

#endif
