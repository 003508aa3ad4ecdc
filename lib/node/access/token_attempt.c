/* SPDX-License-Identifier: MIT */
#include "codec/spec.h"
#include "node/access/access.h"

/* An attempt token is added to an assignment on its way out, so the engine, the store and the trace never see it. */

void dtss_node_attempt_tokens(struct dtss_node *node,
			      int (*issue)(void *ctx, dtss_task_id task, uint64_t fence,
					   char ret_token[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1]),
			      void *ctx)
{
	DTSS_ASSERT(node != NULL);
	node->tokens->issue = issue;
	node->tokens->issue_ctx = ctx;
}

const char *node_attempt_token(struct dtss_node *n, const struct dtss_message_assign *assign,
			       char text[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1])
{
	if (n->tokens->issue == NULL || spec_owner(assign->spec, assign->spec_len) == NULL || !token_in_use(n->sched))
		return NULL;
	return n->tokens->issue(n->tokens->issue_ctx, assign->task, assign->fence, text) == 0 ? text : NULL;
}
