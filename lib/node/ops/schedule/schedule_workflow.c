/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/ops.h"
#include "node/ops/schedule/schedule_rename.h"

/*
 * The runs of a workflow schedule. A run is a closed group named after the schedule and the run's first task, such as
 * "nightly@8". The progress record therefore identifies it by one task ID, as it does the run of a single task.
 */
#define GROUP_NAME_MAX (DTSS_NAME_LEN_MAX + 24)
#define GROUP_NAME_FORMAT "%s" DTSS_SCHEDULE_RUN_MARK "%llu"

/* A run from before a rename has a former name. Its ID alone is unique. */
static void run_group_name(const struct dtss_node *n, char name[GROUP_NAME_MAX], const struct node_schedule *one,
			   uint64_t run)
{
	struct schedule_rename entry = { 0 };

	while (schedule_rename_next(n, &entry)) {
		if (run >= entry.id)
			continue;
		(void)snprintf(name, GROUP_NAME_MAX, GROUP_NAME_FORMAT, entry.from, (unsigned long long)run);
		if (run_find(n, name) != NULL)
			return;
	}
	(void)snprintf(name, GROUP_NAME_MAX, GROUP_NAME_FORMAT, one->plan.def.name, (unsigned long long)run);
}

uint64_t workflow_run_of_label(const struct dtss_task_spec *spec)
{
	const char *group = slot_label(spec, DTSS_LABEL_GROUP), *schedule = slot_label(spec, SLOT_LABEL_SCHEDULE);
	const size_t len = schedule != NULL ? strlen(schedule) : 0;
	uint64_t run = 0;

	if (group == NULL || len == 0 || strncmp(group, schedule, len) != 0 || group[len] != DTSS_SCHEDULE_RUN_MARK[0])
		return 0;
	for (group += len + 1; *group >= '0' && *group <= '9' && run <= DTSS_TASK_ID_MAX; group++)
		run = run * 10 + (uint64_t)(*group - '0');
	return *group == '\0' ? run : 0;
}

uint64_t workflow_run_of(const struct node_schedule *one, const struct dtss_task_view *task)
{
	const uint64_t run = one->plan.def.task_count > 0 ? workflow_run_of_label(task->spec) : 0;

	return run != 0 ? run : task->id.v;
}

static struct node_run *workflow_line(const struct dtss_node *n, const struct node_schedule *one)
{
	return run_line(n, one->plan.def.name, one->plan.def.task->owner);
}

void workflow_add_repairs(const struct dtss_node *n, struct node_schedule *one)
{
	const struct node_run *first = workflow_line(n, one);
	struct slots *slots = &one->slots;

	for (const struct node_run *entry = first; entry != NULL && slots->live_count < SLOT_LIVE_MAX;
	     entry = run_line_next(first, entry)) {
		uint32_t at = 0;

		while (at < slots->live_count && slots->live[at] != entry->record.run.id)
			at++;
		if (at == slots->live_count &&
		    (entry->record.run.tries > 1 || strcmp(entry->record.run.workflow, one->plan.def.name) != 0))
			slots->live[slots->live_count++] = entry->record.run.id;
	}
}

int workflow_has_backlog(const struct dtss_node *n, const struct node_schedule *one)
{
	const struct node_run *first = workflow_line(n, one);

	for (const struct node_run *entry = first; entry != NULL; entry = run_line_next(first, entry))
		if (entry->record.run.tries > 1 || entry->record.run.trigger == DTSS_TRIGGER_BACKFILL)
			return 1;
	return 0;
}

int schedule_is_full(const struct dtss_node *n, const struct node_schedule *one)
{
	const struct node_run *first = workflow_line(n, one);
	uint64_t room = one->plan.def.max_active_runs;

	if (room <= 1)
		return one->slots.live_count > 0;
	for (const struct node_run *entry = first; entry != NULL && room > 0; entry = run_line_next(first, entry))
		room -= (uint64_t)workflow_run_is_active(n, one, entry->record.run.id);
	return room == 0;
}

int workflow_run_is_active(const struct dtss_node *n, const struct node_schedule *one, uint64_t run)
{
	char name[GROUP_NAME_MAX];
	struct dtss_group group;

	run_group_name(n, name, one, run);
	return group_get(n->sched, name, &group) == 0 && !group.ended;
}

static struct dtss_task_filter unfinished_tasks(const char *group, uint64_t run)
{
	struct dtss_task_filter filter = schedule_unfinished(DTSS_LABEL_GROUP, group);

	filter.after = run - 1;
	return filter;
}

int workflow_run_since(const struct dtss_node *n, const struct node_schedule *one, uint64_t run, int64_t wall_ns)
{
	char name[GROUP_NAME_MAX];
	struct dtss_task_filter filter;
	struct dtss_task_view view;
	int rc;

	run_group_name(n, name, one, run);
	filter = unfinished_tasks(name, run);
	rc = dtss_sched_task_next(n->sched, &filter, &view);
	return rc == 0 ? view.created_ns >= wall_ns : rc;
}

void workflow_run_cancel(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, uint64_t run)
{
	char name[GROUP_NAME_MAX];
	struct dtss_task_filter filter;
	struct dtss_task_view view;
	int rc;

	run_group_name(n, name, one, run);
	if (run_find(n, name) != NULL && run_find(n, name)->record.run.tries > 1)
		return; /* A regular run waits for a repair. */
	filter = unfinished_tasks(name, run);
	while ((rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0) {
		const int is_final = view.spec->after_group != NULL && strcmp(view.spec->after_group, name) == 0;

		filter.after = view.id.v;
		if (!is_final && view.spec->array_of == 0)
			schedule_cancel_task(n, now, one, view.id.v);
	}
	n->torn |= rc == DTSS_E_NOMEM;
}

/* One firing of a workflow schedule. */
struct firing {
	struct dtss_node *n;
	struct dtss_time now;
	const struct node_schedule *one;
	uint64_t first;
	char own[GROUP_NAME_MAX];
	int is_chained; /* 1: its tasks wait for earlier ones by their labels, because no queue of runs orders them. */
	char previous[GROUP_NAME_MAX]; /* then: the group for which it waits; "": none */
	struct keep keep;
	struct dtss_task_spec *specs;
	size_t bytes; /* of them, encoded */
};

static void firing_make_tasks(struct firing *f, const struct schedule_run *run)
{
	const struct timetable t = schedule_timetable(f->one);
	const size_t count = f->one->plan.def.task_count;
	struct slot_task *task = f->n->ops->schedules.task;

	f->specs = keep_array(&f->keep, count, sizeof *f->specs);
	for (size_t i = 0; i < count && !f->keep.failed; i++) {
		slot_task_make(task, &t, i, run->slot_ns, run->payload);
		slot_task_join(task, f->own, f->previous[0] != '\0' ? f->previous : NULL);
		if (f->is_chained)
			slot_task_in_turn(task, f->first, NULL);
		slot_task_in_backlog(task, f->one->plan.def.name, run->backlog);
		keep_spec(&f->keep, &f->specs[i], &task->spec);
		if (f->keep.failed)
			return;
		if (run->overridden != NULL)
			run_export(run->overridden, &f->specs[i]);
		f->bytes += dtss_spec_encode(&f->specs[i], NULL, 0);
	}
}

/* S17: all memory is reserved before the submit, so the tasks, the closed group and the progress share one batch. */
static int firing_submit(void *ctx)
{
	struct firing *f = ctx;
	const size_t count = f->one->plan.def.task_count;
	dtss_task_id *ids = keep_array(&f->keep, count, sizeof *ids);
	uint8_t *known = keep_array(&f->keep, count, sizeof *known);
	int rc = DTSS_E_NOMEM;

	if (!f->keep.failed && schedule_save_prepare_many(f->n, f->one, count, f->bytes) == 0)
		rc = node_engine_submit(f->n, f->now, f->specs, NULL, count, ids, known);
	if (rc >= 0)
		(void)node_engine_close(f->n, f->now, f->own);
	return rc;
}

static int firing_record(struct firing *f, const struct schedule_run *run)
{
	const struct dtss_workflow *workflow = workflow_description(f->n, &f->keep, f->one);
	struct dtss_run record = { .name = f->own,
				   .workflow = f->one->plan.def.name,
				   .schedule = f->one->plan.def.name,
				   .local_time = f->n->ops->schedules.task->local,
				   .scheduled_ns = run->slot_ns,
				   .trigger = run->trigger != 0 ? run->trigger : DTSS_TRIGGER_SCHEDULE,
				   .flags = after_run_day_flags(f->one, run->slot_ns),
				   .version = workflow_version(f->one) };

	for (size_t i = 0; i < f->one->plan.def.task_count; i++)
		record.handlers += f->one->plan.task[i].on_failure != 0;
	if (workflow != NULL) {
		record.parameters = run->overridden != NULL ? run->overridden->parameters : workflow->parameters;
		record.parameter_count = workflow->parameter_count;
		record.commit = workflow->commit;
	}
	return f->keep.failed ? DTSS_E_NOMEM : run_submit(f->n, f->now, &record, f->specs, firing_submit, f);
}

int workflow_run_submit(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
			const struct schedule_run *run, dtss_task_id *ret_first)
{
	const struct slots *slots = &one->slots;
	const int has_record = node_runs_ready(n);
	struct firing f = { .n = n, .now = now, .one = one, .first = snapshot_next_task(n->sched) };
	struct dtss_group taken;
	int rc;

	ret_first->v = f.first;
	run_group_name(n, f.own, one, f.first);
	/* A task from before the schedule had a workflow is in no run. */
	f.is_chained = run->in_order && (!has_record || (slots->live_count > 0 && workflow_line(n, one) == NULL));
	if (f.is_chained && slots->live_count > 0 && workflow_run_is_active(n, one, slots->live[slots->live_count - 1]))
		run_group_name(n, f.previous, one, slots->live[slots->live_count - 1]);
	keep_init(&f.keep, &n->mem);
	firing_make_tasks(&f, run);
	rc = has_record && group_get(n->sched, f.own, &taken) != 0 ? firing_record(&f, run) : firing_submit(&f);
	n->ops->runs.unrecorded += !has_record;
	keep_fini(&f.keep);
	return rc;
}
