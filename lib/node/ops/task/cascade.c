/* SPDX-License-Identifier: MIT */
#include "node/ops/task/cascade.h"

#include "codec/trace.h"
#include "node/kernel/catch_up.h"
#include "node/ops/mail/mail.h"

#define CASCADE_EXPIRE_MAX 256 /* in one round */

/* ---- the trace ---- */

/* Records a call that has changed the engine, with its one or two arguments. Returns its result. */
static int cascade_record(struct dtss_node *n, uint32_t kind, struct dtss_time now, int result, uint64_t id,
			  const uint64_t *number)
{
	struct wire_out out;

	if (!node_trace_call(n, &out, kind, 0, now, result, number != NULL ? 16 : 8))
		return result;
	wire_put64(&out, id);
	if (number != NULL)
		wire_put64(&out, *number);
	node_trace_done(n, &out);
	return result;
}

int node_engine_cascade_begin(struct dtss_node *n, struct dtss_time now, uint64_t first, int64_t cancelled_ns)
{
	const int rc = cascade_begin(n->sched, now, first, cancelled_ns);

	return rc > 0 ? cascade_record(n, TRACE_CASCADE, now, rc, first, &(uint64_t){ (uint64_t)cancelled_ns }) : rc;
}

int node_engine_cascade_announced(struct dtss_node *n, struct dtss_time now, uint64_t first, int64_t cancelled_ns)
{
	const int rc = cascade_announced(n->sched, now, first, cancelled_ns);

	return rc > 0 ? cascade_record(n, TRACE_ANNOUNCED, now, rc, first, &(uint64_t){ (uint64_t)cancelled_ns }) : rc;
}

int node_engine_cascade_note_parent(struct dtss_node *n, struct dtss_time now, uint64_t first)
{
	const int rc = cascade_note_parent(n->sched, now, first);

	return rc > 0 ? cascade_record(n, TRACE_PARENT, now, rc, first, NULL) : rc;
}

int node_engine_cascade_cancel(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint64_t ancestor)
{
	const int rc = cascade_cancel(n->sched, now, id, ancestor);

	return rc == 0 ? cascade_record(n, TRACE_CANCEL_WITH, now, rc, id.v, &ancestor) : rc;
}

static int node_engine_cascade_forget(struct dtss_node *n, struct dtss_time now, uint64_t first)
{
	const int rc = cascade_forget(n->sched, now, first);

	return rc == 0 ? cascade_record(n, TRACE_CASCADE_END, now, rc, first, NULL) : rc;
}

/* ---- cancelling a finished job ---- */

static void cascade_refuse(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const int rc = node_engine_cancel(n, now, r->task, NULL);

	node_answer_engine(n, r, rc, node_engine_seq(n));
}

/*
 * The descendants of a job with an unfinished retry belong to that retry. Otherwise the cascade begins even if this cell has no
 * descendant, because one may be in an outbox or in another cell.
 */
static void cascade_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_task_view *task, const struct record_links *links)
{
	const uint64_t first = node_mail_first(task, links);
	const int has_run = task->attempt_count > 0 || task->retry_of.v != 0;
	const int is_active = mail_job_unfinished(n->sched, first) != 0;
	const int has_descendants = !is_active && cascade_has_descendants(n->sched, first);
	const int may_have_remote = !is_active && n->cells != NULL && links->has_children;
	int rc = 0;

	if (has_descendants || (!is_active && cascade_is_possible(task->spec, links, has_run)))
		rc = node_engine_cascade_begin(n, now, first, 0);
	if (rc < 0 || has_descendants || may_have_remote)
		node_answer_engine(n, r, rc, node_engine_seq(n));
	else
		cascade_refuse(n, now, r);
}

static void cascade_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done)
{
	struct node_found found;
	int rc;

	if (node_once_begin(n, now, r, 1)) /* A copy of the request may have been executed meanwhile. */
		return;
	rc = node_found_task(n, r->task.v, done, &found);
	if (rc == 0) {
		cascade_found(n, now, r, found.view, &found.links);
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND || rc == DTSS_E_CORRUPT) {
		/* The job has been removed, but its descendants still name it. */
		cascade_found(n, now, r,
			      &(struct dtss_task_view){ .id = r->task, .spec = &(struct dtss_task_spec){ 0 } },
			      &(struct record_links){ 0 });
	} else {
		node_answer(n, r, rc, 0);
	}
}

void node_cascade_finished(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct record_links links = { 0 };
	struct dtss_task_view task = { 0 };
	const int rc = dtss_sched_task_get(n->sched, r->task, &task);

	if (rc == 0) {
		(void)retry_links(n->sched, r->task, &links);
		cascade_found(n, now, r, &task, &links);
	} else if (rc == DTSS_E_NOT_FOUND) { /* A task leaves the engine only after its end is stored. */
		node_ask_task(n, r, r->task.v, cascade_read);
	} else {
		node_answer(n, r, rc, 0);
	}
}

/* ---- expiry ---- */

/*
 * Safe to delete: a request is repeated for at most key_ttl_ms, and the outboxes have no row from before then. Like keys, cascades
 * expire early if there are more than keys_max.
 */
static int cascade_has_expired(const struct dtss_node *n, struct dtss_time now, const struct cascade *c)
{
	struct dtss_config config = n->sched_cfg;
	uint64_t ttl_ns;

	config_defaults(&config);
	ttl_ns = config.key_ttl_ms * NS_PER_MS;
	if (cascade_count(n->sched) > config.keys_max)
		return 1;
	if (now.wall_ns < c->cancelled_ns || (uint64_t)now.wall_ns - (uint64_t)c->cancelled_ns < ttl_ns)
		return 0;
	return !node_outboxes_lag(n, now, now.mono_ns - node_earlier(now.mono_ns, ttl_ns));
}

static int cascade_next_expired(const struct dtss_node *n, struct dtss_time now, struct cascade *ret_cascade)
{
	if (cascade_next(n->sched, CASCADE_ANNOUNCED, 0, ret_cascade) && cascade_has_expired(n, now, ret_cascade))
		return 1;
	return n->cells == NULL && cascade_next(n->sched, CASCADE_UNANNOUNCED, 0, ret_cascade) &&
	       cascade_has_expired(n, now, ret_cascade);
}

int node_cascades_expire(struct dtss_node *n, struct dtss_time now)
{
	struct cascade c;

	if (n->sched == NULL || n->quiet || n->leaving)
		return 0;
	for (size_t i = 0; i < CASCADE_EXPIRE_MAX; i++)
		if (!cascade_next_expired(n, now, &c) || node_engine_cascade_forget(n, now, c.first) != 0)
			return 0;
	return 1;
}
