/* SPDX-License-Identifier: MIT */
#include "codec/share.h"
#include "base/size.h"
#include "codec/fields.h"
#include "codec/problem.h"

/* The lists of fields follow the rules of fields.h. */
#define FIELDS_LIMITS(X)                                                                                               \
	X(U64, concurrency, 0)                                                                                         \
	X(U64, rate_count, 0)                                                                                          \
	X(U64, rate_period_ms, 0)                                                                                      \
	X(U64, rate_burst, 0)

#define FIELDS_QUEUE_SETTINGS(X)                                                                                       \
	X(TEXT, queue, DTSS_NAME_LEN_MAX)                                                                              \
	X(U64, fields, 0)                                                                                              \
	X(U64, paused, 0)                                                                                              \
	FIELDS_LIMITS(X)                                                                                               \
	X(U64, max_waiting, 0)                                                                                         \
	X(U64, weight, 0)

#define FIELDS_QUEUE_VIEW(X)                                                                                           \
	X(NAME, queue, DTSS_NAME_LEN_MAX)                                                                              \
	X(U8, paused, 1)                                                                                               \
	FIELDS_LIMITS(X)                                                                                               \
	X(U64, max_waiting, 0)                                                                                         \
	X(U64, weight, 0)                                                                                              \
	X(U64, waiting, 0)                                                                                             \
	X(U64, ready, 0)                                                                                               \
	X(U64, running, 0)

#define FIELDS_LIMIT_SETTINGS(X)                                                                                       \
	X(TEXT, key, DTSS_NAME_LEN_MAX)                                                                                \
	X(TEXT, owner, DTSS_OWNER_LEN_MAX)                                                                             \
	X(U64, fields, 0)                                                                                              \
	FIELDS_LIMITS(X)                                                                                               \
	X(U64, shared, 0)

#define FIELDS_LIMIT_QUERY(X)                                                                                          \
	X(TEXT, key, DTSS_NAME_LEN_MAX)                                                                                \
	X(TEXT, owner, DTSS_OWNER_LEN_MAX)                                                                             \
	X(TEXT, after_key, DTSS_NAME_LEN_MAX)                                                                          \
	X(TEXT, after_owner, DTSS_OWNER_LEN_MAX)                                                                       \
	X(U64, limit, 0)

#define FIELDS_LIMIT_VIEW(X)                                                                                           \
	X(NAME, key, DTSS_NAME_LEN_MAX)                                                                                \
	X(TEXT, owner, DTSS_OWNER_LEN_MAX)                                                                             \
	X(U64, overridden, 0)                                                                                          \
	X(U8, shared, 1)                                                                                               \
	FIELDS_LIMITS(X)                                                                                               \
	X(U64, waiting, 0)                                                                                             \
	X(U64, running, 0)                                                                                             \
	X(U64, next_ms, 0)

/* Defines put_NAME() and get_NAME() for a struct dtss_NAME. The first pass of a decoder gets NULL. */
#define SHARE_CODEC(name, FIELDS)                                                                                      \
	static void put_##name(struct wire_out *out, const struct dtss_##name *theirs)                                 \
	{                                                                                                              \
		struct dtss_##name known = { 0 }, *from = &known;                                                      \
		if (theirs != NULL)                                                                                    \
			(void)size_import(&known, sizeof known, theirs);                                               \
		FIELDS(FIELDS_PUT)                                                                                     \
	}                                                                                                              \
	static const struct dtss_##name *get_##name(struct pass *p)                                                    \
	{                                                                                                              \
		struct dtss_##name *room = pass_array(p, 1, sizeof *room), first, *to = room != NULL ? room : &first;  \
		to->size = sizeof *to;                                                                                 \
		FIELDS(FIELDS_GET)                                                                                     \
		return room;                                                                                           \
	}

SHARE_CODEC(queue_settings, FIELDS_QUEUE_SETTINGS)
SHARE_CODEC(queue_view, FIELDS_QUEUE_VIEW)
SHARE_CODEC(limit_settings, FIELDS_LIMIT_SETTINGS)
SHARE_CODEC(limit_query, FIELDS_LIMIT_QUERY)
SHARE_CODEC(limit_view, FIELDS_LIMIT_VIEW)

void share_put_queue_settings(struct wire_out *out, const struct dtss_queue_settings *settings)
{
	put_queue_settings(out, settings);
}

const struct dtss_queue_settings *share_get_queue_settings(struct pass *p)
{
	return get_queue_settings(p);
}

int share_check_request(const struct dtss_request *request, struct dtss_problem *ret_problem)
{
	struct dtss_queue_settings queue;
	struct dtss_limit_settings limit;
	struct dtss_limit_query query;
	int valid;

	switch (request->type) {
	case DTSS_REQUEST_QUEUE_SET:
		valid = request->u.queue_settings != NULL &&
			size_import(&queue, sizeof queue, request->u.queue_settings) == 0;
		break;
	case DTSS_REQUEST_LIMIT_SET:
		valid = request->u.limit_settings != NULL &&
			size_import(&limit, sizeof limit, request->u.limit_settings) == 0;
		break;
	case DTSS_REQUEST_LIMITS:
		valid = request->u.limit_query == NULL ||
			size_import(&query, sizeof query, request->u.limit_query) == 0;
		break;
	case DTSS_REQUEST_WAIT_CHECK:
		return DTSS_OK;
	default:
		return request->u.queues.limit > DTSS_LIST_MAX ?
			       problem_say(ret_problem, DTSS_E_INVALID, "limit", "1..1000", 0) :
			       DTSS_OK;
	}
	return valid ? DTSS_OK :
		       problem_say(ret_problem, DTSS_E_INVALID, "size",
				   "a struct size that this library version supports", 0);
}

void share_put_request(struct wire_out *out, const struct dtss_request *request)
{
	switch (request->type) {
	case DTSS_REQUEST_QUEUE_SET:
		put_queue_settings(out, request->u.queue_settings);
		break;
	case DTSS_REQUEST_LIMIT_SET:
		put_limit_settings(out, request->u.limit_settings);
		break;
	case DTSS_REQUEST_LIMITS:
		put_limit_query(out, request->u.limit_query);
		break;
	case DTSS_REQUEST_WAIT_CHECK:
		wire_put64(out, request->u.wait_check.task.v);
		wire_put64(out, request->u.wait_check.waiter.v);
		wire_put64(out, request->u.wait_check.fence);
		break;
	default:
		wire_put_string(out, request->u.queues.after);
		wire_put32(out, (uint32_t)request->u.queues.limit);
	}
}

void share_get_request(struct pass *p, struct dtss_request *request)
{
	switch (request->type) {
	case DTSS_REQUEST_QUEUE_SET:
		request->u.queue_settings = get_queue_settings(p);
		break;
	case DTSS_REQUEST_LIMIT_SET:
		request->u.limit_settings = get_limit_settings(p);
		break;
	case DTSS_REQUEST_LIMITS:
		request->u.limit_query = get_limit_query(p);
		break;
	case DTSS_REQUEST_WAIT_CHECK:
		request->u.wait_check.task.v = wire_get64(&p->in);
		request->u.wait_check.waiter.v = wire_get64(&p->in);
		request->u.wait_check.fence = wire_get64(&p->in);
		break;
	default:
		request->u.queues.after = pass_text(p, DTSS_NAME_LEN_MAX);
		request->u.queues.limit = wire_get32(&p->in);
	}
}

static void put_queues(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put32(out, (uint32_t)a->u.queues.count);
	for (size_t i = 0; i < a->u.queues.count; i++) {
		put_queue_view(out, a->u.queues.queues[i].view);
		for (size_t state = 0; state < DTSS_TASK_STATES; state++)
			wire_put64(out, a->u.queues.queues[i].tasks[state]);
	}
	wire_put8(out, a->u.queues.more != 0);
}

static void get_queues(struct pass *p, struct dtss_answer *a)
{
	const size_t count = pass_count(p, DTSS_LIST_MAX, (size_t)(0 FIELDS_QUEUE_VIEW(FIELDS_MIN)));
	struct dtss_queue_counts *queues = pass_array(p, count, sizeof *queues), first;

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_queue_counts *to = queues != NULL ? &queues[i] : &first;

		to->view = get_queue_view(p);
		to->name = to->view != NULL ? to->view->queue : NULL;
		for (size_t state = 0; state < DTSS_TASK_STATES; state++)
			to->tasks[state] = wire_get64(&p->in);
	}
	a->u.queues.queues = queues;
	a->u.queues.count = count;
	a->u.queues.more = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}

static void put_limits(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put32(out, (uint32_t)a->u.limits.count);
	for (size_t i = 0; i < a->u.limits.count; i++)
		put_limit_view(out, a->u.limits.views[i]);
	wire_put8(out, a->u.limits.more != 0);
}

static void get_limits(struct pass *p, struct dtss_answer *a)
{
	const size_t count = pass_count(p, DTSS_LIST_MAX, (size_t)(0 FIELDS_LIMIT_VIEW(FIELDS_MIN)));
	const struct dtss_limit_view **views = pass_array(p, count, sizeof(const struct dtss_limit_view *));

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		const struct dtss_limit_view *view = get_limit_view(p);

		if (views != NULL)
			views[i] = view;
	}
	a->u.limits.views = views;
	a->u.limits.count = count;
	a->u.limits.more = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}

static void put_wait_check(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put_string(out, a->u.wait_check.conflict);
	wire_put8(out, a->u.wait_check.limited != 0);
}

static void get_wait_check(struct pass *p, struct dtss_answer *a)
{
	a->u.wait_check.conflict = pass_text(p, SHARE_CONFLICT_LEN_MAX);
	a->u.wait_check.limited = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}

void share_put_answer(struct wire_out *out, const struct dtss_answer *answer)
{
	if (answer->type == DTSS_REQUEST_QUEUES)
		put_queues(out, answer);
	else if (answer->type == DTSS_REQUEST_QUEUE_SET)
		put_queue_view(out, answer->u.queue);
	else if (answer->type == DTSS_REQUEST_WAIT_CHECK)
		put_wait_check(out, answer);
	else
		put_limits(out, answer);
}

void share_get_answer(struct pass *p, struct dtss_answer *answer)
{
	if (answer->type == DTSS_REQUEST_QUEUES)
		get_queues(p, answer);
	else if (answer->type == DTSS_REQUEST_QUEUE_SET)
		answer->u.queue = get_queue_view(p);
	else if (answer->type == DTSS_REQUEST_WAIT_CHECK)
		get_wait_check(p, answer);
	else
		get_limits(p, answer);
}
