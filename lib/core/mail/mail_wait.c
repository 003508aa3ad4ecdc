/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "core/flow/flow.h"
#include "core/mail/mailbox.h"
#include "core/limit/limit.h"

/*
 * Decides waits. A verdict follows from the stored mailbox and the time, so the same request gets it again until its step has been
 * recorded. Only a new or pending wait must therefore be stored before its response.
 */

static int wait_check_step(struct dtss_sched *s, const char *step)
{
	if (!step || !step[0])
		return sched_problem(s, DTSS_E_INVALID, "step", "1 to 255 bytes", 0);
	return strlen(step) > DTSS_NAME_LEN_MAX ? sched_problem(s, DTSS_E_TOO_BIG, "step", "1 to 255 bytes", 0) : 0;
}

static int wait_check_jobs(struct dtss_sched *s, const struct dtss_wait *wait)
{
	if (wait->job_count > DTSS_SUBMIT_MANY_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "jobs", "at most 10000 jobs in one wait", 0);
	if (wait->job_count > 0 && wait->message_name)
		return sched_problem(s, DTSS_E_INVALID, "jobs", "either jobs or the name of a message", 0);
	for (size_t i = 0; i < wait->job_count; i++)
		if (!wait->jobs || !wait->jobs[i].v || wait->jobs[i].v > DTSS_TASK_ID_MAX)
			return sched_problem(s, DTSS_E_INVALID, "jobs", "the ID of a task", i);
	return 0;
}

static int wait_check_timeout(struct dtss_sched *s, const struct dtss_wait *wait)
{
	if (wait->has_timeout > 1 || (!wait->has_timeout && wait->timeout_ms))
		return sched_problem(s, DTSS_E_INVALID, "has_timeout", "1 with a timeout, or 0 without one", 0);
	if (wait->timeout_ms > DTSS_WAIT_MS_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "timeout_ms", "at most 100 years", 0);
	if (!wait->has_timeout && !wait->message_name && !wait->job_count)
		return sched_problem(s, DTSS_E_INVALID, "timeout_ms", "the duration of the sleep", 0);
	return 0;
}

static int wait_check_task(struct dtss_sched *s, const struct task *t)
{
	if (t->limits && t->limits->debounce)
		return sched_refuse(s, DTSS_E_STATE, DTSS_REASON_CANNOT_WAIT, "debounce",
				    "none for a job that waits, because the next submission would cancel it; let a "
				    "debounced job submit this one");
	if (flow_of(t) & (FLOW_SENSOR | FLOW_CONDITION))
		return sched_refuse(
			s, DTSS_E_STATE, DTSS_REASON_CANNOT_WAIT, "task",
			"a job that is no sensor and evaluates no condition; wait in a task that follows it");
	return 0;
}

int mail_wait_check(struct dtss_sched *s, const struct dtss_wait *wait)
{
	int error;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	error = wait_check_step(s, wait->step);
	if (!error && wait->message_name)
		error = mail_check_name(s, "message_name", wait->message_name);
	if (!error && !wait->message_name && wait->last_message)
		error = sched_problem(s, DTSS_E_INVALID, "last_message", "0 without the name of a message", 0);
	if (!error)
		error = wait_check_jobs(s, wait);
	if (!error)
		error = wait_check_timeout(s, wait);
	if (error)
		return error;
	if (!attempt_is_wanted(s, wait->task, wait->fence))
		return DTSS_E_FENCED;
	return wait_check_task(s, task_find(s, wait->task.v));
}

/* Returns 0 if changed code has given the name of a stored wait to another one. A changed timeout keeps the first deadline. */
static int wait_is_same(const struct dtss_sched *s, const struct mailbox *box, const struct mail_wait *stored,
			const struct dtss_wait *wait)
{
	const uint8_t *jobs;

	if (!text_same(stored->message_name, wait->message_name) ||
	    mailbox_jobs(s, box, stored, &jobs) != wait->job_count)
		return 0;
	for (size_t i = 0; i < wait->job_count; i++)
		if (mailbox_job(jobs, i) != wait->jobs[i].v)
			return 0;
	return 1;
}

static const struct mail_message *wait_next_message(const struct dtss_sched *s, const struct mailbox *box,
						    const struct dtss_wait *wait)
{
	const struct inbox *inbox = inbox_find(s, box->first);

	for (size_t i = 0; wait->message_name && i < inbox->count; i++)
		if (inbox->messages[i].number > wait->last_message &&
		    strcmp(inbox->messages[i].name, wait->message_name) == 0)
			return &inbox->messages[i];
	return NULL;
}

/* Returns the deadline of a wait that has expired, on the wall clock. */
static int64_t wait_expired_ns(struct dtss_time now, const struct mail_wait *stored)
{
	return stored ? (int64_t)((uint64_t)stored->since_ns + stored->timeout_ms * NS_PER_MS) : now.wall_ns;
}

/* stored is NULL for the first request of a step. If the engine has not seen the jobs end, it leaves over_ns to the driver. */
static struct dtss_wait_result wait_decide(const struct dtss_sched *s, struct dtss_time now, const struct mailbox *box,
					   const struct mail_wait *stored, const struct dtss_wait *wait,
					   const struct mail_jobs_state *jobs)
{
	const struct mail_message *message = wait_next_message(s, box, wait);
	const int has_expired = stored ? suspend_left_ns(s, now, stored) == 0 : wait->has_timeout && !wait->timeout_ms;
	const int is_late = message && stored && has_expired && message->number > stored->satisfied;
	const int64_t jobs_ended_ns = stored ? stored->jobs_ended_ns : 0;
	const int are_jobs_late = jobs_ended_ns != 0 && has_expired && jobs_ended_ns > wait_expired_ns(now, stored);
	struct dtss_wait_result result = { .size = sizeof result, .verdict = DTSS_VERDICT_SUSPEND };

	if (message && !is_late) {
		result.verdict = DTSS_VERDICT_MESSAGE;
		result.message_number = message->number;
		result.value = message->value;
		result.value_len = message->value_len;
		result.over_ns = message->sent_ns;
	} else if (wait->job_count > 0 && jobs->have_ended && !are_jobs_late) {
		result.verdict = DTSS_VERDICT_JOBS_ENDED;
		result.over_ns = jobs_ended_ns;
	} else if (has_expired) {
		result.verdict = DTSS_VERDICT_TIMED_OUT;
		result.over_ns = wait_expired_ns(now, stored);
	}
	return result;
}

static size_t wait_count_pending(const struct mailbox *box, uint64_t fence)
{
	size_t count = 0;

	for (size_t i = 0; i < box->wait_count; i++)
		count += box->waits[i].fence == fence;
	return count;
}

/* A full head has waits that changed code or a failover has left behind. The one that has not been pending for longest goes. */
static struct mail_wait *wait_add(const struct dtss_sched *s, struct dtss_time now, struct mailbox *box,
				  const struct dtss_wait *wait, struct mailbox_change *change)
{
	struct mail_wait *added = box->waits;

	if (box->wait_count == MAILBOX_WAITS_MAX) {
		for (size_t i = 1; i < box->wait_count; i++)
			added = box->waits[i].fence < added->fence ? &box->waits[i] : added;
		mailbox_forget_wait(box, added);
	}
	added = &box->waits[box->wait_count++];
	*added = (struct mail_wait){ .step = wait->step,
				     .message_name = wait->message_name,
				     .since_ns = now.wall_ns,
				     .timeout_ms = wait->has_timeout ? wait->timeout_ms : DTSS_NEVER,
				     .epoch = s->epoch,
				     .due_ns = now.mono_ns + wait->timeout_ms * NS_PER_MS };
	if (wait->job_count > 0) {
		added->jobs = ++box->last_jobs;
		change->jobs = wait->jobs;
		change->job_count = wait->job_count;
	}
	return added;
}

static void wait_make_pending(const struct dtss_sched *s, struct dtss_time now, struct mail_wait *stored,
			      uint64_t fence, uint64_t recheck_ms)
{
	if (stored->timeout_ms != DTSS_NEVER)
		stored->due_ns = now.mono_ns + suspend_left_ns(s, now, stored);
	stored->epoch = s->epoch;
	stored->fence = fence;
	stored->satisfied = 0;
	stored->jobs_ended_ns = 0;
	stored->recheck_ms = recheck_ms < DTSS_DURATION_MS_MAX ? recheck_ms : DTSS_DURATION_MS_MAX;
}

/* Stores what the verdict needs. Messages that the request shows as recorded are dropped in any case. */
static int wait_store(struct dtss_sched *s, struct dtss_time now, struct mailbox *box, const struct dtss_wait *wait,
		      const struct mail_jobs_state *jobs, uint32_t verdict)
{
	struct mailbox_change change = { .read_name = wait->message_name, .read_through = wait->last_message };
	struct mail_wait *stored = mailbox_find_wait(box, wait->step);
	const int is_new_timeout = verdict == DTSS_VERDICT_TIMED_OUT && !stored;

	if (verdict != DTSS_VERDICT_SUSPEND && !is_new_timeout)
		return mailbox_count_read(s, box, &change) > 0 ? mailbox_store(s, NULL, box, &change) : 0;
	if (!stored)
		stored = wait_add(s, now, box, wait, &change);
	if (verdict == DTSS_VERDICT_SUSPEND)
		wait_make_pending(s, now, stored, wait->fence, jobs->recheck_ms);
	if (wait_count_pending(box, wait->fence) > DTSS_WAITS_MAX)
		return sched_refuse(
			s, DTSS_E_STATE, DTSS_REASON_TOO_MANY_WAITS, "waits",
			"at most 64 pending waits; wait for many jobs in one call, or give messages one name");
	return mailbox_store(s, &now, box, &change);
}

int mail_wait(struct dtss_sched *s, struct dtss_time now, const struct dtss_wait *wait,
	      const struct mail_jobs_state *jobs, struct dtss_wait_result *ret_result)
{
	struct mail_wait *stored;
	struct mailbox box;
	int error = mail_wait_check(s, wait);

	if (!error)
		error = mailbox_open(s, task_find(s, wait->task.v), &box);
	if (error)
		return error;
	if (wait->last_message > box.last_number)
		return sched_problem(s, DTSS_E_INVALID, "last_message", "the number of a message that the job has got",
				     0);
	stored = mailbox_find_wait(&box, wait->step);
	if (stored && !wait_is_same(s, &box, stored, wait)) {
		mailbox_forget_wait(&box, stored);
		stored = NULL;
	}
	*ret_result = wait_decide(s, now, &box, stored, wait, jobs);
	error = wait_store(s, now, &box, wait, jobs, ret_result->verdict);
	if (!error && ret_result->verdict != DTSS_VERDICT_JOBS_ENDED)
		s->answer_seq = box.seq;
	return error;
}

int mail_recorded(struct dtss_sched *s, dtss_task_id id, uint64_t fence, const struct dtss_step_record *record)
{
	struct mailbox_change change = { 0 };
	struct mail_wait *stored;
	struct mailbox box;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	if (!dtss_sched_fence_live(s, id, fence) || kin_successor(s, id.v) != 0)
		return 0;
	if (mailbox_open(s, task_find(s, id.v), &box) != 0)
		return DTSS_E_NOMEM;
	if (record->kind == DTSS_STEP_WAIT && record->verdict == DTSS_VERDICT_MESSAGE && record->message_name) {
		change.read_name = record->message_name;
		change.read_through = record->message_number;
	}
	if (record->kind == DTSS_STEP_CHILD && children_have_step(s, &box, mail_step_hash(record->name)))
		change.recorded_step = mail_step_hash(record->name);
	stored = mailbox_find_wait(&box, record->name);
	if (!stored && !change.recorded_step && mailbox_count_read(s, &box, &change) == 0)
		return 0;
	if (stored)
		mailbox_forget_wait(&box, stored);
	return mailbox_store(s, NULL, &box, &change) == 0 ? 1 : DTSS_E_NOMEM;
}
