/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"

/* The requests about groups. */

#define ANSWER_GROUP_BYTES ((size_t)(0 FIELDS_GROUP(FIELDS_MIN) + (size_t)DTSS_TASK_STATES * 8))

void request_put_group(struct wire_out *out, const struct dtss_request *r)
{
	wire_put_string(out, r->u.group.name);
	wire_put8(out, r->u.group.close != 0);
}

void request_get_group(struct pass *p, struct dtss_request *r)
{
	r->u.group.name = pass_text(p, DTSS_NAME_LEN_MAX);
	r->u.group.close = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}

/* u.groups and u.queues have the same type. */
void request_put_page(struct wire_out *out, const struct dtss_request *r)
{
	wire_put_string(out, r->u.groups.after);
	wire_put32(out, (uint32_t)r->u.groups.limit);
}

void request_get_page(struct pass *p, struct dtss_request *r)
{
	r->u.groups.after = pass_text(p, DTSS_NAME_LEN_MAX);
	r->u.groups.limit = wire_get32(&p->in);
}

void answer_put_groups(struct wire_out *out, const struct dtss_answer *a)
{
	size_t i, state;

	wire_put32(out, (uint32_t)a->u.groups.count);
	for (i = 0; i < a->u.groups.count; i++) {
		const struct dtss_group *from = &a->u.groups.groups[i];

		FIELDS_GROUP(FIELDS_PUT)
		for (state = 0; state < DTSS_TASK_STATES; state++)
			wire_put64(out, from->tasks[state]);
	}
	wire_put8(out, a->u.groups.more != 0);
}

void answer_get_groups(struct pass *p, struct dtss_answer *a)
{
	size_t count = pass_count(p, DTSS_LIST_MAX, ANSWER_GROUP_BYTES), i, state;
	struct dtss_group *groups = pass_array(p, count, sizeof *groups), first;

	for (i = 0; i < count && !p->in.failed; i++) {
		struct dtss_group *to = groups != NULL ? &groups[i] : &first;

		to->size = sizeof *to;
		FIELDS_GROUP(FIELDS_GET)
		for (state = 0; state < DTSS_TASK_STATES; state++)
			to->tasks[state] = wire_get64(&p->in);
	}
	a->u.groups.groups = groups;
	a->u.groups.count = count;
	a->u.groups.more = wire_in_range(&p->in, wire_get8(&p->in), 0, 1);
}
