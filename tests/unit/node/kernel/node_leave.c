/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/fixture/node.h"

Suite *suite_unit_node_leave(void);

/* Agent "w" runs a task. */
static dtss_task_id run(int knows)
{
	dtss_task_id id;

	r.sched.orphan_ms = 3600000;
	rig_open(&r);
	r.knows = knows;
	r.slots = 1;
	id = rig_submit(&r, "a");
	rig_heartbeat(&r);
	ck_assert_int_eq(r.assigns, 1);
	rig_holds(&r, id, r.assign.fence, DTSS_ATTEMPT_RUNNING);
	rig_reports(&r, id, r.assign.fence, DTSS_REPORT_STARTED, 0);
	rig_heartbeat(&r);
	return id;
}

START_TEST(agents_with_work_are_told)
{
	dtss_task_id id = run(1);

	ck_assert_uint_eq(r.answer.away_ms, 0);
	ck_assert_uint_eq(r.answer.orphan_ms, 3600000);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 1);
	rig_step(&r);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 1);
	rig_pass(&r, 1);
	rig_holds(&r, id, r.assign.fence, DTSS_ATTEMPT_RUNNING);
	rig_heartbeat(&r);
	ck_assert_uint_eq(r.answer.away_ms, 600000);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 0);
}
END_TEST

/* S1: a scheduler that died before it was stored would not be followed by one that knows of it. */
START_TEST(they_are_told_when_it_is_stored)
{
	dtss_task_id id = run(1);
	int answers = r.answers;

	r.gate->shut = 1;
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 1);
	rig_pass(&r, 1);
	rig_holds(&r, id, r.assign.fence, DTSS_ATTEMPT_RUNNING);
	rig_heartbeat(&r);
	ck_assert_int_eq(r.answers, answers);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 1);
	r.gate->shut = 0;
	rig_step(&r);
	rig_listen(&r);
	ck_assert_uint_eq(r.answer.away_ms, 600000);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 0);
}
END_TEST

/* It could not read the answer. */
START_TEST(one_of_the_first_release_is_not)
{
	dtss_task_id id = run(0);

	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 1);
	rig_pass(&r, 1);
	rig_holds(&r, id, r.assign.fence, DTSS_ATTEMPT_RUNNING);
	rig_heartbeat(&r);
	ck_assert_int_eq(r.answer.result, 0);
	ck_assert_uint_eq(r.answer.away_ms, 0);
	ck_assert_uint_eq(r.answer.orphan_ms, 0);
}
END_TEST

START_TEST(it_begins_nothing_more)
{
	int assigns;

	(void)run(1);
	assigns = r.assigns;
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 1);
	r.slots = 8;
	(void)rig_submit(&r, "b");
	rig_heartbeat(&r);
	ck_assert_int_eq(r.assigns, assigns);
	r.gate->commit = DTSS_E_UNKNOWN; /* a store that fails does not make it begin again */
	rig_pass(&r, 1);
	r.slots = 9;
	rig_heartbeat(&r);
	ck_assert_uint_eq(rig_state(&r), DTSS_NODE_RECOVERING);
	r.gate->commit = 0;
	rig_pass(&r, 100000);
	ck_assert_uint_eq(rig_state(&r), DTSS_NODE_RECOVERING);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), 600000), 0);
}
END_TEST

START_TEST(a_year_is_the_most)
{
	(void)run(1);
	ck_assert_int_eq(dtss_node_leave(r.node, rig_now(&r), DTSS_DURATION_MS_MAX + 1), DTSS_E_TOO_BIG);
	(void)rig_submit(&r, "b");
	r.slots = 2;
	rig_heartbeat(&r);
	ck_assert_int_eq(r.assigns, 2);
}
END_TEST

Suite *suite_unit_node_leave(void)
{
	Suite *s = suite_create("unit/node_leave");
	TCase *tc = tcase_create("all");

	tcase_add_checked_fixture(tc, NULL, node_teardown);
	tcase_add_test(tc, agents_with_work_are_told);
	tcase_add_test(tc, they_are_told_when_it_is_stored);
	tcase_add_test(tc, one_of_the_first_release_is_not);
	tcase_add_test(tc, it_begins_nothing_more);
	tcase_add_test(tc, a_year_is_the_most);
	suite_add_tcase(s, tc);
	return s;
}
