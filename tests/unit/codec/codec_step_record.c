/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

Suite *suite_unit_codec_step_record(void);

#define RECORD(...)                                                                                                    \
	{                                                                                                              \
		.size = sizeof(struct dtss_step_record), __VA_ARGS__                                                   \
	}
#define SAMPLES (int)(sizeof samples / sizeof samples[0])
#define HEAD_LEN 19

static const uint8_t jobs[] = { 7, 0, 0, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 0 };
static const struct dtss_step_record samples[] = {
	RECORD(.name = "small", .value = "1", .value_len = 1),
	RECORD(.name = "pay", .kind = DTSS_STEP_ERROR, .value = "no\0card", .value_len = 7, .error_type = "KeyError"),
	RECORD(.name = "#receive/review#1", .kind = DTSS_STEP_WAIT, .verdict = DTSS_VERDICT_MESSAGE, .value = "{}",
	       .value_len = 2, .message_name = "review", .message_number = UINT64_C(0x0102030405)),
	RECORD(.name = "#sleep#1", .kind = DTSS_STEP_WAIT, .verdict = DTSS_VERDICT_TIMED_OUT),
	RECORD(.name = "#submit/part/0#1", .kind = DTSS_STEP_CHILD, .jobs = jobs, .job_count = 2),
	RECORD(.name = "#try/pay#1", .kind = DTSS_STEP_FAILED_TRY, .value = "busy", .value_len = 4),
	RECORD(.name = "#send/done/0#1", .kind = DTSS_STEP_SEND, .message_name = "done", .jobs = jobs, .job_count = 1)
};
static uint8_t bytes[DTSS_STEPS_CHUNK_MAX];
static struct dtss_step_record got = { .size = sizeof got };
static size_t used;

/* The block has exactly len bytes, so that a sanitizer notices a read beyond them. */
static int decode_exactly(size_t len)
{
	uint8_t *copy = malloc(len > 0 ? len : 1);
	const int rc = dtss_step_record_decode(memcpy(copy, bytes, len), len, &got, &used);

	free(copy);
	return rc;
}

static void expect_record(const struct dtss_step_record *record)
{
	ck_assert_str_eq(got.name, record->name);
	ck_assert_uint_eq(got.kind, record->kind);
	ck_assert_uint_eq(got.verdict, record->verdict);
	ck_assert_pstr_eq(got.message_name, record->message_name);
	ck_assert_uint_eq(got.message_number, record->message_number);
	ck_assert_pstr_eq(got.error_type, record->error_type);
	ck_assert_uint_eq(got.value_len, record->value_len);
	ck_assert(got.value_len == 0 || memcmp(got.value, record->value, got.value_len) == 0);
	ck_assert_uint_eq(got.job_count, record->job_count);
	ck_assert(got.job_count == 0 || memcmp(got.jobs, record->jobs, 8 * got.job_count) == 0);
}

/* Stores keep these bytes for years, so the file never changes. */
START_TEST(the_golden_stream_is_written_and_read)
{
	static uint8_t golden[1024];
	const char *source = getenv("DTSS_SOURCE");
	char path[4096];
	size_t len, at = 0;
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/tests/unit/golden/step_records_v2.bin", source != NULL ? source : ".");
	file = fopen(path, "rb");
	ck_assert_msg(file != NULL, "%s is missing", path);
	len = fread(golden, 1, sizeof golden, file);
	ck_assert_int_eq(fclose(file), 0);
	for (int i = 0; i < SAMPLES; i++, at += used) {
		ck_assert_int_eq(dtss_step_record_decode(golden + at, len - at, &got, &used), 0);
		expect_record(&samples[i]);
		ck_assert_uint_eq(dtss_step_record_encode(&samples[i], bytes, sizeof bytes), used);
		ck_assert_mem_eq(bytes, golden + at, used);
	}
	ck_assert_uint_eq(at, len);
}
END_TEST

START_TEST(a_record_that_is_cut_anywhere_needs_more_data)
{
	const size_t len = dtss_step_record_encode(&samples[_i], bytes, sizeof bytes);

	for (size_t cut = 0; cut < len; cut++)
		ck_assert_int_eq(decode_exactly(cut), DTSS_E_AGAIN);
	ck_assert_int_eq(decode_exactly(len + 1), 0);
	ck_assert_uint_eq(used, len);
}
END_TEST

START_TEST(nothing_is_written_to_a_buffer_that_is_too_small)
{
	const size_t len = dtss_step_record_encode(&samples[_i], NULL, 0);

	ck_assert_uint_eq(dtss_step_record_encode(&samples[_i], bytes, len - 1), len);
	ck_assert_uint_eq(bytes[0], 0);
}
END_TEST

START_TEST(only_a_small_value_has_the_first_format)
{
	static const char value[DTSS_STEP_VALUE_LEN_MAX + 1];
	const struct dtss_step_record record =
		RECORD(.name = "a", .value = value, .value_len = DTSS_STEP_VALUE_LEN_MAX + (size_t)_i);
	const size_t len = dtss_step_record_encode(&record, bytes, sizeof bytes);
	struct dtss_step step;

	ck_assert_int_eq(dtss_step_decode(bytes, len, &step, &used), _i == 0 ? 0 : DTSS_E_VERSION);
	ck_assert_int_eq(dtss_step_record_decode(bytes, len, &got, &used), 0);
	expect_record(&record);
}
END_TEST

START_TEST(the_largest_value_fits_into_one_append)
{
	static char value[DTSS_JOB_STEP_LEN_MAX], name[DTSS_NAME_LEN_MAX + 1];
	const struct dtss_step_record record =
		RECORD(.name = memset(name, 'n', DTSS_NAME_LEN_MAX), .message_name = name, .error_type = name,
		       .value = memset(value, 'v', sizeof value), .value_len = sizeof value);
	const size_t len = dtss_step_record_encode(&record, bytes, sizeof bytes);

	ck_assert_uint_le(len, DTSS_STEPS_CHUNK_MAX);
	ck_assert_int_eq(dtss_step_record_decode(bytes, len, &got, &used), 0);
	expect_record(&record);
}
END_TEST

START_TEST(damage_and_newer_records_are_refused)
{
	static const struct {
		size_t at;
		uint8_t byte;
		int error;
	} changes[] = { { 0, 3, DTSS_E_VERSION },
			{ 1, DTSS_STEP_KINDS, DTSS_E_VERSION },
			{ 2, DTSS_VERDICTS, DTSS_E_VERSION },
			{ 6, 1, DTSS_E_CORRUPT },
			{ 10, 1, DTSS_E_CORRUPT },
			{ HEAD_LEN, 0, DTSS_E_CORRUPT } };
	const size_t len = dtss_step_record_encode(&samples[4], bytes, sizeof bytes);

	for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
		(void)dtss_step_record_encode(&samples[4], bytes, sizeof bytes);
		bytes[changes[i].at] = changes[i].byte;
		ck_assert_int_eq(decode_exactly(len), changes[i].error);
	}
	memset(bytes + HEAD_LEN, 'n', DTSS_NAME_LEN_MAX + 1);
	ck_assert_int_eq(decode_exactly(HEAD_LEN + DTSS_NAME_LEN_MAX + 1), DTSS_E_CORRUPT);
	got.size--;
	ck_assert_int_eq(decode_exactly(len), DTSS_E_INVALID);
	got.size++;
}
END_TEST

START_TEST(the_ids_of_jobs_start_with_their_lowest_byte)
{
	ck_assert_uint_eq(dtss_step_record_job(&samples[4], 0).v, 7);
	ck_assert_uint_eq(dtss_step_record_job(&samples[4], 1).v, UINT64_C(0x07060504030201));
}
END_TEST

static void clear(void)
{
	memset(bytes, 0, sizeof bytes);
}

Suite *suite_unit_codec_step_record(void)
{
	Suite *suite = suite_create("unit/codec_step_record");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, clear, NULL);
	tcase_add_test(tcase, the_golden_stream_is_written_and_read);
	tcase_add_loop_test(tcase, a_record_that_is_cut_anywhere_needs_more_data, 0, SAMPLES);
	tcase_add_loop_test(tcase, nothing_is_written_to_a_buffer_that_is_too_small, 0, SAMPLES);
	tcase_add_loop_test(tcase, only_a_small_value_has_the_first_format, 0, 2);
	tcase_add_test(tcase, the_largest_value_fits_into_one_append);
	tcase_add_test(tcase, damage_and_newer_records_are_refused);
	tcase_add_test(tcase, the_ids_of_jobs_start_with_their_lowest_byte);
	suite_add_tcase(suite, tcase);
	return suite;
}
