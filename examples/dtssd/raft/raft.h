/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RAFT_H
#define DTSSD_RAFT_H

#include "dtssd/http/server.h"

struct peer_connection;
struct settings;

/* What a dtssd adds for --store raft:DIR; see dtss_raft(7). */
struct raft_port {
	struct dtss_store *store; /* owned by the node; NULL: the store is of another kind */
	char ca[PATH_LEN_MAX];    /* verifies the other members; "": the system's CAs do */
	struct peer_connection *connections;
};

/* open.c. Returns 0, or an error that has been logged. */
int raft_store_open(struct dtss_store **ret_store, const struct settings *settings, struct server *s);

/* peer.c: connections from the other members. */
void api_raft_peer(struct exchange *x);
void raft_peers_step(struct server *s); /* once a round */
/* Call after the store is closed. Returns the number of connections that its threads still use. */
size_t raft_peers_close(struct server *s);

/* members.c */
void api_raft_add(struct exchange *x);
void api_raft_remove(struct exchange *x);
extern const struct json_shape api_raft_newcomer, api_raft_ticket, api_raft_member;

struct raft_shown {
	const char *id, *url, *role, *problem;
	uint64_t behind;
	uint32_t online;
};

struct raft_list {
	size_t count;
	struct raft_shown shown[DTSS_RAFT_MEMBERS_MAX]; /* for api_raft_member; they point into the following */
	struct dtss_raft_member members[DTSS_RAFT_MEMBERS_MAX];
	char ids[DTSS_RAFT_MEMBERS_MAX][sizeof "0123456789abcdef"];
};

/* The list is empty unless the store is a Raft store. */
void raft_list(const struct server *s, struct raft_list *ret);
struct dtss_store *raft_store_of(const struct server *s); /* NULL: it is of another kind */

#endif
