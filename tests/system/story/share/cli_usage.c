/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <signal.h>
#include "support/fixture/script.h"
#include "support/tokens.h"

/* Accounting and log records: see dtss-usage(1) and dtss-logs(1). */

Suite *suite_story_cli_usage(void);

#define UNTIL(condition) "until " condition "; do sleep 0.02; done; "
#define QUIET " >/dev/null 2>&1; "
/* Prints the task, attempt, stream and text of each record. */
#define BRIEF                                                                                                          \
	" | sed -E 's/^.\"time\":\"[-0-9T:.]{23}Z\",\"task\":([0-9]+),\"attempt\":([0-9]+),\"stream\":\"([a-z]+)\".*\"text\":(.*).$/\\1 \\2 \\3 \\4/'"

START_TEST(indices_and_retries_count_and_survive_removal_and_a_crash)
{
	expect("dtss submit --wait --queue a --array 1-3 true" QUIET
	       "dtss submit --wait --queue b --retries 1 false" QUIET
	       "dtss usage --by queue | cut -f 1-3; dtss usage --since 2d --queue b | cut -f 1-3; dtss usage --until 2020-01-01",
	       "a\t3\t3\nb\t1\t2\n-\t1\t2\n");
	expect("curl -s $DTSS_URL/metrics | grep '^dtss_usage_tasks' | sort",
	       "dtss_usage_tasks_total{owner=\"\",queue=\"a\"} 3\ndtss_usage_tasks_total{owner=\"\",queue=\"b\"} 1\n");
	expect("dtss usage --by day,queue --json >before; dtss rm --all" QUIET
	       "dtss ls; grep -c '\"day\":\"2...-..-..\"' before",
	       "1\n");
	crash_and_restart();
	expect("dtss usage --by day,queue --json | diff before -", "");
	/* The fields are the wall time, the reserved CPU time and the memory. Each day is rounded separately. */
	expect("dtss run -n --queue c --cpus 0.5 --mem 256M sleep 0.05; dtss usage --queue c --json | tr -cs 0-9 ' ' | "
	       "awk '{ print ($3 >= 50), (($3 / 2 - $4) ^ 2 <= 1), (($3 / 4 - $6) ^ 2 <= 1) }'",
	       "1 1 1\n");
	expect("dtss usage --queue b --since 2d --until $(date -u +%F)T23:59:59Z | cut -f 3", "2\n");
	ck_assert_int_eq(cli_count(run.err, "was rounded"), 1);
	expect("for end in since until; do dtss usage --queue b --$end $(date -u +%F)T12:00:00Z; done | "
	       "awk -F '\t' '{ n += $3 } END { print n }'",
	       "2\n");
	ck_assert_int_eq(cli_count(run.err, "was rounded"), 2);
	expect("dtss usage --since 2020-01-01 --until 2020-01-02T00:00:00Z 2>&1", "");
	expect_error("dtss usage --by user", "owner");
	expect_error("dtss usage --since January", "a date such as");
	expect_error("dtss usage --since 2027-01-05 --until 2027-01-05", "the end is exclusive");
}
END_TEST

START_TEST(a_submitter_sees_only_its_own)
{
	tokens_restart_agent(&c);
	expect("umask 077; for who in ann bob; do dtss token create $who --role submitter >$who; "
	       "dtss --token-file $who run -n echo $who; done; "
	       "dtss usage | cut -f 1,2; dtss --token-file bob usage | cut -f 1,2; dtss logs --json 1 | grep -o '\"owner\":\"ann\"'",
	       "ann\nbob\nann\t1\nbob\t1\nbob\t1\n\"owner\":\"ann\"\n");
}
END_TEST

START_TEST(each_line_becomes_a_record)
{
	expect("dtss submit --wait sh -c 'printf \"a\\n\\nb\\0\\377\"; echo c >&2'" QUIET "dtss logs --json 1" BRIEF,
	       "1 1 stdout \"a\"\n1 1 stdout \"\"\n1 1 stdout \"b\\u0000\xef\xbf\xbd\"\n1 1 stderr \"c\"\n");
	expect("dtss logs --json 1 | sort >all; dtss logs --json -f 1 | sort | diff all -; dtss logs --json --stderr -f 1" BRIEF,
	       "1 1 stderr \"c\"\n");
	expect("dtss run -n sh -c 'yes \xe2\x82\xac | head -n 6000 | tr -d \"\\n\"'" QUIET
	       "dtss logs --json -f 1 2 >long; grep -c '\"partial\":true' long; grep -o \xe2\x82\xac long | wc -l",
	       "2\n6000\n");
	expect("dtss submit --wait --output-max 4K seq 9000" QUIET "dtss logs --json -f --tail 2 3" BRIEF,
	       "3 1 stdout \"8999\"\n3 1 stdout \"9000\"\n");
}
END_TEST

START_TEST(a_shipper_waits_for_the_scheduler_and_reports_another_store_once)
{
	struct cli_run shipper = { 0 };
	char script[256];

	if (c.address[0])
		return; /* The restore needs an SQLite store. */
	cluster_scheduler_kill(&c);
	cli_shell_start(&c, &shipper, "exec dtss logs --json --follow --new");
	cli_says(&shipper, 1, "retrying");
	cluster_scheduler_start(&c);
	expect("dtss submit sh -c \"echo live; $PWD/probe wait $PWD/go\"", "1\n");
	cli_says(&shipper, 0, "live");
	cluster_scheduler_kill(&c);
	(void)snprintf(script, sizeof script,
		       "cd '%s' && dtss store backup --path store.db copy && dtss store restore --path store.db copy",
		       c.store);
	cli_shell(&c, &run, script);
	ck_assert_msg(run.status == 0, "%s", run.err);
	cluster_scheduler_start(&c);
	cli_end(&c, &shipper);
	ck_assert_int_eq(cli_count(shipper.err, "restored or replaced"), 1);
	ck_assert_int_eq(cli_count(shipper.err, "cannot reach"), 0);
	cli_free(&shipper);
	expect("touch go", "");
}
END_TEST

START_TEST(new_tasks_are_followed_through_a_restart)
{
	struct cli_run shipper = { 0 };

	expect("dtss run -n --queue q echo old", "old\n");
	cli_shell_start(&c, &shipper, "exec dtss logs --json --follow --new --queue q >shipped");
	expect(UNTIL("grep -qs :.old shipped") "dtss run -n echo other" QUIET
					       "dtss run -n --queue q --retries 1 sh -c 'printf x$DTSS_ATTEMPT; false'" QUIET
						       UNTIL("grep -q x2 shipped"),
	       "");
	crash_and_restart();
	expect("dtss submit --queue q sh -c \"echo live >&2; $PWD/probe wait $PWD/go >/dev/null; echo last\"" QUIET
		       UNTIL("grep -q :.live shipped") "touch go; " UNTIL(
			       "grep -q '\"last' shipped") "cat shipped" BRIEF,
	       "1 1 stdout \"old\"\n3 1 stdout \"x1\"\n3 2 stdout \"x2\"\n4 1 stderr \"live\"\n4 1 stdout \"last\"\n");
	expect("dtss submit --queue q --array 1-3 echo index" QUIET UNTIL(
		       "[ $(grep -c ':\"index\"}' shipped) = 3 ]") "wc -l <shipped",
	       "8\n");
	expect("grep -o 'array.:5,.index.:[0-9]*' shipped | cut -d: -f3 | sort", "1\n2\n3\n");
	ck_assert_int_eq(kill(shipper.pid, SIGTERM), 0);
	cli_end(&c, &shipper);
	cli_free(&shipper);
	expect_error("dtss logs --new --queue q", "requires --follow");
	expect_error("dtss logs -f --new 1", "task IDs");
	expect_error("dtss logs -f --new --tail 1", "--since");
	expect_error("dtss logs -f --new --state running", "final states");
}
END_TEST

Suite *suite_story_cli_usage(void)
{
	Suite *s = suite_create("story/cli_usage");
	TCase *tc = tcase_create("cli_usage");

	tcase_set_timeout(tc, 120);
	tcase_add_checked_fixture(tc, cli_setup, cli_teardown);
	tcase_add_test(tc, indices_and_retries_count_and_survive_removal_and_a_crash);
	tcase_add_test(tc, a_submitter_sees_only_its_own);
	tcase_add_test(tc, each_line_becomes_a_record);
	tcase_add_test(tc, a_shipper_waits_for_the_scheduler_and_reports_another_store_once);
	tcase_add_test(tc, new_tasks_are_followed_through_a_restart);
	suite_add_tcase(s, tc);
	return s;
}
