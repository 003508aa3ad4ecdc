/* SPDX-License-Identifier: MIT */
#include "node/ops/task/attach.h"

#include <stdio.h>
#include "codec/spec_flow.h"
#include "codec/task/ancestors.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/task/cascade.h"

int attach_applies(const struct dtss_submitter *submitter, const char *ancestors)
{
	return !submitter->detach && (submitter->durable || spec_has_text(ancestors));
}

/* All tasks of a request have the same ancestors, except for the rows of an outbox, which have no submitter. */
static const char *attach_ancestors_of(const struct dtss_task_spec *specs)
{
	return specs->size > offsetof(struct dtss_task_spec, ancestors) && spec_has_text(specs->ancestors) ?
		       specs->ancestors :
		       NULL;
}

/*
 * A full list loses its oldest finished job after the root, so that a long chain of successors stays within reach of the job that
 * has started it. If all are unfinished, it loses the oldest, whose cascade then continues through the next one.
 */
static size_t attach_dispensable(const struct dtss_node *n, const struct ancestors *all)
{
	for (size_t i = 1; i < all->count; i++)
		if (mail_job_unfinished(n->sched, all->ids[i]) == 0)
			return i;
	return 1;
}

const char *attach_ancestors(const struct dtss_node *n, struct node_request *r, const char *older, uint64_t first)
{
	char text[DTSS_ANCESTORS_LEN_MAX + 1];
	struct ancestors all;

	(void)ancestors_parse(older, &all);
	if (all.count == DTSS_ANCESTORS_MAX) {
		const size_t at = attach_dispensable(n, &all);

		all.count--;
		memmove(&all.ids[at], &all.ids[at + 1], (all.count - at) * sizeof all.ids[0]);
	}
	all.ids[all.count++] = first;
	ancestors_format(&all, text);
	return keep_string(&r->keep, text);
}

int attach_tasks(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct dtss_request *request)
{
	const dtss_task_id parent = OP_SUBMIT(r).submitter.task;
	const uint64_t first = mail_first(n->sched, parent);
	const char *ancestors = attach_ancestors(n, r, cascade_ancestors(n->sched, parent), first);
	const struct dtss_task_spec *theirs = request->u.submit.specs;
	struct dtss_task_spec *specs = keep_array(&r->keep, request->u.submit.count, sizeof *specs);

	if (r->keep.failed || node_engine_cascade_note_parent(n, now, first) < 0)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < request->u.submit.count; i++) {
		(void)size_import(&specs[i], sizeof specs[i], (const char *)theirs + i * theirs->size);
		specs[i].ancestors = ancestors;
	}
	request->u.submit.specs = specs;
	OP_SUBMIT(r).parent = parent;
	return 0;
}

/* Any other request is rejected later, as if it had no submitter. */
static int attach_can_copy(const struct dtss_request *request)
{
	const struct dtss_task_spec *specs = request->u.submit.specs;
	struct dtss_task_spec spec;

	if (specs == NULL || request->u.submit.count == 0 || request->u.submit.count > DTSS_SUBMIT_MANY_MAX)
		return 0;
	for (size_t i = 0; i < request->u.submit.count; i++)
		if (size_import(&spec, sizeof spec, (const char *)specs + i * specs->size) != 0)
			return 0;
	return 1;
}

/* Only the cell of a durable job can note that the job has children. */
static int attach_forward(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_request *request)
{
	const int is_from_client = r->sender.origin == NULL && r->cell.part == NULL;

	return request->submitter.durable && is_from_client && n->cells != NULL &&
	       !(request->cell_flags & (DTSS_CELLS_HERE | DTSS_CELLS_ONE)) &&
	       n->ops->cells->submitter_forward(n, now, r, request);
}

int attach_request(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	const struct dtss_submitter *submitter = &OP_SUBMIT(r).submitter;
	const char *older;
	struct dtss_request attached;

	if (submitter->task.v == 0 || n->sched == NULL)
		return 0;
	older = cascade_ancestors(n->sched, submitter->task);
	if (!attach_applies(submitter, older))
		return 0;
	if (!attach_can_copy(request) || attach_ancestors_of(request->u.submit.specs) != NULL)
		return 0;
	if (older == NULL)
		return attach_forward(n, now, r, request);
	attached = *request;
	if (node_refusal(n, request->type) != 0)
		node_answer(n, r, node_refusal(n, request->type), 0);
	else if (node_gate_postpone(n, now, r, "children"))
		return 1;
	else if (attach_tasks(n, now, r, &attached) != 0)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		node_request_begin(n, now, r, &attached);
	return 1;
}

int attach_found(const struct dtss_node *n, struct node_request *r, const struct dtss_task_view *parent, uint64_t first)
{
	const char *ancestors;

	OP_SUBMIT(r).parent_created_ns = parent->created_ns;
	if (!attach_applies(&OP_SUBMIT(r).submitter, parent->spec->ancestors) ||
	    attach_ancestors_of(r->deps.specs) != NULL)
		return 0;
	ancestors = attach_ancestors(n, r, parent->spec->ancestors, first);
	for (size_t i = 0; i < r->deps.count; i++)
		r->deps.specs[i].ancestors = ancestors;
	return ancestors != NULL ? 0 : DTSS_E_NOMEM;
}

int attach_needs_parent(const struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs)
{
	const char *ancestors = attach_ancestors_of(specs);

	if (ancestors == NULL || r->sender.origin == NULL || n->cells == NULL || OP_SUBMIT(r).parent.v != 0)
		return 0;
	OP_SUBMIT(r).parent.v = ancestors_parent(specs);
	return DTSS_TASK_CELL(OP_SUBMIT(r).parent.v) != n->sched_cfg.cell &&
	       cascade_forbids(n->sched, ancestors, OP_SUBMIT(r).parent, 0) != 0;
}

struct attach_read {
	struct node_remote_read remote;
	void *route; /* of the request, which the read replaces meanwhile */
};

static void attach_visit_parent(struct node_request *r, const struct dtss_task_view *task)
{
	OP_SUBMIT(r).parent_created_ns = task->created_ns;
}

/* If the read has failed, the parent counts as older than any cancellation. */
static void attach_parent_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_store_done *done)
{
	const struct attach_read *read = r->cell.route;

	r->cell.route = read->route;
	r->resume = OP_SUBMIT(r).looked_up;
	r->resume(n, now, r, done);
}

void attach_read_parent(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume)
{
	const struct attach_read initial = { { attach_visit_parent, attach_parent_read, 0 }, r->cell.route };
	struct attach_read *read = keep_bytes(&r->keep, &initial, sizeof initial);

	OP_SUBMIT(r).looked_up = resume;
	if (read != NULL)
		n->ops->cells->read_task(n, now, r, OP_SUBMIT(r).parent, &read->remote);
	else
		node_answer(n, r, DTSS_E_NOMEM, 0);
}

/* S2: a repeated submission still finds its tasks. The response waits for the commit of the cancellation that it reports. */
int attach_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	const dtss_task_id parent = OP_SUBMIT(r).parent;
	char expected[sizeof r->expected];
	uint64_t cancelled;

	if (parent.v == 0)
		return 0;
	cancelled = cascade_forbids(n->sched, attach_ancestors_of(specs), parent, OP_SUBMIT(r).parent_created_ns);
	if (cancelled == 0 || node_submit_adds(n, specs, count) <= 0)
		return 0;
	(void)snprintf(expected, sizeof expected,
		       "a running task, but job %llu was cancelled with its descendants; to submit a cleanup, use "
		       "the option detach",
		       (unsigned long long)cancelled);
	node_answer_words(r, &(struct dtss_problem){ "submitter", expected, 0 });
	r->reason = DTSS_REASON_SUBMITTER_CANCELLED;
	node_answer(n, r, DTSS_E_FENCED, node_engine_seq(n));
	return 1;
}
