/* SPDX-License-Identifier: MIT */
/* Leadership and commits of every store, and of some behind a shim. */
#include <check.h>
#include <dtss/conform.h>
#include "support/store/store_kit.h"

Suite *suite_conform_store(void);

static struct store_kit k;

START_TEST(the_basic_lead_and_commit_cases_pass)
{
	kit_conform((enum store_kind)_i, "basic/");
	kit_conform((enum store_kind)_i, "lead/");
	kit_conform((enum store_kind)_i, "commit/");
}
END_TEST

START_TEST(the_archive_cases_pass)
{
	kit_conform((enum store_kind)_i, "archive/");
}
END_TEST

static int open_sqlite(void *ctx, int fresh, struct dtss_store **ret_store)
{
	(void)ctx, (void)fresh;
	return dtss_sqlite_open(ret_store, k.path, NULL, 0);
}

static void expect_pass(void *ctx, const struct dtss_conform_report *r)
{
	(void)ctx;
	ck_assert_msg(r->outcome == DTSS_CONFORM_PASSED, "%s: %s", r->name, r->detail);
}

START_TEST(sqlite_passes_the_lock_case)
{
	const struct dtss_conform_config cfg = {
		.size = sizeof cfg, .store_open = open_sqlite, .report = expect_pass, .only = "lock/"
	};

	kit_init(&k, STORE_SQLITE);
	ck_assert_int_eq(dtss_store_conform(&cfg), 0);
	kit_close(&k);
}
END_TEST

START_TEST(the_durability_class_is_the_documented_one)
{
	struct dtss_store_info info = { .size = sizeof info };

	kit_open(&k, (enum store_kind)_i);
	ck_assert_int_eq(k.store->ops->info(k.store, &info), DTSS_OK);
	ck_assert_uint_eq(info.durability,
			  kit_is_sqlite(&k) || kit_is_shared(&k) ? DTSS_DURABILITY_D2 : DTSS_DURABILITY_D0);
	kit_close(&k);
}
END_TEST

START_TEST(too_many_operations_are_not_begun)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_RENEW };
	struct dtss_store_done done;
	size_t i;

	kit_open(&k, (enum store_kind)_i);
	op.u.renew.epoch = k.epoch;
	for (i = 0; i < DTSS_STORE_OPS_MAX; i++)
		ck_assert_int_eq(k.store->ops->submit(k.store, &op, i), DTSS_OK);
	ck_assert_int_eq(k.store->ops->submit(k.store, &op, i), DTSS_E_FULL);
	for (i = 0; i < DTSS_STORE_OPS_MAX; i++) {
		kit_wait(&k, &done);
		ck_assert_uint_eq(done.token, i);
	}
	kit_do(&k, &op, &done);
	ck_assert_int_eq(done.result, DTSS_OK);
	kit_close(&k);
}
END_TEST

Suite *suite_conform_store(void)
{
	Suite *s = suite_create("conform/store");
	TCase *tc = tcase_create("every store");

	kit_add_test(tc, the_basic_lead_and_commit_cases_pass, STORE_MEMORY);
	kit_add_test(tc, the_archive_cases_pass, STORE_MEMORY);
	tcase_add_test(tc, sqlite_passes_the_lock_case);
	kit_add_test(tc, the_durability_class_is_the_documented_one, STORE_MEMORY);
	tcase_add_loop_test(tc, too_many_operations_are_not_begun, STORE_MEMORY, STORE_SQLITE + 1);
	kit_add_test(tc, too_many_operations_are_not_begun, STORE_SHARED);
	suite_add_tcase(s, tc);
	return s;
}
