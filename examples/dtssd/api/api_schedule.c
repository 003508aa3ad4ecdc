/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_schedule.h"
#include "common/saved.h"
#include "common/zoneinfo.h"
#include "dtssd/api/job.h"
#include "dtssd/lists/merged.h"
#include "dtssd/agents/mail.h"
#include "dtssd/runs/parameters.h"

struct schedules {
	const struct dtss_schedule_view *views;
	size_t count;
	const char *next;
};
static const struct json_field schedules_fields[] = {
	{ .name = "schedules",
	  .kind = &kind_objects,
	  JSON_MANY(struct schedules, views, count),
	  .flags = JSON_THERE,
	  .of = &json_schedule_view },
	{ JSON_MEMBER(struct schedules, next), .kind = &kind_text,
	  .about = "Present if there are more schedules; pass it as the parameter after to get the next page" },
};
const struct json_shape api_schedule_page = { JSON_SHAPE("SchedulePage", schedules_fields, struct schedules),
					      .tolerant = 1 };

/* ---- parameters ---- */

struct put_query {
	uint32_t is_new;
	uint32_t dry_run;
};
static const struct json_field put_fields[] = {
	{ .name = "new",
	  .kind = &kind_number,
	  JSON_AT(struct put_query, is_new),
	  .max = 1,
	  .about = "Set to 1 to fail with status 409 instead of replacing a schedule with the same name" },
	{ JSON_MEMBER(struct put_query, dry_run), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to check the definition and return it with its defaults, without storing it" },
};
const struct json_shape api_schedule_put_query = { JSON_SHAPE("SchedulePutQuery", put_fields, struct put_query) };

struct page_query {
	const char *after;
	const char *signal;
	uint32_t limit;
};
static const struct json_field page_fields[] = {
	{ JSON_MEMBER(struct page_query, after), .kind = &kind_text,
	  .about = "Return the schedules whose names sort after this name" },
	{ JSON_MEMBER(struct page_query, signal), .kind = &kind_text,
	  .about = "Return only the schedules whose signal starts with this prefix" },
	{ JSON_MEMBER(struct page_query, limit), .kind = &kind_number, .min = 1, .max = DTSS_LIST_MAX,
	  .about = "Maximum number of schedules to return" },
};
const struct json_shape api_schedule_page_query = { JSON_SHAPE("SchedulePageQuery", page_fields, struct page_query) };

struct fire_query {
	int64_t slot;
	uint32_t force;
};
static const struct json_field fire_fields[] = {
	{ JSON_MEMBER(struct fire_query, slot), .kind = &kind_time,
	  .about = "Past scheduled time to run; it must not have a task yet (default: now)" },
	{ JSON_MEMBER(struct fire_query, force), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to run that time even if its earlier run may have been removed from the history" },
};
const struct json_shape api_schedule_fire_query = { JSON_SHAPE("ScheduleFireQuery", fire_fields, struct fire_query) };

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
	static const struct problem taken = { .code = DTSS_E_CONFLICT,
					      .field = "name",
					      .sentence = "name: a schedule with this name already exists" };

	if (problem_is_about_run(answer) ||
	    dtss_node_answer_reason(x->server->node, answer) == DTSS_REASON_HISTORY_UNKNOWN)
		reply_refusal(x, answer, NULL);
	else if (answer->result == DTSS_E_NOT_FOUND && x->segment)
		reply_error(x, DTSS_E_NOT_FOUND, "there is no schedule %s", x->segment);
	else if (answer->problem.field && strcmp(answer->problem.field, "when") == 0)
		reply_field(x, answer->result, "cron", answer->problem.expected);
	else if (answer->problem.field && strcmp(answer->problem.field, "slot") == 0)
		reply_field(x, answer->result, "slot", answer->problem.expected);
	else if (answer->problem.field && strcmp(answer->problem.field, "renamed_from") == 0)
		reply_refusal(x, answer, NULL);
	else if (answer->result == DTSS_E_CONFLICT)
		reply_problem(x, &taken);
	else
		reply_refusal(x, answer, NULL);
}

static void reply_schedule(struct exchange *x, const struct dtss_schedule_view *view)
{
	const struct dtss_answer_cells cells = merged_answer(x);
	const int has_cell = cells.item_count == 1 && !x->relay;
	char cell[sizeof "255"];

	reply_object(x, MHD_HTTP_OK, &json_schedule_view, view);
	if (has_cell && snprintf(cell, sizeof cell, "%u", (unsigned)cells.items[0]) > 0)
		MHD_add_response_header(x->response, CELL_HEADER, cell);
}

static void one_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		schedule_refused(x, answer);
	else if (answer->u.schedules.count > 0)
		reply_schedule(x, answer->u.schedules.views);
	else
		reply_object(x, MHD_HTTP_OK, &api_schedule_name, x);
}

/* An agent that polls gets its pending response now, so that its next poll learns of the new pattern. */
static void enabled_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const int has_view = answer->result == 0 && answer->u.schedules.count > 0;
	const char *signal = has_view ? answer->u.schedules.views->schedule->signal : NULL;

	if (signal && strncmp(signal, DTSS_SIGNAL_FILE, strlen(DTSS_SIGNAL_FILE)) == 0)
		mail_recall(x->server->mail);
	one_answered(x, answer);
}

struct stored_zone {
	const char *name;
	char *hex;
};
static const struct json_field zone_fields[] = {
	{ .name = "tz",
	  .kind = &kind_text,
	  JSON_AT(struct stored_zone, name),
	  .about = "Name of the time zone; absent for UTC" },
	{ .name = "data",
	  .kind = &kind_text,
	  JSON_AT(struct stored_zone, hex),
	  .about = "The time zone file (TZif) that the scheduler uses, in hexadecimal; absent for UTC" },
};
const struct json_shape api_schedule_zone = { JSON_SHAPE("ScheduleZone", zone_fields, struct stored_zone),
					      .tolerant = 1 };

static void reply_zone(struct exchange *x, const struct dtss_schedule *schedule)
{
	struct stored_zone zone = { schedule->zone, schedule->zone_len ? malloc(2 * schedule->zone_len + 1) : NULL };

	if (schedule->zone_len > 0 && !zone.hex) {
		reply_nomem(x);
		return;
	}
	for (size_t i = 0; i < schedule->zone_len; i++)
		(void)snprintf(zone.hex + 2 * i, 3, "%02x", ((const unsigned char *)schedule->zone_data)[i]);
	reply_object(x, MHD_HTTP_OK, &api_schedule_zone, &zone);
	free(zone.hex);
}

static void zone_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		schedule_refused(x, answer);
	else
		reply_zone(x, answer->u.schedules.views->schedule);
}

static void all_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct schedules all = { answer->u.schedules.views, answer->u.schedules.count, NULL };

	if (answer->result == 0 && answer->u.schedules.more)
		all.next = all.views[all.count - 1].schedule->name;
	if (answer->result != 0)
		schedule_refused(x, answer);
	else
		reply_object(x, MHD_HTTP_OK, &api_schedule_page, &all);
}

void api_schedule_verb(struct exchange *x)
{
	const uint32_t what = x->route->verb;
	const struct dtss_schedule_request schedule = { .size = sizeof schedule, .what = what, .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };

	exchange_ask(x, &request, what == DTSS_SCHEDULE_RESUME ? enabled_answered : one_answered);
}

/* ---- a new one, or a change ---- */

/* The parsed request, which lives as long as the exchange. */
struct put {
	struct json_reader reader;
	json_t *body;
	uint32_t verb;
	json_t *description; /* the members of the body that are read into workflow */
	struct dtss_workflow workflow;
	const struct job *jobs; /* one for each task; NULL only if the body has no valid "task" or "tasks" */
};

static const struct json_field definition_fields[] = {
	{ .kind = &kind_members, .flags = JSON_REQUIRED, .of = &json_schedule },
	{ .name = "source",
	  .kind = &kind_text,
	  JSON_AT(struct put, workflow.source),
	  .about = "The source text of the workflow, at most 512 KiB; it is stored, but not parsed" },
	PARAMETERS_FIELD(struct put),
	{ .name = "description",
	  .kind = &kind_text,
	  JSON_AT(struct put, workflow.description),
	  .about = "What the workflow does, in at most 4,096 bytes" },
	{ .name = "project",
	  .kind = &kind_text,
	  JSON_AT(struct put, workflow.project),
	  .about = "The project of dtss apply that manages the schedule" },
	{ .name = "commit",
	  .kind = &kind_text,
	  JSON_AT(struct put, workflow.commit),
	  .about = "Git commit of the workflow's file, followed by -dirty if the file differed from it" },
};
const struct json_shape api_schedule_definition = { JSON_SHAPE("Schedule", definition_fields, struct put) };

/* Takes the members that a struct dtss_schedule lacks out of the body, and reads them. */
static int read_description(struct put *put)
{
	const struct json_shape shape = { .fields = definition_fields + 1, .count = api_schedule_definition.count - 1 };

	for (size_t i = 0; i < json_schedule.count; i++) /* Some are looked for before json_read() removes a null. */
		if (json_is_null(json_object_get(put->body, json_schedule.fields[i].name)))
			json_object_del(put->body, json_schedule.fields[i].name);
	put->description = json_object();
	for (const struct json_field *field = shape.fields; field < shape.fields + shape.count; field++) {
		json_t *value = json_object_get(put->body, field->name);

		if (value && !json_is_null(value) && !json_object_get(put->body, "tasks"))
			return problem_field(&put->reader.problem, DTSS_E_INVALID, field->name,
					     "this field only together with \"tasks\"");
		if (!put->description || (value && json_object_set(put->description, field->name, value) != 0))
			return problem_set(&put->reader.problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
		json_object_del(put->body, field->name);
	}
	put->workflow.size = sizeof put->workflow;
	return json_read(&put->reader, put->description, &shape, put);
}

/* Takes the handlers and their arguments out of the body, which was parsed from text. Returns 0, or -1 with a problem. */
static int read_jobs(struct put *put, struct json_span text)
{
	const int is_workflow = !json_object_get(put->body, "task");
	const char *name = is_workflow ? "tasks" : "task";
	json_t *tasks = json_object_get(put->body, name);
	size_t mark;

	if (is_workflow ? !json_is_array(tasks) : !json_is_object(tasks))
		return 0; /* json_read_schedule() reports it. */
	mark = json_path_push(&put->reader, name, -1);
	put->jobs = job_take_tasks(&put->reader, job_member_text(put->body, text, name), tasks, NULL);
	json_path_pop(&put->reader, mark);
	return put->jobs ? 0 : -1;
}

static void put_free(void *state)
{
	struct put *put = state;

	json_reader_fini(&put->reader);
	json_decref(put->body);
	json_decref(put->description);
	free(put);
}

static int is_about(const struct dtss_answer *answer, const char *prefix)
{
	return answer->result != 0 && answer->problem.field &&
	       strncmp(answer->problem.field, prefix, strlen(prefix)) == 0;
}

/* Only the node knows whether it has a stored copy of the zone. If it has none, the system says what is missing. */
static int explain_zone(const struct put *put, struct problem *p)
{
	struct zoneinfo zone;

	if (zoneinfo_open(&zone, json_string_value(json_object_get(put->body, "tz")), p) != 0)
		return 1;
	zoneinfo_close(&zone);
	return 0;
}

/* The node reports a task of a workflow as "task.FIELD" and an index. */
static void explain_task(const struct dtss_answer *answer, struct problem *p)
{
	char field[PROBLEM_FIELD_MAX];

	snprintf(field, sizeof field, "tasks[%zu]%s", answer->problem.index, answer->problem.field + strlen("task"));
	problem_of(p, answer->result, &(struct dtss_problem){ field, answer->problem.expected, 0 }, -1);
}

static void put_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const struct put *put = x->state;
	struct problem p = { 0 };

	if (is_about(answer, "task.") && json_object_get(put->body, "tasks")) {
		explain_task(answer, &p);
	} else if (!is_about(answer, "zone") || !explain_zone(put, &p)) {
		enabled_answered(x, answer);
		return;
	}
	reply_problem(x, &p);
}

/* stored is the schedule that is being replaced, or NULL. */
static void put_send(struct exchange *x, const struct dtss_schedule *stored)
{
	struct put *put = x->state;
	struct dtss_schedule schedule = { .size = sizeof schedule };
	const struct dtss_schedule_request what = { .size = sizeof what, .what = put->verb, .schedule = &schedule };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &what };

	request.workflow = json_object_size(put->description) > 0 ? &put->workflow : NULL;
	if (stored && !json_object_get(put->body, "expect_ms")) /* A client of 0.4 omits it when it edits a schedule. */
		schedule.expect_ms = stored->expect_ms;
	if (stored && !json_object_get(put->body, "max_active_runs"))
		schedule.max_active_runs = stored->max_active_runs;
	if (stored && !json_object_get(put->body, "dynamic"))
		schedule.dynamic = stored->dynamic;
	if (json_read_schedule(&put->reader, put->body, stored, &schedule) != 0) {
		reply_problem(x, &put->reader.problem);
		return;
	}
	job_give_payloads(put->jobs, (struct dtss_task_spec *)schedule.task, json_schedule_task_count(put->body));
	exchange_ask(x, &request, put_answered);
}

static void stored_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result == 0 || answer->result == DTSS_E_NOT_FOUND || answer->result == DTSS_E_INVALID)
		put_send(x, answer->result == 0 ? answer->u.schedules.views->schedule : NULL);
	else
		schedule_refused(x, answer);
}

static void ask_stored(struct exchange *x, const char *name)
{
	const struct dtss_schedule_request get = { .size = sizeof get, .what = DTSS_SCHEDULE_GET, .name = name };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &get };

	exchange_ask(x, &request, stored_answered);
}

void api_schedules_put(struct exchange *x)
{
	struct put_query query = { 0 };
	struct put *put;

	if (exchange_query(x, &query) != 0)
		return;
	if (query.dry_run && query.is_new) {
		reply_field(x, DTSS_E_INVALID, "dry_run", "either \"new\" or \"dry_run\", not both");
		return;
	}
	put = exchange_state(x, sizeof *put, put_free);
	if (!put)
		return;
	put->verb = query.dry_run ? DTSS_SCHEDULE_CHECK : query.is_new ? DTSS_SCHEDULE_ADD : DTSS_SCHEDULE_PUT;
	put->body = json_read_text(&put->reader, x->body ? x->body : "", x->body_len);
	if (!put->body || read_description(put) != 0 || read_jobs(put, json_span_of(x->body, x->body_len)) != 0)
		reply_problem(x, &put->reader.problem);
	else if (!query.is_new &&
		 (json_schedule_lacks_command(put->body) || !json_object_get(put->body, "expect_ms") ||
		  !json_object_get(put->body, "max_active_runs") || !json_object_get(put->body, "dynamic")))
		ask_stored(x, json_string_value(json_object_get(put->body, "name")));
	else
		put_send(x, NULL);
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

void api_schedule_get_zone(struct exchange *x)
{
	const struct dtss_schedule_request get = { .size = sizeof get, .what = DTSS_SCHEDULE_GET, .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &get };

	exchange_ask(x, &request, zone_answered);
}

struct firing {
	struct dtss_workflow workflow;
};
static const struct json_field firing_fields[] = { OVERRIDES_FIELD(struct firing) };
const struct json_shape api_schedule_firing = { JSON_SHAPE("Firing", firing_fields, struct firing) };

static void fire_send(struct exchange *x, void *base)
{
	const struct firing *firing = base;
	struct dtss_schedule_request schedule = { .size = sizeof schedule,
						  .what = DTSS_SCHEDULE_FIRE,
						  .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };
	struct fire_query query = { 0 };

	request.workflow = firing->workflow.parameter_count > 0 ? &firing->workflow : NULL;
	if (exchange_query(x, &query) != 0)
		return;
	schedule.slot_ns = query.slot;
	if (query.force)
		schedule.what = DTSS_SCHEDULE_FIRE_FORCED;
	exchange_ask(x, &request, one_answered);
}

void api_schedule_fire(struct exchange *x)
{
	exchange_body(x, &(struct firing){ 0 }, fire_send);
}

/* The path is bytes, whatever they are but NUL. */
void api_schedule_file(struct exchange *x)
{
	struct dtss_schedule_request schedule = { .size = sizeof schedule,
						  .what = DTSS_SCHEDULE_FILE,
						  .name = x->segment };
	struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule };
	char *path = x->body_len > 0 ? strndup(x->body, x->body_len) : NULL;

	schedule.payload = path;
	if (exchange_query(x, &schedule.slot_ns) != 0) {
		free(path);
		return;
	}
	if (!path || strlen(path) != x->body_len)
		reply_error(x, DTSS_E_INVALID,
			    "request body: expected the path of the file that triggers the schedule, as plain text");
	else
		exchange_ask(x, &request, one_answered);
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
	{ JSON_MEMBER(struct sent, name), .kind = &kind_text, .flags = JSON_REQUIRED },
	{ JSON_MEMBER(struct sent, schedules), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of schedules that the signal triggered" },
	{ JSON_MEMBER(struct sent, tasks), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of tasks that were waiting for the signal; counted up to 1,000" },
};
const struct json_shape api_signal_sent = { JSON_SHAPE("Signal", sent_fields, struct sent), .tolerant = 1 };

static void signal_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const struct sent sent = { x->segment, answer->u.schedules.count, answer->u.schedules.more };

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

	schedule.payload = payload;
	if (x->body_len > 0 && (!payload || strlen(payload) != x->body_len || !saved_is_utf8(payload)))
		reply_error(x, DTSS_E_INVALID, "request body: expected UTF-8 text without NUL bytes");
	else
		exchange_ask(x, &request, signal_answered);
	free(payload);
	exchange_drop_body(x);
}
