/* SPDX-License-Identifier: MIT */
#include "core/worker/lease.h"

/*
 * Until when may an attempt run? This file is the scheduler's side of that rule, and lib/agent/lease.c is the worker's.
 * "Leases" in dtss_failure_model(7) compares the two, and shows why the worker's deadline always comes first (X6).
 */

static uint64_t lease_later(uint64_t a_ns, uint64_t b_ns)
{
	return a_ns > b_ns ? a_ns : b_ns;
}

/* A new leader starts every lease in full, which covers a worker's renewals while no scheduler was leading. */
static uint64_t grant_lease_ns(const struct dtss_sched *s, const struct task *t)
{
	return t->tries->renewed_ns + s->cfg.lease_ms * NS_PER_MS;
}

/* absence.c keeps one wait for the grace periods of all earlier leaders, until the worker acknowledges this leader. */
uint64_t lease_downtime_ns(const struct dtss_sched *s, const struct task *t)
{
	return task_live(t)->worker->away ? s->away_until_ns : 0;
}

uint64_t lease_end_ns(const struct dtss_sched *s, const struct task *t)
{
	return lease_later(grant_lease_ns(s, t), lease_downtime_ns(s, t));
}
