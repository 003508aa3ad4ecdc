/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "store/sqlite/sqlite.h"

Suite *suite_unit_sqlite_pack_record(void);

/* Rows that a dtssd has written of its task 5000. */
static const struct {
	uint8_t kind;
	const char *path;
} samples[] = { { DTSS_RECORD_TASK, "tests/unit/golden/row_task_v5.bin" },
		{ DTSS_RECORD_ATTEMPT, "tests/unit/golden/row_attempt_v5.bin" },
		{ DTSS_RECORD_SPEC, "tests/unit/golden/row_spec_v5.bin" } };

static uint8_t row[SQLITE_PACKED_ROOM], back[SQLITE_PACKED_ROOM];

static size_t read_sample(int i)
{
	const char *source = getenv("DTSS_SOURCE");
	char path[512];
	FILE *file;
	size_t len;

	snprintf(path, sizeof path, "%s/%s", source ? source : ".", samples[i].path);
	file = fopen(path, "rb");
	ck_assert_ptr_nonnull(file);
	len = fread(row, 1, sizeof row, file);
	fclose(file);
	return len;
}

START_TEST(stored_rows_are_read_and_written_alike_for_ever)
{
	size_t row_len = read_sample(_i), len = sqlite_unpack_record(row, row_len, back);
	uint8_t again[SQLITE_PACKED_ROOM];
	struct dtss_record record;

	ck_assert_int_eq(dtss_record_peek(back, len, &record), 0);
	ck_assert(record.kind == samples[_i].kind && record.id == 5000);
	ck_assert_uint_lt(row_len, len * 2 / 3);
	ck_assert_uint_eq(sqlite_pack_record(back, len, again), row_len);
	ck_assert_mem_eq(again, row, row_len);
	ck_assert_uint_eq(sqlite_unpack_record(back, len, again), 0); /* A plain record stays as it is. */
}
END_TEST

START_TEST(a_damaged_row_never_gives_another_record)
{
	uint8_t whole[SQLITE_PACKED_ROOM];
	size_t row_len = read_sample(_i), whole_len = sqlite_unpack_record(row, row_len, whole), len;
	struct dtss_record record;

	for (size_t at = 0; at < row_len; at++) {
		ck_assert_int_lt(dtss_record_peek(back, sqlite_unpack_record(row, at, back), &record), 0);
		for (int i = 0; i < 256; i++, row[at]++) {
			len = sqlite_unpack_record(row, row_len, back);
			if (dtss_record_peek(back, len, &record) == 0)
				ck_assert(len == whole_len && memcmp(back, whole, len) == 0);
		}
	}
	ck_assert_uint_eq(sqlite_unpack_record(row, sizeof row, back), 0); /* It would not fit. */
}
END_TEST

/* One byte in so many is not zero. Returns 1 if they were packed. */
static int pack_noise(uint8_t kind, size_t len, uint64_t rarity)
{
	uint8_t *bytes = malloc(len);
	size_t row_len;

	for (size_t i = 0; i < len; i++) {
		uint64_t noise = hash_word(rarity << 32 | len << 16 | i);

		bytes[i] = i == 5 ? kind : noise % rarity == 0 ? (uint8_t)(noise >> 32) : 0;
	}
	row_len = sqlite_pack_record(bytes, len, row);
	ck_assert_uint_lt(row_len, len);
	ck_assert(row_len == 0 || (sqlite_unpack_record(row, row_len, back) == len && memcmp(back, bytes, len) == 0));
	free(bytes);
	return row_len > 0;
}

START_TEST(any_bytes_of_any_length_come_back)
{
	int packed = 0;

	for (size_t len = 1; len < SQLITE_PACKED_ROOM; len++)
		for (uint64_t rarity = 1; rarity <= 16; rarity *= 2)
			packed += pack_noise(samples[_i].kind, len, rarity);
	ck_assert_int_gt(packed, 2 * SQLITE_PACKED_MAX);
}
END_TEST

Suite *suite_unit_sqlite_pack_record(void)
{
	Suite *suite = suite_create("unit/sqlite_pack_record");
	TCase *tcase = tcase_create("all");

	tcase_add_loop_test(tcase, stored_rows_are_read_and_written_alike_for_ever, 0, 3);
	tcase_add_loop_test(tcase, a_damaged_row_never_gives_another_record, 0, 3);
	tcase_add_loop_test(tcase, any_bytes_of_any_length_come_back, 0, 3);
	suite_add_tcase(suite, tcase);
	return suite;
}
