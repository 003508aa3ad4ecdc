/* SPDX-License-Identifier: MIT */
/* The program that runs the tests, and fails if they leave a process behind. */
#include <string.h>
#include "support/outside.h"

Suite *suite_story_supervise(void);

START_TEST(a_daemon_that_is_left_fails_the_run_and_is_killed)
{
	char output[4096];

	ck_assert_int_eq(
		outside_run(output,
			    "SUPERVISE_GRACE_S=1 $DTSS_BUILD/supervise sh -c 'setsid sleep 600 & echo $! >pid'"),
		1);
	ck_assert_ptr_nonnull(strstr(output, "the tests left process"));
	outside_ok("test ! -e /proc/$(cat pid)", "");
}
END_TEST

START_TEST(a_process_that_stops_after_the_tests_is_awaited)
{
	outside_ok(
		"$DTSS_BUILD/supervise sh -c '{ tail -s 0.05 --pid=$$ -f /dev/null; echo stopped >file; } &' && cat file",
		"stopped\n");
	outside_ok("$DTSS_BUILD/supervise sh -c 'exit 7'; echo $?", "7\n");
}
END_TEST

Suite *suite_story_supervise(void)
{
	Suite *s = suite_create("story/supervise");
	TCase *t = tcase_create("all");

	tcase_add_checked_fixture(t, outside_enter, outside_leave);
	tcase_add_test(t, a_daemon_that_is_left_fails_the_run_and_is_killed);
	tcase_add_test(t, a_process_that_stops_after_the_tests_is_awaited);
	suite_add_tcase(s, t);
	return s;
}
