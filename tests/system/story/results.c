/* SPDX-License-Identifier: MIT */
/* What a task leaves for others: in the file that DTSS_RESULT names, for people and for the tasks that waited for it. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/script.h"
#include "support/root.h"

Suite *suite_story_results(void);

static void cleanup(void)
{
	cli_free(&run);
}

static void refuses(const char *script, const char *why)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(strstr(run.err, why) != NULL, "%s", run.err);
	ck_assert_str_eq(run.out, "");
	ck_assert_int_eq(run.status, 1);
}

START_TEST(it_is_printed_as_it_was_written)
{
	prints("dtss run -- sh -c 'echo shown; printf \"a\\0b\" >\"$DTSS_RESULT\"'; dtss result 1 | od -An -tx1",
	       "shown\n 61 00 62\n");
	prints("dtss submit -- sh -c 'echo 42 >\"$DTSS_RESULT\"'; dtss result --wait 2", "2\n42\n");
	prints("head -c 2097152 /dev/urandom >data; dtss run -- sh -c \"cp $PWD/data \\$DTSS_RESULT\"; dtss result 3 | cmp - "
	       "data",
	       "");
	prints("dtss run -- sh -c ': >\"$DTSS_RESULT\"'; dtss result 4", "");
}
END_TEST

START_TEST(who_asks_for_none_is_told_why)
{
	refuses("dtss run -- true; dtss result 1", "task 1 did not produce a result");
	refuses("dtss result 99", "there is no task 99");
	cli_shell(&c, &run, "dtss run -- sh -c 'echo 1 >$DTSS_RESULT; false'");
	refuses("dtss result 2", "task 2 did not succeed, so it has no result");
	refuses("dtss result --wait 2", "task 2 did not succeed, so it has no result");
	refuses("dtss submit --hold -- true >id; dtss result 3", "task 3 has not finished (state: held)");
}
END_TEST

/* Nobody is to work with half of it. */
START_TEST(a_task_whose_result_is_not_taken_has_failed)
{
	cli_shell(&c, &run, "dtss run -- sh -c 'head -c 2097153 /dev/zero >$DTSS_RESULT'");
	ck_assert_int_eq(run.status, 73);
	ck_assert_ptr_nonnull(strstr(run.err, "result rejected: 2097153 bytes exceed the limit of 2097152"));
	cli_shell(&c, &run, "dtss why 1");
	ck_assert_ptr_nonnull(strstr(run.out, "failed, exit 73: result rejected: 2097153 bytes"));
	cli_shell(&c, &run, "dtss run -- sh -c 'ln -s /etc/hostname $DTSS_RESULT'");
	ck_assert_int_eq(run.status, 73);
	ck_assert_ptr_nonnull(strstr(run.err, "not a link"));
	cli_shell(&c, &run, "dtss run -- sh -c 'mkfifo $DTSS_RESULT'");
	ck_assert_int_eq(run.status, 73);
}
END_TEST

START_TEST(the_task_that_took_its_place_answers)
{
	cli_shell(&c, &run, "dtss run -- sh -c 'echo 5 >$DTSS_RESULT; test -e '$PWD'/now'");
	ck_assert_int_eq(run.status, 1);
	prints(": >now; dtss retry 1; dtss result --wait 1", "2\n5\n");
}
END_TEST

/* The 33 indices take two pages, and the first page takes three responses. */
START_TEST(a_task_gets_the_large_results_of_an_array)
{
	prints("dtss submit --name a --array 1-33 -- sh -c 'yes $DTSS_ARRAY_INDEX | head -c 600000 >$DTSS_RESULT'; "
	       "dtss wait 1 >log 2>&1; dtss run --after 1 -- sh -c 'for i in $(seq 33); do yes $i | head -c 600000 | cmp - $DTSS_RESULTS/a/$i; "
	       "done; ls $DTSS_RESULTS/a | wc -l'",
	       "1\n33\n");
}
END_TEST

START_TEST(tasks_find_the_results_of_those_before_them)
{
	prints("dtss submit --name left -- sh -c 'printf 1 >$DTSS_RESULT'; dtss submit --name ../x -- sh -c 'printf 2 "
	       ">$DTSS_RESULT'; dtss submit --name none -- true; "
	       "dtss run --after 1 --after 2 --after 3 -- sh -c 'cd $DTSS_RESULTS; ls; cat 1 2 left; echo; echo 3 >>1'",
	       "1\n2\n3\n1\n2\nleft\n121\n");
	prints("dtss run -- sh -c 'echo ${DTSS_RESULTS-none}'", "none\n");
}
END_TEST

START_TEST(it_waits_for_a_scheduler_that_is_away)
{
	cli_shell_start(
		&c, &run,
		"dtss run -- sh -c 'echo begun; until [ -e '$PWD'/go ]; do sleep 0.01; done; echo 7 >$DTSS_RESULT; : >'$PWD'/done'");
	cli_says(&run, 0, "begun\n");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	cli_shell_aside(&c, ": >go; until [ -e done ]; do sleep 0.01; done");
	cluster_scheduler_start(&c);
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 0);
	prints("dtss result 1", "7\n");
}
END_TEST

/* The place is its user's alone, whoever that is. */
START_TEST(they_are_those_of_the_user)
{
	struct cluster other;

	if (_i && !root_available(__func__))
		return;
	cluster_open(&other, NULL);
	(void)cluster_agent(&other, CLUSTER_SAME, "one", _i ? "--user" : NULL, "nobody", NULL);
	cluster_agent_online(&other, "one");
	cli_shell(
		&other, &run,
		"dtss run --name a -- sh -c 'stat -c %a ${DTSS_RESULT%/*}; echo 1 >$DTSS_RESULT'; dtss run --after 1 -- sh -c "
		"'cat $DTSS_RESULTS/a; stat -c %a $DTSS_RESULTS; mv $DTSS_RESULTS/1 $DTSS_RESULT'; dtss result 2");
	ck_assert_str_eq(run.err, "");
	ck_assert_str_eq(run.out, "700\n1\n700\n1\n");
	cluster_close(&other);
}
END_TEST

START_TEST(a_task_fails_if_its_array_has_lost_an_index)
{
	prints("dtss submit --array 0-4:2 -- sh -c 'echo $DTSS_ARRAY_INDEX | tee \"$DTSS_RESULT\"'; dtss wait 1 >said 2>&1;"
	       "dtss logs --array 1 | sort; dtss run --after 1 -- sh -c 'ls \"$DTSS_RESULTS\"/1'; dtss rm 4 >said 2>&1",
	       "1\n0\n2\n4\n0\n2\n4\n");
	refuses("dtss run --after 1 -- sh -c 'echo ran $DTSS_RESULTS' || exit 1",
		"the results of array 1 are incomplete, because task 4 was removed");
}
END_TEST

Suite *suite_story_results(void)
{
	Suite *suite = suite_create("story/results");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup_short_grace, cli_teardown);
	tcase_add_test(tcase, it_is_printed_as_it_was_written);
	tcase_add_test(tcase, who_asks_for_none_is_told_why);
	tcase_add_test(tcase, a_task_whose_result_is_not_taken_has_failed);
	tcase_add_test(tcase, the_task_that_took_its_place_answers);
	tcase_add_test(tcase, tasks_find_the_results_of_those_before_them);
	tcase_add_test(tcase, a_task_gets_the_large_results_of_an_array);
	tcase_add_test(tcase, a_task_fails_if_its_array_has_lost_an_index);
	tcase_add_test(tcase, it_waits_for_a_scheduler_that_is_away);
	suite_add_tcase(suite, tcase);
	tcase = tcase_create("users");
	tcase_add_checked_fixture(tcase, NULL, cleanup);
	tcase_add_loop_test(tcase, they_are_those_of_the_user, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
