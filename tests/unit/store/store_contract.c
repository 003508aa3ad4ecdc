/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "store/contract.h"
#include "support/store/store_kit.h"

Suite *suite_unit_store_contract(void);

static struct store_kit k;

static int append(size_t size, uint64_t epoch, uint64_t offset)
{
	struct dtss_store_op op = { .size = size, .type = DTSS_STORE_LOG_APPEND, .epoch = epoch };
	struct dtss_store_done done;

	op.u.log = (struct dtss_log_chunk){
		.fence = 1, .stream = DTSS_LOG_STDOUT, .offset = offset, .data = "x", .len = 1
	};
	kit_do(&k, &op, &done);
	return done.result;
}

START_TEST(structures_of_release_0_2_are_not_used_past_their_end)
{
	struct dtss_store_info info;

	kit_open(&k, (enum store_kind)_i);
	ck_assert_int_eq(append(CONTRACT_OP_SIZE_FIRST, k.epoch + 7, 0), DTSS_OK);
	memset(&info, 0xa5, sizeof info);
	info.size = CONTRACT_INFO_SIZE_FIRST;
	ck_assert_int_eq(k.store->ops->info(k.store, &info), DTSS_OK);
	ck_assert_uint_eq(info.size, CONTRACT_INFO_SIZE_FIRST);
	ck_assert_uint_eq(info.lead_expires, 0);
	ck_assert_uint_eq(info.shared, 0xa5a5a5a5);
	kit_close(&k);
}
END_TEST

Suite *suite_unit_store_contract(void)
{
	Suite *suite = suite_create("store_contract");
	TCase *tc = tcase_create("store_contract");

	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, structures_of_release_0_2_are_not_used_past_their_end, STORE_MEMORY, STORE_SQLITE + 1);
	suite_add_tcase(suite, tc);
	return suite;
}
