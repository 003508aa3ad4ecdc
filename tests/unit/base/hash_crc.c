/* SPDX-License-Identifier: MIT */
/* The library may make sums with an instruction. This is the plain C99 that other machines and the amalgamation have. */
#include <check.h>
#include "base/hash.h"

static uint32_t plain_crc32c(uint32_t crc, const void *data, size_t len);
static void plain_crc32c_two(const void *a, size_t a_len, const void *b, size_t b_len, uint32_t ret_crc[2]);
#define hash_crc32c plain_crc32c
#define hash_crc32c_two plain_crc32c_two
#include "base/hash_crc.c"
#undef hash_crc32c
#undef hash_crc32c_two

Suite *suite_unit_hash_crc(void);

START_TEST(both_ways_make_the_same_sums)
{
	static uint8_t data[20000];
	uint32_t two[2];

	for (size_t i = 0; i < sizeof data; i++)
		data[i] = (uint8_t)hash_word(i);
	ck_assert_uint_eq(plain_crc32c(0, "123456789", 9), 0xe3069283);
	for (size_t len = 0; len < sizeof data - 8; len += 1 + len / 64) {
		const uint8_t *p = data + len % 7;

		ck_assert_uint_eq(plain_crc32c((uint32_t)len, p, len), hash_crc32c((uint32_t)len, p, len));
		ck_assert_uint_eq(hash_crc_bytewise((uint32_t)len, p, len), hash_crc32c((uint32_t)len, p, len));
		plain_crc32c_two(p, len, data, len / 3, two);
		ck_assert_uint_eq(two[0], hash_crc32c(0, p, len));
		ck_assert_uint_eq(two[1], hash_crc32c(0, data, len / 3));
	}
}
END_TEST

Suite *suite_unit_hash_crc(void)
{
	Suite *suite = suite_create("unit/hash_crc");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, both_ways_make_the_same_sums);
	suite_add_tcase(suite, tcase);
	return suite;
}
