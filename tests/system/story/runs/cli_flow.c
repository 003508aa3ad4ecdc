/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/script.h"

/* Conditions, joins, items and sensors, from a workflow file to their effects and their display. */

Suite *suite_story_cli_flow(void);

START_TEST(a_pipeline_takes_one_branch_and_succeeds)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  arrived: {until: echo >>checks; test $(wc -l <checks) = 3, every: 1ms}\n"
		      "  list: {run: printf '%s\\n' 'a b' '$(c)' >\"$DTSS_RESULT\", after: arrived}\n"
		      "  load: {run: echo \"$DTSS_ITEM\" >>log, for_each: list, max_active: 1}\n"
		      "  full: {run: echo full >>log, after: load, if: test -e sunday}\n"
		      "  delta: {run: echo delta >>log, after: load, unless: test -e sunday}\n"
		      "  stats: {run: exit 3, after: load, allow_failure: true}\n"
		      "  publish: {run: echo publish >>log, join: [full, delta]}\n"
		      "on_failure: echo alarm >>log\n");
	expect("dtss submit -f w --key k --wait 2>err >/dev/null; echo $?\n"
	       "cat log; cut -d: -f3 err",
	       "0\n"
	       "a b\n"
	       "$(c)\n"
	       "delta\n"
	       "publish\n"
	       " exit 3 (allowed)\n");
	expect("dtss graph w-k | sed -n '1p; /full  /p' | tr -s ' '\n"
	       "dtss graph --dot w-k | grep -c 'left out\\|failed (allowed)'\n"
	       "dtss graph --json w-k | wc -l",
	       "w-k: 5 succeeded, 1 left out, 1 failed (allowed)\n"
	       " full left out [if]\n"
	       "2\n"
	       "8\n");
	expect("dtss ls --state skipped --name full --columns state,end\n"
	       "dtss ls --name stats --columns state,end\n"
	       "dtss show 3 '3[1]' | grep '^item\\|^array .*items' | tr -s ' '\n"
	       "dtss wait --name full && dtss wait --name stats; echo $?",
	       "skipped\tleft out\n"
	       "failed\texit 3 (allowed)\n"
	       "array 2 items\n"
	       "item $(c)\n"
	       "0\n");
	expect("rm log checks; touch sunday; dtss rerun w-k --wait; echo $?; cat log", "w-k\n"
										       "0\n"
										       "a b\n"
										       "$(c)\n"
										       "full\n"
										       "publish\n");
}
END_TEST

START_TEST(conditions_are_scripts)
{
	cluster_write(&c, "w",
		      "set: {v: \"it's; touch pasted\"}\n"
		      "tasks:\n"
		      "  a: {run: [touch, ran-a], shell: bash -u, if: \"[[ $v == 'it'* ]]\"}\n"
		      "  b: {run: touch ran-b, if: \"#!/bin/bash\\n[[ -z $v ]]\"}\n"
		      "  c: {run: touch ran-c, if: yes}\n"
		      "  d: {run: touch ran-d, if: false}\n"
		      "  e: {run: touch ran-e, if: '! false'}\n"
		      "finally: {run: touch ran-f, if: test $DTSS_GROUP_OUTCOME = succeeded}\n");
	expect("dtss submit -f w --key k --wait 2>err >/dev/null; echo $?\n"
	       "echo ran-* paste*",
	       "0\n"
	       "ran-a ran-c ran-e ran-f paste*\n");
}
END_TEST

START_TEST(an_unused_fallback_does_not_skip_the_join)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  a: 'true'\n"
		      "  b: {run: touch ran-b, after: notok:a}\n"
		      "  c: {run: touch ran-c, after: b}\n"
		      "  d: {run: touch ran-d, join: [a, c]}\n"
		      "  e: {run: touch ran-e, after: notok:a}\n");
	expect("dtss submit -f w --key k --wait 2>err >/dev/null; echo $?\n"
	       "echo ran-*; dtss graph w | grep -o '[a-z]*:a$'",
	       "0\n"
	       "ran-d\n"
	       "else:a\n"
	       "notok:a\n");
}
END_TEST

START_TEST(items_are_followed_and_retried)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  list: {run: printf 'x\\ny\\nz\\n' >\"$DTSS_RESULT\", await: go}\n"
		      "  a: {run: echo $DTSS_ITEM; test -e $DTSS_ITEM, for_each: list}\n"
		      "  b: {run: echo $DTSS_ITEM >>log, for_each: list, after: each:a}\n");
	expect("touch x; dtss submit -f w --key k; dtss show 2 | grep -c 'items not known yet'\n"
	       "dtss logs -f 2 >out & dtss signal go >/dev/null; wait\n"
	       "dtss wait --group w-k; echo $?; grep -c '[xyz]$' out; cat log",
	       "w-k\n"
	       "1\n"
	       "1\n"
	       "3\n"
	       "x\n");
	expect("touch y; dtss retry --array 2 >/dev/null; dtss wait '2[1]'; echo $?\n"
	       "dtss wait --group w-k; echo $?; dtss logs '2[1]' ",
	       "0\n"
	       "1\n"
	       "y\n");
	expect("touch z; dtss retry --group w-k >/dev/null; dtss wait --group w-k; echo $?; sort log", "0\n"
												       "x\n"
												       "y\n"
												       "z\n");
}
END_TEST

START_TEST(a_retry_evaluates_the_condition_of_finally_again)
{
	cluster_write(
		&c, "w",
		"tasks: {a: test -e fixed}\nfinally: {run: touch ran, if: test $DTSS_GROUP_OUTCOME = succeeded}\n");
	expect("dtss submit -f w --key k --wait; echo ra[n]; touch fixed; dtss retry --group w-k; echo $?\n"
	       "dtss wait --group w-k; echo ra[n]",
	       "w-k\nra[n]\n2 tasks submitted again\n0\nran\n");
}
END_TEST

START_TEST(a_schedule_keeps_the_keys)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  fx: {after_run: {schedule: fx, give_up: 1ms}, allow_failure: true}\n"
		      "  list: {until: echo x >\"$DTSS_RESULT\", after: fx, if: test -n \"$DTSS_SLOT\"}\n"
		      "  a: {run: echo item $DTSS_ITEM, for_each: list}\n");
	expect("echo 'tasks: {a: x}' >fx; for f in fx w; do dtss schedule add --on-signal never -f $f >/dev/null; done\n"
	       "r=$(dtss schedule fire w); dtss wait --group $r; echo $?; dtss logs --group $r\n"
	       "dtss ls --name fx --columns end",
	       "0\nitem x\ngave up (allowed)\n");
}
END_TEST

START_TEST(an_index_never_gets_the_result_of_another_item)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  list: cp items \"$DTSS_RESULT\"\n"
		      "  a: {for_each: list, run: echo $DTSS_ITEM >$DTSS_RESULT}\n"
		      "  b: {for_each: list, after: each:a, allow: [item_mismatch],\n"
		      "      run: echo $DTSS_ITEM $(cat $DTSS_RESULTS/a) >>pairs}\n");
	expect("{ echo old >items; dtss submit -f w --key k --wait; echo new >items\n"
	       "for id in 1 10003; do dtss retry $id; dtss wait w-k; done; } >/dev/null 2>&1; cat pairs",
	       "old old\n"
	       "new\n");
}
END_TEST

START_TEST(no_items_and_too_many_are_explained)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  list: cp items \"$DTSS_RESULT\"\n"
		      "  a: {run: touch ran, for_each: list}\n");
	expect("seq 10001 >items; dtss submit -f w --key k --wait 2>err >/dev/null; echo $?\n"
	       "{ cat err; dtss show 2; dtss why 2; } | grep -c 'more than 10000 items; fix the source.*--task$'",
	       "1\n"
	       "3\n");
	expect(": >items; dtss rerun w-k --wait; echo $?; dtss graph w-k | grep -c 'succeeded no items'\n"
	       "dtss submit --after items:1 --max-active 2 --dry-run true | grep -c items:1; echo ra[n]",
	       "w-k\n"
	       "0\n"
	       "1\n"
	       "1\n"
	       "ra[n]\n");
}
END_TEST

START_TEST(run_follows_overwritten_attempts)
{
	expect("dtss run --if false echo no 2>&1; echo $?", "dtss: task 1: left out by a condition\n"
							    "0\n");
	expect("echo input | dtss run --if true cat; dtss run --if 'echo first' echo second", "input\nsecond\n");
	ck_assert_ptr_null(strstr(run.err, "retrying"));
	expect("dtss run --check-every 50ms sh -c 'echo >>n; test $(wc -l <n) = 3 && echo done'", "done\n");
	expect("dtss run --allow-failure sh -c 'exit 3'; echo $?", "3\n");
	expect("dtss run --check-every 1ms --give-up 20ms false 2>err; echo $?; tail -n 1 err",
	       "125\n"
	       "dtss: task 6: gave up waiting\n");
}
END_TEST

START_TEST(a_waiting_sensor_shows_its_last_check)
{
	cluster_write(&c, "w", "tasks: {a: {until: echo no file >&2; false, every: 1h}}\n");
	expect("dtss submit -f w --key k; until dtss why 1 | grep -q checked; do sleep 0.02; done\n"
	       "{ dtss why 1; dtss show 1 | grep ^last_check; dtss graph w-k; dtss ls --columns reason\n"
	       "dtss logs 1 2>&1; } | grep -c 'no file' ",
	       "w-k\n"
	       "5\n");
}
END_TEST

START_TEST(a_retry_says_how_to_repeat_the_dependents)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  a b: {run: test -e ok, allow_failure: true}\n"
		      "  c: {run: echo c >>log, after: a b}\n"
		      "  list: test -e ok && echo x >\"$DTSS_RESULT\"\n"
		      "  load: {run: echo $DTSS_ITEM, for_each: list}\n");
	expect("dtss submit -f w --key k --wait; dtss retry 1 2>&1 | grep -o 'dtss rerun.*'",
	       "w-k\n"
	       "dtss rerun w-k --failed\n");
	expect("dtss wait --group w-k; touch ok; dtss retry --group w-k 2>&1 | grep -o 'dtss rerun.*' | tee hint",
	       "dtss rerun w-k --failed\n");
	expect("dtss wait --group w-k; dtss retry $(dtss ls --name list --state succeeded --columns id) 2>&1 | grep -o 'dtss rerun.*'",
	       "dtss rerun w-k --failed\n");
	expect("dtss wait --group w-k; sh hint; dtss wait --group w-k; cat log", "w-k\n"
										 "c\n"
										 "c\n");
}
END_TEST

START_TEST(marking_a_source_warns)
{
	cluster_write(&c, "w",
		      "tasks: {list: 'false', other: 'false', load: {run: x, for_each: list, after: other}}\n");
	expect("dtss submit -f w --key k --wait\n"
	       "for id in 1 2; do dtss mark $id succeeded 2>&1 | grep -c 'load gets no items.*--task list$'; done",
	       "w-k\n"
	       "1\n"
	       "0\n");
}
END_TEST

START_TEST(a_mark_waits_for_the_running_check)
{
	cluster_write(&c, "w",
		      "tasks: {a: {until: touch began; until test -s err; do sleep 0.02; done; false, every: 1h}}\n");
	expect("dtss submit -f w --key k; until test -e began; do sleep 0.02; done\n"
	       "dtss mark 1 succeeded 2>err; echo $?; grep -c 'waiting up to' err; dtss mark 1 succeeded; echo $?",
	       "w-k\n"
	       "2\n"
	       "0\n"
	       "1\n"
	       "1\n");
}
END_TEST

START_TEST(a_queued_run_waits_for_another_run)
{
	cluster_write(&c, "w", "tasks: {a: {until: 'false', every: 1h}}\n");
	expect("{ dtss schedule add --on-signal never --overlap skip -f w; dtss schedule fire w; } >/dev/null\n"
	       "dtss ls --group $(dtss schedule fire w) --columns waits",
	       "another run\n");
}
END_TEST

START_TEST(a_rehearsal_follows_the_control_flow)
{
	cluster_write(
		&c, "w",
		"tasks:\n"
		"  fx: {after_run: fx}\n"
		"  list: {until: test -e seen && echo x >\"$DTSS_RESULT\" || ! touch seen, every: 1h, after: fx}\n"
		"  a: {run: touch $DTSS_ITEM, for_each: list}\n"
		"  b: {run: echo >>log, if: test -e x, after: a}\n"
		"  c: {run: echo >>log, if: false}\n"
		"  d: {run: exit 1, allow_failure: true, join: [b, c]}\n");
	expect("mkdir d; cd d; dtss rehearse -f ../w --check 'test $(wc -l <log) = 1' ",
	       "b, killed after it finished but before that was recorded: the check exited with status 1\n"
	       "11 runs, 1 problem found\n");
	ck_assert(strstr(run.err, "assuming that it has succeeded") && strstr(run.err, "task c is left out"));
	cluster_write(&c, "w", "tasks: {a: {until: echo >>\"$CHECKS\"; false}}\n");
	expect("cd d; CHECKS=$PWD/../n dtss rehearse -f ../w; echo $?; test $(wc -l <../n) -le 100; echo $?", "1\n"
													      "0\n");
}
END_TEST

START_TEST(a_rehearsal_never_passes_the_result_of_another_item)
{
	cluster_write(&c, "w",
		      "tasks:\n"
		      "  first: seq 2 >$DTSS_RESULT\n"
		      "  second: seq 1 2 3 >$DTSS_RESULT\n"
		      "  a: {for_each: first, run: echo $DTSS_ITEM >$DTSS_RESULT}\n"
		      "  b: {for_each: second, after: each:a, allow: [item_mismatch],\n"
		      "      run: echo $DTSS_ITEM $(cat $DTSS_RESULTS/a) >>$PAIRS}\n");
	expect("mkdir d; cd d; PAIRS=$PWD/../pairs dtss rehearse -f ../w >/dev/null; echo $?; sort -u ../pairs", "0\n"
														 "1 1\n"
														 "3\n");
	expect("PAIRS=real dtss submit -f w --wait >/dev/null 2>&1; sort real", "1 1\n"
										"3\n");
}
END_TEST

START_TEST(mistakes_are_reported_with_their_line)
{
	static const char *const cases[][2] = {
		{ "until: x, run: y", "until takes the place of run" },
		{ "run: x, every: 1m", "every is the pause" },
		{ "run: x, give-up: 1m", "give_up: expected a sensor" },
		{ "run: x, for_each: a, array: 1-2", "for_each cannot be combined" },
		{ "run: x, for_each: a, if: x", "if: expected no condition on an array" },
		{ "run: x, for_each: many", "for_each: expected no array as the source of items, found many" },
		{ "run: x, for_each: [p, q]", "for fixed items" },
		{ "run: x, for_each: 7", "for_each: this file has no task" },
		{ "run: x, after: started:a", "command starts" },
		{ "run: x, after: except:a", "leads to a join, found a" },
		{ "run: x, if: ", "if is empty" },
		{ "run: x, join: []", "join is empty" },
		{ "run: x, if: x, unless: y", "unless: expected either if or unless" },
		{ "run: x, if: '${{ a.b > 1 }}'", "not an expression" },
		{ "run: x, if: '{{tasks.a.status}} == x'", "not an expression" },
		{ "run: x, if: always()", "not an expression" },
		{ "run: x, run_if: x", "use \"if:\"" },
		{ "until: x, soft_fail: true", "if: test -e" },
		{ "run: x, depends_on_past: true", "offset: -1d" },
		{ "run: x, after: each:many", "or remove each:" },
		{ "run: x, withItems: x", "use \"for_each:\"" },
		{ "after_run: {match: day}", "missing \"schedule:\"" },
		{ "after_run: {schedule: s, offset: -1}", "an offset such as" },
		{ "after_run: s, if: x", "need a command" },
	};
	char text[256];

	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		(void)snprintf(
			text, sizeof text,
			"tasks:\n t: {%s}\n a: {run: x, if: x}\n many: {run: x, array: 1-2}\n j: {run: x, join: t}\n",
			cases[i][0]);
		cluster_write(&c, "w", text);
		cli_shell(&c, &run, "dtss graph w");
		ck_assert_msg(run.status == 1 && strstr(run.err, "w:2: ") && strstr(run.err, cases[i][1]), "%s: %s",
			      cases[i][0], run.err);
	}
	cluster_write(&c, "w",
		      "tasks: {a: x}\n"
		      "finally: {run: x, join: a}\n");
	expect("dtss graph w 2>&1 | cut -d, -f1", "dtss: w:2: finally cannot have join\n");
}
END_TEST

START_TEST(keys_become_members_and_names_stay_names)
{
	cluster_write(&c, "w",
		      "image: i\n"
		      "tasks: {a: {after_run: {schedule: fx, match: time, offset: -1d, give_up: 1s}}}\n");
	expect("dtss submit -f w --dry-run | grep -v directory", "a\n"
								 "  command: (none)\n"
								 "  after_run: fx\n"
								 "  after_run_same_time: true\n"
								 "  after_run_offset_ms: -86400000\n"
								 "  give_up_ms: 1000\n");
	cluster_write(
		&c, "w",
		"tasks: {x: x, join: x, else: x, \"items:x\": x, t: {run: x, after: [join, notok:else, \"items:x\"]}}\n");
	expect("dtss submit -f w --dry-run --json | grep -o '\"after\":[^]]*' ",
	       "\"after\":[\"join\",{\"task\":\"else\",\"when\":\"notok\"},{\"task\":\"items:x\",\"when\":\"ok\"}\n");
}
END_TEST

Suite *suite_story_cli_flow(void)
{
	Suite *s = suite_create("story/cli_flow");
	TCase *tcase = tcase_create("cli_flow");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_pipeline_takes_one_branch_and_succeeds);
	tcase_add_test(tcase, conditions_are_scripts);
	tcase_add_test(tcase, an_unused_fallback_does_not_skip_the_join);
	tcase_add_test(tcase, items_are_followed_and_retried);
	tcase_add_test(tcase, a_retry_evaluates_the_condition_of_finally_again);
	tcase_add_test(tcase, a_schedule_keeps_the_keys);
	tcase_add_test(tcase, no_items_and_too_many_are_explained);
	tcase_add_test(tcase, run_follows_overwritten_attempts);
	tcase_add_test(tcase, a_waiting_sensor_shows_its_last_check);
	tcase_add_test(tcase, a_retry_says_how_to_repeat_the_dependents);
	tcase_add_test(tcase, marking_a_source_warns);
	tcase_add_test(tcase, an_index_never_gets_the_result_of_another_item);
	tcase_add_test(tcase, a_mark_waits_for_the_running_check);
	tcase_add_test(tcase, a_queued_run_waits_for_another_run);
	tcase_add_test(tcase, a_rehearsal_follows_the_control_flow);
	tcase_add_test(tcase, a_rehearsal_never_passes_the_result_of_another_item);
	tcase_add_test(tcase, mistakes_are_reported_with_their_line);
	tcase_add_test(tcase, keys_become_members_and_names_stay_names);
	suite_add_tcase(s, tcase);
	return s;
}
