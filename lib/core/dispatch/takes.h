/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_TAKES_H
#define DTSS_CORE_TAKES_H

#include <dtss/worker.h>
#include "codec/spec.h"

/* The sorts of tasks that a worker may or may not take: see DTSS_TAG_TAKES. Each task is of one. */
enum takes_sort { TAKES_COMMAND = 1, TAKES_UNTAGGED = 2, TAKES_TAGGED = 4, TAKES_ALL = 7 };

static inline uint8_t takes_sort_of(const struct dtss_task_spec *spec)
{
	if (spec_is_command(spec))
		return TAKES_COMMAND;
	return spec->tag_count > 0 ? TAKES_TAGGED : TAKES_UNTAGGED;
}

/* The sorts that these tags of a worker name. 0: none, and it takes all. */
uint8_t takes_named(const char *const *tags, size_t count);

#endif
