/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/spec.h"
#include "codec/turn.h"
#include "core/driver.h"
#include "cron/cron.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/task/admission.h"
#include "node/ops/schedule/schedule_history.h"
#include "node/ops/schedule/schedule_notify.h"

#define SCHEDULE_STEP_MAX 1024            /* decisions of one round */
#define SCHEDULE_LOOK_MS 5000             /* so soon a wall clock that was set is noticed */
#define SCHEDULE_PAUSED_NS CRON_SECOND_NS /* between two checks whether the scheduler was resumed */
#define SIGNAL_BOOT "boot:"               /* An agent sends this, followed by its name, after a reboot. */

/* ---- what happens when it is time ---- */

struct dtss_task_filter schedule_unfinished(const char *label, const char *value)
{
	const uint32_t states = (1U << DTSS_TASK_SUCCEEDED) - 1; /* The terminal states come last. */

	return (struct dtss_task_filter){ .states = states, .label_name = label, .label_value = value };
}

int schedule_task_since(const struct dtss_node *n, uint64_t task, int64_t wall_ns)
{
	struct dtss_task_view view;
	int rc = dtss_sched_task_get(n->sched, (dtss_task_id){ task }, &view);

	return rc == 0 ? view.created_ns >= wall_ns : rc;
}

/* The list holds only the newest runs. When it is no longer full, it takes back older ones that are still unfinished. */
static void slots_refill(struct dtss_node *n, struct node_schedule *one)
{
	struct slots *slots = &one->slots;
	const uint64_t oldest = slots->live_count > 0 ? slots->live[0] : UINT64_MAX;
	struct dtss_task_filter filter = schedule_unfinished(SLOT_LABEL_SCHEDULE, one->plan.def.name);
	struct dtss_task_view view;
	uint32_t at = 0;
	int rc = 0;

	while (slots->live_count < SLOT_LIVE_MAX && (rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0 &&
	       view.id.v < oldest) {
		const uint64_t run = workflow_run_of(one, &view);

		filter.after = view.id.v;
		if (!access_same_owner(view.spec, one->plan.def.task))
			continue; /* It is a run of an earlier schedule with the same name. */
		if (view.spec->array_of != 0 || (at > 0 && run <= slots->live[at - 1]) || run >= oldest)
			continue;
		memmove(slots->live + at + 1, slots->live + at, (slots->live_count++ - at) * sizeof *slots->live);
		slots->live[at++] = run;
	}
	n->torn |= rc == DTSS_E_NOMEM; /* P12: no decision that rests on an incomplete list may be stored. */
}

/* A run that a deploy has stranded would block the schedule for ever. A command's worker may merely be offline. */
static int run_is_stranded(const struct dtss_node *n, const struct dtss_schedule *def, uint64_t id)
{
	return def->task_count == 0 && def->each == NULL && def->overlap != DTSS_OVERLAP_CANCEL &&
	       !spec_is_command(def->task) && unique_may_bypass(n->sched, id, def->task);
}

/* Which of its tasks still live; and what took the place of the last one, if somebody retried that. */
static void slots_prune(struct dtss_node *n, struct node_schedule *one)
{
	struct slots *slots = &one->slots;
	const int is_workflow = one->plan.def.task_count > 0; /* Its retries stay in the run's group. */
	uint64_t retry = is_workflow ? slots->last_task : retry_newest(n->sched, (dtss_task_id){ slots->last_task }).v;
	int retried = is_workflow ? workflow_run_is_active(n, one, retry) :
				    retry != slots->last_task && retry_unfinished(n->sched, (dtss_task_id){ retry });
	const int was_full = slots->live_count == SLOT_LIVE_MAX;
	uint32_t i, kept = 0;

	for (i = 0; i < slots->live_count; i++) {
		retried &= slots->live[i] != retry;
		if (run_is_stranded(n, &one->plan.def, slots->live[i]))
			continue;
		if (retry_unfinished(n->sched, (dtss_task_id){ slots->live[i] }) ||
		    workflow_run_is_active(n, one, slots->live[i]))
			slots->live[kept++] = slots->live[i];
	}
	if (retried && kept < SLOT_LIVE_MAX)
		slots->live[kept++] = retry;
	slots->live_count = kept;
	if (was_full && one->plan.def.overlap != DTSS_OVERLAP_ALLOW)
		slots_refill(n, one);
	workflow_add_repairs(n, one);
}

int schedule_has_unfinished_run(struct dtss_node *n, struct node_schedule *one)
{
	slots_prune(n, one);
	return one->slots.live_count > 0;
}

int schedule_must_keep_count(const struct dtss_node *n, const struct node_schedule *one)
{
	return one->awaits_watcher && (n->ops->schedules.is_restored || n->pause.reasons & DTSS_PAUSE_RESTORE);
}

/* The room for both is asked for before: a slot whose task is there must not come again. */
static int submit_task(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
		       const struct schedule_run *run, dtss_task_id *ret_id)
{
	static const uint8_t any_outcome = DTSS_AFTER_ANY;
	const struct dtss_after earlier = { .task = { run->after } };
	const struct timetable t = schedule_timetable(one);
	struct dtss_task_spec *spec = &n->ops->schedules.task->spec;
	uint8_t known;

	slot_task_make(n->ops->schedules.task, &t, 0, run->slot_ns, run->payload);
	if (node_access_intrudes(n, spec))
		return DTSS_E_DENIED;
	if (run->worker != NULL && slot_task_on(n->ops->schedules.task, run->worker) != 0)
		return DTSS_E_TOO_BIG;
	if (run->in_order && run->worker != NULL)
		slot_task_in_turn(n->ops->schedules.task, snapshot_next_task(n->sched), n->ops->schedules.task->on);
	else if (run->in_order && one->plan.def.overlap == DTSS_OVERLAP_CANCEL)
		slot_task_in_turn(n->ops->schedules.task, snapshot_next_task(n->sched), NULL);
	else if (run->in_order)
		spec->singleton = 1;
	slot_task_in_backlog(n->ops->schedules.task, one->plan.def.name, run->backlog);
	/* L1: a dependency is only the fallback, because outside cell 0 it would rule out a worker of release 0.2. */
	if (run->after != 0 && slot_label(spec, TURN_LABEL) == NULL) {
		spec->after = &earlier;
		spec->after_when = &any_outcome;
		spec->after_count = 1;
	}
	if (schedule_save_prepare_many(n, one, 1, dtss_spec_encode(spec, NULL, 0)) != 0)
		return DTSS_E_NOMEM;
	return node_engine_submit(n, now, spec, NULL, 1, ret_id, &known);
}

int schedule_submit(struct dtss_node *n, struct dtss_time now, struct node_schedule *one,
		    const struct schedule_run *run)
{
	const int64_t slot_ns = run->slot_ns;
	struct slots *slots = &one->slots;
	struct admission_problem problem;
	dtss_task_id id;
	int rc = 0;

	if (node_store_is_full(n))
		return DTSS_E_FULL;
	if (run->trigger != DTSS_TRIGGER_FILE && schedule_must_keep_count(n, one))
		return DTSS_E_STATE;
	if (slot_ns != one->admitted_ns)
		rc = node_admit_for_owner(n, one->plan.def.task, plan_task_count(&one->plan.def), ADMISSION_UNGROUPED,
					  &problem);
	if (rc < 0)
		return rc;
	if (run->in_order && run->worker == NULL)
		slots_prune(n, one);
	rc = (one->plan.def.task_count > 0 ? workflow_run_submit : submit_task)(n, now, one, run, &id);
	if (rc < 0)
		return rc;
	if (slot_ns % CRON_SECOND_NS == 0) { /* Other times are those of slot_by_hand(). */
		history_note_run(one, slot_ns);
		spans_add(&slots->ran, slot_ns, slots->decided_ns);
	}
	schedule_skips_ran(n, now, one, slot_ns);
	slots->runs++;
	slots->last_ns = slot_ns;
	slots->last_task = id.v;
	if (slots->live_count == SLOT_LIVE_MAX)
		memmove(slots->live, slots->live + 1, --slots->live_count * sizeof *slots->live);
	slots->live[slots->live_count++] = id.v;
	return 0;
}

/* A run that replaces others waits until their processes have exited and their final tasks have finished. */
static int replaces_others(const struct node_schedule *one)
{
	return one->plan.def.overlap == DTSS_OVERLAP_CANCEL && one->slots.live_count > 0;
}

/* Returns the highest enum backlog among the unfinished tasks, or DTSS_E_NOMEM. It is none if the policy drops no run. */
static int schedule_backlog(const struct dtss_node *n, const struct node_schedule *one)
{
	struct dtss_task_filter filter;
	struct dtss_task_view view;
	int backlog, rc;

	if (one->slots.live_count == 0 || one->plan.def.overlap == DTSS_OVERLAP_ALLOW || replaces_others(one))
		return BACKLOG_NONE;
	if (workflow_has_backlog(n, one))
		return BACKLOG_BACKFILL;
	for (backlog = BACKLOG_BACKFILL; backlog > BACKLOG_NONE; backlog--) {
		filter = schedule_unfinished(backlog_label((enum backlog)backlog), one->plan.def.name);
		while ((rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0 &&
		       !access_same_owner(view.spec, one->plan.def.task))
			filter.after = view.id.v;
		if (rc != DTSS_E_NOT_FOUND)
			return rc == 0 ? backlog : rc;
	}
	return BACKLOG_NONE;
}

int schedule_is_in_doubt(const struct dtss_node *n, struct dtss_time now, const struct node_schedule *one)
{
	struct dtss_task_filter filter = schedule_unfinished(SLOT_LABEL_SCHEDULE, one->plan.def.name);
	struct dtss_task_view view;
	int rc;

	filter.states = 1U << DTSS_TASK_LEASED | 1U << DTSS_TASK_RUNNING;
	for (; (rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0; filter.after = view.id.v)
		if (access_same_owner(view.spec, one->plan.def.task) &&
		    contact_awaits_report(n->sched, now, view.id, one->plan.def.each != NULL))
			return 1;
	return rc == DTSS_E_NOMEM ? rc : 0;
}

/*
 * S61: a run that ended while there was no leader still looks unfinished. Returns 1 if the overlap policy would now drop or
 * cancel a run on such evidence, 0 if not, or DTSS_E_NOMEM. An offline worker must not hold up the others of a schedule that
 * runs on each of them.
 */
static int schedule_awaits_report(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	if (one->plan.def.overlap == DTSS_OVERLAP_ALLOW || one->is_ending)
		return 0;
	if (one->plan.def.each == NULL)
		slots_prune(n, one);
	return schedule_is_full(n, one) ? schedule_is_in_doubt(n, now, one) : 0;
}

/* Submits a regular run, which waits if it has found a backlog or replaces other runs. */
static int submit_regular(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, struct schedule_run run,
			  int backlog)
{
	run.in_order = replaces_others(one);
	if (backlog != BACKLOG_NONE)
		schedule_run_delay(&run, (enum backlog)backlog);
	return schedule_submit(n, now, one, &run);
}

/* What the engine refuses is skipped: it would refuse it again. 0, or DTSS_E_NOMEM, and nothing was done. */
static int schedule_try(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, int64_t slot_ns,
			int backlog)
{
	int rc = submit_regular(n, now, one, (struct schedule_run){ .slot_ns = slot_ns }, backlog);

	if (rc == 0 || rc == DTSS_E_NOMEM)
		return rc;
	schedule_skip(n, now, one, slot_ns, DTSS_SLOT_REFUSED);
	return 0;
}

void schedule_cancel_task(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, uint64_t task)
{
	n->torn |= schedule_save_prepare_many(n, one, 1, 0) != 0 || /* The progress must still fit. */
		   node_engine_cancel(n, now, (dtss_task_id){ task }, NULL) == DTSS_E_NOMEM;
}

/* All but the one that was submitted just now. If that was refused, they go on. */
void schedule_cancel_others(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, uint64_t runs)
{
	struct slots *slots = &one->slots;
	uint32_t i;

	if (slots->runs == runs)
		return;
	for (i = 0; i + 1 < slots->live_count; i++) {
		if (workflow_run_is_active(n, one, slots->live[i]))
			workflow_run_cancel(n, now, one, slots->live[i]);
		else
			schedule_cancel_task(n, now, one, slots->live[i]);
	}
	slots->live[0] = slots->last_task;
	slots->live_count = 1;
}

/*
 * A slot that came before the living task was even submitted did not overlap with it: it is behind, and waits for its turn.
 * 1: that is so; DTSS_E_NOMEM.
 */
static int slot_behind(struct dtss_node *n, struct node_schedule *one, int64_t came_ns)
{
	struct slots *slots = &one->slots;

	if (one->plan.def.each != NULL)
		return schedule_each_behind(n, one, came_ns);
	slots_prune(n, one);
	if (slots->live_count == 0 || !schedule_is_full(n, one))
		return 0;
	if (workflow_run_is_active(n, one, slots->live[slots->live_count - 1]))
		return workflow_run_since(n, one, slots->live[slots->live_count - 1], came_ns);
	return schedule_task_since(n, slots->live[slots->live_count - 1], came_ns);
}

/* It is time for a slot: 0, or DTSS_E_NOMEM, and nothing was done. */
static int schedule_run(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, int64_t slot_ns,
			int64_t came_ns)
{
	struct slots *slots = &one->slots;
	uint64_t runs = slots->runs;
	int backlog, rc;

	if (one->plan.def.each != NULL) {
		slots->each_ns = slot_ns;
		slots->each_after[0] = '\0';
		return 0;
	}
	slots_prune(n, one);
	backlog = schedule_backlog(n, one);
	if (backlog < 0)
		return backlog;
	if (!schedule_is_full(n, one) || one->plan.def.overlap == DTSS_OVERLAP_ALLOW || backlog != BACKLOG_NONE)
		return schedule_try(n, now, one, slot_ns, backlog);
	if (one->plan.def.overlap == DTSS_OVERLAP_CANCEL) {
		rc = schedule_try(n, now, one, slot_ns, BACKLOG_NONE);
		schedule_cancel_others(n, now, one, runs);
		return rc;
	}
	rc = slot_behind(n, one, came_ns); /* After downtime, several times come at once; no run has taken too long. */
	if (rc < 0)
		return rc;
	if (one->plan.def.overlap == DTSS_OVERLAP_QUEUE && slots->queued_ns == 0)
		slots->queued_ns = slot_ns;
	else if (one->plan.def.overlap == DTSS_OVERLAP_QUEUE)
		schedule_skip(n, now, one, slots->queued_ns, rc ? DTSS_SLOT_MISSED : DTSS_SLOT_RUNNING),
			slots->queued_ns = slot_ns;
	else
		schedule_skip(n, now, one, slot_ns, rc ? DTSS_SLOT_MISSED : DTSS_SLOT_RUNNING);
	return 0;
}

static int signal_submit(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, int64_t at_ns,
			 const char *payload, int backlog)
{
	uint64_t runs = one->slots.runs;
	const uint32_t trigger = signal_is_file(one->plan.def.signal) ? DTSS_TRIGGER_FILE : DTSS_TRIGGER_SIGNAL;
	int rc = submit_regular(n, now, one,
				(struct schedule_run){ .slot_ns = at_ns, .payload = payload, .trigger = trigger },
				backlog);

	if (one->plan.def.overlap == DTSS_OVERLAP_CANCEL)
		schedule_cancel_others(n, now, one, runs);
	return rc;
}

/* S17: a file is never skipped. It stays where it is, so its agent can tell of it again when the task was refused. */
int schedule_submit_file(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, const char *path)
{
	int rc;

	slots_prune(n, one);
	rc = signal_submit(n, now, one, slot_by_hand(now.wall_ns), path, BACKLOG_NONE);
	return rc == 0 ? schedule_save(n, now, one) : rc;
}

static int signal_is_boot(const char *name)
{
	return strncmp(name, SIGNAL_BOOT, strlen(SIGNAL_BOOT)) == 0;
}

int schedule_signal(struct dtss_node *n, struct dtss_time now, struct node_schedule *one, uint64_t number,
		    const struct signal *signal)
{
	struct slots before = one->slots, *slots = &one->slots;
	int backlog, rc = 0;

	slots_prune(n, one);
	slots->signal = number;
	backlog = schedule_backlog(n, one);
	if (backlog < 0)
		rc = backlog;
	else if (slots->paused && signal_is_boot(signal->name)) /* After a resume, it would run once for each boot. */
		schedule_skip(n, now, one, signal->at_ns, DTSS_SLOT_PAUSED);
	else if (slots->paused || node_pause_by_operator(&n->pause) ||
		 (one->plan.def.overlap != DTSS_OVERLAP_QUEUE && (rc = schedule_awaits_report(n, now, one)) != 0))
		rc = rc < 0 ? rc : DTSS_E_FULL; /* The schedule owes the run, as if its queue were full. */
	else if (schedule_is_full(n, one) && one->plan.def.overlap == DTSS_OVERLAP_SKIP && backlog == BACKLOG_NONE)
		schedule_skip(n, now, one, signal->at_ns, DTSS_SLOT_RUNNING);
	else
		rc = signal_submit(n, now, one, signal->at_ns, signal->payload, backlog);
	if (rc < 0 && rc != DTSS_E_NOMEM && rc != DTSS_E_FULL) { /* No waiting would mend that. */
		schedule_skip(n, now, one, signal->at_ns, DTSS_SLOT_REFUSED);
		rc = 0;
	}
	slots->signal_skips += slots->skips - before.skips;
	if (rc == 0)
		rc = schedule_save(n, now, one);
	if (rc != 0)
		one->slots = before;
	return rc;
}

/* A slot that waited for an earlier task, or for a schedule whose slots need not wait any more. 1: it was decided. */
static int schedule_queued(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	struct slots *slots = &one->slots;
	int64_t slot = slots->queued_ns;
	int rc;

	if (slot == 0 || slots->paused)
		return 0;
	slots_prune(n, one);
	if (schedule_is_full(n, one) && one->plan.def.overlap == DTSS_OVERLAP_QUEUE &&
	    (rc = schedule_backlog(n, one)) <= BACKLOG_NONE)
		return rc;
	rc = schedule_awaits_report(n, now, one); /* The overlap policy may have been edited since. */
	if (rc != 0)
		return rc < 0 ? rc : 0; /* After an error, a later time must not be decided first. */
	slots->queued_ns = 0;
	rc = schedule_run(n, now, one, slot, INT64_MAX);
	if (rc != 0)
		slots->queued_ns = slot;
	return rc != 0 ? rc : 1;
}

/* Returns 1 if the schedule went back with the wall clock. It may then run a slot that a request is about to fire. */
static int schedule_rewind(struct dtss_node *n, struct node_schedule *one, int64_t wall_ns)
{
	const struct timetable t = schedule_timetable(one);
	int64_t position = timetable_position(&t, wall_ns);

	if (position == one->slots.decided_ns)
		return 0;
	one->slots.decided_ns = position;
	one->slots.clock_ns = wall_ns;
	schedule_fires_outdate(n, 0);
	return 1;
}

/* While a restored scheduler waits for its agents, a time that would hide a lost file waits too. Later it is skipped. */
static int schedule_is_suspended(const struct dtss_node *n, const struct node_schedule *one)
{
	return node_pause_by_operator(&n->pause) || (one->awaits_watcher && n->pause.reasons & DTSS_PAUSE_RESTORE);
}

/* One decision, and what follows from it. 1: there may be more at once; 0: it waits; DTSS_E_NOMEM. */
static int schedule_step(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	struct slots before = one->slots;
	const struct timetable t = schedule_timetable(one);
	struct decision d;
	int rc = schedule_owed_run(n, now, one);

	if (rc != 0)
		return rc;
	rc = schedule_rewind(n, one, now.wall_ns);
	if (rc == 0)
		rc = schedule_each(n, now, one);
	if (rc == 0 && schedule_is_suspended(n, one) && !one->is_ending) {
		one->due_ns = now.wall_ns + SCHEDULE_PAUSED_NS;
		return 0;
	}
	if (rc == 0)
		rc = schedule_queued(n, now, one);
	if (rc == 0) {
		/* A time that was due when it began to wait for a report has not been missed. */
		const int64_t wall_ns = one->waits_since_ns != 0 && one->waits_since_ns < now.wall_ns &&
							!one->is_ending ?
						one->waits_since_ns :
						now.wall_ns;

		one->waits_since_ns = 0;
		timetable_decide(&t, wall_ns, &d);
		one->due_ns = d.slot_ns;
		if (d.what == DECIDE_WAIT) {
			if ((one->slots.queued_ns != 0 || one->owed.count > 0) && !one->slots.paused &&
			    one->due_ns > now.wall_ns + SCHEDULE_QUEUED_NS)
				one->due_ns = now.wall_ns + SCHEDULE_QUEUED_NS;
			return 0;
		}
		rc = d.what == DECIDE_RUN_NEXT ? slot_behind(n, one, d.came_ns) : 0;
		if (rc == 0 && d.what != DECIDE_SKIP && (rc = schedule_awaits_report(n, now, one)) != 0)
			one->waits_since_ns = wall_ns;
		if (rc == DTSS_E_NOMEM)
			return rc;
		if (rc != 0) {
			one->due_ns = now.wall_ns + SCHEDULE_QUEUED_NS;
			return 0;
		}
		if (d.what == DECIDE_SKIP)
			schedule_skip_span(n, now, one,
					   (struct dtss_skip){ d.first_ns, d.slot_ns, d.count, d.reason, 0 });
		else
			rc = schedule_run(n, now, one, d.slot_ns, d.came_ns);
		after_run_outdate(n, one->plan.def.name, before.decided_ns + 1, d.slot_ns, NULL);
		one->slots.decided_ns = d.slot_ns;
		one->slots.clock_ns = now.wall_ns;
	}
	if (rc >= 0)
		rc = schedule_save(n, now, one);
	if (rc < 0)
		one->slots = before;
	return rc < 0 ? rc : 1;
}

int schedule_settle(struct dtss_node *n, struct dtss_time now, struct node_schedule *one)
{
	int rc;

	while ((rc = schedule_step(n, now, one)) == 1)
		;
	if (rc < 0)
		one->due_ns = now.wall_ns; /* The next round continues. */
	schedule_heap_moved(&n->ops->schedules, one);
	return rc;
}

/* ---- the round ---- */

/* What was due by a clock that has been set back since is looked at now; what is to wait for it will. */
static void schedules_follow(struct node_schedules *all, int64_t wall_ns)
{
	size_t i;

	if (wall_ns < all->looked_ns)
		all->overdue_ns = wall_ns;
	for (i = 0; wall_ns < all->looked_ns && i < all->count; i++)
		all->heap[i]->due_ns = wall_ns; /* equals need no order */
	all->looked_ns = wall_ns;
}

int node_schedules_run(struct dtss_node *n, struct dtss_time now)
{
	struct node_schedules *all = &n->ops->schedules;
	int budget = SCHEDULE_STEP_MAX, rc = 0;

	all->is_restored |= (n->pause.reasons & DTSS_PAUSE_RESTORE) != 0;
	schedules_follow(all, now.wall_ns);
	schedule_zones_look(n, now);
	rc = schedule_signals_run(n, now);
	if (rc >= 0)
		rc = schedules_check_overdue(n, now);
	if (rc < 0)
		return rc;
	while (all->count > 0 && all->heap[0]->due_ns <= now.wall_ns && budget-- > 0) {
		struct node_schedule *one = all->heap[0];

		rc = schedule_step(n, now, one);
		if (rc < 0)
			return rc;
		if (rc == 1)
			one->due_ns = now.wall_ns;
		budget -= (int)one->plan.def.task_count;
		schedule_heap_moved(all, one);
	}
	return all->signals_due || (all->count > 0 && all->heap[0]->due_ns <= now.wall_ns);
}

uint64_t node_schedules_next_ns(const struct dtss_node *n)
{
	const struct node_schedules *all = &n->ops->schedules;
	int64_t wall_ns = (int64_t)(n->awake_ns + n->wall_offset), due_ns, left;

	if (all->signals_due)
		return 0;
	if (all->notices > 0)
		return all->notices_ns; /* which is soon, and then schedules are looked at, too */
	due_ns = all->count > 0 ? all->heap[0]->due_ns : INT64_MAX;
	if (all->expecting > 0 && all->overdue_ns < due_ns)
		due_ns = all->overdue_ns;
	if (due_ns == INT64_MAX)
		return DTSS_NEVER;
	left = due_ns - wall_ns;
	if (left <= 0)
		return 0;
	return n->awake_ns +
	       (uint64_t)(left < SCHEDULE_LOOK_MS * (int64_t)NS_PER_MS ? left : SCHEDULE_LOOK_MS * (int64_t)NS_PER_MS);
}
