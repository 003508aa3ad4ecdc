/* SPDX-License-Identifier: MIT */
/* Appends the entries of the replicated store. A follower forwards those that need no lock to the leader. */
#include "store/raft/member.h"

#define FORWARD_MS 3000 /* to find a leader, and for the entry to come back in the log */

struct append_job {
	struct rs_job job;
	const struct replicated_append *append;
	struct rs_entry *entry;
	struct rs_proposal proposal;
	raft_id forwarded_to; /* 0: no response is awaited */
	uint64_t retry_ms;
	struct replicated_position position;
};

static int data_submit(struct rs *s, struct rs_entry *entry, struct rs_proposal *ret)
{
	struct rs_state state = *rs_entries_state(&s->entries, rs_entries_last(&s->entries));
	uint64_t previous_us = state.position.stamp_us, now_us = rs_wall_us();

	state.position = (struct replicated_position){ state.position.index + 1,
						       now_us > previous_us ? now_us : previous_us + 1, previous_us };
	if (entry != NULL)
		rs_command_set_state(entry, &state);
	return rs_submit(s, entry, ret);
}

static int append_outcome(struct rs *s, struct append_job *j)
{
	int rc = rs_outcome(s, &j->proposal);

	if (rc == 0)
		j->position = rs_entries_state(&s->entries, j->proposal.index)->position;
	/* An entry of a deposed leader stays undecided until another leader's log reaches this member. */
	if (rc == RS_WAIT && (j->job.expired || (j->append->term != 0 && !rs_leads(s))))
		rc = DTSS_E_UNKNOWN;
	if (rc < 0 && j->append->term == 0 && rs_leader(s) != 0 && j->proposal.index > rs_entries_last(&s->entries))
		return rs_problem(j->job.problem, rc, "this member is still catching up with the Raft leader");
	if (rc < 0 && rs_leader(s) == 0)
		return rs_unavailable(s, rc, j->job.problem);
	return rc < 0 ? rs_problem(j->job.problem, rc, "a majority of the Raft members has not confirmed a write") : rc;
}

static int run_locked(struct rs *s, struct rs_job *job)
{
	struct append_job *j = (struct append_job *)job;
	const struct replicated_append *append = j->append;
	int rc;

	if (j->proposal.index != 0)
		return append_outcome(s, j);
	if (append->term == s->lease.grant.index && append->serial == s->lease.serial && append->serial != 0) {
		j->proposal = s->lease.last;
		return append_outcome(s, j);
	}
	if (!rs_lease_is_held(s, append->term) || append->serial != s->lease.serial + 1)
		return DTSS_E_EPOCH;
	if (rs_is_full(s) && rs_successor(s) != 0) /* After DTSS_E_NOSPC, the scheduler would keep the lock. */
		return DTSS_E_EPOCH;
	/* The first entry begins an epoch, in which task leases can be renewed. */
	if (s->disk_full && append->serial > 1)
		return rs_problem(job->problem, DTSS_E_NOSPC, "the disk of %s is full", s->dir);
	if (rs_is_backlogged(s) && append->serial > 1)
		return rs_problem(
			job->problem, DTSS_E_NOSPC,
			"the Raft log is full, because no snapshot could be taken; make room in the state directory");
	rc = data_submit(s, rs_entry_hold(j->entry), &j->proposal);
	if (rc < 0)
		return rc == DTSS_E_NOT_LEADER ? DTSS_E_EPOCH : rc;
	s->lease.serial = append->serial;
	s->lease.last = j->proposal;
	return append_outcome(s, j);
}

static void forward(struct rs *s, struct append_job *j, raft_id leader)
{
	struct rs_frame frame = { RS_FRAME_FORWARD, .values = { s->forward.number + 1 } };

	frame.entries[0] = rs_entry_new(0, 0, j->append->data, j->append->len);
	if (frame.entries[0] == NULL)
		return;
	frame.count = 1;
	s->forward = (struct rs_forward){ .number = frame.values[0] };
	j->forwarded_to = leader;
	rs_peer_send(s, leader, &frame);
	rs_frame_free(&frame);
}

/* It waits through an election or a handover, so that these do not count as an outage. */
static int run_unlocked(struct rs *s, struct rs_job *job)
{
	struct append_job *j = (struct append_job *)job;
	raft_id leader = rs_leader(s);

	/* A program waits for its first registration before it serves its port, so no leader can connect yet. */
	if (leader == 0 && s->contact_ms == s->started_ms && rs_now_ms() < s->started_ms + FORWARD_MS && !rs_leads(s))
		return DTSS_E_AGAIN;
	if (j->forwarded_to != 0 && s->forward.responded) {
		j->forwarded_to = 0;
		j->proposal = s->forward.proposal;
		j->retry_ms = rs_now_ms() + s->tick_ms / 2;
	}
	if (j->forwarded_to != 0 && (job->expired || (leader != 0 && leader != j->forwarded_to)))
		return rs_unavailable(s, DTSS_E_UNKNOWN, job->problem);
	if (j->proposal.index == 0 && j->forwarded_to == 0) {
		if (job->expired)
			return rs_unavailable(s, DTSS_E_AGAIN, job->problem);
		if (rs_leads(s)) /* After an error, it tries again. */
			(void)data_submit(s, rs_entry_hold(j->entry), &j->proposal);
		else if (leader != 0 && rs_now_ms() >= j->retry_ms)
			forward(s, j, leader);
	}
	return j->proposal.index != 0 ? append_outcome(s, j) : RS_WAIT;
}

int rs_append(struct replicated_log *log, struct replicated_call *call, const struct replicated_append *append,
	      struct replicated_position *ret_position)
{
	struct append_job j = { { append->term != 0 ? run_locked : run_unlocked,
				  .wait_ms = append->term != 0 ? RS_COMMIT_MS : FORWARD_MS },
				.append = append };
	int rc;

	if (append->len > RS_DATA_MAX)
		return rs_problem(call->problem, DTSS_E_TOO_BIG,
				  "a write of %zu bytes exceeds Raft's limit of %d bytes", append->len, RS_DATA_MAX);
	j.entry = rs_command_new(RS_DATA, append->data, append->len);
	if (j.entry == NULL)
		return rs_problem(call->problem, DTSS_E_NOMEM, "out of memory");
	rc = rs_run_call(log, call, &j.job);
	rs_entry_release(j.entry);
	if (rc == 0)
		*ret_position = j.position;
	return rc;
}

/* The leader responds at once with the entry's place. The follower then sees in its own log whether it was committed. */
void rs_forward_receive(struct rs *s, const struct rs_frame *frame)
{
	struct rs_frame response = { RS_FRAME_FORWARDED, .values = { frame->values[0] } };
	struct rs_proposal proposal;

	if (frame->type == RS_FRAME_FORWARDED) {
		if (frame->values[0] == s->forward.number)
			s->forward = (struct rs_forward){ frame->values[0], 1, { frame->values[1], frame->values[2] } };
		return;
	}
	if (frame->count == 1 && rs_leads(s) &&
	    data_submit(s, rs_command_new(RS_DATA, frame->entries[0]->bytes, frame->entries[0]->len), &proposal) == 0) {
		response.values[1] = proposal.index;
		response.values[2] = proposal.term;
	}
	rs_peer_send(s, frame->from, &response);
}
