/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/cli.h"

/* A task that waits for a child which needs one of its own concurrency keys or its queue slot gets an error. */

Suite *suite_story_cli_deadlock(void);

static void run_in_parent(const char *child)
{
	char script[512];

	(void)snprintf(script, sizeof script,
		       "dtss run --concurrency db=1 --env DTSS_URL=\"$DTSS_URL\" --env PATH=\"$PATH\" -- sh -c '%s'",
		       child);
	cli_shell(&c, &run, script);
}

static const char *const waits[] = {
	"dtss run --concurrency db=1 -- true",
	"dtss submit --wait --concurrency db=1 -- true",
	"dtss wait $(dtss submit --array 1-3 --concurrency db=1 -- true)",
	"dtss run --after $(dtss submit --concurrency db=1 -- true) -- true",
	"dtss submit --wait --after $(dtss submit --concurrency db=1 -- true) -- true",
};

START_TEST(a_wait_for_the_own_key_is_an_error)
{
	run_in_parent(waits[_i]);
	ck_assert_msg(run.status != 0 && strstr(run.err, "task 1 holds key \"db\", which"), "%s", run.err);
}
END_TEST

START_TEST(a_wait_for_the_own_queue_slot_is_an_error)
{
	cli_shell(&c, &run, "dtss queue set default --concurrency 1");
	run_in_parent("dtss run -- true");
	ck_assert_msg(run.status != 0 && strstr(run.err, "task 1 holds the last slot of queue \"default\""), "%s",
		      run.err);
	cli_shell(&c, &run, "dtss ls --state cancelled");
	ck_assert_msg(strstr(run.out, "cancelled") != NULL, "%s", run.out);
}
END_TEST

START_TEST(a_child_runs_after_a_parent_that_does_not_wait)
{
	run_in_parent("dtss submit --concurrency db=1 -- true");
	ck_assert_msg(run.status == 0, "%s", run.err);
	cli_shell(&c, &run, "dtss wait 2");
	ck_assert_msg(run.status == 0, "%s", run.err);
}
END_TEST

Suite *suite_story_cli_deadlock(void)
{
	Suite *s = suite_create("story/cli_deadlock");
	TCase *t = tcase_create("cli_deadlock");

	tcase_add_checked_fixture(t, cli_setup, cli_teardown);
	tcase_set_timeout(t, 120);
	tcase_add_loop_test(t, a_wait_for_the_own_key_is_an_error, 0, sizeof waits / sizeof *waits);
	tcase_add_test(t, a_wait_for_the_own_queue_slot_is_an_error);
	tcase_add_test(t, a_child_runs_after_a_parent_that_does_not_wait);
	suite_add_tcase(s, t);
	return s;
}
