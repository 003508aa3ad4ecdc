/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/dtssd.h"
#include "support/files.h"
#include "support/fixture/cli.h"

/* Files with tasks, as people write and save them. */

/* Writes a file for --file or --lines; gives its path. */
static const char *file_with(const char *text)
{
	static char path[128];

	cluster_path(&c, "tasks", path);
	write_text(path, text);
	return path;
}

/* The last argument of a task's command. */
static void last_argument_is(int id, const char *expected)
{
	char path[32];
	json_t *task, *argv;

	snprintf(path, sizeof path, "/api/v2/tasks/%d", id);
	task = cluster_call(&c, "GET", path, NULL, NULL);
	argv = json_object_get(task, "argv");
	ck_assert_str_eq(json_string_value(json_array_get(argv, json_array_size(argv) - 1)), expected);
	json_decref(task);
}

START_TEST(files_bring_one_task_an_array_or_several)
{
	cluster_open(&c, NULL);
	cli(&c, &run, "submit", "-f", file_with(" {\n\"argv\": [\"a\"]\n}\n"), NULL);
	ck_assert_str_eq(run.out, "1\n");
	cli(&c, &run, "submit", "--file", file_with("\xEF\xBB\xBF[{\"argv\":[\"a\"]},{\"argv\":[\"b\"]}]"), NULL);
	ck_assert_str_eq(run.out, "2\n3\n");
	cli(&c, &run, "submit", "-f",
	    file_with("\xEF\xBB\xBF\r\n# two\r\n{\"argv\":[\"a\"]}\r\n\r\n{\"argv\":\r\n[\"b\"]}\r\n \r\n"), NULL);
	ck_assert_str_eq(run.out, "4\n5\n");
	ck_assert_str_eq(run.err, "");
	ck_assert_int_eq(run.status, 0);
	last_argument_is(5, "b");
	cli(&c, &run, "submit", "-f", "x", "true", NULL);
	ck_assert_int_eq(run.status, 2);
	cli(&c, &run, "submit", NULL);
	ck_assert_int_eq(run.status, 2);
}
END_TEST

static const struct {
	const char *option;
	const char *text;
	const char *sentence;
} wrong[] = {
	{ "--file", "{\"argv\":[]}\n{\"argv\":[\"b\"]}\n",
	  "dtss: line 1: argv: expected an array of at least one string\n" },
	{ "--file", "{\"argv\":[\"a\"]}\n\n{\"argv\":[]}\n",
	  "dtss: line 3: argv: expected an array of at least one string\n" },
	{ "--file", "{\"argv\":[\"a\"]}\n{\"argv\":[\"b\"],}\n", "dtss: line 2: invalid JSON: " },
	{ "--file", "[{\"argv\":[\"a\"]},{\"arg\":[\"b\"]}]",
	  "dtss: unknown field \"[1].arg\" (did you mean \"argv\"?)\n" },
	{ "--file", "{\"command\":\"make\"}",
	  "dtss: line 1: unknown field \"command\" (did you mean \"argv\"?)\n"
	  "dtss: 1 of 1 tasks is invalid, so nothing was submitted; a valid task looks like {\"argv\": [\"sleep\", \"5\"]}\n" },
	{ "--file", "{\"argv\":[", "dtss: line 1: invalid JSON: " },
	{ "--file", "\n{\"argv\":[\"gr\xFC\xDF\"]}", "dtss: line 2: invalid UTF-8" },
	{ "--file", "\n\n", "dtss: --file: no tasks found in " },
	{ "--lines", "# nothing\n\n", "dtss: --lines: no tasks found in " },
	{ "--lines", "echo a\necho gr\xFC\xDF\n", "dtss: line 2: invalid UTF-8" },
	{ "--lines", "echo a\necho b\rrm c\n", "dtss: line 2: carriage return in the middle of the line" },
};

START_TEST(a_mark_in_front_does_not_count_over_http_either)
{
	long status = 0;

	cluster_open(&c, NULL);
	json_decref(cluster_call(&c, "POST", "/api/v2/tasks", "\xEF\xBB\xBF{\"argv\":[\"a\"]}", &status));
	ck_assert_int_eq(status, 201);
}
END_TEST

START_TEST(a_mistake_anywhere_in_a_file_submits_nothing)
{
	cluster_open(&c, NULL);
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		cli(&c, &run, "submit", wrong[i].option, file_with(wrong[i].text), NULL);
		ck_assert_msg(strncmp(run.err, wrong[i].sentence, strlen(wrong[i].sentence)) == 0, "%s", run.err);
		ck_assert_int_eq(run.status, 1);
	}
	cli(&c, &run, "ls", NULL);
	ck_assert_str_eq(run.out, "");
}
END_TEST

START_TEST(each_line_is_a_command_for_the_shell)
{
	cluster_open(&c, NULL);
	cli(&c, &run, "submit", "--name", "many", "--lines",
	    file_with("\xEF\xBB\xBF"
		      "echo \"a b\" | wc\r\n\r\n# a comment\r\nmake \\\r\n\tall # twice\r\n  true"),
	    NULL);
	ck_assert_str_eq(run.out, "1\n2\n3\n");
	ck_assert_int_eq(run.status, 0);
	last_argument_is(1, "echo \"a b\" | wc");
	last_argument_is(2, "make \\\n\tall # twice");
	last_argument_is(3, "  true");
	cli(&c, &run, "ls", "--name", "many", NULL);
	ck_assert_int_eq(cli_count(run.out, "\n"), 3);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	cli(&c, &run, "wait", "1", "3", NULL);
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "logs", "1", NULL);
	ck_assert_int_eq(atoi(run.out), 1);
}
END_TEST

START_TEST(the_same_file_is_new_work_and_with_its_key_it_goes_on)
{
	cluster_open(&c, "queue_tasks_max = 5\n");
	cli(&c, &run, "submit", "--lines", file_with("echo 1\necho 2\n"), NULL);
	cli(&c, &run, "submit", "--lines", file_with("echo 1\necho 2\n"), NULL);
	ck_assert_str_eq(run.out, "3\n4\n");
	cli(&c, &run, "submit", "--key", "k", "--lines", file_with("echo 1\necho 2\necho 3\n"), NULL);
	ck_assert_str_eq(run.out, "5\n");
	ck_assert_int_eq(run.status, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: line 2: queue: "));
	ck_assert_ptr_null(strstr(run.err, "line 3"));
	ck_assert_ptr_nonnull(
		strstr(run.err, "1 of 3 tasks were submitted; to resume, submit the same file with --key k"));
	cli(&c, &run, "cancel", "1", "2", NULL);
	cli(&c, &run, "submit", "--key", "k", "--lines", file_with("echo 1\necho 2\necho 3\n"), NULL);
	ck_assert_str_eq(run.out, "5\n6\n7\n");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

Suite *suite_story_cli_submit(void);
START_TEST(a_backslash_in_a_comment_continues_nothing)
{
	cluster_open_with_agent(&c);
	cli_shell(&c, &run,
		  "cat >list <<'END'\n# C:\\jobs\\\necho 1 >>k # it's \\\necho 2 '#' a#b \\\n 3 >>k # \\ \n"
		  "echo \"4 #\\\n5\" >>k\nEND\n"
		  "dtss submit --wait --lines list | wc -l; sort k >ours; rm k; sh list; sort k | cmp - ours && cat k");
	ck_assert_str_eq(run.out, "3\n1\n2 # a#b 3\n4 #5\n");
}
END_TEST

START_TEST(a_key_resumes_a_longer_file_but_not_a_shifted_one)
{
	cluster_open(&c, NULL);
	cli(&c, &run, "submit", "--key", "k", "--lines", file_with("echo a\necho b\n"), NULL);
	cli(&c, &run, "submit", "--key", "k", "--lines", file_with("echo a\n\necho new\necho b\n"), NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_str_eq(run.out, "");
	ck_assert_msg(strstr(run.err, "line 3: key: already used for task 2"), "%s", run.err);
	ck_assert_ptr_null(strstr(run.err, "to resume"));
	cli(&c, &run, "submit", "--key", "k", "--lines", file_with("echo a\necho b\necho new\n"), NULL);
	ck_assert_str_eq(run.out, "1\n2\n3\n");
}
END_TEST

START_TEST(a_unique_key_matches_only_an_unfinished_task)
{
	cluster_open(&c, NULL);
	cli(&c, &run, "submit", "--key", "k", "--unique", "echo", "a", NULL);
	cli(&c, &run, "submit", "--key", "k", "--unique", "echo", "b", NULL);
	ck_assert_str_eq(run.out, "1\n");
	cli(&c, &run, "cancel", "1", NULL);
	cli(&c, &run, "submit", "-f", file_with("{\"argv\":[\"a\"],\"key\":\"k\",\"unique\":true}"), NULL);
	ck_assert_str_eq(run.out, "2\n");
	cli(&c, &run, "retry", "1", NULL);
	ck_assert_msg(run.status == 1 && strstr(run.err, "a unique key that no unfinished task has"), "%s", run.err);
	cli(&c, &run, "submit", "--unique", "true", NULL);
	ck_assert_msg(run.status != 0 && strstr(run.err, "--unique needs a key"), "%s", run.err);
	cli(&c, &run, "submit", "-f", file_with("{\"argv\":[\"a\"],\"unique\":true}"), NULL);
	ck_assert_msg(run.status != 0 && strstr(run.err, "unique: expected a task with a key"), "%s", run.err);
	cli(&c, &run, "submit", "-f", file_with("tasks:\n  a: {run: date, unique: true}\n"), NULL);
	ck_assert_msg(run.status != 0 && strstr(run.err, "unique"), "%s", run.err);
}
END_TEST

Suite *suite_story_cli_submit(void)
{
	Suite *suite = suite_create("story/cli_submit");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, files_bring_one_task_an_array_or_several);
	tcase_add_test(tcase, a_unique_key_matches_only_an_unfinished_task);
	tcase_add_test(tcase, a_mark_in_front_does_not_count_over_http_either);
	tcase_add_test(tcase, a_mistake_anywhere_in_a_file_submits_nothing);
	tcase_add_test(tcase, each_line_is_a_command_for_the_shell);
	tcase_add_test(tcase, the_same_file_is_new_work_and_with_its_key_it_goes_on);
	tcase_add_test(tcase, a_backslash_in_a_comment_continues_nothing);
	tcase_add_test(tcase, a_key_resumes_a_longer_file_but_not_a_shifted_one);
	suite_add_tcase(suite, tcase);
	return suite;
}
