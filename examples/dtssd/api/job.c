/* SPDX-License-Identifier: MIT */
#include "dtssd/api/job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/base64.h"
#include "common/bundle/manifest.h"

/* A job is rewritten as an ordinary task with a name and a stand-in command, and gets its payload after that task was read. */
#define TAG_DIGEST_LEN 10

struct job {
	const char *handler, *base64;
	uint32_t python;
	struct job_bytes payload;
};

/* ---- the text of args, which jansson would round ---- */

struct json_span job_inside(struct json_span text, char bracket)
{
	while (text.at < text.end && !json_take_mark(&text, bracket))
		(void)json_next_token(&text); /* a byte order mark */
	return text;
}

struct json_span job_next_item(struct json_span *rest)
{
	const struct json_span item = json_next_value(rest);

	(void)json_next_token(rest);
	return item;
}

/* The text may have more members than the object, because json_read() removes nulls. */
struct json_span job_member_text(json_t *object, struct json_span text, const char *name)
{
	const size_t len = strlen(name);

	if (!json_object_get(object, name))
		return (struct json_span){ 0 };
	for (text = job_inside(text, '{'); text.at < text.end; (void)job_next_item(&text))
		if (json_token_equals(job_next_item(&text), name, len))
			return json_next_value(&text);
	return (struct json_span){ 0 };
}

/* Workers expect compact JSON, and an idempotency key must not depend on the layout. */
int job_compact(struct json_reader *r, struct json_span text, struct job_bytes *bytes)
{
	char *payload = json_reader_alloc(r, json_span_len(text), 1);

	bytes->data = payload;
	while (payload && text.at < text.end) {
		const struct json_span token = json_next_token(&text);

		memcpy(payload + bytes->len, token.at, json_span_len(token));
		bytes->len += json_span_len(token);
	}
	return payload ? 0 : DTSS_E_NOMEM;
}

/* ---- the members ---- */

static int args_skip(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	(void)r, (void)value, (void)field, (void)base;
	return 0;
}

static json_t *args_describe(const struct json_field *field)
{
	(void)field;
	return json_object();
}

const struct json_kind kind_args = { args_skip, NULL, args_describe, NULL };

static const struct json_field job_fields[] = {
	{ JSON_MEMBER(struct job, handler), .kind = &kind_text, .min = 1,
	  .about = "Name of the handler to call instead of a command" },
	{ .name = "args", .kind = &kind_args, .about = "The handler's payload: any JSON value" },
	{ .name = "args_base64",
	  .kind = &kind_text,
	  JSON_AT(struct job, base64),
	  .about = "A binary payload in Base64, instead of args" },
	{ JSON_MEMBER(struct job, python), .kind = &kind_truth,
	  .about = "The handler is a Python task, and args is an object of its keyword arguments" },
	{ .kind = &kind_members, .of = &json_task },
};
/* It takes the place of json_task in the OpenAPI document, so that generated clients keep their type. */
const struct json_shape api_submitted_task = { JSON_SHAPE("Spec", job_fields, struct job) };

static int job_refuse(struct json_reader *r, const char *field, const char *expected)
{
	(void)json_path_push(r, field, -1);
	return json_expected(r, DTSS_E_INVALID, expected);
}

static int job_refuse_size(struct json_reader *r, const struct job *job)
{
	char expected[64];

	snprintf(expected, sizeof expected, "a payload of at most 1 MiB, not %zu bytes", job->payload.len);
	return job_refuse(r, job->base64 ? "args_base64" : "args", expected);
}

int job_decode(struct json_reader *r, const char *field, const char *base64, struct job_bytes *bytes)
{
	const size_t count = strspn(base64, BASE64_STANDARD), padding = strspn(base64 + count, "=");
	char *payload = json_reader_alloc(r, count, 1);

	if (base64[count + padding] || padding > 2 || (count + padding) % 4 != 0)
		return job_refuse(r, field, "Base64 with padding and without line breaks");
	if (!payload)
		return DTSS_E_NOMEM;
	bytes->len = base64_decode(payload, base64);
	bytes->data = payload;
	return 0;
}

/* Returns the member, which is created from fresh if it is absent or null. One of the wrong type is rejected later. */
static json_t *task_part(json_t *task, const char *name, json_t *fresh)
{
	if (!json_object_get(task, name) || json_is_null(json_object_get(task, name)))
		(void)json_object_set(task, name, fresh);
	json_decref(fresh);
	return json_object_get(task, name);
}

static int job_nomem(struct json_reader *r)
{
	return problem_set(&r->problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* Returns 0, or -1 if there is no memory. A task's own header takes precedence. */
static int add_header(json_t *task, const char *name, const char *value)
{
	json_t *headers = task_part(task, "headers", json_object());

	if (headers && (!json_is_object(headers) || json_object_get(headers, name) ||
			json_object_size(headers) >= DTSS_HEADERS_MAX))
		return 0;
	return json_object_set_new(headers, name, json_string(value));
}

int job_tag_fit(char *signature)
{
	size_t len = strlen(signature);
	char hash[DIGEST_LEN + 1];

	if (len <= DTSS_TAG_LEN_MAX)
		return 0;
	if (!digest_of(hash, signature, len)[0])
		return -1;
	for (len = DTSS_TAG_LEN_MAX - 1 - TAG_DIGEST_LEN; (signature[len] & 0xC0) == 0x80;)
		len--;
	(void)sprintf(signature + len, "~%.*s", TAG_DIGEST_LEN, hash);
	return 0;
}

/* Adds the tag "name(a,b)", which routes a call to the Python workers that accept its arguments, as the Go client does. */
static int tag_call(struct json_reader *r, json_t *task, const struct job *job, json_t *args)
{
	char *tag = json_reader_alloc(r, strlen(job->handler) + job->payload.len + sizeof "()", 1);
	json_t *tags = task_part(task, "tags", json_array()), *value;
	size_t len;
	const char *name;

	if (!tag || !tags)
		return job_nomem(r);
	len = (size_t)sprintf(tag, "%s(", job->handler);
	json_object_foreach (args, name, value) {
		if (!name[0] || strpbrk(name, "(),*"))
			return job_refuse(r, "args", "an object whose member names are parameters of the function");
		len += (size_t)sprintf(tag + len, "%s,", name);
	}
	len -= json_object_size(args) > 0;
	tag[len] = ')';
	if (job_tag_fit(tag) != 0)
		return job_refuse(r, "python", "a signature of at most 64 bytes, because dtssd lacks GnuTLS");
	if (json_is_array(tags) && !json_lists(task, "tags", tag) && json_array_insert_new(tags, 0, json_string(tag)))
		return job_nomem(r);
	return add_header(task, "dtss-nil", "empty") == 0 ? 0 :
							    job_nomem(r); /* It marks a call from another language. */
}

static int is_given(const json_t *task, const char *name)
{
	return json_object_get(task, name) && !json_is_null(json_object_get(task, name));
}

static int job_check(struct json_reader *r, const json_t *task, const struct job *job)
{
	static const char *const excluded[] = { "argv", "image", "name" };
	const int has_args = is_given(task, "args");

	if (!job->handler && (has_args || job->base64 || job->python))
		return job_refuse(r, "handler", "the name of a handler, which args, args_base64 and python require");
	for (size_t i = 0; job->handler && i < sizeof excluded / sizeof excluded[0]; i++)
		if (is_given(task, excluded[i]))
			return job_refuse(r, excluded[i], "none, because handler names the task and says what runs");
	if (job->handler && strlen(job->handler) > DTSS_NAME_LEN_MAX)
		return job_refuse(r, "handler", "a name of at most 255 bytes");
	if (job->base64 && (has_args || job->python))
		return job_refuse(r, "args_base64", "none, because the task has args or python");
	if (job->python && has_args && !json_is_object(json_object_get(task, "args")))
		return job_refuse(r, "args", "an object of keyword arguments, because python is true");
	return 0;
}

static int job_rewrite(struct json_reader *r, json_t *task, struct json_span text, struct job *job)
{
	struct json_span args = job_member_text(task, text, "args");
	const struct json_field *field;
	int rc = 0;

	for (field = job_fields; rc == 0 && field->name; field++) {
		const size_t mark = json_path_push(r, field->name, -1);

		if (is_given(task, field->name))
			rc = field->kind->read(r, json_object_get(task, field->name), field, job);
		json_path_pop(r, mark);
	}
	if (rc != 0 || (rc = job_check(r, task, job)) != 0)
		return rc;
	if (job->python && !is_given(task, "args"))
		args = json_span_of("{}", strlen("{}"));
	if (job->handler && (job->base64 || args.at))
		rc = job->base64 ? job_decode(r, "args_base64", job->base64, &job->payload) :
				   job_compact(r, args, &job->payload);
	if (rc == 0 && job->payload.len > DTSS_PAYLOAD_LEN_MAX)
		rc = job_refuse_size(r, job);
	if (rc == 0 && job->handler && job->payload.len == 0 && is_given(task, "after_run"))
		rc = job_refuse(r, "args", "a value, because a task with after_run and no payload only waits");
	if (rc == 0 && job->python)
		rc = tag_call(r, task, job, json_object_get(task, "args"));
	if (rc == 0 && job->handler &&
	    (json_object_set(task, "name", json_object_get(task, "handler")) != 0 ||
	     json_object_set_new(task, "argv", json_pack("[s]", "-")) != 0))
		rc = job_nomem(r);
	for (field = job_fields; field->name; field++)
		(void)json_object_del(task, field->name);
	return rc;
}

/* W3C Trace Context requires that a malformed header is dropped. */
static int is_traceparent(const char *text)
{
	int end = 0;

	if (text)
		(void)sscanf(text, "%*2[0-9a-f]-%*32[0-9a-f]-%*16[0-9a-f]-%*2[0-9a-f]%n", &end);
	return end == 55 && !text[end] && strncmp(text, "ff", 2) != 0 && strspn(text + 3, "0") < 32 &&
	       strspn(text + 36, "0") < 16;
}

struct job *job_take_tasks(struct json_reader *r, struct json_span text, json_t *tasks, const char *traceparent)
{
	const int is_array = json_is_array(tasks), is_traced = is_traceparent(traceparent);
	const size_t count = is_array ? json_array_size(tasks) : 1;
	struct job *jobs = json_reader_alloc(r, count, sizeof *jobs);
	int rc = jobs ? 0 : DTSS_E_NOMEM;

	if (is_array)
		text = job_inside(text, '[');
	for (size_t i = 0; rc == 0 && i < count; i++) {
		json_t *task = is_array ? json_array_get(tasks, i) : tasks;
		const size_t mark = is_array ? json_path_push(r, "", (long)i) : 0;

		rc = job_rewrite(r, task, is_array ? job_next_item(&text) : text, &jobs[i]);
		if (rc == 0 && is_traced && json_is_object(task) && add_header(task, TRACE_HEADER, traceparent) != 0)
			rc = job_nomem(r);
		if (is_array)
			json_path_pop(r, mark);
	}
	return rc == 0 ? jobs : NULL;
}

void job_give_payloads(const struct job *jobs, struct dtss_task_spec *specs, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!jobs[i].handler)
			continue;
		specs[i].argv = NULL;
		specs[i].argc = 0;
		specs[i].payload = jobs[i].payload.len ? jobs[i].payload.data : NULL;
		specs[i].payload_len = jobs[i].payload.len;
	}
}

int job_read_tasks(struct json_reader *r, struct json_span text, json_t *body, json_t *tasks, const char *traceparent,
		   struct dtss_task_spec *specs)
{
	const struct json_span tasks_text = tasks == body ? text : job_member_text(body, text, "tasks");
	const struct job *jobs = job_take_tasks(r, tasks_text, tasks, traceparent);
	int rc;

	if (!jobs)
		return r->problem.code;
	rc = json_is_array(tasks) ? json_read_tasks(r, tasks, specs) : json_read_task(r, tasks, specs);
	if (rc == 0)
		job_give_payloads(jobs, specs, json_is_array(tasks) ? json_array_size(tasks) : 1);
	return rc;
}
