/* SPDX-License-Identifier: MIT */
/* Translates between libraft's messages and frames. It also works around the defects of libraft 0.22 that it names. */
#include "store/raft/member.h"

#define FRAME_BYTES 1048576 /* A follower stores entries only once their whole frame has arrived. */
#define MESSAGE_VERSION 2   /* of libraft's vote messages with pre-votes */

/* ---- sending ---- */

/* Sends the frame, and makes it an empty one that follows it. */
static void append_flush(struct rs *s, struct rs_peer *peer, struct rs_frame *frame)
{
	rs_peer_replicate(s, peer, frame);
	frame->values[1] += frame->count;
	if (frame->count > 0)
		frame->values[2] = frame->entries[frame->count - 1]->term;
	frame->count = 0;
}

/*
 * A follower takes the index of a message's first new entry for that of a change of members, and never sees such a change
 * committed. So a change begins a frame. The frame before it, even an empty one, commits the previous change first.
 *
 * While it probes a slow peer, libraft repeats the same entries at every tick. They are left out. If they were lost, the peer
 * rejects the frame that follows them.
 */
static void send_append(struct rs *s, struct rs_peer *peer, const struct raft_append_entries *append)
{
	struct rs_frame frame = { RS_FRAME_APPEND, .values = { append->term, append->prev_log_index,
							       append->prev_log_term, append->leader_commit } };
	size_t bytes = 0;

	for (unsigned i = 0; i < append->n_entries && !(peer->traits & RS_TRAIT_BACKLOGGED); i++) {
		raft_index index = append->prev_log_index + 1 + i;
		struct rs_entry *entry = rs_entries_get(&s->entries, index);

		if (peer->sent.term == append->term && index <= peer->sent.index) {
			frame.values[1] = index;
			frame.values[2] = entry->term;
			continue;
		}
		peer->sent = (struct rs_proposal){ index, append->term };
		if (entry->type == RAFT_CHANGE || bytes >= FRAME_BYTES) {
			append_flush(s, peer, &frame);
			bytes = 0;
		}
		frame.entries[frame.count++] = entry;
		bytes += entry->len;
	}
	append_flush(s, peer, &frame);
}

/* libraft denies a pre-vote in the candidate's term. A candidate with the best log but an old term would never learn better. */
static struct rs_frame frame_of_voted(const struct rs *s, const struct raft_request_vote_result *voted)
{
	raft_term own = raft_current_term(&s->raft),
		  term = !voted->vote_granted && own > voted->term ? own : voted->term;

	return (struct rs_frame){ RS_FRAME_VOTED,
				  .values = { term, voted->vote_granted, voted->pre_vote, rs_renewal_age(s) } };
}

void rs_message_send(struct rs *s, const struct raft_message *m)
{
	struct rs_peer *peer = rs_peer_find(s, m->server_id);
	struct rs_frame frame;

	if (peer == NULL) /* Raft repeats what is lost. */
		return;
	switch (m->type) {
	case RAFT_APPEND_ENTRIES:
		send_append(s, peer, &m->append_entries);
		return;
	case RAFT_INSTALL_SNAPSHOT:
		rs_snapshot_send(s, m);
		return;
	case RAFT_APPEND_ENTRIES_RESULT:
		frame = (struct rs_frame){ RS_FRAME_APPENDED,
					   .values = { m->append_entries_result.term, m->append_entries_result.rejected,
						       m->append_entries_result.last_log_index } };
		break;
	case RAFT_REQUEST_VOTE:
		frame = (struct rs_frame){ RS_FRAME_VOTE,
					   .values = { m->request_vote.term, m->request_vote.last_log_index,
						       m->request_vote.last_log_term, m->request_vote.disrupt_leader,
						       m->request_vote.pre_vote } };
		break;
	case RAFT_REQUEST_VOTE_RESULT:
		frame = frame_of_voted(s, &m->request_vote_result);
		break;
	case RAFT_TIMEOUT_NOW:
		frame = (struct rs_frame){ RS_FRAME_TIMEOUT_NOW,
					   .values = { m->timeout_now.term, m->timeout_now.last_log_index,
						       m->timeout_now.last_log_term } };
		break;
	default:
		return;
	}
	rs_peer_send(s, peer->id, &frame);
}

/* ---- receiving ---- */

static void deliver(struct rs *s, struct raft_message *message)
{
	struct raft_event event = { .type = RAFT_RECEIVE, .receive.message = message };

	(void)rs_step(s, &event); /* An error fails the member. */
}

/*
 * libraft frees the batch of a message that it does not store, so it gets a token one. The entries stay the frame's.
 * A member with a backlog takes the frame as a heartbeat. In the end, the leader's snapshot replaces its log.
 */
static void receive_append(struct rs *s, struct raft_message *message, const struct rs_frame *frame)
{
	const uint64_t *v = frame->values;
	struct raft_entry views[RS_FRAME_ENTRIES_MAX];
	unsigned count = rs_is_backlogged(s) ? 0 : (unsigned)frame->count;
	void *batch = count > 0 ? raft_malloc(1) : NULL;

	if (count > 0 && batch == NULL)
		return;
	for (unsigned i = 0; i < count; i++) {
		views[i] = rs_entry_view(frame->entries[i]);
		views[i].batch = batch;
	}
	message->type = RAFT_APPEND_ENTRIES;
	message->append_entries = (struct raft_append_entries){ 0, v[0], v[1], v[2], v[3], views, count };
	deliver(s, message);
	if (rs_leader(s) == frame->from)
		s->contact_ms = rs_now_ms();
}

/*
 * In Raft, a member votes even if it has not learned of its promotion (section 4.1 of Ongaro's thesis), because the others may
 * already need that vote for a majority. libraft denies it. So such a member counts as a voter for the one request.
 */
static void receive_vote(struct rs *s, struct raft_message *message, const uint64_t *v)
{
	struct raft_server *self = (struct raft_server *)rs_server_find(&s->raft.configuration, s->identity.id);
	int promotes = self != NULL && self->role != RAFT_VOTER && s->raft.state == RAFT_FOLLOWER &&
		       rs_now_ms() >= s->contact_ms + s->election_ms;

	message->type = RAFT_REQUEST_VOTE;
	message->request_vote =
		(struct raft_request_vote){ MESSAGE_VERSION,       v[0],     message->server_id, v[1], v[2],
					    v[3] != 0 || promotes, v[4] != 0 };
	if (promotes)
		self->role = RAFT_VOTER;
	deliver(s, message);
	self = (struct raft_server *)rs_server_find(&s->raft.configuration, s->identity.id);
	if (promotes && self != NULL)
		self->role = RAFT_STANDBY;
}

/*
 * Only a leader of a later term can make a member drop entries that it has acknowledged. Otherwise, its directory was rolled
 * back together with the witness, and it may have forgotten a vote too. The raised witness keeps it from starting again.
 */
static void check_acknowledged(struct rs *s, raft_term term, raft_index acknowledged)
{
	char problem[DTSS_STORE_PROBLEM_MAX];
	raft_index last = raft_last_index(&s->raft);

	if (term < raft_current_term(&s->raft) || acknowledged <= last)
		return;
	rs_witness_raise(s, acknowledged);
	(void)rs_damaged(s, problem, "it has lost %llu entries that it had acknowledged", acknowledged - last);
	rs_fail(s, DTSS_E_IO, "%s", problem);
}

void rs_message_receive(struct rs *s, const struct rs_frame *frame)
{
	struct raft_message message = { .server_id = frame->from, .server_address = "" };
	struct rs_peer *peer = rs_peer_find(s, frame->from);
	const uint64_t *v = frame->values;

	if (frame->type == RS_FRAME_APPEND) {
		check_acknowledged(s, v[0], v[4]);
		if (s->failure == 0)
			receive_append(s, &message, frame);
	} else if (frame->type == RS_FRAME_APPENDED) {
		if (peer != NULL && v[1] != 0)
			peer->sent.index = 0;
		message.type = RAFT_APPEND_ENTRIES_RESULT;
		message.append_entries_result = (struct raft_append_entries_result){ 0, v[0], v[1], v[2], 0, 0 };
		deliver(s, &message);
	} else if (frame->type == RS_FRAME_VOTE) {
		receive_vote(s, &message, v);
	} else if (frame->type == RS_FRAME_VOTED && s->raft.state == RAFT_CANDIDATE) {
		/* In another state, libraft could take the term of a late pre-vote for a real one, and depose the leader. */
		rs_renewal_learn(s, v[3]);
		message.type = RAFT_REQUEST_VOTE_RESULT;
		message.request_vote_result =
			(struct raft_request_vote_result){ MESSAGE_VERSION, v[0], v[1] != 0, v[2] != 0, 0, 0 };
		deliver(s, &message);
	} else if (frame->type == RS_FRAME_TIMEOUT_NOW) {
		message.type = RAFT_TIMEOUT_NOW;
		message.timeout_now = (struct raft_timeout_now){ 0, v[0], v[1], v[2] };
		deliver(s, &message);
	}
}
