/* SPDX-License-Identifier: MIT */
#include "dtssd/cluster/cluster.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "common/text.h"
#include "dtssd/agents/recent.h"
#include "dtssd/auth/auth.h"
#include "dtssd/cluster/token_check.h"
#include "dtssd/config/settings.h"
#include "dtssd/agents/mail.h"
#include "dtssd/agents/leave.h"
#include "dtssd/link/links.h"
#include "dtssd/raft/raft.h"
#include "dtssd/http/server.h"
#include "dtssd/config/site.h"

#define TWIN_FRESH_MS 2000   /* a running member registers every second */
#define TWIN_SIGNS 6         /* the entry of a predecessor that has just exited is fresh in fewer readings */
#define TWIN_SIGN_MS 700     /* between two of them, because readings come in a burst during a takeover */
#define RECOVERY_MS 2500     /* without a problem, after which the end of an outage is logged */
#define TOKEN_CHECK_MS 10000 /* between two checks of the other members' tokens */
#define TAKEOVER_MS                                                                                                    \
	3000 /* for a standby to take a free lease, and for agents to find it; they probe at least every 2 s */

void membership_init(struct membership *m, const struct settings *settings)
{
	char host[33] = "", site[SITE_LEN + 1];

	(void)gethostname(host, sizeof host - 1); /* The host is only for people. */
	snprintf(m->holder, sizeof m->holder, "%s-%d%c%s", host[0] ? host : "dtssd", (int)getpid(), SITE_MARK,
		 site_of_store(site, settings, ""));
	m->wants_pause = settings->paused;
	m->ca = settings->tls.ca ? settings->tls.ca : getenv("DTSS_CA");
}

/*
 * An agent may stop a task half a lease after it sent the last heartbeat that got a response. A polling agent sent that one up to
 * two intervals before the leader failed. The leader lease then has to expire, and the agent has to reach the new leader.
 */
void membership_check_timing(struct membership *m, const struct dtss_config *sched, uint64_t lead_ms)
{
	uint64_t lease_ms = sched->lease_ms ? sched->lease_ms : DTSS_LEASE_MS_DEFAULT;
	uint64_t heartbeat_ms = sched->heartbeat_ms ? sched->heartbeat_ms : DTSS_HEARTBEAT_MS_DEFAULT;
	uint64_t needed_ms = 2 * ((lead_ms ? lead_ms : DTSS_LEAD_MS_DEFAULT) + 2 * heartbeat_ms + TAKEOVER_MS);

	m->timing_warning[0] = '\0';
	if (lease_ms >= needed_ms)
		return;
	snprintf(m->timing_warning, sizeof m->timing_warning,
		 "a failover can restart running tasks, because lease_ms is only %" PRIu64
		 "; set it to at least %" PRIu64 ", or reduce lead_ms or heartbeat_ms; see dtss_cluster(7)",
		 lease_ms, needed_ms);
	log_line(LOG_WARNING, "%s", m->timing_warning);
}

/* ---- the store ---- */

/* Each registration carries another time in the field reserved, which shows that the members were read again. */
static int update_reading(struct server *s)
{
	struct membership *m = s->membership;
	struct dtss_cluster cluster = { .size = sizeof cluster };
	const struct dtss_member *self;

	if (dtss_node_cluster(s->node, &cluster, &self) != 0 || (m->joined && self->reserved == m->read_wall_s))
		return 0;
	m->read_wall_s = self->reserved;
	m->read_ns = s->now.mono_ns;
	return 1;
}

int membership_is_current(const struct membership *m, uint64_t now_ns)
{
	return m->joined && (!m->problem[0] || m->read_ns > m->outage_ns) &&
	       now_ns - m->read_ns < MEMBER_SILENT_MS * NS_PER_MS;
}

/* A store that fails again and again has one outage. */
static void log_outage(struct membership *m, uint64_t now_ns)
{
	if (m->problem[0] && !m->outage_ns)
		m->outage_ns = m->outage_log_ns = now_ns;
	if (m->problem[0] && now_ns >= m->outage_log_ns) {
		log_line(LOG_WARNING, "the store is unavailable, retrying: %s", m->problem);
		m->outage_log_ns = now_ns + OUTAGE_LOG_MS * NS_PER_MS;
	}
	if (m->problem[0]) {
		m->problem_ns = now_ns;
	} else if (m->outage_ns && m->read_ns >= m->problem_ns + RECOVERY_MS * NS_PER_MS) {
		log_line(LOG_INFO, "the store is available again after %.1f s",
			 (double)(m->problem_ns - m->outage_ns) / 1e9);
		m->outage_ns = 0;
	}
}

/* Reads may work while writes fail, so only a new registration ends a problem. */
static void update_problem(struct membership *m, struct dtss_node *self, const struct dtss_node_info *node,
			   int has_read, uint64_t now_ns)
{
	struct dtss_store_info info = { .size = sizeof info };
	int rc = m->store->ops->info(m->store, &info);

	if (node->state == DTSS_NODE_FAILED || (rc != 0 && !info.problem[0])) {
		const int error = rc != 0 ? rc : node->error;
		const char *reason = dtss_node_failure(self);

		if (!reason)
			reason = info.problem[0] ? info.problem : dtss_strerror(error);
		log_line(LOG_ERROR, "cannot use the store: %s", reason);
		m->exit_status = EXIT_FAILURE;
		return;
	}
	if (info.problem[0] || has_read)
		memcpy(m->problem, info.problem, sizeof m->problem);
	log_outage(m, now_ns);
	if (m->joined)
		store_watch_update(&m->watch, self, &info, node->state == DTSS_NODE_LEADING, now_ns);
}

static void update_fork(struct membership *m, const struct dtss_cluster *cluster)
{
	if (cluster->fork_epoch != m->fork_epoch && m->joined && !cluster->lost)
		log_line(
			LOG_WARNING,
			"the store's server has restarted, failed over or been restored, and continues from event %" PRIu64
			"; no missing events were detected; as a precaution, task IDs, epochs and fencing tokens skip ahead",
			cluster->fork_seq);
	if (cluster->lost && (cluster->lost != m->lost || cluster->fork_epoch != m->fork_epoch))
		log_line(LOG_ERROR,
			 "data loss: the store has failed over or was restored, and lacks at least %" PRIu64
			 " %s after event %" PRIu64 ", so acknowledged tasks may be missing; see dtss_cluster(7)%s",
			 cluster->lost, cluster->lost == 1 ? "event" : "events", cluster->fork_seq,
			 m->joined ? "" : "; this happened before this scheduler joined, and may be long ago");
	/* The proven size of one loss can grow. A loss from before this process started is not new. */
	m->losses += m->joined && cluster->lost && (!m->lost || cluster->fork_epoch != m->fork_epoch);
	m->fork_epoch = cluster->fork_epoch;
	m->lost = cluster->lost;
}

/* ---- the other members ---- */

/*
 * The entry of a killed process remains for a while, so an equal URL alone is no error. If that entry stays fresh over several
 * readings, two running schedulers have one URL, and the later one gives way. A silent entry is still watched, because
 * its scheduler may only be stalled.
 */
static void update_twin(struct membership *m, const struct dtss_cluster *cluster, const struct dtss_member *self,
			uint64_t now_ns)
{
	const struct dtss_member *twin = NULL;

	for (size_t i = 0; i < cluster->member_count; i++) {
		const struct dtss_member *other = &cluster->members[i];

		if (strcmp(other->url, m->advertise.url) == 0 && strcmp(other->holder, self->holder) != 0 &&
		    (m->joined ? strcmp(other->holder, m->twin) == 0 : !twin || other->age_ms < twin->age_ms))
			twin = other;
	}
	if (!twin || now_ns < m->twin_sign_ns)
		return;
	if (!m->joined)
		snprintf(m->twin, sizeof m->twin, "%s", twin->holder);
	if (twin->age_ms < TWIN_FRESH_MS && twin->age_ms + 1 != m->twin_age_ms) {
		m->twin_signs++;
		m->twin_sign_ns = now_ns + TWIN_SIGN_MS * NS_PER_MS;
	}
	m->twin_age_ms = twin->age_ms + 1;
	if (m->twin_signs < TWIN_SIGNS)
		return;
	log_line(LOG_ERROR, "the running member %s already advertises %s; give each scheduler its own --advertise URL",
		 twin->holder, m->advertise.url);
	m->exit_status = OPTIONS_EXIT_USAGE;
}

/* Only a newcomer that no member accepts gives way. Running members differ for a moment whenever the token is rotated. */
static void judge_token(struct membership *m, const struct token_verdict *verdict)
{
	char warning[sizeof m->token_warning] = "";

	if (verdict->has_other_ca)
		snprintf(warning, sizeof warning,
			 "the members %s and %s have certificates from different CAs; give all schedulers the same "
			 "--tls-ca file and a certificate that it verifies; see dtss-cluster(1)",
			 m->advertise.url, verdict->rejector);
	else if (verdict->rejected)
		snprintf(warning, sizeof warning,
			 "the members %s and %s have different tokens; give all schedulers the same --token-file",
			 m->advertise.url, verdict->rejector);
	if (verdict->rejected && !verdict->accepted && !m->token_checked && !m->leading) {
		log_line(LOG_ERROR, "%s", warning);
		m->exit_status = OPTIONS_EXIT_USAGE;
	} else if (warning[0] && strcmp(warning, m->token_warning) != 0) {
		log_line(LOG_WARNING, "%s", warning);
	} else if (!warning[0] && m->token_warning[0]) {
		log_line(LOG_INFO, "no member rejects this scheduler's token any more");
	}
	memcpy(m->token_warning, warning, sizeof warning);
	m->token_checking = 0;
	m->token_checked = 1;
}

static void update_token(struct server *s, const struct dtss_cluster *cluster)
{
	struct membership *m = s->membership;
	struct token_verdict verdict = { 0 };

	if (m->token_checking && token_check_end(&verdict)) {
		judge_token(m, &verdict);
	} else if (!m->token_checking && !m->problem[0] && s->now.mono_ns >= m->token_check_ns &&
		   (s->token->text[0] || s->auth->known)) {
		m->token_check_ns = s->now.mono_ns + TOKEN_CHECK_MS * NS_PER_MS;
		/* Without --token-file, a member of a store with tokens has none to compare. */
		const int has_token = s->token->text[0] || !auth_in_use(s->auth);

		m->token_checking = token_check_begin(cluster, m->advertise.url, has_token ? s->token : NULL, m->ca);
		if (!m->token_checking)
			judge_token(m, &verdict);
	}
}

/*
 * A fresh copy of a store has the original's leader and its unexpired lease. The leader of the first reading is therefore named
 * only after it has registered again, as it does every second. Any later leader has taken its lease in this store. A Raft member
 * reads from a live quorum.
 */
static void update_unproven(struct membership *m, const struct dtss_cluster *cluster)
{
	uint64_t hash = 0;

	for (size_t i = 0; !m->raft && !m->leading && (m->unproven || !m->joined) && i < cluster->member_count; i++) {
		const struct dtss_member *member = &cluster->members[i];

		if (member->leader && member->reserved && strcmp(member->url, m->advertise.url) != 0)
			hash = text_hash(TEXT_HASH, member->holder, strlen(member->holder)) + member->reserved;
	}
	m->unproven = !m->joined || hash == m->unproven ? hash : 0;
}

static void update_pause(struct server *s, const struct dtss_cluster *cluster, const struct dtss_member *self)
{
	struct membership *m = s->membership;
	const int is_paused = (dtss_node_paused(s->node) & DTSS_PAUSE_OPERATOR) != 0;
	const int was_logged = m->pause_warning[0] != '\0';

	m->wants_pause &= !is_paused;
	m->pause_warning[0] = '\0';
	/* A paused leader stores the pause with its first batch, so a standby that has reached the leader would know it. */
	for (size_t i = 0; m->wants_pause && m->leader_url[0] && i < cluster->member_count; i++)
		if (cluster->members[i].leader && cluster->members[i].state == DTSS_NODE_LEADING &&
		    cluster->members[i].epoch == cluster->epoch && cluster->members[i].seq <= self->seq)
			snprintf(m->pause_warning, sizeof m->pause_warning,
				 "the standby %s was started with --paused, so it will pause the cluster when it takes "
				 "over; to prevent that, restart it without the option",
				 m->advertise.url);
	if (m->pause_warning[0] && !was_logged)
		log_line(LOG_ERROR, "%s", m->pause_warning);
}

/* release is 0 on a standby, which can only tell from the members that an upgrade is under way. */
static void update_upgrade(struct membership *m, const struct dtss_cluster *cluster, uint32_t release)
{
	int is_upgrading = release ? release < DTSS_RELEASE : m->is_upgrading;

	for (size_t i = 0; !release && i < cluster->member_count; i++)
		is_upgrading |= cluster->members[i].release == DTSS_RELEASE - 1;
	if (is_upgrading && !m->is_upgrading)
		log_line(LOG_INFO,
			 "the upgrade to 0.%d becomes final 10 seconds after the last scheduler of 0.%d stops",
			 DTSS_RELEASE, DTSS_RELEASE - 1);
	if (!is_upgrading && m->is_upgrading)
		log_line(LOG_INFO, "the upgrade to 0.%d is final: release 0.%d can no longer use this store",
			 DTSS_RELEASE, DTSS_RELEASE - 1);
	m->is_upgrading = is_upgrading;
}

/* A leader at this member's own URL is its killed predecessor. Redirecting to it would be a loop. */
static const char *other_leader(const struct membership *m, const struct dtss_cluster *cluster)
{
	for (size_t i = 0; !m->problem[0] && !m->unproven && i < cluster->member_count; i++)
		if (cluster->members[i].leader && strcmp(cluster->members[i].url, m->advertise.url) != 0)
			return cluster->members[i].url;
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

int membership_is_replaced(const struct dtss_cluster *cluster, const struct dtss_member *member, const char *own_url)
{
	for (size_t i = 0; i < cluster->member_count; i++)
		if (strcmp(cluster->members[i].url, member->url) == 0 && cluster->members[i].age_ms < member->age_ms)
			return member->url[0] != '\0';
	return strcmp(member->url, own_url) == 0;
}

/* The store drops a silent member after ten minutes, which does not repair the cluster, so the earlier size is remembered. */
static void update_missing(struct membership *m, const struct dtss_cluster *cluster)
{
	size_t running = 1, silent = 0;

	for (size_t i = 0; i < cluster->member_count; i++)
		if (!membership_is_replaced(cluster, &cluster->members[i], m->advertise.url))
			++*(cluster->members[i].age_ms < MEMBER_SILENT_MS ? &running : &silent);
	if (running > m->expected || (silent == 0 && m->missing == 0))
		m->expected = running;
	m->missing = silent > m->expected - running ? silent : m->expected - running;
}

/* Raft lists a member until it is removed, also without a majority. */
size_t membership_count_missing(const struct server *s)
{
	struct raft_list raft;
	size_t offline = 0;

	raft_list(s, &raft);
	for (size_t i = 0; i < raft.count; i++)
		offline += !raft.shown[i].online;
	return raft.count > 0 || !s->membership ? offline : s->membership->missing;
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
	int leading, has_read;

	if (m->exit_status)
		return;
	dtss_node_info(s->node, &info);
	if (info.error == DTSS_E_CELL) {
		log_line(LOG_ERROR,
			 "cannot load the store: the store belongs to cell %" PRIu32 ", not to cell %" PRIu64
			 "; start dtssd with --cell %" PRIu32,
			 dtss_node_store_cell(s->node), s->sched->cell, dtss_node_store_cell(s->node));
		m->exit_status = EXIT_FAILURE;
		return;
	}
	has_read = update_reading(s);
	update_problem(m, s->node, &info, has_read, s->now.mono_ns);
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
	update_unproven(m, &cluster);
	update_leader(m, leading ? m->advertise.url : other_leader(m, &cluster), leading ? info.epoch : cluster.epoch);
	if (!m->joined && cluster.epoch == 0)
		log_line(LOG_INFO, "the store is new and empty");
	update_fork(m, &cluster);
	update_twin(m, &cluster, self, s->now.mono_ns);
	update_token(s, &cluster);
	update_pause(s, &cluster, self);
	update_upgrade(m, &cluster, dtss_node_cluster_release(s->node));
	if (has_read) {
		clock_watch_update(&m->clocks, &cluster, self);
		update_missing(m, &cluster);
	}
	m->lag_ms = self->lag_ms;
	m->successors = count_successors(&cluster);
	m->joined = 1;
}
