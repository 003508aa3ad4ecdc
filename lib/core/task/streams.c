/* SPDX-License-Identifier: MIT */
#include "core/task/streams.h"
#include <dtss/durable.h>
#include "codec/packed/packed.h"
#include "codec/spec.h"
#include "core/driver.h"
#include "core/flow/flow.h"
#include "core/task/snooze.h"

/*
 * Stores find streams by the fencing token in an attempt's record, so a record with streams must stay. A task that snoozes or
 * suspends thousands of times therefore keeps its steps, log and values under the token of its first such attempt, the anchor:
 *
 *      attempt 1: CONTINUED      the anchor, with the streams
 *      attempt 2: the latest run; each further run overwrites this record
 *
 * An attempt continues the one before it exactly if that one has DTSS_CIRCUMSTANCE_CONTINUED, which every view of the task shows.
 * Only a snooze or a suspension is continued. After any other outcome, the old worker may still be writing. After an
 * interruption, the job starts over, which the readers of its values must learn.
 */

#define STREAMS_RELEASE 10

/* Returns 1 if the attempt at this index continues the one before it. */
static int streams_is_continuation(const struct task *t, uint32_t index)
{
	const struct attempt *before = index > 0 ? &t->tries->at[index - 1] : NULL;

	return before && before->cause == DTSS_CAUSE_RELEASED &&
	       attempt_circumstance(before) == DTSS_CIRCUMSTANCE_CONTINUED;
}

/* Returns 1 for a snooze or a suspension that may have stored steps or output. */
static int streams_has_paused_with_data(const struct attempt *a)
{
	const struct dtss_typed_outcome o = attempt_outcome(a, NULL);

	if (o.cause != DTSS_CAUSE_RELEASED)
		return 0;
	return o.has_stored || o.circumstance == DTSS_CIRCUMSTANCE_SUSPENDED ||
	       o.circumstance == DTSS_CIRCUMSTANCE_CONTINUED;
}

static int streams_was_interrupted(const struct attempt *a)
{
	return outcome_is_interruption(a->cause, a->packed_err);
}

/* Each check of a sensor or a condition has a log of its own, and so has each run of a command. */
static int streams_can_continue(const struct task *t)
{
	return t->lane->requirement->pool.sort != TAKES_COMMAND &&
	       !(flow_of(t) & (FLOW_SENSOR | FLOW_CONDITION | FLOW_PASSED));
}

/*
 * Every release of an HTTP lease claims to have stored data, so that a repeated request finds its attempt. Such a job keeps an
 * attempt for each snooze, which its handler may count, unless it has waited, has records in the new format, or has logged.
 */
static int streams_counts_snoozes(const struct task *t)
{
	const struct record_streams *streams = &task_kin(t)->links.streams;

	return task_live(t)->worker->takes_leases && !streams->has_new_steps && !streams->keeps_attempt &&
	       !streams_is_continuation(t, t->attempt_count - 1u);
}

static int streams_gate_is_open(const struct dtss_sched *s)
{
	const void *data;
	size_t len;

	return sched_since(s, RULES_0_10) && value_get(s, RECORD_VALUE_RELEASE_10, &data, &len) == 0;
}

int streams_allow_overwrite(const struct task *t)
{
	if (!snooze_was_last(t))
		return 0;
	if (streams_is_continuation(t, t->attempt_count - 1u))
		return !task_kin(t)->links.streams.keeps_attempt &&
		       !streams_was_interrupted(&t->tries->at[t->attempt_count - 1]);
	return !streams_has_paused_with_data(&t->tries->at[t->attempt_count - 1]);
}

void streams_note_last_run(struct task *t)
{
	const struct attempt *a = &t->tries->at[t->attempt_count - 1];

	if (t->kin == NULL || outcome_is_unstarted(a->cause, a->started_ns))
		return;
	t->kin->links.flow &= ~(uint64_t)FLOW_RESUMES;
	if (snooze_was_last(t) && attempt_circumstance(a) == DTSS_CIRCUMSTANCE_SUSPENDED)
		t->kin->links.flow |= FLOW_RESUMES;
}

void streams_grant(struct dtss_sched *s, struct task *t)
{
	static const struct dtss_typed_outcome snooze = { .circumstance = DTSS_CIRCUMSTANCE_DELAY,
							  .delay_ms = 1,
							  .has_stored = 1 };
	const uint32_t index = t->attempt_count - 2u;
	struct attempt *before;
	int continues;

	if (t->kin == NULL || t->attempt_count < 2)
		return;
	continues = task_live(t)->worker->has_release_10 && !streams_counts_snoozes(t);
	t->kin->links.streams = (struct record_streams){ .has_new_steps = t->kin->links.streams.has_new_steps };
	before = &t->tries->at[index];
	if (!streams_has_paused_with_data(before))
		return;
	continues = continues && !streams_was_interrupted(before) && !streams_is_continuation(t, index) &&
		    streams_can_continue(t) && streams_gate_is_open(s);
	if (continues == streams_is_continuation(t, index + 1))
		return;
	if (continues)
		attempt_set_circumstance(before, DTSS_CIRCUMSTANCE_CONTINUED);
	else
		before->packed_err = outcome_pack_err(&snooze);
	batch_mark_attempts(s, t, index);
}

uint32_t streams_history(const struct dtss_sched *s, const struct task *t)
{
	if (!sched_since(s, RULES_0_10) || !task_live(t)->worker->has_release_10)
		return DTSS_HISTORY_COPY;
	if (flow_of(t) & FLOW_RESUMES)
		return DTSS_HISTORY_RESUMED;
	return t->attempt_count == 1 && task_kin(t)->retry_of == 0 ? DTSS_HISTORY_NONE : DTSS_HISTORY_CONTINUED;
}

/* ---- older workers ---- */

const char *streams_release_tag(const struct task *t, const struct dtss_task_spec *spec)
{
	return task_kin(t)->links.streams.has_new_steps ? spec_worker_tag(STREAMS_RELEASE) :
							  spec_release_tag(spec, t->spec_len);
}

int streams_join(struct dtss_sched *s, struct task *t)
{
	struct lane *lane;

	if (!task_kin(t)->links.streams.has_new_steps)
		return 0;
	DTSS_ASSERT(!t->ready.queued);
	lane = lane_get_for(s, t);
	if (lane == NULL)
		return DTSS_E_NOMEM;
	lane_put(s, t->lane);
	t->lane = lane;
	return 0;
}

int streams_require_release(struct dtss_sched *s, struct task *t)
{
	DTSS_ASSERT(task_live(t) != NULL);
	if (task_kin(t)->links.streams.has_new_steps)
		return 0;
	if (batch_reserve(s, 1, BATCH_TASK_BYTES) != 0 || kin_get(s, t) == NULL)
		return DTSS_E_NOMEM;
	t->kin->links.streams.has_new_steps = 1;
	if (streams_join(s, t) != 0) {
		t->kin->links.streams.has_new_steps = 0;
		return DTSS_E_NOMEM;
	}
	batch_mark_task(s, t, MARK_TASK);
	return 0;
}

/* ---- the driver's calls ---- */

int streams_get(const struct dtss_sched *s, dtss_task_id id, uint64_t fence, struct streams_view *ret_view)
{
	const struct task *t = task_find(s, id.v);
	const struct attempt *a = t ? task_live(t) : NULL;
	const struct record_links *links;

	if (a == NULL || a->fence != fence)
		return 0;
	links = &task_kin(t)->links;
	*ret_view = (struct streams_view){ .fence = fence,
					   .log_bytes = t->tries->log_bytes,
					   .queue = t->queue->name->text,
					   .attempt = t->attempt_count,
					   .has_started = a->started_ns != 0,
					   .has_new_steps = links->streams.has_new_steps != 0,
					   .has_job_log = a->worker->has_release_10 && streams_can_continue(t),
					   .counts_snoozes = streams_counts_snoozes(t) };
	if (!streams_is_continuation(t, t->attempt_count - 1u))
		return 1;
	ret_view->fence = t->tries->at[t->attempt_count - 2].fence;
	for (size_t i = 0; i < RECORD_OUTPUTS; i++)
		ret_view->output_at[i] = links->streams.output_at[i] > 0 ? links->streams.output_at[i] - 1 :
									   STREAMS_UNPLACED;
	return 1;
}

void streams_count_log(struct dtss_sched *s, dtss_task_id id, size_t len)
{
	task_find(s, id.v)->tries->log_bytes += len;
	s->log_bytes += len;
}

uint64_t streams_log_bytes(const struct dtss_sched *s)
{
	return s->log_bytes;
}

/* Finds a task that has a live attempt, and makes room for a change of its record. */
static int streams_prepare(struct dtss_sched *s, dtss_task_id id, struct task **ret_task)
{
	struct task *t = task_find(s, id.v);

	s->answer_seq = DTSS_NEVER;
	if (!s->epoch || t == NULL || task_live(t) == NULL)
		return DTSS_E_STATE;
	*ret_task = t;
	return batch_reserve(s, 1, BATCH_TASK_BYTES) == 0 && kin_get(s, t) != NULL ? 0 : DTSS_E_NOMEM;
}

static void streams_store(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	batch_mark_task(s, t, MARK_TASK);
	batch_event(s, now, &(struct dtss_event){ .type = DTSS_EVENT_VALUE, .to = 1 });
}

int streams_note_new_steps(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t;
	int error = streams_prepare(s, id, &t);

	if (!error)
		error = streams_require_release(s, t);
	if (!error)
		streams_store(s, now, t);
	return error;
}

int streams_keep_attempt(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t;
	const int error = streams_prepare(s, id, &t);

	if (error)
		return error;
	t->kin->links.streams.keeps_attempt = 1;
	streams_store(s, now, t);
	return 0;
}

int streams_note_dropped_logs(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t;
	const int error = streams_prepare(s, id, &t);

	if (error || flow_of(t) & FLOW_DROPPED_LOGS)
		return error;
	t->kin->links.flow |= FLOW_DROPPED_LOGS;
	streams_store(s, now, t);
	return 0;
}

int streams_place_output(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint32_t index, uint32_t offset)
{
	struct task *t;
	const int error = index < RECORD_OUTPUTS && offset < UINT32_MAX ? streams_prepare(s, id, &t) : DTSS_E_STATE;

	if (error)
		return error;
	t->kin->links.streams.output_at[index] = offset + 1;
	streams_store(s, now, t);
	return 0;
}
