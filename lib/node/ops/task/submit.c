/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/spec.h"
#include "core/driver.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/mail/child.h"
#include "node/ops/task/admission.h"
#include "node/ops/task/attach.h"
#include "node/ops/task/graph_warn.h"
#include "node/ops/task/submit_warn.h"
#include "node/ops/task/submitter.h"

/*
 * A copy that can be written to: what became of its dependencies is filled in. It has passed the check first, so that
 * its counts can be believed.
 */
static int node_submit_copy(struct node_request *r, const struct dtss_task_spec *spec, size_t i,
			    struct dtss_problem *ret_problem)
{
	struct dtss_task_spec known;
	int rc;

	if (size_import(&known, sizeof known, spec) != 0)
		return DTSS_E_INVALID;
	rc = dtss_spec_check(&known, ret_problem);
	if (rc < 0) {
		ret_problem->index = r->deps.count > 1 ? i : ret_problem->index;
		return rc;
	}
	keep_spec(&r->keep, &r->deps.specs[i], &known);
	return r->keep.failed ? DTSS_E_NOMEM : 0;
}

/* Copies the tasks, so that the request can wait for the store. Returns 1 if it has answered r with an error instead. */
static int node_submit_keep(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
			    size_t count)
{
	struct dtss_problem problem = { 0 };
	size_t i;
	int rc = 0;

	if (n->cells != NULL)
		n->ops->cells->submit_will_wait(n, r);
	r->deps.specs = keep_array(&r->keep, count, sizeof *r->deps.specs);
	r->deps.count = count;
	r->retried = n->ops->retried_count;
	if (r->deps.specs == NULL)
		rc = DTSS_E_NOMEM;
	for (i = 0; i < count && rc == 0; i++) {
		const void *spec = (const char *)specs + i * specs->size; /* of the program's version */

		rc = node_submit_copy(r, spec, i, &problem);
	}
	if (rc == 0 && retry_covers_siblings(n->sched, r->deps.specs, count)) {
		r->deps.hashes = keep_array(&r->keep, count, sizeof *r->deps.hashes);
		rc = r->deps.hashes != NULL ? retry_sibling_hashes(n->sched, r->deps.specs, count, r->deps.hashes) :
					      DTSS_E_NOMEM;
	}
	if (rc < 0)
		node_answer_problem(n, r, rc, &problem);
	return rc < 0;
}

int node_submit_adds(const struct dtss_node *n, const struct dtss_task_spec *specs, size_t count)
{
	struct dtss_task_spec known;
	size_t i;

	for (i = 0; i < count; i++) {
		if (size_import(&known, sizeof known, (const char *)specs + i * specs->size) != 0 ||
		    dtss_spec_check(&known, NULL) != 0)
			return DTSS_E_INVALID;
		if (retry_keyed(n->sched, &known, n->wall_ns).v == 0)
			return 1;
	}
	return 0;
}

static int node_submit_create(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_task_spec *specs, size_t count, dtss_task_id *ids, uint8_t *known)
{
	if (r->workflow != NULL)
		return node_run_submit(n, now, r, specs, count, ids, known);
	if (OP_SUBMIT(r).parents != NULL)
		return node_rows_submit(n, now, r, specs, count, ids, known);
	return node_engine_submit(n, now, specs, r->deps.hashes, count, ids, known);
}

void node_submit_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_spec *specs, size_t count)
{
	dtss_task_id *ids = keep_array(&r->keep, count, sizeof *ids);
	uint8_t *known = keep_array(&r->keep, count, sizeof *known);
	struct dtss_problem problem;
	int rc;

	if (OP_SUBMIT(r).must_exist && node_submit_adds(n, specs, count) > 0) {
		/* A key was forgotten meanwhile. When the client repeats the request, its dependencies are checked. */
		node_answer(n, r, DTSS_E_UNKNOWN, 0);
		return;
	}
	if (attach_refuse(n, r, specs, count) || node_store_refuse(n, r, specs, count))
		return;
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	/* Another owner may have created one of the groups while the request waited for the store. A repeated submission finds
	 * its task even if a cap has been lowered since. */
	for (size_t i = 0; i < count; i++)
		if ((r->principal != NULL || node_caps_are_lost(n, specs[i].queue)) &&
		    node_admit_refuse(n, r, r->principal, &specs[i],
				      submit_has_key(n->sched, &specs[i]) ? ADMISSION_UNCAPPED : 0, i))
			return;
	if (n->cells != NULL && (r->deps.count > 0 || r->admission != NULL) &&
	    n->ops->cells->submit_is_stale(n, r, specs, count))
		return;
	if (r->workflow != NULL && node_run_check_name(n, r, specs, count))
		return;
	rc = r->deps.specs == NULL ? node_submit_warn(n, r, specs, count) : 0;
	if (rc > 0 || (rc < 0 && (node_submit_keep(n, r, specs, count) || node_submit_ask_outcomes(n, r))))
		return;
	rc = DTSS_E_NOT_FOUND;
	if (r->deps.specs != NULL || !retry_leads(n->sched, specs, count) || node_submit_adds(n, specs, count) == 0)
		rc = node_submit_create(n, now, r, specs, count, ids, known);
	if (rc == DTSS_E_NOT_FOUND && r->deps.specs == NULL) { /* Only the store has a dependency, or it was retried. */
		if (!node_submit_keep(n, r, specs, count))
			node_after_begin(n, now, r);
		return;
	}
	if (rc == DTSS_E_CONFLICT) {
		dtss_sched_problem(n->sched, &problem);
		r->answer.u.submit.conflict = ids[count == 1 ? 0 : problem.index];
	} else if (rc >= 0) {
		r->answer.u.submit.ids = ids;
		r->answer.u.submit.known = known;
		r->answer.u.submit.count = count;
		node_after_blame(n, now, r, ids, count);
	}
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

static void node_submit_unpark(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_store_done *done)
{
	const struct dtss_request request = { .u.submit = { .specs = r->deps.specs, .count = r->deps.count } };

	(void)done;
	memset(&r->deps, 0, sizeof r->deps); /* It starts again, like a request that has not waited. */
	if (node_once_begin(n, now, r, request.u.submit.count) ||
	    (n->cells != NULL && n->ops->cells->submit_is_stale(n, r, request.u.submit.specs, request.u.submit.count)))
		return;
	node_op_submit(n, now, r, &request);
}

/*
 * A deploy may change the retries, timeout or priority of a job, and nobody could handle the conflict of a committed outbox row.
 * The row therefore takes those of the task with its key. That task may have its queue's defaults, so each subset is tried.
 */
static void node_submit_adopt(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_store_done *done)
{
	const struct dtss_task_spec asked = r->deps.specs[0];
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_ask_task(n, r, OP_SUBMIT(r).conflict, node_submit_adopt);
		return;
	}
	rc = node_found_task(n, OP_SUBMIT(r).conflict, done, &found);
	for (int fields = 7; rc == 0 && fields >= 0 && key_conflicts(n->sched, r->deps.specs); fields--) {
		r->deps.specs->retry = (fields & 1 ? found.view->spec : &asked)->retry;
		r->deps.specs->timeout_ms = (fields & 2 ? found.view->spec : &asked)->timeout_ms;
		r->deps.specs->priority = (fields & 4 ? found.view->spec : &asked)->priority;
	}
	if (rc == 0)
		node_found_free(n, &found);
	if (rc == 0 || rc == DTSS_E_NOT_FOUND || rc == DTSS_E_CORRUPT)
		node_submit_unpark(n, now, r, NULL);
	else
		node_answer(n, r, rc, 0);
}

/* No time passes during a blocking call. A repetition needs no room, and pruning could forget its key meanwhile. */
static int node_submit_parks(const struct dtss_node *n, const struct node_request *r,
			     const struct dtss_task_spec *specs, size_t count)
{
	return node_store_delays(n) && r->workflow == NULL && r->resume != node_submit_unpark && !r->waited &&
	       node_submit_adds(n, specs, count) > 0;
}

static void node_submit_with_fewer_fields(struct dtss_node *n, struct dtss_time now, struct node_request *r,
					  const struct dtss_task_spec *specs, size_t count)
{
	if (node_submit_keep(n, r, specs, count))
		return;
	for (size_t i = 0; i < count; i++)
		node_drop_fields(n, &r->deps.specs[i]);
	node_submit_unpark(n, now, r, NULL);
}

void node_op_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	const struct dtss_task_spec *specs = request->u.submit.specs;
	size_t count = request->u.submit.count;
	struct dtss_problem problem = { 0 };
	enum submitter_check submitter;

	if (specs == NULL || count == 0 || count > DTSS_SUBMIT_MANY_MAX) {
		node_answer_invalid(n, r, "tasks", "1 to 10000 task specifications");
		return;
	}
	if (node_must_drop_fields(n, specs, count)) {
		node_submit_with_fewer_fields(n, now, r, specs, count);
		return;
	}
	if (node_rows_lack_ancestors(r, specs, count)) {
		if (!node_submit_keep(n, r, specs, count))
			node_rows_attach(n, now, r, node_submit_unpark);
		return;
	}
	submitter = submitter_check(n, r, specs, count);
	if (submitter == SUBMITTER_UNKNOWN && !node_submit_keep(n, r, specs, count))
		submitter_look_up(n, now, r, node_submit_unpark);
	if (submitter != SUBMITTER_ACCEPTED)
		return;
	if (attach_needs_parent(n, r, specs)) {
		if (!node_submit_keep(n, r, specs, count))
			attach_read_parent(n, now, r, node_submit_unpark);
		return;
	}
	if (r->workflow != NULL && node_run_check_submit(n, r, specs, count))
		return;
	if (count > 1 && spec_check_payloads(specs, count, &problem) < 0) {
		node_answer_problem(n, r, DTSS_E_TOO_BIG, &problem);
		return;
	}
	if (node_submit_parks(n, r, specs, count)) {
		r->resume = node_submit_unpark;
		if (!node_submit_keep(n, r, specs, count))
			node_store_park(n, now, r);
		return;
	}
	/* An outbox halves a refused batch, so a conflicting row arrives alone. */
	if (count == 1 && r->once != NULL && r->once->part == ONCE_RECEIPT && OP_SUBMIT(r).conflict == 0 &&
	    (OP_SUBMIT(r).conflict = key_conflicts(n->sched, specs)) != 0) {
		if (!node_submit_keep(n, r, specs, count) && !node_hold_unless_stored(n, r, node_submit_adopt))
			node_submit_adopt(n, now, r, NULL);
		return;
	}
	if (node_store_lacks_room(n, OP_SUBMIT(r).is_follow_up) && node_submit_adds(n, specs, count) > 0)
		node_answer_full(n, r, DTSS_E_FULL);
	else if (!node_files_refuse(n, r, specs, count) && !after_run_check_submit(n, r, specs, count) &&
		 !node_warn_graph(n, r, specs, count, 0) && !node_admit_refuse_newer(n, now, r, specs, count))
		node_submit_run(n, now, r, specs, count);
}

void node_op_check(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	const struct dtss_task_spec *specs = request->u.submit.specs;
	struct dtss_problem problem = { "tasks", "one task specification", 0 };
	const int rc = specs != NULL && request->u.submit.count == 1 ? dtss_spec_check(specs, &problem) :
								       DTSS_E_INVALID;

	(void)now;
	if (rc < 0)
		node_answer_problem(n, r, rc, &problem);
	else
		node_answer(n, r, 0, 0);
}

int dtss_node_submit(struct dtss_node *node, struct dtss_time now, const struct dtss_task_spec *spec,
		     dtss_task_id *ret_id)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SUBMIT };
	struct node_request *r;
	int result;

	DTSS_ASSERT(spec != NULL && ret_id != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	node_enter(node);
	node_events_drop(node);
	if (node->request_count >= DTSS_NODE_REQUESTS_MAX)
		return DTSS_E_FULL;
	request.u.submit.specs = spec;
	request.u.submit.count = 1;
	now = node_await_role(node, now);
	r = node_await_new(node, request.type);
	if (r == NULL)
		return DTSS_E_NOMEM;
	node_request_begin(node, now, r, &request);
	if (!node_await(node, now, r))
		return DTSS_E_UNKNOWN;
	result = r->answer.result;
	if (result == 0) {
		*ret_id = r->answer.u.submit.ids[0];
		result = r->answer.u.submit.known[0];
	}
	node_request_free(node, r);
	return result;
}
