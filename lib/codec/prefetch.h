/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_PREFETCH_H
#define DTSS_CODEC_PREFETCH_H

#include <dtss/task.h>
#include <dtss/worker.h>
#include "codec/outcome.h"

/*
 * A worker offers to hold assignments beyond its slots with a tag, so prefetching needs no new message or record, and older
 * schedulers ignore it. See core/dispatch/prefetch.c and agent/prefetch.c.
 */

#define PREFETCH_LATE_MS 20 /* A busy worker may report a start this much later than an end. */
#define PREFETCH_RECALL_MS (DTSS_PREFETCH_WAIT_MS + 500) /* By then, even an unreachable worker has given a task up. */

/* Returns 1 if the task's only attempt was prefetched and has not started. It may be live, returned or lost. */
static inline int prefetch_never_started(const struct dtss_task_view *task)
{
	return task->attempt_count == 1 && task->attempts->started_ns == 0 &&
	       outcome_circumstance(task->attempts->outcome.err) == DTSS_CIRCUMSTANCE_PREFETCHED;
}

#endif
