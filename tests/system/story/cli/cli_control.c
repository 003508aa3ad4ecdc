/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_control(void);

/* Creates the file overlap if another task runs at the same time, and appends its index to the file runs. */
#define ALONE "sh -c 'mkdir lock || touch overlap; echo $DTSS_ARRAY_INDEX >>runs; rmdir lock; test -e ok'"

/* X3 */
START_TEST(a_task_that_exits_with_0_when_its_agent_stops_it_runs_again)
{
	pid_t agent = cluster_agent(&c, CLUSTER_SAME, "two", "--tags", "two", "--grace", "1", NULL);

	expect("dtss submit --tag two -- sh -c 'trap \"exit 0\" TERM; test -e began || { touch began; sleep 100 & wait; }; "
	       "touch complete'; dtss submit --after 1 -- test -e complete",
	       "1\n2\n");
	cluster_file_appears(&c, "began");
	cluster_kill(&c, agent, SIGTERM);
	(void)cluster_agent(&c, CLUSTER_SAME, "three", "--tags", "two", NULL);
	expect("dtss wait 2 && dtss ls --columns state,tries", "succeeded\t2\nsucceeded\t1\n");
}
END_TEST

START_TEST(timeout_changes_the_limit_of_a_waiting_task)
{
	expect("dtss queue set mail --max-timeout 2h >&2; dtss submit --queue mail --hold --key k --timeout 1m -- true; "
	       "dtss timeout 1 90m; dtss submit --queue mail --hold --key k --timeout 1m -- true",
	       "1\ntask 1 now has a time limit of 90m\n1\n");
	exits("dtss timeout 1 3h", 1, "at most 2h (the queue's cap), not 3h");
	exits("dtss timeout 1 0s", 2, "invalid duration");
	exits("dtss timeout 1 90", 2, "with a unit");
	exits("dtss timeout 1", 2, "missing argument");
	expect("dtss audit | grep -c 'task.timeout.*to 5400000 ms'; dtss cancel 1 >&2; dtss retry 1; "
	       "for id in 1 2; do dtss show --json $id | grep -o '\"timeout_ms\":[0-9]*'; done",
	       "1\n2\n\"timeout_ms\":5400000\n\"timeout_ms\":5400000\n");
	exits("dtss timeout 1 1h", 1, "already finished");
}
END_TEST

START_TEST(timeout_reaches_a_running_command)
{
	expect("dtss submit --timeout 1h -- sleep 600; until dtss ls --state running | grep -q .; do sleep 0.05; done; "
	       "dtss timeout --json 1 1ms >&2; dtss wait 1; dtss ls --columns state,reason_code",
	       "1\nfailed\ttimeout\n");
	expect("dtss workers | grep -c dtss: || true", "0\n");
}
END_TEST

START_TEST(promote_ends_a_backoff_or_a_delay)
{
	expect("curl -sf $DTSS_URL/api/v2/tasks -H 'Content-Type: application/json' -d '{\"argv\":[\"test\",\"-e\",\"'$PWD'/up\"],"
	       "\"retry\":{\"attempts_max\":2,\"backoff_ms_min\":300000}}' >/dev/null && "
	       "until dtss ls --state delayed | grep -q .; do sleep 0.05; done; touch up",
	       "");
	exits("dtss retry 1", 1, "dtss promote 1");
	exits("dtss release 1", 1, "promote it");
	expect("dtss promote 1 && dtss wait 1 && dtss ls --columns id,state,tries", "1\tsucceeded\t2\n");
	exits("dtss promote 1", 1, "already finished");
	expect("for q in mail mail other; do dtss submit --queue $q --in 1h -- true; done; "
	       "dtss promote --queue mail --dry-run; dtss promote --queue mail; dtss wait 2 3; "
	       "dtss ls --state delayed --columns id; dtss audit | grep -c task.promote",
	       "2\n3\n4\n2 tasks would be promoted\n2 tasks promoted\n4\n2\n");
}
END_TEST

START_TEST(priority_takes_filters)
{
	expect("for q in mail mail other; do dtss submit --queue $q --hold -- true; done; "
	       "dtss priority --queue mail -7; dtss ls --columns priority | grep -c 7; dtss audit | grep -c 'bulk, to -7'",
	       "1\n2\n3\n2 tasks reprioritized\n2\n1\n");
	exits("dtss priority --queue mail 1 5", 2, "cannot be combined");
	exits("dtss priority --dry-run 1 5", 2, "--dry-run needs a filter");
	exits("dtss priority --queue mail", 2, "missing argument");
}
END_TEST

START_TEST(a_bulk_operation_reports_the_tasks_that_had_started)
{
	expect("dtss submit -- sh -c 'touch began; sleep 600'; until dtss ls --state running | grep -q .; do sleep 0.05; done",
	       "1\n");
	expect("dtss hold --all --json", "{\"found\":0,\"done\":0,\"left\":0,\"started\":1}\n");
	expect("dtss cancel --all 2>err; cat err", "1 task cancelled\ndtss: 1 task had already started\n");
}
END_TEST

/* S33 */
START_TEST(a_task_is_removed_only_after_the_dependents_that_need_it)
{
	expect("dtss submit -- true; dtss submit -- false; dtss submit --after 1 --after 2 -- true; dtss wait 3; "
	       "dtss submit --hold --after 1 -- true; dtss rm 1 || echo refused",
	       "1\n2\n3\n4\nrefused\n");
	ck_assert_ptr_nonnull(
		strstr(run.err, "cannot remove the task: task 4 (held) needs task 1; wait until task 4 succeeds"));
	crash_and_restart();
	expect("dtss release 4; dtss wait 4; dtss rm --state succeeded || echo refused", "1 task removed\nrefused\n");
	ck_assert_ptr_nonnull(
		strstr(run.err,
		       "task 3 (skipped) depends on task 1 and could not be retried without it; remove task 3 first"));
	expect("dtss rm 1 2 3 && dtss ls", "");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(the_indices_of_an_array_stay_for_its_dependent)
{
	expect("dtss submit --array 0-1 -- true; dtss wait 1; dtss submit --hold --after 1 -- true; "
	       "dtss rm '1[0]' || dtss rm 1 || dtss ls --array 1 --columns id",
	       "1\n4\n2\n3\n");
	expect("dtss cancel 4; dtss rm --all", "4 tasks removed\n");
}
END_TEST

/* S9 */
START_TEST(the_hold_state_of_a_retry_survives_a_restart)
{
	expect("dtss submit --hold -- test -e ok; dtss submit --after 1 -- true; dtss submit --hold --after 1 -- true; "
	       "dtss hold 2; dtss release 3 1; dtss wait 2 3; touch ok",
	       "1\n2\n3\n");
	crash_and_restart();
	expect("dtss retry 1; dtss wait 3; dtss ls --columns retry_of,state | tail -3",
	       "4\n1\tsucceeded\n2\theld\n3\tsucceeded\n");
}
END_TEST

/* S35 */
START_TEST(retried_indices_run_one_at_a_time_like_the_first_ones)
{
	expect("dtss submit --array 1-6%1 -- " ALONE "; dtss wait 1; touch ok; dtss retry --array 1; dtss wait 1; "
	       "dtss retry --array 1 --state succeeded; dtss wait --array 1; wc -l <runs; test -e overlap || echo alone",
	       "1\n6 tasks submitted again\n6 tasks submitted again\n18\nalone\n");
}
END_TEST

START_TEST(an_index_leads_to_its_place_in_the_retry_of_its_array)
{
	expect("dtss submit --array 1-3 -- sh -c 'echo $DTSS_ARRAY_INDEX >>runs; test $DTSS_ARRAY_INDEX != 2 -o -e ok'; "
	       "dtss wait 1; touch ok; dtss retry 1; dtss wait 1",
	       "1\n6\n");
	crash_and_restart();
	expect("dtss wait '1[2]' 4 && dtss ls --array 1 --state failed; dtss retry --array 1; "
	       "dtss retry 4; grep -c 2 runs",
	       "0 tasks submitted again\n9\n2\n");
}
END_TEST

/* S14. The first task is retried alone, so that its ID ends up higher than that of its dependent. */
START_TEST(tasks_that_are_retried_together_keep_their_order)
{
	static const char *const retries[] = { "dtss retry --group g --state succeeded", "dtss retry 2 3" };

	expect("dtss submit --group g -- sh -c 'until test ! -e pause; do sleep 0.05; done; echo a >>order'; "
	       "dtss submit --group g --after 1 -- sh -c 'echo b >>order'; dtss wait 2; dtss retry 1; dtss wait 3; "
	       "rm order; touch pause",
	       "1\n2\n3\n");
	cli_shell(&c, &run, retries[_i]);
	expect("dtss ls --state blocked --columns retry_of; rm pause; dtss wait 4 5; cat order", "2\na\nb\n");
}
END_TEST

Suite *suite_story_cli_control(void)
{
	Suite *suite = suite_create("story/cli_control");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_task_that_exits_with_0_when_its_agent_stops_it_runs_again);
	tcase_add_test(tcase, timeout_changes_the_limit_of_a_waiting_task);
	tcase_add_test(tcase, timeout_reaches_a_running_command);
	tcase_add_test(tcase, promote_ends_a_backoff_or_a_delay);
	tcase_add_test(tcase, priority_takes_filters);
	tcase_add_test(tcase, a_bulk_operation_reports_the_tasks_that_had_started);
	tcase_add_test(tcase, a_task_is_removed_only_after_the_dependents_that_need_it);
	tcase_add_test(tcase, the_indices_of_an_array_stay_for_its_dependent);
	tcase_add_test(tcase, the_hold_state_of_a_retry_survives_a_restart);
	tcase_add_test(tcase, retried_indices_run_one_at_a_time_like_the_first_ones);
	tcase_add_test(tcase, an_index_leads_to_its_place_in_the_retry_of_its_array);
	tcase_add_loop_test(tcase, tasks_that_are_retried_together_keep_their_order, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
