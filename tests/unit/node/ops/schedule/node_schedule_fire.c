/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <stdio.h>
#include "support/schedule/slots.h"

Suite *suite_unit_node_schedule_fire(void);

static void fire(const char *name, int64_t slot_ns, int result)
{
	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_FIRE, .name = name, .slot_ns = slot_ns },
		  result);
}

/* S17 */
START_TEST(a_slot_that_ran_is_refused_and_a_skipped_one_runs_once)
{
	slots_put("a", "* * * * *", (struct dtss_schedule){ 0 });
	slots_pass(121);
	fire("a", NOON + 60 * S, DTSS_E_CONFLICT);
	slots_works("2026-01-01T12:01:00Z");
	fire("a", NOON + 120 * S, 0);
	slots_works("2026-01-01T12:02:00Z");
	slots_restart();
	fire("a", NOON + 60 * S, DTSS_E_CONFLICT);
	fire("a", NOON + 120 * S, DTSS_E_CONFLICT);
	ck_assert_str_eq(slots.answer.problem.expected, "a scheduled time that has no task yet, but it has task 2");
	slots_works("");
}
END_TEST

/* Both are asked before either is answered: by two senders, or by one who repeats its key. */
START_TEST(of_two_requests_at_once_one_makes_the_task)
{
	const struct dtss_schedule_request what = {
		.size = sizeof what, .what = DTSS_SCHEDULE_FIRE, .name = "a", .slot_ns = NOON - 60 * S
	};
	const struct dtss_once once = { .size = sizeof once, .key = "k" };
	const struct dtss_request request = {
		.size = sizeof request, .type = DTSS_REQUEST_SCHEDULE, .once = _i ? &once : NULL, .u.schedule = &what
	};

	slots_put("a", "* * * * *", (struct dtss_schedule){ 0 });
	for (int i = 0; i < 2; i++)
		ck_assert_int_eq(dtss_node_request(slots.node, slots.now, &request), 0);
	slots_pass(1);
	for (int i = 0; i < 2; i++) {
		ck_assert_int_eq(dtss_node_answer(slots.node, &slots.answer), 1);
		ck_assert_int_eq(slots.answer.result, i == 0 || request.once ? 0 : DTSS_E_CONFLICT);
	}
	slots_works("2026-01-01T11:59:00Z");
	slots_works("");
}
END_TEST

START_TEST(a_slot_that_the_schedule_will_run_itself_is_refused)
{
	slots_put("queued", "* * * * *", (struct dtss_schedule){ .overlap = DTSS_OVERLAP_QUEUE });
	slots_put("splayed", "* * * * *", (struct dtss_schedule){ .splay_ms = 86400000 });
	slots_pass(121);
	fire("queued", NOON + 120 * S, DTSS_E_STATE);
	fire("queued", NOON + 180 * S, DTSS_E_STATE);
	fire("splayed", NOON + 60 * S, DTSS_E_STATE);
	fire("queued", NOON - 1, DTSS_E_INVALID);
}
END_TEST

START_TEST(the_task_is_found_behind_those_of_other_schedules)
{
	const struct dtss_node_config in_memory = { .size = sizeof in_memory };
	char name[16];

	dtss_node_close(slots.node);
	ck_assert_int_eq(dtss_node_open(&slots.node, &in_memory, slots.now), 0);
	for (int i = 0; i < 120; i++) {
		snprintf(name, sizeof name, "s%d", i);
		slots_put(name, "@daily", (struct dtss_schedule){ 0 });
		fire(name, NOON - 60 * S, 0);
		slots_works("2026-01-01T11:59:00Z");
	}
	fire(name, NOON - 60 * S, DTSS_E_CONFLICT);
}
END_TEST

START_TEST(a_label_that_would_hide_the_slot_is_refused)
{
	const struct dtss_pair label = { _i ? "slot" : "schedule", "mine" };
	const struct dtss_task_spec task = { .size = sizeof task, .labels = &label, .label_count = 1 };
	const struct dtss_schedule def = { .size = sizeof def, .name = "a", .when = "@daily", .task = &task };

	slots_ask(&(struct dtss_schedule_request){ .what = DTSS_SCHEDULE_PUT, .schedule = &def }, DTSS_E_INVALID);
	ck_assert_str_eq(slots.answer.problem.field, "task.labels");
}
END_TEST

Suite *suite_unit_node_schedule_fire(void)
{
	Suite *suite = suite_create("unit/node_schedule_fire");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, slots_setup, slots_teardown);
	tcase_add_test(tcase, a_slot_that_ran_is_refused_and_a_skipped_one_runs_once);
	tcase_add_loop_test(tcase, of_two_requests_at_once_one_makes_the_task, 0, 2);
	tcase_add_test(tcase, a_slot_that_the_schedule_will_run_itself_is_refused);
	tcase_add_test(tcase, the_task_is_found_behind_those_of_other_schedules);
	tcase_add_loop_test(tcase, a_label_that_would_hide_the_slot_is_refused, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
