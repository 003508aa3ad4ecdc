/* SPDX-License-Identifier: MIT */
/* Real agents that are cloned, frozen or cut off. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include "support/fixture/cli.h"

Suite *suite_story_leases(void);

static pid_t run_a_task(const char *config)
{
	pid_t agent;

	cluster_open(&c, config);
	agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	cli_shell(&c, &run, "dtss submit --concurrency db=1 sleep 600");
	json_decref(cluster_until(&c, 1, "running"));
	return agent;
}

static size_t attempts(void)
{
	json_t *task = cluster_call(&c, "GET", "/api/v2/tasks/1", NULL, NULL);
	const size_t count = json_array_size(json_object_get(task, "attempts"));

	json_decref(task);
	return count;
}

/* The clone has a copy of the journal. The lease is too long to run out during the test. */
START_TEST(a_clone_waits_for_the_tasks_of_the_original)
{
	const pid_t original = run_a_task("heartbeat_ms = 200\nlease_ms = 600000\n");
	char other[128];

	ck_assert_int_eq(kill(original, SIGSTOP), 0);
	cli_shell(
		&c, &run,
		"j=$(find . -name agent-one.journal) && mkdir -m 700 other && grep -a incarnation $j >other/${j##*/}");
	ck_assert_int_eq(run.status, 0);
	cluster_path(&c, "other", other);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--work-dir", other, "--grace", "1", NULL);
	cli_shell(&c, &run, "until [ $(grep -c 'registered with' one.log) = 2 ]; do sleep 0.05; done; dtss run true");
	ck_assert_uint_eq(attempts(), 1);
	ck_assert_int_eq(kill(original, SIGCONT), 0);
	ck_assert_int_eq(cluster_wait(&c, original), 1);
	cluster_log_has(&c, "one", "name conflict: this agent replaces another agent named one");
	cluster_log_has(&c, "one", "name conflict: a newer agent named one has registered");
	cli(&c, &run, "workers", "forget", "one", NULL);
	ck_assert_int_eq(run.status, 0);
	json_decref(cluster_until(&c, 1, "running"));
	ck_assert_uint_eq(attempts(), 2);
}
END_TEST

static void await_log(const char *text, int count)
{
	char command[128];

	snprintf(command, sizeof command, "until [ $(grep -c '%s' one.log) = %d ]; do sleep 0.02; done", text, count);
	cli_shell(&c, &run, command);
	ck_assert_int_eq(run.status, 0);
}

static const struct {
	int count;
	int reexecs;
} restarts[] = { { 1, 0 }, { 2, 0 }, { 1, 1 }, { 12, 0 }, { 12, 1 } };

/* Without a scheduler, the guard cannot report the death, so only the next agent can. */
START_TEST(a_restart_in_the_same_directory_frees_the_tasks_at_once)
{
	pid_t agent = run_a_task("heartbeat_ms = 200\nlease_ms = 600000\n");

	cluster_scheduler_kill(&c);
	for (int i = 0; i < restarts[_i].count; i++) {
		cluster_kill(&c, agent, SIGKILL);
		c.agent_count = 0;
		agent = cluster_agent(&c, CLUSTER_SAME, "one", "--grace", "1", NULL);
		await_log("starting agent", i + 2);
	}
	if (restarts[_i].reexecs) {
		ck_assert_int_eq(kill(agent, SIGUSR2), 0);
		await_log("re-executed", 1);
	}
	cluster_scheduler_start(&c);
	cli_shell(&c, &run, "dtss run true");
	ck_assert_int_eq(run.status, 0);
	ck_assert_int_eq(cluster_log_count(&c, "one", "name conflict"), 0);
	cluster_log_has(&c, "dtssd", "task 1: attempt 1 on worker one was lost");
}
END_TEST

START_TEST(forgetting_a_dead_worker_frees_its_key)
{
	const pid_t agent = run_a_task("heartbeat_ms = 200\nlease_ms = 600000\n");

	cli(&c, &run, "workers", "forget", "one", NULL);
	ck_assert_int_eq(run.status, 1);
	ck_assert_ptr_nonnull(strstr(run.err, "worker one: expected one that is not online"));
	ck_assert_int_eq(kill(agent, SIGSTOP), 0);
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	cli_shell(&c, &run, "dtss workers forget one && dtss workers --json && dtss audit");
	ck_assert_int_eq(kill(agent, SIGCONT), 0);
	ck_assert_int_eq(run.status, 0);
	ck_assert_int_eq(cli_count(run.out, "\"one\""), 0);
	ck_assert_int_eq(cli_count(run.out, "worker.forget"), 1);
	cluster_log_has(&c, "dtssd", "task 1: attempt 1 on worker");
}
END_TEST

START_TEST(a_paused_scheduler_names_the_real_cause)
{
	(void)run_a_task("heartbeat_ms = 200\nlease_ms = 4000\n");
	ck_assert_int_eq(kill(c.scheduler, SIGSTOP), 0);
	cli_shell(&c, &run, "timeout 1 dtss stats");
	cluster_log_has(&c, "one", "has not renewed its lease in time");
	ck_assert_int_eq(kill(c.scheduler, SIGCONT), 0);
	cli_shell(&c, &run,
		  "timeout 30 sh -c 'until dtss show --json 1 | grep \"could not renew\"; do sleep 0.05; done'");
	ck_assert_int_eq(run.status, 0);
	ck_assert_int_eq(cluster_log_count(&c, "dtssd", "access denied"), 0);
}
END_TEST

Suite *suite_story_leases(void)
{
	Suite *suite = suite_create("story/leases");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, a_clone_waits_for_the_tasks_of_the_original);
	tcase_add_loop_test(tcase, a_restart_in_the_same_directory_frees_the_tasks_at_once, 0,
			    sizeof restarts / sizeof *restarts);
	tcase_add_test(tcase, forgetting_a_dead_worker_frees_its_key);
	tcase_add_test(tcase, a_paused_scheduler_names_the_real_cause);
	suite_add_tcase(suite, tcase);
	return suite;
}
