/* SPDX-License-Identifier: MIT */
/* Runs programs.sh for each kind of file that a release has recorded. */
#include <check.h>
#include <stdio.h>
#include "support/outside.h"

Suite *suite_release_programs(void);

static const char *const files[] = { "facts.txt",  "program.c",       "program.cpp",     "program.go",
				     "program.py", "program_app.c",   "program_app.cpp", "queued.py",
				     "queued.go",  "program_grpc.py", "proto",           "scheduler.trace" };

START_TEST(programs_of_each_release_are_still_served)
{
	char command[256];

	(void)snprintf(
		command, sizeof command,
		"sh \"$DTSS_SOURCE/tests/compat/release/programs.sh\" \"$DTSS_SOURCE\" \"$DTSS_BUILD\" \"$DTSS_STAGE\" "
		"\"$DTSS_PYTHON\" %s",
		files[_i]);
	outside_ok(command, "");
}
END_TEST

Suite *suite_release_programs(void)
{
	Suite *suite = suite_create("release/programs");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 300); /* It compiles programs. */
	tcase_add_loop_test(tcase, programs_of_each_release_are_still_served, 0, sizeof files / sizeof files[0]);
	suite_add_tcase(suite, tcase);
	return suite;
}
