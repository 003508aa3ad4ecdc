/* SPDX-License-Identifier: MIT */
#include "codec/answer.h"
#include "codec/body/body.h"
#include "codec/schedule_record.h"
#include "codec/skip_record.h"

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
	((struct answer_out *)out)->schedule_count = i;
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

uint32_t answer_status_news(const struct dtss_answer *a, size_t count)
{
	while (count > 0)
		if (a->u.schedules.views[--count].schedule->status != NULL)
			return LINKS_NEWS_STATUS;
	return 0;
}

void answer_put_status(struct wire_out *out, const struct dtss_answer *a, size_t count)
{
	static const struct dtss_schedule_status none = { 0 };

	wire_put32(out, (uint32_t)count);
	for (const struct dtss_schedule_view *view = a->u.schedules.views; count-- > 0; view++) {
		const struct dtss_schedule_status *status = view->schedule->status ? view->schedule->status : &none;

		wire_put64(out, status->unlisted);
		wire_put32(out, (uint32_t)status->skip_count);
		for (size_t i = 0; i < status->skip_count; i++)
			skip_put(out, &status->skips[i]);
		answer_put_warnings(out, status->warnings, status->warning_count);
	}
}

/* Returns 1 if the status is not empty. */
static int answer_get_one_status(struct pass *p, struct dtss_schedule_status *to)
{
	struct dtss_warning *warnings, first_warning;
	struct dtss_skip *skips, first_skip;

	to->size = sizeof *to;
	to->unlisted = wire_get64(&p->in);
	to->skip_count = pass_count(p, DTSS_SKIPS_MAX, SKIP_BYTES);
	to->skips = skips = pass_array(p, to->skip_count, sizeof *skips);
	for (size_t i = 0; i < to->skip_count; i++)
		skip_get(&p->in, skips != NULL ? &skips[i] : &first_skip);
	to->warning_count = pass_count(p, DTSS_WARNINGS_MAX, 1);
	to->warnings = warnings = pass_array(p, to->warning_count, sizeof *warnings);
	for (size_t i = 0; i < to->warning_count; i++)
		answer_get_warning(p, warnings != NULL ? &warnings[i] : &first_warning);
	return to->unlisted > 0 || to->skip_count + to->warning_count > 0;
}

void answer_get_status(struct pass *p, const struct dtss_answer *a)
{
	const size_t count = pass_count(p, DTSS_SCHEDULES_MAX, 16);
	struct dtss_schedule_status *all = pass_array(p, count, sizeof *all), first;
	int has_any = 0;

	p->in.failed |= a->type != DTSS_REQUEST_SCHEDULE || a->result < 0 || count != a->u.schedules.count;
	for (size_t i = 0; i < count && !p->in.failed; i++) {
		if (!answer_get_one_status(p, all != NULL ? &all[i] : &first))
			continue;
		has_any = 1;
		if (all != NULL && a->u.schedules.views != NULL) /* The decoder still owns the schedule. */
			((struct dtss_schedule *)a->u.schedules.views[i].schedule)->status = &all[i];
	}
	p->in.failed |= !has_any;
}
