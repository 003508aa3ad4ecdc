/* SPDX-License-Identifier: MIT */
#include "base/check.h"
#include "codec/actor.h"
#include "codec/body/body.h"
#include "codec/request.h"
#include "codec/run_record.h"

static void request_put_once(struct wire_out *out, const struct dtss_once *once)
{
	struct dtss_once known, *from = &known;
	int error;

	wire_put8(out, once != NULL);
	if (once == NULL)
		return;
	error = size_import(&known, sizeof known, once);
	DTSS_ASSERT(error == DTSS_OK);
	FIELDS_ONCE(FIELDS_PUT)
}

static void request_put_news(struct wire_out *out, const struct dtss_request *r, const struct request_origin *origin)
{
	struct dtss_workflow workflow;
	struct dtss_task_query query;
	struct dtss_run_request runs;
	struct dtss_many many;
	const int has_priority = r->type == DTSS_REQUEST_MANY && size_import(&many, sizeof many, r->u.many) == 0 &&
				 many.priority != 0;
	const int has_query = request_task_query(r, &query);
	const uint32_t filters = (uint32_t)query_parts(&query) & REQUEST_FILTER_NEWS;
	const uint32_t key = origin == NULL && query.key != NULL ? REQUEST_NEWS_KEY : 0;
	const int has_allow = r->type == DTSS_REQUEST_RUNS && size_import(&runs, sizeof runs, r->u.runs) == 0 &&
			      runs.allow != 0;
	const int follows = r->type == DTSS_REQUEST_SUBMIT && r->reserved == REQUEST_FOLLOW_UP && origin == NULL;
	const char *actor = origin != NULL ? principal_actor(r->principal) : NULL;
	const char *owner = r->type == DTSS_REQUEST_TOKEN ? token_owner(r->u.tokens->token) : NULL;

	wire_put_news(out, WIRE_NEWS_KIND | filters | key | (request_has_cells(r) ? REQUEST_NEWS_CELLS : 0) |
				   (origin != NULL ? REQUEST_NEWS_FORWARD : 0) |
				   (r->workflow != NULL ? REQUEST_NEWS_WORKFLOW : 0) |
				   (r->mark != NULL ? REQUEST_NEWS_MARK : 0) | (has_allow ? REQUEST_NEWS_ALLOW : 0) |
				   (follows ? REQUEST_NEWS_FOLLOW_UP : 0) | (has_priority ? REQUEST_NEWS_PRIORITY : 0) |
				   (actor != NULL ? REQUEST_NEWS_ACTOR : 0) | (owner != NULL ? REQUEST_NEWS_TOKEN : 0) |
				   (r->change != NULL ? REQUEST_NEWS_CHANGE : 0) |
				   (request_has_submitter(r) ? REQUEST_NEWS_SUBMITTER : 0));
	query_put(out, &query, filters & REQUEST_NEWS_OWNER);
	if (request_has_cells(r)) {
		wire_put8(out, r->cell_flags);
		wire_put8(out, r->cell);
		wire_put_string(out, r->cursor);
	}
	if (origin != NULL)
		forward_put_origin(out, r, has_query ? &query : NULL, origin);
	query_put(out, &query, filters & REQUEST_NEWS_LABELS);
	if (r->workflow != NULL && workflow_import(&workflow, r->workflow, NULL) == DTSS_OK)
		workflow_put(out, &workflow);
	if (r->mark != NULL)
		wire_put_string(out, r->mark);
	if (has_allow)
		wire_put64(out, runs.allow);
	if (has_priority)
		wire_put32(out, (uint32_t)many.priority);
	if (actor != NULL)
		wire_put_string(out, actor);
	if (owner != NULL)
		wire_put_string(out, owner);
	if (r->change != NULL)
		request_put_change(out, r->change);
	query_put(out, &query, key);
	if (request_has_submitter(r)) {
		wire_put64(out, r->submitter.task.v);
		wire_put64(out, r->submitter.fence);
		wire_put8(out, (r->submitter.detach ? REQUEST_SUBMITTER_DETACH : 0) |
				       (r->submitter.durable ? REQUEST_SUBMITTER_DURABLE : 0));
		wire_put_string(out, r->submitter.step);
	}
	query_put(out, &query, filters & QUERY_NEWS_ALL);
}

size_t request_encode(const struct dtss_request *request, void *buf, size_t cap)
{
	return request_encode_forwarded(request, NULL, buf, cap);
}

size_t request_encode_forwarded(const struct dtss_request *request, const struct request_origin *origin, void *buf,
				size_t cap)
{
	struct dtss_request r;
	struct wire_out out;
	int error = size_import(&r, sizeof r, request);

	DTSS_ASSERT(error == DTSS_OK);
	wire_begin(&out, buf, cap, WIRE_REQUEST, 0);
	wire_put64(&out, r.token);
	wire_put32(&out, r.type);
	wire_put_string(&out, r.actor);
	request_put_once(&out, r.once);
	request_encoding(r.type)->put(&out, &r);
	request_put_news(&out, &r, origin);
	return wire_end(&out);
}
