/* SPDX-License-Identifier: MIT */
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * Tasks with files cannot run under a leader without file storage, so such a member lets the others lead; see skew.c.
 *
 * A member with file storage sets STORAGE_FEATURE in the upper half of the release that it registers.
 * The node's view has the plain release.
 */
#define STORAGE_RELEASE_MASK UINT32_C(0xffff)
#define STORAGE_FEATURE (UINT32_C(1) << 16)
#define STORAGE_FRESH_MS 5000 /* Older entries may be those of dead processes. */

uint32_t node_storage_release(const struct dtss_node *n)
{
	return DTSS_RELEASE | (n->cluster->storage.is_here ? STORAGE_FEATURE : 0);
}

void node_storage_view(struct node_cluster *c)
{
	for (size_t i = 0; i < c->view.member_count; i++) {
		c->storage.members[i] = (c->members[i].release & STORAGE_FEATURE) != 0;
		c->storage.is_in_use |= c->storage.members[i] && c->members[i].age_ms < STORAGE_FRESH_MS;
		c->members[i].release &= STORAGE_RELEASE_MASK;
	}
}

int node_storage_elsewhere(const struct node_cluster *c, int is_ready)
{
	for (size_t i = 0; !c->storage.is_here && i < c->view.member_count; i++) {
		const struct dtss_member *m = &c->members[i];

		if (c->storage.members[i] && m->age_ms < STORAGE_FRESH_MS &&
		    (!is_ready || (m->state == DTSS_NODE_STANDBY && m->lag_ms <= GRACE_STANDBY_MS_MAX)))
			return 1;
	}
	return 0;
}

int dtss_node_lacks_files(const struct dtss_node *node, const struct dtss_member *member)
{
	const struct node_cluster *c;

	DTSS_ASSERT(node != NULL);
	c = node->cluster;
	if (c == NULL || !c->storage.is_in_use)
		return 0;
	if (member == NULL || member == c->self)
		return !c->storage.is_here;
	for (size_t i = 0; i < c->view.member_count; i++)
		if (member == &c->members[i]) /* compat 0.9: a member reports the feature only once it has loaded. */
			return !c->storage.members[i] && member->age_ms < STORAGE_FRESH_MS &&
			       (member->state == DTSS_NODE_STANDBY || member->state == DTSS_NODE_LEADING);
	return 0;
}
