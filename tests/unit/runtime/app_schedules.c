/* SPDX-License-Identifier: MIT */
/* Cron schedules of an app. A schedule fires at most once a second, so each test checks several things. */
#include <stdio.h>
#include <time.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_schedules(void);

#define EVERY_SECOND "* * * * * *"

static int count_named(const char *name)
{
	return app_count(JOB_FILTER(.name = name));
}

static int check_scheduled_job(struct dtss_job *job, void *runs)
{
	struct dtss_job_info *info;
	struct tm scheduled = { 0 };

	ck_assert_pstr_eq(strptime(dtss_job_scheduled(job), "%Y-%m-%dT%H:%M:%S%z", &scheduled), "");
	ck_assert_str_eq(dtss_job_payload(job, NULL), "new");
	SUCCEEDS(dtss_app_get(dtss_job_app(job), dtss_job_id(job), &info));
	ck_assert_str_eq(info->queue, "cron");
	ck_assert_int_le(timegm(&scheduled), info->created_ns / 1000000000);
	ck_assert_int_ge(timegm(&scheduled), info->created_ns / 1000000000 - APP_WAIT_MS / 1000);
	dtss_job_info_free(info);
	app_increment(runs);
	return 0;
}

START_TEST(a_schedule_is_replaced_by_name_and_stored)
{
	static atomic_int runs;

	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_schedule(app, "0 0 29 2 *", "tick", "old", 3, NULL));
	SUCCEEDS(dtss_app_schedule(app, EVERY_SECOND, "tick", "new", 3,
				   SCHEDULE_OPTIONS(.name = "tick", .job = JOB_OPTIONS(.queue = "cron"))));
	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_handle(app, "tick", check_scheduled_job, &runs));
	SUCCEEDS(dtss_app_start(app, 1));
	app_await(&runs, 1);
	SUCCEEDS(dtss_app_unschedule(app, "tick"));
	RETURNS(dtss_app_unschedule(app, "tick"), DTSS_E_NOT_FOUND, "tick");
	ck_assert_int_ge(count_named("tick"), 1);
}
END_TEST

/* No worker runs, so every job stays unfinished. The schedule "clock" shows that times have passed. */
START_TEST(zone_overlap_and_removal_decide_which_times_run)
{
	const int hour_in_tokyo = (int)((time(NULL) / 3600 + 9) % 24);
	char now_in_tokyo[32];
	int removed;

	(void)snprintf(now_in_tokyo, sizeof now_in_tokyo, "* * %d,%d * * *", hour_in_tokyo, (hour_in_tokyo + 1) % 24);
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_schedule(app, EVERY_SECOND, "skip", NULL, 0, NULL));
	SUCCEEDS(dtss_app_schedule(app, now_in_tokyo, "utc", NULL, 0, NULL));
	SUCCEEDS(dtss_app_schedule(app, now_in_tokyo, "tokyo", NULL, 0, SCHEDULE_OPTIONS(.zone = "Asia/Tokyo")));
	SUCCEEDS(dtss_app_schedule(app, EVERY_SECOND, "removed", NULL, 0, SCHEDULE_OPTIONS(.name = "own name")));
	RETURNS(dtss_app_unschedule(app, "removed"), DTSS_E_NOT_FOUND, "removed");
	SUCCEEDS(dtss_app_unschedule(app, "own name"));
	removed = count_named("removed");
	SUCCEEDS(dtss_app_schedule(app, EVERY_SECOND, "clock", NULL, 0,
				   SCHEDULE_OPTIONS(.overlap = DTSS_OVERLAP_ALLOW)));
	EVENTUALLY(count_named("clock") >= 2);
	ck_assert_int_eq(count_named("skip"), 1);
	ck_assert_int_eq(count_named("tokyo"), 1);
	ck_assert_int_eq(count_named("utc"), 0);
	ck_assert_int_eq(count_named("removed"), removed);
}
END_TEST

/* A time counts as missed only after a minute, so this test reads the stored definition instead. */
START_TEST(the_policy_for_missed_times_is_stored)
{
	const struct dtss_schedule_request get = { .size = sizeof get, .what = DTSS_SCHEDULE_GET, .name = "report" };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &get };
	struct dtss_node_config config = { .size = sizeof config };
	struct dtss_answer answer = { .size = sizeof answer };
	struct dtss_node *node;

	app_reopen("jobs.db", NULL);
	SUCCEEDS(dtss_app_schedule(app, "@daily", "report", NULL, 0, SCHEDULE_OPTIONS(.missed = DTSS_MISSED_ALL)));
	app_close_now();
	SUCCEEDS(dtss_app_connect(&config.wire, app_location(), NULL));
	SUCCEEDS(dtss_node_open(&node, &config, dtss_now()));
	SUCCEEDS(dtss_node_request(node, dtss_now(), &request));
	EVENTUALLY(dtss_node_step(node, dtss_now()) >= 0 && dtss_node_answer(node, &answer) == 1);
	SUCCEEDS(answer.result);
	ck_assert_uint_eq(answer.u.schedules.views[0].schedule->missed, DTSS_MISSED_ALL);
	dtss_node_close(node);
}
END_TEST

static void warned(uint32_t reason)
{
	ck_assert_uint_eq(dtss_app_warning(0) != NULL ? dtss_app_warning(0)->reason : 0, reason);
	ck_assert_ptr_null(dtss_app_warning(1));
}

START_TEST(warnings_about_requests_can_be_read)
{
	const struct dtss_task_spec *one =
		JOB_SPEC(.concurrency = &(struct dtss_resource){ "db", 1 }, .concurrency_count = 1);
	const struct dtss_task_spec *two =
		JOB_SPEC(.concurrency = &(struct dtss_resource){ "db", 2 }, .concurrency_count = 1);
	struct dtss_app_event event;

	SUCCEEDS(setenv("TZ", "JST-9", 1));
	app_reopen(NULL, NULL);
	SUCCEEDS(dtss_app_schedule(app, "0 3 * * *", "a", NULL, 0, NULL));
	warned(DTSS_WARNING_SCHEDULE_UTC);
	SUCCEEDS(dtss_app_schedule(app, "0 3 * * *", "b", NULL, 0, SCHEDULE_OPTIONS(.zone = "UTC")));
	warned(0);
	INVALID(dtss_app_schedule(app, "@daily", "c", NULL, 0, SCHEDULE_OPTIONS(.job = JOB_OPTIONS(.strict = 1))),
		"set options.zone");
	ck_assert_uint_eq(dtss_app_reason(), DTSS_WARNING_SCHEDULE_UTC);
	ck_assert_ptr_null(dtss_job_info_warning(app_info(app_add("a", "", JOB_OPTIONS(.spec = one))), 0));
	app_add("a", "", JOB_OPTIONS(.spec = two));
	warned(DTSS_WARNING_LOWER_LIMIT);
	app_add("a", "", JOB_OPTIONS(.spec = two, .strict = 1, .allow = DTSS_WARNING_BIT(DTSS_WARNING_LOWER_LIMIT)));
	warned(0);
	INVALID(dtss_app_submit(app, "a", "", 0, JOB_OPTIONS(.spec = two, .strict = 1), NULL), "limits key \"db\"");
	SUCCEEDS(dtss_app_submit_async(app, "a", "", 0, JOB_OPTIONS(.spec = two), NULL));
	EVENTUALLY(dtss_app_next_event(app, &event) == 1);
	warned(DTSS_WARNING_LOWER_LIMIT);
	app_add("a", "", NULL);
	warned(0);
}
END_TEST

static void add_tests(TCase *tcase)
{
	tcase_add_test(tcase, a_schedule_is_replaced_by_name_and_stored);
	tcase_add_test(tcase, zone_overlap_and_removal_decide_which_times_run);
	tcase_add_test(tcase, the_policy_for_missed_times_is_stored);
	tcase_add_test(tcase, warnings_about_requests_can_be_read);
}

Suite *suite_unit_app_schedules(void)
{
	return app_suite("unit/app_schedules", add_tests);
}
