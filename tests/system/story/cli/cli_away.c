/* SPDX-License-Identifier: MIT */
/* What becomes of a task, and of who follows it, while its scheduler or its worker is away. */
#include <check.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "support/fixture/cli.h"
#include "support/nobody.h"

Suite *suite_story_cli_away(void);

static void touch(const char *name)
{
	char path[128];

	cluster_path(&c, name, path);
	close(open(path, O_WRONLY | O_CREAT, 0600));
}

/* What ctrl-c does. */
static void interrupt(void)
{
	ck_assert_int_eq(kill(run.pid, SIGINT), 0);
}

static void ends_with(int status, const char *last)
{
	cli_end(&c, &run);
	ck_assert_int_eq(run.status, status);
	ck_assert_msg(strstr(run.err, last) && strcmp(strstr(run.err, last), last) == 0, "%s", run.err);
}

/* ---- the scheduler ---- */

START_TEST(the_second_signal_leaves_a_task_that_cannot_be_cancelled)
{
	cli_start(&c, &run, "run", c.probe, "print", "on", "sleep", "600", NULL);
	cli_says(&run, 0, "on\n");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	interrupt();
	cli_says(&run, 1, "the scheduler is unavailable; waiting to cancel task 1 (press Ctrl-C again to exit");
	interrupt();
	ends_with(128 + SIGINT,
		  "dtss: task 1 may still be running; run dtss cancel 1 when the scheduler is available\n");
}
END_TEST

START_TEST(the_first_signal_cancels_when_the_scheduler_is_back)
{
	cli_start(&c, &run, "run", c.probe, "print", "on", "sleep", "600", NULL);
	cli_says(&run, 0, "on\n");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	interrupt();
	cli_says(&run, 1, "is unavailable; waiting to cancel task");
	cluster_scheduler_start(&c);
	ends_with(128 + SIGINT, "dtss: task 1: cancelled\n");
}
END_TEST

/* One that takes a request, and never answers. Two signals of one kind may arrive as one. */
START_TEST(who_leaves_before_an_answer_is_told_what_may_be)
{
	char url[NOBODY_URL_MAX], byte;
	int silent = nobody_open(url), client;

	ck_assert_int_eq(listen(silent, 1), 0);
	cli_start(&c, &run, "--url", url, "run", "true", NULL);
	client = accept(silent, NULL, NULL);
	ck_assert_int_eq(read(client, &byte, 1), 1);
	ck_assert_int_eq(kill(run.pid, SIGTERM), 0);
	interrupt();
	ends_with(128 + SIGINT,
		  "dtss: the scheduler did not confirm the submission; use dtss ls to check whether the task exists\n");
	close(client);
	close(silent);
}
END_TEST

/* From then on they are read, and do not end it by themselves. */
/* The C library may block all signals for a moment in a new process. dtss blocks SIGINT, but not SIGUSR1. */
static void until_it_blocks_signals(pid_t pid)
{
	unsigned long long blocked = 0;
	char path[64], line[256];

	snprintf(path, sizeof path, "/proc/%d/status", (int)pid);
	while (!(blocked & 1 << (SIGINT - 1)) || blocked & 1 << (SIGUSR1 - 1)) {
		FILE *f = fopen(path, "re");

		ck_assert_ptr_nonnull(f);
		while (fgets(line, sizeof line, f))
			(void)sscanf(line, "SigBlk: %llx", &blocked);
		fclose(f);
	}
}

/* A connection that waits there keeps others from being made. */
START_TEST(the_first_signal_leaves_when_nothing_was_submitted)
{
	char url[NOBODY_URL_MAX];
	int full = nobody_open(url), first = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in at;
	socklen_t len = sizeof at;

	ck_assert_int_eq(listen(full, 0), 0);
	ck_assert_int_eq(getsockname(full, (struct sockaddr *)&at, &len), 0);
	ck_assert_int_eq(connect(first, (struct sockaddr *)&at, len), 0);
	cli_start(&c, &run, "--url", url, "run", "true", NULL);
	until_it_blocks_signals(run.pid);
	interrupt();
	ends_with(128 + SIGINT, "dtss: nothing was submitted\n");
	close(first);
	close(full);
}
END_TEST

/* Begins when the scheduler has told it something, and is then left alone. */
static void looks_on(const char *script, int stream, const char *first, const char *last)
{
	cli_shell_start(&c, &run, script);
	cli_says(&run, stream, first);
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	interrupt();
	ends_with(128 + SIGINT, last);
	cluster_scheduler_start(&c);
}

START_TEST(who_only_looks_on_leaves_at_once)
{
	(void)cluster_probe(&c, NULL, "exit", "3", NULL);
	(void)cluster_probe(&c, NULL, "print", "on", "sleep", "600", NULL);
	looks_on("exec dtss wait 1 2", 1, "task 1: exit 3\n",
		 "dtss: stopped waiting; this does not cancel the unfinished tasks\n");
	looks_on("exec dtss logs --follow 2", 0, "on\n", "dtss: stopped waiting; this does not cancel task 2\n");
}
END_TEST

START_TEST(a_log_is_followed_through_an_absence)
{
	char go[128];

	cluster_path(&c, "go", go);
	(void)cluster_probe(&c, NULL, "print", "on", "wait", go, "print", "and on", NULL);
	cli_start(&c, &run, "logs", "--follow", "1", NULL);
	cli_says(&run, 0, "on\n");
	cluster_scheduler_kill(&c);
	cli_says(&run, 1, "); retrying (press Ctrl-C to stop)");
	cluster_scheduler_start(&c);
	touch("go");
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "on\nand on\n");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

/* ---- the worker ---- */

START_TEST(it_is_told_that_a_task_starts_again)
{
	const char *script = "if [ $DTSS_ATTEMPT = 1 ]; then echo first; sleep 600; fi; echo second";

	cli_start(&c, &run, "run", "sh", "-c", script, NULL);
	cli_says(&run, 0, "first\n");
	cluster_kill(&c, c.agents[0], SIGKILL);
	cli_says(&run, 1, "dtss: task 1: worker one was lost; retrying\nwaiting: ");
	(void)cluster_agent(&c, CLUSTER_SAME, "two", "--grace", "1", NULL);
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "first\nsecond\n");
	ck_assert_ptr_nonnull(strstr(run.err, "also contains that of an earlier attempt"));
	ck_assert_int_eq(run.status, 125);
}
END_TEST

Suite *suite_story_cli_away(void)
{
	Suite *suite = suite_create("story/cli_away");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, cli_setup_short_grace, cli_teardown);
	tcase_add_test(tcase, the_second_signal_leaves_a_task_that_cannot_be_cancelled);
	tcase_add_test(tcase, the_first_signal_cancels_when_the_scheduler_is_back);
	tcase_add_test(tcase, who_leaves_before_an_answer_is_told_what_may_be);
	tcase_add_test(tcase, the_first_signal_leaves_when_nothing_was_submitted);
	tcase_add_test(tcase, who_only_looks_on_leaves_at_once);
	tcase_add_test(tcase, a_log_is_followed_through_an_absence);
	tcase_add_test(tcase, it_is_told_that_a_task_starts_again);
	suite_add_tcase(suite, tcase);
	return suite;
}
