/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/parts.h"
#include "codec/record.h"

/* The requests for logs, emitted values and events. */

#define LOG_FIELDS_VALUES_READ(X)                                                                                      \
	X(U64, task.v, 0)                                                                                              \
	X(U32, attempt, 0)                                                                                             \
	X(U64, offset, 0)                                                                                              \
	X(U32, wait_ms, 0)

/* The data follows. */
#define LOG_FIELDS_VALUES_PAGE(X)                                                                                      \
	X(U32, attempt, 0)                                                                                             \
	X(U64, offset, 0)                                                                                              \
	X(U8, has_restarted, 1)                                                                                        \
	X(U8, has_ended, 1)                                                                                            \
	X(KIND, state, DTSS_TASK_STATES - 1)

int request_check_log_append(const struct dtss_request *r, struct dtss_problem *ret)
{
	if (r->u.log_append.chunk.data == NULL && r->u.log_append.chunk.len > 0)
		return problem_say(ret, DTSS_E_INVALID, "data", "a non-NULL pointer to the data to append", 0);
	return DTSS_OK;
}

void request_put_log_append(struct wire_out *out, const struct dtss_request *r)
{
	const struct dtss_log_chunk *chunk = &r->u.log_append.chunk;

	wire_put64(out, r->u.log_append.task.v);
	wire_put64(out, chunk->fence);
	wire_put32(out, chunk->stream);
	wire_put64(out, chunk->offset);
	wire_put32(out, (uint32_t)chunk->len);
	wire_put_bytes(out, chunk->data, chunk->len);
}

/* The node explains a result or a chunk of steps that is too long. */
static size_t log_append_len_max(uint32_t stream)
{
	return stream == DTSS_LOG_RESULT || stream == DTSS_LOG_STEPS ? SIZE_MAX : DTSS_LOG_CHUNK_MAX;
}

void request_get_log_append(struct pass *p, struct dtss_request *r)
{
	struct dtss_log_chunk *chunk = &r->u.log_append.chunk;

	r->u.log_append.task.v = wire_get64(&p->in);
	chunk->fence = wire_get64(&p->in);
	chunk->stream = wire_get32(&p->in);
	chunk->offset = wire_get64(&p->in);
	chunk->len = pass_count(p, log_append_len_max(chunk->stream), 1);
	chunk->data = wire_get_bytes(&p->in, chunk->len);
}

void request_put_log_read(struct wire_out *out, const struct dtss_request *r)
{
	wire_put64(out, r->u.log_read.task.v);
	wire_put32(out, r->u.log_read.attempt);
	wire_put32(out, r->u.log_read.chunk.stream);
	wire_put64(out, r->u.log_read.chunk.offset);
	wire_put32(out, (uint32_t)r->u.log_read.chunk.len);
}

void request_get_log_read(struct pass *p, struct dtss_request *r)
{
	r->u.log_read.task.v = wire_get64(&p->in);
	r->u.log_read.attempt = wire_get32(&p->in);
	r->u.log_read.chunk.stream = wire_get32(&p->in);
	r->u.log_read.chunk.offset = wire_get64(&p->in);
	r->u.log_read.chunk.len = wire_get32(&p->in);
}

void answer_put_log(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put64(out, a->u.log.offset);
	wire_put32(out, a->u.log.attempt);
	wire_put8(out, a->u.log.ended);
	wire_put32(out, (uint32_t)a->u.log.len);
	wire_put_bytes(out, a->u.log.data, a->u.log.len);
}

void answer_get_log(struct pass *p, struct dtss_answer *a)
{
	a->u.log.offset = wire_get64(&p->in);
	a->u.log.attempt = wire_get32(&p->in);
	a->u.log.ended = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
	a->u.log.len = pass_count(p, SIZE_MAX, 1);
	a->u.log.data = wire_get_bytes(&p->in, a->u.log.len);
}

int request_check_values(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_values_read read;

	if (r->u.values == NULL || size_import(&read, sizeof read, r->u.values) < 0)
		return problem_say(ret, DTSS_E_INVALID, "values", BODY_KNOWN_SIZE, 0);
	return DTSS_OK;
}

void request_put_values(struct wire_out *out, const struct dtss_request *r)
{
	struct dtss_values_read read;
	const struct dtss_values_read *from = &read;

	(void)size_import(&read, sizeof read, r->u.values);
	LOG_FIELDS_VALUES_READ(FIELDS_PUT)
}

void request_get_values(struct pass *p, struct dtss_request *r)
{
	struct dtss_values_read *read = pass_array(p, 1, sizeof *read), first;
	struct dtss_values_read *to = read != NULL ? read : &first;

	to->size = sizeof *to;
	LOG_FIELDS_VALUES_READ(FIELDS_GET)
	r->u.values = read;
}

void answer_put_values(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_values_page *from = a->u.values;

	LOG_FIELDS_VALUES_PAGE(FIELDS_PUT)
	wire_put32(out, (uint32_t)from->len);
	wire_put_bytes(out, from->data, from->len);
}

void answer_get_values(struct pass *p, struct dtss_answer *a)
{
	struct dtss_values_page *page = pass_array(p, 1, sizeof *page), first;
	struct dtss_values_page *to = page != NULL ? page : &first;

	to->size = sizeof *to;
	LOG_FIELDS_VALUES_PAGE(FIELDS_GET)
	to->len = pass_count(p, DTSS_LOG_CHUNK_MAX, 1);
	to->data = (const char *)wire_get_bytes(&p->in, to->len);
	a->u.values = page;
}

void request_put_events(struct wire_out *out, const struct dtss_request *r)
{
	wire_put64(out, r->u.events.after);
	wire_put32(out, r->u.events.limit);
}

void request_get_events(struct pass *p, struct dtss_request *r)
{
	r->u.events.after = wire_get64(&p->in);
	r->u.events.limit = wire_get32(&p->in);
}

/* As in a batch: the names, each once while it stands in a row, and for each event which of them. */
void answer_put_events(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_event *events = a->u.events.events;
	const char *const *actors = a->u.events.actors, *last = NULL;
	size_t i, count = 0, names_at = out->len;
	uint32_t names = 0;

	wire_put32(out, 0);
	for (i = 0; i < a->u.events.count; i++) {
		if (actors[i] == NULL || actors[i] == last)
			continue;
		last = actors[i];
		wire_put_string(out, last);
		names++;
	}
	answer_set32(out, names_at, names);
	wire_put32(out, (uint32_t)a->u.events.count);
	for (i = 0, last = NULL; i < a->u.events.count; i++) {
		count += actors[i] != NULL && actors[i] != last;
		last = actors[i] != NULL ? actors[i] : last;
		batch_put_event(out, &events[i]);
		wire_put32(out, actors[i] != NULL ? (uint32_t)count : 0);
	}
	wire_put64(out, a->u.events.last);
}

void answer_get_events(struct pass *p, struct dtss_answer *a)
{
	size_t name_count = pass_count(p, DTSS_EVENTS_MAX, PARTS_STRING_MIN), count, i;
	const char *const *names = pass_texts(p, name_count, DTSS_ACTOR_LEN_MAX);
	struct dtss_event *events, first;
	const char **actors;
	uint32_t actor;

	count = pass_count(p, DTSS_EVENTS_MAX, BATCH_EVENT_BYTES + 4);
	events = pass_array(p, count, sizeof *events);
	actors = pass_array(p, count, sizeof *actors);
	for (i = 0; i < count && !p->in.failed; i++) {
		batch_get_event(&p->in, events != NULL ? &events[i] : &first);
		actor = wire_in_range(&p->in, wire_get32(&p->in), 0, (uint32_t)name_count);
		if (actors != NULL && actor > 0 && !p->in.failed)
			actors[i] = names[actor - 1];
	}
	a->u.events.events = events;
	a->u.events.actors = actors;
	a->u.events.count = count;
	a->u.events.last = wire_get64(&p->in);
}
