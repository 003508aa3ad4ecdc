/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <stdlib.h>
#include <string.h>

#define THERE (JSON_ALWAYS | JSON_REQUIRED)
#define TASK(member) JSON_AT(struct dtss_task_view, member)
#define ATTEMPT(member) JSON_AT(struct dtss_attempt_view, member)
#define WORKER(member) JSON_AT(struct dtss_worker_view, member)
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

	if (outcome->cause == DTSS_CAUSE_EXIT)
		text_put_integer(t, field->name, outcome->exit_code);
}

#define EXIT_CODE                                                                                                      \
	{                                                                                                              \
		.name = "exit_code", .kind = &kind_number, .write = exit_code_write,                                   \
		JSON_AT(struct dtss_outcome, exit_code), .about = "when the cause is exit"                             \
	}
#define SIGNAL                                                                                                         \
	{                                                                                                              \
		.name = "signal", .kind = &kind_number, JSON_AT(struct dtss_outcome, signal), .about = "that ended it" \
	}

static const struct json_field outcome_fields[] = {
	{ .name = "cause",
	  .kind = &kind_word,
	  JSON_AT(struct dtss_outcome, cause),
	  .words = &json_causes,
	  .about = "how it ended" },
	EXIT_CODE,
	SIGNAL,
	{ .name = "err",
	  .kind = &kind_number,
	  JSON_AT(struct dtss_outcome, err),
	  .min = INT32_MIN,
	  .about = "the errno, when it could not be started" },
	{ .name = "detail",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_outcome, detail),
	  .about = "a sentence on its end, and its last words when it failed" },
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

static const struct json_field attempt_fields[] = {
	{ .name = "attempt", .kind = &kind_number, ATTEMPT(attempt), .flags = THERE, .about = "from 1" },
	{ .name = "state", .kind = &kind_word, ATTEMPT(state), .flags = THERE, .words = &json_attempt_states },
	{ .name = "fence", .kind = &kind_number, ATTEMPT(fence), .flags = THERE, .about = "grows with each attempt" },
	{ .name = "worker", .kind = &kind_text, ATTEMPT(worker), .flags = THERE },
	{ .write = outcome_write, .of = &outcome },
	{ .name = "granted_at", .kind = &kind_time_ms, ATTEMPT(granted_ns) },
	{ .name = "started_at", .kind = &kind_time_ms, ATTEMPT(started_ns) },
	{ .name = "ended_at", .kind = &kind_time_ms, ATTEMPT(ended_ns) },
};
static const struct json_shape attempt = { JSON_SHAPE("Attempt", attempt_fields, struct dtss_attempt_view),
					   .tolerant = 1 };

/* ---- a task ---- */

static const struct json_field last_fields[] = { EXIT_CODE, SIGNAL };
static const struct json_shape last_outcome = { JSON_SHAPE(NULL, last_fields, struct dtss_outcome), .tolerant = 1 };

static const struct json_field last_attempt_fields[] = {
	{ .name = "worker", .kind = &kind_text, ATTEMPT(worker), .flags = JSON_ALWAYS, .about = "of the last attempt" },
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

static const char *const task_state_names[] = { DTSS_TASK_STATE_MAP(WORD) };
static const struct json_words task_states = WORDS(task_state_names, DTSS_TASK_BLOCKED);

#define LINKS(structure)                                                                                               \
	{ .name = "retried_by",                                                                                        \
	  .kind = &kind_number,                                                                                        \
	  JSON_AT(structure, links.retried_by),                                                                        \
	  .since = "0.2",                                                                                              \
	  .about = "the task that took its place" },                                                                   \
		{ .name = "culprit",                                                                                   \
		  .kind = &kind_number,                                                                                \
		  JSON_AT(structure, links.culprit),                                                                   \
		  .since = "0.2",                                                                                      \
		  .about = "of a skipped task: the first one because of whose end it was" },                           \
	{                                                                                                              \
		.name = "indices", .kind = &kind_indices, JSON_AT(structure, links.indices), .of = &json_indices,      \
		.since = "0.2", .about = "of an array: how far it is"                                                  \
	}

static const struct json_field task_fields[] = {
	{ .name = "id", .kind = &kind_number, TASK(id), .flags = THERE },
	{ .name = "state", .kind = &kind_word, TASK(state), .flags = THERE, .words = &task_states },
	{ .kind = &kind_members, TASK(spec), .of = &json_task },
	{ .write = last_write, .of = &last_attempt },
	{ .name = "cause", .kind = &kind_word, TASK(cause), .words = &json_causes, .about = "why it is where it is" },
	{ .name = "created_at", .kind = &kind_time_ms, TASK(created_ns) },
	{ .name = "started_at", .kind = &kind_time_ms, TASK(started_ns), .about = "the first start" },
	{ .name = "finished_at", .kind = &kind_time_ms, TASK(finished_ns) },
	{ .name = "due_at",
	  .kind = &kind_time_ms,
	  .write = due_write,
	  TASK(due_ns),
	  .about = "while it is delayed: until about when" },
	{ .name = "failed_count",
	  .kind = &kind_number,
	  TASK(failed_count),
	  .flags = THERE,
	  .about = "attempts that counted against attempts_max" },
	{ .name = "lost_count",
	  .kind = &kind_number,
	  TASK(lost_count),
	  .flags = THERE,
	  .about = "attempts that counted against lost_max" },
	{ .name = "retry_of", .kind = &kind_number, TASK(retry_of), .about = "the task that was submitted again" },
	{ .name = "stopping",
	  .kind = &kind_truth,
	  TASK(stopping),
	  .about = "a process of the cancelled task may still run" },
	{ .name = "attempts",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_task_view, attempts, attempt_count),
	  .flags = THERE,
	  .of = &attempt },
};
static const struct json_shape task = { JSON_SHAPE(NULL, task_fields, struct dtss_task_view), .tolerant = 1 };

static const struct json_field task_view_fields[] = {
	{ .kind = &kind_members, JSON_AT(struct json_shown, task), .flags = JSON_REQUIRED, .of = &task },
	LINKS(struct json_shown),
};
const struct json_shape json_task_view = { JSON_SHAPE("Task", task_view_fields, struct json_shown), .tolerant = 1 };

/* ---- a worker ---- */

static void skew_write(struct text *t, const struct json_field *field, const void *base)
{
	text_put_integer(t, field->name, ((const struct dtss_worker_view *)base)->skew_ns / 1000000);
}

uint32_t json_release_of(const char *tag)
{
	size_t len = sizeof DTSS_TAG_RELEASE - 1;

	return strncmp(tag, DTSS_TAG_RELEASE, len) == 0 ? (uint32_t)strtoul(tag + len, NULL, 10) : 0;
}

static int tag_is_user(const char *tag)
{
	return strncmp(tag, DTSS_TAG_USER, sizeof DTSS_TAG_USER - 1) == 0;
}

int json_tag_is_own(const char *tag)
{
	return json_release_of(tag) > 0 || strncmp(tag, DTSS_TAG_ON, sizeof DTSS_TAG_ON - 1) == 0 || tag_is_user(tag) ||
	       strncmp(tag, DTSS_TAG_TAKES, sizeof DTSS_TAG_TAKES - 1) == 0;
}

/* Those that people gave it. */
static void tags_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;

	text_key(t, field->name);
	text_open(t, '[');
	for (size_t i = 0; i < view->tag_count; i++)
		if (!json_tag_is_own(view->tags[i]))
			text_string(t, view->tags[i]);
	text_close(t, ']');
}

static void users_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;

	text_key(t, field->name);
	text_open(t, '[');
	for (size_t i = 0; i < view->tag_count; i++)
		if (tag_is_user(view->tags[i]))
			text_string(t, view->tags[i] + sizeof DTSS_TAG_USER - 1);
	text_close(t, ']');
}

static void release_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_worker_view *view = base;
	uint32_t release = 1;

	for (size_t i = 0; i < view->tag_count; i++)
		if (json_release_of(view->tags[i]) > release)
			release = json_release_of(view->tags[i]);
	if (view->kind == DTSS_WORKER_AGENT)
		text_put_number(t, field->name, release);
}

static const char *const worker_kind_names[] = { NULL, "agent", "placement" };
static const struct json_words worker_kinds = WORDS(worker_kind_names, DTSS_WORKER_AGENT);
static const char *const worker_status_names[] = { DTSS_WORKER_STATUS_MAP(WORD) };
const struct json_words json_worker_statuses = WORDS(worker_status_names, DTSS_WORKER_ONLINE);

static const struct json_field worker_fields[] = {
	{ .name = "name", .kind = &kind_text, WORKER(name), .flags = THERE },
	{ .name = "kind", .kind = &kind_word, WORKER(kind), .flags = THERE, .words = &worker_kinds },
	{ .name = "status", .kind = &kind_word, WORKER(status), .flags = THERE, .words = &json_worker_statuses },
	{ .name = "number", .kind = &kind_number, WORKER(number), .flags = THERE, .about = "in events" },
	{ .name = "incarnation", .kind = &kind_number, WORKER(incarnation), .flags = THERE },
	{ .name = "draining", .kind = &kind_truth, WORKER(draining), .flags = THERE },
	{ .name = "cordoned", .kind = &kind_truth, WORKER(cordoned), .flags = THERE },
	{ .name = "stopping", .kind = &kind_truth, WORKER(stopping), .flags = THERE, .about = "its agent is ending" },
	{ .name = "max_tasks", .kind = &kind_number, WORKER(max_tasks), .flags = THERE, .about = "its slots" },
	{ .name = "used", .kind = &kind_number, WORKER(used), .flags = THERE, .about = "slots, by its own count" },
	{ .name = "leased", .kind = &kind_number, WORKER(leased), .flags = THERE, .about = "attempts that it has" },
	{ .name = "address", .kind = &kind_text, WORKER(address) },
	{ .name = "tags",
	  .kind = &kind_texts,
	  .write = tags_write,
	  JSON_MANY(struct dtss_worker_view, tags, tag_count),
	  .flags = THERE },
	{ .name = "users",
	  .kind = &kind_texts,
	  .write = users_write,
	  JSON_MANY(struct dtss_worker_view, tags, tag_count),
	  .flags = JSON_ALWAYS,
	  .since = "0.2",
	  .about = "as whom it runs tasks that name a user" },
	{ .name = "release",
	  .kind = &kind_number,
	  .write = release_write,
	  JSON_AT(struct dtss_worker_view, tag_count),
	  .flags = JSON_ALWAYS,
	  .since = "0.2",
	  .about = "of an agent: what tasks may use that it is given" },
	{ .name = "resources",
	  .kind = &kind_resources,
	  JSON_MANY(struct dtss_worker_view, resources, resource_count),
	  .flags = THERE,
	  .about = "what it has in all" },
	{ .name = "last_seen_at", .kind = &kind_time_ms, WORKER(last_seen_ns) },
	{ .name = "skew_ms",
	  .kind = &kind_number,
	  .write = skew_write,
	  WORKER(skew_ns),
	  .flags = THERE,
	  .about = "its clock minus ours" },
};
const struct json_shape json_worker = { JSON_SHAPE("Worker", worker_fields, struct dtss_worker_view), .tolerant = 1 };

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
	{ .name = "live", .kind = &kind_counts, STATS(live), .flags = THERE, .words = &live_states },
	{ .name = "totals", .kind = &kind_counts, STATS(totals), .flags = THERE, .words = &totals },
	{ .name = "workers", .kind = &kind_counts, STATS(workers), .flags = THERE, .words = &json_worker_statuses },
	{ .name = "grants", .kind = &kind_number, STATS(grants), .flags = THERE, .about = "attempts" },
	{ .name = "retries", .kind = &kind_number, STATS(retries), .flags = THERE },
	{ .name = "losses",
	  .kind = &kind_number,
	  STATS(losses),
	  .flags = THERE,
	  .about = "attempts lost with a worker" },
	{ .name = "fenced",
	  .kind = &kind_number,
	  STATS(fenced),
	  .flags = THERE,
	  .about = "reports that came too late" },
	{ .name = "placements", .kind = &kind_number, STATS(placements), .flags = THERE, .about = "answered by v1" },
	{ .name = "slots", .kind = &kind_number, STATS(slots), .flags = THERE, .about = "of online workers" },
	{ .name = "used", .kind = &kind_number, STATS(used), .flags = THERE, .about = "of them" },
	{ .name = "seq", .kind = &kind_number, STATS(seq), .flags = THERE, .about = "the number of the last event" },
	{ .name = "epoch", .kind = &kind_number, STATS(epoch), .flags = THERE },
};
const struct json_shape json_stats = { JSON_SHAPE("Stats", stats_fields, struct dtss_stats), .tolerant = 1 };

/* ---- why a task does not run ---- */

#define WHY(member) JSON_AT(struct dtss_explanation, member)

static const char *const why_names[] = { NULL,         "finished", "running",    "leased",      "held",
					 "dependency", "delayed",  "no_workers", "no_tag",      "no_tag_set",
					 "not_online", "resource", "busy",       "dispatching", "signal" };
static const struct json_words whys = WORDS(why_names, DTSS_WHY_FINISHED);

static const struct json_field why_fields[] = {
	{ .name = "why", .kind = &kind_word, WHY(why), .flags = THERE, .words = &whys },
	{ .name = "text", .kind = &kind_text, WHY(text), .flags = THERE, .about = "the same as a sentence" },
	{ .name = "candidates",
	  .kind = &kind_number,
	  WHY(candidates),
	  .flags = THERE,
	  .about = "workers that have all tags" },
	{ .name = "subject",
	  .kind = &kind_text,
	  WHY(subject),
	  .about = "the tag, resource, worker or signal that it is about" },
	{ .name = "near", .kind = &kind_text, WHY(near), .about = "a tag that is much like the one that is missing" },
	{ .name = "waits_for", .kind = &kind_number, WHY(task), .about = "the first of the tasks that it waits for" },
	{ .name = "count",
	  .kind = &kind_number,
	  WHY(count),
	  .about = "tasks that it waits for; or about how many ms it is still delayed" },
};
static const struct json_shape explanation = { JSON_SHAPE(NULL, why_fields, struct dtss_explanation), .tolerant = 1 };

static const struct json_field explained_fields[] = {
	{ .name = "id", .kind = &kind_number, JSON_AT(struct json_explained, task), .flags = THERE },
	{ .kind = &kind_members, JSON_AT(struct json_explained, why), .of = &explanation },
	{ .name = "at",
	  .kind = &kind_number,
	  JSON_AT(struct json_explained, at),
	  .about = "the event that was asked for" },
	{ .name = "time", .kind = &kind_time_ms, JSON_AT(struct json_explained, at_ns), .about = "when that was" },
	LINKS(struct json_explained),
};
const struct json_shape json_explained = { JSON_SHAPE("Explanation", explained_fields, struct json_explained),
					   .tolerant = 1 };
