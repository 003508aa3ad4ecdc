/* SPDX-License-Identifier: MIT */
/* dtss schedule with a workflow file. */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_schedule_workflow(void);

#define NEVER "--cron '0 0 1 1 *' --begin 2200-01-01T00:00:00Z --tz UTC"
#define UNTIL(condition) "until " condition "; do sleep 0.02; done; "

START_TEST(a_run_is_a_group_with_its_outcome_in_the_list)
{
	expect("printf '%s\\n' 'set: {db: test}' 'env: {DB: $db}' 'tasks:' "
	       "'  b: {run: echo b $DB $DTSS_SLOT >>log; test -e fine, after: a}' '  a: echo a $DB $DTSS_SLOT >>log' "
	       "'finally: echo finally $DB $DTSS_SLOT >>log' >etl.yaml; "
	       "dtss schedule add nightly " NEVER " -f etl.yaml --set db=prod; rm etl.yaml; "
	       "dtss schedule fire nightly; dtss wait --group nightly@1; dtss wait nightly; echo $?; "
	       "cut -d' ' -f1,2 log; cut -d' ' -f3 log | uniq | grep -c Z; dtss schedule ls | cut -f1,5-",
	       "nightly\nnightly@1\n1\na prod\nb prod\nfinally prod\n1\nnightly\t1\t0\tworkflow of 3 tasks\tfailed\n");
	expect("dtss graph nightly | head -n 1 | cut -d: -f1", "nightly@1\n");
	expect("dtss wait 1 nightly nightly; echo $?", "1\n");
	expect("touch fine; dtss retry --group nightly@1 >/dev/null; dtss wait nightly; echo $?; dtss schedule ls | cut -f8",
	       "0\nsucceeded\n");
}
END_TEST

START_TEST(the_failure_handler_runs_only_after_a_failed_run)
{
	expect("printf '%s\\n' 'tasks: {a: {run: test -e fine, in: 10ms}}' 'on_failure: echo handler ${DTSS_SLOT:+slot} >>log' "
	       "'finally: echo finally >>log' >w.yaml; dtss schedule add " NEVER
	       " -f w.yaml; dtss schedule edit w --tz Asia/Tokyo; "
	       "dtss schedule fire w; dtss wait w; dtss schedule ls | cut -f8; touch fine; "
	       "dtss schedule fire w; dtss wait w; echo $?; dtss schedule ls | cut -f8; cat log",
	       "w\nw\nw@1\nfailed\nw@4\n0\nsucceeded\nhandler slot\nfinally\nfinally\n");
}
END_TEST

START_TEST(an_edit_keeps_or_replaces_the_tasks)
{
	expect("echo 'tasks: {a: exit 1, b: {run: echo old >>log, after: \"notok:a\"}}' >etl.yaml; "
	       "dtss schedule add " NEVER " -f etl.yaml; dtss schedule edit etl --tz Asia/Tokyo; "
	       "dtss wait --group $(dtss schedule fire etl); cat log",
	       "etl\netl\nold\n");
	expect("echo 'tasks: {c: echo new >>log}' | dtss schedule edit etl -f -; "
	       "dtss wait --group $(dtss schedule fire etl); dtss schedule show etl | grep '^task '; "
	       "dtss schedule edit etl -- sh -c 'echo command >>log'; dtss wait $(dtss schedule fire etl); "
	       "dtss schedule edit etl -f etl.yaml; dtss wait --group $(dtss schedule fire etl); cat log",
	       "etl\ntask              c: /bin/sh -c 'echo new >>log'\netl\netl\nold\nnew\ncommand\nold\n");
}
END_TEST

#define WHERE                                                                                                          \
	"dtss wait $(dtss schedule fire w) && basename $(dtss logs $(dtss ls --columns id | sort -n | tail -n 1)); "
#define SHOWN "dtss schedule show w | sed -n 's|^directory .*/||p'; "

START_TEST(an_edit_from_another_directory_keeps_the_directory)
{
	expect("mkdir q ci new; echo 'tasks: {a: pwd}' >w.yaml; cd q; dtss schedule add " NEVER " -f ../w.yaml; "
	       "cd ../ci; dtss schedule edit w -f ../w.yaml; " WHERE SHOWN,
	       "w\nw\nq\nq\n");
	ck_assert_ptr_nonnull(strstr(run.err, "add --cwd"));
	expect("cd new; dtss schedule edit w -- pwd; " WHERE SHOWN, "w\nq\nq\n");
	ck_assert_ptr_nonnull(strstr(run.err, "add --cwd"));
	expect("dtss schedule edit w --cwd ci; dtss schedule edit w -f w.yaml; " WHERE, "w\nw\nci\n");
	expect("dtss schedule edit w -f w.yaml --cwd new; dtss schedule edit w -f w.yaml; " WHERE SHOWN
	       "rmdir new; dtss wait $(dtss schedule fire w); echo $?",
	       "w\nw\nnew\nnew\n1\n");
	expect("echo 'tasks: {a: pwd, b: {run: pwd, cwd: /usr}, c: {image: i}}' | dtss schedule edit w -f -; " SHOWN
	       "dtss schedule show w --json | grep -o '\"cwd\"' | wc -l",
	       "w\nnew\nusr\n2\n");
	expect("dtss schedule edit w -f w.yaml --cwd ''; dtss schedule edit w -f w.yaml; " SHOWN, "w\nw\n");
	expect("dtss schedule rm w; dtss schedule add " NEVER " -f w.yaml --cwd q; " WHERE, "w\nq\n");
	exits("dtss schedule edit w --cwd q", 2, "--cwd requires --file");
	exits("echo '{cwd: /usr, tasks: {a: pwd}}' | dtss schedule edit w -f - --cwd q", 1, "--cwd has no effect");
}
END_TEST

START_TEST(tasks_and_notifications_get_the_time_in_the_zone_of_the_schedule)
{
	expect("echo '{notify_run: echo $DTSS_SLOT $DTSS_SLOT_LOCAL >>log, tasks: {a: echo $DTSS_SLOT_LOCAL >log}}' >w.yaml; "
	       "dtss schedule add --cron '30 2 1 1 *' --tz Asia/Tokyo -f w.yaml; "
	       "dtss schedule backfill w --from 2020-01-01 --to 2020-01-02; dtss wait w; dtss wait --name notice; cat log",
	       "w\n2019-12-31T17:30:00Z\tw@1\n2020-01-01T02:30:00+09:00\n"
	       "2019-12-31T17:30:00Z 2020-01-01T02:30:00+09:00\n");
}
END_TEST

START_TEST(every_task_gets_the_file_or_the_payload)
{
	expect("mkdir in; echo data >in/x.csv; printf '%s\\n' 'on: one' 'tasks:' '  a: {run: [cp, \"{}\", copy]}' "
	       "'finally: cat $DTSS_FILE copy >tmp; mv tmp both' >file.yaml; "
	       "dtss schedule add --on-file 'in/*.csv' -f file.yaml; " UNTIL("test -e both") "cat both",
	       "file\ndata\ndata\n");
	expect("echo 'tasks: {a: echo $DTSS_PAYLOAD >a, b: {run: echo $DTSS_PAYLOAD >>a; mv a b, after: a}}' >s.yaml; "
	       "dtss schedule add --on-signal go -f s.yaml; dtss signal go v2; " UNTIL("test -e b") "cat b",
	       "s\nv2\nv2\n");
}
END_TEST

START_TEST(a_backfill_runs_its_days_in_order)
{
	expect("echo 'tasks: {a: echo a $DTSS_SLOT >>log, b: {run: echo b $DTSS_SLOT >>log, after: a}}' >w.yaml; "
	       "dtss schedule add " NEVER " -f w.yaml; dtss cordon one >/dev/null; "
	       "dtss schedule backfill w --from 2020-01-01 --to 2021-06-01; dtss ls --state ready | wc -l; "
	       "dtss uncordon one >/dev/null; dtss wait --group w@3; cut -c1-6 log; "
	       "dtss schedule backfill w --from 2020-01-01 --to 2021-06-01",
	       "w\n2020-01-01T00:00:00Z\tw@1\n2021-01-01T00:00:00Z\tw@3\n1\na 2020\nb 2020\na 2021\nb 2021\n");
	expect("dtss schedule add one " NEVER " --tag absent -- true; "
	       "dtss schedule backfill one --from 2020-01-01 --to 2022-06-01 | wc -l; dtss ls --state ready | wc -l",
	       "one\n3\n1\n");
}
END_TEST

START_TEST(a_backfill_runs_the_failure_handler_and_the_final_task_of_each_day)
{
	expect("echo '{tasks: {a: echo a >>log; false}, on_failure: echo alert >>log, finally: echo end >>ends}' >w.yaml; "
	       "dtss schedule add " NEVER
	       " -f w.yaml; dtss schedule backfill w --from 2020-01-01 --to 2021-06-01 | cut -f2; "
	       "dtss wait --group w@4 2>/dev/null; cat log ends",
	       "w\nw@1\nw@4\na\nalert\na\nalert\nend\nend\n");
}
END_TEST

START_TEST(a_backfill_refuses_a_run_that_it_cannot_see)
{
	expect("dtss schedule add one " NEVER " -- true; dtss schedule backfill one --from 2020-01-01 --to 2020-06-01; "
	       "dtss wait 1; dtss schedule backfill one --from 2020-01-01 --to 2021-06-01 --dry-run",
	       "one\n2020-01-01T00:00:00Z\t1\n2021-01-01T00:00:00Z\n");
	ck_assert_ptr_null(strstr(run.err, "removed from the history"));
	exits("dtss rm 1 >/dev/null; dtss schedule backfill one --from 2020-01-01 --to 2020-06-01", 1,
	      "removed from the history");
	expect("dtss ls | wc -l", "0\n");
}
END_TEST

START_TEST(a_backfill_on_each_worker_runs_every_day_in_order)
{
	(void)cluster_agent(&c, CLUSTER_SAME, "web", "--tags", "web", "--slots", "4", NULL);
	cluster_agent_online(&c, "web");
	expect("dtss schedule add e " NEVER
	       " --on-each web -- sh -c 'until test -e go; do sleep 0.02; done; echo $DTSS_SLOT >>log'; "
	       "dtss schedule backfill e --from 2020-01-01 --to 2022-06-01 | cut -f2; dtss ls --state blocked | wc -l; "
	       "touch go; dtss wait 1 2 3; cut -c1-4 log",
	       "e\n1\n2\n3\n2\n2020\n2021\n2022\n");
}
END_TEST

START_TEST(manual_runs_wait_unless_they_may_overlap)
{
	expect("echo 'tasks: {a: {run: \"true\", tags: [absent]}}' >w.yaml; dtss schedule add " NEVER " -f w.yaml; "
	       "dtss schedule add one " NEVER " --tag absent -- true; "
	       "dtss schedule add free " NEVER " --tag absent --overlap allow -- true; "
	       "dtss schedule fire w one free free",
	       "w\none\nfree\nw@1\n2\n3\n4\n");
	ck_assert_ptr_null(strstr(run.err, "overlap"));
	expect("dtss schedule fire w one", "w@5\n6\n");
	ck_assert_ptr_nonnull(strstr(run.err, "run w@5 is queued until the schedule's earlier runs have finished"));
	ck_assert_ptr_nonnull(strstr(run.err, "task 6 waits until the schedule's earlier runs have finished"));
	expect("dtss ls --columns state | xargs", "ready ready ready ready blocked blocked\n");
}
END_TEST

START_TEST(what_cannot_apply_to_a_workflow_is_rejected)
{
	expect("echo 'tasks: {a: \"true\"}' >w.yaml; dtss schedule add " NEVER " -f w.yaml", "w\n");
	exits("dtss schedule add x " NEVER " -f w.yaml --queue q", 2, "--queue does not apply to a workflow");
	exits("dtss schedule add x " NEVER " -f w.yaml --timeout 1h", 2, "do not apply to a workflow");
	exits("dtss schedule add x " NEVER " -f w.yaml --on-each web", 2, "--on-each requires a command");
	exits("dtss schedule add x " NEVER " -f w.yaml -- true", 2, "not both");
	exits("dtss schedule add x " NEVER " --set a=b -- true", 2, "--set requires --file");
	exits("dtss schedule add x " NEVER " --set a=b -f w.yaml", 1, "has no parameter");
	exits("dtss schedule edit w --retries 2", 2, "do not apply to a workflow");
	exits("dtss schedule edit w --timeout ''", 2, "do not apply to a workflow");
	exits("dtss schedule edit w --set a=b", 2, "--set requires --file");
	exits("echo 'tasks: {a: {run: x, at: \"2200-01-01T00:00:00Z\"}}' | dtss schedule edit w -f -", 1,
	      "stdin:1: a: a fixed start time");
	exits("echo 'tasks: {a: {run: x, after_group: g}}' | dtss schedule edit w -f -", 1, "a: after_group");
	exits("echo 'tasks: {a: x, b: {run: x, labels: {slot: y}}}' | dtss schedule edit w -f -", 1, "tasks[1].labels");
	expect("dtss schedule ls | cut -f1,7", "w\tworkflow of 1 task\n");
}
END_TEST

START_TEST(a_thousand_tasks_fit_and_survive_a_crash)
{
	expect("tasks() { echo 'tags: [absent]'; echo tasks:; seq $1 | sed 's|.*|  load-&: ./load.sh --table sales_& --from s3://bucket/raw|'; }; "
	       "tasks 1000 >big.yaml; tasks 1001 >more.yaml; dtss schedule add " NEVER
	       " -f big.yaml; dtss schedule fire big",
	       "big\nbig@1\n");
	exits("dtss schedule edit big -f more.yaml", 1, "at most 1000 tasks, not 1001");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	expect("dtss schedule fire big; dtss group ls | cut -f1-3",
	       "big@1001\nbig@1\tclosed\t1000\nbig@1001\tclosed\t1000\n");
}
END_TEST

static json_t *post(const char *path, const char *body, long expected)
{
	long status;
	json_t *response = cluster_call(&c, "POST", path, body, &status);

	ck_assert_msg(status == expected, "%ld: %s", status, cluster_text(response, "error"));
	return response;
}

START_TEST(a_workflow_is_scheduled_over_http)
{
	json_t *response;

	json_decref(post("/api/v2/schedules",
			 "{\"name\":\"h\",\"signal\":\"never\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"false\"]},"
			 "{\"name\":\"b\",\"argv\":[\"true\"],\"after\":[\"a\"]},"
			 "{\"name\":\"z\",\"argv\":[\"true\"],\"after_group\":\"h\"}]}",
			 200));
	response = post("/api/v2/schedules/h/fire", NULL, 200);
	ck_assert_str_eq(cluster_text(response, "last_group"), "h@1");
	json_decref(response);
	json_decref(cluster_until(&c, 2, "skipped"));
	json_decref(cluster_until(&c, 3, "succeeded"));
	response = post("/api/v2/schedules",
			"{\"name\":\"h\",\"signal\":\"s\",\"tasks\":[{\"name\":\"a\",\"argv\":[\"x\"],\"after\":[1]}]}",
			400);
	ck_assert_str_eq(cluster_text(response, "field"), "tasks[0].after");
	json_decref(response);
	json_decref(post("/api/v2/schedules", "{\"name\":\"h\",\"signal\":\"s\",\"tasks\":[]}", 400));
	json_decref(post("/api/v2/schedules", "{\"name\":\"h\",\"signal\":\"s\",\"tasks\":[{\"name\":\"a\"}]}", 400));
}
END_TEST

Suite *suite_story_cli_schedule_workflow(void)
{
	Suite *suite = suite_create("story/cli_schedule_workflow");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, cli_setup, cli_teardown);
	tcase_add_test(tcase, a_run_is_a_group_with_its_outcome_in_the_list);
	tcase_add_test(tcase, the_failure_handler_runs_only_after_a_failed_run);
	tcase_add_test(tcase, an_edit_keeps_or_replaces_the_tasks);
	tcase_add_test(tcase, an_edit_from_another_directory_keeps_the_directory);
	tcase_add_test(tcase, tasks_and_notifications_get_the_time_in_the_zone_of_the_schedule);
	tcase_add_test(tcase, every_task_gets_the_file_or_the_payload);
	tcase_add_test(tcase, a_backfill_runs_its_days_in_order);
	tcase_add_test(tcase, a_backfill_runs_the_failure_handler_and_the_final_task_of_each_day);
	tcase_add_test(tcase, a_backfill_refuses_a_run_that_it_cannot_see);
	tcase_add_test(tcase, a_backfill_on_each_worker_runs_every_day_in_order);
	tcase_add_test(tcase, manual_runs_wait_unless_they_may_overlap);
	tcase_add_test(tcase, what_cannot_apply_to_a_workflow_is_rejected);
	tcase_add_test(tcase, a_thousand_tasks_fit_and_survive_a_crash);
	tcase_add_test(tcase, a_workflow_is_scheduled_over_http);
	suite_add_tcase(suite, tcase);
	return suite;
}
