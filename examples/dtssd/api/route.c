/* SPDX-License-Identifier: MIT */
#include "dtssd/server.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define V2 "/api/v2"

/* The whole API. openapi.json is made from this table. */
const struct route routes[] = {
	{ "POST", "/api/v1/heartbeat", api_v1_heartbeat, ROUTE_V1 | ROUTE_COMMIT, NULL,
	  "A placement worker announces itself", &api_v1_beat, &api_v1_status },
	{ "POST", "/api/v1/schedule", api_v1_schedule, ROUTE_V1, NULL, "Which worker should run this?", &api_v1_place,
	  &api_v1_placement },
	{ "GET", "/api/v1/workers", api_v1_workers, ROUTE_V1, NULL, "Workers that can be placed on", NULL,
	  &api_v1_worker },
	{ "POST", V2 "/tasks", api_tasks_submit, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "Submit a task, an array of tasks, or NDJSON", &json_task, &json_task_view },
	{ "GET", V2 "/tasks", api_tasks_list, 0, &api_list_query, "List tasks", NULL, &api_task_page },
	{ "POST", V2 "/tasks/cancel", api_tasks_cancel, ROUTE_COMMIT, &api_many_live_query,
	  "Cancel all tasks that the filters let through", NULL, &api_many_done },
	{ "POST", V2 "/tasks/retry", api_tasks_retry, ROUTE_COMMIT, &api_many_ended_query,
	  "Submit them again; without a state, those that ended badly by themselves", NULL, &api_many_done },
	{ "POST", V2 "/tasks/hold", api_tasks_hold, ROUTE_COMMIT, &api_many_live_query, "Keep them from running", NULL,
	  &api_many_done },
	{ "POST", V2 "/tasks/release", api_tasks_release, ROUTE_COMMIT, &api_many_live_query,
	  "Let those that are held go", NULL, &api_many_done },
	{ "POST", V2 "/tasks/remove", api_tasks_remove, ROUTE_COMMIT, &api_many_ended_query,
	  "Remove them and their output, if they have ended", NULL, &api_many_done },
	{ "GET", V2 "/tasks/{id}", api_task_get, 0, NULL, "One task", NULL, &json_task_view },
	{ "GET", V2 "/tasks/{id}/log", api_task_log, 0, &api_log_query, "What an attempt wrote", NULL, NULL },
	{ "GET", V2 "/tasks/{id}/result", api_task_result, 0, &api_result_query, "What a task has left for others",
	  NULL, NULL },
	{ "POST", V2 "/tasks/{id}/input", api_task_input, ROUTE_COMMIT, &api_input_query, "Append to what a task reads",
	  NULL, &api_log_length },
	{ "GET", V2 "/tasks/{id}/explain", api_task_explain, 0, &api_explain_query,
	  "Why a task does not run; or did not, after event at", NULL, &json_explained },
	{ "POST", V2 "/tasks/{id}/cancel", api_task_cancel, ROUTE_COMMIT | ROUTE_ONCE, NULL, "Cancel a task", NULL,
	  &json_task_view },
	{ "POST", V2 "/tasks/{id}/remove", api_task_remove, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "Remove a finished task and its output", NULL, &api_task_removed },
	{ "POST", V2 "/tasks/{id}/retry", api_task_retry, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "Submit a finished task again", NULL, &json_task_view },
	{ "POST", V2 "/tasks/{id}/hold", api_task_hold, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "Keep a waiting task from running", NULL, &json_task_view },
	{ "POST", V2 "/tasks/{id}/release", api_task_release, ROUTE_COMMIT | ROUTE_ONCE, NULL, "Let a held task go",
	  NULL, &json_task_view },
	{ "GET", V2 "/workers", api_workers_list, 0, NULL, "All workers by name", NULL, &api_worker_page },
	{ "POST", V2 "/workers/{name}/drain", api_worker_drain, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "No new work; what runs may finish", NULL, &api_worker_name },
	{ "POST", V2 "/workers/{name}/cordon", api_worker_cordon, ROUTE_COMMIT | ROUTE_ONCE, NULL, "No new work", NULL,
	  &api_worker_name },
	{ "POST", V2 "/workers/{name}/uncordon", api_worker_uncordon, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "End drain and cordon", NULL, &api_worker_name },
	{ "POST", V2 "/workers/{name}/poll", api_worker_poll, 0, &api_poll_query, "An agent's heartbeat and its answer",
	  &json_heartbeat, &json_poll },
	{ "POST", V2 "/workers/{name}/log", api_worker_log, ROUTE_COMMIT, &api_append_query, "An agent appends output",
	  NULL, &api_log_length },
	{ "POST", V2 "/workers/{name}/input", api_worker_input, 0, &api_take_query,
	  "An agent takes what a task reads; 204: that was all", NULL, NULL },
	{ "POST", V2 "/workers/{name}/result", api_worker_result, 0, &api_parent_query,
	  "An agent takes what a task has left for one that waited for it; 204: nothing", NULL, NULL },
	{ "POST", V2 "/workers/{name}/steps", api_worker_steps, 0, &api_attempt_query,
	  "An agent takes what earlier attempts have done", NULL, NULL },
	{ "POST", V2 "/schedules", api_schedules_put, ROUTE_COMMIT | ROUTE_ONCE, &api_schedule_put_query,
	  "A schedule, in place of that of its name", &json_schedule, &json_schedule_view },
	{ "GET", V2 "/schedules", api_schedules_list, 0, &api_schedule_page_query, "All schedules by name", NULL,
	  &api_schedule_page },
	{ "GET", V2 "/schedules/{name}", api_schedule_get, 0, NULL, "One schedule", NULL, &json_schedule_view },
	{ "POST", V2 "/schedules/{name}/remove", api_schedule_remove, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "End it; its tasks stay", NULL, &api_schedule_name },
	{ "POST", V2 "/schedules/{name}/pause", api_schedule_pause, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "Skip its slots until it is resumed", NULL, &json_schedule_view },
	{ "POST", V2 "/schedules/{name}/resume", api_schedule_resume, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "Run its slots again", NULL, &json_schedule_view },
	{ "POST", V2 "/schedules/{name}/fire", api_schedule_fire, ROUTE_COMMIT | ROUTE_ONCE, &api_schedule_fire_query,
	  "Run it now", NULL, &json_schedule_view },
	{ "POST", V2 "/schedules/{name}/file", api_schedule_file, ROUTE_COMMIT | ROUTE_ONCE, &api_schedule_file_query,
	  "An agent has found a file for it; the body is the path", NULL, &json_schedule_view },
	{ "POST", V2 "/signals/{name}", api_signal, ROUTE_COMMIT | ROUTE_ONCE, NULL,
	  "Run the schedules that have this signal; the body is what it brings", NULL, &api_signal_sent },
	{ "GET", V2 "/groups", api_groups_list, 0, &api_group_page_query, "All groups, as they came", NULL,
	  &api_group_page },
	{ "GET", V2 "/groups/{name}", api_group_get, 0, NULL, "One group: its tasks, counted by state", NULL,
	  &api_group },
	{ "POST", V2 "/groups/{name}/close", api_group_close, ROUTE_COMMIT, NULL,
	  "From now on it ends as soon as nothing in it lives", NULL, &api_group },
	{ "POST", V2 "/outboxes", api_outbox, 0, NULL, "Tasks in the SQLite file whose path is the body are taken over",
	  NULL, &api_outbox_made },
	{ "GET", V2 "/link", api_link, 0, NULL, "A program goes on in frames: see dtss_link(7)", NULL, NULL },
	{ "GET", V2 "/events", api_events, 0, &api_event_query, "What happened after an event, a line each", NULL,
	  &api_event },
	{ "GET", V2 "/stats", api_stats_get, 0, NULL, "Counters", NULL, &json_stats },
	{ "GET", V2 "/openapi.json", api_openapi_get, 0, NULL, "This description", NULL, NULL },
	{ "GET", "/metrics", api_metrics, 0, NULL, "The same and more, for Prometheus", NULL, NULL },
	{ "GET", "/healthz", api_healthz, ROUTE_OPEN, NULL, "The process is alive", NULL, &api_health },
	{ "GET", "/readyz", api_readyz, ROUTE_OPEN, NULL, "It leads and its store takes writes", NULL, &api_readiness },
};
const size_t route_count = sizeof routes / sizeof routes[0];

/* %XX as the byte; that each is one, and none a NUL, was seen to in the head. */
static void decode(char *text)
{
	char *out = text;

	for (; *text; out++) {
		if (*text == '%' && isxdigit((unsigned char)text[1]) && isxdigit((unsigned char)text[2])) {
			char digits[] = { text[1], text[2], '\0' };

			*out = (char)strtoul(digits, NULL, 16);
			text += 3;
		} else {
			*out = *text++;
		}
	}
	*out = '\0';
}

/* 1 when path has the form of pattern; then its {} is from *ret_segment to *ret_end. */
static int matches(const char *pattern, char *path, char **ret_segment, char **ret_end)
{
	const char *brace = strchr(pattern, '{'), *rest;
	size_t head = brace ? (size_t)(brace - pattern) : strlen(pattern) + 1;
	char *segment = path + head, *end;

	if (strncmp(pattern, path, head) != 0)
		return 0;
	if (!brace)
		return 1;
	rest = strchr(brace, '}') + 1;
	end = segment + strlen(segment) - strlen(rest);
	if (end <= segment || strcmp(end, rest) != 0)
		return 0;
	if (rest[0] == '\0' && strchr(segment, '/')) /* a longer path; but a worker's name may have a slash */
		return 0;
	*ret_segment = segment;
	*ret_end = end;
	return 1;
}

/* HEAD is GET without the body, which libmicrohttpd leaves out. */
static int serves(const struct route *route, const char *method)
{
	return strcmp(route->method, strcmp(method, "HEAD") == 0 ? "GET" : method) == 0;
}

const struct route *route_find(const char *method, char *path, const char **ret_segment, char *allow, size_t cap)
{
	char *segment = NULL, *end = NULL;

	allow[0] = '\0';
	for (size_t i = 0; i < route_count; i++) {
		size_t len = strlen(allow);

		if (!matches(routes[i].path, path, &segment, &end))
			continue;
		if (serves(&routes[i], method)) {
			*ret_segment = segment;
			if (end) {
				*end = '\0';
				decode(segment);
			}
			return &routes[i];
		}
		snprintf(allow + len, cap - len, "%s%s%s", len ? ", " : "", routes[i].method,
			 serves(&routes[i], "HEAD") ? ", HEAD" : "");
	}
	return NULL;
}
