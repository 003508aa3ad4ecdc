/* SPDX-License-Identifier: MIT */
#include "support/cell_story.h"

#include <stdio.h>

TCase *cell_story_case(Suite *suite)
{
	TCase *tc = tcase_create("cells");

	tcase_set_timeout(tc, 240);
	tcase_add_checked_fixture(tc, outside_enter, outside_leave);
	suite_add_tcase(suite, tc);
	return tc;
}

void cell_story(const char *script, const char *function)
{
	char command[256];

	(void)snprintf(command, sizeof command, "python3 -B \"$DTSS_SOURCE\"/tests/system/story/cells/%s %s", script,
		       function);
	outside_ok(command, "");
}
