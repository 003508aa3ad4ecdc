/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "store/contract.h"
#include "support/store/store_kit.h"

Suite *suite_unit_store_contract(void);

#define OP_SIZE_0_7 offsetof(struct dtss_store_op, flags)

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

START_TEST(operations_with_the_size_of_release_0_7_work)
{
	const struct dtss_import begin = { .size = sizeof begin, .step = DTSS_IMPORT_BEGIN };
	struct dtss_store_op op = { .size = OP_SIZE_0_7, .type = DTSS_STORE_IMPORT, .u.import = &begin };
	struct dtss_store_done done;

	kit_init(&k, (enum store_kind)_i);
	kit_open_store(&k);
	kit_do(&k, &op, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
	k.epoch = done.u.epoch;
	ck_assert_int_eq(append(OP_SIZE_0_7, k.epoch + 7, 0), DTSS_E_EPOCH);
	ck_assert_int_eq(append(OP_SIZE_0_7, k.epoch, 0), DTSS_OK);
	kit_close(&k);
}
END_TEST

Suite *suite_unit_store_contract(void)
{
	Suite *suite = suite_create("store_contract");
	TCase *tc = tcase_create("store_contract");

	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, structures_of_release_0_2_are_not_used_past_their_end, STORE_MEMORY, STORE_SQLITE + 1);
	tcase_add_loop_test(tc, operations_with_the_size_of_release_0_7_work, STORE_SQLITE, STORE_SQLITE + 1);
	if (kit_has(STORE_POSTGRES))
		tcase_add_loop_test(tc, operations_with_the_size_of_release_0_7_work, STORE_POSTGRES,
				    STORE_POSTGRES + 1);
	suite_add_tcase(suite, tc);
	return suite;
}
