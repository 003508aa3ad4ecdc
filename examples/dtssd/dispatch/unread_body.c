/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "common/task_filters.h"
#include "dtssd/api/api_retry.h"
#include "dtssd/runs/api_run.h"

/*
 * A route that reads no body accepts one, because clients send notes in it. It refuses a body only if ignoring it would give a
 * wrong result. On a bulk route that result is a change to tasks that the caller did not select, so the check is wider there.
 */

#define FILTER_NAME(parameter, ...) #parameter,
/* clang-format off */
static const char *const selections[] = {
	TASK_FILTERS(FILTER_NAME) TASK_FILTERS_FINISHED(FILTER_NAME)
	"filter", "where", "query", "select", "selector", "selection", "task", "task_id", "job", "job_id", "run", "status",
	"queue_name", "task_name", "from", "to", "before", "created_before", "finished_before", "older_than", "older_than_days",
	"max_age", "days", "exclude", "except", "keep", "limit", "max", "count", NULL
};
/* clang-format on */
static const char *const dry_runs[] = { "dry_run", "preview", NULL };
static const char *const wrappers[] = { "params", "options", "data", NULL }; /* as HTTP clients name their arguments */
static const char *const ambiguous[] = { "id", "from", "to", NULL }; /* These may also name a request or a person. */

#define FOLDED_LEN_MAX 31

/* Gives "taskIds", "task-id" and "task_ids" the same spelling. */
static const char *fold(const char *name, char folded[FOLDED_LEN_MAX + 1])
{
	size_t len = 0;

	for (; *name && len < FOLDED_LEN_MAX; name++)
		if (*name != '_' && *name != '-')
			folded[len++] = (char)tolower((unsigned char)*name);
	folded[len - (len > 0 && folded[len - 1] == 's')] = '\0';
	return folded;
}

/* Returns the word that name is a spelling of, or NULL. */
static const char *word_of(const char *name, const char *const *words)
{
	char a[FOLDED_LEN_MAX + 1], b[FOLDED_LEN_MAX + 1];

	while (*words && strcmp(fold(name, a), fold(*words, b)) != 0)
		words++;
	return *words;
}

static int has_field(const struct json_shape *shape, const char *name)
{
	for (size_t i = 0; shape && i < shape->count; i++)
		if (strcmp(shape->fields[i].name, name) == 0)
			return 1;
	return 0;
}

static int is_error_filter(const char *name)
{
	return strcmp(name, "error") == 0 || strcmp(name, "arg") == 0 || strcmp(name, "fingerprint") == 0;
}

/* Returns 1 if ignoring this member would give a wrong result. A body with the ID of the path only repeats the task. */
static int names_option(const struct exchange *x, const char *name, int repeats_task)
{
	const int selects_or_creates = x->route->handle == api_tasks_verb || x->route->handle == api_schedule_fire ||
				       (x->route->handle == api_task_retry && !repeats_task);

	if (has_field(x->route->query, name) || (strcmp(name, "dry_run") == 0 && strcmp(x->route->method, "POST") == 0))
		return 1;
	if (x->route->handle == api_task_retry && strcmp(name, "user") == 0) /* Clients send it to say who asks. */
		return 0;
	if (x->route->verb == DTSS_REQUEST_RETRY && x->route->flags & ROUTE_BULK && has_field(&api_retry_change, name))
		return 1;
	return selects_or_creates &&
	       (has_field(&api_many_ended_query, name) || has_field(&json_task, name) || has_field(&api_rerun, name));
}

/* Returns the parameter that a member of a bulk request stands for, or NULL. text is its value, or NULL if that is no scalar. */
static const char *bulk_parameter(const char *name, const char *text, int is_empty)
{
	const int is_prose = text && text[strspn(text, "0123456789,:.+-TZ ")] != '\0';
	const int is_false = text && strcmp(text, "no") == 0;
	const char *selection = word_of(name, selections);

	if (!selection)
		return is_empty ? NULL : word_of(name, dry_runs);
	if (is_empty && is_false)
		return strcmp(selection, "retried") == 0 || strcmp(selection, "indices") == 0 ? selection : NULL;
	return (is_prose && word_of(name, ambiguous)) || (is_empty && strcmp(name, "args") == 0) ? NULL : selection;
}

/* A value that the URL has too is not lost. Returns 1 after it has replied. */
static int refuses_member(struct exchange *x, const char *name, const char *text, int is_empty, int repeats_task)
{
	const char *parameter = x->route->flags & ROUTE_BULK ? bulk_parameter(name, text, is_empty) : NULL;
	const char *in_query = exchange_parameter(x, parameter ? parameter : name);
	const char *in_url = in_query ? in_query : x->segment;

	if (!parameter && (is_empty || !names_option(x, name, repeats_task)))
		return 0;
	if (text && in_url && strcmp(text, in_url) == 0)
		return 0;
	if (!parameter && is_error_filter(name)) { /* On the route for one task, this is a note. */
		log_line(LOG_WARNING, "%s %s: ignoring \"%s\" in the body", x->route->method, x->route->path, name);
		return 0;
	}
	reply_field(x, DTSS_E_INVALID, name,
		    x->route->query ? "no such field in the body, because this route reads only query parameters" :
				      "no such field, because this route takes no filters or options");
	return 1;
}

/* Returns a string or a Boolean as a query would spell it. */
static const char *as_parameter(json_t *value)
{
	if (json_is_boolean(value))
		return json_is_true(value) ? "yes" : "no";
	return json_text_of(value);
}

static int refuses_object(struct exchange *x, json_t *object)
{
	const json_int_t id = json_integer_value(json_object_get(object, "id"));
	const int repeats_task = id > 0 && x->segment && id == strtoll(x->segment, NULL, 10);
	const char *name;
	char number[24];
	json_t *value;

	json_object_foreach (object, name, value) {
		const char *text = as_parameter(value);
		const int is_empty = json_is_false(value) || (text && !text[0]) ||
				     (json_is_array(value) && json_array_size(value) == 0);

		if (json_is_integer(value) && snprintf(number, sizeof number, "%lld", json_integer_value(value)) > 0)
			text = number;
		if (!json_is_null(value) && refuses_member(x, name, text, is_empty, repeats_task))
			return 1;
		if (x->route->flags & ROUTE_BULK && word_of(name, wrappers) && refuses_object(x, value))
			return 1;
	}
	return 0;
}

/* Reads a form, as from curl -d dry_run=yes. The body must stay intact for an idempotency key, so this works on a copy. */
static void refuse_form(struct exchange *x, struct json_reader *r)
{
	char *rest = json_reader_alloc(r, x->body_len + 1, 1), *pair;

	if (rest)
		memcpy(rest, x->body, x->body_len);
	while (!x->status && (pair = strsep(&rest, "&"))) {
		const char *name = strsep(&pair, "=");

		(void)refuses_member(x, name, pair, 0, 0);
	}
}

/* Reads the names of a multipart form, as from curl -F dry_run=yes. */
static void refuse_parts(struct exchange *x)
{
	char name[FOLDED_LEN_MAX + 1];

	for (const char *at = x->body; !x->status && (at = strstr(at, " name=\"")); at++)
		if (sscanf(at, " name=\"%31[^\"]", name) == 1)
			(void)refuses_member(x, name, NULL, 0, 0);
}

/* Returns 1 if a body that is no JSON object may hold a selection: it is an array, a list of IDs, or an attempt at JSON. */
static int may_hide_selection(const struct exchange *x, int is_json)
{
	const char *type = exchange_header(x, MHD_HTTP_HEADER_CONTENT_TYPE);
	const char *start = x->body + strspn(x->body, "\xEF\xBB\xBF \t\r\n\"'");
	const int is_utf16 = strlen(x->body) < x->body_len;
	const int is_id_list = start[strspn(start, "0123456789, \r\n\"")] == '\0';
	const int is_malformed = !is_json && type && strstr(type, "json");

	if (is_utf16)
		return 1;
	if (!start[0])
		return 0;
	return start[0] == '{' || start[0] == '[' || is_id_list || is_malformed;
}

int exchange_refuses_body(struct exchange *x)
{
	struct json_reader r = { 0 };
	json_t *body;

	if (!x->body || x->route->takes || route_takes_bytes(x->route))
		return 0;
	body = json_read_text(&r, x->body, x->body_len);
	const int is_empty_array = json_is_array(body) && json_array_size(body) == 0; /* PHP encodes "no data" so. */

	if (json_is_object(body))
		(void)refuses_object(x, body);
	else if (x->route->flags & ROUTE_BULK && !is_empty_array && may_hide_selection(x, body != NULL))
		reply_error(x, DTSS_E_INVALID,
			    "the body is not a valid JSON object, and this route takes no selection from it; "
			    "omit the body, and give filters as query parameters");
	else if (x->route->flags & ROUTE_BULK && strncmp(x->body, "--", 2) == 0)
		refuse_parts(x);
	else if (!body)
		refuse_form(x, &r);
	json_reader_fini(&r);
	json_decref(body);
	return x->status != 0;
}
