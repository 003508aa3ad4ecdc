/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "codec/array_labels.h"
#include "node/ops/deps/array.h"
#include "node/ops/ops.h"
#include "node/ops/remove/kept_jobs.h"
#include "node/ops/task/retention_rules.h"
#include "node/ops/mail/mail.h"

/*
 * S33: a task stays while a dependent is unfinished or can be retried, because that dependent needs its outcome and its
 * result. The dependent may name the task itself, a task that it replaced, or its array, so a removal looks up in turn:
 *
 *      the task ──► its array and the retries of that, if it is an index ──► each possible dependent ──► engine
 *
 * Retention also treats an array, its retries and their indices as one result. They all stay until the latest retry has ended,
 * and age from then on. A retry repeats only the unsuccessful indices, so the others stay as long as their array does.
 *
 * Retention keeps the indirect dependencies of an unfinished task too, so that a chain stays whole until it ends; see chain.h.
 *
 * Readers reach a job's outcome from its first try, so retention keeps a succeeded retry for as long as the try that it replaced.
 * A user may remove it, unless the result of an earlier try would then take its place. A run reports that loss itself.
 *
 * The retry of a durable job may wait for months before it records a step, and only then gets a copy of the steps that it
 * inherits. Retention therefore keeps such a job for as long as it has a retry that has not succeeded.
 */
#define REMOVAL_NAMES_MAX 16 /* Of an array with more retries, the first ones and the last one are checked. */
#define OPEN_GROUP_TASKS_MAX 100000
#define OPEN_GROUP_DELAY_NS_MAX (INT64_C(7) * 86400 * 1000000000)

struct node_removal {
	dtss_task_id id;
	uint32_t state;
	uint64_t mailbox;  /* the ID of the mailbox that goes with the task; 0 if a retry has taken it over */
	int is_loss;       /* 1: a user removes the latest try of a task, which makes its run incomplete. */
	const char *run;   /* that the task may be in; NULL: none */
	const char *group; /* NULL: none */
	uint64_t retried;  /* As in the request, from when the task was read. */
	uint64_t names[REMOVAL_NAMES_MAX]; /* IDs by which a dependent may refer to the task. */
	size_t name_count;
	dtss_task_id array; /* the latest try of the task's array, if retention has checked that; otherwise 0 */
	const char *queue;
	int64_t finished_ns;
	uint64_t peers;     /* The name by which the unsuccessful tasks of its group keep a succeeded task, or 0. */
	uint64_t name;      /* While a dependent is being looked up, the ID that it refers to; otherwise 0. */
	uint64_t own_array; /* the try of its array that has created the task, if that is an index */
	uint64_t earlier;   /* An earlier try that may keep the task, or 0. */
	int reads_earlier;  /* 1: that try is being looked up. */
	uint64_t heir;      /* A retry that may need the task's steps, or 0. */
	int reads_heir;     /* 1: that retry is being looked up. */
	uint64_t suspect;   /* A dependent that needed the task at the first look, which did not wait for the store. */
};

int node_remove_now(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint32_t state)
{
	int rc = node_engine_remove(n, now, id, state);

	if (rc == 0)
		node_array_removed(n, now, id);
	return rc;
}

void node_remove_decline(struct dtss_node *n, struct node_request *r, int is_soon)
{
	OP_REMOVE(r).expiry->is_kept = 1;
	n->ops->needed.kept |= is_soon || OP_REMOVE(r).expiry->reason != EXPIRY_AGE;
	node_answer(n, r, 0, 0);
}

/* A group that no task waits for may be fed for ever, so it keeps a limited number of tasks for a limited time. */
static int removal_group_may_keep(const struct dtss_node *n, struct dtss_time now, const struct node_request *r)
{
	const struct node_removal *m = OP_REMOVE(r).removal;
	struct group_state group;
	const int exists = group_state_get(n->sched, m->group, &group) == 0;
	uint64_t count = 0;
	int64_t until_ns;

	for (uint32_t state = DTSS_TASK_SUCCEEDED; exists && state < DTSS_TASK_STATES; state++)
		count += group.counts[state];
	until_ns = OP_REMOVE(r).expiry->reason == EXPIRY_AGE ? node_retention_until(n, now, m->queue, m->state) :
							       now.wall_ns;
	return count <= OPEN_GROUP_TASKS_MAX && m->finished_ns >= until_ns - OPEN_GROUP_DELAY_NS_MAX;
}

static int removal_group_keeps(const struct dtss_node *n, struct dtss_time now, const struct node_request *r)
{
	const struct node_removal *m = OP_REMOVE(r).removal;
	struct group_state group;

	if (OP_REMOVE(r).expiry == NULL || OP_REMOVE(r).expiry->reason == EXPIRY_OVERFLOW || m->group == NULL ||
	    group_state_get(n->sched, m->group, &group) != 0)
		return 0;
	if (group.is_awaited || group.closed || !group.is_busy)
		return group.is_awaited || group.is_busy;
	return removal_group_may_keep(n, now, r);
}

static int removal_spares_chains(const struct node_request *r)
{
	return OP_REMOVE(r).expiry != NULL && OP_REMOVE(r).expiry->reason != EXPIRY_OVERFLOW;
}

static int removal_chain_keeps(const struct dtss_node *n, const struct node_request *r)
{
	const struct node_removal *m = OP_REMOVE(r).removal;

	for (size_t i = 0; removal_spares_chains(r) && i < m->name_count; i++)
		if (node_chains_have(n, m->names[i]))
			return 1;
	return 0;
}

static int removal_knows_dependents(struct dtss_node *n, struct dtss_time now, const struct node_request *r)
{
	if (n->ops->needed.state != NEEDED_KNOWN)
		return 0;
	return !removal_spares_chains(r) || node_needed_has_chains(n, now, OP_REMOVE(r).expiry);
}

static int removal_is_pruning(const struct node_request *r)
{
	return OP_REMOVE(r).expiry != NULL && OP_REMOVE(r).expiry->reason != EXPIRY_AGE &&
	       OP_REMOVE(r).expiry->rule == 0;
}

static int removal_is_guarded(struct dtss_node *n, const struct node_request *r, const struct dtss_task_view *task)
{
	const struct node_expiry *expiry = OP_REMOVE(r).expiry;

	if (removal_is_pruning(r))
		return node_prune_spares_guarded(n, task, expiry->bytes);
	return expiry != NULL && expiry->reason == EXPIRY_AGE && node_retention_guards(n, task);
}

/* The retry of a group repeats only its unsuccessful tasks, so such a task keeps the succeeded ones. */
static int removal_waits_for_retry(const struct dtss_node *n, struct dtss_time now, const struct node_request *r)
{
	const struct node_removal *m = OP_REMOVE(r).removal;

	if (OP_REMOVE(r).expiry == NULL || m->group == NULL || m->state != DTSS_TASK_SUCCEEDED)
		return 0;
	if (OP_REMOVE(r).expiry->reason == EXPIRY_AGE || (removal_is_pruning(r) && n->ops->prune.keeps_failures))
		return removal_group_may_keep(n, now, r);
	return 0;
}

static void removal_name(struct node_removal *m, uint64_t id)
{
	for (size_t i = 0; i < m->name_count; i++)
		if (m->names[i] == id)
			return;
	if (id == 0)
		return;
	m->name_count -= m->name_count == REMOVAL_NAMES_MAX;
	m->names[m->name_count++] = id;
}

static void removal_lineage(struct node_removal *m, const struct node_found *found)
{
	removal_name(m, found->links.first);
	removal_name(m, found->view->retry_of.v);
	removal_name(m, found->view->id.v);
}

/* try is the task or, for an index that is no retry itself, its array. */
static void removal_note_earlier(struct node_request *r, const struct dtss_task_view *try)
{
	struct node_removal *m = OP_REMOVE(r).removal;
	const struct node_expiry *expiry = OP_REMOVE(r).expiry;

	if (expiry != NULL && expiry->reason != EXPIRY_OVERFLOW && m->state == DTSS_TASK_SUCCEEDED && m->earlier == 0)
		m->earlier = try->retry_of.v;
}

static int removal_may_lead_to_result(const struct node_found *found)
{
	return found->view->state == DTSS_TASK_SUCCEEDED || found->links.successor != 0;
}

static run_read_done removal_run_read;

/* Returns 1 if the record of the task's run must be read first. A copy that needs no change may be outdated. */
static int removal_needs_run(const struct dtss_node *n, const struct node_request *r)
{
	const struct run_read *read = r->runs.read;

	if (!OP_REMOVE(r).removal->is_loss || read == NULL)
		return OP_REMOVE(r).removal->is_loss;
	return run_is_intact(read->run) && (run_has_changed(n, read->name, read->since) ||
					    (run_is_active(read->run) && run_find(n, read->name) == NULL));
}

/*
 * Safe to delete: the engine has released the task, and every possible dependent is known and has succeeded or been retried.
 * Either a user with the right to do so has named the task, or retention has selected it and its array, group and run have ended.
 * The run becomes incomplete in the same commit.
 */
static int removal_apply(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct node_removal *m = OP_REMOVE(r).removal;
	const struct dtss_run *run = m->is_loss ? r->runs.read->run : NULL;
	const int rc = node_remove_now(n, now, r->task, m->state);

	if (rc == 0 && removal_is_pruning(r) && m->state != DTSS_TASK_SUCCEEDED) {
		n->ops->prune.lost.tasks++;
		n->ops->prune.lost.last_task = r->task.v;
	}
	if (rc == 0 && m->mailbox != 0)
		node_mail_removed(n, now, m->mailbox);
	if (rc == 0 && m->run != NULL)
		run_note_change(n, m->run);
	if (rc == 0 && run_is_intact(run) && r->task.v >= run->id)
		n->torn |= run_set_flag(n, run, DTSS_RUN_INCOMPLETE) < 0;
	return rc;
}

/* The last check and the removal happen in one step, so no dependent can be submitted in between. */
static void removal_check(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_removal *m = OP_REMOVE(r).removal;
	int rc;

	if (m->heir != 0) {
		m->reads_heir = 1;
		r->task.v = m->heir;
		node_lookup(n, r);
		return;
	}
	if (m->earlier != 0 && n->ops->needed.state == NEEDED_KNOWN) {
		m->reads_earlier = 1;
		r->task.v = m->earlier;
		node_lookup(n, r); /* It waits for the store, because that try may just have been removed. */
		return;
	}
	for (size_t i = 0; n->ops->needed.state == NEEDED_KNOWN && i < m->name_count; i++) {
		m->name = m->names[i];
		r->task.v = node_needed_by(n, m->name);
		if (r->task.v != 0) {
			node_lookup_ask(n, r);
			return;
		}
	}
	if (removal_needs_run(n, r)) {
		run_read_record(n, now, r, m->run, removal_run_read);
		return;
	}
	r->task = m->id;
	r->retried = m->retried;
	m->id.v = 0; /* The next task that is found starts the removal again. */
	if (!removal_knows_dependents(n, now, r)) {
		node_queue_push(&n->ops->needed.waiting, r);
		n->dirty = 1;
	} else if (node_retried(n, r, r->task) || (m->array.v != 0 && node_retried(n, r, m->array))) {
		node_lookup(n, r);
	} else if (removal_group_keeps(n, now, r) || removal_chain_keeps(n, r)) {
		node_remove_decline(n, r, 1);
	} else {
		rc = r->keep.failed ? DTSS_E_NOMEM : removal_apply(n, now, r);
		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
	}
}

static void removal_run_read(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	(void)read;
	if (!node_once_begin(n, now, r, 1)) /* S30: another request may have begun during the read. */
		removal_check(n, now, r);
}

static void removal_array(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct node_found *found);

static void removal_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct node_found *found)
{
	const struct dtss_task_view *view = found->view;
	struct node_removal *m = OP_REMOVE(r).removal;
	struct record_links links;

	if (retry_links(n->sched, view->id, &links) || !dtss_task_state_terminal(view->state)) {
		int rc = node_remove_now(n, now, view->id, view->state); /* The engine says why it refuses. */

		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
		return;
	}
	if (removal_is_guarded(n, r, view)) {
		node_remove_decline(n, r, 0);
		return;
	}
	if (OP_REMOVE(r).expiry != NULL && (node_jobs_keep(n, now, r, found) || node_run_removal(n, now, r, view)))
		return;
	if (m == NULL)
		m = OP_REMOVE(r).removal = keep_take(&r->keep, sizeof *m);
	if (m == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	*m = (struct node_removal){ .id = view->id, .state = view->state, .retried = r->retried };
	m->run = keep_string(&r->keep, view->spec->array_of == 0 ? run_of_spec(n, view->spec) : NULL);
	m->finished_ns = view->finished_ns;
	m->queue = keep_string(&r->keep, access_queue(view->spec));
	m->group = keep_string(&r->keep, slot_label(view->spec, DTSS_LABEL_GROUP));
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	m->is_loss = m->run != NULL && OP_REMOVE(r).expiry == NULL && found->links.successor == 0;
	if (record_links(found->record->data, found->record->len).successor == 0) /* The retry of its array is none. */
		m->mailbox = node_mail_first(view, &found->links);
	removal_lineage(m, found);
	removal_note_earlier(r, view);
	if (removal_spares_chains(r) && found->links.streams.has_new_steps && view->state != DTSS_TASK_SUCCEEDED)
		m->heir = found->links.successor;
	if (OP_REMOVE(r).expiry == NULL && m->run == NULL && removal_may_lead_to_result(found))
		m->earlier = view->retry_of.v;
	if (OP_REMOVE(r).expiry != NULL && found->links.successor == 0 && group_is_final(view->spec))
		removal_name(m, node_needed_group(group_of(view->spec))); /* A user may remove it. */
	else if (removal_waits_for_retry(n, now, r))
		m->peers = node_needed_group(m->group);
	removal_name(m, m->peers);
	if (view->spec->array_of != 0) {
		m->own_array = view->spec->array_of;
		r->task.v = spec_array_origin(view->spec);
		node_lookup_ask(n, r);
	} else if (OP_REMOVE(r).expiry != NULL && view->spec->array != NULL) {
		removal_array(n, now, r, found); /* Readers reach the indices through the earlier tries. */
	} else {
		removal_check(n, now, r);
	}
}

/* Returns 1 if a limit on the number of tasks must spare a succeeded index, because its array has not succeeded. */
static int removal_limit_spares_index(const struct dtss_node *n, const struct node_request *r, uint32_t array_state)
{
	if (OP_REMOVE(r).expiry->reason != EXPIRY_LIMIT)
		return 0;
	if (OP_REMOVE(r).expiry->rule == 0 && !n->ops->prune.keeps_failures)
		return 0;
	return OP_REMOVE(r).removal->state == DTSS_TASK_SUCCEEDED && array_state != DTSS_TASK_SUCCEEDED;
}

/* Returns 1 if it has declined the removal. r->task is the latest try of the array; found is NULL if the store lacks it. */
static int removal_array_keeps(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct node_found *found)
{
	const struct node_removal *m = OP_REMOVE(r).removal;
	const uint32_t state = found != NULL ? found->view->state : m->state;
	const int64_t own_ns = node_retention_until(n, now, m->queue, m->state);
	const int64_t array_ns = node_retention_until(n, now, m->queue, state);
	const int64_t until_ns = state != DTSS_TASK_SUCCEEDED && array_ns < own_ns ? array_ns : own_ns;
	struct record_links links;
	const int is_live = retry_links(n->sched, r->task, &links) ||
			    (found != NULL && !dtss_task_state_terminal(found->view->state));
	int64_t ended_ns = INT64_MIN;

	if (is_live)
		ended_ns = now.wall_ns;
	else if (found != NULL)
		ended_ns = found->view->finished_ns;
	OP_REMOVE(r).removal->array = r->task;
	if (!is_live && removal_limit_spares_index(n, r, state)) {
		OP_REMOVE(r).expiry->is_kept = 1; /* This may last for weeks, so it does not hasten the next pass. */
		node_answer(n, r, 0, 0);
		return 1;
	}
	if (OP_REMOVE(r).expiry->reason == EXPIRY_OVERFLOW ||
	    (!is_live && (OP_REMOVE(r).expiry->reason == EXPIRY_LIMIT || ended_ns < until_ns)))
		return 0;
	node_remove_decline(n, r, ended_ns < until_ns + EXPIRY_SOON_NS);
	return 1;
}

static void removal_array(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct node_found *found)
{
	dtss_task_id next = retry_newest(n->sched, r->task);

	if (found != NULL && r->task.v == OP_REMOVE(r).removal->own_array)
		removal_note_earlier(r, found->view);
	if (found != NULL)
		removal_lineage(OP_REMOVE(r).removal, found);
	else
		removal_name(OP_REMOVE(r).removal, r->task.v);
	if (found != NULL && found->links.successor > r->task.v)
		next.v = found->links.successor;
	if (next.v != r->task.v) {
		r->task = next;
		node_lookup_ask(n, r);
	} else if (OP_REMOVE(r).expiry == NULL || !removal_array_keeps(n, now, r, found)) {
		removal_check(n, now, r);
	}
}

static void removal_refuse(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *dependent)
{
	char expected[sizeof r->expected];
	unsigned long long id = dependent->id.v;

	(void)snprintf(
		expected, sizeof expected,
		dtss_task_state_terminal(dependent->state) ?
			"task %llu (%s) depends on task %llu and could not be retried without it; remove task %llu first" :
			"task %llu (%s) needs task %llu; wait until task %llu succeeds, or cancel and remove it",
		id, dtss_task_state_name(dependent->state), (unsigned long long)OP_REMOVE(r).removal->id.v, id);
	if (!dtss_principal_may_task(r->principal, DTSS_RIGHT_READ, dependent))
		(void)snprintf(expected, sizeof expected, "a task of another owner needs task %llu; ask an operator",
			       (unsigned long long)OP_REMOVE(r).removal->id.v);
	node_answer_error(n, r, DTSS_E_CONFLICT, "dependents", expected);
}

static void removal_dependent(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct node_found *found)
{
	struct node_removal *m = OP_REMOVE(r).removal;
	int needs = found == NULL || (found->view->state != DTSS_TASK_SUCCEEDED && found->links.successor == 0);

	if (needs && m->suspect != r->task.v) { /* Its submission, retry or removal may not be stored yet. */
		m->suspect = r->task.v;
		node_lookup(n, r);
	} else if (needs && found != NULL && m->name == m->peers) {
		node_remove_decline(n, r, 0);
	} else if (needs && found != NULL) {
		removal_refuse(n, r, found->view);
	} else {
		node_needed_drop(n, m->name, r->task.v);
		removal_check(n, now, r);
	}
}

static void removal_refuse_retry(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *earlier)
{
	char expected[sizeof r->expected];
	const unsigned long long id = earlier->id.v;

	(void)snprintf(expected, sizeof expected,
		       "task %llu would report its older result without its retry, task %llu; remove task %llu first",
		       id, (unsigned long long)OP_REMOVE(r).removal->id.v, id);
	node_answer_error(n, r, DTSS_E_CONFLICT, "dependents", expected);
}

static void removal_earlier(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct node_found *found)
{
	struct node_removal *m = OP_REMOVE(r).removal;

	if (found != NULL && OP_REMOVE(r).expiry != NULL) {
		const struct dtss_task_view *try = found->view;
		const int64_t until_ns = node_retention_until(n, now, access_queue(try->spec), try->state);

		node_remove_decline(n, r, try->finished_ns < until_ns + EXPIRY_SOON_NS);
		return;
	}
	if (found != NULL && found->view->state == DTSS_TASK_SUCCEEDED) {
		removal_refuse_retry(n, r, found->view);
		return;
	}
	m->earlier = found != NULL && found->view->retry_of.v < m->earlier ? found->view->retry_of.v : 0;
	m->reads_earlier = 0;
	removal_check(n, now, r);
}

static void removal_heir(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct node_found *found)
{
	struct node_removal *m = OP_REMOVE(r).removal;

	if (found != NULL && found->view->state != DTSS_TASK_SUCCEEDED) {
		node_remove_decline(n, r, 0);
		return;
	}
	m->heir = 0;
	m->reads_heir = 0;
	removal_check(n, now, r);
}

int node_remove_found(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct node_found *found)
{
	const struct node_removal *m = r->answer.type == DTSS_REQUEST_REMOVE ? OP_REMOVE(r).removal : NULL;

	if (m != NULL && m->reads_heir)
		removal_heir(n, now, r, found);
	else if (m != NULL && m->reads_earlier)
		removal_earlier(n, now, r, found);
	else if (m != NULL && m->id.v != 0)
		(m->name != 0 ? removal_dependent : removal_array)(n, now, r, found);
	else if (found != NULL)
		removal_begin(n, now, r, found);
	else
		return 0;
	return 1;
}

int node_remove_expired(struct dtss_node *n, dtss_task_id id, struct node_expiry expiry)
{
	struct node_request *r = node_request_new(n, 0, DTSS_REQUEST_REMOVE);

	if (r == NULL)
		return DTSS_E_NOMEM;
	r->waited = NODE_GIVEN_UP;
	OP_REMOVE(r).expiry = keep_bytes(&r->keep, &expiry, sizeof expiry);
	r->cleanup = node_needed_answered;
	r->task = id;
	n->ops->needed.expiring++;
	if (OP_REMOVE(r).expiry != NULL)
		node_lookup(n, r);
	else
		node_answer(n, r, DTSS_E_NOMEM, 0);
	return 0;
}
