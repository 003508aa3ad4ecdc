/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "support/cluster.h"
#include "support/proxy.h"

Suite *suite_story_absence(void);

#define SHORT "lease_ms = 2500\nheartbeat_ms = 500\nsuspicious_ms = 1000\noffline_ms = 2000\n"

/* S29, P15: a scheduler is away for longer than its leases while a task runs, and another ends. */
static void away(int signal_number, const char *config, const char *said)
{
	struct cluster c;
	json_t *task;
	uint64_t long_one, short_one;
	char *output;

	cluster_open(&c, config);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "2", NULL);
	cluster_agent_online(&c, "one");
	long_one = cluster_probe(&c, NULL, "sleep", "7", "exit", "0", NULL);
	short_one = cluster_probe(&c, NULL, "sleep", "2", "print", "done", "exit", "0", NULL);
	json_decref(cluster_until(&c, long_one, "running"));
	json_decref(cluster_until(&c, short_one, "running"));
	cluster_kill(&c, c.scheduler, signal_number);
	c.scheduler = 0;
	cluster_log_has(&c, "one", said);
	sleep(4); /* the absence itself, longer than the lease */
	cluster_scheduler_start(&c);
	task = cluster_until(&c, short_one, "end");
	ck_assert_str_eq(cluster_text(task, "state"), "succeeded");
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
	output = cluster_output(&c, short_one, "stdout", NULL);
	ck_assert_str_eq(output, "done\n");
	free(output);
	task = cluster_until(&c, long_one, "end");
	ck_assert_str_eq(cluster_text(task, "state"), "succeeded");
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
	cluster_close(&c);
}

/* The port does not count here: an agent that did not hear of the leave could not go on. */
START_TEST(an_upgrade_costs_running_work_nothing)
{
	away(SIGTERM, SHORT "orphan_ms = 0\n", "without a scheduler until about ");
}
END_TEST

START_TEST(a_scheduler_that_was_killed_costs_running_work_nothing)
{
	away(SIGKILL, SHORT, "without a scheduler until about ");
}
END_TEST

/* X6: behind a proxy that is gone the scheduler leads on, and gives the task to another agent. */
START_TEST(a_proxy_that_refuses_proves_nothing)
{
	struct cluster c;
	struct proxy p;
	json_t *task;
	char go[128];
	uint64_t id;

	cluster_open(&c, SHORT);
	cluster_path(&c, "go", go);
	proxy_open(&p, c.url);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--server", p.url, "--grace", "1", _i ? "--poll" : NULL, NULL);
	cluster_agent_online(&c, "one");
	id = cluster_probe(&c, NULL, "wait", go, "exit", "0", NULL);
	json_decref(cluster_until(&c, id, "running"));
	proxy_close(&p);
	cluster_no_strays(&c);
	ck_assert_int_eq(cluster_log_count(&c, "one", "without a scheduler"), 0);
	(void)cluster_agent(&c, CLUSTER_SAME, "two", NULL);
	close(open(go, O_WRONLY | O_CREAT, 0666));
	task = cluster_until(&c, id, "succeeded");
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 2);
	json_decref(task);
	cluster_close(&c);
}
END_TEST

/* Its only attempt, and how that ended. */
static void ended_with(struct cluster *c, uint64_t id, int exit_code)
{
	json_t *task = cluster_until(c, id, "end");

	ck_assert_int_eq(cluster_number(task, "exit_code"), exit_code);
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
	json_decref(task);
}

/* The command stops the scheduler just before it exits, so its output is delivered only after its timeout has passed. */
START_TEST(waiting_for_the_scheduler_does_not_count_against_the_timeout)
{
	struct cluster c;
	char marker[128], script[256];
	uint64_t id;

	cluster_open(&c, "");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", NULL);
	cluster_path(&c, "marker", marker);
	(void)snprintf(script, sizeof script, "kill -STOP %d; echo done; : >%s", (int)c.scheduler, marker);
	id = cluster_submit(&c, json_pack("{s:[sss] s:i}", "argv", "sh", "-c", script, "timeout_ms", 4000));
	cluster_file_appears(&c, "marker");
	sleep(5); /* the outage itself */
	ck_assert_int_eq(kill(c.scheduler, SIGCONT), 0);
	json_decref(cluster_until(&c, id, "succeeded"));
	cluster_close(&c);
}
END_TEST

/* A machine with both is shut down: one task runs on, and others end with nobody there to hear of it. */
START_TEST(a_reboot_charges_nobody_and_forgets_no_end)
{
	struct cluster c;
	json_t *task;
	uint64_t id, well, badly;
	char go[128];

	cluster_open(&c, SHORT);
	cluster_path(&c, "go", go);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "3", "--grace", "5", NULL);
	cluster_agent_online(&c, "one");
	id = cluster_probe(&c, NULL, "wait", go, "exit", "0", NULL);
	well = cluster_probe(&c, NULL, "sleep", "2", "print", "done", "exit", "0", NULL);
	badly = cluster_probe(&c, NULL, "sleep", "2", "exit", "3", NULL);
	json_decref(cluster_until(&c, id, "running"));
	json_decref(cluster_until(&c, well, "running"));
	json_decref(cluster_until(&c, badly, "running"));
	cluster_kill(&c, c.scheduler, SIGTERM);
	ck_assert_int_eq(kill(c.agents[0], SIGTERM), 0);
	ck_assert_int_eq(cluster_wait(&c, c.agents[0]), 0);
	cluster_log_has(&c, "one", "could not report the outcome of 3 tasks to a scheduler");
	cluster_scheduler_start(&c);
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "3", NULL);
	ended_with(&c, well, 0);
	ended_with(&c, badly, 3);
	close(open(go, O_WRONLY | O_CREAT, 0666));
	task = cluster_until(&c, id, "succeeded");
	ck_assert_int_eq(cluster_number(task, "lost_count") + cluster_number(task, "failed_count"), 0);
	ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 2);
	json_decref(task);
	cluster_close(&c);
}
END_TEST

Suite *suite_story_absence(void)
{
	Suite *s = suite_create("story/absence");
	TCase *tc = tcase_create("all");

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, an_upgrade_costs_running_work_nothing);
	tcase_add_test(tc, a_scheduler_that_was_killed_costs_running_work_nothing);
	tcase_add_loop_test(tc, a_proxy_that_refuses_proves_nothing, 0, 2);
	tcase_add_test(tc, waiting_for_the_scheduler_does_not_count_against_the_timeout);
	tcase_add_test(tc, a_reboot_charges_nobody_and_forgets_no_end);
	suite_add_tcase(s, tc);
	return s;
}
