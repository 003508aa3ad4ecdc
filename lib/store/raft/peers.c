/* SPDX-License-Identifier: MIT */
/* The other members, and the status frame that each one sends to all others at every tick. */
#include <string.h>
#include "store/raft/member.h"

enum { STATUS_READY, STATUS_HEAD, STATUS_SINCE, STATUS_WALL_US, STATUS_TRAITS };

struct rs_peer *rs_peer_find(struct rs *s, raft_id id)
{
	for (size_t i = 0; i < RS_PEERS_MAX; i++)
		if (s->peers[i].id == id)
			return &s->peers[i];
	return NULL;
}

int rs_peer_is_online(const struct rs_peer *peer)
{
	return peer != NULL && peer->heard_ms != 0 && rs_now_ms() < peer->heard_ms + RS_SILENT_MS;
}

static void peer_disconnect(struct rs_peer *peer)
{
	rs_sender_stop(peer->sender);
	rs_sender_stop(peer->transfer);
	rs_sender_stop(peer->replicator);
	peer->sender = peer->transfer = peer->replicator = NULL;
}

/* Returns NULL if the table is full. */
static struct rs_peer *peer_set(struct rs *s, raft_id id, const char *url, size_t len)
{
	struct rs_peer *peer = rs_peer_find(s, id);

	if (peer == NULL && (peer = rs_peer_find(s, 0)) != NULL)
		*peer = (struct rs_peer){ .id = id };
	if (peer != NULL && (strlen(peer->url) != len || memcmp(peer->url, url, len) != 0)) {
		peer_disconnect(peer);
		snprintf(peer->url, sizeof peer->url, "%.*s", (int)len, url);
	}
	return peer;
}

static void send_with(struct rs *s, const struct rs_peer *peer, struct rs_sender **sender, const struct rs_frame *frame)
{
	if (*sender == NULL)
		*sender = rs_sender_start(s, peer, NULL, -1);
	if (*sender != NULL)
		rs_sender_queue(*sender, frame);
}

void rs_peer_send(struct rs *s, raft_id id, const struct rs_frame *frame)
{
	struct rs_peer *peer = rs_peer_find(s, id);

	if (peer != NULL)
		send_with(s, peer, &peer->sender, frame);
}

void rs_peer_replicate(struct rs *s, struct rs_peer *peer, const struct rs_frame *frame)
{
	send_with(s, peer, &peer->replicator, frame);
}

/* A member's own word about its URL is newer than the log's. IDs are never reused, so a removal is final. */
static void receive_status(struct rs *s, const struct rs_frame *frame)
{
	const struct rs_frame removed = { RS_FRAME_REMOVED, .count = 0 };
	const struct rs_entry *url = frame->count > 0 ? frame->entries[0] : NULL;
	struct rs_peer *peer;

	if (url == NULL || url->len > DTSS_MEMBER_URL_MAX)
		return;
	peer = peer_set(s, frame->from, (const char *)url->bytes, url->len);
	if (peer == NULL)
		return;
	peer->heard_ms = rs_now_ms();
	peer->ready = frame->values[STATUS_READY] != 0;
	peer->head = frame->values[STATUS_HEAD];
	peer->traits = frame->values[STATUS_TRAITS];
	peer->removed = s->raft.configuration_committed_index >= frame->values[STATUS_SINCE] &&
			rs_server_find(&s->raft.configuration_committed, peer->id) == NULL;
	if (peer->removed)
		rs_peer_send(s, peer->id, &removed);
	if (rs_leader(s) == peer->id)
		s->clock_offset_us = (int64_t)(frame->values[STATUS_WALL_US] - rs_wall_us());
}

void rs_peers_receive(struct rs *s, const struct rs_frame *frame)
{
	const struct rs_peer *peer = rs_peer_find(s, frame->from);

	if (frame->from == s->identity.id)
		return;
	if (frame->type == RS_FRAME_STATUS)
		receive_status(s, frame);
	else if (peer != NULL && peer->removed)
		return;
	else if (frame->type == RS_FRAME_REMOVED)
		rs_fail(s, DTSS_E_IO,
			"this member was removed from its Raft cluster; to add it again, empty the directory %s "
			"and start it with --join",
			s->dir);
	else if (frame->type == RS_FRAME_FORWARD || frame->type == RS_FRAME_FORWARDED)
		rs_forward_receive(s, frame);
	else if (frame->type == RS_FRAME_RENEW || frame->type == RS_FRAME_RENEWED)
		rs_renewal_receive(s, frame);
	else
		rs_message_receive(s, frame);
}

/* A peer that is not in the configuration stays while it is heard. It may be a leader whose entry is still to come. */
static void peers_update(struct rs *s)
{
	const struct raft_configuration *configuration = &s->raft.configuration;

	for (unsigned i = 0; i < configuration->n; i++) {
		const struct raft_server *server = &configuration->servers[i];

		if (server->id != s->identity.id && !rs_peer_is_online(rs_peer_find(s, server->id)))
			(void)peer_set(s, server->id, server->address, strlen(server->address));
	}
	for (struct rs_peer *peer = s->peers; peer < s->peers + RS_PEERS_MAX; peer++) {
		if (peer->transfer != NULL && rs_sender_has_finished(peer->transfer)) {
			if (rs_sender_found_damage(peer->transfer) && peer->transfer_index == s->snapshot.index)
				s->snapshot.unsound = 1;
			rs_sender_stop(peer->transfer);
			peer->transfer = NULL;
		}
		if (!rs_leads(s)) { /* The peer would close an idle connection. */
			rs_sender_stop(peer->replicator);
			peer->replicator = NULL;
		}
		if (peer->id != 0 && !rs_peer_is_online(peer) && rs_server_find(configuration, peer->id) == NULL) {
			peer_disconnect(peer);
			peer->id = 0;
		}
	}
}

/* A replica that is ahead of the log is left from an earlier member, and may not belong to this history. */
static int is_verified(const struct rs *s)
{
	return !s->raft.snapshot.installing && s->applied >= s->identity.since &&
	       s->replica_index >= rs_snapshot_index(s) &&
	       s->replica_index >= rs_entries_state(&s->entries, s->identity.since)->position.index &&
	       s->replica_index <= rs_entries_state(&s->entries, s->applied)->position.index;
}

static uint64_t own_traits(const struct rs *s)
{
	uint64_t traits = RS_TRAITS_KNOWN;

	if (is_verified(s))
		traits |= RS_TRAIT_VERIFIED;
	if (rs_is_backlogged(s))
		traits |= RS_TRAIT_BACKLOGGED;
	return traits;
}

/*
 * libraft's own heartbeats wait behind the entries. This one follows the index 0, so it fits every log and changes none.
 * Its fifth value is the last index that the peer has acknowledged in this term.
 */
static void send_heartbeat(struct rs *s, raft_id id)
{
	struct rs_frame heartbeat = { RS_FRAME_APPEND, .values = { raft_current_term(&s->raft) } };
	raft_index match;

	if (raft_match_index(&s->raft, id, &match) == 0)
		heartbeat.values[4] = match;
	rs_peer_send(s, id, &heartbeat);
}

void rs_peers_tick(struct rs *s)
{
	struct rs_frame status = {
		RS_FRAME_STATUS,
		.values = { [STATUS_READY] = (uint64_t)rs_is_ready(s),
			    [STATUS_HEAD] = rs_entries_state(&s->entries, s->applied)->position.index,
			    [STATUS_SINCE] = s->identity.since,
			    [STATUS_WALL_US] = rs_wall_us(),
			    [STATUS_TRAITS] = own_traits(s) },
	};

	if (s->url[0] == '\0')
		return;
	peers_update(s);
	status.entries[0] = rs_entry_new(0, 0, s->url, strlen(s->url));
	status.count = status.entries[0] != NULL;
	for (size_t i = 0; i < RS_PEERS_MAX; i++)
		if (s->peers[i].id != 0 && !s->peers[i].removed)
			rs_peer_send(s, s->peers[i].id, &status);
	for (unsigned i = 0; rs_leads(s) && i < s->raft.configuration.n; i++)
		send_heartbeat(s, s->raft.configuration.servers[i].id);
	rs_frame_free(&status);
}

void rs_peers_close(struct rs *s)
{
	for (size_t i = 0; i < RS_PEERS_MAX; i++)
		peer_disconnect(&s->peers[i]);
}
