/* SPDX-License-Identifier: MIT */
#include "codec/answer.h"
#include "codec/body/body.h"
#include "codec/parts.h"
#include "codec/query.h"
#include "codec/spec.h"

/* Queries, bulk operations, and the responses that hold tasks. */

/* The smallest encodings. */
#define ANSWER_ATTEMPT_BYTES ((size_t)(0 FIELDS_ATTEMPT(FIELDS_MIN) + PARTS_OUTCOME_MIN))
#define ANSWER_TASK_BYTES ((size_t)(0 FIELDS_TASK(FIELDS_MIN) + SPEC_STRINGS_AT + 4))

/* The most that the links, the array counts, the progress and the reason of one task take. */
#define ANSWER_LINKED_BYTES                                                                                            \
	((size_t)(0 FIELDS_LINKS(FIELDS_MIN) + 4 FIELDS_PROGRESS(FIELDS_MIN) + DTSS_PROGRESS_MESSAGE_LEN_MAX + 1 + 4))

void request_put_list(struct wire_out *out, const struct dtss_request *r)
{
	const struct dtss_task_filter *from = &r->u.list;

	FIELDS_FILTER(FIELDS_PUT)
}

void request_get_list(struct pass *p, struct dtss_request *r)
{
	struct dtss_task_filter *to = &r->u.list;

	FIELDS_FILTER(FIELDS_GET)
}

static int request_check_query(const struct dtss_task_query *query, struct dtss_problem *ret)
{
	struct dtss_task_query known;

	if (query == NULL || size_import(&known, sizeof known, query) < 0)
		return problem_say(ret, DTSS_E_INVALID, "size",
				   "a query whose struct size this library version supports", 0);
	return query_check(&known, ret);
}

static void request_put_query(struct wire_out *out, const struct dtss_task_query *query)
{
	struct dtss_task_query known;
	int error = size_import(&known, sizeof known, query);

	DTSS_ASSERT(error == DTSS_OK);
	query_put(out, &known, QUERY_BODY);
}

static const struct dtss_task_query *request_get_query(struct pass *p)
{
	struct dtss_task_query *query = pass_array(p, 1, sizeof *query), first, *to = query != NULL ? query : &first;

	to->size = sizeof *to;
	query_get(p, to, QUERY_BODY);
	return query;
}

int request_check_find(const struct dtss_request *r, struct dtss_problem *ret)
{
	return request_check_query(r->u.find, ret);
}

void request_put_find(struct wire_out *out, const struct dtss_request *r)
{
	request_put_query(out, r->u.find);
}

void request_get_find(struct pass *p, struct dtss_request *r)
{
	r->u.find = request_get_query(p);
}

int request_check_many(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_many known;

	if (r->u.many == NULL || size_import(&known, sizeof known, r->u.many) < 0)
		return problem_say(ret, DTSS_E_INVALID, "size", BODY_KNOWN_SIZE, 0);
	if (known.priority != 0 && known.verb != DTSS_REQUEST_PRIORITY)
		return problem_say(ret, DTSS_E_INVALID, "priority", "0, except in a change of priorities", 0);
	return request_check_query(known.query, ret);
}

void request_put_many(struct wire_out *out, const struct dtss_request *r)
{
	struct dtss_many known, *from = &known;
	int error = size_import(&known, sizeof known, r->u.many);

	DTSS_ASSERT(error == DTSS_OK);
	FIELDS_MANY(FIELDS_PUT)
	request_put_query(out, known.query);
}

void request_get_many(struct pass *p, struct dtss_request *r)
{
	struct dtss_many *many = pass_array(p, 1, sizeof *many), first, *to = many != NULL ? many : &first;

	to->size = sizeof *to;
	FIELDS_MANY(FIELDS_GET)
	to->query = request_get_query(p);
	r->u.many = many;
}

void answer_put_many(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_many_done *from = a->u.many;

	FIELDS_MANY_DONE(FIELDS_PUT)
}

void answer_get_many(struct pass *p, struct dtss_answer *a)
{
	struct dtss_many_done *many = pass_array(p, 1, sizeof *many), first, *to = many != NULL ? many : &first;

	to->size = sizeof *to;
	FIELDS_MANY_DONE(FIELDS_GET)
	a->u.many = many;
}

uint32_t answer_started_news(const struct dtss_answer *a)
{
	return a->type == DTSS_REQUEST_MANY && a->result >= 0 && a->u.many->started != 0 ? LINKS_NEWS_STARTED : 0;
}

void answer_get_started(struct pass *p, const struct dtss_answer *a)
{
	const uint64_t started = wire_get64(&p->in);

	p->in.failed |= a->type != DTSS_REQUEST_MANY || a->result < 0 || started == 0;
	if (!p->in.failed && a->u.many != NULL) /* It exists only in the second pass, and the decoder still owns it. */
		((struct dtss_many_done *)a->u.many)->started = started;
}

/* ---- tasks ---- */

static void answer_put_attempt(struct wire_out *out, const struct dtss_attempt_view *from)
{
	FIELDS_ATTEMPT(FIELDS_PUT)
	parts_put_outcome(out, &from->outcome);
}

static void answer_get_attempt(struct pass *p, struct dtss_attempt_view *to)
{
	FIELDS_ATTEMPT(FIELDS_GET)
	parts_get_outcome(&p->in, &to->outcome);
}

static void answer_put_view(struct wire_out *out, const struct dtss_task_view *from)
{
	size_t i;

	FIELDS_TASK(FIELDS_PUT)
	spec_put(out, from->spec);
	wire_put32(out, (uint32_t)from->attempt_count);
	for (i = 0; i < from->attempt_count; i++)
		answer_put_attempt(out, &from->attempts[i]);
}

static void answer_get_view(struct pass *p, struct dtss_task_view *to)
{
	struct dtss_task_spec *spec = pass_array(p, 1, sizeof *spec), first_spec;
	struct dtss_attempt_view *attempts, first;
	size_t i;

	FIELDS_TASK(FIELDS_GET)
	pass_spec(p, spec != NULL ? spec : &first_spec, 1);
	to->spec = spec;
	to->attempt_count = pass_count(p, DTSS_ATTEMPTS_MAX, ANSWER_ATTEMPT_BYTES);
	attempts = pass_array(p, to->attempt_count, sizeof *attempts);
	for (i = 0; i < to->attempt_count && !p->in.failed; i++)
		answer_get_attempt(p, attempts != NULL ? &attempts[i] : &first);
	to->attempts = attempts;
}

void answer_put_task(struct wire_out *out, const struct dtss_answer *a)
{
	answer_put_view(out, a->u.task);
}

void answer_get_task(struct pass *p, struct dtss_answer *a)
{
	struct dtss_task_view *task = pass_array(p, 1, sizeof *task), first;

	answer_get_view(p, task != NULL ? task : &first);
	a->u.task = task;
}

/* A page that is cut continues after its last task. A list by ID ignores next_ns. */
void answer_put_tasks(struct wire_out *out, const struct dtss_answer *a)
{
	struct answer_out *page = (struct answer_out *)out;
	const struct dtss_task_view *const *tasks = a->u.list.tasks;
	size_t i, at = out->len;
	uint64_t next = a->u.list.next;
	int64_t next_ns = a->u.list.next_ns;

	wire_put32(out, 0);
	for (i = 0; i < a->u.list.count; i++) {
		size_t before = out->len;

		answer_put_view(out, tasks[i]);
		if (i == 0 || out->len + ANSWER_TAIL_BYTES + (i + 1) * ANSWER_LINKED_BYTES <= page->budget)
			continue;
		out->len = before;
		next = tasks[i - 1]->id.v;
		next_ns = tasks[i - 1]->finished_ns;
		break;
	}
	answer_set32(out, at, (uint32_t)i);
	wire_put64(out, next);
	wire_put64(out, (uint64_t)next_ns);
	page->task_count = i;
}

void answer_get_tasks(struct pass *p, struct dtss_answer *a)
{
	size_t count = pass_count(p, DTSS_LIST_MAX, ANSWER_TASK_BYTES), i;
	const struct dtss_task_view **tasks = pass_array(p, count, sizeof(const struct dtss_task_view *));
	struct dtss_task_view *views = pass_array(p, count, sizeof *views), first;

	for (i = 0; i < count && !p->in.failed; i++) {
		answer_get_view(p, views != NULL ? &views[i] : &first);
		if (tasks != NULL)
			tasks[i] = &views[i];
	}
	a->u.list.tasks = tasks;
	a->u.list.count = count;
	a->u.list.next = wire_get64(&p->in);
	a->u.list.next_ns = (int64_t)wire_get64(&p->in);
}
