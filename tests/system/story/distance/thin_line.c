/* SPDX-License-Identifier: MIT */
/* Transfers over slow lines. The scenarios are in thin_line.py. */
#include <stdio.h>
#include "common/bundle/bundle.h"
#include "support/outside.h"

Suite *suite_story_thin_line(void);

static const char *const scenarios[] = {
	"slow_transfers_finish",
	"slow_uploads_do_not_block_others",
	"a_block_that_has_arrived_is_not_sent_again",
};

START_TEST(the_scenario_passes)
{
	char command[256];

	(void)snprintf(command, sizeof command,
		       "python3 -B \"$DTSS_SOURCE\"/tests/system/story/distance/thin_line.py %s", scenarios[_i]);
	if (!bundle_unsupported())
		outside_ok(command, "");
}
END_TEST

Suite *suite_story_thin_line(void)
{
	Suite *suite = suite_create("story/thin_line");
	TCase *tcase = tcase_create("thin_line");

	tcase_set_timeout(tcase, 300);
	tcase_add_checked_fixture(tcase, outside_enter, outside_leave);
	tcase_add_loop_test(tcase, the_scenario_passes, 0, sizeof scenarios / sizeof scenarios[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
