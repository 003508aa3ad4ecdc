/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "dtssd/store/keeper.h"
#include "support/store/gate_store.h"

Suite *suite_unit_keeper(void);

static void mark_kept(struct dtss_store_done *done)
{
	if (done->type == DTSS_STORE_SUMS)
		done->u.sums.flags = DTSS_SUMS_KEPT;
}

static void refuse(struct dtss_store_done *done)
{
	done->result = DTSS_E_AGAIN;
}

START_TEST(a_store_that_responds_at_once_is_known_at_once)
{
	struct dtss_store *store = &gate_store_open()->base;
	struct keeper *k;

	ck_assert_int_eq(keeper_open(&k, &store), 0);
	ck_assert_int_eq(keeper_mark(k, dtss_now()), KEEPER_UNMARKED);
	store->ops->close(store);
}
END_TEST

START_TEST(a_late_or_failed_response_never_counts_as_unmarked)
{
	const struct dtss_store_op sums = { .size = sizeof sums, .type = DTSS_STORE_SUMS };
	struct dtss_store_done done = { .size = sizeof done };
	struct gate_store *gate = gate_store_open();
	struct dtss_store *store = &gate->base;
	struct dtss_time later;
	struct keeper *k;

	gate->shut = 1;
	ck_assert_int_eq(keeper_open(&k, &store), 0);
	later = dtss_now();
	later.mono_ns += UINT64_C(2000000000);
	ck_assert_int_eq(keeper_mark(k, later), KEEPER_UNKNOWN);
	gate->shut = 0;
	gate->mix = refuse;
	ck_assert_int_eq(store->ops->poll(store, &done), 0);
	ck_assert_int_eq(keeper_mark(k, later), KEEPER_UNKNOWN);

	gate->mix = mark_kept;
	ck_assert_int_eq(store->ops->submit(store, &sums, 7), 0);
	ck_assert_int_eq(store->ops->poll(store, &done), 1);
	ck_assert_uint_eq(done.token, 7);
	ck_assert_int_eq(keeper_mark(k, later), KEEPER_ALL);
	store->ops->close(store);
}
END_TEST

Suite *suite_unit_keeper(void)
{
	Suite *suite = suite_create("unit/keeper");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, a_store_that_responds_at_once_is_known_at_once);
	tcase_add_test(tcase, a_late_or_failed_response_never_counts_as_unmarked);
	suite_add_tcase(suite, tcase);
	return suite;
}
