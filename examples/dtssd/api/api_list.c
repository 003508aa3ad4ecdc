/* SPDX-License-Identifier: MIT */
#include "dtssd/api/listing.h"

#include <stdio.h>
#include <stdlib.h>
#include "dtssd/api/merged.h"

/* Lists of tasks. What is asked for lives as long as the exchange. */

/* ---- the page ---- */

struct page {
	struct json_shown *tasks;
	size_t count;
	uint64_t next; /* 0: that was all */
	const char *cursor;
};

/* null at the end, so that whoever asks for page after page need not know whether it is there. */
static void next_write(struct text *t, const struct json_field *field, const void *base)
{
	uint64_t next = ((const struct page *)base)->next;

	if (((const struct page *)base)->cursor)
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

/* A list omits shared_env, which is many times as large as the rest of a task. */
struct listed {
	struct dtss_task_view view;
	struct dtss_task_spec spec;
};

static void list_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct page page = { .next = answer->u.list.next, .cursor = merged_answer(x).cursor };
	struct listed *copies = malloc((answer->u.list.count + 1) * sizeof *copies);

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
	if (page.tasks)
		reply_object(x, MHD_HTTP_OK, &api_task_page, &page);
	else
		reply_nomem(x);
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
};
/* clang-format on */
const struct json_shape api_list_query = { JSON_SHAPE("ListQuery", query_fields, struct listing) };

/* ---- asking ---- */

static void ask_list(struct exchange *x)
{
	const struct listing *l = x->state;
	struct dtss_request request = { .type = DTSS_REQUEST_FIND, .u.find = &l->query, .cursor = l->cursor };

	exchange_fetch(x, &request, list_answered);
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
	if (exchange_query(x, l) != 0 || listing_read(x, l) != 0)
		return;
	l->cursor = merged_cursor(l->cursor);
	last.u.task.v = l->query.after;
	if (l->query.after && (l->query.since_ns || l->query.until_ns))
		exchange_ask(x, &last, last_answered);
	else
		ask_list(x);
}
