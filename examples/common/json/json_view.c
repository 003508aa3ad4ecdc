/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdlib.h>
#include <string.h>
#include "common/json/json_payload.h"
#include "common/json/json_reason.h"
#include "common/json/json_warning.h"

#define TASK(member) JSON_AT(struct dtss_task_view, member)
#define ATTEMPT(member) JSON_AT(struct dtss_attempt_view, member)
#define STATS(member) JSON_AT(struct dtss_stats, member)
#define WORD(name, value, text) [value] = text,
#define WORDS(names, from)                                                                                             \
	{                                                                                                              \
		names, from, sizeof(names) / sizeof((names)[0])                                                        \
	}

/* ---- an attempt ---- */

/* Zero is a code, too; but only of what has exited. */
static void exit_code_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_outcome *outcome = base;

	if (outcome->cause == DTSS_CAUSE_EXIT || (outcome->cause == DTSS_CAUSE_OOM && outcome->exit_code != 0))
		text_put_integer(t, field->name, outcome->exit_code);
}

#define EXIT_CODE                                                                                                      \
	{                                                                                                              \
		.name = "exit_code", .kind = &kind_number, .write = exit_code_write,                                   \
		JSON_AT(struct dtss_outcome, exit_code), .about = "Exit code, if the process exited"                   \
	}
#define SIGNAL                                                                                                         \
	{                                                                                                              \
		.name = "signal", .kind = &kind_number, JSON_AT(struct dtss_outcome, signal),                          \
		.about = "Signal that killed the process"                                                              \
	}

static void detail_write(struct text *t, const struct json_field *field, const void *base)
{
	const char *message = dtss_outcome_image(base, NULL);

	if (message && message[0])
		text_put_string(t, field->name, message);
}

static void digest_write(struct text *t, const struct json_field *field, const void *base)
{
	char digest[DTSS_IMAGE_DIGEST_LEN_MAX + 1];

	(void)dtss_outcome_image(&((const struct dtss_attempt_view *)base)->outcome, digest);
	if (digest[0])
		text_put_string(t, field->name, digest);
}

static const char *const control_names[] = { NULL, "fatal", "retry", "snooze", "suspend" };
static const struct json_words controls = WORDS(control_names, DTSS_CONTROL_FATAL);

static void control_write(struct text *t, const struct json_field *field, const void *base)
{
	const uint32_t control = dtss_outcome_control(base, NULL);

	if (control != DTSS_CONTROL_NONE)
		text_put_string(t, field->name, control_names[control]);
}

static int is_continued(const struct dtss_outcome *ended)
{
	struct dtss_typed_outcome typed = { .size = sizeof typed };

	dtss_outcome_unpack(ended, &typed, NULL);
	return typed.cause == DTSS_CAUSE_RELEASED && typed.circumstance == DTSS_CIRCUMSTANCE_CONTINUED;
}

static void continued_write(struct text *t, const struct json_field *field, const void *base)
{
	if (!is_continued(base))
		return;
	text_key(t, field->name);
	text_truth(t, 1);
}

static void delay_write(struct text *t, const struct json_field *field, const void *base)
{
	uint64_t delay_ms;
	const uint32_t control = dtss_outcome_control(base, &delay_ms);

	if (control == DTSS_CONTROL_RETRY || (control == DTSS_CONTROL_SNOOZE && !is_continued(base)))
		text_put_integer(t, field->name, (int64_t)delay_ms);
}

/* The err field of a retry or snooze only encodes its delay. That of a lost or prefetched attempt is internal too. */
static void err_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_outcome *ended = base;
	struct dtss_typed_outcome typed = { .size = sizeof typed };

	dtss_outcome_unpack(ended, &typed, NULL);
	if (typed.circumstance == DTSS_CIRCUMSTANCE_PREFETCHED || (typed.cause == DTSS_CAUSE_LOST && typed.err == 0))
		return;
	if (ended->err != 0 && dtss_outcome_control(ended, NULL) <= DTSS_CONTROL_FATAL)
		text_put_integer(t, field->name, ended->err);
}

static void peak_memory_write(struct text *t, const struct json_field *field, const void *base)
{
	uint64_t peak, cpu_ms;

	if (dtss_outcome_usage(&((const struct dtss_attempt_view *)base)->outcome, &peak, &cpu_ms))
		text_put_integer(t, field->name, (int64_t)peak);
}

static void cpu_ms_write(struct text *t, const struct json_field *field, const void *base)
{
	uint64_t peak, cpu_ms;

	if (dtss_outcome_usage(&((const struct dtss_attempt_view *)base)->outcome, &peak, &cpu_ms))
		text_put_integer(t, field->name, (int64_t)cpu_ms);
}

static const struct json_field outcome_fields[] = {
	{ .name = "cause",
	  .kind = &kind_word,
	  JSON_AT(struct dtss_outcome, cause),
	  .words = &json_causes,
	  .about = "Why the attempt ended" },
	EXIT_CODE,
	SIGNAL,
	{ .name = "err",
	  .kind = &kind_number,
	  .write = err_write,
	  JSON_AT(struct dtss_outcome, err),
	  .min = INT32_MIN,
	  .about = "The errno value, if the process could not be started; 65536 marks a permanent failure" },
	{ .name = "control",
	  .kind = &kind_word,
	  .write = control_write,
	  JSON_AT(struct dtss_outcome, err),
	  .words = &controls,
	  .about = "The handler's decision about the next attempt" },
	{ .name = "delay_ms",
	  .kind = &kind_number,
	  .write = delay_write,
	  .max = DTSS_DURATION_MS_MAX,
	  .about = "The delay that the handler chose for a retry or snooze" },
	{ .name = "continued",
	  .kind = &kind_truth,
	  .write = continued_write,
	  .about = "The next attempt continues the steps and the output of this one, so both have the same log" },
	{ .name = "detail",
	  .kind = &kind_text,
	  .write = detail_write,
	  JSON_AT(struct dtss_outcome, detail),
	  .about = "Explanation of the outcome; after a failure it includes the last line of stderr" },
	JSON_DETAIL_PARTS(0),
};
static const struct json_shape outcome = { JSON_SHAPE(NULL, outcome_fields, struct dtss_outcome), .tolerant = 1 };

/* Of an attempt that has ended. */
static void outcome_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_attempt_view *attempt = base;

	if (attempt->state == DTSS_ATTEMPT_ENDED)
		json_write_members(t, field->of, &attempt->outcome);
}

static const char *const attempt_state_names[] = { NULL, "leased", "running", "stopping", "ended" };
const struct json_words json_attempt_states = WORDS(attempt_state_names, DTSS_ATTEMPT_LEASED);

struct shown_attempt {
	struct dtss_attempt_view view; /* It comes first, so that ATTEMPT() applies. */
	uint32_t reason;
};

static const struct json_field attempt_fields[] = {
	{ .name = "attempt",
	  .kind = &kind_number,
	  ATTEMPT(attempt),
	  .flags = JSON_THERE,
	  .about = "Attempt number, starting at 1" },
	{ .name = "state", .kind = &kind_word, ATTEMPT(state), .flags = JSON_THERE, .words = &json_attempt_states },
	{ .name = "fence",
	  .kind = &kind_number,
	  ATTEMPT(fence),
	  .flags = JSON_THERE,
	  .about = "Fencing token; increases with each attempt" },
	{ .name = "worker", .kind = &kind_text, ATTEMPT(worker), .flags = JSON_THERE },
	{ .name = "image_digest",
	  .kind = &kind_text,
	  .write = digest_write,
	  .about = "Digest of the container image that the attempt used" },
	{ .write = outcome_write, .of = &outcome },
	JSON_REASON(struct shown_attempt, reason),
	{ .name = "peak_memory",
	  .kind = &kind_number,
	  .write = peak_memory_write,
	  .about = "Peak resident memory of the attempt's processes, in bytes" },
	{ .name = "cpu_ms",
	  .kind = &kind_number,
	  .write = cpu_ms_write,
	  .about = "User and system CPU time of the attempt's processes, in milliseconds" },
	{ .name = "granted_at", .kind = &kind_time_ms, ATTEMPT(granted_ns), .flags = JSON_REQUIRED },
	{ .name = "started_at", .kind = &kind_time_ms, ATTEMPT(started_ns) },
	{ .name = "ended_at", .kind = &kind_time_ms, ATTEMPT(ended_ns) },
};
static const struct json_shape attempt = { JSON_SHAPE("Attempt", attempt_fields, struct shown_attempt), .tolerant = 1 };

static void attempts_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_view *view = base;

	if (view->attempt_count == 0 && !(field->flags & JSON_ALWAYS))
		return;
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < view->attempt_count; i++)
		json_write(t, field->of, &(struct shown_attempt){ view->attempts[i], dtss_attempt_reason(view, i) });
	text_close(t, ']');
}

/* ---- a task ---- */

static const struct json_field last_fields[] = { EXIT_CODE, SIGNAL };
static const struct json_shape last_outcome = { JSON_SHAPE(NULL, last_fields, struct dtss_outcome), .tolerant = 1 };

static const struct json_field last_attempt_fields[] = {
	{ .name = "worker",
	  .kind = &kind_text,
	  ATTEMPT(worker),
	  .flags = JSON_ALWAYS,
	  .about = "Worker of the last attempt" },
	{ .write = outcome_write, .of = &last_outcome },
};
static const struct json_shape last_attempt = { JSON_SHAPE(NULL, last_attempt_fields, struct dtss_attempt_view),
						.tolerant = 1 };

/* What the last attempt says about the task, so that most readers need not look at attempts. */
static void last_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_view *view = base;

	if (view->attempt_count)
		json_write_members(t, field->of, &view->attempts[view->attempt_count - 1]);
}

static void due_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_view *view = base;

	if (view->state == DTSS_TASK_DELAYED && view->due_ns)
		kind_time_ms.write(t, field, base);
}

static void left_out_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_view *view = base;

	if (view->state != DTSS_TASK_SKIPPED || view->cause != DTSS_CAUSE_LEFT_OUT)
		return;
	text_key(t, field->name);
	text_truth(t, 1);
}

/* The parent is the last of the ancestors. */
static void parent_write(struct text *t, const struct json_field *field, const void *base)
{
	const char *ancestors = ((const struct dtss_task_view *)base)->spec->ancestors, *comma;

	if (!ancestors || !ancestors[0])
		return;
	comma = strrchr(ancestors, ',');
	text_put_integer(t, field->name, strtoll(comma ? comma + 1 : ancestors, NULL, 10));
}

static const char *const task_state_names[] = { DTSS_TASK_STATE_MAP(WORD) };
static const struct json_words task_states = WORDS(task_state_names, DTSS_TASK_BLOCKED);

#define LINKS(structure)                                                                                               \
	{ .name = "retried_by",                                                                                        \
	  .kind = &kind_number,                                                                                        \
	  JSON_AT(structure, links.retried_by),                                                                        \
	  .about = "ID of the retry that replaced this task" },                                                        \
		{ .name = "culprit",                                                                                   \
		  .kind = &kind_number,                                                                                \
		  JSON_AT(structure, links.culprit),                                                                   \
		  .about = "ID of the failed dependency that caused the skip" },                                       \
	{                                                                                                              \
		.name = "indices", .kind = &kind_indices, JSON_AT(structure, links.indices), .of = &json_indices,      \
		.about = "Progress of a task array"                                                                    \
	}

static const struct json_field task_fields[] = {
	{ .name = "id", .kind = &kind_number, TASK(id), .flags = JSON_THERE },
	{ .name = "state", .kind = &kind_word, TASK(state), .flags = JSON_THERE, .words = &task_states },
	{ .kind = &kind_members, TASK(spec), .of = &json_task },
	{ .write = last_write, .of = &last_attempt },
	{ .name = "cause",
	  .kind = &kind_word,
	  TASK(cause),
	  .words = &json_causes,
	  .about = "Cause of the current state; reason is more specific" },
	{ .name = "left_out",
	  .kind = &kind_truth,
	  .write = left_out_write,
	  .about = "True if the task was skipped because of a condition, which is not a failure" },
	{ .name = "created_at", .kind = &kind_time_ms, TASK(created_ns), .flags = JSON_REQUIRED },
	{ .name = "started_at", .kind = &kind_time_ms, TASK(started_ns), .about = "When the first attempt started" },
	{ .name = "finished_at",
	  .kind = &kind_time_ms,
	  TASK(finished_ns),
	  .about = "When the scheduler recorded the outcome; after an outage, later than the attempt's ended_at" },
	{ .name = "due_at",
	  .kind = &kind_time_ms,
	  .write = due_write,
	  TASK(due_ns),
	  .about = "Approximate time at which a delayed task becomes ready" },
	{ .name = "failed_count",
	  .kind = &kind_number,
	  TASK(failed_count),
	  .flags = JSON_THERE,
	  .about = "Number of attempts that counted against attempts_max" },
	{ .name = "lost_count",
	  .kind = &kind_number,
	  TASK(lost_count),
	  .flags = JSON_THERE,
	  .about = "Number of attempts that counted against lost_max" },
	{ .name = "retry_of",
	  .kind = &kind_number,
	  TASK(retry_of),
	  .about = "ID of the task that this task is a retry of" },
	{ .name = "parent",
	  .kind = &kind_number,
	  .write = parent_write,
	  .max = DTSS_TASK_ID_MAX,
	  .about = "ID of the first try of the job to which this task is attached" },
	{ .name = "stopping",
	  .kind = &kind_truth,
	  TASK(stopping),
	  .about = "True if the task is cancelled but one of its processes may still be running" },
	{ .name = "attempts", .kind = &kind_objects, .write = attempts_write, .flags = JSON_THERE, .of = &attempt },
};
static const struct json_shape task = { JSON_SHAPE(NULL, task_fields, struct dtss_task_view), .tolerant = 1 };

#define PROGRESS(member) .name = #member, JSON_AT(struct dtss_progress, member)
static const struct json_field progress_fields[] = {
	{ PROGRESS(done), .kind = &kind_number, .flags = JSON_THERE, .about = "Units of work that are complete" },
	{ PROGRESS(total), .kind = &kind_number, .about = "Total units of work, if known" },
	{ PROGRESS(message), .kind = &kind_text },
};
static const struct json_shape progress = { JSON_SHAPE("Progress", progress_fields, struct dtss_progress),
					    .tolerant = 1 };

static void progress_write(struct text *t, const struct json_field *field, const void *base)
{
	if (((const struct json_shown *)base)->links.progress.message)
		kind_object.write(t, field, base);
}

static void descendants_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct json_descendants *descendants = base;

	if (descendants->is_counted)
		text_put_integer(t, field->name, (int64_t)descendants->count);
}

static const struct json_field descendants_fields[] = {
	{ .name = "descendants",
	  .kind = &kind_number,
	  .write = descendants_write,
	  JSON_AT(struct json_descendants, count),
	  .about = "In a dry run of a cancellation: number of unfinished descendants that would be cancelled too" },
	{ .name = "descendants_partial",
	  .kind = &kind_truth,
	  JSON_AT(struct json_descendants, is_partial),
	  .about = "True if a cell is missing or time ran out, so that descendants is a lower bound" },
};
const struct json_shape json_descendants = { JSON_SHAPE(NULL, descendants_fields, struct json_descendants),
					     .tolerant = 1 };

static void shown_descendants_write(struct text *t, const struct json_field *field, const void *base)
{
	json_write_members(t, field->of, &((const struct json_shown *)base)->descendants);
}

static const struct json_field task_view_fields[] = {
	{ .kind = &kind_members, JSON_AT(struct json_shown, task), .flags = JSON_REQUIRED, .of = &task },
	JSON_REASON(struct json_shown, links.reason),
	{ .name = "warnings",
	  .kind = &kind_objects,
	  .write = json_task_warnings_write,
	  .of = &json_warning,
	  .about = "Warnings about the task and its attempts; the response to a submission adds its own" },
	LINKS(struct json_shown),
	{ .name = "snoozes",
	  .kind = &kind_number,
	  JSON_AT(struct json_shown, links.snoozes),
	  .about = "Number of times that the task's handler has snoozed it" },
	{ .name = "progress",
	  .kind = &kind_object,
	  .write = progress_write,
	  JSON_AT(struct json_shown, links.progress),
	  .of = &progress,
	  .about = "The latest progress that the running attempt has reported" },
	{ .name = "payload",
	  .kind = &kind_text,
	  .write = json_payload_write,
	  .about = "First 4 KiB of the payload if it is text, such as the arguments of a Python job; not in lists" },
	{ .name = "args_preview",
	  .kind = &kind_text,
	  .write = json_args_preview_write,
	  .about = "First 200 bytes of a text payload, for people; also in lists" },
	{ .name = "error_message",
	  .kind = &kind_text,
	  .write = json_task_error_write,
	  .about = "Why the task or its last attempt has failed, such as a function's exception" },
	{ .name = "fingerprint",
	  .kind = &kind_text,
	  .write = json_task_fingerprint_write,
	  .about = "Identifies the group of that error; see GET /errors" },
	{ .write = shown_descendants_write, .of = &json_descendants },
};
const struct json_shape json_task_view = { JSON_SHAPE("Task", task_view_fields, struct json_shown), .tolerant = 1 };

/* ---- numbers ---- */

/* Live tasks are in the states before the terminal ones; [0] of the totals is all that were ever submitted. */
static const struct json_words live_states = { task_state_names, DTSS_TASK_BLOCKED, DTSS_TASK_SUCCEEDED };
static const char *const total_names[] = {
	[0] = "submitted",
	[DTSS_TASK_SUCCEEDED] = "succeeded",
	[DTSS_TASK_FAILED] = "failed",
	[DTSS_TASK_CANCELLED] = "cancelled",
	[DTSS_TASK_SKIPPED] = "skipped",
	[DTSS_TASK_EXPIRED] = "expired",
	[DTSS_TASK_QUARANTINED] = "quarantined",
};
static const struct json_words totals = WORDS(total_names, 0);

static const struct json_field stats_fields[] = {
	{ .name = "live", .kind = &kind_counts, STATS(live), .flags = JSON_THERE, .words = &live_states },
	{ .name = "totals", .kind = &kind_counts, STATS(totals), .flags = JSON_THERE, .words = &totals },
	{ .name = "workers",
	  .kind = &kind_counts,
	  STATS(workers),
	  .flags = JSON_THERE,
	  .words = &json_worker_statuses },
	{ .name = "grants",
	  .kind = &kind_number,
	  STATS(grants),
	  .flags = JSON_THERE,
	  .about = "Number of attempts assigned to workers" },
	{ .name = "retries", .kind = &kind_number, STATS(retries), .flags = JSON_THERE },
	{ .name = "losses",
	  .kind = &kind_number,
	  STATS(losses),
	  .flags = JSON_THERE,
	  .about = "Number of attempts lost with their worker" },
	{ .name = "fenced",
	  .kind = &kind_number,
	  STATS(fenced),
	  .flags = JSON_THERE,
	  .about = "Number of reports rejected because they arrived too late" },
	{ .name = "placements",
	  .kind = &kind_number,
	  STATS(placements),
	  .flags = JSON_THERE,
	  .about = "Number of placements made by /api/v1/schedule" },
	{ .name = "slots",
	  .kind = &kind_number,
	  STATS(slots),
	  .flags = JSON_THERE,
	  .about = "Total number of slots on online workers" },
	{ .name = "used",
	  .kind = &kind_number,
	  STATS(used),
	  .flags = JSON_THERE,
	  .about = "Number of slots in use on online workers" },
	{ .name = "seq",
	  .kind = &kind_number,
	  STATS(seq),
	  .flags = JSON_THERE,
	  .about = "Sequence number of the latest event" },
	{ .name = "epoch", .kind = &kind_number, STATS(epoch), .flags = JSON_THERE },
};
const struct json_shape json_stats = { JSON_SHAPE("Stats", stats_fields, struct dtss_stats), .tolerant = 1 };

/* ---- why a task does not run ---- */

#define WHY(member) JSON_AT(struct dtss_explanation, member)

static const char *const why_names[] = {
	NULL,         "finished", "running",     "leased",     "held",     "dependency", "delayed",
	"no_workers", "no_tag",   "no_tag_set",  "not_online", "resource", "busy",       "dispatching",
	"signal",     "group",    "concurrency", "rate",       "debounce", "paused",     "queue_concurrency",
	"queue_rate"
};
static const struct json_words whys = WORDS(why_names, DTSS_WHY_FINISHED);

static const struct json_field why_fields[] = {
	{ .name = "why", .kind = &kind_word, WHY(why), .flags = JSON_THERE, .words = &whys },
	{ .name = "text",
	  .kind = &kind_text,
	  WHY(text),
	  .flags = JSON_THERE,
	  .about = "Human-readable form of the field why" },
	{ .name = "candidates",
	  .kind = &kind_number,
	  WHY(candidates),
	  .flags = JSON_THERE,
	  .about = "Number of workers that have all of the task's tags" },
	{ .name = "subject",
	  .kind = &kind_text,
	  WHY(subject),
	  .about = "The tag, resource, worker, signal, key or queue that the explanation refers to" },
	{ .name = "near",
	  .kind = &kind_text,
	  WHY(near),
	  .about = "An existing tag that is spelled similarly to the missing tag" },
	{ .name = "waits_for",
	  .kind = &kind_number,
	  WHY(task),
	  .about = "ID of the first dependency that the task is waiting for, or of a task that holds its limit" },
	{ .name = "count",
	  .kind = &kind_number,
	  WHY(count),
	  .about = "Number of pending dependencies or, for a delayed task, the approximate remaining "
		   "delay in milliseconds; for a limit, the task's position" },
};
static const struct json_shape explanation = { JSON_SHAPE(NULL, why_fields, struct dtss_explanation), .tolerant = 1 };

static const struct json_field explained_fields[] = {
	{ .name = "id", .kind = &kind_number, JSON_AT(struct json_explained, task), .flags = JSON_THERE },
	{ .kind = &kind_members, JSON_AT(struct json_explained, why), .flags = JSON_REQUIRED, .of = &explanation },
	{ .name = "at",
	  .kind = &kind_number,
	  JSON_AT(struct json_explained, at),
	  .about = "Sequence number of the event given in the request" },
	{ .name = "time", .kind = &kind_time_ms, JSON_AT(struct json_explained, at_ns), .about = "Time of that event" },
	LINKS(struct json_explained),
};
const struct json_shape json_explained = { JSON_SHAPE("Explanation", explained_fields, struct json_explained),
					   .tolerant = 1 };
