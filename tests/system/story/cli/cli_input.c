/* SPDX-License-Identifier: MIT */
/* What dtss run is given to read, its command reads. */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_input(void);

START_TEST(what_is_piped_in_is_read)
{
	prints("echo hi | dtss run -- cat", "hi\n");
	prints("printf 'a\\0b' | dtss run -- od -An -tx1", " 61 00 62\n");
	prints("dtss run -- cat </dev/null", "");
	prints(": | dtss run -- cat", "");
	prints("head -c 3000000 /dev/urandom >data; cksum <data >here; dtss run -- cksum <data | cmp - here", "");
}
END_TEST

/* "while read" is how people go through a list; a command that reads would take the rest of it. */
START_TEST(a_loop_keeps_its_list)
{
	prints("printf '1\\n2\\n3\\n' | while read -r n; do dtss run -n -- echo \"$n\"; done", "1\n2\n3\n");
	prints("echo 1 | dtss run --no-input -- cat", "");
}
END_TEST

START_TEST(a_command_does_not_wait_for_the_end_of_its_input)
{
	char go[128];

	cluster_path(&c, "go", go);
	cli_shell_start(&c, &run,
			"(until [ -e go ]; do sleep 0.01; done; echo late) | dtss run -- sh -c 'echo begun; cat'");
	cli_says(&run, 0, "begun\n");
	close(open(go, O_WRONLY | O_CREAT, 0600));
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "begun\nlate\n");
}
END_TEST

START_TEST(a_further_attempt_reads_from_the_beginning)
{
	prints("seq 3 | dtss run --retries 1 -- sh -c 'cat; test $DTSS_ATTEMPT = 2' 2>told", "1\n2\n3\n");
	prints("dtss logs --attempt 1 1", "1\n2\n3\n");
	cli_shell(&c, &run, "seq 3 | dtss run -- sh -c 'cat; false'");
	ck_assert_int_eq(run.status, 1);
	prints("dtss retry 2 | xargs dtss logs --follow", "1\n2\n3\n");
}
END_TEST

START_TEST(a_restart_of_the_scheduler_loses_no_input)
{
	cli_shell_start(&c, &run,
			"(seq 1000; until [ -e go ]; do sleep 0.01; done; seq 1001 2000) | dtss run -- sh -c "
			"'head -n 1000 | tail -n 1; cat | wc -l'");
	cli_says(&run, 0, "1000\n");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	cluster_scheduler_start(&c);
	cli_shell_aside(&c, ": >go");
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "1000\n1000\n");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

/* Half of a file would be worse than none. */
/* The pipe holds 64 KiB, so the writer finishes only if dtss reads from it. Otherwise dtss would poll it in a busy loop. */
START_TEST(input_that_arrives_while_the_scheduler_is_down_is_buffered)
{
	cli_shell_start(&c, &run,
			"(echo; until [ -e reads ]; do sleep 0.01; done; echo on; "
			"until [ -e go ]; do sleep 0.01; done; head -c 65537 /dev/zero; echo written >&2) | "
			"dtss run -- sh -c 'read -r line; touch reads; head -n 1; wc -c'");
	cli_says(&run, 0, "on\n");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	cli_shell_aside(&c, ": >go");
	cli_says(&run, 1, "written\n");
	cluster_scheduler_start(&c);
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "on\n65537\n");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(what_is_too_long_is_refused_and_ends_the_command)
{
	cli_shell(&c, &run, "head -c 16777217 /dev/zero | dtss run -- sh -c 'cat >/dev/null && echo whole'");
	ck_assert_ptr_nonnull(strstr(run.err, "standard input exceeds the limit of 16777216 bytes"));
	ck_assert_str_eq(run.out, "");
	ck_assert_int_eq(run.status, 125);
}
END_TEST

START_TEST(submit_refuses_input_that_it_would_ignore)
{
	static const char *const ignoring[] = {
		"dtss submit --hold -- sh <job.sh",
		"dtss submit --hold -- sh <<END\necho hi\nEND",
		"{ cat job.sh; touch sent; } | { until [ -e sent ]; do sleep 0.01; done; dtss submit --hold -- sh; }",
		"dtss schedule add s --on-signal go -- sh <job.sh",
	};

	prints("printf 'a\\nb\\nc\\n' >job.sh; while read -r n; do dtss submit --hold -- echo $n; done <job.sh",
	       "1\n2\n3\n");
	prints(": >empty; dtss submit --hold -- sh <empty; : | dtss submit --hold -- sh", "4\n5\n");
	prints("dtss submit --hold --lines - <job.sh", "6\n7\n8\n");
	expect("cat job.sh | while read -r n; do dtss submit --hold -- echo $n; done", "9\n10\n11\n");
	for (size_t i = 0; i < sizeof ignoring / sizeof ignoring[0]; i++) {
		cli_shell(&c, &run, ignoring[i]);
		ck_assert_int_eq(run.status, 1);
		ck_assert_str_eq(run.out, "");
		ck_assert_msg(strstr(run.err, "data that the task would not get; use dtss run"), "%s: %s", ignoring[i],
			      run.err);
	}
}
END_TEST

START_TEST(submit_fails_for_input_that_arrives_during_the_wait)
{
	static const char *const writers[] = { "until [ -e started ]; do sleep 0.02; done; seq 3", "seq 3" };
	char script[512];

	for (size_t i = 0; i < sizeof writers / sizeof writers[0]; i++) {
		snprintf(script, sizeof script,
			 "rm -f started written; (%s; touch written) | dtss submit --wait -- "
			 "sh -c \"touch $PWD/started; until [ -e $PWD/written ]; do sleep 0.02; done\"",
			 writers[i]);
		cli_shell(&c, &run, script);
		ck_assert_int_eq(run.status, 1);
		ck_assert_int_eq(cli_count(run.err, "use dtss run to forward it"), 1);
	}
}
END_TEST

START_TEST(an_existing_task_keeps_its_input)
{
	prints("echo one >one; dtss run --key k -- cat <one", "one\n");
	expect("echo two >two; dtss run --key k -- cat <two || echo $?", "one\n125\n");
	ck_assert_int_eq(cli_count(run.err, "task 1, which was submitted with other standard input"), 1);
	prints("dtss run --key none -- echo a; dtss run --key none -- echo a", "a\na\n");

	yields("mkfifo pipe; dtss run --key r -- cat <pipe >first & exec 3>pipe; echo one >&3; "
	       "until [ -s first ]; do sleep 0.02; done; kill -9 $!; cat one two | dtss run --key r -- cat",
	       "one\ntwo\n");
}
END_TEST

Suite *suite_story_cli_input(void)
{
	Suite *suite = suite_create("story/cli_input");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, cli_setup_short_grace, cli_teardown);
	tcase_add_test(tcase, what_is_piped_in_is_read);
	tcase_add_test(tcase, a_loop_keeps_its_list);
	tcase_add_test(tcase, a_command_does_not_wait_for_the_end_of_its_input);
	tcase_add_test(tcase, a_further_attempt_reads_from_the_beginning);
	tcase_add_test(tcase, a_restart_of_the_scheduler_loses_no_input);
	tcase_add_test(tcase, input_that_arrives_while_the_scheduler_is_down_is_buffered);
	tcase_add_test(tcase, what_is_too_long_is_refused_and_ends_the_command);
	tcase_add_test(tcase, submit_refuses_input_that_it_would_ignore);
	tcase_add_test(tcase, submit_fails_for_input_that_arrives_during_the_wait);
	tcase_add_test(tcase, an_existing_task_keeps_its_input);
	suite_add_tcase(suite, tcase);
	return suite;
}
