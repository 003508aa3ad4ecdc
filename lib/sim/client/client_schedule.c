/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/sim.h"

/*
 * Somebody who has schedules, s0 and s1, and does everything to them that can be done; after the faults they are removed,
 * again and again, for a put may come late. Whether a run has them is not drawn, so that the choices of older runs keep
 * their meaning.
 */
int client_schedules(const struct sim *s)
{
	return client_uses(s, USE_VIEWS) && client_uses(s, USE_LATE);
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

/* The last task either waits for the whole group, which closes it, or is an ordinary dependent. */
static void schedule_workflow(struct dtss_schedule *def, struct dtss_task_spec tasks[SIM_WORKFLOW_TASKS], int has_final)
{
	static const struct dtss_after first = { .task = { DTSS_TASK_SIBLING } };
	static const struct dtss_pair alone = { SIM_LABEL_ALONE, "1" };

	tasks[0] = *def->task;
	tasks[0].singleton = 0;
	tasks[0].labels = &alone;
	tasks[0].label_count = def->overlap == DTSS_OVERLAP_SKIP || def->overlap == DTSS_OVERLAP_QUEUE;
	tasks[1] = tasks[0];
	tasks[1].name = "w1";
	tasks[1].after = &first;
	tasks[1].after_count = 1;
	tasks[2] = tasks[has_final ? 0 : 1];
	tasks[2].name = "w2";
	tasks[2].after_group = has_final ? def->name : NULL;
	def->task = tasks;
	def->task_count = SIM_WORKFLOW_TASKS;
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
	struct dtss_schedule_request request = { .size = sizeof request };
	struct dtss_schedule def = { .size = sizeof def };
	struct dtss_task_spec task = { .size = sizeof task };
	struct dtss_task_spec workflow[SIM_WORKFLOW_TASKS];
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
	if (client_schedule_on_each(s, call->index))
		schedule_on_each(&def, &task);
	if (client_schedule_has_workflow(s, call->index))
		schedule_workflow(&def, workflow, call->kind % 5 < 3);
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
