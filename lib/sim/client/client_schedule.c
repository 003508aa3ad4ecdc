/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/sim.h"

#define WORKFLOW_TASKS 8

struct workflow {
	struct dtss_task_spec tasks[WORKFLOW_TASKS];
	struct dtss_after joined[2];
	struct dtss_pair label;
	char shape[12];
};

/*
 * Somebody who has schedules, s0 and s1, and does everything to them that can be done; after the faults they are removed,
 * again and again, for a put may come late. Whether a run has them is not drawn, so that the choices of older runs keep
 * their meaning.
 */
int client_schedules(const struct sim *s)
{
	return client_uses(s, USE_VIEWS) && client_uses(s, USE_LATE);
}

int client_schedules_notify(const struct sim *s)
{
	return client_schedules(s) && s->sched_cfg.seed % 3 == 1;
}

/* A task for a worker that never comes back would never end, so runs with permanent faults have no such schedule. */
int client_schedule_on_each(const struct sim *s, uint32_t which)
{
	return which == SIM_EACH_SCHEDULE && client_schedules(s) && client_uses(s, USE_TAGS) && !s->permanent;
}

static void schedule_on_each(struct dtss_schedule *def, struct dtss_task_spec *task)
{
	static const struct dtss_pair alone[] = { { SIM_LABEL_ALONE, "skip" }, { SIM_LABEL_ALONE, "cancel" } };

	def->each = SIM_EACH_TAG;
	def->signal = NULL;
	if (def->overlap == DTSS_OVERLAP_QUEUE)
		def->overlap = DTSS_OVERLAP_SKIP;
	task->labels = &alone[def->overlap == DTSS_OVERLAP_CANCEL];
	task->label_count = def->overlap != DTSS_OVERLAP_ALLOW;
}

int client_schedule_has_workflow(const struct sim *s, uint32_t which)
{
	return which == SIM_WORKFLOW_SCHEDULE && client_schedules(s) && client_uses(s, USE_PLACES);
}

/* The check of reruns assumes that a task has the same dependencies in every definition. */
static uint32_t schedule_joined(const struct sim *s)
{
	return 3 + (uint32_t)(s->sched_cfg.seed % 3);
}

/* With control flow, w3 is a fallback, a5 runs for each item of s0, and w7 joins w1 and one of w3, w4 and a5. */
static void schedule_flow(const struct sim *s, uint32_t kind, size_t count, struct workflow *w)
{
	static const uint8_t fallback = DTSS_AFTER_ELSE, items = DTSS_AFTER_ITEMS;
	static const uint8_t join[] = { DTSS_AFTER_JOIN, DTSS_AFTER_JOIN };
	const size_t len = strlen(w->shape);
	unsigned conditions = 0;

	for (size_t i = 0; i < count; i++) {
		struct dtss_task_spec *task = &w->tasks[i];

		if (i == 1 || (uint32_t)(task->name[1] - '0') == schedule_joined(s))
			w->joined[i != 1] = (struct dtss_after){ .task = { DTSS_TASK_SIBLING + i } };
		if (task->name[1] == '7') {
			task->after = w->joined;
			task->after_when = join;
			task->after_count = 2;
		}
		if (task->name[1] == '3')
			task->after_when = &fallback;
		if (task->name[1] == '5') {
			task->after_when = &items;
			task->array = DTSS_ITEMS_ARRAY;
		}
		client_flow_spec((uint32_t)s->sched_cfg.seed + kind + 13U * (uint8_t)task->name[1], task);
		conditions |= (task->run_unless ? 2U : task->run_if != NULL) << 2 * (task->name[1] - '0');
	}
	/* The checker needs the conditions of the tasks that a rerun does not create, too. */
	snprintf(w->shape + len, sizeof w->shape - len, "/%u", conditions);
}

/*
 * A definition has s0, w1, and w2 or w4. If an operator repairs runs, some also have w3, a5 and a6, and w2 can be a failure
 * handler or the array a2.
 *
 *      s0 ──► w1 ── on failure ──► w3          w2 is the final task
 *       └───► w4, and the array a5 ── each ──► a6
 */
static void schedule_workflow(const struct sim *s, uint32_t kind, struct dtss_schedule *def, struct workflow *w)
{
	static const char *const names[WORKFLOW_TASKS] = { "s0", "w1", "w2", "w3", "w4", "a5", "a6", "w7" };
	static const struct dtss_after after[] = { { .task = { DTSS_TASK_SIBLING } },
						   { .task = { DTSS_TASK_SIBLING + 1 } },
						   { .task = { DTSS_TASK_SIBLING + 3 } },
						   { .task = { DTSS_TASK_SIBLING + 4 } } };
	static const struct dtss_pair env = { SIM_PARAMETER, "default" };
	static const uint8_t on_failure = DTSS_AFTER_NOTOK, each = DTSS_AFTER_EACH;
	const int has_each = kind % 7 < 2;
	const uint32_t more =
		client_runs(s) || client_flows(s) ? (kind % 2) << 3 | (kind % 7 < 3) << 5 | has_each << 6 : 0;
	const uint32_t branches = 3 | (kind % 5 < 3 ? 1 << 2 : 1 << 4) | more;
	const uint32_t shape = branches | (client_flows(s) && branches >> schedule_joined(s) & 1 ? 1 << 7 : 0);

	snprintf(w->shape, sizeof w->shape, "%u", (unsigned)shape);
	w->label = (struct dtss_pair){ SIM_LABEL_SHAPE, w->shape };
	for (uint32_t i = 0; i < WORKFLOW_TASKS; i++) {
		struct dtss_task_spec *task = &w->tasks[def->task_count];

		*task = *def->task;
		task->name = i == 2 && client_runs(s) && kind % 5 == 2 ? "a2" : names[i];
		task->singleton = 0;
		task->labels = &w->label;
		task->env = &env;
		task->label_count = task->env_count = 1;
		task->after = &after[i == 3];
		task->after_when = i == 3 ? &on_failure : NULL;
		task->after_count = i != 0 && i != 2;
		task->after_group = i == 2 ? def->name : NULL;
		task->on_failure = i == 2 && client_runs(s) && kind % 5 == 0;
		task->array = task->name[0] == 'a' ? SIM_WORKFLOW_INDICES : NULL;
		if (i == 6) {
			task->after = &after[2 + kind % 2]; /* The position of a5 depends on w3. */
			task->after_when = &each;
		}
		def->task_count += shape >> i & 1;
	}
	if (client_flows(s))
		schedule_flow(s, kind, def->task_count, w);
	for (size_t i = 0; i < def->task_count; i++)
		client_allow_any_graph(&w->tasks[i]);
	def->task = w->tasks;
	if (s->sched_cfg.seed % 4 == 1 && def->overlap != DTSS_OVERLAP_CANCEL)
		def->max_active_runs = kind % 3;
}

/* Whatever the offset, every third time of s1 matches one of s0. Only the wall clock ends the other waits. */
static void schedule_after_run(uint32_t kind, struct dtss_schedule *def, struct dtss_task_spec *task)
{
	def->signal = NULL;
	task->after_run = "s0";
	task->after_run_same_time = 1;
	task->after_run_offset_ms = kind % 2 ? 0 : -5000 * (int64_t)(kind % 5);
	task->give_up_ms = 4000 + kind % 7 * 4000;
	task->payload_len = def->each ? 0 : kind % 3; /* An older agent could never run its own task. */
}

/* Returns 1 if a job that waits for a run has yet to be accepted, which needs the schedule. */
static int schedule_is_needed(const struct sim *s)
{
	for (const struct sim_client *c = s->clients; c < s->clients + s->client_count; c++)
		for (const struct sim_job *job = c->jobs; job < c->jobs + c->job_count; job++)
			if (job->awaited_ns && !job->id && !job->ended)
				return 1;
	return 0;
}

void client_schedule_turn(struct sim *s)
{
	static const uint32_t verbs[] = { DTSS_SCHEDULE_PUT,    DTSS_SCHEDULE_PUT,    DTSS_SCHEDULE_PAUSE,
					  DTSS_SCHEDULE_RESUME, DTSS_SCHEDULE_RESUME, DTSS_SCHEDULE_FIRE,
					  DTSS_SCHEDULE_LIST,   DTSS_SCHEDULE_GET,    DTSS_SCHEDULE_REMOVE,
					  DTSS_SCHEDULE_SIGNAL, DTSS_SCHEDULE_SIGNAL };
	struct sim_client *c = &s->clients[0];
	uint32_t which = c->schedule_turns++ % SIM_SCHEDULES;
	uint32_t verb = c->schedule_turns % 3 ? DTSS_SCHEDULE_REMOVE : DTSS_SCHEDULE_SIGNAL; /* jobs await it */

	c->schedule_ns = 0;
	if (s->faults_on)
		verb = c->schedule_turns <= SIM_SCHEDULES ? DTSS_SCHEDULE_PUT :
							    verbs[sim_choose(s, sizeof verbs / sizeof *verbs)];
	if (verb == DTSS_SCHEDULE_REMOVE && which == SIM_WORKFLOW_SCHEDULE && client_awaits_runs(s)) {
		/* A job needs room in the task table. A pause stops new runs, but holds the queued ones, so it must end. */
		const uint32_t make_room = c->schedule_turns / 12 % 2 ? DTSS_SCHEDULE_RESUME : DTSS_SCHEDULE_PAUSE;

		c->removes_workflow = !s->faults_on && !schedule_is_needed(s);
		verb = c->removes_workflow ? verb : s->faults_on ? DTSS_SCHEDULE_GET : make_room;
	}
	client_ask(s, 0, ASK_SCHEDULE, which, 0, verb,
		   verb == DTSS_SCHEDULE_PUT ? (uint32_t)sim_choose(s, 24) : c->schedule_turns % 3);
}

void client_schedule_answer(struct sim *s)
{
	s->clients[0].schedule_ns = s->true_ns + (s->faults_on ? 200 + sim_choose(s, 12000) : 1000) * SIM_MS;
}

/* Of the two, each with an interval of its own; the rest is as kind says. */
int client_schedule_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r)
{
	static const char *const when[SIM_SCHEDULES] = { "*/15 * * * * *", "*/20 * * * * *" };
	static const struct dtss_parameter parameter = { SIM_PARAMETER, "default", 0 };
	static const struct dtss_workflow description = {
		sizeof description, NULL, "source", &parameter, 1, NULL, NULL, NULL
	};
	struct dtss_schedule_request request = { .size = sizeof request };
	struct dtss_schedule def = { .size = sizeof def };
	struct dtss_task_spec task = { .size = sizeof task };
	struct workflow workflow;
	char name[8];

	snprintf(name, sizeof name, "s%u", (unsigned)call->index);
	task.name = name;
	task.payload = "work";
	task.payload_len = 1 + call->kind % 4;
	task.retry.lost_max = 1000;
	task.singleton = call->kind % 4 == 2;
	def.name = name;
	def.when = when[call->index];
	def.begin_ns = call->kind % 5 == 0; /* the same times, but who changes it cannot know */
	def.missed = call->kind % 3;
	def.missed_max = 2;
	def.overlap = call->kind / 3 % 4;
	def.splay_ms = call->kind >= 12 ? SIM_SPLAY_MS : 0;
	def.signal = call->kind % 2 == 0 && def.overlap != DTSS_OVERLAP_QUEUE ? "go" : NULL;
	def.task = &task;
	def.dynamic = s->sched_cfg.seed % 5 == 2 && call->kind % 2;
	if (client_schedule_on_each(s, call->index))
		schedule_on_each(&def, &task);
	if (client_schedule_has_workflow(s, call->index))
		schedule_workflow(s, call->kind, &def, &workflow);
	else if (client_flows(s) && client_schedule_has_workflow(s, SIM_WORKFLOW_SCHEDULE) && s->clients[0].walls_agree)
		schedule_after_run(call->kind, &def, &task);
	if (client_schedules_notify(s)) {
		def.expect_ms = call->kind % 3 * (def.signal != NULL ? 9000 : 21000);
		task.notify_run = call->kind % 2 ? "tell" : NULL; /* A workflow has copied the task already. */
		task.notify_on = call->kind % 2 << DTSS_TASK_SKIPPED;
	}
	if (def.task_count > 0 && call->more == DTSS_SCHEDULE_PUT && client_runs(s) && call->kind % 4 != 0)
		r->workflow = &description;
	request.what = call->more;
	request.name = call->more == DTSS_SCHEDULE_LIST ? NULL : name;
	if (call->more == DTSS_SCHEDULE_SIGNAL)
		request.name = "go";
	if (call->more == DTSS_SCHEDULE_FIRE && call->kind != 0)
		request.slot_ns = SIM_PAST_SLOT_NS;
	request.schedule = &def;
	r->type = DTSS_REQUEST_SCHEDULE;
	r->u.schedule = &request;
	return link_request(s, scheduler, r);
}
