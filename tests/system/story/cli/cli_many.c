/* SPDX-License-Identifier: MIT */
/* One command for many tasks. */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_many(void);

/* So many lines that a shell runs. */
static void submit(int count, const char *queue, const char *line)
{
	char path[128];
	FILE *f;

	cluster_path(&c, "lines", path);
	f = fopen(path, "we");
	for (int n = 1; n <= count; n++)
		fprintf(f, "%s\n", line);
	fclose(f);
	cli(&c, &run, "submit", "--queue", queue, "--lines", path, NULL);
	ck_assert_int_eq(run.status, 0);
}

static void says(const char *out, const char *err, int status)
{
	ck_assert_str_eq(run.out, out);
	ck_assert_str_eq(run.err, err);
	ck_assert_int_eq(run.status, status);
}

START_TEST(thousands_take_one_command)
{
	cluster_open(&c, NULL);
	submit(5000, "night", "true");
	submit(10, "day", "true");
	cli(&c, &run, "hold", "--queue", "night", NULL);
	says("5000 tasks held\n", "", 0);
	cli(&c, &run, "release", "--queue", "night", "--dry-run", NULL);
	says("5000 tasks would be released\n", "", 0);
	cli(&c, &run, "release", "--all", NULL);
	says("5000 tasks released\n", "", 0);
	cli(&c, &run, "cancel", "--json", "--queue", "night", NULL);
	says("{\"found\":5000,\"done\":5000,\"left\":0}\n", "", 0);
	cli(&c, &run, "rm", "--state", "cancelled", NULL);
	says("5000 tasks removed\n", "", 0);
	cli(&c, &run, "ls", "--columns", "queue", NULL);
	ck_assert_int_eq(cli_count(run.out, "day\n"), 10);
	ck_assert_int_eq(cli_count(run.out, "\n"), 10);
	cli(&c, &run, "rm", "--all", NULL);
	says("0 tasks removed\n", "", 0);
}
END_TEST

/* The cause is mended, and what failed runs again: once, and not what was well. */
START_TEST(what_failed_is_retried)
{
	char fixed[128], line[160];

	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "8", "--grace", "1", NULL);
	cluster_agent_online(&c, "one");
	cluster_path(&c, "fixed", fixed);
	submit(10, "night", "true");
	snprintf(line, sizeof line, "test -e %s", fixed);
	submit(30, "night", line);
	cli(&c, &run, "wait", "--queue", "night", NULL);
	ck_assert_int_eq(run.status, 1);
	close(creat(fixed, 0600));
	cli(&c, &run, "retry", "--queue", "night", NULL);
	says("30 tasks submitted again\n", "", 0);
	cli(&c, &run, "wait", "--queue", "night", NULL); /* what took the place of the failed ones */
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "retry", "--queue", "night", NULL);
	says("0 tasks submitted again\n", "", 0);
	cli(&c, &run, "ls", "--state", "succeeded", NULL);
	ck_assert_int_eq(cli_count(run.out, "\n"), 40);
	cli(&c, &run, "rm", "--state", "failed", NULL);
	says("0 tasks removed\n", "", 0);
	cli(&c, &run, "rm", "--state", "failed", "--retried", NULL);
	says("30 tasks removed\n", "", 0);
}
END_TEST

/* A person who has typed that already, and sees what comes. */
static const char *at_terminal(const char *typed, const char *command, int status)
{
	int master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
	static char seen[4096];
	char script[512];
	ssize_t n;

	ck_assert_int_eq(grantpt(master) + unlockpt(master), 0);
	snprintf(script, sizeof script, "%s <%s 2>%s", command, ptsname(master), ptsname(master));
	ck_assert_int_eq(write(master, typed, strlen(typed)), (ssize_t)strlen(typed));
	cli_shell(&c, &run, script);
	ck_assert_int_eq(run.status, status);
	ck_assert_int_eq(fcntl(master, F_SETFL, O_NONBLOCK), 0);
	n = read(master, seen, sizeof seen - 1);
	seen[n > 0 ? n : 0] = '\0';
	close(master);
	return seen;
}

START_TEST(who_sits_there_is_asked_before_anything_is_lost)
{
	cluster_open(&c, NULL);
	submit(21, "night", "true");
	ck_assert_ptr_nonnull(
		strstr(at_terminal("n\n", "dtss cancel --all", 1),
		       "dtss: 21 tasks will be cancelled. Continue? [y/N] dtss: aborted; no task was changed"));
	ck_assert_ptr_nonnull(strstr(at_terminal("y\n", "dtss cancel --all", 0), "Continue? [y/N] "));
	ck_assert_str_eq(run.out, "21 tasks cancelled\n");
	ck_assert_ptr_nonnull(
		strstr(at_terminal("\n", "dtss rm --state cancelled", 1), "aborted; no task was changed"));
	ck_assert_ptr_null(strstr(at_terminal("", "dtss rm --all --yes", 0), "[y/N]"));
	ck_assert_str_eq(run.out, "21 tasks removed\n");
	ck_assert_ptr_null(strstr(at_terminal("", "dtss rm --all", 0), "[y/N]")); /* there is none */
}
END_TEST

START_TEST(nothing_is_meant_by_accident)
{
	static const char *const verbs[] = { "cancel", "retry", "hold", "release", "rm" };

	cluster_open(&c, NULL);
	submit(3, "night", "true");
	for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
		cli(&c, &run, verbs[i], NULL);
		ck_assert_ptr_nonnull(
			strstr(run.err, "no tasks selected; give task IDs or a filter such as --queue, or use --all"));
		ck_assert_int_eq(run.status, 2);
		cli(&c, &run, verbs[i], "--queue", "", NULL);
		ck_assert_ptr_nonnull(strstr(run.err, "--queue: the value must not be empty"));
		ck_assert_int_eq(run.status, 2);
		cli(&c, &run, verbs[i], "--queue", "night", "1", NULL);
		ck_assert_int_eq(run.status, 2);
	}
	cli(&c, &run, "cancel", "--state", "failed", NULL);
	says("", "dtss: --state: expected an unfinished state: blocked, held, delayed, ready, leased or running\n", 1);
	cli(&c, &run, "cancel", "--since", "1h", NULL);
	says("", "dtss: --since and --until select finished tasks, which cannot be cancelled\n", 2);
	cli(&c, &run, "cancel", "--dry-run", "1", "2", NULL);
	says("", "", 0);
	cli(&c, &run, "rm", "--dry-run", "1", NULL);
	says("", "dtss: cannot remove task 1 in state ready\n", 1);
	cli(&c, &run, "ls", "--state", "ready", NULL);
	ck_assert_int_eq(cli_count(run.out, "\n"), 3);
}
END_TEST

Suite *suite_story_cli_many(void)
{
	Suite *suite = suite_create("story/cli_many");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, thousands_take_one_command);
	tcase_add_test(tcase, what_failed_is_retried);
	tcase_add_test(tcase, who_sits_there_is_asked_before_anything_is_lost);
	tcase_add_test(tcase, nothing_is_meant_by_accident);
	suite_add_tcase(suite, tcase);
	return suite;
}
