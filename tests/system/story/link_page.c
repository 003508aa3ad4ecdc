/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "support/outside.h"
#include "support/page_walk.h"

Suite *suite_story_link_page(void);

#define TAKE_PROGRAM                                                                                                   \
	"sed -n '/^import socket/,/^[.]Ed/{/^[.]Ed/d; s/\\\\e/\\\\/g; p}' $DTSS_SOURCE/man/dtss_link.7 >link.py"

/* A client that somebody writes who has dtss_link(7) and the standard library of Python. */

START_TEST(the_program_of_the_page_makes_its_example)
{
	uint8_t bytes[512];
	char hex[2 * sizeof bytes + 2];
	size_t i, len = page_hex(0, bytes, sizeof bytes);

	for (i = 0; i < len; i++)
		snprintf(hex + 2 * i, 3, "%02x", bytes[i]);
	strcpy(hex + 2 * len, "\n");
	outside_ok(TAKE_PROGRAM, "");
	outside_ok("python3 -c 'from link import *; print(submit(1, spec(\"echo\", \"hi\")).hex())'", hex);
}
END_TEST

START_TEST(the_program_of_the_page_submits_a_task)
{
	outside_ok(TAKE_PROGRAM, "");
	outside_ok("PATH=$DTSS_BUILD:$PATH python3 -c 'import link; link.main(\"jobs.db\")'", "task 1\n");
	outside_ok("PATH=$DTSS_BUILD:$PATH python3 -c 'import link; link.main(\"jobs.db\")'", "task 2\n");
}
END_TEST

/* An old client cannot show why it is refused, so the scheduler logs that. The next client is served. */
START_TEST(a_client_below_the_floor_is_refused_and_logged)
{
	outside_ok(TAKE_PROGRAM, "");
	outside_ok("export PATH=$DTSS_BUILD:$PATH; "
		   "python3 -c 'import link; link.RELEASE = 7; link.main(\"jobs.db\")' >/dev/null 2>&1; "
		   "python3 -c 'import link; link.RELEASE = 8; link.main(\"jobs.db\")' && "
		   "grep -c 'announces protocol release 7.*8 or later is required' jobs.db.log",
		   "task 1\n1\n");
}
END_TEST

Suite *suite_story_link_page(void)
{
	Suite *s = suite_create("story_link_page");
	TCase *t = tcase_create("link_page");

	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_add_test(t, the_program_of_the_page_makes_its_example);
	tcase_add_test(t, the_program_of_the_page_submits_a_task);
	tcase_add_test(t, a_client_below_the_floor_is_refused_and_logged);
	suite_add_tcase(s, t);
	return s;
}
