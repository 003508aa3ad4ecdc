/* SPDX-License-Identifier: MIT */
#include "codec/cell_map.h"
#include "codec/fields.h"
#include "codec/parts.h"
#include "codec/request.h"
#include "codec/spec.h"
#include "base/check.h"
#include "base/size.h"
#include "codec/schedule_record.h"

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

/* The array has the size of the program's own specifications. */
static void request_put_specs(struct wire_out *out, const struct dtss_task_spec *specs, size_t count)
{
	size_t i;

	wire_put32(out, (uint32_t)count);
	for (i = 0; i < count; i++)
		spec_put(out, (const void *)((const char *)specs + i * specs->size));
}

static void request_put_append(struct wire_out *out, dtss_task_id task, const struct dtss_log_chunk *chunk)
{
	wire_put64(out, task.v);
	wire_put64(out, chunk->fence);
	wire_put32(out, chunk->stream);
	wire_put64(out, chunk->offset);
	wire_put32(out, (uint32_t)chunk->len);
	wire_put_bytes(out, chunk->data, chunk->len);
}

static void request_put_read(struct wire_out *out, const struct dtss_request *r)
{
	wire_put64(out, r->u.log_read.task.v);
	wire_put32(out, r->u.log_read.attempt);
	wire_put32(out, r->u.log_read.chunk.stream);
	wire_put64(out, r->u.log_read.chunk.offset);
	wire_put32(out, (uint32_t)r->u.log_read.chunk.len);
}

static void request_put_list(struct wire_out *out, const struct dtss_task_filter *from)
{
	FIELDS_FILTER(FIELDS_PUT)
}

static void request_put_query(struct wire_out *out, const struct dtss_task_query *query)
{
	struct dtss_task_query known, *from = &known;
	int error = size_import(&known, sizeof known, query);

	DTSS_ASSERT(error == DTSS_OK);
	FIELDS_QUERY(FIELDS_PUT)
}

static void request_put_many(struct wire_out *out, const struct dtss_many *many)
{
	struct dtss_many known, *from = &known;
	int error = size_import(&known, sizeof known, many);

	DTSS_ASSERT(error == DTSS_OK);
	FIELDS_MANY(FIELDS_PUT)
	request_put_query(out, known.query);
}

/* As an agent would send it, without reports, and for no store. */
static void request_put_heartbeat(struct wire_out *out, const struct dtss_heartbeat *heartbeat)
{
	struct dtss_message message;
	size_t cap;
	uint8_t *room = wire_rest(out, &cap);
	int error;

	memset(&message, 0, sizeof message);
	message.size = sizeof message;
	message.type = DTSS_MESSAGE_HEARTBEAT;
	error = size_import(&message.u.heartbeat.heartbeat, sizeof message.u.heartbeat.heartbeat, heartbeat);
	DTSS_ASSERT(error == DTSS_OK);
	out->len += dtss_message_encode(&message, room, cap);
}

static void request_put_schedule(struct wire_out *out, const struct dtss_schedule_request *request)
{
	struct dtss_schedule_request known, *from = &known;
	struct dtss_problem problem;
	struct dtss_schedule def;
	size_t cap;
	uint8_t *room;
	int error = size_import(&known, sizeof known, request);

	DTSS_ASSERT(error == DTSS_OK);
	FIELDS_SCHEDULE_REQUEST(FIELDS_PUT)
	wire_put8(out, known.schedule != NULL);
	if (known.schedule == NULL)
		return;
	error = plan_import(&def, known.schedule, &problem);
	DTSS_ASSERT(error == DTSS_OK);
	room = wire_rest(out, &cap);
	out->len += plan_encode(&def, room, cap);
}

static void request_put(struct wire_out *out, const struct dtss_request *r)
{
	switch (r->type) {
	case DTSS_REQUEST_SUBMIT:
		request_put_specs(out, r->u.submit.specs, r->u.submit.count);
		break;
	case DTSS_REQUEST_CANCEL:
	case DTSS_REQUEST_RETRY:
	case DTSS_REQUEST_HOLD:
	case DTSS_REQUEST_RELEASE:
	case DTSS_REQUEST_GET:
	case DTSS_REQUEST_EXPLAIN:
	case DTSS_REQUEST_REMOVE:
	case DTSS_REQUEST_ETA:
		wire_put64(out, r->u.task.v);
		break;
	case DTSS_REQUEST_LIST:
		request_put_list(out, &r->u.list);
		break;
	case DTSS_REQUEST_FIND:
		request_put_query(out, r->u.find);
		break;
	case DTSS_REQUEST_MANY:
		request_put_many(out, r->u.many);
		break;
	case DTSS_REQUEST_HEARTBEAT:
		request_put_heartbeat(out, r->u.heartbeat);
		break;
	case DTSS_REQUEST_PLACE:
		wire_put32(out, (uint32_t)r->u.place.tag_count);
		parts_put_strings(out, r->u.place.tags, r->u.place.tag_count);
		break;
	case DTSS_REQUEST_DRAIN:
	case DTSS_REQUEST_CORDON:
	case DTSS_REQUEST_UNCORDON:
	case DTSS_REQUEST_FORGET:
		wire_put_string(out, r->u.worker);
		break;
	case DTSS_REQUEST_WORKERS:
	case DTSS_REQUEST_STATS:
		break;
	case DTSS_REQUEST_LOG_APPEND:
		request_put_append(out, r->u.log_append.task, &r->u.log_append.chunk);
		break;
	case DTSS_REQUEST_LOG_READ:
		request_put_read(out, r);
		break;
	case DTSS_REQUEST_EVENTS:
		wire_put64(out, r->u.events.after);
		wire_put32(out, r->u.events.limit);
		break;
	case DTSS_REQUEST_CELLS:
		cell_put_request(out, r->u.cells);
		break;
	case DTSS_REQUEST_GROUP:
		wire_put_string(out, r->u.group.name);
		wire_put8(out, r->u.group.close != 0);
		break;
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_RECENT_GROUPS:
		wire_put_string(out, r->u.groups.after);
		wire_put32(out, (uint32_t)r->u.groups.limit);
		break;
	case DTSS_REQUEST_SCHEDULE:
		request_put_schedule(out, r->u.schedule);
		break;
	default:
		forward_put_request(out, r);
	}
}

static void request_put_news(struct wire_out *out, const struct dtss_request *r, const struct request_origin *origin)
{
	const struct dtss_task_query *theirs = r->type == DTSS_REQUEST_FIND ? r->u.find : NULL;
	struct dtss_task_query query = { 0 };
	struct dtss_many many;

	if (r->type == DTSS_REQUEST_MANY && size_import(&many, sizeof many, r->u.many) == DTSS_OK)
		theirs = many.query;
	if (theirs != NULL)
		(void)size_import(&query, sizeof query, theirs); /* It has been checked. */
	wire_put_news(out, WIRE_NEWS_KIND | (query.owner != NULL ? REQUEST_NEWS_OWNER : 0) |
				   (request_has_cells(r) ? REQUEST_NEWS_CELLS : 0) |
				   (origin != NULL ? REQUEST_NEWS_FORWARD : 0) |
				   (query.label_count > 0 ? REQUEST_NEWS_LABELS : 0));
	if (query.owner != NULL)
		wire_put_string(out, query.owner);
	if (request_has_cells(r)) {
		wire_put8(out, r->cell_flags);
		wire_put8(out, r->cell);
		wire_put_string(out, r->cursor);
	}
	if (origin != NULL)
		forward_put_origin(out, r, theirs != NULL ? &query : NULL, origin);
	if (query.label_count > 0)
		wire_put32(out, (uint32_t)query.label_count);
	for (size_t i = 0; i < query.label_count; i++) {
		wire_put_string(out, query.labels[i].name);
		wire_put_string(out, query.labels[i].value);
	}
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
	if (share_is_request(r.type))
		share_put_request(&out, &r);
	else
		request_put(&out, &r);
	request_put_news(&out, &r, origin);
	return wire_end(&out);
}
