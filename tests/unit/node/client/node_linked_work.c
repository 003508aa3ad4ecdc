/* SPDX-License-Identifier: MIT */
/* A linked program that works on a task while its scheduler is slow, leaves or dies. */
#include <check.h>
#include "support/bridge.h"

Suite *suite_unit_node_linked_work(void);

static struct bridge bridge;
static struct program program;
static struct dtss_wire_ops ops;
static struct dtss_work work;
static int dial_result;

static void pass(int turns, uint64_t ms)
{
	while (turns-- > 0) {
		bridge_pass(&bridge, ms);
		ck_assert_int_eq(dtss_node_step(program.node, bridge_now(&bridge)), 0);
	}
}

static void setup(void)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	dtss_task_id id;

	bridge = (struct bridge){ .orphan_ms = 3600000 };
	program = (struct program){ .name = "p" };
	bridge_open(&bridge);
	ck_assert_int_eq(bridge_join(&bridge, &program), 0);
	ck_assert_int_eq(dtss_node_submit(program.node, bridge_now(&bridge), &spec, &id), 0);
	while (dtss_node_take(program.node, bridge_now(&bridge), &work) != 1)
		pass(1, 1);
	pass(5, 1);
	ops = *program.wire.ops;
	program.wire.ops = &ops;
}

static void teardown(void)
{
	bridge_leave(&program);
	bridge_close(&bridge);
}

static int dial_fails(struct dtss_wire *wire, struct dtss_time now)
{
	(void)wire;
	(void)now;
	return dial_result;
}

static void kill_for_good(int result)
{
	bridge_kill(&bridge);
	ops.dial = dial_fails;
	dial_result = result;
}

START_TEST(it_hears_of_a_leave_at_once)
{
	ck_assert_int_eq(dtss_node_leave(bridge.lead, bridge_now(&bridge), 600000), 1);
	pass(5, 1);
	ck_assert_int_eq(dtss_node_leave(bridge.lead, bridge_now(&bridge), 600000), 0);
	kill_for_good(DTSS_E_IO);
	pass(590, 1000);
	ck_assert_int_eq(dtss_node_stopping(program.node, work.fence), 0);
	pass(40, 1000);
	ck_assert_int_eq(dtss_node_stopping(program.node, work.fence), 1);
}
END_TEST

/* A scheduler may have started right after the first address of its host refused, and have counted the lease since. */
START_TEST(a_refusal_counts_from_when_the_connection_was_begun)
{
	kill_for_good(DTSS_E_NOT_FOUND);
	pass(100, 1000);
	ck_assert_int_eq(dtss_node_stopping(program.node, work.fence), 0);
	dial_result = DTSS_E_AGAIN;
	pass(14, 1000);
	dial_result = DTSS_E_NOT_FOUND;
	pass(1, 1);
	dial_result = DTSS_E_IO;
	pass(14, 1000);
	ck_assert_int_eq(dtss_node_stopping(program.node, work.fence), 1);
}
END_TEST

START_TEST(its_attempt_survives_a_killed_scheduler)
{
	bridge_kill(&bridge);
	pass(100, 1000);
	ck_assert_int_eq(dtss_node_stopping(program.node, work.fence), 0);
	ck_assert_int_eq(dtss_node_finish(program.node, bridge_now(&bridge), work.fence, NULL), 0);
}
END_TEST

START_TEST(it_sleeps_while_an_end_is_on_its_way)
{
	ck_assert_int_eq(dtss_node_end(program.node, bridge_now(&bridge), work.fence, NULL), DTSS_E_AGAIN);
	ck_assert_uint_eq(dtss_node_next_ns(program.node), 0);
	pass(1, 0);
	ck_assert_int_eq(dtss_node_end(program.node, bridge_now(&bridge), work.fence, NULL), DTSS_E_AGAIN);
	ck_assert_uint_gt(dtss_node_next_ns(program.node), bridge.ns);
	pass(1, 1);
	ck_assert_int_eq(dtss_node_end(program.node, bridge_now(&bridge), work.fence, NULL), 0);
}
END_TEST

static void wait_fails(struct dtss_wire *wire, int to_write, uint64_t until_ns, struct dtss_time *ret_now)
{
	(void)wire;
	(void)to_write;
	(void)until_ns;
	(void)ret_now;
	ck_abort_msg("the node waits for the scheduler");
}

/* A refusal is checked against the stored task. In the second run, the node is closed during that check. */
START_TEST(a_refused_end_does_not_wait)
{
	const struct dtss_request cancel = { .size = sizeof cancel, .type = DTSS_REQUEST_CANCEL, .u.task = work.task };
	struct dtss_answer answer = { .size = sizeof answer };

	ck_assert_int_eq(dtss_node_request(bridge.lead, bridge_now(&bridge), &cancel), 0);
	bridge_pass(&bridge, 120000);
	ck_assert_int_eq(dtss_node_answer(bridge.lead, &answer), 1);
	ck_assert_uint_eq(bridge_state(&bridge, work.task), DTSS_TASK_CANCELLED);
	ops.wait = wait_fails;
	for (int i = 0; i < 2; i++) {
		pass(5 * i, 1);
		ck_assert_int_eq(dtss_node_end(program.node, bridge_now(&bridge), work.fence, NULL), DTSS_E_AGAIN);
	}
	if (_i == 1)
		return;
	pass(5, 1);
	ck_assert_int_eq(dtss_node_end(program.node, bridge_now(&bridge), work.fence, NULL), DTSS_E_FENCED);
}
END_TEST

static struct dtss_store_ops store_ops;
static int unsynced, syncs;

static int counting_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	unsynced |= op->type == DTSS_STORE_COMMIT || op->type == DTSS_STORE_LOG_APPEND;
	return store_ops.submit(store, op, token);
}

/* SQLite syncs at the first poll after a write. */
static int counting_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	syncs += unsynced;
	unsynced = 0;
	return store_ops.poll(store, ret_done);
}

START_TEST(a_result_shares_the_sync_of_what_came_with_it)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_request submit = { .size = sizeof submit, .type = DTSS_REQUEST_SUBMIT };

	store_ops = bridge.store.broken;
	bridge.store.broken.submit = counting_submit;
	bridge.store.broken.poll = counting_poll;
	submit.u.submit.specs = &spec;
	submit.u.submit.count = 1;
	ck_assert_int_eq(dtss_node_request(program.node, bridge_now(&bridge), &submit), 0);
	ck_assert_int_eq(dtss_node_result(program.node, bridge_now(&bridge), work.fence, "42", 2), 0);
	ck_assert_int_eq(syncs, 1);
	ck_assert_int_eq(unsynced, 0);
}
END_TEST

static uint64_t take_new_task(struct program *p)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_work taken;
	dtss_task_id id;
	int rc;

	ck_assert_int_eq(dtss_node_submit(p->node, bridge_now(&bridge), &spec, &id), 0);
	while ((rc = dtss_node_take(p->node, bridge_now(&bridge), &taken)) == 0)
		bridge_pass(&bridge, 1);
	ck_assert_int_eq(rc, 1);
	return taken.fence;
}

/* The scheduler dies before it has stored a name, and the next gives it to another program, which stays or leaves. */
START_TEST(it_works_on_when_its_name_was_given_away)
{
	struct program first = { .name = "q" }, second = { .name = "q" };
	struct dtss_work none;
	uint64_t fence;

	ck_assert_int_eq(bridge_join(&bridge, &first), 0);
	ck_assert_int_eq(dtss_node_take(first.node, bridge_now(&bridge), &none), 0);
	bridge_kill(&bridge);
	program.guest = first.guest = NULL;
	bridge_pass(&bridge, 10);
	ck_assert_int_eq(bridge_join(&bridge, &second), 0);
	fence = take_new_task(&second);
	if (_i) {
		ck_assert_int_eq(dtss_node_finish(second.node, bridge_now(&bridge), fence, NULL), 0);
		bridge_leave(&second);
	}
	fence = take_new_task(&first);
	bridge_kill(&bridge);
	first.guest = second.guest = NULL;
	for (int i = 0; i < 100; i++) {
		bridge_pass(&bridge, 100);
		ck_assert_int_eq(dtss_node_step(first.node, bridge_now(&bridge)), 0);
	}
	ck_assert_int_eq(dtss_node_stopping(first.node, fence), 0);
	ck_assert_int_eq(dtss_node_finish(first.node, bridge_now(&bridge), fence, NULL), 0);
	bridge_leave(&first);
	bridge_leave(&second);
}
END_TEST

Suite *suite_unit_node_linked_work(void)
{
	Suite *suite = suite_create("unit/node_linked_work");
	TCase *tcase = tcase_create("all");

	tcase_add_checked_fixture(tcase, setup, teardown);
	tcase_add_test(tcase, it_hears_of_a_leave_at_once);
	tcase_add_test(tcase, a_refusal_counts_from_when_the_connection_was_begun);
	tcase_add_test(tcase, its_attempt_survives_a_killed_scheduler);
	tcase_add_test(tcase, it_sleeps_while_an_end_is_on_its_way);
	tcase_add_loop_test(tcase, a_refused_end_does_not_wait, 0, 2);
	tcase_add_test(tcase, a_result_shares_the_sync_of_what_came_with_it);
	tcase_add_loop_test(tcase, it_works_on_when_its_name_was_given_away, 0, 2);
	suite_add_tcase(suite, tcase);
	return suite;
}
