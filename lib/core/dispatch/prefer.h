/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_PREFER_H
#define DTSS_CORE_PREFER_H

#include "core/engine.h"

/* Returns 1 if the worker asks for certain tasks. */
int prefer_any(const struct worker *w);
/* Assigns each improved worker the ready tasks that it prefers and has room for. Returns 0 or DTSS_E_NOMEM. */
int prefer_run(struct dtss_sched *s, struct dtss_time now, size_t *budget);

#endif
