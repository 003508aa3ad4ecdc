/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_decline(void);

/* Returns the next worker that gets the task. */
static struct engine_agent *decline(dtss_task_id id)
{
	const struct dtss_outcome declined = { .cause = DTSS_CAUSE_RELEASED, .err = 65537 };

	ck_assert_int_eq(engine_ended(&e, id, &declined), 0);
	ck_assert_uint_eq(engine_state(&e, id), DTSS_TASK_DELAYED);
	engine_wait(&e, id, DTSS_TASK_LEASED, 1000);
	return engine_holder(&e, id);
}

START_TEST(a_declined_task_visits_every_worker_before_it_returns)
{
	struct engine_agent *busy = engine_join(&e, "busy", 2, NULL), *first, *second;
	dtss_task_id id;

	(void)engine_task(&e, "load");
	engine_pump(&e);
	(void)engine_join(&e, "idle", 2, NULL);
	(void)engine_join(&e, "also idle", 2, NULL);
	id = engine_task(&e, "declined");
	engine_pump(&e);
	first = engine_holder(&e, id);
	second = decline(id);
	ck_assert(first != busy && second != busy && first != second);
	ck_assert_ptr_eq(decline(id), busy);
	ck_assert_ptr_eq(decline(id), first);
	ck_assert_uint_eq(engine_view(&e, id).failed_count, 0);
}
END_TEST

START_TEST(a_later_attempt_avoids_the_worker_that_declined)
{
	const struct dtss_outcome released = { .cause = DTSS_CAUSE_RELEASED };
	struct engine_agent *able;
	dtss_task_id id;

	(void)engine_join(&e, "a", 2, NULL);
	(void)engine_join(&e, "b", 2, NULL);
	id = engine_task(&e, "declined");
	engine_pump(&e);
	able = decline(id);
	ck_assert_int_eq(engine_ended(&e, id, &released), 0);
	engine_wait(&e, id, DTSS_TASK_LEASED, 1000);
	ck_assert_ptr_eq(engine_holder(&e, id), able);
}
END_TEST

Suite *suite_unit_decline(void)
{
	Suite *s = suite_create("unit_decline");
	TCase *t = tcase_create("decline");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_test(t, a_declined_task_visits_every_worker_before_it_returns);
	tcase_add_test(t, a_later_attempt_avoids_the_worker_that_declined);
	suite_add_tcase(s, t);
	return s;
}
