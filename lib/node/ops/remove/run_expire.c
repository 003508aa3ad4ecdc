/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/ops/flow/after_run.h"
#include "node/ops/run/stale.h"
#include "node/ops/task/retention_rules.h"
#include "node/ops/mail/mail.h"

/*
 * Retention of runs. Retention selects single tasks, and each one that is in a group comes here first:
 *
 *      no run, or its tasks were removed ──► the task goes as any other
 *      the run is active, or too young ────► the task stays
 *      otherwise ──────────────────────────► all tasks of the run go, in one commit
 *
 * A count or size limit forces the removal of a finished run, whatever its age, unless node_prune_spares() it.
 */
#define EXPIRE_PAGE 100      /* records at a time */
#define EXPIRE_REST_MS 60000 /* between two searches for old records */

static int node_runs_guard_removals(struct dtss_node *n)
{
	return node_runs_ready(n) ? n->ops->runs.count > 0 : n->ops->runs.state == RUNS_UPGRADING;
}

/* The indices of an active run are not bounded by the size of its workflow, so an overflowing store drops them. */
static void expire_apply(struct dtss_node *n, struct node_request *r, const struct dtss_run *kept)
{
	struct node_expiry *expiry = OP_REMOVE(r).expiry;

	expiry->passes_run = kept == NULL || r->task.v < kept->id ||
			     (expiry->reason == EXPIRY_OVERFLOW && expiry->is_index && run_is_active(kept));
	if (expiry->passes_run)
		node_lookup(n, r);
	else
		node_remove_decline(n, r, 0);
}

/* Most groups are not runs. Their tasks need not wait for the worker, which reads one group at a time. */
static void expire_group_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	(void)now;
	if (read->run == NULL && n->ops->runs.state == RUNS_READY)
		expire_apply(n, r, NULL);
	else
		node_queue_push(&n->ops->runs.removals, r);
	n->dirty = 1;
}

int node_run_removal(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_view *view)
{
	const int may_be_kept = node_runs_guard_removals(n) && !OP_REMOVE(r).expiry->passes_run;
	const char *name = may_be_kept ? slot_label(view->spec, DTSS_LABEL_GROUP) : NULL;
	struct run_read read = { .name = keep_string(&r->keep, name) };

	if (name == NULL || name[0] == '\0')
		return 0;
	OP_REMOVE(r).expiry->is_index = view->spec->array_of != 0;
	r->runs.read = keep_bytes(&r->keep, &read, sizeof read);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (node_store_is_remote(n) && n->ops->runs.state == RUNS_READY && run_find(n, name) == NULL)
		run_read_record(n, now, r, name, expire_group_read);
	else
		node_queue_push(&n->ops->runs.removals, r);
	n->dirty = 1;
	return 1;
}

/* kept is the run if it keeps its tasks, and otherwise NULL. The same holds for its other tasks that wait. */
static void expire_decide(struct dtss_node *n, struct node_request *r, const struct dtss_run *kept)
{
	struct node_runs *all = &n->ops->runs;

	for (struct node_request *other = all->removals.head, *next; other != NULL; other = next) {
		next = other->next;
		if (strcmp(other->runs.read->name, r->runs.read->name) != 0 ||
		    (kept != NULL && OP_REMOVE(other).expiry->reason > OP_REMOVE(r).expiry->reason))
			continue;
		node_queue_remove(other);
		expire_apply(n, other, kept);
	}
	node_runs_answered(n, r);
	expire_apply(n, r, kept);
}

static int expire_is_member(const void *ctx, uint64_t id)
{
	const struct run_read *read = ctx;

	if (run_history_find(read->history, id) != NULL)
		return 1;
	for (const struct run_try *try = read->tries; try != NULL && try->view->id.v <= id; try = try->next) {
		const struct dtss_task_spec *spec = try->view->spec;

		if (try->view->id.v == id || (spec->array != NULL && spec->array_of == 0 &&
					      id <= DTSS_ARRAY_TASK(try->view->id.v, indices_last(spec->array))))
			return 1;
	}
	return 0;
}

/*
 * Safe to delete: the run has finished and has not changed since all its tasks were read, and all dependents are known. A task
 * that one outside the run may need takes the ordinary way, which checks that.
 */
static int expire_task(struct dtss_node *n, struct dtss_time now, const struct run_read *read,
		       const struct dtss_task_view *view)
{
	const uint64_t names[] = { view->id.v, view->retry_of.v, keep_links(view)->first };
	int rc;

	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (node_needed_outside(n, names[i], expire_is_member, read))
			return node_remove_expired(n, view->id, (struct node_expiry){ .reason = EXPIRY_LIMIT });
	rc = node_remove_now(n, now, view->id, view->state);
	if (rc == 0 && (keep_links(view)->successor == 0 || view->spec->array_of != 0))
		node_mail_removed(n, now, node_mail_first(view, keep_links(view)));
	return rc;
}

/* The removal starts again once all dependents are known. */
static void expire_postpone(struct dtss_node *n, struct node_request *r)
{
	node_runs_answered(n, r);
	node_queue_push(&n->ops->needed.waiting, r);
}

/* Returns 1 if one task keeps its whole run from this removal. */
static int expire_task_keeps_run(struct dtss_node *n, struct dtss_time now, const struct node_expiry *expiry,
				 const struct dtss_task_view *view)
{
	const char *queue = access_queue(view->spec);

	if (node_prune_spares(n, now, view->finished_ns))
		return 1;
	if (expiry->reason == EXPIRY_AGE) /* A task can be younger than its run if the clocks of two leaders differ. */
		return view->finished_ns >= node_retention_until(n, now, queue, view->state) ||
		       node_retention_guards(n, view);
	return expiry->rule == 0 &&
	       (node_prune_protects(n, queue, view->state) || node_prune_spares_guarded(n, view, expiry->bytes));
}

static void expire_tries_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	const struct run_try *try;
	struct node_run *entry;
	int rc = 0;

	if (run_has_changed(n, read->name, read->since) || n->ops->needed.state != NEEDED_KNOWN) {
		expire_postpone(n, r);
		return;
	}
	for (try = read->tries; try != NULL; try = try->next) {
		if (expire_task_keeps_run(n, now, OP_REMOVE(r).expiry, try->view)) {
			expire_decide(n, r, read->run); /* Retention comes back when that task is old enough. */
			return;
		}
	}
	read->run->flags |= DTSS_RUN_REMOVED;
	entry = run_new(n, read->run);
	if (entry == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	rc = run_inputs_settle(n, now, read->history, &entry->record.run);
	run_insert(n, entry, 0);
	for (try = read->tries; try != NULL && rc != DTSS_E_NOMEM; try = try->next)
		rc = expire_task(n, now, read, try->view);
	n->torn |= rc == DTSS_E_NOMEM;
	n->ops->needed.kept = 1; /* Retention may have passed the run's array indices. */
	expire_decide(n, r, NULL);
}

static void expire_run_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	const struct dtss_run *run = read->run;
	int64_t until_ns;

	if (run == NULL || run->flags & DTSS_RUN_REMOVED || r->task.v < run->id) {
		expire_decide(n, r, run != NULL && !(run->flags & DTSS_RUN_REMOVED) ? run : NULL);
		return;
	}
	until_ns = node_retention_until(n, now, run->queue, run_task_state(run));
	if (run_is_active(run) || run_has_task_in_engine(n, run->name) != 0 ||
	    node_prune_spares(n, now, run->finished_ns) ||
	    (OP_REMOVE(r).expiry->reason == EXPIRY_AGE && run->finished_ns >= until_ns)) {
		n->ops->needed.kept |= run->finished_ns < until_ns + EXPIRY_SOON_NS;
		expire_decide(n, r, run);
		return;
	}
	if (n->ops->needed.state != NEEDED_KNOWN) /* Otherwise each postponed task would hold a copy of the run. */
		expire_postpone(n, r);
	else
		run_assess(n, now, r, read, 1, expire_tries_read);
}

void run_expire_next(struct dtss_node *n, struct dtss_time now)
{
	struct node_runs *all = &n->ops->runs;
	struct node_request *r = all->removals.head;
	const int refusal = node_refusal(n, DTSS_REQUEST_REMOVE);

	node_queue_remove(r);
	if (refusal != 0 ||
	    all->state != RUNS_READY) { /* During the upgrade, the task may be in a run without a record. */
		node_answer(n, r, refusal != 0 ? refusal : DTSS_E_AGAIN, 0);
		return;
	}
	all->worker = r;
	run_read_record(n, now, r, r->runs.read->name, expire_run_read);
}

/* ---- the records ---- */

enum expire_next {
	EXPIRE_CONTINUE,
	EXPIRE_STOP, /* No later record can be due. */
	EXPIRE_READ  /* The record in r->runs.read is due unless it still has tasks. */
};

/* A record does not say that its tasks were removed by hand. The search for them waits until their own ages have passed. */
static int expire_record_is_due(struct dtss_node *n, struct dtss_time now, const struct dtss_run *run)
{
	for (uint32_t state = DTSS_TASK_SUCCEEDED; !(run->flags & DTSS_RUN_REMOVED) && state < DTSS_TASK_STATES;
	     state++)
		if (run->finished_ns >= node_retention_until(n, now, run->queue, state))
			return 0;
	return run->finished_ns < node_retention_runs_until(n, now);
}

static void expire_record_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	struct node_run *entry;

	if (n->quiet || read->try_count > 0 || run_find(n, read->name) != NULL ||
	    run_has_changed(n, read->name, r->runs.expiry_since) || after_run_is_awaited(n, read->run)) {
		n->ops->runs.passed++;
		node_answer(n, r, 0, 0);
		return;
	}
	/* Safe to delete: the run has finished, none of its tasks exists, no task waits for it, and it has not changed. */
	entry = run_new(n, read->run);
	if (entry != NULL) {
		entry->is_deleted = 1;
		n->ops->prune.lost.runs += (uint64_t)node_prune_wants_runs(n);
		n->torn |= run_inputs_settle(n, now, read->history, &entry->record.run) < 0;
		run_insert(n, entry, 0);
	}
	node_answer(n, r, entry != NULL ? 0 : DTSS_E_NOMEM, 0);
}

/* The limits select the oldest records, but each waits for its tasks to go. Returns an enum expire_next, or an error. */
static int expire_record(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_run *run)
{
	struct node_runs *all = &n->ops->runs;
	const int is_surplus = all->count > all->passed && all->count - all->passed > node_retention_runs_max(n);
	const int needs_room = node_prune_wants_runs(n);
	const int exceeds_limit = (is_surplus && run->flags & DTSS_RUN_REMOVED) || (needs_room && !run_is_intact(run));
	const int is_due = !run_is_active(run) && (exceeds_limit || expire_record_is_due(n, now, run));
	struct dtss_run *copy;

	if (!is_surplus && !needs_room && run->created_ns >= node_retention_runs_until(n, now))
		return EXPIRE_STOP;
	if (!is_due) {
		all->passed++;
		return EXPIRE_CONTINUE;
	}
	copy = keep_take(&r->keep, sizeof *copy);
	if (copy == NULL)
		return DTSS_E_NOMEM;
	run_keep(&r->keep, copy, run);
	r->runs.read =
		keep_bytes(&r->keep, &(struct run_read){ .name = copy->name, .run = copy }, sizeof *r->runs.read);
	return r->keep.failed ? DTSS_E_NOMEM : EXPIRE_READ;
}

static void expire_records_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				  const struct dtss_store_done *done)
{
	struct node_runs *all = &n->ops->runs;
	char from[RUN_KEY_MAX], to[RUN_KEY_MAX];
	struct run_record *record;
	int rc;

	if (done == NULL) {
		run_key(from, RUN_BY_ID, NULL, 0, all->after + 1);
		run_key(to, RUN_BY_ID, NULL, 0, UINT64_MAX);
		run_scan(n, r, &(struct dtss_scan){ from, to, EXPIRE_PAGE, DTSS_ORDER_OLDEST }, expire_records_resume);
		return;
	}
	rc = n->quiet ? DTSS_E_NOSPC : done->result;
	for (size_t i = 0;
	     rc == 0 && i < done->u.rows.count && (rc = run_scanned(n, &done->u.rows.records[i], &record)) == 0; i++) {
		rc = expire_record(n, now, r, &record->run);
		all->after = record->run.id;
		block_free(record, &n->mem);
	}
	if (rc == EXPIRE_READ) {
		run_assess(n, now, r, r->runs.read, 1, expire_record_read);
		return;
	}
	if (rc != 0 || done->u.rows.count < EXPIRE_PAGE) {
		all->after = all->passed = 0;
		all->due_ns = node_ns_after(now, EXPIRE_REST_MS);
	}
	node_answer(n, r, rc, 0);
}

void run_expire_records(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	r->runs.expiry_since = n->ops->runs.change_count;
	if (!node_hold_unless_stored(n, r, expire_records_resume))
		expire_records_resume(n, now, r, NULL);
}
