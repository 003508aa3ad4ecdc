/* SPDX-License-Identifier: MIT */
#include "base/size.h"
#include "codec/answer.h"
#include "codec/body/body.h"
#include "codec/run_record.h"

/* The requests about workflow runs. */

#define FIELDS_RUN_REQUEST(X)                                                                                          \
	X(U32, op, 0)                                                                                                  \
	X(U32, flags, 0)                                                                                               \
	X(TEXT, name, WIRE_TEXT_MAX)                                                                                   \
	X(TEXT, schedule, WIRE_TEXT_MAX)                                                                               \
	X(TEXT, task, WIRE_TEXT_MAX)                                                                                   \
	X(I64, from_ns, 0)                                                                                             \
	X(I64, to_ns, 0)                                                                                               \
	X(U32, states, 0)                                                                                              \
	X(U32, limit, 0)                                                                                               \
	X(I64, after_ns, 0)                                                                                            \
	X(U64, after, 0)

/* The runs and the workflow follow. */
#define FIELDS_RUN_PAGE(X)                                                                                             \
	X(I64, next_ns, 0)                                                                                             \
	X(U64, next, 0)                                                                                                \
	X(U64, cancelled, 0)                                                                                           \
	X(U64, version, 0)

#define FIELDS_REPAIR(X)                                                                                               \
	X(NAME, run, DTSS_LABEL_VALUE_LEN_MAX)                                                                         \
	X(TEXT, task, DTSS_NAME_LEN_MAX)                                                                               \
	X(TEXT, indices, DTSS_ARRAY_LEN_MAX)                                                                           \
	X(TEXT, subject, DTSS_NAME_LEN_MAX)                                                                            \
	X(U64, id, 0)                                                                                                  \
	X(KIND, reason, DTSS_REPAIR_END - 1)

#define ANSWER_RUN_BYTES 128 /* A run takes at least this many. */

int request_check_runs(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_run_request known;

	if (r->u.runs == NULL || size_import(&known, sizeof known, r->u.runs) < 0)
		return problem_say(ret, DTSS_E_INVALID, "runs", BODY_KNOWN_SIZE, 0);
	return DTSS_OK;
}

void request_put_runs(struct wire_out *out, const struct dtss_request *r)
{
	struct dtss_run_request known, *from = &known;

	(void)size_import(&known, sizeof known, r->u.runs);
	FIELDS_RUN_REQUEST(FIELDS_PUT)
}

void request_get_runs(struct pass *p, struct dtss_request *r)
{
	struct dtss_run_request *request = pass_array(p, 1, sizeof *request), first;
	struct dtss_run_request *to = request != NULL ? request : &first;

	*to = (struct dtss_run_request){ .size = sizeof *to };
	FIELDS_RUN_REQUEST(FIELDS_GET)
	r->u.runs = request;
}

void answer_put_runs(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_run_page *from = a->u.runs;

	FIELDS_RUN_PAGE(FIELDS_PUT)
	wire_put32(out, (uint32_t)from->count);
	for (size_t i = 0; i < from->count; i++)
		run_put(out, from->runs[i]);
	wire_put8(out, from->workflow != NULL);
	if (from->workflow != NULL)
		workflow_put(out, from->workflow);
}

void answer_get_runs(struct pass *p, struct dtss_answer *a)
{
	struct dtss_run_page *page = pass_array(p, 1, sizeof *page), first;
	struct dtss_run_page *to = page != NULL ? page : &first;
	struct dtss_run *runs, run;
	const struct dtss_run **list;

	to->size = sizeof *to;
	FIELDS_RUN_PAGE(FIELDS_GET)
	to->count = pass_count(p, DTSS_LIST_MAX, ANSWER_RUN_BYTES);
	to->runs = list = pass_array(p, to->count, sizeof(const struct dtss_run *));
	runs = pass_array(p, to->count, sizeof *runs);
	for (size_t i = 0; i < to->count && !p->in.failed; i++) {
		run_get(p, runs != NULL ? &runs[i] : &run);
		if (list != NULL)
			list[i] = &runs[i];
	}
	to->workflow = wire_in_range(&p->in, wire_get8(&p->in), 0, 1) ? pass_workflow_description(p) : NULL;
	a->u.runs = page;
}

uint32_t answer_repairs_news(const struct dtss_answer *a)
{
	const struct dtss_run_page *page = a->type == DTSS_REQUEST_RUNS && a->result >= 0 ? a->u.runs : NULL;
	size_t count = page != NULL ? page->plan_count : 0;

	for (size_t i = 0; page != NULL && i < page->count; i++)
		count += page->runs[i]->stale_count;
	return count > 0 ? LINKS_NEWS_REPAIRS : 0;
}

static void repairs_put(struct wire_out *out, const struct dtss_repair *from, size_t count)
{
	for (wire_put32(out, (uint32_t)count); count-- > 0; from++) {
		FIELDS_REPAIR(FIELDS_PUT)
	}
}

void answer_put_repairs(struct wire_out *out, const struct dtss_run_page *page)
{
	repairs_put(out, page->plan, page->plan_count);
	wire_put32(out, (uint32_t)page->count);
	for (size_t i = 0; i < page->count; i++)
		repairs_put(out, page->runs[i]->stale, page->runs[i]->stale_count);
}

static const struct dtss_repair *repairs_get(struct pass *p, size_t *ret_count)
{
	const size_t count = pass_count(p, UINT32_MAX, (size_t)(0 FIELDS_REPAIR(FIELDS_MIN)));
	struct dtss_repair *repairs = pass_array(p, count, sizeof *repairs), first;

	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_repair *to = repairs != NULL ? &repairs[i] : &first;

		FIELDS_REPAIR(FIELDS_GET)
	}
	*ret_count = count;
	return repairs;
}

/* The page exists only in the second pass, and the decoder still owns it. */
void answer_get_repairs(struct pass *p, const struct dtss_answer *a)
{
	const int has_runs = a->type == DTSS_REQUEST_RUNS && a->result >= 0;
	struct dtss_run_page first = { 0 },
			     *page = has_runs && a->u.runs != NULL ? (struct dtss_run_page *)a->u.runs : &first;
	struct dtss_run unused;
	size_t count, total;

	page->plan = repairs_get(p, &page->plan_count);
	total = page->plan_count;
	count = pass_count(p, DTSS_LIST_MAX, 4);
	for (size_t i = 0; i < count && !p->in.failed; i++) {
		struct dtss_run *run = i < page->count ? (struct dtss_run *)page->runs[i] : &unused;

		run->stale = repairs_get(p, &run->stale_count);
		total += run->stale_count;
	}
	p->in.failed |= !has_runs || total == 0 || (page != &first && count != page->count);
}
