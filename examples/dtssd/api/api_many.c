/* SPDX-License-Identifier: MIT */
#include "dtssd/lists/listing.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_warning.h"
#include "dtssd/lists/merged.h"
#include "dtssd/lists/relatives.h"

/*
 * A verb on all tasks that filters let through. The node answers in between, so that nobody waits for long; then "next" is to
 * be said again as "after", and it goes on there. It has all that the node needs for that:
 *
 *	next = after "." after_ns "." below [ ("." | "~") cursor ]
 *
 * The cursor has one bound for each cell. The command line client of 0.2 has little room for next, so a cursor after "." may
 * lose its last cells. The node then finds new bounds for them. A cursor after "~" comes from start, and stays whole.
 */
#define OLD_NEXT_LEN_MAX 127

struct progress {
	struct dtss_many_done done; /* first */
	const char *cursor;         /* NULL: there are no cells */
	int whole;
	const struct dtss_warning *warnings; /* for the schema; warnings_append() writes them */
	size_t warning_count;
	struct json_descendants descendants;
};

struct many {
	struct listing listing; /* first */
	struct dtss_many many;
	const char *after;
	uint32_t dry_run;
	uint32_t all;
	int whole; /* 1: The cursor followed a "~". */
	/* The response, while the descendants are counted. */
	struct progress progress;
	char cursor[CURSOR_LEN_MAX + 1];
};

static const char *const choices[] = { "no", "yes" };
static const struct json_words choice_words = { choices, 0, 2 };

/* clang-format off */
#define MANY_FIELDS TASK_FILTERS(LISTING_FIELD) \
	{ JSON_MEMBER(struct many, after), .kind = &kind_text, .about = "The value of next from the previous response" }, \
	{ JSON_MEMBER(struct many, all), .kind = &kind_word, .words = &choice_words, \
	  .about = "Set to yes to select all tasks; otherwise a filter is required" }, \
	{ JSON_MEMBER(struct many, dry_run), .kind = &kind_word, .words = &choice_words, \
	  .about = "Set to yes to count the matching tasks without changing them" }
/* clang-format on */

/* Only what has ended has a time at which it did. */
static const struct json_field live_fields[] = { MANY_FIELDS };
static const struct json_field ended_fields[] = { MANY_FIELDS, TASK_FILTERS_FINISHED(LISTING_FIELD) };
const struct json_shape api_many_live_query = { JSON_SHAPE("ManyLiveQuery", live_fields, struct many) };
const struct json_shape api_many_ended_query = { JSON_SHAPE("ManyEndedQuery", ended_fields, struct many) };

static const struct json_field priority_fields[] = {
	MANY_FIELDS,
	{ .name = "priority",
	  .kind = &kind_number,
	  JSON_AT(struct many, many.priority),
	  .min = INT32_MIN,
	  .max = INT32_MAX,
	  .flags = JSON_REQUIRED,
	  .about = "The new priority; a higher one runs first" },
};
const struct json_shape api_many_priority_query = { JSON_SHAPE("ManyPriorityQuery", priority_fields, struct many) };

/* ---- what was done ---- */

static void next_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct progress *p = base;
	const struct dtss_many_done *done = &p->done;
	const char *separator = p->whole ? "~" : ".";
	char next[CURSOR_LEN_MAX + 1], *cut;

	text_key(t, field->name);
	snprintf(next, sizeof next, "%" PRIu64 ".%" PRId64 ".%" PRIu64 "%s%s", done->after, done->after_ns, done->below,
		 p->cursor ? separator : "", p->cursor ? p->cursor : "");
	while (!p->whole && (cut = strrchr(next, '_')) && (strlen(next) > OLD_NEXT_LEN_MAX || cut[1] == '\0'))
		*cut = '\0';
	if (done->more)
		text_string(t, next);
	else
		text_json(t, "null", 4);
}

static void start_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct progress *p = base;
	char start[CURSOR_LEN_MAX + 1];

	snprintf(start, sizeof start, "0.0.%" PRIu64 "%s%s", p->done.below, p->cursor ? "~" : "",
		 p->cursor ? p->cursor : "");
	text_put_string(t, field->name, start);
}

static void descendants_write(struct text *t, const struct json_field *field, const void *base)
{
	json_write_members(t, field->of, &((const struct progress *)base)->descendants);
}

#define COUNT(member) .name = #member, .kind = &kind_number, JSON_AT(struct dtss_many_done, member)

static const struct json_field done_fields[] = {
	{ COUNT(found), .flags = JSON_THERE, .about = "Number of tasks that matched the filters" },
	{ COUNT(done), .flags = JSON_THERE },
	{ COUNT(left), .flags = JSON_THERE,
	  .about = "Number of matching tasks left alone because their state had changed in the meantime" },
	{ COUNT(started),
	  .about = "Number of matching tasks that had already started when the operation reached them" },
	{ .write = descendants_write, .of = &json_descendants },
	{ .name = "next",
	  .kind = &kind_text,
	  .write = next_write,
	  JSON_AT(struct dtss_many_done, after),
	  .flags = JSON_NULLABLE | JSON_REQUIRED,
	  .about = "Pass this as the parameter after to continue; null when the operation is complete" },
	{ .name = "start",
	  .kind = &kind_text,
	  .write = start_write,
	  JSON_AT(struct dtss_many_done, below),
	  .flags = JSON_REQUIRED,
	  .about = "Pass this as the parameter after to start again, without the tasks that were submitted since" },
	{ .name = "warnings",
	  .kind = &kind_objects,
	  JSON_MANY(struct progress, warnings, warning_count),
	  .of = &json_warning },
};
const struct json_shape api_many_done = { JSON_SHAPE("ManyDone", done_fields, struct progress), .tolerant = 1 };

static void many_counted(struct exchange *x, struct json_descendants descendants)
{
	struct many *m = x->state;

	m->progress.descendants = descendants;
	reply_object(x, MHD_HTTP_OK, &api_many_done, &m->progress);
}

/* A descendant can have selected ancestors in several parts of a dry run, so only the last part counts descendants. */
static void many_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const char *cursor = merged_answer(x).cursor;
	struct many *m = x->state;

	m->progress = (struct progress){ .done = *answer->u.many, .cursor = cursor, .whole = m->whole };
	if (!m->dry_run || m->many.verb != DTSS_REQUEST_CANCEL || answer->u.many->more) {
		reply_object(x, MHD_HTTP_OK, &api_many_done, &m->progress);
		return;
	}
	if (cursor) {
		snprintf(m->cursor, sizeof m->cursor, "%s", cursor);
		m->progress.cursor = m->cursor;
	}
	relatives_count_below_matches(x, &m->listing.query, many_counted);
}

/* ---- what is to be done ---- */

/* A parameter without "=" reads as absent, which for a filter or dry_run would widen the request. */
static enum MHD_Result refuse_bare_name(void *x, enum MHD_ValueKind kind, const char *name, const char *value)
{
	(void)kind;
	if (value || strcmp(name, "after") == 0 || strcmp(name, "all") == 0)
		return MHD_YES;
	reply_field(x, DTSS_E_INVALID, name, "a value that is not empty");
	return MHD_NO;
}

/* A filter that is there and empty is a mistake, such as a variable that a script did not set; and so may be no filter. */
static int many_check(struct exchange *x, const struct many *m)
{
	const struct json_shape *known = x->route->query;
	size_t given = 0;

	for (size_t i = 0; i < known->count; i++) {
		const char *name = known->fields[i].name;
		const char *text = exchange_parameter(x, name);

		if (text && !text[0])
			return reply_field(x, DTSS_E_INVALID, name, "a value that is not empty");
		given += text && known->fields[i].offset < sizeof m->listing;
	}
	exchange_each(x, MHD_GET_ARGUMENT_KIND, refuse_bare_name, x);
	if (x->status)
		return DTSS_E_INVALID;
	if (given == 0 && !m->all)
		return reply_field(x, DTSS_E_INVALID, "all", "a filter such as queue, or all=yes to select every task");
	return 0;
}

/* A query takes zero for "any", so these values would select every task. */
static int many_check_zeros(struct exchange *x, const struct listing *l)
{
	if (exchange_parameter(x, "array") && l->array == 0)
		return reply_field(x, DTSS_E_INVALID, "array", "the ID of an array, which is at least 1");
	if (l->until && l->query.until_ns == 0)
		return reply_field(x, DTSS_E_INVALID, "until", "a time after 1970-01-01T00:00:00Z");
	return 0;
}

static int many_after(struct exchange *x, const char *text, struct many *m)
{
	int end = 0;

	if (!text)
		return 0;
	if (sscanf(text, "%" SCNu64 ".%" SCNd64 ".%" SCNu64 "%n", &m->listing.query.after, &m->listing.query.after_ns,
		   &m->many.below, &end) != 3 ||
	    (text[end] && (!strchr(".~", text[end]) || !strchr(text + end, '-'))))
		return reply_field(x, DTSS_E_INVALID, "after", "the value of \"next\" from the previous response");
	m->whole = text[end] == '~';
	m->listing.cursor = text[end] ? text + end + 1 : NULL;
	return 0;
}

static void many_ask(struct exchange *x)
{
	const struct many *m = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_MANY, .u.many = &m->many, .cursor = m->listing.cursor };

	exchange_fetch(x, &request, many_answered);
}

void api_tasks_verb(struct exchange *x)
{
	struct many *m = exchange_state(x, sizeof *m, free);

	if (!m || exchange_query(x, m) != 0 || many_check(x, m) != 0 || listing_read(x, &m->listing) != 0 ||
	    many_check_zeros(x, &m->listing) != 0 || many_after(x, m->after, m) != 0)
		return;
	m->many.size = sizeof m->many;
	m->many.verb = x->route->verb;
	m->many.flags = m->dry_run ? DTSS_MANY_COUNT : 0;
	m->many.query = &m->listing.query;
	relatives_resolve(x, &m->listing.query, many_ask);
}
