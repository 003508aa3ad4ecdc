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

Suite *suite_story_link_page(void)
{
	Suite *s = suite_create("story_link_page");
	TCase *t = tcase_create("link_page");

	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_add_test(t, the_program_of_the_page_makes_its_example);
	tcase_add_test(t, the_program_of_the_page_submits_a_task);
	suite_add_tcase(s, t);
	return s;
}
