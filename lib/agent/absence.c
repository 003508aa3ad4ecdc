/* SPDX-License-Identifier: MIT */
#include "agent/agent.h"
#include "base/check.h"

/*
 * Work goes on without a scheduler while nobody else can have been given it. For so long its lease counts as renewed:
 *
 *      on leave     the one that went in good order said for how long; the first word of the next one ends it
 *      refused      nobody led when that connection was begun, and whoever leads later begins with whole leases. That is so
 *                   for as long as the last answer said: after that he may be found elsewhere
 *
 *      last answer ───── away_ms, orphan_ms ─────┬──── one more lease ──── dead
 *
 * lib/core/worker/absence.c is the other side of it.
 */
uint64_t agent_lease_from_ns(const struct dtss_agent *a, const struct agent_attempt *t)
{
	return t->epoch <= a->leave_epoch && t->lease_from_ns < a->leave_until_ns ? a->leave_until_ns :
										    t->lease_from_ns;
}

/* S29: a resent assignment has only the rest of a lease, but the scheduler waits for a whole one after a grace period. */
uint64_t agent_lease_ms(const struct dtss_agent *a, const struct agent_attempt *t)
{
	return agent_lease_from_ns(a, t) > t->lease_from_ns && a->lease_ms > t->lease_ms ? a->lease_ms : t->lease_ms;
}

/* Whoever speaks with a newer epoch leads. It counts leases from the next heartbeat that tells of that epoch. */
void agent_follow(struct dtss_agent *a, uint64_t epoch)
{
	DTSS_ASSERT(epoch >= a->epoch);
	DTSS_ASSERT(a->leave_epoch <= a->epoch);
	if (epoch > a->epoch && a->leave_until_ns > a->now.mono_ns)
		a->leave_until_ns = a->now.mono_ns;
	if (epoch > a->epoch)
		agent_members_void(a);
	a->epoch = epoch;
}

/* Answers may overtake each other: the last heartbeat counts. */
void agent_leave(struct dtss_agent *a, uint64_t away_ms, uint64_t sent_ns)
{
	uint64_t until_ns = agent_ns_after(sent_ns, away_ms);

	DTSS_ASSERT(a->leave_epoch <= a->epoch);
	DTSS_ASSERT(sent_ns <= a->now.mono_ns);
	if (away_ms == 0 || (a->leave_epoch == a->epoch && until_ns < a->leave_until_ns))
		return;
	a->leave_epoch = a->epoch;
	a->leave_until_ns = until_ns;
}

/* What was over before may be another's. */
void agent_renew_alone(const struct dtss_agent *a, struct agent_attempt *t, uint64_t from_ns)
{
	const uint64_t before_ns = agent_lease_from_ns(a, t);
	const uint64_t kill_ns = agent_lease_kill_ns(before_ns, agent_lease_ms(a, t));

	DTSS_ASSERT(a->refused || a->cluster.denied);
	DTSS_ASSERT(from_ns <= a->now.mono_ns);
	if (a->now.mono_ns >= kill_ns)
		return;
	/* S29: a resent assignment has only the rest of a lease, so a whole one can end later although it begins no later. */
	if (from_ns <= before_ns && agent_lease_kill_ns(from_ns, a->lease_ms) <= kill_ns)
		return;
	t->lease_from_ns = from_ns;
	t->lease_ms = a->lease_ms;
}

static uint64_t agent_orphan_until_ns(const struct dtss_agent *a)
{
	DTSS_ASSERT(a->answered_ns >= 0);
	return agent_ns_after((uint64_t)a->answered_ns, a->orphan_ms);
}

static void agent_refused(struct dtss_agent *a, uint64_t since_ns)
{
	size_t i;

	DTSS_ASSERT(a->count <= a->cap);
	DTSS_ASSERT(a->orphan_ms > 0);
	a->refused = 1;
	if (since_ns > a->now.mono_ns)
		since_ns = a->now.mono_ns;
	if (since_ns > agent_orphan_until_ns(a))
		since_ns = agent_orphan_until_ns(a);
	for (i = 0; i < a->count; i++)
		agent_renew_alone(a, a->attempts[i], since_ns);
}

uint64_t dtss_agent_alone(struct dtss_agent *a, struct dtss_time now, uint64_t refused_ns)
{
	uint64_t leave_ns, orphan_ns;

	agent_enter(a, now);
	if (refused_ns > 0 && a->orphan_ms > 0 && !a->stale)
		agent_refused(a, refused_ns);
	DTSS_ASSERT(!a->refused || a->orphan_ms > 0);
	leave_ns = a->leave_epoch == a->epoch ? a->leave_until_ns : 0;
	orphan_ns = a->refused ? agent_orphan_until_ns(a) : agent_members_until_ns(a);
	return leave_ns > orphan_ns ? leave_ns : orphan_ns;
}
