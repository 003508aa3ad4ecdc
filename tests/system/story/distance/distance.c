/* SPDX-License-Identifier: MIT */
#include "support/outside.h"
#include "support/postgres.h"

Suite *suite_story_distance(void);

START_TEST(operations_take_few_round_trips_to_postgres)
{
	outside_ok("PYTHONPATH=$DTSS_PYTHON:$PYTHONPATH python3 -B $DTSS_SOURCE/tests/system/story/distance/counts.py",
		   "");
}
END_TEST

Suite *suite_story_distance(void)
{
	Suite *suite = suite_create("story/distance");
	TCase *tcase = tcase_create("distance");

	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_set_timeout(tcase, 600);
	if (postgres_available())
		tcase_add_test(tcase, operations_take_few_round_trips_to_postgres);
	suite_add_tcase(suite, tcase);
	return suite;
}
