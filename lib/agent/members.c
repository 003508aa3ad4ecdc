/* SPDX-License-Identifier: MIT */
#include "agent/agent.h"
#include "base/check.h"
#include "codec/members.h"

/*
 * The agent's side of the grace period on a shared store. lib/node/kernel/cluster/grace.c is the scheduler's side, and explains both.
 *
 * A member that denies being the leader can only lead later, and then it starts every lease in full. So the oldest of
 * the members' latest denials renews the leases. A scheduler that is not in the list waits out the whole grace period.
 */
#define MEMBERS_BYTES (DTSS_MEMBERS_MAX * sizeof(struct agent_member))

int agent_members_reserve(struct dtss_agent *a, const struct dtss_message_answer *m)
{
	if (m->members == NULL)
		return 0;
	if (!members_valid(m->members) || m->members_version == 0 || m->members_version > DTSS_MEMBERS_VERSION_MAX)
		return DTSS_E_INVALID;
	return agent_members_alloc(a);
}

int agent_members_alloc(struct dtss_agent *a)
{
	if (a->cluster.members == NULL)
		a->cluster.members = a->mem.alloc(a->mem.ctx, MEMBERS_BYTES);
	return a->cluster.members != NULL ? 0 : DTSS_E_NOMEM;
}

void agent_members_free(struct dtss_agent *a)
{
	if (a->cluster.members != NULL)
		a->mem.release(a->mem.ctx, a->cluster.members, MEMBERS_BYTES);
}

/* Responses may overtake each other, and an acknowledged list must never give way to an older one. */
void agent_members_learn(struct dtss_agent *a, const struct dtss_message_answer *m, uint64_t sent_ns)
{
	struct agent_cluster *c = &a->cluster;
	const char *at = m->members;

	DTSS_ASSERT(m->epoch == a->epoch);
	if (at == NULL)
		return;
	DTSS_ASSERT(c->members != NULL);
	c->denied = 0;
	if (c->sent_ns < sent_ns)
		c->sent_ns = sent_ns;
	if (m->members_version <= c->version)
		return;
	for (c->count = 0; at != NULL && members_take(&at, c->members[c->count].url); c->count++)
		c->members[c->count].denied_ns = c->members[c->count].responded_ns = 0;
	c->version = (uint32_t)m->members_version;
	c->grace_ms = m->grace_ms;
	agent_changed(a);
}

/* A new leader stops waiting for an agent that reports its epoch, although the old list may lack that leader. */
void agent_members_void(struct dtss_agent *a)
{
	a->cluster.version = 0;
	a->cluster.denied = 0;
	a->cluster.sent_ns = 0;
}

/* The leader does not wait for the acknowledgement of an idle agent that has been silent for a lease period. */
int agent_members_cover(const struct dtss_agent *a)
{
	return a->cluster.version != 0 && a->now.mono_ns < agent_window(a, a->cluster.sent_ns, a->lease_ms).kill_ns;
}

uint64_t agent_members_until_ns(const struct dtss_agent *a)
{
	return a->cluster.denied ? agent_ns_after(a->cluster.sent_ns, a->cluster.grace_ms) : 0;
}

const char *dtss_agent_member(const struct dtss_agent *a, size_t i)
{
	DTSS_ASSERT(a != NULL);
	return i < a->cluster.count ? a->cluster.members[i].url : NULL;
}

/* Records the denial. Returns the oldest of the members' latest denials, or 0 if one has not denied. */
static uint64_t members_deny(struct agent_cluster *c, const char *url, uint64_t asked_ns)
{
	uint64_t oldest_ns = DTSS_NEVER;
	size_t i;

	DTSS_ASSERT(c->count > 0 && c->count <= DTSS_MEMBERS_MAX);
	for (i = 0; i < c->count; i++) {
		struct agent_member *member = &c->members[i];

		if (member->denied_ns < asked_ns && strcmp(member->url, url) == 0)
			member->denied_ns = asked_ns;
		if (member->denied_ns < oldest_ns)
			oldest_ns = member->denied_ns;
	}
	return oldest_ns;
}

/* S29 */
void dtss_agent_not_leader(struct dtss_agent *a, struct dtss_time now, const char *url, uint64_t asked_ns)
{
	struct agent_cluster *c = &a->cluster;
	uint64_t from_ns;
	size_t i;

	DTSS_ASSERT(url != NULL);
	agent_enter(a, now);
	if (c->version == 0 || c->grace_ms == 0 || a->stale)
		return;
	from_ns = members_deny(c, url, asked_ns < a->now.mono_ns ? asked_ns : a->now.mono_ns);
	if (from_ns <= c->sent_ns)
		return;
	c->denied = 1;
	if (from_ns > agent_members_until_ns(a))
		from_ns = agent_members_until_ns(a);
	for (i = 0; i < a->count; i++)
		if (a->attempts[i]->covered)
			agent_lease_renew_leaderless(a, a->attempts[i], from_ns);
}

/*
 * A firewall can refuse connections in the name of a live leader. A denial that names a leader therefore counts only up to
 * the time at which that leader itself last responded with a denial.
 */
void dtss_agent_standby(struct dtss_agent *a, struct dtss_time now, const char *url, const char *leader_url,
			uint64_t asked_ns)
{
	uint64_t confirmed_ns = leader_url != NULL ? 0 : DTSS_NEVER;
	size_t i;

	DTSS_ASSERT(url != NULL);
	if (asked_ns > now.mono_ns)
		asked_ns = now.mono_ns;
	for (i = 0; i < a->cluster.count; i++) {
		struct agent_member *member = &a->cluster.members[i];

		if (member->responded_ns < asked_ns && strcmp(member->url, url) == 0)
			member->responded_ns = asked_ns;
		if (leader_url != NULL && strcmp(member->url, leader_url) == 0)
			confirmed_ns = member->responded_ns;
	}
	dtss_agent_not_leader(a, now, url, asked_ns < confirmed_ns ? asked_ns : confirmed_ns);
}
