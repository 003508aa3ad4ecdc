/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/cli.h"

/* Defaults, caps, default users and fair share by owner, as an administrator uses them. */
Suite *suite_story_cli_policy(void);

#define AS(name) "DTSS_TOKEN=$(cat " name ") dtss "

static void expect(const char *script, const char *text)
{
	cli_shell(&c, &run, script);
	ck_assert_msg(strstr(run.out, text) || strstr(run.err, text), "%s\nprinted:\n%s\nstderr:\n%s", script, run.out,
		      run.err);
}

START_TEST(caps_apply_to_tasks_arrays_retries_and_schedules)
{
	expect("dtss schedule add old --every 1d --gpus 1 -- true; dtss submit --priority 9 true; dtss cancel 1",
	       "1\n");
	expect("dtss queue set default --max-mem 1G --max-gpus 0 --max-priority 0 --max-timeout 2h --json", "max_gpu");
	crash_and_restart();
	expect("dtss queue ls", "\t--max-mem 1G --max-gpus 0 --max-timeout 2h --max-priority 0\n");
	expect("dtss submit --mem 1025M true", "--mem: expected at most 1G (the queue's cap), not 1025M");
	expect("dtss submit --array 1-3 --timeout 3h true", "at most 2h (the queue's cap)");
	expect("dtss retry 1", "at most 0 (the queue's cap), not 9");
	expect("dtss schedule add new --every 1d --gpus 1 -- true",
	       "--gpus: expected at most 0 (the queue's cap), not 1");
	expect("dtss schedule fire old", "at most 0 (the queue's cap), not 1");
	expect("dtss queue set default --default-mem 2G", "at most 1G (the queue's cap), not 2G");
	expect("dtss queue set default --default-mem 4000", "a size of at least 1M");
	expect("dtss queue set default --max-priority none; dtss retry 1", "2\n");
	expect("dtss submit --key k true; dtss submit --key k --retries 2 true", "(retry");
}
END_TEST

START_TEST(a_lowered_cap_refuses_the_retry_of_an_array_or_index)
{
	cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	expect("dtss submit --hold --priority 9 --array 1-2 -- sh -c '[ $DTSS_ARRAY_INDEX = 1 ] || ./probe wait go; [ -e ok ]';"
	       "dtss queue set default --max-priority 0; dtss release 1; dtss wait '1[1]'; dtss retry '1[1]'",
	       "(the queue's cap), not 9");
	expect("touch go; dtss wait 1; dtss retry 1", "(the queue's cap), not 9");
	expect("dtss retry '1[2]'", "(the queue's cap), not 9");
	expect("echo [$(dtss ls --columns state)]", "[failed]");
	expect("touch ok; dtss queue set default --max-priority none; dtss wait $(dtss retry 1); echo status $?",
	       "status 0");
}
END_TEST

START_TEST(a_lowered_cap_refuses_a_retry_whose_followers_exceed_it)
{
	cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	expect("dtss submit --hold --group g -- test -e ok;"
	       "dtss submit --group g --after 1 --priority 9 --array 1-2 -- sh -c 'echo index >>ran';"
	       "dtss submit --group g --after-group any:g --priority 9 -- sh -c 'echo final >>ran';"
	       "dtss release 1; dtss wait --group g; dtss queue set default --max-priority 0; touch ok; dtss retry 1",
	       "(the queue's cap), not 9, in task 6, which would run again too");
	expect("dtss queue set default --max-priority 9; dtss retry 1; dtss wait --group g; xargs <ran",
	       "final index index final\n");
}
END_TEST

START_TEST(a_repair_gets_the_current_defaults)
{
	static const char *const repairs[] = { "dtss rerun $(cat g) --failed", "dtss retry 1", "dtss mark 1 succeeded",
					       "dtss retry --group $(cat g) --state failed" };

	cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	expect("echo 'tasks: {a: {run: test -e ok}, b: {run: echo, after: [a], array: 1-2}, c: {run: echo, after: [b]}}' >w.yml;"
	       "dtss queue set default --max-mem 64M --max-timeout 2h; dtss submit -f w.yml; dtss runs | cut -f1 >g;"
	       "dtss wait --group $(cat g); echo status $?; dtss queue set default --max-mem 32M --max-timeout 1h; touch ok",
	       "status 1");
	expect(repairs[_i], "");
	expect("dtss wait --group $(cat g) && dtss ls --name c --state succeeded --json | tr -d ' '",
	       "\"memory\":33554432");
}
END_TEST

START_TEST(a_lowered_cap_skips_timed_runs_but_allows_marks_and_notifications)
{
	expect("dtss submit --hold --priority 9 --notify-run true true; dtss submit --hold --priority 9 true;"
	       "dtss submit --hold --priority 9 --array 1-2 true; dtss schedule add s --every 1s --overlap allow --priority 9 -- true;"
	       "dtss queue set default --max-priority 0; dtss cancel 1; dtss ls --name notice",
	       "notice");
	expect("for id in 1 2 3; do dtss mark $id succeeded || exit; done; echo all done", "all done");
	expect("until dtss schedule ls --json | grep -q refused; do sleep 0.05; done; dtss schedule ls",
	       "because its tasks were refused");
}
END_TEST

START_TEST(a_zero_does_not_become_a_default)
{
	cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	expect("dtss queue set lab --default-priority -5 --max-timeout 1h --max-cpus 1; dtss submit --queue lab --cpus 2 true",
	       "--cpus: expected at most 1 CPU");
	expect("echo [$(dtss submit --priority 0 --timeout 0 true 2>&1 </dev/null)]", "[1]");
	expect("dtss run -n --queue lab --timeout 0 true", "not 0 for no limit");
	expect("dtss token create ann --role submitter --queue lab >ann;" AS("ann") "submit --priority 0 --json true",
	       "\"priority\":0,");
}
END_TEST

START_TEST(a_changed_priority_is_capped_audited_and_durable)
{
	expect("dtss queue set default --max-priority -1; dtss submit --hold --key k true; dtss submit --hold true",
	       "1\n2\n");
	expect("dtss priority 1 0", "at most -1 (the queue's cap), not 0");
	expect("dtss priority 1 -2147483649", "invalid priority");
	expect("dtss priority 1", "expected ID... N");
	expect("dtss priority 1 99 2 -5; echo status $?", "task 2 now has priority -5\nstatus 1");
	expect("dtss priority 2 --json -2147483648", "\"priority\":-2147483648");
	crash_and_restart();
	expect("dtss audit | cut -f 4-6", "task.priority\t2\tto -2147483648");
	expect("echo id $(dtss submit --hold --key k true)", "id 1\n");
	expect("dtss cancel 1; dtss priority 1 -2", "task 1 has already finished");
	expect("dtss retry 1; dtss ls --columns id,priority", "1\t-5\n2\t-2147483648\n3\t-5\n");
}
END_TEST

START_TEST(a_queue_has_default_retries)
{
	expect("dtss queue set default --default-retries 1000", "from 1 to 999");
	expect("dtss submit true; dtss cancel 1; dtss queue set default --default-retries 2 --json", "default_retries");
	crash_and_restart();
	expect("dtss queue ls", "--default-retries 2\n");
	expect("dtss show --json $(dtss submit --array 1-2 true) | tr -d ' '", "\"attempts_max\":3");
	expect("dtss show --json $(dtss retry 1) | tr -d ' '", "\"attempts_max\":3");
	expect("dtss show --json $(dtss submit --retries 1 true) | tr -d ' '", "\"attempts_max\":2");
	expect("dtss show --json $(dtss submit --retries 0 true) | tr -d ' '", "\"attempts_max\":1,");
	expect("k=$(dtss submit --key k true); dtss queue set default --default-retries none;"
	       "test $k = $(dtss submit --key k true) && echo same task",
	       "same task");
}
END_TEST

START_TEST(a_task_is_told_its_resources)
{
	cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	expect("DTSS_CPUS=7 dtss run sh -c 'echo [$DTSS_CPUS$DTSS_MEMORY]'", "[]\n");
	expect("dtss queue set default --default-cpus 0.5 --default-mem 64M;"
	       "dtss submit --wait --array 1-2 sh -c 'echo $DTSS_CPUS $DTSS_MEMORY'; dtss logs 2[2]",
	       "1 67108864\n");
}
END_TEST

START_TEST(commands_get_the_default_user_of_their_token)
{
	expect("dtss token create ann --role submitter --run-as lab --user a1 >ann;"
	       "dtss token create op --role operator --user o1 >op; dtss token rotate ann >ann; dtss token ls",
	       "default:a1,lab");
	expect("dtss token create r --role reader --user r1", "only for an admin, operator or submitter");
	crash_and_restart();
	expect(AS("ann") "submit true; dtss show 1 --json", "\"a1\"");
	expect(AS("ann") "submit --user lab true; dtss show 2 --json", "\"lab\"");
	expect(AS("op") "submit true; dtss show 3 --json", "\"o1\"");
	expect(AS("ann") "schedule add s --every 1d -- true; dtss schedule fire s; dtss show 4 --json", "\"a1\"");
	expect("dtss token revoke ann; dtss token create ann --role submitter --user a2 >ann", "keep their Unix user");
	expect(AS("ann") "schedule edit s --user a2; dtss schedule show s --json", "\"a2\"");
}
END_TEST

START_TEST(a_workflow_passes_to_an_owner_with_another_default_user)
{
	expect("dtss token create ann --role submitter --user a1 --run-as lab >ann;"
	       "dtss token create bob --role submitter --user b1 --run-as lab >bob; dtss token create eve --role submitter --user e1 >eve;"
	       "echo '{\"tasks\": {\"own\": {\"run\": \"true\"}, \"shared\": {\"run\": \"true\", \"user\": \"lab\"}}}' >flow.json;" AS(
		       "ann") "schedule add s --every 1d -f flow.json; dtss token revoke ann; dtss schedule edit s --owner eve",
	       "\"eve\" may not run tasks as the user \"lab\"");
	expect("dtss schedule edit s --owner bob", "ran as the user a1 now run as b1");
	expect(AS("bob") "schedule fire s; for id in 1 2; do dtss show $id --json | grep -o '\"user\": *\"[a-z1]*'; done | cut -d'\"' -f4 | xargs",
	       "b1 lab\n");
}
END_TEST

START_TEST(an_owner_does_not_wait_for_the_array_of_another)
{
	expect("(umask 077; dtss token create one --role worker >one.token) && echo created", "created");
	cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "1", "--token-file", "one.token", NULL);
	expect("for name in ann bob; do dtss token create $name --role submitter >$name; done;" AS(
		       "ann") "submit --array 1-3 -- sh -c \"$PWD/probe wait $PWD/go; echo ann >>$PWD/order\";"
			      "until dtss why '1[1]' | grep -q running; do sleep 0.02; done;" AS(
				      "bob") "submit -- sh -c \"echo bob >>$PWD/order\"",
	       "1\n6\n");
	expect("dtss queue set default --fair-by owner; dtss why 6", "favors owner \"bob\" (0% of the slots)");
	expect(AS("ann") "why '1[2]'", "favors another owner (0% of the slots) over owner \"ann\" (100% of the slots)");
	expect("touch go; dtss wait 1 6; xargs <order", "ann bob ann ann\n");
}
END_TEST

Suite *suite_story_cli_policy(void)
{
	Suite *s = suite_create("story_cli_policy");
	TCase *t = tcase_create("cli_policy");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, cli_setup_without_agent, cli_teardown);
	tcase_add_test(t, caps_apply_to_tasks_arrays_retries_and_schedules);
	tcase_add_test(t, a_lowered_cap_refuses_the_retry_of_an_array_or_index);
	tcase_add_test(t, a_lowered_cap_refuses_a_retry_whose_followers_exceed_it);
	tcase_add_loop_test(t, a_repair_gets_the_current_defaults, 0, 4);
	tcase_add_test(t, a_lowered_cap_skips_timed_runs_but_allows_marks_and_notifications);
	tcase_add_test(t, a_zero_does_not_become_a_default);
	tcase_add_test(t, a_changed_priority_is_capped_audited_and_durable);
	tcase_add_test(t, a_queue_has_default_retries);
	tcase_add_test(t, a_task_is_told_its_resources);
	tcase_add_test(t, commands_get_the_default_user_of_their_token);
	tcase_add_test(t, a_workflow_passes_to_an_owner_with_another_default_user);
	tcase_add_test(t, an_owner_does_not_wait_for_the_array_of_another);
	suite_add_tcase(s, t);
	return s;
}
