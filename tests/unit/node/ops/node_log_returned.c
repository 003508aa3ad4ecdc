/* SPDX-License-Identifier: MIT */
/* A client that follows a task's output must stay with an attempt number that will be used again. */
#include <check.h>
#include "codec/prefetch.h"
#include "support/share/forecast_rig.h"

Suite *suite_unit_node_log_returned(void);

static uint32_t log_has_ended(dtss_task_id id)
{
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };

	request.u.log_read.task = id;
	request.u.log_read.attempt = 1;
	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STDOUT, .len = 100 };
	ck_assert_int_eq(farm_ask(request), 0);
	return farm.answer.u.log.ended;
}

/* The engine is driven directly, because the farm would start each task as soon as it is assigned. */
static dtss_task_id run(struct dtss_sched *s, const struct dtss_outcome *outcome)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "t" };
	struct dtss_report report = { .size = sizeof report, .attempt = 1, .kind = DTSS_REPORT_ENDED };
	struct dtss_task_view view = { 0 };

	ck_assert_int_eq(dtss_sched_submit(s, farm.now, &spec, &report.task), 0);
	ck_assert_int_ge(dtss_sched_tick(s, farm.now), 0);
	ck_assert_int_eq(dtss_sched_task_get(s, report.task, &view), 0);
	ck_assert_uint_eq(view.attempt_count, 1);
	report.fence = view.attempts[0].fence;
	report.outcome = *outcome;
	ck_assert_int_eq(dtss_sched_report(s, farm.now, &report), 0);
	return report.task;
}

/* The worker has finished many short tasks, and its only slot is busy. */
static struct dtss_sched *prepare_to_prefetch(void)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "long" };
	struct dtss_sched *s = dtss_node_sched(farm.node);
	dtss_task_id id;

	farm_worker("w", 1, DTSS_TAG_PREFETCH "1");
	for (int i = 0; i < 8; i++)
		(void)run(s, &(struct dtss_outcome){ .cause = DTSS_CAUSE_EXIT });
	ck_assert_int_eq(dtss_sched_submit(s, farm.now, &spec, &id), 0);
	return s;
}

START_TEST(the_log_of_a_lost_attempt_ends_at_once)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "t" };
	struct dtss_sched *s = prepare_to_prefetch();
	struct dtss_task_view view = { 0 };
	dtss_task_id id;

	ck_assert_int_eq(dtss_sched_submit(s, farm.now, &spec, &id), 0);
	ck_assert_int_ge(dtss_sched_tick(s, farm.now), 0);
	ck_assert(!log_has_ended(id));
	farm.now.mono_ns += (DTSS_DURATION_MS_MAX / 1000 + 1) * FARM_SECOND_NS; /* The lease expires. */
	ck_assert_int_ge(dtss_sched_tick(s, farm.now), 0);
	ck_assert_int_eq(dtss_sched_task_get(s, id, &view), 0);
	ck_assert(view.state == DTSS_TASK_READY && prefetch_never_started(&view));
	ck_assert(log_has_ended(id));
}
END_TEST

START_TEST(the_log_of_a_returned_attempt_ends_only_with_its_task)
{
	struct dtss_sched *s = prepare_to_prefetch();
	const dtss_task_id id = run(s, &(struct dtss_outcome){ .cause = DTSS_CAUSE_RELEASED, .err = 65540 });

	ck_assert_int_eq(dtss_sched_cordon(s, farm.now, "w"), 0);
	ck_assert(!log_has_ended(id));
	ck_assert_int_eq(dtss_sched_cancel(s, farm.now, id, &(int){ 0 }), 0);
	ck_assert(log_has_ended(id));
}
END_TEST

Suite *suite_unit_node_log_returned(void)
{
	Suite *suite = suite_create("unit/node_log_returned");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, farm_open, farm_close);
	tcase_add_test(tcase, the_log_of_a_returned_attempt_ends_only_with_its_task);
	tcase_add_test(tcase, the_log_of_a_lost_attempt_ends_at_once);
	suite_add_tcase(suite, tcase);
	return suite;
}
