/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/wire.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * S29 on a shared store. An agent keeps its attempts while every member of its list denies being the leader
 * (lib/agent/members.c). That is safe only if a new leader is in the agent's list, or else waits out the agent's grace period.
 * So the store has a record of the members that are in every list on which an agent may rely:
 *
 *      a member joins    the list grows ──► all agents acknowledge it ──► the record grows
 *      a member is gone  the record shrinks ──► that is stored ──► the list shrinks
 *
 * A member is known by its URL, because that is what agents ask. tests/faults/model/failover.pml is a model of this protocol.
 */

#define GRACE_UNSEEN 0 /* in seen_ns */

static struct grace_member *grace_find(struct node_grace *g, const char *url)
{
	size_t i;

	for (i = 0; i < g->count; i++)
		if (strcmp(g->members[i].url, url) == 0)
			return &g->members[i];
	return NULL;
}

/* Returns the length of the list, which ends with a NUL. */
static size_t grace_join(const struct node_grace *g, int only_acknowledged, char *text)
{
	size_t i, len = 0;

	for (i = 0; i < g->count; i++) {
		size_t url_len = strlen(g->members[i].url);

		if (only_acknowledged && !g->members[i].acknowledged)
			continue;
		if (len > 0)
			text[len++] = ',';
		memcpy(text + len, g->members[i].url, url_len);
		len += url_len;
	}
	DTSS_ASSERT(len <= MEMBERS_TEXT_MAX);
	text[len] = '\0';
	return len;
}

/* There is no record while no agent can have a grace period. */
static int grace_save(struct dtss_node *n, struct dtss_time now)
{
	struct node_grace *g = &n->cluster->grace;
	struct wire_out out = { NULL, GRACE_RECORD_HEAD, 0 };
	size_t len = GRACE_RECORD_HEAD + grace_join(g, 1, g->text + GRACE_RECORD_HEAD), old_len = 0;
	const void *old = "";
	int found = value_get(n->sched, GRACE_RECORD, &old, &old_len) == 0, rc = 0;

	out.buf = (uint8_t *)g->text;
	wire_put64(&out, g->orphan_ms);
	if (g->orphan_ms > 0 ? !found || old_len != len || memcmp(old, g->text, len) != 0 : found) {
		rc = node_engine_put(n, now, GRACE_RECORD, g->orphan_ms > 0 ? g->text : NULL, len);
		g->seq = snapshot_seq(n->sched);
	}
	g->saved = rc == 0;
	return rc;
}

static int grace_load(struct dtss_node *n, struct dtss_time now)
{
	struct node_grace *g = &n->cluster->grace;
	const char *at = g->text;
	const void *data;
	size_t len;

	g->count = 0;
	g->orphan_ms = 0;
	if (value_get(n->sched, GRACE_RECORD, &data, &len) != 0)
		return 0;
	if (len < GRACE_RECORD_HEAD || len - GRACE_RECORD_HEAD > MEMBERS_TEXT_MAX)
		return DTSS_E_CORRUPT;
	len -= GRACE_RECORD_HEAD;
	g->orphan_ms = wire_load64(data);
	memcpy(g->text, (const char *)data + GRACE_RECORD_HEAD, len);
	g->text[len] = '\0';
	if (g->orphan_ms > DTSS_DURATION_MS_MAX || (len > 0 && !members_valid(at)))
		return DTSS_E_CORRUPT;
	for (; len > 0 && at != NULL && members_take(&at, g->members[g->count].url); g->count++) {
		g->members[g->count].seen_ns = now.mono_ns;
		g->members[g->count].acknowledged = 1;
	}
	return 0;
}

static uint64_t grace_registered_ns(const struct node_cluster *c, const struct dtss_member *m)
{
	return c->read_ns / NS_PER_MS > m->age_ms ? c->read_ns - m->age_ms * NS_PER_MS : 0;
}

/* A predecessor at this URL has not registered since this node joined. A twin could deny leadership in this node's name. */
static int grace_has_twin(const struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;
	size_t i;

	for (i = 0; i < c->view.member_count; i++) {
		const struct dtss_member *m = &c->view.members[i];

		if (m != c->self && m->age_ms < GRACE_GONE_MS && strcmp(m->url, n->cfg.advertise) == 0 &&
		    grace_registered_ns(c, m) > c->grace.joined_ns + CLUSTER_MEMBER_MS * NS_PER_MS)
			return 1;
	}
	return 0;
}

/*
 * A copy of a store lists the members of the original, and agents that learned their URLs would join the original. So a member
 * counts only once it has registered while this node was watching. Leaving out a real member is safe: it waits if it takes over.
 */
static int grace_is_proven(const struct dtss_node *n, const struct dtss_member *m)
{
	const struct node_cluster *c = n->cluster;
	const uint64_t joined_ns = c->grace.joined_ns != 0 ? c->grace.joined_ns : c->read_ns;

	return grace_registered_ns(c, m) > (n->pause.reasons & DTSS_PAUSE_RESTORE ? n->pause.since_ns : joined_ns);
}

/* Marks the members of the loaded record that may be those of an original. grace_update() removes them unless it sees them. */
static void grace_doubt(struct dtss_node *n)
{
	struct node_cluster *c = n->cluster;
	size_t i;

	for (i = 0; i < c->grace.count; i++) {
		struct grace_member *member = &c->grace.members[i];
		int is_doubtful = (n->pause.reasons & DTSS_PAUSE_RESTORE) != 0;
		size_t j;

		for (j = 0; j < c->view.member_count; j++)
			is_doubtful |= strcmp(c->members[j].url, member->url) == 0 &&
				       !grace_is_proven(n, &c->members[j]);
		if (is_doubtful && strcmp(member->url, n->cfg.advertise) != 0)
			member->seen_ns = GRACE_UNSEEN;
	}
}

/* Returns 1 if the list has grown. */
static int grace_see(struct node_grace *g, const char *url, uint64_t seen_ns)
{
	struct grace_member *member = grace_find(g, url);
	size_t len = strlen(url);

	if (member != NULL && member->seen_ns < seen_ns)
		member->seen_ns = seen_ns;
	if (member != NULL || g->count == DTSS_MEMBERS_MAX || len == 0 || len > DTSS_MEMBER_URL_MAX ||
	    strchr(url, ',') != NULL)
		return 0;
	member = &g->members[g->count++];
	member->seen_ns = seen_ns;
	member->acknowledged = 0;
	memcpy(member->url, url, len + 1);
	return 1;
}

/* Time counts up to the last reading of the members, so that an outage of the store removes none. Returns 1 on a change. */
static int grace_update(struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;
	struct node_grace *g = &n->cluster->grace;
	int changed = grace_see(g, n->cfg.advertise, c->read_ns + 1);
	uint64_t grace_ms;
	size_t i, kept = 0;

	for (i = 0; i < c->view.member_count; i++)
		if (c->view.members[i].age_ms < GRACE_GONE_MS && grace_is_proven(n, &c->view.members[i]))
			changed |= grace_see(g, c->view.members[i].url, grace_registered_ns(c, &c->view.members[i]));
	for (i = 0; i < g->count; i++)
		if (g->members[i].seen_ns != GRACE_UNSEEN &&
		    c->read_ns < g->members[i].seen_ns + GRACE_GONE_MS * NS_PER_MS)
			memmove(&g->members[kept++], &g->members[i], sizeof g->members[i]);
	changed |= kept != g->count;
	g->count = kept;
	grace_ms = grace_find(g, n->cfg.advertise) != NULL && !grace_has_twin(n) ? n->sched_cfg.orphan_ms : 0;
	changed |= grace_ms != g->grace_ms;
	g->grace_ms = grace_ms;
	return changed;
}

int node_grace_lead(struct dtss_node *n, struct dtss_time now)
{
	struct node_grace *g;
	int rc;

	if (n->cluster == NULL)
		return 0;
	g = &n->cluster->grace;
	rc = grace_load(n, now);
	if (rc == 0 && g->orphan_ms > 0 && (grace_find(g, n->cfg.advertise) == NULL || grace_has_twin(n)))
		rc = node_engine_await(n, now, g->orphan_ms);
	if (rc < 0)
		return rc;
	g->version = g->epoch == n->epoch ? g->version + 1 : 1;
	g->epoch = n->epoch;
	g->seq = 0;
	g->is_first = g->orphan_ms == 0;
	if (g->orphan_ms < n->sched_cfg.orphan_ms)
		g->orphan_ms = n->sched_cfg.orphan_ms;
	grace_doubt(n);
	(void)grace_update(n);
	return grace_save(n, now);
}

int node_grace_settled(const struct dtss_node *n)
{
	const struct node_grace *g = &n->cluster->grace;
	size_t i;

	for (i = 0; i < g->count; i++)
		if (!g->members[i].acknowledged)
			return 0;
	return g->orphan_ms == n->sched_cfg.orphan_ms;
}

void node_grace_round(struct dtss_node *n, struct dtss_time now)
{
	struct node_grace *g;
	size_t i;

	if (n->cluster == NULL)
		return;
	g = &n->cluster->grace;
	if (g->joined_ns == 0 && n->cluster->read_serial != 0)
		g->joined_ns = n->cluster->read_ns + 1;
	if (n->sched == NULL || n->quiet || n->leaving || now.mono_ns < g->check_ns ||
	    g->version >= DTSS_MEMBERS_VERSION_MAX)
		return;
	g->check_ns = node_ns_after(now, GRACE_CHECK_MS);
	g->version += (uint32_t)grace_update(n);
	if (!node_grace_settled(n) && absence_acknowledged(n->sched, now, g->version, g->is_first)) {
		for (i = 0; i < g->count; i++)
			g->members[i].acknowledged = 1;
		g->orphan_ms = n->sched_cfg.orphan_ms;
	}
	if (grace_save(n, now) == DTSS_E_NOMEM)
		node_starve(n, now);
}

uint64_t node_grace_answer(struct dtss_node *n, struct dtss_message_answer *answer)
{
	struct node_grace *g = n->cluster != NULL ? &n->cluster->grace : NULL;

	answer->members = NULL;
	if (g == NULL || !g->saved || g->count == 0 || g->version > DTSS_MEMBERS_VERSION_MAX)
		return 0;
	if (n->state == DTSS_NODE_RECOVERING && n->stored < g->seq)
		return 0; /* With a full disk, responses do not wait for the store. */
	(void)grace_join(g, 0, g->text);
	answer->members = g->text;
	answer->members_version = g->version;
	answer->grace_ms = g->grace_ms;
	return g->seq;
}

int node_grace_has_standby(const struct dtss_node *n)
{
	const struct node_cluster *c = n->cluster;
	size_t i;

	for (i = 0; c != NULL && i < c->view.member_count; i++) {
		const struct dtss_member *m = &c->view.members[i];

		if (m != c->self && m->state == DTSS_NODE_STANDBY && m->age_ms <= GRACE_STANDBY_MS_MAX &&
		    m->lag_ms <= GRACE_STANDBY_MS_MAX)
			return 1;
	}
	return 0;
}
