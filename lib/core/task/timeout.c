/* SPDX-License-Identifier: MIT */
#include "core/task/timeout.h"
#include "codec/turn.h"
#include "core/flow/flow.h"
#include "core/limit/caps.h"

/*
 * Changes the time limit of a task. Like a changed priority, the new limit goes into the TASK record, and views show it in place
 * of the submitted one. An assignment has the limit as it was at the grant, which is durable when the assignment is sent. A later
 * change reaches the worker in the terms of a heartbeat's response, once it is durable.
 *
 * X6: the scheduler does not know which of these limits the worker has heard last. The record therefore keeps the longest one
 * until the attempt ends, and the backstop of every leader waits for that one.
 */

uint64_t timeout_longest_ms(const struct task *t)
{
	const struct record_links *links = &task_kin(t)->links;

	if (links->timeout.longest_ms == 0)
		return record_timeout_ms(links, t->u.timeout_ms);
	return links->timeout.longest_ms == DTSS_NEVER ? 0 : links->timeout.longest_ms;
}

uint64_t timeout_granted_ms(const struct task *t)
{
	const struct record_timeout *changed = &task_kin(t)->links.timeout;

	return changed->longest_ms ? changed->granted_ms : changed->ms;
}

uint64_t timeout_terms_ms(const struct task *t)
{
	const struct record_timeout *changed = &task_kin(t)->links.timeout;

	return changed->longest_ms ? changed->ms : 0;
}

void timeout_attempt_ended(struct task *t)
{
	if (t->kin)
		t->kin->links.timeout.granted_ms = t->kin->links.timeout.longest_ms = 0;
}

static int timeout_check_task(struct dtss_sched *s, const struct task *t, uint64_t timeout_ms)
{
	struct dtss_task_spec spec;

	flow_peek(t, &spec);
	if (timeout_ms == 0 || timeout_ms > DTSS_DURATION_MS_MAX)
		return sched_problem(s, DTSS_E_INVALID, "timeout_ms", "1 to DTSS_DURATION_MS_MAX", 0);
	if (spec.check_every_ms && timeout_ms > spec_give_up_ms(&spec))
		return sched_problem(s, DTSS_E_INVALID, "timeout_ms", "at most the give_up_ms of this check", 0);
	if (turn_label(task_spec(t), t->spec_len, DTSS_LABEL_FIXED_TIMEOUT, NULL))
		return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_TIMEOUT_FIXED, "labels",
				    "no label " DTSS_LABEL_FIXED_TIMEOUT
				    ", which marks a timer that cannot follow, such as that of sbatch --signal");
	return caps_check_timeout(s, t->queue, timeout_ms);
}

/* The tags are those of the worker's newest process, so they say nothing about an attempt of an earlier one. */
static int timeout_check_worker(struct dtss_sched *s, const struct task *t)
{
	const struct attempt *a = task_live(t);

	if (!a)
		return 0;
	if (a->incarnation == a->worker->incarnation && worker_tagged(s, a->worker_name->text, DTSS_TAG_TIMEOUTS))
		return 0;
	return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_TIMEOUT_FIXED, "worker",
			    "a current dtss-agent as its worker; other workers cannot follow a new limit");
}

static void timeout_apply(struct dtss_sched *s, struct dtss_time now, struct task *t, uint64_t timeout_ms)
{
	struct record_timeout *changed = &t->kin->links.timeout;

	DTSS_ASSERT(!dtss_task_state_terminal(t->state));
	if (task_live(t)) {
		const uint64_t longest_ms = timeout_longest_ms(t);

		changed->granted_ms = timeout_granted_ms(t);
		if (longest_ms == 0)
			changed->longest_ms = DTSS_NEVER;
		else
			changed->longest_ms = longest_ms > timeout_ms ? longest_ms : timeout_ms;
	}
	changed->ms = timeout_ms;
	batch_mark_task(s, t, MARK_TASK);
	batch_event(s, now, &(struct dtss_event){ .type = DTSS_EVENT_VALUE, .to = 1 });
	if (task_live(t)) {
		s->terms_seq = s->meta.seq;
		task_arm(s, now, t);
	}
}

int timeout_set(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t timeout_ms)
{
	struct task *t = task_any(s, id.v);
	const struct array *a = t ? array_own(t) : NULL;
	const size_t count = 1 + (a ? (size_t)a->live : 0);
	int error;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (!t || dtss_task_state_terminal(t->state))
		return sched_problem(s, DTSS_E_NOT_FOUND, "id", "the ID of an unfinished task", 0);
	error = timeout_check_task(s, t, timeout_ms);
	if (!error)
		error = timeout_check_worker(s, t);
	for (const struct task *index = a ? a->first : NULL; index && !error; index = index->kin->behind)
		error = timeout_check_worker(s, index);
	if (error)
		return error;
	if (batch_reserve(s, count, count * BATCH_TASK_BYTES) != 0 || !kin_get(s, t))
		return DTSS_E_NOMEM;
	timeout_apply(s, now, t, timeout_ms);
	for (struct task *index = a ? a->first : NULL; index; index = index->kin->behind)
		timeout_apply(s, now, index, timeout_ms);
	return 0;
}
