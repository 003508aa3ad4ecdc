/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEASE_RECORDS_H
#define DTSSD_LEASE_RECORDS_H

#include "dtssd/api/job.h"

/* Step records as JSON, in the form in which a worker reads and writes them. */

struct lease_record {
	struct dtss_step_record record; /* Reading JSON sets neither its value nor its jobs. */
	const char *value_base64, *error;
	const dtss_task_id *jobs;
	int64_t over_us; /* only in api_lease_verdict */
};

extern const struct json_shape api_lease_record, api_lease_verdict;
/* Reads and writes an array of task IDs, of at most DTSS_SUBMIT_MANY_MAX. */
extern const struct json_kind kind_task_ids;

/* Writes the record as an object. */
void record_write(struct text *t, const struct dtss_step_record *record);
/*
 * Writes the whole records at the start of the bytes, separated by commas, and returns their length in ret_used. Returns 0, or
 * the error of dtss_step_record_decode() for a damaged record.
 */
int records_write_json(struct text *t, const void *bytes, size_t len, size_t *ret_used);
/*
 * Checks a record that json_read() has read from object, and completes read->record. text is that of the object. Returns as
 * json_read() does.
 */
int record_complete(struct json_reader *r, json_t *object, struct json_span text, struct lease_record *read);
/* Refuses a name that is longer than len_max, or else returns 0. It accepts NULL. */
int record_check_name(struct json_reader *r, const char *field, const char *name, size_t len_max);

#endif
