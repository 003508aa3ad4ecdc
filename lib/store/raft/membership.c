/* SPDX-License-Identifier: MIT */
/* Changes of Raft's configuration, which the leader makes one at a time, and the list of members. */
#include <string.h>
#include "store/raft/member.h"

#define REMOVE (-1) /* in place of a role */

struct change_job {
	struct rs_job job;
	raft_id id;
	const char *url;
	raft_index since;
};

struct list_job {
	struct rs_job job;
	struct dtss_raft_member *members;
	unsigned count;
};

const struct raft_server *rs_server_find(const struct raft_configuration *configuration, raft_id id)
{
	for (unsigned i = 0; i < configuration->n; i++)
		if (configuration->servers[i].id == id)
			return &configuration->servers[i];
	return NULL;
}

static const struct raft_server *server_at(const struct rs *s, const char *url)
{
	for (unsigned i = 0; i < s->raft.configuration.n; i++)
		if (strcmp(s->raft.configuration.servers[i].address, url) == 0)
			return &s->raft.configuration.servers[i];
	return NULL;
}

/* A leader that has not committed an entry of its own term could overlap its change with one that it does not know of. */
static int may_change(const struct rs *s)
{
	const struct rs_entry *last = rs_entries_get(&s->entries, s->committed);

	return rs_leads(s) && s->raft.configuration_uncommitted_index == 0 && last != NULL &&
	       last->term == raft_current_term(&s->raft);
}

/* Adds, changes or removes one member. After an error, the caller's next attempt submits it again. */
static void change(struct rs *s, raft_id id, const char *url, int role)
{
	const struct raft_configuration *old = &s->raft.configuration;
	struct raft_configuration next;
	struct rs_proposal proposal;
	int status = 0;

	raft_configuration_init(&next);
	for (unsigned i = 0; status == 0 && i < old->n; i++) { /* libraft tracks its peers by their position. */
		const struct raft_server *server = &old->servers[i];

		if (server->id != id)
			status = raft_configuration_add(&next, server->id, server->address, server->role);
		else if (role != REMOVE)
			status = raft_configuration_add(&next, id, url, role);
	}
	if (status == 0 && rs_server_find(old, id) == NULL)
		status = raft_configuration_add(&next, id, url, role);
	if (status == 0)
		(void)rs_submit(s, rs_configuration_new(&next), &proposal);
	raft_configuration_close(&next);
}

static int has_verified(const struct rs_peer *peer)
{
	return peer != NULL && (peer->traits & RS_TRAIT_VERIFIED);
}

/* Returns the URL that a member itself reports, or "" if it is offline. */
static const char *reported_url(const struct rs *s, raft_id id, const struct rs_peer *peer)
{
	if (id == s->identity.id)
		return s->url;
	return rs_peer_is_online(peer) ? peer->url : "";
}

/* A member has caught up if it has everything that was committed one tick ago, and is heard directly. */
void rs_membership_tick(struct rs *s)
{
	for (unsigned i = 0; may_change(s) && i < s->raft.configuration.n; i++) {
		const struct raft_server *server = &s->raft.configuration.servers[i];
		const struct rs_peer *peer = rs_peer_find(s, server->id);
		const char *url = reported_url(s, server->id, peer);
		raft_index match;

		if (url[0] != '\0' && server_at(s, url) == NULL)
			change(s, server->id, url, server->role);
		else if (url[0] != '\0' && server->role != RAFT_VOTER && has_verified(peer) &&
			 raft_match_index(&s->raft, server->id, &match) == 0 && match >= s->committed_before &&
			 match >= s->raft.configuration_committed_index)
			change(s, server->id, server->address, RAFT_VOTER);
	}
	s->committed_before = s->committed;
}

static int change_pending(struct rs *s, struct rs_job *job)
{
	if (!rs_leads(s))
		return rs_problem(job->problem, DTSS_E_NOT_LEADER, "this member is not the Raft leader");
	return rs_problem(job->problem, DTSS_E_AGAIN, "the change of the Raft members is not committed yet");
}

/* The remaining voters must be able to commit the removal, or the cluster would stop. */
static int remove_member(struct rs *s, struct rs_job *job, raft_id id)
{
	unsigned voters = 0, online = 0;

	for (unsigned i = 0; i < s->raft.configuration.n; i++) {
		const struct raft_server *server = &s->raft.configuration.servers[i];

		if (server->id == id || server->role != RAFT_VOTER)
			continue;
		voters++;
		online += server->id == s->identity.id || rs_peer_is_online(rs_peer_find(s, server->id));
	}
	if (online <= voters / 2)
		return rs_problem(job->problem, DTSS_E_STATE,
				  "without the member %016llx, only %u of %u voters would be online, which is not a "
				  "majority; remove the offline members first",
				  id, online, voters);
	change(s, id, NULL, REMOVE);
	return change_pending(s, job);
}

/* A member that has lost its disk comes back under a new ID, so the silent one with its URL is removed first. */
static int run_add(struct rs *s, struct rs_job *job)
{
	struct change_job *j = (struct change_job *)job;
	const struct raft_server *known = rs_server_find(&s->raft.configuration, j->id), *twin = server_at(s, j->url);

	if (!may_change(s))
		return change_pending(s, job);
	j->since = s->raft.configuration_committed_index;
	if (known != NULL)
		return known == twin ? 0 :
				       rs_problem(job->problem, DTSS_E_CONFLICT,
						  "the ID %016llx belongs to the member at %s", j->id, known->address);
	if (strcmp(j->url, s->url) == 0)
		return rs_problem(job->problem, DTSS_E_CONFLICT, "%s is the leader's URL; each member needs its own",
				  j->url);
	if (twin != NULL && rs_peer_is_online(rs_peer_find(s, twin->id)))
		return rs_problem(job->problem, DTSS_E_BUSY,
				  "the running member %016llx has the URL %s; each member needs its own", twin->id,
				  j->url);
	if (twin != NULL)
		return remove_member(s, job, twin->id);
	if (s->raft.configuration.n >= DTSS_RAFT_MEMBERS_MAX)
		return rs_problem(job->problem, DTSS_E_FULL,
				  "the cluster has %d members, which is the limit; remove one first",
				  DTSS_RAFT_MEMBERS_MAX);
	change(s, j->id, j->url, RAFT_STANDBY);
	return change_pending(s, job);
}

int dtss_raft_add(struct dtss_store *store, uint64_t id, const char *url, char ret_ticket[DTSS_RAFT_TICKET_LEN + 1],
		  char *message, size_t message_cap)
{
	struct change_job j = { .job.run = run_add, .id = id, .url = url };
	struct rs *s = rs_of(store, j.job.problem);
	struct rs_identity identity;
	struct rs_url parsed;
	int rc = DTSS_E_UNSUPPORTED;

	if (s != NULL && (id == 0 || rs_url_parse(&parsed, url) < 0))
		rc = rs_problem(j.job.problem, DTSS_E_INVALID,
				"a member needs an ID other than 0, and the URL http://HOST:PORT or https://HOST:PORT");
	else if (s != NULL && s->url[0] == '\0')
		rc = rs_problem(
			j.job.problem, DTSS_E_STATE,
			"cannot add a member, because this member was opened without a URL at which others can reach it");
	else if (s != NULL && strncmp(s->url, "https:", 6) == 0 && !parsed.secure)
		rc = rs_problem(j.job.problem, DTSS_E_INVALID,
				"the cluster uses TLS, so the URL %s must start with https://", url);
	else if (s != NULL)
		rc = rs_run(s, &j.job);
	if (rc == 0) {
		identity = s->identity;
		identity.since = j.since;
		rs_ticket_format(&identity, ret_ticket);
	}
	return rs_report(rc, j.job.problem, message, message_cap);
}

static int run_remove(struct rs *s, struct rs_job *job)
{
	raft_id id = ((struct change_job *)job)->id;

	if (!may_change(s))
		return change_pending(s, job);
	if (id == s->identity.id)
		return rs_problem(job->problem, DTSS_E_STATE,
				  "the member %016llx is the leader; stop it, and remove it once another member leads",
				  id);
	return rs_server_find(&s->raft.configuration, id) != NULL ? remove_member(s, job, id) : 0;
}

int dtss_raft_remove(struct dtss_store *store, uint64_t id, char *message, size_t message_cap)
{
	struct change_job j = { .job.run = run_remove, .id = id };
	struct rs *s = rs_of(store, j.job.problem);

	return rs_report(s != NULL ? rs_run(s, &j.job) : DTSS_E_UNSUPPORTED, j.job.problem, message, message_cap);
}

static enum dtss_raft_role listed_role(const struct raft_server *server, raft_id leader)
{
	if (server->role != RAFT_VOTER)
		return DTSS_RAFT_JOINING;
	return server->id == leader ? DTSS_RAFT_LEADER : DTSS_RAFT_VOTER;
}

static const char *listed_url(const struct rs *s, const struct raft_server *server, const struct rs_peer *peer)
{
	if (server->id == s->identity.id)
		return s->url;
	return peer != NULL ? peer->url : server->address;
}

static int run_list(struct rs *s, struct rs_job *job)
{
	struct list_job *j = (struct list_job *)job;
	uint64_t head = rs_entries_state(&s->entries, s->applied)->position.index;
	raft_id leader = rs_leads(s) ? s->identity.id : rs_leader(s);

	for (; j->count < s->raft.configuration.n && j->count < DTSS_RAFT_MEMBERS_MAX; j->count++) {
		const struct raft_server *server = &s->raft.configuration.servers[j->count];
		const struct rs_peer *peer = rs_peer_find(s, server->id);
		struct dtss_raft_member *member = &j->members[j->count];
		int self = server->id == s->identity.id;

		*member = (struct dtss_raft_member){ .id = server->id, .online = self || rs_peer_is_online(peer) };
		member->role = listed_role(server, leader);
		member->behind = peer != NULL && peer->head < head ? head - peer->head : 0;
		snprintf(member->url, sizeof member->url, "%s", listed_url(s, server, peer));
		if (peer != NULL && peer->sender != NULL)
			rs_sender_problem(peer->sender, member->problem);
	}
	return 0;
}

int dtss_raft_members(struct dtss_store *store, struct dtss_raft_member ret_members[DTSS_RAFT_MEMBERS_MAX])
{
	struct list_job j = { .job.run = run_list, .members = ret_members };
	struct rs *s = rs_of(store, j.job.problem);
	int rc = s != NULL ? rs_run(s, &j.job) : DTSS_E_UNSUPPORTED;

	return rc < 0 ? rc : (int)j.count;
}
