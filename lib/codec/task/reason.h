/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_REASON_H
#define DTSS_CODEC_REASON_H

#include <dtss/reason.h>
#include "codec/record.h"

/* Returns the enum dtss_reason for a task's state. It is never DTSS_REASON_NONE. Reasons are derived, and not stored. */
uint32_t reason_of_task(const struct dtss_task_view *task, const struct record_links *links);

#endif
