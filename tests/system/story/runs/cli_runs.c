/* SPDX-License-Identifier: MIT */
/* dtss runs, rerun and mark. The tests check what the tasks wrote to files. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "support/fixture/script.h"
#include "support/tokens.h"

Suite *suite_story_cli_runs(void);

#define UNTIL(condition) "until " condition "; do sleep 0.02; done; "
#define DAILY "--cron '30 0 * * *' --tz Europe/Berlin --begin 2200-01-01T00:00:00Z"
#define ADD "dtss schedule add w " DAILY " -f w.yaml >/dev/null; "
#define EDIT "dtss schedule edit w -f w.yaml >/dev/null; "
/* The day of the month in the schedule's zone, which is not the day in UTC. */
#define DAY "$(echo $DTSS_SLOT_LOCAL | cut -c9-10)"
#define PERIOD(from, to) " --from 2020-03-" #from " --to 2020-03-" #to
#define BACKFILL(from, to) "dtss schedule backfill w" PERIOD(from, to) " >/dev/null; "
#define IDLE UNTIL("test -z \"$(dtss runs --state queued,running)\"")
#define WITHOUT_RUNS "python3 $DTSS_SOURCE/tests/system/story/runs/without_runs.py "
#define AWAIT_GO UNTIL("test -e go")
#define STATES "dtss runs w | cut -f3; "

/* Age limits apply only a minute after a start, so these tests use count limits. unit/node_runs covers the ages. */
static void restart_with(const char *config)
{
	cluster_scheduler_kill(&c);
	cluster_write(&c, "dtssd.conf", config);
	cluster_scheduler_start(&c);
}

START_TEST(repairs_and_new_runs_take_turns)
{
	static const char *const repairs[] = { "dtss retry --all", "dtss rerun --schedule w" PERIOD(01, 04) };

	cluster_write(&c, "w.yaml",
		      "tasks:\n"
		      "  a: test -e ok && echo " DAY " >shared && echo begin >>log && " AWAIT_GO "\n"
		      "  b: {after: a, run: 'test $(cat shared) = " DAY " && echo end >>log'}\n");
	expect(ADD BACKFILL(01, 04) IDLE STATES "touch ok", "failed\nfailed\nfailed\n");
	cli_shell(&c, &run, repairs[_i]);
	ck_assert_msg(run.status == 0, "%s", run.err);
	exits("dtss schedule fire w", 0, "is queued");
	expect(UNTIL("test -e log") STATES, "running\nqueued\nqueued\nqueued\n");
	expect("touch go; " IDLE "xargs <log", "begin end begin end begin end begin end\n");
}
END_TEST

START_TEST(a_rerun_names_the_overrides_that_it_keeps)
{
	static const char kept[] =
		"dtss: run w@1 keeps its earlier --set value of stage; to change it, rerun it with --set stage=VALUE\n";

	cluster_write(&c, "w.yaml", "set: {stage: prod}\ntasks:\n  a: echo $stage >>log\n");
	expect(ADD BACKFILL(01, 03) IDLE "dtss rerun w@1 --set stage=test --wait 2>&1 | grep keeps; : >log", "");
	expect("dtss rerun --schedule w --latest --dry-run" PERIOD(01, 03) " 2>&1 | grep keeps", kept);
	expect("dtss rerun --schedule w --latest --wait" PERIOD(01, 03) " 2>&1 | grep keeps", kept);
	expect("dtss rerun w@1 --set stage=prod --wait 2>&1 | grep keeps; sort log | xargs", "prod prod test\n");
}
END_TEST

START_TEST(an_active_run_is_mentioned_by_a_rerun_and_a_deployment)
{
	cluster_write(&c, "w.yaml",
		      "schedule: {on_signal: s, max_active_runs: 1}\ntasks:\n  a: " AWAIT_GO
		      "\n  b: {after: a, run: echo old >>log}\n");
	expect("touch go; echo cwd: $PWD >>w.yaml; dtss apply w.yaml >&2; "
	       "dtss wait $(dtss schedule fire w); rm go log; dtss schedule fire w",
	       "w@3\n");
	exits("sed -i s/old/new/ w.yaml; dtss apply w.yaml", 0, "1 active run keeps the old definition");
	expect("dtss rerun w@1 --latest --wait >/dev/null 2>err & " UNTIL(
		       "grep -qs queued err") "dtss cancel w@3 >&2; dtss wait w@3; touch go; wait; grep queued err",
	       "dtss: run w@1 is queued until the schedule's earlier runs have finished\n");
	expect("dtss rerun w@3 --latest --wait; xargs <log", "w@3\nnew new\n");
}
END_TEST

START_TEST(wait_reports_a_run_whose_failed_task_was_removed)
{
	cluster_write(&c, "w.yaml", "tasks:\n  a: 'false'\n  b: 'true'\n");
	expect(ADD BACKFILL(01, 02) IDLE "dtss rm 1 >/dev/null; dtss runs w | grep -o incomplete", "incomplete\n");
	exits("dtss wait w@1", 1, "its recorded state is failed");
}
END_TEST

/* dtss wait would expect the skipped task's retry for a minute. */
START_TEST(wait_expects_no_retry_of_a_branch_that_was_not_taken)
{
	cluster_write(&c, "w.yaml", "tasks:\n  a: 'true'\n  b: {after: 'notok:a', run: 'true'}\n");
	expect(ADD BACKFILL(01, 02) IDLE "dtss retry 1 >/dev/null; timeout 50 dtss wait w@1; echo $?", "0\n");
}
END_TEST

START_TEST(a_regular_run_waits_for_a_repair)
{
	static const char *const rules[] = { "rule=skip", "rule=queue_one", "rule=cancel_old" };

	cluster_write(&c, "rule", rules[_i]);
	cluster_write(&c, "w.yaml",
		      "tasks:\n  a: test -e ok || exit 1; echo begin >>log; " AWAIT_GO "echo end >>log\n");
	expect(ADD BACKFILL(01, 02) IDLE "touch ok; dtss rerun w@1; " UNTIL("test -e log"), "w@1\n");
	expect(". ./rule; dtss schedule edit w --every 1s --begin '' --overlap $rule", "w\n");
	expect(UNTIL("dtss runs w --state queued | grep -q schedule") "dtss schedule edit w --cron '0 0 29 2 *' >/dev/null; cat log",
	       "begin\n");
	expect("touch go; " IDLE "head -n 4 log | xargs; dtss runs w | head -n 1 | cut -f3,5",
	       "begin end begin end\nsucceeded\t2\n");
}
END_TEST

START_TEST(a_repair_waits_for_a_run_instead_of_cancelling_it)
{
	static const char *const repairs[] = { "dtss retry 1", "dtss rerun w@1", "dtss mark 1 succeeded" };

	cluster_write(&c, "w.yaml",
		      "tasks:\n"
		      "  a: test -e ok || exit 1; touch started; " AWAIT_GO "\n"
		      "  b: {after: a, run: echo " DAY " >>log}\n");
	expect(ADD "dtss schedule edit w --overlap cancel_old; " BACKFILL(01, 02) IDLE "touch ok", "w\n");
	expect(BACKFILL(02, 03) UNTIL("test -e started"), "");
	cli_shell(&c, &run, repairs[_i]);
	ck_assert_msg(run.status == 0, "%s", run.err);
	expect(STATES "touch go; " IDLE STATES "xargs <log", "queued\nrunning\nsucceeded\nsucceeded\n02 01\n");
}
END_TEST

START_TEST(a_manual_run_cancels_an_older_one_if_the_rule_says_so)
{
	cluster_write(&c, "w.yaml", "set: {v: old}\ntasks:\n  a: touch started; " AWAIT_GO "echo $v >>log\n");
	expect(ADD "dtss schedule edit w --overlap cancel_old; dtss schedule fire w; " UNTIL("test -e started"),
	       "w\nw@1\n");
	expect("dtss schedule fire w --set v=new; " UNTIL("dtss runs w | grep -q '^w@1.*cancelled.manual'"), "w@2\n");
	expect("touch go; " IDLE STATES "cat log", "cancelled\nsucceeded\nnew\n");
}
END_TEST

START_TEST(retention_removes_whole_runs_and_their_records_outlive_them)
{
	cluster_write(&c, "w.yaml",
		      "tasks:\n"
		      "  a: echo a" DAY " >>log\n"
		      "  b: {after: a, run: 'test " DAY " = 02 -o -e ok && echo b" DAY " >>log'}\n");
	expect(ADD BACKFILL(02, 03) BACKFILL(01, 02) IDLE "xargs <log; rm log", "a02 b02 a01\n");
	restart_with("keep = 3\n");
	expect(UNTIL("dtss runs w | grep -q 'tasks removed'") "dtss runs w | cut -f1,3,8; dtss ls --columns id",
	       "w@3\tfailed\t-\nw@1\tsucceeded\ttasks removed\n3\n4\n");
	exits("dtss rerun w@1", 1, "no longer has all its tasks");
	exits("dtss rerun w@1 --latest --failed", 1, "only be rerun as a whole, with --latest");
	exits("dtss rerun --schedule w" PERIOD(01, 03), 1, "w@1 no longer has all its tasks");
	exits("dtss schedule backfill w" PERIOD(01, 03), 0, "skipped 2 of 2");
	exits("dtss wait --group w@1", 1, "recorded state is succeeded");
	exits("dtss graph w", 1, "dtss rerun w@1 --latest");
	exits("dtss logs w@1", 1, "were removed");
	exits("dtss ls --group w@1", 0, "were removed");
	restart_with("");
	expect("touch ok; dtss rerun w@3 --wait; xargs <log; dtss runs w | cut -f5", "w@3\na01 b01\n2\n1\n");
	restart_with("keep = 1\n");
	expect(UNTIL("test -z \"$(dtss ls)\"") STATES "dtss schedule ls | cut -f8",
	       "succeeded\nsucceeded\nsucceeded\n");
}
END_TEST

START_TEST(a_run_that_has_lost_a_task_is_not_rerun_in_part)
{
	cluster_write(&c, "w.yaml", "tasks: {a: echo a >>log, b: {after: a, run: echo b >>log}}\n");
	expect(ADD BACKFILL(01, 02) IDLE "rm log; dtss rm 2 >/dev/null", "");
	exits("dtss rerun w@1", 1, "no longer has all its tasks");
	expect("dtss rerun w@1 --latest --wait; xargs <log; dtss runs w | cut -f3,7",
	       "w@1\na b\nsucceeded\t2 succeeded\n");
}
END_TEST

START_TEST(the_record_and_the_logs_show_the_earlier_try)
{
	cluster_write(&c, "w.yaml", "set: {v: x}\ntasks: {a: echo old; exit 1}\n");
	expect(ADD BACKFILL(01, 02) IDLE "dtss runs w@1 >before; grep -c '^finished\\|^version' before", "2\n");
	cluster_write(&c, "w.yaml", "set: {v: x}\ntasks: {a: echo new}\n");
	expect(EDIT "dtss rerun w@1 --latest --wait; dtss runs w@1 | diff before - | sed -n 's/^> //p' | "
		    "cut -d' ' -f1 | sort | xargs",
	       "w@1\nfinished started state tasks tries version\n");
	expect("dtss runs w@1 | tr -s ' ' | grep -cx 'name w@1\\|schedule w\\|trigger backfill\\|parameter v=x\\|first_.*'",
	       "6\n");
	expect("dtss ls --group w@1 --columns id,state; dtss logs 1; dtss logs 2",
	       "1\tfailed\n2\tsucceeded\nold\nnew\n");
}
END_TEST

START_TEST(the_latest_definition_adds_changes_and_drops_tasks)
{
	cluster_write(&c, "w.yaml", "tasks: {old: echo old >>log, load: {after: old, run: exit 1}}\n");
	expect(ADD BACKFILL(05, 06) IDLE, "");
	cluster_write(&c, "w.yaml",
		      "tasks: {new: echo new >>log, load: {after: new, run: 'echo load" DAY " >>log'}}\n");
	expect(EDIT "dtss rerun w@1 --allow old_definition --wait; echo $?; xargs <log", "w@1\n1\nold old\n");
	expect("rm log; dtss rerun w@1 --latest --wait; echo $?; xargs <log; dtss runs w | cut -f1-5",
	       "w@1\n0\nnew load05\nw@1\t2020-03-05T00:30:00+01:00\tsucceeded\tbackfill\t3\n");
	expect("dtss graph w@1 | sed '1d; s/succeeded.*/ok/' | tr -s ' '", "old dropped\nnew ok\n load ok\n");
	expect("id=$(dtss ls --name old --columns id | tail -n 1); dtss ls --name old --columns end | tail -n 1; "
	       "{ dtss show $id; dtss why $id; } | grep -c 'dropped from'",
	       "dropped\n2\n");
}
END_TEST

START_TEST(a_retry_of_a_run_leaves_out_its_dropped_tasks)
{
	cluster_write(&c, "w.yaml", "tasks: {a: test -e ok && echo a >>log}\non_failure: echo alarm >>log\n");
	expect(ADD BACKFILL(05, 06) IDLE, "");
	cluster_write(&c, "w.yaml", "tasks: {a: test -e ok && echo a >>log}\n");
	expect(EDIT
	       "dtss rerun w@1 --failed --latest --wait; touch ok; dtss retry --group w@1 >/dev/null; echo $?; " IDLE
	       "xargs <log",
	       "w@1\n0\nalarm a\n");
	exits("dtss retry 2", 1, "has dropped it");
}
END_TEST

START_TEST(a_backfill_of_older_days_does_not_hide_the_latest_failure)
{
	cluster_write(&c, "w.yaml", "tasks: {a: 'test " DAY " != 20 && echo " DAY " >>log'}\n");
	expect(ADD BACKFILL(20, 21) IDLE "dtss schedule backfill w" PERIOD(01, 03) " | cut -f2; " IDLE "xargs <log",
	       "w@2\nw@3\n01 02\n");
	expect("dtss schedule ls | cut -f4,8 | sed 's/:00.*\t/ /'; dtss schedule show w | grep '^last[_ ][gr]' | tr -s ' '",
	       "2020-03-19T23:30 failed\nlast_group w@1\nlast result failed\n");
	expect("dtss runs w | cut -f1 | xargs; dtss runs w --from 2020-03-02 --to '2020-03-20 00:30' | cut -f1; "
	       "dtss runs --state failed | cut -f1; dtss runs w --limit 1 --json | grep -c '\"name\":\"w@1\"'",
	       "w@2 w@3 w@1\nw@3\nw@1\n1\n");
	expect("TZ=Asia/Tokyo dtss runs --limit 1 | cut -f2; "
	       "python3 -c 'import pty; pty.spawn([\"dtss\", \"runs\", \"w\"])' | grep -c Europe/Berlin",
	       "2020-03-20T08:30:00+09:00\n1\n");
}
END_TEST

START_TEST(a_rerun_evaluates_every_condition_again)
{
	cluster_write(&c, "w.yaml",
		      "tasks:\n"
		      "  deploy: echo deploy >>log; test ! -e broken\n"
		      "  rollback: {after: 'notok:deploy', run: echo rollback >>log}\n"
		      "finally: echo $DTSS_GROUP_OUTCOME >>log\n");
	expect("dtss submit -f w.yaml --key k --wait; touch broken; dtss rerun w-k --wait; echo $?; xargs <log",
	       "w-k\nw-k\n1\ndeploy succeeded deploy rollback failed\n");
	expect("dtss submit -f w.yaml --key k; dtss runs | cut -f1,3-5", "w-k\nw-k\tfailed\tsubmit\t2\n");
}
END_TEST

START_TEST(a_rerun_selects_a_task_or_the_failed_ones_with_their_dependents)
{
	cluster_write(&c, "w.yaml",
		      "set: {v: x}\n"
		      "tasks:\n"
		      "  a: echo a$v >>log\n"
		      "  b: {after: a, run: echo b$v >>log}\n"
		      "  c: {after: b, run: test -e ok && echo c$v >>log}\n"
		      "  d: {after: c, run: echo d$v >>log}\n");
	expect("dtss submit -f w.yaml --key k --wait; : >log; touch ok; dtss rerun w-k --task b --dry-run | cut -f1,3; "
	       "dtss rerun w-k --failed --dry-run --json | grep -o '\"selected\":[[][^]]*.'; dtss ls | wc -l",
	       "w-k\nw-k\tb\nw-k\tc\nw-k\td\n\"selected\":[\"c\",\"d\"]\n4\n");
	expect("dtss rerun w-k --failed --wait && "
	       "dtss rerun w-k --task b --set v=y --allow lost_parameter --wait && xargs <log; "
	       "dtss runs w-k | grep ^parameter | tr -s ' '",
	       "w-k\nw-k\ncx dx by cy dy\nparameter v=y (overridden)\n");
	exits("dtss rerun w-k --task nope", 1, "has no task nope");
	exits("dtss rerun nope", 1, "run nope does not exist");
	exits("dtss rerun w-k --failed", 1, "has no failed, cancelled or stale task");
	exits("dtss rerun w-k --latest", 1, "has no schedule");
	exits("dtss runs nope", 1, "there is no schedule or run nope");
	exits("dtss runs --state nope", 1, "nope");
	exits("dtss rerun", 2, "specify either");
	exits("dtss rerun w-k --from 2020-01-01", 2, "require --schedule");
	exits("dtss rerun w-k --failed --task a", 2, "cannot be combined");
	exits("dtss rerun --schedule w", 2, "requires --from");
}
END_TEST

START_TEST(a_marked_task_does_not_run_and_its_dependents_do)
{
	static const char *const workflows[] = {
		"tasks: {a: exit 1, b: {after: a, run: echo b >>log}}\n",
		"tasks: {a: {run: echo a >>log, await: never}, b: {after: a, run: echo b >>log}}\n",
	};

	cluster_write(&c, "w.yaml", workflows[_i]);
	expect(_i == 0 ? "dtss submit -f w.yaml --key k --wait" : "dtss submit -f w.yaml --key k", "w-k\n");
	if (_i == 1)
		exits("dtss rerun w-k", 1, "is still active");
	exits("dtss mark 1 failed", 2, "the only state is succeeded");
	expect("dtss mark 1 succeeded --reason 'by hand'; " IDLE "cat log; dtss runs | cut -f3", "3\nb\nsucceeded\n");
	expect("dtss ls --name a --columns end,reason | tail -n 1; dtss graph w-k | grep -c 'a .*succeeded (marked)'; "
	       "{ dtss show 3; dtss why 3; } | grep -c 'marked as succeeded: by hand'",
	       "marked\tmarked as succeeded: by hand\n1\n2\n");
	exits("dtss mark $(dtss ls --name b --columns id | tail -n 1) succeeded", 1, "succeeded");
	expect("dtss audit --action task.mark | cut -f4,5; dtss logs 3; dtss result 3", "task.mark\t1\n");
}
END_TEST

START_TEST(a_skipped_task_can_be_marked)
{
	cluster_write(&c, "w.yaml",
		      "tasks: {a: exit 1, b: {after: a, run: echo b >>log}, c: {after: b, run: echo c >>log}}\n");
	expect("dtss submit -f w.yaml --key k --wait; dtss mark 2 succeeded; " IDLE "cat log; dtss runs | cut -f3,7",
	       "w-k\n4\nc\nfailed\t2 succeeded, 1 failed\n");
}
END_TEST

START_TEST(a_mark_that_is_refused_changes_nothing)
{
	cluster_write(&c, "w.yaml",
		      "tasks:\n"
		      "  a: {array: 1-2, run: 'touch started; " AWAIT_GO "'}\n"
		      "  b: {after: a, run: echo b >>log}\n");
	expect("dtss submit -f w.yaml --key k; " UNTIL("test -e started"), "w-k\n");
	exits("dtss mark 1 succeeded", 1, "task 1 is not waiting or finished; cancel it first");
	expect("touch go; dtss wait w-k; cat log", "b\n");
	expect("dtss submit --hold $(seq -f '--label l%g=x' 32) -- touch ran >id", "");
	exits("dtss mark $(cat id) succeeded", 1, "labels");
	expect("dtss release $(cat id) >/dev/null; dtss wait $(cat id); ls ran", "ran\n");
}
END_TEST

#define RESULTS "  b: {after: a, run: 'cat $DTSS_RESULTS/a/* >log'}\n"

START_TEST(the_dependent_of_a_marked_array_gets_the_results_that_exist)
{
	cluster_write(&c, "w.yaml",
		      "tasks:\n  a: {array: 1-3, run: 'test $DTSS_ARRAY_INDEX != 2 && "
		      "echo $DTSS_ARRAY_INDEX >$DTSS_RESULT'}\n" RESULTS);
	expect("dtss submit -f w.yaml --key k --wait", "w-k\n");
	cli_shell(&c, &run, _i == 0 ? "dtss mark 1 succeeded" : "dtss mark '1[2]' succeeded");
	ck_assert_msg(run.status == 0, "%s", run.err);
	expect(IDLE "xargs <log; dtss runs | cut -f3", "1 3\nsucceeded\n");
}
END_TEST

START_TEST(the_dependent_of_a_rerun_array_gets_the_results_of_the_new_indices)
{
	cluster_write(
		&c, "w.yaml",
		"tasks:\n  a: {array: 1-3, run: 'test $DTSS_ARRAY_INDEX != 2 && echo old >$DTSS_RESULT'}\n" RESULTS);
	expect(ADD BACKFILL(01, 02) IDLE, "");
	cluster_write(&c, "w.yaml",
		      "tasks:\n  a: {array: 3-5, run: 'test $DTSS_ARRAY_INDEX != 4 -o -e ok && "
		      "echo $DTSS_ARRAY_INDEX >$DTSS_RESULT'}\n" RESULTS);
	expect(EDIT "dtss rerun w@1 --latest --wait; touch ok; dtss retry --group w@1 >/dev/null; " IDLE "xargs <log",
	       "w@1\n3 4 5\n");
}
END_TEST

START_TEST(an_index_of_a_rerun_array_does_not_stand_for_the_new_array)
{
	cluster_write(&c, "w.yaml", "tasks:\n  a: {array: 1-2, run: 'false'}\n  b: {after: a, run: echo b >>log}\n");
	expect("dtss submit -f w.yaml --key k --wait; dtss rerun w-k --failed --wait", "w-k\nw-k\n");
	exits("dtss mark '1[2]' succeeded", 1, "mark an index of the new array");
	expect(IDLE "ls log; dtss runs | cut -f3", "failed\n");
}
END_TEST

START_TEST(the_dependent_of_a_repaired_array_gets_the_old_and_the_new_results)
{
	cluster_write(&c, "w.yaml",
		      "tasks:\n  a: {array: 1-3, run: 'test $DTSS_ARRAY_INDEX != 2 -o -e ok && "
		      "echo $DTSS_ARRAY_INDEX/$DTSS_ARRAY_COUNT$(cat ok) >$DTSS_RESULT'}\n" RESULTS);
	expect(ADD BACKFILL(01, 02) IDLE "echo new >ok; dtss rerun w@1 --failed --wait; xargs <log",
	       "w@1\n1/3 2/3new 3/3\n");
}
END_TEST

START_TEST(a_period_selects_the_runs_own_days_after_a_change_of_zone)
{
	cluster_write(&c, "w.yaml", "tasks: {a: echo " DAY " >>log}\n");
	expect(ADD BACKFILL(01, 05) IDLE "rm log; dtss schedule edit w --tz America/Los_Angeles >/dev/null", "");
	expect("dtss rerun --schedule w --wait" PERIOD(02, 03) "; cat log", "w@2\n02\n");
	expect("dtss runs w" PERIOD(02, 03) " | cut -f2", "2020-03-02T00:30:00+01:00\n");
	expect("dtss runs w --from 2020-03-02T00:00:00-08:00 --to 2020-03-03T00:00:00-08:00 | cut -f1", "w@3\n");
	expect("dtss schedule edit w --tz Asia/Tokyo >/dev/null; "
	       "dtss runs w --from '2020-03-02 01:00' --to '2020-03-03 01:00' | cut -f1",
	       "w@3\n");
	expect("dtss runs w --from '2020-03-02 01:00' --to '2020-03-02 02:00'; echo $?", "0\n");
}
END_TEST

START_TEST(a_period_needs_a_schedule_that_has_or_had_runs)
{
	cluster_write(&c, "w.yaml", "tasks: {a: echo " DAY " >>log}\n");
	expect(ADD BACKFILL(02, 03) IDLE "dtss schedule rm w; dtss schedule add one " DAILY " -- true", "one\n");
	expect("dtss rerun --schedule w --from 2020-01-01 --wait; xargs <log", "w@1\n02 02\n");
	exits("dtss rerun w@1 --latest", 1, "its schedule was removed");
	exits("dtss rerun --schedule nope --from 2020-01-01", 1, "there is no schedule nope");
	exits("dtss rerun --schedule one --from 2020-01-01", 1, "runs a single task");
}
END_TEST

static void create_token(const char *name, const char *role)
{
	struct test_token token;
	char path[128];

	tokens_create(&token, c.url, name, role, NULL);
	cluster_path(&c, name, path);
	tokens_save(&token, path);
}

START_TEST(only_those_who_may_retry_a_task_may_repair_its_run)
{
	cluster_write(&c, "w.yaml", "tasks: {a: echo a >>log; exit 1}\n");
	tokens_restart_agent(&c);
	create_token("alice", "submitter");
	create_token("bob", "submitter");
	create_token("reader", "reader");
	expect("dtss --token-file alice schedule add w " DAILY " -f w.yaml; " BACKFILL(01, 02) IDLE, "w\n");
	expect("for who in bob reader; do for command in 'rerun w@1' 'rerun --schedule w --from 2020-01-01' "
	       "'mark 1 succeeded' 'schedule backfill w --cancel'; do dtss --token-file $who $command; echo $?; done; "
	       "dtss --token-file $who runs | wc -l; done | xargs",
	       "1 1 1 1 0 1 1 1 1 1\n");
	expect("dtss --token-file alice rerun w@1 --wait; xargs <log", "w@1\na a\n");
}
END_TEST

START_TEST(only_a_parameter_that_is_nothing_but_a_variable_can_be_overridden)
{
	static const char *const fixed[] = { "text", "word", "notice", "TZ", "shadowed", "unknown" };
	char script[256];

	cluster_write(&c, "w.yaml",
		      "set: {v: x, text: t, word: w, notice: n, TZ: z, shadowed: s}\n"
		      "tasks:\n"
		      "  a: echo $v >>log\n"
		      "  b: {run: [echo, '-${{ text }}', $word], env: {shadowed: o}, notify_run: echo $notice}\n");
	expect(ADD "dtss schedule fire w --set v=y", "w@1\n");
	expect("dtss schedule backfill w --set v=z" PERIOD(01, 03) " | wc -l", "2\n");
	expect("dtss schedule edit w --splay 1s; dtss schedule fire w >/dev/null; " IDLE "xargs <log", "w\ny z z x\n");
	for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++) {
		snprintf(script, sizeof script,
			 "dtss schedule fire w --set %s=1 || dtss rerun w@1 --set %s=1 || "
			 "dtss schedule backfill w --dry-run --set %s=1" PERIOD(05, 06),
			 fixed[i], fixed[i], fixed[i]);
		exits(script, 1, fixed[i]);
	}
	exits("dtss schedule backfill w --set text=1" PERIOD(05, 06), 1, "substituted");
	expect("dtss runs w | wc -l; xargs <log", "4\ny z z x\n");
}
END_TEST

START_TEST(a_definition_from_release_0_3_has_no_parameters_to_override)
{
	cluster_write(&c, "w.yaml", "set: {v: x}\ntasks: {a: echo $v >>log}\n");
	cluster_write(&c, "script", ADD);
	expect(WITHOUT_RUNS "'sh script'; dtss wait $(dtss schedule fire w)", "");
	exits("dtss schedule fire w --set v=y", 1, "deploy it again from its file");
	exits("dtss rerun w@1 --set v=y", 1, "deploy it again from its file");
	expect(EDIT "dtss rerun w@1 --latest --set v=y --wait; xargs <log", "w@1\nx y\n");
}
END_TEST

START_TEST(the_times_of_a_cancelled_backfill_can_be_backfilled_again)
{
	cluster_write(&c, "w.yaml", "tasks: {a: echo " DAY " >>log}\n");
	expect(_i == 0 ? ADD : "dtss schedule add w " DAILY " -- sh -c 'echo " DAY " >>log' >/dev/null", "");
	expect(BACKFILL(01, 02) "dtss wait w; dtss cordon one; " BACKFILL(01, 04) "dtss schedule backfill w --cancel",
	       "cancelled 2 runs\n");
	expect("dtss uncordon one; " BACKFILL(01, 04) "dtss wait 4 5; xargs <log", "01 02 03\n");
	exits("dtss schedule backfill w --cancel --from 2020-01-01", 2, "cannot be combined");
}
END_TEST

START_TEST(a_schedule_keeps_its_source_unless_that_is_too_large)
{
	json_t *workflow;

	cluster_write(&c, "w.yaml", "set: {v: x} # a comment\ntasks: {a: echo $v >>log}\n");
	expect(ADD "dtss schedule edit w --on-file 'in/*' --overlap allow", "w\n");
	workflow = cluster_call(&c, "GET", "/api/v2/schedules/w/workflow", NULL, NULL);
	ck_assert_ptr_nonnull(strstr(cluster_text(workflow, "source"), "# a comment"));
	json_decref(workflow);
	exits("seq 100000 | sed 's/^/# /' >>w.yaml; dtss schedule add big " DAILY " -f w.yaml", 0, "exceeds 512 KiB");
	expect("dtss wait $(dtss schedule fire big --set v=y); cat log", "y\n");
}
END_TEST

START_TEST(workflows_and_schedules_work_with_a_scheduler_that_has_no_runs)
{
	cluster_write(&c, "w.yaml", "set: {v: x}\ntasks: {a: echo $v >>log}\n");
	cluster_write(&c, "script",
		      "dtss submit -f w.yaml --key k --wait; dtss group ls | cut -f2; " ADD
		      "for i in 1 2; do dtss schedule backfill w --from 2020-03-01 --to 2020-03-02 >&2; done; "
		      "dtss wait w; dtss schedule ls | cut -f8; "
		      "dtss schedule fire w --set v=y || dtss runs || dtss rerun w-k || dtss mark 1 succeeded");
	expect(WITHOUT_RUNS "'sh script'", "w-k\nended\nsucceeded\n");
	ck_assert_int_eq(cli_count(run.err, "not available yet"), 4);
	ck_assert_ptr_nonnull(strstr(run.err, "skipped 1 of 1"));
	expect("xargs <log", "x x\n");
}
END_TEST

START_TEST(one_command_repairs_the_broken_days_of_a_month_after_retention)
{
	cluster_write(&c, "w.yaml",
		      "tasks:\n"
		      "  extract: d=" DAY "; echo $d >raw/$d\n"
		      "  load: {after: extract, run: 'd=" DAY "; test $((1$d % 10)) != 9 && cat raw/$d >>out/$d'}\n");
	expect("mkdir raw out; " ADD "dtss schedule backfill w --from 2020-03-01 --to 2020-04-01 | wc -l; " IDLE
	       "ls out | wc -l",
	       "31\n28\n");
	cluster_write(&c, "w.yaml",
		      "tasks:\n"
		      "  extract: d=" DAY "; echo $d >raw/$d\n"
		      "  load: {after: extract, run: 'd=" DAY "; cat raw/$d >>out/$d'}\n");
	expect(EDIT "rm raw/*", "");
	restart_with("keep = 1\n");
	expect(UNTIL("test -z \"$(dtss ls)\"") "dtss runs w --state failed | cut -f2",
	       "2020-03-09T00:30:00+01:00\n2020-03-19T00:30:00+01:00\n2020-03-29T00:30:00+01:00\n");
	restart_with("");
	expect("dtss rerun --schedule w --from 2020-03-01 --to 2020-04-01 --state failed --latest --wait >names; echo $?; "
	       "ls raw | xargs; cat out/* >all; seq -w 31 | cmp - all; dtss runs w --state succeeded | wc -l",
	       "0\n09 19 29\n31\n");
}
END_TEST

Suite *suite_story_cli_runs(void)
{
	Suite *suite = suite_create("story/cli_runs");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_loop_test(tcase, repairs_and_new_runs_take_turns, 0, 2);
	tcase_add_loop_test(tcase, a_regular_run_waits_for_a_repair, 0, 3);
	tcase_add_loop_test(tcase, a_repair_waits_for_a_run_instead_of_cancelling_it, 0, 3);
	tcase_add_test(tcase, a_manual_run_cancels_an_older_one_if_the_rule_says_so);
	tcase_add_test(tcase, retention_removes_whole_runs_and_their_records_outlive_them);
	tcase_add_test(tcase, a_run_that_has_lost_a_task_is_not_rerun_in_part);
	tcase_add_test(tcase, the_record_and_the_logs_show_the_earlier_try);
	tcase_add_test(tcase, the_latest_definition_adds_changes_and_drops_tasks);
	tcase_add_test(tcase, a_retry_of_a_run_leaves_out_its_dropped_tasks);
	tcase_add_test(tcase, a_backfill_of_older_days_does_not_hide_the_latest_failure);
	tcase_add_test(tcase, a_rerun_evaluates_every_condition_again);
	tcase_add_test(tcase, a_rerun_selects_a_task_or_the_failed_ones_with_their_dependents);
	tcase_add_loop_test(tcase, a_marked_task_does_not_run_and_its_dependents_do, 0, 2);
	tcase_add_test(tcase, a_skipped_task_can_be_marked);
	tcase_add_test(tcase, a_rerun_names_the_overrides_that_it_keeps);
	tcase_add_test(tcase, an_active_run_is_mentioned_by_a_rerun_and_a_deployment);
	tcase_add_test(tcase, wait_reports_a_run_whose_failed_task_was_removed);
	tcase_add_test(tcase, wait_expects_no_retry_of_a_branch_that_was_not_taken);
	tcase_add_test(tcase, a_mark_that_is_refused_changes_nothing);
	tcase_add_loop_test(tcase, the_dependent_of_a_marked_array_gets_the_results_that_exist, 0, 2);
	tcase_add_test(tcase, the_dependent_of_a_rerun_array_gets_the_results_of_the_new_indices);
	tcase_add_test(tcase, an_index_of_a_rerun_array_does_not_stand_for_the_new_array);
	tcase_add_test(tcase, the_dependent_of_a_repaired_array_gets_the_old_and_the_new_results);
	tcase_add_test(tcase, a_period_selects_the_runs_own_days_after_a_change_of_zone);
	tcase_add_test(tcase, a_period_needs_a_schedule_that_has_or_had_runs);
	tcase_add_test(tcase, only_those_who_may_retry_a_task_may_repair_its_run);
	tcase_add_test(tcase, only_a_parameter_that_is_nothing_but_a_variable_can_be_overridden);
	tcase_add_test(tcase, a_definition_from_release_0_3_has_no_parameters_to_override);
	tcase_add_loop_test(tcase, the_times_of_a_cancelled_backfill_can_be_backfilled_again, 0, 2);
	tcase_add_test(tcase, a_schedule_keeps_its_source_unless_that_is_too_large);
	tcase_add_test(tcase, workflows_and_schedules_work_with_a_scheduler_that_has_no_runs);
	tcase_add_test(tcase, one_command_repairs_the_broken_days_of_a_month_after_retention);
	suite_add_tcase(suite, tcase);
	return suite;
}
