/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_TOKEN_H
#define DTSS_NODE_TOKEN_H

#include <dtss/node.h>
#include "node/kernel/keep.h"

/*
 * Stored tokens are values of the engine:
 *
 *      "tokens"        the key for attempt tokens, and a stamp that every change renews. It is never removed.
 *      "token/NAME"    the hash and the rights of one token
 *      "actor/NAME"    the same for a token that has an owner. data 0.5: a "token/NAME" beside it hides it.
 */
#define TOKEN_STAMP_LEN 16 /* the time of the change, and the last event before it */
#define TOKEN_HEAD_LEN (DTSS_TOKEN_KEY_LEN + TOKEN_STAMP_LEN)

struct node_request;

/* The copy that dtss_node_tokens() returns. It outlives the engine, so that a node can authenticate while it recovers. */
struct node_tokens {
	struct keep keep;
	const struct dtss_token **list;
	size_t count;
	uint64_t version; /* 0: the store has no tokens */
	uint64_t copies;  /* how many were made */
	uint8_t head[TOKEN_HEAD_LEN];
	uint8_t known; /* 1: it was made from a complete engine */
	int (*issue)(void *ctx, dtss_task_id task, uint64_t fence, char ret_token[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1]);
	void *issue_ctx;
};

/* token_store.c */
int token_in_use(const struct dtss_sched *s); /* 1: the store has, or once had, a token */
/* Decodes into k. DTSS_E_NOT_FOUND, DTSS_E_NOMEM, DTSS_E_CORRUPT, DTSS_E_VERSION. */
int token_get(const struct dtss_sched *s, const char *name, struct keep *k, const struct dtss_token **ret_token);
int token_list(const struct dtss_sched *s, struct keep *k, const struct dtss_token ***ret_list, size_t *ret_count);
/* Stores the token, or removes the name if token is NULL. key may be NULL if the store has tokens. */
int token_put(struct dtss_node *n, struct dtss_time now, struct keep *k, const char *name,
	      const struct dtss_token *token, const uint8_t *key);
/* For copies between cells: returns 1 if the value belongs to the tokens, and checks such a value. Errors as of token_get(). */
int token_owns_value(const char *value_name);
int token_check_value(const char *value_name, const void *data, size_t len, struct keep *k);
void node_tokens_close(struct dtss_node *n);

/* token_owner.c */
int token_can_be_owner(const struct dtss_token *token); /* 1: other tokens can act for it until it expires */
/* Limits each token that has an owner to that owner's rights and lifetime. It changes a result of token_list() in place. */
void token_bind_all(const struct dtss_token **list, size_t count);

/* token_request.c */
int token_is_dead(const struct dtss_token *token, struct dtss_time now); /* 1: revoked or expired */
/* Revokes a token without a request. A name that is unknown or already revoked is no error. */
int token_revoke_again(struct dtss_node *n, struct dtss_time now, struct keep *k, const char *name);

/* token_attempt.c: returns the token for this assignment, which it writes into text, or NULL. */
const char *node_attempt_token(struct dtss_node *n, const struct dtss_message_assign *assign,
			       char text[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1]);

#endif
