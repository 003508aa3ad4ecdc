/* SPDX-License-Identifier: MIT */
#include "dtssd/api/arguments.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/packed.h"
#include "common/utf8.h"

#define SIGNATURE_KEPT 48 /* job_tag_fit() keeps at least this many bytes of a signature. */

__attribute__((format(printf, 3, 4))) static int refuse(struct json_reader *r, const char *member, const char *format,
							...)
{
	char sentence[sizeof r->problem.sentence];
	va_list values;

	va_start(values, format);
	vsnprintf(sentence, sizeof sentence, format, values);
	va_end(values);
	(void)problem_set(&r->problem, DTSS_E_INVALID, "%s", sentence);
	snprintf(r->problem.field, sizeof r->problem.field, "%s", member);
	return DTSS_E_INVALID;
}

/* The tag "name(a,b)" routes a Python job to the workers that accept the names of its arguments. */
static int is_python_job(const struct dtss_task_spec *spec)
{
	char start[SIGNATURE_KEPT + 1];

	snprintf(start, sizeof start, "%s(", spec->name ? spec->name : "");
	for (size_t i = 0; i < spec->tag_count; i++)
		if (strncmp(spec->tags[i], start, strlen(start)) == 0)
			return 1;
	return 0;
}

static int has_unset_fields(const struct dtss_task_spec *spec)
{
	return is_python_job(spec) && packed_has_unset_marks(spec);
}

/* Returns 1 if the value is or contains an object that is not empty. */
static int has_object_members(const json_t *value)
{
	for (size_t i = 0; i < json_array_size(value); i++)
		if (has_object_members(json_array_get(value, i)))
			return 1;
	return json_object_size(value) > 0;
}

static int refuse_unset(struct json_reader *r, const char *member)
{
	return refuse(
		r, member,
		"the job has a model with unset fields, so only single arguments that contain no object can be set; "
		"submit a new job from Python instead");
}

/* Parses the stored arguments. *ret_old is NULL if the job has none. */
static int read_old(struct json_reader *r, const struct dtss_task_spec *spec, const char *member, json_t **ret_old)
{
	struct json_reader probe = { 0 };

	if (spec->argc > 0 || spec->image)
		return refuse(r, member, "the task is a command; only the arguments of a function job can be changed");
	if (spec->payload_len == 0)
		return 0;
	*ret_old = json_read_text(&probe, spec->payload, spec->payload_len);
	json_reader_fini(&probe);
	if (!*ret_old)
		return refuse(r, member,
			      "the job's payload is binary or is not standard JSON; submit a new job instead");
	return 0;
}

static void add_name(char names[DTSS_NAME_LEN_MAX + 1], const char *name)
{
	char longer[2 * DTSS_NAME_LEN_MAX];

	snprintf(longer, sizeof longer, "%s%s%.250s", names, names[0] ? "," : "", name);
	(void)utf8_cut(names, DTSS_NAME_LEN_MAX + 1, longer);
}

static int refuse_names(struct json_reader *r, json_t *old, const char *member, const char *what, const char *name)
{
	char names[DTSS_NAME_LEN_MAX + 1] = "";
	const char *key;
	json_t *value;

	json_object_foreach (old, key, value)
		add_name(names, key);
	return refuse(r, member, "%s%.64s; the job's arguments are: %s", what, name, names[0] ? names : "(none)");
}

/* Unset fields are marked by their position among all object members of the payload, so no member may move. */
static int add_value(struct json_reader *r, struct text *out, const json_t *old, const struct dtss_pair *set,
		     int has_marks)
{
	struct json_reader probe = { 0 };
	struct job_bytes compact = { 0 };
	json_t *value;
	int rc;

	if (json_is_string(old)) {
		(void)text_begin(out);
		text_string(out, set->value);
		return 0;
	}
	value = json_read_text(&probe, set->value, strlen(set->value));
	rc = value ? job_compact(r, json_span_of(set->value, strlen(set->value)), &compact) :
		     refuse(r, "set",
			    "argument %.64s is not a string, so its new value must be JSON, "
			    "such as 5, true, null, [1,2] or \"text\" with its quotes",
			    set->name);
	if (rc == 0 && has_marks && (has_object_members(old) || has_object_members(value)))
		rc = refuse_unset(r, "set");
	if (rc == 0)
		text_add(out, compact.data, compact.len);
	json_decref(value);
	json_reader_fini(&probe);
	return rc;
}

/* jansson keeps the members in the order of the text. */
static int splice_members(struct json_reader *r, struct text *out, json_t *old, struct json_span text,
			  const struct dtss_pair *set, size_t count, int has_marks)
{
	struct json_span members = job_inside(text, '{');
	const char *name;
	json_t *value;
	int rc = 0;

	json_object_foreach (old, name, value) {
		struct json_span value_text;
		size_t i = 0;

		(void)job_next_item(&members); /* the name */
		value_text = job_next_item(&members);
		while (i < count && strcmp(set[i].name, name) != 0)
			i++;
		if (i == count || rc != 0)
			continue;
		text_add(out, text.at, (size_t)(value_text.at - text.at));
		rc = add_value(r, out, value, &set[i], has_marks);
		text.at = value_text.end;
	}
	text_add(out, text.at, json_span_len(text));
	return rc;
}

int arguments_set(struct json_reader *r, const struct dtss_task_spec *spec, const struct dtss_pair *set, size_t count,
		  struct arguments_edit *ret_edit)
{
	struct text out = { 0 };
	json_t *old = NULL;
	char *payload;
	int rc = read_old(r, spec, "set", &old);

	if (rc == 0 && !json_is_object(old))
		rc = refuse(r, "set", "the job's arguments have no names, so they can only be replaced as a whole");
	for (size_t i = 0; rc == 0 && i < count; i++) {
		add_name(ret_edit->names, set[i].name);
		if (!json_object_get(old, set[i].name))
			rc = refuse_names(r, old, "set", "there is no argument ", set[i].name);
	}
	if (rc == 0)
		rc = splice_members(r, &out, old, json_span_of(spec->payload, spec->payload_len), set, count,
				    has_unset_fields(spec));
	payload = rc == 0 && !out.failed ? json_reader_alloc(r, out.len, 1) : NULL;
	if (payload)
		ret_edit->payload = (struct job_bytes){ memcpy(payload, out.bytes, out.len), out.len };
	else if (rc == 0)
		rc = problem_set(&r->problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	text_fini(&out);
	json_decref(old);
	return rc;
}

int arguments_replace(struct json_reader *r, const struct dtss_task_spec *spec, json_t *args, struct json_span text,
		      struct arguments_edit *ret_edit)
{
	json_t *old = NULL, *value;
	const char *name;
	int rc = read_old(r, spec, "args", &old);
	int has_same_names = json_is_object(args) && json_object_size(args) == json_object_size(old);

	json_object_foreach (args, name, value) {
		has_same_names &= json_object_get(old, name) != NULL;
		if (!json_equal(value, json_object_get(old, name)))
			add_name(ret_edit->names, name);
	}
	json_object_foreach (old, name, value)
		if (!json_object_get(args, name))
			add_name(ret_edit->names, name);
	if (rc == 0 && has_unset_fields(spec))
		rc = refuse_unset(r, "args");
	if (rc == 0 && is_python_job(spec) && !has_same_names)
		rc = refuse_names(r, old, "args", "a Python job must keep the names of its arguments", "");
	json_decref(old);
	return rc == 0 ? job_compact(r, text, &ret_edit->payload) : rc;
}

int arguments_equal(const struct dtss_task_spec *spec, const json_t *args)
{
	const size_t flags = JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL;
	char *text = json_dumps(args, JSON_ENCODE_ANY);
	json_t *given = text ? json_loads(text, flags, NULL) : NULL;
	json_t *stored = spec->payload_len ? json_loadb(spec->payload, spec->payload_len, flags, NULL) : NULL;
	const int is_equal = json_equal(given, stored);

	free(text);
	json_decref(given);
	json_decref(stored);
	return is_equal;
}
