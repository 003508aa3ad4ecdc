/* SPDX-License-Identifier: MIT */
#include "support/cell_story.h"

Suite *suite_story_cell_scale(void);

START_TEST(a_burst_of_connections_takes_few_rounds)
{
	cell_story("scale.py", "a_burst_of_connections_takes_few_rounds");
}
END_TEST

Suite *suite_story_cell_scale(void)
{
	Suite *suite = suite_create("story/cell_scale");

	tcase_add_test(cell_story_case(suite), a_burst_of_connections_takes_few_rounds);
	return suite;
}
