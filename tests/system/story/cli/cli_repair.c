/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <string.h>
#include "support/fixture/script.h"

/* Repairing failed work: what a retry runs besides the task itself, also across a restart on a SQLite store. */

Suite *suite_story_cli_repair(void);

#define UNTIL(condition) "until " condition "; do sleep 0.02; done; "
#define LINES(count) UNTIL("test $(cat log 2>/dev/null | wc -l) -ge " #count)
#define REPORT(task) "'" task ": echo " task " $DTSS_GROUP_OUTCOME $DTSS_GROUP_FAILED_COUNT $DTSS_GROUP_FAILED >>log' "
#define FINALS REPORT("finally") REPORT("on_failure")

/* S14 */
START_TEST(every_kind_of_retry_runs_the_final_tasks_again)
{
	static const char *const retries[] = { "dtss retry 1", "dtss retry --all", "dtss retry --name a",
					       "dtss retry --group w-k" };

	expect("printf '%s\\n' 'tasks: {a: echo a >>log; false}' " FINALS ">w; dtss submit -f w --key k --wait; rm log",
	       "w-k\n");
	cli_shell(&c, &run, retries[_i]);
	expect(LINES(3) "dtss wait --group w-k; cat log", "a\non_failure failed 1 a\nfinally failed 1 a\n");
}
END_TEST

START_TEST(a_final_task_that_is_running_at_the_retry_runs_again_after_a_restart)
{
	expect("printf '%s\\n' 'tasks: {a: test -e ok}' "
	       "'finally: echo $DTSS_GROUP_OUTCOME >>log; " UNTIL(
		       "test -e go") "' >w; dtss submit -f w --key k; " LINES(1) "touch ok; dtss wait $(dtss retry 1)",
	       "w-k\n");
	crash_and_restart();
	expect("touch go; " LINES(2) "dtss wait --group w-k; cat log", "failed\nsucceeded\n");
}
END_TEST

/* Task 2 is outside the group too, so the failure reaches the group through a skipped task. */
START_TEST(a_failure_outside_a_group_is_a_failure_of_the_group)
{
	expect("dtss submit --hold -- test -e ok; dtss submit --after 1 -- true; dtss submit --group g -- true; "
	       "dtss submit --group g --name b --after 2 -- true; dtss submit --group g --after 4 -- true; "
	       "dtss release 1; dtss wait --group g",
	       "1\n2\n3\n4\n5\n");
	crash_and_restart();
	expect("dtss submit --group g --after-group g --on-failure -- sh -c "
	       "'echo $DTSS_GROUP_OUTCOME $DTSS_GROUP_FAILED_COUNT $DTSS_GROUP_FAILED >>log'; dtss wait 6; cat log",
	       "6\nfailed 1 b\n");
	expect("touch ok; dtss retry 1; " UNTIL(
		       "dtss ls --state skipped --columns retry_of | grep -qx 6") "dtss wait --group g && cat log",
	       "7\nfailed 1 b\n");
}
END_TEST

START_TEST(a_workflow_reports_a_dependency_that_had_failed_before)
{
	expect("dtss submit -- test -e ok; dtss wait 1; "
	       "printf '%s\\n' 'tasks: {a: echo, b: {run: echo, after: 1}, c: {run: echo, after: notok:a}}' " FINALS
	       ">w; dtss submit -f w --key k --wait; cat log",
	       "1\nw-k\non_failure failed 1 b\nfinally failed 1 b\n");
	expect("rm log; touch ok; dtss retry 1 >/dev/null; " LINES(1) "dtss wait --group w-k; cat log",
	       "finally succeeded 0\n");
}
END_TEST

/* Index 2 of the second array is skipped, and its index 1 fails by itself. */
START_TEST(arrays_that_are_retried_together_run_all_their_unsuccessful_indices)
{
	static const char *const retries[] = { "dtss retry 1 5", "dtss retry --all" };

	expect("dtss submit --hold --array 1-2 -- sh -c 'test $DTSS_ARRAY_INDEX = 1 -o -e ok'; "
	       "dtss submit --array 1-2 --after each:1 -- sh -c 'test -e ok && echo $DTSS_ARRAY_INDEX >>log'; "
	       "dtss release 1; dtss wait 5",
	       "1\n5\n");
	expect("touch ok", "");
	cli_shell(&c, &run, retries[_i]);
	ck_assert_int_eq(run.status, 0);
	expect("dtss wait 5 && sort log", "1\n2\n");
}
END_TEST

/* S9 */
START_TEST(hold_states_of_unfinished_tasks_survive_a_restart)
{
	expect("dtss submit --hold --await never -- true; dtss submit --await never -- true; dtss release 1; dtss hold 2",
	       "1\n2\n");
	crash_and_restart();
	expect("dtss cancel 1 2", "");
	crash_and_restart();
	expect("dtss retry 1 2; dtss ls --columns state | tail -2", "3\n4\nblocked\nheld\n");
}
END_TEST

/* S35. Both indices start before either fails, so one failure remains, which is the limit, when the other is retried. */
START_TEST(the_tolerated_failures_of_an_array_survive_a_restart)
{
	pid_t agent = cluster_agent(&c, CLUSTER_SAME, "two", "--tags", "two", "--slots", "2", NULL);

	expect("dtss submit --array 0-1 --max-failed 1 --tag two -- sh -c "
	       "'echo $DTSS_ARRAY_INDEX >>log; " LINES(2) "test -e ok'; dtss wait 1; touch ok",
	       "1\n");
	cluster_kill(&c, agent, SIGTERM);
	expect("dtss retry '1[1]'", "7\n");
	crash_and_restart();
	(void)cluster_agent(&c, CLUSTER_SAME, "three", "--tags", "two", NULL);
	expect("dtss wait 7 && tail -n +3 log", "1\n");
}
END_TEST

Suite *suite_story_cli_repair(void)
{
	Suite *suite = suite_create("story/cli_repair");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_loop_test(tcase, every_kind_of_retry_runs_the_final_tasks_again, 0, 4);
	tcase_add_test(tcase, a_final_task_that_is_running_at_the_retry_runs_again_after_a_restart);
	tcase_add_test(tcase, a_failure_outside_a_group_is_a_failure_of_the_group);
	tcase_add_test(tcase, a_workflow_reports_a_dependency_that_had_failed_before);
	tcase_add_loop_test(tcase, arrays_that_are_retried_together_run_all_their_unsuccessful_indices, 0, 2);
	tcase_add_test(tcase, hold_states_of_unfinished_tasks_survive_a_restart);
	tcase_add_test(tcase, the_tolerated_failures_of_an_array_survive_a_restart);
	suite_add_tcase(suite, tcase);
	return suite;
}
