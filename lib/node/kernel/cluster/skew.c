/* SPDX-License-Identifier: MIT */
#include "node/kernel/node.h"

/*
 * Start times and schedules follow the leader's wall clock, so a member whose clock is wrong lets the others lead.
 *
 * Each registration carries the member's wall clock in the field reserved. Adding the entry's age gives that clock at the
 * moment when the store was read, so the clocks of one view can be compared whatever the store's own clock shows.
 *
 * A member without file storage gives way in the same manner; see storage.c.
 *
 * This is a preference, and no guarantee depends on it: if nobody else takes the lease, the member does.
 */
#define SKEW_FRESH_MS 5000 /* Older entries may be those of dead processes, and do not count. */
#define SKEW_WAIT_VIEWS 3 /* without a leader; after an outage of the store, the others have registered again by then */
#define SKEW_RESIGN_VIEWS 3   /* A registration that was delayed looks like a slow clock, but only in one view. */
#define SKEW_RESIGN_MS 300000 /* between two resignations, in case the standbys only seem able to lead */

static int skew_counts(const struct dtss_member *m)
{
	return m->reserved != 0 && m->age_ms < SKEW_FRESH_MS;
}

static int64_t skew_size(int64_t seconds)
{
	return seconds < 0 ? -seconds : seconds;
}

/* Both clocks were truncated to seconds, so clocks that agree yield 0. */
static int64_t skew_between(const struct dtss_member *a, const struct dtss_member *b)
{
	return (((int64_t)a->reserved - b->reserved) * 1000 + (int64_t)a->age_ms - (int64_t)b->age_ms) / 1000;
}

/* The result is the median of the differences, ordered by size. Of two in the middle, the smaller one counts. */
int dtss_cluster_skew(const struct dtss_cluster *cluster, const struct dtss_member *member, int64_t *ret_seconds)
{
	int64_t sorted[DTSS_MEMBERS_MAX];
	size_t count = 0, i, at;

	DTSS_ASSERT(cluster != NULL && member != NULL && ret_seconds != NULL);
	for (i = 0; skew_counts(member) && i < cluster->member_count && count < DTSS_MEMBERS_MAX; i++) {
		int64_t seconds;

		if (&cluster->members[i] == member || !skew_counts(&cluster->members[i]))
			continue;
		seconds = skew_between(member, &cluster->members[i]);
		for (at = count++; at > 0 && skew_size(sorted[at - 1]) > skew_size(seconds); at--)
			sorted[at] = sorted[at - 1];
		sorted[at] = seconds;
	}
	if (count > 0)
		*ret_seconds = sorted[(count - 1) / 2];
	return count > 0;
}

static int skew_in_majority(const struct dtss_cluster *view, const struct dtss_member *m)
{
	int64_t seconds;

	return dtss_cluster_skew(view, m, &seconds) && skew_size(seconds) <= DTSS_CLOCK_SKEW_S_MAX;
}

/* One clock can agree with two others that disagree with each other. If it counted as a majority, all standbys could defer. */
static int skew_has_majority(const struct dtss_cluster *view)
{
	size_t known = 0, agreeing = 0;

	for (size_t i = 0; i < view->member_count; i++) {
		known += (size_t)skew_counts(&view->members[i]);
		agreeing += (size_t)skew_in_majority(view, &view->members[i]);
	}
	return agreeing > known / 2;
}

static int skew_can_resign(const struct dtss_node *n)
{
	return n->state == DTSS_NODE_LEADING && !n->leaving && node_grace_has_standby(n) && node_grace_settled(n);
}

/* Without a majority the last verdict stands, so that two survivors of three members still know which clock is wrong. */
void node_skew_check(struct dtss_node *n, struct dtss_time now)
{
	struct node_cluster *c = n->cluster;
	struct node_skew *k = &c->skew;
	const int has_majority = skew_counts(c->self) && skew_has_majority(&c->view);
	int has_leader = 0;
	size_t i;

	for (i = 0; i < c->view.member_count; i++)
		has_leader |= c->members[i].leader && c->members[i].age_ms < SKEW_FRESH_MS;
	if (has_majority)
		k->wrong = !skew_in_majority(&c->view, c->self);
	k->vacant = has_leader ? 0 : k->vacant + 1;
	if (((has_majority && k->wrong) || node_storage_elsewhere(c, 1)) && skew_can_resign(n))
		k->outvoted++;
	else
		k->outvoted = 0;
	if (k->outvoted < SKEW_RESIGN_VIEWS ||
	    (k->resigned_ns != 0 && (now.mono_ns - k->resigned_ns) / NS_PER_MS < SKEW_RESIGN_MS))
		return;
	k->resigned_ns = now.mono_ns;
	node_recover(n, now, DTSS_E_EPOCH);
}

/* A standby that is ready may have to wait for a whole term, for example after a failover of the store's server. */
int node_skew_defers(const struct dtss_node *n)
{
	const struct node_skew *k = &n->cluster->skew;
	const uint64_t term_views = node_renew_term_ms(n) / CLUSTER_MEMBER_MS + 1;

	return (k->wrong || node_storage_elsewhere(n->cluster, 0)) &&
	       k->vacant <= SKEW_WAIT_VIEWS + (node_grace_has_standby(n) ? term_views : 0);
}
