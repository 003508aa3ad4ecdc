/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/spec.h"

/* The requests about one task or one submission. */

#define REQUEST_SPEC_BYTES SPEC_STRINGS_AT /* that a specification takes, at least */

int request_check_specs(const struct dtss_request *r, struct dtss_problem *ret)
{
	const struct dtss_task_spec *specs = r->u.submit.specs;
	const size_t count = r->u.submit.count;
	struct dtss_task_spec spec;
	size_t i;
	int error;

	if (specs == NULL || count == 0 || count > DTSS_SUBMIT_MANY_MAX)
		return problem_say(ret, DTSS_E_INVALID, "tasks", "1 to 10000 task specifications", 0);
	for (i = 0; i < count; i++) {
		if (spec_resolve(&spec, (const void *)((const char *)specs + i * specs->size)) < 0)
			error = problem_say(ret, DTSS_E_INVALID, "size", "sizeof(struct dtss_task_spec)", 0);
		else
			error = spec_check_fields(&spec, ret);
		if (error < 0) {
			ret->index = count > 1 ? i : ret->index;
			return error;
		}
	}
	return spec_check_payloads(specs, count, ret);
}

/* The array has the size of the program's own specifications. */
void request_put_specs(struct wire_out *out, const struct dtss_request *r)
{
	const struct dtss_task_spec *specs = r->u.submit.specs;
	size_t i;

	wire_put32(out, (uint32_t)r->u.submit.count);
	for (i = 0; i < r->u.submit.count; i++)
		spec_put(out, (const void *)((const char *)specs + i * specs->size));
}

void request_get_specs(struct pass *p, struct dtss_request *r)
{
	size_t count = pass_count(p, DTSS_SUBMIT_MANY_MAX, REQUEST_SPEC_BYTES), i;
	struct dtss_task_spec *specs = pass_array(p, count, sizeof *specs), first;

	for (i = 0; i < count && !p->in.failed; i++)
		pass_spec(p, specs != NULL ? &specs[i] : &first, 0);
	r->u.submit.specs = specs;
	r->u.submit.count = count;
}

void answer_put_ids(struct wire_out *out, const struct dtss_answer *a)
{
	size_t i;

	wire_put32(out, (uint32_t)a->u.submit.count);
	for (i = 0; i < a->u.submit.count; i++)
		wire_put64(out, a->u.submit.ids[i].v);
	wire_put_bytes(out, a->u.submit.known, a->u.submit.count);
}

void answer_get_ids(struct pass *p, struct dtss_answer *a)
{
	size_t count = pass_count(p, DTSS_SUBMIT_MANY_MAX, 8 + 1), i;
	dtss_task_id *ids = pass_array(p, count, sizeof *ids);
	const uint8_t *bytes = wire_take(&p->in, count * 8);

	for (i = 0; ids != NULL && bytes != NULL && i < count; i++)
		ids[i].v = wire_next64(&bytes);
	a->u.submit.ids = ids;
	a->u.submit.known = wire_get_bytes(&p->in, count);
	a->u.submit.count = count;
}

void request_put_task(struct wire_out *out, const struct dtss_request *r)
{
	wire_put64(out, r->u.task.v);
}

void request_get_task(struct pass *p, struct dtss_request *r)
{
	r->u.task.v = wire_get64(&p->in);
}

void answer_put_cancel(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put8(out, a->u.cancel.stopping);
}

void answer_get_cancel(struct pass *p, struct dtss_answer *a)
{
	a->u.cancel.stopping = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}

void answer_put_retry(struct wire_out *out, const struct dtss_answer *a)
{
	wire_put64(out, a->u.retry.v);
}

void answer_get_retry(struct pass *p, struct dtss_answer *a)
{
	a->u.retry.v = wire_get64(&p->in);
}

void answer_put_explanation(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_explanation *from = a->u.explanation;

	FIELDS_EXPLANATION(FIELDS_PUT)
}

void answer_get_explanation(struct pass *p, struct dtss_answer *a)
{
	struct dtss_explanation *explanation = pass_array(p, 1, sizeof *explanation), first;
	struct dtss_explanation *to = explanation != NULL ? explanation : &first;

	to->size = sizeof *to;
	FIELDS_EXPLANATION(FIELDS_GET)
	a->u.explanation = explanation;
}

void answer_put_eta(struct wire_out *out, const struct dtss_answer *a)
{
	const struct dtss_eta *from = a->u.eta;

	FIELDS_ETA(FIELDS_PUT)
}

void answer_get_eta(struct pass *p, struct dtss_answer *a)
{
	struct dtss_eta *eta = pass_array(p, 1, sizeof *eta), first, *to = eta != NULL ? eta : &first;

	to->size = sizeof *to;
	FIELDS_ETA(FIELDS_GET)
	a->u.eta = eta;
}

void request_put_priority(struct wire_out *out, const struct dtss_request *r)
{
	wire_put64(out, r->u.priority.task.v);
	wire_put32(out, (uint32_t)r->u.priority.value);
}

void request_get_priority(struct pass *p, struct dtss_request *r)
{
	r->u.priority.task.v = wire_get64(&p->in);
	r->u.priority.value = (int32_t)wire_get32(&p->in);
}

void request_put_timeout(struct wire_out *out, const struct dtss_request *r)
{
	wire_put64(out, r->u.timeout.task.v);
	wire_put64(out, r->u.timeout.ms);
}

void request_get_timeout(struct pass *p, struct dtss_request *r)
{
	r->u.timeout.task.v = wire_get64(&p->in);
	r->u.timeout.ms = wire_get64(&p->in);
}
