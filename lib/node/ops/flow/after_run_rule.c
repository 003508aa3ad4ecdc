/* SPDX-License-Identifier: MIT */
#include "codec/scope.h"
#include "core/driver.h"
#include "node/ops/flow/after_run.h"

/*
 * Decides whether the runs in a window end a wait. Regular runs are counted, not matched with the times of the cron expression,
 * so a past day stays complete when a schedule moves to another hour.
 */
#define RULE_RUNS_MAX 2000 /* A schedule that runs every minute fits, even on a day of 25 hours. */
#define RULE_WIDE_MAX 100  /* With so many times around a window, runs from a former zone are not looked for. */

struct rule_tally {
	uint64_t expected;  /* the times that the timetable has in the window */
	int64_t last_ns;    /* the last of them */
	uint64_t succeeded; /* the times whose regular run has succeeded */
	int64_t regular_ns; /* the time of the previous regular run in the list */
	int64_t created_ns; /* of the newest regular run */
	uint64_t day_times; /* the times that the day had when that run was created; 0: unknown */
	int is_replaced;    /* 1: a manual run has succeeded in place of the only regular one. */
	const struct dtss_run *obstacle;
	const struct dtss_run *success; /* the one that finished last */
	const struct dtss_run *failure; /* likewise, among the manual and the replaced runs */
};

struct dtss_run_request after_run_query(const char *schedule, struct span times)
{
	/* A bound of 0 would mean none. */
	return (struct dtss_run_request){ .op = RUN_LIST_ALL_CELLS,
					  .schedule = schedule,
					  .from_ns = times.first_ns + (times.first_ns == 0),
					  .to_ns = times.last_ns + (times.last_ns != -1),
					  .limit = RULE_RUNS_MAX };
}

void after_run_list(struct dtss_node *n, struct node_request *r, const char *schedule, const struct run_window *window,
		    node_resume *done)
{
	const struct node_schedule *one = after_run_target(n, NULL, schedule);
	const struct span wide = { window->times.first_ns - AFTER_RUN_ZONES_NS,
				   window->times.last_ns + AFTER_RUN_ZONES_NS };
	struct dtss_run_request query = after_run_query(schedule, window->times);

	if (one != NULL && window->clock != WINDOW_INSTANTS) {
		const struct timetable t = schedule_timetable(one);

		if (timetable_count(&t, wide, RULE_WIDE_MAX, &(int64_t){ 0 }) < RULE_WIDE_MAX)
			query = after_run_query(schedule, wide);
	}
	run_list(n, r, &query, 0, done);
}

int after_run_select(struct dtss_node *n, struct node_request *r, const struct run_window *window,
		     struct span *ret_times)
{
	struct run_list *l = r->runs.list;
	const struct dtss_run_request exact = after_run_query(l->query.schedule, window->times);
	size_t kept = 0;
	int has_moved = 0;

	*ret_times = window->times;
	if (l->query.from_ns == exact.from_ns)
		return 0;
	if (l->page.next != 0) {
		run_list(n, r, &exact, 0, l->done);
		return 1;
	}
	for (size_t i = 0; i < l->page.count; i++) {
		const int is_included = after_run_includes(n, window, l->runs[i]);

		has_moved |= is_included != after_run_has(window->times, l->runs[i]->scheduled_ns);
		if (is_included)
			l->runs[kept++] = l->runs[i];
	}
	l->page.count = kept;
	if (has_moved && kept > 0)
		*ret_times = (struct span){ l->runs[kept - 1]->scheduled_ns, l->runs[0]->scheduled_ns };
	return 0;
}

static const struct dtss_run *rule_later(const struct dtss_run *known, const struct dtss_run *run)
{
	return known != NULL && known->finished_ns >= run->finished_ns ? known : run;
}

/* The runs come with the latest scheduled time first, and the newest run of each time first. */
static void rule_count(struct rule_tally *t, const struct run_window *window, const struct dtss_run *run)
{
	const int is_regular = run->trigger == DTSS_TRIGGER_SCHEDULE || run->trigger == DTSS_TRIGGER_BACKFILL;
	const int is_manual = run->trigger == DTSS_TRIGGER_MANUAL;
	const int is_superseded = is_regular && t->regular_ns == run->scheduled_ns;

	if (is_regular && run->created_ns > t->created_ns) {
		t->created_ns = run->created_ns;
		t->day_times = run->flags >> RUN_DAY_TIMES_SHIFT;
	}
	if (is_regular)
		t->regular_ns = run->scheduled_ns;
	if (!run_is_active(run) && (is_superseded || (!is_regular && run->state == DTSS_RUN_CANCELLED)))
		return;
	if (run->state == DTSS_RUN_SUCCEEDED) {
		t->success = rule_later(t->success, run);
		t->succeeded += (uint64_t)is_regular;
		t->is_replaced |= is_manual && t->expected <= 1 &&
				  (run->scheduled_ns > t->last_ns || window->is_manual);
	} else if (!run_is_active(run) && (is_manual || (is_regular && t->is_replaced))) {
		t->failure = rule_later(t->failure, run);
	} else {
		t->obstacle = run;
	}
}

static void rule_describe(const struct rule_tally *t, const struct node_schedule *one, struct sentence *out)
{
	const int is_over = t->last_ns <= one->slots.decided_ns && t->last_ns != one->slots.queued_ns;
	char due[SLOT_TEXT_MAX];

	if (t->obstacle != NULL) {
		sentence_add(out, "run ");
		sentence_add(out, t->obstacle->name);
		if (run_is_active(t->obstacle))
			sentence_add(out, t->obstacle->state == DTSS_RUN_QUEUED ? " is queued" : " is running");
		else
			sentence_add(out, t->obstacle->state == DTSS_RUN_FAILED ? " has failed (see dtss rerun)" :
										  " was cancelled (see dtss rerun)");
	} else if (t->expected == 0) {
		sentence_add(out, "the run does not exist, and none is scheduled");
	} else {
		if (t->expected > 1) {
			sentence_number(out, t->succeeded);
			sentence_add(out, " of ");
			sentence_number(out, t->expected);
		}
		sentence_add(out, t->expected > 1 ? " runs have succeeded, and the last" :
						    "the run does not exist yet, and");
		sentence_add(out, is_over ? " was due at " : " is due at ");
		slot_text(due, t->last_ns);
		sentence_add(out, due);
		sentence_add(out, is_over ? " (see dtss schedule backfill)" : "");
	}
	sentence_add(out, one->slots.paused ? "; the schedule is paused" : "");
}

static int rule_is_complete(const struct rule_tally *t, const struct node_schedule *one,
			    const struct run_window *window)
{
	if (t->success == NULL) /* A schedule's first run has no predecessor. */
		return window->is_own && window->times.first_ns <= one->slots.created_ns &&
		       t->last_ns <= one->slots.created_ns;
	return t->is_replaced || (t->succeeded >= t->expected && t->last_ns <= one->slots.decided_ns);
}

int after_run_keep_times(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def)
{
	uint8_t bytes[4096]; /* The oldest entry is cut off here, and is then not read. */
	struct wire_out out = { bytes, sizeof bytes, 0 };
	char name[SCHEDULE_NAME_MAX];
	const void *data = "";
	size_t len = 0;

	wire_put64(&out, (uint64_t)now.wall_ns);
	wire_put_string(&out, def->when);
	schedule_value_name(name, "former/", def->name);
	(void)value_get(n->sched, name, &data, &len);
	len = len < sizeof bytes - out.len ? len : sizeof bytes - out.len;
	memcpy(bytes + out.len, data, len);
	return node_engine_put(n, now, name, bytes, out.len + len);
}

/* Counts again, without the edits that came after both the day's last time and the creation of its newest run. */
static int rule_was_complete(const struct dtss_node *n, const struct node_schedule *one, struct span day,
			     struct rule_tally t)
{
	struct plan plan = one->plan;
	const struct slots in_step = { .decided_ns = t.regular_ns };
	const struct timetable former = { &plan, schedule_timetable(one).zone, &in_step };
	char name[SCHEDULE_NAME_MAX];
	const void *data = "";
	size_t len = 0;

	if (t.day_times > 0 && t.created_ns <= one->slots.created_ns && t.last_ns <= one->slots.created_ns)
		return t.day_times <= t.succeeded; /* The schedule has been added again since. */
	schedule_value_name(name, "former/", plan.def.name);
	(void)value_get(n->sched, name, &data, &len);
	for (struct wire_in in = wire_part(data, len);;) {
		const int64_t edited_ns = (int64_t)wire_get64(&in);
		const char *when = wire_get_string(&in, len);

		if (when == NULL || edited_ns <= t.created_ns || edited_ns < t.last_ns ||
		    dtss_cron_parse(&plan.cron, when, NULL) != 0)
			return t.expected > 0 && t.expected <= t.succeeded;
		t.expected = timetable_count(&former, day, RULE_RUNS_MAX + 1, &t.last_ns);
	}
}

int after_run_is_met(const struct dtss_node *n, const struct node_request *r, const struct run_window *window,
		     struct sentence *out)
{
	const struct node_schedule *one = after_run_target(n, r->principal, r->runs.list->query.schedule);
	const struct dtss_run_page *page = &r->runs.list->page;
	struct rule_tally t = { .last_ns = INT64_MIN, .regular_ns = INT64_MIN };
	const int is_partial = n->cells != NULL && n->ops->cells->list_is_partial(r);
	struct timetable timetable;

	if (one == NULL || one->plan.def.task_count == 0) {
		sentence_add(out, one == NULL ? "the schedule was removed" : "the schedule no longer runs a workflow");
		sentence_add(out, one == NULL && !access_reads_all(r->principal) ? ", or you may not read it" : "");
		return 0;
	}
	timetable = schedule_timetable(one);
	t.expected = timetable_count(&timetable, window->times, RULE_RUNS_MAX + 1, &t.last_ns);
	if (t.expected > RULE_RUNS_MAX || page->next != 0) {
		sentence_add(out, "the day exceeds the limit of 2000 runs; match the time instead");
		return 0;
	}
	for (size_t i = 0; i < page->count; i++) /* Another owner may have had a schedule of this name before. */
		if ((page->runs[i]->created_ns > one->slots.created_ns ||
		     scope_hash(page->runs[i]->owner) == scope_hash(one->plan.def.task->owner)) &&
		    !after_run_is_replaced(one, page, i))
			rule_count(&t, window, page->runs[i]);
	if (t.succeeded > 0 && t.succeeded < t.expected && rule_was_complete(n, one, window->times, t))
		t.expected = t.succeeded;
	if (t.obstacle == NULL && t.failure != NULL && rule_later(t.success, t.failure) != t.success)
		t.obstacle = t.failure; /* It may have damaged the output of the successful run. */
	if (t.obstacle == NULL && (t.success != NULL || !is_partial) && rule_is_complete(&t, one, window))
		return 1;
	rule_describe(&t, one, out);
	if (t.obstacle == NULL && window->times.first_ns < one->slots.created_ns && n->cells != NULL &&
	    n->ops->cells->any_removed(n))
		sentence_add(
			out,
			"; if it succeeded in a cell that was removed, continue with dtss mark, which skips this task's command");
	sentence_add(out, is_partial ? "; a cell that may have earlier runs is unreachable (see dtss cell ls)" : "");
	return 0;
}
