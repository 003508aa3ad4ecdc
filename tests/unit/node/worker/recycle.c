/* SPDX-License-Identifier: MIT */
/* The allocator of a connected worker. The tests in unit/runtime can use only the public API. */
#include <check.h>
#include <string.h>
#include "runtime/recycle.h"

Suite *suite_unit_recycle(void);

#define SIZES ((size_t)(RECYCLE_LISTS + 1) * RECYCLE_STEP)

/* Each block is released with one size, and may come back for another one. */
START_TEST(blocks_do_not_overlap_and_few_are_kept)
{
	static unsigned char *blocks[SIZES];
	struct recycler recycler = { 0 };
	const struct dtss_mem mem = hub_recycler_mem(&recycler);

	for (int round = 0; round < 2; round++) {
		for (size_t size = 1; size < SIZES; size++) {
			blocks[size] = mem.realloc(mem.ctx, mem.alloc(mem.ctx, SIZES - size), SIZES - size, size);
			mem.release(mem.ctx, blocks[size], size);
			blocks[size] = mem.alloc(mem.ctx, size);
			ck_assert_ptr_nonnull(blocks[size]);
			memset(blocks[size], (unsigned char)size, size);
		}
		for (size_t size = 1; size < SIZES; size++) {
			ck_assert(blocks[size][0] == (unsigned char)size &&
				  blocks[size][size - 1] == (unsigned char)size);
			mem.release(mem.ctx, blocks[size], size);
		}
		ck_assert_uint_le(recycler.bytes, 262144);
	}
	hub_recycler_clear(&recycler);
	ck_assert_uint_eq(recycler.bytes, 0);
}
END_TEST

Suite *suite_unit_recycle(void)
{
	Suite *s = suite_create("unit/recycle");
	TCase *tc = tcase_create("recycle");

	tcase_add_test(tc, blocks_do_not_overlap_and_few_are_kept);
	suite_add_tcase(s, tc);
	return s;
}
