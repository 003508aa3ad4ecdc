/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/durable.h>
#include <dtss/error.h>
#include <dtss/limits.h>
#include <dtss/store.h>

/*
 * A stream of steps is a sequence of records in two formats. A small value has the first, which step.c describes, so that
 * workers of the last release can read the steps of ordinary jobs. Every other record has the second:
 *
 *      2, kind, verdict                                one byte each
 *      the length of the value, the number of jobs     four bytes each
 *      the message number                              eight bytes
 *      the name, the message name, the error type      each with its NUL
 *      the jobs, the value
 *
 * Numbers start with their lowest byte.
 */
#define RECORD_FORMAT_SMALL 1
#define RECORD_FORMAT 2
#define RECORD_SMALL_HEAD 3
#define RECORD_HEAD 19
#define RECORD_JOB_LEN 8

static uint8_t *step_record_put_number(uint8_t *at, uint64_t number, size_t len)
{
	for (size_t i = 0; i < len; i++)
		at[i] = (uint8_t)(number >> (8 * i));
	return at + len;
}

static uint64_t step_record_get_number(const uint8_t *at, size_t len)
{
	uint64_t number = 0;

	for (size_t i = 0; i < len; i++)
		number |= (uint64_t)at[i] << (8 * i);
	return number;
}

static uint8_t *step_record_put_bytes(uint8_t *at, const void *data, size_t len)
{
	if (len > 0)
		memcpy(at, data, len);
	return at + len;
}

size_t dtss_step_record_encode(const struct dtss_step_record *record, void *buf, size_t cap)
{
	const char *const texts[] = { record->name, record->message_name != NULL ? record->message_name : "",
				      record->error_type != NULL ? record->error_type : "" };
	size_t len = RECORD_HEAD + record->job_count * RECORD_JOB_LEN + record->value_len;
	uint8_t *at = buf;

	if (record->kind == DTSS_STEP_VALUE && record->value_len <= DTSS_STEP_VALUE_LEN_MAX)
		return dtss_step_encode(&(struct dtss_step){ record->name, record->value, record->value_len }, buf,
					cap);
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
		len += strlen(texts[i]) + 1;
	if (len > cap)
		return len;
	*at++ = RECORD_FORMAT;
	*at++ = (uint8_t)record->kind;
	*at++ = (uint8_t)record->verdict;
	at = step_record_put_number(at, record->value_len, 4);
	at = step_record_put_number(at, record->job_count, 4);
	at = step_record_put_number(at, record->message_number, 8);
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
		at = step_record_put_bytes(at, texts[i], strlen(texts[i]) + 1);
	at = step_record_put_bytes(at, record->jobs, record->job_count * RECORD_JOB_LEN);
	(void)step_record_put_bytes(at, record->value, record->value_len);
	return len;
}

/* Reads the string at *at, and advances *at. An empty string becomes NULL. */
static int step_record_get_text(const uint8_t *bytes, size_t len, size_t *at, const char **ret_text)
{
	const uint8_t *end = memchr(bytes + *at, 0, len - *at);
	const size_t text_len = end != NULL ? (size_t)(end - bytes) - *at : len - *at;

	if (text_len > DTSS_NAME_LEN_MAX)
		return DTSS_E_CORRUPT;
	if (end == NULL)
		return DTSS_E_AGAIN;
	*ret_text = text_len > 0 ? (const char *)bytes + *at : NULL;
	*at += text_len + 1;
	return 0;
}

static int step_record_get_small_head(const uint8_t *bytes, size_t len, size_t *at, struct dtss_step_record *record)
{
	if (len < RECORD_SMALL_HEAD)
		return DTSS_E_AGAIN;
	record->value_len = (size_t)step_record_get_number(bytes + 1, 2);
	*at = RECORD_SMALL_HEAD;
	return step_record_get_text(bytes, len, at, &record->name);
}

static int step_record_get_head(const uint8_t *bytes, size_t len, size_t *at, struct dtss_step_record *record)
{
	int rc;

	if (len < RECORD_HEAD)
		return DTSS_E_AGAIN;
	record->kind = bytes[1];
	record->verdict = bytes[2];
	record->value_len = (size_t)step_record_get_number(bytes + 3, 4);
	record->job_count = (size_t)step_record_get_number(bytes + 7, 4);
	record->message_number = step_record_get_number(bytes + 11, 8);
	if (record->kind >= DTSS_STEP_KINDS || record->verdict >= DTSS_VERDICTS)
		return DTSS_E_VERSION;
	if (record->value_len > DTSS_JOB_STEP_LEN_MAX || record->job_count > DTSS_SUBMIT_MANY_MAX)
		return DTSS_E_CORRUPT;
	*at = RECORD_HEAD;
	rc = step_record_get_text(bytes, len, at, &record->name);
	if (rc == 0)
		rc = step_record_get_text(bytes, len, at, &record->message_name);
	if (rc == 0)
		rc = step_record_get_text(bytes, len, at, &record->error_type);
	return rc;
}

int dtss_step_record_decode(const void *data, size_t len, struct dtss_step_record *ret_record, size_t *ret_used)
{
	struct dtss_step_record record = { .size = sizeof record };
	const uint8_t *bytes = data;
	size_t at = 0, jobs_len;
	int rc = DTSS_E_VERSION;

	if (ret_record->size < sizeof record)
		return DTSS_E_INVALID;
	if (len == 0)
		return DTSS_E_AGAIN;
	if (bytes[0] == RECORD_FORMAT_SMALL)
		rc = step_record_get_small_head(bytes, len, &at, &record);
	else if (bytes[0] == RECORD_FORMAT)
		rc = step_record_get_head(bytes, len, &at, &record);
	if (rc < 0)
		return rc;
	if (record.name == NULL)
		return DTSS_E_CORRUPT;
	jobs_len = record.job_count * RECORD_JOB_LEN;
	if (jobs_len + record.value_len > len - at)
		return DTSS_E_AGAIN;
	record.jobs = record.job_count > 0 ? bytes + at : NULL;
	record.value = bytes + at + jobs_len;
	*ret_record = record;
	*ret_used = at + jobs_len + record.value_len;
	return 0;
}

dtss_task_id dtss_step_record_job(const struct dtss_step_record *record, size_t index)
{
	const uint8_t *jobs = record->jobs;

	return (dtss_task_id){ step_record_get_number(jobs + index * RECORD_JOB_LEN, RECORD_JOB_LEN) };
}
