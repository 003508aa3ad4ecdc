/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "base/text.h"
#include "node/access/access.h"

/* The detail of schedule.change: the fields that differ, under their names in the HTTP API. Values may be confidential. */
#define CHANGE_CAP ((size_t)2 * DTSS_NAME_LEN_MAX) /* It is longer than a detail, so that truncation gets its mark. */
#define CHANGE_FIELDS_MAX 64                       /* More names than these do not fit a detail. */

static void change_note(char text[CHANGE_CAP], const char *field, int differs)
{
	const size_t len = strlen(text), field_len = strlen(field);

	for (const char *at = text; differs && (at = strstr(at, field)) != NULL; at++)
		differs = (at > text && at[-1] != ' ') || (at[field_len] != ',' && at[field_len] != '\0');
	if (differs)
		(void)snprintf(text + len, CHANGE_CAP - len, "%s%s", len > 0 ? ", " : "", field);
}

#define CHANGE_SIGNED CHANGE_NUMBER
#define CHANGE_NUMBER(member) change_note(text, #member, a->member != b->member)
#define CHANGE_TEXT(member) change_note(text, #member, !text_same(a->member, b->member))

static void change_task(char text[CHANGE_CAP], const struct dtss_task_spec *a, const struct dtss_task_spec *b)
{
	struct dtss_difference found[CHANGE_FIELDS_MAX];
	const size_t count = dtss_spec_diff(a, b, 0, found, CHANGE_FIELDS_MAX);

	for (size_t i = 0; i < count && i < CHANGE_FIELDS_MAX; i++) /* A new owner is already named, with its value. */
		change_note(text, found[i].field, strcmp(found[i].field, "owner") != 0 || b->owner == NULL);
}

static void change_schedule(char text[CHANGE_CAP], const struct dtss_schedule *a, const struct dtss_schedule *b)
{
	change_note(text, "cron", !text_same(a->when, b->when));
	change_note(text, "tz", !text_same(a->zone, b->zone));
	change_note(text, "dst", a->rules != b->rules);
	change_note(text, "begin", a->begin_ns != b->begin_ns);
	change_note(text, "end", a->end_ns != b->end_ns);
	CHANGE_TEXT(signal);
	CHANGE_TEXT(except);
	CHANGE_TEXT(each);
	CHANGE_TEXT(renamed_from);
	CHANGE_NUMBER(overlap);
	CHANGE_NUMBER(missed);
	CHANGE_NUMBER(missed_max);
	CHANGE_NUMBER(missed_ms);
	CHANGE_NUMBER(splay_ms);
	CHANGE_NUMBER(expect_ms);
	CHANGE_NUMBER(max_active_runs);
	CHANGE_NUMBER(dynamic);
}

void node_audit_change(struct node_request *r, const struct dtss_schedule *old, const struct dtss_schedule *def)
{
	struct dtss_audit_entry *note = (struct dtss_audit_entry *)r->audit; /* It is in the request's arena. */
	char text[CHANGE_CAP] = "";

	if (note == NULL)
		return;
	if (def->task->owner != NULL && !text_same(old->task->owner, def->task->owner))
		(void)snprintf(text, sizeof text, "owner (now %s)", def->task->owner);
	change_note(text, "tasks", old->task_count != def->task_count);
	for (size_t i = 0; old->task_count == def->task_count && i < plan_task_count(def); i++)
		change_task(text, &old->task[i], &def->task[i]);
	change_schedule(text, old, def);
	note->detail = keep_string(&r->keep, text);
}
