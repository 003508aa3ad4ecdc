/* SPDX-License-Identifier: MIT */
#include "agent/agent.h"
#include "base/check.h"

/*
 * Until when may an attempt run? This file is the worker's side of that rule, and lib/core/worker/lease.c is the scheduler's.
 * "Leases" in dtss_failure_model(7) compares the two, and shows why the worker's deadline always comes first (X6).
 *
 * Every grant is a window with a start and a length. The last tenth of the length is a margin for clocks and kernels:
 *
 *      start ─────────────────────────────── SIGTERM ── kill_grace_ms ── SIGKILL ────── the scheduler may reassign
 *                                               │                           │ 9/10
 *                                               └ but not before half of the length
 */

static uint64_t window_kill_ms(uint64_t length_ms)
{
	return length_ms / 10 * 9 + length_ms % 10 * 9 / 10;
}

struct agent_deadline agent_window(const struct dtss_agent *a, uint64_t start_ns, uint64_t length_ms)
{
	const uint64_t kill_ms = window_kill_ms(length_ms), half_ms = length_ms / 2;
	const uint64_t term_ms = kill_ms > a->kill_grace_ms + half_ms ? kill_ms - a->kill_grace_ms : half_ms;

	return (struct agent_deadline){ agent_ns_after(start_ns, term_ms), agent_ns_after(start_ns, kill_ms) };
}

static struct agent_deadline deadline_later(struct agent_deadline x, struct agent_deadline y)
{
	return (struct agent_deadline){ x.term_ns > y.term_ns ? x.term_ns : y.term_ns,
					x.kill_ns > y.kill_ns ? x.kill_ns : y.kill_ns };
}

static struct agent_deadline deadline_earlier(struct agent_deadline x, struct agent_deadline y)
{
	return (struct agent_deadline){ x.term_ns < y.term_ns ? x.term_ns : y.term_ns,
					x.kill_ns < y.kill_ns ? x.kill_ns : y.kill_ns };
}

/* The lease starts with the last acknowledged heartbeat, or with the last proof that no scheduler was leading. */
static struct agent_deadline grant_lease(const struct dtss_agent *a, const struct agent_attempt *t)
{
	return agent_window(a, t->lease_from_ns, t->lease_ms);
}

static int has_shutdown_grace(const struct dtss_agent *a, const struct agent_attempt *t)
{
	return t->epoch <= a->shutdown_epoch && t->lease_from_ns < a->shutdown_until_ns;
}

/* S29: a resent assignment has only the rest of a lease, but the scheduler waits for a whole one after a grace period. */
static struct agent_deadline grant_shutdown(const struct dtss_agent *a, const struct agent_attempt *t)
{
	return agent_window(a, a->shutdown_until_ns, a->lease_ms > t->lease_ms ? a->lease_ms : t->lease_ms);
}

/* Only a response renews an extended lease. A leader at another address would not add it to the crash grace. */
static struct agent_deadline grant_extended(const struct dtss_agent *a, const struct agent_attempt *t)
{
	return agent_window(a, t->extended_from_ns, t->extended_ms);
}

/* After a stop deadline, the scheduler waits for one lease from that time or from the last heartbeat, whatever it has granted. */
static struct agent_deadline stop_window(const struct dtss_agent *a)
{
	const uint64_t answered_ns = a->answered_ns > 0 ? (uint64_t)a->answered_ns : 0;

	return agent_window(a, answered_ns > a->stop_ns ? answered_ns : a->stop_ns, a->lease_ms);
}

/* Returns the deadline that the scheduler is sure to wait for. */
static struct agent_deadline granted_deadline(const struct dtss_agent *a, const struct agent_attempt *t)
{
	struct agent_deadline d = grant_lease(a, t);

	if (has_shutdown_grace(a, t))
		d = deadline_later(d, grant_shutdown(a, t));
	if (t->extended_ms != 0)
		d = deadline_later(d, grant_extended(a, t));
	return a->stop_ns != 0 ? deadline_earlier(d, stop_window(a)) : d;
}

struct agent_deadline agent_lease_deadline(const struct dtss_agent *a, const struct agent_attempt *t)
{
	struct agent_deadline d = granted_deadline(a, t);

	/* No scheduler waits for the attempts of a replaced store, so only their stop request applies. */
	if (t->orphan && !a->stale)
		return (struct agent_deadline){ DTSS_NEVER, DTSS_NEVER };
	/* After a stall, the deadline may be long past. The agent first asks whether the attempt is still wanted. */
	if (t->has_stall_grace)
		d = deadline_later(d, (struct agent_deadline){ a->stall_until_ns, a->stall_until_ns });
	return d;
}

void agent_lease_renew_leaderless(const struct dtss_agent *a, struct agent_attempt *t, uint64_t from_ns)
{
	const uint64_t before_ns = has_shutdown_grace(a, t) ? a->shutdown_until_ns : t->lease_from_ns;
	const uint64_t kill_ns = granted_deadline(a, t).kill_ns;

	DTSS_ASSERT(a->refused || a->cluster.denied);
	DTSS_ASSERT(from_ns <= a->now.mono_ns);
	if (a->now.mono_ns >= kill_ns) /* The task may have been reassigned before. */
		return;
	/* S29: a resent assignment has only the rest of a lease, so a whole one can end later although it begins no later. */
	if (from_ns <= before_ns && agent_window(a, from_ns, a->lease_ms).kill_ns <= kill_ns)
		return;
	t->lease_from_ns = from_ns;
	t->lease_ms = a->lease_ms;
}
