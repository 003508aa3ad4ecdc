/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/script.h"

/* The final tasks of a workflow, on_failure and finally, and the outcome that they are given. */

Suite *suite_story_cli_on_failure(void);

#define REPORT(task)                                                                                                   \
	task ": echo \"" task " $DTSS_GROUP_OUTCOME $DTSS_GROUP_FAILED_COUNT <$DTSS_GROUP_FAILED>\" >>log\n"
#define HANDLERS REPORT("finally") REPORT("on_failure")

START_TEST(a_workflow_that_needs_no_handler_has_succeeded)
{
	cluster_write(&c, "w", "tasks: {a: 'true'}\n" HANDLERS);
	expect("dtss submit -f w --key k --wait; echo $?; dtss wait --group w-k; echo $?; cat log",
	       "w-k\n0\n0\nfinally succeeded 0 <>\n");
	ck_assert_str_eq(run.err, "");
	expect("dtss group ls | grep -c 'ended.*2 succeeded$'; dtss graph w-k | grep -v '^a\\|^finally'",
	       "1\nw-k: 2 succeeded\non_failure  not needed  if a task fails\n");
	expect("dtss retry --group w-k; dtss why 2",
	       "0 tasks submitted again\nthe task has ended: skipped, because it handles failures and its group had none\n");
}
END_TEST

START_TEST(each_index_of_a_final_array_gets_the_outcome_of_each_try)
{
	cluster_write(&c, "w",
		      "tasks: {a: test -e a}\nfinally:\n  array: 1-2%1\n  run: echo $DTSS_ARRAY_INDEX $DTSS_GROUP_NAME "
		      "$DTSS_GROUP_OUTCOME >>log; test -e a -o $DTSS_ARRAY_INDEX = 1\n");
	expect("dtss submit -f w --key k --wait; cat log; rm log", "w-k\n1 w-k failed\n2 w-k failed\n");
	expect("touch a; dtss retry --group w-k >/dev/null; dtss wait --group w-k; echo $?; cat log",
	       "0\n1 w-k succeeded\n2 w-k succeeded\n");
}
END_TEST

START_TEST(a_retry_runs_the_handler_again_only_after_another_failure)
{
	cluster_write(
		&c, "w",
		"tasks:\n  a: test -e a\n  'b $(touch x); c': test -e b\n  d: {run: 'true', after: a}\n" HANDLERS);
	expect("dtss submit -f w --key k --wait; echo $?; cat log; rm log",
	       "w-k\n1\non_failure failed 2 <a\nb $(touch x); c>\nfinally failed 2 <a\nb $(touch x); c>\n");
	expect("touch a; dtss retry --group w-k >/dev/null; dtss wait --group w-k; echo $?; cat log; rm log",
	       "1\non_failure failed 1 <b $(touch x); c>\nfinally failed 1 <b $(touch x); c>\n");
	expect("touch b; dtss retry --group w-k >/dev/null; dtss wait --group w-k; echo $?; cat log; test -e x || echo text",
	       "0\nfinally succeeded 0 <>\ntext\n");
}
END_TEST

START_TEST(failures_of_final_tasks_do_not_run_the_handler)
{
	cluster_write(&c, "w", "tasks: {a: test -e a}\non_failure: echo ran >>log; false\n");
	expect("dtss submit -f w --key k --wait; touch a; dtss wait $(dtss retry 1); dtss retry --group w-k; "
	       "dtss wait --group w-k; echo $?; cat log; rm log",
	       "w-k\n0 tasks submitted again\n0\nran\n");
	cluster_write(&c, "w", "tasks: {a: 'true'}\nfinally: 'false'\n" REPORT("on_failure"));
	expect("dtss submit -f w --key l --wait; dtss retry --group w-l; dtss wait --group w-l; echo $?; test -e log || echo no",
	       "w-l\n1 task submitted again\n1\nno\n");
}
END_TEST

START_TEST(expiry_is_a_failure_and_cancellation_is_not)
{
	cluster_write(&c, "w", "start_deadline: 1ms\nawait: never\ntasks: {late: x}\n" HANDLERS);
	expect("dtss submit -f w --wait >/dev/null; cat log; rm log",
	       "on_failure failed 1 <late>\nfinally failed 1 <late>\n");
	cluster_write(&c, "w", "tasks: {a: {run: x, await: never}}\n" HANDLERS);
	expect("g=$(dtss submit -f w); dtss cancel --group $g >/dev/null; dtss wait --group $g; cat log",
	       "finally cancelled 0 <>\n");
}
END_TEST

START_TEST(the_list_of_names_is_limited_and_the_count_is_not)
{
	expect("{ echo 'start_deadline: 1ms'; echo 'await: never'; echo tasks:; seq -f '  t%g: x' 120; "
	       "echo 'on_failure: echo $DTSS_GROUP_NAME $DTSS_GROUP_FAILED_COUNT $(echo \"$DTSS_GROUP_FAILED\" | wc -l) >log'; } >w; "
	       "dtss submit -f w --key k --wait >/dev/null; cat log",
	       "w-k 120 100\n");
}
END_TEST

START_TEST(each_run_of_a_schedule_has_its_own_outcome)
{
	cluster_write(&c, "w", "tasks: {a: test -e a}\n" REPORT("on_failure"));
	expect("dtss schedule add n --cron '0 0 1 1 *' -f w >/dev/null; for i in 1 2; do dtss schedule fire n >/dev/null; "
	       "dtss wait n; echo $?; dtss schedule ls | grep -o 'failed\\|succeeded'; touch a; done; cat log",
	       "1\nfailed\n0\nsucceeded\non_failure failed 1 <a>\n");
}
END_TEST

START_TEST(a_handler_can_be_added_to_any_group)
{
	expect("dtss submit --group g -- false; dtss run --group g --after-group g --on-failure -- printenv DTSS_GROUP_FAILED",
	       "1\n1\n");
	expect_error("dtss submit --after-group g --on-failure -- true",
		     "--after-group: expected the task's own group");
}
END_TEST

START_TEST(a_rehearsal_provides_the_outcome)
{
	cluster_write(&c, "w",
		      "tasks: {a: 'false'}\n"
		      "on_failure: echo $DTSS_GROUP_OUTCOME $DTSS_GROUP_FAILED >$OUT\n");
	expect("OUT=$PWD/log dtss rehearse -f w >/dev/null; cat log", "failed a\n");
	cluster_write(&c, "w",
		      "tasks: {a: 'true'}\non_failure: 'false'\nfinally: test $DTSS_GROUP_OUTCOME = succeeded\n");
	expect("dtss rehearse -f w >/dev/null; echo $?", "0\n");
	ck_assert_str_eq(run.err, "");
}
END_TEST

START_TEST(a_misplaced_or_conditional_handler_is_rejected)
{
	cluster_write(&c, "w", "tasks: {a: x, on_failure: y}\n");
	expect_error("dtss submit -f w", "\"on_failure\" must be at the same level as \"tasks\"");
	cluster_write(&c, "w", "tasks: {a: x}\non_failure: {run: y, after: a}\n");
	expect_error("dtss submit -f w", "w:2: on_failure: expected no after in a failure handler");
	cluster_write(&c, "w", "tasks: {a: {run: x, on_failure: true}}\n");
	expect_error("dtss submit -f w", "w:1: ");
}
END_TEST

Suite *suite_story_cli_on_failure(void)
{
	Suite *s = suite_create("story/cli_on_failure");
	TCase *tcase = tcase_create("cli_on_failure");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_workflow_that_needs_no_handler_has_succeeded);
	tcase_add_test(tcase, each_index_of_a_final_array_gets_the_outcome_of_each_try);
	tcase_add_test(tcase, a_retry_runs_the_handler_again_only_after_another_failure);
	tcase_add_test(tcase, failures_of_final_tasks_do_not_run_the_handler);
	tcase_add_test(tcase, expiry_is_a_failure_and_cancellation_is_not);
	tcase_add_test(tcase, the_list_of_names_is_limited_and_the_count_is_not);
	tcase_add_test(tcase, each_run_of_a_schedule_has_its_own_outcome);
	tcase_add_test(tcase, a_handler_can_be_added_to_any_group);
	tcase_add_test(tcase, a_rehearsal_provides_the_outcome);
	tcase_add_test(tcase, a_misplaced_or_conditional_handler_is_rejected);
	suite_add_tcase(s, tcase);
	return s;
}
