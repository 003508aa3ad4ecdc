/* SPDX-License-Identifier: MIT */
#include "codec/body/body.h"
#include "codec/schedule_record.h"

/* The requests about schedules and signals. */

#define ANSWER_SCHEDULE_BYTES ((size_t)(0 FIELDS_SCHEDULE(FIELDS_MIN) + WIRE_HEADER))

int request_check_schedule(const struct dtss_request *r, struct dtss_problem *ret)
{
	struct dtss_schedule_request known;
	struct dtss_schedule def;

	if (r->u.schedule == NULL || size_import(&known, sizeof known, r->u.schedule) < 0)
		return problem_say(ret, DTSS_E_INVALID, "schedule", "a request that this library version supports", 0);
	return known.schedule != NULL ? plan_import(&def, known.schedule, ret) : DTSS_OK;
}

void request_put_schedule(struct wire_out *out, const struct dtss_request *r)
{
	struct dtss_schedule_request known, *from = &known;
	struct dtss_problem problem;
	struct dtss_schedule def;
	size_t cap;
	uint8_t *room;
	int error = size_import(&known, sizeof known, r->u.schedule);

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

void request_get_schedule(struct pass *p, struct dtss_request *r)
{
	struct dtss_schedule_request *request = pass_array(p, 1, sizeof *request), first;
	struct dtss_schedule_request *to = request != NULL ? request : &first;

	to->size = sizeof *to;
	FIELDS_SCHEDULE_REQUEST(FIELDS_GET)
	to->schedule = wire_in_range(&p->in, wire_get8(&p->in), 0, 1) ? pass_schedule(p, 0) : NULL;
	r->u.schedule = request;
}

static void answer_put_schedule(struct wire_out *out, const struct dtss_schedule_view *from)
{
	size_t cap;
	uint8_t *room;

	FIELDS_SCHEDULE(FIELDS_PUT)
	room = wire_rest(out, &cap);
	out->len += plan_encode(from->schedule, room, cap);
}

static void answer_get_schedule(struct pass *p, struct dtss_schedule_view *to)
{
	to->size = sizeof *to;
	FIELDS_SCHEDULE(FIELDS_GET)
	to->schedule = pass_schedule(p, 1);
}

/* The response to a signal has a count and no views. */
void answer_put_schedules(struct wire_out *out, const struct dtss_answer *a)
{
	const size_t budget = ((struct answer_out *)out)->budget;
	const struct dtss_schedule_view *views = a->u.schedules.views;
	size_t i, at = out->len, shown = views != NULL ? a->u.schedules.count : 0;
	uint32_t more = a->u.schedules.more;

	wire_put32(out, (uint32_t)a->u.schedules.count);
	wire_put32(out, (uint32_t)shown);
	for (i = 0; i < shown; i++) {
		size_t before = out->len;

		answer_put_schedule(out, &views[i]);
		if (i == 0 || out->len + ANSWER_TAIL_BYTES <= budget)
			continue;
		out->len = before;
		answer_set32(out, at, (uint32_t)i);
		answer_set32(out, at + 4, (uint32_t)i);
		more = 1;
		break;
	}
	wire_put32(out, more);
}

void answer_get_schedules(struct pass *p, struct dtss_answer *a)
{
	size_t count = wire_get32(&p->in), shown = pass_count(p, DTSS_SCHEDULES_MAX, ANSWER_SCHEDULE_BYTES), i;
	struct dtss_schedule_view *views = pass_array(p, shown, sizeof *views), first;

	p->in.failed |= shown != 0 && shown != count;
	for (i = 0; i < shown && !p->in.failed; i++)
		answer_get_schedule(p, views != NULL ? &views[i] : &first);
	a->u.schedules.views = views;
	a->u.schedules.count = count;
	a->u.schedules.more = wire_get32(&p->in);
}
