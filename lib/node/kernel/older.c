/* SPDX-License-Identifier: MIT */
#include "node/kernel/older.h"
#include <stdio.h>
#include <string.h>
#include "codec/body/queue_policy.h"
#include "codec/schedule_record.h"
#include "codec/spec.h"
#include "core/driver.h"

int node_older_assign(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message)
{
	const struct dtss_message_assign *assign = &message->u.assign;
	struct dtss_task_spec *spec;
	struct dtss_message older;
	void *bytes;
	uint32_t release, known = 2;

	DTSS_ASSERT(message->type == DTSS_MESSAGE_ASSIGN && n->sched != NULL);
	release = spec_optional_release(assign->spec, assign->spec_len);
	if (assign->token != NULL && release < 3)
		release = 3;
	while (known < release && worker_tagged(n->sched, peer, spec_worker_tag(known + 1)))
		known++;
	if (known >= release)
		return 0;
	if (spec_decode(assign->spec, assign->spec_len, &n->mem, &spec) != 0)
		return 1; /* Without memory the assignment is lost, and the next heartbeat repeats it. */
	bytes = n->mem.alloc(n->mem.ctx, assign->spec_len);
	if (bytes != NULL) {
		older = *message;
		spec_strip_for_worker(spec, known);
		if (known < 3)
			older.u.assign.token = NULL;
		older.u.assign.spec = bytes;
		older.u.assign.spec_len = spec_encode(spec, bytes, assign->spec_len);
		node_send(n, peer, local, &older);
		n->mem.release(n->mem.ctx, bytes, assign->spec_len);
	}
	dtss_spec_free(spec, &n->mem);
	return 1;
}

/* Returns the first release that knows the schedule's own fields, regardless of the fields of its tasks. */
static uint32_t older_schedule_release(const struct dtss_schedule *def)
{
	if (def->expect_ms != 0 || def->max_active_runs != 0)
		return 5;
	if (def->task_count > 0)
		return 3;
	return 2;
}

uint32_t node_older_drops(const struct node_request *r, const struct dtss_schedule *old)
{
	uint32_t release = older_schedule_release(old);

	for (size_t i = 0; r->sender.older_release != 0 && i < plan_task_count(old); i++) {
		struct dtss_task_spec task = old->task[i];

		if (r->principal != NULL) /* The access check has kept the owner. */
			task.owner = NULL;
		if (spec_release(&task) > release)
			release = spec_release(&task);
	}
	return r->sender.older_release != 0 && r->sender.older_release < release ? release : 0;
}

static void older_strip(const void *release, struct dtss_task_spec *spec, const struct dtss_task_view *task)
{
	(void)task;
	spec_strip_for_client(spec, *(const uint32_t *)release);
}

static void older_strip_schedule(struct dtss_schedule *def, uint32_t release)
{
	def->dynamic = 0;
	if (release >= 5)
		return;
	def->expect_ms = def->max_active_runs = 0;
	def->renamed_from = NULL;
}

/* A rule that is not in the set is not encoded. */
static void older_keep_rules(const struct dtss_answer *a, uint64_t rules)
{
	const size_t count = a->type == DTSS_REQUEST_QUEUES ? a->u.queues.count : a->type == DTSS_REQUEST_QUEUE_SET;

	for (size_t i = 0; i < count; i++) {
		const struct dtss_queue_view *view = a->type == DTSS_REQUEST_QUEUES ? a->u.queues.queues[i].view :
										      a->u.queue;

		if (view != NULL)
			((struct dtss_queue_view *)view)->policy.set &= rules;
	}
}

/* Turns the response into an error if a task in it is too large for releases before 0.4. */
static void older_refuse_large(struct node_request *r)
{
	struct dtss_answer *a = &r->answer;
	const int is_list = a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND;
	const size_t count = is_list ? a->u.list.count : a->type == DTSS_REQUEST_GET;
	char field[32];

	for (size_t i = 0; i < count; i++) {
		const struct dtss_task_view *task = is_list ? a->u.list.tasks[i] : a->u.task;

		if (task->spec->payload_len == 0 || !spec_is_large(dtss_spec_encode(task->spec, NULL, 0)))
			continue;
		(void)snprintf(field, sizeof field, "task %llu", (unsigned long long)task->id.v);
		node_answer_words(r, &(struct dtss_problem){
					     field,
					     "a client of release 0.4 or later, because the task has more than 256 KiB",
					     0 });
		memset(&a->u, 0, sizeof a->u);
		a->result = DTSS_E_VERSION;
		return;
	}
}

/* Releases before 0.5 know no priority event. The events may be shared with other requests, so a copy is changed. */
static void older_hide_priorities(struct node_request *r)
{
	struct dtss_answer *a = &r->answer;
	struct dtss_event *copy = NULL;

	for (size_t i = 0; i < a->u.events.count; i++) {
		const struct dtss_event *e = &a->u.events.events[i];

		if (e->type != DTSS_EVENT_PRIORITY)
			continue;
		if (copy == NULL)
			copy = keep_bytes(&r->keep, a->u.events.events, a->u.events.count * sizeof *copy);
		if (copy == NULL) {
			memset(&a->u, 0, sizeof a->u);
			a->result = DTSS_E_NOMEM;
			return;
		}
		copy[i] = (struct dtss_event){ .seq = e->seq, .wall_ns = e->wall_ns, .type = DTSS_EVENT_VALUE };
	}
	if (copy != NULL)
		a->u.events.events = copy;
}

void node_older_response(struct node_request *r, uint32_t client_release)
{
	const uint32_t release = client_release > 2 ? client_release : 2;

	if (release < DTSS_SPEC_RELEASE)
		node_answer_each_spec(r, older_strip, &release);
	if (release < 8 && r->answer.type == DTSS_REQUEST_SCHEDULE && r->answer.u.schedules.views != NULL)
		for (size_t i = 0; i < r->answer.u.schedules.count; i++)
			older_strip_schedule((struct dtss_schedule *)r->answer.u.schedules.views[i].schedule, release);
	if (release < 5)
		older_keep_rules(&r->answer, release < 4 ? 0 : QUEUE_RULES_0_4);
	if (release < 6 && r->answer.type == DTSS_REQUEST_QUEUES)
		for (size_t i = 0; i < r->answer.u.queues.count; i++)
			((struct dtss_queue_view *)r->answer.u.queues.queues[i].view)->health =
				(struct dtss_queue_health){ 0 };
	if (release < 5 && r->answer.type == DTSS_REQUEST_EVENTS)
		older_hide_priorities(r);
	/* The text still gives the real reason. */
	if (release < 3 && r->answer.type == DTSS_REQUEST_EXPLAIN && r->answer.u.explanation->why > DTSS_WHY_GROUP)
		((struct dtss_explanation *)r->answer.u.explanation)->why = DTSS_WHY_BUSY;
	if (release < 4)
		older_refuse_large(r);
}
