/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/scope.h"
#include "node/ops/ops.h"

/* The state of a run, and how it follows from its group. */

void run_keep(struct keep *k, struct dtss_run *ret_copy, const struct dtss_run *run)
{
	*ret_copy = *run;
	ret_copy->size = sizeof *ret_copy;
	ret_copy->name = keep_string(k, run->name);
	ret_copy->workflow = keep_string(k, run->workflow);
	ret_copy->schedule = keep_string(k, run->schedule);
	ret_copy->owner = keep_string(k, run->owner);
	ret_copy->queue = keep_string(k, run->queue);
	ret_copy->local_time = keep_string(k, run->local_time);
	ret_copy->commit = keep_string(k, run->commit);
	ret_copy->parameters = keep_parameters(k, run->parameters, run->parameter_count);
	ret_copy->selected = NULL;
	ret_copy->stale = NULL;
	ret_copy->selected_count = ret_copy->stale_count = 0;
}

void run_take_counts(struct dtss_run *run, const struct group_state *group)
{
	run->tasks[0] = 0;
	for (uint32_t state = DTSS_TASK_BLOCKED; state < DTSS_TASK_STATES; state++) {
		run->tasks[state] = group->counts[state];
		run->tasks[0] += group->counts[state];
	}
	run->unmet = group->unmet;
	run->allowed = group->allowed;
}

/* As the engine does, this leaves out a failure handler that was not needed. */
void run_count_task(struct group_state *group, const struct dtss_task_view *view, const struct record_links *links)
{
	const int is_allowed = flow_is_allowed(view->state, links);

	if (view->state != DTSS_TASK_SKIPPED || !view->spec->on_failure)
		group->counts[is_allowed ? DTSS_TASK_SUCCEEDED : view->state]++;
	group->allowed += (uint64_t)is_allowed;
	group->unmet += links->unmet;
}

uint32_t run_outcome(const struct dtss_run *run)
{
	const uint64_t *tasks = run->tasks;

	if (tasks[DTSS_TASK_FAILED] + tasks[DTSS_TASK_EXPIRED] + tasks[DTSS_TASK_QUARANTINED] + run->unmet > 0)
		return DTSS_RUN_FAILED;
	return tasks[DTSS_TASK_CANCELLED] > 0 ? DTSS_RUN_CANCELLED : DTSS_RUN_SUCCEEDED;
}

uint32_t run_task_state(const struct dtss_run *run)
{
	if (run->state == DTSS_RUN_FAILED)
		return DTSS_TASK_FAILED;
	return run->state == DTSS_RUN_CANCELLED ? DTSS_TASK_CANCELLED : DTSS_TASK_SUCCEEDED;
}

struct group_state run_group(const struct dtss_run *run)
{
	struct group_state group = { .unmet = run->unmet,
				     .allowed = run->allowed,
				     .owner = scope_hash(run->owner),
				     .closed = run->tasks[0] > 0 };

	memcpy(group.counts, run->tasks, sizeof group.counts);
	group.queue = group.owner != 0 ? scope_hash(run->queue) : 0;
	if (run_is_active(run))
		group.run = run->state == DTSS_RUN_QUEUED ? GROUP_RUN_QUEUED : GROUP_RUN_STARTED;
	return group;
}

int run_put_group(struct dtss_node *n, struct dtss_time now, const char *name, const struct group_state *group)
{
	uint8_t bytes[GROUP_STATE_BYTES];
	char value[SCHEDULE_NAME_MAX];

	schedule_value_name(value, GROUP_KIND, name);
	return node_engine_put(n, now, value, group != NULL ? bytes : NULL,
			       group != NULL ? group_state_encode(group, bytes) : 0);
}

uint64_t run_limit(const struct dtss_node *n, const struct dtss_run *run)
{
	const struct node_schedule *one = schedule_find(n, run->schedule, &(size_t){ 0 });

	if (one != NULL && one->plan.def.max_active_runs != 0)
		return one->plan.def.max_active_runs;
	return one != NULL && one->plan.def.overlap == DTSS_OVERLAP_ALLOW ? UINT64_MAX : 1;
}

int run_is_paused(const struct dtss_node *n, const struct dtss_run *run)
{
	const struct node_schedule *one =
		run->flags & DTSS_RUN_PAUSED ? schedule_find(n, run->schedule, &(size_t){ 0 }) : NULL;

	return one != NULL && one->slots.paused && run->state == DTSS_RUN_QUEUED;
}

void run_explain_pause(const struct dtss_node *n, struct dtss_explanation *e)
{
	const struct node_run *entry = e->why == DTSS_WHY_GROUP && e->subject != NULL ? run_find(n, e->subject) : NULL;

	if (entry != NULL && run_is_paused(n, &entry->record.run))
		e->text = "the task waits for a queued run whose schedule is paused (see dtss schedule resume)";
}

static int state_must_wait(struct dtss_node *n, const struct dtss_run *run, const struct group_state *group)
{
	const struct node_run *first = run->schedule != NULL ? run_line(n, run->schedule, run->owner) : NULL;
	uint64_t room;

	if (first == NULL || group->is_busy)
		return 0;
	/* data 0.3: a run waits for the group of the previous one, which therefore cannot wait for it. */
	for (const struct node_run *entry = first; group->is_awaited && entry != NULL;
	     entry = run_line_next(first, entry))
		if (entry->record.run.flags & DTSS_RUN_UPGRADED && entry->record.run.tries == 1)
			return 0;
	room = run_limit(n, run);
	for (const struct node_run *entry = first; entry != NULL && room > 0 && room != UINT64_MAX;
	     entry = run_line_next(first, entry))
		room -= !run_is_paused(n, &entry->record.run);
	return room == 0;
}

int run_begin_try(struct dtss_node *n, struct dtss_time now, struct dtss_run *run)
{
	struct group_state group = { 0 };

	if (run->state == DTSS_RUN_SUCCEEDED && run_archive_success(n, now, run, 0) < 0)
		return DTSS_E_NOMEM;
	/* A group can have tasks of which its finished run does not know if they were submitted while it was open. */
	if (group_state_get(n->sched, run->name, &group) == 0 && group.is_busy)
		run_take_counts(run, &group);
	run->state = state_must_wait(n, run, &group) ? DTSS_RUN_QUEUED : DTSS_RUN_RUNNING;
	run->started_ns = run->state == DTSS_RUN_RUNNING ? now.wall_ns : 0;
	run->finished_ns = 0;
	run->flags &= ~(uint32_t)DTSS_RUN_PAUSED;
	if (++run->tries == 1)
		run->first_started_ns = run->started_ns;
	group = run_group(run);
	return run_put_group(n, now, run->name, &group);
}

void run_cancel_try(struct dtss_node *n, struct dtss_time now, const struct dtss_run *run)
{
	struct group_state group = run_group(run);

	group.run = GROUP_RUN_NONE;
	n->torn |= run_put_group(n, now, run->name, run->tries > 1 ? &group : NULL) < 0;
}

void run_refresh(const struct dtss_node *n, struct dtss_run *run)
{
	const struct node_run *entry = run_find(n, run->name);
	struct group_state group;

	if (entry == NULL || entry->record.run.id != run->id || !run_is_active(&entry->record.run) ||
	    group_state_get(n->sched, run->name, &group) != 0)
		return;
	run_take_counts(run, &group);
	run->state = entry->record.run.state;
	run->tries = entry->record.run.tries;
	run->started_ns = entry->record.run.started_ns;
	run->finished_ns = 0;
}

int run_is_visible(const struct dtss_principal *p, const struct dtss_run *run)
{
	const struct dtss_task_spec spec = { .owner = run->owner, .queue = run->queue };

	return dtss_principal_may_task(p, DTSS_RIGHT_READ, &(struct dtss_task_view){ .spec = &spec });
}

int run_shows_values(const struct dtss_principal *p, const char *owner)
{
	return access_manages(p) || (p->role == DTSS_ROLE_SUBMITTER && owner != NULL && strcmp(owner, p->name) == 0);
}
