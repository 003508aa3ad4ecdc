/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include "dtssd/http/incidents.h"
#include "support/fixture/cli.h"

Suite *suite_story_incidents(void);

START_TEST(a_dead_worker_and_its_task_are_logged)
{
	pid_t agent;

	cluster_open(&c, "heartbeat_ms = 100\nsuspicious_ms = 500\noffline_ms = 1000\nlease_ms = 2000\n");
	agent = cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	cli_shell(&c, &run, "echo '{\"argv\":[\"sleep\",\"100\"],\"retry\":{\"lost_max\":1}}' | dtss submit -f -");
	json_decref(cluster_until(&c, 1, "running"));
	ck_assert_int_eq(kill(agent, SIGSTOP), 0);
	cluster_log_has(&c, "dtssd", "warning: worker one is offline: it has stopped sending heartbeats");
	cluster_log_has(&c, "dtssd", "task 1: attempt 1 on worker one was lost");
	cluster_log_has(&c, "dtssd", "task 1 is quarantined, because too many of its attempts were lost");
	ck_assert_int_eq(kill(agent, SIGCONT), 0);
	cluster_log_has(&c, "dtssd", "worker one is online again");
	cli(&c, &run, "why", "1", NULL);
	ck_assert_int_eq(cli_count(run.out, "quarantined, because too many of its attempts lost their worker"), 1);
}
END_TEST

START_TEST(rejected_tokens_are_logged_up_to_a_limit)
{
	cluster_open(&c, NULL);
	cli_shell(
		&c, &run,
		"export XDG_STATE_HOME=$PWD/state; unset DTSS_URL; url=$(dtss up --listen 127.0.0.1:0 | grep -o 'http://[0-9.:]*') && "
		"for i in $(seq 30); do XDG_STATE_HOME=$PWD/other DTSS_TOKEN=not-the-right-token dtss --url $url stats; done; dtss down; cat state/dtss/dtssd.log");
	ck_assert_int_eq(cli_count(run.out, "denied a request from 127.0.0.1 for /api/v2/stats: the bearer token"),
			 INCIDENT_LINES_MAX);
	ck_assert_int_eq(cli_count(run.out, "too many denied requests"), 1);
	ck_assert_int_eq(cli_count(run.out, "not-the-right-token"), 0);
}
END_TEST

Suite *suite_story_incidents(void)
{
	Suite *s = suite_create("story/incidents");
	TCase *t = tcase_create("incidents");

	tcase_add_checked_fixture(t, NULL, cli_teardown);
	tcase_add_test(t, a_dead_worker_and_its_task_are_logged);
	tcase_add_test(t, rejected_tokens_are_logged_up_to_a_limit);
	suite_add_tcase(s, t);
	return s;
}
