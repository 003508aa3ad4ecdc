/* SPDX-License-Identifier: MIT */
#include "core/mail/mailbox.h"
#include "core/task/snooze.h"

/*
 * A suspension is a snooze whose length follows from the waits of its run. No wake-up is lost, because the waits are examined at
 * each of these moments:
 *
 *      the run reports its suspension          suspend_wait_ns()
 *      a message or the end of jobs arrives    suspend_wake(), in the same batch
 *      a hold is released                      suspend_release()
 */

uint64_t suspend_left_ns(const struct dtss_sched *s, struct dtss_time now, const struct mail_wait *wait)
{
	if (wait->timeout_ms == DTSS_NEVER)
		return DTSS_NEVER;
	if (wait->epoch == s->epoch)
		return wait->due_ns > now.mono_ns ? wait->due_ns - now.mono_ns : 0;
	return lead_left(wait->since_ns, wait->timeout_ms * NS_PER_MS, now.wall_ns);
}

uint64_t suspend_last_run(const struct mailbox *box)
{
	uint64_t fence = 0;

	for (size_t i = 0; i < box->wait_count; i++)
		fence = box->waits[i].fence > fence ? box->waits[i].fence : fence;
	return fence;
}

int suspend_was_last(const struct task *t)
{
	return snooze_was_last(t) &&
	       attempt_circumstance(&t->tries->at[t->attempt_count - 1]) == DTSS_CIRCUMSTANCE_SUSPENDED;
}

/* A longer wait is renewed by the run that follows. A run without a pending wait has no reason to stay suspended. */
uint64_t suspend_wait_ns(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	const uint64_t fence = t->tries->at[t->attempt_count - 1].fence;
	uint64_t wait_ns = DTSS_DURATION_MS_MAX * NS_PER_MS;
	struct mailbox box;

	mailbox_read(s, mailbox_first(t), &box);
	if (suspend_last_run(&box) != fence)
		return 0;
	for (const struct mail_wait *wait = box.waits; wait < box.waits + box.wait_count; wait++) {
		const uint64_t left_ns = wait->satisfied ? 0 : suspend_left_ns(s, now, wait);

		if (wait->fence != fence)
			continue;
		if (left_ns < wait_ns)
			wait_ns = left_ns;
		if (wait->recheck_ms && wait->recheck_ms * NS_PER_MS < wait_ns)
			wait_ns = wait->recheck_ms * NS_PER_MS;
	}
	return wait_ns;
}

/* It is stored as a wait that has just ended. A record's wait of 0 would mean that there is none. */
void suspend_end(struct dtss_time now, struct task *t)
{
	t->tries->due_since_ns = now.wall_ns - 1;
	t->tries->due_wait_ns = 1;
	t->tries->due_ns = now.mono_ns;
}

static int suspend_is_over(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	return suspend_was_last(t) && suspend_wait_ns(s, now, t) == 0;
}

void suspend_wake(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	if (t->state != DTSS_TASK_DELAYED || !suspend_is_over(s, now, t))
		return;
	suspend_end(now, t);
	task_move(s, now, t, DTSS_TASK_READY, t->cause);
}

void suspend_release(const struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	DTSS_ASSERT(t->state == DTSS_TASK_HELD);
	if (t->attempt_count && t->tries->due_ns > now.mono_ns && suspend_is_over(s, now, t))
		suspend_end(now, t);
}
