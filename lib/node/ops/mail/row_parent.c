/* SPDX-License-Identifier: MIT */
#include "base/units.h"
#include "codec/task/ancestors.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/mail/child.h"
#include "node/ops/mail/mail.h"
#include "node/ops/task/attach.h"
#include "node/ops/task/cascade.h"

/*
 * A worker does not know the first try of its job, so an outbox row names only the task that has written it. The row is often read
 * after that task has finished, and the task is then found in the store. If it is in neither place, its ID is the only ancestor.
 *
 * A row is cancelled if its parent was, or if a cascade covers its parent. A cascade expires, so for an old parent that has
 * finished, the ancestors are read too.
 */

struct row_parent {
	uint64_t id; /* 0: the row has none */
	int64_t created_ns;
	uint64_t cancelled;    /* the first try of a job whose state shows that the row is cancelled, or 0 */
	const char *ancestors; /* of the row */
};

struct row_parents {
	size_t at;               /* the row whose parent is being looked up */
	uint64_t wanted;         /* the task that is read next */
	struct ancestors unread; /* of that parent; the job of wanted has just been taken from the end */
	struct node_remote_read remote;
	void *route;              /* of the request, which a read from another cell replaces */
	struct row_parent rows[]; /* one for each task of the request */
};

static node_resume row_parent_read, row_remote_read;

int node_rows_lack_ancestors(const struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	const int is_from_outbox = r->once != NULL && r->once->part == ONCE_RECEIPT;

	if (!is_from_outbox || OP_SUBMIT(r).parents != NULL || specs->size != sizeof *specs)
		return 0;
	for (size_t i = 0; i < count; i++)
		if (ancestors_parent(&specs[i]) != 0)
			return 1;
	return 0;
}

/* ---- looking up the parents ---- */

/* Half the lifetime leaves a margin for the clocks of other leaders, and for the time until the submission. */
static int row_may_outlive_cascade(const struct dtss_node *n, const struct dtss_task_view *parent)
{
	struct dtss_config config = n->sched_cfg;

	config_defaults(&config);
	return dtss_task_state_terminal(parent->state) &&
	       n->wall_ns - parent->created_ns >= (int64_t)(config.key_ttl_ms / 2 * NS_PER_MS);
}

/* Chooses the next ancestor to read, if the row needs one. */
static void row_next_ancestor(struct row_parents *p)
{
	const int is_decided = p->unread.count == 0 || p->rows[p->at].cancelled != 0;

	p->wanted = is_decided ? 0 : p->unread.ids[--p->unread.count];
}

/* From now on, a cancellation of the parent's job begins a cascade, which node_rows_submit() will see. */
static int row_visit_parent(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_task_view *parent, const struct record_links *links)
{
	struct row_parents *p = OP_SUBMIT(r).parents;
	struct row_parent *row = &p->rows[p->at];
	const uint64_t first = node_mail_first(parent, links);

	row->created_ns = parent->created_ns;
	row->cancelled = parent->state == DTSS_TASK_CANCELLED ? first : 0;
	row->ancestors = attach_ancestors(n, r, parent->spec->ancestors, first);
	p->unread.count = 0;
	if (row_may_outlive_cascade(n, parent))
		(void)ancestors_parse(parent->spec->ancestors, &p->unread);
	row_next_ancestor(p);
	return node_engine_cascade_note_parent(n, now, first);
}

/* A cancellation from before the parent's creation concerned an earlier try of the ancestor, and not the parent. */
static void row_visit_ancestor(struct node_request *r, const struct dtss_task_view *ancestor)
{
	struct row_parents *p = OP_SUBMIT(r).parents;
	struct row_parent *row = &p->rows[p->at];

	if (ancestor->state == DTSS_TASK_CANCELLED && ancestor->finished_ns >= row->created_ns)
		row->cancelled = p->unread.ids[p->unread.count];
}

/* task is the wanted one, or NULL if that does not exist. Returns a negative error, or another number. */
static int row_visit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_view *task, const struct record_links *links)
{
	struct row_parents *p = OP_SUBMIT(r).parents;
	struct row_parent *row = &p->rows[p->at];
	const int is_parent = row->ancestors == NULL;

	if (is_parent && task != NULL)
		return row_visit_parent(n, now, r, task, links);
	if (is_parent) {
		row->ancestors = attach_ancestors(n, r, NULL, row->id);
		p->wanted = 0;
		return 0;
	}
	if (task != NULL)
		row_visit_ancestor(r, task);
	if (task != NULL && links->successor > p->wanted)
		p->wanted = links->successor;
	else
		row_next_ancestor(p);
	return 0;
}

/* Begins the lookup for the first row from this one on that needs it. Consecutive rows often have the same parent. */
static void row_begin(struct node_request *r, size_t from)
{
	struct row_parents *p = OP_SUBMIT(r).parents;

	for (p->at = from; p->at < r->deps.count; p->at++) {
		struct row_parent *row = &p->rows[p->at];

		*row = (struct row_parent){ .id = ancestors_parent(&r->deps.specs[p->at]) };
		if (p->at > 0 && row->id == row[-1].id) {
			*row = row[-1];
		} else if (row->id != 0) {
			p->wanted = row->id;
			return;
		}
	}
}

/* Returns DTSS_E_NOT_FOUND if the engine does not hold the wanted task, or as row_visit(). */
static int row_visit_engine(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const dtss_task_id id = { OP_SUBMIT(r).parents->wanted };
	struct dtss_task_view task = { 0 };
	struct record_links links = { 0 };
	const int rc = dtss_sched_task_get(n->sched, id, &task);

	if (rc < 0)
		return rc;
	(void)retry_links(n->sched, id, &links);
	return row_visit(n, now, r, &task, &links);
}

/* A task leaves the engine only after its end is stored, so the store has it then. */
static void row_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct row_parents *p = OP_SUBMIT(r).parents;
	const int is_ancestor = p->rows[p->at].ancestors != NULL;

	if (!is_ancestor || n->cells == NULL || DTSS_TASK_CELL(p->wanted) == n->sched_cfg.cell) {
		node_ask_task(n, r, p->wanted, row_parent_read);
		return;
	}
	p->route = r->cell.route;
	p->remote = (struct node_remote_read){ .visit = row_visit_ancestor, .then = row_remote_read };
	n->ops->cells->read_task(n, now, r, (dtss_task_id){ p->wanted }, &p->remote);
}

/* rc is the result of the last visit. */
static void row_continue(struct dtss_node *n, struct dtss_time now, struct node_request *r, int rc)
{
	struct row_parents *p = OP_SUBMIT(r).parents;

	while (rc >= 0 && !r->keep.failed && p->at < r->deps.count) {
		if (p->wanted == 0)
			row_begin(r, p->at + 1);
		else
			rc = row_visit_engine(n, now, r);
	}
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else if (rc == DTSS_E_NOT_FOUND) {
		row_ask(n, now, r);
	} else if (rc < 0) {
		node_answer(n, r, rc, 0);
	} else {
		for (size_t i = 0; i < r->deps.count; i++)
			r->deps.specs[i].ancestors = p->rows[i].ancestors;
		r->resume = OP_SUBMIT(r).looked_up;
		r->resume(n, now, r, NULL);
	}
}

static void row_parent_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	const uint64_t id = OP_SUBMIT(r).parents->wanted;
	struct node_found found;
	int rc;

	if (done == NULL) {
		node_ask_task(n, r, id, row_parent_read);
		return;
	}
	rc = node_found_task(n, id, done, &found);
	if (rc == 0) {
		rc = row_visit(n, now, r, found.view, &found.links);
		node_found_free(n, &found);
	} else if (rc == DTSS_E_NOT_FOUND || rc == DTSS_E_CORRUPT) {
		rc = row_visit(n, now, r, NULL, NULL);
	}
	row_continue(n, now, r, rc);
}

/* A cell that fails to respond gives no proof of a cancellation, and its outage must not stop this cell's outbox. */
static void row_remote_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	(void)done;
	r->cell.route = OP_SUBMIT(r).parents->route;
	row_next_ancestor(OP_SUBMIT(r).parents);
	row_continue(n, now, r, 0);
}

void node_rows_attach(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume)
{
	if (node_gate_refuse(n, now, r, DTSS_RELEASE, "tasks with a parent"))
		return;
	OP_SUBMIT(r).looked_up = resume;
	OP_SUBMIT(r).parents =
		keep_take(&r->keep, sizeof(struct row_parents) + r->deps.count * sizeof(struct row_parent));
	if (OP_SUBMIT(r).parents == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	row_begin(r, 0);
	row_continue(n, now, r, 0);
}

/* ---- submitting ---- */

/* Returns the cancelled job above the row, or 0. */
static uint64_t row_cancelled_by(const struct dtss_node *n, const struct row_parent *row)
{
	if (row->id == 0 || row->cancelled != 0)
		return row->cancelled;
	return cascade_forbids(n->sched, row->ancestors, (dtss_task_id){ row->id }, row->created_ns);
}

int node_rows_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_spec *specs, size_t count, dtss_task_id *ids, uint8_t *known)
{
	struct dtss_task_spec *admitted = keep_bytes(&r->keep, specs, count * sizeof *specs);
	struct row_parent *rows = OP_SUBMIT(r).parents->rows;
	int rc;

	if (admitted == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		rows[i].cancelled = row_cancelled_by(n, &rows[i]);
		if (rows[i].cancelled == 0 || submit_has_key(n->sched, &specs[i]))
			continue;
		admitted[i].debounce = NULL; /* A cancelled task must not replace another one. */
		admitted[i].debounce_ms = admitted[i].debounce_max_ms = 0;
	}
	rc = node_engine_submit(n, now, admitted, r->deps.hashes, count, ids, known);
	for (size_t i = 0; rc >= 0 && i < count; i++)
		if (rows[i].cancelled != 0 && !known[i])
			n->torn |= node_engine_cascade_cancel(n, now, ids[i], rows[i].cancelled) == DTSS_E_NOMEM;
	return rc;
}
