/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_retry(void);

/*
 * A morning: some of the night's tasks failed, and what waited for them was skipped. The cause is mended, and they are
 * retried, perhaps more than once, for who knows what the first try did. Each task writes a line when it runs.
 */
#define FAILED 3
#define EACH 2 /* wait for each of them */

static char runs[128], mended[128];

static void setup(void)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", NULL);
	cluster_agent_online(&c, "one");
	cluster_path(&c, "runs", runs);
	cluster_path(&c, "mended", mended);
}

/* Ids 1, 2, 3 fail; 4 and 5 wait for 1, 6 and 7 for 2, 8 and 9 for 3. */
static void night(void)
{
	char command[512], after[16];
	int i;

	snprintf(command, sizeof command, "echo first >> %s; test -e %s", runs, mended);
	for (i = 0; i < FAILED; i++)
		cli(&c, &run, "submit", "--key", (const char *[]){ "a", "b", "c" }[i], "sh", "-c", command, NULL);
	snprintf(command, sizeof command, "echo second >> %s", runs);
	for (i = 0; i < FAILED * EACH; i++) {
		snprintf(after, sizeof after, "%d", 1 + i / EACH);
		cli(&c, &run, "submit", "--after", after, "sh", "-c", command, NULL);
	}
	for (i = 1; i <= FAILED; i++)
		json_decref(cluster_until(&c, (uint64_t)i, "failed"));
	for (; i <= FAILED + FAILED * EACH; i++)
		json_decref(cluster_until(&c, (uint64_t)i, "skipped"));
}

static int lines(const char *word)
{
	char line[64];
	FILE *file = fopen(runs, "r");
	int count = 0;

	ck_assert_ptr_nonnull(file);
	while (fgets(line, sizeof line, file))
		count += strncmp(line, word, strlen(word)) == 0;
	ck_assert_int_eq(fclose(file), 0);
	return count;
}

/* What took its place, which comes soon, has succeeded. */
static void done_again(uint64_t id)
{
	long long next = -1;
	int waited;

	for (waited = 0; next < 0 && waited < CLUSTER_WAIT_MS; waited += 20) {
		json_t *task = cluster_until(&c, id, "end");

		next = cluster_number(task, "retried_by");
		json_decref(task);
		if (next < 0)
			usleep(20000);
	}
	ck_assert_int_gt(next, 0);
	json_decref(cluster_until(&c, (uint64_t)next, "succeeded"));
}

START_TEST(what_failed_is_done_once_more_with_all_that_waited_for_it)
{
	char first[64];
	uint64_t id;
	int round;

	night();
	cli(&c, &run, "ls", "--state", "failed", "--columns", "id", NULL);
	ck_assert_str_eq(run.out, "1\n2\n3\n");
	ck_assert_int_eq(close(creat(mended, 0600)), 0);
	for (round = 0; round < 3; round++) {
		cli(&c, &run, "retry", "1", "2", "3", NULL);
		ck_assert_int_eq(run.status, 0);
		if (round == 0)
			snprintf(first, sizeof first, "%s", run.out);
		ck_assert_str_eq(run.out, first);
		ck_assert_int_eq(strstr(run.err, "task 1 was already retried as task ") != NULL, round > 0);
	}
	for (id = 1; id <= FAILED + FAILED * EACH; id++)
		done_again(id);
	ck_assert_int_eq(lines("first"), 2 * FAILED);
	ck_assert_int_eq(lines("second"), FAILED * EACH);
	cli(&c, &run, "ls", "--state", "failed,skipped", "--columns", "id", NULL);
	ck_assert_str_eq(run.out, "");
	cli(&c, &run, "ls", "--state", "failed", "--retried", "--columns", "id", NULL);
	ck_assert_str_eq(run.out, "1\n2\n3\n");
}
END_TEST

START_TEST(what_was_retried_says_so)
{
	char id[16], *end;
	json_t *task;

	night();
	cli(&c, &run, "why", "4", NULL);
	ck_assert_str_eq(run.out, "the task has ended: skipped, because task 1 failed\n");
	cli(&c, &run, "retry", "1", NULL);
	snprintf(id, sizeof id, "%ld", strtol(run.out, &end, 10));
	json_decref(cluster_until(&c, strtoull(id, NULL, 10), "failed")); /* nothing was mended */
	cli(&c, &run, "why", "1", NULL);
	ck_assert_ptr_nonnull(strstr(run.out, "the task has ended: failed, exit 1; retried as "));
	cli(&c, &run, "retry", "1", NULL);
	ck_assert_ptr_nonnull(strstr(run.err, " (state: failed); to retry again, run dtss retry "));
	ck_assert_int_eq(lines("first"), FAILED + 1);
	cli(&c, &run, "show", "1", NULL);
	ck_assert_ptr_nonnull(strstr(run.out, "retried_by "));
	/* the key names the newest, and who waits for the old one waits for that */
	task = cluster_until(&c, strtoull(id, NULL, 10), "failed");
	ck_assert_str_eq(cluster_text(task, "key"), "a");
	ck_assert_int_eq(cluster_number(task, "retry_of"), 1);
	json_decref(task);
	ck_assert_int_eq(close(creat(mended, 0600)), 0);
	cli(&c, &run, "retry", id, NULL);
	ck_assert_str_eq(run.err, "");
	cli(&c, &run, "run", "--after", "1", "echo", "hi", NULL);
	ck_assert_str_eq(run.out, "hi\n");
}
END_TEST

START_TEST(whoever_waits_for_what_was_skipped_waits_for_what_took_its_place)
{
	static const char line[] = "dtss: task 4 has no output; it was retried as task ";

	night();
	cli(&c, &run, "wait", "4", NULL);
	ck_assert_str_eq(run.err, "dtss: task 4: skipped because of its dependency on task 1\n");
	cli_shell(&c, &run, "dtss retry 2 >again; dtss wait 6"); /* nothing was mended */
	ck_assert_ptr_nonnull(strstr(run.err, ": skipped because of its dependency on task "));
	ck_assert_int_eq(run.status, 1);
	ck_assert_int_eq(lines("second"), 0);
	ck_assert_int_eq(close(creat(mended, 0600)), 0);
	cli_shell(&c, &run, "dtss retry 1 >again; dtss wait 4 5 1");
	ck_assert_ptr_nonnull(strstr(run.err, "dtss: task 4 was retried as task "));
	ck_assert_int_eq(cli_count(run.err, "\n"), 3);
	ck_assert_int_eq(run.status, 0);
	ck_assert_int_eq(lines("second"), EACH);
	cli(&c, &run, "logs", "4", NULL);
	ck_assert_msg(strncmp(run.err, line, strlen(line)) == 0, "%s", run.err);
	ck_assert_int_eq(run.status, 0);
	cli(&c, &run, "logs", "--follow", "4", NULL);
	ck_assert_msg(strncmp(run.err, line, strlen(line)) == 0, "%s", run.err);
}
END_TEST

Suite *suite_story_cli_retry(void)
{
	Suite *s = suite_create("story_cli_retry");
	TCase *t = tcase_create("cli_retry");

	tcase_add_checked_fixture(t, setup, cli_teardown);
	tcase_set_timeout(t, 120);
	tcase_add_test(t, what_failed_is_done_once_more_with_all_that_waited_for_it);
	tcase_add_test(t, what_was_retried_says_so);
	tcase_add_test(t, whoever_waits_for_what_was_skipped_waits_for_what_took_its_place);
	suite_add_tcase(s, t);
	return s;
}
