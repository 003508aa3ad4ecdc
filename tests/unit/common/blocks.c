/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "common/blocks.h"

Suite *suite_unit_blocks(void);

#define OLD_LEN 40
#define OLD_COUNT (2 * BLOCKS_KEPT_BYTES / OLD_LEN)
#define NEW_LEN 472

START_TEST(a_length_that_is_asked_for_no_more_does_not_keep_others_out)
{
	static void *old[OLD_COUNT];
	struct blocks b;

	blocks_init(&b);
	for (size_t i = 0; i < OLD_COUNT; i++)
		old[i] = b.mem.alloc(&b, OLD_LEN);
	for (size_t i = 0; i < OLD_COUNT; i++) {
		b.mem.release(&b, old[i], OLD_LEN);
		ck_assert_uint_le(b.bytes, BLOCKS_KEPT_BYTES);
	}
	b.mem.release(&b, b.mem.alloc(&b, NEW_LEN), NEW_LEN);
#ifdef __SANITIZE_ADDRESS__
	ck_assert_uint_eq(b.bytes, 0);
#else
	ck_assert_ptr_nonnull(b.kept[NEW_LEN / BLOCKS_STEP]);
#endif
	blocks_fini(&b);
}
END_TEST

Suite *suite_unit_blocks(void)
{
	Suite *suite = suite_create("unit/blocks");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, a_length_that_is_asked_for_no_more_does_not_keep_others_out);
	suite_add_tcase(suite, tcase);
	return suite;
}
