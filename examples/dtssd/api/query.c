/* SPDX-License-Identifier: MIT */
#include "dtssd/server.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtssd/api/api_retry.h"
#include "dtssd/runs/api_run.h"

/* A number as a number, everything else as a text: the field says what it has to be. */
static json_t *value_of(const char *text, const struct json_field *field)
{
	const char *digits = text + (field->min < 0 && text[0] == '-' && text[1]);
	int is_number = strlen(digits) < 19 && strspn(digits, "0123456789") == strlen(digits);

	return is_number ? json_integer(strtoll(text, NULL, 10)) : json_string(text);
}

static int read_parameter(struct exchange *x, const struct json_field *field, void *base)
{
	const char *text = exchange_parameter(x, field->name);
	int given = text && text[0], rc;
	struct json_reader r = { 0 };
	json_t *value;

	if (!given && !(field->flags & JSON_REQUIRED))
		return 0;
	if (given && field->kind == &kind_text) { /* any bytes; they live as long as the request */
		memcpy((char *)base + field->offset, &text, sizeof text);
		return 0;
	}
	value = given ? value_of(text, field) : NULL;
	json_path_push(&r, field->name, -1);
	rc = field->kind->read(&r, value, field, base);
	if (rc != 0) {
		json_show(&r, value);
		reply_problem(x, &r.problem);
	}
	json_decref(value);
	return rc;
}

int exchange_query(struct exchange *x, void *base)
{
	const struct json_shape *query = x->route->query;
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < query->count; i++)
		rc = read_parameter(x, &query->fields[i], base);
	return rc;
}

void exchange_body(struct exchange *x, void *base, void (*send)(struct exchange *x, void *base))
{
	struct json_reader r = { 0 };
	size_t blank = 0;
	json_t *body;

	while (blank < x->body_len && isspace((unsigned char)x->body[blank]))
		blank++;
	body = blank < x->body_len ? json_read_text(&r, x->body, x->body_len) : json_read_text(&r, "{}", 2);
	if (body && json_read(&r, body, x->route->takes, base) == 0)
		send(x, base);
	else
		reply_problem(x, &r.problem);
	json_reader_fini(&r);
	json_decref(body);
	exchange_drop_body(x);
}

/* ---- a body that the route does not read ---- */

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
	return selects_or_creates &&
	       (has_field(&api_many_ended_query, name) || has_field(&json_task, name) || has_field(&api_rerun, name));
}

/* A value that the URL has too is not lost. Returns 1 after it has replied. */
static int refuses_member(struct exchange *x, const char *name, const char *value, int repeats_task)
{
	const char *in_url = exchange_parameter(x, name) ? exchange_parameter(x, name) : x->segment;

	if (!names_option(x, name, repeats_task) || (value && in_url && strcmp(value, in_url) == 0))
		return 0;
	if (is_error_filter(name)) { /* Release 0.6 has accepted these, for example as the reason for a cancellation. */
		log_line(LOG_WARNING, "%s %s: ignoring \"%s\" in the body; a filter belongs in the URL",
			 x->route->method, x->route->path, name);
		return 0;
	}
	reply_field(x, DTSS_E_INVALID, name,
		    x->route->query ? "no such field in the body, because this route reads only query parameters" :
				      "no such field, because this route takes no filters or options");
	return 1;
}

int exchange_refuses_body(struct exchange *x)
{
	struct json_reader r = { 0 };
	char *rest, *pair, number[24];
	const char *name;
	json_t *body, *value;

	if (!x->body || x->route->takes || route_takes_bytes(x->route))
		return 0;
	body = json_read_text(&r, x->body, x->body_len);
	json_object_foreach (body, name, value) {
		const char *text = json_is_true(value) ? "yes" : json_text_of(value);
		const int is_absent = json_is_null(value) || json_is_false(value) || (text && !text[0]) ||
				      (json_is_array(value) && json_array_size(value) == 0);
		const json_int_t id = json_integer_value(json_object_get(body, "id"));

		if (json_is_integer(value) && snprintf(number, sizeof number, "%lld", json_integer_value(value)) > 0)
			text = number;
		if (!is_absent &&
		    refuses_member(x, name, text, id > 0 && x->segment && id == strtoll(x->segment, NULL, 10)))
			break;
	}
	/* Otherwise it may be a form, as from curl -d dry_run=yes. The body must stay intact for an idempotency key. */
	rest = body ? NULL : json_reader_alloc(&r, x->body_len + 1, 1);
	if (rest)
		memcpy(rest, x->body, x->body_len);
	while (!x->status && (pair = strsep(&rest, "&"))) {
		name = strsep(&pair, "=");
		(void)refuses_member(x, name, pair, 0);
	}
	json_reader_fini(&r);
	json_decref(body);
	return x->status != 0;
}
