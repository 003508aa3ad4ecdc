/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include <string.h>
#include "dtss/output/pace.h"

Suite *suite_unit_cli_pace(void);

static struct task_set set;
static struct pace pace;
static char line[256];

/* A hundred tasks that wait. */
static void begin(void)
{
	task_set_fini(&set);
	memset(&pace, 0, sizeof pace);
	for (json_int_t id = 1; id <= 100; id++)
		task_set_add(&set, id, DTSS_TASK_READY);
	task_set_sort(&set);
}

static void see(json_int_t from, json_int_t to, uint32_t state)
{
	for (json_int_t id = from; id <= to; id++)
		task_set_see(&set, id, state);
}

static const char *line_at(uint64_t ms)
{
	pace_note(&pace, ms, set.count - task_set_live(&set));
	pace_line(&pace, ms, &set, line, sizeof line);
	return line;
}

START_TEST(an_estimate_comes_when_there_is_a_rate)
{
	begin();
	see(1, 4, DTSS_TASK_RUNNING);
	ck_assert_str_eq(line_at(0), "running 4, waiting 96, done 0");
	see(1, 4, DTSS_TASK_SUCCEEDED);
	see(5, 8, DTSS_TASK_RUNNING);
	see(9, 12, DTSS_TASK_LEASED); /* prefetched */
	/* these began together: it is not known what the next four take */
	ck_assert_str_eq(line_at(10000), "running 4, waiting 92, done 4");
	see(5, 7, DTSS_TASK_SUCCEEDED);
	see(8, 8, DTSS_TASK_FAILED);
	see(9, 12, DTSS_TASK_RUNNING);
	ck_assert_str_eq(line_at(20000), "running 4, waiting 88, done 7, failed 1, about 4 min left");
	/* and while nothing ends it grows */
	ck_assert_str_eq(line_at(80000), "running 4, waiting 88, done 7, failed 1, about 15 min left");
}
END_TEST

START_TEST(what_does_not_run_may_take_any_time)
{
	begin();
	see(1, 1, DTSS_TASK_RUNNING);
	(void)line_at(0);
	see(1, 50, DTSS_TASK_SUCCEEDED);
	ck_assert_str_eq(line_at(50000), "running 0, waiting 50, done 50");
	see(51, 52, DTSS_TASK_RUNNING);
	ck_assert_str_eq(line_at(51000), "running 2, waiting 48, done 50, about 50 s left");
	see(100, 100, DTSS_TASK_HELD);
	ck_assert_str_eq(line_at(52000), "running 2, waiting 48, done 50");
	see(51, 98, DTSS_TASK_SKIPPED);
	see(99, 99, DTSS_TASK_CANCELLED);
	see(100, 100, TASK_SET_GONE);
	ck_assert_str_eq(line_at(53000), "done 50, cancelled 1, skipped 48, removed 1");
	task_set_fini(&set);
}
END_TEST

START_TEST(only_the_last_while_counts)
{
	begin();
	see(1, 2, DTSS_TASK_RUNNING);
	(void)line_at(0);
	see(1, 20, DTSS_TASK_SUCCEEDED);
	(void)line_at(1000000);
	for (json_int_t id = 21; id < 20 + PACE_SAMPLES + 1; id++) {
		see(id, id, DTSS_TASK_SUCCEEDED);
		see(id + 1, id + 2, DTSS_TASK_RUNNING);
		(void)line_at(1000000 + (uint64_t)(id - 20) * 2000);
	}
	ck_assert_msg(strstr(line, "done 52, about 100 s") || strstr(line, "done 52, about 2 min"), "%s", line);
	task_set_fini(&set);
}
END_TEST

START_TEST(the_pause_shrinks_near_the_end_but_not_for_a_straggler)
{
	struct task_set few = { .count = 1004, .counts = { [DTSS_TASK_RUNNING] = 4, [DTSS_TASK_SUCCEEDED] = 1000 } };
	struct pace seen = { 0 };

	pace_note(&seen, 0, 0);
	pace_note(&seen, 10000, 1000);
	ck_assert_uint_eq(pace_pause(&seen, 10000, &few, 1000), 20);
	ck_assert_uint_eq(pace_pause(&seen, 10000, &few, 10), 10);
	pace_note(&seen, 10050, 1000);
	ck_assert_uint_eq(pace_pause(&seen, 10050, &few, 1000), 1000);
}
END_TEST

Suite *suite_unit_cli_pace(void)
{
	Suite *suite = suite_create("unit/cli_pace");
	TCase *tcase = tcase_create("all");

	tcase_add_test(tcase, the_pause_shrinks_near_the_end_but_not_for_a_straggler);
	tcase_add_test(tcase, an_estimate_comes_when_there_is_a_rate);
	tcase_add_test(tcase, what_does_not_run_may_take_any_time);
	tcase_add_test(tcase, only_the_last_while_counts);
	suite_add_tcase(suite, tcase);
	return suite;
}
