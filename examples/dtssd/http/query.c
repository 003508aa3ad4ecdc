/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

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
