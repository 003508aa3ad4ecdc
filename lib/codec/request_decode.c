/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/request.h"
#include "codec/run_record.h"

struct request_held {
	struct dtss_request request; /* first */
	struct request_origin origin;
};

/* What stands behind a pointer, is in the block as an array of one. */
static void request_get_once(struct pass *p, const struct dtss_once **ret_once)
{
	struct dtss_once first, *once, *to = &first;

	if (!wire_in_range(&p->in, wire_get8(&p->in), 0, 1))
		return;
	once = pass_array(p, 1, sizeof *once);
	to = once != NULL ? once : to;
	to->size = sizeof *to;
	FIELDS_ONCE(FIELDS_GET)
	*ret_once = once;
}

/* The principal and the token exist only in the second pass, which fails if the request has none. */
static void request_get_acting(struct pass *p, struct dtss_request *r, uint32_t news)
{
	const char *actor = news & REQUEST_NEWS_ACTOR ? pass_name(p, DTSS_OWNER_LEN_MAX) : NULL;
	const char *owner = news & REQUEST_NEWS_TOKEN ? pass_name(p, WIRE_TEXT_MAX) : NULL;

	if (p->b.start == NULL)
		return;
	p->in.failed |= (actor != NULL && r->principal == NULL) || (owner != NULL && r->u.tokens->token == NULL);
	if (actor != NULL && !p->in.failed)
		((struct dtss_principal *)(uintptr_t)r->principal)->actor = actor;
	if (owner != NULL && !p->in.failed)
		((struct dtss_token *)(uintptr_t)r->u.tokens->token)->owner = owner;
}

static void request_get_news(struct pass *p, struct request_held *held)
{
	struct dtss_request *r = &held->request;
	const int has_query = r->type == DTSS_REQUEST_FIND || r->type == DTSS_REQUEST_MANY;
	const uint32_t news = wire_get_news(
		&p->in, REQUEST_NEWS_CELLS | REQUEST_NEWS_FORWARD | REQUEST_NEWS_WORKFLOW | REQUEST_NEWS_MARK |
				REQUEST_NEWS_ACTOR | (r->type == DTSS_REQUEST_TOKEN ? REQUEST_NEWS_TOKEN : 0) |
				(r->type == DTSS_REQUEST_RUNS ? REQUEST_NEWS_ALLOW : 0) |
				(r->type == DTSS_REQUEST_SUBMIT ? REQUEST_NEWS_FOLLOW_UP : 0) |
				(request_takes_submitter(r->type) ? REQUEST_NEWS_SUBMITTER : 0) |
				(r->type == DTSS_REQUEST_MANY ? REQUEST_NEWS_PRIORITY : 0) |
				(r->type == DTSS_REQUEST_RETRY ? REQUEST_NEWS_CHANGE : 0) |
				(has_query ? REQUEST_FILTER_NEWS | REQUEST_NEWS_KEY : 0));
	struct dtss_task_query first = { 0 }, *query = &first;

	if (has_query && p->b.start != NULL) /* The query exists only in the second pass. */
		query = (void *)(uintptr_t)(r->type == DTSS_REQUEST_FIND ? r->u.find : r->u.many->query);
	query_get(p, query, news & REQUEST_NEWS_OWNER);
	if (news & REQUEST_NEWS_CELLS) {
		r->cell_flags = wire_get8(&p->in);
		r->cell = wire_get8(&p->in);
		r->cursor = pass_text(p, DTSS_CELL_CURSOR_MAX);
		p->in.failed |= !request_has_cells(r);
	}
	if (news & REQUEST_NEWS_FORWARD)
		forward_get_origin(p, r, has_query ? query : NULL, &held->origin);
	else
		p->in.failed |= !request_is(r->type, REQUEST_LINK) || news & REQUEST_NEWS_CHANGE;
	query_get(p, query, news & REQUEST_NEWS_LABELS);
	if (news & REQUEST_NEWS_WORKFLOW)
		r->workflow = pass_workflow_description(p);
	if (news & REQUEST_NEWS_MARK)
		r->mark = pass_name(p, DTSS_LABEL_VALUE_LEN_MAX);
	r->reserved = news & REQUEST_NEWS_FOLLOW_UP ? REQUEST_FOLLOW_UP : 0;
	p->in.failed |= r->reserved != 0 && news & REQUEST_NEWS_FORWARD;
	if (news & REQUEST_NEWS_ALLOW) {
		const uint64_t allow = wire_get64(&p->in);

		p->in.failed |= allow == 0;
		if (r->u.runs != NULL) /* It exists only in the second pass. */
			((struct dtss_run_request *)(uintptr_t)r->u.runs)->allow = allow;
	}
	if (news & REQUEST_NEWS_PRIORITY) {
		const int32_t priority = (int32_t)wire_get32(&p->in);

		p->in.failed |= priority == 0;
		if (r->u.many != NULL) /* Likewise. */
			((struct dtss_many *)(uintptr_t)r->u.many)->priority = priority;
	}
	request_get_acting(p, r, news);
	if (news & REQUEST_NEWS_CHANGE)
		r->change = request_get_change(p);
	query_get(p, query, news & REQUEST_NEWS_KEY);
	p->in.failed |= news & REQUEST_NEWS_KEY && (query->key == NULL || news & REQUEST_NEWS_FORWARD);
	if (news & REQUEST_NEWS_SUBMITTER) {
		r->submitter.task.v = wire_get64(&p->in);
		r->submitter.fence = wire_get64(&p->in);
		const uint32_t flags = wire_get8(&p->in);

		p->in.failed |= flags > (REQUEST_SUBMITTER_DETACH | REQUEST_SUBMITTER_DURABLE);
		r->submitter.detach = (flags & REQUEST_SUBMITTER_DETACH) != 0;
		r->submitter.durable = (flags & REQUEST_SUBMITTER_DURABLE) != 0;
		r->submitter.step = pass_text(p, DTSS_NAME_LEN_MAX);
		p->in.failed |= !request_has_submitter(r);
	}
	query_get(p, query, news & QUERY_NEWS_ALL);
	p->in.failed |= (query_parts(query) & REQUEST_FILTER_NEWS) != (news & REQUEST_FILTER_NEWS);
}

static void request_get(struct pass *p, void *object)
{
	struct dtss_request *r = object;

	r->size = sizeof *r;
	r->token = wire_get64(&p->in);
	r->type = wire_get32(&p->in);
	r->actor = pass_text(p, DTSS_ACTOR_LEN_MAX);
	request_get_once(p, &r->once);
	if (request_encoding(r->type) != NULL)
		request_encoding(r->type)->get(p, r);
	else
		p->in.failed = 1; /* It belongs to a later release. */
	request_get_news(p, object);
}

int request_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_request **ret_request)
{
	struct request_held first;
	void *request = NULL;
	int error = pass_decode(data, len, WIRE_REQUEST, mem, request_get, &first, sizeof first, &request);

	if (error == DTSS_OK)
		*ret_request = request;
	return error;
}

const struct request_origin *request_origin(const struct dtss_request *decoded)
{
	const struct request_origin *origin = &((const struct request_held *)(const void *)decoded)->origin;

	return origin->hops > 0 ? origin : NULL;
}

void request_free(struct dtss_request *request, const struct dtss_mem *mem)
{
	block_free(request, mem);
}

uint64_t request_token(const void *data, size_t len, uint32_t *ret_type)
{
	struct wire_in in = wire_part(data, len);
	uint64_t token;

	(void)wire_take(&in, WIRE_HEADER);
	token = wire_get64(&in);
	*ret_type = wire_get32(&in);
	return in.failed ? 0 : token;
}
