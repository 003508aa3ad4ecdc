/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RAFT_H
#define DTSS_RAFT_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/limits.h>
#include <dtss/store.h>
#include <dtss/tls.h>

/* The optional library libdtss-raft: a shared store that its schedulers replicate themselves. See dtss_raft_open(3). */

struct dtss_raft_config {
	size_t size;
	const char *dir;       /* this member's copy of the log */
	const char *state_dir; /* for the replica; NULL: dir/replica */
	uint64_t bytes_max;    /* 0: DTSS_REPLICATED_BYTES_DEFAULT */
	const char *url;       /* where the other members reach this one; NULL: a cluster of one, without a network */
	const char *join;      /* the URL of any member; NULL: an empty dir starts a new cluster */
	const char *token;     /* an admin's bearer token, for join; may be NULL */
	uint64_t election_ms;  /* 0: DTSS_RAFT_ELECTION_MS_DEFAULT */
	/* Returns a new TLS client, or NULL without memory. Any thread may call it. NULL: https URLs are not supported. */
	struct dtss_layer *(*new_layer)(void *ctx);
	void *ctx;
	/* Reports damage that the member has repaired. Any thread may call it. May be NULL. */
	void (*warn)(void *ctx, const char *message);
};

enum dtss_raft_role {
	DTSS_RAFT_JOINING = 1, /* It receives the log, and votes once it has caught up. */
	DTSS_RAFT_VOTER = 2,
	DTSS_RAFT_LEADER = 3
};

struct dtss_raft_member {
	uint64_t id;
	uint64_t behind; /* log entries that the reporting member has and this one lacks */
	uint32_t role;   /* enum dtss_raft_role */
	uint32_t online; /* 1: the reporting member hears from it */
	char url[DTSS_MEMBER_URL_MAX + 1];
	char problem[DTSS_STORE_PROBLEM_MAX]; /* why the reporting member cannot connect to it; "": it can */
};

/* The end of a member's log. The log with the greater term, and then with the greater index, is the newer one. */
struct dtss_raft_summary {
	uint64_t term;
	uint64_t index;
	uint64_t member_count;
};

#ifdef __cplusplus
extern "C" {
#endif

DTSS_API int dtss_raft_open(struct dtss_store **ret_store, const struct dtss_raft_config *cfg, char *message,
			    size_t message_cap);

/* For the HTTP server at the member's URL; see dtss_raft_accept(3). Each store must come from dtss_raft_open(). */
DTSS_API int dtss_raft_admit(struct dtss_store *store, const char *credential, char *message, size_t message_cap);
DTSS_API int dtss_raft_accept(struct dtss_store *store, int fd, struct dtss_layer *layer);
DTSS_API int dtss_raft_add(struct dtss_store *store, uint64_t id, const char *url,
			   char ret_ticket[DTSS_RAFT_TICKET_LEN + 1], char *message, size_t message_cap);
DTSS_API int dtss_raft_remove(struct dtss_store *store, uint64_t id, char *message, size_t message_cap);
DTSS_API int dtss_raft_members(struct dtss_store *store, struct dtss_raft_member ret_members[DTSS_RAFT_MEMBERS_MAX]);

/* For the directory of a stopped member; see dtss_raft_recover(3). */
DTSS_API int dtss_raft_inspect(const char *dir, struct dtss_raft_summary *ret_summary, char *message,
			       size_t message_cap);
DTSS_API int dtss_raft_recover(const char *dir, char *message, size_t message_cap);

#ifdef __cplusplus
}
#endif
#endif
