/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "node/ops/ops.h"

/*
 *      task ──► its attempts, the last first ──► the first with steps: all that is known
 *       ▲                 │ none
 *       └── the task whose place it took, unless that succeeded or this is a rerun: then all steps run again
 */
struct node_steps {
	uint64_t *fences;
	size_t left; /* to look at */
	dtss_task_id before;
	const char *try; /* DTSS_LABEL_TRY, which a rerun changes and a retry does not */
};

void node_steps_none(struct dtss_node *n, struct node_request *r)
{
	OP_LOG(r).steps = NULL;
	r->answer.u.log.offset = OP_LOG(r).chunk.offset;
	r->answer.u.log.ended = 1;
	node_answer(n, r, 0, r->seq);
}

static void steps_look(struct dtss_node *n, struct node_request *r)
{
	struct node_steps *steps = OP_LOG(r).steps;
	struct dtss_task_view view = { 0 };
	int rc;

	if (steps->left > 0) {
		OP_LOG(r).chunk.fence = steps->fences[--steps->left];
		r->answer.u.log.ended = r->answer.u.log.ended ||
					!dtss_sched_fence_live(n->sched, r->task, OP_LOG(r).chunk.fence);
		node_log_ask(n, r, DTSS_STORE_LOG_READ, &OP_LOG(r).chunk, r->seq);
		return;
	}
	if (steps->before.v == 0) {
		node_steps_none(n, r);
		return;
	}
	r->task = steps->before;
	rc = dtss_sched_task_get(n->sched, r->task, &view);
	if (rc == DTSS_E_NOT_FOUND)
		node_lookup(n, r);
	else if (rc < 0)
		node_answer_engine(n, r, rc, r->seq);
	else
		node_steps_task(n, r, &view, r->seq);
}

/* A later retry copies the label, but then has another predecessor, whose steps it does inherit. */
static int steps_are_repeated(const struct dtss_task_view *view)
{
	const char *label = slot_label(view->spec, DTSS_LABEL_REPEATS_STEPS);

	return label != NULL && strtoull(label, NULL, 10) == view->retry_of.v;
}

void node_steps_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view, uint64_t seq)
{
	struct node_steps *steps = OP_LOG(r).steps != NULL ? OP_LOG(r).steps : keep_take(&r->keep, sizeof *steps);
	const char *label = slot_label(view->spec, DTSS_LABEL_TRY);
	size_t i;

	label = label != NULL ? label : "";
	r->seq = seq > r->seq ? seq : r->seq;
	if (OP_LOG(r).steps != NULL && (view->state == DTSS_TASK_SUCCEEDED || strcmp(label, steps->try) != 0)) {
		node_steps_none(n, r);
		return;
	}
	if (steps != NULL) {
		steps->fences = keep_array(&r->keep, view->attempt_count, sizeof steps->fences[0]);
		steps->try = keep_string(&r->keep, label);
	}
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	for (i = 0; i < view->attempt_count; i++)
		steps->fences[i] = view->attempts[i].fence;
	steps->left = view->attempt_count;
	steps->before.v = steps_are_repeated(view) ? 0 : view->retry_of.v;
	OP_LOG(r).steps = steps;
	steps_look(n, r);
}

int node_steps_too_late(const struct dtss_node *n, const struct node_request *r, const struct dtss_store_done *done)
{
	return OP_LOG(r).chunk.stream == DTSS_LOG_STEPS && done->result == 0 &&
	       !dtss_sched_fence_live(n->sched, r->task, OP_LOG(r).chunk.fence);
}

int node_steps_go_on(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	if (OP_LOG(r).steps == NULL || done->result != 0 || done->u.log.len > 0 || OP_LOG(r).chunk.offset > 0)
		return 0;
	steps_look(n, r);
	return 1;
}
