/* SPDX-License-Identifier: MIT */
/* When a linked program leaves a scheduler that is silent or no longer leads. */
#include <check.h>
#include <stddef.h>
#include "codec/answer.h"
#include "codec/wire.h"
#include "support/bridge.h"

Suite *suite_unit_node_linked_probe(void);

static struct bridge bridge;
static struct program program;
static struct dtss_wire_ops real, ops;
static int is_cluster, is_frozen, refusal;

static int can_fail_over(struct dtss_wire *wire)
{
	(void)wire;
	return is_cluster;
}

/* A refusal replaces the first response to a submit. */
static int faulty_read(struct dtss_wire *wire, void *buf, size_t cap, size_t *ret_len)
{
	struct dtss_answer answer = { .size = sizeof answer, .type = DTSS_REQUEST_SUBMIT, .result = refusal };
	int rc;

	*ret_len = 0;
	rc = is_frozen ? 0 : real.read(wire, buf, cap, ret_len);
	if (refusal == 0 || *ret_len == 0)
		return rc;
	answer.token = wire_load64((const uint8_t *)buf + WIRE_HEADER);
	*ret_len = answer_encode(&answer, NULL, 0, DTSS_LIST_BYTES_MAX, buf, cap);
	refusal = 0;
	return rc;
}

/* Calls the node only when it asks for that, or when bytes wait for it. */
static void pass(uint64_t ms)
{
	while (ms-- > 0) {
		size_t len = 0;

		bridge_pass(&bridge, 1);
		if (program.guest && !is_frozen)
			(void)dtss_guest_data(program.guest, &len);
		if (len > 0 || dtss_node_next_ns(program.node) <= bridge.ns)
			ck_assert_int_eq(dtss_node_step(program.node, bridge_now(&bridge)), 0);
	}
}

static void setup(void)
{
	bridge = (struct bridge){ .lead = NULL };
	program = (struct program){ .name = "p" };
	is_cluster = 1;
	is_frozen = refusal = 0;
	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &program), 0);
	ops = real = *program.wire.ops;
	ops.read = faulty_read;
	ops.can_fail_over = can_fail_over;
	program.wire.ops = &ops;
}

static void teardown(void)
{
	bridge_leave(&program);
	bridge_close(&bridge);
}

START_TEST(a_silent_leader_is_left_after_three_seconds)
{
	is_frozen = 1;
	pass(2990);
	ck_assert_int_eq(program.dials, 1);
	pass(20);
	ck_assert_int_eq(program.dials, 2);
	pass(3010); /* The welcome is missing too. */
	ck_assert_int_eq(program.dials, 3);
}
END_TEST

START_TEST(an_idle_leader_is_kept)
{
	pass(10000);
	ck_assert_int_eq(program.dials, 1);
}
END_TEST

START_TEST(a_program_that_rarely_calls_keeps_its_link)
{
	for (int i = 0; i < 5; i++) {
		bridge_pass(&bridge, 10000);
		ck_assert_int_eq(dtss_node_step(program.node, bridge_now(&bridge)), 0);
	}
	ck_assert_int_eq(program.dials, 1);
}
END_TEST

START_TEST(a_single_scheduler_is_never_left)
{
	if (_i == 0)
		is_cluster = 0;
	else
		ops.size = offsetof(struct dtss_wire_ops, can_fail_over); /* a table without the optional operations */
	is_frozen = 1;
	pass(20000);
	ck_assert_int_eq(program.dials, 1);
}
END_TEST

START_TEST(a_request_that_a_deposed_leader_fails_is_executed_once)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	dtss_task_id id;

	refusal = _i == 0 ? DTSS_E_UNKNOWN : DTSS_E_NOT_LEADER;
	ck_assert_int_eq(dtss_node_submit(program.node, bridge_now(&bridge), &spec, &id), 0);
	ck_assert_int_eq(program.dials, 2);
	ck_assert_uint_eq(id.v, 1);
	is_cluster = 0;
	refusal = DTSS_E_UNKNOWN;
	ck_assert_int_eq(dtss_node_submit(program.node, bridge_now(&bridge), &spec, &id), DTSS_E_UNKNOWN);
}
END_TEST

Suite *suite_unit_node_linked_probe(void)
{
	Suite *suite = suite_create("unit/node_linked_probe");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, a_silent_leader_is_left_after_three_seconds);
	tcase_add_test(tcase, an_idle_leader_is_kept);
	tcase_add_test(tcase, a_program_that_rarely_calls_keeps_its_link);
	tcase_add_loop_test(tcase, a_single_scheduler_is_never_left, 0, 2);
	tcase_add_loop_test(tcase, a_request_that_a_deposed_leader_fails_is_executed_once, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
