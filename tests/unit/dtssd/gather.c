/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "dtssd/link/gather.h"

Suite *suite_unit_gather(void);

#define US UINT64_C(1000)

static struct gather g;
static struct gather_client producer, worker;
static uint64_t now;

static void setup(void)
{
	producer = worker = (struct gather_client){ 0 };
	now = 0;
}

static void round_of(uint64_t ns)
{
	gather_begin(&g, now, now + ns);
	now += ns;
	gather_wrote(&g, &worker);
	gather_wrote(&g, &producer);
}

START_TEST(clients_are_awaited_for_one_round_and_at_most_1_ms)
{
	round_of(400 * US);
	ck_assert_uint_eq(g.until_ns, now + 400 * US);
	gather_heard(&g, &worker, now);
	gather_heard(&g, &worker, now);
	ck_assert_uint_eq(g.awaited, 1);
	gather_heard(&g, &producer, now);
	ck_assert_uint_eq(g.awaited, 0);
	round_of(50000 * US);
	ck_assert_uint_eq(g.awaited, 2);
	ck_assert_uint_eq(g.until_ns, now + 1000 * US);
}
END_TEST

START_TEST(nobody_is_awaited_after_a_short_round)
{
	round_of(20 * US);
	ck_assert_uint_eq(g.awaited, 0);
}
END_TEST

/* The worker is silent, or late. */
START_TEST(a_slow_client_is_rarely_awaited_until_it_is_fast_again)
{
	unsigned waits = 0;

	for (int i = 0; i < 10000; i++) {
		round_of(400 * US);
		gather_heard(&g, &producer, now);
		waits += g.awaited;
		now += 500 * US;
		if (_i == 1)
			gather_heard(&g, &worker, now);
	}
	ck_assert_uint_lt(waits, 50);
	for (int i = 0; i < 300; i++) {
		round_of(400 * US);
		gather_heard(&g, &worker, now);
		gather_heard(&g, &producer, now);
	}
	round_of(400 * US);
	ck_assert_uint_eq(g.awaited, 2);
}
END_TEST

Suite *suite_unit_gather(void)
{
	Suite *s = suite_create("unit/gather");
	TCase *tc = tcase_create("gather");

	tcase_add_checked_fixture(tc, setup, NULL);
	tcase_add_test(tc, clients_are_awaited_for_one_round_and_at_most_1_ms);
	tcase_add_test(tc, nobody_is_awaited_after_a_short_round);
	tcase_add_loop_test(tc, a_slow_client_is_rarely_awaited_until_it_is_fast_again, 0, 2);
	suite_add_tcase(s, tc);
	return s;
}
