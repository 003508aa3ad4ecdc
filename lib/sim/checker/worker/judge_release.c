/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S73: a worker starts no attempt that its current scheduler has assigned, if that scheduler is too old for it. */

void judge_release_launched(struct sim *s, uint32_t worker, uint64_t fence)
{
	const struct judge_fence *f = judge_fence(s, fence);
	const uint64_t epoch = s->workers[worker].absent.epoch;

	if (!f || f->epoch != epoch || worker_leader_release(s, epoch) == DTSS_RELEASE)
		return;
	if (worker_release(s, worker) > worker_leader_release(s, epoch))
		sim_violate(s, "S73", "a worker started an attempt from a scheduler that is too old", fence, worker);
	else
		SOMETIMES(s, SIM_PROBE_OLD_LEADER_SERVES);
}
