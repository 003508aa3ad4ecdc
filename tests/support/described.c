/* SPDX-License-Identifier: MIT */
#include "support/described.h"

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WHY_MAX 512

struct look {
	const struct described *d;
	int mark;          /* what is there has been seen */
	char why[WHY_MAX]; /* what is wrong */
};

static void see(json_t *described)
{
	json_object_set_new(described, "seen", json_true());
}

static int wrong(struct look *look, const char *where, const char *what)
{
	snprintf(look->why, sizeof look->why, "%s: %s", where, what);
	return 0;
}

static json_t *resolve(const struct look *look, json_t *schema)
{
	static const char within[] = "#/components/schemas/";
	const char *name = json_string_value(json_object_get(schema, "$ref"));
	json_t *schemas = json_object_get(json_object_get(look->d->document, "components"), "schemas");

	if (!name)
		return schema;
	ck_assert_msg(strncmp(name, within, strlen(within)) == 0, "%s", name);
	schema = json_object_get(schemas, name + strlen(within));
	ck_assert_msg(schema != NULL, "%s leads nowhere", name);
	return schema;
}

static int fits(struct look *look, json_t *schema, const json_t *value, const char *where);

static int object_fits(struct look *look, json_t *schema, const json_t *value, const char *where)
{
	json_t *properties = json_object_get(schema, "properties"),
	       *more = json_object_get(schema, "additionalProperties");
	json_t *member, *name;
	const char *key;
	char at[256];
	size_t i;

	if (!json_is_object(value))
		return wrong(look, where, "is no object");
	json_array_foreach (json_object_get(schema, "required"), i, name)
		if (!json_object_get(value, json_string_value(name)))
			return wrong(look, where, json_string_value(name));
	json_object_foreach ((json_t *)value, key, member) {
		json_t *property = json_object_get(properties, key);

		snprintf(at, sizeof at, "%s.%s", where, key);
		if (!property && json_is_true(more))
			continue;
		if (!property && !json_is_object(more))
			return wrong(look, at, "is not described");
		if (!fits(look, property ? property : more, member, at))
			return 0;
		if (look->mark && property)
			see(property);
	}
	return 1;
}

static int array_fits(struct look *look, json_t *schema, const json_t *value, const char *where)
{
	json_t *element;
	char at[256];
	size_t i;

	if (!json_is_array(value))
		return wrong(look, where, "is no array");
	json_array_foreach (value, i, element) {
		snprintf(at, sizeof at, "%s[%zu]", where, i);
		if (!fits(look, json_object_get(schema, "items"), element, at))
			return 0;
	}
	return 1;
}

static int scalar_fits(const json_t *schema, const char *type, const json_t *value)
{
	json_t *words = json_object_get(schema, "enum"), *word, *least = json_object_get(schema, "minimum");
	size_t i;

	if (json_is_null(value))
		return json_is_true(json_object_get(schema, "nullable"));
	if (strcmp(type, "boolean") == 0)
		return json_is_boolean(value);
	if (strcmp(type, "string") != 0)
		return (strcmp(type, "integer") == 0 ? json_is_integer(value) : json_is_number(value)) &&
		       (!least || json_number_value(value) >= json_number_value(least));
	json_array_foreach (words, i, word)
		if (json_equal(word, value))
			return 1;
	return json_is_string(value) && !words;
}

/* Only the arguments, the result, the step values and the emitted values of a job may be any JSON value. */
static int is_job_value(const char *where)
{
	const char *member = strrchr(where, '.');

	if (!member)
		return 0;
	if (strncmp(member, ".values[", strlen(".values[")) == 0)
		return 1;
	return strcmp(member, ".args") == 0 || strcmp(member, ".result") == 0 || strcmp(member, ".value") == 0;
}

static int fits(struct look *look, json_t *schema, const json_t *value, const char *where)
{
	json_t *forms = json_object_get(schema, "oneOf"), *form;
	const char *type;
	size_t i;

	json_array_foreach (forms, i, form) {
		struct look first = { look->d, 0, "" };

		if (fits(&first, form, value, where))
			return fits(look, form, value, where);
	}
	if (forms)
		return wrong(look, where, "has none of its forms");
	schema = resolve(look, schema);
	type = json_string_value(json_object_get(schema, "type"));
	if (!type && is_job_value(where))
		return 1;
	ck_assert_msg(type != NULL, "%s is described without a type", where);
	if (strcmp(type, "object") == 0)
		return object_fits(look, schema, value, where);
	if (strcmp(type, "array") == 0)
		return array_fits(look, schema, value, where);
	return scalar_fits(schema, type, value) ? 1 : wrong(look, where, "is another kind of value");
}

/* ---- routes ---- */

/* 1: the path has the form of one with {} in it. */
static int has_form(const char *path, const char *form)
{
	while (*form && *path && *path != '?') {
		if (*form == '{') {
			form += strcspn(form, "/");
			path += strcspn(path, "/?");
		} else if (*form++ != *path++) {
			return 0;
		}
	}
	return *form == '\0' && (*path == '\0' || *path == '?');
}

static json_t *operation_of(const struct described *d, const char *method, const char *path)
{
	const char *form;
	json_t *operations;

	json_object_foreach (json_object_get(d->document, "paths"), form, operations)
		if (has_form(path, form))
			return json_object_get(operations, strcmp(method, "GET") == 0 ? "get" : "post");
	return NULL;
}

static void see_parameters(json_t *operation, const char *path)
{
	const char *at = strchr(path, '?');
	json_t *parameter;
	size_t i;

	while (at) {
		size_t len = strcspn(++at, "=&");
		int known = 0;

		json_array_foreach (json_object_get(operation, "parameters"), i, parameter) {
			const char *name = json_string_value(json_object_get(parameter, "name"));

			if (strlen(name) != len || strncmp(name, at, len) != 0)
				continue;
			see(parameter);
			known = 1;
		}
		ck_assert_msg(known, "%s: parameter %.*s is not described", path, (int)len, at);
		at = strchr(at, '&');
	}
}

/* The header field that the operation takes; NULL: none. */
static json_t *field_of(const json_t *operation)
{
	json_t *parameter;
	size_t i;

	json_array_foreach (json_object_get(operation, "parameters"), i, parameter)
		if (strcmp(json_string_value(json_object_get(parameter, "name")), "Idempotency-Key") == 0)
			return parameter;
	return NULL;
}

/* Taken it was, when the same key is refused with another body; but what changed nothing is not remembered. */
static void see_key(json_t *field, const struct dtssd_run *run, const char *method, const char *path,
		    const char *header, const char *body)
{
	struct http_reply reply = { 0 };
	char *other;

	ck_assert_int_gt(asprintf(&other, "%s ", body ? body : ""), 0);
	http_call(&reply, run, method, path, header, other, strlen(other));
	ck_assert_msg(reply.status == 422 || reply.status == 200, "%s %s: %s: %ld", method, path, header, reply.status);
	if (reply.status == 422)
		see(field);
	http_free(&reply);
	free(other);
}

/* The schema of a body or an answer with that type; NULL: it is described as having none. */
static json_t *content_of(const json_t *described, const char *type)
{
	return json_object_get(json_object_get(json_object_get(described, "content"), type), "schema");
}

static void look_at(const struct described *d, json_t *schema, const json_t *value, const char *where)
{
	struct look look = { d, 1, "" };

	ck_assert_msg(schema != NULL, "%s is not described", where);
	ck_assert_msg(fits(&look, schema, value, where), "%s", look.why);
}

static void look_at_lines(const struct described *d, json_t *schema, const char *text, const char *where)
{
	json_error_t error;

	while (text && *text) {
		json_t *line = json_loads(text, JSON_DISABLE_EOF_CHECK, &error);

		ck_assert_msg(line != NULL, "%s: %s", where, error.text);
		look_at(d, schema, line, where);
		json_decref(line);
		text = strchr(text, '\n') + 1;
	}
}

/* ---- */

void described_open(struct described *d, const struct dtssd_run *run)
{
	struct http_reply reply = { 0 };

	http_get(&reply, run, "/api/v2/openapi.json");
	ck_assert_int_eq(reply.status, 200);
	d->document = json_incref(reply.json);
	http_free(&reply);
}

void described_close(struct described *d)
{
	json_decref(d->document);
	d->document = NULL;
}

void described_call(struct described *d, struct http_reply *reply, const struct dtssd_run *run, const char *method,
		    const char *path, const char *body)
{
	described_send(d, reply, run, method, path, body, body ? strlen(body) : 0);
}

void described_send(struct described *d, struct http_reply *reply, const struct dtssd_run *run, const char *method,
		    const char *path, const char *body, size_t len)
{
	json_t *operation = operation_of(d, method, path), *response, *sent = body ? json_loads(body, 0, NULL) : NULL;
	json_t *field = field_of(operation);
	char status[16], where[256], header[128];

	ck_assert_msg(operation != NULL, "%s %s is not described", method, path);
	if (body && strstr(body, "}\n{")) /* NDJSON needs its content type, and only one header can be sent. */
		field = NULL;
	snprintf(header, sizeof header, "%s: \"%u\"",
		 field ? json_string_value(json_object_get(field, "name")) : "X-Request-Id", ++d->calls);
	if (body && strstr(body, "}\n{"))
		snprintf(header, sizeof header, "Content-Type: application/x-ndjson");
	http_call(reply, run, method, path, header, body, len);
	snprintf(status, sizeof status, "%ld", reply->status);
	snprintf(where, sizeof where, "%s %s %s", method, path, status);
	response = json_object_get(json_object_get(operation, "responses"), status);
	if (response)
		see(response);
	else
		response = json_object_get(json_object_get(operation, "responses"), "default");
	ck_assert_msg(response != NULL, "%s is not described", where);
	if (strstr(reply->headers, "Content-Type: application/json"))
		look_at(d, content_of(response, "application/json"), reply->json, where);
	else if (strstr(reply->headers, "Content-Type: application/x-ndjson"))
		look_at_lines(d, content_of(response, "application/x-ndjson"), reply->body, where);
	else if (strstr(reply->headers, "Content-Type: text/event-stream"))
		ck_assert_msg(content_of(response, "text/event-stream") != NULL, "%s: %s", where, reply->headers);
	else if (reply->status == 204)
		ck_assert_msg(json_object_get(response, "content") == NULL, "%s is described with a body", where);
	else
		ck_assert_msg(content_of(response, strstr(reply->headers, "Content-Type: text/plain") ?
							   "text/plain" :
							   "application/octet-stream") != NULL,
			      "%s: %s", where, reply->headers);
	ck_assert_msg(!body || !body[0] || json_object_get(operation, "requestBody"), "%s: the body is not described",
		      where);
	if (reply->status != 400) /* each parameter was understood, or that would be the answer */
		see_parameters(operation, path);
	if (reply->status < 300 && field)
		see_key(field, run, method, path, header, body);
	if (reply->status < 300 && (json_is_object(sent) || json_is_array(sent)))
		look_at(d, content_of(json_object_get(operation, "requestBody"), "application/json"), sent, "body");
	json_decref(sent);
}

static int is_but(const char *const *but, const char *what)
{
	for (; *but; but++)
		if (strcmp(*but, what) == 0)
			return 1;
	return 0;
}

static void operation_whole(const char *form, const char *method, const json_t *operation, const char *const *but)
{
	json_t *response, *parameter;
	const char *status;
	char what[256];
	size_t i;

	json_object_foreach (json_object_get(operation, "responses"), status, response) {
		snprintf(what, sizeof what, "%s %s %s", strcmp(method, "get") == 0 ? "GET" : "POST", form, status);
		ck_assert_msg(strcmp(status, "default") == 0 || json_object_get(response, "seen") || is_but(but, what),
			      "%s is described and never came", what);
	}
	/* The Dtss- headers need several cells, so story/cell_events checks them. */
	json_array_foreach (json_object_get(operation, "parameters"), i, parameter)
		ck_assert_msg(strcmp(json_string_value(json_object_get(parameter, "in")), "path") == 0 ||
				      strncmp(json_string_value(json_object_get(parameter, "name")), "Dtss-", 5) == 0 ||
				      json_object_get(parameter, "seen"),
			      "%s: parameter %s is described and was never taken", form,
			      json_string_value(json_object_get(parameter, "name")));
}

void described_whole(const struct described *d, const char *const *but)
{
	const char *form, *method, *name, *member;
	json_t *operations, *operation, *schema, *property;
	char what[256];

	json_object_foreach (json_object_get(d->document, "paths"), form, operations)
		json_object_foreach (operations, method, operation)
			operation_whole(form, method, operation, but);
	json_object_foreach (json_object_get(json_object_get(d->document, "components"), "schemas"), name, schema) {
		json_object_foreach (json_object_get(schema, "properties"), member, property) {
			snprintf(what, sizeof what, "%s.%s", name, member);
			ck_assert_msg(json_object_get(property, "seen") || is_but(but, what),
				      "%s is described and never came", what);
		}
	}
}
