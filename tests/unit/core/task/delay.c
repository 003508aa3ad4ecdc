/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/engine.h"

/* Tasks with delay_ms, and their idempotency keys. */

Suite *suite_unit_delay(void);

static struct engine e;

START_TEST(a_key_compares_the_delay_and_not_the_start_time)
{
	struct dtss_task_spec spec = engine_spec("later");
	dtss_task_id id, again;

	engine_open(&e, NULL);
	spec.key = "k";
	spec.delay_ms = 60000;
	id = engine_submit(&e, &spec);
	engine_pass(&e, 59000);
	engine_restart(&e);
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), 1);
	ck_assert_uint_eq(again.v, id.v);
	ck_assert_uint_eq(e.tasks[id.v].state, DTSS_TASK_DELAYED);
	engine_wait(&e, id, DTSS_TASK_READY, 2000);
	spec.delay_ms = 60001;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), DTSS_E_CONFLICT);
	spec.not_before_ns = 1;
	ck_assert_int_eq(dtss_sched_submit(e.s, e.now, &spec, &again), DTSS_E_INVALID);
	engine_close(&e);
}
END_TEST

Suite *suite_unit_delay(void)
{
	Suite *s = suite_create("unit/delay");
	TCase *tcase = tcase_create("delay");

	tcase_add_test(tcase, a_key_compares_the_delay_and_not_the_start_time);
	suite_add_tcase(s, tcase);
	return s;
}
