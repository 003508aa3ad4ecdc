/* SPDX-License-Identifier: MIT */
/* S31: what a task has done is not done again. */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/dtssd.h"
#include "support/fixture/cli.h"

Suite *suite_story_steps(void);

/* As sh -c of a task, with dtss on its path; DIR is the cluster's directory, in which everything is written. */
static void task(const char *options, const char *script)
{
	char line[2048];

	snprintf(line, sizeof line,
		 "cat >job <<'END'\n%s\nEND\ndtss run -n %s --env PATH=\"$PATH\" --env DIR=\"$PWD\" -- sh job", script,
		 options);
	cli_shell(&c, &run, line);
}

static void has(const char *file, const char *text)
{
	char path[128], *seen;

	cluster_path(&c, file, path);
	seen = file_text(path);
	ck_assert_str_eq(seen, text);
	free(seen);
}

/* Twenty steps, the task killed in the seventeenth: four are left. */
START_TEST(no_step_is_done_twice)
{
	char expected[256] = "";

	task("--retries 1", "n=0; export GROUP=$$\n"
			    "while [ $((n += 1)) -le 20 ]; do\n"
			    "	dtss step s$n -- sh -c \"echo \\$DTSS_ATTEMPT.$n >>$DIR/done; "
			    "[ \\$DTSS_ATTEMPT.$n != 1.17 ] || kill -9 -\\$GROUP\"\n"
			    "done");
	ck_assert_int_eq(run.status, 0);
	for (int n = 1; n <= 21; n++)
		sprintf(expected + strlen(expected), "%d.%d\n", 1 + (n > 17), n - (n > 17));
	has("done", expected);
}
END_TEST

START_TEST(a_value_comes_again)
{
	task("--retries 1", "a=$(dtss step --keep time -- sh -c 'echo $DTSS_ATTEMPT; echo x >>$DIR/ran')\n"
			    "b=$(dtss step --keep time -- echo other)\n"
			    "echo $a $b\n"
			    "test $DTSS_ATTEMPT = 2");
	ck_assert_int_eq(run.status, 0);
	ck_assert_str_eq(run.out, "1 other\n");
	has("ran", "x\n");
	task("",
	     "dtss step --keep big -- head -c 4097 /dev/zero | wc -c; dtss step --keep full -- head -c 4096 /dev/zero | wc -c");
	ck_assert_str_eq(run.out, "4097\n4096\n");
	ck_assert_ptr_nonnull(strstr(run.err, "exceeds the --keep limit of 4096 bytes"));
}
END_TEST

START_TEST(what_fails_is_done_again)
{
	task("", "dtss step a -- sh -c 'exit 7'; echo $?\n"
		 "dtss step a -- sh -c 'kill -9 $$'; echo $?\n"
		 "dtss step a -- no-such-program; echo $?\n"
		 "dtss step a -- echo now\n"
		 "dtss step a -- echo '#2'\n");
	ck_assert_str_eq(run.out, "7\n137\n127\nnow\n#2\n");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(a_retry_goes_on_where_it_ended)
{
	task("",
	     "dtss step a -- sh -c 'echo a >>$DIR/done'; test -e $DIR/now && dtss step b -- sh -c 'echo b >>$DIR/done'");
	ck_assert_int_eq(run.status, 1);
	cli_shell(&c, &run, ": >now; dtss retry 1 && dtss wait 2");
	ck_assert_int_eq(run.status, 0);
	has("done", "a\nb\n");
}
END_TEST

START_TEST(it_waits_for_a_scheduler_that_is_away)
{
	char go[128];

	cluster_path(&c, "go", go);
	cli_shell_start(
		&c, &run,
		"dtss run -n --env PATH=\"$PATH\" --env DIR=\"$PWD\" -- sh -c 'echo begun; until [ -e $DIR/go ]; do sleep "
		"0.01; done; dtss step --keep a -- echo 1; echo over'");
	cli_says(&run, 0, "begun\n");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	cli_shell_aside(&c, ": >go");
	cluster_scheduler_start(&c);
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "begun\n1\nover\n");
}
END_TEST

/* The second attempt finds the scheduler, and its own timeout is real. */
START_TEST(a_timeout_that_an_outage_has_caused_uses_no_retry)
{
	json_t *task;

	cli_shell(&c, &run,
		  "dtss submit --timeout 3s --env PATH=\"$PATH\" -- sh -c 'trap \": >stopped; exit 1\" TERM; "
		  "until [ -e go ]; do sleep 0.01; done; dtss step a -- true & sleep 600 & wait'");
	json_decref(cluster_until(&c, 1, "running"));
	cluster_scheduler_kill(&c);
	cli_shell_aside(&c, ": >go");
	cluster_file_appears(&c, "stopped");
	cluster_scheduler_start(&c);
	task = cluster_until(&c, 1, "failed");
	ck_assert_str_eq(cluster_text(json_array_get(json_object_get(task, "attempts"), 0), "cause"), "released");
	ck_assert_str_eq(cluster_text(json_array_get(json_object_get(task, "attempts"), 1), "cause"), "timeout");
	json_decref(task);
}
END_TEST

/* Scripts are tried by hand first. */
START_TEST(outside_of_a_task_it_only_runs)
{
	cli_shell(&c, &run, "dtss step a -- sh -c 'echo ran; exit 3'");
	ck_assert_str_eq(run.out, "ran\n");
	ck_assert_str_eq(run.err,
			 "dtss: warning: not running inside a task, so step a will run but will not be recorded\n");
	ck_assert_int_eq(run.status, 3);
	cli_shell(&c, &run, "dtss step 'a#1' -- true");
	ck_assert_ptr_nonnull(strstr(run.err, "invalid step name"));
	ck_assert_int_eq(run.status, 125);
}
END_TEST

START_TEST(steps_may_run_side_by_side)
{
	task("--retries 1", "for n in 1 2 3 4 5 6 7 8; do dtss step p -- sh -c 'echo x >>$DIR/done' & done; wait\n"
			    "test $DTSS_ATTEMPT = 2");
	ck_assert_int_eq(run.status, 0);
	has("done", "x\nx\nx\nx\nx\nx\nx\nx\n");
}
END_TEST

/* The script ignores the step's error. The first 80 KiB of records show that late steps are checked too. */
START_TEST(a_step_with_another_command_fails_its_task)
{
	task("--retries 1", "for n in $(seq 20); do dtss step --keep big -- head -c 4096 /dev/zero >/dev/null; done\n"
			    "for name in ann bob; do\n"
			    "	grep -qs $name $DIR/paid && continue\n"
			    "	[ $name$DTSS_ATTEMPT != bob1 ] || exit 1\n"
			    "	dtss step pay -- sh -c \"echo $name >>$DIR/paid\" || echo $?\n"
			    "done");
	ck_assert_int_eq(run.status, 73);
	ck_assert_str_eq(run.out, "125\n");
	ck_assert_ptr_nonnull(strstr(run.err, "put the item into the step's name"));
	has("paid", "ann\n");
}
END_TEST

START_TEST(the_order_of_a_loop_and_the_attempts_own_paths_may_change)
{
	task("--retries 1", "exec >>$DIR/greeted; set -e; names='a b'; [ $DTSS_ATTEMPT = 1 ] || names='b a c'\n"
			    "for name in $names; do dtss step --keep greet -- echo $name; done\n"
			    "dtss step own -- true $DTSS_RESULT --in=$DTSS_RESULTS/1\n"
			    "test $DTSS_ATTEMPT = 2");
	ck_assert_int_eq(run.status, 0);
	has("greeted", "a\nb\nb\na\nc\n");
}
END_TEST

Suite *suite_story_steps(void)
{
	Suite *suite = suite_create("story/steps");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup_short_grace, cli_teardown);
	tcase_add_test(tcase, no_step_is_done_twice);
	tcase_add_test(tcase, a_value_comes_again);
	tcase_add_test(tcase, what_fails_is_done_again);
	tcase_add_test(tcase, a_retry_goes_on_where_it_ended);
	tcase_add_test(tcase, it_waits_for_a_scheduler_that_is_away);
	tcase_add_test(tcase, a_timeout_that_an_outage_has_caused_uses_no_retry);
	tcase_add_test(tcase, outside_of_a_task_it_only_runs);
	tcase_add_test(tcase, steps_may_run_side_by_side);
	tcase_add_test(tcase, a_step_with_another_command_fails_its_task);
	tcase_add_test(tcase, the_order_of_a_loop_and_the_attempts_own_paths_may_change);
	suite_add_tcase(suite, tcase);
	return suite;
}
