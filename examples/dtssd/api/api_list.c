/* SPDX-License-Identifier: MIT */
#include "dtssd/lists/listing.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/lists/merged.h"
#include "dtssd/lists/relatives.h"

/* Lists of tasks. What is asked for lives as long as the exchange. */

/* ---- the parameter fields ---- */

/* Returns 1 if the shape has a member whose name is the first len bytes of name. */
static int has_member(const struct json_shape *shape, const char *name, size_t len)
{
	for (const struct json_field *f = shape->fields; f < shape->fields + shape->count; f++)
		if (f->name ? strlen(f->name) == len && memcmp(f->name, name, len) == 0 : has_member(f->of, name, len))
			return 1;
	return 0;
}

/* Returns the item after this one in a comma-separated list, or NULL. */
static const char *next_name(const char *names)
{
	return strchr(names, ',') ? strchr(names, ',') + 1 : NULL;
}

static int is_named(const char *names, const char *name)
{
	for (; names; names = next_name(names))
		if (strcspn(names, ",") == strlen(name) && strncmp(names, name, strlen(name)) == 0)
			return 1;
	return 0;
}

/* Returns 0, or an error that has been replied. */
static int fields_check(struct exchange *x, const char *names)
{
	char expected[PROBLEM_EXPECTED_MAX];

	if (is_named(names, "payload") || is_named(names, "shared_env"))
		return reply_field(x, DTSS_E_INVALID, "fields", "neither payload nor shared_env, which lists omit");
	for (; names; names = next_name(names)) {
		const size_t len = strcspn(names, ",");

		if (has_member(&json_task_view, names, len))
			continue;
		snprintf(expected, sizeof expected, "names of task fields separated by commas, not \"%.*s\"",
			 len < 32 ? (int)len : 32, names);
		return reply_field(x, DTSS_E_INVALID, "fields", expected);
	}
	return 0;
}

/* Returns a copy of the shape with only the named members, which lives as long as r, or NULL if there is no memory. */
static const struct json_shape *shape_select(struct json_reader *r, const struct json_shape *shape, const char *names)
{
	struct json_shape *copy = json_reader_alloc(r, 1, sizeof *copy);
	struct json_field *kept = json_reader_alloc(r, shape->count, sizeof *kept);

	if (!copy || !kept)
		return NULL;
	*copy = (struct json_shape){ .fields = kept, .size = shape->size };
	for (size_t i = 0; i < shape->count; i++) {
		struct json_field field = shape->fields[i];

		if (!field.name && !(field.of = shape_select(r, field.of, names)))
			return NULL;
		if (!field.name || is_named(names, field.name))
			kept[copy->count++] = field;
	}
	return copy;
}

/* ---- the cursor of a list by finish time ---- */

/* It has the finish time and the ID at which a page ended, so it stays valid if that task is removed. */
#define FINISH_CURSOR_CAP sizeof "-9223372036854775808.18446744073709551615"

static int has_finish_cursor(const struct listing *l)
{
	return l->cursor && (l->query.since_ns || l->query.until_ns);
}

static void finish_cursor_write(char ret[FINISH_CURSOR_CAP], int64_t finished_ns, uint64_t id)
{
	snprintf(ret, FINISH_CURSOR_CAP, "%" PRId64 ".%" PRIu64, finished_ns, id);
}

/* Moves the position from the cursor into the query. Returns 0, or an error that has been replied. */
static int finish_cursor_read(struct exchange *x, struct listing *l)
{
	char again[FINISH_CURSOR_CAP], *dot;

	l->query.after_ns = strtoll(l->cursor, &dot, 10);
	l->query.after = *dot ? strtoull(dot + 1, NULL, 10) : 0;
	finish_cursor_write(again, l->query.after_ns, l->query.after);
	if (l->query.after == 0 || l->query.after_ns < 0 || strcmp(again, l->cursor) != 0)
		return reply_field(x, DTSS_E_INVALID, "cursor", "the cursor of the previous page");
	l->cursor = "";
	return 0;
}

/* ---- the page ---- */

struct page {
	struct json_shown *tasks;
	size_t count;
	uint64_t next; /* 0: that was all */
	const char *cursor;
	int is_interleaved; /* The cursor replaces next. */
};

/* null at the end, so that whoever asks for page after page need not know whether it is there. */
static void next_write(struct text *t, const struct json_field *field, const void *base)
{
	uint64_t next = ((const struct page *)base)->next;

	if (((const struct page *)base)->is_interleaved)
		return;
	text_key(t, field->name);
	if (next)
		text_number(t, next);
	else
		text_json(t, "null", 4);
}

static const struct json_field page_fields[] = {
	{ .name = "tasks",
	  .kind = &kind_objects,
	  JSON_MANY(struct page, tasks, count),
	  .flags = JSON_THERE,
	  .of = &json_task_view },
	{ JSON_MEMBER(struct page, next), .kind = &kind_number, .write = next_write, .flags = JSON_NULLABLE,
	  .about = "Pass this as the parameter after to get the next page; null on the last page" },
	MERGED_CURSOR_MEMBER(struct page),
};
const struct json_shape api_task_page = { JSON_SHAPE("TaskPage", page_fields, struct page), .tolerant = 1 };

/* Replies with a page whose tasks have only the named members, or all if names is NULL. */
static void reply_page(struct exchange *x, const struct page *page, const char *names)
{
	struct json_field fields[sizeof page_fields / sizeof page_fields[0]];
	const struct json_shape selected = { JSON_SHAPE(NULL, fields, struct page) };
	struct json_reader memory = { 0 };

	memcpy(fields, page_fields, sizeof fields);
	if (page->tasks && (!names || (fields[0].of = shape_select(&memory, &json_task_view, names))))
		reply_object(x, MHD_HTTP_OK, names ? &selected : &api_task_page, page);
	else
		reply_nomem(x);
	json_reader_fini(&memory);
}

/* A list omits shared_env, which is many times as large as the rest of a task. */
struct listed {
	struct dtss_task_view view;
	struct dtss_task_spec spec;
};

static void list_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct page page = { .next = answer->u.list.next, .cursor = merged_answer(x).cursor };
	struct listed *copies = malloc((answer->u.list.count + 1) * sizeof *copies);
	char finish_cursor[FINISH_CURSOR_CAP];

	page.is_interleaved = page.cursor != NULL;
	if (page.next && has_finish_cursor(x->state)) {
		finish_cursor_write(finish_cursor, answer->u.list.next_ns, page.next);
		page.cursor = finish_cursor;
	}
	page.tasks = copies ? calloc(answer->u.list.count + 1, sizeof *page.tasks) : NULL;
	for (; page.tasks && page.count < answer->u.list.count; page.count++) {
		const struct dtss_task_view *task = answer->u.list.tasks[page.count];
		struct listed *copy = &copies[page.count];

		if (task->spec->shared_env_count > 0) {
			*copy = (struct listed){ *task, *task->spec };
			copy->view.spec = &copy->spec;
			copy->spec.shared_env_count = 0;
			task = &copy->view;
		}
		page.tasks[page.count] = shown_task(x, task, page.count);
	}
	reply_page(x, &page, ((const struct listing *)x->state)->fields);
	free(page.tasks);
	free(copies);
}

/* ---- what is asked for ---- */

static const char *const orders[] = { "oldest", "newest" };
static const struct json_words order_words = { orders, DTSS_ORDER_OLDEST, DTSS_ORDER_NEWEST + 1 };

#define QUERY(member) .name = #member, JSON_AT(struct listing, query.member)
/* clang-format off */
static const struct json_field query_fields[] = {
	TASK_FILTERS(LISTING_FIELD) TASK_FILTERS_FINISHED(LISTING_FIELD)
	{ QUERY(order), .kind = &kind_word, .words = &order_words, .about = "Sort order (default: oldest)" },
	{ QUERY(after), .kind = &kind_number, .max = DTSS_TASK_ID_MAX,
	  .about = "The value of next from the previous page (default: 0, the first page)" },
	{ QUERY(limit), .kind = &kind_number, .min = 1, .max = DTSS_LIST_MAX,
	  .about = "Maximum number of tasks per page (default: 100)" },
	MERGED_CURSOR_PARAMETER(struct listing),
	{ JSON_MEMBER(struct listing, fields), .kind = &kind_text,
	  .about = "Return only these fields of each task, such as id,state; all others are absent, even required ones" },
};
/* clang-format on */
const struct json_shape api_list_query = { JSON_SHAPE("ListQuery", query_fields, struct listing) };

/* ---- asking ---- */

static void ask_page(struct exchange *x)
{
	const struct listing *l = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_FIND, .u.find = &l->query, .cursor = l->cursor };

	exchange_fetch(x, &request, list_answered);
}

static void ask_list(struct exchange *x)
{
	struct listing *l = x->state;

	relatives_resolve(x, &l->query, ask_page);
}

/* The last task of the page before: where it stands in a list by time is when it finished. */
static void last_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct listing *l = x->state;
	char what[96];

	if (answer->result != 0) {
		snprintf(what, sizeof what, "task %llu to continue the listing from; request the first page again",
			 (unsigned long long)l->query.after);
		reply_refusal(x, answer, what);
		return;
	}
	l->query.after_ns = answer->u.task->finished_ns;
	ask_list(x);
}

void api_tasks_list(struct exchange *x)
{
	struct dtss_request last = { .type = DTSS_REQUEST_GET };
	struct listing *l = exchange_state(x, sizeof *l, free);

	if (!l)
		return;
	l->query.limit = LIST_LIMIT_DEFAULT;
	if (exchange_query(x, l) != 0 || listing_read(x, l) != 0 || fields_check(x, l->fields) != 0)
		return;
	l->cursor = merged_cursor(l->cursor);
	last.u.task.v = l->query.after;
	if (has_finish_cursor(l) && l->cursor[0]) {
		if (finish_cursor_read(x, l) == 0)
			ask_list(x);
	} else if (l->query.after && (l->query.since_ns || l->query.until_ns)) {
		exchange_ask(x, &last, last_answered);
	} else {
		ask_list(x);
	}
}
