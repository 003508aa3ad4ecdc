/* SPDX-License-Identifier: MIT */
#include "codec/cell_map.h"
#include "codec/fields.h"
#include "codec/request.h"
#include "codec/spec.h"

#define REQUEST_SPEC_BYTES SPEC_STRINGS_AT /* that a specification takes, at least */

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

static void request_get_specs(struct pass *p, struct dtss_request *r)
{
	size_t count = pass_count(p, DTSS_SUBMIT_MANY_MAX, REQUEST_SPEC_BYTES), i;
	struct dtss_task_spec *specs = pass_array(p, count, sizeof *specs), first;

	for (i = 0; i < count && !p->in.failed; i++)
		pass_spec(p, specs != NULL ? &specs[i] : &first, 0);
	r->u.submit.specs = specs;
	r->u.submit.count = count;
}

static void request_get_append(struct pass *p, dtss_task_id *task, struct dtss_log_chunk *chunk)
{
	task->v = wire_get64(&p->in);
	chunk->fence = wire_get64(&p->in);
	chunk->stream = wire_get32(&p->in);
	chunk->offset = wire_get64(&p->in);
	chunk->len = pass_count(p, DTSS_LOG_CHUNK_MAX, 1);
	chunk->data = wire_get_bytes(&p->in, chunk->len);
}

static void request_get_read(struct pass *p, struct dtss_request *r)
{
	r->u.log_read.task.v = wire_get64(&p->in);
	r->u.log_read.attempt = wire_get32(&p->in);
	r->u.log_read.chunk.stream = wire_get32(&p->in);
	r->u.log_read.chunk.offset = wire_get64(&p->in);
	r->u.log_read.chunk.len = wire_get32(&p->in);
}

static void request_get_list(struct pass *p, struct dtss_task_filter *to)
{
	FIELDS_FILTER(FIELDS_GET)
}

static const struct dtss_task_query *request_get_query(struct pass *p)
{
	struct dtss_task_query *query = pass_array(p, 1, sizeof *query), first, *to = query != NULL ? query : &first;

	to->size = sizeof *to;
	FIELDS_QUERY(FIELDS_GET)
	return query;
}

static const struct dtss_many *request_get_many(struct pass *p)
{
	struct dtss_many *many = pass_array(p, 1, sizeof *many), first, *to = many != NULL ? many : &first;

	to->size = sizeof *to;
	FIELDS_MANY(FIELDS_GET)
	to->query = request_get_query(p);
	return many;
}

static const struct dtss_schedule_request *request_get_schedule(struct pass *p)
{
	struct dtss_schedule_request *request = pass_array(p, 1, sizeof *request), first;
	struct dtss_schedule_request *to = request != NULL ? request : &first;

	to->size = sizeof *to;
	FIELDS_SCHEDULE_REQUEST(FIELDS_GET)
	to->schedule = wire_in_range(&p->in, wire_get8(&p->in), 0, 1) ? pass_schedule(p, 0) : NULL;
	return request;
}

static void request_get_type(struct pass *p, struct dtss_request *r)
{
	switch (r->type) {
	case DTSS_REQUEST_SUBMIT:
		request_get_specs(p, r);
		break;
	case DTSS_REQUEST_CANCEL:
	case DTSS_REQUEST_RETRY:
	case DTSS_REQUEST_HOLD:
	case DTSS_REQUEST_RELEASE:
	case DTSS_REQUEST_GET:
	case DTSS_REQUEST_EXPLAIN:
	case DTSS_REQUEST_REMOVE:
	case DTSS_REQUEST_ETA:
		r->u.task.v = wire_get64(&p->in);
		break;
	case DTSS_REQUEST_LIST:
		request_get_list(p, &r->u.list);
		break;
	case DTSS_REQUEST_FIND:
		r->u.find = request_get_query(p);
		break;
	case DTSS_REQUEST_MANY:
		r->u.many = request_get_many(p);
		break;
	case DTSS_REQUEST_HEARTBEAT:
		r->u.heartbeat = pass_heartbeat(p);
		break;
	case DTSS_REQUEST_PLACE:
		r->u.place.tag_count = pass_count(p, DTSS_TASK_TAGS_MAX, sizeof(uint32_t));
		r->u.place.tags = pass_texts(p, r->u.place.tag_count, DTSS_TAG_LEN_MAX);
		break;
	case DTSS_REQUEST_DRAIN:
	case DTSS_REQUEST_CORDON:
	case DTSS_REQUEST_UNCORDON:
	case DTSS_REQUEST_FORGET:
		r->u.worker = pass_text(p, DTSS_NAME_LEN_MAX);
		break;
	case DTSS_REQUEST_WORKERS:
	case DTSS_REQUEST_STATS:
		break;
	case DTSS_REQUEST_LOG_APPEND:
		request_get_append(p, &r->u.log_append.task, &r->u.log_append.chunk);
		break;
	case DTSS_REQUEST_LOG_READ:
		request_get_read(p, r);
		break;
	case DTSS_REQUEST_EVENTS:
		r->u.events.after = wire_get64(&p->in);
		r->u.events.limit = wire_get32(&p->in);
		break;
	case DTSS_REQUEST_SCHEDULE:
		r->u.schedule = request_get_schedule(p);
		break;
	case DTSS_REQUEST_CELLS:
		r->u.cells = cell_get_request(p);
		break;
	case DTSS_REQUEST_GROUP:
		r->u.group.name = pass_text(p, DTSS_NAME_LEN_MAX);
		r->u.group.close = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
		break;
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_RECENT_GROUPS:
		r->u.groups.after = pass_text(p, DTSS_NAME_LEN_MAX);
		r->u.groups.limit = wire_get32(&p->in);
		break;
	default:
		forward_get_request(p, r);
	}
}

static void request_get_labels(struct pass *p, struct dtss_task_query *query)
{
	struct dtss_pair *labels, label;

	query->label_count = pass_count(p, DTSS_LABELS_MAX, 2 * sizeof(uint32_t));
	query->labels = labels = pass_array(p, query->label_count, sizeof *labels);
	p->in.failed |= query->label_count == 0;
	for (size_t i = 0; i < query->label_count; i++) {
		label.name = pass_name(p, WIRE_TEXT_MAX);
		label.value = pass_text(p, WIRE_TEXT_MAX);
		if (labels != NULL)
			labels[i] = label;
	}
}

static void request_get_news(struct pass *p, struct request_held *held)
{
	struct dtss_request *r = &held->request;
	const int has_query = r->type == DTSS_REQUEST_FIND || r->type == DTSS_REQUEST_MANY;
	const uint32_t news = wire_get_news(&p->in, REQUEST_NEWS_CELLS | REQUEST_NEWS_FORWARD |
							    (has_query ? REQUEST_NEWS_OWNER | REQUEST_NEWS_LABELS : 0));
	struct dtss_task_query first, *query = &first;

	if (has_query && p->b.start != NULL) /* The query exists only in the second pass. */
		query = (void *)(uintptr_t)(r->type == DTSS_REQUEST_FIND ? r->u.find : r->u.many->query);
	if (news & REQUEST_NEWS_OWNER)
		query->owner = pass_name(p, DTSS_OWNER_LEN_MAX);
	if (news & REQUEST_NEWS_CELLS) {
		r->cell_flags = wire_get8(&p->in);
		r->cell = wire_get8(&p->in);
		r->cursor = pass_text(p, DTSS_CELL_CURSOR_MAX);
		p->in.failed |= !request_has_cells(r);
	}
	if (news & REQUEST_NEWS_FORWARD)
		forward_get_origin(p, r, has_query ? query : NULL, &held->origin);
	else
		p->in.failed |= !request_has_encoding(r->type);
	if (news & REQUEST_NEWS_LABELS)
		request_get_labels(p, query);
}

static void request_get(struct pass *p, void *object)
{
	struct dtss_request *r = object;

	r->size = sizeof *r;
	r->token = wire_get64(&p->in);
	r->type = wire_get32(&p->in);
	r->actor = pass_text(p, DTSS_ACTOR_LEN_MAX);
	request_get_once(p, &r->once);
	if (share_is_request(r->type))
		share_get_request(p, r);
	else
		request_get_type(p, r);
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
