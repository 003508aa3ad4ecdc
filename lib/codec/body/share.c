/* SPDX-License-Identifier: MIT */
#include "codec/share.h"
#include "codec/body/body.h"
#include "codec/body/queue_policy.h"

/* The requests about queues and limits. The lists of fields follow the rules of fields.h. */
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
	X(U8, paused, 7)                                                                                               \
	FIELDS_LIMITS(X)                                                                                               \
	X(U64, max_waiting, 0)                                                                                         \
	X(U64, weight, 0)                                                                                              \
	X(U64, waiting, 0)                                                                                             \
	X(U64, ready, 0)                                                                                               \
	X(U64, running, 0)

#define FIELDS_QUEUE_HEALTH(X)                                                                                         \
	X(U64, health.oldest_ready_ms, 0)                                                                              \
	X(U64, health.recent_attempts, 0)                                                                              \
	X(U64, health.recent_failures, 0)                                                                              \
	X(U8, health.failing, 1)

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

SHARE_CODEC(limit_settings, FIELDS_LIMIT_SETTINGS)
SHARE_CODEC(limit_query, FIELDS_LIMIT_QUERY)
SHARE_CODEC(limit_view, FIELDS_LIMIT_VIEW)

void share_put_queue_settings(struct wire_out *out, const struct dtss_queue_settings *settings)
{
	struct dtss_queue_settings known = { 0 }, *from = &known;

	if (settings != NULL)
		(void)size_import(&known, sizeof known, settings);
	FIELDS_QUEUE_SETTINGS(FIELDS_PUT)
	if (known.fields & DTSS_SHARE_POLICY)
		queue_policy_put(out, &known.policy);
}

const struct dtss_queue_settings *share_get_queue_settings(struct pass *p)
{
	struct dtss_queue_settings *room = pass_array(p, 1, sizeof *room), first, *to = room != NULL ? room : &first;

	*to = (struct dtss_queue_settings){ .size = sizeof *to };
	FIELDS_QUEUE_SETTINGS(FIELDS_GET)
	if (to->fields & DTSS_SHARE_POLICY)
		queue_policy_get(&p->in, &to->policy);
	return room;
}

/* This bit in the byte of paused announces a policy. */
#define QUEUE_VIEW_HAS_POLICY UINT64_C(2)
#define QUEUE_VIEW_HAS_HEALTH UINT64_C(4) /* likewise, the health figures */

static void put_queue_view(struct wire_out *out, const struct dtss_queue_view *view)
{
	struct dtss_queue_view known = { 0 }, *from = &known;

	if (view != NULL)
		(void)size_import(&known, sizeof known, view);
	known.paused |= known.policy.set != 0 ? QUEUE_VIEW_HAS_POLICY : 0;
	known.paused |= known.health.oldest_ready_ms != 0 || known.health.recent_attempts != 0 ? QUEUE_VIEW_HAS_HEALTH :
												 0;
	FIELDS_QUEUE_VIEW(FIELDS_PUT)
	if (known.policy.set != 0)
		queue_policy_put(out, &known.policy);
	if (known.paused & QUEUE_VIEW_HAS_HEALTH) {
		FIELDS_QUEUE_HEALTH(FIELDS_PUT)
	}
}

static const struct dtss_queue_view *get_queue_view(struct pass *p)
{
	struct dtss_queue_view *room = pass_array(p, 1, sizeof *room), first, *to = room != NULL ? room : &first;

	*to = (struct dtss_queue_view){ .size = sizeof *to };
	FIELDS_QUEUE_VIEW(FIELDS_GET)
	if (to->paused & QUEUE_VIEW_HAS_POLICY)
		queue_policy_get(&p->in, &to->policy);
	(void)wire_in_range(&p->in, to->policy.remove == 0, 1, 1);
	if (to->paused & QUEUE_VIEW_HAS_HEALTH) {
		FIELDS_QUEUE_HEALTH(FIELDS_GET)
		(void)wire_in_range(&p->in, to->health.oldest_ready_ms != 0 || to->health.recent_attempts != 0, 1, 1);
	}
	to->paused &= ~(QUEUE_VIEW_HAS_POLICY | QUEUE_VIEW_HAS_HEALTH);
	return room;
}

static int share_check_size(int valid, struct dtss_problem *ret)
{
	return valid ? DTSS_OK : problem_say(ret, DTSS_E_INVALID, "size", BODY_KNOWN_SIZE, 0);
}

int request_check_queue_set(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_queue_settings known;

	if (r->u.queue_settings == NULL || size_import(&known, sizeof known, r->u.queue_settings) != 0)
		return share_check_size(0, ret);
	return queue_policy_check(&known.policy, known.fields, ret);
}

void request_put_queue_set(struct wire_out *out, const struct dtss_request *r)
{
	share_put_queue_settings(out, r->u.queue_settings);
}

void request_get_queue_set(struct pass *p, struct dtss_request *r)
{
	r->u.queue_settings = share_get_queue_settings(p);
}

int request_check_limit_set(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_limit_settings known;

	return share_check_size(
		r->u.limit_settings != NULL && size_import(&known, sizeof known, r->u.limit_settings) == 0, ret);
}

void request_put_limit_set(struct wire_out *out, const struct dtss_request *r)
{
	put_limit_settings(out, r->u.limit_settings);
}

void request_get_limit_set(struct pass *p, struct dtss_request *r)
{
	r->u.limit_settings = get_limit_settings(p);
}

int request_check_limits(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_limit_query known;

	return share_check_size(r->u.limit_query == NULL || size_import(&known, sizeof known, r->u.limit_query) == 0,
				ret);
}

void request_put_limits(struct wire_out *out, const struct dtss_request *r)
{
	put_limit_query(out, r->u.limit_query);
}

void request_get_limits(struct pass *p, struct dtss_request *r)
{
	r->u.limit_query = get_limit_query(p);
}

int request_check_queues(const struct dtss_request *r, struct dtss_problem *ret)
{
	return r->u.queues.limit > DTSS_LIST_MAX ? problem_say(ret, DTSS_E_INVALID, "limit", "1..1000", 0) : DTSS_OK;
}

void request_put_wait_check(struct wire_out *out, const struct dtss_request *r)
{
	wire_put64(out, r->u.wait_check.task.v);
	wire_put64(out, r->u.wait_check.waiter.v);
	wire_put64(out, r->u.wait_check.fence);
}

void request_get_wait_check(struct pass *p, struct dtss_request *r)
{
	r->u.wait_check.task.v = wire_get64(&p->in);
	r->u.wait_check.waiter.v = wire_get64(&p->in);
	r->u.wait_check.fence = wire_get64(&p->in);
}

void answer_put_queue(struct wire_out *out, const struct dtss_answer *a)
{
	put_queue_view(out, a->u.queue);
}

void answer_get_queue(struct pass *p, struct dtss_answer *a)
{
	a->u.queue = get_queue_view(p);
}

void answer_put_queues(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put32(out, (uint32_t)a->u.queues.count);
	for (size_t i = 0; i < a->u.queues.count; i++) {
		put_queue_view(out, a->u.queues.queues[i].view);
		for (size_t state = 0; state < DTSS_TASK_STATES; state++)
			wire_put64(out, a->u.queues.queues[i].tasks[state]);
	}
	wire_put8(out, a->u.queues.more != 0);
}

void answer_get_queues(struct pass *p, struct dtss_answer *a)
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

void answer_put_limits(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put32(out, (uint32_t)a->u.limits.count);
	for (size_t i = 0; i < a->u.limits.count; i++)
		put_limit_view(out, a->u.limits.views[i]);
	wire_put8(out, a->u.limits.more != 0);
}

void answer_get_limits(struct pass *p, struct dtss_answer *a)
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

void answer_put_wait_check(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put_string(out, a->u.wait_check.conflict);
	wire_put8(out, a->u.wait_check.limited != 0);
}

void answer_get_wait_check(struct pass *p, struct dtss_answer *a)
{
	a->u.wait_check.conflict = pass_text(p, SHARE_CONFLICT_LEN_MAX);
	a->u.wait_check.limited = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}
