/* SPDX-License-Identifier: MIT */
/* SIGUSR2 replaces the program of a real agent while its tasks run. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "support/fixture/script.h"

Suite *suite_story_agent_reexec(void);

#define DONE "re-executed as version"
#define AWAIT(file) "until [ -e " file " ]; do sleep 0.02; done"
/* Replaces the agent's file as a package manager does, with the output of a command. */
#define INSTALL(command) command " >new && chmod +x new && mv new dtss-agent"

static void reexec(void)
{
	const int before = cluster_log_count(&c, "one", DONE);

	ck_assert_int_eq(kill(c.agents[0], SIGUSR2), 0);
	for (int waited = 0; cluster_log_count(&c, "one", DONE) == before; waited += 5) {
		ck_assert_msg(waited < CLUSTER_WAIT_MS, "the agent does not re-execute itself");
		usleep(5000);
	}
}

static void expect_one_attempt(uint64_t id, const char *state)
{
	json_t *task = cluster_until(&c, id, "end");

	ck_assert_str_eq(cluster_text(task, "state"), state);
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
}

START_TEST(tasks_keep_their_attempts_gpus_and_secrets)
{
	char script[256];

	cluster_open(&c, NULL);
	yields("mkdir -p secrets/default; echo hunter2 >secrets/default/KEY", "");
	ck_assert_int_eq(unsetenv("CUDA_VISIBLE_DEVICES"), 0);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--resource", "gpu=2", "--secrets-dir", "secrets",
			    _i ? "--poll" : NULL, NULL);
	yields("dtss submit --gpus 1 --secret KEY -- sh -c 'printf \"$CUDA_VISIBLE_DEVICES hun\"; touch held; " AWAIT(
		       "release") "; echo ter2 $KEY; echo result >$DTSS_RESULT'; dtss submit -- sleep 600",
	       "1\n2\n");
	cluster_file_appears(&c, "held");
	cluster_tasks(&c, "state=running", 2);
	yields("rm secrets/default/KEY; " INSTALL("cat dtss-agent"), "");
	reexec();
	snprintf(script, sizeof script, "[ /proc/%d/exe -ef dtss-agent ] && grep -l DTSS_AGENT_STATE dtss-agent",
		 (int)c.agents[0]);
	yields(script, "dtss-agent\n");
	reexec();
	yields("dtss run --gpus 1 -- sh -c 'echo $CUDA_VISIBLE_DEVICES; ls /proc/self/fd'", "1\n0\n1\n2\n3\n");
	yields("touch release; dtss wait 1; dtss logs 1 2>&1; dtss result 1", "0 *** ***\nresult\n");
	expect_one_attempt(1, "succeeded");
	yields("dtss cancel 2 >/dev/null; dtss drain --wait one >/dev/null", "");
	expect_one_attempt(2, "cancelled");
	ck_assert_int_eq(cluster_log_count(&c, "one", "error"), 0);
}
END_TEST

START_TEST(the_output_of_a_check_stays_held_back)
{
	cluster_open(&c, NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	yields("dtss submit --check-every 1ms -- sh -c 'test -e held && exec echo yes; echo no | tee held; " AWAIT(
		       "release") "; false'",
	       "1\n");
	cluster_file_appears(&c, "held");
	cluster_tasks(&c, "state=running", 1);
	reexec();
	yields("touch release; dtss wait 1; dtss logs 1", "yes\n");
	expect_one_attempt(1, "succeeded");
}
END_TEST

/* The output is longer than the task's limit, so it also passes through the buffers for a follower and for the tail. */
START_TEST(no_input_or_output_is_lost_or_repeated)
{
	struct cli_run client = { 0 };

	cluster_open_with_agent(&c);
	cli_shell_start(
		&c, &client,
		"numbers() { i=0; until [ -e release ]; do seq $i $((i + 19999)); i=$((i + 20000)); done; }; "
		"numbers | tee in | dtss run --output-max 200K -- sh -c 'touch held; "
		"while dd bs=64K count=2 iflag=fullblock status=none >part && [ -s part ]; do cat part; sleep 0.01; done' "
		">out && cmp in out && [ \"$(dtss logs 1 | tail -n 1)\" = \"$(tail -n 1 in)\" ]");
	cluster_file_appears(&c, "held");
	for (int i = 0; i < 8; i++)
		reexec();
	yields("touch release", "");
	cli_end(&c, &client);
	ck_assert_msg(client.status == 0, "status %d: %s%s", client.status, client.out, client.err);
	cli_free(&client);
	expect_one_attempt(1, "succeeded");
}
END_TEST

START_TEST(a_step_and_a_timeout_continue)
{
	cluster_open_with_agent(&c);
	yields("dtss submit -- sh -c 'dtss step a -- echo one; dtss step b -- sh -c \"touch held; " AWAIT(
		       "release") "; echo two\"; dtss step a -- echo three'; dtss submit --timeout 1s -- sleep 600",
	       "1\n2\n");
	cluster_file_appears(&c, "held");
	reexec();
	yields("touch release; dtss wait 1; dtss logs 1", "one\ntwo\nthree\n");
	expect_one_attempt(2, "failed");
}
END_TEST

/* A package upgrade restarts the scheduler too. */
START_TEST(it_works_while_the_scheduler_is_down)
{
	cluster_open_with_agent(&c);
	yields("dtss submit -- sh -c '" AWAIT(
		       "down") "; echo said; echo result >$DTSS_RESULT; echo $$ >pid; mv pid ended'; "
			       "dtss submit -- sh -c '" AWAIT("down") "; echo before; " AWAIT(
				       "release") "; echo after'",
	       "1\n2\n");
	cluster_tasks(&c, "state=running", 2);
	cluster_scheduler_kill(&c);
	yields("touch down; " AWAIT("ended") "; while [ -e /proc/$(cat ended) ]; do sleep 0.02; done", "");
	reexec();
	cluster_scheduler_start(&c);
	yields("touch release; dtss wait 1 2 >/dev/null; dtss logs 1; dtss result 1; dtss logs 2",
	       "said\nresult\nbefore\nafter\n");
	expect_one_attempt(1, "succeeded");
	expect_one_attempt(2, "succeeded");
}
END_TEST

START_TEST(a_busy_agent_runs_every_task_once)
{
	cluster_open_with_agent(&c);
	yields("dtss submit --array 1-300 -- sh -c 'echo $DTSS_TASK >>ran'", "1\n");
	cluster_file_appears(&c, "ran");
	for (int i = 0; i < 5; i++)
		reexec();
	yields("dtss wait 1 >/dev/null; wc -l <ran; sort -u ran | wc -l", "300\n300\n");
}
END_TEST

START_TEST(an_unsuitable_program_is_not_executed)
{
	static const char *const cases[][2] = {
		{ INSTALL("printf '#!/bin/sh\\necho unknown option $1 >&2; exit 2\\n'"),
		  "unknown option --can-resume" },
		{ INSTALL("printf '#!/bin/sh\\nkill -KILL $$\\n'"), "may be damaged" },
		{ INSTALL("echo damaged"), "the file cannot be executed" },
		{ "rm dtss-agent", "No such file or directory" },
		{ "cp \"$DTSS_BUILD/dtss-agent\" .; rmdir secrets", "--secrets-dir secrets: No such file" },
	};

	cluster_open(&c, NULL);
	yields("mkdir secrets", "");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--secrets-dir", "secrets", NULL);
	yields("dtss submit -- sh -c '" AWAIT("release") "'", "1\n");
	cluster_tasks(&c, "state=running", 1);
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
		yields(cases[i][0], "");
		ck_assert_int_eq(kill(c.agents[0], SIGUSR2), 0);
		cluster_log_has(&c, "one", cases[i][1]);
	}
	ck_assert_int_eq(cluster_log_count(&c, "one", DONE), 0);
	yields("mkdir secrets", "");
	reexec();
	yields("touch release", "");
	expect_one_attempt(1, "succeeded");
}
END_TEST

/* The script rejects the check's option. The later tasks take heartbeats, whose responses bring the extended lease. */
START_TEST(a_program_that_cannot_resume_is_not_executed)
{
	cluster_open_with_agent(&c);
	yields("dtss submit --no-requeue -- sh -c \"cd $PWD; touch held; " AWAIT("go") "\"", "1\n");
	cluster_file_appears(&c, "held");
	yields("dtss run -- true; dtss run -- true", "");
	reexec();
	yields("mv dtss-agent real; cat >dtss-agent <<END; chmod +x dtss-agent\n#!/bin/sh\n"
	       "echo unknown option \\$1 >&2; exit 2\nEND\n",
	       "");
	ck_assert_int_eq(kill(c.agents[0], SIGUSR2), 0);
	cluster_log_has(&c, "one", "unknown option --can-resume=1+leases");
	yields("touch go", "");
	expect_one_attempt(1, "succeeded");
}
END_TEST

START_TEST(the_new_guard_kills_the_tasks_of_a_killed_agent)
{
	const enum cluster_rights rights = _i ? CLUSTER_NOBODY : CLUSTER_SAME;

	cluster_open_for(&c, (int)rights);
	(void)cluster_agent(&c, rights, "one", NULL);
	json_decref(cluster_until(&c, cluster_probe(&c, NULL, "gone", "600", "sleep", "600", NULL), "running"));
	reexec();
	ck_assert_int_gt(cluster_strays(&c), 0);
	cluster_kill(&c, c.agents[0], SIGKILL);
	cluster_no_strays(&c);
}
END_TEST

/* The script passes the check, and then gives the real program a state that it cannot read. */
START_TEST(an_agent_that_cannot_restore_its_state_starts_afresh)
{
	cluster_open_with_agent(&c);
	yields("dtss submit -- sh -c '[ $DTSS_ATTEMPT = 2 ] || exec sleep 600'", "1\n");
	cluster_tasks(&c, "state=running", 1);
	yields("mkdir bin; cp dtss-agent bin; " INSTALL(
		       "printf '#!/bin/sh\\nDTSS_AGENT_STATE=0 exec %s/bin/dtss-agent \"$@\"\\n' \"$PWD\""),
	       "");
	ck_assert_int_eq(kill(c.agents[0], SIGUSR2), 0);
	cluster_log_has(&c, "one", "restarting the agent");
	json_decref(cluster_until(&c, 1, "succeeded"));
}
END_TEST

/* A function replaces systemctl. The shell itself stands for an agent that does not handle the signal. */
START_TEST(a_package_upgrade_signals_only_an_agent_that_supports_it)
{
	char script[1024];

	cluster_open_with_agent(&c);
	snprintf(script, sizeof script,
		 "eval \"$(sed -n '/^upgrade_agent()/,/^}/p' \"$DTSS_SOURCE/pkgconfig/deb/postinst\")\"; "
		 "systemctl() { case $1 in show) echo $main ;; *) echo \"$@\" ;; esac; }; "
		 "for main in 0 $$ %d; do upgrade_agent | cut -c1-44; done",
		 (int)c.agents[0]);
	yields(script, "dtss: the running agent keeps its old releas\nkill --kill-who=main --signal=USR2 dtss-agen\n");
}
END_TEST

Suite *suite_story_agent_reexec(void)
{
	Suite *suite = suite_create("story/agent_reexec");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_loop_test(tcase, tasks_keep_their_attempts_gpus_and_secrets, 0, 2);
	tcase_add_test(tcase, the_output_of_a_check_stays_held_back);
	tcase_add_test(tcase, no_input_or_output_is_lost_or_repeated);
	tcase_add_test(tcase, a_step_and_a_timeout_continue);
	tcase_add_test(tcase, it_works_while_the_scheduler_is_down);
	tcase_add_test(tcase, a_busy_agent_runs_every_task_once);
	tcase_add_test(tcase, an_unsuitable_program_is_not_executed);
	tcase_add_test(tcase, a_program_that_cannot_resume_is_not_executed);
	tcase_add_loop_test(tcase, the_new_guard_kills_the_tasks_of_a_killed_agent, 0, 2);
	tcase_add_test(tcase, an_agent_that_cannot_restore_its_state_starts_afresh);
	tcase_add_test(tcase, a_package_upgrade_signals_only_an_agent_that_supports_it);
	suite_add_tcase(suite, tcase);
	return suite;
}
