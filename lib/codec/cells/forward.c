/* SPDX-License-Identifier: MIT */
#include "codec/answer.h"
#include "codec/fields.h"
#include "codec/forward.h"

/* The extension fields of requests and responses that concern cells. */

#define FIELDS_ORIGIN(X)                                                                                               \
	X(U64, version, 0)                                                                                             \
	X(U8, cell, DTSS_CELLS_MAX - 1)                                                                                \
	X(U8, flags, FORWARD_FLAGS)                                                                                    \
	X(KIND, hops, FORWARD_HOPS_MAX)

/* The queues and the users follow. */
#define FIELDS_PRINCIPAL(X)                                                                                            \
	X(TEXT, name, WIRE_TEXT_MAX)                                                                                   \
	X(U32, role, 0)                                                                                                \
	X(U64, task.v, 0)                                                                                              \
	X(U64, fence, 0)

#define FIELDS_INFO(X)                                                                                                 \
	X(NAME, name, FIELDS_TEXT_MAX)                                                                                 \
	X(NAME, queue, FIELDS_TEXT_MAX)                                                                                \
	X(NAME, group, DTSS_LABEL_VALUE_LEN_MAX)                                                                       \
	X(NAME, schedule, DTSS_LABEL_VALUE_LEN_MAX)                                                                    \
	X(NAME, owner, FIELDS_TEXT_MAX)                                                                                \
	X(NAME, worker, FIELDS_TEXT_MAX)                                                                               \
	X(U64, array, 0)

void forward_put_principal(struct wire_out *out, const struct dtss_principal *principal)
{
	const struct dtss_principal *from = principal;

	wire_put8(out, from != NULL);
	if (from == NULL)
		return;
	FIELDS_PRINCIPAL(FIELDS_PUT)
	wire_put32(out, (uint32_t)from->queue_count);
	parts_put_strings(out, from->queues, from->queue_count);
	wire_put32(out, (uint32_t)from->user_count);
	parts_put_strings(out, from->users, from->user_count);
}

const struct dtss_principal *forward_get_principal(struct pass *p)
{
	struct dtss_principal first, *principal, *to;

	if (!wire_in_range(&p->in, wire_get8(&p->in), 0, 1))
		return NULL;
	principal = pass_array(p, 1, sizeof *principal);
	to = principal != NULL ? principal : &first;
	to->size = sizeof *to;
	FIELDS_PRINCIPAL(FIELDS_GET)
	to->queue_count = pass_count(p, SIZE_MAX, sizeof(uint32_t));
	to->queues = pass_texts(p, to->queue_count, WIRE_TEXT_MAX);
	to->user_count = pass_count(p, SIZE_MAX, sizeof(uint32_t));
	to->users = pass_texts(p, to->user_count, WIRE_TEXT_MAX);
	return principal;
}

void forward_put_origin(struct wire_out *out, const struct dtss_request *r, const struct dtss_task_query *query,
			const struct request_origin *origin)
{
	const struct request_origin *from = origin;

	FIELDS_ORIGIN(FIELDS_PUT)
	wire_put_bytes(out, from->identity, sizeof from->identity);
	wire_put8(out, r->describe != 0);
	forward_put_principal(out, r->principal);
	wire_put8(out, query != NULL);
	if (query != NULL)
		query_put(out, query, REQUEST_NEWS_FORWARD);
}

void forward_get_origin(struct pass *p, struct dtss_request *r, struct dtss_task_query *query,
			struct request_origin *origin)
{
	struct request_origin *to = origin;
	const void *identity;

	FIELDS_ORIGIN(FIELDS_GET)
	identity = wire_get_bytes(&p->in, sizeof to->identity);
	if (identity != NULL)
		memcpy(to->identity, identity, sizeof to->identity);
	r->describe = wire_in_range(&p->in, wire_get8(&p->in), 0, r->type == DTSS_REQUEST_EVENTS);
	r->principal = forward_get_principal(p);
	if (wire_in_range(&p->in, wire_get8(&p->in), query != NULL, query != NULL) && query != NULL)
		query_get(p, query, REQUEST_NEWS_FORWARD);
}

uint32_t forward_answer_news(const struct answer_held *held)
{
	const struct dtss_answer_cells *cells = &held->cells;
	uint32_t news = 0;

	if (cells->missing_count > 0 || cells->cursor != NULL || cells->item_count > 0)
		news |= LINKS_NEWS_CELLS;
	if (held->has_zone)
		news |= LINKS_NEWS_ZONE;
	if (held->infos != NULL && held->answer.u.events.count > 0)
		news |= LINKS_NEWS_INFOS;
	return news;
}

void forward_put_answer_news(struct wire_out *out, const struct answer_held *held)
{
	const uint32_t news = forward_answer_news(held);

	if (news & LINKS_NEWS_CELLS) {
		wire_put32(out, (uint32_t)held->cells.missing_count);
		wire_put_bytes(out, held->cells.missing, held->cells.missing_count);
		wire_put_string(out, held->cells.cursor);
		wire_put32(out, (uint32_t)held->cells.item_count);
		wire_put_bytes(out, held->cells.items, held->cells.item_count);
	}
	if (news & LINKS_NEWS_INFOS)
		wire_put32(out, (uint32_t)held->answer.u.events.count);
	for (size_t i = 0; (news & LINKS_NEWS_INFOS) && i < held->answer.u.events.count; i++) {
		const struct dtss_event_info *from = &held->infos[i];

		FIELDS_INFO(FIELDS_PUT)
	}
	if (news & LINKS_NEWS_ZONE) {
		const struct dtss_schedule *schedule = held->answer.u.schedules.views->schedule;

		wire_put32(out, (uint32_t)schedule->zone_len);
		wire_put_bytes(out, schedule->zone_data, schedule->zone_len);
	}
}

static void forward_get_infos(struct pass *p, struct answer_held *held)
{
	const struct dtss_answer *a = &held->answer;
	const size_t count = a->type == DTSS_REQUEST_EVENTS && a->result >= 0 ? a->u.events.count : 0;
	struct dtss_event_info *infos = pass_array(p, count, sizeof *infos), first;

	p->in.failed |= wire_get32(&p->in) != count || count == 0;
	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_event_info *to = infos != NULL ? &infos[i] : &first;

		FIELDS_INFO(FIELDS_GET)
	}
	held->infos = infos;
}

static void forward_get_zone(struct pass *p, struct answer_held *held)
{
	const struct dtss_answer *a = &held->answer;
	const size_t len = pass_count(p, SIZE_MAX, 1);
	const void *data = wire_get_bytes(&p->in, len);

	p->in.failed |= len == 0 || a->type != DTSS_REQUEST_SCHEDULE || a->result < 0;
	held->has_zone = !p->in.failed && a->u.schedules.views != NULL && a->u.schedules.count > 0;
	if (held->has_zone) { /* The decoder still owns the schedule. */
		struct dtss_schedule *schedule = (struct dtss_schedule *)a->u.schedules.views->schedule;

		schedule->zone_data = data;
		schedule->zone_len = len;
	}
}

void forward_get_answer_news(struct pass *p, uint32_t news, struct answer_held *held)
{
	struct dtss_answer_cells *to = &held->cells;

	if (news & LINKS_NEWS_CELLS) {
		to->missing_count = pass_count(p, DTSS_CELLS_MAX, 1);
		to->missing = to->missing_count > 0 ? wire_get_bytes(&p->in, to->missing_count) : NULL;
		to->cursor = pass_text(p, DTSS_CELL_CURSOR_MAX);
		to->item_count = pass_count(p, SIZE_MAX, 1);
		to->items = to->item_count > 0 ? wire_get_bytes(&p->in, to->item_count) : NULL;
		p->in.failed |= to->missing_count == 0 && to->cursor == NULL && to->item_count == 0;
	}
	if (news & LINKS_NEWS_INFOS)
		forward_get_infos(p, held);
	if (news & LINKS_NEWS_ZONE)
		forward_get_zone(p, held);
}
