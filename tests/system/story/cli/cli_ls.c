/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_ls(void);

static char seen[65536];

static void submit_many(int count)
{
	char path[128];
	FILE *f;

	cluster_path(&c, "lines", path);
	f = fopen(path, "we");
	for (int i = 0; i < count; i++)
		fprintf(f, "echo %d\n", i + 1);
	fclose(f);
	cli(&c, &run, "submit", "--lines", path, NULL);
	ck_assert_int_eq(cli_count(run.out, "\n"), count);
}

/* What dtss shows on a terminal that is 80 cells wide. */
static const char *on_terminal(char *const *args)
{
	struct winsize size = { .ws_row = 24, .ws_col = 80 };
	int master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC), slave;
	size_t len = 0;
	ssize_t n;

	ck_assert_int_ge(master, 0);
	ck_assert_int_eq(grantpt(master), 0);
	ck_assert_int_eq(unlockpt(master), 0);
	slave = open(ptsname(master), O_RDWR | O_NOCTTY | O_CLOEXEC);
	ck_assert_int_eq(ioctl(slave, TIOCSWINSZ, &size), 0);
	cli_start_to(&c, &run, slave, args);
	close(slave);
	while ((n = read(master, seen + len, sizeof seen - 1 - len)) > 0)
		len += (size_t)n;
	seen[len] = '\0';
	close(master);
	cli_end(&c, &run);
	return seen;
}

#define ON_TERMINAL(...) on_terminal((char *[]){ (char *)"dtss", __VA_ARGS__, NULL })

START_TEST(a_pipe_gets_all_and_a_terminal_a_page_that_says_so)
{
	char *ls[] = { (char *)"dtss", (char *)"ls", NULL };

	cluster_open(&c, NULL);
	submit_many(1150);
	cli(&c, &run, "ls", "--state", "ready", NULL);
	ck_assert_int_eq(cli_count(run.out, "\n"), 1150);
	ck_assert_str_eq(run.err, "");
	cli(&c, &run, "ls", "--json", NULL);
	ck_assert_int_eq(cli_count(run.out, "{\"id\":"), 1150);
	ck_assert_int_eq(cli_count(run.out, "\n"), 1);
	ck_assert_ptr_nonnull(strstr(run.out, "],\"next\":null}\n"));
	cli(&c, &run, "ls", "--jsonl", "--limit", "3", NULL);
	ck_assert_int_eq(cli_count(run.out, "}\n"), 3);
	ck_assert_int_eq(strncmp(run.out, "{\"id\":1148,", 11), 0);
	(void)on_terminal(ls);
	ck_assert_int_eq(cli_count(seen, "\n"), 101);
	ck_assert_ptr_nonnull(strstr(seen, "\r\n1051  "));
	ck_assert_msg(strncmp(run.err, "showing the newest 100 of 1150 tasks; ", 38) == 0, "%s", run.err);
}
END_TEST

START_TEST(columns_answer_what_the_filters_ask)
{
	char failed[] = "failed", running[] = "running", blocked[] = "blocked,held", ls[] = "ls", workers[] = "workers",
	     state[] = "--state", go[128];

	cluster_open_with_agent(&c);
	cluster_path(&c, "go", go);
	cli(&c, &run, "submit", "--wait", "--name", "sad", "sh", "-c", "echo no disk >&2; exit 3", NULL);
	ck_assert_uint_eq(cluster_probe(&c, NULL, "wait", go, NULL), 2);
	json_decref(cluster_until(&c, 2, "running"));
	cli(&c, &run, "submit", "--name", "later", "--after", "2", "true", NULL);
	cli(&c, &run, "submit", "--name", "kept", "--hold", "true", NULL);
	(void)ON_TERMINAL(ls, state, failed);
	ck_assert_ptr_nonnull(strstr(seen, "ID  NAME  WORKER  FINISHED  END     REASON"));
	ck_assert_ptr_nonnull(strstr(seen, "exit 3  no disk\r\n"));
	(void)ON_TERMINAL(ls, state, running);
	ck_assert_ptr_nonnull(strstr(seen, "  WORKER  STARTED   RUNTIME\r\n"));
	ck_assert_ptr_nonnull(strstr(seen, "  one     "));
	(void)ON_TERMINAL(ls, state, blocked);
	ck_assert_ptr_nonnull(strstr(seen, "  WAITS FOR\r\n"));
	ck_assert_ptr_nonnull(strstr(seen, "  2\r\n"));
	ck_assert_ptr_nonnull(strstr(seen, "  release\r\n"));
	(void)ON_TERMINAL(workers);
	ck_assert_ptr_nonnull(strstr(seen, "  RESOURCES  "));
	ck_assert_ptr_nonnull(strstr(seen, " cpus, "));
	ck_assert_ptr_nonnull(strstr(seen, "G mem  0."));
	cli(&c, &run, "ls", "--state", "failed", "--columns", "end,finished,id", NULL);
	ck_assert_msg(strncmp(run.out, "exit 3\t20", 9) == 0 && strstr(run.out, "Z\t1\n"), "%s", run.out);
	close(creat(go, 0600));
}
END_TEST

START_TEST(a_list_is_sorted_by_any_column)
{
	static const char *const names[] = { "b", "a", "c", "a" };

	cluster_open(&c, NULL);
	for (int i = 0; i < 4; i++)
		cli(&c, &run, "submit", "--name", names[i], "--priority", i == 0 ? "10" : "9", "true", NULL);
	cli(&c, &run, "ls", "--sort", "name,-id", "--columns", "id", NULL);
	ck_assert_str_eq(run.out, "4\n2\n1\n3\n");
	cli(&c, &run, "ls", "--sort", "-name", "--columns", "id", "--limit", "2", NULL);
	ck_assert_str_eq(run.out, "3\n1\n");
	cli(&c, &run, "ls", "--sort", "-priority,id", "--jsonl", "--limit", "2", NULL);
	ck_assert_int_eq(strncmp(run.out, "{\"id\":1,", 8), 0);
	ck_assert_ptr_nonnull(strstr(run.out, "\n{\"id\":2,"));
	cli(&c, &run, "ls", "--sort", "-age", "--columns", "ID,Name", NULL);
	ck_assert_str_eq(run.out, "1\tb\n2\ta\n3\tc\n4\ta\n");
	cli(&c, &run, "ls", "--sort", "runtme", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, "unknown column \"runtme\" (did you mean runtime?)"));
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, "ls", "--columns", "id,", NULL);
	ck_assert_int_eq(run.status, 2);
}
END_TEST

START_TEST(show_explains_a_lost_attempt_that_does_not_count)
{
	cluster_open(&c, "lease_ms = 2000\norphan_ms = 1\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "sleep", "1000", NULL), "running"));
	cluster_scheduler_kill(&c);
	cluster_log_has(&c, "one", "has not renewed its lease in time");
	cluster_scheduler_start(&c);
	cli_shell(&c, &run, "until dtss show --json 1 | grep -q '\"cause\":\"lost\"'; do sleep 0.05; done");
	ck_assert_ptr_nonnull(
		strstr(ON_TERMINAL((char *)"show", (char *)"1"), " 0 (counted against lost_max; 1 lost in total)"));
	cli(&c, &run, "show", "1", NULL);
	ck_assert_ptr_null(strstr(run.out, "lost_max;"));
	cli(&c, &run, "cancel", "1", NULL);
}
END_TEST

Suite *suite_story_cli_ls(void)
{
	Suite *suite = suite_create("story/cli_ls");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, a_pipe_gets_all_and_a_terminal_a_page_that_says_so);
	tcase_add_test(tcase, columns_answer_what_the_filters_ask);
	tcase_add_test(tcase, a_list_is_sorted_by_any_column);
	tcase_add_test(tcase, show_explains_a_lost_attempt_that_does_not_count);
	suite_add_tcase(suite, tcase);
	return suite;
}
