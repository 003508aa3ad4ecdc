/* SPDX-License-Identifier: MIT */
/* A cluster on Redis or Raft runs jobs through several snapshots and a failover. */
#include <check.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/ha.h"

Suite *suite_story_store_snapshots(void);

#define JOBS_MAX 200 /* A snapshot is due after about 20 jobs. */

static const char *const kinds[] = { "redis", "raft" };

static unsigned long long snapshot_index(size_t leader)
{
	char script[256];

	if (strcmp(h.kind, "redis") == 0)
		return strtoull(redis_say(&h.redis, "HGET dtss:head snapshot"), NULL, 10);
	snprintf(script, sizeof script, "ls %s/member%zu/log | sed -n 's/^data-//p' | sort -n | tail -n 1", h.c.store,
		 leader);
	return strtoull(shell(script), NULL, 10);
}

/* The output of the jobs fills the log. Each job appends its ID to the file "runs". */
static void run_jobs_until_snapshot(size_t leader)
{
	const unsigned long long before = snapshot_index(leader);

	for (int jobs = 0; snapshot_index(leader) <= before; jobs++) {
		ck_assert_int_lt(jobs, JOBS_MAX);
		shell("dtss submit -- sh -c \"echo \\$DTSS_TASK >>$PWD/runs; head -c 500000 /dev/urandom\" >>ids &&"
		      "dtss wait $(tail -n 1 ids)");
	}
}

START_TEST(jobs_run_once_through_snapshots_and_a_failover)
{
	char script[256], state[128];
	size_t first, second;

	ha_open_on(&h, kinds[_i], NULL, 3, "store_bytes_max = 16777216\nlead_ms = 5000\n");
	(void)cluster_agent(&h.c, CLUSTER_SAME, "one", "--grace", "1", NULL);
	first = ha_settled(&h);
	shell("dtss submit --hold -- sh -c \"echo \\$DTSS_TASK >>$PWD/runs\" >ids");
	run_jobs_until_snapshot(first);
	run_jobs_until_snapshot(first);

	ck_assert_int_eq(ha_stop(&h, first, SIGKILL), 128 + SIGKILL);
	second = ha_settled(&h);
	run_jobs_until_snapshot(second);

	/* Without its replica, the first leader has to install a snapshot. */
	ha_state_dir(&h, first, state);
	snprintf(script, sizeof script, "rm %s/replica.db*", state);
	shell(script);
	ha_start(&h, first);
	(void)ha_settled(&h);
	shell("dtss release 1 && dtss wait 1 && sort ids >a && sort runs | diff a - && ! grep -i corrupt member*.log");
	ha_teardown();
}
END_TEST

Suite *suite_story_store_snapshots(void)
{
	Suite *suite = suite_create("story/store_snapshots");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 120);
	for (int i = 0; i < 2; i++)
		if (shared_store_is_tested(kinds[i]))
			tcase_add_loop_test(tcase, jobs_run_once_through_snapshots_and_a_failover, i, i + 1);
	suite_add_tcase(suite, tcase);
	return suite;
}
