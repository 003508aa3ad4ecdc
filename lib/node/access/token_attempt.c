/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/node.h"

/* An attempt token is added to an assignment on its way out, so the engine, the store and the trace never see it. */

void dtss_node_attempt_tokens(struct dtss_node *node,
			      int (*issue)(void *ctx, dtss_task_id task, uint64_t fence,
					   char ret_token[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1]),
			      void *ctx)
{
	DTSS_ASSERT(node != NULL);
	node->tokens.issue = issue;
	node->tokens.issue_ctx = ctx;
}

/* An older worker would reject an assignment that has a token. */
static int token_worker_accepts(struct dtss_sched *s, const char *name)
{
	struct dtss_worker_view worker;
	size_t i;

	if (dtss_sched_worker_get(s, name, &worker) != 0)
		return 0;
	for (i = 0; i < worker.tag_count; i++)
		if (strcmp(worker.tags[i], DTSS_TAG_RELEASE_3) == 0)
			return 1;
	return 0;
}

const char *node_attempt_token(struct dtss_node *n, const char *worker, const struct dtss_message_assign *assign,
			       char text[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1])
{
	struct dtss_task_view task;

	if (n->tokens.issue == NULL || !token_in_use(n->sched) || !token_worker_accepts(n->sched, worker))
		return NULL;
	if (dtss_sched_task_get(n->sched, assign->task, &task) != 0 || task.spec->owner == NULL)
		return NULL;
	return n->tokens.issue(n->tokens.issue_ctx, assign->task, assign->fence, text) == 0 ? text : NULL;
}
