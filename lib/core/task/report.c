/* SPDX-License-Identifier: MIT */
#include <dtss/warning.h>
#include "core/engine.h"
#include "core/flow/flow.h"
#include "core/dispatch/prefetch.h"
#include "core/task/loss.h"
#include "core/task/outage.h"

/*
 * Only the live attempt's fencing token is accepted (S5), with two exceptions for lost attempts. A success counts until the
 * task is assigned again. And a worker that reports having stopped the attempt has evidently survived it, so the loss no
 * longer counts against lost_max.
 */
#define REPORT_SELF_STOPPED "the worker stopped the attempt, because it could not renew its lease with the scheduler"
#define REPORT_LATE_MS 1000 /* A shorter delay is the ordinary cost of assigning and reporting. */

static int report_check(struct dtss_sched *s, const struct dtss_report *r)
{
	const struct dtss_outcome *o = &r->outcome;

	if (r->kind == DTSS_REPORT_STARTED)
		return 0;
	if (r->kind != DTSS_REPORT_ENDED)
		return sched_problem(s, DTSS_E_INVALID, "kind", "1 (DTSS_REPORT_STARTED) or 2 (DTSS_REPORT_ENDED)", 0);
	if (o->cause < DTSS_CAUSE_EXIT || o->cause > DTSS_CAUSE_CANCEL)
		return sched_problem(s, DTSS_E_INVALID, "outcome.cause",
				     "a cause from DTSS_CAUSE_EXIT to DTSS_CAUSE_CANCEL", 0);
	if (o->signal > 255)
		return sched_problem(s, DTSS_E_INVALID, "outcome.signal", "0..255", 0);
	if (o->detail && strlen(o->detail) > DTSS_DETAIL_LEN_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "outcome.detail", "at most 255 bytes", 0);
	return 0;
}

/* The end implies the start, unless it never did. */
static void report_began(struct dtss_sched *s, struct dtss_time now, struct task *t, struct attempt *a)
{
	DTSS_ASSERT(t->attempt_count > 0);
	DTSS_ASSERT(a == &t->tries->at[t->attempt_count - 1]);
	wall_note(s, now, t);
	if (a->worker && prefetch_unstarted(a))
		prefetch_started(s, now, t);
	if (!a->started_ns)
		a->started_ns = now.wall_ns;
	if (!t->started_ns) /* what was cancelled meanwhile did not begin after its end */
		t->started_ns = t->finished_ns ? t->finished_ns : now.wall_ns;
	depend_started(s, t);
}

static int report_detail(struct dtss_sched *s, const struct dtss_typed_outcome *o, char **ret_detail)
{
	char text[OUTCOME_TEXT_SIZE];
	const char *detail = outcome_pack(o, text).detail;

	*ret_detail = NULL;
	if (!detail || !*detail)
		return 0;
	*ret_detail = sched_alloc(s, strlen(detail) + 1);
	if (!*ret_detail)
		return DTSS_E_NOMEM;
	memcpy(*ret_detail, detail, strlen(detail) + 1);
	return 0;
}

/* The start of a container brings its image's digest, so that an attempt that is lost later has it too. */
static int report_image(struct dtss_sched *s, const struct task *t, struct attempt *a,
			const struct dtss_outcome *packed)
{
	if (!t->lane->requirement->container || a->detail)
		return 0;
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;

	(void)outcome_unpack(packed, &o, text);
	return report_detail(s, &(struct dtss_typed_outcome){ .image_digest = o.image_digest }, &a->detail);
}

/* Makes the detail of an ended attempt. It keeps the digest from the start, even if the report lacks it. */
static int report_end_detail(struct dtss_sched *s, const struct attempt *a, const struct dtss_typed_outcome *outcome,
			     char **ret_detail)
{
	if (!a->detail)
		return report_detail(s, outcome, ret_detail);
	struct dtss_typed_outcome o = *outcome;
	char text[OUTCOME_TEXT_SIZE];

	if (o.message && !*o.message && !o.has_usage && !o.last_line)
		o.message = NULL;
	o.image_digest = attempt_outcome(a, text).image_digest;
	return report_detail(s, &o, ret_detail);
}

/* Gives an attempt the reason, unless its worker has named one. */
static void report_explain(struct dtss_typed_outcome *o, const char *reason)
{
	if ((!o->message || !*o->message) && !o->last_line)
		o->message = reason;
}

static int report_started(struct dtss_sched *s, struct dtss_time now, struct task *t, struct attempt *a,
			  const struct dtss_outcome *o)
{
	DTSS_ASSERT(a == task_live(t));
	DTSS_ASSERT(t->state == DTSS_TASK_LEASED || dtss_task_state_terminal(t->state) ||
		    t->state == DTSS_TASK_RUNNING);
	if (a->state != DTSS_ATTEMPT_LEASED)
		return 0;
	if (batch_reserve(s, 1, BATCH_BYTES) != 0 || report_image(s, t, a, o) != 0)
		return DTSS_E_NOMEM;
	a->state = DTSS_ATTEMPT_RUNNING;
	tally_started(s, now, t);
	t->tries->phase_ns = now.mono_ns;
	report_began(s, now, t, a);
	batch_mark_task(s, t, MARK_ATTEMPT);
	task_move(s, now, t, DTSS_TASK_RUNNING, DTSS_CAUSE_NONE);
	return 0;
}

static int report_ended(struct dtss_sched *s, struct dtss_time now, struct task *t, struct attempt *a,
			const struct dtss_typed_outcome *o)
{
	const uint32_t control = outcome_control(o, NULL);
	const int snoozes = control == DTSS_CONTROL_SNOOZE || control == DTSS_CONTROL_SUSPEND;
	char *detail;

	DTSS_ASSERT(a == task_live(t));
	if (snoozes && !kin_get(s, t))
		return DTSS_E_NOMEM;
	if (batch_reserve(s, 2, 2 * BATCH_BYTES) != 0 || report_end_detail(s, a, o, &detail) != 0)
		return DTSS_E_NOMEM;
	if (o->cause == DTSS_CAUSE_RELEASED && o->circumstance == DTSS_CIRCUMSTANCE_DECLINED &&
	    limit_refund(s, t) != 0) {
		if (detail)
			sched_free(s, detail, strlen(detail) + 1);
		return DTSS_E_NOMEM;
	}
	if (snoozes ||
	    (o->cause != DTSS_CAUSE_START_FAILED && o->cause != DTSS_CAUSE_REJECTED && o->cause != DTSS_CAUSE_RELEASED))
		report_began(s, now, t, a);
	a->given_back = o->cause == DTSS_CAUSE_LOST;
	a->rejected |= o->cause == DTSS_CAUSE_REJECTED;
	attempt_end(s, now, t, o, detail);
	return 0;
}

static int report_check_ended(struct dtss_sched *s, struct dtss_time now, struct task *t, struct dtss_typed_outcome o)
{
	struct dtss_time steady = now;
	int has_passed, error;

	DTSS_ASSERT(t->kin != NULL);
	/* A step of the wall clock is not time that a sensor has waited. S25: the task must not change yet. */
	steady.wall_ns = (int64_t)((uint64_t)now.wall_ns - wall_offset_at(s, now) + t->tries->wall_offset);
	has_passed = check_interpret(steady, t, &o);
	if (has_passed)
		report_explain(&o, "the condition lets the task run");
	else if (flow_of(t) & FLOW_CONDITION && o.cause == DTSS_CAUSE_EXIT && !dtss_task_state_terminal(t->state))
		report_explain(&o, o.exit_code ? "the condition must exit with status 0 or 1" :
						 "the condition leaves the task out");
	error = report_ended(s, now, t, task_live(t), &o);
	if (!error && has_passed) {
		t->kin->links.flow ^= FLOW_CONDITION | FLOW_PASSED;
		depend_started(s, t);
	}
	return error;
}

/* S53: the start of a prefetched attempt is reported late, so it has run for longer than the scheduler has seen. */
static void report_backdate(struct task *t, struct meter *m, uint64_t wall_ms, uint64_t slack_ms)
{
	struct attempt *a = t->tries->at;
	const uint64_t seen_ms = ((uint64_t)a->ended_ns - (uint64_t)a->granted_ns) / NS_PER_MS;

	if (t->attempt_count > 1 || a->started_ns != a->granted_ns || wall_ms <= seen_ms + slack_ms ||
	    a->ended_ns < t->created_ns || wall_ms > ((uint64_t)a->ended_ns - (uint64_t)t->created_ns) / NS_PER_MS)
		return;
	a->started_ns = a->granted_ns = a->ended_ns - (int64_t)(wall_ms * NS_PER_MS);
	if (t->started_ns > a->started_ns)
		t->started_ns = a->started_ns;
	if (m)
		m->granted_ns = a->granted_ns;
}

/*
 * The time that a report has waited is not part of the attempt's duration. The task's own end time stays that of the report,
 * because clients page through finished tasks by it. If the start was reported with the end, only the duration is known.
 */
static void report_duration(struct task *t, int had_started, uint64_t wall_ms)
{
	struct attempt *a = &t->tries->at[t->attempt_count - 1];
	const int64_t from_ns = had_started ? a->started_ns : a->granted_ns;

	if (!a->started_ns || a->ended_ns < from_ns ||
	    ((uint64_t)a->ended_ns - (uint64_t)from_ns) / NS_PER_MS <= wall_ms + REPORT_LATE_MS)
		return;
	if (had_started) {
		a->ended_ns = from_ns + (int64_t)(wall_ms * NS_PER_MS);
		return;
	}
	a->started_ns = a->ended_ns - (int64_t)(wall_ms * NS_PER_MS);
	/* The instants of a cancelled task do not follow the wall clock, but those of its attempt do. */
	if (t->started_ns > a->started_ns && a->started_ns >= t->created_ns)
		t->started_ns = a->started_ns;
}

/* The time that a report has waited, as during an outage, is not usage. wall_ms is the agent's measurement, or 0. */
static int report_metered(struct dtss_sched *s, struct dtss_time now, struct task *t,
			  const struct dtss_typed_outcome *o, uint64_t wall_ms)
{
	const size_t at = s->open.meter_count;
	const int had_started = task_live(t)->started_ns != 0;
	const int error = flow_of(t) & (FLOW_CONDITION | FLOW_SENSOR) ? report_check_ended(s, now, t, *o) :
									report_ended(s, now, t, task_live(t), o);
	struct meter *m = wall_ms && at < s->open.meter_count ? &s->open.meters[at] : NULL;

	if (m && m->ended_ns > m->granted_ns &&
	    ((uint64_t)m->ended_ns - (uint64_t)m->granted_ns) / NS_PER_MS > wall_ms + REPORT_LATE_MS)
		m->ended_ns = m->granted_ns + (int64_t)(wall_ms * NS_PER_MS);
	if (error || !wall_ms)
		return error;
	report_backdate(t, m, wall_ms, PREFETCH_LATE_MS);
	if (sched_since(s, RULES_0_5)) {
		/* The agent rounds up, which could put the start before its cause. But no process takes 0 ms. */
		report_backdate(t, m, wall_ms == 1 && o->has_usage ? 1 : wall_ms - 1, 0);
		report_duration(t, had_started, wall_ms);
	}
	return 0;
}

/* S63: removes the warnings that the task allows. If it is strict, any other one turns a good outcome into a failure. */
static void report_warnings(const struct task *t, struct dtss_typed_outcome *o)
{
	struct dtss_task_spec spec;
	size_t kept = 0;

	flow_peek(t, &spec);
	for (size_t i = 0; i < o->warning_count; i++)
		if (!(spec.allow & DTSS_WARNING_BIT(o->warnings[i].reason)))
			o->warnings[kept++] = o->warnings[i];
	o->warning_count = kept;
	if (kept > 0 && flow_of(t) & FLOW_CONDITION && o->circumstance == DTSS_CIRCUMSTANCE_SILENT_CHECK)
		o->circumstance =
			DTSS_CIRCUMSTANCE_NONE; /* Otherwise the command's attempt would overwrite this one. */
	if (kept == 0 || !spec.strict || o->cause != DTSS_CAUSE_EXIT ||
	    (o->exit_code != 0 && (o->exit_code != 1 || !(flow_of(t) & FLOW_CONDITION))))
		return;
	o->exit_code = DTSS_STRICT_EXIT_CODE;
	o->err = 0;
	o->circumstance = DTSS_CIRCUMSTANCE_PERMANENT;
	o->message = dtss_reason_text(DTSS_REASON_STRICT);
}

static int report_is_late_success(const struct task *t, const struct dtss_report *r, const struct dtss_typed_outcome *o)
{
	const struct attempt *a = t && t->attempt_count ? &t->tries->at[t->attempt_count - 1] : NULL;

	return a && a->fence == r->fence && a->state == DTSS_ATTEMPT_ENDED && a->cause == DTSS_CAUSE_LOST &&
	       r->kind == DTSS_REPORT_ENDED && o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0 &&
	       dtss_task_edge(t->state, DTSS_TASK_SUCCEEDED) && !(flow_of(t) & FLOW_CONDITION);
}

static int report_late_success(struct dtss_sched *s, struct dtss_time now, struct task *t,
			       const struct dtss_typed_outcome *o)
{
	struct attempt *a = &t->tries->at[t->attempt_count - 1];
	const int had_started = a->started_ns != 0, is_unmetered = prefetch_void(s, t);
	const uint64_t wall_ms = o->duration_ms;
	char *detail = NULL;

	DTSS_ASSERT(task_live(t) == NULL);
	if (batch_reserve(s, 2, 2 * BATCH_BYTES) != 0 ||
	    (o->warning_count > 0 && report_end_detail(s, a, o, &detail) != 0))
		return DTSS_E_NOMEM;
	a->cause = DTSS_CAUSE_EXIT;
	loss_withdraw(s, a);
	if (detail && a->detail)
		sched_free(s, a->detail, strlen(a->detail) + 1);
	if (detail)
		a->detail = detail;
	if (prefetch_unstarted(a))
		attempt_set_circumstance(a, DTSS_CIRCUMSTANCE_NONE);
	report_began(s, now, t, a);
	a->ended_ns = now.wall_ns;
	if (wall_ms && sched_since(s, RULES_0_5))
		report_duration(t, had_started, wall_ms);
	if (is_unmetered)
		a->granted_ns = a->started_ns;
	if (is_unmetered && s->open.is_metered)
		meter_note(s, t, o);
	batch_mark_task(s, t, MARK_ATTEMPT);
	task_move(s, now, t, DTSS_TASK_SUCCEEDED, DTSS_CAUSE_EXIT);
	return 0;
}

/*
 * Returns the attempt if its loss has counted against lost_max, or else NULL. Every loss that a worker has reported has a
 * message, so this is known after a restart too.
 */
static struct attempt *report_charged(const struct task *t, uint64_t fence)
{
	struct attempt *a = t->lost_count ? &t->tries->at[t->attempt_count - 1] : NULL;
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;

	while (a && a->fence > fence && a != t->tries->at)
		a--;
	if (!a || a->fence != fence || a->cause != DTSS_CAUSE_LOST || a->signal || a->exit_code ||
	    prefetch_unstarted(a) || outcome_excuses_loss(attempt_circumstance(a)))
		return NULL;
	o = attempt_outcome(a, text);
	return o.has_usage || o.message || o.last_line ? NULL : a;
}

static int report_refund(struct dtss_sched *s, struct dtss_time now, struct task *t, uint64_t fence,
			 struct dtss_typed_outcome o)
{
	struct attempt *a = report_charged(t, fence);
	struct dtss_event e = { .type = DTSS_EVENT_ATTEMPT, .cause = DTSS_CAUSE_LOST };
	char *detail;
	size_t records;

	if (!a || dtss_task_state_terminal(t->state) || (o.cause != DTSS_CAUSE_LOST && o.cause != DTSS_CAUSE_RELEASED))
		return 0;
	e.attempt = (uint32_t)(a - t->tries->at) + 1;
	records = t->attempt_count - e.attempt + 1;
	report_explain(&o, REPORT_SELF_STOPPED);
	if (batch_reserve(s, records, records * BATCH_BYTES) != 0 || report_end_detail(s, a, &o, &detail) != 0)
		return DTSS_E_NOMEM;
	if (a->detail)
		sched_free(s, a->detail, strlen(a->detail) + 1);
	a->detail = detail;
	t->lost_count--;
	e.task = t->ready.id;
	e.fence = a->fence;
	e.worker = a->worker_number;
	e.incarnation = a->incarnation;
	e.from = e.to = t->state;
	batch_mark_attempts(s, t, e.attempt - 1);
	batch_event(s, now, &e);
	return 0;
}

int dtss_sched_report(struct dtss_sched *s, struct dtss_time now, const struct dtss_report *report)
{
	struct dtss_report r;
	struct attempt *a;
	struct task *t;
	int error;

	DTSS_ASSERT(s->open.event_count <= s->open.event_cap);
	DTSS_ASSERT(s->ring.count <= s->ring.cap);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	if (size_import(&r, sizeof r, report) != 0)
		return sched_problem(s, DTSS_E_INVALID, "size", "a struct size that this library version supports", 0);
	error = report_check(s, &r);
	if (error)
		return error;
	t = task_find(s, r.task.v);
	a = t ? task_live(t) : NULL;
	if (a && a->fence == r.fence && r.kind == DTSS_REPORT_STARTED)
		return report_started(s, now, t, a, &r.outcome);
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;

	(void)outcome_unpack(&r.outcome, &o, text);
	o.has_duration = 0; /* The duration corrects the attempt's times, and is not stored. */
	if (r.kind == DTSS_REPORT_ENDED && o.cause == DTSS_CAUSE_LOST && sched_since(s, RULES_0_4))
		report_explain(&o, REPORT_SELF_STOPPED);
	if (t && o.warning_count > 0 && sched_since(s, RULES_0_5))
		report_warnings(t, &o);
	if (a && a->fence == r.fence) {
		outage_limit(s, t, &o);
		return report_metered(s, now, t, &o, o.duration_ms);
	}
	if (report_is_late_success(t, &r, &o))
		return report_late_success(s, now, t, &o);
	if (t && r.kind == DTSS_REPORT_ENDED && sched_since(s, RULES_0_4) && report_refund(s, now, t, r.fence, o) != 0)
		return DTSS_E_NOMEM;
	s->stats.fenced++;
	return DTSS_E_FENCED;
}

int attempt_is_wanted(const struct dtss_sched *s, dtss_task_id id, uint64_t fence)
{
	const struct task *t = task_find(s, id.v);
	const struct attempt *a = t ? task_live(t) : NULL;

	return a && a->fence == fence && a->state != DTSS_ATTEMPT_STOPPING;
}

int dtss_sched_fence_live(const struct dtss_sched *s, dtss_task_id id, uint64_t fence)
{
	const struct task *t = task_find(s, id.v);
	const struct attempt *a = t ? task_live(t) : NULL;

	return a && a->fence == fence;
}
