/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/cli.h"
#include "support/nobody.h"

Suite *suite_story_cli_run(void);

static void open_with_agent(void)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--tags", "gpu,x", "--grace", "1", NULL);
	cluster_agent_online(&c, "one");
}

static void touch(const char *name)
{
	char path[128];

	cluster_path(&c, name, path);
	close(open(path, O_WRONLY | O_CREAT, 0600));
}

START_TEST(output_and_status_are_those_of_the_command)
{
	open_with_agent();
	cli(&c, &run, "run", "--tag", "x", "--", "sh", "-c", "echo hi; echo oops >&2; exit 7", NULL);
	ck_assert_str_eq(run.out, "hi\n");
	ck_assert_str_eq(run.err, "oops\n");
	ck_assert_int_eq(run.status, 7);
	cli(&c, &run, "run", "--env", "A=1", "--env", "B=x y", "sh", "-c", "printf '%s' \"$A $B\"", NULL);
	ck_assert_str_eq(run.out, "1 x y");
	ck_assert_str_eq(run.err, "");
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "run", "sh", "-c", "kill -9 $$", NULL);
	ck_assert_int_eq(run.status, 128 + 9);
	cli(&c, &run, "run", "--timeout", "200ms", c.probe, "sleep", "30", NULL);
	ck_assert_int_eq(run.status, 128 + 15);
	ck_assert_ptr_nonnull(strstr(run.err, "timed out"));
}
END_TEST

/* Those too that dtss and shells have a meaning for: what dtss itself could not do is told on stderr. */
START_TEST(every_status_comes_as_it_is)
{
	static const char *const statuses[] = { "1",   "2",   "3",   "64",  "124", "125",
						"126", "127", "128", "130", "254", "255" };

	open_with_agent();
	for (size_t i = 0; i < sizeof statuses / sizeof statuses[0]; i++) {
		cli(&c, &run, "run", c.probe, "exit", statuses[i], NULL);
		ck_assert_int_eq(run.status, atoi(statuses[i]));
		ck_assert_str_eq(run.err, "");
	}
}
END_TEST

START_TEST(what_cannot_be_run_has_the_status_that_a_shell_gives)
{
	char url[NOBODY_URL_MAX];
	int refusing;

	open_with_agent();
	cli(&c, &run, "run", "no-such-program", NULL);
	ck_assert_int_eq(run.status, 127);
	ck_assert_ptr_nonnull(strstr(run.err, "no-such-program"));
	ck_assert_ptr_null(strstr(run.err, "sh -c"));
	cli(&c, &run, "run", "--allow", "shell_syntax", "echo hello world", NULL);
	ck_assert_int_eq(run.status, 127);
	ck_assert_str_eq(run.err, "dtss: task 2: cannot run \"echo hello world\": No such file or directory (no "
				  "shell is used; run a command line with sh -c)\n");
	cli(&c, &run, "run", "/etc/passwd", NULL);
	ck_assert_int_eq(run.status, 126);
	cli(&c, &run, "run", "--timeout", "soon", "true", NULL);
	ck_assert_int_eq(run.status, 125);
	ck_assert_ptr_nonnull(strstr(run.err, "--timeout: expected a duration"));
	cli(&c, &run, "run", NULL);
	ck_assert_int_eq(run.status, 125);
	cli(&c, &run, "run", "--tag", "", "true", NULL);
	ck_assert_int_eq(run.status, 125);
	ck_assert_ptr_nonnull(strstr(run.err, "--tag: "));
	cli(&c, &run, "run", "--after", "4711", "true", NULL);
	ck_assert_int_eq(run.status, 125);
	ck_assert_ptr_nonnull(strstr(run.err, "after"));
	refusing = nobody_open(url);
	cli(&c, &run, "--url", url, "run", "true", NULL);
	close(refusing);
	ck_assert_int_eq(run.status, 125);
	ck_assert_int_eq(cli_count(run.err, "\n"), 1);
	ck_assert_ptr_nonnull(strstr(run.err, "start dtssd there, or change --url or DTSS_URL"));
}
END_TEST

START_TEST(while_it_waits_it_says_why_once)
{
	json_t *task;

	open_with_agent();
	cli_start(&c, &run, "run", "--tag", "gpuu", "true", NULL);
	cli_says(&run, 1, "waiting: no worker has tag \"gpuu\" (did you mean \"gpu\"?)\n");
	ck_assert_int_eq(kill(run.pid, SIGINT), 0);
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 128 + SIGINT);
	ck_assert_int_eq(cli_count(run.err, "waiting:"), 1);
	ck_assert_str_eq(run.out, "");
	task = cluster_until(&c, 1, "cancelled");
	json_decref(task);
}
END_TEST

START_TEST(output_comes_while_the_command_runs)
{
	char path[128];

	open_with_agent();
	cluster_path(&c, "go", path);
	cli_start(&c, &run, "run", c.probe, "print", "first", "err", "second", "wait", path, "print", "third", NULL);
	cli_says(&run, 0, "first\n");
	cli_says(&run, 1, "second\n");
	touch("go");
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "first\nthird\n");
	ck_assert_str_eq(run.err, "second\n");
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "run", c.probe, "write", "3000000", NULL);
	ck_assert_uint_eq(run.out_len, 3000000);
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(a_signal_cancels_and_a_second_one_leaves)
{
	open_with_agent();
	cli_start(&c, &run, "run", c.probe, "print", "on", "sleep", "600", NULL);
	cli_says(&run, 0, "on\n");
	ck_assert_int_eq(kill(run.pid, SIGINT), 0);
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 128 + SIGINT);
	json_decref(cluster_until(&c, 1, "cancelled"));
	cluster_no_strays(&c);
	cli_start(&c, &run, "run", "--tag", "nobody", "true", NULL);
	cli_says(&run, 1, "waiting:");
	cluster_scheduler_kill(&c); /* so the first one cannot be followed */
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	ck_assert_int_eq(kill(run.pid, SIGTERM), 0);
	ck_assert_int_eq(kill(run.pid, SIGINT), 0);
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 128 + SIGINT);
}
END_TEST

/* As SIGPIPE ends a command whose output nobody wants. */
START_TEST(it_ends_when_nobody_reads)
{
	int ends[2];

	open_with_agent();
	ck_assert_int_eq(pipe2(ends, O_CLOEXEC), 0);
	cli_start_to(&c, &run, ends[1],
		     (char *const[]){ (char *)"dtss", (char *)"run", (char *)"--", c.probe, (char *)"print",
				      (char *)"on", (char *)"sleep", (char *)"600", NULL });
	close(ends[1]);
	close(ends[0]);
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 128 + SIGPIPE); /* as the command itself would here */
	json_decref(cluster_until(&c, 1, "cancelled"));
}
END_TEST

START_TEST(it_survives_the_scheduler_without_losing_or_repeating_a_byte)
{
	static const char *const rounds[] = { "go1", "go2" };
	char go1[128], go2[128];

	open_with_agent();
	cluster_path(&c, "go1", go1);
	cluster_path(&c, "go2", go2);
	cli_start(&c, &run, "run", c.probe, "write", "100000", "print", "one", "err", "one", "wait", go1, "write",
		  "100000", "print", "two", "err", "two", "wait", go2, "print", "three", "exit", "3", NULL);
	cli_says(&run, 0, "one\n");
	cli_says(&run, 1, "one\n");
	for (int i = 0; i < 2; i++) {
		cluster_kill(&c, c.scheduler, i ? SIGTERM : SIGKILL);
		cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
		cluster_scheduler_start(&c);
		touch(rounds[i]);
		if (i == 0)
			cli_says(&run, 0, "two\n");
	}
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 3);
	ck_assert_uint_eq(run.out_len, 200000 + strlen("one\ntwo\nthree\n"));
	ck_assert_str_eq(run.out + 100000 + 4 + 100000, "two\nthree\n");
	ck_assert_int_eq(cli_count(run.err, "one\n"), 1);
	ck_assert_int_eq(cli_count(run.err, "two\n"), 1);
	ck_assert_int_le(cli_count(run.err, "); retrying (press Ctrl-C to stop)"), 2);
}
END_TEST

START_TEST(attempts_follow_each_other_and_the_last_one_counts)
{
	open_with_agent();
	cli(&c, &run, "run", "--retries", "1", "sh", "-c", "echo attempt $DTSS_ATTEMPT; exit $((4 + DTSS_ATTEMPT))",
	    NULL);
	ck_assert_str_eq(run.out, "attempt 2\n");
	ck_assert_str_eq(run.err, "dtss: task 1: attempt 1 ended with exit 5; retrying\n");
	ck_assert_int_eq(run.status, 6);
}
END_TEST

START_TEST(a_key_runs_a_task_once)
{
	open_with_agent();
	for (int i = 0; i < 2; i++) {
		cli(&c, &run, "run", "--key", "k", "--name", "n", "sh", "-c", "echo $DTSS_TASK; exit 9", NULL);
		ck_assert_str_eq(run.out, "1\n");
		ck_assert_int_eq(run.status, 9);
	}
	cli(&c, &run, "run", "--key", "k", "true", NULL);
	ck_assert_int_eq(run.status, 125);
	ck_assert_ptr_nonnull(strstr(run.err, "key: already used for task 1"));
}
END_TEST

Suite *suite_story_cli_run(void)
{
	Suite *suite = suite_create("story/cli_run");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, output_and_status_are_those_of_the_command);
	tcase_add_test(tcase, every_status_comes_as_it_is);
	tcase_add_test(tcase, what_cannot_be_run_has_the_status_that_a_shell_gives);
	tcase_add_test(tcase, while_it_waits_it_says_why_once);
	tcase_add_test(tcase, output_comes_while_the_command_runs);
	tcase_add_test(tcase, a_signal_cancels_and_a_second_one_leaves);
	tcase_add_test(tcase, it_ends_when_nobody_reads);
	tcase_add_test(tcase, it_survives_the_scheduler_without_losing_or_repeating_a_byte);
	tcase_add_test(tcase, attempts_follow_each_other_and_the_last_one_counts);
	tcase_add_test(tcase, a_key_runs_a_task_once);
	suite_add_tcase(suite, tcase);
	return suite;
}
