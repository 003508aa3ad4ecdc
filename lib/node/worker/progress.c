/* SPDX-License-Identifier: MIT */
#include "codec/progress.h"
#include "core/driver.h"
#include "node/worker/local.h"

/*
 * Each attempt keeps only its latest progress. One timer sends all that has changed, so a handler may report in a tight loop.
 * Unchanged progress is repeated, because a scheduler forgets it when it restarts.
 */
struct node_progress {
	struct progress latest;
	uint64_t repeat_ns; /* 0: it has changed since it was sent */
};

void node_progress_free(struct dtss_node *n, struct node_taken *taken)
{
	if (taken->progress != NULL)
		n->mem.release(n->mem.ctx, taken->progress, sizeof *taken->progress);
}

/* Errors are ignored, because the next repetition makes up for them. */
static void progress_send(struct dtss_node *n, struct dtss_time now, const struct node_taken *taken)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_LOG_APPEND };
	struct dtss_log_chunk *chunk = &request.u.log_append.chunk;
	char text[PROGRESS_TEXT_MAX];
	struct node_request *r;

	if (n->sched != NULL)
		(void)progress_set(n->sched, taken->task, taken->fence, &taken->progress->latest);
	if (n->linked->wire == NULL || n->linked->state != LINKED_HERE || n->linked->sent >= DTSS_LINK_ASKED_MAX)
		return;
	r = node_request_new(n, 0, request.type);
	if (r == NULL)
		return;
	r->waited = NODE_GIVEN_UP;
	request.u.log_append.task = taken->task;
	chunk->fence = taken->fence;
	chunk->stream = DTSS_LOG_PROGRESS;
	chunk->data = text;
	chunk->len = progress_encode(&taken->progress->latest, text);
	node_request_begin(n, now, r, &request);
}

int node_progress_pump(struct dtss_node *n, struct dtss_time now)
{
	struct node_local *l = n->local;
	const uint64_t earliest_ns = node_ns_after(now, DTSS_PROGRESS_GAP_MS);
	int sent = 0;

	if (l->progress_due_ns == 0 || l->progress_due_ns > now.mono_ns)
		return 0;
	l->progress_due_ns = 0;
	l->progress_gate_ns = earliest_ns;
	for (const struct node_taken *taken = l->first; taken != l->fresh; taken = taken->next) {
		struct node_progress *p = taken->progress;

		if (p == NULL || taken->state != NODE_TAKEN_GIVEN)
			continue;
		if (p->repeat_ns <= now.mono_ns) {
			progress_send(n, now, taken);
			p->repeat_ns = node_ns_after(now, DTSS_PROGRESS_REPEAT_MS);
			sent = 1;
		}
		if (l->progress_due_ns == 0 || p->repeat_ns < l->progress_due_ns)
			l->progress_due_ns = p->repeat_ns > earliest_ns ? p->repeat_ns : earliest_ns;
	}
	return sent;
}

int dtss_node_progress(struct dtss_node *node, struct dtss_time now, uint64_t fence,
		       const struct dtss_progress *progress)
{
	struct node_local *l = node->local;
	struct node_taken *taken;
	struct progress latest;
	int rc;

	if (!node_is_own(node))
		return DTSS_E_FORKED;
	rc = progress_import(&latest, progress);
	if (rc < 0)
		return rc;
	taken = node->forked ? NULL : node_taken_find(node, fence);
	if (taken == NULL || taken->state != NODE_TAKEN_GIVEN)
		return DTSS_E_NOT_FOUND;
	if (taken->progress == NULL)
		taken->progress = node->mem.alloc(node->mem.ctx, sizeof *taken->progress);
	if (taken->progress == NULL)
		return DTSS_E_NOMEM;
	*taken->progress = (struct node_progress){ .latest = latest };
	if (node->sched != NULL) /* The engine in this process needs no throttling. */
		progress_send(node, now, taken);
	l->progress_due_ns = l->progress_gate_ns > now.mono_ns ? l->progress_gate_ns : now.mono_ns + (now.mono_ns == 0);
	return 0;
}
