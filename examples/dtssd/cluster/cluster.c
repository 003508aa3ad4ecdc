/* SPDX-License-Identifier: MIT */
#include "dtssd/cluster/cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "dtssd/api/recent.h"
#include "dtssd/http/mail.h"
#include "dtssd/leave.h"
#include "dtssd/link/links.h"
#include "dtssd/server.h"

#define NS_PER_MS UINT64_C(1000000)
#define TWIN_FRESH_MS 2000 /* a running member registers every second */
#define TWIN_SIGNS 6       /* the entry of a predecessor that has just exited is fresh in fewer readings */

void membership_init(struct membership *m)
{
	char host[33] = "";

	(void)gethostname(host, sizeof host - 1); /* The name is only for people. */
	snprintf(m->holder, sizeof m->holder, "%s-%d", host[0] ? host : "dtssd", (int)getpid());
}

/* ---- the store ---- */

static void update_problem(struct membership *m, const struct dtss_node_info *node, uint64_t now_ns)
{
	struct dtss_store_info info = { .size = sizeof info };
	int rc = m->store->ops->info(m->store, &info);

	if (node->state == DTSS_NODE_FAILED || (rc != 0 && !info.problem[0])) {
		log_line(LOG_ERROR, "cannot use the store: %s",
			 info.problem[0] ? info.problem : dtss_strerror(rc != 0 ? rc : node->error));
		m->exit_status = EXIT_FAILURE;
		return;
	}
	if (info.problem[0] && !m->problem[0])
		m->outage_ns = m->outage_log_ns = now_ns;
	if (info.problem[0] && now_ns >= m->outage_log_ns) {
		log_line(LOG_WARNING, "the store is unavailable, retrying: %s", info.problem);
		m->outage_log_ns = now_ns + OUTAGE_LOG_MS * NS_PER_MS;
	}
	if (!info.problem[0] && m->problem[0])
		log_line(LOG_INFO, "the store is available again after %.1f s", (double)(now_ns - m->outage_ns) / 1e9);
	memcpy(m->problem, info.problem, sizeof m->problem);
}

static void update_fork(struct membership *m, const struct dtss_cluster *cluster)
{
	if (cluster->fork_epoch != m->fork_epoch && m->joined)
		log_line(LOG_WARNING,
			 "the database has failed over or was restored; it has all events up to %" PRIu64
			 ", and task IDs and fencing tokens skip ahead",
			 cluster->fork_seq);
	if (cluster->lost && (cluster->lost != m->lost || cluster->fork_epoch != m->fork_epoch))
		log_line(LOG_ERROR,
			 "data loss: the last database failover lost at least %" PRIu64 " events after event %" PRIu64
			 ", so acknowledged tasks may be missing; see dtss_cluster(7)",
			 cluster->lost, cluster->fork_seq);
	m->fork_epoch = cluster->fork_epoch;
	m->lost = cluster->lost;
}

/* ---- the other members ---- */

/*
 * The entry of a killed process remains for a while, so an equal URL alone is no error. If that entry stays fresh over several
 * readings, two running schedulers have one URL, and the later one gives way. A silent entry is still watched, because
 * its scheduler may only be stalled.
 */
static void update_twin(struct membership *m, const struct dtss_cluster *cluster, const struct dtss_member *self)
{
	const struct dtss_member *twin = NULL;

	for (size_t i = 0; i < cluster->member_count; i++) {
		const struct dtss_member *other = &cluster->members[i];

		if (strcmp(other->url, m->advertise.url) == 0 && strcmp(other->holder, self->holder) != 0 &&
		    (m->joined ? strcmp(other->holder, m->twin) == 0 : !twin || other->age_ms < twin->age_ms))
			twin = other;
	}
	if (!twin)
		return;
	if (!m->joined)
		snprintf(m->twin, sizeof m->twin, "%s", twin->holder);
	m->twin_signs += twin->age_ms < TWIN_FRESH_MS && twin->age_ms + 1 != m->twin_age_ms;
	m->twin_age_ms = twin->age_ms + 1;
	if (m->twin_signs < TWIN_SIGNS)
		return;
	log_line(LOG_ERROR, "the running member %s already advertises %s; give each scheduler its own --advertise URL",
		 twin->holder, m->advertise.url);
	m->exit_status = OPTIONS_EXIT_USAGE;
}

static const char *other_leader(struct membership *m, const struct dtss_cluster *cluster)
{
	for (size_t i = 0; i < cluster->member_count; i++) {
		const struct dtss_member *member = &cluster->members[i];

		/* A leader at this member's own URL is its killed predecessor. Redirecting to it would be a loop. */
		if (!member->leader || strcmp(member->url, m->advertise.url) == 0)
			continue;
		/* The list from before an outage remains until the next reading, which changes the age. */
		if (m->problem[0])
			m->stale_age_ms = member->age_ms + 1;
		if (m->stale_age_ms == member->age_ms + 1)
			return "";
		m->stale_age_ms = 0;
		return member->url;
	}
	return "";
}

static size_t count_successors(const struct dtss_cluster *cluster)
{
	size_t count = 0;

	for (size_t i = 0; i < cluster->member_count; i++) {
		const struct dtss_member *member = &cluster->members[i];

		count += member->state == DTSS_NODE_STANDBY && member->age_ms < MEMBER_SILENT_MS;
	}
	return count;
}

static void update_leader(struct membership *m, const char *url, uint64_t epoch)
{
	int is_new = url[0] && epoch != m->leader_epoch;

	if (!m->leading && url[0] && (is_new || strcmp(url, m->leader_url) != 0))
		log_line(LOG_INFO, "standby: the leader is %s, epoch %" PRIu64, url, epoch);
	if (is_new) {
		m->leader_changes += m->leader_epoch != 0;
		m->leader_epoch = epoch;
	}
	m->epoch = epoch;
	if (strcmp(url, m->leader_url) != 0)
		snprintf(m->leader_url, sizeof m->leader_url, "%s", url);
}

/* ---- this member ---- */

/* Clients and agents must look for the next leader, so nothing may keep them waiting here. */
static void step_down(struct server *s)
{
	const struct membership *m = s->membership;

	if (!s->leaving)
		log_line(LOG_WARNING, "lost the leadership of epoch %" PRIu64 "; disconnecting clients and agents",
			 m->epoch);
	links_end_upgraded(s->links, s->now);
	mail_reset(s->mail);
	recent_free_all(s);
}

void membership_update(struct server *s)
{
	struct membership *m = s->membership;
	struct dtss_node_info info = { .size = sizeof info };
	struct dtss_cluster cluster = { .size = sizeof cluster };
	const struct dtss_member *self = NULL;
	int leading;

	if (m->exit_status)
		return;
	dtss_node_info(s->node, &info);
	update_problem(m, &info, s->now.mono_ns);
	leading = info.state == DTSS_NODE_LEADING;
	if (m->leading && (!leading || info.epoch != m->epoch))
		step_down(s);
	if (leading && (!m->leading || info.epoch != m->epoch)) {
		log_line(LOG_INFO, "leading, epoch %" PRIu64, info.epoch);
		leave_over(s);
	}
	m->leading = leading;
	s->standby = !leading;
	if (dtss_node_cluster(s->node, &cluster, &self) != 0)
		return;
	update_leader(m, leading ? m->advertise.url : other_leader(m, &cluster), leading ? info.epoch : cluster.epoch);
	update_fork(m, &cluster);
	update_twin(m, &cluster, self);
	m->lag_ms = self->lag_ms;
	m->successors = count_successors(&cluster);
	m->joined = 1;
}
