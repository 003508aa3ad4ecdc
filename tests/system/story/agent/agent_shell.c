/* SPDX-License-Identifier: MIT */
/* Shell idioms behave in a task as they do at a prompt, or the task's log explains why they cannot. */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "support/fixture/script.h"
#include "support/root.h"

Suite *suite_story_agent_shell(void);

static void setup(void)
{
	cluster_open(&c, "heartbeat_ms = 500\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	cluster_agent_online(&c, "one");
}

START_TEST(another_user_can_open_the_standard_streams_by_name)
{
	if (!root_available(__func__))
		return;
	(void)cluster_agent(&c, CLUSTER_SAME, "two", "--user", "nobody", NULL);
	expect("echo in | dtss run --user nobody -- sh -ec 'cat /dev/stdin >/dev/stdout; echo err >/dev/stderr'",
	       "in\n");
	ck_assert_ptr_nonnull(strstr(run.err, "err\n"));
	ck_assert_int_eq(run.status, 0);
	expect("dtss run --user nobody -- sh -ec 'echo a >/dev/fd/1; echo b >/dev/stderr' 2>&1", "a\nb\n");
}
END_TEST

START_TEST(a_task_gets_the_umask_along_with_the_environment)
{
	expect("umask 077; dtss run -- touch secret; dtss run --no-env -- touch plain; "
	       "umask 002; dtss wait $(echo 'touch shared' | dtss submit --lines -) >/dev/null; "
	       "stat -c %a secret plain shared; dtss run -- env | grep -c ^umask",
	       "600\n644\n664\n0\n");
}
END_TEST

START_TEST(a_strict_umask_applies_without_the_environment)
{
	expect("umask 077; echo 'tasks: {a: {run: touch flow, headers: {a: b}}}' >w.yaml; "
	       "{ dtss schedule add s --cron @yearly --notify-run 'touch notice' -- touch scheduled && "
	       "dtss schedule add w --cron @yearly -f w.yaml && umask 022 && dtss schedule edit s --timeout 1h && "
	       "dtss schedule fire s && dtss wait 1 && dtss wait 2 && dtss schedule fire w && dtss wait 3; } >log 2>&1; "
	       "stat -c %a scheduled notice flow",
	       "600\n600\n600\n");
}
END_TEST

START_TEST(a_strict_umask_reaches_a_shared_schedule_and_is_no_part_of_a_key)
{
	expect("umask 077; { dtss schedule add s --cron @yearly --shared -- touch shared && dtss schedule fire s && "
	       "dtss wait 1 && dtss submit --key k --notify-run 'touch notice' -- true && dtss wait 2 && dtss wait 3; "
	       "} >log 2>&1; stat -c %a shared notice; umask 022; dtss submit --key k --notify-run 'touch notice' -- true",
	       "600\n600\n2\n");
}
END_TEST

/* The second upload has the same ID, because the permissions are no part of it. */
START_TEST(private_uploads_and_artifacts_stay_private)
{
	expect("umask 022; echo 1 >in; chmod 600 in; "
	       "dtss run --upload in --artifact 'out*' -- sh -c 'stat -c %a in; touch out1 out2; chmod 640 out1'; "
	       "stat -c %a out1 out2; chmod 644 in; dtss run --upload in -- stat -c %a in; "
	       "dtss show --json 1 2 | grep -o '\"uploads\":\"[0-9a-f]*' | uniq | wc -l",
	       "600\n640\n644\n644\n1\n");
}
END_TEST

/* Every fourth task leaves a file, so the others can pass on their directories. */
START_TEST(consecutive_tasks_share_no_steps_results_or_files)
{
	cli_shell(&c, &run,
		  "dtss submit --wait --array 1-16 -- sh -ec '[ \"$(ls -A ${DTSS_RESULT%/*})\" = steps ]; "
		  "[ $(dtss step --keep s -- echo $DTSS_TASK) = $DTSS_TASK ]; echo $DTSS_TASK >$DTSS_RESULT; "
		  "[ $((DTSS_TASK % 4)) != 0 ] || : >$DTSS_RESULT.tmp; "
		  "setsid sh -c \"cd ${DTSS_RESULT%/*}; while [ -S $DTSS_STEPS ]; do :; done; : >late\" &'");
	ck_assert_msg(run.status == 0, "%s%s", run.out, run.err);
}
END_TEST

static const char *const self_triggers[] = {
	"sed -i s/a/b/ {}",
	"sh -c 'mv \"$DTSS_FILE\" away; mv away \"$DTSS_FILE\"'",
};

START_TEST(a_task_that_triggers_itself_is_named_in_the_log)
{
	char script[256];

	snprintf(script, sizeof script, "mkdir in && dtss schedule add --on-file 'in/*.csv' -- %s", self_triggers[_i]);
	cli_shell(&c, &run, script);
	cluster_file_appears(&c, "work/agent-one.files");
	cli_shell(&c, &run, "echo a >in/a.csv");
	cluster_log_has(&c, "one", "/in/a.csv changed right after each of its last 3 triggers");
	cluster_tasks(&c, "state=succeeded", 4);
	cli_shell(&c, &run, "dtss schedule ls | cut -f1 | xargs dtss schedule rm");
	ck_assert_int_eq(run.status, 0);
}
END_TEST

Suite *suite_story_agent_shell(void)
{
	Suite *suite = suite_create("story/agent_shell");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, cli_teardown);
	tcase_add_test(tcase, another_user_can_open_the_standard_streams_by_name);
	tcase_add_test(tcase, a_task_gets_the_umask_along_with_the_environment);
	tcase_add_test(tcase, a_strict_umask_applies_without_the_environment);
	tcase_add_test(tcase, a_strict_umask_reaches_a_shared_schedule_and_is_no_part_of_a_key);
	tcase_add_test(tcase, private_uploads_and_artifacts_stay_private);
	tcase_add_test(tcase, consecutive_tasks_share_no_steps_results_or_files);
	tcase_add_loop_test(tcase, a_task_that_triggers_itself_is_named_in_the_log, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
