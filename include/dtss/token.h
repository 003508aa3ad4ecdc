/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TOKEN_H
#define DTSS_TOKEN_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/access.h>

/*
 * Stored tokens. The node keeps the hash and the rights of each token in its store. The server generates and hashes the
 * tokens, so the node never sees one. See dtss_node_tokens(3).
 */
struct dtss_node;

#define DTSS_TOKEN_HASH_LEN 32
#define DTSS_TOKEN_KEY_LEN 32
#define DTSS_TOKENS_MAX 10000
#define DTSS_TOKEN_OVERLAP_MS_MAX INT64_C(2592000000) /* 30 days */
#define DTSS_TOKEN_RESERVED "dtss:"                   /* Names with this prefix belong to the server. */
#define DTSS_TOKEN_OUTBOX "dtss:outbox" /* the owner of tasks from outboxes; a submitter token may have this name */

enum dtss_token_flag {
	DTSS_TOKEN_INVITATION = 1,    /* It can only be exchanged for a worker token, once. */
	DTSS_TOKEN_REVOKED = 2,       /* Only its name is remembered, because it may own tasks. */
	DTSS_TOKEN_SUCCESSOR = 4,     /* It replaced a revoked or expired token of the same name, and owns its tasks. */
	DTSS_TOKEN_ROTATED = 8,       /* previous_hash and overlap_end_ns are set. */
	DTSS_TOKEN_DEFAULT_USER = 16, /* Commands without a user run as the first of its users. */
	DTSS_TOKEN_SUSPENDED = 32     /* The token of its owner leaves it no rights. */
};

struct dtss_token {
	size_t size;
	const struct dtss_principal *principal; /* its name and rights */
	uint8_t hash[DTSS_TOKEN_HASH_LEN];
	int64_t created_ns; /* set by the node */
	int64_t expires_ns; /* by the wall clock; 0: never */
	uint32_t flags;     /* enum dtss_token_flag */
	uint32_t reserved;
	uint8_t previous_hash[DTSS_TOKEN_HASH_LEN]; /* of the token before the last rotation */
	int64_t overlap_end_ns;                     /* That token is valid until this time. */
	const char *owner;                          /* the token that it acts for, or NULL */
};

enum dtss_token_op {
	DTSS_TOKEN_CREATE = 1, /* token, key. An invitation without a name gets a generated one. */
	DTSS_TOKEN_REVOKE = 2, /* name */
	DTSS_TOKEN_LIST = 3,
	DTSS_TOKEN_JOIN = 4,  /* invitation, name, and the hash of the new worker token in token */
	DTSS_TOKEN_ROTATE = 5 /* name, and hash, expires_ns and overlap_end_ns in token */
};

struct dtss_token_request {
	size_t size;
	uint32_t op; /* enum dtss_token_op */
	uint32_t reserved;
	const struct dtss_token *token;
	const char *name;
	const uint8_t *key;        /* DTSS_TOKEN_KEY_LEN random bytes; the first token's key becomes the store's */
	const uint8_t *invitation; /* its hash */
};

/* The tokens of a store. */
struct dtss_tokens {
	size_t size;
	uint64_t version;                       /* changes whenever the list does; 0: the store never had a token */
	const struct dtss_token *const *tokens; /* sorted by name */
	size_t count;
	const uint8_t *key; /* for signing attempt tokens; NULL if version is 0 */
};

#ifdef __cplusplus
extern "C" {
#endif

/* The tokens as the node last knew them, also on a standby; valid until the next call of this function. DTSS_E_AGAIN: the
 * store has not been loaded yet. DTSS_E_NOMEM, DTSS_E_CORRUPT, DTSS_E_VERSION; DTSS_E_UNSUPPORTED: the node is a client. */
DTSS_API int dtss_node_tokens(struct dtss_node *node, struct dtss_tokens *ret_tokens);
/* Once the store has tokens, the node calls issue for each assignment of a task that has an owner. The function writes the
 * attempt's token and returns 0, or returns a negative error for none. It must not call the node. */
DTSS_API void dtss_node_attempt_tokens(struct dtss_node *node,
				       int (*issue)(void *ctx, dtss_task_id task, uint64_t fence,
						    char ret_token[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1]),
				       void *ctx);
/* Turns the principal of a task's owner into that of the task's attempts: an admin or operator becomes a submitter, unless the
 * task has its owner's rights. The node must lead. The principal may then point into the task, whose view stays valid. */
DTSS_API void dtss_node_limit_attempt(const struct dtss_node *node, const struct dtss_task_view *task,
				      struct dtss_principal *principal);

#ifdef __cplusplus
}
#endif
#endif
