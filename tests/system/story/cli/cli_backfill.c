/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "support/fixture/script.h"

Suite *suite_story_cli_backfill(void);

START_TEST(a_backfill_leaves_out_excluded_days_and_what_has_a_task)
{
	cluster_open(&c, NULL);
	expect("dtss schedule add --every 24h --begin 2200-01-01T06:00:00+09:00 --tz Asia/Tokyo "
	       "--except 2026-01-01,2026-01-03..2026-01-04 true && "
	       "dtss schedule backfill true --from 2026-01-01 --to 2026-01-03 && "
	       "dtss schedule backfill true --from 2026-01-01 --to 2026-01-06",
	       "true\n2026-01-01T21:00:00Z\t1\n2026-01-04T21:00:00Z\t2\n");
	ck_assert_ptr_nonnull(strstr(run.err, "skipped 1 of 2 scheduled times"));
	ck_assert_ptr_nonnull(strstr(run.err, "includes 1 scheduled time before the schedule's --begin"));
	cli_shell(
		&c, &run,
		"dtss schedule add e --cron @yearly --tz UTC --begin 2020-01-01T00:00:00Z -- true; for y in 2020 2018; do "
		"dtss schedule backfill e --dry-run --from $y-01-01 --to 2022-01-01 2>&1 | grep -o 'includes [0-9]*'; done");
	ck_assert_msg(strcmp(run.out, "e\nincludes 2\n") == 0, "%s%s", run.out, run.err);
}
END_TEST

static void expect_times(const char *request, const char *expected)
{
	long status;
	json_t *page = cluster_call(&c, "GET", request, NULL, &status);
	char *text = json_dumps(page, JSON_COMPACT);

	ck_assert_str_eq(text, expected);
	free(text);
	json_decref(page);
}

START_TEST(the_api_lists_the_times_that_a_backfill_would_run)
{
	cluster_open(&c, NULL);
	cli_shell(&c, &run,
		  "dtss schedule add i --every 24h --begin 2200-01-01T06:00:00+09:00 --tz Asia/Tokyo "
		  "--except 2026-01-01,2026-01-03..2026-01-04 -- true && dtss schedule pause i && "
		  "dtss schedule add b --cron '30 2 * * *' --tz Europe/Berlin --dst-gap skip -- true && "
		  "dtss schedule add s --on-signal go -- true");
	ck_assert_msg(run.status == 0, "%s", run.err);
	expect_times("/api/v2/schedules/i/times?from=2025-12-31T15:00:00Z&to=2026-01-05T21:00:00Z",
		     "{\"description\":\"every day\",\"times\":[\"2026-01-01T21:00:00Z\",\"2026-01-04T21:00:00Z\"]}");
	expect_times(
		"/api/v2/schedules/b/times?from=2026-03-28T01:30:00Z&limit=2",
		"{\"description\":\"every day at 02:30\",\"times\":[\"2026-03-28T01:30:00Z\",\"2026-03-30T00:30:00Z\"],"
		"\"next\":\"2026-03-31T00:30:00.000Z\"}");
	expect_times("/api/v2/schedules/s/times", "{\"times\":[]}");
}
END_TEST

/* S17 */
START_TEST(backfills_at_once_make_one_task_a_slot)
{
	cluster_open(&c, NULL);
	expect("dtss schedule add --cron @yearly true; for i in 1 2 3; do "
	       "{ dtss schedule backfill true --from 1980-06-01 --to 2020-06-01 || echo failed; } >out$i & done; "
	       "wait; cat out? | wc -l; cut -f1 out? | sort -u | wc -l; dtss schedule fire true",
	       "true\n40\n40\n41\n");
}
END_TEST

START_TEST(a_paused_interval_that_was_run_by_hand_stays_in_step)
{
	cluster_open(&c, NULL);
	expect("dtss schedule add --every 24h --begin 2200-01-01T06:00:00Z --tz UTC true && "
	       "dtss schedule pause true && dtss schedule fire true && "
	       "dtss schedule backfill true --from 2026-01-01 --to 2026-01-02",
	       "true\n1\n2026-01-01T06:00:00Z\t2\n");
}
END_TEST

START_TEST(the_advice_for_a_cancelled_run_works)
{
	cluster_open_with_agent(&c);
	cli_shell(&c, &run,
		  "dtss cordon one; echo 'tasks: {a: touch a, b: {after: a, run: touch b}}' | "
		  "dtss schedule add n --cron @yearly -f -; "
		  "dtss schedule backfill n --from 2019-06-01 --to 2020-06-01; dtss cancel n@1; dtss retry n@1");
	ck_assert_ptr_nonnull(strstr(run.err, "add --state cancelled"));
	cli_shell(&c, &run,
		  "{ dtss uncordon one; dtss retry --group n@1 --state failed,cancelled; } >&2; dtss wait n@1; ls a b");
	ck_assert_msg(strcmp(run.out, "a\nb\n") == 0, "%s%s", run.out, run.err);
}
END_TEST

START_TEST(the_advice_for_a_failed_run_works)
{
	cluster_open_with_agent(&c);
	cli_shell(
		&c, &run,
		"echo 'tasks: {a: cp ok a, b: {after: a, run: touch b}}' | dtss schedule add n --cron @yearly -f -; "
		"for i in 1 2; do dtss schedule backfill n --from 2019-06-01 --to 2020-06-01 2>advice; dtss wait n@1; done");
	cli_shell(&c, &run, "touch ok; $(cut -s -d'`' -f2 advice) && dtss wait n@1 && ls a b");
	ck_assert_msg(strcmp(run.out, "n@1\na\nb\n") == 0, "%s%s", run.out, run.err);
}
END_TEST

Suite *suite_story_cli_backfill(void)
{
	Suite *suite = suite_create("story/cli_backfill");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, 60);
	tcase_add_checked_fixture(tcase, NULL, cli_teardown);
	tcase_add_test(tcase, a_backfill_leaves_out_excluded_days_and_what_has_a_task);
	tcase_add_test(tcase, the_api_lists_the_times_that_a_backfill_would_run);
	tcase_add_test(tcase, backfills_at_once_make_one_task_a_slot);
	tcase_add_test(tcase, a_paused_interval_that_was_run_by_hand_stays_in_step);
	tcase_add_test(tcase, the_advice_for_a_cancelled_run_works);
	tcase_add_test(tcase, the_advice_for_a_failed_run_works);
	suite_add_tcase(suite, tcase);
	return suite;
}
