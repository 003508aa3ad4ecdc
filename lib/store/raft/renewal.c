/* SPDX-License-Identifier: MIT */
/*
 * A renewal of the lock is an entry of the log, so on a slow network it can wait behind large entries until the lock expires.
 * The leader then also asks the voters directly, on the connection that carries no entries.
 *
 * A voter confirms only within the leader's Raft term, and every vote that it grants later tells the candidate how old its last
 * renewal is. Any two majorities overlap, so the next leader waits just as if the entry had reached its log. The
 * confirmations count only once every voter has reported its traits, which shows that it follows this rule.
 */
#include "store/raft/member.h"

void rs_renewal_ask(struct rs *s, const struct rs_proposal *entry)
{
	const struct rs_frame frame = { RS_FRAME_RENEW, .values = { entry->term, entry->index } };

	for (unsigned i = 0; i < s->raft.configuration.n; i++)
		rs_peer_send(s, s->raft.configuration.servers[i].id, &frame);
}

void rs_renewal_receive(struct rs *s, const struct rs_frame *frame)
{
	const struct rs_frame response = { RS_FRAME_RENEWED, .values = { frame->values[0], frame->values[1] } };
	struct rs_peer *peer = rs_peer_find(s, frame->from);

	if (peer == NULL || frame->values[0] != raft_current_term(&s->raft))
		return;
	if (frame->type == RS_FRAME_RENEWED) {
		peer->renewed = (struct rs_proposal){ frame->values[1], frame->values[0] };
		return;
	}
	s->lease.renewed_ms = rs_now_ms();
	rs_peer_send(s, peer->id, &response);
}

/* The entry must be on the leader's own disk, so that a leader whose disk hangs still loses the lock. */
int rs_renewal_is_confirmed(struct rs *s, const struct rs_proposal *entry)
{
	unsigned voters = 0, confirmed = 0;

	for (unsigned i = 0; i < s->raft.configuration.n; i++) {
		const struct raft_server *server = &s->raft.configuration.servers[i];
		const struct rs_peer *peer = rs_peer_find(s, server->id);

		if (server->role != RAFT_VOTER)
			continue;
		if (server->id != s->identity.id && (peer == NULL || peer->traits == 0))
			return 0;
		voters++;
		confirmed += peer == NULL || (peer->renewed.term == entry->term && peer->renewed.index >= entry->index);
	}
	return confirmed > voters / 2 && s->raft.last_stored >= entry->index;
}

uint64_t rs_renewal_age(const struct rs *s)
{
	return rs_now_ms() - s->lease.renewed_ms + 1;
}

void rs_renewal_learn(struct rs *s, uint64_t age)
{
	if (age != 0 && age < rs_renewal_age(s))
		s->lease.renewed_ms = rs_now_ms() - (age - 1);
}
