/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_rehearse(void);

/* In a directory of its own, in which there is nothing else. */
static void rehearse(const char *workflow, const char *options)
{
	char script[2048];

	snprintf(
		script, sizeof script,
		"mkdir -p play tmp && cd play && cat >w.yaml <<'END'\n%sEND\nTMPDIR=$PWD/../tmp dtss rehearse -f w.yaml %s; "
		"status=$?; ls; ls ../tmp; exit $status",
		workflow, options);
	cli_shell(&c, &run, script);
}

/* Two hours and some backoffs pass, and nobody waits for them. */
START_TEST(each_part_is_killed_and_what_it_did_twice_is_named)
{
	rehearse("retries: 2\n"
		 "tasks:\n"
		 "  count: seq 3 >$DTSS_RESULT\n"
		 "  pay:\n"
		 "    after: count\n"
		 "    in: 2h\n"
		 "    run: |\n"
		 "      set -e\n"
		 "      dtss step charge -- sh -c 'echo charged >>ledger'\n"
		 "      dtss step mail -- sh -c 'echo mail >mail.new; mv mail.new mail'\n"
		 "      test $(wc -l <$DTSS_RESULTS/count) = 3\n"
		 "  flaky: {run: test $DTSS_ATTEMPT -gt 1, after: pay}\n"
		 "finally: rm -f mail\n",
		 "--check 'test $(wc -l <ledger) = 1'");
	ck_assert_msg(
		strstr(run.out,
		       "pay, step charge, killed after it finished but before that was recorded: the check exited with status 1\n") !=
			NULL,
		"%s%s", run.out, run.err);
	ck_assert_ptr_null(strstr(run.out, "mail,"));
	ck_assert_ptr_null(strstr(run.out, "finally,"));
	ck_assert_ptr_nonnull(strstr(run.out, "13 runs, 1 problem found"));
	ck_assert_ptr_nonnull(strstr(run.out, " found\nw.yaml\n")); /* and nothing is left behind */
	ck_assert_int_eq(run.status, 1);
}
END_TEST

START_TEST(what_does_no_harm_twice_is_fine)
{
	rehearse("tasks:\n  a: echo a >a\n  b: {run: cat a >b, after: a}\n", "--check 'cmp a b'");
	ck_assert_str_eq(run.out, "5 runs, 0 problems found\nw.yaml\n");
	ck_assert_int_eq(run.status, 0);
	rehearse("tasks:\n  a: echo oh no >&2\n", "--check false");
	ck_assert_str_eq(run.err,
			 "dtss: the check exited with status 1 in the first run, in which nothing was killed\noh no\n");
	ck_assert_int_eq(run.status, 1);
}
END_TEST

START_TEST(signals_and_resources_keep_their_order)
{
	rehearse("tasks:\n"
		 "  late: {run: cp b c, await: approved, after: 1, tag: gpu}\n"
		 "  hears: {run: cp a b, await: ready}\n"
		 "  sends: echo a >a && dtss signal ready\n",
		 "--check 'cmp a c'");
	ck_assert_str_eq(run.err, "dtss: task late requires tag gpu; running it on this machine anyway\n");
	ck_assert_str_eq(run.out, "7 runs, 0 problems found\nw.yaml\n");
	rehearse("resources: {gpu: 1}\ntasks:\n  a: flock -n gpu sleep 0.03\n  b: flock -n gpu sleep 0.03\n", "");
	ck_assert_str_eq(run.err, "");
	rehearse("tasks:\n  a: exit 1\n", "");
	ck_assert_ptr_nonnull(strstr(run.err, "task a fails even when nothing is killed"));
}
END_TEST

/* The children inherit a lock. A large one is slow to die, and timeout(1) makes a process group of its own. */
START_TEST(children_have_ended_before_the_next_attempt)
{
	static const char *const children[] = { "dd if=/dev/zero bs=64M count=1", "timeout 20 yes" };
	char workflow[512];

	for (size_t i = 0; i < sizeof children / sizeof children[0]; i++) {
		snprintf(workflow, sizeof workflow,
			 "allow: [killed_processes]\n"
			 "tasks:\n"
			 "  a: |\n"
			 "    set -e; exec 9>lock; flock -n 9; mkfifo $$\n"
			 "    %s 1<>$$ &\n"
			 "    head -c 1 $$\n",
			 children[i]);
		rehearse(workflow, "--check 'flock -n lock true'");
		ck_assert_msg(strcmp(run.out, "3 runs, 0 problems found\nw.yaml\n") == 0, "%s: %s%s", children[i],
			      run.out, run.err);
		ck_assert_str_eq(run.err, "");
	}
}
END_TEST

START_TEST(each_index_of_an_array_has_its_own_steps)
{
	rehearse("tasks:\n  a:\n    array: 1-2%1\n    run: dtss step make -- touch $DTSS_ARRAY_INDEX\n",
		 "--check 'cmp 1 2'");
	ck_assert_str_eq(run.out, "5 runs, 0 problems found\nw.yaml\n");
}
END_TEST

START_TEST(a_skipped_step_must_have_the_same_command)
{
	rehearse("tasks:\n  a: dtss step pay -- true $DTSS_ATTEMPT; true\n", "--check true");
	ck_assert_msg(strstr(run.out, " 1 problem found") != NULL, "%s%s", run.out, run.err);
	rehearse("tasks:\n  a: dtss step pay -- true $DTSS_RESULT\n", "--check true");
	ck_assert_msg(strstr(run.out, " 0 problems found") != NULL, "%s%s", run.out, run.err);
}
END_TEST

Suite *suite_story_cli_rehearse(void)
{
	Suite *s = suite_create("story/cli_rehearse");
	TCase *tcase = tcase_create("rehearse");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup_without_agent, cli_teardown);
	tcase_add_test(tcase, each_part_is_killed_and_what_it_did_twice_is_named);
	tcase_add_test(tcase, what_does_no_harm_twice_is_fine);
	tcase_add_test(tcase, signals_and_resources_keep_their_order);
	tcase_add_test(tcase, children_have_ended_before_the_next_attempt);
	tcase_add_test(tcase, each_index_of_an_array_has_its_own_steps);
	tcase_add_test(tcase, a_skipped_step_must_have_the_same_command);
	suite_add_tcase(s, tcase);
	return s;
}
