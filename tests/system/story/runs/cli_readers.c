/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/script.h"

/* Which try's results, artifacts and output a reader gets after a retry, a rerun or a mark. */

Suite *suite_story_cli_readers(void);

/* A command that copies a file to the result and to an artifact, and fails if it contains "bad". */
#define PRODUCE(name) "tee out <$top/" name " >$DTSS_RESULT; ! grep -q bad out"
#define SUBMIT "dtss submit -f w --set top=$PWD --key k --wait >/dev/null 2>&1\n"
#define SETTLE " >/dev/null 2>&1; dtss wait --group w-k >/dev/null 2>&1\n"

static void write_fan_out(void)
{
	cluster_write(
		&c, "w",
		"set: {top: ''}\n"
		"tasks:\n"
		"  list: {run: 'tee items <$top/list >$DTSS_RESULT', artifacts: items}\n"
		"  map: {run: 'cat items; " PRODUCE(
			"$DTSS_ITEM") "', for_each: list, artifacts: out}\n"
				      "  sum: {run: 'echo $(cat $DTSS_RESULTS/map/* */out) >$top/sum', after: map}\n");
	expect("printf 'a\\nb\\nc\\n' >list; for f in a b c; do echo ${f}1 >$f; done", "");
}

START_TEST(a_retried_index_reaches_every_reader)
{
	write_fan_out();
	expect(SUBMIT "echo b2 >b; dtss retry '2[1]'" SETTLE "dtss rerun w-k --task sum" SETTLE "cat sum",
	       "a1 b2 c1 a1 b2 c1\n");
	expect("echo bad >b; dtss retry '2[1]'" SETTLE "dtss result '2[1]'; dtss result 4\n"
	       "dtss artifacts w-k --to d 2>&1 | grep -c 'earlier try'; cat d/map/1/out",
	       "b2\nb2\n1\nb2\n");
}
END_TEST

START_TEST(an_index_is_found_in_a_newer_array_with_its_item)
{
	write_fan_out();
	expect(SUBMIT "echo a2 >a; printf 'a\\nc\\n' >list; dtss rerun w-k" SETTLE
		      "cat sum; for i in 0 1 2; do dtss result \"2[$i]\"; done",
	       "a2 c1 a2 c1\na2\nb1\nc1\n");
}
END_TEST

START_TEST(an_index_keeps_the_try_that_listed_its_item)
{
	write_fan_out();
	expect(SUBMIT "echo c >list; dtss retry 1" SETTLE "dtss retry '2[1]'" SETTLE "dtss logs '2[1]'", "a\nb\nc\n");
}
END_TEST

START_TEST(a_task_is_read_from_its_newest_successful_try)
{
	cluster_write(&c, "w", "set: {top: ''}\ntasks:\n  a: {run: '" PRODUCE("a") "', artifacts: out}\n");
	expect("echo a1 >a\n" SUBMIT "echo a2 >a; dtss retry 1" SETTLE "echo bad >a; dtss retry 2" SETTLE
	       "dtss result 1; dtss result 3 2>/dev/null; echo $?\n"
	       "dtss artifacts w-k --to d 2>&1 | grep -c 'task 3 has not succeeded.*task 2'; cat d/a/out\n"
	       "dtss run --after 1 --artifact none -- sh -c 'cat $DTSS_RESULTS/a out; touch none' 2>/dev/null",
	       "a2\n1\n1\na2\na2\na2\n");
}
END_TEST

START_TEST(an_unfinished_or_removed_retry_hides_no_result)
{
	expect("dtss run -- sh -c 'mkdir once || exec sleep 60; echo one >$DTSS_RESULT'\n"
	       "dtss retry 1; dtss result 1; dtss run --after 1 -- sh -c 'cat $DTSS_RESULTS/1'\n"
	       "dtss cancel 2 >/dev/null; until dtss rm 2 >/dev/null 2>&1; do :; done; dtss result 1",
	       "2\none\none\none\n");
}
END_TEST

START_TEST(an_input_arrives_under_its_current_name)
{
	expect("a=$(dtss submit --name a -- sh -c 'echo a >$DTSS_RESULT')\n"
	       "b=$(dtss submit --name b --array 0-1 -- sh -c 'echo b >$DTSS_RESULT')\n"
	       "for array in '' '--array 1'; do\n"
	       "dtss submit --wait $array --after $a --after $b --env DTSS_INPUT_NAME_0=x --env DTSS_INPUT_NAME_1=y "
	       "-- sh -c 'ls $DTSS_RESULTS >>names' >/dev/null 2>&1; done; echo $(cat names)",
	       "1 2 x y 1 2 x y\n");
}
END_TEST

START_TEST(the_files_of_a_failed_index_keep_their_warning_after_a_mark)
{
	write_fan_out();
	expect("echo bad >b\n" SUBMIT "dtss mark 2 succeeded" SETTLE "cat sum\n"
	       "dtss artifacts w-k --to d 2>&1 | grep -o 'warning.*'",
	       "a1 c1 a1 c1\nwarning: the artifacts of task 4 may be incomplete (state: failed)\n");
}
END_TEST

/* The command ends only after its output has arrived. A retry does not evaluate the condition again. */
START_TEST(a_followed_log_is_that_of_the_command)
{
	cluster_write(&c, "condition", _i ? "echo condition" : "");
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  a:\n"
		      "    if: sh condition; until grep -qs '^> GET' trace; do sleep 0.01; done\n"
		      "    run: echo command; until test -s got; do sleep 0.01; done; false\n");
	expect("dtss submit -f w >/dev/null 2>&1; until dtss ls --columns reason_code | grep -q eval; do :; done\n"
	       "follow() { curl -svN \"$DTSS_URL/api/v2/tasks/$1/log?follow=1\" >got 2>trace; cat got; }\n"
	       "follow 1; dtss wait 1 2>/dev/null; rm got; follow $(dtss retry 1)",
	       "command\ncommand\n");
}
END_TEST

START_TEST(runs_tells_left_out_tasks_from_skipped_ones)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  a: {run: 'true', if: false}\n"
		      "  b: {run: 'true', after: a}\n"
		      "  c: 'false'\n"
		      "  d: {run: 'true', after: c}\n");
	expect("dtss submit -f w --key k" SETTLE "dtss rerun w-k" SETTLE
	       "dtss runs --state failed --limit 1 | cut -f7; dtss runs w-k | sed -n 's/^tasks *//p'",
	       "1 failed, 1 skipped, 2 left out\n1 failed, 1 skipped, 2 left out\n");
}
END_TEST

START_TEST(graph_and_why_show_a_stale_task)
{
	cluster_write(&c, "w", "tasks:\n  a: 'true'\n  b: {run: 'true', after: a, array: 1-2}\n");
	expect("dtss submit -f w --key k" SETTLE "dtss retry 1" SETTLE "dtss graph w-k | grep stale\n"
	       "for how in 'graph --dot' 'graph --json' why; do dtss $how 2 | grep -c 'stale because'; done\n"
	       "dtss rerun w-k --failed" SETTLE "! dtss graph w-k | grep stale",
	       "w-k: 2 succeeded (1 stale)\n  b  succeeded 2 of 2 ended, stale because of a\n1\n1\n1\n");
}
END_TEST

START_TEST(a_rerun_of_one_index_replaces_only_its_result)
{
	write_fan_out();
	expect(SUBMIT "echo a2 >a; echo b2 >b; dtss rerun w-k --task 'map[1]'" SETTLE "cat sum\n"
		      "echo bad >b; dtss rerun w-k --task 'map[1]'" SETTLE "dtss result '2[1]'\n"
		      "dtss artifacts w-k --to d 2>/dev/null; echo $(cat d/map/*/out)",
	       "a1 b2 c1 a1 b2 c1\nb2\na1 b2 c1\n");
}
END_TEST

Suite *suite_story_cli_readers(void)
{
	Suite *s = suite_create("story/cli_readers");
	TCase *tcase = tcase_create("cli_readers");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_retried_index_reaches_every_reader);
	tcase_add_test(tcase, an_index_is_found_in_a_newer_array_with_its_item);
	tcase_add_test(tcase, an_index_keeps_the_try_that_listed_its_item);
	tcase_add_test(tcase, a_task_is_read_from_its_newest_successful_try);
	tcase_add_test(tcase, an_unfinished_or_removed_retry_hides_no_result);
	tcase_add_test(tcase, an_input_arrives_under_its_current_name);
	tcase_add_test(tcase, the_files_of_a_failed_index_keep_their_warning_after_a_mark);
	tcase_add_loop_test(tcase, a_followed_log_is_that_of_the_command, 0, 2);
	tcase_add_test(tcase, runs_tells_left_out_tasks_from_skipped_ones);
	tcase_add_test(tcase, graph_and_why_show_a_stale_task);
	tcase_add_test(tcase, a_rerun_of_one_index_replaces_only_its_result);
	suite_add_tcase(s, tcase);
	return s;
}
