/* SPDX-License-Identifier: MIT */
#include <dtss/warning.h>
#include "codec/spec_flow.h"
#include "node/ops/ops.h"
#include "node/ops/log/result.h"

/* Reads the items of a pending array: first its source task, for the fencing token, and then that task's result. */

static node_resume items_result_read, items_source_read;

static void items_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint8_t verdict)
{
	node_pending_decide(n, now, r, &verdict, 1);
}

static void items_decide_no_result(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	items_decide(n, now, r, n->ops->pending.needs_result ? VERDICT_MISSING_RESULT : VERDICT_ITEMS);
}

/* Only a retry of some indices has a count already. It must get the items that it had before. */
static int items_options(const struct dtss_node *n)
{
	struct record_links links;

	(void)retry_links(n->sched, n->ops->pending.task, &links);
	if (links.array.count > 0)
		return ITEMS_WERE_ACCEPTED;
	return n->ops->pending.rejects_null ? ITEMS_REJECT_NULL : 0;
}

static void items_ask_result(struct dtss_node *n, struct node_request *r)
{
	struct dtss_store_op op = { .type = DTSS_STORE_LOG_READ };

	op.u.log = OP_LOG(r).chunk;
	node_store_ask(n, r, &op, items_result_read);
}

static void items_result_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_store_done *done)
{
	const int rc = done->result < 0 ? done->result : node_result_read(r, &done->u.log);
	uint8_t *verdict = rc == 0 ? keep_take(&r->keep, r->answer.u.log.len + 2) : NULL;

	if (rc == 1)
		items_ask_result(n, r);
	else if (rc == DTSS_E_NOT_FOUND)
		items_decide_no_result(n, now, r);
	else if (rc == DTSS_E_CORRUPT)
		items_decide(n, now, r, VERDICT_NO_SOURCE);
	else if (verdict == NULL)
		node_answer(n, r, rc < 0 ? rc : DTSS_E_NOMEM, 0);
	else
		node_pending_decide(n, now, r, verdict,
				    items_parse(r->answer.u.log.data, r->answer.u.log.len, items_options(n), verdict));
}

static void items_source_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_task_view *source)
{
	if (source->spec->array != NULL && source->spec->array_of == 0) {
		items_decide(n, now, r, VERDICT_NO_SOURCE);
	} else if (source->state != DTSS_TASK_SUCCEEDED) {
		items_decide(n, now, r, VERDICT_ITEMS); /* Its failure is allowed, so having no items is no mistake. */
	} else if (source->cause != DTSS_CAUSE_EXIT || source->attempt_count == 0) {
		items_decide_no_result(n, now, r); /* It was marked. */
	} else {
		OP_LOG(r).chunk.fence = source->attempts[source->attempt_count - 1].fence;
		OP_LOG(r).chunk.stream = DTSS_LOG_RESULT;
		OP_LOG(r).chunk.len = DTSS_RESULT_LEN_MAX;
		node_result_begin_read(r);
		items_ask_result(n, r);
	}
}

static void items_source_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_store_done *done)
{
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_ask_task(n, r, r->task.v, items_source_read);
		return;
	}
	rc = node_found_task(n, r->task.v, done, &found);
	if (rc == 0) {
		items_source_found(n, now, r, found.view);
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND) {
		items_decide(n, now, r, VERDICT_NO_SOURCE);
	} else {
		node_answer(n, r, rc, 0);
	}
}

void node_items_read(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *array)
{
	struct node_pending *pending = &n->ops->pending;
	const dtss_task_id source = spec_items_source(array)->task;

	pending->needs_result = !(array->allow & DTSS_WARNING_BIT(DTSS_WARNING_NO_RESULT));
	pending->rejects_null = spec_is_command(array) &&
				!(array->allow & DTSS_WARNING_BIT(DTSS_WARNING_LITERAL_VALUE));
	r->task = source;
	if (!node_hold_unless_stored(n, r, items_source_read))
		node_ask_task(n, r, source.v, items_source_read);
}
