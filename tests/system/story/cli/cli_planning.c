/* SPDX-License-Identifier: MIT */
/* dtss eta and dtss what-if. The model is tested in unit/node/forecast. */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_planning(void);

START_TEST(eta_prints_times_or_the_reason_for_having_none)
{
	cluster_agent(&c, CLUSTER_SAME, "w", NULL);
	cluster_agent_online(&c, "w");
	expect_output("dtss submit --name n --in 2h true; dtss eta 1",
		      ", in 1h59m\nfinish: unknown\nnote:   too little history");
	expect_output("dtss submit --wait --name n --array 1-3 true; dtss eta 1",
		      "note:   based on the last 3 tasks with the same name\n");
	expect_output("dtss eta 2", " ago\nstate:  succeeded\n");
	expect_output("dtss eta --json --state delayed | tr -d ' '", "\"status\":\"estimated\"");
	expect_output("dtss eta $(dtss submit --tag gpu true)", "\nwhy:    no worker has ");
	expect_output("dtss eta 99 2>&1; echo $?", "there is no task 99\n1\n");
}
END_TEST

/* The scheduler makes only a few estimates at a time, so parallel requests were refused in some of these rounds. */
START_TEST(eta_estimates_more_tasks_than_the_scheduler_does_at_once)
{
	expect_output("yes true | head -n 12 | dtss submit --lines - >/dev/null && "
		      "for round in $(seq 30); do dtss eta --json --state ready; done | grep -c '\"status\"'",
		      "360\n");
}
END_TEST

START_TEST(what_if_compares_three_runs)
{
	expect_output("dtss what-if 2>&1; echo $?", "start an agent first\n1\n");
	cluster_agent(&c, CLUSTER_SAME, "w", NULL);
	expect_output("until dtss workers | grep -q online; do sleep 0.05; done; dtss what-if 2>&1",
		      "a period in which a task was submitted and started");
	expect_output("dtss submit --wait --array 1-3 true; dtss submit --wait --queue b true; "
		      "dtss what-if --since 1d --add-workers 4 --weight b=2 --policy pack | tr -s ' '",
		      "Each added worker is a copy of w.\n\n RECORDED BEFORE AFTER\nworkers 1 1 5\n");
	ck_assert_ptr_nonnull(strstr(run.out, "Replayed 4 tasks"));
	ck_assert_ptr_nonnull(strstr(run.out, "\nMEDIAN WAIT RECORDED BEFORE AFTER\nb "));
	expect_output("dtss what-if --without w | tr -s ' '", "\nnever started 0 0 4\n");
	expect_output("dtss what-if --weight c=2 2>&1", "a queue that ran a task in the period, not \"c\"");
	expect_output("dtss what-if --weight 2 2>&1; echo $?", "expected QUEUE=WEIGHT");
	expect_output("dtss what-if --since yesterday 2>&1", "an age such as 12h");
}
END_TEST

Suite *suite_story_cli_planning(void)
{
	Suite *s = suite_create("story/cli_planning");
	TCase *tc = tcase_create("cli_planning");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, cli_setup_without_agent, cli_teardown);
	tcase_add_test(tc, eta_prints_times_or_the_reason_for_having_none);
	tcase_add_test(tc, eta_estimates_more_tasks_than_the_scheduler_does_at_once);
	tcase_add_test(tc, what_if_compares_three_runs);
	suite_add_tcase(s, tc);
	return s;
}
