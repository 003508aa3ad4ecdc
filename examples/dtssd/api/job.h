/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_JOB_H
#define DTSSD_JOB_H

#include "common/json/json.h"

#define TRACE_HEADER "traceparent"

/* Describes a submitted task: the members of json_task, and those that make it a job for a handler. It cannot be read. */
extern const struct json_shape api_submitted_task;

/*
 * Reads submitted tasks, each a command or a job, into specs. body was parsed from text, and tasks is body or its member "tasks":
 * one task or an array, which is modified. A task without a traceparent gets the given one, unless that is NULL or malformed.
 * Returns as json_read() does. The specifications point into r and tasks.
 */
int job_read_tasks(struct json_reader *r, const char *text, json_t *body, json_t *tasks, const char *traceparent,
		   struct dtss_task_spec *specs);

#endif
