/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_ABSENCE_H
#define DTSS_CORE_ABSENCE_H

#include "codec/record.h"
#include "core/engine.h"

/* For the driver, after dtss_sched_leave(): how many online workers that have work were not heard since. */
size_t absence_untold(const struct dtss_sched *s);

#endif
