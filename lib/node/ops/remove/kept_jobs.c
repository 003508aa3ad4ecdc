/* SPDX-License-Identifier: MIT */
#include "node/ops/remove/kept_jobs.h"

#include "codec/task/ancestors.h"
#include "node/ops/mail/mail.h"

static int kept_is_by_age(const struct node_request *r)
{
	return OP_REMOVE(r).expiry->reason == EXPIRY_AGE;
}

static void kept_visit_parent(struct node_request *r, const struct dtss_task_view *parent)
{
	const int may_be_continued = parent->state != DTSS_TASK_SUCCEEDED && kept_is_by_age(r);

	OP_REMOVE(r).expiry->is_released = dtss_task_state_terminal(parent->state) && !may_be_continued;
}

/* A cell that fails to respond gives no proof that the parent has finished. */
static void kept_parent_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct dtss_store_done *done)
{
	struct node_expiry *expiry = OP_REMOVE(r).expiry;

	(void)now, (void)done;
	expiry->is_released |= OP_REMOVE(r).parent->result == DTSS_E_NOT_FOUND;
	if (expiry->is_released)
		node_lookup(n, r);
	else
		node_remove_decline(n, r, 0);
}

static void kept_ask_cell(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint64_t parent)
{
	const struct node_remote_read read = { .visit = kept_visit_parent, .then = kept_parent_read };

	OP_REMOVE(r).parent = keep_bytes(&r->keep, &read, sizeof read);
	if (OP_REMOVE(r).parent != NULL)
		n->ops->cells->read_task(n, now, r, (dtss_task_id){ parent }, OP_REMOVE(r).parent);
	else
		node_answer(n, r, DTSS_E_NOMEM, 0);
}

/* Finds the newest try of a finished parent. Its mailbox knows nothing of children from inside a step or from an outbox. */
static void kept_parent_stored(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_store_done *done)
{
	struct node_expiry *expiry = OP_REMOVE(r).expiry;
	struct node_found found;
	uint64_t successor = 0;
	int rc;

	(void)now;
	if (done == NULL) {
		node_ask_task(n, r, expiry->parent, kept_parent_stored);
		return;
	}
	rc = node_found_task(n, expiry->parent, done, &found);
	expiry->is_released = rc == DTSS_E_NOT_FOUND || rc == DTSS_E_CORRUPT;
	if (rc == 0) {
		kept_visit_parent(r, found.view);
		successor = found.links.successor;
		node_found_free(n, &found);
	}
	if (successor > expiry->parent) {
		expiry->parent = successor;
		node_ask_task(n, r, successor, kept_parent_stored);
	} else if (expiry->is_released) {
		node_lookup(n, r);
	} else {
		node_remove_decline(n, r, 0);
	}
}

static int kept_by_local_parent(const struct dtss_node *n, const struct node_request *r, uint64_t parent)
{
	return parent != 0 && (mail_job_unfinished(n->sched, parent) != 0 ||
			       (kept_is_by_age(r) && mail_keeps_steps(n->sched, parent)));
}

/* The ID of an earlier try, and so its ref, is still an address of the job. */
static int kept_by_own_job(const struct dtss_node *n, uint64_t first)
{
	const dtss_task_id newest = { mail_job_unfinished(n->sched, first) };

	return newest.v != 0 && mail_exists(n->sched, newest);
}

int node_jobs_keep(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct node_found *found)
{
	struct node_expiry *expiry = OP_REMOVE(r).expiry;
	const uint64_t parent = expiry->reason != EXPIRY_OVERFLOW ? ancestors_parent(found->view->spec) : 0;
	const uint64_t first = node_mail_first(found->view, &found->links);

	if (mail_job_is_awaited(n->sched, first) || kept_by_own_job(n, first) || kept_by_local_parent(n, r, parent)) {
		node_remove_decline(n, r, 0);
		return 1;
	}
	if (parent == 0 || expiry->is_released)
		return 0;
	if (DTSS_TASK_CELL(parent) != n->sched_cfg.cell && n->cells != NULL) {
		kept_ask_cell(n, now, r, parent);
		return 1;
	}
	if (!kept_is_by_age(r))
		return 0;
	expiry->parent = parent;
	node_ask_task(n, r, parent, kept_parent_stored);
	return 1;
}
