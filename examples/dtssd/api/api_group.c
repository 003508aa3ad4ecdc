/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <string.h>
#include "dtssd/lists/merged.h"
#include "dtssd/summary/summary.h"

#define GROUP(member) JSON_MEMBER(struct dtss_group, member), .flags = JSON_THERE
static const struct json_field group_fields[] = {
	{ GROUP(name), .kind = &kind_text },
	{ GROUP(closed), .kind = &kind_truth,
	  .about = "True if the group is closed: it finishes as soon as all of its tasks have finished" },
	{ GROUP(ended), .kind = &kind_truth,
	  .about = "True if the group is closed and all of its tasks have finished" },
	{ GROUP(tasks), .kind = &kind_counts, .words = &summary_counts,
	  .about = "Task counts by state; removed tasks are included, tasks replaced by a retry are not" },
};
const struct json_shape api_group = { JSON_SHAPE("Group", group_fields, struct dtss_group), .tolerant = 1 };

struct groups {
	const struct dtss_group *groups;
	size_t count;
	const char *next;
};
static const struct json_field page_fields[] = {
	{ .name = "groups",
	  .kind = &kind_objects,
	  JSON_MANY(struct groups, groups, count),
	  .flags = JSON_THERE,
	  .of = &api_group },
	{ JSON_MEMBER(struct groups, next), .kind = &kind_text,
	  .about = "Present if there are more groups; pass it as the parameter after to get the next page" },
};
const struct json_shape api_group_page = { JSON_SHAPE("GroupPage", page_fields, struct groups), .tolerant = 1 };

struct page_query {
	const char *after;
	uint32_t limit;
	uint32_t order;
};
static const char *const orders[] = { [DTSS_ORDER_OLDEST] = "oldest", [DTSS_ORDER_NEWEST] = "newest" };
static const struct json_words order_words = { orders, DTSS_ORDER_OLDEST, DTSS_ORDER_NEWEST + 1 };
static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct page_query, order), .kind = &kind_word, .words = &order_words,
	  .about =
		  "newest: groups with unfinished tasks first, then by when the last task finished (default: oldest)" },
	{ JSON_MEMBER(struct page_query, after), .kind = &kind_text,
	  .about = "The value of next from the previous page" },
	{ JSON_MEMBER(struct page_query, limit), .kind = &kind_number, .min = 1, .max = DTSS_LIST_MAX,
	  .about = "Maximum number of groups to return (default: 1000)" },
};
const struct json_shape api_group_page_query = { JSON_SHAPE("GroupPageQuery", query_fields, struct page_query) };

static void one_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result == DTSS_E_NOT_FOUND)
		reply_error(x, DTSS_E_NOT_FOUND, "there is no group %s", x->segment);
	else if (answer->result != 0)
		reply_refusal(x, answer, NULL);
	else
		reply_object(x, MHD_HTTP_OK, &api_group, answer->u.groups.groups);
}

static void all_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct groups all = { answer->u.groups.groups, answer->u.groups.count, merged_answer(x).cursor };

	if (answer->u.groups.more && !all.next)
		all.next = all.groups[all.count - 1].name;
	reply_object(x, MHD_HTTP_OK, &api_group_page, &all);
}

void api_groups_list(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GROUPS };
	struct page_query query = { .limit = DTSS_LIST_MAX };

	if (exchange_query(x, &query) != 0)
		return;
	if (query.order == DTSS_ORDER_NEWEST)
		request.type = DTSS_REQUEST_RECENT_GROUPS;
	request.u.groups.after = query.after;
	request.u.groups.limit = query.limit;
	exchange_fetch(x, &request, all_answered);
}

void api_group_get(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GROUP, .u.group.name = x->segment };

	exchange_ask(x, &request, one_answered);
}

void api_group_close(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_GROUP, .u.group = { x->segment, 1 } };

	exchange_ask(x, &request, one_answered);
}
