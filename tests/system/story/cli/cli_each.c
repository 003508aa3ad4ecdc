/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_each(void);

/* What runs on every machine that has a tag. */

static pid_t agent(const char *name, const char *tags)
{
	pid_t pid = cluster_agent(&c, CLUSTER_SAME, name, "--slots", "2", "--grace", "1", "--tags", tags, NULL);

	cluster_agent_online(&c, name);
	return pid;
}

static void open_three(void)
{
	cluster_open(&c, NULL);
	(void)agent("a", "web,gpu");
	(void)agent("b", "web");
	(void)agent("c", "db");
}

START_TEST(a_command_is_submitted_once_for_each)
{
	open_three();
	cli_shell(&c, &run, "dtss submit --wait --on-each web --key k -- true | wc -l && dtss ls --columns worker");
	ck_assert_str_eq(run.out, "2\na\nb\n");
	cli_shell(&c, &run, "dtss submit --on-each web --key k -- true; dtss submit --on-each web --tag gpu true");
	ck_assert_int_eq(cli_count(run.out, "\n"), 4); /* the second of the last waits for ever */
	ck_assert_ptr_nonnull(strstr(run.out, "1\n2\n"));
	cli_shell(&c, &run, "dtss submit --on-each mail true");
	ck_assert_str_eq(run.err, "dtss: no online worker has the tag \"mail\" and serves the queue \"default\"\n");
	ck_assert_int_eq(run.status, 1);
	cli_teardown();
}
END_TEST

/* Whoever comes later takes part from then on; who is away gets nothing, and what still runs is not run beside itself. */
START_TEST(a_schedule_runs_on_each_that_is_there)
{
	open_three();
	cli_shell(
		&c, &run,
		"dtss schedule add --cron '0 0 1 1 *' --on-each web --name w -- sh -c 'while [ -e held ]; do sleep .1; done' && "
		"touch held && dtss schedule fire w");
	cluster_tasks(&c, "state=running", 2);
	cli_shell(&c, &run, "dtss ls --columns worker");
	ck_assert_ptr_nonnull(strstr(run.out, "a\nb\n"));
	(void)agent("d", "web");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	cluster_agent_online(&c, "d");
	cli_shell(&c, &run, "dtss schedule fire w");
	cluster_tasks(&c, "state=running", 3);
	cluster_tasks(&c, "state=blocked", 2);
	cli_shell(
		&c, &run,
		"dtss schedule show w | grep -E '^(skips|skipped_for|runs)'; rm held; dtss wait --name w; dtss ls | wc -l");
	ck_assert_ptr_nonnull(strstr(run.out, "runs              5\nskips             0\n5\n"));
	cli_shell(&c, &run,
		  "dtss schedule add --cron '0 0 1 1 *' --on-each mail --name m -- true && dtss schedule fire m; "
		  "dtss schedule show m | grep skipped_for");
	ck_assert_ptr_nonnull(strstr(run.out, "skipped_for       away\n"));
	ck_assert_str_eq(run.err, "dtss: schedule m created no task for any worker with tag \"mail\": away\n");
	cli_shell(&c, &run, "dtss schedule add --on-signal go --on-each web -- true");
	ck_assert_ptr_nonnull(strstr(run.err, "signal: expected no signal when \"each\" is set"));
	cli_teardown();
}
END_TEST

Suite *suite_story_cli_each(void)
{
	Suite *suite = suite_create("story/cli_each");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_test(tcase, a_command_is_submitted_once_for_each);
	tcase_add_test(tcase, a_schedule_runs_on_each_that_is_there);
	suite_add_tcase(suite, tcase);
	return suite;
}
