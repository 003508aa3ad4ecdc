/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_skipped(void);

/* The first run of each schedule waits for a worker with a tag that nobody has. */
START_TEST(a_hung_run_is_reported_and_the_printed_command_fills_its_gap)
{
	cluster_open(&c, NULL);
	expect("dtss schedule add 'a b' --every 1s --tz Asia/Tokyo --tag none -- true &&"
	       "echo 'tasks: {a: {run: exit 0, tags: [none]}}' | dtss schedule add flow --every 1s -f - &&"
	       "until [ $(dtss runs --skipped | awk -F'\\t' '$4 > 1 && $5 == \"running\"' | wc -l) = 2 ]; do sleep 0.1; done;"
	       "dtss schedule ls 2>&1 | grep -c 'warning: .* an earlier run had not finished';"
	       "dtss schedule ls --json 2>/dev/null | grep -c '\"code\":\"skipping\",\"subject\":\"schedule\"'",
	       "a b\nflow\n2\n2\n");
	expect("dtss schedule pause 'a b' flow; dtss schedule ls 2>&1 | grep -c warning; dtss runs | grep -c -v flow@;"
	       "dtss schedule show flow | grep -A1 '^flow skipped .* times, .* to .*: an earlier run' | cut -c1-33 | tail -1;"
	       "script -qec 'dtss runs' /dev/null </dev/null | grep -c 'skipped .* an earlier run had not finished';"
	       "dtss runs --skipped --from 2200-01-01 | wc -l; dtss runs --skipped --json --limit 1 | grep -c backfill",
	       "0\n0\n    dtss schedule backfill --from\n2\n0\n1\n");
	expect("for s in 'a b' flow; do dtss runs --skipped \"$s\" | grep running >gap;"
	       "[ $(cut -f7 gap | sh | wc -l) = $(cut -f4 gap) ] && echo filled; done; dtss runs --skipped | grep -c running; true",
	       "filled\nfilled\n0\n");
	expect("dtss runs --skipped --state failed 2>&1 | grep -c 'cannot be combined'; dtss runs --skipped none 2>&1; echo $?",
	       "1\ndtss: there is no schedule none; use dtss schedule ls to list the schedules\n1\n");
	expect("dtss schedule add d --on-signal go --overlap skip -- true && dtss signal go && dtss signal go;"
	       "until dtss runs --skipped d | grep -q .; do sleep 0.05; done; dtss runs --skipped d | cut -f4-",
	       "d\n1\trunning\tsignal\t-\n");
	ck_assert_int_eq(cluster_log_count(&c, "dtssd", "has skipped"), 2);
}
END_TEST

Suite *suite_story_cli_skipped(void)
{
	Suite *suite = suite_create("story/cli_skipped");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, a_hung_run_is_reported_and_the_printed_command_fills_its_gap);
	suite_add_tcase(suite, tcase);
	return suite;
}
