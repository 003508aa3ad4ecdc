/* SPDX-License-Identifier: MIT */
#include "dtssd/lease/records.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/durable/durable.h"
#include "dtssd/lease/value.h"

#define JOB_ID_LEN 8 /* in dtss_step_record.jobs */

static int is_error(const struct dtss_step_record *record)
{
	return record->kind == DTSS_STEP_ERROR || record->kind == DTSS_STEP_FAILED_TRY;
}

/* ---- task IDs ---- */

static int task_ids_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	static const char expected[] = "an array of at most 10,000 task IDs";
	const size_t count = json_array_size(value);
	dtss_task_id *ids;

	if (!json_is_array(value) || count > DTSS_SUBMIT_MANY_MAX)
		return json_expected(r, DTSS_E_INVALID, expected);
	if (!(ids = json_reader_alloc(r, count, sizeof *ids)))
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < count; i++) {
		const json_int_t id = json_integer_value(json_array_get(value, i));

		if (id < 1 || (uint64_t)id > DTSS_TASK_ID_MAX)
			return json_expected(r, DTSS_E_INVALID, expected);
		ids[i].v = (uint64_t)id;
	}
	memcpy((char *)base + field->offset, (const void *)&ids, sizeof(dtss_task_id *));
	memcpy((char *)base + field->count, &count, sizeof count);
	return 0;
}

static json_t *task_ids_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:{s:s, s:i}}", "type", "array", "items", "type", "integer", "minimum", 1);
}

const struct json_kind kind_task_ids = { task_ids_read, NULL, task_ids_describe, NULL };

/* ---- writing ---- */

static void value_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_step_record *record = base;

	if (!is_error(record) && record->value_len > 0)
		lease_value_put(t, field, record->value, record->value_len);
}

static void error_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_step_record *record = base;
	char *message;

	if (!is_error(record))
		return;
	message = strndup(record->value, record->value_len);
	text_put_string(t, field->name, message);
	free(message);
}

static void jobs_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_step_record *record = base;

	if (record->job_count == 0)
		return;
	text_put_open(t, field->name, '[');
	for (size_t i = 0; i < record->job_count; i++)
		text_number(t, dtss_step_record_job(record, i).v);
	text_close(t, ']');
}

#define VERDICT_NAME(name, value, text) [value] = (text),
static const char *const verdict_names[] = { DTSS_VERDICT_MAP(VERDICT_NAME) };
static const struct json_words verdicts = { verdict_names, DTSS_VERDICT_MESSAGE, DTSS_VERDICTS };

#define RECORD(member) .name = #member, JSON_AT(struct lease_record, record.member)
static const struct json_field record_fields[] = {
	{ RECORD(name), .kind = &kind_text, .min = 1, .flags = JSON_THERE, .about = "Unique in the job" },
	{ RECORD(kind), .kind = &kind_word, .words = &api_step_kinds, .flags = JSON_ALWAYS,
	  .about = "The default is value" },
	{ RECORD(verdict), .kind = &kind_word, .words = &verdicts, .about = "How a wait ended" },
	{ .name = "value",
	  .kind = &kind_args,
	  .flags = JSON_NULLABLE,
	  .write = value_write,
	  .about = "A step's value or a received message: any JSON value of at most 2 MiB" },
	{ JSON_MEMBER(struct lease_record, value_base64), .kind = &kind_text, .write = lease_value_write_nothing,
	  .about = "A value that is not JSON, instead of value" },
	{ JSON_MEMBER(struct lease_record, error), .kind = &kind_text, .write = error_write,
	  .about = "The message of an error or a failed try" },
	{ RECORD(error_type), .kind = &kind_text },
	{ RECORD(message_name), .kind = &kind_text, .about = "Name of the awaited or sent message" },
	{ .name = "jobs",
	  .kind = &kind_task_ids,
	  JSON_MANY(struct lease_record, jobs, record.job_count),
	  .write = jobs_write,
	  .about = "The submitted jobs, or the recipient of a message" },
};
const struct json_shape api_lease_record = { JSON_SHAPE("LeaseStep", record_fields, struct lease_record) };

static const struct json_field verdict_fields[] = {
	{ RECORD(name), .kind = &kind_text, .flags = JSON_THERE, .about = "The name of the wait's record" },
	{ RECORD(kind), .kind = &kind_word, .words = &api_step_kinds, .flags = JSON_THERE },
	{ RECORD(verdict), .kind = &kind_word, .words = &verdicts, .flags = JSON_THERE },
	{ .name = "value",
	  .kind = &kind_args,
	  .flags = JSON_NULLABLE,
	  .write = value_write,
	  .about = "The received message; absent with peek" },
	{ JSON_MEMBER(struct lease_record, value_base64), .kind = &kind_text, .write = lease_value_write_nothing,
	  .about = "A message that is not JSON, instead of value" },
	{ RECORD(message_name), .kind = &kind_text, .about = "Name of the awaited message" },
	{ JSON_MEMBER(struct lease_record, over_us), .kind = &kind_number,
	  .about = "With peek: when the wait was over, in microseconds since 1970" },
	{ RECORD(message_number), .kind = &kind_number, .about = "With peek: orders messages with the same over_us" },
};
const struct json_shape api_lease_verdict = { JSON_SHAPE("LeaseVerdict", verdict_fields, struct lease_record),
					      .tolerant = 1 };

void record_write(struct text *t, const struct dtss_step_record *record)
{
	json_write(t, &api_lease_record, &(struct lease_record){ .record = *record });
}

int records_write_json(struct text *t, const void *bytes, size_t len, size_t *ret_used)
{
	struct dtss_step_record record = { .size = sizeof record };
	size_t used;
	int rc;

	for (*ret_used = 0; *ret_used < len; *ret_used += used) {
		rc = dtss_step_record_decode((const char *)bytes + *ret_used, len - *ret_used, &record, &used);
		if (rc != 0)
			return rc == DTSS_E_AGAIN ? 0 : rc;
		record_write(t, &record);
	}
	return 0;
}

/* ---- reading ---- */

static int refuse(struct json_reader *r, const char *field, const char *expected)
{
	(void)json_path_push(r, field, -1);
	return json_expected(r, DTSS_E_INVALID, expected);
}

int record_check_name(struct json_reader *r, const char *field, const char *name, size_t len_max)
{
	char expected[48];

	if (!name || strlen(name) <= len_max)
		return 0;
	(void)snprintf(expected, sizeof expected, "at most %zu bytes", len_max);
	return refuse(r, field, expected);
}

/* Refuses a member that the record's kind does not use. */
static int members_check(struct json_reader *r, const struct lease_record *read, int has_value)
{
	const struct dtss_step_record *record = &read->record;
	const uint32_t verdict = record->kind == DTSS_STEP_WAIT ? DTSS_VERDICT_JOBS_ENDED : DTSS_VERDICT_NONE;

	if (record->verdict != verdict)
		return refuse(r, "verdict", "jobs_ended for the kind wait, and none for other kinds");
	if ((has_value || read->value_base64) && record->kind != DTSS_STEP_VALUE)
		return refuse(r, "value", "none, unless the kind is value");
	if (has_value && read->value_base64)
		return refuse(r, "value_base64", "none, because value is given");
	if ((read->error || record->error_type) && !is_error(record))
		return refuse(r, "error", "none, unless the kind is error or failed_try");
	if (record->message_name && record->kind != DTSS_STEP_SEND)
		return refuse(r, "message_name", "none, unless the kind is send");
	if (record->job_count > 0 && record->kind != DTSS_STEP_CHILD && record->kind != DTSS_STEP_SEND)
		return refuse(r, "jobs", "none, unless the kind is child or send");
	return 0;
}

static int jobs_encode(struct json_reader *r, struct lease_record *read)
{
	const size_t len = read->record.job_count * JOB_ID_LEN;
	uint8_t *bytes;

	if (len == 0)
		return 0;
	if (!(bytes = json_reader_alloc(r, len, 1)))
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < len; i++)
		bytes[i] = (uint8_t)(read->jobs[i / JOB_ID_LEN].v >> (8 * (i % JOB_ID_LEN)));
	read->record.jobs = bytes;
	return 0;
}

int record_complete(struct json_reader *r, json_t *object, struct json_span text, struct lease_record *read)
{
	const struct json_span json = job_member_text(object, text, "value");
	struct dtss_step_record *record = &read->record;
	struct job_bytes value = { read->error, read->error ? strlen(read->error) : 0 };
	int rc = members_check(r, read, json.at != NULL);

	if (rc == 0)
		rc = record_check_name(r, "name", record->name, DTSS_NAME_LEN_MAX);
	if (rc == 0)
		rc = record_check_name(r, "error_type", record->error_type, DTSS_NAME_LEN_MAX);
	if (rc == 0)
		rc = record_check_name(r, "message_name", record->message_name, DTSS_MESSAGE_NAME_LEN_MAX);
	if (rc == 0 && read->value_base64)
		rc = job_decode(r, "value_base64", read->value_base64, &value);
	if (rc == 0 && json.at)
		rc = job_compact(r, json, &value);
	if (rc == 0 && value.len > DTSS_JOB_STEP_LEN_MAX)
		rc = refuse(r, read->error ? "error" : "value", "at most 2 MiB");
	record->size = sizeof *record;
	record->value = value.data;
	record->value_len = value.len;
	return rc == 0 ? jobs_encode(r, read) : rc;
}
