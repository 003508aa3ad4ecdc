/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/engine.h"

Suite *suite_unit_prefer(void);

static dtss_task_id submit(const char *tag)
{
	struct dtss_task_spec spec = { .size = sizeof spec, .tags = &tag, .tag_count = tag != NULL };
	dtss_task_id id = engine_submit(&e, &spec);

	engine_pump(&e);
	return id;
}

START_TEST(a_preferred_task_overtakes_older_tasks)
{
	dtss_task_id first = submit(NULL), second = submit(NULL), third = submit(NULL);
	struct engine_agent *worker = engine_join(&e, "worker", 2, "dtss:prefers:3");

	ck_assert_ptr_eq(engine_holder(&e, third), worker);
	ck_assert_ptr_eq(engine_holder(&e, first), worker);
	ck_assert_uint_eq(engine_state(&e, second), DTSS_TASK_READY);
}
END_TEST

static const char *const ineffective[] = { "dtss:prefers:2", "dtss:prefers:9", "dtss:prefers:3x",
					   "dtss:prefers:", "dtss:prefers:18446744073709551619" };

START_TEST(a_preference_for_an_unfit_or_unknown_task_changes_nothing)
{
	dtss_task_id first = submit(NULL), unfit = submit("gpu"), third = submit(NULL);
	struct engine_agent *worker = engine_join(&e, "worker", 1, ineffective[_i]);

	ck_assert_ptr_eq(engine_holder(&e, first), worker);
	ck_assert_uint_eq(engine_state(&e, unfit), DTSS_TASK_READY);
	ck_assert_uint_eq(engine_state(&e, third), DTSS_TASK_READY);
}
END_TEST

Suite *suite_unit_prefer(void)
{
	Suite *s = suite_create("unit_prefer");
	TCase *t = tcase_create("prefer");

	tcase_add_checked_fixture(t, engine_setup, engine_teardown);
	tcase_add_test(t, a_preferred_task_overtakes_older_tasks);
	tcase_add_loop_test(t, a_preference_for_an_unfit_or_unknown_task_changes_nothing, 0,
			    sizeof ineffective / sizeof ineffective[0]);
	suite_add_tcase(s, t);
	return s;
}
