/* SPDX-License-Identifier: MIT */
#include "node/kernel/older.h"
#include <stdio.h>
#include <string.h>
#include "codec/body/queue_policy.h"
#include "codec/spec_files.h"
#include "core/driver.h"

int node_older_assign(struct dtss_node *n, const char *peer, int local, const struct dtss_message *message)
{
	const struct dtss_message_assign *assign = &message->u.assign;
	struct dtss_task_spec *spec;
	struct dtss_message older;
	void *bytes;
	int for_release_2;

	DTSS_ASSERT(message->type == DTSS_MESSAGE_ASSIGN && n->sched != NULL);
	for_release_2 = (assign->token != NULL || spec_is_beyond_release_2(assign->spec, assign->spec_len)) &&
			!worker_tagged(n->sched, peer, DTSS_TAG_RELEASE_3);
	if (!for_release_2 && (!spec_is_unique(assign->spec) || worker_tagged(n->sched, peer, DTSS_TAG_RELEASE_4)))
		return 0;
	if (spec_decode(assign->spec, assign->spec_len, &n->mem, &spec) != 0)
		return 1; /* Without memory the assignment is lost, and the next heartbeat repeats it. */
	bytes = n->mem.alloc(n->mem.ctx, assign->spec_len);
	if (bytes != NULL) {
		older = *message;
		spec->flags &= ~(uint32_t)DTSS_SPEC_UNIQUE;
		if (for_release_2) {
			spec_strip_for_release_2(spec);
			older.u.assign.token = NULL;
		}
		older.u.assign.spec = bytes;
		older.u.assign.spec_len = spec_encode(spec, bytes, assign->spec_len);
		node_send(n, peer, local, &older);
		n->mem.release(n->mem.ctx, bytes, assign->spec_len);
	}
	dtss_spec_free(spec, &n->mem);
	return 1;
}

int node_older_drops(const struct node_request *r, const struct dtss_schedule *old)
{
	struct dtss_task_spec task = *old->task;

	if (r->principal != NULL) /* The access check has kept the owner. */
		task.owner = NULL;
	return r->older_release == 2 && (old->task_count > 0 || spec_news(&task, 0) >> SPEC_NEWS_OF_RELEASE_2 != 0);
}

static void older_strip(const struct dtss_principal *p, struct dtss_task_spec *spec, const struct dtss_task_view *task)
{
	(void)p;
	(void)task;
	spec_strip_for_release_2(spec);
}

void node_older_response(struct node_request *r)
{
	/* The text still gives the real reason. */
	if (r->answer.type == DTSS_REQUEST_EXPLAIN && r->answer.u.explanation->why > DTSS_WHY_GROUP)
		((struct dtss_explanation *)r->answer.u.explanation)->why = DTSS_WHY_BUSY;
	node_answer_each_spec(r, older_strip);
}

/* The new conditions become the nearest ones that release 0.3 can decode. */
static void older_strip_3(const struct dtss_principal *p, struct dtss_task_spec *spec,
			  const struct dtss_task_view *task)
{
	uint8_t *when = (uint8_t *)spec->after_when;

	(void)p;
	(void)task;
	spec->flags &= ~(uint32_t)DTSS_SPEC_UNIQUE;
	spec->run_if = spec->run_unless = NULL;
	spec->allow_failure = spec->check_every_ms = 0;
	spec_drop_run(spec);
	spec_drop_files(spec);
	for (size_t i = 0; when != NULL && i < spec->after_count; i++)
		if (when[i] > DTSS_AFTER_EACH)
			when[i] = when[i] == DTSS_AFTER_ELSE ? DTSS_AFTER_NOTOK : DTSS_AFTER_OK;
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

void node_older_response_4(struct node_request *r)
{
	older_keep_rules(&r->answer, QUEUE_RULES_0_4);
}

void node_older_response_3(struct node_request *r)
{
	struct dtss_answer *a = &r->answer;
	const int is_list = a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND;
	const size_t count = is_list ? a->u.list.count : a->type == DTSS_REQUEST_GET;
	char field[32];

	node_answer_each_spec(r, older_strip_3);
	older_keep_rules(a, 0);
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
