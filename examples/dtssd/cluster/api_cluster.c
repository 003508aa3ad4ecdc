/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "dtssd/agents/exposed.h"
#include "dtssd/auth/auth.h"
#include "dtssd/cluster/cluster.h"
#include "dtssd/files/files.h"
#include "dtssd/member/pause_text.h"
#include "dtssd/raft/raft.h"
#include "dtssd/http/server.h"
#include "dtssd/http/tls.h"

#define SHORTAGE_CAP (PROBLEM_SENTENCE_MAX + 64)

struct shown_member {
	struct dtss_member member;
	const char *state;
	uint32_t self;
	int64_t clock_skew_ms;
};

/* The node's states by their number, and then one that only this file reports. */
static const char *const states[] = { "unknown", "loading", "standby", "leading", "recovering", "failed", "silent" };
static const struct json_words state_words = { states, 0, sizeof states / sizeof states[0] };

#define MEMBER(field) .name = #field, JSON_AT(struct shown_member, member.field), .flags = JSON_THERE
static const struct json_field member_fields[] = {
	{ MEMBER(url), .kind = &kind_text, .about = "Advertised URL; empty if the store is not shared" },
	{ MEMBER(holder), .kind = &kind_text, .about = "Unique name of the process" },
	{ MEMBER(leader), .kind = &kind_truth, .about = "Whether the member holds the leader lease" },
	{ JSON_MEMBER(struct shown_member, self), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "Whether the member is the one that responded" },
	{ JSON_MEMBER(struct shown_member, state), .kind = &kind_text, .flags = JSON_THERE, .words = &state_words,
	  .about = "One of loading, standby, leading, recovering, failed; silent if it has not registered for 5 s; "
		   "unknown if the responding member cannot read the store" },
	{ MEMBER(seq), .kind = &kind_number, .about = "Last event that the member has stored or applied" },
	{ MEMBER(lag_ms), .kind = &kind_number, .about = "How long the member has been behind the store" },
	{ MEMBER(age_ms), .kind = &kind_number, .about = "Time since the member last registered in the store" },
	{ MEMBER(release), .kind = &kind_number, .about = "Protocol release of the member; 10 is version 0.10" },
	{ .name = "clock_skew_ms",
	  .kind = &kind_number,
	  .min = INT64_MIN,
	  JSON_AT(struct shown_member, clock_skew_ms),
	  .flags = JSON_ALWAYS,
	  .about =
		  "How far the member's clock is ahead of most other members, to the second; 0 also if that is unknown" },
};
static const struct json_shape member_shape = { JSON_SHAPE("Member", member_fields, struct shown_member),
						.tolerant = 1 };

struct shown_cluster {
	uint32_t shared;
	uint32_t paused, awaits_workers;
	const char *leader_url;
	const char *problem;
	uint64_t epoch;
	uint64_t seq;
	uint64_t lost;
	const char *const *warnings;
	size_t warning_count;
	const struct shown_member *members;
	size_t member_count;
	const struct raft_shown *raft_members;
	size_t raft_member_count;
	const struct dtss_pair *settings;
	size_t setting_count;
};

#define CLUSTER(field) .name = #field, JSON_AT(struct shown_cluster, field), .flags = JSON_THERE
static const struct json_field cluster_fields[] = {
	{ CLUSTER(shared), .kind = &kind_truth, .about = "Whether several schedulers can share the store" },
	{ CLUSTER(paused), .kind = &kind_truth,
	  .about = "Whether dispatch, schedules and cleanup are paused until POST /cluster/resume" },
	{ CLUSTER(awaits_workers), .kind = &kind_truth,
	  .about = "Whether dispatch waits for the workers, because the store was restored" },
	{ CLUSTER(leader_url), .kind = &kind_text, .about = "Advertised URL of the leader; empty if none is known" },
	{ CLUSTER(epoch), .kind = &kind_number, .about = "Increases each time a scheduler becomes the leader" },
	{ CLUSTER(seq), .kind = &kind_number, .about = "Last stored event" },
	{ CLUSTER(lost), .kind = &kind_number,
	  .about = "Number of events that the last database failover or restore is proven to have lost" },
	{ CLUSTER(problem), .kind = &kind_text,
	  .about = "Why this member cannot use the store, so that the other fields are old; empty if it can" },
	{ .name = "warnings",
	  .kind = &kind_texts,
	  JSON_MANY(struct shown_cluster, warnings, warning_count),
	  .flags = JSON_THERE,
	  .about = "Problems that this member has found, such as missing members, pauses or a full file storage" },
	{ .name = "members",
	  .kind = &kind_objects,
	  JSON_MANY(struct shown_cluster, members, member_count),
	  .of = &member_shape,
	  .flags = JSON_THERE },
	{ .name = "raft_members",
	  .kind = &kind_objects,
	  JSON_MANY(struct shown_cluster, raft_members, raft_member_count),
	  .of = &api_raft_member,
	  .about = "The members of a Raft store, whether or not they are running; absent for other stores" },
	{ .name = "settings",
	  .kind = &kind_pairs,
	  JSON_MANY(struct shown_cluster, settings, setting_count),
	  .flags = JSON_THERE,
	  .about = "Cluster-wide settings that do not have their default value" },
};
const struct json_shape api_cluster = { JSON_SHAPE("Cluster", cluster_fields, struct shown_cluster), .tolerant = 1 };

static struct shown_member show(const struct dtss_member *member, uint32_t self, uint64_t head_seq)
{
	const char *state = states[member->state <= DTSS_NODE_FAILED ? member->state : 0];

	/* A new standby learns its position only from its next registration. */
	if (member->state == DTSS_NODE_STANDBY && member->seq == 0 && head_seq > 0)
		state = states[DTSS_NODE_LOADING];
	return (struct shown_member){ *member, member->age_ms >= MEMBER_SILENT_MS ? "silent" : state, self, 0 };
}

/* During an outage of the store, the last reading says nothing about the present. */
static struct shown_member show_other(const struct server *s, const struct dtss_cluster *cluster,
				      const struct dtss_member *member)
{
	struct shown_member shown = show(member, 0, cluster->seq);
	int64_t skew_s;

	shown.member.leader &= strcmp(member->url, s->membership->leader_url) == 0;
	if (dtss_cluster_skew(cluster, member, &skew_s))
		shown.clock_skew_ms = skew_s * 1000;
	if (!membership_is_current(s->membership, s->now.mono_ns)) {
		shown.state = "unknown";
		shown.member.leader = 0;
		shown.member.age_ms += (s->now.mono_ns - s->membership->read_ns) / 1000000;
	}
	return shown;
}

/* Returns NULL unless a member lacks the file storage that others have. It names the first one. */
static const char *files_warning(const struct server *s, const struct dtss_cluster *cluster, char *text, size_t cap)
{
	const char *url = dtss_node_lacks_files(s->node, NULL) ? s->membership->advertise.url : NULL;

	for (size_t i = 0; !url && i < cluster->member_count; i++)
		if (dtss_node_lacks_files(s->node, &cluster->members[i]))
			url = cluster->members[i].url;
	if (!url)
		return NULL;
	snprintf(
		text, cap,
		"the member %s has no file storage, so it leads only if no other member can, and tasks with files then "
		"wait; start it with the same --files as the others",
		url);
	return text;
}

/* Names a member that delays an upgrade, or returns NULL. The list of members may omit it, if it has been replaced. */
static const char *upgrade_warning(const struct server *s, const struct dtss_cluster *cluster, char *text, size_t cap)
{
	const struct dtss_member *older = NULL;

	for (size_t i = 0; s->membership->is_upgrading && i < cluster->member_count; i++)
		if (cluster->members[i].release == DTSS_RELEASE - 1 &&
		    (!older || cluster->members[i].age_ms < older->age_ms))
			older = &cluster->members[i];
	if (!older)
		return NULL;
	if (older->age_ms < MEMBER_SILENT_MS)
		snprintf(text, cap, "the upgrade to 0.%d waits for the member %s, which runs release 0.%u; upgrade it",
			 DTSS_RELEASE, older->url, older->release);
	else
		snprintf(
			text, cap,
			"the upgrade to 0.%d waits for a scheduler of release 0.%u at %s, which fell silent %llu s ago; "
			"unless it returns, it counts for 10 minutes, even if it has been replaced or removed",
			DTSS_RELEASE, older->release, older->url, (unsigned long long)older->age_ms / 1000);
	return text;
}

/* Names the first unreachable cell, or returns NULL. A cell whose store has lost changes stays so until it is added again. */
static const char *cells_warning(const struct server *s, char text[SHORTAGE_CAP])
{
	for (unsigned cell = 0; cell < DTSS_CELLS_MAX; cell++) {
		if (dtss_node_cell_reachable(s->node, cell) != 0)
			continue;
		snprintf(
			text, SHORTAGE_CAP,
			"cell %u is unreachable, or its store has lost tasks in a failover or restore; see dtss cell ls, "
			"and dtss cluster status with that cell's URL",
			cell);
		return text;
	}
	return NULL;
}

/* Names the limit at which the leader refuses every new task, or returns NULL. */
static const char *backlog_warning(const struct server *s, char text[SHORTAGE_CAP])
{
	const struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_stats stats = { .size = sizeof stats };
	uint64_t unfinished = 0, limit = s->sched->tasks_max ? s->sched->tasks_max : DTSS_TASKS_MAX_DEFAULT;
	const char *setting = "tasks_max";

	if (!sched || s->standby)
		return NULL;
	dtss_sched_stats(sched, &stats);
	for (uint32_t state = 1; state < DTSS_TASK_SUCCEEDED; state++)
		unfinished += stats.live[state];
	if (dtss_node_tasks_bytes(s->node) >= s->tasks_bytes_max) {
		setting = "tasks_bytes_max";
		limit = s->tasks_bytes_max;
	} else if (unfinished < limit) {
		return NULL;
	}
	snprintf(
		text, SHORTAGE_CAP,
		"the backlog is full, so new tasks are refused: the unfinished tasks have reached %s = %llu; add workers, "
		"cancel tasks, or raise that setting; see dtssd.conf(5)",
		setting, (unsigned long long)limit);
	return text;
}

static void add_warning(struct shown_cluster *shown, const char **warnings, const char *text)
{
	if (text && text[0])
		warnings[shown->warning_count++] = text;
}

/* Every role may read the status, so it names no token. */
static void add_shortages(struct shown_cluster *shown, const char **warnings, const struct server *s,
			  char texts[3][SHORTAGE_CAP])
{
	const size_t missing = membership_count_missing(s), expiring = auth_count_expiring(s->auth, 0, s->now);

	snprintf(texts[0], SHORTAGE_CAP,
		 "%zu %s missing; restart the failed schedulers, or %s to continue without them", missing,
		 missing == 1 ? "member is" : "members are",
		 raft_store_of(s) ? "run dtss cluster remove" : "send SIGHUP to the other schedulers");
	snprintf(texts[1], SHORTAGE_CAP,
		 "%zu %s within 7 days; see dtss token ls, then run dtss token rotate or revoke", expiring,
		 expiring == 1 ? "token has expired or expires" : "tokens have expired or expire");
	add_warning(shown, warnings, missing ? texts[0] : NULL);
	add_warning(shown, warnings, expiring ? texts[1] : NULL);
	add_warning(shown, warnings, tls_renewal_warning(s->tls, s->now.wall_ns / NS_PER_S));
	add_warning(shown, warnings, s->files ? file_service_full_warning(s->files, texts[2], SHORTAGE_CAP) : NULL);
	add_warning(shown, warnings, s->files && !s->standby ? s->files->cleanup_warning : NULL);
}

void api_cluster_get(struct exchange *x)
{
	const struct membership *m = x->server->membership;
	struct dtss_node_info info = { .size = sizeof info };
	struct dtss_cluster cluster = { .size = sizeof cluster };
	struct dtss_member own = { .holder = m ? m->holder : "dtssd", .url = m ? m->advertise.url : "" };
	struct shown_member members[DTSS_MEMBERS_MAX + 1];
	struct dtss_pair settings[DTSS_SETTINGS_MAX];
	const char *warnings[20];
	char files[DTSS_MEMBER_URL_MAX + 200], shortages[3][SHORTAGE_CAP], cells[SHORTAGE_CAP];
	char upgrade[DTSS_MEMBER_URL_MAX + 250], backlog[SHORTAGE_CAP];
	char exposed[EXPOSED_WARNING_CAP];
	struct raft_list raft;
	struct shown_cluster shown = {
		.shared = m != NULL, .warnings = warnings, .members = members, .settings = settings
	};

	dtss_node_info(x->server->node, &info);
	own.seq = dtss_node_stored(x->server->node);
	if (m) {
		const struct dtss_member *self = NULL;

		if (dtss_node_cluster(x->server->node, &cluster, &self) == 0) {
			own.holder = self->holder;
			own.seq = self->seq;
		}
		own.lag_ms = m->lag_ms;
		shown.leader_url = m->leader_url;
		shown.problem = m->problem;
		add_warning(&shown, warnings, m->timing_warning);
		add_warning(&shown, warnings, m->token_warning);
		add_warning(&shown, warnings, m->pause_warning);
		add_warning(&shown, warnings, m->watch.size_warning);
		add_warning(&shown, warnings, m->watch.durability_warning);
		add_warning(&shown, warnings, m->clocks.warning);
		add_warning(&shown, warnings, files_warning(x->server, &cluster, files, sizeof files));
		add_warning(&shown, warnings, upgrade_warning(x->server, &cluster, upgrade, sizeof upgrade));
	}
	add_warning(&shown, warnings, x->server->files ? x->server->files->check.warning : NULL);
	add_warning(&shown, warnings, info.state == DTSS_NODE_LEADING ? cells_warning(x->server, cells) : NULL);
	add_warning(&shown, warnings, backlog_warning(x->server, backlog));
	add_shortages(&shown, warnings, x->server, shortages);
	add_warning(&shown, warnings, exposed_workers_warning(x->server, x->principal, exposed));
	if ((!shown.problem || !shown.problem[0]) &&
	    (info.error == DTSS_E_NOSPC || (!m && info.state >= DTSS_NODE_RECOVERING)))
		shown.problem = dtss_strerror(info.error);
	shown.paused = (dtss_node_paused(x->server->node) & DTSS_PAUSE_OPERATOR) != 0;
	shown.awaits_workers = (dtss_node_paused(x->server->node) & DTSS_PAUSE_RESTORE) != 0;
	add_warning(&shown, warnings, shown.paused ? PAUSE_OPERATOR_TEXT : NULL);
	add_warning(&shown, warnings, shown.awaits_workers ? PAUSE_RESTORE_TEXT : NULL);
	own.state = info.state;
	own.leader = info.state == DTSS_NODE_LEADING;
	own.release = DTSS_RELEASE;
	members[shown.member_count++] = show(&own, 1, cluster.seq);
	members[0].clock_skew_ms = m ? m->clocks.own_s * 1000 : 0;
	for (size_t i = 0; m && i < cluster.member_count && i < DTSS_MEMBERS_MAX; i++)
		if (!membership_is_replaced(&cluster, &cluster.members[i], own.url))
			members[shown.member_count++] = show_other(x->server, &cluster, &cluster.members[i]);
	shown.epoch = m ? m->epoch : info.epoch;
	shown.seq = cluster.seq > own.seq ? cluster.seq : own.seq;
	shown.lost = cluster.lost;
	for (size_t i = 0; i < cluster.setting_count && i < DTSS_SETTINGS_MAX; i++)
		settings[shown.setting_count++] =
			(struct dtss_pair){ cluster.settings[i].name, cluster.settings[i].value };
	raft_list(x->server, &raft);
	shown.raft_members = raft.shown;
	shown.raft_member_count = raft.count;
	reply_object(x, MHD_HTTP_OK, &api_cluster, &shown);
}
