/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_array(void);

START_TEST(an_array_is_one_task_whose_indices_have_a_second_name)
{
	expect("dtss submit --name each --array 1-5:2%2 -- "
	       "sh -c 'echo $DTSS_ARRAY_INDEX of $DTSS_ARRAY_COUNT; test $DTSS_ARRAY_INDEX != 3 -o -e ok'; "
	       "dtss wait 1; dtss logs '1[5]'; dtss ls --columns id,state,name,indices; dtss ls --array 1 --columns id,state",
	       "1\n5 of 3\n1\tfailed\teach\t3 of 3 ended, 1 failed\n3\tsucceeded\n5\tfailed\n7\tsucceeded\n");
	ck_assert_str_eq(run.err, "dtss: task 1: failed: 2 of 3 indices succeeded, 1 failed\n");
	expect("touch ok; dtss retry 1; dtss wait 8; dtss ls --array 8 --columns id,state; dtss logs '8[3]'; "
	       "dtss why 8; dtss logs '1[4]'; dtss submit --array 3-1 -- true; dtss run --array 1 -- true",
	       "8\n12\tsucceeded\n3 of 3\nthe task has ended: succeeded; array of 1 index: 1 succeeded\n");
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: array index 1[4] does not exist"));
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: --array: expected ascending indices"));
	ck_assert_ptr_nonnull(strstr(run.err, "dtss run: unknown option --array"));
	expect("dtss rm 1; dtss ls --indices --columns id", "8\n12\n");
}
END_TEST

START_TEST(cancelling_the_running_tasks_spares_the_waiting_indices)
{
	prints("dtss submit --array 1-3%1 -- sh -c 'test $DTSS_ARRAY_INDEX != 1 || exec sleep 600'", "1\n");
	cluster_tasks(&c, "state=running&array=1", 1);
	expect("dtss cancel --state running; dtss wait 1; dtss ls --array 1 --columns state",
	       "1 task cancelled\ncancelled\nsucceeded\nsucceeded\n");
}
END_TEST

/* Ways to repair array 1, whose indices 2 and 3 have failed. */
static const char *const repairs[] = {
	"rm bad?; again",
	"rm bad?; dtss retry --array 1; dtss wait 1",
	"rm bad2; again; rm bad3; again",
	"rm bad2; again; rm bad3; dtss retry \"$a[3]\"; dtss wait $a",
	"rm bad2; dtss retry '1[2]'; dtss wait 1; rm bad3; a=$(latest); again",
};

static void repair_and(const char *repair, const char *then)
{
	char script[1024];

	(void)snprintf(script, sizeof script,
		       "latest() { dtss ls --columns id | sort -n | tail -n 1; }; "
		       "again() { a=$(dtss retry $a) && dtss wait $a; }; "
		       "rerun() { : >ran; again; echo $? $(sort ran); }; "
		       "touch bad2 bad3; a=$(dtss submit --wait --array 1-3 -- sh -c "
		       "'echo $DTSS_ARRAY_INDEX/$DTSS_ARRAY_COUNT >>ran; test ! -e bad$DTSS_ARRAY_INDEX'); "
		       "{ %s; } >repair.out; a=$(latest); dtss wait $a && { %s; }",
		       repair, then);
	cli_shell(&c, &run, script);
}

START_TEST(the_retry_of_a_repaired_array_runs_all_indices)
{
	/* The second rerun shows that an array which has all indices no longer needs the original. */
	repair_and(repairs[_i], "rerun; dtss rm 1 >rm.out && rerun");
	ck_assert_str_eq(run.out, "0 1/3 2/3 3/3\n0 1/3 2/3 3/3\n");
}
END_TEST

START_TEST(a_repaired_array_is_not_retried_without_its_original)
{
	repair_and(repairs[_i],
		   "dtss rm 1 >rm.out && rerun; dtss retry --state succeeded >bulk.out; echo $? $(cat ran)");
	ck_assert_str_eq(run.out, "1\n1\n");
	ck_assert_msg(strstr(run.err, "it has been removed; submit the array again"), "%s", run.err);
}
END_TEST

START_TEST(a_group_waits_for_the_array_that_took_the_place_of_another)
{
	cli_shell(&c, &run,
		  "dtss submit --group g --array 1-3 -- sh -c 'test $DTSS_ARRAY_INDEX != 2 -o -e ok'; "
		  "dtss wait --group g || touch ok; dtss retry --group g; dtss wait --group g && echo mended; "
		  "dtss graph g | grep -c failed");
	ck_assert_ptr_nonnull(strstr(run.out, "mended\n0\n"));
	expect("rm ok; dtss submit --group h --array 1-2 -- sh -c 'test $DTSS_ARRAY_INDEX != 2 -o -e ok && sleep 0.5' >id; "
	       "dtss wait --group h; touch ok; dtss retry \"$(cat id)[2]\" >again; dtss wait --group h && "
	       "dtss wait $(cat id) && dtss logs \"$(cat id)[2]\" && "
	       "dtss ls --indices --group h --columns state | sort | uniq -c | tr -s ' '; dtss graph h | grep -c 'sh -c'",
	       " 2 failed\n 3 succeeded\n1\n");
}
END_TEST

START_TEST(each_index_of_one_follows_that_of_another_whoever_dies)
{
	expect("dtss submit --hold --array 0-3 -- sh -c 'test $DTSS_ARRAY_INDEX != 2'; "
	       "dtss submit --array 0-3 --after each:1 -- sh -c 'echo $DTSS_ARRAY_INDEX'; dtss why 6",
	       "1\n6\narray of 4 indices: 0 succeeded, 4 not started yet\n");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	expect("dtss release 1; dtss wait 6; dtss ls --array 6 --columns state; dtss logs '6[3]'",
	       "succeeded\nsucceeded\nskipped\nsucceeded\n3\n");
	ck_assert_str_eq(run.err,
			 "dtss: task 6: failed: 3 of 4 indices succeeded, 1 skipped\n"
			 "dtss: array 6 has skipped indices; dtss why --array 6 --state skipped shows the reason\n");
	cli_shell(&c, &run, "dtss why --array 6 --state skipped");
	ck_assert_msg(strstr(run.out, "skipped") && strstr(run.out, "failed"), "%s", run.out);
	expect("id=$(dtss submit --after '6[3]' --after 'notok:1[2]' -- echo both); dtss wait $id; dtss logs $id; "
	       "dtss submit --after '6[4]' -- true; dtss submit --after '6[]' -- true",
	       "both\n");
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: array index 6[4] does not exist"));
	ck_assert_ptr_nonnull(strstr(run.err, "dtss submit: --after: expected a task ID"));
}
END_TEST

START_TEST(indices_find_the_results_of_what_their_array_waited_for)
{
	expect("mkdir play; cd play; cat >w <<'END'\ntasks:\n  a: echo a >$DTSS_RESULT\n"
	       "  b:\n    array: 1-3\n    after: a\n"
	       "    run: echo $(cat $DTSS_RESULTS/a)$DTSS_ARRAY_INDEX >$DTSS_RESULT; test $DTSS_ARRAY_INDEX != 2 -o -e ok\n"
	       "  c: {array: 1-3%1, after: each:b, run: cp $DTSS_RESULTS/b c$DTSS_ARRAY_INDEX}\n"
	       "  d: {array: 1-3, after: b, run: cp $DTSS_RESULTS/b d$DTSS_ARRAY_INDEX}\nEND\n"
	       "dtss submit -f w --key 1 --wait; touch ok; dtss retry --group w-1; dtss wait --group w-1 && cat c? d? | xargs; "
	       "rm c? d?; dtss rehearse -f w --check 'grep -q a3 c3 && grep -q a1 d1'",
	       "w-1\n3 tasks submitted again\na1 a2 a3 a1 a2 a3\n9 runs, 0 problems found\n");
	expect("dtss graph w-1 | sed -n '2,$s/ *succeeded.*//p'", "a\n  b\n    c\n    d\n");
}
END_TEST

START_TEST(a_plain_task_finds_the_result_of_each_index_however_they_were_retried)
{
	expect("mkdir play; cd play; cat >w <<'END'\ntasks:\n  map:\n    array: 0,2-70:2\n"
	       "    run: i=$DTSS_ARRAY_INDEX; test $i = 6 || echo $i >$DTSS_RESULT; test ! -e bad$i\n"
	       "  sum: {after: map, run: (cd $DTSS_RESULTS/map; grep . *) | sort -n >got}\nEND\n"
	       "seq 0 2 70 | sed '/^6$/d; s/.*/&:&/' >want; touch bad4 bad68; dtss submit -f w --key 1 --wait; "
	       "rm bad4; dtss retry '1[4]' >id; dtss wait 1; rm bad68; dtss retry --group w-1 >id; "
	       "dtss wait --group w-1 && diff want got; dtss run --after 1 -- sh -c 'ls $DTSS_RESULTS/map | wc -l'; "
	       "rm got; sed -i s/70:2/6:2/ w; dtss rehearse -f w --check 'head -n 3 want | cmp - got'",
	       "w-1\n35\n5 runs, 0 problems found\n");
	expect("for n in 3 10001; do a=$(dtss submit --name a --hold --array 1-$n true); dtss cancel $a; "
	       "dtss run --after any:$a -- sh -c 'test -d $DTSS_RESULTS/a; echo $?'; done",
	       "0\n1\n");
}
END_TEST

START_TEST(commands_that_read_tasks_take_filters)
{
	expect("dtss submit --wait --group g --array 1-3 -- sh -c 'echo i$DTSS_ARRAY_INDEX; test $DTSS_ARRAY_INDEX != 2'; "
	       "dtss logs --array 1; dtss logs --group g --state failed; dtss show --array 1 | grep -c '^id '; "
	       "dtss why --array 1 --state failed | grep -c failed; dtss logs --name none; echo $?; "
	       "dtss logs --group h; echo $?; dtss logs --group g 1; echo $?; dtss logs 1",
	       "1\ni1\ni2\ni3\ni2\n3\n1\n0\n1\n2\n");
	ck_assert_ptr_nonnull(strstr(run.err, "group h does not exist"));
	ck_assert_ptr_nonnull(strstr(run.err, "task 1 is an array; use dtss logs --array 1 to print"));
	expect("dtss logs -f $(dtss submit --array 1-3%1 -- printenv DTSS_ARRAY_INDEX) | grep -c '[123]$'", "3\n");
}
END_TEST

START_TEST(a_pipe_gets_the_index_behind_the_other_columns)
{
	expect("dtss submit --wait --array 0,9,10 true; dtss ls --array 1 | cut -f 1,15; "
	       "dtss ls --array 1 --sort -index --columns index; dtss ls | awk -F '\t' '{ print NF }'",
	       "1\n2\t0\n11\t9\n12\t10\n10\n9\n0\n14\n");
}
END_TEST

START_TEST(a_failed_array_is_not_blamed_on_a_dependency)
{
	expect("dtss submit --array 1 -- false; dtss wait 1; b=$(dtss submit --after 1 -- true); "
	       "dtss ls --columns end,cause; dtss show 1 | grep ^cause; dtss events --task 1 | grep -o 'task 1.*failed.*'; "
	       "dtss show --json 1 | grep -o '\"cause\":\"[a-z]*\"'",
	       "1\nnot all indices succeeded\tnot all indices succeeded\ndependency\tdependency\n"
	       "cause             not all indices succeeded\n"
	       "task 1: running -> failed (not all indices succeeded)\n\"cause\":\"dependency\"\n");
	expect("for program in \"$DTSS_BUILD\"/wrapper-*; do "
	       "\"$program\" \"dtss${DTSS_URL#http}\" result 1 >text 2>&1; "
	       "grep -q 'failed: not all indices succeeded' text || { echo $program; cat text; }; done",
	       "");
}
END_TEST

Suite *suite_story_cli_array(void)
{
	Suite *s = suite_create("story/cli_array");
	TCase *t = tcase_create("cli_array");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, cli_setup, cli_teardown);
	tcase_add_test(t, an_array_is_one_task_whose_indices_have_a_second_name);
	tcase_add_loop_test(t, the_retry_of_a_repaired_array_runs_all_indices, 0, sizeof repairs / sizeof *repairs);
	tcase_add_loop_test(t, a_repaired_array_is_not_retried_without_its_original, 0,
			    sizeof repairs / sizeof *repairs);
	tcase_add_test(t, cancelling_the_running_tasks_spares_the_waiting_indices);
	tcase_add_test(t, a_group_waits_for_the_array_that_took_the_place_of_another);
	tcase_add_test(t, each_index_of_one_follows_that_of_another_whoever_dies);
	tcase_add_test(t, indices_find_the_results_of_what_their_array_waited_for);
	tcase_add_test(t, a_plain_task_finds_the_result_of_each_index_however_they_were_retried);
	tcase_add_test(t, commands_that_read_tasks_take_filters);
	tcase_add_test(t, a_pipe_gets_the_index_behind_the_other_columns);
	tcase_add_test(t, a_failed_array_is_not_blamed_on_a_dependency);
	suite_add_tcase(s, t);
	return s;
}
