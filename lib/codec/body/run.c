/* SPDX-License-Identifier: MIT */
#include "base/size.h"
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
