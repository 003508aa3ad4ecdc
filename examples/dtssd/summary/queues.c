/* SPDX-License-Identifier: MIT */
#include "dtssd/summary/summary.h"

#include <stdlib.h>
#include "common/json/json_share.h"
#include "dtssd/lists/merged.h"

/* GET /queues */

#define HEALTH(member) .name = #member, JSON_AT(struct dtss_queue_view, health.member)
static const struct json_field health_fields[] = {
	{ HEALTH(oldest_ready_ms), .kind = &kind_number, .about = "Longest time for which a task has been ready" },
	{ HEALTH(recent_attempts), .kind = &kind_number, .about = "Latest attempts that have succeeded or failed" },
	{ HEALTH(recent_failures), .kind = &kind_number, .about = "Those of them that have failed" },
	{ HEALTH(failing), .kind = &kind_truth,
	  .about = "True if most attempts fail, and the queue has not recovered" },
};
static const struct json_shape health = { JSON_SHAPE("QueueHealth", health_fields, struct dtss_queue_view),
					  .tolerant = 1 };

#define QUEUE(member) JSON_MEMBER(struct dtss_queue_counts, member), .flags = JSON_THERE
static const struct json_field queue_fields[] = {
	{ .kind = &kind_members,
	  JSON_AT(struct dtss_queue_counts, view),
	  .flags = JSON_REQUIRED,
	  .of = &json_queue_view },
	{ .kind = &kind_members, JSON_AT(struct dtss_queue_counts, view), .of = &health },
	{ QUEUE(tasks), .kind = &kind_counts, .words = &summary_counts,
	  .about = "Task counts by state; a finished task counts until it is removed" },
};
static const struct json_shape queue = { JSON_SHAPE("Queue", queue_fields, struct dtss_queue_counts), .tolerant = 1 };

struct page {
	const struct dtss_queue_counts *queues;
	size_t count;
	const char *next;
	struct merged_warnings warnings;
};
static const struct json_field page_fields[] = {
	{ .name = "queues",
	  .kind = &kind_objects,
	  JSON_MANY(struct page, queues, count),
	  .flags = JSON_THERE,
	  .of = &queue },
	{ JSON_MEMBER(struct page, next), .kind = &kind_text,
	  .about = "Present if there are more queues; pass it as the parameter after to get the next page" },
	MERGED_WARNINGS_FIELD(struct page),
};
const struct json_shape api_queue_page = { JSON_SHAPE("QueuePage", page_fields, struct page), .tolerant = 1 };

struct query {
	const char *after;
	uint32_t limit;
};
static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct query, after), .kind = &kind_text,
	  .about = "Return the queues whose names sort after this one" },
	{ JSON_MEMBER(struct query, limit), .kind = &kind_number, .min = 1, .max = DTSS_LIST_MAX,
	  .about = "Maximum number of queues to return (default: 1000)" },
};
const struct json_shape api_queue_page_query = { JSON_SHAPE("QueuePageQuery", query_fields, struct query) };

static void queues_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct page page = { .queues = answer->u.queues.queues, .count = answer->u.queues.count };

	if (answer->u.queues.more)
		page.next = page.queues[page.count - 1].name;
	if (merged_warnings(x, answer, &page.warnings) == 0)
		reply_object(x, MHD_HTTP_OK, &api_queue_page, &page);
	free((void *)page.warnings.texts);
}

void api_queues_list(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_QUEUES };
	struct query query = { NULL, DTSS_LIST_MAX };

	if (exchange_query(x, &query) != 0)
		return;
	request.u.queues.after = query.after;
	request.u.queues.limit = query.limit;
	exchange_fetch(x, &request, queues_answered);
}
