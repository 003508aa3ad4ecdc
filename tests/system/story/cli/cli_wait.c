/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_wait(void);

/* A file with so many tasks: the n-th is this line, with its number in $n. */
static void submit_lines(int count, const char *queue, const char *line)
{
	char path[128];
	FILE *f;

	cluster_path(&c, "lines", path);
	f = fopen(path, "we");
	for (int n = 1; n <= count; n++)
		fprintf(f, "n=%d; %s\n", n, line);
	fclose(f);
	cli(&c, &run, "submit", "--queue", queue, "--lines", path, NULL);
	ck_assert_int_eq(cli_count(run.out, "\n"), count);
}

START_TEST(filters_say_what_is_waited_for)
{
	cluster_open_with_agent(&c);
	submit_lines(60, "good", "true");
	submit_lines(30, "bad", "[ $n -gt 25 ]");
	cli(&c, &run, "wait", "--queue", "good", NULL);
	ck_assert_str_eq(run.err, "");
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "wait", "--queue", "bad", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: task 61: exit 1\ndtss: task 62: exit 1\n"));
	ck_assert_ptr_nonnull(strstr(run.err, "\ndtss: 25 of 30 tasks did not succeed; list them with: "));
	ck_assert_int_eq(cli_count(run.err, "\n"), 21);
	ck_assert_str_eq(run.out, "");
	ck_assert_int_eq(run.status, 1);
	cli(&c, &run, "wait", "--json", "--queue", "bad", "--state", "succeeded", NULL);
	ck_assert_int_eq(cli_count(run.out, "{\"id\":"), 5);
	ck_assert_int_eq(run.status, 0);
}
END_TEST

/* What the last line names lists these tasks, all and no others. */
static void names(const char *begin, int count)
{
	const char *line = strstr(run.err, begin), *end = line ? strchr(line + 1, '\n') : NULL;
	char script[512];

	ck_assert_msg(end != NULL, "%s", run.err);
	line += strlen(begin);
	snprintf(script, sizeof script, "%.*s", (int)(end - line), line);
	cli_shell(&c, &run, script);
	ck_assert_msg(cli_count(run.out, "\n") == count, "%s: %d, %s", script, cli_count(run.out, "\n"), run.err);
}

START_TEST(it_names_a_list_of_what_did_not_succeed)
{
	cluster_open_with_agent(&c);
	cli_shell(&c, &run, "dtss submit --wait -- false; dtss submit --queue 'two words' --after 1 -- true");
	ck_assert_str_eq(run.out, "1\n2\n");
	submit_lines(30, "two words", "[ $n -gt 25 ]");
	cli(&c, &run, "wait", "--queue", "two words", NULL);
	names("\ndtss: 26 of 31 tasks did not succeed; list them with: ", 26);
	cli_shell(&c, &run,
		  "for i in $(seq 25); do echo false; done | dtss submit --wait --queue 'two words' --lines -");
	names("\ndtss: 25 of 25 tasks did not succeed; list them with: ", 25);
	cli(&c, &run, "wait", "--state", "failed", NULL);
	names("\ndtss: 51 of 51 tasks did not succeed; list them with: ", 51);
}
END_TEST

START_TEST(nothing_to_wait_for_is_no_success)
{
	cluster_open(&c, NULL);
	cli(&c, &run, "wait", "--queue", "nigth", NULL);
	ck_assert_str_eq(run.err, "dtss: no tasks match the filters\n");
	ck_assert_int_eq(run.status, 1);
	cli(&c, &run, "wait", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "no tasks selected; give task IDs or a filter"));
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, "wait", "1", "--queue", "night", NULL);
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, "wait", "--state", "runing", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "did you mean running?"));
	ck_assert_int_eq(run.status, 1);
}
END_TEST

START_TEST(what_is_submitted_can_be_waited_for)
{
	char path[128];
	FILE *f;

	cluster_open_with_agent(&c);
	cli(&c, &run, "submit", "--wait", "true", NULL);
	ck_assert_str_eq(run.out, "1\n");
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "submit", "--wait", "sh", "-c", "exit 3", NULL);
	ck_assert_str_eq(run.err, "dtss: task 2: exit 3\n");
	ck_assert_int_eq(run.status, 1);
	cluster_path(&c, "lines", path);
	f = fopen(path, "we");
	for (int i = 0; i < 60; i++)
		fputs(i == 50 ? "exit 4\n" : "true\n", f);
	fclose(f);
	cli(&c, &run, "submit", "--wait", "--lines", path, NULL);
	ck_assert_int_eq(cli_count(run.out, "\n"), 60);
	ck_assert_str_eq(run.err, "dtss: task 53: exit 4\n");
	ck_assert_int_eq(run.status, 1);
}
END_TEST

START_TEST(logs_of_several_say_whose_line_it_is)
{
	char go[128];

	cluster_open_with_agent(&c);
	cluster_path(&c, "go", go);
	cli(&c, &run, "submit", "printf", "a\\nb\\nc\\n", NULL);
	cli(&c, &run, "submit", "printf", "no end", NULL);
	cli(&c, &run, "wait", "1", "2", NULL);
	cli(&c, &run, "logs", "1", "2", NULL);
	ck_assert_str_eq(run.out, "a\nb\nc\nno end"); /* scripts have it so from the first release */
	cli(&c, &run, "logs", "--tail", "2", "1", NULL);
	ck_assert_str_eq(run.out, "b\nc\n");
	cli(&c, &run, "logs", "--tail", "9", "1", NULL);
	ck_assert_str_eq(run.out, "a\nb\nc\n");
	cli(&c, &run, "logs", "--tail", "1", "1", "2", NULL);
	ck_assert_str_eq(run.out, "1: c\n2: no end\n");
	ck_assert_uint_eq(cluster_probe(&c, NULL, "print", "old", "print", "now", "wait", go, "print", "then", NULL),
			  3);
	cli_start(&c, &run, "logs", "--follow", "--tail", "1", "1", "3", NULL);
	cli_says(&run, 0, "1: c\n");
	cli_says(&run, 0, "3: now\n");
	close(creat(go, 0600));
	cli_end(&c, &run);
	ck_assert_ptr_nonnull(strstr(strstr(run.out, "3: now\n"), "3: then\n"));
	ck_assert_int_eq(cli_count(run.out, "1: "), 1);
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "wait", "4711", NULL);
	ck_assert_str_eq(run.err, "dtss: there is no task 4711\n");
	cli(&c, &run, "logs", "--follow", "1", "4711", NULL);
	ck_assert_str_eq(run.out, "1: a\n1: b\n1: c\n");
	ck_assert_str_eq(run.err, "dtss: there is no task 4711\n");
	ck_assert_int_eq(run.status, 1);
}
END_TEST

Suite *suite_story_cli_wait(void)
{
	Suite *suite = suite_create("story/cli_wait");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, filters_say_what_is_waited_for);
	tcase_add_test(tcase, it_names_a_list_of_what_did_not_succeed);
	tcase_add_test(tcase, nothing_to_wait_for_is_no_success);
	tcase_add_test(tcase, what_is_submitted_can_be_waited_for);
	tcase_add_test(tcase, logs_of_several_say_whose_line_it_is);
	suite_add_tcase(suite, tcase);
	return suite;
}
