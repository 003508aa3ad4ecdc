/* SPDX-License-Identifier: MIT */
/*
 * The lock that the leading scheduler holds. Only the scheduler of Raft's leader gets it. A grant, a renewal and a release are
 * entries of the log, so each needs a majority, and every later leader has all of them. See also renewal.c.
 *
 * Raft may elect another leader while the old holder still relies on its term. The new leader therefore waits for ttl_ms from
 * when the last renewal reached its own log, which is later than the holder asked for that renewal.
 */
#include <string.h>
#include "store/raft/member.h"

#define READY_MS 1000 /* A scheduler that is ready to lead asks for the lock several times within this time. */

struct lease_job {
	struct rs_job job;
	const char *holder; /* of an acquire */
	uint64_t ttl_ms;
	uint64_t term;
	int releases;
	struct rs_proposal proposal;
};

/* The leader decides by its whole log, because its entries are committed in order or not at all. */
static const struct rs_state *newest_state(const struct rs *s)
{
	return rs_entries_state(&s->entries, rs_entries_last(&s->entries));
}

uint64_t rs_lease_term(const struct rs *s)
{
	const struct rs_state *state = newest_state(s);

	return rs_now_ms() - s->lease.renewed_ms <= state->ttl_ms ? state->term : 0;
}

int rs_lease_is_held(const struct rs *s, uint64_t term)
{
	return rs_leads(s) && s->lease.grant.term == raft_current_term(&s->raft) && term != 0 &&
	       term == s->lease.grant.index && term == rs_lease_term(s);
}

int rs_is_full(const struct rs *s)
{
	return s->disk_full || rs_is_backlogged(s);
}

int rs_is_ready(const struct rs *s)
{
	return !s->closing && !rs_is_full(s) && s->lease.asked_ms != 0 && rs_now_ms() < s->lease.asked_ms + READY_MS;
}

/* A member that is closing takes any voter, which can pass the leadership on in turn. */
raft_id rs_successor(struct rs *s)
{
	raft_index best_match = 0;
	raft_id best = 0;
	int best_ready = 0;

	for (unsigned i = 0; rs_leads(s) && i < s->raft.configuration.n; i++) {
		const struct raft_server *server = &s->raft.configuration.servers[i];
		const struct rs_peer *peer = rs_peer_find(s, server->id);
		raft_index match;

		if (server->role != RAFT_VOTER || peer == NULL || rs_now_ms() > peer->heard_ms + s->election_ms ||
		    !(peer->ready || s->closing) || raft_match_index(&s->raft, peer->id, &match) != 0)
			continue;
		if (peer->ready > best_ready || (peer->ready == best_ready && match > best_match)) {
			best = peer->id;
			best_match = match;
			best_ready = peer->ready;
		}
	}
	return best;
}

static int scheduler_can_lead(const struct rs *s)
{
	return rs_is_ready(s) || (!s->closing && rs_lease_is_held(s, s->lease.grant.index));
}

/*
 * A leader whose scheduler has resigned, hangs or is still loading would leave the cluster without a scheduler. So would one
 * whose disk hangs, so the entries need not be on that disk.
 */
void rs_hand_over(struct rs *s)
{
	struct raft_event event = { .type = RAFT_TRANSFER };
	raft_index match;

	if (!rs_leads(s) || raft_transferee(&s->raft) != 0 || s->committed < rs_entries_last(&s->entries) ||
	    scheduler_can_lead(s))
		return;
	event.transfer.server_id = rs_successor(s);
	/* libraft gives a successor that lacks entries its signal too early, and then waits for an election timeout. */
	if (raft_match_index(&s->raft, event.transfer.server_id, &match) == 0 && match == s->committed)
		(void)rs_step(s, &event); /* After an error, the next call tries again. */
}

static int lease_submit(struct rs *s, struct lease_job *j, uint64_t term, uint64_t ttl_ms)
{
	struct rs_state state = { newest_state(s)->position, term, ttl_ms, s->identity.id };
	struct rs_entry *entry = rs_command_new(RS_LEASE, NULL, 0);

	if (entry != NULL)
		rs_command_set_state(entry, &state);
	return rs_submit(s, entry, &j->proposal);
}

/* Returns lost if the entry will not be committed under this leader. */
static int lease_outcome(struct rs *s, struct lease_job *j, int lost)
{
	int rc = rs_outcome(s, &j->proposal);

	if (rc == 0)
		return 0;
	if (rc < 0 || !rs_leads(s) || raft_current_term(&s->raft) != j->proposal.term)
		return lost;
	if (j->job.expired)
		return rs_problem(j->job.problem, DTSS_E_AGAIN,
				  "timed out waiting for a majority of the Raft members to store a log entry");
	return RS_WAIT;
}

static int run_acquire(struct rs *s, struct rs_job *job)
{
	struct lease_job *j = (struct lease_job *)job;
	uint64_t term = rs_lease_term(s);
	int rc;

	if (j->proposal.index != 0)
		return lease_outcome(s, j, DTSS_E_NOT_LEADER);
	s->lease.asked_ms = rs_now_ms();
	if (!rs_leads(s))
		return DTSS_E_NOT_LEADER;
	if (term != 0 && (newest_state(s)->member != s->identity.id || strcmp(s->lease.holder, j->holder) != 0))
		return DTSS_E_NOT_LEADER;
	if (rs_is_full(s) && rs_successor(s) != 0) {
		if (term !=
		    0) /* A holder that asks again no longer relies on its term. After an error, that term expires. */
			(void)lease_submit(s, j, 0, 0);
		return DTSS_E_NOT_LEADER;
	}
	rc = lease_submit(s, j, rs_entries_last(&s->entries) + 1, j->ttl_ms);
	if (rc < 0)
		return rc;
	snprintf(s->lease.holder, sizeof s->lease.holder, "%s", j->holder);
	s->lease.grant = j->proposal;
	s->lease.serial = 0;
	return lease_outcome(s, j, DTSS_E_NOT_LEADER);
}

static int run_change(struct rs *s, struct rs_job *job)
{
	struct lease_job *j = (struct lease_job *)job;
	int rc;

	if (j->proposal.index == 0) {
		if (!rs_lease_is_held(s, j->term))
			return DTSS_E_EPOCH;
		rc = lease_submit(s, j, j->releases ? 0 : j->term, newest_state(s)->ttl_ms);
		if (rc < 0)
			return rc == DTSS_E_NOT_LEADER ? DTSS_E_EPOCH : rc;
		if (j->releases)
			s->lease.asked_ms = 0;
		else if (s->committed + 1 < j->proposal.index)
			rs_renewal_ask(s, &j->proposal);
	}
	if (!j->releases && rs_lease_is_held(s, j->term) && rs_renewal_is_confirmed(s, &j->proposal))
		return 0;
	return lease_outcome(s, j, DTSS_E_EPOCH);
}

int rs_lease_acquire(struct replicated_log *log, struct replicated_call *call, const char *holder, uint64_t ttl_ms,
		     struct replicated_lock *ret_lock)
{
	struct lease_job j = { { run_acquire, .wait_ms = RS_COMMIT_MS }, .holder = holder, .ttl_ms = ttl_ms };
	int rc = rs_run_call(log, call, &j.job);

	if (rc == 0)
		*ret_lock = (struct replicated_lock){ j.proposal.index, ((struct rs *)log)->identity.cluster };
	return rc;
}

int rs_lease_renew(struct replicated_log *log, struct replicated_call *call, uint64_t term)
{
	struct lease_job j = { { run_change, .wait_ms = RS_COMMIT_MS }, .term = term };

	return rs_run_call(log, call, &j.job);
}

int rs_lease_release(struct replicated_log *log, struct replicated_call *call, uint64_t term)
{
	struct lease_job j = { { run_change, .wait_ms = RS_COMMIT_MS }, .term = term, .releases = 1 };

	return rs_run_call(log, call, &j.job);
}
