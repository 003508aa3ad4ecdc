/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_ARGUMENTS_H
#define DTSSD_ARGUMENTS_H

#include "dtssd/api/job.h"

/* Edits the JSON arguments of a function job. The functions that return int return as json_read() does. */

struct arguments_edit {
	struct job_bytes payload;          /* in the reader's memory */
	char names[DTSS_NAME_LEN_MAX + 1]; /* of the top-level members that differ, separated by commas */
};

/* Replaces the values of existing top-level members, and keeps all other bytes. A value is a string if the old one was. */
int arguments_set(struct json_reader *r, const struct dtss_task_spec *spec, const struct dtss_pair *set, size_t count,
		  struct arguments_edit *ret_edit);
/* Replaces all arguments with args, which was parsed from text. */
int arguments_replace(struct json_reader *r, const struct dtss_task_spec *spec, json_t *args, struct json_span text,
		      struct arguments_edit *ret_edit);
/* Returns 1 if the payload is JSON with this value, as far as a client that rounds large numbers can tell. */
int arguments_equal(const struct dtss_task_spec *spec, const json_t *args);

#endif
