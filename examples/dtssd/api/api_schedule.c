/* SPDX-License-Identifier: MIT */
#include "dtssd/server.h"

#include <stdlib.h>
#include <string.h>
#include "common/saved.h"
#include "common/zoneinfo.h"

struct schedules {
	const struct dtss_schedule_view *views;
	size_t count;
	const char *next;
};
static const struct json_field schedules_fields[] = {
	{ .name = "schedules",
	  .kind = &kind_objects,
	  JSON_MANY(struct schedules, views, count),
	  .flags = JSON_ALWAYS | JSON_REQUIRED,
	  .of = &json_schedule_view },
	{ .name = "next",
	  .kind = &kind_text,
	  JSON_AT(struct schedules, next),
	  .about = "Present if there are more schedules; pass it as the parameter after to get the next page" },
};
const struct json_shape api_schedule_page = { JSON_SHAPE("SchedulePage", schedules_fields, struct schedules),
					      .tolerant = 1 };

/* ---- parameters ---- */

struct put_query {
	uint32_t is_new;
};
static const struct json_field put_fields[] = {
	{ .name = "new",
	  .kind = &kind_number,
	  JSON_AT(struct put_query, is_new),
	  .max = 1,
	  .about = "Set to 1 to fail with status 409 instead of replacing a schedule with the same name" },
};
const struct json_shape api_schedule_put_query = { JSON_SHAPE("SchedulePutQuery", put_fields, struct put_query) };

struct page_query {
	const char *after;
	const char *signal;
	uint32_t limit;
};
static const struct json_field page_fields[] = {
	{ .name = "after",
	  .kind = &kind_text,
	  JSON_AT(struct page_query, after),
	  .about = "Return the schedules whose names sort after this name" },
	{ .name = "signal",
	  .kind = &kind_text,
	  JSON_AT(struct page_query, signal),
	  .about = "Return only the schedules whose signal starts with this prefix" },
	{ .name = "limit",
	  .kind = &kind_number,
	  JSON_AT(struct page_query, limit),
	  .min = 1,
	  .max = DTSS_LIST_MAX,
	  .about = "Maximum number of schedules to return" },
};
const struct json_shape api_schedule_page_query = { JSON_SHAPE("SchedulePageQuery", page_fields, struct page_query) };

static const struct json_field fire_fields[] = {
	{ .name = "slot",
	  .kind = &kind_time,
	  .size = sizeof(int64_t),
	  .about = "Past scheduled time to run; it must not have a task yet (default: now)" },
};
const struct json_shape api_schedule_fire_query = { JSON_SHAPE("ScheduleFireQuery", fire_fields, int64_t) };

static const struct json_field file_fields[] = {
	{ .name = "created",
	  .kind = &kind_time,
	  .size = sizeof(int64_t),
	  .about = "Creation time of the schedule; distinguishes it from a newer schedule with the same name" },
};
const struct json_shape api_schedule_file_query = { JSON_SHAPE("ScheduleFileQuery", file_fields, int64_t) };

/* ---- answers ---- */

static const struct json_field name_fields[] = {
	{ .name = "name", .kind = &kind_text, JSON_AT(struct exchange, segment), .flags = JSON_REQUIRED },
};
const struct json_shape api_schedule_name = { JSON_SHAPE("ScheduleName", name_fields, struct exchange), .tolerant = 1 };

static void schedule_refused(struct exchange *x, const struct dtss_answer *answer)
{
	struct problem p = { 0 };

	if (answer->result == DTSS_E_NOT_FOUND && x->segment) {
		problem_set(&p, DTSS_E_NOT_FOUND, "there is no schedule %s", x->segment);
		reply_problem(x, &p);
	} else if (answer->problem.field && strcmp(answer->problem.field, "when") == 0) {
		problem_field(&p, answer->result, "cron", answer->problem.expected);
		reply_problem(x, &p);
	} else if (answer->problem.field && strcmp(answer->problem.field, "slot") == 0) {
		problem_field(&p, answer->result, "slot", answer->problem.expected);
		reply_problem(x, &p);
	} else if (answer->result == DTSS_E_CONFLICT) {
		problem_set(&p, DTSS_E_CONFLICT, "name: a schedule with this name already exists");
		reply_problem(x, &p);
	} else {
		reply_refusal(x, answer, NULL);
	}
}

static void one_answered(struct exchange *x, size_t index, const struct dtss_answer *answer)
{
	(void)index;
	if (answer->result != 0)
		schedule_refused(x, answer);
	else if (answer->u.schedules.count > 0)
		reply_object(x, MHD_HTTP_OK, &json_schedule_view, answer->u.schedules.views);
	else
		reply_object(x, MHD_HTTP_OK, &api_schedule_name, x);
}

static void all_answered(struct exchange *x, size_t index, const struct dtss_answer *answer)
{
	struct schedules all = { answer->u.schedules.views, answer->u.schedules.count, NULL };

	(void)index;
	if (answer->result == 0 && answer->u.schedules.more)
		all.next = all.views[all.count - 1].schedule->name;
	if (answer->result != 0)
		schedule_refused(x, answer);
	else
		reply_object(x, MHD_HTTP_OK, &api_schedule_page, &all);
}

static void ask(struct exchange *x, uint32_t what)
{
	const struct dtss_schedule_request schedule = { .size = sizeof schedule, .what = what, .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };

	exchange_ask(x, &request, one_answered);
}

/* ---- a new one, or a change ---- */

static void put(struct exchange *x, struct json_reader *r, uint32_t verb, struct dtss_schedule *schedule)
{
	const struct dtss_schedule_request what = { .size = sizeof what, .what = verb, .schedule = schedule };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &what };
	struct zoneinfo zone;

	if (!schedule->when && !schedule->signal) {
		problem_field(&r->problem, DTSS_E_INVALID, "cron",
			      "a cron expression, or the field \"signal\" instead");
		reply_problem(x, &r->problem);
		return;
	}
	if (schedule->zone && (!schedule->zone[0] || strcmp(schedule->zone, "UTC") == 0))
		schedule->zone = NULL;
	if (schedule->zone &&
	    zoneinfo_open(&zone, schedule->zone, &r->problem) != 0) { /* which says what may be meant */
		reply_problem(x, &r->problem);
		return;
	}
	if (schedule->zone)
		zoneinfo_close(&zone);
	exchange_ask(x, &request, one_answered);
}

void api_schedules_put(struct exchange *x)
{
	struct dtss_schedule schedule = { .size = sizeof schedule };
	struct json_reader r = { 0 };
	struct put_query query = { 0 };
	json_t *body;

	if (exchange_query(x, &query) != 0)
		return;
	body = json_read_text(&r, x->body ? x->body : "", x->body_len);

	if (body && json_read(&r, body, &json_schedule, &schedule) == 0) {
		if (schedule.signal && schedule.signal[0] && !json_is_string(json_object_get(body, "overlap")))
			schedule.overlap =
				DTSS_OVERLAP_ALLOW; /* Each signal brings something else, so none is dropped unasked. */
		put(x, &r, query.is_new ? DTSS_SCHEDULE_ADD : DTSS_SCHEDULE_PUT, &schedule);
	} else {
		reply_problem(x, &r.problem);
	}
	json_reader_fini(&r);
	json_decref(body);
	exchange_drop_body(x);
}

void api_schedules_list(struct exchange *x)
{
	struct page_query query = { .limit = DTSS_LIST_MAX };
	struct dtss_schedule_request schedule = { .size = sizeof schedule, .what = DTSS_SCHEDULE_LIST };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };

	if (exchange_query(x, &query) != 0)
		return;
	schedule.limit = query.limit;
	schedule.name = query.after;
	schedule.signal = query.signal;
	exchange_ask(x, &request, all_answered);
}

void api_schedule_get(struct exchange *x)
{
	ask(x, DTSS_SCHEDULE_GET);
}

void api_schedule_remove(struct exchange *x)
{
	ask(x, DTSS_SCHEDULE_REMOVE);
}

void api_schedule_pause(struct exchange *x)
{
	ask(x, DTSS_SCHEDULE_PAUSE);
}

void api_schedule_resume(struct exchange *x)
{
	ask(x, DTSS_SCHEDULE_RESUME);
}

void api_schedule_fire(struct exchange *x)
{
	struct dtss_schedule_request schedule = { .size = sizeof schedule,
						  .what = DTSS_SCHEDULE_FIRE,
						  .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };

	if (exchange_query(x, &schedule.slot_ns) == 0)
		exchange_ask(x, &request, one_answered);
}

/* The path is bytes, whatever they are but NUL. */
void api_schedule_file(struct exchange *x)
{
	struct dtss_schedule_request schedule = { .size = sizeof schedule,
						  .what = DTSS_SCHEDULE_FILE,
						  .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };
	char *path = x->body_len > 0 ? strndup(x->body, x->body_len) : NULL;
	struct problem p = { 0 };

	schedule.payload = path;
	if (exchange_query(x, &schedule.slot_ns) != 0) {
		free(path);
		return;
	}
	if (!path || strlen(path) != x->body_len) {
		problem_set(&p, DTSS_E_INVALID, "request body: expected a file path");
		reply_problem(x, &p);
	} else {
		exchange_ask(x, &request, one_answered);
	}
	free(path);
	exchange_drop_body(x);
}

/* ---- signals ---- */

struct sent {
	const char *name;
	uint64_t schedules;
	uint64_t tasks;
};
static const struct json_field sent_fields[] = {
	{ .name = "name", .kind = &kind_text, JSON_AT(struct sent, name), .flags = JSON_REQUIRED },
	{ .name = "schedules",
	  .kind = &kind_number,
	  JSON_AT(struct sent, schedules),
	  .flags = JSON_ALWAYS | JSON_REQUIRED,
	  .about = "Number of schedules that the signal triggered" },
	{ .name = "tasks",
	  .kind = &kind_number,
	  JSON_AT(struct sent, tasks),
	  .flags = JSON_ALWAYS | JSON_REQUIRED,
	  .about = "Number of tasks that were waiting for the signal; counted up to 1,000" },
};
const struct json_shape api_signal_sent = { JSON_SHAPE("Signal", sent_fields, struct sent), .tolerant = 1 };

static void signal_answered(struct exchange *x, size_t index, const struct dtss_answer *answer)
{
	const struct sent sent = { x->segment, answer->u.schedules.count, answer->u.schedules.more };

	(void)index;
	if (answer->result != 0)
		schedule_refused(x, answer);
	else
		reply_object(x, MHD_HTTP_OK, &api_signal_sent, &sent);
}

/* The body is what it brings, as it is. */
void api_signal(struct exchange *x)
{
	struct dtss_schedule_request schedule = { .size = sizeof schedule,
						  .what = DTSS_SCHEDULE_SIGNAL,
						  .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };
	char *payload = x->body_len > 0 ? strndup(x->body, x->body_len) : NULL;
	struct problem p = { 0 };

	schedule.payload = payload;
	if (x->body_len > 0 && (!payload || strlen(payload) != x->body_len || !saved_is_utf8(payload))) {
		problem_set(&p, DTSS_E_INVALID, "request body: expected UTF-8 text without NUL bytes");
		reply_problem(x, &p);
	} else {
		exchange_ask(x, &request, signal_answered);
	}
	free(payload);
	exchange_drop_body(x);
}
