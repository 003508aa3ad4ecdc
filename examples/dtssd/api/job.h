/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_JOB_H
#define DTSSD_JOB_H

#include <dtss/private/json_tokenizer.h>
#include "common/json/json.h"

#define TRACE_HEADER "traceparent"

struct job_bytes {
	const char *data; /* in the reader's memory */
	size_t len;
};

/* Any JSON value. It is not read, because jansson would round numbers; use its text instead. */
extern const struct json_kind kind_args;
/* These three need text that jansson has accepted. */
/* Returns the text after the opening bracket of the array or object. */
struct json_span job_inside(struct json_span text, char bracket);
/* Returns the next element, name or value from there, and also consumes the mark after it. */
struct json_span job_next_item(struct json_span *rest);
/* Returns the value of a member of the object that was parsed from text. If there is none, .at is NULL. */
struct json_span job_member_text(json_t *object, struct json_span text, const char *name);
/* These append a value's text without white space, or decode the Base64 of a field, to empty bytes. They return as json_read(). */
int job_compact(struct json_reader *r, struct json_span text, struct job_bytes *bytes);
int job_decode(struct json_reader *r, const char *field, const char *base64, struct job_bytes *bytes);
/* Shortens a signature to a tag, as Python does. Returns 0, or -1 if that needs GnuTLS. */
int job_tag_fit(char *signature);

/* Describes a submitted task: the members of json_task, and those that make it a job for a handler. It cannot be read. */
extern const struct json_shape api_submitted_task;

/*
 * Reads submitted tasks, each a command or a job, into specs. body was parsed from text, and tasks is body or its member "tasks":
 * one task or an array, which is modified. A task without a traceparent gets the given one, unless that is NULL or malformed.
 * Returns as json_read() does. The specifications point into r and tasks.
 */
int job_read_tasks(struct json_reader *r, struct json_span text, json_t *body, json_t *tasks, const char *traceparent,
		   struct dtss_task_spec *specs);

/*
 * The first and last steps of job_read_tasks(), for a caller that reads the tasks itself. job_take_tasks() rewrites each job among
 * the tasks, which were parsed from text, as a command. It returns the payloads in r's memory, or NULL after setting r->problem.
 * job_give_payloads() turns the specifications that were read from those tasks back into jobs.
 */
struct job *job_take_tasks(struct json_reader *r, struct json_span text, json_t *tasks, const char *traceparent);
void job_give_payloads(const struct job *jobs, struct dtss_task_spec *specs, size_t count);

#endif
