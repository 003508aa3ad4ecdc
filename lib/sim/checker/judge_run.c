/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "codec/wire.h"
#include "sim/checker/judge_impl.h"

/*
 * S42, S43, S45 and L9: the records of workflow runs, compared with their tasks after every batch, and so after every crash.
 * A scheduled run's first task bears the schedule's name, so judge_schedule.c checks that each scheduled time gets one run.
 */

struct judge_run *judge_run_named(struct sim *s, const char *name)
{
	const char *mark = strchr(name, '@');
	const uint64_t id = mark ? strtoull(mark + 1, NULL, 10) : s->judge.teams[strtoul(name + 1, NULL, 10)].first;

	return &s->judge.runs[JUDGE_AT(id)];
}

static uint32_t label_number(const struct dtss_task_spec *spec, const char *name)
{
	return judge_label(spec, name) ? (uint32_t)strtoul(judge_label(spec, name), NULL, 10) : 0;
}

/* Is called for every new task, after judge_team_spec(). */
void judge_run_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	const char *group = judge_label(spec, DTSS_LABEL_GROUP), *shape = judge_label(spec, SIM_LABEL_SHAPE);
	struct judge_task *t = judge_task(s, id);
	struct judge_run *run;

	t->marked = judge_label(spec, DTSS_LABEL_MARKED) != NULL;
	t->dropped = judge_label(spec, DTSS_LABEL_DROPPED) != NULL;
	t->backfilled = judge_label(spec, "dtss:backfill") != NULL;
	if (group == NULL)
		return;
	if (t->team && !s->judge.teams[t->team].first)
		s->judge.teams[t->team].first = id;
	run = judge_run_named(s, group);
	memcpy(run->name, group, strlen(group) + 1);
	t->home = judge_id_at(&s->judge, (uint64_t)(run - s->judge.runs));
	if (spec->array_of)
		return;
	t->run = t->home;
	if (spec->after_group)
		t->awaited_run =
			judge_id_at(&s->judge, (uint64_t)(judge_run_named(s, spec->after_group) - s->judge.runs));
	t->try = label_number(spec, DTSS_LABEL_TRY);
	t->shape = label_number(spec, SIM_LABEL_SHAPE);
	if (shape && (shape = strchr(shape, '/')) != NULL)
		t->flow.conditions = (uint32_t)strtoul(shape + 1, NULL, 10);
	t->member = t->team ? t->job - t->team : (uint32_t)(spec->name[1] - '0');
	if (t->team)
		return;
	t->schedule = SIM_WORKFLOW_SCHEDULE + 1;
	if (t->run == id)
		run->shape = t->shape;
	SOMETIMES(s, SIM_PROBE_SLOT_WORKFLOW);
}

/* Reads the numbers as run_put() writes them, because libdtss does not export its decoder. Returns 1 on success. */
static int judge_read_run(const struct dtss_archive_record *r, struct dtss_run *ret)
{
	struct wire_in in = wire_part(r->data, r->len);

	(void)wire_take(&in, WIRE_HEADER);
	for (int i = 0; i < 7; i++) /* name, workflow, schedule, owner, queue, local time and commit */
		(void)judge_skip_text(&in);
	ret->id = wire_get64(&in);
	ret->scheduled_ns = (int64_t)wire_get64(&in);
	ret->trigger = wire_get8(&in);
	ret->state = wire_get8(&in);
	ret->flags = wire_get32(&in);
	ret->tries = wire_get32(&in);
	ret->version = wire_get64(&in);
	ret->unmet = wire_get64(&in);
	ret->allowed = wire_get64(&in);
	ret->handlers = wire_get64(&in);
	ret->created_ns = (int64_t)wire_get64(&in);
	ret->first_started_ns = (int64_t)wire_get64(&in);
	ret->first_finished_ns = (int64_t)wire_get64(&in);
	ret->started_ns = (int64_t)wire_get64(&in);
	ret->finished_ns = (int64_t)wire_get64(&in);
	for (size_t state = 0; state < DTSS_TASK_STATES; state++)
		ret->tasks[state] = wire_get32(&in);
	return !in.failed;
}

/* This reads the copy that is stored under the run's name and ID. The others are seen in lists. */
void judge_archive_record(struct sim *s, const struct dtss_archive_record *r, uint32_t flags)
{
	struct judge_run *run = &s->judge.runs[JUDGE_AT(strtoull(r->name + strlen(r->name) - 16, NULL, 16))];

	if (strncmp(r->name, "archive/n", 9) != 0)
		return;
	if (flags & DTSS_RECORD_DELETE) {
		run->forgotten = 1;
		run->forgotten_id = s->judge.last_id;
		SOMETIMES(s, SIM_PROBE_RUN_FORGOTTEN);
	} else if (!judge_read_run(r, &run->now)) {
		sim_violate(s, "S20", "the record of a run cannot be decoded", 0, 0);
	} else {
		run->forgotten = 0;
		run->changed_seq = s->judge.last_seq;
		if (run->now.state == DTSS_RUN_SUCCEEDED &&
		    (run->was.state != run->now.state || run->was.tries != run->now.tries)) {
			run->succeeded_seq = run->changed_seq;
			if (run->name[0] == 's')
				judge_alert_success(s, SIM_WORKFLOW_SCHEDULE);
		}
		run->created_seq = run->created_seq ? run->created_seq : run->changed_seq;
	}
}

/* Returns 1 if the task's run was queued at the end of the last batch. During a batch, that is the batch itself. */
int judge_queued(const struct sim *s, const struct judge_task *t)
{
	return s->judge.runs[JUDGE_AT(t->run)].now.state == DTSS_RUN_QUEUED;
}

/* S33: returns the latest try of the task's array if the store still has it, and otherwise the task itself. */
static const struct judge_task *run_latest_array(struct sim *s, const struct judge_task *t)
{
	const struct judge_task *array = t->array_of ? judge_task(s, t->array_of) : t;

	if (!array->array)
		return t;
	while (array->successor && !array->removed)
		array = judge_task(s, array->successor);
	if (t->array_of && !array->removed && array->retry_of && judge_task(s, array->retry_of)->removed)
		return t; /* A reader can no longer get from the index to that try. */
	return array->removed ? t : array;
}

void judge_run_prunable(struct sim *s, uint64_t id)
{
	struct judge_task *t = judge_task(s, id);

	t->prunable = 1;
	s->judge.runs[JUDGE_AT(t->home)].prunable = t->home != 0;
}

/* The node may act on an outdated count, so the tasks that it has removed since then count too. */
static int run_may_exceed_count(const struct sim *s)
{
	uint32_t count = 0;

	for (const struct judge_task *t = s->judge.tasks; t <= &s->judge.tasks[JUDGE_AT(s->judge.last_id)]; t++)
		count += t->state == DTSS_TASK_SUCCEEDED && strcmp(t->queue, "default") == 0;
	return client_limits_history(s) && count > SIM_KEEP_COUNT;
}

/* S33: returns an unfinished task that depends on this one through stored tasks, or 0. A dependent is newer than its dependency. */
static uint64_t run_chain_end(const struct sim_judge *j, uint64_t id)
{
	uint8_t follows[JUDGE_TASKS_MAX] = { 0 };

	follows[JUDGE_AT(id)] = 1;
	for (uint64_t other = judge_next(j, id); other <= j->last_id; other = judge_next(j, other)) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(other)];

		for (uint32_t i = 0; i < t->after_count && t->state != DTSS_TASK_NEW && !t->removed; i++)
			follows[JUDGE_AT(other)] |= follows[JUDGE_AT(t->after[i])];
		if (follows[JUDGE_AT(other)] && t->state < DTSS_TASK_SUCCEEDED)
			return other;
	}
	return 0;
}

/*
 * S45: no request has asked for this removal. The ages mean nothing once the clock was set, or under the count limit,
 * which selects succeeded tasks and takes their runs along.
 */
void judge_run_expired(struct sim *s, const struct judge_task *t, const struct dtss_event *e)
{
	const int64_t ms = t->state == DTSS_TASK_SUCCEEDED ? SIM_KEEP_SUCCEEDED_MS : SIM_KEEP_MS;
	struct judge_run *run = &s->judge.runs[JUDGE_AT(t->run)];
	const struct judge_task *array = run_latest_array(s, t);
	const int64_t array_ms = array->state == DTSS_TASK_SUCCEEDED ? ms : SIM_KEEP_MS;

	if (!client_retains(s) || strcmp(t->queue, "default") != 0)
		sim_violate(s, "S3", "a task was removed without a request", e->task, 0);
	if (array->state < DTSS_TASK_SUCCEEDED)
		sim_violate(s, "S33", "retention removed a part of an unfinished array", e->task, t->array_of);
	if (t->state == DTSS_TASK_SUCCEEDED && t->retry_of && !t->home && !t->prunable &&
	    !judge_task(s, t->retry_of)->removed)
		sim_violate(s, "S33", "retention removed a succeeded retry before the try that it replaced", e->task,
			    t->retry_of);
	if (!t->home && !t->prunable && run_chain_end(&s->judge, e->task))
		sim_violate(s, "S33", "retention removed a task of an unfinished chain", e->task,
			    run_chain_end(&s->judge, e->task));
	if (!t->home && t->parent)
		SOMETIMES(s, SIM_PROBE_CHAIN_EXPIRED);
	if (t->array_of)
		SOMETIMES(s, SIM_PROBE_INDEX_EXPIRED);
	run->expired = 1;
	if ((run_may_exceed_count(s) && (t->state == DTSS_TASK_SUCCEEDED || t->home)) ||
	    s->judge.clocks[s->judge.reign.scheduler].count > 1)
		return;
	if (t->prunable || run->prunable) {
		if (e->wall_ns >= t->finished_wall && e->wall_ns - t->finished_wall < (int64_t)SIM_S)
			sim_violate(s, "S45", "a task was pruned within a second of finishing", e->task, t->run);
		SOMETIMES(s, SIM_PROBE_PRUNED);
		return;
	}
	if (client_has_guard(s) && e->task % SIM_GUARDED_EVERY == 0)
		sim_violate(s, "S45", "a guarded task was removed for its age", e->task, t->run);
	if (e->wall_ns - t->finished_wall < ms * (int64_t)NS_PER_MS)
		sim_violate(s, "S45", "a task was removed before its age limit", e->task, t->state);
	if (!t->home && e->wall_ns - array->finished_wall < array_ms * (int64_t)NS_PER_MS)
		sim_violate(s, "S33", "a part of an array was removed too soon after the array's end", e->task,
			    t->array_of);
	if (run->now.state > DTSS_RUN_SUCCEEDED && e->wall_ns - run->now.finished_ns < SIM_KEEP_MS * (int64_t)NS_PER_MS)
		sim_violate(s, "S45", "an unsuccessful run was removed before its age limit", e->task, t->run);
}

static void run_add_task(struct sim *s, const struct judge_task *t)
{
	struct judge_run *run = &s->judge.runs[JUDGE_AT(t->run)];

	run->is_busy |= t->state < DTSS_TASK_SUCCEEDED || judge_stopping(&s->judge, t);
	run->is_held |= t->retry_of && !t->retired;
	run->is_started |= t->state > DTSS_TASK_HELD && t->state < DTSS_TASK_SUCCEEDED;
	run->has_tasks |= !t->removed;
	run->lost_task |= t->removed;
	if (t->successor || t->superseded)
		return;
	run->allowed += (uint64_t)judge_is_allowed(t);
	run->counts[judge_is_allowed(t) ? DTSS_TASK_SUCCEEDED : t->state] +=
		!(t->handler && t->state == DTSS_TASK_SKIPPED);
	run->unmet += t->unmet;
	if (t->removed && run->now.state && !run->forgotten &&
	    !(run->now.flags & (DTSS_RUN_REMOVED | DTSS_RUN_INCOMPLETE | DTSS_RUN_UPGRADED)))
		sim_violate(s, "S45", "the record of a run does not show that it has lost a task", run->now.id, t->job);
	run->members |= (uint32_t)!t->dropped << t->member;
}

static void run_check_finished(struct sim *s, const struct judge_run *run)
{
	const uint64_t *counts = run->counts;
	uint32_t state = counts[DTSS_TASK_CANCELLED] ? DTSS_RUN_CANCELLED : DTSS_RUN_SUCCEEDED;

	if (counts[DTSS_TASK_FAILED] + counts[DTSS_TASK_EXPIRED] + counts[DTSS_TASK_QUARANTINED] + run->unmet > 0)
		state = DTSS_RUN_FAILED;
	if (run->now.state != state || run->now.unmet != run->unmet || run->now.allowed != run->allowed)
		sim_violate(s, "S42", "a run's state does not match its tasks", run->now.id, run->now.state);
	for (state = DTSS_TASK_BLOCKED; state < DTSS_TASK_STATES; state++)
		if (run->now.tasks[state] != counts[state])
			sim_violate(s, "S42", "a run's task count is wrong", run->now.id, state);
}

/* Runs that overlap already may go on when an edit forbids that, so only a start is checked. */
static void run_check_start(struct sim *s, const struct judge_run *run)
{
	const struct judge_schedule *sch = &s->judge.schedules[SIM_WORKFLOW_SCHEDULE];
	uint32_t room = sch->max_active_runs ? sch->max_active_runs : (uint32_t)sch->runs_alone;

	if (run->now.flags & DTSS_RUN_PAUSED && sch->now.paused)
		sim_violate(s, "S43", "a paused run has started", run->now.id, 0);
	if (run->was.state == DTSS_RUN_QUEUED)
		SOMETIMES(s, SIM_PROBE_RUN_TURN);
	if (run->name[0] != 's' || sch->edited || room == 0 || (!run->was.state && run->now.flags & DTSS_RUN_UPGRADED))
		return;
	for (const struct judge_run *other = s->judge.runs; other <= &s->judge.runs[JUDGE_AT(s->judge.last_id)];
	     other++)
		if (other != run && other->name[0] == 's' && other->now.state == DTSS_RUN_RUNNING && --room == 0)
			sim_violate(s, "S43", "too many runs of a schedule overlap", other->now.id, run->now.id);
}

static void run_check(struct sim *s, const struct judge_run *run)
{
	const uint32_t state = run->now.state;

	if (state >= DTSS_RUN_SUCCEEDED ? run->is_busy : !run->is_busy && !run->is_held)
		sim_violate(s, "S42", "a run is active without tasks, or has finished before them", run->now.id, state);
	if (state >= DTSS_RUN_SUCCEEDED &&
	    !(run->now.flags & DTSS_RUN_INCOMPLETE && run->now.flags & DTSS_RUN_UPGRADED))
		run_check_finished(s, run);
	if (run->is_repeated && !run->forgotten && run->was.state != DTSS_RUN_CANCELLED &&
	    state != DTSS_RUN_CANCELLED && run->was.tries == run->now.tries)
		sim_violate(s, "S17", "a manual run duplicated the run of a scheduled time", run->now.id, state);
	if (state == DTSS_RUN_QUEUED && run->is_started)
		sim_violate(s, "S43", "a task of a queued run has started", run->now.id, 0);
	if (state == DTSS_RUN_RUNNING && (run->was.state != state || run->was.tries != run->now.tries))
		run_check_start(s, run);
	/* The node no longer knows that a removed retry was in the run, so it checks that retry's dependencies one by one. */
	if (run->now.flags & DTSS_RUN_REMOVED ? run->has_tasks && !run->lost_index : run->expired && run->was.state)
		sim_violate(s, "S45", "the tasks of a run were not removed together", run->now.id, run->now.flags);
	if (run->forgotten && (state < DTSS_RUN_SUCCEEDED || run->has_tasks))
		sim_violate(s, "S45", "the record of a run was removed before its tasks", run->now.id, state);
	if (run->expired)
		SOMETIMES(s, SIM_PROBE_RUN_REMOVED);
}

/* S45: this batch has removed the record. Without a count limit or a clock change, only pruning does that. */
static void run_check_forgotten(struct sim *s, const struct judge_run *run)
{
	const struct sim_judge *j = &s->judge;
	const int64_t age_ms = (j->reign.lead_wall - run->now.finished_ns) / (int64_t)NS_PER_MS;
	/* No simulation lasts that long, so a record is that old only if some leader's clock has shown its date. */
	const int is_old = age_ms >= DTSS_RUN_AGE_MS_DEFAULT && run->now.finished_ns >= j->least_wall;

	for (const struct judge_task *t = j->tasks; t <= &j->tasks[JUDGE_AT(run->forgotten_id)]; t++)
		if (run->name[0] == 's' && t->flow.awaited_ns == run->now.scheduled_ns &&
		    t->state < DTSS_TASK_SUCCEEDED)
			sim_violate(s, "S45", "the record of an awaited run was removed", run->now.id, t->job);
	if (client_uses(s, USE_GPUS) || j->clocks[j->reign.scheduler].count > 1 || is_old)
		return;
	if (!draw_is_bounded(s))
		sim_violate(s, "S45", "the record of a run was removed before its age limit", run->now.id, 0);
	SOMETIMES(s, SIM_PROBE_RUN_PRUNED);
}

/* A missing record and these flags turn off other checks, so each needs a reason. */
static void run_check_excuses(struct sim *s, const struct judge_run *run)
{
	const struct sim_judge *j = &s->judge;
	const uint64_t id = judge_id_at(j, (uint64_t)(run - j->runs));

	if (j->recorded_from && id >= j->recorded_from &&
	    (run->now.flags & DTSS_RUN_UPGRADED || (run->name[0] == 's' && !run->now.state)))
		sim_violate(s, "S42", "a run was created without a record after the upgrade", id, 0);
	if (run->now.flags & DTSS_RUN_INCOMPLETE && !(run->now.flags & DTSS_RUN_UPGRADED) && !run->lost_task)
		sim_violate(s, "S42", "a run is shown as incomplete although it has all its tasks", id, 0);
}

void judge_run_settle(struct sim *s)
{
	struct sim_judge *j = &s->judge;

	for (uint64_t at = 1; at <= JUDGE_AT(j->last_id); at++) {
		const struct judge_task *t = &j->tasks[at];

		if ((t->marked || t->dropped) && t->state != (t->marked ? DTSS_TASK_SUCCEEDED : DTSS_TASK_SKIPPED))
			sim_violate(s, "S44", "a marked or dropped task did not finish at once", judge_id_at(j, at),
				    t->state);
		if (t->run) {
			run_add_task(s, t);
		} else if (t->home && t->retry_of) { /* The retry of an index holds its run, like any other retry. */
			j->runs[JUDGE_AT(t->home)].is_held |= !t->retired;
			j->runs[JUDGE_AT(t->home)].lost_index |= t->removed;
		}
	}
	for (struct judge_run *run = j->runs; run <= &j->runs[JUDGE_AT(j->last_id)]; run++) {
		if (!run->name[0])
			continue;
		if (run->shape && run->shape != run->members)
			sim_violate(s, "S17", "a run does not have the tasks of its workflow", run->now.id,
				    run->members);
		run_check_excuses(s, run);
		if (run->now.state)
			run_check(s, run);
		if (run->forgotten_id)
			run_check_forgotten(s, run);
		run->was = run->now;
		memset(run->counts, 0, sizeof run->counts);
		run->forgotten_id = run->allowed = run->unmet = run->shape = run->members = 0;
		run->is_busy = run->is_held = run->is_started = run->has_tasks = run->expired = run->is_repeated = 0;
	}
	if (j->is_upgraded && !j->recorded_from)
		j->recorded_from = j->last_id + 1;
}

uint64_t judge_run_active(const struct sim *s)
{
	for (uint64_t at = 1; at <= JUDGE_AT(s->judge.last_id); at++)
		if (s->judge.runs[at].now.state == DTSS_RUN_QUEUED || s->judge.runs[at].now.state == DTSS_RUN_RUNNING)
			return judge_id_at(&s->judge, at);
	return 0;
}
