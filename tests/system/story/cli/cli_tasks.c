/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dtss.h>
#include "support/dtssd.h"
#include "support/files.h"
#include "support/fixture/cli.h"

Suite *suite_story_cli_tasks(void);

static void open_with_agent(void)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--tags", "x", "--grace", "1", NULL);
	cluster_agent_online(&c, "one");
}

static int begins(const char *text, const char *with)
{
	return strncmp(text, with, strlen(with)) == 0;
}

START_TEST(submit_prints_ids_and_wait_tells_of_failures)
{
	open_with_agent();
	cli(&c, &run, "submit", "--name", "good", "--", "true", NULL);
	ck_assert_str_eq(run.out, "1\n");
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "submit", "--after", "1", "sh", "-c", "exit 3", NULL);
	ck_assert_str_eq(run.out, "2\n");
	cli(&c, &run, "wait", "1", NULL);
	ck_assert_int_eq(run.status, 0);
	ck_assert_str_eq(run.err, "");
	cli(&c, &run, "wait", "1", "2", NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_str_eq(run.err, "dtss: task 2: exit 3\n");
	cli(&c, &run, "wait", "4711", NULL);
	ck_assert_int_eq(run.status, 1);
	cli(&c, &run, "wait", "one", NULL);
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, "submit", "--json", "true", NULL);
	ck_assert_ptr_nonnull(strstr(run.out, "{\"id\":3,\"state\":\""));
}
END_TEST

START_TEST(wait_goes_on_when_the_scheduler_is_back)
{
	char go[128];

	open_with_agent();
	cluster_path(&c, "go", go);
	cli(&c, &run, "submit", "false", NULL);
	ck_assert_uint_eq(cluster_probe(&c, NULL, "wait", go, NULL), 2);
	json_decref(cluster_until(&c, 2, "running"));
	cli_start(&c, &run, "wait", "1", "2", NULL);
	cli_says(&run, 1, "task 1: exit 1"); /* so the scheduler has answered it */
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	cluster_scheduler_start(&c);
	close(creat(go, 0600));
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 1);
	ck_assert_int_eq(cli_count(run.err, "task "), 1);
}
END_TEST

START_TEST(ls_has_the_newest_and_what_the_filters_let_through)
{
	cluster_open(&c, NULL);
	for (int i = 0; i < 3; i++)
		cli(&c, &run, "submit", "--name", i == 1 ? "odd" : "even", "--label", i == 2 ? "team=a b" : "team=b",
		    "--queue", i == 0 ? "night" : "day", "true", NULL);
	cli(&c, &run, "ls", "--limit", "2", NULL);
	ck_assert(begins(run.out, "2\tready\todd\tday\t-\t0\t"));
	ck_assert_ptr_nonnull(strstr(run.out, "\n3\tready\teven\tday\t-\t0\t"));
	ck_assert_int_eq(cli_count(run.out, "\n"), 2);
	cli(&c, &run, "ls", "--name", "odd", NULL);
	ck_assert(begins(run.out, "2\t"));
	ck_assert_int_eq(cli_count(run.out, "\n"), 1);
	cli(&c, &run, "ls", "--label", "team=a b", NULL);
	ck_assert(begins(run.out, "3\t"));
	cli(&c, &run, "cancel", "1", NULL);
	cli(&c, &run, "ls", "--state", "cancelled,failed", "--queue", "night", "--limit", "1", NULL);
	ck_assert(begins(run.out, "1\tcancelled\t"));
	cli(&c, &run, "ls", "--state", "redy", NULL);
	ck_assert_str_eq(run.err,
			 "dtss: --state: unknown state \"redy\" (did you mean ready?): expected one or more of "
			 "blocked, held, delayed, ready, leased, running, succeeded, failed, cancelled, skipped, "
			 "expired, quarantined\n");
	ck_assert_int_eq(run.status, 1);
	cli(&c, &run, "ls", "--state", "cancelled, failed", NULL);
	ck_assert(begins(run.out, "1\tcancelled\t"));
	cli(&c, &run, "ls", "--limit", "none", NULL);
	ck_assert(begins(run.err, "dtss ls: --limit: expected a positive integer, not \"none\""));
	cli(&c, &run, "ls", "--json", "--limit", "1", NULL);
	ck_assert(begins(run.out, "{\"tasks\":[{\"id\":3,"));
}
END_TEST

START_TEST(what_strangers_wrote_is_harmless_on_a_terminal)
{
	cluster_open(&c, NULL);
	cli(&c, &run, "submit", "--name", "\033[31mred\n\t\u202e", "true", NULL);
	cli(&c, &run, "ls", NULL);
	ck_assert_ptr_nonnull(strstr(run.out, "\\x1b[31mred\\x0a\\x09\\xe2\\x80\\xae"));
	ck_assert_ptr_null(strchr(run.out, '\033'));
	cli(&c, &run, "show", "1", NULL);
	ck_assert_ptr_null(strchr(run.out, '\033'));
	cli(&c, &run, "submit", "--name", "\xff", "true", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "--name: expected UTF-8 text"));
	ck_assert_int_eq(run.status, 2);
}
END_TEST

START_TEST(what_failed_says_how)
{
	open_with_agent();
	cli(&c, &run, "submit", "sh", "-c", "echo first >&2; echo 'no such\033 thing' >&2; echo >&2; exit 3", NULL);
	cli(&c, &run, "submit", "sh", "-c", "kill -9 $$", NULL);
	cli(&c, &run, "submit", "no-such-program", NULL);
	cli(&c, &run, "submit", "true", NULL);
	cli(&c, &run, "wait", "1", "2", "3", "4", NULL);
	cli(&c, &run, "ls", "--state", "failed", NULL);
	ck_assert(begins(run.out, "1\tfailed\t"));
	ck_assert_ptr_nonnull(strstr(run.out, "\texit 3\t"));
	ck_assert_ptr_nonnull(strstr(run.out, "\tsignal 9\t"));
	ck_assert_ptr_nonnull(strstr(run.out, "\tstart_failed\t"));
	cli(&c, &run, "ls", "--state", "failed", "--columns", "id,reason", NULL);
	ck_assert_msg(begins(run.out, "1\tno such\\x1b thing\n2\t-\n3\t"), "%s", run.out);
	cli(&c, &run, "why", "1", NULL);
	ck_assert_str_eq(run.out, "the task has ended: failed, exit 3; last output: no such\\x1b thing\n");
	cli(&c, &run, "why", "2", "3", "4", NULL);
	ck_assert(begins(run.out, "2: the task has ended: failed, signal 9\n3: the task has ended: failed, "));
	ck_assert_ptr_nonnull(strstr(run.out, "no-such-program"));
	ck_assert_ptr_nonnull(strstr(run.out, "\n4: the task has ended: succeeded\n"));
}
END_TEST

START_TEST(a_command_that_is_shown_can_be_pasted_back)
{
	static const char command[] = "printf %s $'a\\nb\\'\\033\\\\\xC3\xA4' 'a\\x0ab' 'it'\\''s'";

	cluster_open(&c, NULL);
	cli(&c, &run, "submit", "printf", "%s", "a\nb'\033\\\xC3\xA4", "a\\x0ab", "it's", NULL);
	cli(&c, &run, "ls", NULL);
	ck_assert_msg(strstr(run.out, command) != NULL, "%s", run.out);
	cli(&c, &run, "show", "1", NULL);
	ck_assert_msg(strstr(run.out, command) != NULL, "%s", run.out);
}
END_TEST

START_TEST(logs_are_those_of_an_attempt_or_of_all_that_follow)
{
	char go[128], followed[128];

	open_with_agent();
	cluster_path(&c, "go", go);
	cluster_path(&c, "followed", followed);
	cli(&c, &run, "submit", "--retries", "1", "sh", "-c",
	    "echo out $DTSS_ATTEMPT; echo err $DTSS_ATTEMPT >&2; until [ -e $0 ]; do sleep 0.02; done; "
	    "[ $DTSS_ATTEMPT = 2 ]",
	    followed, NULL);
	cli_start(&c, &run, "logs", "-f", "1", NULL);
	cli_says(&run, 0, "out 1\n");
	close(creat(followed, 0600));
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "out 1\nout 2\n");
	cli(&c, &run, "logs", "1", NULL);
	ck_assert_str_eq(run.out, "out 2\n");
	cli(&c, &run, "logs", "1", "--stderr", "--attempt", "1", NULL);
	ck_assert_str_eq(run.out, "err 1\n");
	cli(&c, &run, "logs", "-f", "--attempt", "1", "1", NULL);
	ck_assert_str_eq(run.out, "out 1\n");
	cli(&c, &run, "logs", "--attempt", "3", "1", NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "no attempt 3"));
	ck_assert_uint_eq(cluster_probe(&c, NULL, "print", "now", "wait", go, "print", "then", NULL), 2);
	cli_start(&c, &run, "logs", "--follow", "2", NULL);
	cli_says(&run, 0, "now\n");
	close(creat(go, 0600));
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "now\nthen\n");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

START_TEST(tasks_are_shown_explained_and_steered)
{
	open_with_agent();
	cli(&c, &run, "submit", "--name", "n", "--tag", "y", "--env", "A=b c", "sh", "-c", "exit 0", NULL);
	cli(&c, &run, "why", "1", NULL);
	ck_assert_str_eq(run.out, "no worker has tag \"y\" (did you mean \"x\"?)\n");
	cli(&c, &run, "show", "1", NULL);
	ck_assert_ptr_nonnull(strstr(run.out, "state             ready\n"));
	ck_assert_ptr_nonnull(strstr(run.out, "argv              sh -c 'exit 0'\n"));
	ck_assert_ptr_nonnull(strstr(run.out, "A=b c"));
	cli(&c, &run, "hold", "1", NULL);
	json_decref(cluster_until(&c, 1, "held"));
	cli(&c, &run, "release", "--json", "1", NULL);
	ck_assert_ptr_nonnull(strstr(run.out, "\"state\":\"ready\""));
	cli(&c, &run, "release", "1", NULL);
	ck_assert_str_eq(run.err, "dtss: task 1 is not held\n");
	cli(&c, &run, "retry", "1", NULL);
	ck_assert_str_eq(run.err, "dtss: task 1 has not finished\n");
	cli(&c, &run, "cancel", "1", "4711", NULL);
	ck_assert_str_eq(run.err, "dtss: there is no task 4711\n");
	ck_assert_int_eq(run.status, 1);
	cli(&c, &run, "cancel", "1", NULL);
	ck_assert_str_eq(run.err, "dtss: task 1 has already finished (state: cancelled)\n");
	cli(&c, &run, "run", "--after", "1", "true", NULL);
	ck_assert_str_eq(run.err, "dtss: task 2: skipped because of its dependency on task 1\n");
	ck_assert_int_eq(run.status, 125);
	cli(&c, &run, "retry", "1", NULL);
	ck_assert_str_eq(run.out, "3\n");
}
END_TEST

START_TEST(what_has_ended_can_be_removed)
{
	char go[128];

	open_with_agent();
	cluster_path(&c, "go", go);
	cli(&c, &run, "submit", "--wait", "--key", "k", "echo", "hi", NULL);
	ck_assert_uint_eq(cluster_probe(&c, NULL, "wait", go, NULL), 2);
	json_decref(cluster_until(&c, 2, "running"));
	cli(&c, &run, "rm", "1", "2", "3", NULL);
	ck_assert_str_eq(run.err, "dtss: task 2 has not finished (state: running)\ndtss: there is no task 3\n");
	ck_assert_int_eq(run.status, 1);
	cli(&c, &run, "logs", "1", NULL);
	ck_assert_str_eq(run.err, "dtss: there is no task 1\n");
	cli(&c, &run, "ls", "--columns", "id", NULL);
	ck_assert_str_eq(run.out, "2\n");
	cli(&c, &run, "submit", "--key", "k", "echo", "hi", NULL);
	ck_assert_str_eq(run.out, "1\n"); /* it was done */
	close(creat(go, 0600));
}
END_TEST

START_TEST(workers_are_listed_and_drained)
{
	struct cli_run other = { 0 };

	open_with_agent();
	cli(&c, &run, "workers", NULL);
	ck_assert(begins(run.out, "one\tonline\t0\t4\tx\t-\t"));
	cli(&c, &run, "drain", "one", NULL);
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "workers", NULL);
	ck_assert(begins(run.out, "one\tonline,draining\t"));
	cli_start(&c, &run, "run", "true", NULL);
	cli_says(&run, 1, "waiting: all matching workers are ");
	cli(&c, &other, "uncordon", "one", NULL);
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "cordon", "one", "two", NULL);
	ck_assert_str_eq(run.err, "dtss: there is no worker two\n");
	ck_assert_int_eq(run.status, 1);
	cli_free(&other);
}
END_TEST

START_TEST(a_token_is_asked_for_and_taken)
{
	struct dtssd_run d;
	char path[128];

	cluster_open(&c, NULL); /* for its directory alone */
	cluster_path(&c, "token", path);
	write_text(path, "0123456789abcdef0123456789abcdef\n");
	chmod(path, 0600);
	dtssd_start(&d, "--token-file", path, NULL);
	cli(&c, &run, "--url", d.url, "ls", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "requires a token; pass its token with --token-file or DTSS_TOKEN"));
	ck_assert_int_eq(cli_count(run.err, "\n"), 1);
	ck_assert_int_eq(run.status, 1);
	cli(&c, &run, "run", "--url", d.url, "true", NULL);
	ck_assert_int_eq(run.status, 125);
	cli(&c, &run, "ls", "--url", d.url, "--token-file", path, NULL);
	ck_assert_str_eq(run.err, "");
	ck_assert_int_eq(run.status, 0);
	setenv("DTSS_TOKEN", "fedcba9876543210fedcba9876543210", 1);
	cli(&c, &run, "ls", "--url", d.url, NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "rejected the token"));
	unsetenv("DTSS_TOKEN");
	ck_assert_int_eq(dtssd_stop(&d, SIGTERM), 0);
	dtssd_clean(&d);
}
END_TEST

START_TEST(states_are_those_of_the_library)
{
	char edge[64];

	cluster_open(&c, NULL);
	cli(&c, &run, "states", "--dot", NULL);
	for (uint32_t from = 0; from < DTSS_TASK_STATES; from++) {
		for (uint32_t to = 0; to < DTSS_TASK_STATES; to++) {
			snprintf(edge, sizeof edge, "\t%s -> %s;\n", dtss_task_state_name(from),
				 dtss_task_state_name(to));
			ck_assert_int_eq(cli_count(run.out, edge), dtss_task_edge(from, to));
		}
	}
	cli(&c, &run, "states", NULL);
	ck_assert_ptr_nonnull(strstr(run.out, "running -> delayed ready succeeded failed cancelled quarantined\n"));
}
END_TEST

START_TEST(mistakes_are_told_with_what_was_meant)
{
	cluster_open(&c, NULL);
	cli(&c, &run, "rum", "true", NULL);
	ck_assert_str_eq(run.err, "dtss: unknown command rum (did you mean run?); try dtss --help\n");
	cli(&c, &run, "list", NULL); /* as others call it */
	ck_assert_str_eq(run.err, "dtss: unknown command list (did you mean ls?); try dtss --help\n");
	cli(&c, &run, "schedule", "delete", "backup", NULL);
	ck_assert_str_eq(run.err,
			 "dtss: unknown command schedule delete (did you mean schedule rm?); try dtss --help\n");
	cli(&c, &run, "submit", "--workdir", "x", "true", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "unknown option --workdir (did you mean --cwd?)"));
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, "ls", "--sate", "x", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "did you mean --state?"));
	cli(&c, &run, "logs", "-x", "1", NULL);
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, NULL);
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, "--url", "localhost:80", "ls", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "expected http://HOST:PORT"));
	cli(&c, &run, "stats", "x", NULL);
	ck_assert_int_eq(run.status, 2);
	cli_start_to(&c, &run, open("/dev/full", O_WRONLY), (char *const[]){ (char *)"dtss", (char *)"stats", NULL });
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, 1);
}
END_TEST

Suite *suite_story_cli_tasks(void)
{
	Suite *suite = suite_create("story/cli_tasks");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, submit_prints_ids_and_wait_tells_of_failures);
	tcase_add_test(tcase, wait_goes_on_when_the_scheduler_is_back);
	tcase_add_test(tcase, ls_has_the_newest_and_what_the_filters_let_through);
	tcase_add_test(tcase, what_strangers_wrote_is_harmless_on_a_terminal);
	tcase_add_test(tcase, what_failed_says_how);
	tcase_add_test(tcase, a_command_that_is_shown_can_be_pasted_back);
	tcase_add_test(tcase, logs_are_those_of_an_attempt_or_of_all_that_follow);
	tcase_add_test(tcase, tasks_are_shown_explained_and_steered);
	tcase_add_test(tcase, what_has_ended_can_be_removed);
	tcase_add_test(tcase, workers_are_listed_and_drained);
	tcase_add_test(tcase, a_token_is_asked_for_and_taken);
	tcase_add_test(tcase, states_are_those_of_the_library);
	tcase_add_test(tcase, mistakes_are_told_with_what_was_meant);
	suite_add_tcase(suite, tcase);
	return suite;
}
