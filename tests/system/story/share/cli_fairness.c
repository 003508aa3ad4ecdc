/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

/* S21, L4: fair share, ageing, reservations and preferences, as people use them: see dtss_fairness(7). */

Suite *suite_story_cli_fairness(void);

#define WHY(id, text) "until dtss why " #id " | grep -q '" text "'; do sleep 0.02; done; "
#define STAYS(file) " -- $PWD/probe wait $PWD/" file "; " /* The task runs until that file exists. */
#define NOTES(word) " -- sh -c \"echo " word " >>$PWD/order\"; "

START_TEST(weights_and_fair_keys_order_a_backlog_after_a_restart)
{
	cluster_open(&c, NULL);
	expect("dtss submit --fair-key a --array 1-3" NOTES("a"), "1\n");
	expect("dtss submit --fair-key b" NOTES("b"), "6\n");
	expect("dtss submit --queue ml --array 1-2" NOTES("ml") "dtss queue set ml --weight 1", "7\n");
	crash_and_restart();
	cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "1", NULL);
	expect("dtss wait 1 6 7; xargs <order", "ml b ml a a a\n");
}
END_TEST

START_TEST(an_aged_task_starts_before_a_higher_priority)
{
	cluster_open(&c, "ageing_ms = 200\n");
	cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "1", NULL);
	expect("dtss submit" STAYS("go") WHY(1, "running"), "1\n");
	expect("dtss submit" NOTES("low") WHY(2, "has aged"), "2\n");
	expect("dtss submit --priority 9" NOTES("high") "touch go; dtss wait 2 3; xargs <order", "3\nlow high\n");
}
END_TEST

START_TEST(a_large_task_reserves_a_worker_again_after_a_restart)
{
	cluster_open(&c, "reserve_ms = 1\n");
	cluster_agent(&c, CLUSTER_SAME, "one", "--slots", "4", "--resource", "disk=2", NULL);
	expect("dtss submit --resource disk=1" STAYS("go") WHY(1, "running"), "1\n");
	expect("dtss submit --resource disk=2" NOTES("large"), "2\n");
	expect("while dtss why 2 | grep -q 'may reserve'; do sleep 0.02; done", "");
	expect("dtss submit --resource disk=1" NOTES("small") WHY(3, "reserved for task 2"), "3\n");
	crash_and_restart();
	expect(WHY(2, "reserved for this task") "touch go; dtss wait 2 3; xargs <order", "large small\n");
}
END_TEST

START_TEST(preferences_choose_among_the_workers_that_have_room)
{
	cluster_open(&c, NULL);
	cluster_agent(&c, CLUSTER_SAME, "cheap", "--slots", "4", "--tag", "spot", NULL);
	cluster_agent(&c, CLUSTER_SAME, "fast", "--slots", "2", "--tag", "ssd", NULL);
	cluster_agent_online(&c, "cheap");
	cluster_agent_online(&c, "fast");
	expect("dtss submit --prefer-tag ssd" STAYS("go") WHY(1, "running on worker .fast"), "1\n");
	expect("dtss submit --avoid-tag spot" STAYS("go") WHY(2, "running on worker .fast"), "2\n");
	expect("dtss submit --avoid-tag spot" STAYS("go") WHY(3, "running on worker .cheap.*avoided tag"), "3\n");
	expect("touch go; dtss wait 1 2 3", "");
}
END_TEST

Suite *suite_story_cli_fairness(void)
{
	Suite *s = suite_create("story_cli_fairness");
	TCase *t = tcase_create("cli_fairness");

	tcase_set_timeout(t, 60);
	tcase_add_checked_fixture(t, NULL, cli_teardown);
	tcase_add_test(t, weights_and_fair_keys_order_a_backlog_after_a_restart);
	tcase_add_test(t, an_aged_task_starts_before_a_higher_priority);
	tcase_add_test(t, a_large_task_reserves_a_worker_again_after_a_restart);
	tcase_add_test(t, preferences_choose_among_the_workers_that_have_room);
	suite_add_tcase(s, t);
	return s;
}
