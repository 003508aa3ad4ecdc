/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_share.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/lists/merged.h"

/* Reads the body into settings, which the request points to, and makes the request. */
static void ask_to_set(struct exchange *x, struct dtss_request *request, void *settings, uint64_t *fields,
		       answered_fn *answered)
{
	struct json_reader r = { 0 };
	json_t *body = json_read_text(&r, x->body ? x->body : "", x->body_len);
	int rc;

	rc = body ? json_read(&r, body, x->route->takes, settings) : -1;
	*fields = json_share_fields(body);
	if (rc == 0 && *fields == 0)
		rc = json_expected(&r, DTSS_E_INVALID, "at least one setting to change, such as concurrency or rate");
	*fields |= DTSS_SHARE_REMOVE; /* The reader rejects 0, and stores null as 0. */
	if (rc == 0)
		exchange_fetch(x, request, answered);
	else
		reply_problem(x, &r.problem);
	json_reader_fini(&r);
	json_decref(body);
}

/* ---- queues ---- */

static void queue_answered(struct exchange *x, const struct dtss_answer *answer)
{
	reply_object(x, MHD_HTTP_OK, &json_queue_view, answer->u.queue);
}

void api_queue_set(struct exchange *x)
{
	struct dtss_queue_settings settings = { .size = sizeof settings, .queue = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &settings };

	ask_to_set(x, &request, &settings, &settings.fields, queue_answered);
}

static void set_paused(struct exchange *x, uint64_t paused)
{
	const struct dtss_queue_settings settings = {
		.size = sizeof settings, .queue = x->segment, .fields = DTSS_SHARE_PAUSED, .paused = paused
	};
	struct dtss_request request = { .type = DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &settings };

	if (x->body_len == 0 || (x->body_len == 2 && memcmp(x->body, "{}", 2) == 0)) {
		exchange_fetch(x, &request, queue_answered);
		return;
	}
	reply_field(x, DTSS_E_INVALID, "body", "no body; to change settings, use POST /queues/{name}/set");
}

void api_queue_pause(struct exchange *x)
{
	set_paused(x, 1);
}

void api_queue_resume(struct exchange *x)
{
	set_paused(x, 0);
}

/* ---- keys ---- */

#define QUERY(json, member) .name = (json), .kind = &kind_text, JSON_AT(struct dtss_limit_query, member)
static const struct json_field query_fields[] = {
	{ QUERY("key", key), .about = "Return only the keys of this name" },
	{ QUERY("owner", owner), .about = "Return only the keys of this owner, and shared keys" },
	{ QUERY("after", after_key), .about = "The member next of the previous page" },
	{ QUERY("after_owner", after_owner), .about = "The member next_owner of the previous page" },
	{ JSON_MEMBER(struct dtss_limit_query, limit), .kind = &kind_number, .min = 1, .max = DTSS_LIST_MAX,
	  .about = "Maximum number of keys to return (default: 1000)" },
};
const struct json_shape api_limit_query = { JSON_SHAPE("LimitPageQuery", query_fields, struct dtss_limit_query) };

struct page {
	const struct dtss_limit_view *const *limits;
	size_t count;
	const char *next;
	const char *next_owner;
	struct merged_warnings warnings;
};
static const struct json_field page_fields[] = {
	{ .name = "limits",
	  .kind = &kind_objects,
	  JSON_MANY(struct page, limits, count),
	  .flags = JSON_THERE | JSON_POINTERS,
	  .of = &json_limit_view },
	{ JSON_MEMBER(struct page, next), .kind = &kind_text,
	  .about = "Present if there are more keys; pass it as the parameter after to get the next page" },
	{ JSON_MEMBER(struct page, next_owner), .kind = &kind_text,
	  .about = "If present, pass it as the parameter after_owner" },
	MERGED_WARNINGS_FIELD(struct page),
};
const struct json_shape api_limit_page = { JSON_SHAPE("LimitPage", page_fields, struct page), .tolerant = 1 };

static void limits_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct page page = { .limits = answer->u.limits.views, .count = answer->u.limits.count };

	if (answer->u.limits.more) {
		page.next = page.limits[page.count - 1]->key;
		page.next_owner = page.limits[page.count - 1]->owner;
	}
	if (merged_warnings(x, answer, &page.warnings) == 0)
		reply_object(x, MHD_HTTP_OK, &api_limit_page, &page);
	free((void *)page.warnings.texts);
}

void api_limits_list(struct exchange *x)
{
	struct dtss_limit_query query = { .size = sizeof query };
	struct dtss_request request = { .type = DTSS_REQUEST_LIMITS, .u.limit_query = &query };

	if (exchange_query(x, &query) == 0)
		exchange_fetch(x, &request, limits_answered);
}

void api_limit_set(struct exchange *x)
{
	struct dtss_limit_settings settings = { .size = sizeof settings, .key = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_LIMIT_SET, .u.limit_settings = &settings };

	ask_to_set(x, &request, &settings, &settings.fields, limits_answered);
}

/* ---- GET /tasks/{id}/wait-check ---- */

#define WAIT_NUMBER(member, text)                                                                                      \
	{                                                                                                              \
		.name = #member, JSON_AT(struct dtss_request, u.wait_check.member), .kind = &kind_number,              \
		.flags = JSON_REQUIRED, .min = 1, .max = JSON_INTEGER_MAX, .about = (text)                             \
	}
static const struct json_field wait_query_fields[] = {
	WAIT_NUMBER(waiter, "ID of the running task that wants to wait"),
	WAIT_NUMBER(fence, "Fencing token of that task's attempt"),
};
const struct json_shape api_wait_query = { JSON_SHAPE("WaitQuery", wait_query_fields, struct dtss_request) };

static const struct json_field wait_verdict_fields[] = {
	{ .name = "conflict",
	  JSON_AT(struct dtss_answer, u.wait_check.conflict),
	  .kind = &kind_text,
	  .about = "Why the wait could deadlock; absent if it cannot" },
	{ .name = "limited",
	  JSON_AT(struct dtss_answer, u.wait_check.limited),
	  .kind = &kind_truth,
	  .flags = JSON_ALWAYS,
	  .about = "False if no limit applies to the attempt, so that no other wait conflicts either" },
};
const struct json_shape api_wait_verdict = { JSON_SHAPE("WaitVerdict", wait_verdict_fields, struct dtss_answer),
					     .tolerant = 1 };

static void wait_answered(struct exchange *x, const struct dtss_answer *answer)
{
	char what[32];

	(void)snprintf(what, sizeof what, "task %.20s", x->segment);
	if (answer->result == 0)
		reply_object(x, MHD_HTTP_OK, &api_wait_verdict, answer);
	else
		reply_refusal(x, answer, what);
}

void api_wait_check(struct exchange *x)
{
	struct dtss_request request = { .type = DTSS_REQUEST_WAIT_CHECK };

	if (exchange_query(x, &request) == 0 && exchange_task(x, &request.u.wait_check.task) == 0)
		exchange_ask(x, &request, wait_answered);
}
