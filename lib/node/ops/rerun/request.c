/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/size.h"
#include "codec/task/warning.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/rerun/rerun.h"
#include "node/ops/task/attempt_rights.h"

/* The RUNS request. */

#define RUNS_CANCEL_MAX 10000 /* tasks that one request cancels */
#define RUNS_CANCEL_SLICE 256 /* tasks that one step cancels, unless a run has more */
#define RUNS_CANCEL_COST 12   /* The records of a run cost as much as so many tasks. */
#define RUNS_TRIES_MAX 20000  /* A page ends early once so many tries have been read to assess its runs. */
#define RUNS_RERUN_FLAGS                                                                                               \
	(DTSS_RERUN_FAILED | DTSS_RERUN_LATEST | DTSS_RERUN_DRY | DTSS_RERUN_STRICT | DTSS_RERUN_STALE |               \
	 DTSS_RERUN_UPSTREAM)
#define RUNS_STATES ((1U << DTSS_RUN_STATE_END) - (1U << DTSS_RUN_QUEUED))

static void runs_answer(struct dtss_node *n, struct node_request *r, struct dtss_run_page page)
{
	for (size_t i = 0; i < page.count && (n->cells == NULL || !n->ops->cells->is_lookup(r)); i++)
		((struct dtss_run *)page.runs[i])->flags &= RUN_PUBLIC_FLAGS; /* It is the request's own copy. */
	page.size = sizeof page;
	r->answer.u.runs = keep_bytes(&r->keep, &page, sizeof page);
	node_answer(n, r, 0, node_engine_seq(n));
}

static void runs_hide_values(const struct dtss_parameter *parameters, size_t count)
{
	for (size_t i = 0; parameters != NULL && i < count; i++)
		((struct dtss_parameter *)parameters)[i].value = ""; /* They are a copy in the request's arena. */
}

/* The record has the flag for a warning in any try, so the tries must be read if one may have been replaced. */
static int runs_doubts_warnings(const struct dtss_run *run)
{
	return run->flags & DTSS_RUN_WARNINGS && !(run->flags & (DTSS_RUN_REMOVED | DTSS_RUN_INCOMPLETE)) &&
	       (run->tries > 1 || run->flags & DTSS_RUN_UNVERIFIED);
}

/* Clears the flag in the response if no task has a warning. A mark, or a try of only some indices, replaces no warning. */
static void runs_drop_old_warnings(const struct run_read *read)
{
	if (!runs_doubts_warnings(read->run) || read->is_cut)
		return;
	for (size_t i = 0; i < read->history->count; i++)
		for (const struct run_try *try = read->history->tasks[i].newest; try != NULL; try = try->earlier) {
			const struct dtss_task_spec *spec = try->view->spec;

			if (warnings_of_task(try->view, keep_links(try->view)) != 0 &&
			    !(spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_TASK_WARNINGS)))
				return;
			if (spec->array_of == 0 && !run_is_partial_array(spec) && !slot_label(spec, DTSS_LABEL_MARKED))
				break;
		}
	read->run->flags &= ~(uint32_t)DTSS_RUN_WARNINGS;
}

static node_resume runs_listed;

/* The last run of a page still has half of the chain's limit for itself. */
static int runs_page_is_full(const struct run_list *l, const struct run_chain *chain)
{
	return l->try_count + (chain != NULL ? chain->try_count : 0) > RUNS_TRIES_MAX ||
	       (chain != NULL && chain->waits > RUN_CHAIN_MAX / 2);
}

static void runs_one_assessed(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	struct run_list *l = r->runs.list;

	runs_drop_old_warnings(read);
	if (read->run->stale_count > 0 || !(l->query.flags & DTSS_RERUN_STALE))
		l->runs[l->kept++] = read->run;
	l->try_count += read->try_count;
	if (++l->assessed < l->page.count && runs_page_is_full(l, read->history->chain)) {
		l->page.count = l->assessed;
		l->page.next_ns = read->run->scheduled_ns;
		l->page.next = read->run->id;
	}
	runs_listed(n, now, r, NULL);
}

static void runs_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	const int is_lookup = n->cells != NULL && n->ops->cells->is_lookup(r);
	struct run_list *l = r->runs.list;
	struct run_chain *chain = r->runs.read != NULL ? r->runs.read->history->chain : NULL;
	struct run_read *read;

	(void)done;
	if (l->has_hidden && !is_lookup && rights_are_capped(n, r->principal)) {
		(void)rights_deny(n, r, "list the runs of other owners");
		return;
	}
	while (l->assessed < l->page.count && (is_lookup || !(l->runs[l->assessed]->flags & RUN_MAY_BE_STALE ||
							      runs_doubts_warnings(l->runs[l->assessed]))))
		l->runs[l->kept++] = l->runs[l->assessed++];
	if (l->assessed < l->page.count && (read = keep_take(&r->keep, sizeof *read)) != NULL) {
		read->run = (struct dtss_run *)l->runs[l->assessed]; /* the request's own copy */
		read->name = read->run->name;
		read->reads_engine = 1;
		run_assess_chain(n, now, r, read, runs_doubts_warnings(read->run),
				 chain != NULL ? chain : run_chain_new(&r->keep, read->run), runs_one_assessed);
		return;
	}
	l->page.count = l->kept;
	runs_answer(n, r, l->page);
}

static void runs_assessed(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	(void)now;
	runs_drop_old_warnings(read);
	runs_answer(n, r, (struct dtss_run_page){ .runs = (const struct dtss_run *const *)&read->run, .count = 1 });
}

static void runs_found(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read)
{
	if (read->run == NULL || !run_is_visible(r->principal, read->run)) {
		node_answer_error(n, r, DTSS_E_NOT_FOUND, "run", "there is no run with this name");
		return;
	}
	if (!run_shows_values(r->principal, read->run->owner))
		runs_hide_values(read->run->parameters, read->run->parameter_count);
	read->reads_engine = 1;
	run_assess_chain(n, now, r, read, runs_doubts_warnings(read->run), run_chain_new(&r->keep, read->run),
			 runs_assessed);
}

static void runs_definition(struct dtss_node *n, struct node_request *r, const struct node_schedule *one)
{
	struct dtss_workflow *workflow = (struct dtss_workflow *)workflow_description(n, &r->keep, one);

	/* A reader of the owner needs them for a dry run. It cannot see the schedules of other owners. */
	if (workflow != NULL && !run_shows_values(r->principal, one->plan.def.task->owner) &&
	    !access_reads_owner(r->principal)) {
		workflow->source = NULL;
		runs_hide_values(workflow->parameters, workflow->parameter_count);
	}
	runs_answer(n, r, (struct dtss_run_page){ .version = workflow_version(one), .workflow = workflow });
}

/* ---- stopping a backfill ---- */

struct run_stop {
	const char *schedule;
	uint64_t before; /* the ID below which single tasks are left; 0: the runs are next */
	uint64_t cancelled, tasks;
};

/*
 * Looks at up to max tasks of the query, and advances its cursor, which becomes 0 at the end. Returns the number of tasks that
 * it has cancelled, or an error. A run that has started still needs its final tasks.
 */
static int runs_cancel(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
		       struct dtss_task_query *q, size_t max, int spares_finals)
{
	struct find f = find_begin(q);
	struct dtss_task_view view;
	struct spot spot;
	int rc = 0, count = 0;

	while (rc >= 0 && f.more && max > 0) {
		if (find_spots(n->sched, &f, &spot, 1) == 0 ||
		    (rc = dtss_sched_task_get(n->sched, (dtss_task_id){ spot.id }, &view)) < 0)
			continue;
		max--;
		if (view.spec->array_of != 0 || !access_same_owner(view.spec, one->plan.def.task))
			continue;
		if (spares_finals && group_is_final(view.spec))
			continue;
		if (q->group == NULL && workflow_run_of_label(view.spec) != 0)
			continue;
		rc = node_engine_cancel(n, now, view.id, NULL);
		count++;
	}
	q->after = f.more ? f.at.id : 0;
	return rc < 0 ? rc : count;
}

/* The last tasks and runs go first, so that none of them starts between two slices. Returns 1 if more may be left, 0, or an error. */
static int runs_stop_slice(struct dtss_node *n, struct dtss_time now, struct run_stop *stop,
			   const struct node_schedule *one)
{
	const struct dtss_schedule *def = &one->plan.def;
	const struct dtss_task_filter filter = schedule_unfinished(backlog_label(BACKLOG_BACKFILL), def->name);
	const struct node_run *first = run_line(n, def->name, def->task->owner);
	struct dtss_task_query q = query_of(&filter);
	int rc = 0, cost;

	q.order = DTSS_ORDER_NEWEST;
	q.after = stop->before;
	if (q.after != 0 && (rc = runs_cancel(n, now, one, &q, RUNS_CANCEL_SLICE, 0)) < 0)
		return rc;
	stop->before = q.after;
	stop->cancelled += (uint64_t)rc;
	stop->tasks += (uint64_t)rc;
	cost = stop->before != 0 ? RUNS_CANCEL_SLICE : rc;
	for (const struct node_run *entry = first != NULL ? first->prev : NULL;
	     entry != NULL && cost < RUNS_CANCEL_SLICE; entry = entry != first ? entry->prev : NULL) {
		const struct dtss_run *run = &entry->record.run;

		if (run->trigger != DTSS_TRIGGER_BACKFILL || run->tries > 1)
			continue;
		q = (struct dtss_task_query){ .states = filter.states, .group = run->name };
		rc = runs_cancel(n, now, one, &q, SIZE_MAX, run->state == DTSS_RUN_RUNNING);
		if (rc < 0)
			return rc;
		stop->cancelled += rc > 0;
		stop->tasks += (uint64_t)rc;
		cost += rc > 0 ? rc + RUNS_CANCEL_COST : 0;
	}
	return cost >= RUNS_CANCEL_SLICE;
}

static node_resume runs_stop_backfill;

/* Each slice waits for the commit of the one before, and then for a step of its own. */
static void runs_stop_later(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	(void)now, (void)done;
	r->resume = runs_stop_backfill;
	node_queue_push(&n->later, r);
}

static void runs_stop_backfill(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct dtss_store_done *done)
{
	struct run_stop *stop = r->runs.stop;
	const struct node_schedule *one = schedule_find(n, stop->schedule, &(size_t){ 0 });
	const int is_visible = one != NULL &&
			       dtss_principal_may_schedule(r->principal, DTSS_RIGHT_READ, &one->plan.def);
	int rc = 0;

	if (n->quiet)
		rc = DTSS_E_NOSPC;
	else if (is_visible)
		rc = runs_stop_slice(n, now, stop, one);
	r->seq = node_engine_seq(n);
	if (rc < 0)
		node_answer(n, r, rc, 0);
	else if (!is_visible)
		schedule_missing(n, r);
	else if (rc == 0 || stop->tasks >= RUNS_CANCEL_MAX)
		runs_answer(n, r, (struct dtss_run_page){ .cancelled = stop->cancelled, .next = (uint64_t)rc });
	else if (!node_hold_unless_stored(n, r, runs_stop_later))
		runs_stop_later(n, now, r, done);
}

/* ---- the request ---- */

static int runs_is_name(const char *name)
{
	return name == NULL || (name[0] != '\0' && strlen(name) <= DTSS_NAME_LEN_MAX);
}

static uint32_t runs_allowed_flags(uint32_t op)
{
	switch (op) {
	case DTSS_RUNS_RERUN:
		return RUNS_RERUN_FLAGS;
	case DTSS_RUNS_LIST:
		return DTSS_RERUN_STALE;
	default:
		return 0;
	}
}

/* Returns the member that does not fit the operation, or NULL. */
static const char *runs_misfit(const struct node_request *r, const struct dtss_run_request *q)
{
	const int is_rerun = q->op == DTSS_RUNS_RERUN,
		  has_range = q->op == DTSS_RUNS_LIST || (is_rerun && q->name == NULL);

	if (q->op < DTSS_RUNS_LIST || q->op > DTSS_RUNS_DEFINITION)
		return "op";
	if (!runs_is_name(q->name) || (q->op == DTSS_RUNS_GET ? q->name == NULL : q->name != NULL && !is_rerun))
		return "name";
	if (!runs_is_name(q->schedule) || (q->op != DTSS_RUNS_LIST && (q->name == NULL) == (q->schedule == NULL)))
		return "schedule";
	if (q->flags & ~runs_allowed_flags(q->op))
		return "flags";
	if (q->flags & DTSS_RERUN_UPSTREAM && !(q->flags & DTSS_RERUN_STALE))
		return "upstream";
	if (q->allow & ~(is_rerun ? WARNINGS_KNOWN : 0))
		return "allow";
	if (!runs_is_name(q->task) ||
	    (q->task != NULL && (!is_rerun || q->flags & (DTSS_RERUN_FAILED | DTSS_RERUN_STALE))))
		return "task";
	if (q->states & ~(has_range ? RUNS_STATES : 0))
		return "state";
	if (has_range ? q->to_ns != 0 && q->to_ns <= q->from_ns : q->from_ns != 0 || q->to_ns != 0)
		return "to";
	if (q->op == DTSS_RUNS_LIST ? q->limit < 1 || q->limit > DTSS_LIST_MAX : q->limit != 0 || q->after != 0)
		return "limit";
	return r->workflow != NULL && (!is_rerun || r->workflow->name != NULL || r->workflow->source != NULL) ?
		       "workflow" :
		       NULL;
}

static const char *runs_expected(const char *misfit, const struct dtss_run_request *q)
{
	if (strcmp(misfit, "to") == 0)
		return "a time after from, in a list or a rerun of a schedule";
	if (strcmp(misfit, "upstream") == 0)
		return "this option only together with stale";
	if (strcmp(misfit, "task") == 0) /* A problem with this field is a whole sentence. */
		return "a task name has 1 to 255 bytes, and applies only to a rerun that does not select the failed tasks";
	if ((strcmp(misfit, "name") == 0 && !runs_is_name(q->name)) ||
	    (strcmp(misfit, "schedule") == 0 && !runs_is_name(q->schedule)))
		return "a name of 1 to 255 bytes";
	return "a valid value that applies to this operation";
}

static void runs_of_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct dtss_run_request *q)
{
	const struct run_stop stop = { .schedule = keep_string(&r->keep, q->schedule), .before = UINT64_MAX };
	size_t at;
	const struct node_schedule *one = schedule_find(n, q->schedule, &at);

	if (one == NULL || !dtss_principal_may_schedule(r->principal, DTSS_RIGHT_READ, &one->plan.def))
		schedule_missing(n, r);
	else if (q->op == DTSS_RUNS_DEFINITION)
		runs_definition(n, r, one);
	else if ((r->runs.stop = keep_bytes(&r->keep, &stop, sizeof stop)) == NULL)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		runs_stop_backfill(n, now, r, NULL);
}

void node_op_runs(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_run_request q = { 0 };
	const char *misfit = request->u.runs != NULL && size_import(&q, sizeof q, request->u.runs) == 0 ?
				     runs_misfit(r, &q) :
				     "runs";
	const int writes = misfit == NULL && (q.op == DTSS_RUNS_RERUN || q.op == DTSS_RUNS_STOP_BACKFILL);

	if (misfit != NULL) {
		node_answer_invalid(n, r, misfit, runs_expected(misfit, &q));
		return;
	}
	if (q.op != DTSS_RUNS_RERUN || q.flags & DTSS_RERUN_DRY)
		r->once = NULL;
	if (writes && r->principal != NULL && r->principal->role == DTSS_ROLE_READER)
		(void)node_deny_role(n, r, "admin, operator or submitter to change runs");
	else if (writes && n->quiet)
		node_answer(n, r, DTSS_E_NOSPC, 0);
	else if (node_runs_refuse(n, r))
		return;
	else if (q.op == DTSS_RUNS_LIST)
		run_list(n, r, &q, 0, runs_listed);
	else if (q.op == DTSS_RUNS_GET)
		run_read_record(n, now, r, q.name, runs_found);
	else if (q.op == DTSS_RUNS_RERUN)
		run_rerun(n, now, r, &q);
	else
		runs_of_schedule(n, now, r, &q);
}
