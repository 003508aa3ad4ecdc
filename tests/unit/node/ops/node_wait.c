/* SPDX-License-Identifier: MIT */
#include <check.h>
#include "support/store/common_store.h"

/* Blocking calls on a store whose completions take real time. _i is 1 for a shared store. */

Suite *suite_unit_node_wait(void);

static struct dtss_node *open_slow(struct common_server *server, int shared, struct common_store **ret_store)
{
	struct dtss_node_config cfg = { .size = sizeof cfg, .lead_ms = 600000 };
	struct dtss_node *node;

	common_server_open(server);
	*ret_store = common_store_open(server);
	(*ret_store)->shared = shared;
	common_store_delay(*ret_store);
	cfg.store = &(*ret_store)->base;
	ck_assert_int_eq(dtss_node_open(&node, &cfg, dtss_now()), 0);
	return node;
}

START_TEST(calls_wait_for_the_store)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct common_server server;
	struct common_store *store;
	struct dtss_node *node = open_slow(&server, _i, &store);
	struct dtss_work work;
	dtss_task_id id;

	for (uint64_t i = 1; i <= 100; i++) {
		ck_assert_int_eq(dtss_node_submit(node, dtss_now(), &spec, &id), 0);
		ck_assert_uint_eq(id.v, i);
	}
	ck_assert_int_eq(dtss_node_signal(node, dtss_now(), "go", NULL, NULL), 0);
	while (dtss_node_take(node, dtss_now(), &work) != 1)
		ck_assert_int_ge(dtss_node_run(node, 10), 0);
	ck_assert_int_eq(dtss_node_record(node, dtss_now(), work.fence, "step", "v", 1), 0);
	ck_assert_int_eq(dtss_node_result(node, dtss_now(), work.fence, "r", 1), 0);
	ck_assert_int_eq(dtss_node_finish(node, dtss_now(), work.fence, NULL), 0);
	dtss_node_close(node);
	ck_assert_uint_eq(server.until_ms, 0);
	common_server_close(&server);
}
END_TEST

/* The node's time moves on while it waits, so the caller's next time may be older. */
START_TEST(a_caller_may_pass_the_same_time_again)
{
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct common_server server;
	struct common_store *store;
	struct dtss_node *node = open_slow(&server, _i, &store);
	struct dtss_time now = dtss_now();
	struct dtss_work work;
	dtss_task_id id;

	for (int i = 0; i < 10; i++) {
		ck_assert_int_eq(dtss_node_submit(node, now, &spec, &id), 0);
		while (dtss_node_take(node, now, &work) != 1)
			ck_assert_int_ge(dtss_node_run(node, 10), 0);
		ck_assert_int_eq(dtss_node_finish(node, now, work.fence, NULL), 0);
	}
	dtss_node_close(node);
	common_server_close(&server);
}
END_TEST

START_TEST(close_does_not_wait_long_for_a_silent_store)
{
	struct common_server server;
	struct common_store *store;
	struct dtss_node *node = open_slow(&server, 1, &store);
	uint64_t start_ns = dtss_now().mono_ns, took_ms;

	store->shut = 1;
	dtss_node_close(node);
	took_ms = (dtss_now().mono_ns - start_ns) / 1000000;
	ck_assert_uint_ge(took_ms, DTSS_NODE_CLOSE_WAIT_MS);
	ck_assert_uint_lt(took_ms, DTSS_NODE_WAIT_MS / 2);
	common_server_close(&server);
}
END_TEST

Suite *suite_unit_node_wait(void)
{
	Suite *suite = suite_create("node_wait");
	TCase *tc = tcase_create("node_wait");

	tcase_set_timeout(tc, 60);
	tcase_add_loop_test(tc, calls_wait_for_the_store, 0, 2);
	tcase_add_loop_test(tc, a_caller_may_pass_the_same_time_again, 0, 2);
	tcase_add_test(tc, close_does_not_wait_long_for_a_silent_store);
	suite_add_tcase(suite, tc);
	return suite;
}
