/* SPDX-License-Identifier: MIT */
#include "codec/task/ancestors.h"
#include "node/ops/mail/child.h"
#include "node/ops/mail/mail.h"
#include "node/ops/task/attach.h"

/*
 * A worker does not know the first try of its job, so an outbox row names only the task that has written it. The row is often read
 * after that task has finished, and the task is then found in the store. If it is in neither place, its ID is the only ancestor.
 */

static node_resume row_parent_read;

int node_rows_lack_ancestors(const struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	const int is_from_outbox = r->once != NULL && r->once->part == ONCE_RECEIPT;

	if (!is_from_outbox || OP_SUBMIT(r).attached_count > 0 || specs->size != sizeof *specs)
		return 0;
	for (size_t i = 0; i < count; i++)
		if (ancestors_parent(&specs[i]) != 0)
			return 1;
	return 0;
}

static uint64_t row_parent_next(const struct node_request *r)
{
	return ancestors_parent(&r->deps.specs[OP_SUBMIT(r).attached_count]);
}

/* Completes the next task, and those after it that have the same parent. */
static void row_parent_attach(const struct dtss_node *n, struct node_request *r, const char *older, uint64_t first)
{
	const uint64_t parent = row_parent_next(r);
	const char *kept = attach_ancestors(n, r, older, first);

	while (OP_SUBMIT(r).attached_count < r->deps.count && row_parent_next(r) == parent)
		r->deps.specs[OP_SUBMIT(r).attached_count++].ancestors = kept;
}

/* Returns 0, DTSS_E_NOT_FOUND if the engine does not hold the next parent, or another error. */
static int row_parent_from_engine(struct dtss_node *n, struct node_request *r)
{
	const dtss_task_id id = { row_parent_next(r) };
	struct dtss_task_view parent = { 0 };
	int rc;

	if (id.v == 0) {
		OP_SUBMIT(r).attached_count++;
		return 0;
	}
	rc = dtss_sched_task_get(n->sched, id, &parent);
	if (rc == 0)
		row_parent_attach(n, r, parent.spec->ancestors, mail_first(n->sched, id));
	return rc;
}

static void row_parent_continue(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	int rc = 0;

	while (rc == 0 && OP_SUBMIT(r).attached_count < r->deps.count)
		rc = row_parent_from_engine(n, r);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else if (rc == 0) {
		r->resume = OP_SUBMIT(r).looked_up;
		r->resume(n, now, r, NULL);
	} else if (rc != DTSS_E_NOT_FOUND) {
		node_answer(n, r, rc, 0);
	} else {
		/* A task leaves the engine only after its end is stored. */
		node_ask_task(n, r, row_parent_next(r), row_parent_read);
	}
}

static void row_parent_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	const uint64_t id = row_parent_next(r);
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_ask_task(n, r, id, row_parent_read);
		return;
	}
	rc = node_found_task(n, id, done, &found);
	if (rc == 0) {
		row_parent_attach(n, r, found.view->spec->ancestors, node_mail_first(found.view, &found.links));
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND || rc == DTSS_E_CORRUPT) {
		row_parent_attach(n, r, NULL, id);
	} else {
		node_answer(n, r, rc, 0);
		return;
	}
	row_parent_continue(n, now, r);
}

void node_rows_attach(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume)
{
	OP_SUBMIT(r).looked_up = resume;
	row_parent_continue(n, now, r);
}
