/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_notify(void);

/* Who wants to know when a task has ended is told by another. */

static void open_with_agent(const char *config)
{
	cluster_open(&c, config);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--grace", "1", NULL);
	cluster_agent_online(&c, "one");
}

#define TELL                                                                                                           \
	"--notify-run 'echo \"$DTSS_ENDED_TASK $DTSS_ENDED_NAME $DTSS_ENDED_STATE $DTSS_ENDED_CAUSE "                  \
	"$DTSS_ENDED_EXIT_CODE $DTSS_ENDED_ATTEMPTS $DTSS_ENDED_SCHEDULE $DTSS_ENDED_WORKER\"' "

START_TEST(an_end_is_told_with_what_happened)
{
	open_with_agent(NULL);
	cli_shell(&c, &run,
		  "dtss submit --wait " TELL
		  "--name bad --retries 1 -- sh -c 'exit 3'; dtss wait --name notice; dtss logs 2; "
		  "dtss submit --wait " TELL "--notify-on failed -- true; "
		  "dtss submit --wait " TELL
		  "--notify-on succeeded,cancelled --name good -- true; dtss wait --name notice; "
		  "dtss ls --name notice --columns id,labels");
	ck_assert_ptr_nonnull(strstr(run.out, "\n1 bad failed exit 3 2  one\n"));
	ck_assert_ptr_nonnull(strstr(run.out, "\n2\tnotice_of=1\n5\tnotice_of=4\n"));
	cli_shell(&c, &run,
		  "dtss schedule add --cron '0 0 1 1 *' --name yearly " TELL "-- false; dtss schedule fire yearly; "
		  "dtss wait 6");
	json_decref(cluster_until(&c, 7, "end"));
	expect("dtss logs 7", "6 yearly failed exit 1 1 yearly one\n");
	cli_shell(&c, &run,
		  "dtss submit --notify-run true --notify-on running -- true; dtss submit --notify-on failed -- true");
	ck_assert_ptr_nonnull(strstr(run.err, "--notify-on: expected a comma-separated list of succeeded, failed"));
	ck_assert_ptr_nonnull(strstr(run.err, "--notify-on needs a command to run; add --notify-run"));
	cli_teardown();
}
END_TEST

/* Once, though the scheduler dies again and again, and though there is not always room for another task. */
START_TEST(each_end_is_told_once)
{
	open_with_agent("queue_tasks_max = 60\n");
	expect("for i in $(seq 60); do echo \"sleep 0.$i\"; done | "
	       "dtss submit --notify-run 'echo $DTSS_ENDED_TASK >>told' --cwd . --lines - | wc -l",
	       "60\n");
	for (int i = 0; i < 4; i++) {
		cluster_scheduler_kill(&c);
		cluster_scheduler_start(&c);
		cli_shell(&c, &run,
			  "touch told; have=$(wc -l <told); "
			  "until [ $have -ge 60 ] || [ $(wc -l <told) -gt $have ]; do sleep 0.01; done");
	}
	expect("until [ $(wc -l <told) -ge 60 ]; do sleep 0.01; done; dtss wait --name notice; sort -n told | uniq | wc -l; "
	       "wc -l <told; dtss ls --name notice | wc -l",
	       "60\n60\n60\n");
	cli_teardown();
}
END_TEST

/* Each notification waits for its own file, so the second can start only when the first has left the spare slot. */
START_TEST(a_full_agent_runs_one_notification_at_a_time)
{
	open_with_agent(NULL);
	expect("for i in 1 2 3 4; do dtss submit -- sleep 600; done >/dev/null; "
	       "until [ $(dtss ls --state running | wc -l) = 4 ]; do sleep 0.05; done; "
	       "for i in a b; do dtss cancel $(dtss submit --name $i --notify-run "
	       "'touch $DTSS_ENDED_NAME; until [ -e go-$DTSS_ENDED_NAME ]; do sleep 0.05; done' -- true); done >/dev/null; "
	       "dtss submit --name other --priority 9 -- true >/dev/null; until [ -e a ]; do sleep 0.05; done; "
	       "dtss ls --state ready --columns name | sort; touch go-a go-b; dtss wait --name notice; ls b; "
	       "dtss ls --state ready --columns name; dtss cancel 1 2 3 4 >/dev/null",
	       "notice\nother\nb\nother\n");
	cli_teardown();
}
END_TEST

START_TEST(a_notification_behind_a_hung_one_is_logged)
{
	open_with_agent(NULL);
	expect("for i in 1 2 3 4; do dtss submit -- sleep 600; done >/dev/null; "
	       "until [ $(dtss ls --state running | wc -l) = 4 ]; do sleep 0.05; done; "
	       "for i in a b; do dtss cancel $(dtss submit --notify-run 'touch a; sleep 600' -- true) >/dev/null; "
	       "until [ -e a ]; do sleep 0.05; done; done",
	       "");
	cluster_log_has(&c, "dtssd", "notification 8 (notice_of=7) waits for a worker");
	expect("grep -c 'notification 6' dtssd.log; dtss cancel 8 6 1 2 3 4 >/dev/null", "0\n");
	cli_teardown();
}
END_TEST

/* The fair key puts the other task ahead of the alerts. */
START_TEST(a_full_queue_runs_one_overdue_alert_at_a_time)
{
	open_with_agent(NULL);
	expect("dtss queue set default --concurrency 1 2>/dev/null; dtss submit -- sleep 600 >/dev/null; "
	       "until dtss ls --state running | grep -q .; do sleep 0.05; done; "
	       "dtss submit --name other --fair-key k -- true >/dev/null; "
	       "for i in a b; do dtss schedule add $i --on-signal never --expect 100ms --notify-run "
	       "'touch $DTSS_ENDED_NAME; until [ -e go ]; do sleep 0.05; done' -- true; "
	       "until [ -e a ]; do sleep 0.05; done; done >/dev/null 2>&1; "
	       "until [ $(dtss ls --name notice | wc -l) = 2 ]; do sleep 0.05; done; "
	       "dtss ls --state ready --columns name | sort; touch go; dtss wait --name notice; ls b; "
	       "dtss ls --state ready --columns name; dtss cancel 2 1 >/dev/null",
	       "notice\nother\nb\nother\n");
	cli_teardown();
}
END_TEST

START_TEST(a_schedule_keeps_its_expectation_and_shows_its_last_warnings)
{
	open_with_agent(NULL);
	prints("echo 'setsid tail -f /dev/null & until grep -qx tail /proc/$!/comm; do sleep 0.01; done' >daemon", "");
	expect("e() { dtss schedule show $1 --json | grep -c expect_ms; }; "
	       "dtss schedule add a --cron @daily --expect 26h -- true >/dev/null; "
	       "curl -sf $DTSS_URL/v1/schedules -H 'Content-Type: application/json' "
	       "-d '{\"name\":\"a\",\"cron\":\"@daily\",\"task\":{\"argv\":[\"true\"]}}' >/dev/null; e a; "
	       "dtss schedule edit a --expect '' >/dev/null; e a; "
	       "for x in ', expect: 26h' ''; do "
	       "echo \"{name: w, schedule: {cron: '@daily'$x}, tasks: {t: {run: [sh, $PWD/daemon]}}}\" >w.yaml; "
	       "dtss apply w.yaml >/dev/null; e w; done; "
	       "dtss schedule edit a -- sh daemon >/dev/null; dtss schedule fire a w >/dev/null; "
	       "dtss wait 1 2 2>/dev/null; dtss schedule ls 2>&1 >/dev/null | cut -d ' ' -f 1-4; "
	       "dtss schedule show a 2>&1 | grep -c 'task 1 .*daemon tail'",
	       "1\n0\n1\n0\ndtss: warning: schedule a:\ndtss: warning: schedule w:\n1\n");
	cli_teardown();
}
END_TEST

START_TEST(an_import_that_conflicts_with_an_expectation_changes_nothing)
{
	open_with_agent(NULL);
	expect("printf '0 1 * * * echo a\\n0 2 * * * true\\n' >tab; dtss schedule import --tz UTC tab >/dev/null 2>&1; "
	       "dtss schedule edit $(dtss schedule ls | cut -f 1 | grep ^true) --expect 26h >/dev/null 2>&1; "
	       "printf '5 1 * * * echo a\\n0 2 * * 1-5 true\\n' >tab; for x in --dry-run ''; do "
	       "dtss schedule import --tz UTC --prune $x tab >out 2>&1; echo $?; grep -o -e 74h -e tab:2 out; done; "
	       "dtss schedule ls --json | grep -c '5 1 [*]' || true",
	       "1\n74h\ntab:2\n1\n74h\ntab:2\n0\n");
	cli_teardown();
}
END_TEST

START_TEST(a_run_that_is_left_out_does_not_meet_an_expectation)
{
	open_with_agent(NULL);
	expect("echo '{name: w, tasks: {t: {if: test -d nas, run: [echo]}}}' >w.yaml; exec 2>/dev/null; "
	       "dtss schedule add a --on-signal go --expect 1ms --if 'test -d nas' -- true; "
	       "dtss schedule add w --on-signal go --expect 1ms -f w.yaml; "
	       "since() { dtss schedule ls 2>&1 | grep overdue; }; "
	       "late() { until [ $(since | wc -l) = 2 ]; do sleep 0.05; done; }; late; since >old; "
	       "t=$(date +%s); while [ $(date +%s) = $t ]; do sleep 0.05; done; "
	       "dtss schedule fire a w >/dev/null; dtss wait 1 2; late; since | grep -cFf old; mkdir nas; "
	       "dtss schedule fire a w >/dev/null; dtss wait 3 4; while since | grep -qFf old; do sleep 0.05; done",
	       "a\nw\n2\n");
	cli_teardown();
}
END_TEST

START_TEST(an_import_does_not_overwrite_an_edit_unasked)
{
	open_with_agent(NULL);
	expect("echo '@daily true' >tab; n=$(dtss schedule import --tz UTC tab 2>/dev/null | cut -f 3); "
	       "dtss schedule edit $n --env DB=prod --cwd /usr >/dev/null; "
	       "for x in '' --allow=replaced_list ''; do dtss schedule import --tz UTC $x tab >out 2>&1; "
	       "echo $? $(grep -c -e 'remove the variable DB' -e HOME=/usr out); done",
	       "1 2\n0 0\n0 0\n");
	cli_teardown();
}
END_TEST

START_TEST(an_option_does_not_become_the_command)
{
	open_with_agent(NULL);
	expect("dtss schedule add a --cron @daily -- --expect 26h true 2>&1 | grep -c 'options before --'; "
	       "dtss schedule edit a -- --timeout 1h 2>/dev/null; echo $?",
	       "1\n1\n");
	cli_teardown();
}
END_TEST

START_TEST(a_notification_gets_the_uploads)
{
	open_with_agent(NULL);
	cli_shell(
		&c, &run,
		"mkdir -p p/bin; printf '#!/bin/sh\\ntest -e top && echo here || echo uploaded\\n' >p/bin/alert; "
		"chmod +x p/bin/alert; touch top; "
		"try() { printf 'uploads: [bin/]\\nnotify_run: %s\\ntasks: {a: \"false\"}\\n' \"$1\" >p/w.yaml; "
		"dtss submit --wait -f p/w.yaml >/dev/null 2>&1; dtss wait --name notice; "
		"dtss logs $(dtss ls --name notice --columns id | tail -n 1); }; "
		"try ./bin/alert; try 'true; A=b sh bin/alert x'; try 'p/bin/alert text/plain'; try 'cd p && bin/alert && ls'");
	ck_assert_str_eq(run.out, "uploaded\nuploaded\nhere\nuploaded\nbin\nw.yaml\n");
	cli_teardown();
}
END_TEST

START_TEST(the_default_command_reports_failed_and_overdue_schedules)
{
	open_with_agent("notify_run = echo $DTSS_ENDED_SCHEDULE $DTSS_ENDED_STATE $DTSS_ENDED_EXIT_CODE && ls\n");
	expect("touch mine; dtss schedule add a --on-signal go --queue q -- sh -c 'exit 3' >/dev/null 2>&1; "
	       "dtss wait $(dtss schedule fire a) 2>/dev/null; dtss wait 2; dtss logs 2; "
	       "dtss schedule edit a --expect 100ms >/dev/null 2>&1; "
	       "until dtss wait 3 2>/dev/null; do sleep 0.05; done; dtss logs 3; "
	       "dtss ls --name notice --columns queue,labels; dtss schedule show a --json | grep -c '\"overdue\"'; "
	       "curl -s $DTSS_URL/metrics | grep ^dtss_schedules_overdue",
	       "a failed 3\na overdue\ndefault\tnotice_of=schedule:a\ndefault\tnotice_of=schedule:a\n1\n"
	       "dtss_schedules_overdue 1\n");
	cli_teardown();
}
END_TEST

Suite *suite_story_cli_notify(void)
{
	Suite *suite = suite_create("story/cli_notify");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_test(tcase, an_end_is_told_with_what_happened);
	tcase_add_test(tcase, each_end_is_told_once);
	tcase_add_test(tcase, a_full_agent_runs_one_notification_at_a_time);
	tcase_add_test(tcase, a_notification_behind_a_hung_one_is_logged);
	tcase_add_test(tcase, a_full_queue_runs_one_overdue_alert_at_a_time);
	tcase_add_test(tcase, a_schedule_keeps_its_expectation_and_shows_its_last_warnings);
	tcase_add_test(tcase, an_import_that_conflicts_with_an_expectation_changes_nothing);
	tcase_add_test(tcase, a_run_that_is_left_out_does_not_meet_an_expectation);
	tcase_add_test(tcase, an_import_does_not_overwrite_an_edit_unasked);
	tcase_add_test(tcase, an_option_does_not_become_the_command);
	tcase_add_test(tcase, a_notification_gets_the_uploads);
	tcase_add_test(tcase, the_default_command_reports_failed_and_overdue_schedules);
	suite_add_tcase(suite, tcase);
	return suite;
}
