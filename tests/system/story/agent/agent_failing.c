/* SPDX-License-Identifier: MIT */
/* One of two real agents lacks a secret, or fails every command. */
#include <check.h>
#include "support/fixture/script.h"

Suite *suite_story_agent_failing(void);

#define BAD "; dtss workers | grep ^bad | cut -f2,13"

static void set_up(void)
{
	cluster_open(&c, NULL);
	yields("mkdir -p secrets/default; echo hunter2 >secrets/default/KEY", "");
	(void)cluster_agent(&c, CLUSTER_SAME, "good", "--slots", "1", "--secrets-dir", "secrets", NULL);
	(void)cluster_agent(&c, CLUSTER_SAME, "bad", "--slots", "12", NULL);
	cluster_agent_online(&c, "good");
	cluster_agent_online(&c, "bad");
}

START_TEST(a_sweep_survives_and_the_worker_is_paused)
{
	yields("dtss submit --array 1-12 --secret KEY -- true && dtss wait 1", "1\n");
	yields(":" BAD " | tr -d 0-9", "online,paused\ttasks fail here but succeed elsewhere; see dtss show \n");
	yields("dtss workers --json | grep -c trial_at", "1\n");
	yields("curl -s $DTSS_URL/metrics | grep ^dtss_workers_paused", "dtss_workers_paused 1\n");
	cluster_log_has(&c, "dtssd", "worker bad is paused");
	yields("dtss uncordon bad" BAD, "online\n");
	cluster_log_has(&c, "dtssd", "worker bad is no longer paused");
	ck_assert_int_eq(cluster_log_count(&c, "dtssd", "worker bad is paused"), 1);
}
END_TEST

/* No index has a retry, so only the successes of other indices show that the worker is at fault. */
START_TEST(a_worker_that_ruins_an_array_is_paused_and_a_manual_retry_avoids_it)
{
	yields("dtss submit --array 1-12 --cwd '' --env GO=$PWD/go -- "
	       "sh -ec 'pwd | grep -q /agent-good/; until [ -e $GO ]; do sleep 0.02; done'",
	       "1\n");
	cluster_tasks(&c, "state=failed", 11);
	yields("touch go; ! dtss wait 1", "");
	yields(":" BAD " | cut -f1", "online,paused\n");
	yields("dtss why 1 | grep -c 'failed on worker \"bad\"'", "1\n");
	yields("dtss wait $(dtss retry 1)", "");
}
END_TEST

START_TEST(a_reason_lasts_until_the_worker_is_uncordoned)
{
	yields("dtss drain bad --reason $(printf %0256d 0) 2>&1 | grep -c 'at most 255 bytes'" BAD, "1\nonline\n");
	yields("dtss drain bad --reason 'no \"KEY\", again'" BAD, "online,draining\tno \"KEY\", again\n");
	cluster_scheduler_kill(&c);
	cluster_scheduler_start(&c);
	yields("dtss cordon bad" BAD " | cut -d, -f2-", "draining,cordoned\tno \"KEY\", again\n");
	yields("dtss audit | grep -c 'worker.drain.*KEY'", "1\n");
	yields("dtss uncordon bad; dtss cordon bad" BAD " | cut -d, -f2-", "cordoned\n");
	yields("dtss cordon bad --reason x; dtss cordon bad --reason y" BAD " | cut -d, -f2-", "cordoned\ty\n");
}
END_TEST

Suite *suite_story_agent_failing(void)
{
	Suite *suite = suite_create("story/agent_failing");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, set_up, cli_teardown);
	tcase_add_test(tcase, a_sweep_survives_and_the_worker_is_paused);
	tcase_add_test(tcase, a_worker_that_ruins_an_array_is_paused_and_a_manual_retry_avoids_it);
	tcase_add_test(tcase, a_reason_lasts_until_the_worker_is_uncordoned);
	suite_add_tcase(suite, tcase);
	return suite;
}
