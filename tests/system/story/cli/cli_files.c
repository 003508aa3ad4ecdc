/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/cli.h"

Suite *suite_story_cli_files(void);

#define SOON "heartbeat_ms = 500\n" /* an agent hears of a new schedule with the next answer */

/* Schedules that wait for files. */

static pid_t agent(void)
{
	pid_t pid = cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "1", "--file-quiet", "1", NULL);

	cluster_agent_online(&c, "one");
	return pid;
}

static void open_all(void)
{
	cluster_open(&c, SOON);
	(void)agent();
}

/* Sooner or later so many tasks have ended; then what they wrote, sorted. */
static const char *ended(size_t count)
{
	cluster_tasks(&c, "state=succeeded,failed", count);
	cli_shell(&c, &run, "dtss ls --columns id | xargs dtss logs | sort");
	return run.out;
}

START_TEST(each_file_that_is_whole_runs_it_once)
{
	open_all();
	cli_shell(
		&c, &run,
		"mkdir in && echo a >in/a.csv && "
		"dtss schedule add --on-file 'in/*.csv' --name import -- sh -c 'echo \"$1 $DTSS_FILE $(cat \"$1\")\"' x {} "
		"&& dtss schedule show import | grep words");
	ck_assert_ptr_nonnull(strstr(run.out, "/in/*.csv on "));
	(void)ended(1); /* it was there before, and nobody wrote to it any more */
	cli_shell(&c, &run, "echo no >in/b.txt; echo b >in/.tmp; mv in/.tmp in/b.csv; echo c >in/c.csv");
	(void)ended(3);
	cli_shell(&c, &run, "(echo d; dtss wait $(dtss run true); echo e) >in/d.csv");
	ck_assert_int_eq(cli_count(ended(5), "\n"), 5);
	ck_assert_ptr_nonnull(strstr(run.out, "/in/d.csv d\ne\n"));
}
END_TEST

/* The agent and the scheduler come back; and the path is one argument, whatever its bytes. */
START_TEST(no_file_is_told_twice_or_forgotten_over_restarts)
{
	pid_t pid;

	cluster_open(&c, SOON);
	pid = agent();
	cli_shell(&c, &run, "mkdir in && dtss schedule add --on-file in/ -- sh -c 'cat \"$1\"; [ $# = 1 ]' x {}");
	cluster_file_appears(&c, "work/agent-one.files");
	cli_shell(&c, &run, "echo one >in/one");
	(void)ended(1);
	cluster_kill(&c, pid, SIGKILL);
	cli_shell(&c, &run, "echo two >\"$(printf 'in/-a \\n\\377;$(x)\\047{}\\042')\"; echo three >in/three");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	(void)agent();
	ck_assert_str_eq(ended(3), "one\nthree\ntwo\n");
	cli_shell(&c, &run, "dtss schedule pause sh && echo four >in/four && dtss run true && dtss schedule resume sh");
	ck_assert_str_eq(ended(5), "four\none\nthree\ntwo\n");
	cli_shell(&c, &run, "dtss ls --state failed");
	ck_assert_str_eq(run.out, "");
}
END_TEST

/* Also one that has the name of another that was removed, which no agent may have noticed. */
START_TEST(each_new_schedule_has_the_files_that_are_there)
{
	open_all();
	cli_shell(&c, &run, "mkdir in && echo a >in/a && dtss schedule add --on-file in/ --name s -- echo first {}");
	(void)ended(1);
	cli_shell(&c, &run, "dtss schedule add --on-file in/ --name t -- echo second {}");
	(void)ended(2);
	cli_shell(&c, &run, "dtss schedule rm s && dtss schedule add --on-file in/ --name s -- echo third {}");
	(void)ended(3);
	cli_shell(&c, &run, "echo b >in/b");
	ck_assert_int_eq(cli_count(ended(5), "\n"), 5);
	ck_assert_int_eq(cli_count(run.out, "first "), 1);
	ck_assert_int_eq(cli_count(run.out, "second "), 2);
	ck_assert_int_eq(cli_count(run.out, "third "), 2);
}
END_TEST

static const struct {
	const char *arguments, *err;
	int status;
} wrong[] = {
	{ "--on-file '/in/*/a' -- cat {}", "--on-file: expected wildcards only in the last component of the path", 2 },
	{ "--on-file '' -- cat {}", "--on-file: expected", 2 },
	{ "--on-file '{/a,/b}/*' -- cat {}", "--on-file: put the leading / or ~/ outside the braces", 2 },
	{ "--on-file '~bob/in/*' -- cat {}", "--on-file: expected ~/ for your own home", 2 },
	{ "--on-signal file:in -- cat {}", "signal: expected a worker name and an absolute path", 1 },
	{ "--on-file in/ --overlap skip -- cat {}", "overlap: expected allow, because skip would drop files", 1 },
	{ "--on-file in/ --cron @daily -- cat {}", "cron: expected no cron expression, because {} needs a file path",
	  1 },
	{ "--on-file in/ -- sh -c 'cat {}'", "in a shell command, use \"$DTSS_FILE\"", 1 },
};

START_TEST(what_cannot_be_watched_is_refused)
{
	char script[200];

	cluster_open(&c, SOON);
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		snprintf(script, sizeof script, "dtss schedule add %s", wrong[i].arguments);
		cli_shell(&c, &run, script);
		ck_assert_msg(strstr(run.err, wrong[i].err), "%s: %s", script, run.err);
		ck_assert_int_eq(run.status, wrong[i].status);
	}
	cli_shell(&c, &run, "dtss schedule ls");
	ck_assert_str_eq(run.out, "");
	cli_shell(&c, &run, "dtss schedule add --on-file /in/ --every 1h --name b -- true && dtss schedule ls");
	ck_assert_msg(strstr(run.out, "b\t@every 1h; file:"), "%s%s", run.out, run.err);
	cli_shell(&c, &run,
		  "HOME=/home/me dtss schedule add --on-file '~/in/*.csv' --name h -- true && dtss schedule show h");
	ck_assert_msg(strstr(run.out, ":/home/me/in/*.csv\n"), "%s%s", run.out, run.err);
	cli_shell(&c, &run, "dtss schedule add --on-file in/ --name s -- cat {} && dtss schedule fire s");
	ck_assert_msg(strstr(run.err, "this one uses {} for a file path"), "%s", run.err);
	ck_assert_int_ne(run.status, 0);
}
END_TEST

START_TEST(a_schedule_that_is_changed_to_files_lets_them_overlap)
{
	cluster_open(&c, SOON);
	cli_shell(&c, &run,
		  "dtss schedule add --cron @daily --name t true && "
		  "dtss schedule edit --on-file in/ t && dtss schedule show --json t");
	ck_assert_msg(strstr(run.out, "\"allow\""), "%s%s", run.out, run.err);
	cli_shell(&c, &run, "dtss schedule edit --overlap skip t");
	ck_assert_msg(strstr(run.err, "overlap: expected allow, because skip would drop files"), "%s", run.err);
}
END_TEST

START_TEST(a_file_waits_while_the_queue_is_full)
{
	cluster_open(&c, SOON "tasks_max = 1\n");
	(void)agent();
	cli_shell(&c, &run,
		  "mkdir in && echo a >in/a && echo b >in/b && "
		  "dtss schedule add --on-file in/ -- sh -c 'sleep .3; cat \"$DTSS_FILE\"'");
	ck_assert_str_eq(ended(2), "a\nb\n");
}
END_TEST

/* The file 1.csv fits twice and runs once; braces in the name of the current directory are plain. */
START_TEST(braces_name_several_directories_and_endings)
{
	open_all();
	cli_shell(
		&c, &run,
		"mkdir -p '{x,y}/a' '{x,y}/b' && cd '{x,y}' && for f in a/1.csv a/2.log b/3.txt; do echo $f >$f; done && "
		"dtss schedule add --on-file '{a,b}/{*.{csv,txt},1.*}' -- cat {}");
	(void)ended(2);
	cli_shell(&c, &run, "echo last >'{x,y}/b/4.csv'");
	ck_assert_str_eq(ended(3), "a/1.csv\nb/3.txt\nlast\n");
}
END_TEST

/* The agent keeps running, or is restarted too. */
START_TEST(files_that_arrived_after_a_backup_run_after_the_restore)
{
	char script[256];
	pid_t pid;

	cluster_open(&c, SOON);
	pid = agent();
	cli_shell(&c, &run, "mkdir in; dtss schedule add --on-file 'in/*' -- cat {}; echo a >in/a");
	ck_assert_str_eq(ended(1), "a\n");
	(void)snprintf(script, sizeof script, "dtss store backup --path %s/store.db copy; echo b >in/b", c.store);
	cli_shell(&c, &run, script);
	ck_assert_str_eq(ended(2), "a\nb\n");
	if (_i)
		cluster_kill(&c, pid, SIGTERM);
	cluster_scheduler_kill(&c);
	(void)snprintf(script, sizeof script, "echo c >in/c; dtss store restore --path %s/store.db copy", c.store);
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == 0, "%s", run.err);
	cluster_scheduler_start(&c);
	if (_i)
		(void)agent();
	ck_assert_str_eq(ended(3), "a\nb\nc\n");
	cluster_log_has(&c, "one", "restored without the tasks of 1 reported file");
}
END_TEST

/* The directory is missing, so the agent's warning shows that it has the pattern. */
START_TEST(an_agent_learns_of_a_pattern_without_waiting_for_its_next_heartbeat)
{
	uint64_t begin_ns;

	cluster_open(&c, "heartbeat_ms = 20000\nlease_ms = 120000\n");
	(void)agent();
	cluster_log_has(&c, "one", "link to the scheduler established");
	cli_shell(&c, &run, "dtss run true");
	begin_ns = dtss_now().mono_ns;
	cli_shell(&c, &run, "dtss schedule add --on-file 'missing/*' -- true");
	cluster_log_has(&c, "one", "cannot watch");
	ck_assert_uint_lt(dtss_now().mono_ns - begin_ns, UINT64_C(8000000000));
}
END_TEST

Suite *suite_story_cli_files(void)
{
	Suite *suite = suite_create("story/cli_files");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, each_file_that_is_whole_runs_it_once);
	tcase_add_test(tcase, no_file_is_told_twice_or_forgotten_over_restarts);
	tcase_add_test(tcase, each_new_schedule_has_the_files_that_are_there);
	tcase_add_test(tcase, what_cannot_be_watched_is_refused);
	tcase_add_test(tcase, a_schedule_that_is_changed_to_files_lets_them_overlap);
	tcase_add_test(tcase, a_file_waits_while_the_queue_is_full);
	tcase_add_test(tcase, braces_name_several_directories_and_endings);
	tcase_add_loop_test(tcase, files_that_arrived_after_a_backup_run_after_the_restore, 0, 2);
	tcase_add_test(tcase, an_agent_learns_of_a_pattern_without_waiting_for_its_next_heartbeat);
	suite_add_tcase(suite, tcase);
	return suite;
}
