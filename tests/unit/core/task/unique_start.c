/* SPDX-License-Identifier: MIT */
/* A unique submission is not merged into a task that starts later, or expires sooner, than it asks for. */
#include <check.h>
#include "support/fixture/engine.h"
#include "support/share/limited.h"

Suite *suite_unit_unique_start(void);

#define MINUTE_MS UINT64_C(60000)

static void setup(void)
{
	engine_open(&e, NULL);
}

static struct dtss_task_spec unique(uint64_t delay_ms, uint64_t deadline_ms)
{
	struct dtss_task_spec spec = engine_spec("sync");

	spec.key = "k";
	spec.flags = DTSS_SPEC_UNIQUE;
	spec.delay_ms = delay_ms;
	spec.start_deadline_ms = deadline_ms;
	return spec;
}

static dtss_task_id submit(struct dtss_task_spec spec)
{
	dtss_task_id id;

	ck_assert_int_ge(dtss_sched_submit(e.s, e.now, &spec, &id), 0);
	engine_pump(&e);
	return id;
}

START_TEST(a_call_for_now_overtakes_a_later_task_without_an_overlap)
{
	const dtss_task_id later = submit(unique(MINUTE_MS, 0)), now = submit(unique(0, 0));

	ck_assert_uint_ne(now.v, later.v);
	ck_assert_uint_eq(submit(unique(0, 0)).v, now.v);
	ck_assert_uint_eq(submit(unique(MINUTE_MS, 0)).v, later.v);
	if (_i)
		engine_restart(&e);
	engine_join(&e, "w", 2, NULL);
	ck_assert_int_eq(engine_started(&e, now), 0);
	engine_pass(&e, 2 * MINUTE_MS);
	ck_assert_state(&e, later, "delayed");
	ck_assert_int_eq(engine_exit(&e, now, 0), 0);
	engine_wait(&e, later, DTSS_TASK_LEASED, 1000);
}
END_TEST

START_TEST(an_overtaking_task_that_no_worker_can_run_holds_nothing_back)
{
	static const char *const tags[] = { "nobody" };
	struct dtss_task_spec tagged = unique(0, 0);
	dtss_task_id later, stranded;

	tagged.tags = tags;
	tagged.tag_count = 1;
	later = submit(unique(MINUTE_MS, 0));
	stranded = submit(tagged);
	/* Without any worker, nothing shows yet that only one of the two can run. */
	engine_pass(&e, 2 * MINUTE_MS);
	ck_assert_state(&e, later, "delayed");
	engine_join(&e, "w", 2, NULL);
	engine_wait(&e, later, DTSS_TASK_LEASED, 1000);
	ck_assert_state(&e, stranded, "ready");
}
END_TEST

/* The second task is created because no worker has the tag of the first. */
START_TEST(a_clock_that_is_set_back_makes_no_task_overtake)
{
	static const char *const tags[] = { "nobody" };
	struct dtss_task_spec tagged = unique(MINUTE_MS, 0), other = unique(MINUTE_MS, 0);
	const char *const own[] = { "own" };
	dtss_task_id first;

	tagged.tags = tags;
	other.tags = own;
	tagged.tag_count = other.tag_count = 1;
	engine_join(&e, "w", 1, "own");
	first = submit(tagged);
	e.now.wall_ns -= (int64_t)(MINUTE_MS * 1000000) / 2;
	ck_assert_uint_ne(submit(other).v, first.v);
	engine_pass(&e, 2 * MINUTE_MS);
	ck_assert_state(&e, first, "ready");
}
END_TEST

START_TEST(a_call_without_an_expiry_outlasts_a_task_that_expires)
{
	const dtss_task_id brief = submit(unique(0, MINUTE_MS)), lasting = submit(unique(0, _i ? 60 * MINUTE_MS : 0));

	ck_assert_state(&e, lasting, "blocked");
	engine_pass(&e, 2 * MINUTE_MS);
	ck_assert_state(&e, brief, "expired");
	ck_assert_state(&e, lasting, "ready");
}
END_TEST

START_TEST(an_equal_call_outlasts_a_task_that_is_about_to_expire)
{
	const dtss_task_id old = submit(unique(0, MINUTE_MS));
	dtss_task_id fresh;

	engine_pass(&e, MINUTE_MS - 5000);
	fresh = submit(unique(0, MINUTE_MS));
	ck_assert_state(&e, fresh, "blocked");
	ck_assert_uint_eq(submit(unique(0, MINUTE_MS)).v, fresh.v);
	engine_pass(&e, 10000);
	ck_assert_state(&e, old, "expired");
	ck_assert_state(&e, fresh, "ready");
	ck_assert_uint_eq(submit(unique(0, MINUTE_MS)).v, fresh.v);
}
END_TEST

START_TEST(a_task_that_has_started_cannot_expire_any_more)
{
	const dtss_task_id brief = submit(unique(0, MINUTE_MS));

	engine_join(&e, "w", 1, NULL);
	ck_assert_int_eq(engine_started(&e, brief), 0);
	ck_assert_uint_eq(submit(unique(0, 0)).v, brief.v);
}
END_TEST

START_TEST(a_burst_of_equal_calls_gives_one_task)
{
	struct dtss_task_spec specs[2] = { unique(_i == 0 ? 10 * MINUTE_MS : 0, 20 * MINUTE_MS) };
	dtss_task_id ids[2];

	if (_i == 1)
		specs[0].not_before_ns = e.now.wall_ns + (int64_t)(10 * MINUTE_MS * 1000000);
	specs[1] = specs[0];
	ck_assert_int_ge(dtss_sched_submit_many(e.s, e.now, specs, 2, ids, NULL), 0);
	ck_assert_uint_eq(ids[1].v, ids[0].v);
	for (int i = 0; i < 5; i++) {
		ck_assert_uint_eq(submit(specs[0]).v, ids[0].v);
		engine_pass(&e, 3 * MINUTE_MS);
	}
}
END_TEST

START_TEST(a_task_whose_delay_is_nearly_over_takes_a_call_for_now)
{
	const dtss_task_id later = submit(unique(MINUTE_MS, 0));

	engine_pass(&e, MINUTE_MS - 1000);
	ck_assert_uint_eq(submit(unique(0, 0)).v, later.v);
}
END_TEST

START_TEST(the_run_happens_even_if_no_suffix_is_left)
{
	for (uint64_t minutes = 4; minutes > 0; minutes--)
		(void)submit(unique(minutes * MINUTE_MS, 0));
	ck_assert_state(&e, submit(unique(0, 0)), "ready");
}
END_TEST

Suite *suite_unit_unique_start(void)
{
	Suite *suite = suite_create("unit/unique_start");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, engine_teardown);
	tcase_add_loop_test(tcase, a_call_for_now_overtakes_a_later_task_without_an_overlap, 0, 2);
	tcase_add_test(tcase, an_overtaking_task_that_no_worker_can_run_holds_nothing_back);
	tcase_add_test(tcase, a_clock_that_is_set_back_makes_no_task_overtake);
	tcase_add_loop_test(tcase, a_call_without_an_expiry_outlasts_a_task_that_expires, 0, 2);
	tcase_add_test(tcase, an_equal_call_outlasts_a_task_that_is_about_to_expire);
	tcase_add_test(tcase, a_task_that_has_started_cannot_expire_any_more);
	tcase_add_loop_test(tcase, a_burst_of_equal_calls_gives_one_task, 0, 3);
	tcase_add_test(tcase, a_task_whose_delay_is_nearly_over_takes_a_call_for_now);
	tcase_add_test(tcase, the_run_happens_even_if_no_suffix_is_left);
	suite_add_tcase(suite, tcase);
	return suite;
}
