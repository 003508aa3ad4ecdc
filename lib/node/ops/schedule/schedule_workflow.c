/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "node/ops/ops.h"

/*
 * The runs of a workflow schedule. A run is a closed group named after the schedule and the run's first task, such as
 * "nightly@8". The progress record therefore identifies it by one task ID, as it does the run of a single task.
 */
#define GROUP_NAME_MAX (DTSS_NAME_LEN_MAX + 24)

static void run_group_name(char name[GROUP_NAME_MAX], const struct node_schedule *one, uint64_t run)
{
	(void)snprintf(name, GROUP_NAME_MAX, "%s" DTSS_SCHEDULE_RUN_MARK "%llu", one->plan.def.name,
		       (unsigned long long)run);
}

uint64_t workflow_run_of(const struct node_schedule *one, const struct dtss_task_view *task)
{
	const char *group = one->plan.def.task_count > 0 ? slot_label(task->spec, DTSS_LABEL_GROUP) : NULL;
	const char *at = group != NULL ? strrchr(group, DTSS_SCHEDULE_RUN_MARK[0]) : NULL;
	uint64_t run = 0;

	while (at != NULL && *++at >= '0' && *at <= '9')
		run = run * 10 + (uint64_t)(*at - '0');
	return run != 0 ? run : task->id.v;
}

int workflow_run_is_active(const struct dtss_node *n, const struct node_schedule *one, uint64_t run)
{
	char name[GROUP_NAME_MAX];
	struct dtss_group group;

	run_group_name(name, one, run);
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

	run_group_name(name, one, run);
	filter = unfinished_tasks(name, run);
	rc = dtss_sched_task_next(n->sched, &filter, &view);
	return rc == 0 ? view.created_ns >= wall_ns : rc;
}

/* Each cancellation takes room in the batch, and some must remain for the schedule's progress. */
void workflow_run_cancel(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one, uint64_t run)
{
	char name[GROUP_NAME_MAX];
	struct dtss_task_filter filter;
	struct dtss_task_view view;

	run_group_name(name, one, run);
	filter = unfinished_tasks(name, run);
	while (dtss_sched_task_next(n->sched, &filter, &view) == 0) {
		const int is_final = view.spec->after_group != NULL && strcmp(view.spec->after_group, name) == 0;

		filter.after = view.id.v;
		if (!is_final && view.spec->array_of == 0 && schedule_save_prepare_many(n, one, 1, 0) == 0)
			(void)node_engine_cancel(n, now, view.id, NULL);
	}
}

struct run_names {
	uint64_t first;
	char own[GROUP_NAME_MAX];
	char previous[GROUP_NAME_MAX]; /* the group for which the run waits; "": none */
};

/* Fills in the run's tasks and returns their total encoded size. keep->failed tells of a lack of memory. */
static size_t make_tasks(struct dtss_node *n, const struct node_schedule *one, const struct schedule_run *run,
			 const struct run_names *names, struct keep *keep, struct dtss_task_spec *specs)
{
	const struct timetable t = schedule_timetable(one);
	struct slot_task *task = n->ops->schedules.task;
	size_t i, bytes = 0;

	for (i = 0; i < one->plan.def.task_count && !keep->failed; i++) {
		slot_task_make(task, &t, i, run->slot_ns, run->payload);
		slot_task_join(task, names->own, names->previous[0] != '\0' ? names->previous : NULL);
		if (run->in_order)
			slot_task_in_turn(task, names->first, NULL);
		slot_task_in_backlog(task, one->plan.def.name, run->backlog);
		bytes += dtss_spec_encode(&task->spec, NULL, 0);
		keep_spec(keep, &specs[i], &task->spec);
	}
	return bytes;
}

/* S17: all memory is reserved before the submit, so the tasks, the closed group and the progress share one batch. */
int workflow_run_submit(struct dtss_node *n, struct dtss_time now, const struct node_schedule *one,
			const struct schedule_run *run, dtss_task_id *ret_first)
{
	const size_t count = one->plan.def.task_count;
	const struct slots *slots = &one->slots;
	struct run_names names = { snapshot_next_task(n->sched), "", "" };
	struct dtss_task_spec *specs;
	dtss_task_id *ids;
	struct keep keep;
	uint8_t *known;
	size_t bytes;
	int rc = DTSS_E_NOMEM;

	ret_first->v = names.first;
	run_group_name(names.own, one, ret_first->v);
	if (run->in_order && slots->live_count > 0 &&
	    workflow_run_is_active(n, one, slots->live[slots->live_count - 1]))
		run_group_name(names.previous, one, slots->live[slots->live_count - 1]);
	keep_init(&keep, &n->mem);
	specs = keep_array(&keep, count, sizeof *specs);
	ids = keep_array(&keep, count, sizeof *ids);
	known = keep_array(&keep, count, sizeof *known);
	bytes = make_tasks(n, one, run, &names, &keep, specs);
	if (!keep.failed && schedule_save_prepare_many(n, one, count, bytes) == 0)
		rc = node_engine_submit(n, now, specs, NULL, count, ids, known);
	if (rc >= 0)
		(void)node_engine_close(n, now, names.own);
	keep_fini(&keep);
	return rc;
}
