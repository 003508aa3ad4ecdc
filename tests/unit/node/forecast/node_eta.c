/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include "support/share/forecast_rig.h"

Suite *suite_unit_node_eta(void);

#define SPEC(...) ((struct dtss_task_spec){ __VA_ARGS__ })

static struct dtss_eta eta;

static void estimate(dtss_task_id task, uint32_t status)
{
	ck_assert_int_eq(farm_ask((struct dtss_request){ .type = DTSS_REQUEST_ETA, .u.task = task }), 0);
	eta = *farm.answer.u.eta;
	ck_assert_msg(eta.status == status, "status %u: %s", eta.status, eta.text);
}

/* Seconds from now. */
#define IN(time) (((time)-farm.now.wall_ns + FARM_SECOND_NS / 2) / FARM_SECOND_NS)
#define EXPECT(task, from, to)                                                                                         \
	do {                                                                                                           \
		estimate(task, DTSS_ETA_ESTIMATED);                                                                    \
		ck_assert_int_eq(IN(eta.start.likely_ns), from);                                                       \
		ck_assert_int_eq(IN(eta.finish.likely_ns), to);                                                        \
	} while (0)

static void history(struct dtss_task_spec spec, unsigned seconds, int count)
{
	for (int i = 0; i < count; i++) {
		farm_submit(spec, seconds);
		farm_pass(seconds);
	}
}

/* Worker "w" has two slots, and tasks named "a" take 10 s. */
static void setup(void)
{
	farm_open();
	farm_worker("w", 2, NULL);
	history(SPEC(.name = "a"), 10, 3);
}

static dtss_task_id submit_many(struct dtss_task_spec spec, int count)
{
	dtss_task_id last = { 0 };

	spec.name = "a";
	for (int i = 0; i < count; i++)
		last = farm_submit(spec, 10);
	return last;
}

START_TEST(the_estimate_comes_true)
{
	const dtss_task_id last = submit_many(SPEC(0), 7);
	struct dtss_eta promised;

	farm_pass(4);
	EXPECT(last, 26, 36);
	ck_assert_uint_eq(eta.samples, 3);
	promised = eta;
	farm_pass(36);
	estimate(last, DTSS_ETA_FINISHED);
	ck_assert_int_le(llabs(eta.finish.likely_ns - promised.finish.likely_ns), 1);
}
END_TEST

START_TEST(a_queued_workflow_run_waits_for_the_runs_before_it)
{
	static const unsigned seconds = 10;
	const struct dtss_task_spec task = {
		.size = sizeof task, .name = "a", .payload = &seconds, .payload_len = sizeof seconds
	};
	const struct dtss_schedule def = {
		.size = sizeof def, .name = "w", .when = "@yearly", .task = &task, .task_count = 1
	};
	struct dtss_schedule_request query = { .size = sizeof query, .what = DTSS_SCHEDULE_ADD, .schedule = &def };
	const struct dtss_request request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &query };
	dtss_task_id last;

	ck_assert_int_eq(farm_ask(request), 0);
	query = (struct dtss_schedule_request){ .size = sizeof query, .what = DTSS_SCHEDULE_FIRE, .name = "w" };
	for (int i = 0; i < 4; i++)
		ck_assert_int_eq(farm_ask(request), 0);
	last = farm.answer.u.schedules.views->last_task;
	farm_pass(4);
	EXPECT(last, 26, 36);
	farm_pass(36);
	estimate(last, DTSS_ETA_FINISHED);
}
END_TEST

START_TEST(the_range_follows_the_spread_of_the_history)
{
	dtss_task_id task;

	for (unsigned seconds = 1; seconds <= 20; seconds++)
		history(SPEC(.name = "b"), seconds, 1);
	task = farm_submit(SPEC(.name = "b"), 100);
	EXPECT(task, 0, 11);
	ck_assert_int_eq(IN(eta.finish.earliest_ns), 3);
	ck_assert_int_eq(IN(eta.finish.latest_ns), 18);
	farm_pass(16); /* Only the tasks that took 16 to 20 s are comparable now. */
	estimate(task, DTSS_ETA_ESTIMATED);
	ck_assert_int_eq(IN(eta.finish.likely_ns), 2);
	ck_assert_int_eq(IN(eta.finish.latest_ns), 4);
	farm_pass(5);
	estimate(task, DTSS_ETA_OVERDUE);
	ck_assert_int_eq(eta.finish.likely_ns, 0);
	ck_assert_int_eq(eta.start.likely_ns, farm.now.wall_ns - 21 * FARM_SECOND_NS);
}
END_TEST

START_TEST(too_little_history_is_reported)
{
	dtss_task_id unknown, known;

	history(SPEC(.name = "new"), 5, 2);
	submit_many(SPEC(0), 2);
	unknown = farm_submit(SPEC(.name = "new"), 5);
	estimate(unknown, DTSS_ETA_NO_HISTORY);
	ck_assert_str_eq(eta.text,
			 "too little history: 3 earlier tasks with the same name must have succeeded, and 2 have");
	ck_assert_int_eq(IN(eta.start.likely_ns), 10);
	ck_assert_int_eq(eta.finish.likely_ns, 0);

	submit_many(SPEC(0), 1);
	known = submit_many(SPEC(0), 1);
	EXPECT(known, 20, 30); /* The unknown task may keep one slot for any time. */
	ck_assert_int_eq(IN(eta.start.earliest_ns), 10);
	ck_assert_ptr_nonnull(strstr(eta.text, "may be much earlier"));

	farm_submit(SPEC(.name = "new", .priority = 1), 5);
	estimate(known, DTSS_ETA_NO_HISTORY);
	ck_assert_ptr_nonnull(strstr(eta.text, "a task ahead of it"));
	ck_assert_int_eq(eta.start.likely_ns, 0);
}
END_TEST

START_TEST(history_belongs_to_a_name_or_command_and_an_owner)
{
	static const char *const one[] = { "sleep", "1" }, *const two[] = { "sleep", "2" };

	history(SPEC(.argv = one, .argc = 2), 1, 3);
	estimate(farm_submit(SPEC(.argv = two, .argc = 2), 2), DTSS_ETA_NO_HISTORY);
	EXPECT(farm_submit(SPEC(.argv = one, .argc = 2), 1), 0, 1);
	farm_pass(2);
	estimate(farm_submit(SPEC(.name = "a", .owner = "ann"), 10), DTSS_ETA_NO_HISTORY);
}
END_TEST

START_TEST(a_rare_name_is_found_behind_many_other_tasks)
{
	farm_worker("big", 1100, NULL);
	farm_submit(SPEC(.name = "frequent", .array = "1-1100"), 1);
	farm_pass(2);
	EXPECT(submit_many(SPEC(0), 1), 0, 10);
}
END_TEST

START_TEST(priorities_tags_and_draining_workers_count)
{
	static const char *const gpu[] = { "gpu" };
	dtss_task_id plain, tagged;

	plain = submit_many(SPEC(0), 3);
	submit_many(SPEC(.priority = 1), 2);
	EXPECT(plain, 20, 30);
	tagged = submit_many(SPEC(.tags = gpu, .tag_count = 1), 1);
	estimate(tagged, DTSS_ETA_STUCK);
	farm_worker("g", 1, "gpu");
	ck_assert_int_eq(farm_ask((struct dtss_request){ .type = DTSS_REQUEST_DRAIN, .u.worker = "w" }), 0);
	EXPECT(tagged, 30, 40); /* All four waiting tasks need "g" now. */
}
END_TEST

START_TEST(dependencies_delays_and_holds_count)
{
	struct dtss_after after = { submit_many(SPEC(.delay_ms = 30000), 1), 0, 0 };
	const struct dtss_pair group = { DTSS_LABEL_GROUP, "g" };
	dtss_task_id behind;

	EXPECT(after.task, 30, 40);
	EXPECT(submit_many(SPEC(.after = &after, .after_count = 1, .labels = &group, .label_count = 1), 1), 40, 50);
	behind = submit_many(SPEC(.after_group = "g"), 1);
	estimate(behind, DTSS_ETA_STUCK);
	ck_assert_int_eq(farm_ask((struct dtss_request){ .type = DTSS_REQUEST_GROUP, .u.group = { "g", 1 } }), 0);
	EXPECT(behind, 50, 60);
	EXPECT(submit_many(SPEC(.singleton = 1), 1), 60, 70);
	ck_assert_int_eq(farm_ask((struct dtss_request){ .type = DTSS_REQUEST_HOLD, .u.task = after.task }), 0);
	estimate(behind, DTSS_ETA_STUCK);
	estimate(submit_many(SPEC(.awaits = "go"), 1), DTSS_ETA_STUCK);
}
END_TEST

START_TEST(sensors_and_unknown_items_have_no_estimate)
{
	static const char *const argv[] = { "true" };
	static const uint8_t items = DTSS_AFTER_ITEMS;
	struct dtss_after after = { submit_many(SPEC(.allow_failure = 1), 1), 0, 0 };

	EXPECT(after.task, 0, 10);
	estimate(submit_many(SPEC(.after = &after, .after_count = 1, .after_when = &items, .array = DTSS_ITEMS_ARRAY),
			     1),
		 DTSS_ETA_STUCK);
	after.task = submit_many(SPEC(.argv = argv, .argc = 1, .check_every_ms = 1000), 1);
	estimate(after.task, DTSS_ETA_STUCK);
	estimate(submit_many(SPEC(.after = &after, .after_count = 1), 1), DTSS_ETA_STUCK);
}
END_TEST

START_TEST(an_array_counts_with_all_its_indices)
{
	const dtss_task_id array = submit_many(SPEC(.array = "1-1000"), 1);

	farm_pass(10);
	estimate(array, DTSS_ETA_ESTIMATED);
	ck_assert_int_eq(IN(eta.finish.likely_ns), 4990);
	EXPECT(submit_many(SPEC(0), 1), 4990, 5000);
	ck_assert_int_eq(farm_ask((struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = array }), 0);
	farm_pass(20);
	estimate(submit_many(SPEC(.array = "1-5", .max_active = 1), 1), DTSS_ETA_ESTIMATED);
	ck_assert_int_eq(IN(eta.finish.likely_ns), 50);
	estimate(submit_many(SPEC(.array = "1-1000000"), 1), DTSS_ETA_BACKLOG);
}
END_TEST

START_TEST(limits_count)
{
	const struct dtss_resource key = { "db", 1 };
	const struct dtss_rate rate = { "api", 1, 60000, 1 };
	const struct dtss_limit_settings raise = {
		.size = sizeof raise, .key = "db", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 2
	};
	dtss_task_id task = submit_many(SPEC(.concurrency = &key, .concurrency_count = 1), 4);

	EXPECT(task, 30, 40);
	ck_assert_int_eq(dtss_sched_limit_set(dtss_node_sched(farm.node), farm.now, &raise), 0);
	EXPECT(task, 10, 20);
	farm_pass(30);
	task = submit_many(SPEC(.rates = &rate, .rate_count = 1), 3);
	farm_pass(15);
	EXPECT(task, 105, 115);
	farm_pass(115);
	farm_queue((struct dtss_queue_settings){ .queue = "q", .fields = DTSS_SHARE_CONCURRENCY, .concurrency = 1 });
	task = submit_many(SPEC(.queue = "q"), 3);
	EXPECT(task, 20, 30);
	farm_queue((struct dtss_queue_settings){ .queue = "q", .fields = DTSS_SHARE_PAUSED, .paused = 1 });
	estimate(task, DTSS_ETA_STUCK);
}
END_TEST

/* The queue starts one task a minute, with a burst of 1 or 3. One task started 15 s ago. */
START_TEST(the_used_part_of_a_queue_rate_counts)
{
	const int burst = _i == 0 ? 1 : 3;
	dtss_task_id task;
	int64_t promised_ns;

	farm_queue((struct dtss_queue_settings){ .queue = "q",
						 .fields = DTSS_SHARE_RATE,
						 .rate_count = 1,
						 .rate_period_ms = 60000,
						 .rate_burst = (uint64_t)burst });
	submit_many(SPEC(.queue = "q"), 1);
	farm_pass(15);
	task = submit_many(SPEC(.queue = "q"), burst + 1);
	EXPECT(task, 105, 115);
	promised_ns = eta.finish.likely_ns;
	farm_pass(120);
	estimate(task, DTSS_ETA_FINISHED);
	ck_assert_int_lt(llabs(eta.finish.likely_ns - promised_ns), FARM_SECOND_NS);
}
END_TEST

START_TEST(fair_share_counts)
{
	submit_many(SPEC(.fair_key = "big"), 20);
	EXPECT(submit_many(SPEC(.fair_key = "small"), 1), 10, 20);
}
END_TEST

/* The backlog has aged already, or it ages before a slot is free. It consists of plain tasks or of an array. */
START_TEST(the_time_that_tasks_have_waited_counts)
{
	const unsigned waited = _i % 2 == 0 ? 7 : 5;
	dtss_task_id urgent;

	farm_close();
	farm_open_fair(6000, 0);
	farm_worker("w", 2, NULL);
	history(SPEC(.name = "a"), 10, 3);
	submit_many(SPEC(.array = _i < 2 ? NULL : "1-8"), _i < 2 ? 8 : 1);
	farm_pass(waited);
	urgent = submit_many(SPEC(.priority = 100), 1);
	estimate(urgent, DTSS_ETA_ESTIMATED);
	const int64_t promised_ns = eta.finish.likely_ns;

	farm_pass(60);
	estimate(urgent, DTSS_ETA_FINISHED);
	ck_assert_int_lt(llabs(eta.finish.likely_ns - promised_ns), FARM_SECOND_NS);
}
END_TEST

static void two_cpu_worker(const char *name)
{
	const struct dtss_resource cpus = { "cpu", 2 };
	const struct dtss_heartbeat heartbeat = { .size = sizeof heartbeat,
						  .name = name,
						  .incarnation = 1,
						  .kind = DTSS_WORKER_AGENT,
						  .max_tasks = 2,
						  .resources = &cpus,
						  .resource_count = 1 };

	ck_assert_int_eq(dtss_sched_heartbeat(dtss_node_sched(farm.node), farm.now, &heartbeat), 0);
}

/* Worker "x" is reserved while a task of 100 s runs there, with or without history. Small tasks keep worker "y" busy. */
START_TEST(a_reservation_counts)
{
	const struct dtss_resource one = { "cpu", 1 }, two = { "cpu", 2 };
	const struct dtss_task_spec small = { .resources = &one, .resource_count = 1 };
	dtss_task_id large;
	int64_t promised_ns;

	farm_close();
	farm_open_fair(0, 3000);
	two_cpu_worker("x");
	history(SPEC(.name = "a"), 10, 3);
	history(SPEC(.name = "long"), 100, _i == 0 ? 3 : 0);
	farm_submit(SPEC(.name = "long", .resources = &one, .resource_count = 1), 100);
	submit_many(small, 1);
	farm_pass(2);
	two_cpu_worker("y");
	submit_many(small, 1);
	farm_pass(2);
	submit_many(small, 1);
	large = submit_many(SPEC(.resources = &two, .resource_count = 1), 1);
	submit_many(small, 40);
	farm_pass(6);
	if (_i == 1) {
		estimate(large, DTSS_ETA_NO_HISTORY);
		ck_assert_ptr_nonnull(strstr(eta.text, "reserved"));
		ck_assert_int_eq(eta.start.likely_ns, 0);
		return;
	}
	estimate(large, DTSS_ETA_ESTIMATED);
	promised_ns = eta.finish.likely_ns;
	farm_pass(100);
	estimate(large, DTSS_ETA_FINISHED);
	ck_assert_int_lt(llabs(eta.finish.likely_ns - promised_ns), FARM_SECOND_NS);
}
END_TEST

START_TEST(an_array_starts_with_its_first_index)
{
	dtss_task_id array;

	submit_many(SPEC(0), 2);
	array = submit_many(SPEC(.array = "1-4"), 1);
	farm_pass(1);
	EXPECT(array, 9, 29);
	const int64_t start_ns = farm.now.wall_ns + 9 * FARM_SECOND_NS;

	for (int i = 1; i <= 3; i++) { /* The first index is running, then it has ended, then all have. */
		farm_pass(10);
		estimate(array, i < 3 ? DTSS_ETA_ESTIMATED : DTSS_ETA_FINISHED);
		ck_assert_int_eq(eta.start.likely_ns, start_ns);
	}
}
END_TEST

START_TEST(a_submitter_waits_behind_tasks_that_it_cannot_read)
{
	const struct dtss_principal ann = { .size = sizeof ann, .name = "ann", .role = DTSS_ROLE_SUBMITTER };
	dtss_task_id foreign, own;

	history(SPEC(.name = "a", .owner = "ann"), 5, 3);
	foreign = submit_many(SPEC(0), 4);
	own = submit_many(SPEC(.owner = "ann"), 1);
	farm.principal = &ann;
	EXPECT(own, 20, 25);
	ck_assert_int_eq(farm_ask((struct dtss_request){ .type = DTSS_REQUEST_ETA, .u.task = foreign }),
			 DTSS_E_NOT_FOUND);
}
END_TEST

START_TEST(requests_are_limited_and_end_with_the_node)
{
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_ETA,
					      .u.task = submit_many(SPEC(.array = "1-20000"), 1) };

	for (int i = 0; i < DTSS_ETA_REQUESTS_MAX; i++)
		ck_assert_int_eq(dtss_node_request(farm.node, farm.now, &request), 0);
	ck_assert_int_eq(farm_ask(request), DTSS_E_FULL);
	for (int i = 0; i < _i * 8; i++)
		ck_assert_int_eq(dtss_node_step(farm.node, farm.now), 0);
	ck_assert_int_eq(dtss_node_answer(farm.node, &farm.answer), 0); /* One step does only a slice of the work. */
}
END_TEST

START_TEST(a_slow_estimate_ends_at_its_time_limit)
{
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_ETA,
					      .u.task = submit_many(SPEC(0), 3) };

	ck_assert_int_eq(dtss_node_request(farm.node, farm.now, &request), 0);
	farm.now.mono_ns += DTSS_ETA_MS_MAX * UINT64_C(1000000);
	ck_assert_int_eq(farm_await(), 0);
	ck_assert_uint_eq(farm.answer.u.eta->status, DTSS_ETA_BACKLOG);
}
END_TEST

START_TEST(each_allocation_may_fail)
{
	const struct dtss_after after = { submit_many(SPEC(.array = "1-300"), 1), 0, 0 };
	const struct dtss_request request = { .type = DTSS_REQUEST_ETA,
					      .u.task = submit_many(SPEC(.after = &after, .after_count = 1), 1) };

	for (size_t n = 1, reached = 1; reached; n += 1 + n / 50) {
		int rc;

		farm.memory.fail_at = farm.memory.count + n;
		rc = farm_ask(request);
		reached = farm.memory.count >= farm.memory.fail_at;
		ck_assert_msg(rc == 0 || (reached && rc == DTSS_E_NOMEM), "allocation %zu: %d", n, rc);
		if (rc == 0)
			ck_assert_int_eq(IN(farm.answer.u.eta->finish.likely_ns), 1510);
	}
}
END_TEST

Suite *suite_unit_node_eta(void)
{
	Suite *s = suite_create("unit_node_eta");
	TCase *c = tcase_create("node_eta");

	tcase_set_timeout(c, 120);
	tcase_add_checked_fixture(c, setup, farm_close);
	tcase_add_test(c, the_estimate_comes_true);
	tcase_add_test(c, a_queued_workflow_run_waits_for_the_runs_before_it);
	tcase_add_test(c, the_range_follows_the_spread_of_the_history);
	tcase_add_test(c, too_little_history_is_reported);
	tcase_add_test(c, history_belongs_to_a_name_or_command_and_an_owner);
	tcase_add_test(c, a_rare_name_is_found_behind_many_other_tasks);
	tcase_add_test(c, priorities_tags_and_draining_workers_count);
	tcase_add_test(c, dependencies_delays_and_holds_count);
	tcase_add_test(c, sensors_and_unknown_items_have_no_estimate);
	tcase_add_test(c, an_array_counts_with_all_its_indices);
	tcase_add_test(c, limits_count);
	tcase_add_loop_test(c, the_used_part_of_a_queue_rate_counts, 0, 2);
	tcase_add_test(c, fair_share_counts);
	tcase_add_loop_test(c, the_time_that_tasks_have_waited_counts, 0, 4);
	tcase_add_loop_test(c, a_reservation_counts, 0, 2);
	tcase_add_test(c, an_array_starts_with_its_first_index);
	tcase_add_test(c, a_submitter_waits_behind_tasks_that_it_cannot_read);
	tcase_add_loop_test(c, requests_are_limited_and_end_with_the_node, 0, 5);
	tcase_add_test(c, a_slow_estimate_ends_at_its_time_limit);
	tcase_add_test(c, each_allocation_may_fail);
	suite_add_tcase(s, c);
	return s;
}
