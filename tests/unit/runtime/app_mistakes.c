/* SPDX-License-Identifier: MIT */
/* A missing setting or an empty variable is an error, and a call acts only on what it names. */
#include <stdlib.h>
#include <unistd.h>
#include "support/app/app_kit.h"

Suite *suite_unit_app_mistakes(void);

#define LEAP_DAY "0 0 29 2 *"

START_TEST(a_missing_location_is_refused)
{
	const struct dtss_node_config config = { .size = sizeof config, .path = "jobs:8080" };
	struct dtss_node *node;
	struct dtss_app *other;

	INVALID(dtss_app_open(&other, getenv("UNSET_SETTING"), NULL), "\":memory:\"");
	INVALID(dtss_app_open(&other, "jobs:8080", NULL), "dtss://HOST:PORT");
	ck_assert_int_eq(dtss_node_open(&node, &config, dtss_now()), DTSS_E_INVALID);
	SUCCEEDS(dtss_app_open(&other, ":memory:", APP_OPTIONS(.store_bytes_max = 1 << 20)));
	SUCCEEDS(dtss_app_submit(other, "a", NULL, 0, NULL, NULL));
	SUCCEEDS(dtss_app_close(other, 0));
	ck_assert_int_ne(access(":memory:", F_OK), 0);
}
END_TEST

START_TEST(an_empty_filter_is_refused)
{
	struct dtss_job_info *list;

	app_reopen(NULL, NULL);
	INVALID(dtss_app_list(app, JOB_FILTER(.queue = ""), &list), "filter.queue is empty");
	INVALID(dtss_app_list(app, JOB_FILTER(.name = ""), &list), "filter.name is empty");
	INVALID(dtss_app_list(app, JOB_FILTER(.label_name = ""), &list), "filter.label_name is empty");
}
END_TEST

START_TEST(a_second_schedule_without_a_name_is_refused)
{
	struct dtss_schedule_info *list;

	app_reopen(NULL, NULL);
	INVALID(dtss_app_schedule(app, "* * *", "sweep", "eu", 2, NULL), "cron is \"* * *\"; expected 5 fields");
	SUCCEEDS(dtss_app_schedule(app, LEAP_DAY, "sweep", "eu", 2, NULL));
	SUCCEEDS(dtss_app_schedule(app, LEAP_DAY, "sweep", "eu", 2, NULL));
	RETURNS(dtss_app_schedule(app, LEAP_DAY, "sweep", "us", 2, NULL), DTSS_E_CONFLICT, "options.name");
	RETURNS(dtss_app_schedule(app, "@yearly", "sweep", "eu", 2, NULL), DTSS_E_CONFLICT, "options.name");
	ck_assert_int_eq(dtss_app_schedules(app, &list), 1);
	ck_assert_str_eq(list->cron, LEAP_DAY);
	dtss_app_schedules_free(list);

	SUCCEEDS(dtss_app_schedule(app, LEAP_DAY, "sweep", "us", 2, SCHEDULE_OPTIONS(.name = "sweep")));
	RETURNS(dtss_app_schedule(app, LEAP_DAY, "sweep", "eu", 2, NULL), DTSS_E_CONFLICT, "options.name");
	SUCCEEDS(dtss_app_unschedule(app, "sweep"));
	SUCCEEDS(dtss_app_schedule(app, LEAP_DAY, "sweep", "eu", 2, NULL));
}
END_TEST

START_TEST(a_repaired_job_is_not_repeated)
{
	dtss_task_id id, retry;

	app_reopen(NULL, NULL);
	id = app_add("echo", "done", NULL);
	SUCCEEDS(dtss_app_cancel(app, id));
	SUCCEEDS(dtss_app_retry(app, id, &retry));
	SUCCEEDS(dtss_app_handle(app, "echo", app_echo, NULL));
	SUCCEEDS(dtss_app_start(app, 1));
	app_result_is(retry, "done");
	RETURNS(dtss_app_retry(app, id, NULL), DTSS_E_STATE, "has succeeded as job 2");
	ck_assert_int_eq(app_count(NULL), 2);
	SUCCEEDS(dtss_app_retry(app, retry, NULL));
}
END_TEST

Suite *suite_unit_app_mistakes(void)
{
	Suite *suite = suite_create("unit/app_mistakes");
	TCase *tcase = app_case(suite);

	tcase_add_test(tcase, a_missing_location_is_refused);
	tcase_add_test(tcase, an_empty_filter_is_refused);
	tcase_add_test(tcase, a_second_schedule_without_a_name_is_refused);
	tcase_add_test(tcase, a_repaired_job_is_not_repeated);
	return suite;
}
