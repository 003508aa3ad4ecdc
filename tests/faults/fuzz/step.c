/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <stdlib.h>
#include <string.h>
#include "faults/fuzz/support/fuzz.h"

/* A small value has two encodings, and a value's unused fields are not written, so only the decoded records are compared. */
static void check_records(const uint8_t *data, size_t size)
{
	struct dtss_step_record record = { .size = sizeof record }, again = { .size = sizeof again };
	size_t used, again_used;

	for (size_t at = 0; dtss_step_record_decode(data + at, size - at, &record, &used) == 0; at += used) {
		const size_t len = dtss_step_record_encode(&record, NULL, 0);
		uint8_t *bytes = malloc(len);

		ck_assert_uint_le(used, size - at);
		ck_assert_int_eq(dtss_step_record_decode(data + at, used - 1, &again, &again_used), DTSS_E_AGAIN);
		ck_assert_uint_eq(dtss_step_record_encode(&record, bytes, len), len);
		ck_assert_int_eq(dtss_step_record_decode(bytes, len, &again, &again_used), 0);
		ck_assert_uint_eq(again_used, len);
		ck_assert_str_eq(again.name, record.name);
		ck_assert_uint_eq(again.value_len, record.value_len);
		ck_assert(memcmp(again.value, record.value, record.value_len) == 0);
		ck_assert(record.kind == DTSS_STEP_VALUE || (len == used && memcmp(bytes, data + at, len) == 0));
		free(bytes);
	}
}

/* Steps one behind the other: what can be read is written as the same bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *again = malloc(size + 1);
	struct dtss_step step;
	size_t at = 0, used;

	while (at < size && dtss_step_decode(data + at, size - at, &step, &used) == 0) {
		ck_assert_uint_gt(used, 0);
		ck_assert_uint_le(used, size - at);
		ck_assert_uint_eq(dtss_step_encode(&step, again, size), used);
		ck_assert_mem_eq(again, data + at, used);
		at += used;
	}
	free(again);
	if (size > 0)
		check_records(data, size);
	return 0;
}
