/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include "common/agent_headers.h"
#include "common/bundle/manifest.h"
#include "common/json/json_warning.h"
#include "dtssd/api/api_outbox.h"
#include "dtssd/api/api_retry.h"
#include "dtssd/api/api_tail.h"
#include "dtssd/api/api_token.h"
#include "dtssd/auth/api_session.h"
#include "dtssd/auth/session.h"
#include "dtssd/durable/durable.h"
#include "dtssd/lease/api_lease.h"
#include "dtssd/lists/listing.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/raft/raft.h"
#include "dtssd/runs/api_run.h"
#include "dtssd/files/api_files.h"

/* What there is beside the answer of a route: other forms of it, and errors with more to say. */
static const struct {
	void (*handle)(struct exchange *x);
	const char *status;
	const char *about;
	const struct json_shape *gives;
} others[] = {
	{ api_tasks_submit, "200",
	  "JSON: the existing task with this key. NDJSON: a task or an error for each line of the request",
	  &json_task_view },
	{ api_task_retry, "200", "The task was already retried; the latest retry is returned", &json_task_view },
	{ api_worker_poll, "409", "A newer incarnation of this agent has registered", &json_poll },
	{ api_worker_log, "409", "The offset is beyond the stored output, or the attempt has ended", &api_log_gap },
	{ api_task_input, "409", "The offset is beyond the stored input, or the task accepts no more input",
	  &api_log_gap },
	{ api_readyz, "503", "The scheduler is not ready", &api_readiness },
};

static json_t *reference(const struct json_shape *shape)
{
	return json_pack("{s:s+}", "$ref", "#/components/schemas/", shape->name);
}

static json_t *many(const struct json_shape *shape)
{
	return json_pack("{s:s, s:o}", "type", "array", "items", reference(shape));
}

static json_t *property_of(const json_t *schema, const char *name)
{
	return json_object_get(json_object_get(schema, "properties"), name);
}

/*
 * Describes a submitted task, or else the other shape unless that is NULL. That shape declares id too, with a value that no
 * task has, so that a typed client can read id from the union. It cannot be null, because openapi-fetch drops such a member.
 */
static json_t *task_or(const struct json_shape *other)
{
	json_t *schema = other ? json_describe(other) : NULL;
	json_t *bare = json_pack("{s:s, s:s, s:{s:{s:s, s:s}, s:o}, s:[s], s:b}", "type", "object", "description",
				 "A task that was removed, or cannot be read at the moment", "properties", "id", "type",
				 "integer", "format", "int64", "warnings", many(&json_warning), "required", "id",
				 "additionalProperties", 0);

	if (schema)
		json_object_set_new(json_object_get(schema, "properties"), "id",
				    json_pack("{s:s, s:[i], s:s}", "type", "integer", "enum", 0, "description",
					      "Always absent; only a single task has an ID"));
	return json_pack("{s:{s:[o, o, o*]}}", "schema", "oneOf", reference(&json_task_view), bare, schema);
}

/* The {} of the path, such as a task's id or a worker's name. */
static json_t *segment_of(const char *path)
{
	const char *brace = strchr(path, '{');
	int is_id = brace && strncmp(brace, "{id}", 4) == 0;

	if (!brace)
		return NULL;
	return json_pack("{s:s%, s:s, s:b, s:{s:s}}", "name", brace + 1, strcspn(brace + 1, "}"), "in", "path",
			 "required", 1, "schema", "type", is_id ? "integer" : "string");
}

static int covers_cells(const struct route *route)
{
	return !cell_route_is_local(route) && !(route->flags & (ROUTE_V1 | ROUTE_OPEN)) &&
	       route->handle != api_openapi_get;
}

static json_t *request_header(const char *name, const char *about, json_t *schema)
{
	return json_pack("{s:s, s:s, s:b, s:s, s:o}", "name", name, "in", "header", "required", 0, "description", about,
			 "schema", schema);
}

static json_t *number_header(const char *name, const char *about, int max)
{
	return request_header(name, about,
			      json_pack("{s:s, s:i, s:i}", "type", "integer", "minimum", 0, "maximum", max));
}

static json_t *flag_header(const char *name, const char *about)
{
	return request_header(name, about, json_pack("{s:s, s:[i]}", "type", "integer", "enum", 1));
}

static json_t *text_header(const char *name, const char *about)
{
	return request_header(name, about, json_pack("{s:s}", "type", "string"));
}

static void add_submitter_headers(json_t *array, const struct route *route)
{
	json_array_append_new(array, text_header(LEASE_HEADER, "The lease of the job that makes the request"));
	json_array_append_new(array,
			      text_header(SUBMITTER_HEADER, "The attempt of the command that makes the request"));
	if (route->handle != api_runs_submit)
		json_array_append_new(array, text_header(STEP_HEADER,
							 "The percent-encoded name of that job's step, "
							 "so that the request takes effect once in all its runs"));
	json_array_append_new(array, flag_header(DURABLE_HEADER, "Set to 1 if the handler of that job is durable"));
	json_array_append_new(array,
			      flag_header(DETACH_HEADER,
					  "Set to 1 to make it from a task that was cancelled or has timed out"));
}

static void add_request_headers(json_t *array, const struct route *route)
{
	if (route->flags & ROUTE_ONCE)
		json_array_append_new(
			array,
			request_header(
				ONCE_HEADER,
				"Idempotency key: a request that is repeated with the same key takes effect only once",
				json_pack("{s:s, s:i, s:i}", "type", "string", "minLength", 1, "maxLength",
					  DTSS_NAME_LEN_MAX + 2)));
	if (covers_cells(route)) {
		json_array_append_new(array, number_header(CELL_HEADER, "Execute the request only in this cell",
							   DTSS_CELLS_MAX - 1));
		json_array_append_new(array,
				      number_header(PARTIAL_HEADER,
						    "Set to 1 to accept a result that lacks unreachable cells", 1));
	}
	if (!(route->flags & ROUTE_V1))
		json_array_append_new(array, text_header(STORE_HEADER,
							 "The expected identity of the store, or * to learn it"));
	if (route->handle == api_session_get || route->handle == api_sign_out)
		json_array_append_new(array, text_header(SESSION_KEY_HEADER,
							 "The key that every request with a session cookie needs"));
	if (route->handle == api_worker_poll) {
		json_array_append_new(array, text_header(AGENT_BOOT_HEADER,
							 "The ID of the current boot of the agent's machine"));
		json_array_append_new(array, flag_header(AGENT_EXPOSED_HEADER,
							 "Set to 1 if tasks can read the agent's credentials"));
	}
	if (route->handle == api_worker_poll || route->handle == api_link)
		json_array_append_new(array, flag_header(JOINING_HEADER, "Set to 1 to prefer a cell without workers"));
	if (route->handle == api_task_send || route->handle == api_messages_send)
		add_submitter_headers(array, route);
	if (route->handle != api_tasks_submit && route->handle != api_runs_submit)
		return;
	if (route->handle == api_tasks_submit)
		json_array_append_new(array,
				      flag_header(FOLLOW_HEADER, "Set to 1 if you will follow the output of the task"));
	json_array_append_new(array,
			      flag_header(REPEATED_HEADER,
					  "dtss(1) sends it when it repeats a submit that may have been executed"));
	json_array_append_new(array, text_header(AFFINITY_HEADER, "dtss(1) sends it to keep commands on its machine"));
	add_submitter_headers(array, route);
}

/* A parameter that may repeat is an array. It may also be one string, as in the clients that were generated for release 0.5. */
static json_t *query_parameter(const struct json_field *field, json_t *schema)
{
	if (listing_repeats(field))
		schema = json_pack("{s:O*, s:[{s:s, s:{s:s, s:O*}}, {s:s}]}", "description",
				   json_object_get(schema, "description"), "oneOf", "type", "array", "items", "type",
				   "string", "enum", json_object_get(schema, "enum"), "type", "string");
	else
		json_incref(schema);
	return json_pack("{s:s, s:s, s:b, s:o}", "name", field->name, "in", "query", "required",
			 (field->flags & JSON_REQUIRED) != 0, "schema", schema);
}

static json_t *parameters_of(const struct route *route)
{
	json_t *array = json_array(), *segment = segment_of(route->path), *query;

	if (segment)
		json_array_append_new(array, segment);
	add_request_headers(array, route);
	query = route->query ? json_describe(route->query) : NULL;
	for (size_t i = 0; query && i < route->query->count; i++) {
		const struct json_field *field = &route->query->fields[i];

		json_array_append_new(array, query_parameter(field, property_of(query, field->name)));
	}
	json_decref(query);
	return array;
}

#define EVENT_STREAM "text/event-stream"
#define BYTES "application/octet-stream"

/* The routes whose request or response body is not JSON. A response that is not listed and has no shape is text. */
static const struct raw_route {
	void (*handle)(struct exchange *x);
	const char *takes; /* content type */
	const char *gives;
	const char *empty; /* the meaning of status 204; NULL if it does not occur */
} raw_routes[] = {
	{ api_task_input, BYTES, NULL, NULL },
	{ api_worker_log, BYTES, NULL, NULL },
	{ api_signal, "text/plain", NULL, NULL },
	{ api_schedule_file, "text/plain", NULL, NULL },
	{ api_outbox, "text/plain", NULL, NULL },
	{ api_outbox_remove, "text/plain", NULL, NULL },
	{ api_outbox_accept, "text/plain", NULL, NULL },
	{ api_outbox_drop, "text/plain", NULL, NULL },
	{ api_files_block, BYTES, NULL, NULL },
	{ api_files_upload, BYTES, NULL, NULL },
	{ api_worker_artifacts, BYTES, NULL, NULL },
	{ api_worker_files, NULL, BYTES, "There are no files" },
	{ api_task_files, NULL, BYTES, "There are no files" },
	{ api_task_result, NULL, BYTES, NULL },
	{ api_task_args, NULL, BYTES, NULL },
	{ api_task_values, NULL, EVENT_STREAM, "The client has already received the event end" },
	{ api_worker_steps, NULL, BYTES, NULL },
	{ api_worker_input, NULL, BYTES, "The input has ended" },
	{ api_worker_result, NULL, BYTES, "The dependency has no result" },
};

static struct raw_route raw_of(const struct route *route)
{
	for (size_t i = 0; i < sizeof raw_routes / sizeof raw_routes[0]; i++)
		if (raw_routes[i].handle == route->handle)
			return raw_routes[i];
	return (struct raw_route){ 0 };
}

int route_takes_bytes(const struct route *route)
{
	return raw_of(route).takes != NULL;
}

static json_t *raw_content(const char *type)
{
	return json_pack("{s:{s:{s:s, s:s*}}}", type, "schema", "type", "string", "format",
			 strcmp(type, BYTES) == 0 ? "binary" : NULL);
}

static int may_omit_body(const struct route *route)
{
	if (route->handle == api_lease_steps_append || route->handle == api_lease_wait_check)
		return 0;
	return route->handle == api_schedule_fire || route->handle == api_run_rerun ||
	       route->handle == api_worker_verb || strstr(route->path, "{lease}");
}

/* Returns NULL for a route that takes no body. */
static json_t *body_of(const struct route *route)
{
	if (route->handle == api_tasks_submit)
		return json_pack("{s:b, s:{s:{s:{s:[o, o]}}, s:{s:o}}}", "required", 1, "content", "application/json",
				 "schema", "oneOf", reference(route->takes), many(route->takes), "application/x-ndjson",
				 "schema", reference(route->takes));
	if (raw_of(route).takes && strcmp(route->method, "GET") != 0)
		return json_pack("{s:o}", "content", raw_content(raw_of(route).takes));
	if (!route->takes)
		return NULL;
	return json_pack("{s:b, s:{s:{s:o}}}", "required", !may_omit_body(route), "content", "application/json",
			 "schema", reference(route->takes));
}

/* Returns NULL for a route whose successful response has no body. */
static int upgrades(const struct route *route)
{
	return route->handle == api_link || route->handle == api_raft_peer;
}

static json_t *answer_of(const struct route *route)
{
	if (route->handle == api_tasks_submit)
		return json_pack("{s:o}", "application/json", task_or(&api_task_page));
	if (route->handle == api_v1_workers)
		return json_pack("{s:{s:o}}", "application/json", "schema", many(route->gives));
	if (route->handle == api_events)
		return json_pack("{s:{s:o}, s:{s:{s:s}}}", "application/x-ndjson", "schema", reference(route->gives),
				 EVENT_STREAM, "schema", "type", "string");
	if (route->gives)
		return json_pack("{s:{s:o}}", "application/json", "schema", reference(route->gives));
	if (route->handle == api_openapi_get)
		return json_pack("{s:{s:{s:s, s:b}}}", "application/json", "schema", "type", "object",
				 "additionalProperties", 1);
	if (upgrades(route))
		return NULL;
	return raw_content(raw_of(route).gives ? raw_of(route).gives : "text/plain");
}

static void add_header(json_t *response, const char *name, const char *type, const char *about)
{
	if (!json_object_get(response, "headers"))
		json_object_set_new(response, "headers", json_object());
	json_object_set_new(json_object_get(response, "headers"), name,
			    json_pack("{s:s, s:{s:s}}", "description", about, "schema", "type", type));
}

static void add_headers(json_t *responses, const struct route *route)
{
	json_t *success = json_object_get(responses, "200"), *response;
	const char *status;

	json_object_foreach (responses, status, response) {
		if (covers_cells(route))
			add_header(response, MISSING_CELLS_HEADER, "string",
				   "The cells that were unreachable, such as 1,2");
		if (!(route->flags & ROUTE_V1))
			add_header(response, STORE_HEADER, "string", "The store's identity, if requested");
		add_header(response, EXPIRY_HEADER, "string", "Set if the certificate expires within 14 days");
		add_header(response, EPOCH_HEADER, "integer", "The epoch of a cluster's leader");
		if (strcmp(status, "default") == 0 || strcmp(status, "503") == 0)
			add_header(response, LEADER_HEADER, "string", "From a standby: the leader's URL, or none");
		if (route->handle == api_worker_result && status[0] == '2') {
			add_header(response, ARTIFACTS_HEADER, "integer", "1 if the dependency declares artifacts");
			add_header(response, INCOMPLETE_HEADER, "integer", "An array whose results are not all passed");
		}
	}
	if (route->handle == api_task_log || route->handle == api_task_tail)
		add_header(success, ATTEMPT_HEADER, "integer", "Number of the attempt that wrote the output");
	if (route->handle == api_schedules_put ||
	    (route->handle == api_schedule_verb && route->verb == DTSS_SCHEDULE_GET))
		add_header(success, CELL_HEADER, "integer",
			   "With a cell map, for a GET or a dry run: the schedule's cell");
	if (route->handle == api_task_log)
		add_header(success, LEFT_OUT_HEADER, "integer", "Bytes of the output that the body lacks");
	if (route->handle == api_task_tail) {
		add_header(success, "Dtss-Offset", "integer", "Position of the first byte of the body");
		add_header(success, "Dtss-Size", "integer", "Bytes that the attempt is known to have written");
		add_header(success, "Dtss-Ended", "integer", "1 if no more output can follow, otherwise 0");
	}
}

static json_t *responses_of(const struct route *route)
{
	int creates = route->handle == api_tasks_submit || route->handle == api_runs_submit ||
		      route->handle == api_task_retry || route->handle == api_task_retry_with ||
		      route->handle == api_task_mark || (route->takes && route->gives == &json_token);
	const char *success = upgrades(route) ? "101" : creates ? "201" : "200";
	json_t *all = json_pack("{s:{s:s, s:o*}, s:{s:s, s:{s:{s:o}}}}", success, "description", "Success", "content",
				answer_of(route), "default", "description",
				route->flags & ROUTE_STANDBY ? "Error" : "Error, or 307 from a standby", "content",
				"application/json", "schema",
				reference(route->flags & ROUTE_V1 ? &json_error_v1 : &json_error));

	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		if (others[i].handle == route->handle)
			json_object_set_new(all, others[i].status,
					    json_pack("{s:s, s:{s:{s:o}}}", "description", others[i].about, "content",
						      "application/json", "schema", reference(others[i].gives)));
	if (route->handle == api_tasks_submit)
		json_object_set_new(json_object_get(all, "200"), "content",
				    json_pack("{s:o, s:o}", "application/json", task_or(NULL), "application/x-ndjson",
					      task_or(&json_error)));
	if (raw_of(route).empty && !route->gives)
		json_object_set_new(all, "204", json_pack("{s:s}", "description", raw_of(route).empty));
	add_headers(all, route);
	return all;
}

/* Skips /api/v2/, or /api/ before v1, or else the first slash. */
static const char *short_path(const struct route *route)
{
	if (route->flags & ROUTE_V1)
		return route->path + strlen("/api/");
	return route->path + (strncmp(route->path, "/api/v2/", strlen("/api/v2/")) == 0 ? strlen("/api/v2/") : 1);
}

/*
 * Generated clients name their methods after these IDs, so the rule must never change. An ID is the method and the words
 * of the path, and a parameter makes the word before it singular: POST /tasks/{id}/cancel is postTaskCancel.
 */
static json_t *operation_id(const struct route *route)
{
	char id[128];
	size_t len = 0;

	for (const char *at = route->method; *at; at++)
		id[len++] = (char)tolower((unsigned char)*at);
	for (const char *at = short_path(route); *at && len < sizeof id; at++) {
		if (*at == '{') {
			len -= id[len - 1] == 's';
			at = strchr(at, '}');
		} else if (isalnum((unsigned char)*at)) {
			id[len++] = (char)(isalnum((unsigned char)at[-1]) ? *at : toupper((unsigned char)*at));
		}
	}
	return json_stringn(id, len);
}

static json_t *operation_of(const struct route *route)
{
	const char *tag = short_path(route);
	json_t *object = json_pack("{s:o, s:[s%], s:s, s:o, s:o}", "operationId", operation_id(route), "tags", tag,
				   strcspn(tag, "/."), "summary", route->summary, "parameters", parameters_of(route),
				   "responses", responses_of(route));
	json_t *body = body_of(route);

	if (body)
		json_object_set_new(object, "requestBody", body);
	if (route->flags & ROUTE_BULK)
		json_object_set_new(
			object, "description",
			json_string("Reads only the URL. A body is refused unless it is `[]`, or an object with "
				    "only `reason`, `\"dry_run\":false` and values that the URL repeats."));
	if ((route->flags & ROUTE_OPEN) && route->handle != api_raft_peer)
		json_object_set_new(object, "security", json_array());
	return object;
}

static void add_schema(json_t *schemas, const struct json_shape *shape);

static void add_members(json_t *schemas, const struct json_shape *shape)
{
	for (size_t i = 0; i < shape->count; i++) {
		if (shape->fields[i].name)
			add_schema(schemas, shape->fields[i].of);
		else
			add_members(schemas, shape->fields[i].of);
	}
}

/* With all that its members refer to. */
static void add_schema(json_t *schemas, const struct json_shape *shape)
{
	if (!shape || json_object_get(schemas, shape->name))
		return;
	json_object_set_new(schemas, shape->name, json_describe(shape));
	add_members(schemas, shape);
}

/* These members always exist, but their fields also serve other schemas, in which they may be absent. */
static const struct {
	const char *schema, *member;
} present[] = { { "Error", "reason" },     { "Task", "queue" }, { "Task", "retry" }, { "Task", "reason" },
		{ "Task", "reason_text" }, { "Token", "name" }, { "Token", "role" } };

/* Adds the facts that no single field table has. */
static void refine_schemas(json_t *schemas)
{
	const json_t *event = json_object_get(schemas, api_event.name);
	json_t *states = json_pack("[O, O]", property_of(json_object_get(schemas, json_task_view.name), "state"),
				   property_of(json_object_get(schemas, json_worker.name), "status"));

	json_object_set(property_of(event, "from"), "oneOf", states);
	json_object_set_new(property_of(event, "to"), "oneOf", states);
	for (size_t i = 0; i < sizeof present / sizeof present[0]; i++)
		json_array_append_new(json_object_get(json_object_get(schemas, present[i].schema), "required"),
				      json_string(present[i].member));
}

static json_t *schemas_of_routes(void)
{
	json_t *schemas = json_object();

	add_schema(schemas, &json_error);
	add_schema(schemas, &json_error_v1);
	for (size_t i = 0; i < route_count; i++) {
		add_schema(schemas, routes[i].takes);
		add_schema(schemas, routes[i].gives);
	}
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		add_schema(schemas, others[i].gives);
	refine_schemas(schemas);
	return schemas;
}

json_t *openapi_document(void)
{
	json_t *paths = json_object();

	for (size_t i = 0; i < route_count; i++) {
		json_t *path = json_object_get(paths, routes[i].path);

		if (!path) {
			path = json_object();
			json_object_set_new(paths, routes[i].path, path);
		}
		json_object_set_new(path, strcmp(routes[i].method, "GET") == 0 ? "get" : "post",
				    operation_of(&routes[i]));
	}
	return json_pack("{s:s, s:{s:s, s:s}, s:[{s:s}], s:[{s:[]}], s:o, s:{s:o, s:{s:{s:s, s:s}}}}", "openapi",
			 "3.0.3", "info", "title", "dtssd", "version", dtss_version(), "servers", "url", "/",
			 "security", "token", "paths", paths, "components", "schemas", schemas_of_routes(),
			 "securitySchemes", "token", "type", "http", "scheme", "bearer");
}

void api_openapi_get(struct exchange *x)
{
	json_t *document = openapi_document();
	char *bytes = json_dumps(document, JSON_COMPACT);
	struct text t = { 0 };

	if (bytes)
		text_add(&t, bytes, strlen(bytes));
	else
		text_string(&t, NULL);
	reply_written(x, MHD_HTTP_OK, &t);
	free(bytes);
	json_decref(document);
}
