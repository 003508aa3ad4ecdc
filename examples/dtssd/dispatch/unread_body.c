/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include "dtssd/api/api_retry.h"
#include "dtssd/runs/api_run.h"

/*
 * A route that reads no body accepts one, because clients send notes in it. It refuses a body that names an option, because
 * ignoring the option would give a wrong result. A bulk route could then change tasks that the caller did not select, so it
 * refuses everything that is not known to be harmless.
 */

#define WORD_LEN_MAX 63 /* longer than the name of any option */

static int has_field(const struct json_shape *shape, const char *name)
{
	for (size_t i = 0; shape && i < shape->count; i++)
		if (strcmp(shape->fields[i].name, name) == 0)
			return 1;
	return 0;
}

/* Returns 1 if the name would select tasks or change the new one. The notes say who retries a task, and why. */
static int is_retry_option(const char *name)
{
	static const char *const notes[] = { "user", "error", "arg", "fingerprint" };

	for (size_t i = 0; i < sizeof notes / sizeof notes[0]; i++)
		if (strcmp(name, notes[i]) == 0)
			return 0;
	return has_field(&api_many_ended_query, name) || has_field(&json_task, name) || has_field(&api_rerun, name);
}

/* Returns 1 for "dry_run" in any style, such as "dryRun" or "DRY-RUN". check_words() splits the latter, so "dry" counts too. */
static int names_dry_run(const char *name)
{
	char letters[sizeof "dryrun" + 1];
	size_t len = 0;

	for (; *name && len < sizeof letters - 1; name++)
		if (isalnum((unsigned char)*name))
			letters[len++] = (char)tolower((unsigned char)*name);
	letters[len] = '\0';
	return strcmp(letters, "dryrun") == 0 || strcmp(letters, "dry") == 0;
}

/* A body with the ID of the path is the task as the client has read it, so its fields are no options. */
static int is_option(const struct route *route, const char *name, int repeats_task)
{
	if (names_dry_run(name) && strcmp(route->method, "POST") == 0)
		return 1;
	return has_field(route->query, name) ||
	       (route->handle == api_task_retry && !repeats_task && is_retry_option(name));
}

/* Returns the value of a query parameter, or of the path's {id} or {name}, or NULL. */
static const char *value_in_url(const struct exchange *x, const char *name)
{
	if (strcmp(name, "id") == 0 && strstr(x->route->path, "{id}"))
		return x->segment;
	if (strcmp(name, "name") == 0 && strstr(x->route->path, "{name}"))
		return x->segment;
	return exchange_parameter(x, name);
}

static int repeats_url(const struct exchange *x, const char *name, const json_t *value)
{
	const char *in_url = value_in_url(x, name), *text = json_text_of(value);
	char number[sizeof "-9223372036854775808"];

	if (json_is_boolean(value))
		text = json_is_true(value) ? "yes" : "no";
	if (json_is_integer(value) && snprintf(number, sizeof number, "%lld", json_integer_value(value)) > 0)
		text = number;
	return text && in_url && strcmp(text, in_url) == 0;
}

static int is_empty(const json_t *value)
{
	return json_is_false(value) || (json_is_string(value) && json_string_length(value) == 0) ||
	       (json_is_array(value) && json_array_size(value) == 0);
}

static int may_ignore(const struct exchange *x, const char *name, const json_t *value, int repeats_task)
{
	if (json_is_null(value) || repeats_url(x, name, value))
		return 1;
	if (x->route->flags & ROUTE_BULK)
		return strcmp(name, "reason") == 0 || (strcmp(name, "dry_run") == 0 && json_is_false(value));
	return is_empty(value) || !is_option(x->route, name, repeats_task);
}

static void refuse_name(struct exchange *x, const char *name)
{
	reply_field(x, DTSS_E_INVALID, name,
		    x->route->query ? "no such field in the body, because this route reads only query parameters" :
				      "no such field, because this route takes no filters or options");
}

static void check_object(struct exchange *x, json_t *object)
{
	const json_t *id = json_object_get(object, "id");
	const int repeats_task = json_is_integer(id) && repeats_url(x, "id", id);
	const char *name;
	json_t *value;

	json_object_foreach (object, name, value) {
		if (!may_ignore(x, name, value, repeats_task)) {
			refuse_name(x, name);
			return;
		}
	}
}

/* The format of a body that is no JSON object is unknown, so none of its words may be the name of an option. */
static void check_words(struct exchange *x)
{
	char word[WORD_LEN_MAX + 1];
	size_t len = 0;

	for (size_t i = 0; i <= x->body_len && !x->status; i++) {
		const char c = (char)(i < x->body_len ? x->body[i] : ' ');

		if (isalnum((unsigned char)c) || c == '_') {
			word[len] = c;
			len += len < WORD_LEN_MAX;
		} else if (c != '\0' && len > 0) { /* In UTF-16, a NUL follows each letter. */
			word[len] = '\0';
			len = 0;
			if (is_option(x->route, word, 0))
				refuse_name(x, word);
		}
	}
}

int exchange_refuses_body(struct exchange *x)
{
	struct json_reader r = { 0 };
	json_t *body;

	if (!x->body || x->route->takes || route_takes_bytes(x->route) || strspn(x->body, " \t\r\n") == x->body_len)
		return 0;
	body = json_read_text(&r, x->body, x->body_len);
	if (json_is_object(body))
		check_object(x, body);
	else if (!(x->route->flags & ROUTE_BULK))
		check_words(x);
	else if (!json_is_array(body) || json_array_size(body) > 0) /* PHP encodes "no data" as []. */
		reply_error(x, DTSS_E_INVALID,
			    "the body is not a valid JSON object, and this route takes no selection from it; "
			    "omit the body, and give filters as query parameters");
	json_reader_fini(&r);
	json_decref(body);
	return x->status != 0;
}
