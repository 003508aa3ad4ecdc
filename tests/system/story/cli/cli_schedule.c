/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_schedule(void);

/* The slots of the tasks that there are, in seconds since 1970. */
static int slots(long *ret, int max)
{
	int count = 0;

	cli(&c, &run, "ls", "--label", "schedule=tick", "--json", NULL);
	for (const char *at = run.out; (at = strstr(at, "\"slot\":\"")) && count < max; count++) {
		struct tm tm = { 0 };

		at += strlen("\"slot\":\"");
		ck_assert_ptr_nonnull(strptime(at, "%Y-%m-%dT%H:%M:%SZ", &tm));
		ret[count] = (long)timegm(&tm);
	}
	return count;
}

START_TEST(each_second_has_its_task_though_the_scheduler_is_killed)
{
	long at[64];
	int count;

	cluster_open_with_agent(&c);
	cli(&c, &run, "schedule", "add", "--every", "1s", "--overlap", "allow", "--name", "tick", "--", "true", NULL);
	ck_assert_str_eq(run.out, "tick\n");
	for (int killed = 0; killed < 3; killed++) {
		while (slots(at, 64) < 2 * (killed + 1))
			;
		cluster_scheduler_kill(&c);
		cluster_scheduler_start(&c);
	}
	while ((count = slots(at, 64)) < 8)
		;
	for (int i = 1; i < count; i++)
		ck_assert_int_eq(at[i], at[i - 1] + 1);
}
END_TEST

START_TEST(a_name_may_stand_before_the_options)
{
	cluster_open(&c, NULL);
	cli_shell(&c, &run, "dtss schedule add tidy --every 5h -- rm -- x && dtss schedule show tidy --json");
	ck_assert_ptr_nonnull(strstr(run.out, "[\"rm\",\"--\",\"x\"]"));
	expect("dtss schedule add --every 5h rm -- x", "rm\n");
	ck_assert_ptr_nonnull(strstr(run.err, "treating \"rm\" as the command"));
	cli_shell(&c, &run, "dtss schedule add cp --every 5h from to");
	ck_assert_int_eq(run.status, 2);
	ck_assert_ptr_nonnull(strstr(run.err, "before the command \"cp\""));
}
END_TEST

START_TEST(a_second_trigger_of_a_kind_is_refused)
{
	cluster_open(&c, NULL);
	expect("dtss schedule add --cron @daily --every 5h true; "
	       "dtss schedule add --on-signal go --on-file /in/ true; dtss schedule ls",
	       "");
	ck_assert_int_eq(cli_count(run.err, "a schedule can have only one"), 2);
}
END_TEST

START_TEST(a_task_awaits_a_signal)
{
	struct cli_run other = { 0 };

	cluster_open_with_agent(&c);
	expect("dtss submit --hold -- true && dtss submit --await go -- echo there && "
	       "dtss submit --await go --after 1 -- echo then && dtss why 2",
	       "1\n2\n3\nwaits for signal \"go\"\n");
	cli_shell(&c, &run, "dtss signal stop");
	ck_assert_ptr_nonnull(strstr(run.err, "no schedule or task is waiting for signal stop"));
	expect("dtss why 3 && dtss signal go && dtss submit --await go -- true && dtss wait 2 && dtss logs 2",
	       "waits for task 1 to succeed, and for a signal\n4\nthere\n");
	/* the third has heard it, though it waits for the first; the fourth came too late */
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	expect("dtss release 1 && dtss wait 3 && dtss logs 3 && dtss why 4", "then\nwaits for signal \"go\"\n");
	cli_start(&c, &run, "run", "--await", "go", "--", "echo", "fifth", NULL);
	cli_says(&run, 1, "waiting: for signal \"go\"\n");
	cli_shell(&c, &other, "dtss signal go");
	cli_end(&c, &run);
	ck_assert_str_eq(run.out, "fifth\n");
	cli_free(&other);
}
END_TEST

START_TEST(its_last_result_is_that_of_what_was_retried)
{
	cluster_open_with_agent(&c);
	cli_shell(&c, &run,
		  "dtss schedule add --cron '0 0 1 1 *' --name yearly -- test -e $PWD/mended && dtss wait $(dtss "
		  "schedule fire yearly); dtss schedule ls");
	ck_assert_ptr_nonnull(strstr(run.out, "\tfailed, exit 1\n"));
	cli_shell(&c, &run, ": >mended; dtss wait $(dtss retry 1) && dtss schedule ls");
	ck_assert_ptr_nonnull(strstr(run.out, "\tsucceeded\n"));
}
END_TEST

START_TEST(a_schedule_can_be_looked_at_changed_and_run_by_hand)
{
	cluster_open_with_agent(&c);
	expect("dtss schedule add --cron '30 2 * * Mon-Fri' --tz Asia/Tokyo -- /bin/echo hello", "echo\n");
	cli_shell(&c, &run, "dtss schedule ls");
	ck_assert_ptr_nonnull(strstr(run.out, "echo\t30 2 * * Mon-Fri\t"));
	cli_shell(&c, &run, "dtss schedule show echo");
	ck_assert_ptr_nonnull(strstr(run.out, "every weekday at 02:30, Asia/Tokyo\n"));
	expect("dtss wait $(dtss schedule fire echo) && dtss logs 1", "hello\n");
	cli_shell(&c, &run,
		  "dtss schedule edit echo --every 1h -- /bin/echo there && dtss schedule pause echo && "
		  "dtss wait $(dtss schedule fire echo) && dtss logs 2 && dtss schedule ls");
	ck_assert_ptr_nonnull(strstr(run.out, "there\necho\t@every 1h\tpaused\t"));
	cli_shell(&c, &run,
		  "dtss schedule resume echo && dtss schedule edit echo --cron @daily && dtss schedule backfill "
		  "echo --from 2026-01-05T00:00:00+09:00 --to 2026-01-07T00:00:00+09:00 && dtss ls --label "
		  "slot=2026-01-05T15:00:00Z --json");
	ck_assert_ptr_nonnull(strstr(run.out, "2026-01-04T15:00:00Z\t3\n2026-01-05T15:00:00Z\t4\n"));
	ck_assert_ptr_nonnull(strstr(run.out, "\"id\":4,"));
	expect("dtss schedule edit --timeout 5m echo && dtss schedule show echo | grep timeout_ms;"
	       "dtss schedule edit --timeout 0 echo && dtss schedule show echo | grep timeout_ms",
	       "echo\ntimeout_ms        300000\necho\ntimeout_ms        0\n");
	expect("dtss schedule rm echo && dtss schedule ls", "");
}
END_TEST

START_TEST(when_the_machine_has_started_an_agent_says_so_once)
{
	pid_t agent;

	cluster_open(&c, NULL);
	cli_shell(&c, &run, "echo '@reboot echo up' | dtss schedule import -");
	ck_assert_int_eq(run.status, 0);
	for (int i = 0; i < 2; i++) {
		agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "1", NULL);
		expect("until dtss ls --label crontab --state succeeded | grep -q .; do :; done; "
		       "dtss run true; dtss ls --label crontab | wc -l",
		       "1\n");
		cluster_kill(&c, agent, SIGTERM);
	}
}
END_TEST

START_TEST(the_last_run_is_at_hand)
{
	cluster_open_with_agent(&c);
	expect("dtss schedule add --every 1d --name sad -- sh -c 'echo no disk; exit 3' && dtss logs sad; "
	       "dtss schedule fire sad && dtss wait sad; dtss schedule ls | cut -f8; dtss logs sad; dtss why sad; "
	       "dtss logs gone; dtss cancel sad",
	       "sad\n1\nfailed, exit 3\nno disk\nthe task has ended: failed, exit 3\n");
	ck_assert_str_eq(
		run.err,
		"dtss: schedule sad has not run yet\ndtss: task 1: exit 3\n"
		"dtss: \"gone\" is not a task ID or the name of a schedule; select tasks with --name or --group\ndtss: invalid task ID \"sad\": expected a positive integer\n");
}
END_TEST

START_TEST(a_signal_runs_what_waits_for_it_once)
{
	cluster_open_with_agent(&c);
	cli_shell(&c, &run,
		  "dtss schedule add --on-signal deployed --name a -- sh -c 'echo a $DTSS_PAYLOAD' && "
		  "dtss schedule add --on-signal deployed --name b -- echo b && "
		  "dtss schedule add --on-signal other -- true && dtss schedule show a");
	ck_assert_ptr_nonnull(strstr(run.out, "on signal deployed\n"));
	cli_shell(&c, &run, "dtss signal nothing");
	ck_assert_str_eq(run.err, "dtss: no schedule or task is waiting for signal nothing\n");
	expect("dtss signal deployed 'version 7' && dtss wait --label schedule=a && "
	       "dtss wait --label schedule=b && dtss ls | wc -l && dtss logs 1 && dtss logs 2",
	       "2\na version 7\nb\n");
}
END_TEST

static const struct {
	const char *arguments;
	const char *err; /* a part of it */
	int status;
} wrong[] = {
	{ "add -- true", "expected --cron EXPRESSION, --every DURATION, --on-signal NAME or --on-file PATTERN", 2 },
	{ "add --cron '0 25 * * *' -- true", "--cron: the hour must be 0 to 23, at \"25 * * *\"", 2 },
	{ "add --cron '0 0 30 2 *' -- true", "this date never occurs", 2 },
	{ "add --every soon -- true", "--every: expected a duration such as 90s or 2h", 2 },
	{ "add --every 1h --missed never -- true", "--missed: expected run_once, skip or run_all", 2 },
	{ "add --every 1h --except today -- true", "except: expected dates such as 2026-12-24", 1 },
	{ "add --every 1h --tz Europe/Berlim -- true", "(did you mean Europe/Berlin?)", 1 },
	{ "add --every 1h -- taken", "a schedule with this name already exists", 1 },
	{ "add --every 1h --end '2020-01-01 00:00' -- true", "--end: expected a time after the next run", 1 },
	{ "add --cron '@at 2020-01-01' -- true",
	  "cron: expected an expression with at least one run time in the future", 1 },
	{ "add --cron @reboot --on-signal go -- true", "@reboot cannot be combined with --on-signal", 1 },
	{ "add --on-signal go --except today -- true", "except: expected dates such as 2026-12-24", 1 },
	{ "add --every 1h --on '' -- true", "--on: expected a name of 1 to", 2 },
	{ "import --on '' tab", "--on: expected a worker or host name of 1 to", 2 },
	{ "edit taken --every ''", "cron: expected a cron expression, or the field \"signal\" instead", 1 },
	{ "backfill taken --from 2001-01-01", "more than 10000 scheduled times; shorten it", 1 },
	{ "edit taken --name other", "a schedule cannot be renamed", 2 },
	{ "edit taken", "nothing to change: specify an option", 2 },
	{ "edit nobody --every 1h", "there is no schedule nobody", 1 },
	{ "fire nobody", "there is no schedule nobody", 1 },
	{ "backfill taken", "--from TIME is required", 2 },
};

START_TEST(what_is_wrong_is_said_and_changes_nothing)
{
	char script[200];

	cluster_open(&c, NULL);
	cli_shell(&c, &run, "dtss schedule add --every 1h taken && dtss schedule ls");
	ck_assert_int_eq(run.status, 0);
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		snprintf(script, sizeof script, "dtss schedule %s", wrong[i].arguments);
		cli_shell(&c, &run, script);
		ck_assert_msg(strstr(run.err, wrong[i].err), "%s: %s", script, run.err);
		ck_assert_int_eq(run.status, wrong[i].status);
	}
	cli_shell(&c, &run, "dtss schedule ls");
	ck_assert_int_eq(cli_count(run.out, "\n"), 1);
}
END_TEST

static const char *import(const char *crontab, const char *options)
{
	char script[1000];

	snprintf(script, sizeof script, "printf '%%s' '%s' >tab && dtss schedule import %s tab", crontab, options);
	cli_shell(&c, &run, script);
	return run.out;
}

START_TEST(a_crontab_moves_in)
{
	static const char still[] =
		"dtss: cron still runs these jobs too; remove them from the crontab so that they do not run twice\n";

	cluster_open_with_agent(&c);
	ck_assert_str_eq(import("0 0 * * *\n0 99 * * * x\n1 1 * * * fine\n", ""), "");
	ck_assert_int_eq(run.status, 1);
	ck_assert_ptr_nonnull(strstr(
		run.err,
		"tab:1: the line ends too early; expected five time fields and a command\ntab:2: the hour must be 0 to 23\n"));
	ck_assert_ptr_nonnull(strstr(import("CRON_TZ=Asia/Tokyo\r\nGREETING=hello\r\n\r\n30 2 * * 1  cat; echo "
					    "$GREETING 100\\%%one%two\r\n@hourly /bin/true\r\n",
					    ""),
				     "4\tadded\tcat-"));
	ck_assert_ptr_nonnull(strstr(run.out, "every Monday at 02:30, Asia/Tokyo\n5\tadded\ttrue-"));
	ck_assert_int_eq(strncmp(run.err, still, strlen(still)), 0);
	ck_assert_str_eq(
		run.err + strlen(still),
		"dtss: a job that hangs can take all slots and block the others; set --timeout with dtss schedule edit\n"
		"dtss: as under cron, runs that are due during downtime are skipped; --missed run_once catches up\n");
	expect("dtss wait $(dtss schedule fire $(dtss schedule ls | grep ^cat | cut -f 1)) && dtss logs 1",
	       "one\ntwo\nhello 100%\n");
	import("CRON_TZ=Asia/Tokyo\nGREETING=hello\n@daily /bin/true\n30 2 * * 1  cat; echo $GREETING 100\\%%one%two\n",
	       "--prune");
	ck_assert_ptr_nonnull(strstr(run.out, "3\tchanged\ttrue-"));
	ck_assert_ptr_nonnull(strstr(run.out, "4\tas it was\tcat-"));
	ck_assert_ptr_nonnull(
		strstr(import("@daily /bin/true\n", "--prune --dry-run --allow replaced_list"), "-\tremoved\tcat-"));
	ck_assert_ptr_null(strstr(run.err, still));
	ck_assert_ptr_nonnull(
		strstr(import("@daily /bin/true\n", "--prune --allow replaced_list"), "-\tremoved\tcat-"));
	ck_assert_ptr_nonnull(strstr(import("@daily /bin/true\n", ""), "1\tas it was\ttrue-"));
	ck_assert_str_eq(run.err, "");
	cli_shell(&c, &run, "cp tab copy && dtss schedule import copy");
	ck_assert_msg(strstr(run.out, "1\tleft out\ttrue-") && strstr(run.out, "/tab)\n"), "%s%s", run.out, run.err);
	cli_shell(&c, &run, "dtss schedule import --help");
	ck_assert_ptr_nonnull(strstr(run.out, " Cron keeps running the jobs until you remove "));
	cli_shell(&c, &run, "dtss schedule ls");
	ck_assert_int_eq(cli_count(run.out, "\n"), 1);
}
END_TEST

START_TEST(an_edit_changes_what_it_names_and_an_empty_value_takes_away)
{
	cluster_open(&c, NULL);
	cli_shell(&c, &run,
		  "dtss schedule add --name e --cron @daily --end 2200-01-01 --timeout 1m --on box --tag a --env A=1 "
		  "--group g --label k=v --cpus 1 --gpus 2 true && "
		  "dtss schedule edit e --env B=2 --tag '' --tag b --end '' --timeout '' --group '' --cpus '' --json");
	ck_assert_msg(strstr(run.out, "{\"A\":\"1\",\"B\":\"2\"}") && strstr(run.out, "[\"b\",\"dtss:on:box\"]") &&
			      strstr(run.out, "{\"k\":\"v\"}") && strstr(run.out, "{\"gpu\":2}"),
		      "%s%s", run.out, run.err);
	ck_assert(!strstr(run.out, "\"end\"") && !strstr(run.out, "timeout_ms"));
	cli_shell(&c, &run, "dtss schedule edit e --cron @reboot --tag '' --json");
	ck_assert_msg(strstr(run.out, "\"e\",\"signal\":\"boot:box\"") && strstr(run.out, "[\"dtss:on:box\"]"), "%s",
		      run.out);
}
END_TEST

START_TEST(a_signal_with_a_key_counts_once)
{
	cluster_open(&c, NULL);
	expect("dtss schedule add --on-signal go true && for k in a a b; do dtss signal --key $k go; done && dtss ls | wc -l",
	       "true\n2\n");
}
END_TEST

START_TEST(a_second_import_doubles_nothing_and_keeps_edits)
{
	cluster_open(&c, NULL);
	import("0 1 * * * (twice)\n0 2 * * * (twice)\n@reboot boot\n", "");
	cli_shell(&c, &run,
		  "for s in $(dtss schedule ls | cut -f 1); do dtss schedule edit $s --overlap skip --label a=b; done");
	ck_assert_int_eq(cli_count(run.out, "\n"), 3);
	ck_assert_ptr_nonnull(strstr(import("0 2 * * * (twice)\n@daily boot\n", "--prune"), "1\tas it was\ttwice-"));
	ck_assert_ptr_nonnull(strstr(import("0 3 * * * (twice)\n@daily boot\n", ""), "1\tchanged\ttwice-"));
	expect("dtss schedule ls | cut -f 2; dtss schedule ls --json | grep -c 'overlap.:.skip.*\"a\":\"b\"'",
	       "@daily\n0 3 * * *\n2\n");
	cli_shell(&c, &run, "echo '@hourly boot' | dtss schedule import --dry-run -");
	ck_assert_ptr_nonnull(strstr(run.err, "/tab) runs the same command"));
}
END_TEST

START_TEST(a_line_beyond_a_limit_stops_the_whole_import)
{
	cluster_open(&c, NULL);
	expect("printf '@daily fine\\n@daily %0300000d\\n%0300d * * * * x\\n' 0 0 | dtss schedule import - || dtss schedule ls",
	       "");
	ck_assert_msg(strstr(run.err, "-:2: ") && strstr(run.err, "-:3: the cron expression is longer than 256"), "%s",
		      run.err);
}
END_TEST

START_TEST(an_imported_job_of_a_user_without_a_home_has_a_directory)
{
	cluster_open(&c, NULL);
	import("@daily nobody true\n", "--system");
	cli_shell(&c, &run, "test -d \"$(dtss schedule show $(dtss schedule ls | cut -f 1) | sed -n 's/^cwd *//p')\"");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

Suite *suite_story_cli_schedule(void)
{
	Suite *suite = suite_create("story/cli_schedule");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, each_second_has_its_task_though_the_scheduler_is_killed);
	tcase_add_test(tcase, a_name_may_stand_before_the_options);
	tcase_add_test(tcase, a_second_trigger_of_a_kind_is_refused);
	tcase_add_test(tcase, a_task_awaits_a_signal);
	tcase_add_test(tcase, its_last_result_is_that_of_what_was_retried);
	tcase_add_test(tcase, a_schedule_can_be_looked_at_changed_and_run_by_hand);
	tcase_add_test(tcase, when_the_machine_has_started_an_agent_says_so_once);
	tcase_add_test(tcase, the_last_run_is_at_hand);
	tcase_add_test(tcase, a_signal_runs_what_waits_for_it_once);
	tcase_add_test(tcase, what_is_wrong_is_said_and_changes_nothing);
	tcase_add_test(tcase, a_crontab_moves_in);
	tcase_add_test(tcase, an_edit_changes_what_it_names_and_an_empty_value_takes_away);
	tcase_add_test(tcase, a_signal_with_a_key_counts_once);
	tcase_add_test(tcase, a_second_import_doubles_nothing_and_keeps_edits);
	tcase_add_test(tcase, a_line_beyond_a_limit_stops_the_whole_import);
	tcase_add_test(tcase, an_imported_job_of_a_user_without_a_home_has_a_directory);
	suite_add_tcase(suite, tcase);
	return suite;
}
