/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_standstill(void);

/* S29: a scheduler that stood still does not take that for the silence of others. */

/* A task runs; then nobody is called for so long. */
static dtss_task_id run_and_stop(uint64_t ms)
{
	dtss_task_id id;

	engine_join(&e, "w", 1, NULL);
	id = engine_task(&e, "job");
	engine_pump(&e);
	ck_assert_int_eq(engine_started(&e, id), 0);
	engine_sleep(&e, ms);
	return id;
}

START_TEST(work_goes_on_when_its_scheduler_was_stopped)
{
	dtss_task_id id = run_and_stop(40000);

	ck_assert_int_eq(dtss_sched_standstill(e.s, e.now, UINT64_C(40000) * 1000000), 0);
	engine_pump(&e);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	ck_assert_uint_eq(engine_status(&e, "w"), DTSS_WORKER_ONLINE);
	ck_assert_int_eq(engine_exit(&e, id, 0), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_SUCCEEDED);
	ck_assert_uint_eq(engine_attempt(&e, id), 1);
}
END_TEST

START_TEST(who_stays_silent_afterwards_is_lost_after_a_whole_lease)
{
	dtss_task_id id = run_and_stop(40000);

	ck_assert_int_eq(dtss_sched_standstill(e.s, e.now, UINT64_C(40000) * 1000000), 0);
	e.agents[0].silent = 1;
	engine_pass(&e, DTSS_LEASE_MS_DEFAULT - 1);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_RUNNING);
	engine_pass(&e, 2);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
}
END_TEST

START_TEST(what_was_silent_before_stays_counted)
{
	dtss_task_id id = run_and_stop(40000);

	ck_assert_int_eq(dtss_sched_standstill(e.s, e.now, UINT64_C(15000) * 1000000), 0); /* awake for 25 s of it */
	e.agents[0].silent = 1;
	engine_pump(&e);
	ck_assert_uint_eq(engine_status(&e, "w"), DTSS_WORKER_OFFLINE);
	engine_pass(&e, 5001);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_READY);
}
END_TEST

START_TEST(only_who_leads_can_be_missed)
{
	ck_assert_int_eq(dtss_sched_standstill(e.standby, e.now, 1), DTSS_E_NOT_LEADER);
}
END_TEST

Suite *suite_unit_standstill(void)
{
	Suite *s = suite_create("unit/standstill");
	TCase *tc = tcase_create("standstill");

	tcase_add_checked_fixture(tc, engine_setup, engine_teardown);
	tcase_add_test(tc, work_goes_on_when_its_scheduler_was_stopped);
	tcase_add_test(tc, who_stays_silent_afterwards_is_lost_after_a_whole_lease);
	tcase_add_test(tc, what_was_silent_before_stays_counted);
	tcase_add_test(tc, only_who_leads_can_be_missed);
	suite_add_tcase(s, tc);
	return s;
}
