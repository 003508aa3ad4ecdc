/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "node/node.h"

/* The detail of schedule.change: the fields that differ, under their names in the HTTP API. Values may be confidential. */
#define CHANGE_CAP ((size_t)2 * DTSS_NAME_LEN_MAX) /* It is longer than a detail, so that truncation gets its mark. */

static void change_note(char text[CHANGE_CAP], const char *field, int differs)
{
	const size_t len = strlen(text), field_len = strlen(field);

	for (const char *at = text; differs && (at = strstr(at, field)) != NULL; at++)
		differs = (at > text && at[-1] != ' ') || (at[field_len] != ',' && at[field_len] != '\0');
	if (differs)
		(void)snprintf(text + len, CHANGE_CAP - len, "%s%s", len > 0 ? ", " : "", field);
}

static int change_text(const char *a, const char *b)
{
	return strcmp(a != NULL ? a : "", b != NULL ? b : "") != 0;
}

static int change_bytes(const void *a, size_t a_len, const void *b, size_t b_len)
{
	return a_len != b_len || (a_len > 0 && memcmp(a, b, a_len) != 0);
}

static int change_texts(const char *const *a, size_t a_count, const char *const *b, size_t b_count)
{
	for (size_t i = 0; i < a_count && i < b_count; i++)
		if (change_text(a[i], b[i]))
			return 1;
	return a_count != b_count;
}

static int change_pairs(const struct dtss_pair *a, size_t a_count, const struct dtss_pair *b, size_t b_count)
{
	for (size_t i = 0; i < a_count && i < b_count; i++)
		if (change_text(a[i].name, b[i].name) || change_text(a[i].value, b[i].value))
			return 1;
	return a_count != b_count;
}

static int change_amounts(const struct dtss_resource *a, size_t a_count, const struct dtss_resource *b, size_t b_count)
{
	for (size_t i = 0; i < a_count && i < b_count; i++)
		if (change_text(a[i].name, b[i].name) || a[i].amount != b[i].amount)
			return 1;
	return a_count != b_count;
}

static int change_rates(const struct dtss_rate *a, size_t a_count, const struct dtss_rate *b, size_t b_count)
{
	for (size_t i = 0; i < a_count && i < b_count; i++)
		if (change_text(a[i].key, b[i].key) || a[i].count != b[i].count || a[i].period_ms != b[i].period_ms ||
		    a[i].burst != b[i].burst)
			return 1;
	return a_count != b_count;
}

static int change_after(const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	for (size_t i = 0; i < a->after_count && i < b->after_count; i++)
		if (a->after[i].task.v != b->after[i].task.v ||
		    (a->after_when != NULL ? a->after_when[i] : 0) != (b->after_when != NULL ? b->after_when[i] : 0))
			return 1;
	return a->after_count != b->after_count;
}

static int change_retry(const struct dtss_retry *a, const struct dtss_retry *b)
{
	return a->attempts_max != b->attempts_max || a->lost_max != b->lost_max ||
	       a->backoff_ms_min != b->backoff_ms_min || a->backoff_ms_max != b->backoff_ms_max ||
	       a->multiplier_milli != b->multiplier_milli || a->jitter != b->jitter;
}

#define CHANGE_NUMBER(member) change_note(text, #member, a->member != b->member)
#define CHANGE_TEXT(member) change_note(text, #member, change_text(a->member, b->member))

/* The fields that decide what runs come first, because a long detail is cut. */
static void change_task(char text[CHANGE_CAP], const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	change_note(text, "argv", change_texts(a->argv, a->argc, b->argv, b->argc));
	CHANGE_TEXT(image);
	change_note(text, "entrypoint",
		    (a->entrypoint == NULL) != (b->entrypoint == NULL) || change_text(a->entrypoint, b->entrypoint));
	change_note(text, "payload", change_bytes(a->payload, a->payload_len, b->payload, b->payload_len));
	change_note(text, "env", change_pairs(a->env, a->env_count, b->env, b->env_count));
	change_note(text, "secrets", change_texts(a->secrets, a->secret_count, b->secrets, b->secret_count));
	change_note(text, "cwd", change_text(a->cwd, b->cwd) || change_text(a->here, b->here));
	CHANGE_TEXT(user);
	change_note(text, "volumes", change_texts(a->volumes, a->volume_count, b->volumes, b->volume_count));
	CHANGE_NUMBER(network);
	CHANGE_NUMBER(pull);
	CHANGE_TEXT(queue);
	CHANGE_TEXT(notify_run);
	CHANGE_TEXT(name);
	change_note(text, "tags", change_texts(a->tags, a->tag_count, b->tags, b->tag_count));
	change_note(text, "labels", change_pairs(a->labels, a->label_count, b->labels, b->label_count));
	change_note(text, "resources",
		    change_amounts(a->resources, a->resource_count, b->resources, b->resource_count));
	change_note(text, "after", change_after(a, b));
	change_note(text, "retry", change_retry(&a->retry, &b->retry));
	CHANGE_TEXT(after_group);
	CHANGE_TEXT(awaits);
	CHANGE_TEXT(array);
	CHANGE_NUMBER(priority);
	CHANGE_NUMBER(flags);
	CHANGE_NUMBER(start_deadline_ms);
	CHANGE_NUMBER(timeout_ms);
	CHANGE_NUMBER(delay_ms);
	CHANGE_NUMBER(output_max);
	CHANGE_NUMBER(one_output);
	CHANGE_NUMBER(notify_on);
	CHANGE_NUMBER(singleton);
	CHANGE_NUMBER(max_active);
	CHANGE_NUMBER(max_failed);
	CHANGE_NUMBER(on_failure);
	change_note(text, "concurrency",
		    change_amounts(a->concurrency, a->concurrency_count, b->concurrency, b->concurrency_count));
	change_note(text, "rate", change_rates(a->rates, a->rate_count, b->rates, b->rate_count));
	CHANGE_TEXT(debounce);
	CHANGE_NUMBER(debounce_ms);
	CHANGE_NUMBER(debounce_max_ms);
	CHANGE_TEXT(fair_key);
	change_note(text, "prefer_tags",
		    change_texts(a->prefer_tags, a->prefer_tag_count, b->prefer_tags, b->prefer_tag_count));
	change_note(text, "avoid_tags",
		    change_texts(a->avoid_tags, a->avoid_tag_count, b->avoid_tags, b->avoid_tag_count));
	change_note(text, "headers", change_pairs(a->headers, a->header_count, b->headers, b->header_count));
}

static void change_schedule(char text[CHANGE_CAP], const struct dtss_schedule *a, const struct dtss_schedule *b)
{
	change_note(text, "cron", change_text(a->when, b->when));
	change_note(text, "tz", change_text(a->zone, b->zone));
	change_note(text, "dst", a->rules != b->rules);
	change_note(text, "begin", a->begin_ns != b->begin_ns);
	change_note(text, "end", a->end_ns != b->end_ns);
	CHANGE_TEXT(signal);
	CHANGE_TEXT(except);
	CHANGE_TEXT(each);
	CHANGE_NUMBER(overlap);
	CHANGE_NUMBER(missed);
	CHANGE_NUMBER(missed_max);
	CHANGE_NUMBER(missed_ms);
	CHANGE_NUMBER(splay_ms);
}

void node_audit_change(struct node_request *r, const struct dtss_schedule *old, const struct dtss_schedule *def)
{
	struct dtss_audit_entry *note = (struct dtss_audit_entry *)r->audit; /* It is in the request's arena. */
	char text[CHANGE_CAP] = "";

	if (note == NULL)
		return;
	if (def->task->owner != NULL && change_text(old->task->owner, def->task->owner))
		(void)snprintf(text, sizeof text, "owner (now %s)", def->task->owner);
	change_note(text, "tasks", old->task_count != def->task_count);
	for (size_t i = 0; old->task_count == def->task_count && i < plan_task_count(def); i++)
		change_task(text, &old->task[i], &def->task[i]);
	change_schedule(text, old, def);
	note->detail = keep_string(&r->keep, text);
}
