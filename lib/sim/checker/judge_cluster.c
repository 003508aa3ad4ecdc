/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* The checks that only a cluster on a shared store has: S7 for output, S20 for standbys, and S36. */

void judge_appended(struct sim *s, uint32_t scheduler, uint64_t epoch)
{
	if (epoch != s->disk.epoch)
		sim_violate(s, "S7", "a former leader wrote output, a result or a step", scheduler, epoch);
}

/* An agent of an older release gets no grace period, so an outage does stop its tasks. */
void judge_restarted(struct sim *s, uint32_t worker, uint64_t task)
{
	if (s->shared.gentle && !(s->shared.outages && worker_is_old(s, worker)))
		sim_violate(s, "S36", "a failover or a store outage stopped a healthy task", task, worker);
}
