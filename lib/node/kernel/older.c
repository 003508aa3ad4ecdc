/* SPDX-License-Identifier: MIT */
#include "node/kernel/older.h"
#include "codec/outcome.h"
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

uint32_t node_older_drops(const struct node_request *r, const struct dtss_schedule *old)
{
	uint32_t release = 0;

	if (r->sender.older_release == 0)
		return 0;
	for (size_t i = 0; i < plan_task_count(old); i++) {
		struct dtss_task_spec task = old->task[i];

		task.explicit_zeros = 0; /* compat 0.9: its programs declare the same schedule without this field. */
		if (spec_release(&task) > release)
			release = spec_release(&task);
	}
	return release > r->sender.older_release ? release : 0;
}

/* compat 0.9: its clients know no suspended or continued attempts, and show a snooze instead. The view is the response's own copy. */
static void older_show_snoozes(const struct dtss_task_view *task)
{
	for (size_t i = 0; i < task->attempt_count; i++) {
		struct dtss_outcome *outcome = (struct dtss_outcome *)&task->attempts[i].outcome;
		const uint32_t circumstance = outcome_circumstance(outcome->err);

		if (circumstance == DTSS_CIRCUMSTANCE_SUSPENDED || circumstance == DTSS_CIRCUMSTANCE_CONTINUED)
			(void)dtss_outcome_set_control(outcome, DTSS_CONTROL_SNOOZE, 0);
	}
}

static void older_strip(const void *release, struct dtss_task_spec *spec, const struct dtss_task_view *task)
{
	if (task != NULL)
		older_show_snoozes(task);
	spec_strip_for_client(spec, *(const uint32_t *)release);
}

void node_older_response(struct node_request *r)
{
	if (r->sender.older_release != 0)
		node_answer_each_spec(r, older_strip, &r->sender.older_release);
}
