/* SPDX-License-Identifier: MIT */
/* A command that goes on after its task was cancelled. */
#include <check.h>
#include <stdio.h>
#include "support/fixture/cli.h"

Suite *suite_story_agent_submitter(void);

/* Task 1 cancels itself and runs the commands, whose output goes to run.out. */
static void run_after_cancel(const char *commands)
{
	char script[1024];

	(void)snprintf(script, sizeof script,
		       "out=$(mktemp -d) && dtss submit --name parent --env OUT=$out --env DTSS_URL=\"$DTSS_URL\" "
		       "--env PATH=\"$PATH\" -- sh -c 'trap \"\" TERM; dtss cancel $DTSS_TASK; "
		       "{ %s; } >$OUT/part 2>&1; mv $OUT/part $OUT/log' >/dev/null && "
		       "until [ -e $out/log ]; do sleep 0.05; done; cat $out/log; rm -r $out",
		       commands);
	cli_shell(&c, &run, script);
}

START_TEST(a_cancelled_task_submits_only_its_cleanup)
{
	run_after_cancel("dtss submit --name child -- true; echo true | dtss submit --lines -; "
			 "dtss submit --detach --name cleanup -- true");
	ck_assert_msg(strstr(run.out, "task 1 was cancelled; to submit its cleanup") != NULL, "%s", run.out);
	ck_assert_msg(strstr(run.out, "\n2\n") != NULL, "the cleanup is not the only new task: %s", run.out);
}
END_TEST

START_TEST(a_task_of_another_store_is_no_submitter)
{
	run_after_cancel("DTSS_TASK_STORE=0123456789abcdef0123456789abcdef dtss submit --name child -- true");
	ck_assert_str_eq(run.out, "2\n");
}
END_TEST

Suite *suite_story_agent_submitter(void)
{
	Suite *suite = suite_create("story/agent_submitter");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_set_timeout(tcase, 120);
	tcase_add_test(tcase, a_cancelled_task_submits_only_its_cleanup);
	tcase_add_test(tcase, a_task_of_another_store_is_no_submitter);
	suite_add_tcase(suite, tcase);
	return suite;
}
