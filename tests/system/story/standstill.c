/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include <unistd.h>
#include "support/cluster.h"

Suite *suite_story_standstill(void);

/* S29: a laptop is closed while a task runs. Its scheduler and its agents stand still for longer than a lease. */
START_TEST(a_pause_costs_healthy_work_nothing)
{
	struct cluster c;
	json_t *task;
	uint64_t ids[2];

	cluster_open(&c, "lease_ms = 2500\nheartbeat_ms = 500\nsuspicious_ms = 1000\noffline_ms = 2000\n");
	(void)cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "1", NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "two", "--slots", "1", "--poll", NULL);
	cluster_log_has(&c, "one", "link to the scheduler established");
	cluster_agent_online(&c, "two");
	for (int i = 0; i < 2; i++)
		ids[i] = cluster_probe(&c, NULL, "sleep", "6", "exit", "0", NULL);
	cluster_tasks(&c, "state=running", 2);
	ck_assert_int_eq(kill(c.scheduler, SIGSTOP), 0);
	ck_assert_int_eq(kill(c.agents[0], SIGSTOP), 0);
	ck_assert_int_eq(kill(c.agents[1], SIGSTOP), 0);
	sleep(4); /* the pause itself, longer than the lease */
	ck_assert_int_eq(kill(c.agents[0], SIGCONT), 0);
	ck_assert_int_eq(kill(c.agents[1], SIGCONT), 0);
	ck_assert_int_eq(kill(c.scheduler, SIGCONT), 0);
	cluster_log_has(&c, "one", "the agent stalled or was suspended for ");
	for (int i = 0; i < 2; i++) {
		task = cluster_until(&c, ids[i], "end");
		ck_assert_str_eq(cluster_text(task, "state"), "succeeded");
		ck_assert_uint_eq(json_array_size(json_object_get(task, "attempts")), 1);
		json_decref(task);
	}
	cluster_close(&c);
}
END_TEST

Suite *suite_story_standstill(void)
{
	Suite *s = suite_create("story/standstill");
	TCase *tc = tcase_create("all");

	tcase_set_timeout(tc, 120);
	tcase_add_test(tc, a_pause_costs_healthy_work_nothing);
	suite_add_tcase(s, tc);
	return s;
}
