/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/scope.h"
#include "cron/cron.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/schedule/schedule_history.h"
#include "node/ops/task/admission.h"

/*
 * A schedule is run by hand. S17: a past slot gets a task only if it has none, which the labels of the tasks tell:
 *
 *	the schedule is past it ──► the engine has none ──► all is stored ──► history has none ──► submit
 *	          ▲                                                                  │
 *	          └───────────── another request fired that slot meanwhile ──────────┘
 *
 * A time whose run may have been removed is refused; see schedule_history.h.
 * The schedule itself comes back to a slot only when the clock is set back, and then the search begins again, too.
 */
#define FIRE_PAGE 100 /* tasks of history that one step looks at */

struct node_fire {
	char name[DTSS_NAME_LEN_MAX + 1];
	char slot[SLOT_TEXT_MAX];
	uint64_t owner; /* of the schedule, as a hash */
	int64_t slot_ns;
	int64_t replaced_ns; /* Finished runs that were created until then have been replaced in another cell. */
	uint64_t after;      /* history was searched up to this id */
	int has_runs;        /* 1: the runs of workflows have records, which are searched last. */
	int outdated;        /* 1: the slot may have got a task since the search began */
	int may_repeat; /* 1: the request is forced, or the time's earlier run is stored and was cancelled or replaced. */
	int is_counting;    /* 1: the search has ended, and the census has begun. */
	int counts_records; /* 1: the census counts the records of workflow runs, which outlast their tasks. */
	struct census census;
	const uint64_t
		*counted; /* the tasks that the census found in the engine and history has yet to pass, ascending */
	size_t counted_left;
};

static node_resume schedule_fire_resume;

/* By hand, whatever the time: its slot is now, but never one of the schedule's, which fall on whole seconds. */
int64_t slot_by_hand(int64_t wall_ns)
{
	int64_t ms = wall_ns / (int64_t)NS_PER_MS;

	return (ms % 1000 != 0 ? ms : ms - 1) * (int64_t)NS_PER_MS;
}

static void fires_outdate(const struct node_queue *queue, int64_t slot_ns)
{
	for (struct node_request *r = queue->head; r != NULL; r = r->next) {
		struct node_fire *fire = r->answer.type == DTSS_REQUEST_SCHEDULE ? OP_FIRE(r) : NULL;

		if (fire != NULL && (slot_ns == 0 || fire->slot_ns == slot_ns))
			fire->outdated = 1;
	}
}

void schedule_fires_outdate(struct dtss_node *n, int64_t slot_ns)
{
	fires_outdate(&n->held, slot_ns);
	fires_outdate(&n->asked, slot_ns);
	fires_outdate(&n->later, slot_ns);
}

/* Returns 1 if it has refused the request. Otherwise ret_run has the parameters, if the request overrides any. */
static int fire_check(struct dtss_node *n, struct node_request *r, const struct node_schedule *one,
		      struct dtss_run *ret_run)
{
	const struct dtss_workflow *workflow = r->workflow != NULL ? workflow_description(n, &r->keep, one) : NULL;

	if (plan_needs_file(&one->plan.def)) {
		node_answer_invalid(n, r, "name",
				    "a schedule that can run without a file, but this one uses {} for a file path");
	} else if (schedule_must_keep_count(n, one)) {
		node_answer_error(n, r, DTSS_E_STATE, "name",
				  "a schedule whose agent has checked for lost files since the restore; start that "
				  "agent, or edit the schedule if it is gone");
	} else if (node_store_is_full(n)) {
		node_answer_full(n, r, DTSS_E_FULL);
	} else if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
	} else {
		*ret_run = (struct dtss_run){ .parameters = workflow != NULL ? workflow->parameters : NULL,
					      .parameter_count = workflow != NULL ? workflow->parameter_count : 0 };
		return r->workflow != NULL && (node_runs_refuse(n, r) || run_override(n, r, ret_run, r->workflow));
	}
	return 1;
}

static int fire_each(struct dtss_node *n, struct dtss_time now, struct node_schedule *one,
		     const struct schedule_run *run)
{
	int rc = schedule_settle(n, now, one); /* Another slot may be under way. */

	if (rc != 0)
		return rc;
	one->slots.each_ns = run->slot_ns;
	one->slots.each_after[0] = '\0';
	one->each_in_order_ns = run->in_order ? run->slot_ns : 0;
	rc = schedule_settle(n, now, one);
	one->each_in_order_ns = 0;
	n->torn |= rc != 0; /* P12: a request that fails must not run on some of the workers, now or later. */
	return rc;
}

/* Returns 1 if the new run must wait until the schedule's earlier runs have finished. */
static int fire_takes_turns(struct dtss_node *n, struct node_schedule *one, int is_past, int is_run)
{
	if (one->plan.def.overlap == DTSS_OVERLAP_ALLOW)
		return 0;
	return is_past || is_run || one->plan.def.each != NULL || schedule_has_unfinished_run(n, one);
}

static void fire_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at, int64_t slot_ns)
{
	struct node_schedule *one = n->ops->schedules.names[at];
	const struct dtss_schedule *def = &one->plan.def;
	const int is_past = OP_FIRE(r) != NULL, is_run = def->task_count > 0 && node_runs_ready(n);
	const struct slots before = one->slots;
	struct dtss_run overridden;
	const struct schedule_run run = { .slot_ns = slot_ns,
					  .in_order = fire_takes_turns(n, one, is_past, is_run),
					  .backlog = is_past ? BACKLOG_BACKFILL : BACKLOG_NONE,
					  .trigger = is_past ? DTSS_TRIGGER_BACKFILL : DTSS_TRIGGER_MANUAL,
					  .overridden = r->workflow != NULL ? &overridden : NULL };
	dtss_task_id fired;
	int rc;

	if (fire_check(n, r, one, &overridden) || node_admit_refuse_run(n, r, r->principal, def, 0))
		return;
	one->admitted_ns = slot_ns;
	rc = def->each == NULL ? schedule_submit(n, now, one, &run) : fire_each(n, now, one, &run);
	one->admitted_ns = 0;
	if (is_run && !is_past && def->overlap == DTSS_OVERLAP_CANCEL)
		schedule_cancel_others(n, now, one, before.runs);
	fired.v = one->slots.last_task;
	if (one->slots.last_ns < before.last_ns) { /* The last run is the one with the latest scheduled time. */
		one->slots.last_ns = before.last_ns;
		one->slots.last_task = before.last_task;
	}
	if (rc == 0) {
		rc = schedule_save(n, now, one);
		n->torn |= rc != 0;
	}
	if (rc != 0) {
		node_answer_engine(n, r, rc, 0);
		return;
	}
	schedule_view(n, now, r, at, 1);
	if (r->answer.u.schedules.views != NULL) /* The response names what it has started. */
		((struct dtss_schedule_view *)r->answer.u.schedules.views)->last_task = fired;
	node_answer_engine(n, r, 0, node_engine_seq(n));
}

/* ---- the search for a task of the slot ---- */

static struct dtss_task_filter fire_filter(const struct node_fire *fire)
{
	return (struct dtss_task_filter){ .limit = FIRE_PAGE,
					  .after = fire->after,
					  .label_name = fire->is_counting ? SLOT_LABEL_SCHEDULE : SLOT_LABEL,
					  .label_value = fire->is_counting ? fire->name : fire->slot };
}

static void fire_count_task(struct node_fire *fire, const struct dtss_task_view *view)
{
	const char *slot = slot_label(view->spec, SLOT_LABEL);
	const int is_first_try = view->retry_of.v == 0 && view->spec->array_of == 0;
	const uint64_t run = workflow_run_of_label(view->spec);
	int64_t slot_ns;

	if (slot == NULL || !slot_parse(slot, &slot_ns) || scope_hash(view->spec->owner) != fire->owner)
		return;
	if (run != 0 ? run == view->id.v : is_first_try)
		census_count(&fire->census, view->id.v, view->created_ns, slot_ns);
}

/* A task may move from the engine to the history during the census, and must not count twice. */
static void fire_count_finished(struct node_fire *fire, const struct dtss_task_view *view)
{
	for (; fire->counted_left > 0 && *fire->counted < view->id.v; fire->counted_left--)
		fire->counted++;
	if (fire->counted_left == 0 || *fire->counted != view->id.v)
		fire_count_task(fire, view);
}

/* Returns 0 or DTSS_E_NOMEM. */
static int fire_count_engine(struct dtss_node *n, struct node_request *r)
{
	struct node_fire *fire = OP_FIRE(r);
	struct dtss_task_filter filter = fire_filter(fire);
	struct dtss_task_view view;
	size_t count = 0;
	uint64_t *ids;
	int rc;

	for (; (rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0; filter.after = view.id.v)
		count++;
	fire->counted = ids = keep_array(&r->keep, count + 1, sizeof *ids);
	if (rc != DTSS_E_NOT_FOUND || ids == NULL)
		return DTSS_E_NOMEM;
	for (filter.after = 0; fire->counted_left < count; filter.after = view.id.v) {
		if (dtss_sched_task_next(n->sched, &filter, &view) != 0)
			return DTSS_E_NOMEM;
		fire_count_task(fire, &view);
		ids[fire->counted_left++] = view.id.v;
	}
	return 0;
}

static void fire_count_run(struct node_request *r, const struct dtss_run *run)
{
	if (scope_hash(run->owner) == OP_FIRE(r)->owner)
		census_count(&OP_FIRE(r)->census, run->id, run->created_ns, run->scheduled_ns);
}

/* Of a task that has the slot: DTSS_E_CONFLICT, which the answer explains, if it has the schedule too. */
static int fire_compare(struct node_request *r, const struct dtss_task_view *view)
{
	const char *name = slot_label(view->spec, SLOT_LABEL_SCHEDULE);
	char expected[80];
	struct dtss_problem problem = { "slot", expected, 0 };

	if (name == NULL || strcmp(name, OP_FIRE(r)->name) != 0 || scope_hash(view->spec->owner) != OP_FIRE(r)->owner)
		return 0;
	if (OP_FIRE(r)->has_runs && workflow_run_of_label(view->spec) != 0)
		return 0; /* The record of its run decides. */
	if (view->state == DTSS_TASK_CANCELLED && workflow_run_of_label(view->spec) == 0 &&
	    slot_label(view->spec, backlog_label(BACKLOG_BACKFILL)) != NULL) {
		OP_FIRE(r)->may_repeat = 1;
		return 0;
	}
	snprintf(expected, sizeof expected, "a scheduled time that has no task yet, but it has task %llu",
		 (unsigned long long)view->id.v);
	node_answer_words(r, &problem);
	return DTSS_E_CONFLICT;
}

static int fire_search_engine(struct dtss_node *n, struct node_request *r)
{
	struct dtss_task_filter filter = fire_filter(OP_FIRE(r));
	struct dtss_task_view view;
	int rc;

	while ((rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0 && (rc = fire_compare(r, &view)) == 0)
		filter.after = view.id.v;
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

static int fire_search_page(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	struct dtss_task_view *view;
	size_t at, used = 0;
	int rc = done->result;

	for (at = 0; rc == 0 && at < done->u.rows.count; at += used) {
		rc = dtss_task_view_decode(done->u.rows.records + at, done->u.rows.count - at, &n->mem, &view, &used);
		if (rc < 0)
			return rc;
		if (OP_FIRE(r)->is_counting)
			fire_count_finished(OP_FIRE(r), view);
		else
			rc = fire_compare(r, view);
		dtss_task_view_free(view, &n->mem);
	}
	if (rc == 0 && done->u.rows.next != 0 && done->u.rows.next <= OP_FIRE(r)->after)
		return DTSS_E_CORRUPT; /* A page that goes back would be asked for again and again. */
	return rc;
}

static void fire_ask(struct dtss_node *n, struct node_request *r)
{
	struct dtss_store_op op = { .type = DTSS_STORE_LIST };

	op.u.list = fire_filter(OP_FIRE(r));
	node_store_ask(n, r, &op, schedule_fire_resume);
}

/* A slot that has come may still wait: for its splay, for its turn, or for an earlier task. */
static int fire_is_early(const struct node_schedule *one, int64_t slot_ns, int64_t wall_ns)
{
	const struct timetable t = schedule_timetable(one);

	return slot_ns > wall_ns || slot_ns == one->slots.queued_ns ||
	       slot_ns >= timetable_next(&t, one->slots.decided_ns);
}

static void fire_search(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_schedule *one)
{
	int rc = schedule_settle(n, now, one);

	OP_FIRE(r)->after = 0;
	OP_FIRE(r)->outdated = 0;
	OP_FIRE(r)->is_counting = 0;
	OP_FIRE(r)->has_runs = node_runs_ready(n);
	if (rc == 0)
		rc = fire_search_engine(n, r);
	if (rc != 0)
		node_answer(n, r, rc, node_engine_seq(n));
	else if (fire_is_early(one, OP_FIRE(r)->slot_ns, now.wall_ns))
		node_answer_error(n, r, DTSS_E_STATE, "slot",
				  "a time in the past that the schedule will not run automatically");
	else if (node_engine_seq(n) > n->stored)
		node_hold(n, r, schedule_fire_resume);
	else
		fire_ask(n, r);
}

static void fire_count(struct dtss_node *n, struct node_request *r, const struct node_schedule *one)
{
	struct node_fire *fire = OP_FIRE(r);

	fire->census = census_begin(n, one, fire->slot_ns);
	fire->is_counting = 1;
	fire->counts_records = one->plan.def.task_count > 0 && fire->has_runs;
	fire->after = 0;
	fire->counted_left = 0;
	if (!fire->counts_records && fire_count_engine(n, r) != 0) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	r->resume = schedule_fire_resume;
	if (!node_hold_unless_stored(n, r, schedule_fire_resume))
		node_queue_push(&n->later, r);
}

/* The time has no stored run. */
static void fire_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at)
{
	struct node_schedule *one = n->ops->schedules.names[at];
	const struct node_fire *fire = OP_FIRE(r);
	enum history history = HISTORY_NO_RUN;

	if (fire->is_counting)
		history = census_end(&fire->census, one);
	else if (!fire->may_repeat)
		history = history_of(n, one, fire->slot_ns);
	if (history == HISTORY_NEEDS_CENSUS) {
		fire_count(n, r, one);
	} else if (history == HISTORY_UNKNOWN) {
		node_answer_because(n, r, DTSS_E_STATE, DTSS_REASON_HISTORY_UNKNOWN, "slot",
				    "a time that is known to have had no run, but earlier runs were removed from the "
				    "history or have another owner; to run it anyway, use --force");
	} else {
		schedule_fires_outdate(n, fire->slot_ns);
		fire_submit(n, now, r, at, fire->slot_ns);
	}
}

/* The search has ended with rc. The same request may have come again meanwhile, and the schedule may have gone. */
static void fire_conclude(struct dtss_node *n, struct dtss_time now, struct node_request *r, int rc)
{
	size_t at;
	struct node_schedule *one = schedule_find(n, OP_FIRE(r)->name, &at);

	if (one != NULL && n->ops->access != NULL &&
	    n->ops->access->schedule_op(n, r, DTSS_SCHEDULE_FIRE, &one->plan.def))
		return; /* Another owner's schedule has the name now, or this one was edited. */
	if (schedule_change(n, now, r, OP_FIRE(r)->name))
		return;
	if (rc != 0) {
		node_answer(n, r, rc, 0);
	} else if (one == NULL) {
		schedule_missing(n, r);
	} else if (OP_FIRE(r)->outdated) {
		fire_search(n, now, r, one);
	} else {
		fire_decide(n, now, r, at);
	}
}

static void fire_runs_counted(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_store_done *done)
{
	(void)done;
	fire_conclude(n, now, r, 0);
}

static void fire_runs_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct dtss_store_done *done)
{
	const struct dtss_run_page *page = &r->runs.list->page;
	char expected[sizeof r->expected];
	int rc = 0;

	(void)done;
	for (size_t i = 0; rc == 0 && i < page->count; i++) {
		const struct dtss_run *run = page->runs[i];
		const int is_replaced = run->created_ns <= OP_FIRE(r)->replaced_ns && !run_is_active(run);

		if (scope_hash(run->owner) != OP_FIRE(r)->owner)
			continue;
		if (run->state == DTSS_RUN_CANCELLED || is_replaced) {
			OP_FIRE(r)->may_repeat = 1;
			continue;
		}
		(void)snprintf(expected, sizeof expected, "a scheduled time that has no run yet, but it has run %.100s",
			       run->name);
		node_answer_words(r, &(struct dtss_problem){ "slot", expected, 0 });
		rc = DTSS_E_CONFLICT;
	}
	fire_conclude(n, now, r, rc);
}

static void fire_search_runs(struct dtss_node *n, struct node_request *r)
{
	const struct dtss_run_request query = { .schedule = OP_FIRE(r)->name,
						.from_ns = OP_FIRE(r)->slot_ns,
						.to_ns = OP_FIRE(r)->slot_ns + 1,
						.limit = FIRE_PAGE };

	run_list(n, r, &query, 0, fire_runs_listed);
}

/* done is a page of history, or NULL: the next page is to be asked for. */
static void schedule_fire_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct dtss_store_done *done)
{
	int rc = done != NULL ? fire_search_page(n, r, done) : 0;
	const int searches_runs = OP_FIRE(r)->has_runs && n->ops->runs.count > 0 && !OP_FIRE(r)->is_counting;

	if (done == NULL && OP_FIRE(r)->is_counting && OP_FIRE(r)->counts_records) {
		run_list_each(n, r, &(struct dtss_run_request){ .schedule = OP_FIRE(r)->name, .limit = DTSS_LIST_MAX },
			      fire_count_run, fire_runs_counted);
	} else if (done == NULL) {
		fire_ask(n, r);
	} else if (rc == 0 && done->u.rows.next == 0 && searches_runs) {
		fire_search_runs(n, r);
	} else if (rc != 0 || done->u.rows.next == 0) {
		fire_conclude(n, now, r, rc);
	} else {
		OP_FIRE(r)->after = done->u.rows.next;
		node_queue_push(&n->later, r);
	}
}

void schedule_fire(struct dtss_node *n, struct dtss_time now, struct node_request *r, size_t at, int64_t slot_ns,
		   int is_forced)
{
	struct node_schedule *one = n->ops->schedules.names[at];

	if (slot_ns == 0) {
		if (!after_run_check_manual(n, r, &one->plan))
			fire_submit(n, now, r, at, slot_by_hand(now.wall_ns));
		return;
	}
	if (slot_ns % CRON_SECOND_NS != 0) {
		node_answer_invalid(n, r, "slot", "a time in whole seconds");
		return;
	}
	OP_FIRE(r) = keep_take(&r->keep, sizeof *OP_FIRE(r));
	if (OP_FIRE(r) == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	memcpy(OP_FIRE(r)->name, one->plan.def.name, strlen(one->plan.def.name) + 1);
	slot_text(OP_FIRE(r)->slot, slot_ns);
	OP_FIRE(r)->slot_ns = slot_ns;
	OP_FIRE(r)->replaced_ns = n->cells != NULL && n->ops->cells->is_lookup(r) ? one->slots.created_ns : INT64_MIN;
	OP_FIRE(r)->may_repeat = is_forced || OP_FIRE(r)->replaced_ns != INT64_MIN;
	OP_FIRE(r)->owner = scope_hash(one->plan.def.task->owner);
	fire_search(n, now, r, one);
}
