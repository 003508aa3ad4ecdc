/* SPDX-License-Identifier: MIT */
#include "codec/progress.h"
#include "core/driver.h"
#include "core/engine.h"

/* Progress decides nothing, so it is in no record, event, digest, snapshot or trace. */

int progress_set(struct dtss_sched *s, dtss_task_id id, uint64_t fence, const struct progress *progress)
{
	struct tries *r;

	if (!dtss_sched_fence_live(s, id, fence))
		return DTSS_E_FENCED;
	r = task_find(s, id.v)->tries;
	if (!r->progress)
		r->progress = sched_alloc(s, sizeof *r->progress);
	if (!r->progress)
		return DTSS_E_NOMEM;
	*r->progress = *progress;
	return 0;
}

const struct progress *progress_get(const struct dtss_sched *s, dtss_task_id id, uint64_t fence)
{
	return dtss_sched_fence_live(s, id, fence) ? task_find(s, id.v)->tries->progress : NULL;
}

void progress_free(struct dtss_sched *s, struct task *t)
{
	sched_free(s, t->tries->progress, sizeof *t->tries->progress);
	t->tries->progress = NULL;
}
